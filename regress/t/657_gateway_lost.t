# 657: a gateway that is killed or cut off holds no switchover up, and status names
# gateways that are gone or cannot serve.  A wait for pause_wait would time out.
#
# Group: gateway
# Needs: root haproxy pgbouncer
# With: installed trixie-proxies sid-proxies

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use GatewayTest;

my $t = GatewayTest->new(nodes => 4, settings => { pause_wait => '5min' });
$t->{nodes} = 3;
$t->up->wait_settled;
$t->order(qw(config set pool_roles=app --yes));
my $network = $t->{network};
my $file = $t->gateway_file('--pool');

# The host n4 has no node, only the gateway that fails.
sub start_far { return $t->spawn('far', $network->enter('n4'), $t->gateway_argv('far')) }
sub far_serves { return $t->leads_to('primary', '', 'n4') && $t->lists('app far') }
sub has_problem { return grep { $_->{problem} } @{$_[0]{gateways}} }

# An open transaction keeps the far gateway from finishing its pause.
sub fails_in_pause
{
	my ($what, $fault) = @_;

	$t->spawn('slow', $network->enter('n4'), 'psql', '-Xd', $t->conninfo, '-c',
	    'SELECT pg_sleep(3600)');
	$t->gets(qr/^1$/, q{SELECT count(*) FROM pg_stat_activity WHERE wait_event = 'PgSleep'});
	my $before = $t->wait_settled;

	is($t->failures_in(sub {
		$t->logs('far', qr/PAUSE/, sub { $t->order(qw(switchover --yes --no-wait)) });
		$fault->();
		ok($t->wait_moved($before), "a switchover goes on without a gateway that is $what");
	}), 0, '... and no request fails on the other gateway');
	like($t->wait_finding('gateway_lost')->{text}, qr/: far:5432\.$/, '... and status names it');
	$t->end('slow');
	return;
}

$t->start_gateway('app', $file);
$t->start_gateway('stopped', $file, "listen = 6000;\n");
$t->leads_to('primary', "port=$_") for 5432, 6000;
$t->lists('app stopped');
$t->stop_gateway('stopped');
$t->configure('far', $file);
start_far();
ok(far_serves(), 'two gateways serve');
$t->start_busy_client;

fails_in_pause('killed', sub { $t->end('far') });
start_far();
ok(far_serves(), 'its next start ends the pause');
ok($t->wait_no_finding('gateway_lost'), '... and the warning');
fails_in_pause('cut off', sub { $network->cut('n4') });
$network->heal('n4');
ok(far_serves(), 'it serves again when the network is back');
ok($t->wait_status(sub { !has_problem(@_) }, 60, 'no problem'), '... and reports no problem');

my $primary = $t->wait_settled->{primary};
$t->order('set', $primary, 'no_failover=on', '--yes');
$network->cut('n4', $primary);
my $status = $t->wait_status(\&has_problem, 60, 'a problem');
ok($t->warns('gateways', qr/cannot write through gateway far .*agent of $primary/),
    'status names a gateway that cannot reach a primary with no_failover');
is($status->{health}, 'degraded', '... and is degraded from the first');
$network->heal('n4');
ok($t->wait_healthy, '... until the gateway serves again');

done_testing;
