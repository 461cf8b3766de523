# 712: the server that records the collation versions runs on the old cluster's
# table files.  It does not vacuum them, and can be interrupted without harm.
#
# Group: upgrade
# Needs: root
# With: 17,18
# With --all: 14,16 18,19

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use StopPoint;
use UpgradeTest qw(step);

my $t = UpgradeTest->new(nodes => 2)->up->fill;
my $digest = $t->digest('primary');

# Starts the job without a dry run, and holds it while that server runs.  Returns the
# stop point, and the server's process ID, port and socket directory.
sub hold_upgrade
{
	my ($primary) = @_;
	my $point = StopPoint->on_node($primary, 'upgrade-collations');

	$t->ask_agent($primary, 'upgrade', 60, { what => 'start', to => 0 + $UpgradeTest::new,
	    keep => 'none', max_pause_ms => 300000 });
	$t->wait_until(sub { $point->pid }, 300, 'the new server') or die "it does not start\n";
	my ($file) = glob $primary->data_dir . '/pgsql_tmp_*/data/postmaster.pid';

	return ($point, (split /\n/, slurp($file))[0, 3, 4]);
}

sub ends_on
{
	my ($major) = @_;

	$t->is_tidy;
	ok($t->wait_healthy, 'the cluster is healthy');
	is($t->version_of($_) . ' ' . $t->digest($_), "$major $digest",
	    "$_ runs version $major with the same rows") for 'n1', 'n2';
}

$t->done('a low age limit', qw(config set autovacuum_freeze_max_age=100000 --yes));
$t->done('a restart', qw(restart --rolling --yes));

step('failover-upgrade is killed', sub {
	my ($point, $pid) = hold_upgrade($t->node($t->wait_healthy->{primary}));

	$point->kill9;
	ends_on($UpgradeTest::old);
	ok(!-e "/proc/$pid/cwd", 'the new server has ended');
});

step('the tables are due for a vacuum against wraparound', sub {
	my $primary = $t->node($t->wait_healthy->{primary});
	my ($client) = $primary->sleeper('BEGIN', 'LOCK large IN SHARE UPDATE EXCLUSIVE MODE');

	$t->sql('primary', 'DO $$BEGIN FOR i IN 1..110000 LOOP PERFORM txid_current(); '
	    . 'ROLLBACK; END LOOP; END$$');
	# Autovacuum would begin with the oldest database.
	$t->sql('primary', 'ALTER DATABASE template0 ALLOW_CONNECTIONS true');
	is(($t->run({ user => 1 }, "/usr/lib/postgresql/$UpgradeTest::old/bin/vacuumdb", '-F', '-h',
	    $primary->run_dir, '-p', $primary->pg_port, $_))[0], 0, "$_ is frozen")
	    for 'template0', 'template1';
	$t->sql('primary', 'ALTER DATABASE template0 ALLOW_CONNECTIONS false');

	my ($point, undef, $port, $socket) = hold_upgrade($primary);
	my (undef, $due) = $t->run({ user => 1 }, "/usr/lib/postgresql/$UpgradeTest::new/bin/psql",
	    '-XAt', '-h', $socket, '-p', $port, '-d', 'postgres', '-c',
	    q{SELECT age(relfrozenxid) > current_setting('autovacuum_freeze_max_age')::int,
	    (SELECT count(*) FROM pg_stat_activity WHERE backend_type LIKE 'autovacuum%')
	    FROM pg_class WHERE relname = 'large'});

	is($due, "t|0\n", 'the table is still due, and autovacuum does not run');
	$point->release;
	waitpid $client, 0;
	ends_on($UpgradeTest::new);
	$t->has_same_pages('n1', 'n2');
});

done_testing();
