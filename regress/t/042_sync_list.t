# 042: k = 2: the list rises by way of FIRST, an agent that has just begun
# confirms what it finds, and what two standbys acknowledged survives.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 4, settings => { sync_standbys => 2 })
    ->up;
$t->wait_healthy or die "not healthy\n";

my $list = sub {
	return $t->psql('primary', 'SHOW synchronous_standby_names') // '';
};

# Everything an agent has logged so far.
sub log_of
{
	my ($node) = @_;

	return slurp($t->node($node)->state_dir . '/failoverd.log');
}

# The last list that the agent confirmed is the one in force.
sub confirmed
{
	my ($node) = @_;
	my @lists = log_of($node) =~ /version \d+ is in effect: (.*)/g;

	return @lists && $lists[-1] eq $list->();
}

sub priorities
{
	return $t->psql('primary', 'SELECT string_agg(DISTINCT '
	    . 'sync_priority::text, \',\') FROM pg_stat_replication') // '';
}

subtest 'a greater k' => sub {
	ok($t->wait_until(sub { $list->() =~ /^ANY 2 \((?:"[^"]+",?){3}\)$/ },
	    60, 'k = 2 of three'), 'two of three must acknowledge') or
	    diag($list->());
	ok($t->wait_until(sub { confirmed('n1') }, 30,
	    'the list is confirmed'), 'it is confirmed');
	is(priorities(), '1', 'every walsender has it');
	like(log_of('n1'), qr/verified only with FIRST/,
	    'it went by way of FIRST');
};

my $ledger = $t->ledger;
ok($ledger->wait_more(20, 30), 'a client writes');

subtest 'the agent begins anew' => sub {
	my $before = () = log_of('n1') =~ /version \d+ is in effect/g;
	my $rises = () = log_of('n1') =~ /verified only with FIRST/g;

	$t->replace_agent($t->node('n1'));
	ok($t->wait_until(sub {
		my $now = () = log_of('n1') =~ /version \d+ is in effect/g;
		return $now > $before && confirmed('n1');
	}, 30, 'the list is confirmed again'), 'the list is confirmed again');
	like($list->(), qr/^ANY 2 /, 'it is the same');
	cmp_ok(scalar(() = log_of('n1') =~ /verified only with FIRST/g),
	    '>', $rises,
	    'by way of FIRST: nobody remembers what the walsenders have');
	is(priorities(), '1', 'and every walsender has it');
	is($t->agreed->{primary}, 'n1', 'n1 is still the primary');
	ok($ledger->wait_more(20, 30), 'the client goes on');
};

# All slots are somebody's, and one of ours is missing: the list follows its
# standbys all the same.
subtest 'no slot is free' => sub {
	$t->kill9('n4', 'host');
	ok($t->wait_until(sub { $list->() =~ /^ANY (?!.*n4)/ }, 60,
	    'n4 to leave'), 'n4 leaves the list');
	ok(defined $t->psql('primary', q{
		SELECT pg_drop_replication_slot('failoverd_n4');
		SELECT pg_create_physical_replication_slot('theirs' || i)
		FROM generate_series(1, current_setting('max_replication_slots')
		    ::int - (SELECT count(*) FROM pg_replication_slots)) i},
	    20), 'others take every slot') or diag($t->{psql_error});
	$t->replace_agent($t->node('n1'));
	ok($t->wait_until(sub { log_of('n1') =~
	    /all replication slots are in use/ }, 30, 'the error'),
	    'the agent finds none');
	$t->kill9('n3', 'host');
	ok($t->wait_until(sub { $list->() =~ /^ANY 1 \("n2[^,]*$/ }, 60,
	    'another list'), 'the one standby that is left is waited for');
	defined $t->psql('primary', q{SELECT pg_drop_replication_slot(slot_name)
	    FROM pg_replication_slots WHERE slot_name LIKE 'theirs%'}, 20) or
	    diag($t->{psql_error});
	$t->start($_) for qw(n3 n4);
	ok($t->wait_healthy(120), 'with room for it everybody is back');
	ok($t->wait_until(sub { confirmed('n1') && $list->() =~
	    /^ANY 2 \((?:"[^"]+",?){3}\)$/ }, 60, 'k = 2 of three'),
	    'and in the list');
};

subtest 'the primary dies' => sub {
	$t->barrier;
	$t->kill9('n1', 'postmaster');
	ok($t->wait_status(sub {
		return ($_[0]{primary} // 'n1') ne 'n1' || $_[0]{epoch} > 1;
	}, 30, 'another epoch'), 'another epoch');
	ok($ledger->wait_more(20, 30), 'the client goes on');
	ok($t->wait_healthy, 'the cluster is healthy again');
	my $primary = $t->primary;
	like(log_of($primary), qr/promote: .*read-write in epoch/,
	    "$primary was promoted");
	ok($t->wait_until(sub { confirmed($primary) && $list->() =~ /^ANY 2 /
	    }, 60, 'k = 2 again'), 'two must acknowledge again');
	$ledger->stop;
	is(join(' ', $ledger->lost('primary')), '', 'nothing acknowledged is '
	    . 'lost');
};

done_testing();
