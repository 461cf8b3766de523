# 670: another machine gets the name and the host name of a node, while the former one
# runs on.  Gateways follow the member, whether or not the former one knows.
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
use MachineFiles;

# All machines have the same ports, so that only the host name tells them apart.
my $t = GatewayTest->new(nodes => 4, same_port => [qw(n2 n3 n4)]);
$t->{same_agent_port} = 1;
my $hosts = $t->scratch('hosts');
$t->put($hosts, slurp('/etc/hosts'));
chmod 0644, $hosts;
MachineFiles::enter_namespace() or die "no mount namespace\n";
MachineFiles::mount(qw(--make-rslave /));
MachineFiles::mount('--bind', $hosts, '/etc/hosts');
$t->{nodes} = 2;
$t->up;
my ($n1, $old, $new) = map { $t->node($_) } qw(n1 n3 n4);

sub publish { return $t->put($hosts, "127.0.0.1 localhost\n", $_[0]->address, " db.test\n") }
sub reaches { return $t->gets(qr/^\Q@{[$_[0]->address]}\E$/, 'SELECT inet_server_addr()') }

# Makes the machine the member n3, at db.test.
sub add
{
	my ($node) = @_;
	my ($command) = $t->sandbox_ok('host', $node->name) =~ /^ctl (.*)/m;

	publish($node);
	$command =~ s/--name \K\S+/n3/;
	$command =~ s/advertise \K[\d.]+/db.test/g;
	$t->order(map { s/^'|'$//gr } $command =~ /'[^']*'|\S+/g);
	return $t->wait_healthy;
}

add($old);
my $file = $t->gateway_file;
$t->start_gateway('app', $file);
ok($t->wait_until(sub { (slurp($t->path('app/cluster.json')) // '') =~ /"db.test:\d+":"\Q@{[$old->address]}\E"/ },
    30, 'the stored address'), 'the gateway stores where it has met n3');

# It is stopped, so that it never sees a cluster without n3.
$t->stop_gateway('app');
$old->cut(qw(n1 n2 n4));
$t->wait_until(sub { ($n1->ctl(qw(remove n3 --yes)))[0] == 0 }, 60, 'the removal');
add($new);
my $peer = $old->address . ':' . $old->agent_port;
my $only_old = $file =~ s/^peers = .*/peers = "$peer";/mr;

# --- The former machine does not know -----------------------------------------

$t->put($hosts, "127.0.0.1 localhost\n");
ok($t->logs('app', qr/db.test:\d+: the machine at that address is no longer a member/,
    sub { $t->start_gateway('app') }), 'even without a name server, the gateway leaves the former n3');
publish($new);
$t->order(qw(switchover n3 --yes));
ok(reaches($new), 'it leads to the new n3');
ok($t->wait_status(sub { ($_[0]{gateways}[0]{path} // '') eq 'ok' }, 30, 'the path'),
    '... and status says so');

# --- The former machine knows -------------------------------------------------

$old->heal;
ok($t->wait_until(sub { join('', $old->ctl('status')) =~ /was removed/ }, 60, 'the refusal'),
    'the former n3 learns that it was removed');
ok($t->logs('late', qr/that machine was removed from the cluster/,
    sub { $t->start_gateway('late', $only_old, "listen = 7000;\n") }), '... and refuses gateways');
$t->stop_gateway('late');
my $http = $t->box->{nodes}{n3}{http_port};
for my $path (qw(primary replica read-only health)) {
	ok($t->wait_until(sub {
		return 503 == ($t->run({}, $t->{network}->enter('sw'), 'perl', '-MHTTP::Tiny', '-e',
		    'print HTTP::Tiny->new->get(shift)->{status}', 'http://' . $old->address . ":$http/$path"))[1];
	}, 30, "503 for $path"), "... and load balancers on /$path");
}

# --- The name leads to another member -----------------------------------------

ok($t->logs('app', qr/db.test:\d+: another node answers at that address/, sub { publish($n1) }),
    'the gateway notices that the name of the primary leads to a standby');
like($t->query('SELECT 1', 'connect_timeout=2'), qr/timeout expired/, '... and sends no writer there');
publish($new);
ok(reaches($new), '... until the name is corrected');

done_testing;
