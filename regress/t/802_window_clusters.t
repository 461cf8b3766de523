# 802: two hosts share two clusters of two nodes, and each has one primary.  Both
# need a reboot, and get it one after the other.  A security update of the C
# library takes effect in the window, but another version does not.
#
# Group: packages
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use JSON::PP;
use lib "$FindBin::Bin/lib";
use POSIX qw(strftime);
use Test::More;

use Host;

my $lan = Host::lan(main => 0);
my @hosts = my ($n1, $n2) = $lan->hosts(qw(n1 n2));
my ($sales, $hr) = ('failoverctl', 'failoverctl -c /etc/failoverd/hr.conf');
my $open = strftime(q{maintenance_window='%H:%M UTC'}, gmtime);
my @reboots;

sub status { return eval { decode_json(($n1->postgres("$_[0] status --format json"))[1]) } }
sub steps { return "@{$_[0]{window}{steps} // ['unknown']}" }
sub is_done { return $_[0]{health} eq 'healthy' && steps($_[0]) eq '' && !$_[0]{window}{turn} }
sub start { return $n2->sql('SELECT pg_postmaster_start_time()') }

# The test gives a host its power back when it has gone down.
sub soon
{
	my ($ctl, $fits, $what) = @_;

	return ok($lan->wait_until(sub {
		push @reboots, map { $_->name } grep { $_->follow_reboot } @hosts;
		my $status = status($ctl);
		return $status && $status->{nodes} && $fits->($status);
	}, 300, $what), $what) ||
	    die map { $n1->postgres("$_ status; $_ events") } $sales, $hr;
}

sub place
{
	my $address = $_[0]->address;

	return "--advertise $address:7433 --pg-advertise $address:5433 "
	    . '--data-dir /var/lib/postgresql/hr --conf state_dir=/var/lib/failoverd-hr '
	    . '--conf run_dir=/run/failoverd-hr --conf http=127.0.0.1:8009';
}

sub replace_libc
{
	$n2->root_ok('file=$(readlink -f /usr/lib/*/libc.so.6); cp -p $file /root/libc
	    perl -0777 -pi -e \'' . $_[0] . '\' /root/libc
	    cp -p /root/libc $file.new; mv $file.new $file');
}

# The locale comes after initdb of sales, so only hr has it in pg_collation.
$lan->cluster(@hosts);
$_->root_ok('localedef --no-archive -i en_US -f ISO-8859-1 en_US &&
    systemctl enable --now failoverd@hr.path 2>&1') for @hosts;
$n1->postgres_ok('createdb -T template0 -E LATIN1 --locale en_US shop');
is($n1->sql(q{SELECT count(collversion) FROM pg_collation WHERE collprovider = 'c'}), 0,
    'only a database of sales has a version of the C library');
my ($key) = $n2->postgres_ok("$hr init --cluster hr --node n2 " . place($n2) . ' '
    . $lan->timer_options) =~ /^ +(echo 'restrict.*)$/m;
$n1->postgres_ok("install -d -m 700 ~/.ssh; $key");
$n2->postgres_ok("$hr clone-standby n1.example.org --name n1 --accept-host-key "
    . $n1->fingerprint . ' ' . place($n1));

# --- Reboots ----------------------------------------------------------------

$_->root_ok('cd /etc/failoverd; cp -p failoverd.conf copy.conf; echo [failoverd] >initial.conf
    sed s/failoverd-hr/failoverd-retired/ hr.conf >retired.conf') for @hosts;
$n1->write('/tmp/window.conf',
    $n1->postgres_ok("$sales config export") =~ s/^\[failoverd\]\n\K/$open\n/mr);
$n1->postgres_ok("$sales --yes config apply /tmp/window.conf");
# n2 tells of its need as RHEL does.
$n2->root_ok('install /dev/stdin /usr/bin/needs-restarting', stdin => <<'END');
#!/bin/sh
[ -e /run/new-kernel ] || exec echo 'Reboot should not be necessary.'
echo 'Reboot is required to fully utilize these updates.'
exit 1
END
$n2->root_ok('touch /run/new-kernel; systemctl start failoverd-reboot');
$n1->root_ok('touch /run/reboot-required; systemctl start failoverd-reboot');
soon($sales, sub { steps($_[0]) eq 'reboot n2 reboot n1' }, 'both hosts need a reboot');
soon($sales, sub { $n1->postgres_ok("$sales events") =~ /window has opened/ },
    'one cluster opens its window');
is_deeply([ $lan->barrier($n1)->{window}{turn}, @reboots ], [undef],
    '... which is not enough');
soon($sales, sub { ($_[0]{window}{held} // '') =~ /has not asked/ }, 'status says so');
like($n1->root_ok('journalctl -o cat -u failoverd-reboot | grep -e "^the reboot" -e ^/'),
    qr{\Athe reboot waits for /etc/failoverd/hr\.conf: .*no maintenance_window.*\n\z},
    'the journal names that cluster once, and no file that is not of a cluster');
$n1->postgres_ok("$hr config set $open");
soon($_, sub { @reboots == 2 && is_done($_[0]) }, 'with both, the round ends')
    for $sales, $hr;
is_deeply([ sort @reboots ], [qw(n1 n2)], 'each host has rebooted once');
unlike($n1->postgres_ok("$_ events"), qr/does not answer|has stopped:/,
    '... and no primary was lost') for $sales, $hr;

# --- A zone that a member lacks ---------------------------------------------

my ($bare) = grep { $_->name ne status($sales)->{coordinator} } @hosts;
$bare->root_ok('rm /usr/share/zoneinfo/Asia/Tokyo');
(grep { $_ != $bare } @hosts)[0]->postgres_ok(
    "$sales config set maintenance_window='00:00-24:00 Asia/Tokyo'");
soon($sales, sub { grep { $_->{text} =~ /does not know the time zone/ } @{$_[0]{warnings}} },
    'status warns of a member that lacks the zone');
$n1->postgres_ok("$sales config set $open");

# --- The C library ----------------------------------------------------------

my $started = start();
my ($minor) = $n2->root_ok('getconf GNU_LIBC_VERSION') =~ /2\.(\d+)/;
replace_libc('s/glibc 2\.\K\d\d\0/99\0/');
soon($_, sub { ($_[0]{window}{held} // '') =~ /sort text/ },
    'another version of the C library holds the round back') for $sales, $hr;
is(start(), $started, '... before any server runs with it');
$n1->postgres_ok("$hr config unset maintenance_window");
replace_libc("s/glibc 2\\.\\K99\\0/$minor\\0/");
soon($sales, \&is_done, 'an update of the same version does not');
isnt(start(), $started, '... and the server runs with it');

done_testing();
