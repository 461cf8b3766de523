# 776: a backup that leaves its repository is noticed within a minute, and replaced.
#
# Group: backup
# Needs: pgbackrest
# With: installed new-pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use HTTP::Tiny;
use Test::More;

use BackupTest;

my $t = BackupTest->new(nodes => 1)->up;
my $place = $t->scratch('repository');
my $backups = "$place/backup/sandbox";

sub newest { return $t->listed->[0]{backups}[-1] }

sub
is_proved
{
	return ok($t->wait_status(sub {
		my ($n1) = grep { $_->{name} eq 'n1' } @{$_[0]{nodes}};

		return ($n1->{proofs}{backup}{state} // '') eq 'holds' &&
		    !$_[0]{backups}{repositories}[0]{missing};
	}, 90, 'the proof'), '... and the proof holds');
}

# Damages files, and has check ask for the proof.
sub
is_replaced
{
	my ($name, $pattern, $kind, @command) = @_;
	my $run = $t->last_backup;

	$t->run({}, @command);
	$t->ctl('check');
	$t->wait_backup($run, "$name: a new backup is taken");
	like($t->ctl_text('events'), $pattern, '... with the reason');
	is(newest()->{kind}, $kind, "... of the kind $kind");
	return is_proved();
}

$t->create_ledger;
$t->done('set up', qw(backup setup --yes --test off --option retention-archive=1
    --option retention-archive-type=full), $place);
my $full = newest()->{label};
$t->done('a second backup', 'backup');
is_proved();

my ($oldest) = glob "$place/archive/sandbox/*/*/*-*";
is_replaced('a file of an earlier backup', qr{bundle/1 of backup $full}, 'full',
    'rm', "$backups/$full/bundle/1");
ok(-e $oldest, '... and no WAL has expired');
my $last = newest()->{label};
is_replaced('a file that was overwritten', qr/backup $last has been changed/,
    'full', 'touch', '-d', '+5 seconds', "$backups/$last/bundle/1");
$last = newest()->{label};
is_replaced('the manifest', qr/manifest of backup $last/, 'full',
    'rm', glob "$backups/$last/backup.manifest*");

my $segment = $t->sql('n1', 'INSERT INTO ledger VALUES (1)',
    'SELECT pg_walfile_name(pg_switch_wal())');
my $lsn = $t->sql('n1', 'SELECT pg_current_wal_insert_lsn()') =~ s/\w{6}$/000000/r;
$t->wait_status(sub { ($_[0]{archive}{lsn} // '') eq $lsn }, 60, 'the archive');
is_replaced('the newest WAL file', qr/$segment is missing/, 'incr',
    'rm', glob "$place/archive/sandbox/*/*/$segment-*");

subtest 'the repository is emptied, and nobody asks' => sub {
	my $n1 = $t->node('n1');

	$t->done('it was tested', qw(backup test));
	$t->run({}, 'rm', '-r', "$place/archive", "$place/backup");
	# A verification may also have run halfway through the removal.
	$t->wait_status(sub {
		return grep { $_->{text} =~ /no stanza/ }
		    FailoverdTest::findings_of($_[0], 'repository_damaged');
	}, 90, 'the missing stanza');
	my $found = $t->wait_finding('repository_damaged');
	my $metrics = HTTP::Tiny->new(proxy => undef, http_proxy => undef)
	    ->get('http://' . $n1->address . ":$n1->{http_port}/metrics");

	is($found->{severity}, 'degraded', 'the cluster is degraded');
	like($metrics->{content}, qr/^failoverd_backup_last_timestamp_seconds\S* 0$/m,
	    'the metrics have no last backup');
	is($found->{command}, "failoverctl backup setup $place", 'status advises');
	my $tested = $t->agreed->{backups}{repositories}[0]{test}{run};
	$t->done('... what works', qw(backup setup --yes --test), 'sun 04:00', $place);
	is_proved();
	ok($t->wait_status(sub { $_[0]{backups}{repositories}[0]{test}{run} > $tested },
	    120, 'a restore test'), '... and the new backup restores');
};

subtest 'the key of a repository is removed from a node' => sub {
	my $secrets = $t->node('n1')->state_dir . '/secrets';

	$t->done('an encrypted one', qw(backup setup --yes --test off --also --encrypt),
	    '--key-file', $t->file('key', 'k' x 40, 0644), $t->scratch('second'));
	my ($file) = glob "$secrets/repository-*";
	my $text = FailoverdTest::slurp($file);

	$t->ctl('check');
	unlink $file or die "$file: $!\n";
	$t->ctl('check');
	ok($t->wait_until(sub { FailoverdTest::slurp($file) eq $text }, 60, 'the key'),
	    'the agent writes it again');
};

done_testing();
