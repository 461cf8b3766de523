# 254: power cuts at random moments, which lose whatever was not synced, leave no
# node in doubt about its files.  POWER_CUTS says how many, and SEED which.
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

my $cuts = $ENV{POWER_CUTS} // 6;
my $t = FaultTest->new(nodes => 3, settings => { sync_join => '1s' },
    conf => { log_level => 'info' }, disks => { state => 300, data => 1200 }, volatile => 1,
    parameters => { shared_buffers => '2MB', max_wal_size => '48MB', min_wal_size => '32MB' })->up;

srand($ENV{SEED} // 1);
$t->wait_whole;
my $ledger = $t->ledger;
# The test's own copy of initdb's files was not synced.
$t->run_ok(60, qw(sync -f), map { ($_->data_dir, $_->state_dir) } $t->nodes);

# Files are created, written and removed, and every second round has a checkpoint.
sub work
{
	my ($node) = @_;

	$node->psql('DROP TABLE IF EXISTS churn; CREATE TABLE churn AS ' .
	    'SELECT n, md5(n::text) FROM generate_series(1, 30000) n', 20);
	$node->psql('CHECKPOINT', 20) if rand() < 0.5;
	return;
}

for my $cut (1 .. $cuts) {
	my $primary = $t->primary_node;
	my @off = rand() < 0.5 ? $t->nodes : ($t->nodes)[ rand 3 ];
	my $before = (qw(nothing nothing agent postmaster))[ rand 4 ];

	work($primary) for 0 .. rand 3;
	$off[0]->kill9($before) if $before ne 'nothing';
	$ledger->wait_more(1 + int rand 40, FaultTest::HEAL) or die "nobody can write\n";
	$_->cut for @off;
	$_->lose_power for @off;
	$_->boot for @off;
	ok($t->wait_whole, "power cut $cut of @{[ map { $_->name } @off ]}, after the loss of $before") or
	    last;
}
is_deeply([ $ledger->lost($t->primary) ], [], 'no commit is lost');
is_deeply([ map { slurp($_->state_dir . '/failoverd.log') =~ /^.* ERROR +look: .*$/mg } $t->nodes ],
    [], 'no agent has logged a doubt');
unlike($t->ctl_text('events'), qr/compared|goes on, although|older copy|was changed/,
    'and there is no event of one');

done_testing;
