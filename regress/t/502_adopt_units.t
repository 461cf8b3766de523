# 502: failoverd adopts a server that systemd runs. The old unit must have
# stopped before the guard starts PostgreSQL, so that its ExecStop cannot stop
# the new server, and the unit must not start again at a reboot. The test
# covers Debian's postgresql@15-main and a custom unit.
#
# Group: takeover
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;

my $lan = Host::lan();
my ($n1, $n2) = $lan->hosts('n1', 'n2');
my ($major) = $n1->root_ok('ls /usr/lib/postgresql') =~ /(\d+)/;

# The custom unit serves one data directory and starts at boot. Its stop
# command is slow, and stops whichever server is running in that directory.
# Only root can disable a unit with such a name.
my $data = "/var/lib/pgsql/$major/data";
my $bin = "/usr/lib/postgresql/$major/bin";
$n2->root_ok("pg_dropcluster --stop $major main &&
    install -d -o postgres -m 700 $data");
$n2->postgres_ok("$bin/initdb -D $data -A peer");
$n2->write('/etc/systemd/system/database.service', <<END);
[Unit]
Description=PostgreSQL $major database server
[Service]
Type=notify
User=postgres
ExecStart=$bin/postgres -D $data -k /run/postgresql
ExecStop=/bin/sleep 1
ExecStop=-$bin/pg_ctl stop -D $data -m fast
KillMode=mixed
TimeoutSec=60
[Install]
WantedBy=multi-user.target
END
$n2->root_ok('systemctl daemon-reload &&
    systemctl enable --now database.service');

my %unit = (n1 => "postgresql\@$major-main", n2 => 'database');
my %data = (n1 => "/var/lib/postgresql/$major/main", n2 => $data);
for my $host ($n1, $n2) {
	my $name = $host->name;
	my $old = $unit{$name};

	$host->sql('CREATE TABLE kept AS SELECT 42 AS n');
	my ($exit, $out, $err) = $host->postgres('failoverctl init --cluster '
	    . "$name --node $name --advertise $name.example.org --adopt "
	    . "$data{$name} --yes " . $lan->timer_options);
	is($exit, 0, "$old is taken over") or diag($out, $err);
	ok($lan->wait_until(sub {
		return ($host->root("systemctl is-active $old"))[1] =~
		    /^(?:inactive|failed)$/;
	}, 30, 'the end of the old unit'), '... its unit has ended');
	my ($ended) = $host->root_ok('systemctl show --timestamp=us -P '
	    . "InactiveEnterTimestamp $old") =~ /^\w+ (.*)$/;
	is($host->sql("SELECT pg_postmaster_start_time() > '$ended'"), 't',
	    '... before PostgreSQL was started under the guard');
	# "failoverctl check" reports the step that only root can take, and
	# prints the command for it.
	if ($name eq 'n2') {
		my $said = ($host->postgres('failoverctl check'))[1] =~
		    s/\s+/ /gr;
		my ($command) = $said =~ /(systemctl disable \S+service)/;
		ok($command, "... check says that $old has to be disabled") or
		    diag($out, $said);
		$host->root_ok($command // 'false');
	}
	$host->reboot;
	$lan->healthy($host);
	is($host->sql('SELECT n FROM kept'), 42, "$name: there after a reboot");
	isnt(($host->root("systemctl is-active --quiet $old"))[0], 0,
	    '... without its old unit');
	like($host->root_ok('cat /proc/$(head -1 ' . "$data{$name}/postmaster.pid"
	    . ')/cgroup'), qr/failoverd\.service/, '... and under the guard');
}

done_testing;
