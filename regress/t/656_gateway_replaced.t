# 656: under load, every node is replaced by one at another address, and the CA is
# rotated.  Nothing changes on the application's host, whose clients verify.  Then
# a gateway's file is stolen, and failover-security(7) is followed.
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
use Manual;

my $t = GatewayTest->new(nodes => 6, settings => { pause_wait => '5min' });
$t->{nodes} = 3;
$t->up->wait_settled;
$t->order(qw(config set server_certificates=on pool_roles=app --yes));
$t->put($t->scratch('ca.crt'), $t->order('server-ca'));
my $verify = 'sslmode=verify-full sslrootcert=' . $t->scratch('ca.crt');

sub reaches_new_nodes
{
	ok($t->gets(qr/^10\.77\.0\.[456]$/, 'SELECT inet_server_addr()', "$verify port=$_"),
	    "$_[0], port $_ leads to a new node, and verifies") for 5432 .. 5434, 6000;
	return;
}

$t->start_gateway('app', $t->gateway_file('--pool'));
$t->start_gateway('plain', $t->gateway_file, "listen = 6000;\n");
ok($t->leads_to('primary', "$verify port=$_"), "port $_ verifies") for 5432, 6000;
$t->start_busy_client($verify);

is($t->failures_in(sub {
	$t->run_ok(360, $t->sandbox_argv_on('n1', 'up', '--nodes', 6));
	$t->wait_healthy;
	$t->order(qw(switchover n4 --yes));
	for my $name (qw(n1 n2 n3)) {
		$t->wait_healthy;
		my ($exit, @said) = $t->node('n4')->ctl('remove', $name, '--yes');

		is($exit, 0, "$name is removed") or diag(@said);
		$t->node($name)->kill9('host');
		$t->node($name)->cut;
	}
}), 0, 'the replacement of all nodes fails no request');
is($t->failures_in(sub {
	$t->wait_settled;
	$t->order(qw(rotate ca));
	$t->wait_settled;
	$t->order(qw(switchover n5 --yes));
}), 0, 'nor does a new CA, or a switchover after that');
reaches_new_nodes('untouched');

$t->end('busy');
for my $name (qw(app plain)) {
	$t->stop_gateway($name);
	$t->start_gateway($name);
}
reaches_new_nodes('after a restart with the first file');

# --- After a gateway's file was stolen ------------------------------------------

my ($rotate, $revoke) = Manual::commands('failover-gateway.8', 'Secrets', 2);
my ($new_ca) = Manual::commands('failover-security.7', "After a gateway's file was stolen", 1);
my $stolen = $t->gateway_file('--pool');

$t->start_gateway('copy', $stolen, "listen = 7000;\n");
ok($t->leads_to('primary', "$verify port=7000"), 'a copy of the file works');
$t->stop_gateway('copy');
$t->start_busy_client($verify);
is($t->failures_in(sub {
	$t->order(@$rotate);
	$t->reload('app', $t->gateway_file('--pool'));
	$t->reload('plain', $t->gateway_file, "listen = 6000;\n");
	$t->lists('app plain') or die "a gateway has the old secret\n";
	$t->order(@$revoke);
}), 0, 'new secrets fail no request');
like($t->refusal('another', $stolen, "listen = 7000;\n"), qr/^3 .*secret/s,
    'the stolen file is refused');

$t->scram_sql(q{ALTER ROLE app PASSWORD 'new'});
ok($t->gets(qr/^1$/, 'SELECT 1', "$verify password=new"), 'a new password works');
$t->end('busy');
$t->start_busy_client("$verify password=new");
ok($t->commits_go_on, '... also for the application');

$t->order(@$new_ca, '--yes');
rename $t->scratch('ca.crt'), $t->scratch('old.crt') or die "ca.crt: $!\n";
$t->put($t->scratch('ca.crt'), $t->order('server-ca'));
for my $port (5432 .. 5434, 6000) {
	my $login = "$verify port=$port password=new";

	ok($t->gets(qr/^1$/, 'SELECT 1', $login), "port $port verifies with the new CA");
	ok($t->gets(qr/verify failed/, 'SELECT 1', $login =~ s/ca\.crt/old.crt/r),
	    '... and not with the old one');
	like($t->query('SELECT 1', "$verify port=$port"), qr/authentication failed/,
	    '... and refuses the old password');
}
ok($t->commits_go_on, 'the application goes on');
$t->end('busy');
my $commits = $t->visits;
cmp_ok($t->query('SELECT sum(n) FROM visits', 'password=new'), '>=', $commits, 'no commit is lost');

done_testing;
