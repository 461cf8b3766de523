# 673: gateways and agents of version 0.3.0 work with the present ones, in both
# directions and during an upgrade.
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

my $present = $ENV{FAILOVERD_BINDIR} // $ENV{FAILOVERD_BUILD};
my $t = GatewayTest->new(nodes => 3);
my ($bin, $released) = ($t->scratch('bin'), $t->scratch('released'));

sub install
{
	my ($from, $to) = @_;

	return Host::command('install', '-D', '-t', $to, grep { -f && -x } glob "$from/failover*");
}

sub start_with
{
	my ($programs, $name, @text) = @_;

	$t->configure($name, @text);
	return $t->spawn($name, map { s{.*(?=/failover-gateway$)}{$programs}r } $t->gateway_argv($name));
}

sub both_follow
{
	my ($what) = @_;

	$t->wait_healthy;
	$t->order(qw(switchover --yes));
	ok($t->leads_to('primary', "port=$_"), "$what, port $_ follows a switchover") for 5432, 6000;
	return;
}

install(Host::release('c20b0bff') . '/build', $_) for $bin, $released;
install($present, $t->scratch('present'));
local $ENV{FAILOVERD_BINDIR} = $bin;
$t->up->wait_settled;
$t->order(qw(config set pool_roles=app --yes));
my $file = $t->gateway_file('--pool');
start_with($t->scratch('present'), 'new', $file);
start_with($released, 'old', $file, "listen = 6000;\n");
both_follow('with released agents');

install($present, $bin);
for my $node ($t->nodes) {
	$t->run_ok(60, $t->failoverctl, '-c', $node->conf, 'agent-restart');
	both_follow('once ' . $node->name . ' is upgraded');
}
ok($t->wait_status(sub {
	return 'new ok, old unchecked' eq join ', ', sort map { "$_->{name} $_->{path}" } @{$_[0]{gateways}};
}, 30, 'both paths'), 'only the new gateway is listed as ok');
unlike($t->log_of($_), qr/has a problem|no longer a member/, "$_ has raised no alarm") for qw(new old);

$t->stop_gateway('old');
start_with($bin, 'old', $file, "listen = 6000;\n");
ok($t->leads_to('primary', 'port=6000'), 'a new gateway starts from what a released one has stored');
unlike($t->log_of('old'), qr/damaged/, '... and can read it');

done_testing;
