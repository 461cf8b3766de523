# 301: clones of a cluster of three while its nodes fail: a copy from a
# standby with its WAL elsewhere, the coordinator killed half way; the source
# killed half way; the primary dead when the copy has just ended.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use CloneTest;
use FailoverdTest qw(slurp);
use StopPoint;

my $t = CloneTest->new(nodes => 3)->up;
$t->wait_coordinator_moved;
my $primary = $t->node($t->primary);
my $wal = $t->dir . '/n4/wal';
my $ledger = $t->ledger;

sub streams
{
	my ($node, $what) = @_;

	return ok($t->wait_status(sub {
		my $line = $node->status($_[0]) // return 0;
		return ($line->{state} // '') eq 'streaming';
	}, 60, $node->name . ' streaming'), $what);
}

$t->make_large;

subtest 'from a standby, unless told otherwise' => sub {
	my $n4 = $t->bare_host('n4');
	my $job = $t->clone_begin($n4, '--max-rate', '4M', '--wal-dir',
	    $wal);
	my $text = $t->hold($job);
	my ($source) = $text =~ /copying from (\S+):/;

	isnt($source, $primary->name, 'the primary is left in peace');
	ok($t->node($source)->psql('SELECT pg_is_in_recovery()') eq 't',
	    "$source is a standby");

	# The next coordinator goes on where this one was.
	my $coordinator = $t->coordinator;
	$t->node($coordinator)->kill9('agent');
	isnt($t->barrier->{coordinator}, $coordinator, 'another coordinator');
	$t->release;
	my $end = $t->job_end($job, 120) or return;
	is($end->{state}, 'done', "coordinator $coordinator killed half way: "
	    . 'the clone came to its end') or diag($end->{text});
	$t->node($coordinator)->start;
	streams($n4, 'n4 streams');
	is($n4->psql('SELECT count(*) FROM large'),
	    $primary->psql('SELECT count(*) FROM large'), 'all data');
	ok(-l $n4->data_dir . '/pg_wal', 'its WAL is elsewhere');
	is(readlink $n4->data_dir . '/pg_wal', $wal, '... there');
};

subtest 'the source is killed half way' => sub {
	$t->wait_healthy(90) or die "not healthy\n";
	my $n5 = $t->bare_host('n5');
	my $old = $t->primary;
	my $job = $t->clone_begin($n5, '--max-rate', '4M', '--source', $old);
	my $text = $t->hold($job);

	like($text, qr/copying from \Q$old\E:/, 'from the one that was named');
	$t->node($old)->kill9('host');
	$t->release;
	ok($t->wait_status(sub {
		defined $_[0]{primary} && $_[0]{primary} ne $old;
	}, 60, 'another primary'), 'another one takes over');
	my $end = $t->job_end($job, 150) or return;
	is($end->{state}, 'done', 'the clone is begun again and comes to its '
	    . 'end') or diag($end->{text});
	streams($n5, 'n5 streams');
	my $new = $t->node($t->primary);
	is($n5->psql('SELECT count(*) FROM large'),
	    $new->psql('SELECT count(*) FROM large'), 'with all the data');
	$t->node($old)->start;
};

subtest 'the primary dies when the copy has come to its end' => sub {
	$t->wait_healthy(90) or die "not healthy\n";
	my $n6 = $t->bare_host('n6');
	my $log = $n6->state_dir . '/failoverd.log';
	my $point = StopPoint->on_node($n6, 'copy-configured');
	my $job = $t->clone_begin($n6);

	$point->wait_reached;
	$t->node($t->primary)->kill9('postmaster');
	ok($t->wait_until(sub { slurp($log) =~
	    /copying from .*order: nothing to do/s }, 60, 'the failover'),
	    'the failover withdraws the order to copy');
	$point->release;
	my $end = $t->job_end($job, 90) or return;
	is($end->{state}, 'done', 'it is a standby of the next one') or
	    diag($end->{text});
	streams($n6, 'n6 streams');
	is(scalar(() = slurp($log) =~ / directory: copying from /g), 1,
	    'with the copy that it had');
};

# The ledger knows the first three hosts alone, and a new one may lead by now.
ok(defined $t->psql('primary', 'CREATE TABLE at_last ()', 60), 'clients write')
    or diag($t->{psql_error});
$ledger->stop;
is_deeply([ $ledger->lost($t->primary) ], [], 'no acknowledged row is lost');

done_testing;
