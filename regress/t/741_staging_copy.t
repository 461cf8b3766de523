# 741: init --staging makes a copy that cannot disturb the original, refreshes that
# copy, and replaces nothing else.
#
# Group: backup
# Needs: pgbackrest
# With --all: 13

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use File::Find qw(find);
use POSIX ();
use Test::More;

use BackupTest;

my $t = BackupTest->new(nodes => 1)->up;
my $original = $t->node('n1');
my $copy = $t->bare_host('n9');
my $place = $t->scratch('backups');
my $key = $t->scratch('key');
my $rows = "SELECT string_agg(who, ',') FROM t";
my @source = ($place, '--stanza', 'sandbox', '--key-file', $key);
my $marker = $copy->data_dir . '/failoverd.staging';

sub stage { return 'exit ' . join ': ', $t->found($copy, @_, '--staging') }

sub archive
{
	$t->sql('n1', "INSERT INTO t VALUES ('$_[0]')");
	$t->done("row $_[0] is archived", qw(restore --to latest --dry-run));
}

# Returns the files in the repository that are not the original's own WAL.
sub files
{
	my @all;

	find(sub { push @all, $File::Find::name if -f && !/^00000001[0-9A-F]{16}/ },
	    $place);
	return [ sort @all ];
}

# The original subscribes to itself; any slot serves to see who consumes it.
$t->done('logical WAL', qw(config set wal_level=logical
    shared_preload_libraries=pg_stat_statements,auto_explain));
$t->done('backups are set up', qw(backup setup --test off --yes --encrypt), @source);
is($t->sql('n1', 'SHOW wal_level'), 'logical', '... after a restart');
my $publisher = $t->sql('n1', "SELECT format('host=%s port=%s dbname=postgres', "
    . "split_part(current_setting('unix_socket_directories'), ',', 1), "
    . "current_setting('port'))") =~ tr/"//dr;
$t->sql('n1', $_) for 'CREATE TABLE t (who text)', 'CREATE PUBLICATION p',
    "SELECT pg_create_logical_replication_slot('s', 'pgoutput')",
    "CREATE SUBSCRIPTION s CONNECTION '$publisher' PUBLICATION p "
    . 'WITH (create_slot = false)';
archive('one');
my $before = files();

subtest 'a staging copy is made' => sub {
	like(stage(@source), qr/^exit 0: .*Subscriptions were disabled \(1\)/,
	    'by one command');
	is($copy->psql($rows), 'one', '... with the rows of the original');
	ok($t->wait_until(sub { $copy->said('status') =~ /this is a staging copy/ }, 60,
	    'the notice'), 'status says what it is');
	unlike($copy->said('status'), qr/^exit [^0]|backup setup/,
	    'it is healthy, and asks for no backups');
	is($copy->psql('SHOW archive_command'), 'true', 'it archives nothing');
	is($copy->psql('SHOW max_worker_processes'), 8, 'harmless libraries cost no workers');
	like($copy->said(qw(backup setup --yes --take-over), @source),
	    qr/^exit 3: .*is a staging copy/, 'it cannot take the repository');
	is_deeply([ glob $copy->state_dir . '/secrets/repository-*' ], [],
	    '... and has not kept its key');
	is($copy->psql('ALTER SUBSCRIPTION s ENABLE'), undef,
	    'its subscription cannot be enabled');
	is($copy->psql('DROP SUBSCRIPTION s'), '', '... and can be dropped');
	is($t->sql('n1', "SELECT count(*) FROM pg_replication_slots WHERE slot_name = 's'"),
	    1, "... without the original's slot");
};

subtest 'the same command refreshes it' => sub {
	$copy->psql("INSERT INTO t VALUES ('staging')") // die "could not write\n";
	archive('two');
	like(stage(@source), qr/^exit 64: .*needs confirmation/, 'only when confirmed');
	like(stage(@source, '--dry-run'), qr/^exit 0: .*will be replaced/, 'a dry run');
	like(stage($place, '--stanza', 'none', '--key-file', $key, '--yes'),
	    qr/^exit 3: .*no backup/, 'not without a backup');
	like('exit ' . join(': ', $t->found($copy, @source, '--yes')), qr/^exit 3/,
	    'not without --staging');
	is($copy->psql($rows), 'one,staging', 'the copy still runs');
	like(stage(@source, '--yes'), qr/^exit 0/, 'a refresh');
	is($copy->psql($rows), 'one,two', '... brings the new rows');
	is($copy->psql('SELECT subenabled, subslotname FROM pg_subscription'), 'f|',
	    '... and a harmless subscription');
	is_deeply(files(), $before, 'the repository is as it was');
};

