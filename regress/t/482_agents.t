# 482: the agents themselves, while a client writes: all of them restarted one
# after the other, the log level changed while they run, a support bundle
# without any secret; and another cluster on the same host that notices none
# of it.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(one_line slurp);

my $t = FailoverdTest->new(nodes => 3)->up;
my $beside = FailoverdTest->new(nodes => 2)->up;
my $before = $t->wait_coordinator_moved;
my $neighbour = $beside->wait_status(sub { $_[0]{health} ne 'no-primary' }, 60,
    'a primary beside') or BAIL_OUT('no cluster beside');
my @names = map { $_->{name} } @{$before->{nodes}};
my ($second) = grep { $_ ne $before->{primary} } @names;
my $ledger = $t->ledger;
ok($ledger->wait_more(20, 30), 'a client writes');

sub
processes
{
	my ($cluster, @nodes) = @_;

	return { map { my $node = $_; map { ("$node $_" =>
	    join ' ', $cluster->node($node)->pids($_)) }
	    qw(agent guard postmaster) } @nodes };
}

sub
start_of
{
	my ($node) = @_;
	my (undef, $out) = $t->node($node)->ctl('--format', 'json', 'version');

	return $out =~ /"start":(\d+)/ ? $1 : undef;
}

sub
began_anew
{
	my ($node, $start) = @_;

	return (start_of($node) // $start) != $start;
}

# --- Versions -----------------------------------------------------------------

my $own = $t->ctl_json('version')->{data};
is_deeply([ map { [ @$_{qw(agent_version agent_commit)} ] }
    @{$t->wait_healthy->{nodes}} ],
    [ ([ @$own{qw(version commit)} ]) x @{$before->{nodes}} ],
    'status has the version and the commit of every agent');

# --- Log level ----------------------------------------------------------------

my $log = $t->node($second)->state_dir . '/failoverd.log';
unlike(slurp($log), qr/ DEBUG /, "$second logs no debug messages");
my ($exit, $out, $err) = $t->node($before->{primary})->ctl('set', $second,
    'log_level=debug');
is($exit, 0, 'set, asked of another agent') or diag($err);
like($out, qr/^\Q$second\E: log_level is debug until/, '... says until when');
$t->node($second)->ctl('jobs');
like(slurp($log), qr/ DEBUG control: jobs$/m, 'it logs more');
kill HUP => $t->node($second)->pids('agent');
ok($t->wait_until(sub { slurp($log) =~
    /conf: "log_level" has changed and is now in effect/ }, 20, 'SIGHUP'),
    'SIGHUP: the file counts again, and the log says so');
for my $case ([ 3, 'log_level=loud' ], [ 3, 'http=' ], [ 64, 'loud' ],
    [ 3, 'n9', 'log_level=info' ], [ 64, 'n:9', 'log_level=info' ],
    [ 64, $second, 'log_level=info', 'more' ]) {
	my ($want, @args) = @$case;

	($exit, $out, $err) = $t->node('n1')->ctl('set', @args);
	is($exit, $want, "set @args: refused");
	ok(one_line($err), '... in a line') or diag($err);
}
($exit, $out, $err) = $t->ctl('set', 'durability=async');
like($err, qr/^HINT: .*: failoverctl config set durability=async$/m,
    'a setting of the cluster: what changes it');

# --- Restarts ------------------------------------------------------------------

my $processes = processes($t, @names);
my %start = map { $_ => start_of($_) // die "$_ does not answer\n" } @names;
($exit, $out, $err) = $t->node('n2')->ctl('agent-restart', $second);
is($exit, 0, "agent-restart $second") or diag($err);
ok(began_anew($second, $start{$second}), '... it began anew');
ok($t->wait_fresh_status(sub { !grep { !$_->{reachable} } @{$_[0]{nodes}} }, 30,
    'all agents'), 'every agent is heard');
# The coordinator hands its office over: nobody is told that there is none.
my $coordinator = $t->wait_coordinator_moved->{coordinator};
my ($asked) = grep { $_ ne $coordinator } @names;
my ($old_start, @exits) = start_of($coordinator);
is(($t->node($asked)->ctl('agent-restart', $coordinator, '--no-wait'))[0], 0,
    'agent-restart of the coordinator');
ok($t->wait_until(sub {
	push @exits, map { ($t->node($asked)->ctl('status'))[0] } 1 .. 20;
	return began_anew($coordinator, $old_start);
}, 60, 'the new agent'), '... it began anew');
is_deeply([ grep { $_ == 5 } @exits ], [],
    'status while the office changes hands');
ok($t->wait_fresh_status(sub { !grep { !$_->{reachable} } @{$_[0]{nodes}} }, 30,
    'all agents'), 'every agent is heard');
%start = map { $_ => start_of($_) // die "$_ does not answer\n" } @names;
($exit, $out, $err) = $t->run({ timeout => 120 }, $t->failoverctl, '-c',
    $t->node('n1')->conf, 'agent-restart', '--rolling');
is($exit, 0, 'agent-restart --rolling') or diag($err);
my @order = $err =~ /^(n\d): the agent was restarted$/mg;
is_deeply([ sort @order ], [ sort @names ], 'every agent, once');
is($order[-1], $before->{primary}, "the primary's last");
ok(began_anew($_, $start{$_}), "$_ began anew") for @names;
is_deeply(processes($t, @names), $processes,
    'every process is the one it was: agents in place, PostgreSQL untouched');
is($t->barrier->{epoch}, $before->{epoch}, 'the same epoch');
ok($ledger->wait_more(20, 30), 'the client goes on');

# What cannot be restarted is said, and nothing is touched.
my $conf = $t->node($second)->conf;
my $text = slurp($conf);
open my $file, '>>', $conf or die "$conf: $!\n";
print $file "nonsense = 1;\n";
close $file;
($exit, $out, $err) = $t->node('n1' eq $second ? 'n2' : 'n1')->ctl(
    'agent-restart', $second);
is($exit, 4, 'an agent whose configuration is wrong');
like($err, qr/was not restarted: .*nonsense/, '... says why');
open $file, '>', $conf or die "$conf: $!\n";
print $file $text;
close $file;
is_deeply(processes($t, @names), $processes, '... and goes on');
for my $case ([ 64, '--rolling', 'n2' ], [ 64, 'n:2' ], [ 3, 'n9' ],
    [ 64, '--rolling', '--no-wait' ], [ 64, 'n1', 'n2' ]) {
	my ($want, @args) = @$case;

	($exit, $out, $err) = $t->node('n1')->ctl('agent-restart', @args);
	is($exit, $want, "agent-restart @args: refused");
	ok(one_line($err), '... in a line') or diag($err);
}

# --- Support bundle --------------------------------------------------------------

# Every line of every secret of every node.
my %secrets = map { my $state = $t->node($_)->state_dir; $_ => [
    grep { length >= 8 && !/^-----/ } map { split /\n/, slurp($_) }
    grep { !/\.pub$|\.crt$/ } glob "$state/secrets/* $state/tls/*" ] } @names;
cmp_ok(scalar @{$secrets{$_}}, '>=', 3, "there are secrets on $_") for @names;
# As if they had got into a log after all.
my %log = map { $_ => $t->node($_)->state_dir . '/failoverd.log' } @names;
for my $node (@names) {
	open $file, '>>', $log{$node} or die "$node: $!\n";
	print $file "somebody wrote $_ here\n" for @{$secrets{$node}};
	close $file;
}
my $silent = (grep { $_ ne $second && $_ ne $before->{primary} } @names)[0];
my $bundle = $t->scratch('bundle.tar');
($exit, $out, $err) = $t->node($second)->ctl('support-bundle', '-o', $bundle);
is($exit, 0, 'support-bundle') or diag($err);
for my $path (values %log) {
	my $clean = slurp($path) =~ s/^somebody wrote .* here\n//mgr;

	open $file, '>', $path or die "$path: $!\n";
	print $file $clean;
	close $file;
}
like($out, qr/^(\d+) secrets were removed/m, 'it says what it took out');
is($err, '', 'no node is missing');
my $all = slurp($bundle);
for my $node (@names) {
	is(scalar(grep { index($all, $_) >= 0 } @{$secrets{$node}}), 0,
	    "no secret of $node is in it");
}
is(scalar(() = $all =~ /somebody wrote \[secret\] here/g),
    scalar(map { @$_ } values %secrets), 'the places show it');
is((stat $bundle)[2] & 0777, 0600, 'only this user can read it');
($exit, $out) = $t->run({}, 'tar', '-tf', $bundle);
is($exit, 0, 'tar reads it');
like($out, qr{^failoverd-support/\Q$_\E$}m, "$_ is in it")
    for qw(status.json explain.json events.json history.json check.json
    config-show.json CONTENTS), map { ("$_/failoverd.conf", "$_/recent.log",
    "$_/status.json", "$_/owned.conf") } @names;
unlike($out, qr{secrets|tls|passfile|\.key}, 'no file of secrets is');
($exit, $out, $err) = $t->node($second)->ctl('support-bundle', '-o', $bundle);
is($exit, 3, 'a file that is there');
ok(one_line($err), '... in a line');
is(slurp($bundle), $all, '... is not overwritten');
unlink $bundle;
$t->node($silent)->freeze('agent');
($exit, $out, $err) = $t->run({ timeout => 120 }, $t->failoverctl, '-c',
    $t->node($second)->conf, 'support-bundle', '-o', $bundle);
$t->node($silent)->thaw('agent');
is($exit, 0, 'with an agent that stands still');
like($err, qr/^\Q$silent\E is missing .*its agent does not answer/m,
    '... which is named');
like(slurp($bundle), qr{failoverd-support/\Q$second\E/recent.log},
    '... the others are in it');

# --- A coordinator that stands still -----------------------------------------

my $led = $t->wait_coordinator_moved;
$t->node($led->{coordinator})->freeze('agent');
($exit, $out, $err) = $t->node($led->{primary})->ctl('explain');
$t->node($led->{coordinator})->thaw('agent');
is($exit, 0, 'whoever only looks is answered by the next one') or
    diag("$out$err");

# --- Two clusters on one host -----------------------------------------------------

my @beside = map { $_->{name} } @{$neighbour->{nodes}};
my $theirs = processes($beside, @beside);
$t->wait_coordinator_moved;
$t->kill9($before->{primary}, 'host');
ok($t->wait_status(sub { ($_[0]{epoch} // 0) > $before->{epoch} &&
    $_[0]{health} ne 'no-primary' }, 60, 'a failover'),
    'one cluster fails over');
is_deeply(processes($beside, @beside), $theirs, 'the other notices nothing');
is($beside->barrier->{epoch}, $neighbour->{epoch}, '... and has its epoch');
ok($ledger->wait_more(20, 30), 'the client goes on');
is_deeply([ $ledger->lost($t->primary) ], [], 'nothing was lost');

done_testing;
