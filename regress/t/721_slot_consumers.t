# 721: pg_recvlogical and a subscriber go through switchovers, crashes and lost
# hosts under load, with schema changes and VACUUM between them.  Each gets every
# row, unless the cluster reports that it was ahead.  No slot is lost.
#
# FAILOVERD_ROUNDS sets the number of changes of the primary.
#
# Group: operations
# With --all: 16 18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use LogicalTest;

my $t = LogicalTest->new(settings => { copy_logical_slots => 'on' })->up;
# From 17 on, PostgreSQL copies the subscriber's slot, and failoverd the other.
my $with = $t->sql('SHOW server_version_num') >= 170000 ? 'WITH (failover)' : '';

$t->create_ledger('CREATE PUBLICATION p FOR TABLE ledger');
$t->sql("SELECT pg_create_logical_replication_slot('file', 'test_decoding')");
$t->start_outside;
$t->outside('CREATE TABLE ledger (n bigint, extra int)',
    "CREATE SUBSCRIPTION reader CONNECTION '" . $t->conninfo . "' PUBLICATION p $with");
my $file = $t->background('pg_recvlogical', '-d', $t->conninfo,
    qw(--slot file --start -s 1 -F 1 -f -));
my $ledger = $t->ledger;
my %received = (
	file => sub { FailoverdTest::slurp($file) =~ /INSERT: n\[bigint\]:(-?\d+)\s/g },
	reader => sub { split ' ', $t->outside('SELECT n FROM ledger') });
my %excused;

for my $round (1 .. $ENV{FAILOVERD_ROUNDS} // 6) {
	my $fault = qw(host switchover postmaster)[ $round % 3 ];

	$t->wait_copied;
	$t->sql('ALTER TABLE ledger ' . ($round % 2 ? 'ADD extra int' : 'DROP extra'),
	    'VACUUM FULL pg_attribute', 'VACUUM pg_class, ledger');
	my $old = $t->primary;
	$fault eq 'switchover' ? $t->command(qw(switchover --yes)) :
	    $t->fail_primary($fault);
	isnt($t->primary, $old, "round $round, $fault: the primary has changed");
	$t->start($old) if $fault eq 'host';
	$ledger->wait_more(20, 60) or die "no writes\n";

	my @rows = split ' ', $t->sql('SELECT n FROM ledger');
	my $epoch = $t->agreed->{epoch};
	$t->sql("INSERT INTO ledger VALUES (-$round)", 'CHECKPOINT');
	for my $slot (sort keys %received) {
		my %got;

		$t->wait_until(sub { %got = map { $_ => 1 } $received{$slot}->();
		    $got{-$round} }, 90, "the last row in $slot") or die "no row\n";
		my @missing = grep { !$got{$_} && !$excused{$slot}{$_}++ } @rows;
		ok(!@missing || $t->wait_status(sub {
			grep { $_->{text} =~ /epoch $epoch: [^;]*$slot/ }
			    FailoverdTest::findings_of($_[0], 'logical_slot_unsafe');
		}, 10, 'the finding'), "$slot misses " . @missing . ' of ' . @rows
		    . ' rows, and none unreported');
	}
}
$ledger->stop;
is_deeply([ $ledger->lost($t->primary) ], [], 'the cluster has every row');
is_deeply([ FailoverdTest::findings_of($t->barrier, 'logical_slot_lost') ], [],
    'no slot was reported as lost');

done_testing;
