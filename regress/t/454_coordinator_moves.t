# 454: tests /cluster and the web UI while the coordinator role moves to
# another node, as it does after a switchover to the coordinator's node. Like
# "failoverctl status", both wait for the next coordinator instead of telling a
# monitor that the cluster has none. A command that is waiting for other nodes
# at that moment is not refused; the new coordinator runs it again.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use HTTP::Tiny;
use IO::Select;
use IO::Socket::UNIX;
use POSIX ();
use Test::More;
use Time::HiRes ();

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 3)->up;
my @names = qw(n1 n2 n3);

# Requests the path from a node and returns the coordinator named in the
# answer, or the reason why none is named. Patterns are used because JSON::PP
# is too slow for so many answers.
sub coordinator_in
{
	my ($name, $path) = @_;
	my $answer = HTTP::Tiny->new(proxy => undef, http_proxy => undef)->get(
	    'http://127.0.0.1:' . $t->node($name)->{http_port} . $path);

	return "HTTP-$answer->{status}" if !$answer->{success};
	return 'stale' if $answer->{content} !~ /"stale":false/;
	return $answer->{content} =~ /"coordinator":"(\w+)"/ ? $1 : 'none';
}

# Starts a process that asks for the path again and again, and writes a line
# whenever the coordinator in the answer changes.  It ends when the test does.
sub start_monitor
{
	my ($name, $path) = @_;
	my $file = $t->scratch($name . ($path =~ tr{/}{-}r));
	my $parent = $$;

	open my $out, '>', $file or die "could not create $file: $!\n";
	my $pid = fork // die "could not fork: $!\n";
	return { pid => $pid, file => $file, what => "$path of $name" } if $pid;

	$SIG{TERM} = 'DEFAULT';
	for (my $last = ''; getppid == $parent;) {
		my $now = coordinator_in($name, $path);

		syswrite $out, "$now\n" if $now ne $last;
		$last = $now;
		Time::HiRes::sleep(0.005);
	}
	POSIX::_exit(0);
}

sub wait_until_seen
{
	my ($monitor, $coordinator) = @_;

	$t->wait_until(sub { slurp($monitor->{file}) =~ /$coordinator\n\z/ },
	    30, "$monitor->{what} to name $coordinator") or
	    die "$monitor->{what} does not name $coordinator\n";
}

# A restart first asks every node for its pending settings. This function
# replaces the coordinator while the coordinator waits for the answer of a
# frozen agent.
sub restart_during_election
{
	my ($status) = @_;
	my $old = $t->node($status->{coordinator});
	my ($late) = map { $t->node($_) }
	    grep { $_ ne $old->name && $_ ne $status->{primary} } @names;
	my @agent = $old->pids('agent');

	$late->freeze_pids($late->pids('agent'));
	my $socket = IO::Socket::UNIX->new(
	    Peer => $old->run_dir . '/control.sock') or die "no socket: $!\n";
	syswrite $socket, '{"v":1,"cmd":"restart","args":' .
	    qq({"node":"$status->{primary}","dry_run":true}}\n);
	$t->ask_agent($old, 'ping', 30);
	$old->freeze_pids(@agent);
	ok(!IO::Select->new($socket)->can_read(0), 'a restart is under way');
	$late->thaw;
	$t->wait_status(sub {
		return !$_[0]{stale} && $_[0]{coordinator} eq $late->name;
	}, 60, 'another coordinator') or die "the coordinator stays\n";
	$old->thaw;
	return join '', <$socket>;
}

my $status = $t->wait_coordinator_moved;
like(restart_during_election($status), qr/"exit":0,.*would be restarted/,
    'the next coordinator answers a restart that was under way');

$status = $t->wait_coordinator_moved;
# A request waits for a new coordinator for one election timeout, which could
# be too short on a busy machine.
is(($t->ctl('config', 'set', 'election=5s', '--yes'))[0], 0,
    'the election timeout is raised');
$t->barrier;

for my $path (qw(/cluster /ui/data)) {
	my @monitors = map { start_monitor($_, $path) } @names;
	my $before = $status->{coordinator};

	wait_until_seen($_, $before) for @monitors;
	is(($t->ctl('switchover', $before, '--yes'))[0], 0,
	    'a switchover to the node of the coordinator');
	$status = $t->wait_coordinator_moved;
	for my $monitor (@monitors) {
		wait_until_seen($monitor, $status->{coordinator});
		kill TERM => $monitor->{pid};
		waitpid $monitor->{pid}, 0;
		like(slurp($monitor->{file}), qr/\A$before\n(?:n\d\n)+\z/,
		    "$monitor->{what} always names a coordinator");
	}
}

done_testing;
