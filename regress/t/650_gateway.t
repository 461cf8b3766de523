# 650: a gateway leads clients to the primary through every kind of failover, and
# keeps their sessions when it is itself reloaded, killed or cut off.
#
# Group: gateway
# Needs: root haproxy
# With: installed trixie-proxies sid-proxies

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use GatewayTest;

my $t = GatewayTest->new(nodes => 3)->up;
$t->wait_settled;
my $file = $t->gateway_file;
is($t->gateway_file, $file, 'the file is the same every time');
$file .= "health_port = 8080;\n";

sub health_becomes
{
	my ($code) = @_;

	return $t->wait_until(sub {
		return $code eq ($t->run({}, $t->{network}->enter('sw'), $^X, '-MHTTP::Tiny', '-e',
		    'print HTTP::Tiny->new(http_proxy => undef, proxy => undef)'
		    . '->get("http://127.0.0.1:8080/")->{status}'))[1];
	}, 30, "the health $code");
}

sub connections_wait { return $t->gets(qr/timeout expired/, 'SELECT 1', 'connect_timeout=2') }

$t->start_gateway('app', $file);
ok($t->leads_to('primary'), 'port 5432 leads to the primary');
ok($t->leads_to('standby', 'port=5433'), 'port 5433 leads to a standby');
ok(health_becomes(200), 'the health check passes');
ok($t->lists('app'), 'status lists the gateway');
like($t->order('status'), qr/^Gateways: app\.$/m, '... also in its table');
like($t->order('gateway', 'list'), qr/^app at 10.77.0.254, port 5432: ok$/m, '... and so does "gateway list"');
$t->wait_until(sub {
	return $t->query('SELECT inet_server_addr()', 'port=5433') ne
	    $t->query('SELECT inet_server_addr()', 'port=5433');
}, 30, 'both standbys') or die "readers are not spread over the standbys\n";
$t->spawn('reader', 'psql', '-Xd', $t->conninfo('port=5433'), '-c', 'SELECT pg_sleep(3600)');
$t->wait_until(sub {
	return grep { $_->psql(q{SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'}) } $t->nodes;
}, 30, 'the query');
ok($t->logs('reader', qr/canceling statement/, sub { $t->signal('reader', 'INT') }),
    'a query on one of two standbys can be cancelled');
$t->start_busy_client;

# --- Faults of the gateway --------------------------------------------------

$t->start_waiting_client;
ok($t->reload('app'), 'the gateway is reloaded');
is(scalar $t->proxies('app'), 1, '... and keeps its HAProxy');
$t->end('app');
ok(connections_wait(), 'without the program, new connections wait');
ok(health_becomes(503), '... and the health check fails');
$t->start_gateway('app');
ok($t->leads_to('primary'), 'a new program takes HAProxy over');
$t->{network}->cut_ports('sw', map { $_->agent_port } $t->nodes);
ok(connections_wait(), 'when it hears no agent, new connections wait');
$t->{network}->heal('sw');
ok($t->leads_to('primary'), '... until it hears one');
$t->configure('app', $file, qq{listen = "127.0.0.1:6000";\n});
ok($t->logs('app', qr/nothing was reloaded: .*needs a restart/, sub { $t->signal('app', 'HUP') }),
    'a reload refuses another port');
ok($t->reload('app', $file, "max_clients = 500;\n"), 'a reload changes a limit');
is(scalar $t->proxies('app'), 2, '... with a second HAProxy');
ok(!$t->has_ended('waiting'), 'a query has outlived all that');
is(join('', grep { !/^\d+ \d+ 0 0 / } $t->visits), '', '... and no request has failed');

# --- Failovers --------------------------------------------------------------

# The busy client is still in the first HAProxy.
my $lost;
is($t->failures_in(sub {
	$lost = $t->carries('host lost', sub {
		$_[0]->cut;
		$_[0]->lose_power;
		$t->spawn('new', 'psql', '-XAt', '-d', $t->conninfo, '-c', 'SELECT pg_is_in_recovery()');
	});
}), 1, '... with one failed request');
$t->wait_until(sub { $t->has_ended('new') }, 30, 'the new client');
is($t->log_of('new'), "f\n", '... and a new connection has waited for the new primary');
is(scalar $t->proxies('app'), 1, '... and the first HAProxy is gone');
$lost->heal;
$lost->boot;
$t->carries('switchover', sub { $t->order('switchover', '--yes') });
$t->carries('postmaster killed', sub { $_[0]->kill9('postmaster') });
$t->carries('primary cut off from the other nodes', sub { $_[0]->cut(@{$t->{names}}) })->heal;
kill KILL => $t->proxies('app');
ok($t->leads_to('primary'), 'a killed HAProxy is started again');

# --- Standbys ---------------------------------------------------------------

my ($standby, $other) = $t->standbys($t->wait_settled);
$t->{network}->cut_ports('sw', $standby->pg_port);
$t->reload('app');
ok($t->warns('gateways', qr/gateway app .*cannot reach PostgreSQL on @{[$standby->name]}/),
    'status warns of a node that the gateway cannot reach');
$other->psql('SELECT pg_wal_replay_pause()', 120);
ok($t->leads_to('primary', 'port=5433'), 'without a usable standby, readers get the primary');

$t->stop_gateway('app');
is(scalar $t->proxies('app'), 0, 'HAProxy stops with the gateway');
ok($t->lists(''), '... and status no longer lists it');

done_testing;
