# 485: an alarm is not lost when a hook fails, and only one of two agents
# without a majority sends it.
#
# Group: operations
# Needs: curl

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use AlarmReceiver;
use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 5);
my $receiver = AlarmReceiver->new($t);
my @nodes = map { "n$_" } 1 .. 5;

sub has_failure
{
	return scalar grep { ($_->{command} // '') eq 'failoverctl alarm test' }
	    @{$_[0]{warnings}};
}

$t->up;
my $status = $t->wait_coordinator_moved;
my $coordinator = $t->node($status->{coordinator});
$receiver->enable(@nodes);

# --- No receiver is available -------------------------------------------------

$receiver->go_down;
$t->ctl('pause');
ok($t->wait_status(\&has_failure, 60, 'the warning'),
    'status warns of an alarm that could not be sent');
my ($exit, $out) = $t->ctl(qw(alarm test n1));
is($exit, 4, 'alarm test fails too');
like($out, qr/the mail server is down.*\b403\b/s, '... and says why');

$t->ctl('resume');
$t->wait_until(sub { slurp($coordinator->state_dir . '/alarm.json') =~
    /healthy again/ }, 60, 'the all-clear') or die "there is no all-clear\n";
$receiver->come_up;
my @alarms = $receiver->take('a later attempt', sub { 1 });
is_deeply([ map { $_->{health} } @alarms ], ['healthy'],
    'one alarm arrives when the receiver is back');
like($alarms[0]{body}, qr/could not be sent:\n- .*degraded.*paused/,
    '... and lists the alarm that was missed');
ok($t->wait_status(sub { !has_failure($_[0]) }, 60, 'no warning'),
    '... and the warning ends');

# --- One program fails on the coordinator only --------------------------------

my $pages = $t->scratch('pages');
AlarmReceiver::write_file($pages, 0666, '');
AlarmReceiver::write_file($receiver->hook_dir . '/pager', 0755, <<"END");
#!/bin/sh
[ "\$FAILOVERD_CONFIG" != '@{[ $coordinator->conf ]}' ] || exit 1
echo "\$FAILOVERD_HEALTH" >>'$pages'
END
$t->ctl('pause');
is(scalar $receiver->take('paused failover', sub { 1 }), 1, 'one alarm');
ok($t->wait_until(sub { slurp($pages) ne '' }, 60, 'the pager'),
    'another node runs the program that failed');
is(($t->ctl(qw(alarm test), $coordinator->name))[0], 1,
    'alarm test exits with 1 if one of several programs fails');
is(scalar $receiver->take('the test', sub { $_[0]{health} eq 'test' }), 1,
    'the programs that had succeeded were not run again');
is(slurp($pages), "degraded\n", 'and no third node ran the other program');

# --- Two agents without a majority --------------------------------------------

kill KILL => map { $t->node($_)->pids('agent') } qw(n1 n2 n3);
@alarms = $receiver->take('a lost majority', sub { 1 });
is_deeply([ map { "$_->{health} $_->{reporter}" } @alarms ], ['unknown n4'],
    'the older of two members reports the lost majority');
is_deeply($alarms[0]{ended}, [], '... and does not say that the pause is over');
$t->start($_) for qw(n1 n2 n3);
@alarms = $receiver->take('the majority', sub { $_[0]{health} ne 'unknown' });
is_deeply([ map { $_->{previous_health} } @alarms ], ['unknown'],
    'the next alarm is about the return of the majority');

done_testing;
