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

use RewindTest;
use StopPoint;

my $t = RewindTest->new;

# An agent asks its source for the timeline with pg_walfile_name().  From now on,
# these PL/pgSQL statements run before the real function, for that session only.
sub
before_answer
{
	my ($primary, $statements, $first) = @_;

	$t->psql($primary, ($first // '') . qq{
	    CREATE OR REPLACE FUNCTION pg_catalog.pg_walfile_name(lsn pg_lsn)
	    RETURNS text LANGUAGE plpgsql AS \$\$ BEGIN
		IF current_setting('application_name') = 'failoverd_rewind'
		THEN $statements; END IF;
		RETURN real_walfile_name(lsn);
	    END \$\$}) // die "could not replace the function: $t->{psql_error}\n";
}

$t->up;

# Brings a former primary back.  Returns that node, the stop point at which its
# rewind will wait, and the status after the failover.
sub
return_diverged
{
	my $before = $t->wait_healthy or die "not healthy\n";
	my $old = $t->lose_diverged($before, 'lost');
	my $point = StopPoint->on_node($old, 'rewind-begun');
	my $status = $t->another_epoch($before) or die "no failover\n";

	$old->start;
	return ($old, $point, $status);
}

sub
says
{
	my ($node, $pattern, $what) = @_;

	ok($t->wait_fresh_status(sub {
		($node->status($_[0])->{message} // '') =~ $pattern;
	}, 40, $what), $what);
}

sub
is_rewound
{
	my ($old, $point) = @_;

	$point->release;
	ok($t->wait_healthy(90), 'healthy, without a hand') or return;
	ok($t->has_given_up($old, 'lost'), 'a standby with nothing of its own');
	unlike(($t->ctl('events'))[1], qr/cloned\s+again/, 'it was not cloned again');
}

subtest 'the primary is another one meanwhile' => sub {
	my ($old, $point, $status) = return_diverged();

	$point->wait_reached;
	$t->kill9($status->{primary}, 'postmaster');
	ok($t->another_epoch($status), 'another failover');
	says($old, qr/rewind/, 'status says what it is at');
	is_rewound($old, $point);
};

subtest 'the agent is ended meanwhile' => sub {
	my ($old, $point) = return_diverged();

	$point->wait_reached;
	$old->stop('agent');
	ok($t->wait_until(sub { !$old->pids('agent') }, 20,
	    'the agent to end'), 'it ends');
	$old->start;
	is_rewound($old, $point);
};

# To the agent, a rewind at a stop point looks like one whose source hangs.
subtest 'the source hangs' => sub {
	my ($old, $point) = return_diverged();
	my $pid = $point->wait_reached;

	is(($t->ctl(qw(config set clone_timeout=5s)))[0], 0, 'patience of 25 s');
	ok($t->wait_until(sub { !kill 0, $pid }, 90, 'the end of the rewind'),
	    'the agent ends the rewind');
	is(($t->ctl(qw(config unset clone_timeout)))[0], 0, 'the usual patience');
	is_rewound($old, $point);
};

# The rewind would take the node to whichever timeline the source is on.
subtest 'the source is on another timeline, or does not say on which' => sub {
	my $before = $t->wait_healthy or die "not healthy\n";

	before_answer($before->{primary}, "RETURN '00000001'",
	    'ALTER FUNCTION pg_walfile_name RENAME TO real_walfile_name;');
	my ($old, $point, $status) = return_diverged();

	says($old, qr/until \w+ is on the cluster's timeline/,
	    'status says that it waits for the timeline');
	before_answer($status->{primary},
	    'PERFORM pg_terminate_backend(pg_backend_pid()), pg_sleep(60)');
	says($old, qr/the timeline of \w+ is known: connection to server was lost/,
	    'status says that it waits for an answer');
	is($point->pid, undef, 'the rewind is not run');
	before_answer($status->{primary}, 'NULL');
	$point->wait_reached;
	is_rewound($old, $point);
};

done_testing;
