# 658: a pool's logins to the server neither stall after a new password, nor turn
# requests away after a crash.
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

my $t = GatewayTest->new(nodes => 3)->up;
$t->wait_settled;
$t->start_gateway('app', $t->gateway_file('--pool'));
ok($t->warns('pool_roles', qr/is empty/), 'a pool has no role to serve');
is($t->agreed->{health}, 'degraded', '... so the cluster is not healthy');
# A pool reconnects after its first role, and must have a connection again below.
$t->logs('app', qr/RECONNECT/, sub { $t->order(qw(config set pool_roles=app --yes)) })
    or die "the pool has not taken the role\n";
$t->leads_to('primary');
$t->start_busy_client;

cmp_ok($t->failures_in(sub {
	$t->logs('app', qr/RELOAD/, sub { $t->query(q{ALTER ROLE app PASSWORD 'app'}, 'port=5434') });
	$t->wait_settled;
	$t->order(qw(switchover --yes));
}), '<=', 2, 'the only client goes on after its password was set again');
$t->end('busy');

$t->start_waiting_client;
$t->wait_settled;
$t->order(qw(switchover --yes));
ok($t->wait_until(sub { $t->has_ended('waiting') }, 30, 'the end of the query'),
    'a switchover aborts a transaction that outlasts pause_wait');
$t->leads_to('primary');

# The pool begins a login before the gateway hears of the crash.
my $before = $t->wait_settled;
my $old = $t->node($before->{primary});
my $console = 'dbname=pgbouncer user=pgbouncer port=5432 host=' . $t->path('app');
sub show { return ($t->run({ user => 1 }, 'psql', '-XAtxd', $console, '-c', "SHOW $_[0]"))[1] }
sub soon { my ($what, $like) = @_; return $t->wait_until(sub { show($what) =~ $like }, 30, $like) }

ok(soon('CONFIG', qr/query_wait_timeout\nvalue\|\d{3}/), 'requests may wait long again');
$t->{network}->cut_ports('sw', $old->pg_port);
$t->run({ user => 1 }, 'psql', '-Xd', $console, '-c', 'PAUSE', '-c', 'RESUME');
$t->spawn('held', 'psql', '-XAtd', $t->conninfo, '-c', 'SELECT 1');
soon('SERVERS', qr/^state\|new$/m);
my ($port) = show('SERVERS') =~ /^local_port\|(\d+)$/m;
$old->kill9('postmaster');
$t->wait_moved($before);
$t->wait_until(sub { $t->has_ended('held') }, 30, 'the request');
is($t->log_of('held'), "1\n", 'a request waits through a crash');
like(show('SERVERS'), qr/^local_port\|$port$/m, '... and no pause has aborted the login of its pool');

done_testing;
