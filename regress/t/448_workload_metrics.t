# 448: the metrics of connections, transactions and the age of IDs follow what
# clients do.
#
# Group: operations
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use HTTP::Tiny;
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 2)->up;

sub metrics
{
	my $port = $t->node($_[0])->{http_port};

	return { HTTP::Tiny->new(proxy => undef, http_proxy => undef)
	    ->get("http://127.0.0.1:$port/metrics")->{content} =~
	    /^failoverd_postgres_(\w+) (\S+)$/mg };
}

# Returns the first metrics of the node in which the value is at least so high.
sub reaches
{
	my ($node, $name, $least, $what) = @_;
	my $found = $t->wait_until(sub {
		my $all = metrics($node);

		return ($all->{$name} // -1) >= $least && $all;
	}, 30, "$name on $node");

	ok($found, $what) or die explain(metrics($node));
	return $found;
}

sub repeat
{
	return $t->sql('n1', "DO \$\$BEGIN FOR i IN 1 .. $_[0] LOOP $_[1]; END LOOP; END\$\$");
}

my $before = reaches('n1', 'xid_age', 0, 'the primary has an age');
is($before->{connections_limit}, 97, 'the limit leaves out the reserved connections');
my @sleepers = map { ($t->node('n1')->sleeper)[0] } 1 .. 8;
reaches('n1', 'connections', 9, 'sessions are counted');
my $sleeping = q{FROM pg_stat_activity WHERE wait_event = 'PgSleep'};
$t->wait_until(sub { $t->sql('n1', "SELECT count(*) $sleeping") == @sleepers }, 30,
    'the queries of all sessions') or die "stopped\n";
$t->sql('n1', "SELECT pg_terminate_backend(pid) $sleeping");
waitpid $_, 0 for @sleepers;

repeat(3000, 'PERFORM pg_current_xact_id(); ROLLBACK');
$t->sql('n1', 'CREATE TABLE t ()');
reaches('n1', 'xids_total', $before->{xids_total} + 3000, 'transaction IDs are counted');
my $old = reaches('n2', 'xid_age', $before->{xid_age} + 3000, 'a standby ages too');
ok(!exists $old->{xids_total}, '... but uses no IDs');
$t->sql('n1', q{UPDATE pg_database SET datminmxid = ((datminmxid::text::bigint - 5000)
    & 4294967295)::text::xid WHERE datname = 'template1'});
is(reaches('n1', 'multixact_age', 1, 'multixacts age')->{multixact_age}, 5000,
    '... by the oldest database');

if ($before->{server_version} < 150_000) {
	is_deeply([ grep { /commits|rollbacks/ } keys %$old ], [],
	    'the statistics collector is not asked');
} else {
	repeat(20_000, 'COMMIT');
	my $busy = reaches('n1', 'commits_total', 20_000, 'commits are counted');
	ok($busy->{rollbacks_total} >= 3000 && $busy->{rollbacks_total} < 3100,
	    '... and rollbacks apart from them');
	$t->sql('n1', 'SELECT pg_stat_reset()');
	my $after = reaches('n1', 'commits_total', $busy->{commits_total} + 1,
	    'a reset of the statistics does not lower the counter');
	cmp_ok($after->{commits_total}, '<', 30_000, '... or make it jump');
}

done_testing();
