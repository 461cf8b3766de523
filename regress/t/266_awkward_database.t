# 266: a database with realistic, awkward settings goes through backup setup,
# backup, restore test, restore, accepting the restore, returning to the
# previous database, and the loss of its host. regress/run repeats this test
# with a newer pgBackRest.
#
# Group: backup
# Needs: pgbackrest
# With: installed new-pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;

# This time zone is east of UTC, and its offset is not a whole number of hours.
$ENV{TZ} = 'Asia/Kolkata';

my $t = BackupTest->new(nodes => 1,
    initdb_options => ['--wal-segsize=64'])->up;
my $n1 = $t->node('n1');
my $repository = $t->node('w1')->dir . '/backups';
my $settings = 'SELECT ' . join ', ', map { "current_setting('$_')" }
    qw(wal_segment_size TimeZone DateStyle work_mem shop.currency
    shared_preload_libraries pg_stat_statements.max max_locks_per_transaction);
# pg_stat_statements may be empty, but fails unless its library is loaded.
my $contents = 'SELECT (SELECT count(*) FROM events), (SELECT count(*) FROM '
    . 'cold), (SELECT count(*) FROM pg_replication_origin_status), '
    . '(SELECT count(*) >= 0 FROM pg_stat_statements)';

sub sql { return $t->sql('n1', $_[0]) }

sub
subscribe
{
	my @names = map { "feed$_" } @_;

	sql(join ';', map {
		"CREATE SUBSCRIPTION $_ CONNECTION 'host=$t->{scratch}' "
		    . 'PUBLICATION p WITH (connect = false)'
	} @names);
	sql("SELECT pg_replication_origin_advance(roname, '0/1') FROM "
	    . 'pg_replication_origin');
}

sub
make_tablespace
{
	my ($name) = @_;

	$t->run({}, $t->as_user('mkdir', $n1->dir . "/$name"));
	sql("CREATE TABLESPACE \"$name\" LOCATION '" . $n1->dir . "/$name'");
}

# The settings are in a file outside of the data directory.
my $origins = sql('SHOW server_version_num') >= 180000 ?
    'max_active_replication_origins' : 'max_replication_slots';
my $tuning = <<"END";
$origins = 12
shared_preload_libraries = 'pg_stat_statements, auto_explain'
pg_stat_statements.max = 321
max_locks_per_transaction = 128
max_prepared_transactions = 1
timezone = 'America/St_Johns'
DateStyle = 'German'
shop.currency = 'it''s EUR'
logging_collector = on
external_pid_file = '$t->{scratch}/external.pid'
END
my $included = $t->file('tuning.conf', $tuning);
$t->run({}, 'sed', '-i', "/^max_wal_size/i include '$included'", $n1->data_dir
    . '/postgresql.conf');
$t->run({}, 'sed', '-i', '/^timezone\|^datestyle/d', $n1->data_dir
    . '/postgresql.conf');
sql('ALTER SYSTEM SET archive_mode = on');
$t->done('the settings are in force', qw(restart n1 --yes));
$n1->answer('SELECT 1');

