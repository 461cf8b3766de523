# 544: listen_addresses keeps PostgreSQL off a host's public address, whether the
# advertised one comes late at a boot or is forwarded to the host.  Either way the node
# rejoins by itself.
#
# Group: operations
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ConfigTest qw(spew);
use FailoverdTest qw(slurp);
use FaultTest;

my $t = FaultTest->new(nodes => 3)->up;
my $net = $t->{network};
my $n2 = $t->node('n2');
my ($private, $public, $inner) = ($n2->address, '10.77.0.202', '10.77.0.102');

sub on { return Network::command($net->enter(shift), @_) }
sub address { return on('n2', qw(ip address), $_[0], "$_[1]/$_[2]", qw(dev eth0)) }

sub listeners
{
	my $said = ($t->run({}, $net->enter('n2'), qw(ss -Hltn sport =), $n2->pg_port))[1];

	return join ' ', sort grep { !/^(?:127\.|\[::1)/ } $said =~ /(\S+):\d+\s/g;
}

# The sandbox could not start sshd without the address, so that stays.
sub power_off
{
	$n2->kill9('agent');
	kill KILL => $n2->pids('guard'), $n2->postgres_pids;
	return $t->wait_until(sub { !$n2->pids('agent') && !$n2->is_running }, 30, 'the end of n2');
}

sub set_list
{
	my $path = $n2->data_dir . '/postgresql.conf';

	return spew($path, "listen_addresses = '$_[0]'\n" . slurp($path) =~ s/^listen_addresses.*\n//mgr);
}

sub rejoins
{
	my ($wanted, $what) = @_;

	ok($t->wait_healthy, "$what: the node rejoins");
	is(listeners(), $wanted, "... and listens on $wanted");
	return unlike($t->ctl_text('check'), qr/cannot be reached/, '... where the others reach it');
}

$t->wait_settled;
address('add', $public, 32);
spew($n2->conf, slurp($n2->conf) =~ s/^(listen|http) = "\Q$private\E/$1 = "0.0.0.0/mgr);

for my $case ([ "localhost,$private", $private ], [ 'localhost', $private ],
    [ "$public,$private", "$private $public" ]) {
	my ($list, $wanted) = @$case;

	set_list($list);
	is(($t->ctl(qw(restart n2 --yes)))[0], 0, "listen_addresses = '$list'");
	power_off();
	address('delete', $private, 24);
	$n2->start;
	ok($t->wait_until(sub { join('', $n2->ctl('status')) =~ s/\s+/ /gr =~
	    /waiting for this host to get its address \Q$private\E;/ }, 60, 'the reason'),
	    '... without the address, status says what PostgreSQL waits for');
	is(listeners(), '', '... and it does not listen');
	address('add', $private, 24);
	rejoins($wanted, 'with the address');
}

set_list($private);
is(($t->ctl(qw(restart n2 --yes)))[0], 0, 'a list that works');
$t->wait_until(sub { $t->ctl('check'); slurp($n2->state_dir . '/kept.conf') =~ /^listen_addresses = '\Q$private\E'/m },
    60, 'the last working configuration');
power_off();
set_list("$private\n#");
$n2->start;
$t->wait_until(sub { listeners() ne '' }, 60, 'the start');
is(listeners(), $private, '... stays in force if an error in the file hides it');
set_list($private);

$t->sql('n1', "ALTER SYSTEM SET listen_addresses = 'localhost'");
is(($t->ctl(qw(restart n1 --yes)))[0], 0, 'the primary has a list from ALTER SYSTEM');
like(slurp($t->node('n1')->data_dir . '/postgresql.auto.conf'), qr/^listen_addresses = 'localhost'$/m,
    '... which stays where a clone gets it');
is($t->sql('n1', 'SHOW listen_addresses'), 'localhost,' . $t->node('n1')->address, '... and is completed');
$t->wait_healthy;

# The host has another node's list, and never the address that it advertises.
power_off();
set_list('localhost,' . $t->node('n1')->address);
address('delete', $private, 24);
address('add', $inner, 24);
on('n2', 'nft', 'table ip forward { chain in { type nat hook prerouting priority -100; '
    . "ip daddr $private dnat to $inner; }; chain out { type nat hook output priority -100; "
    . "ip daddr $private dnat to $inner; }; }");
on($_, qw(ip route add), $private, 'via', $inner) for qw(n1 n3 sw);
$n2->start;
rejoins($inner, 'with a forwarded address');

done_testing;
