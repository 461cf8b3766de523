# 665: how long connections and requests wait in an outage, and when sessions end.
# These times are fixed, so the test takes three minutes.
#
# Group: gateway
# Needs: root haproxy pgbouncer
# With: installed trixie-proxies sid-proxies

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;
use Time::HiRes qw(clock_gettime CLOCK_MONOTONIC);

use GatewayTest;

my $t = GatewayTest->new(nodes => 1)->up;
my $network = $t->{network};

sub now { return clock_gettime(CLOCK_MONOTONIC) }
sub ask { return $t->spawn($_[0], 'psql', '-XAtd', $t->conninfo($_[1]), '-c', 'SELECT 1') }
sub ends { my ($name) = @_; return $t->wait_until(sub { $t->has_ended($name) }, 180, "the end of $name") }

sub waiting
{
	my (undef, $rows) = $t->run({ user => 1 }, qw(psql -XAt -c), 'SHOW CLIENTS', '-d',
	    'dbname=pgbouncer user=pgbouncer port=6000 host=' . $t->path('empty'));

	return scalar(() = $rows =~ /\|waiting\|/g);
}

$t->order(qw(config set pool_roles=app --yes));
$t->start_gateway($_->[0], $t->gateway_file('--pool'), "listen = $_->[1];\n")
    for [ 'app', 5432 ], [ 'empty', 6000 ];
$t->leads_to('primary', "port=$_") for 5432 .. 5434, 6000;

# The second pool knows the server's parameters, but has no connection left.
$t->primary_node->psql(q{SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity
    WHERE usename = 'app'}, 120);
$t->spawn('stranger', $^X, '-MIO::Socket::INET', '-e', q{
    my $port = IO::Socket::INET->new(LocalAddr => '127.0.0.1:1', Listen => 5) or die "$@\n";
    syswrite STDOUT, "listening\n"; syswrite STDOUT, "a client\n" while $port->accept});
for my $port (5432 .. 5434) {
	$t->spawn("session$port", $^X, "-I$FindBin::Bin/lib", qw(-MScramClient -e ScramClient::main),
	    $port, 'app', 'app');
	for my $line (qw(challenged admitted app)) {
		$t->wait_until(sub { ($t->log_of("session$port") // '') =~ /$line\n/ }, 30, $line);
		$t->signal("session$port", 'USR1') if $line ne 'app';
	}
}

$t->logs('empty', qr/wait for a primary/, sub { $network->cut('sw') });
$t->signal("session$_", 'USR1') for 5432 .. 5434;
my $begun = now();
ask("new$_", "port=$_") for 5433, 5434;
ask('early', 'port=6000');
for my $port (5433, 5434) {
	ok(ends("new$port"), "a new connection to port $port is given up");
	cmp_ok(now() - $begun, '>', 25, '... after half a minute');
}
is($t->log_of('stranger'), "listening\n", '... and has not reached a program on port 1');

# The subject is a request that comes late in the outage.
$t->wait_until(sub { now() - $begun > 90 }, 120, 'a minute and a half');
ask('late', 'port=6000');
ok(!$t->has_ended("session$_"), "a query on port $_ waits for 90 seconds") for 5432 .. 5434;
ok(ends('early'), 'a pooled request is given up');
cmp_ok(now() - $begun, '>=', 120, '... after two minutes');
ok(ends("session$_"), "the session with a query on port $_ ends") for 5432 .. 5434;
$t->wait_until(sub { now() - $begun > 170 }, 120, 'three minutes');
ask('later', 'port=6000');
$t->wait_until(sub { $t->has_ended('later') || waiting() == 2 }, 30, 'two waiting requests');
$network->heal('sw');
ends($_) for qw(late later);
like($t->log_of($_), qr/^1$/m, "a request that came $_ has waited for the primary") for qw(late later);
ok($t->leads_to('primary', "port=$_"), "port $_ works again") for 5432 .. 5434;

done_testing;
