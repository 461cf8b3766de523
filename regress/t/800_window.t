# 800: the maintenance window restarts agents and servers that run replaced files,
# applies pending settings only when told to, and loses no unlogged rows.  A turn
# wraps other work, and one that does not end is a finding.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;
use Window;

Window::install_programs();
my $closed = Window::closed();
my $t = FailoverdTest->new(settings => { maintenance_window => $closed });
my $w = Window->new($t);
my @nodes = qw(n1 n2 n3);

sub rounds { return scalar(() = $t->ctl_text(qw(events --after 0)) =~ /has opened/g) }
sub turns_given { return scalar(() = $t->ctl_text(qw(events --after 0)) =~ /give a turn/g) }
sub starts { return map { $t->answer($_, 'SELECT pg_postmaster_start_time()') } @nodes }

$t->up;
my $library = $w->install_library;

# --- The setting ------------------------------------------------------------

$w->shows(sub { $_[0]{opens} > time && $_[0]{closes} == $_[0]{opens} + 7200 },
    'init --set has set a window');
like($t->ctl_text('status'), qr/Next maintenance window: \w+ [-\d]+ [:\d]+ until .* Nothing is due/,
    'status shows it');
like($t->ctl_text(qw(config set), "maintenance_window=$_->[0]"), qr/^3 .*$_->[1]/,
    "\"$_->[0]\" is refused")
    for [ 'Sun 02:00', 'time zone' ], [ '02:00 Europe/Atlantis', 'not known' ],
    [ '02:00-02:00 UTC', 'never' ], [ '02:00-02:01 UTC', 'too short' ];

# --- Pending settings -------------------------------------------------------

$w->set("shared_preload_libraries=$library");
$w->begin;
$t->wait_until(sub { rounds() == 1 }, 60, 'the round');
$w->shows(sub { !@{$_[0]{steps}} && !grep { !$_->{pending_restart} } @{$_[1]{nodes}} },
    'pending settings are no step by themselves');
$w->set('maintenance_pending=on');
$w->is_done('with maintenance_pending they are');
is($t->answer($_, 'SHOW shared_preload_libraries'), $library, "... on $_") for @nodes;

# --- Replaced files ---------------------------------------------------------

$w->set("maintenance_window=$closed", 'maintenance_pending=off');
$w->install_library;
Window::install_programs();
my $before = $w->shows(sub { @{$_[0]{steps}} == 6 }, 'three agents and servers are old');
like($t->ctl_text('status'),
    qr/It will restart the agent of .* restart PostgreSQL on $before->{primary}\./,
    'status has the steps, with the primary last');
my @starts = starts();
$w->begin;
$w->is_done('the window restarts them');
isnt((starts())[$_], $starts[$_], "PostgreSQL on $nodes[$_] is new") for 0 .. 2;
is($t->status->{epoch}, $before->{epoch} + 1, 'there was one switchover');

# --- The drill, and unlogged rows -------------------------------------------

my $primary = $t->status->{primary};
$t->sql($primary, 'CREATE UNLOGGED TABLE cache AS SELECT 1 AS n');
$w->set('maintenance_drill=on');
$w->begin;
$w->is_held(qr/cache/, 'an unlogged table holds the drill back');
$w->install_library;
$w->shows(sub { @{$_[0]{steps}} == 3 && $_[0]{steps}[0] =~ /restart/ ||
    @{$_[0]{steps}} == 2 }, 'the library is replaced again');
$w->shows(sub { !grep({ !/drill/ } @{$_[0]{steps}}) && $t->is_healthy($_[1]) },
    '... and the servers are restarted');
is($t->answer($primary, 'TABLE cache'), 1, 'the primary has kept its rows');
$t->sql($primary, 'DROP TABLE cache');
$w->shows(sub { ($_[1]{primary} // $primary) ne $primary }, 'without it, the drill runs');
$w->is_done('... once');

# --- A reboot that is not asked for -----------------------------------------

$t->node('n2')->ctl(qw(turn begin --dry-run --reboot));
$w->is_held(qr/^n2 has not asked .*journalctl/, 'status points to the journal of the timer');
like($t->node('n2')->said(qw(turn end)), qr/^exit 0: this host has no turn/,
    'a host without a turn ends none');

# --- A patch that waits -----------------------------------------------------

$w->set("maintenance_window=$closed", 'maintenance_drill=off', 'max_connections=150');
$w->install_library;
$w->shows(sub { @{$_[0]{steps}} == 3 && ($_[0]{held} // '') =~ /maintenance_pending/ },
    'no patch takes a pending setting along');
for (1, 2) {
	my $rounds = rounds();

	ok(!FailoverdTest::findings_of($t->status, 'patch_overdue'), 'no finding yet');
	$w->begin;
	$t->wait_until(sub { rounds() > $rounds }, 60, 'the round');
}
$w->set("maintenance_window=$closed");
ok($t->wait_finding('patch_overdue', 'n2'), 'after two windows it is a finding');

# --- Other work -------------------------------------------------------------

$w->set('maintenance_window=off', 'maintenance_timeout=30s');
my $name = $t->status->{primary} eq 'n3' ? 'n2' : 'n3';
my $node = $t->node($name);
my @status = ($t->failoverctl, '-c', $node->conf, 'status');

like($node->said(qw(turn run -- true)), qr/^exit 3: .*--now/, 'no window, no turn');
like($node->said(qw(turn run --now --), @status), qr/^exit 0: .*Maintenance: $name /,
    'the work of a turn runs during maintenance');
is_deeply($t->status->{maintenance}, {}, '... which ends afterwards');
like($node->said(qw(turn run --now -- false)), qr/^exit 4: .*status 1/, 'work that fails');
like($node->said(qw(turn begin --now)), qr/^exit 0: .*may be stopped/, 'a turn begins');
like($t->node('n1')->said(qw(turn begin --now --timeout 8s)),
    qr/^exit 1: .*turn of $name/, 'another host has to wait');
ok($t->wait_finding('turn_overdue', $name), 'a turn that lasts too long is a finding');

my $other = $t->node('n1');
my @turn = ($t->failoverctl, '-c', $other->conf, qw(turn run --now -- echo worked));

# Starts a command that waits on the other host, and returns its pid and its output.
sub start_waiter
{
	my $pid = open(my $out, '-|', 'sh', '-c', 'exec "$@" 2>&1', 'sh', @turn) or die $!;

	like(scalar <$out>, qr/turn of $name/, 'a command waits');
	return ($pid, $out);
}

my $given = turns_given();
my ($pid, $out) = start_waiter();
kill TERM => $pid;
close $out;
like($node->said(qw(turn end)), qr/^exit 0: .*has ended/, 'a turn ends when the host says so');
like($node->said(qw(turn begin --now)), qr/^exit 0/, 'it takes another');
is(turns_given(), $given + 1, '... and none went to a command that had given up');

($pid, $out) = start_waiter();
$node->ctl(qw(turn end --failed));
like(join('', <$out>), qr/work on $name has failed/, 'work that fails refuses those who wait');
close $out;
is($? >> 8, 3, '... with status 3');
like($t->ctl_text(qw(events --after 0)), qr/work on $name has failed, so/, '... and an event');
like($other->said(qw(turn run --now -- echo worked)), qr/^exit 0: worked/,
    'a later command gets its turn');
ok($t->wait_healthy, 'the cluster is healthy');

done_testing();
