# 700: a cluster goes to a newer major version while clients write, is rolled
# back, and is then upgraded for good.
#
# Group: upgrade
# Needs: root
# With: 14,18
# With --all: 14,16 16,17 18,19

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use UpgradeTest qw(step);

my ($old, $new) = ($UpgradeTest::old, $UpgradeTest::new);
my $t = UpgradeTest->new(nodes => 3)->up->fill;
my $ledger = $t->ledger({ rate => 10 });
my $digest = $t->digest('n1');
my @afterwards;
my $uri = ($t->ctl('uri'))[1];
# No version from 17 on knows this setting.
my $removed = $old < 17 && $new >= 17 ? 'trace_recovery_messages' : undef;

sub do_afterwards { $t->sql('primary', "SET synchronous_commit = remote_apply; $_") for @afterwards }

$t->done('a value for all nodes', qw(config set work_mem=7MB));
$t->done('... and one that is removed', 'config', 'set', "$removed=notice") if $removed;
# This file has CRLF, Latin-1, capitals, no equals signs and no final newline.
my $typed_file = $t->node('n2')->data_dir . '/typed.conf';
my $typed = "# caf\xe9\r\n  OLD_SNAPSHOT_THRESHOLD -1\r\nmax_parallel_workers 3";
$t->run({ user => 1 }, 'sh', '-c', 'printf %s "$1" >"$2" && chmod 644 "$2" && '
    . q{echo "include 'typed.conf'" >>"${2%/*}/postgresql.conf"}, 'sh', $typed, $typed_file)
    if $removed;
$t->wait_settled;

step('the dry run', sub {
	my $said = $t->done('it passes', 'upgrade', '--to', $new, '--dry-run');

	like($said, qr/can go from $old\.\d+ to $new(?:\.|rc)\d+\. pg_upgrade was tried on n1, n2 and n3/,
	    '... on every node');
	like($said, qr/n1 and n2 are upgraded; n3 stays on $old/, '... and names the way back');
	like($said, qr/unlogged tables will be lost: public.cache in database "postgres"/,
	    '... and what is emptied');
	like($said, qr/setting $removed is commented out/, '... and the removed setting')
	    if $removed;
	@afterwards = UpgradeTest::statements_in($said);
	is($t->leftovers, '', 'nothing is left of it');
});

step('the upgrade', sub {
	like($t->done('it succeeds', 'upgrade', '--to', $new, '--yes'),
	    qr/n1 is primary on PostgreSQL $new\. Writes paused for \d/, '... and says so');
	is($t->version_of($_), $new, "$_ runs the new version") for 'n1', 'n2';
	ok($t->wait_kept('n3'), 'the cluster is healthy, and n3 is kept');
	ok(!$t->node('n3')->is_running, '... and stopped');
	is(($t->ctl('uri'))[1], $uri, '... but applications still get its address');
	$t->refused('its promotion', qr/n3 is stopped on another major version/, qw(switchover n3 --yes));
	ok($ledger->wait_more(3, 60), 'the clients write again');
	$t->is_nothing_lost;
	is($t->digest($_), $digest, "$_ has the same rows") for 'n1', 'n2';
	do_afterwards();
	$t->is_sound($_) for 'n1', 'n2';
	is($t->answer('n2', 'SHOW work_mem'), '7MB', "the cluster's settings are in force");
	if ($removed) {
		like(slurp($typed_file), qr/\A# caf\xe9\r\n#.*: +OLD_SNAPSHOT_THRESHOLD -1\r\nmax_parallel_workers 3\z/,
		    "only the removed setting has changed in the user's file");
		is((stat $typed_file)[2] & 0777, 0644, '... which keeps its mode');
	}
	$t->done('a setting can be changed', qw(config set work_mem=8MB));
	is($t->answer('n1', 'INSERT INTO cache VALUES (1); SELECT count(*) FROM cache'), 1,
	    'the unlogged table is empty, and usable');
	ok($t->wait_until(sub {
		$t->answer('n1', "SELECT count(*) FROM pg_stats WHERE tablename = 'large'") == 2;
	}, 60, 'statistics'), 'the tables are analyzed');
	$t->has_same_pages('n1', 'n2');
	$t->is_tidy;
	$t->refused('another upgrade', qr/not finished/, 'upgrade', '--to', $new + 1);
});

step('the rollback', sub {
	$ledger->stop;
	$t->sql('n1', 'CREATE TABLE later ()');
	$t->refused('without accepting the loss', qr/without any commit made since \d/,
	    qw(upgrade --rollback --yes));
	$t->done('it succeeds', qw(upgrade --rollback --accept-data-loss --yes));
	ok($t->wait_kept('n1'), 'the cluster is healthy, and the last primary is kept');
	is($t->primary, 'n3', 'n3 is primary');
	is($t->version_of($_), $old, "$_ runs the old version") for 'n2', 'n3';
	is($t->answer('n3', "SELECT to_regclass('later') IS NULL"), 't', '... as it was');
	is($t->digest($_), $digest, "$_ has the same rows") for 'n2', 'n3';
	is($t->answer('n2', "SHOW $removed"), 'notice', 'the removed setting is back')
	    if $removed;
	is(slurp($typed_file), $typed, "... and the user's file is as it was") if $removed;
	ok(-e $t->node('n1')->data_dir . '/standby.signal', 'n1 can only start as a standby');
	like($t->done('a dry run of --finish', qw(upgrade --finish --dry-run)),
	    qr/on n1 will be overwritten.*commits that the rollback has left out are lost/,
	    '... says what it would destroy');
	$t->done('n1 follows', qw(upgrade --finish --yes));
	ok($t->wait_whole, 'the cluster is whole again');
	is($t->version_of('n1'), $old, '... on the old version');
});

step('the next upgrade, and its end', sub {
	$t->done('it succeeds', 'upgrade', '--to', $new, qw(--keep n1 --yes));
	ok($t->wait_kept('n1'), 'the named node is kept');
	do_afterwards();
	$t->done('it is finished', qw(upgrade --finish --yes));
	ok($t->wait_whole, 'the cluster is whole again');
	is($t->version_of('n1'), $new, 'n1 runs the new version');
	is($t->digest('n1'), $digest, '... with the same rows');
	$t->is_sound('n1');
	ok(!-e $t->node('n1')->data_dir . '.before-reclone', '... from its own files');
	my $before = $t->wait_settled;
	$t->node($before->{primary})->kill9('postmaster');
	ok($t->wait_moved($before), 'the cluster fails over');
	ok($t->wait_whole, '... and is whole again');
	$t->is_tidy;
});

done_testing();
