# 016: the life of the agent: read again, replaced, stopped, killed; and the
# guard beside it.  PostgreSQL notices as little as can be.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Fcntl qw(O_NONBLOCK O_RDONLY);
use IO::Select;
use POSIX ();
use Test::More;

use FailoverdTest qw(slurp);

# A FIFO as watchdog device for whoever is primary.
my $dog = "/tmp/fo016-dog-$$";
my $heard;

sub make_dog
{
	POSIX::mkfifo($dog, 0666) or die "$dog: $!\n";
	chmod 0666, $dog;
	sysopen($heard, $dog, O_RDONLY | O_NONBLOCK) or die "$dog: $!\n";
}
make_dog();
my $t = FailoverdTest->new(nodes => 3, conf => { watchdog => $dog })->up;
my $ledger = $t->ledger;

sub agent_log
{
	return slurp($_[0]->state_dir . '/failoverd.log');
}

# What this agent has logged since the text of before.
sub logs_ok
{
	my ($node, $before, $regex, $name) = @_;
	my $found = $t->wait_until(sub {
		return substr(agent_log($node), length $before) =~ $regex;
	}, 30, "$regex in the log of " . $node->name);

	ok($found, $name);
	return $found;
}

sub wait_for_load
{
	my $count = sub { $t->answer('primary', 'SELECT count(*) FROM load') };
	my $rows = $count->();

	ok($t->wait_until(sub { $count->() > $rows + 20 }, 30, 'rows of pgbench'),
	    'pgbench writes');
}

# Rows by pgbench at a rate, as one client that gives up on any error; the
# text that it ends with comes from finish().
sub load
{
	my ($node) = @_;
	my $script = $t->scratch('load.sql');
	my $out = $t->scratch('load.out');

	open my $file, '>', $script or die "$script: $!\n";
	print $file "INSERT INTO load VALUES (:client_id);\n";
	close $file;
	chmod 0644, $script;
	my ($pgbench) = sort { $b cmp $a }
	    glob '/usr/lib/postgresql/*/bin/pgbench';
	my $pid = fork // die "fork: $!\n";
	if ($pid == 0) {
		open STDIN, '<', '/dev/null';
		open STDOUT, '>', $out;
		open STDERR, '>&', \*STDOUT;
		Ledger::become($t->{user}) if $> == 0;
		exec $pgbench, '-n', '-h', $node->run_dir, '-p', $node->pg_port,
		    '-c', 4, '-j', 1, '-R', 200, '-T', 3600, '-f', $script,
		    'postgres' or POSIX::_exit(127);
	}
	wait_for_load();
	return { pid => $pid, out => $out };
}

sub finish
{
	my ($load) = @_;

	wait_for_load();
	# pgbench takes this signal for the end of its time.
	kill ALRM => $load->{pid};
	waitpid $load->{pid}, 0;
	return ($? >> 8, slurp($load->{out}));
}

sub alive
{
	my $stat = slurp("/proc/$_[0]/stat");

	return $stat ne '' && $stat !~ /\) Z /;
}

my $status = $t->wait_healthy or die "not healthy\n";
my $primary = $t->node($status->{primary});
my ($standby, $other) = map { $t->node($_->{name}) }
    grep { $_->{name} ne $primary->name } @{$status->{nodes}};
defined $t->psql('primary', 'CREATE TABLE load (c integer)', 20) or
    die "could not create a table: $t->{psql_error}\n";

subtest 'the watchdog device of the primary' => sub {
	my ($bytes, $guard) = ('', $primary->status($status)->{guard});

	ok((grep { $_ eq 'watchdog' } @{$guard->{has}}), 'open');
	ok($t->wait_until(sub { sysread $heard, $bytes, 4096, length $bytes;
	    return length $bytes > 10 }, 20, 'its feeding'), 'fed');
	unlike($bytes, qr/V/, 'and not disarmed');
	ok(!(grep { $_ eq 'watchdog' }
	    @{$standby->status($status)->{guard}{has}}),
	    'a standby has none open');
	# Who is stopped together with its agent feeds nothing.
	$primary->freeze('guard', 'agent');
	$primary->wait_frozen;
	sysread $heard, $bytes, 65536;
	ok(!IO::Select->new($heard)->can_read(1),
	    'guard and agent stopped: not fed');
	$primary->thaw;
	ok($t->wait_healthy, 'healthy again');
};

subtest 'what the guard got is in status' => sub {
	my $guard = $primary->status($status)->{guard};

	is(ref $guard->{has}, 'ARRAY', 'status names it');
	ok((grep { $_ eq 'memlock' } @{$guard->{has}}), 'locked memory');
	cmp_ok($guard->{margin_ms}, '>=', 300, 'and the margin');
	ok((grep { $_ eq 'standby-signal' }
	    @{$standby->status($status)->{guard}{has}}),
	    'a standby is watched');
	my ($exit, $out) = $t->ctl('status', '--verbose');
	like($out, qr/guard with .*memlock/, 'status --verbose says it');
};

