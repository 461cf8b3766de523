# 654: the package and unit of the gateway, set up as failover-gateway(8) says.
# Sessions outlive a crash, a reload and an upgrade, no proxy outlives a stop, and
# the host's own HAProxy and PgBouncer are left alone.
#
# Group: packages
# Needs: root hosts build-essential debhelper

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use Manual;
use Package;

my ($deb, $next) = (Package::current(), Package::following());
my $lan = Host::lan(apt => 1, main => 0);
my $n1 = $lan->host('n1');
my $app = $lan->host('app', postgresql => 0);
my ($unit, $directory) = ('failover-gateway@sales', '/etc/failoverd/gateway');
my $file = "$directory/sales.conf";
my $psql = 'psql -XAt postgresql://shop:secret@127.0.0.1/postgres';
my $sessions = q{SELECT pid FROM pg_stat_activity WHERE wait_event = 'PgSleep'};
my $own_proxies = 'systemctl show -P MainPID haproxy pgbouncer';

sub apt { return $_[0]->root_ok("apt-get -y $_[1] 2>&1", timeout => 600) }
sub show { return $app->root_ok("systemctl show -P $_[0] $unit") =~ s/\n//r }
sub soon { return ok($lan->wait_until($_[0], 30, $_[1]), $_[1]) }
sub serves { return ($app->root("$psql -c 'SELECT 1'"))[1] eq "1\n" }
sub is_gone { return ($app->root('pgrep -u failover-gateway'))[0] == 1 }
sub is_listed { return scalar $n1->postgres_ok('failoverctl gateway') =~ /^$_[0] at/m }

sub goes_on
{
	soon(\&serves, "$_[0]: a client connects");
	is(($app->root('systemctl is-active session'))[0], 0,
	    '... and the session from before is open');
}

sub refuses
{
	my ($host, $verb, $reason, $what) = @_;

	isnt(($host->root("systemctl $verb $unit"))[0], 0, "$verb fails for $what");
	soon(sub { scalar $host->root_ok("journalctl -u $unit") =~ $reason },
	    '... with the reason');
}

# --- Installation -----------------------------------------------------------

Package::bring($n1, $deb);
Package::bring($_, Package::gateway($deb)) for $n1, $app;
apt($n1, 'install --no-install-recommends ./failoverd*.deb');
$n1->postgres_ok('failoverctl init --cluster sales --node n1 --advertise '
    . 'n1.example.org ' . $lan->timer_options . q{ &&
    psql -c "CREATE ROLE shop LOGIN PASSWORD 'secret'" &&
    failoverctl hba add 'host all shop 10.77.0.0/24 scram-sha-256' &&
    failoverctl config set pool_roles=shop});

my ($print, @steps) = Manual::steps('failover-gateway.8', 'Description');
$app->write('sales.conf', $n1->postgres_ok("$print->{line} && cat sales.conf"));
$app->root_ok($_->{line} =~ s/^apt .*\K/ --yes/r, timeout => 600) for @steps;
is($app->root_ok('find /usr -name postgres -o -name failoverctl'), '',
    'the package brings no server and no agent');
apt($app, q{install --no-install-recommends pgbouncer '^postgresql-client-[0-9]+$'});
soon(\&serves, "the manual's commands lead to the primary");
is($app->root_ok("systemd-analyze verify $unit.service 2>&1"), '',
    'systemd has nothing to say about the unit');
like($app->read('/proc/' . show('MainPID') . '/status'), qr/^CapPrm:\t0+$/m,
    'the gateway has no capabilities');
like(($app->postgres('cat /run/failover-gateway/sales.conf'))[2], qr/denied/,
    'another user cannot read the secret');
my $own = $app->root_ok($own_proxies);
unlike($own, qr/^0$/m, "the host's own proxies run");

$n1->postgres_ok("mv $directory $directory.moved; ln -s gateway.moved $directory");
refuses($n1, 'start', qr/not a link/, 'a link that postgres has made');

my ($pool, $restart) = Manual::steps('failover-gateway.8', 'Pooling');
$n1->postgres_ok($pool->{line});
$app->write($_, $n1->postgres_ok('cat sales.conf')) for $file, 'sales.conf';
refuses($app, 'reload', qr/needs a restart/, 'a change to pooling');
$app->root_ok($restart->{line});
soon(\&serves, 'a restart makes the change');

# --- What a session outlives ------------------------------------------------

$app->root_ok("systemd-run --unit=session $psql -c 'SELECT pg_sleep(3600)'");
$lan->await(sub { $n1->sql($sessions) }, 30, 'a session');
$app->root_ok(qq{echo 'nane = "web";' >>$file});
refuses($app, 'reload', qr/sales\.conf:\d+: .*nane/, 'a wrong key');

for my $signal (qw(KILL STOP)) {
	my $pid = show('MainPID');

	$app->root_ok("kill -$signal $pid");
	soon(sub { show('MainPID') != $pid && show('SubState') eq 'running' },
	    "the program is replaced after SIG$signal, despite that key");
	goes_on("SIG$signal");
}
$app->root_ok("sed -i s/^nane/name/ $file && systemctl reload $unit");
soon(sub { is_listed('web') }, 'a reload applies the file');
goes_on('reload');

my $pid = show('MainPID');
Package::bring($app, Package::gateway($next));
apt($app, 'install ./failoverd-gateway_*.deb');
soon(sub { $app->root_ok("readlink /proc/$pid/exe") !~ /deleted/ },
    'an upgrade replaces the program in place');
goes_on('upgrade');

# --- Stop and removal -------------------------------------------------------

# The stop must come before the restart.  SIGCONT would wake a frozen program,
# which therefore gets no signal that it obeys.
$app->root_ok("install -D -m 644 /dev/stdin /run/systemd/system/$unit.service.d/a.conf
    systemctl daemon-reload",
    stdin => "[Service]\nRestartSec=1h\nKillSignal=SIGURG\nTimeoutStopSec=1\n");
for my $state (qw(dead frozen)) {
	if ($state eq 'dead') {
		$app->root_ok("kill -KILL $pid");
		$lan->await(sub { show('SubState') eq 'auto-restart' }, 30, 'its end');
	}
	$app->root_ok("pgrep -u failover-gateway haproxy && systemctl stop $unit");
	soon(\&is_gone, "the stop of a $state program leaves no proxy");
	$app->root_ok("systemctl start $unit");
	soon(\&serves, '... and it starts again');
}
$app->reboot if is($app->root_ok($own_proxies), $own, "the host's own proxies go on");
soon(\&serves, 'the gateway starts at boot');

like(apt($app, 'purge failoverd-gateway'), qr/kept .*$directory/,
    "a purge keeps the user's file");
soon(\&is_gone, '... but no process');
is($app->root_ok('find /etc /run /usr /var/lib -xdev -name "failover*gateway*"'),
    '', '... and no file of its own');

done_testing;
