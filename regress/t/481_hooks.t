# 481: programs of the user.  One of them refuses a promotion, so the next best
# node is promoted; one hangs, and nothing waits for it beyond its deadline;
# those of the other events are told what happened.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use JSON::PP;
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 3);
my ($hooks, $out) = ($t->scratch('hooks'), $t->scratch('out'));

mkdir $_ or die "$_: $!\n" for $hooks, $out;
chmod 0755, $hooks;
chmod 01777, $out;		# they run as the user of the agents

# A program for an event; what it is given is a line of $out/EVENT.
sub
hook
{
	my ($event, $name, $script) = @_;
	my $path = "$hooks/$event/$name";

	mkdir "$hooks/$event", 0755;
	open my $file, '>', $path or die "$path: $!\n";
	print $file "#!/bin/sh\n$script\n";
	close $file;
	chmod 0755, $path;
	return $path;
}

sub
told
{
	my ($event, $node) = @_;

	return grep { !defined $node || $_->{node} eq $node } map {
	    eval { decode_json($_) } // () } split /\n/, slurp("$out/$event");
}

hook($_, 'note', "echo \"\$(cat)\" >>$out/\$1")
    for qw(after-promote after-demote new-primary event);
$t->{conf} = { hooks => $hooks };
$t->up;
$t->wait_sync(qw(n2 n3)) or die "no synchronous standbys\n";
my $before = $t->wait_coordinator_moved;
my $primary = $before->{primary};
my $ledger = $t->ledger;
ok($ledger->wait_more(20, 30), 'a client writes');

# --- A refusal ---------------------------------------------------------------

# Whoever is asked first refuses: which node is best depends on the load.
my $no = hook('before-promote', '50-no', "mkdir $out/refused 2>/dev/null || "
    . "exit 0\ncat >$out/asked\necho 'for reports only' >&2\nexit 1");

$t->kill9($primary, 'postmaster');
my $status = $t->wait_status(sub { ($_[0]{epoch} // 0) >=
    $before->{epoch} + 2 && $_[0]{health} ne 'no-primary' }, 60,
    'another primary') or die "no failover\n";
my ($asked) = told('asked') or die "no hook was asked\n";
my ($next, $other) = ($asked->{node}, $status->{primary});
isnt($other, $next, "$next is best, but refuses: $other is promoted");
isnt($other, $primary, 'one that was a standby');
cmp_ok($status->{epoch}, '>=', $before->{epoch} + 2, 'an epoch is burnt');
my ($text) = grep { /promotion of \S+ failed/ } map { $_->{text} }
    @{$t->ctl_json('events')->{data}{events}};
like($text // '', qr/promotion of \Q$next\E failed: .*50-no.*for reports/,
    'the events say who refused and why');
ok($ledger->wait_more(20, 30), 'the client goes on');
ok($t->wait_until(sub { (told('after-promote', $other))[0] }, 30,
    'after-promote'), 'after-promote of the new primary');
my ($said) = told('after-promote', $other);
is($said->{primary}, $other, '... with its name');
is($said->{cluster}, $before->{cluster}, '... and the cluster');
for my $node (qw(n1 n2 n3)) {
	ok($t->wait_until(sub { grep { $_->{primary} eq $other }
	    told('new-primary', $node) }, 60, 'new-primary'),
	    "new-primary on $node");
}
ok($t->wait_until(sub { told('after-demote', $primary) }, 60,
    'after-demote'), 'after-demote of the old primary');
is(scalar told('after-promote'), 1, 'nobody else was promoted');
ok($t->wait_until(sub { grep { ($_->{text} // '') =~ /$other is primary of epoch/ }
    told('event') }, 60, 'the event'), 'events are told, too');

# A switchover to who refuses: asked before anything is interrupted.
$before = $t->wait_coordinator_moved;
$next = (grep { $_ ne $before->{primary} } map { $_->{name} }
    @{$before->{nodes}})[0];
hook('before-promote', '50-no', "grep -q '\"cause\":\"switchover\"' || "
    . "exit 0\necho 'not at noon' >&2\nexit 1");
my ($exit, $stdout, $stderr) = $t->ctl('switchover', $next, '--yes');
is($exit, 4, "a switchover to $next is refused");
like($stderr, qr/50-no.*not at noon; the primary was not changed/, '... and says why');
$status = $t->barrier;
is($status->{epoch}, $before->{epoch}, 'the primary has gone on all the time');
hook('before-promote', '50-no', "echo asked >>$out/ahead");
is(($t->ctl('switchover', $next, '--yes'))[0], 0, 'one that is allowed');
is(slurp("$out/ahead"), "asked\n", 'is asked about once');
ok($ledger->wait_more(20, 60), 'the client goes on');

# --- One that hangs -----------------------------------------------------------

unlink $no;
hook('before-promote', '10-hangs', "echo \$\$ >>$out/hung\n"
    . "trap '' TERM\nwhile :; do sleep 1; done");
$before = $t->wait_coordinator_moved;
$t->kill9($before->{primary}, 'postmaster');
$status = $t->wait_status(sub { $_[0]{epoch} > $before->{epoch} &&
    $_[0]{health} ne 'no-primary' }, 60, 'another epoch');
is($status->{epoch}, $before->{epoch} + 1,
    'a program that hangs has not refused: the first promotion succeeds');
ok($ledger->wait_more(20, 30), 'the client goes on');
my @pids = split ' ', slurp("$out/hung");
is(scalar @pids, 1, 'it was run once');
ok($t->wait_until(sub { !grep { kill 0 => $_ } @pids }, 20, 'its end'),
    'it is killed');
is_deeply([ $ledger->lost($status->{primary}) ], [], 'nothing was lost');

done_testing;
