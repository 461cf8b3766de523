# 210: what the network can do to a cluster of three hosts, with clients
# beside it and on each of its hosts.  Whatever is cut, for whom and in which
# direction: nothing acknowledged is lost, nobody else writes meanwhile, and
# the cluster is whole once the network is.
#
# Group: main
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FaultTest;

my $t = FaultTest->new(nodes => 3)->up;
my $ledger = $t->ledger;

# What a reader on that host gets from its address, which no cut is between.
sub
read_inside
{
	my ($node, $sql) = @_;
	my ($exit, $out) = $t->run({ timeout => 10 },
	    $t->{network}->enter($node->name), 'psql', '-XAtq', '-d',
	    'hostaddr=' . $node->address . ' port=' . $node->pg_port
	    . ' user=ledger dbname=postgres connect_timeout=5', '-c', $sql);

	chomp $out;
	return $exit == 0 ? $out : 'no answer';
}

# Without a majority it serves reads, and its own agent says so.
sub
reads_go_on
{
	my ($node, $least) = @_;

	ok($t->wait_until(sub { read_inside($node, 'SELECT '
	    . "pg_is_in_recovery() AND count(*) >= $least FROM ledger") eq
	    't' }, 60, 'reads from ' . $node->name),
	    'it serves reads, as a standby, with every row it acknowledged');
	ok($t->wait_until(sub {
		my (undef, $out) = $node->ctl('status');
		return $out =~ /read-only: no majority: ${\$node->name} /;
	}, 60, 'its status'), 'and its agent says that it is read-only');
}

# The clients that can reach the new primary write; the old one is fenced, as
# seen from inside the cut.
sub
deposed
{
	my ($before, $old) = @_;

	ok($t->wait_moved($before), 'another primary');
	ok($ledger->wait_more(10, 60, 'beside'), 'the client beside writes');
	ok($t->wait_until(sub { ($old->psql('SELECT pg_is_in_recovery()')
	    // 'silent') ne 'f' }, 60, 'the old primary to be fenced'),
	    'the old primary is not read-write');
}

$t->survives('the host of the primary is lost' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	$old->lose_power;
	ok($t->wait_moved($before), 'another primary');
	ok($ledger->wait_more(10, 60, 'beside'), 'the client beside writes');
	$old->boot;
});

$t->survives('the primary is cut off' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my $acknowledged = $ledger->acknowledged;

	$old->cut;
	deposed($before, $old);
	reads_go_on($old, $acknowledged);
	$old->heal;
});

$t->survives('a standby is cut off' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);

	$standby->cut;
	reads_go_on($standby, 1);
	ok($ledger->wait_more(10, 60, 'beside'), 'the client beside writes');
	$t->is_same_reign($before);
	my $why = $t->explained($before->{primary});
	like($why, qr/not a candidate: ${\$standby->name}: its agent is not reporting/,
	    'explain says why it could not be promoted');
	like($why, qr/not a candidate: $before->{primary}: it is the primary/,
	    '... and why not the primary');
	like($why, qr/candidate 1: ${\($t->standbys($before))[1]->name} /,
	    '... and who would be');
	$standby->heal;
});

$t->survives('the primary hears nobody' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	$old->cut_one_way('in');
	deposed($before, $old);
	$old->heal;
});

$t->survives('nobody hears the primary' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	$old->cut_one_way('out');
	deposed($before, $old);
	$old->heal;
});

# Its agent answers and its PostgreSQL writes: a failover would help those
# clients only who are not beside it, so there is none, and nothing is lost.
$t->survives('the PostgreSQL ports of the primary alone' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	$old->cut_port('pg_port');
	ok($t->wait_status(sub {
		return !$_[0]{stale} && (!$t->is_whole($_[0]) ||
		    $_[0]{epoch} != $before->{epoch});
	}, 60, 'the cut to be seen'), 'it is seen');
	$old->heal;
	# Seconds later it is replaced for that reason, see t/542; for no other.
	my $epoch = $t->agreed->{epoch};
	like($epoch == $before->{epoch} ? 'same' : ($t->ctl('history', $epoch))[1],
	    qr/^same|clients\s+cannot\s+reach/, 'it is not taken for dead');
});

# Without a lease it may not write, whoever still reaches its PostgreSQL.
$t->survives('the agent ports of the primary alone' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	$old->cut_port('agent_port');
	deposed($before, $old);
	$old->heal;
});

$t->survives('the primary and the coordinator are lost together' => sub {
	my ($before) = @_;
	my @lost = map { $t->node($before->{$_}) } qw(primary coordinator);

	$_->cut for @lost;
	$_->kill9('host') for @lost;
	my ($left) = grep { my $n = $_->name;
	    !grep { $_->name eq $n } @lost } $t->nodes;
	ok($t->wait_until(sub { my $s = $t->status; $s && $s->{stale} }, 60,
	    'the one that is left to know that it is alone'),
	    'the one that is left knows that it is alone');
	isnt($left->psql('SELECT pg_is_in_recovery()', 10), 'f',
	    'it does not write');
	$_->boot for @lost;
});

$t->survives('the primary and one standby cannot see each other' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my ($other) = $t->standbys($before);

	$old->cut($other->name);
	ok($t->wait_status(sub {
		return !$_[0]{stale} && !$t->is_whole($_[0]);
	}, 60, 'the cut to be seen'), 'it is seen');
	ok($ledger->wait_more(10, 60, 'beside'), 'the client beside writes');
	$t->is_same_reign($before);
	$old->heal;
});

$t->survives('the cable of the primary is loose' => sub {
	my ($before) = @_;
	my $old = $before->{primary};

	for my $turn (1 .. 50) {
		$t->{network}->link_set($old, 'down');
		select undef, undef, undef, 0.02 * ($turn % 6);
		$t->{network}->link_set($old, 'up');
		select undef, undef, undef, 0.02 * ($turn % 5);
	}
	ok($t->agreed->{primary}, 'there is a primary');
});

# The same with the times that a new cluster has.
my ($exit, $out, $err) = $t->ctl('config', 'unset', qw(detect lease hang
    sync_join --yes));
is($exit, 0, 'default settings') or diag($out, $err);

$t->survives('default settings: the host of the primary is lost' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	$old->lose_power;
	ok($t->wait_moved($before), 'another primary');
	$old->boot;
});

$t->survives('default settings: the primary is cut off' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	$old->cut;
	deposed($before, $old);
	$old->heal;
});

done_testing;
