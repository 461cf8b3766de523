# 668: a running pool of version 0.4.0 gets the reset when the present gateway takes
# it over.  No request fails, and what clients had left behind is gone.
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

Host::command('install', Host::release('3732519d') . '/build/failover-gateway', $program);
$t->order(qw(config set pool_roles=app --yes));
$t->configure('app', $t->gateway_file('--pool'), "pool_size = 1;\n");
$t->spawn('app', map { m{/failover-gateway$} ? $program : $_ } $t->gateway_argv('app'));
$t->leads_to('primary');
$t->start_busy_client;
ok($t->wait_until(sub { $t->query(q{SET work_mem = '1MB'}); $t->query('SHOW work_mem') eq '1MB' },
    30, 'the setting'), 'in the released pool, a setting reaches the next client');

Host::command('install', $t->bin_dir . '/failover-gateway', $program);
is($t->failures_in(sub { $t->logs('app', qr/RECONNECT/, sub { $t->signal('app', 'HUP') }) }), 0,
    'no request fails in the upgrade');
is($t->query('SHOW work_mem'), '4MB', 'that setting is gone');
$t->query(q{SET work_mem = '1MB'});
is($t->query('SHOW work_mem'), '4MB', '... and a new one does not stay');

done_testing;
