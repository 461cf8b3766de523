# 702: an agent is killed, or hosts lose their power and all unsynced writes, at a
# step of a major upgrade while clients write.  No commit is lost, and the cluster
# ends whole on one version.
#
# By default a few of the faults run.  UPGRADE_FAULTS=all tries each node at each
# step, which regress/upgrade-matrix does.
#
# Group: upgrade
# Needs: root
# With: 13,18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use UpgradeTest qw(step);

my ($old, $new) = ($UpgradeTest::old, $UpgradeTest::new);
# Each step is known by a line of the log.  Only the last three come after the
# point of no return.
my %line = (
	prepare => qr/is being prepared on every node/,
	convert => qr/has stopped, and runs pg_upgrade/,
	fetch => qr/the standbys fetch the new catalogs/,
	switch => qr/switching the cluster from PostgreSQL/,
	promote => qr/event: promoting \w+ to primary/,
	analyze => qr/the statistics for PostgreSQL \d+ are complete/);
my %is_past_return = map { $_ => 1 } qw(switch promote analyze);
my @faults = ($ENV{UPGRADE_FAULTS} // '') eq 'all' ? map {
	my $at = $_;
	[ $at, 'cluster', 'host' ],
	    map { ([ $at, $_, 'agent' ], [ $at, $_, 'host' ]) } qw(primary standby kept);
} qw(prepare convert fetch switch promote analyze) :
    ([qw(convert primary agent)], [qw(fetch primary host)], [qw(promote cluster host)]);
# Before version 15, an upgrade revokes this privilege.
my $may_copy_sql = q{SELECT has_function_privilege('failoverd_replication', oid, 'EXECUTE') FROM pg_proc
    WHERE proname IN ('pg_start_backup', 'pg_backup_start')};
my $t;

sub make_cluster
{
	$t->{ledger}->stop, $t->down if $t;
	$t = UpgradeTest->new(nodes => 3, volatile => 1,
	    disks => { data => 2048, state => 256 })->up->fill;
	$t->ledger({ rate => 10 });
}

# Starts the upgrade, and kills the victims as soon as the first one's log has the
# line.
sub upgrade_and_kill
{
	my ($kept, $pattern, $what, @victims) = @_;
	my $log = $victims[0]->state_dir . '/failoverd.log';
	my @pids = map { $_->pids($what eq 'agent' ? 'agent' : ()) } @victims;
	my $from = -s $log;
	my $until = FailoverdTest::now() + 300;

	$t->done('the upgrade starts', 'upgrade', '--to', $new, '--keep', $kept->name,
	    qw(--yes --no-wait));
	until (substr(slurp($log), $from) =~ $pattern) {
		FailoverdTest::now() < $until or die "the upgrade does not reach $pattern\n";
		select undef, undef, undef, 0.005;
	}
	kill STOP => @pids;
	$what eq 'agent' ? $_->kill9($what) : $_->lose_power for @victims;
}

sub has_ended
{
	my ($status) = @_;
	my $jobs = $t->ctl_json('jobs')->{data}{jobs} // return 0;

	return !$status->{stale} && defined $status->{primary} &&
	    !grep { $_->{state} eq 'running' } @$jobs;
}

for my $fault (grep { index("@$_", $ENV{FAULT} // '') >= 0 } @faults) {
	my ($at, $role, $what) = @$fault;

	make_cluster() if !$t || $t->agreed->{postgresql}{major} == $new;
	step("the $what of the $role is killed at step $at", sub {
		my $before = $t->wait_settled;
		my %node = (primary => $t->node($before->{primary}));
		my $digest = $t->digest('primary');

		@node{qw(kept standby)} = $t->standbys($before);
		my @victims = @node{$role eq 'cluster' ? qw(primary standby kept) : $role};

		upgrade_and_kill($node{kept}, $line{$at}, $what, @victims);
		# The others must manage without a host that stays away.
		ok($t->wait_status(\&has_ended, FaultTest::HEAL, 'the end of the job'),
		    'the job ends without that host') if $what eq 'host' && @victims == 1;
		$_->boot for @victims;
		my $after = $t->wait_status(\&has_ended, FaultTest::HEAL, 'the end of the job');
		my $major = $after->{postgresql}{major};

		note("the cluster is on $major");
		is($major, $new, 'the upgrade stands') if $is_past_return{$at};
		$t->done('it is finished', qw(upgrade --finish --yes))
		    if $major == $new && $t->wait_kept($node{kept}->name);
		ok($t->wait_whole, 'the cluster is whole again') or return;
		ok($t->{ledger}->wait_more(3, 60), 'the clients write again');
		$t->is_nothing_lost;
		$t->sql('primary', 'SET synchronous_commit = remote_apply; ALTER EXTENSION amcheck UPDATE')
		    if $major == $new;
		for my $name (@{$t->{names}}) {
			is($t->version_of($name), $major, "$name runs version $major");
			is($t->digest($name), $digest, '... with the same rows');
			$t->is_sound($name) if $major == $new;
		}
		is($t->answer('primary', $may_copy_sql), 't', 'the replication role can make copies');
		$t->is_tidy;
	});
}

make_cluster();
step('only the kept standby survives', sub {
	my $digest = $t->digest('n1');
	my @n3 = ($t->failoverctl, '-c', $t->node('n3')->conf);
	my $cluster = $t->wait_settled->{cluster};

	$t->done('the upgrade succeeds', 'upgrade', '--to', $new, qw(--keep n3 --yes));
	$t->{ledger}->stop;
	$t->node($_)->kill9('host') for 'n1', 'n2';
	like(join('', $t->run({}, @n3, qw(force-quorum --dry-run))),
	    qr/at risk: every commit since the upgrade/, 'force-quorum says what is lost');
	like(join('', $t->run({}, @n3, qw(force-quorum --yes --cluster), $cluster)),
	    qr/\A0.*still stopped.*--rollback/s, '... and leaves n3 stopped');
	like(join('', $t->run({}, @n3, qw(upgrade --rollback --accept-data-loss --yes))),
	    qr/\A0.*n3 is primary on PostgreSQL $old/s, 'the rollback promotes it');
	is($t->digest('n3'), $digest, '... with its rows');
	is($t->answer('n3', 'INSERT INTO numbered DEFAULT VALUES RETURNING true'), 't', 'it commits');
});

done_testing();
