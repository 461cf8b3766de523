# 245: a primary that is only busy stays primary, with the times that a new
# cluster has: sessions that come and go by the thousand, every connection
# taken, one checkpoint after the other, a host without CPU to give.
#
# Group: timers
# Needs: root machine

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use POSIX ();
use Test::More;

use Crowd;
use FaultTest;

use constant {
	HANG => 2,		# seconds; the other times are the defaults
	SESSIONS => 1000,
	AT_ONCE => 20,
	BUSY => 8,		# processes for each processor
};

my $t = FaultTest->new(nodes => 3, timers => 'product',
    settings => { hang => HANG . 's' })->up;
$t->ledger({ slots => 1 });

# The crowd takes the reserved ones as well.
defined $t->psql('primary', 'ALTER ROLE ledger SUPERUSER', 20) or
    die "$t->{psql_error}\n";

sub
wait_for
{
	my (@pids) = @_;

	return $t->wait_until(sub {
		@pids = grep { waitpid($_, POSIX::WNOHANG) == 0 } @pids;
		return !@pids;
	}, 120, 'the children to end');
}

# Longer than it takes to call a silent server hung, and as long as asked.
sub
outlast
{
	my ($before, $seconds) = @_;
	my $until = FailoverdTest::now() + ($seconds // 2 * HANG);

	$t->wait_until(sub { FailoverdTest::now() > $until }, 60, 'a while');
	$t->is_same_reign($before);
}

$t->survives('a thousand sessions come and go' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});
	my $output = $t->scratch('sessions');

	ok(wait_for(map { Crowd::come_and_go($t, $node, SESSIONS / AT_ONCE,
	    $output) } 1 .. AT_ONCE), 'they end');
	is(-s $output, SESSIONS, 'each was answered');
	$t->is_same_reign($before);
});

$t->survives('every connection is taken' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});
	my $crowd = Crowd::stay($t, $node);

	ok($t->wait_until(sub { !defined $node->psql('SELECT 1', 5) }, 60,
	    'the last connection to be taken'), 'nobody gets in any more');
	outlast($before);
	Crowd::leave($crowd);
});

$t->survives('ten seconds of checkpoints' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});
	my $sql = q{CREATE TABLE IF NOT EXISTS storm (n bigint, t text);
	    INSERT INTO storm SELECT n, repeat('x', 500)
	    FROM generate_series(1, 5000) n};

	my $until = FailoverdTest::now() + 10;
	my $rounds = 0;
	while (FailoverdTest::now() < $until) {
		defined $node->psql($sql, 20) &&
		    defined $node->psql('CHECKPOINT', 60) or last;
		$rounds++;
	}
	cmp_ok(FailoverdTest::now(), '>=', $until, "$rounds of them");
	$t->is_same_reign($before);
	defined $node->psql('DROP TABLE storm', 20) or
	    diag($t->{psql_error});
});

# The whole host: agents, guards and servers, and this test, wait in line.
$t->survives('a host without CPU to give' => sub {
	my ($before) = @_;
	my $cpus = () = glob '/sys/devices/system/cpu/cpu[0-9]*';
	my @busy = map { Crowd::start($t, '/dev/null', $^X, '-e', '1 while 1') }
	    1 .. BUSY * $cpus;

	outlast($before, 10);
	kill KILL => @busy;
	wait_for(@busy);
});

done_testing;