subtest 'SIGHUP' => sub {
	my ($pid) = $standby->pids('agent');
	my $before = agent_log($standby);
	my $conf = slurp($standby->conf);

	open my $file, '>', $standby->conf or die $!;
	print $file $conf, "nonsense = 1;\n";
	close $file;
	kill HUP => $pid;
	logs_ok($standby, $before, qr/nonsense.*nothing was changed/,
	    'a wrong file is refused');
	open $file, '>', $standby->conf or die $!;
	print $file $conf =~ s/^\s*(?:log_level|control_group)\b.*\n//gmr,
	    qq{log_level = "error";\ncontrol_group = "nogroup";\n};
	close $file;
	kill HUP => $pid;
	logs_ok($standby, $before,
	    qr/"log_level" has changed and is now in effect/, 'what is live');
	logs_ok($standby, $before,
	    qr/"control_group" has changed and needs a restart/,
	    'what is not');
	$before = agent_log($standby);
	open $file, '>', $standby->conf or die $!;
	print $file $conf, "nonsense = 1;\n";
	close $file;
	kill HUP => $pid;
	logs_ok($standby, $before, qr/ERROR conf: .*nonsense/,
	    'errors are still logged');
	open $file, '>', $standby->conf or die $!;
	print $file $conf;
	close $file;
	kill HUP => $pid;
	# The first is not said under "error" any more, the second is.
	ok($t->wait_until(sub {
		kill HUP => $pid;
		return substr(agent_log($standby), length $before) =~
		    /reloaded .*, nothing has changed/;
	}, 30, 'an answer to a second SIGHUP'), 'back at the old level');
	unlike(substr(agent_log($standby), length $before),
	    qr/"log_level" has changed/, '... which was "error" meanwhile');
	is_deeply([ $standby->pids('agent') ], [ $pid ], 'same process');
};

subtest 'SIGUSR2: replaced in place, under load' => sub {
	my %pids = map { my $n = $_; $n->name => {
	    map { $_ => join ' ', $n->pids($_) }
	    qw(agent guard postmaster) } } $primary, $standby, $other;
	my $load = load($primary);

	for my $node ($standby, $primary, $other) {
		my $before = agent_log($node);

		kill USR2 => $pids{$node->name}{agent};
		logs_ok($node, $before, qr/executing ".*failoverd" in place/,
		    $node->name . ': the binary is executed');
		logs_ok($node, $before,
		    qr/found PostgreSQL running under its guard/,
		    $node->name . ': it finds the guard');
	}
	ok($t->wait_healthy, 'healthy');
	my ($exit, $out) = finish($load);
	is($exit, 0, 'no client had an error') or diag($out);
	like($out, qr/number of failed transactions: 0 /,
	    'no commit failed');
	note(map { "pgbench: $_\n" } grep { /latency average|processed|tps/ }
	    split /\n/, $out);
	for my $node ($primary, $standby, $other) {
		is(join(' ', $node->pids($_)), $pids{$node->name}{$_},
		    $node->name . ": same $_") for qw(agent guard postmaster);
	}
	is($t->primary, $primary->name, 'same primary');
};

subtest 'a binary or file that does not work is not executed' => sub {
	my ($pid) = $standby->pids('agent');
	my $before = agent_log($standby);
	my $conf = slurp($standby->conf);

	open my $file, '>', $standby->conf or die $!;
	print $file $conf, "nonsense = 1;\n";
	close $file;
	kill USR2 => $pid;
	logs_ok($standby, $before, qr/the agent was not restarted: .*nonsense/,
	    'the agent stays');
	open $file, '>', $standby->conf or die $!;
	print $file $conf;
	close $file;
	is_deeply([ $standby->pids('agent') ], [ $pid ], 'same process');
};

subtest 'kill -9 of the agent: its successor takes over' => sub {
	my ($postmaster) = $primary->pids('postmaster');
	my $load = load($primary);

	$primary->kill9('agent');
	$primary->start;
	ok($t->wait_healthy, 'healthy');
	my ($exit, $out) = finish($load);
	is($exit, 0, 'commits went on') or diag($out);
	like($out, qr/number of failed transactions: 0 /, '... all of them');
	is_deeply([ $primary->pids('postmaster') ], [ $postmaster ],
	    'same postmaster');
};

subtest 'kill -STOP of the guard: the agent and the lease go on' => sub {
	my ($postmaster) = $primary->pids('postmaster');
	my $before = agent_log($primary);

	$primary->freeze('guard');
	$t->outlast('lease');
	ok($ledger->wait_more(20, 20), 'commits go on');
	$primary->thaw;
	ok($ledger->wait_more(20, 20), '... and go on');
	is_deeply([ $primary->pids('postmaster') ], [ $postmaster ],
	    'same postmaster');
	is($t->primary, $primary->name, 'same primary');
};

