# 638: Docker's own client runs contrib/container/compose.yaml through the socket of
# a Podman service, with the commands of failover-deploy(7).  The client is that of
# Debian 13, unless FAILOVERD_COMPOSE names another docker-compose.  Podman has
# built the image beforehand.
#
# Group: deploy
# Needs: root hosts machine podman runc netavark aardvark-dns iptables

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use JSON::PP qw(decode_json);
use Test::More;

use Manual;
use Podman qw(await logs podman podman_ok run);

my $client = Host::CACHE . '/docker-trixie';
Host::command('flock', "$client.lock", qw(sh -ec), <<'END',
	[ ! -e "$0" ] || exit 0
	rm -rf "$0.part"
	"$1" "$0.part" trixie docker-cli docker-compose >"$0.log" 2>&1
	mv "$0.part/usr" "$0"
	rm -rf "$0.part"
END
    $client, Podman::SOURCE . '/regress/hosts/debian-unpack');

my $dir = Podman::begin();
my @nodes = qw(db1 db2 db3);
my @psql = qw(psql -XAtqw postgresql://postgres@127.0.0.1:5440);

sub box { return "failoverd-$_[0]-1" }
sub sql { return Podman::answer(@psql, '-c', $_[0]) }

sub type
{
	my ($exit, $output) = run(qw(sh -c), $_[0]);

	die "$_[0]: exit $exit\n$output\n" if $exit != 0;
	return $output;
}

sub primary
{
	return decode_json(type('docker compose exec db1 failoverctl status '
	    . '--format json || :'))->{primary};
}

$ENV{PATH} = "$client/bin:$ENV{PATH}";
$ENV{DOCKER_HOST} = "unix://$dir/socket";
$ENV{DOCKER_CONFIG} = "$dir/docker";
Host::command(qw(mkdir -p), "$dir/docker/cli-plugins");
Host::command(qw(ln -s), $ENV{FAILOVERD_COMPOSE} //
    "$client/libexec/docker/cli-plugins/docker-compose", "$dir/docker/cli-plugins");
Host::start("$dir/service.log", qw(podman system service --time 0), $ENV{DOCKER_HOST});
await(sub { -S "$dir/socket" }, "Podman's socket");
chdir Podman::SOURCE . '/contrib/container' or die "contrib/container: $!\n";
note(type('docker --version; docker compose version; podman --version'));

like(type((Manual::displays('failover-deploy.7', 'Containers'))[0]), qr/^demo: healthy/m,
    "the manual's commands start three nodes, and psql connects");
$ENV{PGPASSWORD} = type('docker compose exec -T db1 cat /secrets/password');
sql('CREATE TABLE orders AS SELECT 1 AS id');

my $primary = primary();
type("docker compose kill $primary");
sql('INSERT INTO orders VALUES (2)');
is(sql('SELECT max(id), min(id) FROM orders'), '2|1',
    'the gateway leads to a new primary, which has every row');
type('docker compose up -d');
type('docker compose exec db1 failoverctl wait');

sub acknowledged { return Host::slurp("$dir/ledger") =~ /^(\d+) ok /mg }

sub commits_go_on
{
	my $before = () = acknowledged();

	return await(sub { (() = acknowledged()) > $before + 5 }, 'commits');
}

sql('CREATE TABLE ledger (n bigint)');
my $writer = Host::start("$dir/ledger.log", "$ENV{FAILOVERD_BUILD}/obj/regress/t/ledger_client",
    "$dir/ledger", 20, 2, 1, $psql[-1]);
commits_go_on();

# No new image is built, so the containers must be replaced by force.
type((Manual::displays('failover-deploy.7', 'Rolling out a new image'))[0] =~
    s/^docker compose (?:build|run) .*\n//mgr =~ s/--no-deps \K(?=\$node)/--force-recreate /r);
like(type('docker compose exec db1 failoverctl history'), qr/switchover/,
    'a primary hands over when its container is replaced');

type('docker compose stop');
is(podman_ok(qw(inspect --format {{.State.ExitCode}}), box($_)), 0,
    "$_ stops by itself") for 'db', @nodes;
type('docker compose down && docker compose up -d');
type('docker compose exec db1 failoverctl wait');
is(sql('SELECT max(id), min(id) FROM orders'), '2|1', 'down and up keep the rows');

sql(q{CREATE ROLE shop LOGIN PASSWORD 'shop'});
my @started = (qw(inspect --format {{.State.StartedAt}}), map { box($_) } @nodes);
my $started = podman_ok(@started);
{
	local $ENV{PGPASSWORD} = 'shop';
	# The file .env would stay in the source tree.
	local $ENV{POOLING} = 'true';

	type((Manual::displays('failover-deploy.7', 'Pooling in containers'))[0] =~
	    s/^echo POOLING=true >>\.env &&\n//mr);
	my @backend = (qw(psql -XAtqw postgresql://shop@127.0.0.1:5440/postgres -c),
	    'SELECT pg_backend_pid()');
	is(Podman::answer(@backend), Podman::answer(@backend),
	    'with one variable, two clients share a connection');
	is(podman_ok(@started), $started, '... and no node was restarted');
}
type('docker compose up -d --no-deps db');
commits_go_on();
Host::stop($writer);
my %there = map { $_ => 1 } split /\n/, sql('SELECT n FROM ledger');
is_deeply([ grep { !$there{$_} } acknowledged() ], [], 'no acknowledged row is lost in all this');

my $file = sql('SELECT pg_walfile_name(pg_switch_wal())');
await(sub { sql('SELECT last_archived_wal FROM pg_stat_archiver') ge $file },
    'the archive');
my ($loss, $restore) = Manual::displays('failover-deploy.7', 'All data volumes are lost');
type('docker compose down && docker volume rm ' . join ' ', map { "failoverd_$_" } @nodes);
type($loss);
ok(await(sub { logs(box('db1')) =~ /already holds backups/ }, 'the reason'),
    'without their volumes, the nodes form no empty cluster');
unlike(type($restore), qr/ssh|clone-standby/, 'a restore prints no steps for SSH');
is(sql('SELECT max(id), min(id) FROM orders'), '2|1', '... and brings the rows back');
ok(await(sub { sql('SELECT archived_count > 0 FROM pg_stat_archiver') eq 't' },
    'the archive'), '... and backups resume by themselves');
type('docker compose exec db1 failoverctl wait');

type('docker compose down -v');
is(podman_ok(qw(ps --all --quiet)) . podman_ok(qw(volume ls --quiet)), '',
    'down -v deletes everything');

done_testing;
