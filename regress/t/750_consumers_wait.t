# 750: a consumer gets no commit that still waits for a standby, however its slot
# was made.  The cluster is not healthy while a standby lacks a slot's copy.
#
# Group: operations
# With: 18
# With --all: 17

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use LogicalTest;

my $t = LogicalTest->new(settings => { durability => 'required' })->up;
my $slot = "FROM pg_replication_slots WHERE slot_name = 'feed'";

sub has_row { return $t->outside("SELECT count(*) FROM orders WHERE n = $_[0]") }

# A copy becomes usable only when its slot moves on.
sub wait_while_reading
{
	return $t->wait_until(sub {
		$t->sql('INSERT INTO orders VALUES (0)', 'CHECKPOINT');
		return ($t->ctl(qw(wait --no-wait)))[0] == 0;
	}, 120, 'the copies') || die $t->command('status');
}

# The subscriber must not get a row while its commit waits.
sub is_held_back
{
	my ($n, $release) = @_;
	my $primary = $t->primary;

	$t->wait_finding('commits_wait') or die "commits do not wait\n";
	$t->wait_until(sub { $t->answer($primary, 'SHOW synchronous_standby_names')
	    =~ /^ANY 1 \("failoverd-nobody"/ }, 60, 'the dummy') or die "no dummy\n";
	$t->background('psql', '-X', $t->conninfo, '-c', "INSERT INTO orders VALUES ($n)");
	$t->wait_until(sub { $t->answer($primary, "SELECT count(*) FROM pg_stat_activity
	    WHERE wait_event = 'SyncRep' AND query ~ 'orders'") }, 60, 'the commit');
	ok($t->wait_until(sub { has_row($n) || $t->answer($primary, "SELECT count(*)
	    FROM pg_stat_activity WHERE wait_event = 'WaitForStandbyConfirmation'") },
	    60, 'the walsender'), 'the walsender has seen the commit');
	is(has_row($n), 0, 'the subscriber does not have it');
	$release->();
	ok($t->wait_until(sub { has_row($n) }, 60, 'the row'), 'until a standby has it');
	wait_while_reading();
}

$t->sql('CREATE TABLE orders (n int)', 'CREATE PUBLICATION p FOR TABLE orders');
$t->start_outside;
$t->outside('CREATE TABLE orders (n int)', "CREATE SUBSCRIPTION feed CONNECTION '"
    . $t->conninfo . "' PUBLICATION p");
ok($t->wait_until(sub { $t->command('events') =~ /failover = true for logical slot feed/ },
    60, 'the event'), 'a plain slot gets failover = true');
wait_while_reading();
is($t->answer($_, "SELECT synced AND NOT temporary $slot"), 't',
    "when wait returns, $_ has the new slot") for $t->standbys;

subtest 'the standbys are down' => sub {
	my ($first, $second) = $t->standbys;

	# The agent of one stays, for the majority.
	$t->command('set', $first, 'no_sync=on');
	$t->wait_sync($second) or die "no synchronous standby\n";
	$t->kill9($second, 'host');
	is_held_back(1, sub { $t->start($second) });
	$t->command('set', $first, 'no_sync=off');
	$t->wait_sync($first, $second) or die "no synchronous standbys\n";
};

subtest 'the user takes failover = true away' => sub {
	$t->command(qw(config set copy_logical_slots=off));
	$t->command(qw(switchover --yes));
	$t->outside('ALTER SUBSCRIPTION feed DISABLE');
	$t->wait_until(sub { $t->sql("SELECT active $slot") eq 'f' }, 60, 'the slot');
	$t->outside(map { "ALTER SUBSCRIPTION feed $_" } 'SET (failover = false)', 'ENABLE');
	$t->wait_finding('logical_slots') or die "no finding\n";
	is($t->sql("SELECT failover $slot"), 'f', 'that stays while copies are off');
	$t->wait_until(sub { $t->sql("SELECT active $slot") eq 't' }, 60, 'the subscriber');
	$t->command(qw(config unset copy_logical_slots));
	ok($t->wait_until(sub { $t->command('events') =~ /consumer must connect again/ },
	    60, 'the event'), 'a slot that is in use is changed too');
	wait_while_reading();
	$t->wait_copied;
	$t->command(qw(switchover --yes));
	$t->sql('INSERT INTO orders VALUES (2)');
	ok($t->wait_until(sub { has_row(2) }, 60, 'the row'), 'and serves the subscriber');
};

subtest 'wal_level is lowered' => sub {
	my $primary = $t->primary;
	my $reloaded = sub { $t->answer($primary, "SELECT pending_restart FROM pg_settings
	    WHERE name = 'wal_level'") eq 't' };
	my ($first, $second) = $t->standbys;

	$t->sql("ALTER SYSTEM SET wal_level = 'replica'", 'SELECT pg_reload_conf()');
	$t->wait_until($reloaded, 60, 'the reload') or die "no reload\n";
	$t->command('set', $first, 'no_sync=on');
	$t->wait_sync($second) or die "no synchronous standby\n";
	is($t->answer($primary, 'SHOW synchronized_standby_slots'), "failoverd_$second",
	    'consumers wait until the restart');
};

done_testing;
