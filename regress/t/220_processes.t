# 220: what can happen to the processes of a cluster: killed alone and
# together, with a backend that commits without a client, started by hand, or
# started without their state.
#
# Group: faults
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

my $t = FaultTest->new(nodes => 3)->up;
my $ledger = $t->ledger;

defined $t->psql('primary', q{
	CREATE TABLE loop_rows (n bigint);
	CREATE PROCEDURE commit_for_ever() LANGUAGE plpgsql AS $$
	BEGIN
		FOR n IN 1 .. 1000000000 LOOP
			INSERT INTO loop_rows VALUES (n);
			COMMIT;
		END LOOP;
	END $$}, 20) or die "no procedure: $t->{psql_error}\n";

# A backend that goes on committing whether or not anybody listens, at first.
sub
begin_loop
{
	my ($node, @first) = @_;
	my $pid = fork // die "could not fork: $!\n";

	if ($pid == 0) {
		$t->forget;
		open STDOUT, '>', '/dev/null';
		open STDERR, '>', '/dev/null';
		exec $t->sandbox_argv('psql', $node->name, '-XAtq',
		    map { ('-c', $_) } @first, 'CALL commit_for_ever()') or
		    POSIX::_exit(127);
	}
	ok($t->wait_until(sub { ($node->psql('SELECT count(*) FROM loop_rows')
	    // 0) > 10 }, 30, 'rows of the loop'), 'a backend commits');
	return $pid;
}

# Its backend cannot outlive this for long: nothing of PostgreSQL is left.
sub
end_loop
{
	my ($pid) = @_;

	ok($t->wait_until(sub { waitpid($pid, POSIX::WNOHANG) != 0 }, 60,
	    'the end of the loop'), 'the loop has ended');
}

# Processes by number and start, which no later one has: numbers come again.
sub
stat_of
{
	my ($pid) = @_;

	open my $file, '<', "/proc/$pid/stat" or return ();
	my $line = <$file> // return ();
	return split ' ', $line =~ s/.*\) //r;
}

sub
processes
{
	my ($node) = @_;

	my @pids = $node->postgres_pids or die "PostgreSQL does not run\n";
	return map { [ $_, (stat_of($_))[19] // 'gone' ] } @pids;
}

# A zombie has nothing left but its number.
sub
are_gone
{
	for my $process (@_) {
		my ($pid, $start) = @$process;
		my @stat = stat_of($pid) or next;
		return 0 if $stat[0] ne 'Z' && $stat[19] eq $start;
	}
	return 1;
}

sub
primary_of
{
	return $t->node($_[0]{primary});
}

sub
empty_loop
{
	defined $t->psql('primary', 'TRUNCATE loop_rows', 20) or
	    die "could not empty the table: $t->{psql_error}\n";
}

# --- Killed ---------------------------------------------------------------

$t->survives('the postmaster is killed while a backend commits' => sub {
	my ($before) = @_;
	my $old = primary_of($before);
	my $loop = begin_loop($old);
	my @pids = processes($old);

	$old->kill9('postmaster');
	end_loop($loop);
	ok($t->wait_until(sub { are_gone(@pids) }, 30,
	    'every process of it to end'), 'no process of it is left');
	ok($t->wait_moved($before), 'another primary');
});

$t->survives('the guard is killed while a backend commits' => sub {
	my ($before) = @_;
	my $old = primary_of($before);

	empty_loop();
	my $loop = begin_loop($old);
	my @pids = processes($old);
	$old->kill9('guard');
	end_loop($loop);
	ok($t->wait_until(sub { are_gone(@pids) }, 30,
	    'every process of it to end'), 'no process of it is left');
	ok($t->wait_status(sub { $_[0]{epoch} > $before->{epoch} }, 60,
	    'another epoch'), 'another epoch');
});

$t->survives('guard and agent are killed together' => sub {
	my ($before) = @_;
	my $old = primary_of($before);

	empty_loop();
	my $loop = begin_loop($old);
	my @pids = processes($old);
	# The agent first: else it may have begun to kill, and whom it has
	# stopped for that stays stopped until it is back.
	my ($guard, $agent) = ($old->pids('guard'), $old->pids('agent'));
	kill KILL => $agent, $guard;
	end_loop($loop);
	ok($t->wait_until(sub { are_gone(@pids) }, 30,
	    'every process of it to end'), 'no process of it is left');
	ok($t->wait_moved($before), 'another primary');
	$old->start;
});

$t->survives('the agent is killed and back at once' => sub {
	my ($before) = @_;
	my $old = primary_of($before);
	my ($postmaster) = $old->pids('postmaster');

	$t->replace_agent($old);
	$t->outlast('lease');
	ok($t->wait_whole, 'the cluster is whole');
	is(($old->pids('postmaster'))[0], $postmaster,
	    'PostgreSQL was not even restarted');
	is($t->agreed->{epoch}, $before->{epoch}, 'the same epoch');
});

$t->survives('the agent is killed and stays away' => sub {
	my ($before) = @_;
	my $old = primary_of($before);

	$old->kill9('agent');
	ok($t->wait_until(sub { !$old->is_running }, 60,
	    'the guard to end PostgreSQL'), 'its guard ends PostgreSQL');
	ok($t->wait_moved($before), 'another primary');
	ok($ledger->wait_more(20, 60), 'the clients write');
	$t->is_nothing_lost;
	ok(!$old->is_running, 'the old one stays down');
	$old->start;
	ok($t->wait_whole, 'its agent is back');
	is($old->in_recovery, 't', 'as a standby');
});

# --- Started by somebody else ---------------------------------------------

# As an administrator does it who does not know better.
sub
start_by_hand
{
	my ($node) = @_;
	my ($pg_ctl) = sort { $b cmp $a }
	    glob '/usr/lib/postgresql/*/bin/pg_ctl';

	# As long as init has not reaped the old one, its locks are respected.
	my ($old) = slurp($node->data_dir . '/postmaster.pid') =~ /^(\d+)/;
	ok($t->wait_until(sub { !-e "/proc/$old" }, 60, 'init to reap it'),
	    'the old postmaster is reaped');
	$t->run_ok(60, $t->{network}->enter($node->name), $t->as_user($pg_ctl,
	    '-D', $node->data_dir, '-l', $node->state_dir . '/by_hand.log',
	    '-w', 'start'));
	return (slurp($node->data_dir . '/postmaster.pid') =~ /^(\d+)/)[0];
}

$t->survives('the old primary is started by hand' => sub {
	my ($before) = @_;
	my $old = primary_of($before);

	$old->kill9('host');
	ok($t->wait_moved($before), 'another primary');
	my $postmaster = start_by_hand($old);
	is($old->answer('SELECT pg_is_in_recovery()'), 'f',
	    'it believes that it is primary');
	is($old->psql('INSERT INTO loop_rows VALUES (0)', 3), undef,
	    'but it acknowledges nothing');
	$old->start;
	ok($t->wait_until(sub { slurp("/proc/$postmaster/stat") !~
	    /\) [^Z] / }, 60, 'the agent to end it'), 'its agent ends it');
	like(slurp($old->state_dir . '/failoverd.log'),
	    qr/started outside failoverd \(process $postmaster\): killing it/,
	    'and says why');
});

# Whoever should have killed it is dead, and it cannot hear what it is sent.
$t->survives('guard and agent are killed, the postmaster stands still' => sub {
	my ($before) = @_;
	my $old = primary_of($before);
	my ($postmaster) = $old->pids('postmaster');
	my @those = map { $old->pids($_) } qw(guard agent);

	# Neither gets to see that the other one is dead.
	kill STOP => $postmaster, @those;
	kill KILL => @those;
	ok($t->wait_moved($before), 'another primary');
	like(slurp("/proc/$postmaster/stat"), qr/\) T /,
	    'the postmaster is still there');
	$old->start;
	ok($t->wait_until(sub { slurp("/proc/$postmaster/stat") !~
	    /\) [^Z] / }, 60, 'the agent to end it'), 'its agent ends it');
});

# Of a postmaster that is killed a busy backend does not hear, and nobody whom
# it would wait for says no.
$t->survives('guard, agent and postmaster are killed, a backend is not' => sub {
	my ($before) = @_;
	my $old = primary_of($before);

	empty_loop();
	my $loop = begin_loop($old, 'SET synchronous_commit = local');
	my @pids = processes($old);
	my @those = map { $old->pids($_) } qw(guard agent);
	kill STOP => @those;
	kill KILL => $old->pids('postmaster'), @those;
	ok($t->wait_moved($before), 'another primary');
	ok(!are_gone(@pids), 'the backend is still there');
	$old->start;
	end_loop($loop);
	ok($t->wait_until(sub { are_gone(@pids) }, 60,
	    'every process of it to end'), 'its agent ends what is left');
	ok($t->wait_until(sub { ($t->ctl('events'))[1] =~
	    /$old->{name}: a PostgreSQL without a guard/ }, 60, 'an event'),
	    'an event says so');
});

# --- Started without its state --------------------------------------------

sub
is_new_incarnation
{
	my ($node, $before) = @_;

	ok($t->wait_status(sub {
		my $line = $node->status($_[0]) // return 0;

		return $t->is_whole($_[0]) &&
		    $line->{incarnation} > $node->status($before)->{incarnation};
	}, 60, 'a new incarnation'), 'it comes back under a new incarnation');
}

$t->survives('one byte of the state of a standby is changed' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);

	$standby->kill9('agent');
	my ($path) = glob $standby->state_dir . '/state.*';
	open my $file, '+<', $path or die "$path: $!\n";
	seek $file, -40, 2;
	read $file, my $byte, 1;
	seek $file, -40, 2;
	print $file chr(ord($byte) ^ 1);
	close $file or die "$path: $!\n";
	$standby->start;
	is_new_incarnation($standby, $before);
	$t->is_same_reign($before);
});

$t->survives('the state of the primary is removed' => sub {
	my ($before) = @_;
	my $old = primary_of($before);

	$old->kill9('agent');
	unlink glob $old->state_dir . '/state.*' or die "there is no state\n";
	$old->start;
	# With the most WAL of all it may well be chosen again.
	ok($t->wait_next_epoch($before), 'a primary of another epoch');
	is_new_incarnation($old, $before);
});

done_testing;
