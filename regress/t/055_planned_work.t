# 055: planned work under load: a node in maintenance is missed by nobody;
# settings that wait for a restart get it on one node after the other, though
# the coordinator is killed in the middle; a reload says what is wrong.
#
# Group: main
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new->up;
$t->wait_coordinator_moved;
$t->wait_sync(qw(n2 n3)) or die "no synchronous standbys\n";
my $ledger = $t->ledger;
ok($ledger->wait_more(20, 30), 'a client writes');

my @names = qw(n1 n2 n3);

# A line at the end of a node's own postgresql.conf.
sub configure
{
	my ($node, $line) = @_;
	my $path = $t->node($node)->data_dir . '/postgresql.conf';

	open my $file, '>>', $path or die "$path: $!\n";
	print $file "$line\n";
	close $file or die "$path: $!\n";
	return scalar(() = slurp($path) =~ /\n/g);
}

subtest 'maintenance' => sub {
	my ($exit, $out, $err) = $t->ctl('maintenance', 'n3', 'on');

	is($exit, 0, 'a standby: nothing is asked') or diag("$out$err");
	like($out, qr/^n3 is in maintenance: it may be stopped/, 'it is free');
	$t->node('n3')->stop('agent');
	ok($t->wait_until(sub { !$t->node('n3')->pids(qw(postmaster agent)) }, 60,
	    'n3 to be down'), 'it is stopped');
	my $status = $t->wait_fresh_status(sub { grep { $_->{name} eq 'n3' &&
	    !$_->{reachable} } @{$_[0]{nodes}} }, 60, 'n3 to be missed');
	is($status->{health}, 'healthy', 'without alarm');
	is_deeply([ keys %{$status->{maintenance}} ], [ 'n3' ],
	    'status says why');
	($exit, $out) = $t->ctl('status');
	like($out, qr/failoverctl maintenance n3 off/, '... and what ends it');
	ok($ledger->wait_more(20, 30), 'the client goes on');
	($exit, $out, $err) = $t->ctl('switchover', 'n3', '--yes');
	is($exit, 3, 'it cannot lead');
	like($err, qr/n3 is in maintenance/, '... and this is why');
	$t->start('n3');
	is(($t->ctl('maintenance', 'n3', 'off'))[0], 0, 'it is over');
	ok($t->wait_sync(qw(n2 n3)), 'commits wait for it again');
};

