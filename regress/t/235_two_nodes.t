# 235: two nodes and nobody else.  The primary has the only vote: losing the
# other one costs redundancy, losing the primary needs a hand, and neither costs
# a row that was acknowledged or makes a second primary.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 2)->up;
my ($n1, $n2) = map { $t->node($_) } qw(n1 n2);

$t->wait_sync('n2') or die "n2 does not count\n";
my $ledger = $t->ledger;
ok($ledger->wait_more(20, 30), 'a client writes');

sub
nothing_lost
{
	my $primary = $t->primary;

	is_deeply([ $ledger->lost($primary) ], [],
	    'every acknowledged row is there once');
	is_deeply([ $ledger->of_two_primaries ], [],
	    'no two primaries acknowledged');
	is_deeply([ map { $_->name } grep { $_->in_recovery eq 'f' } $n1, $n2 ],
	    [ $primary ], 'one node is read-write, the primary');
}

# Both are what they should be, whichever of them is primary.
sub
both_well
{
	my $status = $t->wait_fresh_status(sub {
		return $_[0]{health} eq 'healthy' &&
		    2 == grep { $_->{role} eq 'primary' ||
		    ($_->{sync} // '') eq 'sync' } @{$_[0]{nodes}};
	}, 120, 'two nodes, one of them a synchronous standby');

	ok($status, 'commits wait for the other one');
	nothing_lost();
	return $status;
}

for my $what ('host', 'agent', 'postmaster') {
	subtest "the second one goes and comes: $what" => sub {
		my $epoch = $t->agreed->{epoch};

		$n2->kill9($what);
		# A postmaster comes back by itself, sooner than it is missed.
		ok($t->wait_sync(), 'commits wait for nobody')
		    if $what ne 'postmaster';
		ok($ledger->wait_more(20, 60), 'the client writes');
		$n2->start;
		my $status = both_well() or return;
		is($status->{epoch}, $epoch, 'the same epoch');
	};
}

# Its agent lives, so nobody's vote is missing.
subtest 'the PostgreSQL of the first one dies' => sub {
	my $epoch = $t->agreed->{epoch};

	$n1->kill9('postmaster');
	ok($t->wait_status(sub { $_[0]{epoch} > $epoch && $_[0]{primary} },
	    60, 'another epoch'), 'a primary of another epoch');
	ok($ledger->wait_more(20, 60), 'the client writes again');
	both_well();
};

# The only vote has followed the primary: (primary, the other one).
sub
by_vote
{
	my $status = $t->wait_status(sub {
		my ($primary) = grep { $_->{role} eq 'primary' }
		    @{$_[0]{nodes}};
		return !$_[0]{stale} && $_[0]{quorum}{voters} == 1 &&
		    $primary && $primary->{voter};
	}, 60, 'the only vote, at the primary');

	ok($status, 'the primary has the only vote') or die "no vote\n";
	return sort { ($b->name eq $status->{primary}) <=>
	    ($a->name eq $status->{primary}) } $n1, $n2;
}

subtest 'a switchover takes the vote along' => sub {
	my ($old, $new) = by_vote();

	is(($t->ctl('switchover', $new->name, '--yes'))[0], 0, 'switched over');
	is((by_vote())[0]->name, $new->name, 'it has the vote');
	both_well();
	$old->kill9('host');
	ok($t->wait_sync(), 'the former primary is lost: commits wait for '
	    . 'nobody');
	ok($ledger->wait_more(20, 60), 'the client writes');
	$old->start;
	both_well();
};

# Nobody else may decide anything, primary or not.
sub
alone
{
	my ($node) = @_;

	ok($t->wait_status(sub { $_[0]{stale} && $node->in_recovery eq 't' },
	    60, 'it is alone and read-only'),
	    'the other one knows that it is alone, and serves reads');
}

subtest 'the primary is lost, and comes back' => sub {
	my ($primary, $other) = by_vote();

	$primary->kill9('host');
	alone($other);
	my ($exit, $out, $err) = $other->ctl('failover', '--yes');
	isnt($exit, 0, 'a failover is refused there') or diag($out);
	$primary->start;
	ok($ledger->wait_more(20, 60), 'the client writes again');
	both_well();
};

subtest 'both are lost, and come back the other way round' => sub {
	my ($primary, $other) = by_vote();

	$_->kill9('host') for $primary, $other;
	$other->start;
	ok($t->wait_status(sub { $_[0]{stale} }, 60, 'it is alone'),
	    'the other one knows that it is alone');
	is($other->answer('SELECT pg_is_in_recovery()'), 't', 'it does not write');
	$primary->start;
	ok($ledger->wait_more(20, 60), 'the client writes again');
	both_well();
};

$ledger->stop;
nothing_lost();
done_testing;
