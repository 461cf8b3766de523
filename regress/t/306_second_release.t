# 306: a cluster of the second release is upgraded agent by agent while a
# client writes. The primary moves between old and new agents in both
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

my $t = BackupTest->new(nodes => 2);
my $bin = $t->scratch('bin');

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

	ok(!is_upgraded($node), "$name still runs the agent of the release");
	my ($exit, $out, $err) = $node->ctl('agent-restart');
	is($exit, 0, '... which is restarted') or diag($out, $err);
	ok(is_upgraded($node), '... as the new program');
	goes_on($ledger, "$name is upgraded");
	is_deeply([ $node->pids('postmaster') ], \@postmaster,
	    '... without a restart of PostgreSQL');
}

install(Host::second_release() . '/build');
$ENV{FAILOVERD_BINDIR} = $bin;
$t->up;
my $ledger = $t->ledger({ rate => 10 });
$t->done('the release takes a backup', 'backup', 'setup',
    'w1:' . $t->node('w1')->dir . '/backups', '--yes');
$t->wait_until(sub { $t->listed->[0]{windows}[0]{from_us} < 1e6 * time }, 30,
    'the first second that can be restored');
goes_on($ledger, 'the release');
my $before_upgrade = BackupTest::moment();
$t->done('... and archives its WAL', qw(restore --to latest --dry-run));

install($ENV{FAILOVERD_BUILD});
my $old = $t->primary;
my ($new) = grep { $_ ne $old } $t->data_nodes;
upgrade($ledger, $new);
$t->refused('a shared setting beside an older agent', qr/older/,
    qw(config set work_mem=5MB));

$t->wait_sync($new);
$t->done('a switchover to the new agent', 'switchover', $new, '--yes');
goes_on($ledger, 'an old standby follows a new primary');

$t->wait_sync($old);
$t->kill9($new, 'host');
ok($t->wait_status(sub { ($_[0]{primary} // '') eq $old }, 60, "$old as primary"),
    'old agents replace the new primary when its host fails');
$t->start($new);
goes_on($ledger, 'a new standby follows an old primary');

upgrade($ledger, $_) for 'w1', $old;
$ledger->stop;
is_deeply([ $ledger->lost($t->primary) ], [],
    'every acknowledged row is there once');
is_deeply([ $ledger->of_two_primaries ], [], 'no two primaries acknowledged');

my $rows = $t->committed_by($before_upgrade);
like($rows, qr/^[1-9]\d*\|/, 'the client had written before the upgrade');
$t->copy_has('the time before the upgrade', $rows, $before_upgrade);
$t->cancel;

done_testing;
