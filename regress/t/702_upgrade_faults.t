# 702: an agent is killed, or hosts lose their power and all unsynced writes, at a
# step of a major upgrade while clients write.  No commit is lost, and the cluster
# ends whole on one version.
#
# By default a few of the faults run.  UPGRADE_FAULTS=all tries each node at each
# step, which regress/upgrade-matrix does.
#
# Group: upgrade
# Needs: root e2fsprogs
# With: 13,18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use StopPoint;
use UpgradeTest qw(step);

my ($old, $new) = ($UpgradeTest::old, $UpgradeTest::new);
# Each step has a stop point, and the roles that may reach it.  Only the last three
# come after the point of no return.
my %stop = (
	prepare => [ 'upgrade-preparing', qw(primary standby kept) ],
	convert => [ 'upgrade-converting', 'primary' ],
	fetch => [ 'upgrade-fetching', 'standby' ],
	switch => [ 'upgrade-switching', qw(primary standby) ],
	promote => [ 'promotion-prepared', qw(primary standby) ],
	analyze => [ 'upgrade-analyzing', qw(primary standby) ]);
my %is_for_new_primary = map { $_ => 1 } qw(promote analyze);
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

# Starts the upgrade, and holds it at a step.  Returns the stop points.
sub upgrade_until
{
	my ($at, %node) = @_;
	my ($name, @roles) = @{$stop{$at}};
	my @points = map { StopPoint->on_node($_, $name) } @node{@roles};
	my $wanted = $is_for_new_primary{$at} ? 1 : @points;

	$t->done('the upgrade starts', 'upgrade', '--to', $new, '--keep', $node{kept}->name,
	    qw(--yes --no-wait));
	$t->wait_until(sub { $wanted <= grep { $_->pid } @points }, 300, $name) or
	    die "the upgrade does not reach $name\n";
	return @points;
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
	# Before the point of no return, an upgrade survives only the restart of an
	# agent that has no work at that step.
	my $is_harmless = !$is_past_return{$at} && $what eq 'agent' &&
	    !grep { $_ eq $role } @{$stop{$at}};
	my $major = $is_past_return{$at} || $is_harmless ? $new : $old;

	make_cluster() if !$t || $t->agreed->{postgresql}{major} == $new;
	step("the $what of the $role is killed at step $at", sub {
		my $before = $t->wait_settled;
		my %node = (primary => $t->node($before->{primary}));
		my $digest = $t->digest('primary');

		@node{qw(kept standby)} = $t->standbys($before);
		my @victims = @node{$role eq 'cluster' ? qw(primary standby kept) : $role};

		$t->done('the agent has time to start', qw(config set detect=15s --yes))
		    if $is_harmless;
		my @points = upgrade_until($at, %node);

		kill STOP => map { $_->pids } @victims if $what eq 'host';
		$what eq 'agent' ? $_->kill9($what) : $_->lose_power for @victims;
		# The upgrade would go on if a lost host had not been missed yet.
		my $stays_away = $what eq 'host' && @victims == 1;
		$t->barrier if $stays_away && !$is_past_return{$at};
		$_->release for @points;
		# The others must manage without a host that stays away.
		ok($t->wait_status(\&has_ended, FaultTest::HEAL, 'the end of the job'),
		    'the job ends without that host') if $stays_away;
		$_->boot for @victims;
		$t->wait_status(\&has_ended, FaultTest::HEAL, 'the end of the job') or
		    die "the job does not end\n";
		is($t->barrier->{postgresql}{major}, $major, "the cluster is on $major") or return;
		if ($major == $new) {
			ok($t->wait_kept($node{kept}->name), 'one node is kept');
			$t->done('it is finished', qw(upgrade --finish --yes));
		}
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

done_testing();
