# 306: a cluster of each release loses power while a client writes, and starts with
# the present programs.  It has its rows, settings and history, and its backup can be
# restored.  Before that, a release that is too old refuses to be upgraded in place.
#
# Group: releases
# Needs: root history pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use Host;
use ReleaseTest;

my $way_on = qr/0\.4\.0 first, or stop all agents and start the new ones/;

# The witness gets the new agent, so the others keep their majority.
sub refuses_mixing
{
	my ($t, $ledger) = @_;
	my $w1 = $t->node('w1');

	like($w1->said('agent-restart'), qr/^exit 3.*$way_on/, 'agent-restart refuses');
	ok(!$t->is_upgraded($w1), '... and the old agent stays');
	$w1->kill9('agent');
	$w1->start;
	for my $node ($w1, $t->node('n1')) {
		ok($t->wait_until(sub { slurp($node->state_dir . '/failoverd.log') =~ /too old.*$way_on/ },
		    30, 'the refusal'), 'a new agent is kept apart, and ' . $node->name . ' logs the way on');
	}
	ok($ledger->wait_more(5, 60), '... while the client writes');
}

sub take_backup
{
	my ($t, $ledger) = @_;

	$t->done('the release takes a backup', 'backup', 'setup',
	    'w1:' . $t->node('w1')->dir . '/backups', '--yes');
	$t->wait_until(sub { $t->listed->[0]{windows}[0]{from_us} < 1e6 * time },
	    30, 'the first second that can be restored') or die "no backup\n";
	$t->goes_on($ledger, 'the release');
	my $moment = BackupTest::moment();
	$t->done('... and archives its WAL', qw(restore --to latest --dry-run));
	return $moment;
}

sub start_after
{
	my ($commit) = @_;
	my $t = ReleaseTest->new(nodes => 2)->up(Host::release($commit));
	my $ledger = $t->ledger({ rate => 10 });

	$t->wait_coordinator_moved;
	$t->done('a setting', qw(config set lag_warn=77MB));
	my $moment = $commit ne '1f9e58d' && take_backup($t, $ledger);
	my ($next) = grep { $_ ne $t->primary } $t->data_nodes;
	$t->wait_sync($next) or die "$next is not synchronous\n";
	$t->done('a switchover', 'switchover', $next, '--yes');
	$t->goes_on($ledger, 'the release');
	my $epoch = $t->wait_healthy->{epoch};

	$t->install($ENV{FAILOVERD_BUILD});
	refuses_mixing($t, $ledger) if $commit ne '3732519d';
	$t->restart_all;
	$t->goes_on($ledger, 'the present programs');
	$ledger->stop;
	is_deeply([ $ledger->lost($t->primary) ], [], 'every acknowledged row is there once');
	like($t->ctl_text(qw(config show)), qr/lag_warn +77 ?MB/, 'the setting is kept');
	like($t->ctl_text('history'), qr/-> $next +$epoch switchover/, '... and the history');
	$t->done('a command that needs the newest format', qw(silence disk n1 --for 1h));
	if ($moment) {
		my $rows = $t->committed_by($moment);

		like($rows, qr/^[1-9]\d*\|/, 'the client had written before the upgrade');
		$t->copy_has('the time before the upgrade', $rows, $moment);
		$t->cancel;
	}
	$t->down if Test::More->builder->is_passing;
}

subtest $_ => \&start_after, $_ for qw(1f9e58d 292a987 c45ce670 c20b0bff 3732519d);

done_testing;
