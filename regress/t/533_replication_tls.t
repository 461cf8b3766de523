# 533: the TLS settings for connections between members are taken over from
# adopted servers, are checked before TLS is required, and are used for
# streaming, clones and rewinds.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ConfigTest;
use FailoverdTest qw(slurp);

my $t = ConfigTest->new(nodes => 1, settings => { server_certificates => 'off' })->up;
my ($n1, $n2) = ($t->node('n1'), $t->bare_host('n2'));
my $dir = $n1->dir;
my $root = "$dir/root ca.crt";
my $loopback = 'IP:127.0.0.1,DNS:127.0.0.1';	# libpq 14 reads only DNS
my $bin = $n1->answer("SELECT setting FROM pg_config WHERE name = 'BINDIR'");
my @new_node = ('clone-standby', $n2->ssh_target, '--name', 'n2', $n2->place);

sub as_postgres
{
	my ($exit, $out, $err) = $t->run({ user => 1, env => { HOME => $dir } },
	    @_);

	$exit == 0 or die "@_: $out$err";
	return "$out$err";
}

sub certify
{
	my ($name, $host, $days) = @_;

	as_postgres(qw(openssl req -x509 -subj /CN=db -days), $days // 100,
	    -key => "$dir/db.key", -CA => $root, -CAkey => "$dir/ca.key",
	    -addext => "subjectAltName=$host", -out => "$dir/$name.crt");
}

