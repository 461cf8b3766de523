# 730: the disks for the data and for the agent's state are full together, and
# stay so.  The agents go on, and a standby takes over only if it has room.  With
# durability = preferred it then commits alone.
#
# Group: faults
# Needs: root e2fsprogs

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FaultTest;

# Root also fills the blocks that ext4 reserves for it.  Whatever the agent frees
# is then out of its reach, as if another writer had taken it.
my $t = FaultTest->new(nodes => 3, volatile => 1, disks => { data => 250, state => 64 },
    settings => { durability => 'preferred' })->up;
my $ledger = $t->ledger({ rate => 5 });

sub fill { for my $node (@_) { $node->fill_disk($_) for qw(state data) } }
sub free { for my $node (@_) { $node->free_disk($_) for qw(state data) } }

sub is_named_everywhere
{
	my ($full) = map { $_->name } @_;

	for my $node ($t->nodes) {
		ok($t->wait_until(sub { ($node->ctl('status'))[1] =~ s/\s+/ /gr =~
		    /$full: the disk for its data directory is full/ }, 60, 'the disk'),
		    'status on ' . $node->name . " names the disk of $full");
	}
}

sub recovers
{
	ok($t->wait_whole, 'with room, the cluster becomes whole') or die "not whole\n";
	ok($ledger->wait_more(3, 60), 'clients write');
	$t->is_nothing_lost;
}

subtest 'the primary and the coordinator' => sub {
	my $before = $t->wait_settled;
	my ($roomy, $coordinator) = $t->standbys($before);
	my $old = $t->node($before->{primary});

	fill($coordinator);
	is_named_everywhere($coordinator);
	fill($old);
	my $since = FailoverdTest::now();
	is($t->wait_moved($before)->{primary}, $roomy->name, 'the node with room takes over');
	note(sprintf 'after %.1f s', FailoverdTest::now() - $since);
	ok($ledger->wait_more(3, 60, 'beside'), 'a client writes');
	is_named_everywhere($old);

	$roomy->answer("SELECT pg_logical_emit_message(false, 'a', 'b'), pg_switch_wal()") for 1, 2;
	ok(defined $roomy->psql('CREATE TABLE alone ()', 60), 'commits go on when no standby can store WAL');

	$old->lose_power;
	$old->heal;
	$old->start;
	$coordinator->kill9('agent');
	ok($t->wait_until(sub { ($roomy->ctl(qw(config set disk_warn=1h)))[0] == 0 }, 60, 'a change'),
	    'after a power cut, a full node still makes a majority');
	$coordinator->start;
	free($old, $coordinator);
	recovers();
};

subtest 'all nodes' => sub {
	my $before = $t->wait_settled;
	my @standbys = $t->standbys($before);

	fill(@standbys);
	is_named_everywhere($_) for @standbys;
	fill($t->node($before->{primary}));
	ok($t->wait_finding('primary_full'), 'status says that writes fail');
	ok($t->wait_until(sub { ($t->ctl('explain'))[1] =~ /no\s+healthy\s+standby/ }, 60, 'the decision'),
	    'no standby takes over');
	$t->is_same_reign($before);
	free($t->nodes);
	recovers();
};

subtest 'a tablespace has no inodes left' => sub {
	my $before = $t->wait_settled;
	my $old = $t->node($before->{primary});
	my ($path, $link) = ($old->dir . '/space', $old->data_dir . '/pg_tblspc/99999');

	# The nodes share their paths, so CREATE TABLESPACE cannot give one a disk.
	mkdir $path;
	push @{$t->{mounted}}, $path;
	$t->run_ok(10, qw(mount -t tmpfs -o), 'size=100m,nr_inodes=1', 'tmpfs', $path);
	symlink $path, $link or die "$link: $!\n";
	ok($t->wait_moved($before), 'a standby takes over');
	unlink $link;
	# It is a switchover if the best standby's port has not been probed since its start.
	like(($t->ctl('events'))[1] =~ s/\s+/ /gr,
	    qr/(?:failover|switchover from \w+ to \w+) started: .{0,60}tablespace is full/,
	    'an event says why');
	recovers();
};

done_testing;
