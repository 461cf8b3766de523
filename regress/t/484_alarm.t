# 484: the alarm hook runs once for the cluster, through the examples of
# contrib/alarm: for a stopped standby, a failover, a lost majority and the
# all-clear, and not again when the coordinator changes.
#
# A state that lasts five seconds is an alarm of its own, so the number of alarms
# depends on how long an election and a failover take.
#
# Group: timers
# Needs: machine curl

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use AlarmReceiver;
use FailoverdTest;

my $t = FailoverdTest->new(nodes => 3, timers => 'product');
my $receiver = AlarmReceiver->new($t);
my @nodes = qw(n1 n2 n3);

sub texts { return join "\n", map { $_->{text} } @{$_[0]} }

sub other_than
{
	my %excluded = map { $_ => 1 } @_;

	return grep { !$excluded{$_} } @nodes;
}

# Tests that one alarm has arrived since the last call, and returns it.
sub one_alarm
{
	my ($what, $health) = @_;
	my @alarms = $receiver->take($what, sub { $_[0]{health} eq $health });

	is(scalar @alarms, 1, "$what: one alarm")
	    or diag(map { $_->{text} } @alarms);
	return $alarms[-1];
}

# While a crashed node recovers, each stage that lasts is an alarm of its own.
sub all_clear
{
	my ($what) = @_;
	my @alarms = $receiver->take($what, sub { $_[0]{health} eq 'healthy' });

	is(scalar(grep { $_->{health} eq 'healthy' } @alarms), 1,
	    "$what: one all-clear");
	return @alarms;
}

$t->up;
my $status = $t->wait_coordinator_moved;
my ($primary, $coordinator) = @$status{qw(primary coordinator)};
my ($standby) = other_than($primary, $coordinator);

# --- A hook on one node, which is not the coordinator -------------------------

my ($exit, $out, $err) = $t->ctl(qw(alarm test));
is($exit, 4, 'alarm test fails if no node has the hook');
like($out, qr/^$_: no alarm hook/m, "... and names $_") for @nodes;

$receiver->enable($standby);
$t->wait_until(sub { ($t->ctl(qw(alarm test), $standby))[0] == 0 }, 30,
    'the reloaded configuration') or die "the hook is not in use\n";
is(one_alarm('a test of one node', 'test')->{node}, $standby, '... from it');
($exit, $out) = $t->ctl(qw(alarm test));
is($exit, 0, 'alarm test succeeds if one node has the hook');
like($out, qr/^$standby: mail succeeded\n    queued$/m,
    '... and shows what the program printed');
like($out, qr/^$primary: no alarm hook/m, '... and which nodes lack it');
one_alarm('a test of all nodes', 'test');
is(($t->ctl(qw(alarm test n9)))[0], 3, 'an unknown node is refused');

$t->ctl('pause');
my $alarm = one_alarm('paused failover', 'degraded');
is_deeply([ @$alarm{qw(event node reporter previous_health primary)} ],
    [ 'alarm', $standby, $coordinator, 'healthy', $primary ],
    '... which the coordinator sends through the node with the hook');
my ($mail) = grep { /paused/ } $receiver->mails;
my ($headers, $body) = split /\n\n/, $mail, 2;
like($headers, qr/\ATo: dba\@example.org\nSubject: \Q$alarm->{subject}\E\n/,
    '... also by mail');
is($body, $alarm->{body}, '... with the same body');
like($alarm->{body}, qr/paused.*\n.*failoverctl resume/, '... with the remedy');
$receiver->enable($primary, $coordinator);

# --- Another coordinator, and a stopped standby -------------------------------

$t->kill9($coordinator, 'agent');
$t->wait_status(sub { !$_[0]{stale} && $_[0]{coordinator} ne $coordinator },
    60, 'another coordinator') or die "the coordinator stays\n";
$t->start($coordinator);
$t->wait_status(sub { !$_[0]{stale} &&
    !grep { !defined $_->{age_ms} } @{$_[0]{nodes}} }, 60,
    'the return of the former coordinator') or die "it does not return\n";
$t->kill9($coordinator, 'host');
$alarm = one_alarm('a new coordinator, then a stopped standby', 'degraded');
isnt($alarm->{reporter}, $coordinator, '... from the new coordinator');
like(texts($alarm->{new}), qr/^$coordinator: /m, '... names the standby');
unlike(texts($alarm->{new}), qr/paused/, '... and repeats nothing');
like(texts($alarm->{warnings}), qr/paused/, '... but lists all warnings');

$t->start($coordinator);
$t->ctl('resume');
like(texts([ map { @{$_->{ended}} } all_clear('the standby is back') ]),
    qr/^$coordinator: /m, '... and its warning has ended');

# --- Another primary ----------------------------------------------------------

is(($t->ctl('switchover', $standby, '--yes'))[0], 0, 'a switchover');
$alarm = one_alarm('a switchover that leaves the cluster healthy', 'healthy');
is_deeply([ @$alarm{qw(previous_primary primary)} ], [ $primary, $standby ],
    '... names both primaries');

$primary = $t->wait_coordinator_moved->{primary};
$t->kill9($primary, 'host');
$alarm = one_alarm('a failover', 'degraded');
is_deeply([ @$alarm{qw(previous_primary primary)} ], [ $primary, $t->primary ],
    '... names both primaries');
$t->start($primary);
is(scalar(grep { $_->{primary} ne $_->{previous_primary} }
    all_clear('the former primary is back')), 0, '... and no second failover');

# --- A lost majority, and a restart of all agents -----------------------------

$status = $t->wait_coordinator_moved;
my ($survivor) = other_than(@$status{qw(primary coordinator)});
kill KILL => map { $t->node($_)->pids('agent') } other_than($survivor);
$alarm = one_alarm('a lost majority', 'unknown');
is($alarm->{subject}, "$status->{cluster}: $survivor cannot reach a majority",
    '... says what the node knows');
is($alarm->{primary}, undef, '... and names no primary');

$t->wait_until(sub { FailoverdTest::slurp($t->node($survivor)->state_dir
    . '/alarm.json') =~ /"unknown".*"unsent":\[\]/ }, 30, 'the stored alarm') or
    die "the alarm is not stored\n";
$t->kill9($survivor, 'agent');
$t->start($_) for other_than($survivor), $survivor;
($alarm) = all_clear('all agents are restarted');
is($alarm->{previous_health}, 'unknown', '... which remember the last alarm');

# --- A power cut of all hosts -------------------------------------------------

$t->kill9($_, 'host') for @nodes;
my $off = FailoverdTest::now();
$t->wait_until(sub { FailoverdTest::now() - $off > 12 }, 30, 'a long outage');
$t->start($_) for @nodes;
ok((grep { ($_->{outage}{cause} // '') eq 'all down' &&
    $_->{body} =~ /no commit was possible/ } all_clear('all hosts are back')),
    '... and the outage is reported');

ok($t->wait_until(sub { $receiver->mails == $receiver->posts }, 30, 'the hook'),
    'each alarm was also one mail');

done_testing;
