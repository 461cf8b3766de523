# 501: an administrator maintains the hosts while a client writes. The programs
# are upgraded from the first release agent by agent, so both versions run side
# by side for a while. Then agents are restarted and hosts are rebooted,
# including the primary's. No acknowledged row may be lost or duplicated, and
# the new agents must read the state of the old ones. The upgrade must neither
# restart PostgreSQL nor cause a write to be refused.
#
# Group: releases
# Needs: root hosts history

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use HostClient;

# --- A cluster of the first release -----------------------------------------

my $old = Host::first_release();
my $lan = Host::lan(main => 0, installed => 0, sees => [$old]);
my @hosts = my ($n1, $n2, $n3) = $lan->hosts(qw(n1 n2 n3));
for my $host (@hosts) {
	$host->root_ok("make -sC $old/build install && systemctl enable --now \\
	    failoverd.path && systemctl enable failoverd");
}
# With the first release, PostgreSQL accepts remote connections only if
# listen_addresses is set explicitly.
$lan->cluster(@hosts, { more => "--conf postgresql.listen_addresses='*'" });

my $client = HostClient->start($lan, $n3, @hosts);
$client->goes_on('a cluster of the first release');

# --- The upgrade ------------------------------------------------------------

my $main = 'systemctl show -P MainPID failoverd';
my %before = map { $_->name => $_->root_ok($main) . $_->sql(
    'SELECT pg_postmaster_start_time()') } @hosts;
my $mark = $client->mark;
for my $host (@hosts) {
	my $name = $host->name;

	$host->root_ok("make -sC $ENV{FAILOVERD_BUILD} install &&
	    systemctl daemon-reload");
	$host->postgres_ok('failoverctl agent-restart');
	my $pid = $host->root_ok($main) + 0;
	unlike($host->root_ok("readlink /proc/$pid/exe"), qr/deleted/,
	    "$name runs the new program");
	$client->goes_on("$name is upgraded");
	is($host->root_ok($main) . $host->sql(
	    'SELECT pg_postmaster_start_time()'), $before{$name},
	    '... in place, and its PostgreSQL noticed nothing');
	next if $host == $n3;
	my ($exit, undef, $err) = $n1->postgres('failoverctl clone-standby n4 --observe /x');
	like("$exit: $err", qr/^3: .*(?:not every member|all members must)/, '... and nothing is observed yet');
}
$client->none_refused($mark, 'during the upgrade');

# --- Restarts and reboots ---------------------------------------------------

$n2->root_ok('systemctl restart failoverd');
$client->goes_on('the agent of a standby was restarted');
$n1->root_ok('systemctl restart failoverd');
$client->goes_on('that of the primary');
my $primary = $lan->healthy($n3)->{primary};
isnt($primary, 'n1', '... after a switchover');
$n1->reboot;
$client->goes_on("the host of a standby was rebooted");
$n3->postgres_ok('failoverctl switchover n2 --yes') if $primary ne 'n2';
$lan->healthy($n3);
$n2->reboot;
$client->goes_on('the host of the primary was rebooted');
isnt($lan->healthy($n3)->{primary}, 'n2', '... after a switchover');

$client->finish;

done_testing;
