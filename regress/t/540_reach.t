# 540: a firewall blocks the PostgreSQL port of the preferred standby. The
# standby is otherwise healthy: it streams, and its agent reports. It must not
# be promoted while clients can reach another standby.
#
# Group: operations
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FaultTest;

my $t = FaultTest->new(nodes => 3)->up;
my $net = $t->{network};
my $n2 = $t->node('n2');

$t->wait_settled;
is($t->primary, 'n1', 'n1 leads');
is(($t->node('n1')->ctl('set', 'n2', 'priority=10'))[0], 0,
    'n2 is to be the next');

# Checks that "explain" names the given node as the next primary, chosen by the
# given rule.
sub
next_is
{
	my ($node, $rule, $why) = @_;

	ok($t->wait_until(sub {
		my $said = $t->explained('n1') =~ s/\s+/ /gr;
		return $said =~ /candidate 1: $node .*? by rule $rule\b/ &&
		    $said =~ /-> $node would take over/;
	}, 60, "$node to be the next"), "$why: $node would be promoted") or
	    diag($t->explained('n1'));
}

# Enable TLS, as a package does. PostgreSQL then logs every client that
# requests TLS and disconnects, which the agents' probes must avoid.
my $tls = $t->node('n3')->dir . '/server';
$t->run_ok(30, 'openssl', qw(req -x509 -newkey rsa:2048 -nodes -subj /CN=n3),
    '-keyout', "$tls.key", '-out', "$tls.crt");
chmod 0600, "$tls.key";
chown +(getpwnam $t->{user})[2, 3], "$tls.key", "$tls.crt" if $> == 0;
$t->psql('n3', $_) // diag($t->{psql_error}) for
    "ALTER SYSTEM SET ssl_cert_file = '$tls.crt'",
    "ALTER SYSTEM SET ssl_key_file = '$tls.key'",
    'ALTER SYSTEM SET ssl = on', 'SELECT pg_reload_conf()';
ok($t->wait_until(sub { ($t->psql('n3', 'SHOW ssl') // '') eq 'on' }, 30,
    'TLS'), 'n3 offers TLS');

# The priority decides only between equal positions, so no client writes yet.
next_is('n2', 8, 'all is well');
my $ledger = $t->ledger;
$net->rules('n2', [ 'tcp dport ' . $n2->pg_port . ' drop' ], []);
next_is('n3', 2, 'no client gets to n2');
my $said = $t->explained('n1') =~ s/\s+/ /gr;
like($said, qr/above the next by rule 2: clients can reach it/,
    'explain says by which rule');
my $address = $n2->address . ':' . $n2->pg_port;
like($said, qr/its PostgreSQL at \Q$address\E is unreachable from n/,
    '... and what was seen');
ok($t->wait_sync('n3'), 'commits wait for the other one alone');

my ($exit, $out, $err) = $t->node('n1')->ctl('--yes', 'switchover', 'n2');
is($exit, 3, 'a switchover to it is refused');
like("$out$err" =~ s/\s+/ /gr, qr/clients cannot reach n2: its PostgreSQL at/,
    '... with the reason');
is(($t->node('n1')->ctl('switchover', 'n2', '--force', '--dry-run'))[0], 0,
    '... unless it is insisted on');

my $before = $t->agreed;
$t->node('n1')->kill9('host');
ok($t->wait_moved($before), 'the primary is lost: another one');
is($t->primary, 'n3', 'which clients can reach');
ok($ledger->wait_more(10, 60, 'beside'), 'and do');
$net->heal('n2');
$t->node('n1')->start;
ok($t->wait_whole, 'the cluster is whole again');
$t->is_nothing_lost;

my $log = FailoverdTest::slurp($t->node('n3')->state_dir . '/postgresql.log');
like($log, qr/database system is ready/, 'the log of n3');
unlike($log, qr/could not accept SSL connection/, '... is not filled by those '
    . 'who look whether it answers');

done_testing;
