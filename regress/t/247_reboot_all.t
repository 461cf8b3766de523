# 247: all agents are told to end at about the same time, as when every host is
# rebooted.  The primary is not handed to a node that is going down, and the
# cluster comes back without a rewind.
#
# Group: timers
# Needs: machine

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use POSIX ();
use Test::More;
use Time::HiRes qw(sleep);

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 3, timers => 'product',
    settings => { sync_join => '300ms' })->up;
my @nodes = map { $t->node($_) } qw(n1 n2 n3);
my $ledger = $t->ledger;

sub incarnations { return [ map { $_->{incarnation} } @{$_[0]{nodes}} ] }

sub rewinds
{
	return scalar map { slurp($_->state_dir . '/failoverd.log') =~
	    /rewinding: /g } @nodes;
}

# The primary's agent gets the signal first, and the others follow, each $gap_s
# seconds after the previous one.
sub reboot
{
	my ($gap_s, $most_epochs) = @_;
	my $primary = $t->primary;
	my @standbys = grep { $_ ne $primary } map { $_->name } @nodes;

	$t->wait_sync(@standbys) or die "the standbys do not count\n";
	my $before = $t->wait_coordinator_moved;
	my @agents = map { $t->node($_)->pids('agent') } $primary, @standbys;

	ok($ledger->wait_more(5, 60), 'a client writes');
	for my $pid (@agents) {
		kill TERM => $pid;
		sleep $gap_s;
	}
	ok($t->wait_until(sub { !grep { $_->pids('agent') } @nodes }, 60,
	    'the agents to end'), 'all agents end');
	$t->node($_)->start for $primary, @standbys;
	my $after = $t->wait_healthy(90) or die "not healthy\n";

	ok($ledger->wait_more(5, 60), 'the client writes again');
	cmp_ok($after->{epoch} - $before->{epoch}, '<=', $most_epochs,
	    "at most $most_epochs changes of primary");
	is(rewinds(), 0, 'no node is rewound');
	is_deeply(incarnations($after), incarnations($before),
	    'every node keeps its data');
	is_deeply([ $ledger->lost($t->primary) ], [], 'no commit is lost');
}

subtest 'all at once' => sub { reboot(0, 0) };
subtest "$_ s apart" => sub { reboot($_, 1) } for 0.3, 0.6;
# The second primary has time for a handover before the third node is told.
subtest "$_ s apart" => sub { reboot($_, 2) } for 0.8, 1.1;

subtest 'the target of a switchover is told to end while it is sealed' => sub {
	my $primary = $t->primary;
	my ($target, $other) = grep { $_->name ne $primary } @nodes;

	$t->wait_sync($target->name, $other->name) or
	    die "the standbys do not count\n";
	$t->wait_coordinator_moved;
	my $path = $target->state_dir . '/failoverd.log';
	my ($agent, $offset) = (($target->pids('agent'))[0], -s $path);
	my $log = sub { substr slurp($path), $offset };
	my $watcher = fork // die "fork: $!\n";

	if ($watcher == 0) {
		my $end = time + 60;
		sleep 0.001 until $log->() =~ /order: seal/ || time > $end;
		kill TERM => $agent;
		POSIX::_exit(0);
	}
	$t->ctl('switchover', $target->name, '--yes', '--no-wait');
	waitpid $watcher, 0;
	ok($t->wait_until(sub { !$target->pids('agent') }, 60, 'its end'),
	    'its agent ends');
	like($log->(), qr/order: seal/, 'it was sealed');
	ok($log->() !~ /order: become primary/ ||
	    $log->() =~ /handed over the primary role/,
	    'it does not stop as the primary') or diag($log->());
	$target->start;
	ok($t->wait_healthy(90), 'the cluster is healthy again');
	is_deeply([ $ledger->lost($t->primary) ], [], 'no commit is lost');
};

done_testing;
