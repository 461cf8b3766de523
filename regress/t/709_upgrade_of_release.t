# 709: a cluster of the third release has shared configuration, sites, backups and
# an unfinished major upgrade.  It loses power while a client writes, and starts with
# the present programs.  They keep all of that, and finish the major upgrade.
#
# Group: releases
# Needs: root history pgbackrest
# With: 13,15

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use ReleaseTest;
use UpgradeTest qw(step);

my ($old, $new) = ($UpgradeTest::old, $UpgradeTest::new);
my $t = ReleaseTest->new(nodes => 3)->up(Host::release('c45ce670'));
my %site = (n1 => 'east', n2 => 'west', n3 => 'east', w1 => 'north');
my $major_sql = q{current_setting('server_version_num')::int / 10000};
my ($ledger, %moment);

sub settle { return $t->wait_healthy || die "the cluster is not healthy\n" }

# Notes a time that a backup of that version can reach.  Table t then ends at $major.
sub note_moment
{
	my ($major) = @_;

	$t->wait_until(sub {
		return grep { ($_->{major} // $old) == $major && $_->{restorable} &&
		    time > 1 + $_->{taken_us} / 1e6 } @{($t->listed // [])->[0]{backups} // []};
	}, 120, "a backup of version $major") or die "no backup\n";
	$t->sql('primary', "INSERT INTO t VALUES ($major)");
	$moment{$major} = BackupTest::moment();
	$t->sql('primary', "INSERT INTO t VALUES ($major + 1)");
}

sub switch_over
{
	my ($name, $what) = @_;

	$t->wait_sync($name) or die "$name is not synchronous\n";
	$t->done($what, 'switchover', $name, '--yes');
	$t->goes_on($ledger, "$name is primary");
}

sub is_configured
{
	my ($work_mem, @names) = @_;
	my $status = settle();

	is_deeply({ map { $_->{name} => $_->{site} } @{$status->{nodes}} }, \%site,
	    'every node has its site');
	is($status->{sync_site}, 'remote', '... and commits wait for another one');
	is($t->answer($_, "SELECT $major_sql, current_setting('work_mem'), count(*) "
	    . q{FROM pg_hba_file_rules WHERE user_name = '{nobody}'}), "$new|$work_mem|1",
	    "$_ runs version $new with the shared configuration") for @names;
}

sub is_unfinished
{
	ok(UpgradeTest::wait_kept($t, 'n3'), 'n3 is kept as the way back');
	like(FailoverdTest::slurp($t->node('n3')->data_dir . '/PG_VERSION'), qr/^$old$/,
	    "... with the data of version $old");
}

step('the release sets the cluster up', sub {
	$t->sql('primary', 'CREATE TABLE t (n int)');
	$t->done('backups', 'backup', 'setup', 'w1:' . $t->node('w1')->dir . '/backups', '--yes');
	# The restart for archive_mode may have moved the primary.
	$t->done('n1 is primary', qw(switchover n1 --yes)) if settle()->{primary} ne 'n1';
	settle();
	$t->done('a shared setting', qw(config set work_mem=7MB));
	$t->done('a shared rule', 'hba', 'add', 'host all nobody all reject', '--yes');
	$t->done("the site of $_", 'set', $_, "site=$site{$_}") for sort keys %site;
	$t->done('remote commits', qw(config set sync_site=remote --yes));
	$t->wait_sync('n2') or die "n2 is not synchronous\n";
	note_moment($old);
	settle();
});

step('the release begins a major upgrade', sub {
	$t->done('it succeeds', 'upgrade', '--to', $new, qw(--keep n3 --yes));
	is_unfinished();
	note_moment($new);
	is_configured('7MB', 'n1', 'n2');
	$ledger = $t->ledger({ rate => 10 });
	$t->goes_on($ledger, 'the release');
});

step('the present programs start', sub {
	$t->install($ENV{FAILOVERD_BUILD});
	$t->restart_all;
	$t->goes_on($ledger, 'the present programs');
	$t->done('a shared setting', qw(config set work_mem=8MB));
	switch_over(settle()->{primary} eq 'n1' ? 'n2' : 'n1', 'a switchover');
	$t->done('a backup', 'backup');
	is_unfinished();
	is_configured('8MB', 'n1', 'n2');
});

step('the new agents keep the ways back', sub {
	$t->done('all agents read their state again', qw(agent-restart --rolling));
	is_unfinished();
	for my $major ($old, $new) {
		$t->done("a backup of version $major by the release is restored", 'restore',
		    '--to', $moment{$major}, qw(--node n2));
		is($t->in_copy("SELECT $major_sql, max(n) FROM t"), "$major|$major",
		    '... with its version and its rows');
		$t->cancel;
	}
	like($t->done('a dry run of the rollback', qw(upgrade --rollback --dry-run)),
	    qr/n3 .*PostgreSQL $old/, '... names the kept node');
});

step('the new agents finish the major upgrade', sub {
	$t->done('it succeeds', qw(upgrade --finish --yes));
	$t->goes_on($ledger, 'n3 follows');
	is_configured('8MB', $t->data_nodes);
	$ledger->stop;
	is_deeply([ $ledger->lost($t->primary) ], [], 'every acknowledged row is there once');
	is_deeply([ $ledger->of_two_primaries ], [], 'no two primaries acknowledged');
});

done_testing();
