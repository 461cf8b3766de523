# 340: the rows of the table in failover-security(7) that no other test shows.  Each
# party uses what it holds with a client of its own.  unit/security.t has the map.
#
# Group: operations
# Needs: root

use strict;
use warnings;

use Digest::SHA qw(hmac_sha256 hmac_sha256_hex);
use FindBin;
use lib "$FindBin::Bin/lib";
use JSON::PP qw(encode_json);
use Test::More;

use FailoverdTest qw(slurp);
use ServerCa;

use constant { JOINING => 1, GATEWAY => 2, POOL => 3 };

my $helpers = "$ENV{FAILOVERD_BUILD}/obj/regress/t";
my $join_secret = 'a-join-secret-that-the-user-has-chosen';
my $t = FailoverdTest->new(nodes => 1, conf => { control_group => 'users' },
    settings => { server_certificates => 'on', server_names => 'db.test' });
$t->{conf}{join_secret_file} = file('join.secret', $join_secret);
chown +(getpwnam $t->{user})[ 2, 3 ], $t->scratch('join.secret');
$t->up;
my $n1 = $t->node('n1');
my $ca = ca_file($n1, 'ca.crt');
my ($psql) = glob '/usr/lib/postgresql/*/bin/psql';

sub said { return join '', ($t->run(@_))[ 1, 2 ] }
sub soon { return ok($t->wait_until($_[0], 30, $_[1]), $_[1]) }

sub order
{
	my ($exit, $out, $err) = $n1->ctl(@_);

	return $exit == 0 ? $out : die "@_: $out$err\n";
}

sub file
{
	my ($name, $bytes) = @_;

	open my $out, '>:raw', $t->scratch($name) or die "$name: $!\n";
	print {$out} $bytes;
	close $out or die "$name: $!\n";
	chmod 0600, $t->scratch($name);
	return $t->scratch($name);
}

# --- Other Unix users ---------------------------------------------------------

# Everybody can reach the directories of a real host.
chmod 0711, $t->dir, $n1->dir;
my @nobody = qw(setpriv --reuid=nobody --regid=nogroup --clear-groups);
my @read = (qw(find), $n1->state_dir, $n1->run_dir, qw(-type f -readable));
like(said({ user => 1 }, @read), qr{secrets/ca\.key}, "the agent's user reads the secrets");
unlike(said({}, @nobody, @read), qr{^\Q${\ $n1->state_dir}}m, 'another user reads no state');

my @sockets = split ' ', $n1->answer('SHOW unix_socket_directories') =~ tr/,"/ /r;
my @logins = map { "host=$_ dbname=postgres user=failoverd_agent port=" . $n1->pg_port }
    @sockets, '127.0.0.1';
ok(scalar(grep { said({ user => 1 }, $psql, '-XAtwc', 'SELECT 1', $_) eq "1\n" } @logins),
    "the agent's user logs in as failoverd_agent");
like(said({}, @nobody, $psql, '-XAtwc', 'SELECT 1', $_), qr/^psql: error/m,
    'another user does not log in as failoverd_agent') for @logins;

order(qw(config set --yes archive_mode=on));
order(qw(restart n1 --yes));
my $mark = $n1->dir . '/mark';
is(($t->run({}, @nobody[ 0 .. 2 ], '--groups=users', $t->failoverctl, '-S',
    $n1->run_dir . '/control.sock', qw(config set --yes),
    "archive_command=touch $mark"))[0], 0, 'a member of control_group sets a command');
soon(sub {
	$n1->psql('SELECT txid_current(); SELECT pg_switch_wal()');
	return -e $mark;
}, "... which runs as the agent's user");

# --- The replication password -------------------------------------------------

sub replicates
{
	my ($password) = @_;

	return said({}, $psql, '-XAtwc', q{SELECT length(pg_read_binary_file('global/1260')) > 0},
	    'host=127.0.0.1 dbname=postgres user=failoverd_replication port=' . $n1->pg_port
	    . " passfile=$password");
}

# Returns the type of the server's first answer to a login from that address.
sub greeting
{
	my ($address, $options) = @_;
	my $startup = pack('N', 196608) . "user\0failoverd_replication\0$options\0";
	my $sent = file('startup', pack('N', 4 + length $startup) . $startup . "X\0\0\0\4");

	return substr +($t->run({ stdin => $sent }, qw(openssl s_client -quiet -starttls
	    postgres -bind), "$address:0", '127.0.0.1:' . $n1->pg_port))[1], 0, 1;
}

mkdir $t->scratch($_) for qw(state state/secrets);
my $stolen = file('state/secrets/pgpass', '*:*:*:*:'
    . slurp($n1->state_dir . '/secrets/replication_password'));
is(replicates($stolen), "t\n", "the replication password reads the server's files");
is(greeting('127.0.0.1', $_) . greeting('127.0.0.9', $_), 'RE',
    "... but only a member's address is asked for it")
    for "database\0postgres\0", "replication\0true\0";
order(qw(rotate replication-password));
soon(sub { scalar replicates($stolen) =~ /password authentication failed/ },
    '... and not after its rotation');

# --- The secrets of gateways --------------------------------------------------

sub report
{
	my (%field) = @_;

	return encode_json({ name => 'thief', pool_size => '5', problem => '', warner => 'n1',
	    (map { $_ => '0' } qw(port pausing_step paused_step pool_mark)),
	    is_blocked => \0, is_leaving => \0, %field });
}

