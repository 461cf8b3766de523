# 500: tests the units on hosts with a real systemd. A package unpacked by root
# works without changes, even on a witness without PostgreSQL. A killed agent
# is restarted while PostgreSQL keeps running. A second cluster, created as
# failover-tutorial(7) describes, comes back after a reboot like the first.
#
# Group: packages
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;

my $lan = Host::lan(main => 0);
my ($n1, $n2) = $lan->hosts('n1', 'n2', { installed => 0 });
my $w1 = $lan->host('w1', postgresql => 0);

# --- A package --------------------------------------------------------------

# Files that root unpacks are owned by root.
for my $host ($n1, $n2) {
	$host->root_ok("make -sC $ENV{FAILOVERD_BUILD} install \\
	    DESTDIR=/tmp/package && tar -C /tmp/package -cf /tmp/package.tar . &&
	    tar -C / -xf /tmp/package.tar &&
	    systemctl enable --now failoverd.path");
}
ok($lan->cluster($n1, $n2, $w1), 'a cluster of what was unpacked');
is($n1->root_ok('systemd-analyze verify failoverd.service failoverd.path \
    failoverd@hr.service failoverd@hr.path failoverd-ip@10.77.0.100.service 2>&1'), '',
    'systemd has nothing to say about the units');

# --- The settings of the units ----------------------------------------------

for my $unit ('failoverd', 'failoverd@hr') {
	my %is = $n1->root_ok("systemctl show '$unit'") =~ /^(\w+)=(.*)$/mg;

	is_deeply({ map { $_ => $is{$_} } qw(KillMode OOMPolicy OOMScoreAdjust
	    Delegate Restart RestartPreventExitStatus RuntimeDirectoryPreserve
	    User LimitNOFILE LimitRTPRIO LimitNICE) }, {
		KillMode => 'process',	# PostgreSQL outlives the agent
		OOMPolicy => 'continue',
		OOMScoreAdjust => -900,
		Delegate => 'yes',	# the guard kills by control group
		Restart => 'always',
		RestartPreventExitStatus => '64 78',	# a retry would fail
		LimitNOFILE => 65536,
		LimitRTPRIO => 10,
		LimitNICE => 30,	# allows a nice value of -10
		RuntimeDirectoryPreserve => 'yes',	# for the guard socket
		User => 'postgres',
	}, "$unit: what the guard needs");
	# The stop timeout must allow for a switchover and a slow shutdown, as
	# long as the agent waits for them.
	my ($minutes) = $is{TimeoutStopUSec} =~ /^(\d+)min$/;
	cmp_ok($minutes // 0, '>=', 3, "$unit: time for a switchover");
}

# --- Only the agent is killed -----------------------------------------------

sub agent { return 0 + $n1->root_ok('systemctl show -P MainPID failoverd') }

my $started = 'SELECT pg_postmaster_start_time()';
my ($killed, $server) = (agent(), $n1->sql($started));
ok($server, 'psql finds the server without being told where');
$n1->root_ok("kill -9 $killed");
my $killed_at = Host::now();
ok($lan->wait_until(sub { agent() != 0 && agent() != $killed }, 20,
    'another agent'), 'an agent that was killed is started again');
$lan->healthy($n1);
is($n1->sql($started), $server, '... and PostgreSQL has gone on');

# --- Two clusters on these hosts --------------------------------------------

# Take the commands from the manual page that is installed on the host.
my ($manual) = $n1->root_ok('MANWIDTH=80 man 7 failover-tutorial') =~
    /^ +Two clusters on one host\n(.*?)^\S/ms;
my ($once) = $manual =~ /^ +(systemctl enable .*)$/m;
my ($init) = $manual =~ /^ +(failoverctl -c .*?[^\\])$/ms;
my $hr = 'failoverctl -c /etc/failoverd/hr.conf';

sub here
{
	my ($line, $host) = @_;
	my $address = $host->address;

	return $line =~ s/10\.0\.0\.11/$address/gr;
}
$_->root_ok($once) for $n1, $n2;
my ($exit, $out, $err) = $n1->postgres(here($init, $n1));
is($exit, 0, 'a second cluster, as the manual says') or diag($out, $err);
$lan->set_timers($n1, '-c', '/etc/failoverd/hr.conf');
my ($key) = $out =~ /^ +(echo 'restrict.*)$/m;
$n2->postgres_ok($key);
my ($options) = here($init, $n2) =~ /(--advertise.*)/s;
($exit, $out, $err) = $n1->postgres("$hr clone-standby n2.example.org \\
    --name n2 --accept-host-key " . $n2->fingerprint . " $options");
is($exit, 0, '... and its standby') or diag($out, $err);

# --- A virtual IP for each cluster ------------------------------------------

my %virtual = ('failoverctl' => '10.77.0.100', $hr => '10.77.0.101');
$_->root_ok('systemctl enable --now failoverd-ip@10.77.0.100 '
    . 'failoverd-ip@hr@10.77.0.101') for $n2, $n1;
like($n1->root_ok('pid=$(systemctl show -P MainPID failoverd-ip@10.77.0.100)
    ps -o user= $pid; grep CapEff /proc/$pid/status'),
    qr/^postgres\nCapEff:\s+0+3000$/, 'failover-ip has two capabilities');
isnt(($w1->root('systemctl start failoverd-ip@10.77.0.100'))[0], 0,
    'systemctl reports that failover-ip refuses to start');
ok($lan->wait_until(sub {
	scalar $w1->root_ok('journalctl FAILOVERD_TAG=ip') =~
	    /w1 is a witness/;
}, 20, 'the reason'), '... and the journal has the reason');

$lan->outlast('lease', $killed_at);
$lan->barrier($n1);
is($n1->sql($started), $server, 'PostgreSQL outlives the lease of the killed agent');

$_->reboot for $n2, $n1;
for my $cluster ('failoverctl', $hr) {
	ok($lan->wait_until(sub {
		return ($n1->postgres("$cluster status"))[1] =~
		    /^n\d .* primary +running.*^n\d .* standby +streaming/ms ||
		    ($n1->postgres("$cluster status"))[1] =~
		    /^n\d .* standby +streaming.*^n\d .* primary +running/ms;
	}, 60, "$cluster after a reboot"), "$cluster: whole after a reboot");
	ok($lan->wait_until(sub {
		my ($port) = ($n1->postgres("$cluster status"))[1] =~
		    /^Virtual IP $virtual{$cluster}, port (\d+), is on n\d/m;

		return $port && !grep { ($_->postgres("pg_isready -p $port "
		    . "-h $virtual{$cluster}"))[0] != 0 } $n1, $n2;
	}, 60, 'the virtual IP'), '... and answers at its virtual IP');
}

($exit, $out, $err) = $n2->root("make -sC $ENV{FAILOVERD_BUILD} uninstall");
like("$exit $err", qr/^2 .*failoverctl remove n2.*\Q$hr\E remove n2/s,
    'make uninstall is refused on a member, for each of its clusters');
ok($lan->healthy($n2), '... which goes on');

done_testing;
