# 275: the disk under each directory of a node becomes slow or hangs. The agent
# keeps its lease and its vote as long as the disks needed for them respond,
# its main loop never waits for a disk, and status names the hung disk.
#
# Group: faults
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

my $t = FaultTest->new(nodes => 3, settings => { disk_warn => '0' })
    ->up->own_hosts;
my $ledger = $t->ledger;

# For each disk, the test's I/O shim delays every file whose path starts with
# this prefix.
my %place = (
	data => 'data',
	wal => 'data/pg_wal/',
	state => 'state/',
	run => 'run/',
	log => 'state/failoverd.log',
	configuration => 'failoverd.conf',
);

sub hang
{
	my ($node, $disk) = @_;

	$node->set_host(delay_ms => -1,
	    delayed => $node->dir . "/$place{$disk}");
}

sub heal
{
	$_->set_host for $t->nodes;
	is(join('', map { $_->calls_of_loop } $t->nodes), '',
	    'no loop has called a hung disk');
}

sub succeeds
{
	my ($node, @command) = @_;
	my ($exit, $out, $err) = $node->ctl(@command);

	is($exit, 0, $node->name . ": @command") or diag($out, $err);
}

# commands_work() checks the main commands that need no file on the node that
# receives them.
my $turn = 0;

sub commands_work
{
	my ($node) = @_;
	my $hang_ms = 1000 * $t->seconds('hang') + ++$turn;

	succeeds($node, @$_) for ['history'], ['events'],
	    ['config', 'set', "hang=${hang_ms}ms", '--yes'];
	like(($node->ctl('status'))[1], qr/Primary n\d, coordinator n\d/,
	    $node->name . ': status');
}

sub warns
{
	my ($node, $pattern) = @_;
	my $said;

	ok($t->wait_until(sub {
		$said = ($node->ctl('status'))[1] =~ s/\s+/ /gr;
		return $said =~ $pattern;
	}, 20, 'the warning'), 'status names the disk') or diag($said);
	unlike($said, qr/firewall/, 'and blames no firewall');
}

$t->survives('every disk of the primary is slow' => sub {
	my ($before) = @_;
	my $primary = $t->node($before->{primary});

	$primary->set_host(fsync_ms => 150, delay_ms => 5,
	    delayed => $primary->dir);
	commands_work($primary);
	succeeds($primary, 'rotate', 'ca', '--yes');
	$t->is_same_reign($before);
	succeeds($primary, 'switchover', '--yes');
	heal;
});

$t->survives('the disks of run, log and configuration hang' => sub {
	my ($before) = @_;
	my $primary = $t->node($before->{primary});
	my @standbys = $t->standbys($before);

	for my $disk (qw(run log configuration)) {
		hang($_, $disk) for $t->nodes;
		kill HUP => $_->pids('agent') for $t->nodes;
		commands_work($primary);
		$t->outlast('lease');
	}
	$t->is_same_reign($before);
	hang($standbys[0], 'run');
	hang($standbys[1], 'log');
	$primary->lose_power;
	ok($t->wait_moved($before), 'another primary');
	heal;
	$primary->boot;
});

$t->survives('the state disk of the primary hangs, then its WAL disk' => sub {
	my ($before) = @_;
	my $primary = $t->node($before->{primary});
	my ($standby) = $t->standbys($before);
	my $name = $primary->name;

	hang($primary, 'state');
	commands_work($standby);
	warns($_, qr/$name: the disk for its agent's state does not respond/)
	    for $standby, $primary;
	$t->outlast('lease');
	ok($ledger->wait_more(3, 20), 'the clients write');
	heal;
	$t->is_same_reign($before);
	hang($primary, 'wal');
	commands_work($primary);
	$primary->kill9('postmaster');
	ok($t->wait_moved($before), 'another primary');
	heal;
});

$t->survives('the data disk of a standby hangs' => sub {
	my ($before) = @_;
	my $primary = $t->node($before->{primary});
	my ($standby) = $t->standbys($before);
	my $name = $standby->name;

	hang($standby, 'data');
	warns($primary, qr/$name: the disk for its data directory does not respond/);
	$standby->kill9('guard');
	ok($t->wait_until(sub { !$standby->pids('postmaster') }, 20, 'the kill'),
	    'its agent kills a PostgreSQL that has lost its guard');
	commands_work($standby);
	ok($t->wait_status(sub {
		return grep { $_->{name} eq $name && $_->{sync} eq 'async' }
		    @{$_[0]{nodes}};
	}, 20, 'its removal from the list'), 'commits do not wait for it');
	$standby->stop('agent');
	ok($t->wait_until(sub { !$standby->pids('agent') }, 20, 'its end'),
	    'its agent stops although workers are stuck');
	like(slurp($standby->state_dir . '/failoverd.log'),
	    qr/abandoning .* waiting for PostgreSQL's files for \d+ s/,
	    'and says so');
	$standby->start;
	ok($t->wait_status(sub { $_[0]{quorum}{reachable} == 3 }, 20, 'its vote'),
	    'its agent starts again');
	$primary->lose_power;
	ok($t->wait_moved($before, 20), 'its vote makes another primary');
	$primary->boot;
	heal;
});

done_testing;