subtest 'the guard stands still while the agent begins anew' => sub {
	my ($postmaster) = $standby->pids('postmaster');
	my $before = agent_log($standby);
	my $owned = $standby->state_dir . '/owned.conf';

	$standby->freeze('guard');
	$standby->kill9('agent');
	my $inode = (stat $owned)[1];
	$standby->start;
	logs_ok($standby, $before, qr/guard.*(?:time|answer)/,
	    'the agent does not reach it');
	# What it begins with before a start is for a server that has ended.
	logs_ok($standby, $before, qr/could not start PostgreSQL/,
	    'and takes PostgreSQL for ended');
	is((stat $owned)[1], $inode, 'but touches none of its files');
	$standby->thaw;
	logs_ok($standby, $before, qr/found PostgreSQL running under its guard/,
	    'and finds it as soon as it goes on');
	ok($t->wait_healthy, 'healthy');
	is_deeply([ $standby->pids('postmaster') ], [ $postmaster ],
	    'same postmaster');
};

# Whether its data are half a copy nobody knows then.
subtest 'a marker that cannot be read' => sub {
	my $markers = $standby->state_dir . '/markers';

	$standby->kill9('host');
	symlink 'clone', "$markers/clone" or die "$markers/clone: $!\n";
	$standby->start;
	ok($t->wait_status(sub { ($standby->status($_[0])->{message} // '') =~
	    /could not access file .*clone/ }, 40, 'the reason in status'),
	    'status says so');
	ok(!$standby->is_running, 'PostgreSQL is not started');
	unlink "$markers/clone" or die "$markers/clone: $!\n";
	ok($t->wait_healthy, 'healthy as soon as it can be');
};

subtest 'SIGTERM of a standby: it leaves the set first' => sub {
	my ($pid) = $other->pids('agent');
	my $before = agent_log($primary);

	ok($t->wait_healthy, 'healthy');
	my $load = load($primary);

	kill TERM => $pid;
	ok($t->wait_until(sub { !alive($pid) }, 60, 'its end'),
	    'the agent has left');
	is_deeply([ $other->pids('postmaster') ], [],
	    'with its PostgreSQL');
	like(agent_log($other), qr/stop: stopped\n\z/, 'in order');
	my ($exit, $out) = finish($load);
	is($exit, 0, 'no commit failed') or diag($out);
	note(map { "pgbench: $_\n" } grep { /latency|lag|processed/ }
	    split /\n/, $out);
	unlike(agent_log($other), qr/still a synchronous standby/,
	    'it was out of the set before');
	$other->start;
	ok($t->wait_status(sub {
		($other->status($_[0]) // {})->{state} eq 'streaming'
	}, 60, 'it streams'), 'started again, it streams');
};

subtest 'SIGTERM of the primary: a switchover' => sub {
	my $before = $t->wait_healthy or die "not healthy\n";
	my ($pid) = $primary->pids('agent');
	my $bytes = '';

	# For whoever comes next there is none.
	unlink $dog or die "$dog: $!\n";
	sysread $heard, $bytes, 65536;
	kill TERM => $pid;
	ok($t->wait_until(sub { !alive($pid) }, 90, 'its end'),
	    'the agent has left');
	like(agent_log($primary), qr/stop: handed over|PostgreSQL is gone, no process left \(stopped\)/,
	    'after a hand-over');
	unlike(agent_log($primary), qr/could not hand over/, '... that worked');
	is_deeply([ $primary->pids('postmaster') ], [],
	    'no PostgreSQL is left');
	my $status = $t->wait_status(sub {
		defined $_[0]{primary} && $_[0]{primary} ne $primary->name
	}, 30, 'another primary');
	ok($status, 'another node is primary') or return;
	is($status->{epoch}, $before->{epoch} + 1, 'one epoch later');
	$bytes = '';
	sysread $heard, $bytes, 65536;
	like($bytes, qr/\A\n*V\z/, 'its watchdog device was disarmed');
	ok($t->wait_status(sub {
		return grep { $_->{text} =~
		    /could not open the watchdog device/ }
		    @{$_[0]{warnings}};
	}, 30, 'a warning'), 'one that cannot be opened is a warning');
	make_dog();
	ok($t->wait_status(sub {
		return !grep { $_->{text} =~ /watchdog/ } @{$_[0]{warnings}};
	}, 30, 'no warning'), '... until it can be');
	ok($ledger->wait_more(20, 60), 'the client writes again');
	is_deeply([ $ledger->lost($status->{primary}) ], [],
	    'no acknowledged row is lost');
	note(sprintf 'SIGTERM of the primary: longest time without a commit '
	    . 'so far %.2f s', $ledger->outage);
	$primary->start;
	ok($t->wait_status(sub {
		($primary->status($_[0]) // {})->{state} eq 'streaming'
	}, 60, 'it streams'), 'started again, it follows');
};

subtest 'kill -9 of the guard: all PostgreSQL is gone' => sub {
	my $status = $t->wait_healthy or die "not healthy\n";
	my $node = $t->node($status->{primary});
	my ($guard) = $node->pids('guard');
	my ($postmaster) = $node->pids('postmaster');
	my $before = agent_log($node);

	# A loop in the server, which asks no client between its commits.
	my $loop = fork // die "fork: $!\n";
	if ($loop == 0) {
		$t->forget;
		open STDIN, '<', '/dev/null';
		open STDOUT, '>', '/dev/null';
		open STDERR, '>', '/dev/null';
		exec $t->sandbox_argv('psql', $node->name, '-XAtq', '-c',
		    'SET synchronous_commit = local', '-c',
		    'DO $$BEGIN LOOP INSERT '
		    . 'INTO load VALUES (9); COMMIT; END LOOP; END$$');
	}
	ok($t->wait_until(sub { ($node->psql('SELECT count(*) FROM '
	    . 'pg_stat_activity WHERE query LIKE \'%LOOP INSERT%\' AND pid '
	    . '<> pg_backend_pid()') // 0) == 1 }, 30, 'the loop'),
	    'a loop that commits in the server');
	my @family = map { m{/proc/(\d+)/} } grep { slurp($_) =~
	    /\) . $postmaster / } glob '/proc/[0-9]*/stat';
	cmp_ok(scalar @family, '>', 3, 'its processes are known');
	kill KILL => $guard;
	ok($t->wait_until(sub { !grep { alive($_) } $postmaster, @family },
	    30, 'the end of its processes'), 'all have ended');
	waitpid $loop, 0;
	logs_ok($node, $before, qr/the guard died|no process left/,
	    'the agent knows');
	ok($ledger->wait_more(20, 60), 'the client writes again');
	is_deeply([ $ledger->lost('primary') ], [],
	    'no acknowledged row is lost');
};

subtest 'pg_ctl promote by hand: the guard kills' => sub {
	my $status = $t->wait_healthy or die "not healthy\n";
	my $primary = $t->node($status->{primary});
	my ($standby) = map { $t->node($_->{name}) }
	    grep { $_->{name} ne $primary->name } @{$status->{nodes}};
	my $before = agent_log($standby);
	my ($pg_ctl) = sort { $b cmp $a }
	    glob '/usr/lib/postgresql/*/bin/pg_ctl';
	my ($postmaster) = $standby->pids('postmaster');

	$t->run({}, $t->as_user($pg_ctl, 'promote', '-W', '-D',
	    $standby->data_dir));
	logs_ok($standby, $before, qr/no process left \(standby-signal\)/,
	    'killed, because there was no lease');
	ok(!alive($postmaster), 'its postmaster is gone');
	is($t->primary, $primary->name, 'the primary stays');
	ok($ledger->wait_more(20, 30), 'commits go on');
	ok($t->wait_healthy, 'it is a standby again');
	is($standby->in_recovery, 't', 'never a second primary');
};

subtest 'a promotion is killed after it has written the history file' => sub {
	my $status = $t->wait_healthy or die "not healthy\n";
	my $primary = $t->node($status->{primary});
	my ($standby) = map { $t->node($_->{name}) }
	    grep { $_->{name} ne $primary->name } @{$status->{nodes}};
	my ($before, $data) = (agent_log($standby), $standby->data_dir);
	my $history = sub { sprintf '%s/pg_wal/%08X.history', $data, @_ };

	$standby->freeze_postgres;
	my $fork = $primary->answer('SELECT pg_current_wal_insert_lsn()');
	my $timeline = hex substr $primary->answer("SELECT pg_walfile_name('$fork')"),
	    0, 8;
	open my $file, '>', $history->($timeline + 1) or die "$data: $!\n";
	print $file $timeline > 1 ? slurp($history->($timeline)) : '',
	    "$timeline\t$fork\tno recovery target specified\n";
	close $file or die "$data: $!\n";
	unlink "$data/standby.signal" or die "$data: $!\n";
	logs_ok($standby, $before, qr/\(standby-signal\).*started as standby/s,
	    'the standby is killed and started again');
	ok(!-e $history->($timeline + 1), 'the empty timeline is gone');
	logs_ok($standby, $before, qr/removing timeline ${\($timeline + 1)} from/,
	    'the log says so');
	ok($t->wait_healthy, 'the standby streams again');
};

$ledger->stop;
unlink $dog;
done_testing;
