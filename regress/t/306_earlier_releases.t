# 306: clusters of the second and third release are upgraded agent by agent
# while a client writes. The primary moves between old and new agents in both
# directions, no acknowledged row is lost, and a backup taken by the old
# release is restored.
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
	my ($release, $shares_settings) = @_;
	my $t = ReleaseTest->new(nodes => 2)->up($release);
	my $ledger = $t->ledger({ rate => 10 });

	$t->done('the release takes a backup', 'backup', 'setup',
	    'w1:' . $t->node('w1')->dir . '/backups', '--yes');
	$t->wait_until(sub { $t->listed->[0]{windows}[0]{from_us} < 1e6 * time },
	    30, 'the first second that can be restored') or die "no backup\n";
	$t->goes_on($ledger, 'the release');
	my $before_upgrade = BackupTest::moment();
	$t->done('... and archives its WAL', qw(restore --to latest --dry-run));

	$t->install($ENV{FAILOVERD_BUILD});
	my $old = $t->primary;
	my ($new) = grep { $_ ne $old } $t->data_nodes;
	$t->upgrade($ledger, $new);
	if ($shares_settings) {
		$t->done('a shared setting beside an older agent',
		    qw(config set work_mem=5MB));
		is($t->sql($_, 'SHOW work_mem'), '5MB', "... is in effect on $_")
		    for $old, $new;
	} else {
		$t->refused('a shared setting beside an older agent', qr/older/,
		    qw(config set work_mem=5MB));
	}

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

	my $started = 'SELECT pg_postmaster_start_time()';
	my $server = $t->sql($old, $started);
	$t->upgrade($ledger, $_) for 'w1', $old;
	my $upgraded = FailoverdTest::now();
	$ledger->stop;
	is_deeply([ $ledger->lost($t->primary) ], [],
	    'every acknowledged row is there once');
	is_deeply([ $ledger->of_two_primaries ], [], 'no two primaries acknowledged');

	my $rows = $t->committed_by($before_upgrade);
	like($rows, qr/^[1-9]\d*\|/, 'the client had written before the upgrade');
	$t->copy_has('the time before the upgrade', $rows, $before_upgrade);
	$t->cancel;

	# The lease that the old agent has obtained would hide for a while that the
	# new agent does not renew it.
	my $lease_s = $t->{settings}{lease} =~ s/s\z//r;
	$t->wait_until(sub { FailoverdTest::now() > $upgraded + $lease_s },
	    $lease_s, 'the end of the old lease');
	$t->barrier;
	is($t->sql($old, $started), $server, 'the primary outlives the old lease');
	$t->down if Test::More->builder->is_passing;
}

subtest 'the second release' => sub { upgrade_from(Host::second_release(), 0) };
subtest 'the third release' => sub { upgrade_from(Host::third_release(), 1) };

done_testing;
