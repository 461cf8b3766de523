# 480: what an operator looks at, in a real terminal of 80 columns and 24 lines:
# status --watch and events --follow through a failover, and what explain says
# of the next one before and after.
#
# Group: operations
# Needs: tmux

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 3)->up;
$t->wait_sync(qw(n2 n3)) or die "no synchronous standbys\n";
my $before = $t->wait_coordinator_moved;
my $primary = $before->{primary};
my ($watcher) = grep { $_ ne $primary } map { $_->{name} }
    @{$before->{nodes}};
my @ctl = ($t->failoverctl, '-c', $t->node($watcher)->conf);

# --- The terminal -----------------------------------------------------------

# A server of its own, so that no one's sessions are touched.
my @tmux = ('tmux', '-S', $t->scratch('tmux.sock'), '-f', '/dev/null');

sub
tmux
{
	my (@args) = @_;
	my ($exit, $out, $err) = $t->run({
	    env => { LC_ALL => 'C.UTF-8', TERM => 'xterm' } }, @tmux, @args);

	diag("tmux @args: exit $exit, $err") if $exit != 0;
	return $out;
}
END { local $?; system @tmux, 'kill-server' if $t && -e $t->scratch('tmux.sock') }

sub
open_window
{
	my ($name, @command) = @_;
	my $line = join ' ', map { "'$_'" } @command;

	tmux('new-session', '-d', '-s', $name, '-x', 80, '-y', 24,
	    "TERM=screen $line; printf '\\nended with %d\\n' \$?; exec cat");
}

sub screen { return tmux('capture-pane', '-p', '-t', $_[0]) }

sub
shows
{
	my ($name, $pattern, $what) = @_;
	my $last = '';
	my $seen = $t->wait_until(sub { ($last = screen($name)) =~ $pattern },
	    60, $what);

	diag($last) if !$seen;
	return ok($seen, $what);
}

# --- Before ------------------------------------------------------------------

my ($exit, $out, $err) = $t->ctl('explain');
is($exit, 0, 'explain');
like($out, qr/^ +-> n\d would take over, with 0 bytes at risk; the time is unknown/m,
    'nothing was measured yet, and it says so');
my ($next) = $out =~ /^ +-> (n\d)/m;
($exit, $out) = $t->ctl('explain', $next);
like($out, qr/^  \Q$next\E: member \d/m, 'explain of one node');
like($out, qr/^    its agent reported \d+ ms ago: PostgreSQL running, stream/m,
    '... what is known of it');
($exit, $out) = $t->ctl('promote', $next, '--dry-run');
is($exit, 0, 'promote --dry-run');
like($out, qr/^would perform a switchover from \Q$primary\E to \Q$next\E: /,
    '... says which of the two');
($exit, $out, $err) = $t->ctl('failover', '--dry-run');
is($exit, 3, 'failover --dry-run of a healthy cluster');
like($err, qr/the primary is healthy/, '... says why not');
is($t->agreed->{epoch}, $before->{epoch}, 'nothing was changed');

($exit, $out) = $t->ctl('check', '--nagios');
like($out, qr/\AFAILOVERD (?:OK|WARNING) - .* \| \S+=\d+[^\n]*\n\z/,
    'check --nagios is one line');

open_window('status', @ctl, 'status', '--watch');
open_window('events', @ctl, 'events', '--follow');
shows('status', qr/healthy\. Primary \Q$primary\E/, 'status --watch');
my $screen = screen('status');
like($screen, qr/^\d{4}-\d\d-\d\d \d\d:\d\d:\d\d\n/, 'the time above');
like($screen, qr/^\Q$_\E  .* \d\.\d s$/m, "a whole line for $_")
    for qw(n1 n2 n3);
is(() = $screen =~ /Primary/g, 1, 'drawn in place');
like(tmux('capture-pane', '-e', '-p', '-t', 'status'), qr/\e\[/,
    'in colours');
shows('events', qr/coordinator|primary|member|synchronous/,
    'events --follow');

# --- A failover -------------------------------------------------------------

$t->kill9($primary, 'postmaster');
shows('status', qr/: healthy\. Primary (?!\Q$primary\E)n\d/,
    'status --watch follows a failover');
is(() = screen('status') =~ /Primary/g, 1, '... in place');
shows('events', qr/failover to n\d took/, 'so do the events');

tmux('resize-window', '-t', 'status', '-x', 80, '-y', 5);
shows('status', qr/^\.\.\. \d+ more lines$/m,
    'a terminal that is too low: what is missing is counted');
tmux('resize-window', '-t', 'status', '-x', 80, '-y', 24);
tmux('send-keys', '-t', $_, 'C-c') for qw(status events);
shows($_, qr/^ended with 0$/m, "^C ends $_") for qw(status events);

# --- After -------------------------------------------------------------------

$t->wait_coordinator_moved;
($exit, $out) = $t->ctl('explain');
like($out, qr/^ +-> n\d would take over in about \d+\.\d s, with 0 bytes at risk$/m,
    'explain: who, how soon, at what risk');
like($out, qr/^ +\(median of \d failovers?, after timeouts of about \d+\.\d s\)$/m,
    '... and from what it knows');
# Until every agent has probed the port of the node that came back, a crash and
# a lost host can lead to different nodes, which takes a longer sentence.
my $forecast = qr/^If n\d died now: n\d in about \d+\.\d s, 0 bytes at risk\. The loss of/m;
$t->wait_until(sub { ($out = ($t->ctl('status', '--verbose'))[1]) =~ $forecast },
    30, 'the same forecast for both faults');
like($out, $forecast, 'status --verbose says so, too');
my $text = $t->scratch('watched');
my $pid = fork // die "could not fork: $!\n";
if ($pid == 0) {
	$t->forget;
	open STDOUT, '>', $text;
	exec @ctl, 'status', '--watch';
}
$t->wait_until(sub { (() = FailoverdTest::slurp($text) =~ /Primary/g) > 1 },
    20, 'two pictures') or fail('status --watch writes two pictures');
kill INT => $pid;
waitpid $pid, 0;
is($?, 0, 'status --watch into a file');
unlike(FailoverdTest::slurp($text), qr/\e/, '... without colours');

done_testing;