sql("ALTER SYSTEM SET work_mem = '7MB'");
subscribe(1 .. 11);
make_tablespace('slow disk');
sql(<<'END');
CREATE EXTENSION pg_stat_statements;
CREATE EXTENSION amcheck VERSION '1.2';
CREATE TABLE cold TABLESPACE "slow disk" AS SELECT generate_series(1, 100) AS n;
CREATE TABLE locked ();
CREATE TABLE events (n int) PARTITION BY LIST (n);
DO $$ BEGIN FOR i IN 1..2000 LOOP
	EXECUTE format('CREATE TABLE events_%s PARTITION OF events
	    FOR VALUES IN (%1$s)', i);
END LOOP; END $$;
INSERT INTO events SELECT generate_series(1, 2000, 10);
CREATE FUNCTION forbid() RETURNS event_trigger LANGUAGE plpgsql
    AS $$ BEGIN RAISE 'ask the DBA'; END $$;
CREATE EVENT TRIGGER forbid ON ddl_command_start
    WHEN TAG IN ('CREATE EXTENSION', 'ALTER EXTENSION') EXECUTE FUNCTION forbid();
END
sql("BEGIN; LOCK locked; PREPARE TRANSACTION 'forgotten'");
sql('CREATE DATABASE "year=2019"');
sql('ALTER DATABASE "year=2019" SET default_transaction_read_only = on');
sql('ALTER DATABASE template1 ALLOW_CONNECTIONS false');

$t->done('backups are set up', qw(backup setup), "w1:$repository",
    qw(--test off --yes));
$t->done('the backup passes its test', qw(backup test));
unlike(($t->ctl('check'))[1], qr/overridden/,
    "the user's own archive_mode is no problem");
my $expected = $n1->answer($settings);
like($expected, qr{^64MB\|America/St_Johns\|German.*\|7MB\|it's EUR\|},
    'the database has its own settings');

# The backup contains configuration errors that no restart has revealed yet,
# and limits that are raised after the backup.
$t->file('tuning.conf', $tuning =~ s/auto_explain/auto_explain,uninstalled/r
    . "wrok_mem = 1MB\nlc_paper_size = a4\n");
$t->done('an incremental backup', 'backup');
$t->file('tuning.conf', "$tuning$origins = 14\nmax_prepared_transactions = 2\n");
$t->done('there is room for more subscriptions', qw(restart n1 --yes));
$n1->answer('SELECT 1');
subscribe(12 .. 14);
sql("BEGIN; PREPARE TRANSACTION 'second'");
make_tablespace('new');
sql('ALTER TABLE cold SET TABLESPACE new');
my $time = BackupTest::moment();

sql("ALTER SUBSCRIPTION feed$_ SET (slot_name = NONE); DROP SUBSCRIPTION feed$_")
    for 12 .. 14;
sql($_) for 'ALTER TABLE cold SET TABLESPACE "slow disk"', 'DROP TABLESPACE new';
rmdir $n1->dir . '/new' or die "could not remove the tablespace: $!\n";
sql("ROLLBACK PREPARED 'second'");
sql('DELETE FROM events WHERE n > 1000');
$t->file('tuning.conf', $tuning =~ s/EUR/USD/r);
$t->done('a backup after the time of the restore', 'backup');
sql('UPDATE cold SET n = -n');

my $said = $t->done('a copy', 'restore', '--to', $time);
is($t->in_copy($contents), '200|100|14|t', '... has the data of that time');
is($t->in_copy($settings), $expected =~ s/, auto/,auto/r,
    '... and the settings of its backup');
like($said, qr/is ready.* $_/, "... and names $_")
    for 'wrok_mem', 'library uninstalled', 'prepared transactions';
is($t->in_copy("SELECT current_setting('listen_addresses'), "
    . "current_setting('max_worker_processes'), "
    . "current_setting('archive_command')"), '|0|', '... but is harmless');
is(FailoverdTest::slurp("$t->{scratch}/external.pid") + 0,
    ($n1->pids('postmaster'))[0], "... and leaves the server's files alone");

my ($before) = $t->done('the copy is accepted', qw(restore --accept --yes)) =~
    /restore --to "([^"]+)"/;
is($n1->answer($contents), '200|100|14|t',
    '... though it has more subscriptions than the node allows');
sql('INSERT INTO cold VALUES (0)');

$t->done('the printed way back', 'restore', '--to', $before);
is($t->in_copy($contents), '100|100|11|t', '... leads to the previous database');
$t->done('... which is accepted in turn', qw(restore --accept --yes));
is($n1->answer($contents), '100|100|11|t', '... with its data');

# A new host knows nothing of the limits that were raised and the tablespaces
# that were created after the backup.
my $new = $t->bare_host('n9');
$n1->kill9('host');
$t->run({}, 'rm', '-rf', $n1->data_dir, $n1->dir . '/slow disk');
my ($exit, $text) = $t->found($new, $repository, '--to', $time);
is($exit, 0, 'a new cluster is made from the repository') or diag($text);
is($new->psql($contents, 60), '200|100|14|t', '... with the data of that time');
like($text, qr/$origins was raised to 14/, '... and names the limit that it raised');

done_testing();
