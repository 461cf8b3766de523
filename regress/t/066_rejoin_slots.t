# 066: standbys whose WAL is no longer kept: their slots are lost, made anew, used
# up by others or expired, or the new primary never had that WAL.
#
# Group: rejoin
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;
use StopPoint;

my $t = FaultTest->new(nodes => 3)->up;
my $ledger = $t->ledger;

sub events { return ($t->ctl('events'))[1] =~ s/\s+/ /gr }
sub incarnation { return $_[0]->status->{incarnation} // die "no incarnation\n" }

# What it would go on with is removed to save the primary's disk.
sub
lose_slot
{
	my ($primary, $standby) = @_;
	my $slot = 'FROM pg_replication_slots WHERE slot_name = '
	    . "'failoverd_" . $standby->name . "'";
	my $kept = $t->wait_until(sub {
		$primary->psql("SELECT restart_lsn $slot", 20);
	}, 30, 'a slot that keeps WAL') or return;

	return $t->wait_until(sub {
		$primary->psql("SELECT pg_logical_emit_message(false, 'x', "
		    . "repeat('x', 20000000))", 30);
		$primary->psql('SELECT pg_switch_wal()', 20);
		$primary->psql('CHECKPOINT', 30);
		return ($primary->psql('SELECT min(name) > '
		    . "pg_walfile_name('$kept') FROM pg_ls_waldir() "
		    . 'WHERE length(name) = 24', 20) // '') eq 't';
	}, 90, 'a lost slot');
}

$t->survives('a standby whose slot was lost twice' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);
	my $primary = $t->node($before->{primary});
	my $was = incarnation($standby);

	for my $sql ("ALTER SYSTEM SET max_slot_wal_keep_size = '64MB'",
	    'ALTER SYSTEM SET wal_keep_size = 0', 'SELECT pg_reload_conf()') {
		ok(defined $primary->psql($sql, 20), $sql);
	}
	# Its walsender must end: a checkpoint waits for one that hangs.
	$standby->kill9('host');
	ok(lose_slot($primary, $standby), 'its slot is lost');
	# No copy begins before this is healed.
	$standby->cut_port('pg_port');
	$standby->start;
	ok($t->wait_until(sub { incarnation($standby) != $was }, 90,
	    'another incarnation'), 'it is cloned again');
	ok(lose_slot($primary, $standby), 'its new slot is lost too');
	$standby->heal;
	$t->is_same_reign($before);
	like(events(), qr/its replication slot was lost/,
	    'an event says why');
	ok(defined $primary->psql($_, 20), $_)
	    for 'ALTER SYSTEM RESET max_slot_wal_keep_size',
	    'ALTER SYSTEM RESET wal_keep_size', 'SELECT pg_reload_conf()';
});

my $make_slot = "SELECT pg_create_physical_replication_slot('mine', true)";
my $drop_slot = "SELECT pg_drop_replication_slot('mine')";

# Runs failover-copy, and replaces its slot while it fetches.  Returns its exit
# status and its messages.
sub
copy_with_new_slot
{
	my ($primary, @options) = @_;
	my $copy = $primary->dir . '/copy';
	my $point = StopPoint->in_directory($t, $copy, 'copy-fetching');

	$t->run_ok(30, $t->as_user('mkdir', $copy));
	open my $output, '-|', $t->as_user('sh', '-c', 'exec "$@" 2>&1', 'sh',
	    $t->bin_dir . '/failover-copy', @options, '-D', $copy, '-S', 'mine',
	    'dbname=postgres host=' . $primary->run_dir . ' port='
	    . $primary->pg_port) or die "could not run failover-copy: $!\n";
	$point->wait_reached;
	ok(defined $primary->psql($_), $_)
	    for $drop_slot, 'SELECT pg_switch_wal()', 'CHECKPOINT', $make_slot;
	$point->release;
	my $said = join '', <$output>;
	close $output;
	my $exit = $? & 127 ? 128 + ($? & 127) : $? >> 8;
	$t->run_ok(30, 'rm', '-rf', $copy);
	return ($exit, $said);
}

$t->survives('a slot that is made anew in the middle of a copy' => sub {
	my ($before) = @_;
	my $primary = $t->node($before->{primary});

	ok(defined $primary->psql($make_slot, 20), 'a slot');
	my ($exit, $said) = copy_with_new_slot($primary);
	is($exit, 1, 'the copy fails');
	like($said, qr/max_slot_wal_keep_size is too small/, 'and says why');
	($exit, $said) = copy_with_new_slot($primary, '-a');
	is($exit, 0, 'not where an archive has the WAL') or diag($said);
	ok(defined $primary->psql($drop_slot, 20), 'the slot goes');
});

