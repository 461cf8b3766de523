# 740: a stanza has one owner.  A copy does not take it from a running cluster
# unless told to, and a cluster that has lost its stanza stops writing to it, says
# so, and still restores its own data.
#
# Group: backup
# Needs: pgbackrest
# With: installed new-pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use File::Find qw(find);
use Test::More;

use BackupTest;

my $t = BackupTest->new(nodes => 1)->up;
my $original = $t->node('n1');
my $place = $t->scratch('backups');
my $stray = $t->scratch('stray');
my $rows = "SELECT string_agg(who, ',') FROM t";
my @setup = (qw(backup setup --stanza sandbox --test off --yes), $place);
my $other = qr/another cluster writes to stanza "sandbox"/;

sub files
{
	my @all;

	find(sub { push @all, $File::Find::name if -f }, $place);
	return [ sort @all ];
}

sub restore_on
{
	my ($name) = @_;
	my $node = $t->bare_host($name);
	my ($exit, $said) = $t->found($node, $place, '--stanza', 'sandbox');

	is($exit, 0, "a copy is restored on $name") or diag($said);
	return $node;
}

sub archive
{
	my ($node, $who) = @_;

	$node->psql("INSERT INTO t VALUES ('$who')") // die "could not write\n";
	like($node->said(qw(restore --to latest --dry-run)), qr/^exit 0/,
	    "a row of the $who is archived");
}

$t->sql('n1', $_) for 'CREATE TABLE t (who text)',
    'ALTER SYSTEM SET archive_mode = on',
    "ALTER SYSTEM SET archive_command = 'touch $stray'",
    "ALTER SYSTEM SET recovery_end_command = 'true'",
    "CREATE SUBSCRIPTION s CONNECTION 'host=$place' PUBLICATION p "
    . 'WITH (connect = false)', 'ALTER SUBSCRIPTION s ENABLE';
open my $conf, '>>', $original->data_dir . '/postgresql.conf' or die "$!\n";
print $conf "archive_command = 'touch $stray'\n";
close $conf or die "$!\n";
$t->done('a setting of the cluster', qw(config set work_mem=5MB));
$t->done('backups are set up', @setup);
archive($original, 'original');

my ($copy, $twin) = map { restore_on($_) } qw(n7 n8);
is($copy->psql('SHOW archive_mode'), 'off',
    "a copy does not run the original's archive_command");
is($copy->psql('SHOW recovery_end_command'), '', '... nor its recovery_end_command');
is($copy->psql('SELECT subenabled FROM pg_subscription'), 'f',
    '... nor its subscription, while the original runs');
$twin->said(qw(config set archive_mode=on));
is($twin->psql("SELECT setting FROM pg_file_settings WHERE name = 'archive_mode' "
    . 'ORDER BY seqno DESC LIMIT 1'), 'on', 'archive_mode can be set again');
like($copy->said(@setup), qr/^exit 3: .* n1 is still running.*--take-over/,
    'a copy is refused the stanza of an idle cluster');
archive($original, 'original');
$t->kill9('n1', 'host');
like($copy->said(@setup), qr/^exit 3: .* has archived WAL since.*--take-over/,
    '... and of an unreachable one that has archived since');

like($copy->said(@setup, '--take-over'), qr/^exit 0/, 'the stanza is taken over');
archive($copy, 'copy');
like($twin->said(@setup, '--take-over'), qr/^exit 3: .*$other/,
    'a second copy with the same timeline number cannot have it');
$_->kill9('host') for $copy, $twin;

my $before = files();
$original->start;
$t->wait_until(sub { defined $original->psql("INSERT INTO t VALUES ('late')") },
    60, 'the return of the original') or die "the original does not return\n";
$t->sql('n1', 'SELECT pg_switch_wal()');
ok($t->wait_until(sub { $original->said('status') =~ $other }, 90, 'a warning'),
    'the original returns, and its status names the other cluster');
