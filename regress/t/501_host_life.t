# 501: what an administrator does to hosts while a client writes: the programs are
# upgraded from the first release, agent by agent, with both versions side by side
# for a while; agents are restarted; hosts are rebooted, that of the primary as
# well.  No acknowledged row is lost or there twice, the state that the old agents
# wrote opens, and an upgrade touches no PostgreSQL and refuses no write.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;

# --- A cluster of the first release ---------------------------------------------

my $old = Host::first_release();
my $lan = Host::lan(main => 0, installed => 0, sees => [$old]);
my @hosts = my ($n1, $n2, $n3) = $lan->hosts(qw(n1 n2 n3));
for my $host (@hosts) {
	$host->root_ok("make -sC $old/build install && systemctl enable --now \\
	    failoverd.path && systemctl enable failoverd");
}
# It listened to the outside only where it was told to.
$lan->cluster(@hosts, { more => "--conf postgresql.listen_addresses='*'" });

# --- A client, on a host that stays ---------------------------------------------

$n1->sql(q{CREATE TABLE ledger (n int); CREATE ROLE app LOGIN PASSWORD 'app';
    GRANT INSERT ON ledger TO app});
for my $host (@hosts) {
	$host->postgres_ok('echo "host all app samenet scram-sha-256" >> \
	    /var/lib/postgresql/15/main/pg_hba.conf; failoverctl reload');
}
my ($uri) = $n1->postgres_ok('failoverctl uri') =~ m{^postgresql://(.*)$}m;
$n3->write('/tmp/client', <<'END');
n=0
while [ ! -e /tmp/enough ]; do
	n=$((n + 1))
	timeout 10 psql -Xqc "INSERT INTO ledger VALUES ($n)" "$1" &&
	    echo $n >>/tmp/acknowledged
	sleep 0.05
done
END
$n3->root_ok("systemd-run --unit=client --uid=postgres sh /tmp/client \\
    'postgresql://app:app\@$uri&connect_timeout=2'");

sub acknowledged { return ($n3->root('cat /tmp/acknowledged'))[1] }

# The client gets on, and all is well.
sub
goes_on
{
	my ($what) = @_;
	my $before = acknowledged() =~ tr/\n//;

	ok($lan->healthy($n3) && $lan->wait_until(sub {
		return acknowledged() =~ tr/\n// > $before + 5;
	}, 60, 'commits'), $what);
}
goes_on('a cluster of the first release');

# --- The upgrade ----------------------------------------------------------------

my $main = 'systemctl show -P MainPID failoverd';
my %before = map { $_->name => $_->root_ok($main) . $_->sql(
    'SELECT pg_postmaster_start_time()') } @hosts;
my $last_before = (split /\n/, acknowledged())[-1];
for my $host (@hosts) {
	my $name = $host->name;

	$host->root_ok("make -sC $ENV{FAILOVERD_BUILD} install &&
	    systemctl daemon-reload");
	$host->postgres_ok('failoverctl agent-restart');
	my $pid = $host->root_ok($main) + 0;
	unlike($host->root_ok("readlink /proc/$pid/exe"), qr/deleted/,
	    "$name runs the new program");
	goes_on("$name is upgraded");
	is($host->root_ok($main) . $host->sql(
	    'SELECT pg_postmaster_start_time()'), $before{$name},
	    '... in place, and its PostgreSQL noticed nothing');
}
my @since = grep { $_ > $last_before } split /\n/, acknowledged();
is_deeply(\@since, [ $last_before + 1 .. $since[-1] ],
    'no write was refused during the upgrade');

# --- Restarts and reboots -------------------------------------------------------

$n2->root_ok('systemctl restart failoverd');
goes_on('the agent of a standby was restarted');
$n1->root_ok('systemctl restart failoverd');
goes_on('that of the primary');
my $primary = $lan->healthy($n3)->{primary};
isnt($primary, 'n1', '... after a switchover');
$n1->reboot;
goes_on("the host of a standby was rebooted");
$n3->postgres_ok('failoverctl switchover n2 --yes') if $primary ne 'n2';
$lan->healthy($n3);
$n2->reboot;
goes_on('the host of the primary was rebooted');
isnt($lan->healthy($n3)->{primary}, 'n2', '... after a switchover');

# --- The ledger -----------------------------------------------------------------

$n3->root_ok('touch /tmp/enough');
my ($on) = grep { $_->name eq $lan->healthy($n3)->{primary} } @hosts;
my %there;
$there{$_}++ for split /\n/, $on->sql('SELECT n FROM ledger');
is_deeply([ grep { !$there{$_} } split /\n/, acknowledged() ], [], 'no acknowledged row is lost');
is_deeply([ grep { $there{$_} > 1 } keys %there ], [], '... or there twice');

done_testing;