# Whoever leads now was cloned while it was away, and has nothing so old.
$t->survives('a standby whose WAL the new primary never had' => sub {
	my ($before) = @_;
	my ($away, $cloned) = $t->standbys($before);
	my ($was, $copy) = map { incarnation($_) } $away, $cloned;
	my $old = $t->node($before->{primary});

	$away->kill9('host');
	ok(defined $old->psql('SELECT pg_switch_wal()', 20),
	    'WAL goes on in another file');
	is(($t->ctl('reclone', $cloned->name, '--yes'))[0], 0,
	    'the other standby is cloned again');
	ok($t->wait_status(sub {
		my $line = $cloned->status($_[0]);
		return $line->{incarnation} != $copy &&
		    ($line->{sync} // '') eq 'sync';
	}, 90, 'the copy to acknowledge'), 'and acknowledges') or return;
	# While the absent standby is listed, only the old primary is sure to have all.
	$t->wait_sync($cloned->name) or die "the absent standby stays listed\n";
	$t->wait_status(sub {
		return !grep { $_->{text} =~ /standbys are changing/ }
		    @{$_[0]{warnings}};
	}, 60, 'the new list') or die "the new list is not in force\n";
	$old->kill9('postmaster');
	ok($t->wait_moved($before), 'it is the primary') or return;
	# Back as a standby it has that WAL, and might be asked before the new one.
	$old->cut_port('pg_port');
	$away->start;
	ok($t->wait_until(sub { incarnation($away) != $was }, 90,
	    'another incarnation'), 'who was away is cloned as well');
	$old->heal;
	like(events(), qr/the primary does not have the WAL that it needs/,
	    'an event says why');
});

# Users have taken them all: what commits wait for is agreed all the same.
$t->survives('no replication slot is left for a standby' => sub {
	my ($before) = @_;
	my ($away, $other) = $t->standbys($before);
	my $primary = $t->node($before->{primary});

	$away->kill9('host');
	ok($t->wait_sync($other->name), 'commits wait for the other');
	ok(defined $primary->psql($_, 20), $_) for
	    "SELECT pg_drop_replication_slot('failoverd_$away->{name}')",
	    "SELECT pg_create_physical_replication_slot('users_' || n) FROM "
	    . "generate_series(1, current_setting('max_replication_slots')::int "
	    . '- (SELECT count(*)::int FROM pg_replication_slots)) AS n';
	$t->replace_agent($primary);
	ok($t->wait_until(sub { slurp($primary->state_dir . '/failoverd.log')
	    =~ /all replication slots are in use/ }, 60, 'the refusal'),
	    'its own is refused');
	$other->cut_port('pg_port');
	ok($t->wait_until(sub { ($primary->psql('SHOW synchronous_standby_names',
	    20) // '') =~ /^ANY 1 \("failoverd-nobody"\)/ }, 60, 'another list'),
	    'the list follows the standbys all the same');
	ok(defined $primary->psql('SELECT pg_drop_replication_slot(slot_name) '
	    . "FROM pg_replication_slots WHERE slot_name LIKE 'users%'", 20),
	    'there is room again');
	$other->heal;
	$away->start;
});

# On a standby they follow by themselves, for the day that it is primary.
$t->survives('a standby that is away for longer than slot_ttl' => sub {
	my ($before) = @_;
	my ($away, $other) = $t->standbys($before);
	my $slot = 'failoverd_' . $away->name;
	my $has = "SELECT count(*) FROM pg_replication_slots WHERE slot_name "
	    . "= '$slot' AND restart_lsn ";
	my ($lsn) = $other->psql('SELECT pg_last_wal_replay_lsn()', 10);

	ok($t->wait_until(sub { ($other->psql("$has > '$lsn'", 10) // 0)
	    == 1 }, 60, 'its slot to move on'),
	    'the other standby keeps WAL for it as well');
	is(($t->ctl('config', 'set', 'slot_ttl=2s'))[0], 0, 'slot_ttl');
	$away->kill9('host');
	for my $node ($t->node($before->{primary}), $other) {
		ok($t->wait_until(sub { ($node->psql("$has IS NOT NULL", 10)
		    // 1) == 0 }, 60, 'the slot to be dropped'),
		    $node->name . ' keeps no WAL for it any more');
	}
	like(events(), qr/$away->{name} has been absent for \d+ s \(slot_ttl\)/,
	    'an event says so');
	$away->start;
	ok($t->wait_whole, 'it comes back');
	like(events(), qr/$away->{name} is back: WAL is kept for it again/,
	    '... and has slots again');
	is(($t->ctl('config', 'unset', 'slot_ttl'))[0], 0, 'as it was');
	$t->is_same_reign($before);
});

done_testing;
