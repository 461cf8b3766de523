# 672: the holder of the plain secret can keep out neither the gateways of other hosts
# nor pooling ones, and cannot break status.  Status takes no gateway's word that all
# is well.
#
# Group: gateway
# Needs: root haproxy pgbouncer
# With: installed trixie-proxies sid-proxies

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use JSON::PP qw(encode_json);
use Test::More;

use GatewayTest;

my $t = GatewayTest->new(nodes => 3);
$t->{nodes} = 2;
$t->up;
$t->order(qw(config set pool_roles=app --yes));
my $status = $t->wait_healthy;
my $agent = $t->node($status->{coordinator});
my ($other) = grep { $_ ne $agent->name } qw(n1 n2);
my $file = $t->gateway_file;
my ($secret) = $file =~ /secret = "(\w+)"/;

# Returns how many of so many calls from a host are admitted.
sub crowd
{
	my ($name, $host, $count, %report) = @_;
	my $admitted;

	$t->spawn($name, $t->{network}->enter($host),
	    ($ENV{FAILOVERD_BUILD} // '.') . '/obj/regress/t/gateway_crowd', $agent->address,
	    $agent->agent_port, 2, $secret, $count, encode_json({ name => $name, problem => '',
	    warner => '', (map { $_ => '0' } qw(pool_size pausing_step paused_step pool_mark)), %report }));
	$t->wait_until(sub { ($admitted) = ($t->log_of($name) // '') =~ /^(\d+) admitted/m }, 60, "the crowd $name");
	return $admitted;
}

sub has_path
{
	my ($name, $path) = @_;

	return $t->wait_status(sub {
		return grep { $_->{name} eq $name && $_->{path} eq $path } @{$_[0]{gateways}};
	}, 60, "$name to be $path");
}

# --- What a gateway claims ----------------------------------------------------

crowd('released', 'sw', 1);
crowd('astray', 'sw', 1, checks_ports => \1, reached_epoch => $status->{epoch}, reached_id => 99);
ok(has_path('astray', 'waiting'), 'a gateway that has reached another machine is not ok');
ok(has_path('astray', 'failing'), '... and fails in the end');
ok($t->warns('gateways', qr/gateway astray .*do not lead to primary $status->{primary}/), '... with a finding');
like($t->order(qw(gateway list)), qr/^released .*: unchecked$/m, 'one that checks nothing is listed as such');
$t->end($_) for qw(released astray);
$t->lists('');

# --- Places -------------------------------------------------------------------

is(crowd('x' x 63, 'sw', 510, problem => '"' x 255), 500, 'one address gets 500 places');
$status = $t->status;
is(@{$status->{gateways}} + $status->{gateways_left_out}, 500, 'status counts them, however much they say');
like(($t->node($other)->ctl('status'))[1], qr/and 496 more/, '... also on another node');
is(crowd('far', 'n3', 5), 5, 'another address still gets places');
ok($t->logs('app', qr/connected to @{[$agent->name]}/,
    sub { $t->start_gateway('app', $t->gateway_file('--pool')) }),
    'so does a pooling gateway at the first address');
ok($t->logs('plain', qr/serves as many gateways with this secret and address/,
    sub { $t->start_gateway('plain', $file, "listen = 6000;\n") }), 'a plain one there is told why not');
unlike($t->log_of('x' x 63), qr/has ended/, 'nobody has lost a place');

done_testing;
