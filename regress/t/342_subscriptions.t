# 342: the cluster's own subscriptions are synchronous, unless the user has chosen
# otherwise, so that a failover loses none of their rows.
#
# Group: operations
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use LogicalTest;

my $t = LogicalTest->new->FailoverdTest::up;
$t->wait_healthy or die "not healthy\n";
my $outside = $t->start_outside;
my $idle = "CONNECTION '$outside' PUBLICATION p "
    . 'WITH (connect = false, slot_name = NONE';

sub value_of
{
	return $t->sql('SELECT subsynccommit FROM pg_subscription '
	    . "WHERE subname LIKE '$_[0]%'");
}

sub turns_on
{
	my ($name, $test) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return ok($t->wait_until(sub { value_of($name) eq 'on' }, 60, $test), $test);
}

$t->outside('CREATE TABLE t (n int)', 'CREATE PUBLICATION p FOR TABLE t',
    'INSERT INTO t VALUES (0)');
$t->sql('CREATE TABLE t (n int)', 'CREATE DATABASE "a=b c"',
    "CREATE SUBSCRIPTION chosen $idle, synchronous_commit = local)",
    "CREATE SUBSCRIPTION feed CONNECTION '$outside' PUBLICATION p");
turns_on('feed', 'a plain subscription is made synchronous');
ok($t->wait_until(sub { $t->command('events') =~ /subscription\s+feed/ }, 60,
    'the event'), '... with an event');

my ($exit, undef, $err) = $t->run({ user => 1 }, 'psql', '-Xq',
    $t->conninfo . " dbname='a=b c'",
    '-c', qq{CREATE SUBSCRIPTION "odd""; DROP TABLE t; --'" $idle)});
is($exit, 0, 'another database gets a disabled subscription') or diag($err);
turns_on('odd', 'its name and that of its database do not matter');

$t->sql("CREATE SUBSCRIPTION undone $idle)");
turns_on('undone', 'a third one is made synchronous');
$t->sql('ALTER SUBSCRIPTION undone SET (synchronous_commit = off)');

$t->wait_until(sub { $t->sql('SELECT srsubstate FROM pg_subscription_rel') eq 'r' },
    60, 'the first copy') or die "no copy\n";
kill STOP => split ' ', $t->sql('SELECT active_pid FROM '
    . "pg_replication_slots WHERE slot_type = 'physical'");
$t->outside('INSERT INTO t SELECT generate_series(1, 100)');
ok($t->wait_until(sub { $t->sql('SELECT count(*) FROM pg_stat_activity WHERE '
    . "backend_type ~ '^logical' AND wait_event = 'SyncRep'") }, 30, 'the wait'),
    'the subscription waits for a standby');
$t->fail_primary('host');
$t->outside('INSERT INTO t VALUES (101)');
$t->wait_until(sub { $t->sql('SELECT max(n) FROM t') == 101 }, 90, 'the last row');
is($t->sql('SELECT count(*) FROM t'), 102, 'the next primary has all rows');

$t->sql("CREATE SUBSCRIPTION later $idle)");
turns_on('later', 'the next primary goes on');
is(value_of('chosen'), 'local', 'a value of the user stays');
is(value_of('undone'), 'off', 'so does "off" that the user has set again');

done_testing();
