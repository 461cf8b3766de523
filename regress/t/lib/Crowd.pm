# Crowd.pm - sessions by the hundred, which ask for nothing: clients that come
# and go, or stay until every connection is taken.
#
# They speak the protocol without libpq, and without TLS: however slow the
# machine, it costs the server more than them.  Those that look for the primary
# are crowd_client.c.

package Crowd;

use strict;
use warnings;

use POSIX ();

# A session is one that was let in (R) or was refused with an error (E), which
# is an answer too.  Who stays tries again when refused, as nobody else may have
# the place that somebody leaves.
use constant PROGRAM => <<'END';
use strict;
use warnings;
use IO::Socket::INET;
my ($host, $port, $count, $stay) = @ARGV;
my $startup = pack('N', 196608) . "user\0ledger\0database\0postgres\0\0";
my $parent = getppid;
my @here;
while ($count > 0 && getppid == $parent) {
	my $socket = IO::Socket::INET->new(PeerAddr => $host,
	    PeerPort => $port, Timeout => 10);
	my $answer = '';
	print $socket pack('N', 4 + length $startup) . $startup if $socket;
	while ($socket && $answer !~ /Z\0\0\0\x05I\z/ && $answer !~ /^E/) {
		sysread $socket, $answer, 4096, length $answer or last;
	}
	syswrite STDOUT, 'x' if $answer =~ /^[RE]/;
	if (!$stay) {
		$count--;
	} elsif ($answer =~ /^R/) {
		push @here, $socket;
		$count-- if $stay eq 'idle';
	} else {
		select undef, undef, undef, 0.02;
	}
}
sleep 1 while $stay && getppid == $parent;
END

# Opens COUNT sessions that stay idle and do not come back, and returns a
# function that closes them.  ENTER is a command that goes to another host.
sub idle
{
	my ($count, $host, $port, @enter) = @_;
	my $pid = open my $answers, '-|', @enter, qw(prlimit --nofile=16384), $^X,
	    '-e', PROGRAM, $host, $port, $count, 'idle' or die "prlimit: $!\n";

	read($answers, my $text, $count) == $count or die "the sessions are not open\n";
	return sub { kill TERM => $pid; close $answers };
}

# COUNT clients beside the nodes that stay with the primary, and look for the
# next one every 10 ms when they have lost it, as pools do.
sub look_for_primary
{
	my ($t, $count) = @_;
	my $build = $ENV{FAILOVERD_BUILD} // $ENV{FAILOVERD_BINDIR} // '.';

	return start($t, '/dev/null', $t->{network}->enter('sw'),
	    "$build/obj/regress/t/crowd_client", $count, 10,
	    map { ($_->address, $_->pg_port) } $t->nodes);
}

# A process on a host beside the nodes, which opens COUNT sessions at a node, one
# after the other, and writes an x to the file for each that is answered.
sub come_and_go
{
	my ($t, $node, $count, $file) = @_;

	return start($t, $file, argv($t, $node, $count, 0));
}

# One that keeps all it gets.
sub stay
{
	my ($t, $node) = @_;

	return start($t, '/dev/null', argv($t, $node, 1, 1));
}

sub argv
{
	my ($t, $node, @args) = @_;

	return ($t->{network}->enter('sw'), $^X, '-e', PROGRAM, $node->address,
	    $node->pg_port, @args);
}

# Any process that runs beside the test.
sub start
{
	my ($t, $file, @argv) = @_;
	my $pid = fork // die "could not fork: $!\n";

	return $pid if $pid != 0;
	$t->forget;
	open STDOUT, '>>', $file;
	open STDERR, '>', '/dev/null';
	exec { $argv[0] } @argv or POSIX::_exit(127);
}

sub leave
{
	my ($pid) = @_;

	kill TERM => $pid;
	waitpid $pid, 0;
}

1;
