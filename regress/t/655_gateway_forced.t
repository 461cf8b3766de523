# 655: a gateway reaches a distant node, and leaves the side that force-quorum has
# given up, although that side still accepts writes.
#
# Group: gateway
# Needs: root haproxy
# With: installed trixie-proxies sid-proxies

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use GatewayTest;
use SiteNetwork;

my $t = GatewayTest->new(nodes => 3)->up;
my $status = $t->wait_settled;
my $old = $t->node($status->{primary});
my ($far) = $t->standbys($status);
my @address = (qr/^\Q@{[$far->address]}\E$/, 'SELECT inet_server_addr()');

# The gateway is in the middle, and so has half of the round trip between sites.
bless $t->{network}, 'SiteNetwork';
$t->{network}{round_trip_us} = 300_000;
$t->{network}->add_site('far', $far->name);
$t->start_gateway('app', $t->gateway_file);
ok($t->gets(@address, 'port=5433'), 'readers reach a standby that is 150 ms away');

$t->start_waiting_client;
$far->cut(@{$t->{names}});
ok($t->wait_until(sub {
	return ($far->ctl('force-quorum', '--yes', '--cluster', $status->{cluster}))[0] == 0;
}, 60, 'force-quorum'), 'that standby is cut off and forced');
ok($t->gets(@address), 'writers go to it');
ok($t->wait_until(sub { $t->has_ended('waiting') }, 30, 'the end of the query'),
    '... and the sessions to the other side are closed');

$t->wait_until(sub { slurp($t->path('app/cluster.json')) =~ /"primary":"@{[$far->name]}"/ },
    30, 'the stored primary');
$far->kill9('host');
$t->stop_gateway('app');
ok($t->logs('app', qr/force-quorum has given that node up/, sub { $t->start_gateway('app') }),
    'a new gateway process says why it does not follow the other side');
like($t->query('SELECT 1', 'connect_timeout=3'), qr/timeout expired/, '... and sends nobody there');
ok(defined $old->psql('UPDATE visits SET n = 1', 120), '... although that side commits');

done_testing;
