# 501: an administrator maintains the hosts while a client writes. A cluster of
# the last release is upgraded host by host, one by "make install" and the
# others by the Debian package, so both versions run side by side for a while.
# That must neither restart PostgreSQL nor cause a write to be refused. When all
# hosts have moved to the package, no program of the old installation runs, and
# whatever referred to the old paths still works. Then agents are restarted and
# hosts are rebooted, including the primary's. No acknowledged row may be lost
# or duplicated.
#
# Group: releases
# Needs: root hosts history build-essential debhelper

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use HostClient;
use Package;

# --- A cluster of the last release -----------------------------------------

my ($old, $deb) = (Host::release('3732519d'), Package::current());
my $lan = Host::lan(main => 0, apt => 1, sees => [$old]);
my @hosts = my ($n1, $n2, $n3) = $lan->hosts(qw(n1 n2 n3));
$_->root_ok("make -sC $old/build install && systemctl enable --now \\
    failoverd.path && systemctl enable failoverd") for @hosts;
$lan->cluster(@hosts);
my $archive = '/var/lib/postgresql/archive';
$_->postgres_ok("mkdir $archive"), $_->sql('ALTER SYSTEM SET archive_mode = on')
    for @hosts;

# Waits until the coordinator role has moved away from the primary's node.
# Returns the primary.
sub settle
{
	my $status;

	$lan->wait_until(sub {
		$status = $lan->healthy($n1);
		return ($status->{coordinator} // $status->{primary}) ne
		    $status->{primary};
	}, 60, 'a coordinator on a standby') or die "the coordinator stays\n";
	return $status->{primary};
}

settle();
$n1->postgres_ok('failoverctl restart --rolling --yes');
my $restarted = settle();
$n1->postgres_ok('failoverctl config set '
    . "archive_command='/usr/local/bin/failoverd-archive -d $archive %p %f'");
$n1->postgres_ok('failoverctl switchover n1 --yes') if $restarted ne 'n1';
my $client = HostClient->start($lan, $n1, @hosts);
$client->goes_on('a cluster of the last release');

# --- The upgrade ------------------------------------------------------------

sub agent { return 0 + $_[0]->root_ok('systemctl show -P MainPID failoverd') }
sub program { return $_[0]->root_ok('readlink /proc/' . agent($_[0]) . '/exe') }

sub
lives
{
	return [ $lan->healthy($n1)->{epoch}, map { (agent($_),
	    $_->sql('SELECT pg_postmaster_start_time()')) } @hosts ];
}

sub
move_to_package
{
	my ($host) = @_;
	my $sum = $host->root_ok('cksum </usr/local/sbin/failoverd');

	Package::bring($host, $deb);
	my ($exit, $seen) = Package::apt($host, 'apt install ./failoverd_*.deb');
	is($exit, 0, $host->name . ': apt install') or diag($seen);
	my ($saved) = $seen =~ /are kept in (\S+)/;
	is($host->root_ok("cksum <$saved/sbin/failoverd"), $sum,
	    '... says where the old files are');
	is(program($host), "/usr/sbin/failoverd\n", '... and the package runs');
	is($host->postgres_ok('readlink -f $(command -v failoverctl);
	    man -w failoverctl; systemctl show -P FragmentPath failoverd')
	    =~ s{^/usr}{}mgr, "/bin/failoverctl\n/share/man/man1/"
	    . "failoverctl.1.gz\n/lib/systemd/system/failoverd.service\n",
	    '... with its command, manual and unit');
	$client->goes_on('... and the client goes on');
}

my ($before, $mark) = (lives(), $client->mark);
$n1->root_ok("make -sC $ENV{FAILOVERD_BUILD} install && systemctl daemon-reload");
like(program($n1), qr/deleted/, 'n1: make install leaves the old agent running');
$n1->postgres_ok('failoverctl agent-restart');
is(program($n1), "/usr/local/sbin/failoverd\n", '... until agent-restart');
$client->goes_on('... and the client goes on');
for my $host ($n3, $n2) {
	my ($exit, undef, $err) =
	    $n1->postgres('failoverctl clone-standby n4 --observe /x');

	like("$exit: $err", qr/^3: .*until the\s+upgrade/s,
	    'no node is added beside an old agent');
	move_to_package($host);
}
move_to_package($n1);
$lan->outlast('lease', Host::now());
is_deeply(lives(), $before, 'no failover, and no process is another');
$client->none_refused($mark, 'during the upgrade');
ok($lan->wait_until(sub { (($n1->status // {})->{archive} // {})->{lsn} }, 60,
    'a file in the archive'), 'its archive_command goes on, behind the gate');

# --- Restarts and reboots ---------------------------------------------------

sub
switch_to
{
	my ($name) = @_;

	$n1->postgres_ok("failoverctl switchover $name --yes")
	    if $lan->healthy($n1)->{primary} ne $name;
	$client->goes_on("$name is the primary");
}

sub
has_handed_over
{
	my ($name) = @_;
	my ($primary, $epoch) = @{$lan->healthy($n1)}{qw(primary epoch)};

	isnt($primary, $name, '... and another node is the primary');
	like($n1->postgres_ok('failoverctl history'),
	    qr/ $name -> $primary +$epoch switchover /, '... after a switchover');
}

$n2->root_ok('systemctl restart failoverd');
$client->goes_on('the agent of a standby was restarted');
$n2->reboot;
$client->goes_on('a standby was rebooted');
is(program($n2), "/usr/sbin/failoverd\n", '... and the package has started');

# The authorized_keys file of n3 still names the program under /usr/local.
$n1->postgres_ok('failoverctl remove n3 --yes');
my ($exit, $out, $err) = $n1->postgres('failoverctl clone-standby '
    . 'n3.example.org --name n3 --replace --accept-host-key '
    . $n3->fingerprint);
is($exit, 0, 'a host is cloned again over SSH') or diag($out, $err);
$lan->healthy($n1);

$n1->root_ok('systemctl restart failoverd');
$client->goes_on('the agent of the primary was restarted');
has_handed_over('n1');
switch_to('n2');
$n2->reboot;
$client->goes_on('the host of the primary was rebooted');
has_handed_over('n2');
switch_to('n2');
$client->finish;

$n2->postgres_ok('failoverctl remove n3 --yes');
($exit, $out, $err) = $n3->postgres('failoverctl detach --yes');
is($exit, 0, 'one is detached') or diag($out, $err);
($exit, $out) = Package::apt($n3, 'apt purge failoverd');
is($exit, 0, '... and purged') or diag($out);
# The gateway and the documents of "make install" are not the package's.
is($n3->root_ok('find /etc /usr -name "failover*" \\( -type l -o -name failoverctl '
    . '-o -path "*/sbin/*" -o -path "*/lib/failoverd/*" \\)'), '',
    '... with the links that stood in for the old programs');

done_testing;
