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

use BackupTest;
use Host;

my ($t, $bin);

# Installs the programs as a package does: running processes keep the files
# that they were started from.
sub install
{
	my ($from) = @_;
	my @programs = grep { -f && -x } glob "$from/failover*";

	Host::command('install', '-D', '-t', $bin, @programs);
}

sub is_upgraded
{
	my ($node) = @_;
	my ($agent) = $node->pids('agent');

	return (readlink("/proc/$agent/exe") // '') eq "$bin/failoverd";
}

sub goes_on
{
	my ($ledger, $what) = @_;

	ok($t->wait_healthy, "$what: the cluster is healthy");
	ok($ledger->wait_more(5, 60), '... and the client writes');
}

sub upgrade
{
	my ($ledger, $name) = @_;
	my $node = $t->node($name);
	my @postmaster = $node->pids('postmaster');

	is(scalar @postmaster, 1, "$name runs PostgreSQL") if $name ne 'w1';
	ok(!is_upgraded($node), "$name still runs the agent of the release");
	my ($exit, $out, $err) = $node->ctl('agent-restart');
	is($exit, 0, '... which is restarted') or diag($out, $err);
	ok(is_upgraded($node), '... as the new program');
	goes_on($ledger, "$name is upgraded");
	is_deeply([ $node->pids('postmaster') ], \@postmaster,
	    '... without a restart of PostgreSQL');
}

sub upgrade_from
{
	my ($release, $shares_settings) = @_;

	$t = BackupTest->new(nodes => 2);
	$bin = $t->scratch('bin');
	install("$release/build");
	local $ENV{FAILOVERD_BINDIR} = $bin;
	$t->up;
	my $ledger = $t->ledger({ rate => 10 });
	$t->done('the release takes a backup', 'backup', 'setup',
	    'w1:' . $t->node('w1')->dir . '/backups', '--yes');
	$t->wait_until(sub { $t->listed->[0]{windows}[0]{from_us} < 1e6 * time },
	    30, 'the first second that can be restored') or die "no backup\n";
	goes_on($ledger, 'the release');
	my $before_upgrade = BackupTest::moment();
	$t->done('... and archives its WAL', qw(restore --to latest --dry-run));

	install($ENV{FAILOVERD_BUILD});
	my $old = $t->primary;
	my ($new) = grep { $_ ne $old } $t->data_nodes;
	upgrade($ledger, $new);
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
	goes_on($ledger, 'an old standby follows a new primary');

	$t->wait_sync($old) or die "$old is not synchronous\n";
	$t->kill9($new, 'host');
	ok($t->wait_status(sub { ($_[0]{primary} // '') eq $old }, 60,
	    "$old as primary"),
	    'old agents replace the new primary when its host fails');
	$t->start($new);
	goes_on($ledger, 'a new standby follows an old primary');

	my $started = 'SELECT pg_postmaster_start_time()';
	my $server = $t->sql($old, $started);
	upgrade($ledger, $_) for 'w1', $old;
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
