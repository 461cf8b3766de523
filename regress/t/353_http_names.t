# 353: under a name that another web site may own, the HTTP port shows nothing, but
# its health checks keep their status.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use IO::Socket::INET;
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 1)->up;
my $port = $t->node('n1')->{http_port};

# Returns the status and the body.  The name is only sent, and never looked up.
sub
get_as
{
	my ($name, $path) = @_;
	my $socket = IO::Socket::INET->new("127.0.0.1:$port") or die "$!\n";

	$socket->print("GET $path HTTP/1.0\r\n", defined $name ? "Host: $name:$port\r\n" : '', "\r\n");
	local $/;
	return join ' ', <$socket> =~ /\A\S+ (\d+).*?\r\n\r\n(.*)/s;
}

for my $path (qw(/cluster /metrics /history /ui /ui/data)) {
	like(get_as('stranger.example', $path), qr/^403 .*http_names/, "$path is refused");
	like(get_as($_, $path), qr/^200 /, '... but not under ' . ($_ // 'no name'))
	    for undef, '10.0.0.11', 'n1';
}
for my $check ([ '/primary', 200 ], [ '/patroni', 200 ], [ '/replica', 503 ]) {
	my ($path, $code) = @$check;

	like(get_as('stranger.example', $path), qr/^$code (?!.*n1)/s, "$path has only its status");
	like(get_as('127.0.0.1', $path), qr/^$code .*"node":"n1"/, '... and its body under an address');
}

open my $conf, '>>', $t->node('n1')->conf or die "$!\n";
print $conf qq{http_names = "stranger.example";\n};
close $conf or die "$!\n";
kill HUP => $t->node('n1')->pids('agent');
ok($t->wait_until(sub { get_as('stranger.example', '/metrics') =~ /^200 / }, 30, 'the name'),
    'http_names admits a name');

done_testing;
