# 052: a rewind is killed in each of its phases, one attempt after the other.
# The node must become a standby again without an operator, and by a rewind.
#
# Group: main

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use RewindTest;

my @phases = ('reading', 'listing', 'comparing', 'fetching data',
    'fetching WAL', 'syncing');

# Each attempt is killed in the first phase that the file "phases" still names.
my $t = RewindTest->new(rewind => <<'SCRIPT');
phase=$(head -n 1 "@DIR@/phases")
[ -n "$phase" ] || exec "@COPY@" "$@"
rest=$(tail -n +2 "@DIR@/phases")
echo "$rest" > "@DIR@/phases"
pipe=$(mktemp -u) && mkfifo "$pipe" || exit 1
"@COPY@" "$@" > "$pipe" 2>&1 &
if grep -q "^failover-copy: $phase" "$pipe"; then
	kill -KILL $!
	echo "$phase" >> "@DIR@/killed"
fi
rm -f "$pipe"
wait
# On a busy machine the kill may come too late, and the next phase needs a turn.
[ -z "$rest" ] || rm -f "$2/pg_failoverd_stage/journal"
kill -KILL $$
SCRIPT
$t->put('killed', '', 0666);
$t->put('phases', join('', map { "$_\n" } @phases), 0666);
$t->up;
my $ledger = $t->ledger;
my $before = $t->wait_healthy or die "not healthy\n";
my $old = $t->lose_diverged($before, 'lost');

ok($t->another_epoch($before), 'a failover');
$old->start;
ok($t->wait_until(sub { slurp($t->path('phases')) !~ /\w/ }, 90,
    'every attempt') && $t->wait_healthy(200), 'healthy, without a hand');
is_deeply([ split /\n/, slurp($t->path('killed')) ], \@phases,
    'an attempt was killed in every phase');
ok($t->has_given_up($old, 'lost'), 'a standby with nothing of its own');
unlike(($t->ctl('events'))[1], qr/was cloned again/, 'it was rewound');
$ledger->stop;
is_deeply([ $ledger->lost($t->primary) ], [], 'no acknowledged row is lost');

done_testing;
