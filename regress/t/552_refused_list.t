# 552: an error in the primary's configuration makes PostgreSQL reject every
# reload, including a change of synchronous_standby_names. Even so, commits
# must not keep waiting for a lost standby, and a corrected file must take
# effect without a command.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use StopPoint;

my $t = FailoverdTest->new(nodes => 2)->up;
$t->wait_sync('n2') or die "n2 does not count\n";
my ($n1, $n2) = map { $t->node($_) } qw(n1 n2);
my $conf = $n1->data_dir . '/postgresql.conf';
my $good = slurp($conf);
my $ledger = $t->ledger;

# Replaces the configuration file atomically, because PostgreSQL may read it at
# any moment.
sub put
{
	my ($mode, $uid, $gid) = (stat $conf)[2, 4, 5];

	open my $file, '>', "$conf.new" or die "could not write $conf: $!\n";
	print $file $_[0];
	chown($uid, $gid, $file) && chmod($mode & 07777, $file) &&
	    close($file) && rename("$conf.new", $conf)
	    or die "could not write $conf: $!\n";
}

sub setting { return $t->answer('n1', "SHOW $_[0]") }

sub shows
{
	my ($name, $value, $what) = @_;

	# Run "check" to avoid waiting for the agent's next periodic check.
	ok($t->wait_until(sub {
		$t->ctl('check');
		return setting($name) eq $value;
	}, 60, $what), $what);
}

sub started
{
	return $t->answer('n1', 'SELECT pg_postmaster_start_time()') //
	    die "n1 does not answer\n";
}

sub warned
{
	my ($pattern, $what) = @_;

	ok($t->wait_status(sub { grep { $_->{text} =~ $pattern }
	    @{$_[0]{warnings}} }, 60, $what), $what);
}

my $kept = $n1->state_dir . '/kept.conf';
ok($t->wait_until(sub { -e $kept }, 60, 'kept.conf'),
    'what the primary runs with is kept');

# --- The synchronous standbys change while an editor is saving the file -----

my $list = setting('synchronous_standby_names');
my $saved = "temp_buffers = 9MB\n$good";
open my $editor, '>', $conf or die "could not write $conf: $!\n";
syswrite $editor, $saved, 19;
$n2->kill9('host');
my $log = $n1->state_dir . '/failoverd.log';
ok($t->wait_until(sub { slurp($log) =~ /is being written by another/ }, 60,
    'the agent at the file'), 'the agent finds a save under way');
is(setting('synchronous_standby_names'), $list, 'half a file is not loaded');
syswrite $editor, $saved, length $saved, 19;
close $editor or die "could not write $conf: $!\n";
shows('synchronous_standby_names', '', 'saved, the list changes');
is(slurp($conf), $saved, 'the file is what was saved');
$n2->start;
ok($t->wait_sync('n2'), 'commits wait for the standby again');

# --- The agent's idle session reads half a file after an earlier reload -----

my ($agent) = $n1->pids('agent');
my $loaded = $t->answer('n1', 'SELECT pg_conf_load_time()');
my $log_size = -s $log;
kill STOP => $agent;
$t->answer('n1', 'SELECT pg_reload_conf()');
$t->wait_until(sub { $t->answer('n1', 'SELECT pg_conf_load_time()') ne $loaded },
    60, 'the reload') or die "PostgreSQL does not reload\n";
open $editor, '>', $conf or die "could not write $conf: $!\n";
syswrite $editor, $saved, 19;
kill CONT => $agent;
ok($t->wait_until(sub { substr(slurp($log), $log_size) =~ /is being written by another/ },
    60, 'the agent at the file'), 'the agent wants to restore the list');
is(setting('synchronous_standby_names'), $list, '... but does not load half a file');
syswrite $editor, $saved, length $saved, 19;
close $editor or die "could not write $conf: $!\n";
ok($t->wait_until(sub { substr(slurp($log), $log_size) =~ /is in effect: ANY/ },
    60, 'the list'), 'the list is confirmed after the save');

# --- A tool replaces postgresql.conf and changes pg_hba.conf in one run ------

$log_size = -s $log;
my $cleared = sub { scalar(() = slurp($n1->state_dir . '/postgresql.log') =~
    /"synchronous_standby_names" removed from configuration file/g) };