sub streams_with
{
	my ($node, $mode, $what) = @_;

	ok($t->wait_until(sub { ($node->psql('SELECT conninfo FROM '
	    . "pg_stat_wal_receiver WHERE status = 'streaming'") // '') =~
	    /failoverd_replication.* sslmode=$mode / }, 120, $what), $what);
}

sub eventually_says
{
	my ($pattern, $what, @args) = @_;
	my $said;

	$t->wait_until(sub { ($said = $t->ctl_text(@args)) =~ $pattern }, 60, $what);
	like($said, $pattern, $what);
}

as_postgres(qw(openssl genpkey -algorithm EC -pkeyopt ec_paramgen_curve:P-256),
    -out => "$dir/$_.key") for qw(ca db);
as_postgres(qw(openssl req -x509 -subj /CN=ca -days 100), -key => "$dir/ca.key",
    -out => $root);
certify($_, $loopback) for qw(n1 n2);
certify('other', 'DNS:other');
$t->succeeds(qw(config set durability=async));

subtest 'settings that would not work are refused' => sub {
	$t->refuses(qr/expected auto, prefer, require/, qw(config set replication_sslmode=on));
	$t->refuses(qr/on n1, ssl is off/, qw(config set replication_sslmode=require));
	$n1->answer($_) for "ALTER SYSTEM SET ssl_cert_file = '$dir/n1.crt'",
	    "ALTER SYSTEM SET ssl_key_file = '$dir/db.key'",
	    'ALTER SYSTEM SET ssl = on', 'CREATE ROLE copier LOGIN REPLICATION';
	$t->succeeds('reload');
	$t->refuses($_->[1], qw(config set replication_sslmode=verify-ca),
	    "replication_sslrootcert=$dir/$_->[0]")
	    for [ 'none', qr/could not read root certificate/ ],
	    [ 'db.key', qr/contains no certificate/ ],
	    [ 'other.crt', qr/fails verification/ ];
};

subtest 'an adopted standby keeps its sslmode' => sub {
	my $data = $n2->data_dir;

	$n1->answer("SET password_encryption = 'scram-sha-256'; "
	    . "ALTER ROLE copier PASSWORD 'copy'");
	as_postgres("$bin/pg_basebackup", qw(-R -N -c fast -D), $data, '-d',
	    'host=127.0.0.1 user=copier password=copy channel_binding=require '
	    . "sslmode=verify-full sslrootcert='$root' port=" . $n1->pg_port);
	as_postgres('sed', '-i', '/failoverd/d; s/n1\.crt/n2.crt/',
	    "$data/postgresql.conf", "$data/postgresql.auto.conf");
	certify('n2', 'DNS:other');
	like($t->ctl_text(@new_node, '--adopt', $data, '--dry-run'),
	    qr/^0 .*verify-full, which will not be kept.*verify-ca.*lacks the host name/,
	    'the dry run says when that is not possible');
	certify('n2', $loopback);
	like($t->ctl_text(@new_node, '--adopt', $data),
	    qr/^0 (?!.*no longer be used).*verify-full, which is preserved/,
	    'the adoption says what is kept');
	streams_with($n2, 'verify-full', 'n2 verifies the primary');
	like(slurp($_->state_dir . '/pg_hba.conf'),
	    qr/^hostssl .*failoverd_replication/m, $_->name . ' requires TLS')
	    for $n1, $n2;
};

subtest 'a certificate that would fail later' => sub {
	$t->refuses(qr/ssl cannot be off/, qw(config set ssl=off));
	$t->refuses(qr/lacks the host name/, qw(config set),
	    "ssl_cert_file=$dir/other.crt");
	certify('n2', 'DNS:other');
	eventually_says(qr/^2 .*n2.*lacks the host name/, 'check names it', 'check');
	eventually_says(qr/n2: .*lacks the host name/, 'so does status', 'status');
	eventually_says(qr/^3 .*n2 cannot take over.*lacks the host name/,
	    'a switchover to it is refused', qw(switchover n2 --dry-run));
	certify('n2', $loopback, 3);
	$t->succeeds('reload');
	eventually_says(qr/n2.*expires within \d days/, 'an expiry', 'check');
};

subtest 'a switchover' => sub {
	eventually_says(qr/^0 /, 'n2 becomes the primary', qw(--yes promote n2));
	streams_with($n1, 'verify-full', 'n1 follows n2');
};

my $n3 = $t->bare_host('n3');

subtest 'a new clone' => sub {
	my @clone = ('clone-standby', $n3->ssh_target, qw(--name n3 --via ssh),
	    '--data-dir', $n3->data_dir, $n3->place);

	like($t->ctl_text(map { s/^127\.0\.0\.1(?=:${\ $n3->pg_port}$)/127.0.0.3/r } @clone),
	    qr/^3 .*lacks the host name "127.0.0.3"/, 'is refused with the cause');
	$t->succeeds(@clone);
	streams_with($n3, 'verify-full', 'or works');
	ok($t->wait_fresh_status(sub { $_[0]{quorum}{voters} == 3 }, 120,
	    'three voters'), 'all three vote');
};

# The host of n2 stays off during the failover; otherwise the new primary would
# fetch the commit that only n2 has.
subtest 'a rewind' => sub {
	$t->succeeds(qw(config set max_lag_bytes=1GB));
	$t->succeeds(qw(set n3 no_failover=on));
	my @senders = split ' ', $n2->answer(
	    "SELECT string_agg(pid::text, ' ') FROM pg_stat_replication");

	is(kill(STOP => @senders), 2, 'no standby gets any more WAL');
	$n2->answer('CREATE TABLE diverged ()');
	$n2->kill9('host');
	ok($t->wait_until(sub { ($n1->psql('SELECT pg_is_in_recovery()') // '') eq 'f' },
	    120, 'the failover'), 'n1 takes over');
	$n2->start;
	ok($t->wait_until(sub { ($n2->psql("SELECT to_regclass('diverged') IS NULL")
	    // '') eq 't' }, 120, 'the rewind'), 'n2 gives up its own commit');
	like(slurp($n2->state_dir . '/failoverd.log'), qr/: rewound$/m,
	    '... by a rewind');
	streams_with($n2, 'verify-full', '... and follows n1');
	$n3->kill9('host');
};

subtest 'while a node is down' => sub {
	eventually_says(qr/^0 /, 'the mode can be lowered',
	    qw(config set replication_sslmode=require replication_sslrootcert=));
	streams_with($n2, 'require', '... and is in force');
	eventually_says(qr/^3 .*on n3, the agent is not responding/, 'but not raised',
	    qw(config set replication_sslmode=verify-ca),
	    "replication_sslrootcert=$root");
};

subtest 'an adopted primary keeps hostssl' => sub {
	my $n4 = $t->bare_host('n4');
	my $data = $n4->data_dir;

	as_postgres("$bin/initdb", '-N', '-D', $data);
	ConfigTest::spew("$data/pg_hba.conf",
	    "local all all peer\nhostssl replication all samenet md5\n");
	ConfigTest::spew("$data/postgresql.auto.conf", "ssl = on\n"
	    . "ssl_cert_file = '$dir/n1.crt'\nssl_key_file = '$dir/db.key'\n");
	like(as_postgres($t->failoverctl, '-c', $n4->conf,
	    qw(--yes init --cluster other --node n4 --adopt), $data, $n4->place),
	    qr/replication_sslmode becomes require/, 'init says so');
	like(slurp($n4->state_dir . '/pg_hba.conf'),
	    qr/^hostssl .*failoverd_replication/m, '... and requires TLS');
};

done_testing();