like($original->said('backup'), qr/^exit [1-9].*$other/, 'it takes no backup');
like($original->said(@setup, '--take-over'), qr/^exit 3: .*$other/,
    '... and cannot take the stanza back');
is_deeply(files(), $before, 'it has written nothing to the repository');
$t->done('it restores a copy', qw(restore --to latest));
is($t->in_copy($rows), 'original,original', '... with its own rows');
$t->cancel;
$t->done('it goes on in another stanza',
    qw(backup setup --stanza second --test off --yes), $place);
ok($t->wait_until(sub { $original->said('status') !~ $other }, 90, 'no warning'),
    '... which ends the warning');

# A cloned machine finishes the current WAL file in its own way, and archives it.
$t->sql('n1', $_) for 'SELECT pg_switch_wal()', 'CREATE TABLE u ()';
my $name = $t->sql('n1', 'SELECT pg_walfile_name(pg_current_wal_insert_lsn())');
$t->run({}, $t->as_user('cp', $original->data_dir . "/pg_wal/$name", $t->scratch($name)));
is(($t->run({}, $t->as_user('pgbackrest', '--stanza=second', '--config='
    . $original->run_dir . '/backup/repository1.conf', 'archive-push',
    $t->scratch($name))))[0], 0, 'a clone archives on the same timeline');
like($original->said('backup'), qr/^exit [1-9].*WAL file $name there is not/,
    '... and no backup is built on its WAL');

# From here on the original stands for the clone, which has come second.
$t->sql('n1', $_) for 'CREATE TABLE v ()', 'SELECT pg_switch_wal()';
$t->kill9('n1', 'postmaster');
my $timeline = $t->wait_until(sub {
	my $now = $original->psql('SELECT pg_walfile_name(pg_current_wal_lsn())') // return;

	return substr($now, 0, 8) ne substr($name, 0, 8) && substr($now, 0, 8);
}, 60, 'a promotion') or die "no promotion\n";
ok($t->wait_until(sub { $original->psql('SELECT last_failed_wal FROM pg_stat_archiver '
    . "WHERE last_failed_wal = '$timeline.history'") }, 60, 'the refusal'),
    'after a promotion, its history file is refused');
is_deeply([ grep { m{/second/.*$timeline} } @{ files() } ], [],
    '... so a restore does not follow its timeline');
$t->kill9('n1', 'host');

my $last = restore_on('n9');
is($last->psql($rows), 'original,copy', "the stanza restores its owner's rows");
like($last->said(@setup), qr/^exit 0/,
    'the successor of a lost cluster needs no option');

# A snapshot of this host is started after the host itself has archived more.
my $host = $last->dir;
archive($last, 'successor');
$last->kill9('host');
$t->run({}, 'cp', '-a', $host, "$host.snapshot");
$last->start;
$t->wait_until(sub { defined $last->psql('CREATE TEMPORARY TABLE w ()') }, 60, 'a start')
    or die "the host does not return\n";
archive($last, 'later');
$last->kill9('host');
$before = files();
$t->run({}, @$_) for [ 'rm', '-rf', $host ], [ 'mv', "$host.snapshot", $host ];
$last->start;
$t->wait_until(sub { defined $last->psql('CREATE TEMPORARY TABLE w ()') }, 60, 'a start')
    or die "the snapshot does not start\n";
# Its timeline is to begin after the last commit that the host has archived.
$last->psql('CREATE TABLE filler AS SELECT generate_series(1, 20000)') //
    die "could not write\n";
$last->kill9('postmaster');
ok($t->wait_until(sub { $last->psql('SELECT last_failed_wal FROM pg_stat_archiver '
    . "WHERE last_failed_wal LIKE '%.history'") }, 60, 'the refusal'),
    'a clone that fails over before it has completed a WAL file is refused');
is_deeply(files(), $before, '... and writes nothing');

done_testing;
