# 813: five nodes of version 0.4.0 with a pooling gateway are upgraded one by one
# while a client writes.  They get the new defaults for durability and
# sync_standbys, and no request fails.  A released agent passes a given value on.
#
# Group: releases
# Needs: root history haproxy pgbouncer

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use GatewayTest;
use Host;

my $released = Host::release('3732519d') . '/build';
my $present = $ENV{FAILOVERD_BINDIR} // $ENV{FAILOVERD_BUILD};
my $t = GatewayTest->new(nodes => 5, settings => { pause_wait => '5min' });
local $ENV{FAILOVERD_BINDIR} = $t->scratch('bin');

sub install
{
	my ($from) = @_;

	return Host::command('install', '-D', '-t', $t->scratch('bin'),
	    grep { -f && -x } glob "$from/failover*");
}

sub restart_agent
{
	my ($node) = @_;

	return is($t->failures_in(sub {
		$t->run_ok(60, $t->failoverctl, '-c', $node->conf, 'agent-restart');
		$t->wait_settled;
	}), 0, 'no request fails in a restart of the agent of ' . $node->name);
}

sub comes_to
{
	my ($durability, $standbys, $name) = @_;

	return ok($t->wait_status(sub {
		return $_[0]{durability} eq $durability && $_[0]{sync_needed} == $standbys;
	}, 60, "$durability and $standbys"), $name);
}

install($released);
$t->up->wait_settled;
chown +(getpwnam $t->{user})[2, 3], $t->{scratch};
$t->order(qw(config set pool_roles=app --yes));
$t->start_gateway('app', $t->gateway_file('--pool'));
$t->leads_to('primary') or die "the released gateway does not work\n";
comes_to('preferred', 1, 'the release prefers one standby');
$t->start_busy_client;

install($present);
restart_agent($_) for $t->nodes;
comes_to('required', 2, 'the upgraded cluster requires two');

$t->order(qw(config set durability=preferred sync_standbys=1 --yes));
comes_to('preferred', 1, 'the step of NEWS keeps the old way');
install($released);
restart_agent($_) for $t->nodes;
install($present);
restart_agent($_) for $t->nodes;
comes_to('preferred', 1, '... also through a return to the release');

done_testing;
