# 673: gateways and agents of version 0.4.0 work with the present ones, in both
# directions and during an upgrade.  What a gateway of any release has stored is read.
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

install(Host::release('3732519d') . '/build', $_) for $bin, $released;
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
	return 'new ok, old ok' eq join ', ', sort map { "$_->{name} $_->{path}" } @{$_[0]{gateways}};
}, 30, 'both paths'), 'both gateways are listed as ok');
unlike($t->log_of($_), qr/has a problem|no longer a member/, "$_ has raised no alarm") for qw(new old);

for my $commit (qw(3732519d c20b0bff)) {
	my $name = "of-$commit";

	$t->stop_gateway($commit eq '3732519d' ? 'old' : 'of-3732519d');
	install(Host::release($commit) . '/build', $released);
	start_with($released, $name, $file, "listen = 6000;\n");
	$t->leads_to('primary', 'port=6000') or die "the gateway of $commit does not work\n";
	$t->stop_gateway($name);
	start_with($bin, $name, $file, "listen = 6000;\n");
	ok($t->leads_to('primary', 'port=6000'), "a new gateway starts from what $commit has stored");
	unlike($t->log_of($name), qr/damaged/, '... and can read it');
}

done_testing;
