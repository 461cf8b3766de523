# 637: the image follows the official PostgreSQL image's variables and first
# scripts, and a failed script leaves nothing that looks ready.
#
# Group: deploy
# Needs: root hosts podman runc netavark aardvark-dns iptables xz-utils zstd

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Manual;
use Podman qw(await logs podman podman_ok run);

my $scripts = Podman::begin() . '/scripts';
my ($user, $database, $password) = (q{Shop "O'Neil"}, 'my-db x=1', q{ p'a"s\s $x:ü});
my @node = (qw(--hostname one --cap-drop ALL), map { ('-e', "FAILOVERD_$_") }
    qw(CLUSTER=demo PEERS=one CREATE=yes),
    'JOIN_SECRET=6f1c0b7e9a2d48f3b5c7e1d09a4f6b82');

sub inside { return podman_ok(qw(exec one), @_) }
sub ready { inside(qw(failoverctl wait ready --timeout), 60 + Host::PATIENCE . 's') }
sub script { Host::write_file("$scripts/$_[0]", $_[1]) }
sub step { return "INSERT INTO steps (name) VALUES ('$_[0]');" }

sub remote
{
	local @ENV{qw(PGUSER PGDATABASE PGPASSWORD PGCONNECT_TIMEOUT)} =
	    ($_[1] // $user, $database, $password, Host::PATIENCE);

	return (run(qw(psql -XAtw -h 127.0.0.1 -p 5441 -c), $_[0]))[1];
}

sub refuses
{
	my ($options, $message, $name) = @_;

	like(join(' ', podman(qw(run --rm), @node, @$options, Podman::IMAGE)),
	    qr/^78 .*$message/s, "$name is refused");
}

is_deeply([ Manual::missing(podman_ok(qw(run --rm --entrypoint find), Podman::IMAGE,
    qw(/usr/share/man -name failover*))) ], [], 'the image has every man page');

umask 022;
mkdir $scripts;
refuses([qw(-v old:/var/lib/postgresql/data)], 'mount .* at /var/lib/postgresql',
    "a volume in the official image's place");
refuses([ '-v', "$scripts:/var/lib/postgresql" ], 'give it to user 999',
    'a volume of another user');

is((podman(qw(run --rm), (map { ('-e', "FAILOVERD_GATEWAY_$_") }
    qw(CLUSTER=demo PEERS=one POOL=true SECRET=0b7e9a2d48f3b5c7e1d09a4f6b826f1c)),
    Podman::IMAGE, qw(failover-gateway -t)))[0], 0,
    'a pooling gateway finds its proxies');

script('password', "$password\r\n");
script('1 table.sql', 'CREATE TABLE steps (n serial, name text);');
for my $program (qw(gzip xz zstd)) {
	script('2.sql', step($program));
	Host::command($program, '-qk', "$scripts/2.sql");
}
script('2.sql', step('sql'));
script('3.sh', 'docker_process_sql -c "' . step('sourced') . '"');
script('4.sh', <<"END");
#!/bin/sh -e
echo "shared_preload_libraries = pg_stat_statements" >>"\$PGDATA/postgresql.conf"
pg_ctl restart
PGDATABASE=\$POSTGRES_DB psql --username "\$POSTGRES_USER" -c "@{[ step('executed') ]}"
END
chmod 0755, "$scripts/4.sh";
script('5.sql', "SELECT 1;\nTABLE misspelt;\nSELECT 2;\n");

podman_ok(qw(run -d --name one -p 127.0.0.1:5441:5432), @node,
    '-v', "$scripts:/docker-entrypoint-initdb.d:ro", (map { ('-e', "POSTGRES_$_") }
    "USER=$user", "DB=$database", 'PASSWORD_FILE=/docker-entrypoint-initdb.d/password',
    "INITDB_ARGS=--locale='en_US.utf8'\n--wal-segsize 4"), Podman::IMAGE);
ok(await(sub {
	(podman(qw(exec one failoverctl status)))[1] =~ /5\.sql.*misspelt/s;
}, 'the failure'), 'status names a failed script and its error');
isnt((podman(qw(healthcheck run one)))[0], 0, '... the container is not healthy');
like(remote('SELECT'), qr/refused/, '... and admits no client');

script('5.sql', "\\echo halfway\nSELECT pg_sleep(3600);\n");
podman_ok(qw(restart one));
await(sub { logs('one') =~ /halfway/ }, 'the slow script');
like(remote('SELECT'), qr/refused/, 'no client is admitted while a script runs');
podman_ok(qw(kill one));
podman_ok(qw(wait one));
script('5.sql', step('last'));
podman_ok(qw(start one));
ready();

my $steps = q{SELECT string_agg(name, ' ' ORDER BY n) FROM steps};
is(remote($steps), 'sql gzip xz zstd sourced executed last',
    'after a failure and a kill, each script has taken effect once, in order');
like(logs('one'), qr/ignoring "[^"]*password"/, 'another file is named');
unlike(logs('one'), qr/\Q$password/, 'the password is not logged');
is(remote('SELECT datcollate, pg_get_userbyid(datdba), '
    . join(', ', map { "current_setting('$_')" } qw(wal_segment_size is_superuser
    shared_preload_libraries))
    . ' FROM pg_database WHERE datname = current_database()'),
    "en_US.utf8|$user|4MB|on|pg_stat_statements",
    "the role, the options of initdb and a script's setting apply");
like(remote('SELECT', 'postgres'), qr/authentication failed/,
    'the password is for that role only');
is(inside(qw(psql -At -d postgres -U), $user, '-c', 'SELECT user'), $user,
    'psql in the container needs no password');

podman_ok(qw(restart --time 120 one));
ready();
is(remote('SELECT count(*) FROM steps'), 7, 'a restart runs no script');

remote(q{DO $$ BEGIN FOR i IN 1..12000 LOOP
    RAISE LOG 'line % %', i, repeat('x', 3000); END LOOP; END $$});
await(sub { logs(qw(--tail 50 one)) =~ /line 12000 / }, 'the last line');
is(scalar(() = logs('one') =~ /LOG:  line \d+ x{3000}$/mg), 12000,
    "every line of PostgreSQL's reaches the container's log");
cmp_ok(inside(qw(stat -c %b failoverd/postgresql.log)) * 512, '<', 32 << 20,
    '... and the old ones leave the volume');

done_testing;
