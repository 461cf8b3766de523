# 260: disks that are full and files that are damaged: of PostgreSQL's data, of
# its WAL and of the agents' state, on the primary and beside it.
#
# Group: faults
# Needs: root

use strict;
use warnings;

use File::Path ();
use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

my $t = FaultTest->new(nodes => 3, disks => { data => 400, state => 24,
    wal => 320 })->up;

# A disk for its own for WAL, as administrators have it.
sub
move_wal
{
	$_->kill9('host') for $t->nodes;
	for my $node ($t->nodes) {
		my $from = $node->data_dir . '/pg_wal';
		my $to = $node->dir . '/wal';

		$t->run_ok(60, 'cp', '-a', "$from/.", $to);
		File::Path::remove_tree($from);
		symlink $to, $from or die "$from: $!\n";
	}
	$_->start for $t->nodes;
	$t->wait_whole or die "the cluster does not come back\n";
}
my $ledger = $t->ledger;

# How often its agent has started PostgreSQL.
sub
starts_of
{
	my ($node) = @_;

	return scalar(() = slurp($node->state_dir . '/failoverd.log') =~
	    /PostgreSQL started as/g);
}

# WAL and nothing else, so that it is the WAL that needs another file.
sub
write_much
{
	my ($node) = @_;

	$node->psql("SELECT pg_logical_emit_message(false, 'much', "
	    . "repeat('x', 1000000)) FROM generate_series(1, 20)", 30);
}

$t->survives('the data disk of the primary is full' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my ($postmaster) = $old->pids('postmaster');

	$old->fill_disk('data');
	ok($t->wait_until(sub {
		write_much($old);
		return !-e "/proc/$postmaster";
	}, 60, 'PostgreSQL to give up'), 'PostgreSQL gives up');
	ok($t->wait_moved($before), 'another primary');
	ok($ledger->wait_more(10, 60, 'beside'), 'a client writes');
	$old->free_disk('data');
});

$t->survives('the data disk of a standby is full' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);
	my $writes = 0;

	local $t->{despite} = ['disk'];
	$standby->fill_disk('data');
	# More would fill the other disks before the standby is missed.
	ok($t->wait_until(sub {
		write_much($t->node($before->{primary})) if $writes++ < 4;
		my $status = $t->status or return 0;
		return !$t->is_whole($status);
	}, 60, 'the standby to fall behind'), 'the standby falls behind');
	ok($ledger->wait_more(10, 60, 'beside'), 'a client writes');
	$t->is_same_reign($before);
	$standby->free_disk('data');
});

move_wal();

$t->survives('the WAL disk of the primary is full' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my ($postmaster) = $old->pids('postmaster');

	$old->fill_disk('wal');
	ok($t->wait_until(sub {
		write_much($old);
		return !-e "/proc/$postmaster";
	}, 60, 'PostgreSQL to give up'), 'PostgreSQL gives up');
	ok($t->wait_moved($before), 'another primary');
	ok($ledger->wait_more(10, 60, 'beside'), 'a client writes');
	my $starts = starts_of($old);
	$old->free_disk('wal');
	ok($t->wait_whole, 'the cluster is whole');
	# Its WAL ends with the half of a record, whose rest nobody has.
	cmp_ok(starts_of($old) - $starts, '<', 8,
	    'it was not started again and again');
});

$t->survives('the WAL disk of a standby is full' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);

	my $writes = 0;

	$standby->fill_disk('wal');
	# No more than will find room there in the end.
	ok($t->wait_until(sub {
		write_much($t->node($before->{primary})) if $writes++ < 2;
		my $status = $t->status or return 0;
		return !$t->is_whole($status);
	}, 60, 'the standby to fall behind'), 'the standby falls behind');
	ok($ledger->wait_more(10, 60, 'beside'), 'a client writes');
	$t->is_same_reign($before);
	$standby->free_disk('wal');
});

$t->survives('a rewind has too little room' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my $ballast = $old->data_dir . '/ballast';
	my $missing;

	$old->answer('CREATE TABLE wide WITH (fillfactor = 10) AS SELECT '
	    . "repeat('x', 800) FROM generate_series(1, 1000)");
	$old->cut;
	ok(defined $old->psql('SET synchronous_commit = local; DELETE FROM wide'),
	    '8 MB of pages diverge');
	$old->kill9('host');
	ok($t->wait_moved($before), 'another primary');
	$old->heal;
	$old->fill_disk('data');
	truncate $ballast, (-s $ballast) - 20 * 2**20 or die "$ballast: $!\n";
	$old->start;
	ok($t->wait_status(sub {
		($missing) = ($old->status($_[0])->{message} // '') =~
		    /(\d+) MB more must be free in "\Q${\ $old->data_dir}\E/;
	}, 60, 'the reason in status'), 'status says how much is missing')
	    or return;
	# The clients go on writing, so the next attempt needs a few pages more.
	truncate $ballast, (-s $ballast) - ($missing + 1) * 2**20 or
	    die "$ballast: $!\n";
	local $t->{despite} = ['disk'];
	ok($t->wait_whole, 'that much is enough');
	like(slurp($old->state_dir . '/failoverd.log'),
	    qr/MB more must be free.*: rewound$/ms, 'the node was then rewound');
	is($old->answer('SELECT count(*) FROM wide'), 1000, 'the DELETE is undone');
	$old->free_disk('data');
});

