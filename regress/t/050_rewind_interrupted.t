# 050: another order comes, or the agent ends, while a rewind hangs, or it has to
# wait for its source: the node is a standby again by itself as soon as
# the rewind can be run.
#
# Group: rejoin
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use RewindTest;

# It hangs, before it reads or writes anything, as long as hold is there.
my $t = RewindTest->new(settings => { clone_timeout => '5s' },
    rewind => <<'SCRIPT', psql => <<'PSQL');
echo began >> "@DIR@/began"
while [ -e "@DIR@/hold" ]; do sleep 0.1; done
exec "@COPY@" "$@"
SCRIPT
[ -e "@DIR@/early" ] && { echo 00000001; exit; }
[ -e "@DIR@/deaf" ] && { echo "connection to server failed" >&2; exit 2; }
exec "@REAL@/psql" "$@"
PSQL
$t->put('began', '', 0666);
$t->up;

sub
count_began
{
	my @lines = split /\n/, slurp($t->path('began'));

	return scalar @lines;
}

# The node is back, and its rewind hangs.
sub
hang
{
	my $before = $t->wait_healthy or die "not healthy\n";

	$t->put('hold', '', 0644);
	my $began = count_began();
	my $old = $t->lose_diverged($before, 'lost');
	my $status = $t->another_epoch($before) or return;
	$old->start;
	ok($t->wait_until(sub { count_began() > $began }, 40,
	    'the rewind to begin'), 'the rewind is run');
	return ($old, $status);
}

sub
is_well
{
	my ($old) = @_;

	unlink $t->path('hold') or die;
	ok($t->wait_healthy(90), 'healthy, without a hand') or return;
	ok($t->has_given_up($old, 'lost'), 'a standby with nothing of its own');
}

subtest 'the primary is another one meanwhile' => sub {
	my ($old, $status) = hang() or return;

	$t->kill9($status->{primary}, 'postmaster');
	ok($t->another_epoch($status), 'another failover') or return;
	ok($t->wait_status(sub {
		($old->status($_[0])->{message} // '') =~ /rewind/;
	}, 30, 'the rewind in status'), 'status says what it is at');
	is_well($old);
};

subtest 'the agent is ended meanwhile' => sub {
	my ($old) = hang() or return;

	$old->stop('agent');
	ok($t->wait_until(sub { !$old->pids('agent') }, 20,
	    'the agent to end'), 'it ends');
	$old->start;
	is_well($old);
};

# One whose source hangs looks like that: nobody lets it go on.
subtest 'the source hangs' => sub {
	my ($old) = hang() or return;
	my $began = count_began();

	ok($t->wait_until(sub { count_began() > $began }, 90,
	    'the rewind to be run again'), 'it is ended and run again');
	is_well($old);
};

# The rewind would take the node to that other timeline.
subtest 'the source is on another timeline' => sub {
	my $before = $t->wait_healthy or die "not healthy\n";
	my $began = count_began();
	my $old = $t->lose_diverged($before, 'early');

	$t->put('early', '', 0644);
	$t->another_epoch($before) or return fail('a failover');
	$old->start;
	ok($t->wait_status(sub {
		($old->status($_[0])->{message} // '') =~
		    /until \w+ is on the cluster's timeline/;
	}, 40, 'the reason in status'), 'status says what it waits for');
	is(count_began(), $began, 'the rewind is not run');
	unlink $t->path('early') or die;
	ok($t->wait_healthy(90), 'healthy, without a hand') or return;
	ok($t->has_given_up($old, 'early'),
	    'a standby with nothing of its own');
};

subtest 'the new primary does not say which timeline it is on' => sub {
	my $before = $t->wait_healthy or die "not healthy\n";
	my $began = count_began();
	my $old = $t->lose_diverged($before, 'deaf');

	$t->put('deaf', '', 0644);
	$t->another_epoch($before) or return fail('a failover');
	$old->start;
	ok($t->wait_status(sub {
		($old->status($_[0])->{message} // '') =~
		    /the timeline of \w+ is known/;
	}, 40, 'the reason in status'), 'status says what it waits for');
	is(count_began(), $began, 'the rewind is not run');
	unlink $t->path('deaf') or die;
	ok($t->wait_healthy(90), 'healthy, without a hand') or return;
	ok($t->has_given_up($old, 'deaf'),
	    'a standby with nothing of its own');
};

done_testing;
