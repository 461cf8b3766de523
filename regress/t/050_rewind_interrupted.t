# 050: another order comes, or the agent ends, while pg_rewind hangs, or it has to
# wait for its source: the node is a standby again by itself as soon as
# pg_rewind can be run.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use RewindTest;

# It hangs, before it reads or writes anything, as long as hold is there.
my $t = RewindTest->new(settings => { clone_timeout => '5s' },
    pg_rewind => <<'SCRIPT', psql => <<'PSQL');
echo began >> "@DIR@/began"
while [ -e "@DIR@/hold" ]; do sleep 0.1; done
[ -e "@DIR@/idle" ] && { echo "pg_rewind: no rewind required" >&2; exit; }
exec "@REAL@/pg_rewind" "$@"
SCRIPT
[ -e "@DIR@/early" ] && { echo "1|postgres"; exit; }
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

# The node is back, and its pg_rewind hangs.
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
	    'pg_rewind to begin'), 'pg_rewind is run');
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
	    'pg_rewind to be run again'), 'it is ended and run again');
	is_well($old);
};

# pg_rewind would take the timeline of its last checkpoint for that of its WAL.
subtest 'the new primary has yet to write a checkpoint' => sub {
	my $before = $t->wait_healthy or die "not healthy\n";
	my $began = count_began();
	my $old = $t->lose_diverged($before, 'early');

	$t->put('early', '', 0644);
	$t->another_epoch($before) or return fail('a failover');
	$old->start;
	ok($t->wait_status(sub {
		($old->status($_[0])->{message} // '') =~
		    /until \w+ has written a checkpoint/;
	}, 40, 'the reason in status'), 'status says what it waits for');
	is(count_began(), $began, 'pg_rewind is not run');
	unlink $t->path('early') or die;
	ok($t->wait_healthy(90), 'healthy, without a hand') or return;
	ok($t->has_given_up($old, 'early'),
	    'a standby with nothing of its own');
};

# Nor does it know better when the question was not answered.
subtest 'the new primary does not say what it has written' => sub {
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
	is(count_began(), $began, 'pg_rewind is not run');
	unlink $t->path('deaf') or die;
	ok($t->wait_healthy(90), 'healthy, without a hand') or return;
	ok($t->has_given_up($old, 'deaf'),
	    'a standby with nothing of its own');
};

# It does so before version 16, if the target has no checkpoint on its timeline.
subtest 'pg_rewind finds nothing to do' => sub {
	my $before = $t->wait_healthy or die "not healthy\n";
	my $old = $t->lose_diverged($before, 'idle');

	$t->put('idle', '', 0644);
	$t->another_epoch($before) or return fail('a failover');
	$old->start;
	ok($t->wait_healthy(90), 'healthy, without a hand') or return;
	like(slurp($old->state_dir . '/failoverd.log'),
	    qr/did not remove the diverged WAL/, 'its log says why it is copied');
	ok($t->has_given_up($old, 'idle'), 'a standby with nothing of its own');
};

done_testing;
