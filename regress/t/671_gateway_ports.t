# 671: a gateway checks where each of its ports leads, without a false alarm or a line
# in a server's log.  Status shows the result.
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

my $t = GatewayTest->new(nodes => 3)->up;
my $network = $t->{network};
$t->wait_settled;
$t->order(qw(config set pool_roles=app server_certificates=on --yes));
my ($plain, $pooling) = ($t->gateway_file, $t->gateway_file('--pool'));
my %file = (
	app => $pooling,
	plain => $plain . "listen = 6000;\nhealth_port = 6009;\n",
	reader => $plain . qq{listen = "[::1]:6100";\n},
	shared => $pooling . qq{listen = "10.77.0.254:6200";\nallow = "10.77.0.2";\n},
	wide => $pooling . qq{listen = "[::]:6300";\nallow = "10.77.0.2";\n},
);
my @names = sort keys %file;

sub all_are_ok
{
	return $t->wait_status(sub {
		return @names == grep { $_->{path} eq 'ok' && !$_->{problem} } @{$_[0]{gateways}};
	}, 60, 'all paths');
}

sub fails
{
	my ($name, $pattern) = @_;

	return $t->wait_status(sub {
		return grep { $_->{name} eq $name && $_->{path} eq 'failing' && $_->{problem} =~ $pattern }
		    @{$_[0]{gateways}};
	}, 90, "$pattern of $name");
}

sub server_logs { return join '', map { slurp($_->state_dir . '/postgresql.log') } $t->nodes }
sub nft { return Network::command($network->enter('sw'), 'nft', @_) }

# --- No alarm -----------------------------------------------------------------

$t->wait_settled;
my $noise = qr/startup packet|could not accept|protocol|GSS|authentication|pg_hba.conf entry|reset by peer/;
my $before = () = server_logs() =~ /$noise/g;
$t->start_gateway($_, $file{$_}) for @names;
ok(all_are_ok(), 'gateways on any address pass their checks, with and without a pool and "allow"');
like($t->order('status'), qr/^Gateways: \w+, \w+, \w+, \w+ and 1 more\.$/m, '... so status marks none');
is(scalar(() = $t->order(qw(gateway list)) =~ /: ok$/mg), 5, '... and all are listed as ok');
is(scalar(() = server_logs() =~ /$noise/g), $before, 'PostgreSQL logs nothing of the checks');
unlike($t->log_of('app'), qr/nouser/, '... nor does PgBouncer');

$t->order(qw(switchover --yes));
ok(all_are_ok(), 'they pass after a switchover');
$t->order(qw(pause --yes));
$t->reload($_) for @names;
ok(all_are_ok(), '... and after a reload in a paused cluster');
$t->order('resume');
unlike($t->log_of($_), qr/has a problem/, "$_ has raised no alarm") for @names;

# --- Ports that lead elsewhere ------------------------------------------------

# The stranger answers as PostgreSQL does.
$t->spawn('stranger', 'perl', '-MIO::Socket::INET', '-e', <<'END');
my $listener = IO::Socket::INET->new(LocalPort => 9000, Listen => 9) or die;
while (my $client = $listener->accept) { sysread $client, my $bytes, 8; print $client 'N' }
END
nft(<<'END');
table inet detour { chain out { type nat hook output priority -100;
	tcp dport { 5432, 6000 } redirect to :9000
	tcp dport 6101 redirect to :9001
	ip daddr 127.0.0.86 tcp dport 6202 redirect to :6301
}; }
END
ok(fails('app', qr/port 5432 does not lead to the primary: another program than the gateway's PgBouncer/),
    "status names a stranger in PgBouncer's place");
ok(fails('plain', qr/port 6000 does not lead to the primary: another program than the gateway's HAProxy/),
    "... one in HAProxy's place");
ok(fails('reader', qr/port 6101 does not lead to a standby: Connection refused/), '... a dead port for readers');
my $status = fails('shared', qr/port 6200 does not lead to the primary/);
ok($status, '... and a pool whose own connections go astray');
is($status->{health}, 'degraded', 'the cluster is degraded');
like($t->order(qw(gateway list)), qr/^wide .*: ok$/m, 'the fifth gateway is still ok');
like(($t->ctl('status'))[1], qr/^Gateways: .*\(failing\)/m, 'status marks the others');
ok($t->wait_until(sub {
	return 503 == ($t->run({}, $network->enter('sw'), 'perl', '-MHTTP::Tiny', '-e',
	    'print HTTP::Tiny->new->get("http://127.0.0.1:6009/")->{status}'))[1];
}, 30, 'the health 503'), 'a load balancer is told');
nft('delete table inet detour');
ok(all_are_ok(), 'all pass once the ports are right again');

my @pgbouncer = $t->proxies('app', 'pgbouncer');
kill STOP => @pgbouncer;
ok(fails('app', qr/PgBouncer does not answer/), 'a frozen PgBouncer fails');
kill KILL => @pgbouncer;
ok(all_are_ok(), '... until it is replaced');

done_testing;
