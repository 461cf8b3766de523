# 652: whom a gateway follows and whom it admits: secrets and their rotation, other
# clusters, and clients on other hosts.
#
# Group: gateway
# Needs: root haproxy
# With: installed trixie-proxies sid-proxies

use strict;
use warnings;

use File::Temp;
use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use GatewayTest;

my $given = 'a-secret-that-the-user-has-chosen';
my $t = GatewayTest->new(nodes => 3);
$t->{nodes} = 1;
$t->{conf}{gateway_secret_file} = $t->scratch('secret');
$t->put($t->scratch('secret'), "$given\r\n");
chown +(getpwnam $t->{user})[2, 3], $t->scratch('secret');
chmod 0600, $t->scratch('secret');
$t->up;
my $n1 = $t->node('n1');
my $own = sprintf qq{cluster = "%s";\npeers = "%s:%d";\nsecret = "$given";\n},
    $t->agreed->{cluster}, $n1->address, $n1->agent_port;

# --- Secrets and clusters ---------------------------------------------------

$t->start_gateway('own', $own);
ok($t->leads_to('primary'), 'three keys and a secret given beforehand need no command');
my $file = $t->gateway_file;
like($t->refusal('second', $file), qr/^78 .*port 5432 of 127.0.0.1: Address already in use/s, 'a port in use');
like($t->refusal('own', $own), qr/^78 .*another gateway is using/s, 'a state directory in use');
$t->wait_until(sub { -e $t->path('own/cluster.json') }, 30, 'the stored cluster');
$t->stop_gateway('own');
like($t->refusal('bad', $file =~ s/secret = "/secret = "0/r), qr/^3 .*the secret is wrong/s, 'a wrong secret');
like($t->refusal('bad', $file =~ s/cluster = "/cluster = "x/r), qr/^3 .*belongs to cluster/s, 'another name');
like($t->refusal('bad', $file =~ s/key = "\K\w{8}/00000000/r), qr/^3 .*another cluster than cluster_key/s,
    'an agent that has the secret but not the key');
is(scalar $t->proxies('bad'), 0, '... and no proxy is left');
$t->run({ user => 1 }, 'mkdir', $t->path('used'));
$t->put($t->path('used/haproxy.cfg'), 'mine');
like($t->refusal('used', $file), qr/^78 .*would overwrite/s, "a directory with the user's files");
is(slurp($t->path('used/haproxy.cfg')), 'mine', '... which stay');
my $memory = $t->path('own/cluster.json');
$t->put($memory, slurp($memory) =~ s/"keys":\{"\K\w{8}/00000000/r);
like($t->refusal('own', $own), qr/^4 .*another cluster than this gateway has followed.*\Q$memory/s,
    'another cluster than at the first contact');
unlink $memory;
$t->start_gateway('own', $own, "listen = 7000;\n");
ok($t->leads_to('primary', 'port=7000'), '... is accepted as the message says');

$t->start_gateway('app', $file);
$t->start_gateway('forgotten', $file, "listen = 6000;\n");
$t->leads_to('primary', "port=$_") for 5432, 6000;
$t->start_busy_client;
is($t->failures_in(sub {
	$t->order('gateway', 'rotate');
	is(($t->ctl('gateway', 'revoke'))[0], 3, 'revoke waits for the gateways to call again');
	ok($t->lists('app(old) forgotten(old) own'), 'after a rotation, the old secret still works');
	$t->reload('app', $file = $t->gateway_file);
	like(join(' ', $t->ctl('gateway', 'revoke')), qr/^3 .*forgotten at .* still uses the old/s,
	    '... and is not revoked while it is used');
	ok($t->logs('forgotten', qr/was revoked/, sub { $t->order('gateway', 'revoke', '--force') }),
	    '... except by force');
	ok($t->lists('app own'), '... which leaves the other gateways');
}), 0, '... and fails no request');
$t->stop_gateway($_) for qw(forgotten own);

$t->order('support-bundle', '--output', $t->path('bundle.tar'));
my $bundle = ($t->run({}, 'tar', '-xOf', $t->path('bundle.tar')))[1];
my ($secret) = $file =~ /secret = "(\w+)"/;
like($bundle, qr/secrets of gateways were revoked/, 'a support bundle has the event');
ok($bundle !~ /$secret|$given/, '... and no secret');

# --- Clients on other hosts -------------------------------------------------

my @from = ('host=10.77.0.254 port=6000 connect_timeout=2', 'n2');
$t->start_gateway('shared', $file, qq{listen = "*:6000";\nallow = "10.77.0.2";\n});
ok($t->leads_to('primary', @from), 'a client on an allowed host gets in');
like($t->query('SELECT 1', "host=10.77.0.254 port=$_", 'n3'), qr/^psql: error/,
    "a client on another host is kept from port $_") for 6000, 6001;
my $hba = $n1->data_dir . '/pg_hba.conf';
my $rules = slurp($hba);
$t->put($hba, $rules, "host all all 10.77.0.254/32 trust\n");
$t->order('reload');
ok($t->warns('gateways', qr/without a password: host all all 10.77.0.254/), 'status names a trusting rule');
like($t->query('SELECT 1', @from), qr/timeout expired/, '... and nobody gets in through that gateway');
$t->put($hba, $rules);
$t->order('reload');
ok($t->leads_to('primary', @from), '... until the rule is gone');
$t->stop_gateway('shared');

# --- A file that others can read ---------------------------------------------

my $open = File::Temp->new(DIR => '/tmp');
$t->configure('open', $file, "listen = 6100;\n");
$t->put("$open", slurp($t->path('open.conf')));
chown +(getpwnam $t->{user})[2, 3], "$open";
chmod 0644, "$open";
$t->spawn('open', map { s/.*open[.]conf\z/$open/r } $t->gateway_argv('open'));
ok($t->warns('gateways', qr/can read the secret of gateway open/), 'status names a readable secret');
isnt(($t->ctl('check'))[0], 0, '... check fails');
like($t->log_of('open'), qr/\Q$open\E" has mode 0644/, "... and the gateway's log has the file");
chmod 0600, "$open";
ok($t->wait_until(sub { ($t->ctl('check'))[0] == 0 }, 60, 'a check'), 'chmod ends that');
$t->stop_gateway('open');

# --- A busy host ------------------------------------------------------------

# This HAProxy takes longer to start than the gateway waits for the agents.
$t->run({ user => 1 }, 'mkdir', $t->path('bin'));
$t->put($t->path('bin/haproxy'), qq{#!/bin/sh\n/bin/sleep 4\nexec /usr/sbin/haproxy "\$@"\n});
chmod 0755, $t->path('bin/haproxy');
local $ENV{PATH} = $t->path('bin') . ":$ENV{PATH}";
like($t->refusal('slow', $file =~ s/secret = "/secret = "0/r, "listen = 7000;\n"),
    qr/^3 .*the secret is wrong/s, 'a slow start of HAProxy does not hide a wrong secret');

done_testing;