# The newest job of that kind.
sub restart_job
{
	return (sort { $b->{id} <=> $a->{id} } grep { $_->{kind} eq 'restart' }
	    @{($t->ctl_json('jobs') // {})->{data}{jobs}})[0] // {};
}

# Freezes a backend on each standby, so that a rolling restart stays at the step
# "down" of its first node.  Returns the process IDs of their clients.
sub hold_standbys
{
	my ($primary) = @_;

	return map {
		my ($client, $backend) = $t->node($_)->sleeper;

		$t->node($_)->freeze_pids($backend);
		$client;
	} grep { $_ ne $primary } @names;
}

subtest 'rolling restart' => sub {
	$t->wait_coordinator_moved;
	configure($_, 'max_connections = 123') for @names;
	my ($exit, $out, $err) = $t->ctl('reload');
	is($exit, 0, 'reloaded everywhere') or diag("$out$err");
	ok($t->wait_status(sub { 3 == grep { $_->{pending_restart} }
	    @{$_[0]{nodes}} }, 60, 'a setting that waits'),
	    'status says that a setting waits for a restart');
	($exit, $out, $err) = $t->ctl('restart', '--rolling', '--pending');
	is($exit, 64, 'it interrupts writes, so it needs --yes');

	my @clients = hold_standbys('n1');
	($exit, $out, $err) = $t->ctl('restart', '--rolling', '--pending',
	    '--yes', '--no-wait');
	is($exit, 0, 'begun') or diag("$out$err");
	ok($t->wait_until(sub { (restart_job()->{step} // '') eq 'down' }, 60,
	    'the first node to be stopped'), 'a standby is being restarted');
	my $coordinator = $t->coordinator;
	$t->kill9($coordinator, 'agent');
	$t->thaw($_) for @names;
	$t->start($coordinator);
	ok($t->wait_until(sub { (restart_job()->{state} // '') =~
	    /^(?:done|failed)$/ }, 120, 'the end of the restart'), 'it ends');
	is(restart_job()->{text}, 'every node was restarted',
	    'as it was meant');
	is($t->psql($_, 'SHOW max_connections', 20), 123, "$_ has it")
	    for @names;
	like($t->primary, qr/^n[23]$/, 'another one leads');
	waitpid $_, 0 for @clients;
	ok($ledger->wait_more(20, 60), 'the client goes on');
};

# Standbys must not have less than their primary, so that one is the first.
subtest 'lowered on the primary, and restarted at once' => sub {
	my $primary = $t->wait_coordinator_moved->{primary};

	ok(defined $t->answer($primary, 'ALTER SYSTEM SET '
	    . 'max_worker_processes = 7'), 'less for the primary alone');
	my ($exit, $out, $err) = $t->ctl('restart', '--rolling', '--pending',
	    '--yes');
	is($exit, 0, 'nobody has waited for anything') or diag("$out$err");
	is($t->answer($_, 'SHOW max_worker_processes'), $_ eq $primary ? 7 :
	    8, "$_ has what its files say") for @names;
	is($t->primary, $primary, 'the primary is the same');
	ok(defined $t->answer($primary, 'ALTER SYSTEM RESET '
	    . 'max_worker_processes'), 'a line that is gone is no error');
	($exit, $out, $err) = $t->ctl('restart', $primary, '--yes');
	is($exit, 0, 'restarted without it') or diag("$out$err");
	is($t->answer($primary, 'SHOW max_worker_processes'), 8, 'as it was');
	ok($t->wait_healthy(90), 'every node is well');
};

# Whoever is down at that moment comes back, and the rest waits for another.
subtest 'a rolling restart that is called off' => sub {
	my $primary = $t->primary;

	$t->wait_healthy or return fail('healthy before');
	configure($_, 'max_connections = 124') for @names;
	is(($t->ctl('reload'))[0], 0, 'reloaded everywhere');
	ok($t->wait_status(sub { 3 == grep { $_->{pending_restart} }
	    @{$_[0]{nodes}} }, 60, 'a setting that waits'), 'it waits');
	my @clients = hold_standbys($primary);
	is(($t->ctl('restart', '--rolling', '--pending', '--yes',
	    '--no-wait'))[0], 0, 'begun');
	ok($t->wait_until(sub { (restart_job()->{step} // '') eq 'down' }, 60,
	    'the first node to be stopped'), 'a standby is being restarted');
	my ($exit, $out, $err) = $t->ctl('jobs', '--cancel',
	    restart_job()->{id});
	is($exit, 0, 'called off') or diag("$out$err");
	$t->thaw($_) for @names;
	is(restart_job()->{state}, 'failed', 'the job has ended');
	ok($t->wait_healthy(90), 'every node is well');
	is($t->primary, $primary, 'the same one leads');
	is($t->psql($primary, 'SHOW max_connections', 20), 123,
	    '... and was not restarted');
	($exit, $out, $err) = $t->ctl('restart', '--rolling', '--pending',
	    '--yes');
	is($exit, 0, 'another one does the rest') or diag("$out$err");
	is($t->psql($_, 'SHOW max_connections', 20), 124, "$_ has it")
	    for @names;
	waitpid $_, 0 for @clients;
};

subtest 'what is wrong is named' => sub {
	$t->wait_coordinator_moved;
	my $line = configure('n2', "work_mem = 'much'");
	my ($exit, $out, $err) = $t->ctl('reload');

	is($exit, 4, 'a reload that found an error');
	# The agent may have moved its include behind that line by now.
	my $at = join '|', $line - 1, $line;
	like($err, qr{^n2: \S+/postgresql\.conf, line (?:$at): .*work_mem}m,
	    'its place') or diag($err);
	like($err, qr/^n1 has reloaded its configuration/m, 'the others did');
};

$ledger->stop;
is(join(' ', $ledger->lost('primary')), '', 'nothing acknowledged is lost');
is(join(' ', $ledger->of_two_primaries), '', 'one primary at a time');

done_testing();
