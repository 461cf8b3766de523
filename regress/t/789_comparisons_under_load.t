# 789: twenty comparisons raise no false alarm under mixed load, with failovers,
# rewinds and crashes among them.
#
# Group: faults
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use POSIX ();
use Test::More;

use FailoverdTest qw(slurp);

use constant COMPARISONS => 20;

# Small buffers make PostgreSQL write its pages all the time.
my $t = FailoverdTest->new(nodes => 3, settings => { verify_rate => '1GB' },
    parameters => { shared_buffers => '4MB', autovacuum_naptime => '1s', max_standby_streaming_delay => '200ms' })->up;
my @all = qw(n1 n2 n3);

$t->sql('primary', 'CREATE TABLE item (id serial PRIMARY KEY, label text, span int4range, tags int[])',
    (map { "CREATE INDEX ON item USING $_" } 'hash (label)', 'spgist (label)', 'gist (span)', 'gin (tags)', 'brin (id)'),
    'CREATE TABLE queue (n int, filler char(200))', 'CREATE UNLOGGED TABLE cache (span int4range)',
    'CREATE INDEX ON cache USING gist (span)', 'CREATE TABLE moved AS SELECT generate_series(1, 9000) n');

my @often = (
	q{INSERT INTO item (label, span, tags) SELECT md5(random()::text), int4range(n, n + 9), ARRAY[n % 30]
	    FROM generate_series(1, 400) n},
	'UPDATE item SET label = reverse(label) WHERE random() < 0.05',
	'DELETE FROM item WHERE random() < 0.1',
	q{INSERT INTO queue SELECT generate_series(1, 3000), ''}, 'DELETE FROM queue', 'VACUUM queue, item',
	q{BEGIN; INSERT INTO queue SELECT generate_series(1, 1000), ''; ROLLBACK},
	'INSERT INTO cache SELECT int4range(n, n + 1) FROM generate_series(1, 200) n',
	'DROP TABLE IF EXISTS snapshot; CREATE TABLE snapshot AS TABLE item');
my @seldom = ('VACUUM FULL item', 'DROP DATABASE IF EXISTS spare', 'ALTER TABLE moved SET UNLOGGED',
    'REINDEX TABLE CONCURRENTLY item', 'CREATE DATABASE spare', 'ALTER TABLE moved SET LOGGED', 'VACUUM FREEZE',
    'VACUUM FULL pg_class', 'TRUNCATE queue, cache', 'ANALYZE');

# The statements fail while a node changes its role.  Readers set hint bits.
sub
keep_running
{
	my ($name, $step) = @_;
	my $pid = fork // die "$!\n";

	return $pid if $pid != 0;
	FailoverdTest::forget();
	for (my $round = 0; !-e $t->scratch('stop') && getppid != 1; $round++) {
		$t->{runs} = ($name eq 'writer' ? 1e6 : 2e6);
		$step->($round);
	}
	return POSIX::_exit(0);
}

my @children = (
	keep_running(writer => sub {
		$t->run({ quiet => 1, timeout => 60 }, $t->sandbox_argv('psql', 'primary', '-Xq',
		    map { ('-c', $_) } @often, $seldom[ $_[0] % @seldom ]));
	}),
	keep_running(reader => sub {
		$t->run({ quiet => 1, timeout => 60 }, $t->sandbox_argv('psql', $all[ $_[0] % @all ], '-Xq',
		    map { ('-c', "SELECT count(*) FROM $_") } qw(item queue snapshot), 'pg_sleep(0.2)'));
	}));

sub
last_id
{
	return $t->sql('primary', 'SELECT coalesce(max(id), 0) FROM item');
}

# The primary gets WAL that it cannot send, so it has to be rewound.
sub
fail_over
{
	my $old = $t->primary;

	# The lock keeps out a VACUUM FULL, which would hold its own until a standby answers.
	$t->sql($old, join '; ', 'BEGIN', 'LOCK pg_class IN ROW EXCLUSIVE MODE', 'SET LOCAL synchronous_commit = local',
	    q{COPY (SELECT pid FROM pg_stat_replication) TO PROGRAM 'xargs kill -STOP'},
	    "CREATE TABLE unsent$_[0] AS SELECT generate_series(1, 9000)", 'COMMIT');
	$t->kill9($old, 'host');
	$t->wait_until(sub { (($t->status // {})->{primary} // $old) ne $old }, 60, 'the failover') or die "no failover\n";
	return $t->start($old);
}

my $complete = 0;
for my $round (1 .. COMPARISONS) {
	fail_over($round) if $round % 6 == 0;
	$t->kill9($t->primary eq 'n3' ? 'n2' : 'n3', 'postmaster') if $round % 6 == 3;
	$t->wait_healthy or die "not healthy\n";
	my $before = last_id();
	$t->wait_until(sub { last_id() > $before }, 60, 'the writer') or die "the writer has stopped\n";
	my $said = $t->ctl_text('verify');

	like($said, qr/^0 /, "comparison $round finds nothing");
	$said =~ /not compared/ ? note($said) : $complete++;
}
cmp_ok($complete, '>', COMPARISONS / 2, 'most of them were of each node with each');

open my $stop, '>', $t->scratch('stop') or die "$!\n";
close $stop;
waitpid $_, 0 for @children;
my $events = $t->ctl_text('events');
like($events, qr/rewound/, 'nodes were rewound');
unlike($events, qr/corrupt/, 'and no event speaks of corrupt pages');

done_testing;
