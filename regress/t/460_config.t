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

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 3)->up;
my $before = $t->wait_healthy or BAIL_OUT('not healthy');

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
like($out, qr/^lease +2s +5s +2s +120s$/m, 'value, default and bounds');
like($out, qr/^ *lease: how long/m, '... and what it means');
unlike($out, qr/.{81}/, '... in 80 columns');
($exit, $out) = $t->ctl('config', 'diff');
like($out, qr/^lease\b/m, 'config diff shows what is not the default');
unlike($out, qr/^hang\b/m, '... and nothing else');

# Together they are right; neither detect nor lease alone would be.
my @cloud = qw(detect=4s lease=15s hang=20s);
($exit, $out) = $t->ctl('config', 'set', '--dry-run', @cloud);
is($exit, 0, 'set --dry-run');
like($out, qr/^lease would change from 2s to 15s\.$/m, '... says what');
is(value_of('lease'), '2s', '... and changes nothing');

my $ledger = $t->ledger;
ok($ledger->wait_more(20, 30), 'a client writes');
($exit, $out, $err) = $t->ctl('config', 'set', @cloud);
is($exit, 0, 'set') or diag($err);
is_deeply([ map { value_of($_) } qw(detect lease hang) ], [qw(4s 15s 20s)],
    'all three have changed');
($exit) = $t->ctl('config', 'unset', qw(detect lease hang));
is($exit, 0, 'unset');
is_deeply([ map { value_of($_) } qw(detect lease hang) ],
    [qw(1500ms 5s 5s)], 'they have their defaults');
ok($ledger->wait_more(20, 30), 'the client goes on');
is($t->agreed->{epoch}, $before->{epoch},
    'longer and shorter leases: the same epoch');

for my $case (
    [ [qw(set detect=1ms)], qr/"detect" must be between 200 and/ ],
    [ [qw(set detect=6s)], qr/lease \(5000 ms\) must not be shorter than/ ],
    [ [qw(set durability=some)], qr/expected required, preferred or async/ ],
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
is(value_of('detect'), '1500ms', 'nothing was changed by these');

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
my $office = $t->wait_status(sub { !$_[0]{stale} &&
    $_[0]{coordinator} ne $_[0]{primary} }, 30, 'a coordinator beside it')->
    {coordinator};
($exit) = $t->ctl('switchover', $office, '--yes', '--no-wait');
is($exit, 0, 'a switchover to the coordinator');
my (@refused, $rounds);
while (@refused == 0 && $rounds++ < 200) {
	my @to = $rounds % 2 ? @cloud : qw(detect=1500ms lease=5s hang=5s);

	($exit, undef, $err) = $t->ctl('config', 'set', @to);
	# 5: a disk that stands still may leave them without a coordinator.
	push @refused, "$exit: $err" if $exit != 0 && $exit != 5;
	last if $t->agreed->{coordinator} ne $office;
}
is_deeply(\@refused, [], "it moves while settings are changed, $rounds times");
isnt($t->agreed->{coordinator}, $office, '... and it has moved');

# It may have done some of what it was asked for.  Where this is slow the others
# have the next one before they are asked; then once more.
for (1 .. 10) {
	my $status = $t->wait_status(sub { !$_[0]{stale} &&
	    $_[0]{coordinator} ne $_[0]{primary} }, 30,
	    'a coordinator beside it');
	my ($frozen) = $t->node($status->{coordinator})->pids('agent');

	kill STOP => $frozen;
	($exit, undef, $err) = $t->node($status->{primary})->ctl('config',
	    'set', @cloud);
	kill CONT => $frozen;
	last if $err =~ /^HINT: Some/m;
}
is($exit, 5, 'its coordinator is frozen: cannot tell') or diag($err);
like($err, qr/^HINT: Some of the settings may have been changed/m,
    '... and says what to look at');

is_deeply([ $ledger->lost($t->primary) ], [], 'nothing was lost');

done_testing;
