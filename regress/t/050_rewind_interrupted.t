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
my $bin = $t->{conf}{'postgresql.bin_dir'} = $t->scratch('bin');
my ($real) = sort { $b cmp $a }
    grep { -x "$_/postgres" } glob '/usr/lib/postgresql/*/bin';

# An agent asks its source for the timeline with psql.  From now on, these shell
# commands run before the real program.
sub
before_psql
{
	my ($commands) = @_;

	open my $file, '>', "$bin/new" or die "$bin/new: $!\n";
	print $file qq{#!/bin/sh\n$commands\nexec "$real/psql" "\$\@"\n};
	close $file and chmod 0755, "$bin/new" and rename "$bin/new", "$bin/psql"
	    or die "$bin/psql: $!\n";
}

mkdir $bin and chmod 0755, $bin or die "$bin: $!\n";
symlink $_, "$bin/" . s{.*/}{}r for glob "$real/*";
before_psql('');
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
	before_psql('echo 00000001; exit');
	my ($old, $point) = return_diverged();

	says($old, qr/until \w+ is on the cluster's timeline/,
	    'status says that it waits for the timeline');
	before_psql('echo "connection to server failed" >&2; exit 2');
	says($old, qr/the timeline of \w+ is known/,
	    'status says that it waits for an answer');
	is($point->pid, undef, 'the rewind is not run');
	before_psql('');
	$point->wait_reached;
	is_rewound($old, $point);
};

done_testing;
