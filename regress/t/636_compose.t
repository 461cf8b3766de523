# 636: the cluster of contrib/container/compose.yaml forms and repairs itself
# under podman-compose, and a client of its gateway loses no commit.  failoverctl
# is used only to look.
#
# Group: deploy
# Needs: root hosts machine podman podman-compose runc netavark aardvark-dns iptables

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use JSON::PP qw(decode_json);
use Test::More;

use Podman qw(await logs podman podman_ok run);

my $dir = Podman::begin();
my @nodes = qw(db1 db2 db3);
my @files = ('-f', Podman::SOURCE . '/contrib/container/compose.yaml');
# The timeouts are for the moments when the gateway's own container is removed.
my @psql = (qw(psql -XAtqw), 'host=127.0.0.1 port=5440 user=postgres '
    . 'connect_timeout=35 tcp_user_timeout=30000');

sub box { return "demo_$_[0]_1" }
sub sql { return Podman::answer(@psql, '-c', $_[0]) }
sub inside { my $node = shift; return podman_ok('exec', box($node), @_) }
sub inspect { return podman_ok('inspect', '--format', $_[1], box($_[0])) }
sub address { return inspect(@_, '{{.NetworkSettings.Networks.demo_default.IPAddress}}') }
sub commits { return Host::slurp("$dir/commits") =~ /^([-0-9a-f]{36})$/mg }

sub status
{
	return decode_json((podman('exec', box($_[0] // 'db1'),
	    qw(failoverctl status --format json)))[1]);
}

sub compose
{
	my ($exit, $output) = run(qw(podman-compose -p demo), @files, @_);

	die "podman-compose @_:\n$output\n" if $exit != 0;
}

sub wait_healthy
{
	my @wait = (qw(failoverctl wait --timeout), 60 + Host::PATIENCE . 's');

	# A node that starts before its secret exists is restarted.
	for my $node (@nodes) {
		await(sub { logs(box($node)) =~ /node $node of cluster/ }, $node);
		inside($node, @wait, 'ready');
	}
	inside('db1', @wait, 'healthy');
}

sub keeps_commits
{
	my ($event) = @_;
	my $before = () = commits();

	await(sub { (() = commits()) > $before + 2 }, "commits after $event");
	my @acknowledged = commits();
	my %stored = map { $_ => 1 } split /\n/, sql('TABLE ledger');
	is_deeply([ grep { !$stored{$_} } @acknowledged ], [],
	    "$event: the client writes, and has lost nothing");
}

sub up { compose(qw(up -d --no-build), @_); wait_healthy() }

up();
is_deeply([ sort map { $_->{name} } @{status()->{nodes}} ], \@nodes,
    'three nodes come up from nothing');
like(inside('db1', qw(cat /proc/1/status)),
    qr/\AName:\tfailoverd$ .* ^Uid:\t999\t .* ^CapBnd:\t0+$/msx,
    'process 1 is failoverd, as postgres and without capabilities');
is((podman(qw(healthcheck run), box($_)))[0], 0, "$_ passes its health check")
    for @nodes;
ok(await(sub { (podman(qw(healthcheck run), box('db')))[0] == 0 }, 'the gateway'),
    'db passes its health check');
is(inside('db', qw(ls -A /secrets)), '', '... and has no secret of the nodes');
like((run(@psql, '-c', 'SELECT'))[1], qr/no password supplied/,
    'a client needs the password');
$ENV{PGPASSWORD} = inside('db1', qw(cat /secrets/password));
sql('CREATE TABLE IF NOT EXISTS ledger (id uuid DEFAULT gen_random_uuid())');
Host::write_file("$dir/write.sql",
    "INSERT INTO ledger DEFAULT VALUES RETURNING id \\watch 0.05\n");
Host::start("$dir/commits", 'sh', '-c', 'while :; do "$@"; sleep 0.5; done', 'sh',
    @psql, '-f', "$dir/write.sql");
keeps_commits('up');

my $primary = status()->{primary};
podman_ok('kill', box($primary));
keeps_commits('the primary is killed');
like(await(sub {
	join ' ', map { $_->{code} eq 'agent' ? $_->{command} // () : () }
	    @{status(grep { $_ ne $primary } @nodes)->{warnings}};
}, 'a warning'), qr/^podman start /, '... and the hint fits a container');
up($primary);

$primary = status()->{primary};
podman_ok('kill', box($primary));
podman_ok(qw(rm --force), box($primary));
podman_ok(qw(volume rm), "demo_$primary");
up($primary);
keeps_commits('the primary is replaced without its volume');

my %address = map { $_ => address($_) } @nodes;
podman_ok(qw(stop --time 120), box('db'));
is(inspect('db', '{{.State.ExitCode}}'), 0, 'the gateway stops when it is asked to');
compose(qw(down --timeout 120));
up();
isnt(address($_), $address{$_}, "$_ has a new address") for @nodes;
keeps_commits('down and up');

podman_ok(qw(commit --format docker --change LABEL=edition=2), podman_ok('create',
    Podman::IMAGE), 'localhost/next');
Host::write_file("$dir/next.yaml",
    join '', "services:\n", map { "  $_: { image: localhost/next }\n" } @nodes);
push @files, '-f', "$dir/next.yaml";
$primary = status()->{primary};
for my $node ($primary, grep { $_ ne $primary } @nodes) {
	podman_ok(qw(stop --time 120), box($node));
	like(logs(box($node)), qr/requesting a switchover before shutting down/,
	    'a primary that is stopped hands over') if $node eq $primary;
	podman_ok('rm', box($node));
	up($node);
	is(inspect($node, '{{.Config.Labels.edition}}'), 2, "$node has the new image");
}
keeps_commits('a new image');

# Docker's compose stops all services at the same time.
podman_ok(qw(stop --time 120), map { box($_) } @nodes);
for my $node (@nodes) {
	is(inspect($node, '{{.State.ExitCode}}'), 0, "$node stops with the others");
	unlike(logs(box($node)), qr/did not (?:finish|stop) in time/,
	    '... before its deadlines');
	like(logs(box($node)),
	    qr/system is shut down.*failover-guard:(?!.*LOG:)/s,
	    "... and its log has PostgreSQL's last line");
}
isnt((podman(qw(healthcheck run), box('db')))[0], 0, 'db is unhealthy without them');
up(@nodes);
keeps_commits('all are stopped at once');

ok(await(sub { inside('db2', qw(failoverctl backup list)) =~ /\bfull\b/ },
    'a backup'), 'a backup goes to the shared volume');

done_testing;
