# 811: before a planned switchover, the standby reads what the primary has cached.
# That leaves nothing in the database, and holds up no failover.
#
# Group: operations
# Needs: util-linux-extra
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

# A file in memory cannot leave the cache.
BEGIN { $ENV{FAILOVERD_TEST_DIR} = '/var/tmp' }

use FailoverdTest qw(slurp);
use StopPoint;

my $t = FailoverdTest->new->up;

sub file_of
{
	my ($node, $table) = @_;

	return $t->node($node)->dir . '/data/' .
	    $t->sql($node, "SELECT pg_relation_filepath('$table')");
}

sub cached_mb
{
	my (undef, $bytes) = $t->run({}, qw(fincore -nbo RES), file_of(@_));

	return int($bytes / 2**20);
}

# Some machines take idle pages out of the cache although memory is free.
sub is_warm { return cached_mb($_[0], 'hot') >= 24 }

# The primary has only the table "hot" in its buffers, and the standbys have neither.
sub prepare
{
	my $primary = $t->wait_healthy->{primary};

	$t->sql($primary, 'SELECT count(*) FROM hot');
	for my $node (grep { $_ ne $primary } qw(n1 n2 n3)) {
		$t->run({}, 'dd', 'of=' . file_of($node, $_),
		    'conv=notrunc,fdatasync', qw(oflag=nocache count=0)) for qw(hot cold);
		cached_mb($node, 'hot') == 0 or die "the file stays in the cache of $node\n";
	}
	return $primary;
}

sub command { return $t->ctl_text('--yes', @_) }

$t->sql('n1', "CREATE TABLE $_ WITH (fillfactor = 10, autovacuum_enabled = off) AS "
    . q{SELECT repeat('x', 500) FROM generate_series(1, 3840)}) for qw(hot cold);
$t->sql('n1', 'VACUUM FREEZE hot', 'VACUUM FREEZE cold', 'CHECKPOINT');
$t->sql('n2', q{ALTER SYSTEM SET shared_buffers = '1GB'});
$t->wait_healthy;
like(command('restart', $_), qr/^0 /, "$_ empties its buffers") for qw(n2 n3);
like(command(qw(switchover n2)), qr/^0 /, 'n2 becomes the primary');

prepare();
my $temporary = $t->node('n2')->data_dir . '/base/pgsql_tmp';
rmdir $temporary;
like(command(qw(switchover n3)), qr/^0 (?!.*cold cache)/s, 'a switchover');
ok(is_warm('n3'), '... has read the table that was in use');
is(cached_mb('n3', 'cold'), 0, '... and not the other');
is(cached_mb('n1', 'hot'), 0, '... on the named standby only');
is($t->sql('n3', q{SELECT count(*) FROM pg_proc WHERE probin ~ 'buffercache'}), 0,
    '... and has left no function');
SKIP: {
	skip 'pg_buffercache stores its result', 1
	    if $t->sql('n3', 'SHOW server_version_num') >= 190000;
	ok(!-e $temporary, '... and has written no temporary file for 1 GB of buffers');
}

prepare();
like(command(qw(maintenance n3 on)), qr/^0 /, 'maintenance of the primary');
ok(is_warm($_), "... has warmed $_") for qw(n1 n2);
like(command(qw(maintenance n3 off)), qr/^0 /, '... and ends');

command(qw(config set warm_timeout=1s warm_rate=8MB));
prepare();
like(command('switchover'), qr/^0 .*cold cache: warm_timeout has passed/s,
    'the switchover goes on after warm_timeout, and says so');

command(qw(config set warm_timeout=0));
prepare();
like(command('switchover'), qr/^0 /, 'a switchover with warm_timeout = 0');
is(cached_mb($t->primary, 'hot'), 0, '... reads nothing');

subtest 'a script repeats a switchover that has begun' => sub {
	my $next = $t->node($t->wait_healthy->{primary} eq 'n1' ? 'n2' : 'n1');
	my $promotion = StopPoint->on_node($next, 'promotion-prepared');

	like(command('switchover', $next->name, '--no-wait'), qr/^0 /, 'the first is accepted');
	$promotion->wait_reached;
	like(command('switchover'), qr/^3 .*already running(?!.*failoverctl failover)/,
	    'the second is refused, without advice to fail over');
	$promotion->release;
};

command(qw(config set warm_timeout=10min warm_rate=64MB));
my $old = prepare();
my $standby = $t->node($old eq 'n1' ? 'n2' : 'n1');

# Starts a switchover on a node, and holds it while the standby reads.
sub held_switchover
{
	my ($node) = @_;
	my $point = StopPoint->on_node($standby, 'cache-call');
	open my $said, '-|', 'sh', '-c', 'exec "$@" 2>&1', 'sh',
	    $t->as_user('sh', '-c', 'echo $$; exec "$@"', 'sh', $t->failoverctl, '-c',
	    $node->conf, qw(switchover --yes)) or die "$!\n";

	$point->wait_reached;
	return $point, $said, <$said> + 0;
}

my $coordinator = $t->node($t->coordinator);
my ($other) = grep { $_ != $coordinator } map { $t->node($_) } qw(n1 n2 n3);
my ($point, $said, $pid) = held_switchover($other);
kill 'TERM', $pid;
close $said;
ok($t->wait_until(sub {
	slurp($coordinator->state_dir . '/failoverd.log') =~ /command was interrupted/;
}, 30, 'the end of the command'), 'the coordinator gives up an interrupted command');
$point->release;
is($t->wait_healthy->{primary}, $old, '... and the primary stays');

($point, $said) = held_switchover($standby);
$t->kill9($old, 'postmaster');
ok($t->wait_status(sub { ($_[0]{primary} // $old) ne $old }, 60, 'a failover'),
    'a failover does not wait for a standby that reads');
$point->release;
like(join('', <$said>), qr/not healthy|has become the primary/,
    '... and the switchover is refused');
close $said;

done_testing;
