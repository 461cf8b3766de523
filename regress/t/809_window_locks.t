# 809: the maintenance window respects apt's lock and systemd's inhibitor locks.
#
# Group: packages
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use POSIX qw(strftime);
use Test::More;

use Host;
use Window;

my $lan = Host::lan(main => 0);
my ($n1, $n2) = $lan->hosts(qw(n1 n2));
my $reboots = 0;

sub set { $n1->postgres_ok("failoverctl --yes config set maintenance_window='$_[0]'") }
sub window { return ($n1->status // {})->{window} // {} }
sub succeeds { return ($n2->root($_[0]))[0] == 0 }

# The test gives n2 its power back when it has gone down.
sub soon
{
	my ($fits, $what) = @_;

	ok($lan->wait_until(sub { $reboots++ if $n2->follow_reboot; $fits->() }, 60, $what),
	    $what) or die $n1->postgres('failoverctl status; failoverctl events');
}

sub start_holder
{
	my ($command) = @_;

	$n2->root_ok("systemd-run --collect --unit=holder $command 2>&1");
	soon(sub { succeeds('systemd-inhibit --list | grep -q shutdown') },
	    'a program takes an inhibitor lock');
}

$lan->cluster($n1, $n2);
set(Window::closed());

# --- apt is at work, but dpkg is not ----------------------------------------

start_holder(q{apt-get -y -o 'DPkg::Pre-Invoke::=sleep infinity; false' remove procps});
$n2->root_ok('touch /run/reboot-required; systemctl start failoverd-reboot');
soon(sub { (window()->{held} // '') eq 'n2 is installing packages' }, 'apt holds a step back');
is($n2->root_ok('ls /var/lib/dpkg/updates'), '', '... although dpkg has no journal');
soon(sub { !succeeds('systemctl is-active failoverd-reboot') }, 'the host asks for no turn');
$n2->root_ok('systemctl stop holder');

# --- A lock that comes while the host waits for its turn --------------------

soon(sub { succeeds('systemctl start failoverd-reboot; pgrep -f "[t]urn begin.*timeout"') },
    'without apt it does');
start_holder('systemd-inhibit --what=shutdown sleep infinity');
set(strftime('%H:%M UTC', gmtime));
soon(sub { $reboots || succeeds('pgrep -fx "sleep 5"') }, 'the host gets its turn');
is_deeply([ $reboots, window()->{turn} ], [ 0, 'n2' ], '... and waits with the reboot');
$n2->root('systemctl stop holder');
soon(sub { $reboots == 1 && window()->{open} && !window()->{turn} },
    '... until the lock is gone');

# --- Work that reboots, with a delay as unattended-upgrades asks for --------

start_holder('systemd-inhibit --what=shutdown --mode=delay sleep infinity');
$n2->root('failoverctl turn run --now -- systemctl reboot >/root/said 2>&1');
soon(sub { $reboots == 2 && window()->{open} && !window()->{turn} }, 'the work reboots the host');
like($n2->read('/root/said'), qr/ends when this host has booted/,
    '... and its turn has lasted until then');

done_testing();