# Whoever were promoted could not write either: no epoch is burnt for it.
$t->survives('every WAL disk is full' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my ($first, $second) = $t->standbys($before);
	my ($postmaster) = $old->pids('postmaster');

	$_->fill_disk('wal') for $first, $second;
	ok($t->wait_status(sub { 2 == grep { $_->{text} =~
	    /disk for its WAL is full/ && $_->{command} =~
	    /failoverctl check/ } @{ $_[0]{warnings} } }, 60,
	    'two warnings'), 'status says whose');
	$t->barrier;
	like(($t->ctl('events'))[1], qr/disk for its\s+WAL\s+is\s+(?:nearly\s+)?full/,
	    'so do the events');
	$old->fill_disk('wal');
	# Disks are measured every few seconds; until then it seems to have room.
	ok($t->wait_status(sub { 3 == grep { $_->{text} =~
	    /disk for its WAL is full/ } @{ $_[0]{warnings} } }, 60,
	    'the third warning'), 'and the disk of the primary');
	ok($t->wait_until(sub {
		write_much($old);
		return !-e "/proc/$postmaster";
	}, 60, 'PostgreSQL to give up'), 'PostgreSQL gives up');
	ok($t->wait_until(sub { ($t->ctl('explain'))[1] =~
	    /its\s+disk\s+has\s+no\s+free\s+space\s+for\s+WAL/ }, 60, 'the reason'),
	    'nobody is promoted, and explain says why');
	is($t->agreed->{epoch}, $before->{epoch}, 'no epoch is burnt');
	$second->free_disk('wal');
	is($t->wait_next_epoch($before)->{primary}, $second->name,
	    'one has room again: it is the primary');
	$t->wait_finding('commits_wait');
	$first->free_disk('wal');
	ok($ledger->wait_more(10, 60, 'beside'),
	    'a second one has room: a client writes');
	$old->free_disk('wal');
});

# What has to be agreed upon is so without the one who cannot write it down.
$t->survives('the state disk of the coordinator is full' => sub {
	my ($before) = @_;
	my ($third, $node) = $t->standbys($before);

	$node->fill_disk('state');
	$third->cut_port('pg_port');
	# Whether they wait for the one whose disk is full is a matter of when
	# it was heard last.
	ok($t->wait_status(sub { !$_[0]{stale} &&
	    ($third->status($_[0])->{sync} // '') ne 'sync' }, 60,
	    'another list'), 'commits do not wait for ' . $third->name);
	ok($ledger->wait_more(10, 60, 'beside'), 'a client writes');
	$third->heal;
	$node->free_disk('state');
});

$t->survives('the state disk of the primary is full' => sub {
	my ($before) = @_;
	my $node = $t->node($before->{primary});
	my ($standby) = $t->standbys($before);

	local $t->{despite} = ['disk'];
	$node->fill_disk('state');
	$standby->kill9('host');
	ok($t->wait_until(sub { my $s = $t->status;
	    $s && !$t->is_whole($s) }, 60, 'the loss to be seen'),
	    'a standby is lost');
	$standby->start;
	$node->free_disk('state');
});

# What is left after a torn write, a bad block, a lost file.  A store is whole
# or damaged, in whatever way (unit/store_test); what becomes of its node
# depends on what it was.
my @damage = (
	[ 'standby', 'cut in half', sub { truncate $_[0], (-s $_[0]) / 2 } ],
	[ 'primary', 'cut to nothing', sub { truncate $_[0], 0 } ],
	[ 'coordinator', 'overwritten with zeros', sub {
		open my $file, '+<', $_[0] or die "$_[0]: $!\n";
		print $file "\0" x -s $file;
		close $file;
	} ],
);

for my $damage (@damage) {
	my ($role, $what, $do) = @$damage;

	$t->survives("the state of a $role, $what" => sub {
		my ($before) = @_;
		my ($standby) = $t->standbys($before);
		my $node = $role eq 'standby' ? $standby :
		    $t->node($before->{$role});

		$node->kill9('host');
		my @files = glob $node->state_dir . '/state.*';
		ok(scalar @files, 'there is one');
		$do->($_) for @files;
		$node->start;
		ok($t->wait_status(sub {
			my $line = $node->status($_[0]) // return 0;
			return !$_[0]{stale} && $line->{incarnation} !=
			    $node->status($before)->{incarnation};
		}, 60, 'a new incarnation'),
		    'it comes back as another incarnation');
	});
}

done_testing;
