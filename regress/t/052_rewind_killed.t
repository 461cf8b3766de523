# 052: a former primary with WAL of its own becomes a standby again by a rewind,
# without an operator.  The rewind is killed before it has a stage, with half a
# stage, and with a complete one.  Test 065 kills it at the steps in between.
#
# Group: main

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use RewindTest;
use StopPoint;

my $t = RewindTest->new->up;
my $ledger = $t->ledger;
my $before = $t->wait_healthy or die "not healthy\n";
my $old = $t->lose_diverged($before, 'lost');
my ($begun, $fetching, $staged) = map { StopPoint->on_node($old, $_) }
    'rewind-begun', 'copy-fetching', 'copy-staged';
my $stage = $old->data_dir . '/pg_failoverd_stage';

ok($t->another_epoch($before), 'a failover');
$old->start;
$begun->kill9;
$fetching->wait_reached;
ok(-d $stage && !-e "$stage/journal", 'the second attempt has half a stage');
$fetching->kill9;
$staged->wait_reached;
ok(-e "$stage/journal", 'the third has a complete one');
$begun = StopPoint->on_node($old, 'rewind-begun');
$staged->kill9;
ok($t->wait_healthy(90), 'healthy, without a hand');
is($begun->pid, undef, 'that stage was installed without a fourth attempt');
ok($t->has_given_up($old, 'lost'), 'a standby with nothing of its own');
like(slurp($old->state_dir . '/failoverd.log'), qr/: rewound$/m, 'it was rewound');
unlike(($t->ctl('events'))[1], qr/cloned\s+again/, 'and not cloned again');
$ledger->stop;
is_deeply([ $ledger->lost($t->primary) ], [], 'no acknowledged row is lost');

done_testing;
