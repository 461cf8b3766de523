# 600: clients that know only the virtual IP find the primary after every kind
# of failover, and restarting the agent or failover-ip interrupts no client.
#
# Group: operations
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use List::Util qw(max);
use Test::More;

use VirtualIpTest;

my $ip = Network::NET . '.100';
my $t = VirtualIpTest->new(nodes => 3, same_port => [qw(n2 n3)])->up;

# The client "all" knows every node; its pauses are printed for comparison.
sub fails_over
{
	my ($what, $keys, $fault, $repair) = @_;

	subtest $what => sub {
		my $before = $t->wait_settled;
		my $old = $t->node($before->{primary});

		$t->busy_client('one', "host=$ip $keys");
		$t->busy_client('all', 'target_session_attrs=read-write '
		    . 'tcp_user_timeout=1000 keepalives_idle=1 host='
		    . join ',', map { $_->address } $t->nodes);
		ok($t->commits_more('one'), 'a client commits at the address');
		$t->waiting_client("host=$ip $keys");
		$fault->($old);
		ok($t->wait_moved($before), 'another node is the primary');
		ok($t->commits_more('one'), 'the busy client commits again');
		ok($t->wait_log('waiting', qr/connection to server was lost/),
		    'the waiting client learns that its session is over');
		ok($t->wait_on_primary($ip), 'only the primary has the address');
		note(sprintf '%s: longest pause %.2f s', $_,
		    max(0, map { $_->[1] } $t->commits($_)) / 1e6) for qw(one all);
		$t->end(qw(one all waiting));
		$repair->($old) if $repair;
	};
}

$t->serve($ip, qw(n1 n2 n3));
ok($t->wait_on_primary($ip), 'the primary takes the address');

fails_over('a switchover', '', sub {
	is(($t->ctl('switchover', '--yes'))[0], 0, 'it is ordered');
});
fails_over('the postmaster is killed', '', sub { $_[0]->kill9('postmaster') });

# If the virtual IP moves before the old connection is closed, the client
# notices only when it sends a packet, so it needs keepalives.
my $keepalive = 'keepalives_idle=1 keepalives_interval=1';
fails_over('the primary is cut off from the agents', $keepalive,
    sub { $_[0]->cut_port('agent_port') }, sub { $_[0]->heal });

# No process of failoverd is left on the lost host, so the kernel has to remove
# the address.
fails_over('the host is lost, and failover-ip with the agent', $keepalive, sub {
	$t->end($_[0]->name);
	$t->{network}->on_switch('link', 'set', $_[0]->name, 'nomaster');
	$_[0]->kill9('host');
}, sub {
	$t->{network}->on_switch('link', 'set', $_[0]->name, 'master', 'hub');
	$_[0]->start;
	$t->serve($ip, $_[0]->name);
});

subtest 'the agent and failover-ip are killed and started' => sub {
	my $name = $t->wait_settled->{primary};
	my $lifetime = sub { ($t->ip($name, qw(address show to), $ip) =~
	    /valid_lft (\d+)sec/)[0] // 0 };
	my ($lease_s) = $t->{settings}{lease} =~ /^(\d+)s$/ or die "no seconds\n";
	my $left_s = $lifetime->();

	ok($left_s > 0 && $left_s <= $lease_s, 'the lifetime ends with the lease')
	    or diag("$left_s s are left");
	is(($t->ctl(qw(config set lease=60s --yes)))[0], 0, 'a longer lease');
	ok($t->wait_until(sub { $lifetime->() > 50 }, 20, 'a longer lifetime'),
	    '... gives a longer lifetime');
	$t->busy_client('one', "host=$ip");
	ok($t->commits_more('one'), 'a client commits');
	$t->kill9($name, 'agent');
	ok($t->wait_log($name, qr/waiting: .*agent/), 'the agent is missed');
	$t->end($name);
	is($t->holders($ip), $name, 'the address stays');
	$t->start($name);
	$t->serve($ip, $name);
	ok($t->wait_on_primary($ip), 'both are back');
	ok($t->commits_more('one'), 'the client goes on');
	is_deeply([ grep { $_->[2] || $_->[3] } $t->commits('one') ], [],
	    '... and has seen no error');
};

done_testing;
