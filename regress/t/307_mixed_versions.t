# 307: a cluster of the last release, at format level 1 and at 8, is upgraded agent by
# agent while a client writes.  The primary moves between old and new agents in both
# directions, other commands are refused meanwhile, and an agent can go back.
#
# Group: releases
# Needs: root history pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use ReleaseTest;

sub upgrade_from
{
	my ($level) = @_;
	my $release = Host::release('3732519d');
	my $t = ReleaseTest->new(nodes => 2)->up($release);
	my $ledger = $t->ledger({ rate => 10 });

	$t->done('a change that raises the level', qw(config set events_kept=6000)) if $level == 8;
	$t->goes_on($ledger, 'the release');
	is($t->ctl_text('events') =~ /format\s+level\s+(\d)/ ? $1 : 1, $level, "the level is $level");

	$t->install($ENV{FAILOVERD_BUILD});
	my $old = $t->primary;
	my ($new) = grep { $_ ne $old } $t->data_nodes;
	$t->upgrade($ledger, $new);
	my $backups = $t->node($new)->dir . '/backups';
	for my $command ([qw(config set work_mem=5MB)], [qw(restart --rolling --yes)],
	    [ 'set', $old, 'priority=5' ], [qw(invite n9)], [ qw(backup setup --yes), $backups ]) {
		like($t->node($new)->said(@$command),
		    qr/^exit 3: .*cannot be used until the upgrade .* runs 0\.4\.0.*agent-restart/,
		    "@$command is refused");
	}
	ok(!-e $backups, '... and leaves no repository behind');

	$t->wait_sync($new) or die "$new is not synchronous\n";
	$t->done('a switchover to the new agent', 'switchover', $new, '--yes');
	$t->goes_on($ledger, 'an old standby follows a new primary');

	$t->wait_sync($old) or die "$old is not synchronous\n";
	$t->kill9($new, 'host');
	ok($t->wait_status(sub { ($_[0]{primary} // '') eq $old }, 60,
	    "$old as primary"),
	    'old agents replace the new primary when its host fails');
	$t->start($new);
	$t->goes_on($ledger, 'a new standby follows an old primary');

	$t->upgrade($ledger, 'w1');
	$t->install("$release/build");
	for my $name ('w1', $new) {
		like($t->node($name)->said('agent-restart'), qr/^exit 0/, "$name goes back");
		$t->goes_on($ledger, "$name runs the release again");
	}
	$t->install($ENV{FAILOVERD_BUILD});

	my $started = 'SELECT pg_postmaster_start_time()';
	my $server = $t->sql($old, $started);
	$t->upgrade($ledger, $_) for 'w1', $new, $old;
	my $upgraded = FailoverdTest::now();
	$ledger->stop;
	is_deeply([ $ledger->lost($t->primary) ], [],
	    'every acknowledged row is there once');
	is_deeply([ $ledger->of_two_primaries ], [], 'no two primaries acknowledged');

	$t->done('the refused command works now', qw(config set work_mem=5MB));
	$t->done('... and so does one that needs the newest format', qw(silence disk n1 --for 1h));

	# The lease that the old agent has obtained would hide for a while that the
	# new agent does not renew it.
	my $lease_s = $t->{settings}{lease} =~ s/s\z//r;
	$t->wait_until(sub { FailoverdTest::now() > $upgraded + $lease_s },
	    $lease_s, 'the end of the old lease');
	$t->barrier;
	is($t->sql($old, $started), $server, 'the primary outlives the old lease');
	$t->down if Test::More->builder->is_passing;
}

subtest "format level $_" => \&upgrade_from, $_ for 1, 8;

done_testing;