# Returns the agent's first messages to a caller that claims to pool.
sub call
{
	my ($secret, $purpose) = @_;

	return said({ stdin => file('secret', $secret) }, "$helpers/secret_caller",
	    $n1->agent_port, $purpose, report(), 8);
}

sub key_of { return ($_[0] =~ /^$_[1] = "(\w+)"/m)[0] }

order(qw(config set --yes pool_roles=shop));
my ($plain_file, $pool_file) = map { order(qw(gateway config), @$_) } [], ['--pool'];
my ($plain, $pool) = map { key_of($_, 'secret') } $plain_file, $pool_file;
my $heard;

soon(sub { scalar(($heard = call($pool, POOL)) =~ /"shop".*SCRAM-SHA-256\$/) },
    'the pool secret gets the verifiers');
is(scalar(() = $heard =~ /^.*SCRAM-SHA-256.*SCRAM-SHA-256/mg), 0, '... of no other role');
my $pem = file('gateway.pem', ($heard =~ /"certificate":"(.*?)"/)[0] =~ s/\\n/\n/gr);

sub is_trusted
{
	return ($t->run({}, qw(openssl verify -purpose sslserver -verify_hostname), $_[1],
	    '-CAfile', $_[2] // $ca, $_[0]))[0] == 0;
}
ok(is_trusted($pem, 'db.test') && slurp($pem) =~ /PRIVATE KEY/,
    'the pool secret gets a certificate for server_names');
ok(!is_trusted($pem, 'n1'), "... but for no node's name");

$heard = call($plain, GATEWAY);
like($heard, qr/"primary":"n1"/, 'the gateway secret learns the primary');
unlike($heard, qr/SCRAM|BEGIN|^ended/m, '... but gets no verifier and no certificate');
like(call($plain, POOL), qr/\Aended: .*secret/, '... also if it calls as a pool');
like(call($_, JOINING), qr/\Aended: .*secret/, 'neither secret joins') for $plain, $pool;
unlike(call($join_secret, JOINING), qr/\Aended: .*secret/, 'the join secret is heard');
like(call($join_secret, $_), qr/\Aended: .*secret/, 'the join secret is no gateway secret')
    for GATEWAY, POOL;

my $pid = open my $caller, '-|', 'sh', '-c', 'exec "$@" <"$0"', file('secret', $plain),
    "$helpers/secret_caller", $n1->agent_port, GATEWAY, report(problem => 'made up'), -1 or
    die "secret_caller: $!\n";
soon(sub { scalar(($n1->ctl('status'))[1] =~ /made\s+up/) },
    'the gateway secret raises a warning');
is($t->status->{gateways}[0]{pool_size}, 0, '... but counts as no pool that a stop waits for');
kill TERM => $pid;
close $caller;

# --- The gateways' seed ---------------------------------------------------------

my ($seed) = grep { hmac_sha256_hex("\2", $_) eq $plain }
    map { slurp($_) =~ /gateway.{1,4}?([\w+\/-]{43})/sg }
    grep { -f } glob $n1->state_dir . '/{*,*/*}';
is(hmac_sha256_hex("\3", $seed // die "the store has no seed\n"), $pool,
    'the seed gives both secrets');
my $signing = file('signing.der', pack('H*', '302e020100300506032b657004220420')
    . hmac_sha256("\0", $seed));
is(unpack('H*', substr said({}, qw(openssl pkey -inform DER -pubout -outform DER -in),
    $signing), -32), key_of($plain_file, 'cluster_key'), '... and the key that agents sign with');

order(qw(gateway rotate));
soon(sub { ($n1->ctl(qw(gateway revoke --force)))[0] == 0 }, 'the secrets are revoked');
like(call(@$_), qr/\Aended: .*secret/, 'a revoked secret is refused')
    for [ $plain, GATEWAY ], [ $pool, POOL ];
isnt(key_of(order(qw(gateway config)), 'cluster_key'), key_of($plain_file, 'cluster_key'),
    'new files have another key');
ok(is_trusted($pem, 'db.test', ca_file($n1, 'same.crt')), 'a stolen certificate outlives that');

# --- The server CA's key ----------------------------------------------------------

my ($key, $forged) = ($t->scratch('forged.key'), $t->scratch('forged.crt'));
$t->run({}, qw(openssl req -x509 -newkey ed25519 -nodes -subj /CN=n1 -addext
    subjectAltName=DNS:n1 -CA), $ca, '-CAkey', file('server-ca.key', ca_key($n1)),
    '-keyout', $key, '-out', $forged);
ok(is_trusted($forged, 'n1'), "the server CA's key makes a certificate for any node");
my $hello = file('hello', said({}, "$helpers/peer_hello", 'n1', 'sandbox'));
my (undef, $bytes, $why) = $t->run({ stdin => $hello }, qw(openssl s_client -brief -quiet
    -connect), '127.0.0.1:' . $n1->agent_port, '-cert', $forged, '-key', $key);
like("$bytes|$why", qr/\A\|.*alert/s, '... which no agent accepts');

order(qw(rotate server-ca --yes));
my $new_ca = ca_file($n1, 'new.crt');
verifies($n1, $new_ca, 'n1', 'with the new CA');
ok(!is_trusted($forged, 'n1', $new_ca) && !is_trusted($pem, 'db.test', $new_ca),
    'the new server CA voids both certificates');

done_testing;
