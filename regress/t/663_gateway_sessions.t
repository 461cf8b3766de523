# 663: what a pooled session keeps and loses when passwords, settings and TLS change,
# and what the manual says of pooling besides.
#
# Group: gateway
# Needs: root haproxy pgbouncer
# With: installed trixie-proxies sid-proxies

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use GatewayTest;

my $t = GatewayTest->new(settings => { server_certificates => 'off' },
    nodes => 1)->up;
my ($minor) = ($t->run({}, qw(pgbouncer --version)))[1] =~ /^PgBouncer 1\.(\d+)/;

sub set_password
{
	my ($password) = @_;

	return $t->logs('app', qr/RELOAD/, sub { $t->scram_sql("ALTER ROLE app PASSWORD '$password'") });
}

sub servers { return $t->scram_sql(q{SELECT string_agg(pid::text, ' ') FROM pg_stat_activity WHERE usename = 'app'}) }

$t->order(qw(hba add --yes), 'host all all 10.77.0.254/32 scram-sha-256');
$t->scram_sql('CREATE ROLE boss SUPERUSER');
like($t->order(qw(config set --yes), 'pool_roles=absent,app,boss'),
    qr/"absent" does not exist, role "boss" has the rights of a superuser/,
    '"config set" names the roles that will not be served');
unlike($t->order(qw(config set pool_roles=app --yes)), qr/refuse/, '... and no other');
my $file = $t->gateway_file('--pool');

# --- Versions ---------------------------------------------------------------

$t->run({ user => 1 }, 'mkdir', $t->path('bin'));
for ([ '1.13.0', 'SCRAM verifier' ], [ '1.25.1', 'former password' ], [ '1.25.2', 'former password' ]) {
	local $ENV{PATH} = $t->path('bin') . ":$ENV{PATH}";
	$t->put($t->path('bin/pgbouncer'), "#!/bin/sh\necho PgBouncer $_->[0]\necho libevent 2.1\n");
	chmod 0755, $t->path('bin/pgbouncer');
	like($t->refusal('old', $file), qr/^78 .*PgBouncer $_->[0] cannot .*$_->[1]; install/s,
	    "PgBouncer $_->[0] is refused with the reason");
}

# --- TLS --------------------------------------------------------------------

$t->start_gateway('app', $file);
$t->leads_to('primary');
like($t->query('SELECT 1', 'sslmode=require'), qr/does not support SSL/,
    'without server_certificates, the pooled port offers no TLS');
$t->configure('app', $file, "pool_require_tls = true;\n");
$t->signal('app', 'HUP');
ok($t->gets(GatewayTest::NOT_SERVED, 'SELECT 1'), '... so with pool_require_tls it admits nobody');
ok($t->warns('gateways', qr/server_certificates is off/), '... and status says why');
$t->order(qw(config set server_certificates=on --yes));
ok($t->gets(qr/^1$/, 'SELECT 1', 'sslmode=require'), 'with both, a client with TLS gets in');
like($t->query('SELECT 1', 'sslmode=disable'), qr/SSL required/, '... and one without does not');
$t->stop_gateway('app');

$t->configure('app', $file, "pool_size = 2;\n");
$t->spawn('app', qw(unshare --mount sh -c), 'mount -t tmpfs none /etc/ssl && exec "$@"', 'sh',
    $t->gateway_argv('app'));
ok($t->gets(qr/^1$/, 'SELECT 1', 'sslmode=require'), 'TLS needs no CA of the host');
is($t->query('SELECT 1', 'sslmode=disable'), 1, '... and is not demanded by default');
$t->put($t->scratch('ca.crt'), $t->order('server-ca'));
$t->order(qw(config set server_names=db.example.org --yes));
ok($t->gets(qr/^1$/, 'SELECT 1', 'host=db.example.org hostaddr=127.0.0.1 sslmode=verify-full '
    . 'sslrootcert=' . $t->scratch('ca.crt')), 'the pool gets a certificate for a new name');

# --- Passwords --------------------------------------------------------------

$t->gets(qr/^t$/, 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()');
$t->start_busy_client;
$t->commits_go_on;
my $servers = servers();
is($t->failures_in(sub { set_password('app') }), 0, 'an open session outlives a new password');
is(servers(), $servers, "... and so do the pool's connections");
$t->end('busy');
set_password('new');
like($t->query('SELECT 1'), qr/authentication failed/, 'the former password is refused');
$t->scram_sql(q{SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity WHERE usename = 'app'});
ok($t->gets(qr/^1$/, 'SELECT 1', 'password=new'), '... and does not keep the new one from working');
set_password('app');

# --- Settings ---------------------------------------------------------------

$t->leads_to('primary');
$t->order(qw(config set timezone=Europe/Oslo --yes));
ok($t->gets(qr/Oslo/, 'SHOW timezone'), "a new client gets the server's new time zone");
$t->scram_sql(q{ALTER DATABASE postgres SET timezone = 'Africa/Lome'});
ok($t->gets(qr/Lome/, 'SHOW timezone'), "... or the database's");
$t->scram_sql(q{ALTER ROLE app SET timezone = 'Asia/Tokyo'});
ok($t->gets(qr/Tokyo/, 'SHOW timezone'), "... or the role's");
$t->order(qw(config set intervalstyle=iso_8601 datestyle=German --yes));
$t->order(qw(restart n1 --yes));
like($t->query('SHOW datestyle'), qr/German/, 'after a restart, it gets every parameter anew');
like($t->query('SELECT 1', q{options='-c work_mem=8MB'}), qr/unsupported startup parameter/,
    'a setting in the options is refused');

# --- The pool's connections -------------------------------------------------

my $pid = $t->query('SELECT pg_backend_pid()');
$t->logs('app', qr/RECONNECT/, sub { $t->reload('app') });
isnt($t->query('SELECT pg_backend_pid()'), $pid, 'a reload replaces the connections');

my @bench = ($t->{network}->enter('sw'), qw(pgbench -n -c 6 -t 20 -f), $t->scratch('one.sql'));
$t->put($t->scratch('one.sql'), "SELECT pg_sleep(0.01)\n");
is(($t->run({}, @bench, $t->conninfo))[0], 0, 'six clients are served');
like(servers(), qr/^\d+ \d+$/, '... by pool_size connections');
if ($minor >= 21) {
	like(join('|', ($t->run({}, @bench, qw(-M prepared), $t->conninfo))[0, 2]), qr/^0\|(?!.*ERROR)/s,
	    'prepared statements work');
} else {
	like($t->log_of('app'), qr/cannot pool prepared statements/, 'the log warns of prepared statements');
}
sub drop { return $t->primary_node->psql("DROP DATABASE shop @_", 120) }
# The settings that the restart brought into effect may still replace the connections.
ok($t->wait_until(sub {
	$t->primary_node->psql('CREATE DATABASE shop', 120);
	$t->query('SELECT 1', 'dbname=shop');
	return !defined drop();
}, 30, 'a connection that stays'), 'an idle connection holds DROP DATABASE up');
ok(defined drop('WITH (FORCE)'), '... except with FORCE');

done_testing;
