# 332: the HTTP port refuses a body on the headers and waits only so long for a
# request, and the control socket lets no stranger into its queue.
#
# Group: operations
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use IO::Select;
use IO::Socket::INET;
use IO::Socket::UNIX;
use Test::More;

use FailoverdTest;

local $SIG{PIPE} = 'IGNORE';
my $t = FailoverdTest->new(nodes => 3, conf => { control_group => 'users' })->up;
my $n1 = $t->node('n1');
my $control = $n1->run_dir . '/control.sock';

sub send_http
{
	my ($node, $text, $from) = @_;
	my $socket = IO::Socket::INET->new(PeerAddr => '127.0.0.1',
	    PeerPort => $node->{http_port}, LocalAddr => $from // '127.0.0.1') or
	    die "could not connect: $!\n";

	syswrite $socket, $text;
	return $socket;
}

# Returns what arrives next, "" at the end of the connection, or "nothing".
sub heard
{
	my ($socket, $seconds) = @_;
	my $text = '';

	IO::Select->new($socket)->can_read($seconds // FailoverdTest::PATIENCE) or
	    return 'nothing';
	sysread $socket, $text, 65536;
	return $text;
}

sub code_of { return heard($_[0]) =~ m{^HTTP/1\.1 (\d+)} ? $1 : 0 }
sub head { return join "\r\n", "$_[0] HTTP/1.1", 'Host: localhost', @_[1 .. $#_], "\r\n" }

# These clients are looked at last, when their time is over.
my $slow_headers = send_http($n1, "GET /primary HTTP/1.1\r\nX: ");
my $slow_body = send_http($n1, head('GET /primary', 'Content-Length: 4000'));
my $polling = send_http($n1, '');
my $silent = IO::Socket::UNIX->new($control) or die "$control: $!\n";

subtest 'a body' => sub {
	for my $case (
		[ 405, 'POST /primary', 'Content-Length: 1000000000000' ],
		[ 413, 'GET /primary', 'Content-Length: 1000000000000' ],
		[ 413, 'GET /cluster', 'content-length: 4097' ],
		[ 413, 'GET /ui', 'Content-Length: 4097', 'Expect: 100-continue' ],
		[ 411, 'GET /metrics', 'Transfer-Encoding: chunked' ],
		[ 411, 'GET /primary', 'Content-Length: 1',
		    'Transfer-Encoding: chunked' ],
	) {
		my ($code, @lines) = @$case;

		is(code_of(send_http($n1, head(@lines))), $code, "@lines");
	}
	is(code_of(send_http($n1, head('GET /liveness', 'Content-Length: 4096') .
	    'x' x 4096)), 200, 'a short body is ignored');
};

subtest 'the control socket' => sub {
	my @connect = ($^X, '-MIO::Socket::UNIX', '-e',
	    'print IO::Socket::UNIX->new(shift) ? "connected" : $! + 0', $control);
	my @as = qw(setpriv --reuid=nobody --regid=nogroup);

	chmod oct 711, $t->dir, $n1->dir;
	is(($t->run({}, @as, '--groups=users', @connect))[1], 'connected',
	    'a member of control_group can connect');
	is(($t->run({}, @as, '--clear-groups', @connect))[1], POSIX::EACCES,
	    'another user cannot');
};

subtest 'deadlines' => sub {
	my %open = (headers => $slow_headers, body => $slow_body);
	my $unanswered = 0;

	ok($t->wait_until(sub {
		for my $part (keys %open) {
			syswrite $open{$part}, 'x';
			delete $open{$part} if heard($open{$part}, 0.2) eq '';
		}
		syswrite $polling, head('HEAD /liveness');
		$unanswered++ if code_of($polling) != 200;
		return !%open;
	}, 30, 'the end of slow requests'), 'a request that never ends is closed');
	is($unanswered, 0, 'a connection with whole requests stays open');
	like(heard($silent), qr/"exit":64\b.*in time/,
	    'a silent client of the control socket is sent away');
};

subtest 'requests that wait for a silent coordinator' => sub {
	$t->wait_coordinator_moved;
	my $coordinator = $t->node($t->coordinator);
	my ($node) = grep { $_ != $coordinator } map { $t->node($_) } qw(n1 n2 n3);

	# Without a majority there is no next coordinator either.
	my @frozen = grep { $_ != $node } map { $t->node($_) } qw(n1 n2 n3);
	$_->freeze('agent') for @frozen;
	my @waiting = map {
		send_http($node, head('GET /cluster'), '127.0.0.' . (2 + $_ % 4))
	} 1 .. 160;
	is(code_of(send_http($node, head('GET /liveness'))), 200,
	    'a health check is answered');
	cmp_ok(scalar(grep { heard($_, 0) eq 'nothing' } @waiting), '<=', 16,
	    'and only a few of them are kept waiting');
	$_->thaw for @frozen;
};

done_testing();
