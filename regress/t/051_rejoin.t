# 051: nodes that find their way back by themselves: promoted by hand, with a
# wiped or a foreign data directory, with WAL that the new primary never had.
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

my $t = FaultTest->new(nodes => 3, settings => { sync_join => '1s' })->up;
my $ledger = $t->ledger;
my ($pg_bin) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin';

# What pg_ctl and the like do on a host, as the operator with a shell there.
sub
by_hand
{
	my ($node, $program, @args) = @_;
	my (undef, @enter) = (0, $t->{network}->enter($node->name));
	my ($exit, $out, $err) = $t->run({ timeout => 60 }, @enter,
	    $t->as_user("$pg_bin/$program", @args));

	diag("$program: exit $exit: $out$err") if $exit != 0;
	return $exit == 0;
}

sub
events
{
	return ($t->ctl('events'))[1] =~ s/\s+/ /gr;
}

sub
incarnation { return $_[0]->status->{incarnation} }

$t->survives('a standby promoted by hand' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);
	my $was = incarnation($standby);

	# Guard and agent would end it before it has a timeline of its own.
	$standby->freeze('guard', 'agent');
	ok(by_hand($standby, 'pg_ctl', '-D', $standby->data_dir, '-w',
	    'promote'), 'promoted');
	$standby->thaw;
	ok($t->wait_until(sub { incarnation($standby) != $was }, 60,
	    'another incarnation'), 'its agent has it cloned again');
	$t->is_same_reign($before);
	like(events(), qr/$standby->{name} is cloned again, under a new /,
	    'an event says so') if ok($t->wait_whole, 'whole');
	ok(-d $standby->data_dir . '.before-reclone',
	    'what it held is kept');
});

$t->survives('a data directory that is gone' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);
	my $was = incarnation($standby);

	$standby->kill9('host');
	$t->run_ok(30, 'rm', '-rf', $standby->data_dir);
	$standby->boot;
	ok($t->wait_until(sub { incarnation($standby) != $was }, 60,
	    'another incarnation'), 'it is cloned again');
	$t->is_same_reign($before);
});

# Whose data these are can no longer be told, so they are not removed.
$t->survives('a pg_control that is damaged' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);
	my $was = incarnation($standby);
	my $data = $standby->data_dir;
	my $path = "$data/global/pg_control";

	$standby->kill9('host');
	open my $file, '+<', $path or die "$path: $!\n";
	print $file "\0" x -s $file;
	close $file or die "$path: $!\n";
	$standby->boot;
	ok($t->wait_status(sub {
		($standby->status($_[0])->{message} // '') =~
		    /pg_control.*move the data directory away/;
	}, 60, 'the reason in status'), 'status says what to do');
	rename $data, "$data.damaged" or die "$data: $!\n";
	ok($t->wait_until(sub { incarnation($standby) != $was }, 60,
	    'another incarnation'), 'then it is cloned again');
	$t->run_ok(30, 'rm', '-rf', "$data.damaged");
	$t->is_same_reign($before);
});

# It goes on alone for a moment, with commits that nobody waited for; another
# one leads, and it is back.
sub
rejoin_with_more
{
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	# Else commits wait for nobody by then, and nobody may take over.
	is(($t->ctl('config', 'set', 'sync_leave=60s'))[0], 0, 'patience');
	$_->freeze_postgres for $t->standbys($before);
	# More than sockets hold.
	ok(defined $old->psql('SET synchronous_commit = local; '
	    . "CREATE TABLE only_here AS SELECT repeat('x', 1000) AS x "
	    . 'FROM generate_series(1, 80000); '
	    . "INSERT INTO only_here VALUES ('1'); "
	    . "INSERT INTO only_here VALUES ('2')", 30),
	    'commits of its own');
	$old->lose_power;
	# As a file system of its own has it, for root alone.
	mkdir $old->data_dir . '/lost+found', 0700 or die "lost+found: $!\n";
	$_->thaw for $t->standbys($before);
	ok($t->wait_moved($before), 'another primary') or return;
	is(($t->ctl('config', 'unset', 'sync_leave'))[0], 0, 'as it was');
	$old->boot;
	ok($t->wait_whole, 'the old one is back');
	is($old->psql("SELECT count(*) FROM pg_class WHERE relname = "
	    . "'only_here'", 10), '0', 'without them');
}

$t->survives('an old primary with WAL of its own' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	rejoin_with_more($before);
	like(events(), qr/$old->{name}: \d+ transactions, \d{8,} bytes of WAL were never on/,
	    'an event counts what was given up');
	ok(scalar(glob $old->state_dir . '/divergent/*/0*'),
	    'its WAL is kept');
});

# For pg_rewind wal_log_hints is enough.  Of an unlogged table no standby has
# the rows, and each the table.
$t->survives('the same without checksums, with an unlogged table' => sub {
	my ($before) = @_;
	my $rows = 'SELECT count(*) FROM unlogged_rows';

	for my $node ($t->standbys($before), $t->node($before->{primary})) {
		$node->stop('agent');
		$t->wait_until(sub { !$node->pids('postmaster', 'agent') },
		    60, "$node->{name} to end");
		ok(by_hand($node, 'pg_checksums', '--disable', '-D',
		    $node->data_dir), "$node->{name} has no checksums");
		$node->start;
		$before = $t->wait_settled;
	}
	my $old = $t->node($before->{primary});
	my $log = $old->state_dir . '/failoverd.log';
	is($old->psql('SHOW data_checksums'), 'off', 'so says PostgreSQL');
	ok(defined $old->psql('CREATE UNLOGGED TABLE unlogged_rows AS '
	    . 'SELECT 1 AS n', 20), 'an unlogged table');

	my $length = -s $log;
	rejoin_with_more($before);
	like(substr(slurp($log), $length), qr/: rewound$/m, 'it was rewound');
	my ($exit, $out, $err) = $t->ctl('switchover', $old->name, '--yes');
	is($exit, 0, 'it leads again') or diag($out, $err);
	is($old->psql($rows), '0', 'the table is there, and empty');
	ok(defined $old->psql('INSERT INTO unlogged_rows VALUES (2)', 20),
	    'and takes rows');
});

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

