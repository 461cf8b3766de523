# Managed.pm - sets up clusters under other failover managers on the hosts of
# Host.pm, following the manuals of those managers.
#
#	my $lan = Host::lan(main => 0, managers => 1);
#	my ($w1, @nodes) = $lan->hosts('w1', 'n1', 'n2', 'n3');
#	Managed::patroni($lan, $w1, @nodes,
#	    { n3 => "tags:\n  nosync: true\n" });
#	Managed::auto_failover($lan, $w1, @nodes);	# w1 has the monitor
#	Managed::repmgr($lan, @nodes);
#	Managed::by_hand($lan, @nodes);
#
# Each function waits until the first node is primary and the others stream,
# and returns the data directory.  The role "app" may connect from anywhere.
# Nothing is configured for failoverd's sake.

package Managed;

use strict;
use warnings;

use Host;

sub version { return ($_[0]->root_ok('ls /usr/lib/postgresql') =~ /(\d+)/)[0] }

sub streaming
{
	my ($lan, $primary, $count) = @_;

	$lan->wait_until(sub {
		($primary->sql("SELECT count(*) FROM pg_stat_replication WHERE state = "
		    . "'streaming'") // -1) == $count;
	}, 60, "$count standbys") or die $primary->root_ok('journalctl -n 40');
}

sub stop_etcd { $_->root_ok('systemctl disable -q --now etcd') for @_ }

# Sets up a Patroni cluster with the shortest timeouts that Patroni accepts,
# instead of Debian's defaults.
sub patroni
{
	my ($lan, $store, @nodes) = @_;
	my $more = ref $nodes[-1] eq 'HASH' ? pop @nodes : {};
	my ($version, $etcd) = (version($store), $store->address . ':2379');

	stop_etcd(@nodes);
	$store->write('/etc/default/etcd', "ETCD_LISTEN_CLIENT_URLS=http://$etcd\n"
	    . "ETCD_ADVERTISE_CLIENT_URLS=http://$etcd\n");
	$store->root_ok('systemctl restart etcd');
	for my $node (@nodes) {
		my $file = "/etc/patroni/$version-main.yml";

		$node->write('/etc/patroni/dcs.yml', "etcd3:\n  host: $etcd\n");
		$node->root_ok('pg_createconfig_patroni --network=10.77.0.0/24 --hostip='
		    . $node->address . " $version main && sed -i -e 's/loop_wait: 10/"
		    . "loop_wait: 1/; s/ttl: 30/ttl: 20/; s/retry_timeout: 10/"
		    . "retry_timeout: 5/; s/^# *rewind:/    rewind:/; s/^# *\\(.*\"rewind\\)/"
		    . "      \\1/' -e '/^      pg_hba:/a\\      - host all app all trust' "
		    . "-e '/^      parameters:/a\\        work_mem: 7MB' "
		    . "-e '/^      parameters:/a\\        wal_level: logical' "
		    . "-e '/^      pg_hba:/a\\      - host all rewind samenet md5'"
		    . " $file && cat >>$file && systemctl enable -q --now "
		    . "patroni\@$version-main", stdin => $more->{$node->name} // '');
		$node->write('/etc/profile.d/patroni.sh',
		    "export PATRONICTL_CONFIG_FILE=$file\n");
		$lan->await(sub { leader($node) }, 60, 'a leader')
		    if $node == $nodes[0];
	}
	streaming($lan, $nodes[0], $#nodes);
	return "/var/lib/postgresql/$version/main";
}

sub leader
{
	return (($_[0]->postgres('patronictl list -f tsv'))[1] =~
	    /\t(\w+)\t\S+\tLeader\trunning/)[0];
}

sub auto_failover
{
	my ($lan, $monitor, @nodes) = @_;
	my $dir = '/var/lib/postgresql/data';
	my $options = "--pgdata $dir --auth trust --ssl-self-signed --pgctl "
	    . '/usr/lib/postgresql/' . version($monitor) . '/bin/pg_ctl --hostname';

	stop_etcd($monitor, @nodes);
	for my $host ($monitor, @nodes) {
		$host->postgres_ok($host == $monitor ? "pg_autoctl create monitor $options "
		    . $host->address : "pg_autoctl create postgres $options "
		    . $host->address . ' --name ' . $host->name . ' --monitor postgres://'
		    . 'autoctl_node@' . $monitor->address . '/pg_auto_failover');
		$host->postgres_ok("echo 'host all app all trust' >>$dir/pg_hba.conf");
		$host->write('/etc/systemd/system/pgautofailover.service',
		    $host->postgres_ok("pg_autoctl -q show systemd --pgdata $dir"));
		$host->root_ok('systemctl enable -q --now pgautofailover');
		streaming($lan, $host, 0);
	}
	monitor_is_content($lan, $monitor, @nodes);
	return $dir;
}

sub monitor_is_content
{
	my ($lan, $monitor, @nodes) = @_;

	$lan->wait_until(sub {
		($monitor->sql("\\c pg_auto_failover\nSELECT count(*) FROM pgautofailover."
		    . "node WHERE reportedstate IN ('primary', 'secondary')") // 0) == @nodes;
	}, 60, 'the monitor to be content') or die "no secondaries\n";
}

# Creates Debian's default cluster, listening on all addresses and with the
# given settings and pg_hba.conf rule.  Returns its data directory and its
# unit.
sub debian_cluster
{
	my ($node, $settings, $hba) = @_;
	my $version = version($node);

	$node->root_ok("systemctl disable -q --now etcd
	    pg_createcluster $version main -- -N && cd /etc/postgresql/$version/main &&
	    cat >>postgresql.conf && printf '$hba\\nhost all app all trust\\n' \\
	    >>pg_hba.conf && systemctl daemon-reload",
	    stdin => "listen_addresses = '*'\n$settings");
	return ("/var/lib/postgresql/$version/main", "postgresql\@$version-main");
}

sub repmgr
{
	my ($lan, @nodes) = @_;
	my ($dir, $unit, $id);

	for my $node (@nodes) {
		my $name = $node->name;

		($dir, $unit) = debian_cluster($node, "shared_preload_libraries = 'repmgr'\n",
		    'host repmgr,replication repmgr samenet trust');
		$node->write('/etc/repmgr.conf', 'node_id=' . ++$id . "\nnode_name='$name'\n"
		    . "conninfo='host=$name user=repmgr dbname=repmgr connect_timeout=2'\n"
		    . "data_directory='$dir'\nuse_replication_slots=yes\nfailover=automatic\n"
		    . "promote_command='repmgr standby promote'\n"
		    . "follow_command='repmgr standby follow --upstream-node-id=%n'\n"
		    . "log_file='/var/log/postgresql/repmgr.log'\n");
		$node->postgres_ok("rm -r $dir; repmgr -h n1 -U repmgr -d repmgr "
		    . '--fast-checkpoint standby clone') if $id > 1;
		$node->root_ok("systemctl start $unit");
		$node->postgres_ok($id > 1 ? 'repmgr standby register --wait-sync' :
		    'createuser -s repmgr && createdb -O repmgr repmgr && '
		    . 'repmgr primary register');
		$node->write('/etc/default/repmgrd', "REPMGRD_ENABLED=yes\n"
		    . "REPMGRD_CONF=/etc/repmgr.conf\n");
		$node->root_ok('systemctl restart repmgrd');
	}
	streaming($lan, $nodes[0], $#nodes);
	return $dir;
}

sub by_hand
{
	my ($lan, @nodes) = @_;
	my ($dir, $unit);

	for my $node (@nodes) {
		($dir, $unit) = debian_cluster($node, '',
		    'host replication replicator samenet scram-sha-256');
		$node->postgres_ok("rm -r $dir; PGPASSWORD=secret pg_basebackup -h n1 -U "
		    . "replicator -D $dir -c fast -R -C -S " . $node->name)
		    if $node != $nodes[0];
		$node->root_ok("systemctl start $unit");
		$node->sql("CREATE ROLE replicator LOGIN REPLICATION PASSWORD 'secret'")
		    if $node == $nodes[0];
	}
	streaming($lan, $nodes[0], $#nodes);
	return $dir;
}

1;