my $cleared_before = $cleared->();
put($saved =~ s/^include .*owned\.conf.*\n//mr);
open $editor, '>>', $n1->data_dir . '/pg_hba.conf' or die "pg_hba.conf: $!\n";
print $editor "host all nobody 127.0.0.1/32 reject\n";
close $editor or die "pg_hba.conf: $!\n";
ok($t->wait_until(sub { substr(slurp($log), $log_size) =~ /are now in effect/ },
    60, 'the rule'), 'the new rule is loaded');
is(setting('synchronous_standby_names'), $list, '... and commits still wait');
is($cleared->(), $cleared_before, '... without a gap');

# --- A user appends an empty list and reloads -------------------------------

$log_size = -s $log;
put("${good}synchronous_standby_names = ''\n");
$t->answer('n1', 'SELECT pg_reload_conf()');
ok($t->wait_until(sub { substr(slurp($log), $log_size) =~ /the last line includes/ },
    60, 'the include'), 'the include is moved behind an appended list');
shows('synchronous_standby_names', $list, '... and commits wait again');

# --- PostgreSQL was started with its own configuration files ----------------

my $first = started();
put("work_mem = 64MB MB\n$good");
$n2->kill9('host');
ok($ledger->wait_more(20, 60), 'commits go on when the last standby is lost');
is(setting('synchronous_standby_names'), '', 'they wait for nobody');
isnt(started(), $first, 'for that it was started again');
is($t->agreed->{epoch}, 1, '... in the same epoch');
warned(qr/^n1: PostgreSQL rejected its configuration.*line 1/,
    '... with the configuration of before, which is said');
put("maintenance_work_mem = 77MB\n$good");
shows('maintenance_work_mem', '77MB', 'corrected, it is in force');
$n2->start;
ok($t->wait_sync('n2'), 'commits wait for the standby again');

# --- PostgreSQL was started with the configuration that the agent saved -----

$first = started();
put("work_mem = 64MB MB\n$good");
$n2->kill9('host');
ok($ledger->wait_more(20, 60), 'the same again: commits go on');
is(started(), $first, '... now without another start');

# --- The standby returns before the error is corrected ----------------------

put("maintenance_work_mem = 76MB\n$good");
shows('maintenance_work_mem', '76MB', 'corrected, it is in force');
$n2->start;
ok($t->wait_sync('n2'), 'commits wait for the standby again');
put("work_mem = 64MB MB\n$good");
warned(qr/no setting can be changed/, 'a slip, and nothing is lost');
put("maintenance_work_mem = 78MB\n$good");
shows('maintenance_work_mem', '78MB', 'corrected, it is in force');

# --- The error is corrected just after the postmaster has rejected it -------

# The agent's session is idle meanwhile, so it alone reads the corrected file.
sub corrected_during_reload
{
	my ($change) = @_;
	my $server_log = $n1->state_dir . '/postgresql.log';
	my $ordered = StopPoint->on_node($n1, 'sync-list-ordered');
	my $written = StopPoint->on_node($n1, 'sync-list-written');

	$change->();
	$ordered->wait_reached;
	my $offset = -s $server_log;
	put("work_mem = 64MB MB\n$good");
	$ordered->release;
	$written->wait_reached;
	$t->wait_until(sub { substr(slurp($server_log), $offset) =~ /no changes were applied/ },
	    60, 'a rejected reload') or die "the reload was not rejected\n";
	put($good);
	$written->release;
}

corrected_during_reload(sub { $n2->kill9('host') });
ok($ledger->wait_more(20, 60), 'commits go on after a correction during the reload');
corrected_during_reload(sub { $n2->start });
ok($t->wait_sync('n2'), '... and wait for the standby again after another');

# --- No saved configuration exists ------------------------------------------

put("work_mem = 64MB MB\n$good");
unlink $kept or die "$kept: $!\n";
$n2->kill9('host');
warned(qr/^commits may still wait for an unavailable standby: .* n1 /,
    'commits wait, and status does not hide it');
put($good);
ok($ledger->wait_more(20, 60), 'corrected, they go on without a command');
is_deeply([ $ledger->lost('n1') ], [], 'every acknowledged row is there');

done_testing;
