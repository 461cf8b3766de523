# 268: "restore --find" lists what was dropped, and a restore to just before
# DROP DATABASE contains the dropped database, even on a new host.
#
# Group: backup
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;
use Time::HiRes qw(time);

use BackupTest;

my $t = BackupTest->new(nodes => 1, initdb_options => ['--wal-segsize=1'],
    parameters => { max_prepared_transactions => 2 });
$t->FailoverdTest::up;
chown +(getpwnam $t->{user})[2, 3], $t->{scratch};
my $place = $t->scratch('repository');

sub sql { return $t->sql('n1', @_) }

sub
find
{
	return @{$t->ctl_json(qw(restore --find), @_)->{data}{commits} // []};
}

sub
describe
{
	return [map {
		"$_->{database}: " . join ', ', map {
			join ' ', grep { defined } @$_{qw(action type schema name)}
		} @{$_->{objects}}
	} @_];
}

my @methods = split /,/, sql("SELECT coalesce(array_to_string(enumvals, ','), "
    . "'on,off') FROM pg_settings WHERE name = 'wal_compression'");
sql('CREATE DATABASE shop',
    'CREATE SCHEMA sales; CREATE TABLE sales."Old ""Orders""" '
    . '(id serial PRIMARY KEY, note text)',
    join '', map { "CREATE TABLE $_ (id int PRIMARY KEY, note text);" }
    qw(sales.emptied kept inner_block two_phase), map { "wal_$_" } @methods);
$t->done('set up', qw(backup setup), $place, qw(--test off --yes));
my ($repository) = @{$t->listed};
$t->wait_until(sub { $repository->{windows}[0]{from_us} < 1e6 * time }, 30,
    'the first second that can be restored') or die "the window does not begin\n";

sql('CREATE TEMP TABLE scratch (t text PRIMARY KEY); TRUNCATE scratch',
    'CREATE TABLE brief (t text); DROP TABLE brief',
    'BEGIN; DROP TABLE kept; ROLLBACK', 'VACUUM FULL pg_class',
    'VACUUM FULL kept', 'REINDEX TABLE kept', 'TRUNCATE sales.emptied',
    'BEGIN; SAVEPOINT a; DROP TABLE kept; ROLLBACK TO a; '
    . 'DROP TABLE inner_block; COMMIT',
    "BEGIN; DROP TABLE two_phase; PREPARE TRANSACTION 'p'",
    "COMMIT PREPARED 'p'",
    map({ "SET wal_compression = $_; CHECKPOINT; DROP TABLE wal_$_" } @methods),
    'ALTER TABLE sales.emptied RENAME TO renamed', 'SELECT pg_switch_wal()');
my $since = BackupTest::moment();
sql('DROP SCHEMA sales CASCADE', 'INSERT INTO kept VALUES (1)');
my $before = BackupTest::moment();

# While the checkpointer is frozen, DROP DATABASE stays half finished.
my $shop = "SELECT datconnlimit FROM pg_database WHERE datname = 'shop'";
my $checkpointer = sql('SELECT pid FROM pg_stat_activity WHERE '
    . "backend_type = 'checkpointer'");
kill 'STOP', $checkpointer or die "checkpointer: $!\n";
open my $drop, '-|', $t->sandbox_argv(qw(psql n1 -XAtqc), 'DROP DATABASE shop')
    or die "psql: $!\n";
ok($t->wait_until(sub { sql($shop) == -2 }, 60, 'an invalid database'),
    'DROP DATABASE is half finished');
sql('INSERT INTO kept VALUES (2)');
kill 'CONT', $checkpointer;
ok(close $drop, 'another session commits during DROP DATABASE');

my @commits = find();
my @last = ('postgres: drop schema sales, drop table sales renamed, '
    . 'drop table sales Old "Orders", drop sequence sales Old "Orders"_id_seq',
    'shop: drop database shop');
is_deeply(describe(@commits), [
    'postgres: rewrite table public kept',
    'postgres: rewrite index public kept_pkey',
    'postgres: truncate table sales emptied',
    map({ "postgres: drop table public $_" } qw(inner_block two_phase),
    map { "wal_$_" } @methods), @last],
    'every drop is listed with its name, and nothing else')
    or diag(explain(describe(@commits)));
is_deeply(describe(find('--since', $since)), \@last, '--since');
is_deeply(describe(find('Public.KEPT', '--until', $commits[0]{time})),
    ['postgres: rewrite table public kept'], 'a qualified name, and --until');

my ($point) = $t->done('a name', qw(restore --find shop)) =~
    /dropped database shop .* restore --to (\S+)/;
like($t->done('the command that it prints', qw(restore --to), $point),
    qr/last commit in the restored copy was made .* left out as a result: [1-9]/,
    '... says where the copy ends');
my $state = "SELECT ($shop), max(id) FROM kept";
is($t->in_copy($state), '-1|1', '... which is before the drop began');
$t->cancel;

my $label = $repository->{backups}[0]{label};
like($t->done('a label', qw(restore --dry-run --to), $label),
    qr/from backup $label/, '... chooses its backup');
$t->refused('2132', qr/21:32.* xid:2132/, qw(restore --to 2132));

my $new = $t->bare_host('n9');
my ($exit, $said) = $t->found($new, $place, '--to', $before);
is($exit, 0, 'a new cluster as of the moment before the drop') or diag($said);
is($new->answer($state), '-1|1', '... has the database');

done_testing();
