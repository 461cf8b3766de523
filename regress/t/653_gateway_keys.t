# 653: a gateway takes its keys as people write them, and names each mistake.
#
# Group: gateway
# Needs: root haproxy

use strict;
use warnings;

use Encode qw(encode);
use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ProxyTest;

my $t = ProxyTest->new(nodes => 1);
my $program = "$ENV{FAILOVERD_BUILD}/failover-gateway";
my $path = $t->scratch('sales.conf');
my $secret = 'this-secret-is-never-quoted';
my $good = qq{cluster = "sales";\npeers = [ "n1", "[fd00::2]:7432" ];\nsecret = "$secret";\n};

sub verdict
{
	my ($text, %variables) = @_;

	$t->put($path, $text // '');
	return join ' ', $t->run({ env => { map { ("FAILOVERD_GATEWAY_$_" => $variables{$_}) }
	    keys %variables } }, $program, '-t', defined $text ? ('-c', $path) : ());
}

is(verdict($_->[1]), '0  ', $_->[0]) for
    [ 'three keys', $good ],
    [ 'a byte order mark and Windows line ends', "\xef\xbb\xbf" . $good =~ s/\n/\r\n/gr ],
    [ 'numbers with and without quotes', qq{${good}listen = 6000;\nRead-Port = "7000";} ],
    [ 'networks in one text', qq{${good}listen = "[::]:5432"; allow = "10.0.0.0/8, fd00::7";} ];
is(verdict(undef, CLUSTER => "Sales\r", PEERS => 'n1 n2,n3', SECRET => "$secret\n", POOL => '',
    PORT => 'tcp://10.0.0.1:5432'), '0  ', 'variables alone');

like(verdict($_->[0]), qr/^78 (?!.*$secret).*$_->[1]/s, $_->[1]) for
    [ '', 'key "cluster" is missing' ],
    [ encode('UTF-16', $good), 'UTF-16' ],
    [ $good =~ s/$secret/short/r, 'too short' ],
    [ $good =~ s/"$secret"/$secret/r, ':3: syntax error' ],
    [ "${good}pool_sise = 5;", ':4: .*nearest is "pool_size"' ],
    [ "${good}pool_size = 0;", 'not a number from 1' ],
    [ "${good}max_host_clients = 4001;", 'not be above max_clients' ],
    [ "${good}pool_require_tls = true;", 'needs the key "pool"' ],
    [ "${good}read_port = 5432;", 'used twice' ],
    [ "${good}listen = 65535;", 'too high' ],
    [ qq{${good}listen = "0.0.0.0";}, 'needs the key "allow"' ],
    [ qq{${good}allow = "10.0.0.0/8";}, 'needs the key "listen"' ],
    [ qq{${good}allow = "10.0.0.0/33";}, 'not a network' ],
    [ qq{${good}cluster_key = "abc";}, 'cut short' ],
    [ qq{${good}state_dir = "/a b";}, 'must not contain' ];
like(verdict($good, PEER => 'n1'), qr/^78 .*FAILOVERD_GATEWAY_PEER: .*"peers"/, 'a misspelt variable');
like(join(' ', $t->run({}, 'unshare', '--mount', 'sh', '-c',
    'mount -t tmpfs none /usr/sbin && PATH=/none exec "$@"', 'sh', $program, '-t', '-c', $path)),
    qr/^78 .*install the package haproxy/, 'a missing proxy');

done_testing;
