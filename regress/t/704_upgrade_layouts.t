# 704: a major upgrade and its rollback on hosts with tablespaces, a mount point, a
# linked pg_wal, replication slots, two sites and a virtual IP.
#
# Group: upgrade
# Needs: root hosts
# With: 17,18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use HostWriter;
use Manual;
use UpgradeHosts qw(said succeeds version_of);
use UpgradeTest qw(step);

my ($old, $new) = ($UpgradeTest::old, $UpgradeTest::new);
my $lan = UpgradeHosts::lan();
my @hosts = my ($n1, $n2, $n3) = $lan->hosts(qw(n1 n2 n3));
my $bin = "/usr/lib/postgresql/$new/bin";
my $has_slot = $old >= 17;
my $digest_sql = $UpgradeTest::digest_sql . '; SELECT sum(id) FROM fast';

sub at_address { return said($n3, "psql -At -h 10.77.0.100 -U app postgres -c '$_[0]'") }
sub versions_in { return $_[0]->root_ok('ls /srv/fast') =~ s/_\d+\s/ /gr }

$_->root_ok('install -d -m 700 -o postgres /srv/fast /srv/wal') for @hosts;
$n2->root_ok("install -d -o postgres /var/lib/postgresql/$old /var/lib/postgresql/$old/main
    mount -t tmpfs -o mode=700,uid=postgres,gid=postgres data /var/lib/postgresql/$old/main");
UpgradeHosts::create_cluster($n1, $old, '-o wal_level=logical -- --waldir=/srv/wal');
$n1->root_ok("echo 'host postgres app samenet trust' >>/etc/postgresql/$old/main/pg_hba.conf");
$n1->sql("$UpgradeTest::fill_sql
    CREATE TABLESPACE fast LOCATION '/srv/fast';
    CREATE TABLE fast TABLESPACE fast AS SELECT generate_series(1, 50000) AS id;
    CREATE DATABASE \"on fast\" TABLESPACE fast;
    SELECT pg_create_physical_replication_slot('barman', true)") // die "no tables\n";
$lan->cluster(@hosts, { init => "--yes --adopt /var/lib/postgresql/$old/main" });
$_->root_ok('systemctl enable --now failoverd-ip@10.77.0.100') for @hosts;
succeeds($n1, "failoverctl set $_") for 'n1 site=east', 'n2 site=west', 'n3 site=east';
succeeds($n1, 'failoverctl config set sync_site=remote --yes');
succeeds($n1, "failoverctl hba add 'host all nobody all reject' --yes");
if ($has_slot) {
	$n1->sql("SELECT pg_create_logical_replication_slot('feed', 'test_decoding')");
	$n1->sql("CREATE SUBSCRIPTION far CONNECTION '' PUBLICATION p WITH (connect = off, slot_name = NONE)");
	$n1->root_ok("systemd-run -q --uid postgres $bin/pg_recvlogical -h /run/postgresql "
	    . '-d postgres --slot feed --start -s 1 -F 1 -f /tmp/feed');
	$lan->wait_until(sub { $n1->sql("SELECT active FROM pg_replication_slots
	    WHERE slot_name = 'feed'") eq 't' }, 30, 'the consumer') or die "no consumer\n";
}
$n1->sql('CREATE TABLE fed (word text); INSERT INTO fed VALUES ($$before$$)');
my $digest = $n1->sql($digest_sql) // die "no digest\n";
$lan->wait_until(sub {
	my $status = $lan->barrier($n1);

	return $status->{health} eq 'healthy' &&
	    join(' ', map { $_->{sync} // '-' } @{$status->{nodes}}) eq '- sync async';
}, 60, 'commits to wait for the other site') or die "the cluster is not ready\n";
my $writer = HostWriter->start($lan, $n3, @hosts);
my $before_upgrade;

step('too little room, and a cluster that is in use at the new path', sub {
	$n2->root_ok("mount -o remount,size=400m /var/lib/postgresql/$old/main");
	UpgradeHosts::create_cluster($n3, $new, '--port 5433');
	succeeds($n3, "$bin/createdb -h /run/postgresql -p 5433 precious");
	my $said = said($n1, "failoverctl upgrade --to $new --yes");

	like($said, qr/^3: /, 'the upgrade is refused');
	like($said, qr/n2: the copy in \S+ needs \d+ MB, but only \d+ MB are free/, '... for the room');
	like($said, qr{n3: /var/lib/postgresql/$new/main holds a cluster that is in use},
	    '... and for that cluster');
	succeeds($n3, 'psql -h /run/postgresql -p 5433 precious -c "SELECT 1"');
	$n3->root_ok("pg_dropcluster --stop $new main");
	$n2->root_ok("mount -o remount,size=4g /var/lib/postgresql/$old/main");
});

step('the upgrade', sub {
	$before_upgrade = $writer->goes_on('on the old version');
	my $said = succeeds($n1, "failoverctl upgrade --to $new --yes");

	like($said, qr/n3 stays on $old/, 'the standby that commits wait for is not kept');
	like($said, qr{n2: the data directory stays at /var/lib/postgresql/$old/main},
	    'the mount point keeps its path');
	$n1->sql("SET synchronous_commit = remote_apply; $_") for UpgradeTest::statements_in($said);
	for my $host ($n1, $n2) {
		is(version_of($host), $new, $host->name . ' runs the new version');
		is($host->sql($digest_sql), $digest, '... with the same rows');
		is(said($host, "$bin/pg_amcheck -h /run/postgresql --heapallindexed postgres"),
		    '0: ', '... which pg_amcheck finds sound');
		ok($lan->wait_until(sub { versions_in($host) eq "PG_$new " }, 60, 'the removal'),
		    '... and its tablespace has only that version');
		is($host->sql("SELECT count(*) FROM pg_hba_file_rules WHERE user_name = '{nobody}'"),
		    1, "... and it has the cluster's rule");
	}
	is($n1->root_ok("readlink /var/lib/postgresql/$new/main/pg_wal"), "/srv/wal\n",
	    'the WAL stays on its disk');
	is(at_address('SELECT pg_is_in_recovery()'), '0: f ', 'the virtual IP leads to the primary');
	is($n1->sql("SELECT count(*) FROM pg_replication_slots WHERE slot_name = 'barman'"), 1,
	    'the physical slot exists again');
	$n1->sql('INSERT INTO fed VALUES ($$after$$)');
	ok($lan->wait_until(sub { $n1->read('/tmp/feed') =~ /'before'.*'after'/s }, 60, 'the row'),
	    'the logical slot has missed no row') if $has_slot;
	is($n1->sql('SELECT count(*) FROM pg_subscription'), 1, 'the subscription is carried over')
	    if $has_slot;
});

step('the rollback, as the manual has it', sub {
	$writer->goes_on('on the new version');
	is_deeply([ $writer->lost($n1) ], [], 'the upgrade has lost no acknowledged row');
	succeeds($n1, $_->{line}) for Manual::steps('failover-upgrade.7', 'Roll back');
	$writer->goes_on('after the rollback');
	$writer->keeps_until($n3, $before_upgrade, 'the rows from before the upgrade are kept');
	succeeds($n1, 'failoverctl upgrade --finish --yes');
	for my $host (@hosts) {
		ok($lan->wait_until(sub { version_of($host) == $old }, 120, 'the old version'),
		    $host->name . ' runs the old version');
		is($host->sql($digest_sql), $digest, '... with the same rows');
		is(versions_in($host), "PG_$old ", '... and its tablespace has only that version');
	}
	is(at_address('SELECT inet_server_port()'), '0: 5432 ', 'the virtual IP is there');
	$writer->finish($n3, 1);
});

done_testing();
