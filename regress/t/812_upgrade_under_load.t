# 812: a cluster of version 0.4.0 with a pooling gateway, backups and copies of a
# logical slot is upgraded while a client writes, the gateway first or last.  No request
# fails, and no commit is missing from the database, the slot or a restore.
#
# Group: releases
# Needs: root history haproxy pgbouncer pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;
use GatewayTest;
use Host;

my $released = Host::release('3732519d') . '/build';
my $present = $ENV{FAILOVERD_BINDIR} // $ENV{FAILOVERD_BUILD};

sub install
{
	my ($t, $from, @patterns) = @_;

	return Host::command('install', '-D', '-t', $t->scratch('bin'),
	    grep { -f && -x } map { glob "$from/$_" } @patterns);
}

sub commits { return $_[0]->sql('primary', 'SELECT n FROM visits') }

# Waits until no slot would be lost, because a released agent switches over anyway.
sub switch_over
{
	my ($t) = @_;

	$t->wait_settled;
	$t->wait_until(sub {
		my $answer = $t->ctl_json(qw(switchover --dry-run));

		return $answer->{exit} == 0 && !@{$answer->{data}{losses}{lost}};
	}, 120, 'the copies of the slot') or die "the slot is not copied\n";
	return $t->order(qw(switchover --yes));
}

sub released_cluster
{
	my $t = GatewayTest->new(nodes => 3, settings => { pause_wait => '5min' },
	    parameters => { wal_level => 'logical' });
	local $ENV{FAILOVERD_BINDIR} = $t->scratch('bin');

	install($t, $released, 'failover*');
	$t->up->wait_settled;
	chown +(getpwnam $t->{user})[2, 3], $t->{scratch};
	$t->sql('primary', q{SELECT pg_create_logical_replication_slot('cdc', 'test_decoding')});
	$t->order(qw(config set pool_roles=app copy_logical_slots=on --yes));
	$t->order(qw(backup setup --test off --yes), $t->scratch('repository'));
	$t->start_gateway('app', $t->gateway_file('--pool'));
	$t->leads_to('primary') or die "the released gateway does not work\n";
	return $t;
}

sub upgrade_gateway
{
	my ($t) = @_;

	is($t->failures_in(sub {
		install($t, $present, 'failover-gateway');
		$t->reload('app');
		is(readlink "/proc/$t->{spawned}{app}/exe", $t->scratch('bin/failover-gateway'),
		    'the gateway runs the new program');
		switch_over($t);
	}), 0, '... and no request fails, also in a switchover');
	return;
}

sub upgrade_agents
{
	my ($t) = @_;

	install($t, $present, grep { !/gateway/ } map { s{.*/}{}r } glob "$present/failover*");
	for my $node ($t->nodes) {
		is($t->failures_in(sub {
			$t->run_ok(60, $t->failoverctl, '-c', $node->conf, 'agent-restart');
			is(readlink '/proc/' . ($node->pids('agent'))[0] . '/exe',
			    $t->scratch('bin/failoverd'), $node->name . ' runs the new agent');
			switch_over($t);
		}), 0, '... and no request fails, also in a switchover');
	}
	return;
}

# Returns the number of commits in a copy that is restored to the given target.
sub restored
{
	my ($t, $target) = @_;

	$t->order(qw(restore --to), $target);
	my $commits = BackupTest::in_copy($t, 'SELECT n FROM visits');
	$t->order(qw(restore --cancel));
	return $commits;
}

sub upgrade_in_order
{
	my @steps = @_;
	my $t = released_cluster();
	my $backup = $t->agreed->{backups}{repositories}[0]{backup}{run};

	$t->start_busy_client;
	is($t->failures_in(sub { switch_over($t) }), 0, 'the release fails no request');
	my $before = commits($t);
	$t->sql('primary', q{SELECT pg_create_restore_point('released')});
	my $after = commits($t);

	$_->($t) for @steps;
	ok($t->wait_status(sub { ($_[0]{gateways}[0]{path} // '') eq 'ok' }, 60, 'the checks'),
	    'status lists the gateway as ok');

	# The last commit may have been sent without an answer, and may still be running.
	$t->end('busy');
	$t->wait_until(sub { $t->sql('primary', 'SELECT count(*) FROM pg_stat_activity '
	    . q{WHERE usename = 'app' AND backend_xid IS NOT NULL}) == 0 }, 30, 'the last commit');
	my $commits = commits($t);
	like($commits - $t->visits, qr/^[01]\z/, 'the database has each acknowledged commit once');
	is($t->sql('primary', q{SELECT count(*) || ' ' || count(DISTINCT data)
	    FROM pg_logical_slot_peek_changes('cdc', NULL, NULL) WHERE data ~ 'visits: UPDATE'}),
	    "$commits $commits", '... and so has the slot');

	is($t->agreed->{backups}{repositories}[0]{backup}{run}, $backup,
	    'the backup is still that of the release');
	is(restored($t, 'latest'), $commits, '... and a restore from it has every commit');
	my $old = restored($t, 'name:released');
	ok($before <= $old && $old <= $after, '... or those from before the upgrade')
	    or diag("$old is not between $before and $after");
	$t->order('backup');
	ok($t->wait_healthy, 'the cluster takes a new backup, and is healthy');
	$t->down if Test::More->builder->is_passing;
	return;
}

subtest 'the gateway first' => sub { upgrade_in_order(\&upgrade_gateway, \&upgrade_agents) };
subtest 'the agents first' => sub { upgrade_in_order(\&upgrade_agents, \&upgrade_gateway) };

done_testing;
