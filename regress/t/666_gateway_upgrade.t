# 666: a pool of version 0.3.0 that other hosts can reach keeps its sessions when the
# present gateway takes it over, and gets its second HAProxy at the next start.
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

my $t = GatewayTest->new(nodes => 1)->up;
my $program = $t->scratch('failover-gateway');

Host::command('install', Host::release('c20b0bff') . '/build/failover-gateway', $program);
$t->order(qw(config set pool_roles=app --yes));
$t->configure('app', $t->gateway_file('--pool'), qq{listen = "*:5432";\nallow = "10.77.0.0/24";\n});
$t->spawn('app', map { m{/failover-gateway$} ? $program : $_ } $t->gateway_argv('app'));
ok($t->leads_to('primary'), 'the released gateway works');
$t->start_waiting_client;

Host::command('install', $t->bin_dir . '/failover-gateway', $program);
ok($t->logs('app', qr/no limits for each host until/, sub { $t->signal('app', 'HUP') }),
    'the present one says what needs a restart');
ok($t->leads_to('primary', "port=$_"), "port $_ works") for 5432 .. 5434;
ok($t->wait_status(sub { ($_[0]{gateways}[0]{path} // '') eq 'ok' }, 60, 'the checks'),
    '... and status agrees');
ok(!$t->has_ended('waiting'), 'a pooled query has outlived the upgrade');

kill KILL => $t->proxies('app', 'pgbouncer');
ok($t->leads_to('primary'), 'a new PgBouncer works');
is(scalar $t->proxies('app', 'front'), 1, '... behind a second HAProxy');

done_testing;
