# 532: tests hosts whose outgoing connections come from a different address
# than the one they are reached at (a second interface, or a floating address),
# and host names that no longer resolve.
#
# Group: packages
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;

my $lan = Host::lan(reverse => 0);
my %second = (n1 => '10.77.0.51', n2 => '10.77.0.52');
my %host = map { $_ => $lan->host($_, main => 0,
    addresses => [$second{$_}]) } qw(n1 n2);
my ($n1, $n2) = @host{qw(n1 n2)};

# From now on, each host connects from its second address.
for my $name (sort keys %host) {
	$host{$name}->root_ok('set -e; net=$(ip -4 route show scope link |
	    grep ^10.77); ip route change ${net%% src *} src '
	    . $second{$name});
}

sub status_has
{
	my ($pattern, $what) = @_;

	$lan->barrier($n1);
	return ok($lan->wait_until(sub {
		($n1->postgres('failoverctl status'))[1] =~ $pattern;
	}, 60, $what), $what);
}

$n1->postgres_ok('failoverctl init --cluster sales --node n1 --advertise '
    . 'n1.example.org ' . $lan->timer_options);
my $key = $n1->postgres_ok('cat /var/lib/failoverd/secrets/ssh_key.pub');
$n2->postgres_ok(q{install -d -m 700 ~/.ssh && cat >> ~/.ssh/authorized_keys},
    stdin => 'restrict,port-forwarding,permitopen="127.0.0.1:1",command='
    . '"/usr/local/lib/failoverd/failover-provision --target" ' . $key);
$n2->root_ok('cat /etc/ssh/ssh_host_ed25519_key.pub') =~ /^(\S+ \S+)/;
$n1->write('/var/lib/failoverd/known_hosts', "n2.example.org $1\n");

my ($exit, $out, $err) = $n1->postgres('failoverctl clone-standby '
    . 'n2.example.org --name n2', timeout => 120);
is($exit, 0, 'a standby that comes from another address') or
    diag($out, $err, $n1->read('/var/lib/failoverd/pg_hba.conf'));
is($n1->sql('SELECT client_addr FROM pg_stat_replication'), $second{n2},
    'it does');
status_has(qr/^n2 .* streaming .* sync /m, 'it is synchronous');
($exit, $out, $err) = $n1->postgres('failoverctl --yes switchover n2');
is($exit, 0, 'the other way round') or diag($out, $err);
status_has(qr/^n1 .* streaming .* sync /m, 'it follows, too');

# On the primary's host, the names of the nodes no longer resolve.
$n2->root_ok('grep -v example.org /etc/hosts > /tmp/hosts;
    cat /tmp/hosts > /etc/hosts');
my $sender = $n2->sql('SELECT pid FROM pg_stat_replication');
is($n2->sql("SELECT pg_terminate_backend($sender)"), 't', 'n1 is disconnected');
ok($lan->wait_until(sub {
	$n2->sql("SELECT count(*) FROM pg_stat_replication WHERE pid <> $sender");
}, 60, 'a new connection'), '... and connects again');
status_has(qr/^n1 .* streaming .* sync /m,
    'who was let in before is let in again');
done_testing();