subtest 'a refresh meets an agent that an earlier one is ending' => sub {
	my ($agent) = $copy->pids('agent');
	my $sockets = sub { scalar grep { /control\.sock/ && index($_, $copy->run_dir) >= 0 }
	    split /\n/, FailoverdTest::slurp('/proc/net/unix') };

	kill STOP => $agent;
	my $idle = $sockets->();
	my $killer = fork // die "$!\n";
	if ($killer == 0) {
		# The first two connections only ask for the agent's process ID.
		$t->wait_until(sub { $sockets->() >= $idle + 3 }, 30, 'the request');
		kill KILL => $agent;
		POSIX::_exit(0);
	}
	like(stage(@source, '--yes'), qr/^exit 0/, 'it goes on with the next agent');
	waitpid $killer, 0;
};

sub archive_commit
{
	$t->sql('n1', 'INSERT INTO u DEFAULT VALUES');
	my $file = $t->sql('n1', 'SELECT pg_walfile_name(pg_current_wal_insert_lsn())');

	$t->done("$file is archived", qw(restore --to latest --dry-run));
	return $file;
}

subtest 'a refresh to a time after the last commit' => sub {
	$t->sql('n1', 'CREATE TABLE u ()');
	my $earlier = $t->sql('n1', 'SELECT clock_timestamp()');

	archive_commit();
	my ($said) = stage(@source, '--to', $t->sql('n1', 'SELECT clock_timestamp()'), '--yes')
	    =~ /restored up to (.*?), the time of its last commit/;
	is($t->sql('n1', "SELECT '$said'::timestamptz > '$earlier'"), 't',
	    'names that commit, and not the one before');
};

subtest 'a refresh to a time in a gap keeps the copy' => sub {
	my $lost = archive_commit();
	my $time = $t->sql('n1', 'SELECT clock_timestamp()');

	archive_commit();
	is(unlink(glob "$place/archive/*/*/*/$lost-*"), 1, 'a WAL file is lost');
	like(stage(@source, '--to', $time, '--yes'), qr/^exit 3: .*is in a gap/,
	    'the refresh is refused');
	is($copy->psql($rows), 'one,two', '... and the copy still runs');
};

subtest "the original's tablespaces are not shared" => sub {
	my $space = $t->scratch('space');
	my $taken = qr/^exit 3: .*tablespace directory "\Q$space\E.* belongs to another/;

	$t->done('a backup after the gap', 'backup');
	$t->run({}, $t->as_user('mkdir', $space));
	$t->sql('n1', "CREATE TABLESPACE space LOCATION '$space'");
	archive_commit();
	like(stage(@source, '--yes'), $taken, 'not an empty one that the WAL creates');
	$t->sql('n1', 'CREATE TABLE spaced TABLESPACE space AS SELECT 1 AS n');
	archive_commit();
	like(stage(@source, '--yes'), $taken, '... nor one with a table');
	$t->done('a backup with the tablespace', 'backup');
	like(stage(@source, '--yes'), $taken, '... nor one in the backup');
	$t->sql('n1', 'CHECKPOINT');
	is($t->sql('n1', "SELECT (pg_stat_file(pg_relation_filepath('spaced'))).size"),
	    8192, "the original's table is still there");

	# The original moves on, and leaves the path to the copy.
	$t->sql('n1', $_) for 'DROP TABLE spaced', 'DROP TABLESPACE space';
	archive_commit();
	like(stage(@source, '--yes'), qr/^exit 0/, 'a path that is free is used');
	is($copy->psql("SELECT count(*) FROM pg_ls_dir('pg_tblspc')"), 0,
	    '... and the dropped tablespace leaves no link');
};

subtest 'nothing else is replaced' => sub {
	my ($exit, undef, $err) = $t->run({}, $t->as_user($t->failoverctl, '-c',
	    $original->conf, qw(init --staging --yes --from-repository), @source));

	like("exit $exit: $err", qr/^exit 3: .*no\s+staging\s+copy/s, 'not the original');
	is($t->sql('n1', $rows), 'one,two', '... which still runs');
	like($copy->said(qw(detach --yes)), qr/^exit 0/, 'the copy is detached');
	ok(!-e $marker, '... and is no staging copy any more');
	$t->wait_until(sub { !$copy->pids('agent') }, 30, 'the exit of its agent');
	like(stage(@source, '--yes'), qr/^exit 3: .*is not empty/,
	    '... so it is not replaced');
};

done_testing;