$t->survives('a slot that is made anew in the middle of a copy' => sub {
	my ($before) = @_;
	my $primary = $t->node($before->{primary});
	my $make = "SELECT pg_create_physical_replication_slot('mine', true)";
	my $drop = "SELECT pg_drop_replication_slot('mine')";
	my $copy = $primary->dir . '/copy';
	my $program = $t->box->{bindir} . '/failover-copy';
	my $source = 'dbname=postgres host=' . $primary->run_dir . ' port='
	    . $primary->pg_port;
	# It is held from when it has begun until the slot is another.
	my $script = <<'END';
		copy=$1 psql=$2 source=$3 drop=$4 make=$5
		shift 5
		rm -rf "$copy" && mkdir "$copy" || exit 2
		"$@" -D "$copy" -S mine -r 10000 "$source" &
		until [ -d "$copy/base" ]; do kill -0 $! || exit 2; done
		kill -STOP $!
		"$psql" -X "$source" -c "$drop" -c 'SELECT pg_switch_wal()' \
		    -c CHECKPOINT -c "$make"
		kill -CONT $!
		wait $!
END
	my @run = $t->as_user('sh', '-c', $script, 'sh', $copy, "$pg_bin/psql",
	    $source, $drop, $make, $program);

	ok(defined $primary->psql($make, 20), 'a slot');
	my ($exit, undef, $err) = $t->run({}, @run);
	is($exit, 1, 'the copy fails');
	like($err, qr/max_slot_wal_keep_size is too small/, 'and says why');
	($exit, undef, $err) = $t->run({}, @run, '-a');
	is($exit, 0, 'not where an archive has the WAL') or diag($err);
	ok(defined $primary->psql($drop, 20), 'the slot goes');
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
	ok($ledger->wait_more(10, 60, 'beside'),
	    'a client writes with no standby');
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

subtest 'a foreign data directory' => sub {
	my $before = $t->wait_settled;
	my ($standby) = $t->standbys($before);
	my $data = $standby->data_dir;

	$standby->kill9('host');
	rename $data, "$data.own" or die "$data: $!\n";
	ok(by_hand($standby, 'initdb', '-D', $data, '-A', 'trust'),
	    'another database system in its place');
	my $were = FailoverdTest::tree($data);
	$standby->boot;
	ok($t->wait_status(sub {
		return ($standby->status($_[0])->{message} // '') =~
		    /another database system/;
	}, 60, 'the refusal'), 'status names it');
	my (undef, $plan) = $t->ctl('rejoin', $standby->name, '--dry-run');
	like($plan, qr/refuse/, 'the plan is to refuse');
	isnt(($t->ctl('reclone', $standby->name, '--yes'))[0], 0,
	    'nor is it cloned over by order');
	is(FailoverdTest::tree($data), $were,
	    'nothing of it was touched');
	$standby->kill9('host');
	$t->run_ok(30, 'rm', '-rf', $data);
	rename "$data.own", $data or die "$data: $!\n";
	$standby->boot;
	ok($t->wait_whole, 'with its own it follows');
};

# The same number for two timelines: each node was the next one's elder.
$t->survives('the same timeline with another beginning' => sub {
	my ($before) = @_;
	my ($coordinator, $standby) = reverse $t->standbys($before);
	my $was = incarnation($standby);
	my $data = $standby->data_dir;
	my @options = ('-D', $data, '-w', '-o', '-c restart_after_crash=on '
	    . '-c primary_conninfo= -c synchronous_standby_names= '
	    . '-c listen_addresses= -k ' . $standby->state_dir,
	    '-l', $standby->state_dir . '/by-hand.log');

	$standby->cut;
	$standby->kill9('host');
	ok($t->wait_until(sub { !$standby->pids }, 30, 'its host to be dead'),
	    'nothing of it runs');
	unlink "$data/postmaster.pid";
	ok(by_hand($standby, 'pg_ctl', @options, 'start'), 'started by hand');
	ok(by_hand($standby, 'pg_ctl', '-D', $data, '-w', 'promote'),
	    'promoted by hand');
	ok(by_hand($standby, 'pg_ctl', '-D', $data, '-m', 'fast', 'stop'),
	    'stopped by hand');
	$t->node($before->{primary})->kill9('postmaster');
	ok($t->wait_status(sub {
		return !$_[0]{stale} && defined $_[0]{primary} &&
		    $_[0]{epoch} > $before->{epoch};
	}, 60, 'the next epoch'), 'the cluster takes the same number');
	$standby->boot;
	ok($t->wait_until(sub { incarnation($standby) != $was }, 60,
	    'another incarnation'), 'it is cloned again');
	like(events(), qr/has the same number as one in the epoch/,
	    'an event says why');
});

done_testing;
