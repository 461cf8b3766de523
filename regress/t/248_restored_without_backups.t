# 248: a cluster that was restored from a repository says that it has no backups
# until the user sets them up or declines them.  Other clusters do not say so.
#
# Group: backup
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use JSON::PP qw(decode_json);
use Test::More;

use BackupTest;

my $t = BackupTest->new(nodes => 1)->up;
my $place = $t->scratch('backups');
my $warning = qr/WARNING: [^:]* has no backups .* Run: failoverctl backup setup/;
my $no_warning = qr/^exit [01]: (?!.*$warning)/;

sub has_record { return -e $_[0]->data_dir . '/failoverd.no-backups' }

# Restores the cluster on a new host, and returns that host's node.
sub restore_on
{
	my ($name) = @_;
	my $node = $t->bare_host($name);
	my ($exit, $said) = $t->found($node, $place, '--stanza', 'sandbox');

	is($exit, 0, "the cluster is restored on $name") or diag($said);
	like($said, qr/restored up to [-\d]+ \d\d:\d\d:\d\d[.\d]* ?[-+A-Z]/,
	    '... up to a time that is printed with its zone');
	like($node->said('status'), qr/^exit 0: anew: healthy.*$warning/,
	    '... and status warns at once, with the exit status of before');
	return $node;
}

like($t->node('n1')->said('status'), $no_warning,
    'a cluster that never had backups is left alone');
$t->done('backups are set up', qw(backup setup --yes --test off), $place);
$t->sql('primary', 'CREATE TABLE t AS SELECT 1');
$t->done('the last WAL is archived', qw(restore --to latest --dry-run));
$t->kill9($_, 'host') for qw(n1 w1);

subtest 'backups are declined' => sub {
	my $first = restore_on('n7');
	my $second = $t->bare_host('n8');

	like($first->said('check'), qr/HINT: .* has no backups .* backup setup/,
	    'check says so too');
	my $token = decode_json(($first->ctl(qw(invite n8 --format json)))[1]);
	my ($exit, $out, $err) = $t->join_with_token($second,
	    $token->{data}{token}, 'postgresql.data_dir=' . $second->data_dir);
	is($exit, 0, 'a standby is added') or diag($out, $err);
	ok(has_record($second), '... and inherits the record');
	like($first->said(qw(switchover n8 --yes)), qr/^exit 0/, 'a switchover');
	like($second->said('status'), $warning, 'the warning stays');
	like($second->said(qw(backup off)), qr/^exit 0/, 'backup off');
	ok($t->ask_agent($_, 'check', 30, { local => JSON::PP::true })->{no_backups},
	    '... which ' . $_->name . ' knows at once, should it coordinate next')
	    for $first, $second;
	like($second->said('status'), $no_warning, '... ends the warning');
	ok($t->wait_until(sub { !has_record($first) && !has_record($second) },
	    30, 'the removal of the records'), '... on every node');
	$_->kill9('host') for $first, $second;
};

subtest 'backups are set up again' => sub {
	my $node = restore_on('n9');

	like($node->said(qw(backup setup --stanza sandbox --yes), $place),
	    qr/^exit 0/, 'backup setup');
	like($node->said('status'), $no_warning, '... ends the warning');
	my $list = decode_json(($node->ctl(qw(backup list --format json)))[1]);
	is_deeply([ map { $_->{epochs} }
	    @{$list->{data}{repositories}[0]{backups}} ], [ [], [ 1 ] ],
	    'only the new backup is listed with an epoch of the new cluster');
};

done_testing;
