# 292: one failover after the other, by kill -9 of whoever is primary; after
# each the cluster is whole without a hand.  MARATHON_N says how many;
# `make marathon N=100` is for that.  MARATHON_POWER=1 takes the power of the
# whole host every other time.
#
# Group: faults
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

use constant MB => 1024 * 1024;

my $rounds = $ENV{MARATHON_N} // 3;
my $t = FaultTest->new(nodes => 3, settings => { sync_join => '1s' },
    conf => { log_level => 'info' })->up;
my $ledger = $t->ledger;
my (@outages, @heals);

sub
size_of
{
	my ($path) = @_;
	my ($kilobytes) = $t->run_ok(60, 'du', '-sk', $path) =~ /^(\d+)/;

	return $kilobytes * 1024;
}

# What a node keeps besides the data: WAL, slots, its agent's files.
sub
kept
{
	my ($node) = @_;
	my @aside = glob $node->data_dir . '.*';

	return { wal => size_of($node->data_dir . '/pg_wal'),
	    state => size_of($node->state_dir),
	    aside => scalar @aside };
}

sub
percentile
{
	my ($part, @values) = @_;
	my @sorted = sort { $a <=> $b } @values;

	return $sorted[int($part * $#sorted + 0.5)];
}

sub
distribution
{
	my ($what, @values) = @_;

	diag(sprintf '%s of %d: least %.2f, median %.2f, p90 %.2f, p99 %.2f, '
	    . 'most %.2f s', $what, scalar @values,
	    map { percentile($_, @values) } 0, 0.5, 0.9, 0.99, 1);
}

# A host is back when another leads: sooner it might go on as primary, without
# a failover.
sub
one_round
{
	my ($round) = @_;
	my $before = $t->wait_whole or return "round $round: not whole\n";
	my $old = $t->node($before->{primary});
	my $since = FailoverdTest::now();
	my $power = $ENV{MARATHON_POWER} && $round % 2 == 0;

	$power ? $old->lose_power : $old->kill9('postmaster');
	$t->wait_status(sub {
		return !$_[0]{stale} && defined $_[0]{primary} &&
		    $_[0]{epoch} > $before->{epoch};
	}, FaultTest::HEAL, 'the next epoch') or
		return "round $round: no failover\n";
	$old->boot if $power;
	$ledger->wait_more(3, FaultTest::HEAL) or
	    return "round $round: a client does not write\n";
	$t->wait_whole or return "round $round: it does not heal\n";
	push @heals, FailoverdTest::now() - $since;
	push @outages, $ledger->outage($since);
	# A row that is lost stays lost, and there are ever more to look at.
	return '' if $round % 10 && $round != $rounds;
	my @lost = $ledger->lost($t->primary);
	return "round $round: lost @lost\n" if @lost;
	my @twice = $ledger->of_two_primaries;
	return @twice ? "round $round: two primaries: @twice\n" : '';
}

my $failure = '';
my $round = 0;
my @before;

while (!$failure && $round < $rounds) {
	$failure = one_round(++$round);
	@before = map { kept($_) } $t->nodes if $round == 1;
	note(sprintf 'round %d: %.2f s without a commit, whole after %.1f s',
	    $round, $outages[-1], $heals[-1]) if !$failure;
}
is($failure, '', "$rounds failovers, each healed by itself, nothing lost");
if (@outages) {
	distribution('no commit, the longest', @outages);
	distribution('full redundancy', @heals);
}
is(scalar(grep { /event: n\d+ is cloned again/ } map { split /\n/, slurp(
    $_->state_dir . '/failoverd.log') } $t->nodes), 0,
    'old primaries follow or are rewound, none is copied anew');
for my $i (0 .. $#before) {
	my $node = ($t->nodes)[$i];
	my $now = kept($node);
	my $name = $node->name;

	# PostgreSQL keeps what max_wal_size allows, however often it moved.
	cmp_ok($now->{wal}, '<', 1280 * MB, "$name: WAL does not pile up");
	cmp_ok($now->{state}, '<', $before[$i]{state} + 160 * MB,
	    "$name: the agent's files do not pile up");
	cmp_ok($now->{aside}, '<=', 1, "$name: nor do old directories");
}
my @slots = split /\n/, $t->primary_node->psql('SELECT slot_name, '
    . "coalesce(wal_status, 'none') FROM pg_replication_slots ORDER BY 1",
    20) // '';
my @others = map { s/-/_/gr } grep { $_ ne $t->primary } map { $_->name }
    $t->nodes;
is_deeply([ map { (split /\|/)[0] } @slots ],
    [ map { "failoverd_$_" } sort @others ], 'one slot for each other node');
is(scalar(grep { /\|(?:lost|unreserved)$/ } @slots), 0, 'none is lost');

done_testing;
