# 460: the settings of a living cluster: shown, changed together, refused with
# the reason; a change is no reason for a failover.  And `uri`, `pause --for`.
#
# Group: operations
# Needs: zsh

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ConfigTest qw(spew);
use FailoverdTest;
use StopPoint;

my $t = FailoverdTest->new(nodes => 3)->up;
my $before = $t->wait_coordinator_moved;
my ($detect, $lease, $hang) = @{$t->{settings}}{qw(detect lease hang)};

sub
value_of
{
	my ($name) = @_;
	my $answer = $t->ctl_json('config', 'show');
	my ($row) = grep { $_->{name} eq $name }
	    @{$answer->{data}{settings} // []};

	return $row->{value};
}

my ($exit, $out, $err) = $t->ctl('config', 'show');
is($exit, 0, 'config show');
like($out, qr/^lease +$lease +5s +2s +120s$/m, 'value, default and bounds');
like($out, qr/^ *lease: how long/m, '... and what it means');
unlike($out, qr/.{81}/, '... in 80 columns');
($exit, $out) = $t->ctl('config', 'diff');
like($out, qr/^lease\b/m, 'config diff shows what is not the default');
unlike($out, qr/^heartbeat\b/m, '... and nothing else');

my $file = $t->scratch('wrong.conf');
spew($file, "clones = many\npause_wait = long\n");
my $refusal = $t->ctl_json(qw(config apply), $file);
is_deeply([ map { [ sort keys %$_ ] } @{$refusal->{data}{objections} // []} ],
    [ ([qw(exit hint text)]) x 2 ], 'each wrong value of a file is refused');
$refusal = $t->ctl_json(qw(config set clones=many));
ok($refusal->{exit} == 3 && !$refusal->{data}, 'a refusal of set has no data');

# Together they are right.  Alone, the longer detect would be refused, and then
# the shorter lease.
my @longer = qw(detect=20s lease=40s hang=50s);
my @shorter = ("lease=$lease", "detect=$detect", "hang=$hang");
($exit, $out) = $t->ctl('config', 'set', '--dry-run', @longer);
is($exit, 0, 'set --dry-run');
like($out, qr/^lease would change from $lease to 40s\.$/m, '... says what');
is(value_of('lease'), $lease, '... and changes nothing');

my $ledger = $t->ledger;
ok($ledger->wait_more(20, 30), 'a client writes');
($exit, $out, $err) = $t->ctl('config', 'set', @longer);
is($exit, 0, 'set') or diag($err);
is_deeply([ map { value_of($_) } qw(detect lease hang) ], [qw(20s 40s 50s)],
    'all three have changed');
$t->barrier;
($exit) = $t->ctl('config', 'set', @shorter, qw(pause_wait=9s clones=3));
is($exit, 0, 'set them back, and two others');
is_deeply([ map { value_of($_) } qw(detect lease hang pause_wait clones) ],
    [ $detect, $lease, $hang, '9s', 3 ], 'all five have changed');
($exit) = $t->ctl(qw(config unset pause_wait clones));
is($exit, 0, 'unset');
is_deeply([ map { value_of($_) } qw(pause_wait clones) ], [ '5s', 2 ],
    'they have their defaults');
# The default timers are too short for a busy machine.
($exit, $out) = $t->ctl(qw(config unset --dry-run detect lease hang));
is_deeply({ $out =~ /^(\w+) would change from \S+ to (\S+)\.$/mg },
    { detect => '1500ms', lease => '5s', hang => '5s' }, 'so would the timers');
ok($ledger->wait_more(20, 30), 'the client goes on');
is($t->barrier->{epoch}, $before->{epoch},
    'longer and shorter leases: the same epoch');

for my $case (
    [ [qw(set detect=1ms)], qr/"detect" must be between 200 and/ ],
    [ [qw(set detect=50s)], qr/lease \(\d+ ms\) must not be shorter than/ ],
    [ [qw(set durability=some)], qr/expected auto, required, preferred or async/ ],
    [ [qw(set nonsense=1)], qr/unrecognized configuration parameter "nonsense"/ ],
    [ [qw(unset nonsense)], qr/unrecognized configuration parameter "nonsense"/ ],
) {
	my ($args, $pattern) = @$case;

	($exit, $out, $err) = $t->ctl('config', @$args);
	is($exit, 3, "config @$args: refused");
	like($err, $pattern, '... with the reason');
}
for my $case ([qw(set lease)], [qw(set =1)], [qw(unset lease=1)], [qw(set)],
    [qw(sit lease=1s)], [qw(show nonsense)], [qw(diff lease)]) {
	($exit) = $t->ctl('config', @$case);
	is($exit, 64, "config @$case: usage");
}
is(value_of('detect'), $detect, 'nothing was changed by these');

# --- uri --------------------------------------------------------------------

ok(defined $t->psql($before->{primary},
    q{CREATE ROLE app LOGIN PASSWORD 'app'}), 'a role for clients');
for my $case ([ 'f' ], [ 't', '--read-only' ]) {
	my ($want, @args) = @$case;
	($exit, $out) = $t->ctl('uri', @args);
	is($exit, 0, "uri @args");
	chomp $out;
	$out =~ s{//}{//app:app@};
	my ($rc, $answer) = $t->run({ timeout => 20 }, 'psql', '-XAtq', '-d',
	    $out, '-c', 'SELECT pg_is_in_recovery()');
	is($answer, "$want\n", '... leads psql to the right node');
}

# --- pause --for ------------------------------------------------------------

($exit) = $t->ctl('pause', '--for', '1h');
is($exit, 0, 'pause --for');
ok($t->agreed->{paused}, '... is in the status');
($exit) = $t->ctl('resume');
ok(!$t->agreed->{paused}, 'resume');
($exit, undef, $err) = $t->ctl('pause', '--for', '40d');
is($exit, 3, 'a pause that is too long is refused');
($exit, undef, $err) = $t->ctl('pause', '--for', 'ever');
is($exit, 64, 'a time that is none');
like($err, qr/such as 90s, 30min/, '... says which there are');

# --- Completion -------------------------------------------------------------

# complete(WORD...): what bash offers for the last of them.
sub
complete
{
	my @words = @_;
	my $list = join ' ', map { "'$_'" } $t->failoverctl, @words;
	my $script = $t->scratch('complete');

	open my $file, '>', $script or die "could not write $script: $!\n";
	printf $file "source '%s'\nCOMP_WORDS=(%s)\nCOMP_CWORD=%d\n"
	    . "_failoverctl\nprintf '%%s\\n' \"\${COMPREPLY[\@]}\"\n",
	    $t->scratch('completion.bash'), $list, scalar @words;
	close $file;
	my (undef, $out) = $t->run({ env => { FAILOVERD_CONFIG =>
	    $t->node('n1')->conf } }, 'bash', $script);
	return split ' ', $out;
}

for my $shell (qw(bash zsh)) {
	my $script = $t->scratch("completion.$shell");

	($exit, $out) = $t->ctl('completion', $shell);
	is($exit, 0, "completion $shell");
	open my $file, '>', $script or die "could not write $script: $!\n";
	print $file $out;
	close $file;
	($exit, undef, $err) = $t->run({}, $shell, '-n', $script);
	is("$exit$err", '0', "... is a script of $shell");
}
is_deeply([ complete('sw') ], [ 'switchover' ], 'bash completes a command');
is_deeply([ complete('switchover', 'n') ], [ qw(n1 n2 n3) ],
    '... names of nodes');
is_deeply([ complete('config', 'set', 'lea') ], [ 'lease' ],
    '... of settings');
is_deeply([ complete('config', 's') ], [ qw(show set share) ], '... verbs');
is_deeply([ complete('promote', '--acc') ], [ '--accept-data-loss' ],
    '... options of the command');
is_deeply([ complete('status', '--acc') ], [], '... and of no other');
is_deeply([ complete('--format', 'j') ], [ 'json' ], '... values');

# The coordinator leaves the host of a new primary, whoever is asking for what.
my $office = $t->wait_coordinator_moved->{coordinator};
($exit) = $t->ctl('switchover', $office, '--yes', '--no-wait');
is($exit, 0, 'a switchover to the coordinator');
my (@refused, $rounds);
ok($t->wait_until(sub {
	for my $settings (\@longer, \@shorter) {
		($exit, undef, $err) = $t->ctl('config', 'set', @$settings);
		push @refused, "$exit: $err" if $exit != 0;
		$rounds++;
	}
	return ($t->coordinator // $office) ne $office;
}, 60, 'another coordinator'), 'the coordinator moves');
is("@refused", '', "... while settings are changed, $rounds times");

# A coordinator that does not answer may have done some of what it was asked for.
my $status = $t->wait_coordinator_moved;
my $point = StopPoint->on_node($t->node($status->{coordinator}),
    'settings-accepted');
($exit, undef, $err) = $t->node($status->{primary})->ctl('config', 'set', @longer);
$point->wait_reached;
$point->release;
is($exit, 5, 'its coordinator is frozen: cannot tell') or diag($err);
like($err, qr/^HINT: Some of the settings may have been changed/m,
    '... and says what to look at');

is_deeply([ $ledger->lost($t->primary) ], [], 'nothing was lost');

done_testing;
