# 664: no host can fill a port of a gateway that other hosts can reach, and what holds
# for such gateways behind a load balancer.
#
# Group: gateway
# Needs: root haproxy pgbouncer
# With: installed trixie-proxies sid-proxies

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use GatewayTest;

# The hosts n2 and n3 are allowed, and n4 is not.  None of them has a node.
my $t = GatewayTest->new(nodes => 4);
$t->{nodes} = 1;
$t->up;
$t->order(qw(config set pool_roles=app --yes));
my $file = $t->gateway_file('--pool') . qq{allow = "10.77.0.2 10.77.0.3";\n};
my $first = qq{${file}listen = "*:5432";\nhealth_port = 8432;\nmax_clients = 20;\n};
my $crowds = 0;

sub on { return $t->{network}->enter($_[0]) }
sub from { return ("host=10.77.0.254 port=$_[1] connect_timeout=10", $_[0]) }

sub sockets
{
	my ($host, $filter) = @_;

	return ($t->run({}, on($host), qw(ss -Htno state established), $filter))[1];
}

# Opens that many silent connections, and waits until the gateway has kept that many.
# It may reset one before connect() has returned.
sub crowd
{
	my ($host, $port, $count, $kept) = @_;
	my $name = 'crowd' . ++$crowds;

	$t->spawn($name, on($host), $^X, '-MIO::Socket::INET', '-e', q{
	    my @all = map { IO::Socket::INET->new($ARGV[0]) or
	        $!{ECONNRESET} or die "$@\n" } 1 .. $ARGV[1];
	    syswrite STDOUT, "open\n"; sleep}, "10.77.0.254:$port", $count);
	ok($t->wait_until(sub {
		return ($t->log_of($name) // '') =~ /open/ &&
		    $kept == (sockets($host, "dport = :$port") =~ tr/\n//);
	}, 30, "$kept connections"), "port $port keeps $kept of $count connections from $host");
	return $name;
}

sub health
{
	return ($t->run({}, on($_[0]), $^X, '-MHTTP::Tiny', '-e',
	    'print HTTP::Tiny->new(http_proxy => undef, proxy => undef)'
	    . '->get("http://10.77.0.254:8432/")->{status}'))[1];
}

# --- Limits -----------------------------------------------------------------

$t->start_gateway('app', $first);
ok($t->leads_to('primary', from('n2', $_)), "an allowed host reaches port $_") for 5432 .. 5434;
for my $port (5432 .. 5434) {
	my @names = (crowd('n4', $port, 40, 0), crowd('n2', $port, 40, 20));

	ok($t->leads_to('primary', from('n3', $_)), "... and another host reaches port $_")
	    for 5432 .. 5434;
	like(sockets('sw', "sport = :$port and dst 10.77.0.2"), qr/keepalive,(?:\d+sec|1min,)/,
	    '... keepalives are due within a minute');
	# A connection of the checks above would take one of the two places.
	$t->wait_until(sub {
		return ($t->run({}, on('sw'), qw(ss -Htn state established state close-wait),
		    'dst 10.77.0.3'))[1] eq '';
	}, 30, 'the end of the connections from n3');
	$t->end($_) for @names, crowd('n3', $port, 40, 2);
}
my $name = crowd('n4', 8432, 100, 50);
is(health('n2'), 200, '... and the health check of another host passes');
$t->end($name);

# Half a cancel request would make the gateway itself wait for the rest.
my (undef, $seconds) = $t->run({}, on('n2'), $^X, '-MIO::Socket::INET', '-e', q{
    my $port = IO::Socket::INET->new('10.77.0.254:5433') or die "$@\n";
    syswrite $port, pack 'NN', 16, 80877102; sysread $port, my $end, 1; print time - $^T});
cmp_ok($seconds, '>=', 4, 'HAProxy holds half a cancel request back until it gives up');

$t->start_waiting_client;
$t->logs('app', qr/reloading HAProxy .* front/,
    sub { $t->reload('app', $first =~ s/10.77.0.3/10.77.0.4/r, "max_host_clients = 5;\n") });
ok($t->leads_to('primary', from('n4', 5432)), 'a reload admits another host to the pool');
$t->end($_) for crowd('n3', 5432, 5, 0), crowd('n2', 5432, 40, 5), crowd('n2', 5434, 40, 5);
ok(!$t->has_ended('waiting'), 'a pooled query has outlived the reload');
$t->end('waiting');
$t->query(q{SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'PgSleep'});
for my $program (qw(front pgbouncer)) {
	kill KILL => $t->proxies('app', $program);
	ok($t->leads_to('primary', from('n2', 5432)), "the pool works again after a kill of $program");
}

# --- A load balancer --------------------------------------------------------

$t->start_gateway('second', $file, qq{listen = "10.77.0.254:6432";\n});
ok($t->leads_to('primary', from('n2', $_)), "a second gateway serves port $_") for 6432 .. 6434;

# Returns the end of a query whose cancel request a balancer sends to the second gateway.
sub cancel_through
{
	my ($port, @ports) = @_;
	my $client = "client$port" . @ports;

	$t->put($t->scratch('balancer.cfg'), "listen all\nbind 127.0.0.1:7000\ntimeout connect 9s\n",
	    "balance roundrobin\n", map { "server s$_ 10.77.0.254:$_\n" } $port, @ports);
	$t->spawn('balancer', on('n2'), qw(haproxy -db -f), $t->scratch('balancer.cfg'));
	$t->wait_until(sub { ($t->run({}, on('n2'), qw(ss -Htl sport = :7000)))[1] }, 30, 'the balancer');
	$t->spawn($client, on('n2'), 'psql', '-Xd', $t->conninfo('port=7000'), '-c',
	    "SELECT pg_sleep(3600), '$client'");
	my $running = "FROM pg_stat_activity WHERE wait_event = 'PgSleep' AND query LIKE '%''$client'''";
	$t->gets(qr/^1$/, "SELECT count(*) $running");
	$t->logs($client, qr/Cancel request sent/, sub { $t->signal($client, 'INT') });
	$t->query("SELECT pg_terminate_backend(pid) $running");
	$t->wait_until(sub { $t->has_ended($client) }, 30, 'the end of the query');
	$t->end('balancer');
	return $t->log_of($client);
}

like(cancel_through($_, $_ + 1000), qr/canceling statement/, "any gateway cancels a query on port $_")
    for 5433, 5434;
like(cancel_through(5432), qr/canceling statement/, 'a pooled query is cancelled by its own gateway');
unlike(cancel_through(5432, 6432), qr/canceling statement/, '... and by no other');

$t->stop_gateway($_) for qw(app second);
is(scalar $t->proxies('\w+'), 0, 'all proxies stop with their gateways');

done_testing;
