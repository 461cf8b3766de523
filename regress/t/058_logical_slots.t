# 058: a logical replication slot while primaries come and go.  From PostgreSQL 17
# on one that is made for it goes on where it was, and is sent nothing that a
# synchronous standby does not have; before, status says that it is lost.  A
# consumer that confirms nothing holds up no planned stop of the primary, and
# loses nothing by that.  Commands name the slots and unlogged rows that they lose,
# and a rolling restart keeps them.
#
# Group: operations
# With --all: every-version

use strict;
use warnings;

use Fcntl;
use FindBin;
use POSIX ();
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(settings => { copy_logical_slots => 'off' })->up;
my @names = qw(n1 n2 n3);
$t->wait_sync(qw(n2 n3)) or die "no synchronous standbys\n";
my $version = $t->answer('n1', 'SHOW server_version_num');

my ($exit, $out, $err);
$t->wait_healthy or die "not healthy\n";
defined $t->psql('primary', 'CREATE TABLE orders (n int)', 20) or
    die "no table: $t->{psql_error}\n";

my $rows = 0;
my @seen;

sub
write_rows
{
	my ($count) = @_;
	my ($from, $to) = ($rows + 1, $rows + $count);

	# Each in a transaction of its own.
	defined $t->psql('primary', "INSERT INTO orders VALUES ($_)", 20) or
	    return fail("row $_: $t->{psql_error}") for $from .. $to;
	$rows = $to;
}

# What a subscriber does: it takes what there is, and that is gone from the
# slot.
sub
decode
{
	my $changes = $t->psql('primary', 'SELECT data FROM '
	    . "pg_logical_slot_get_changes('orders', NULL, NULL)", 20) //
	    return 0;

	push @seen, $changes =~ /INSERT: n\[integer\]:(\d+)/g;
	return 1;
}

sub
slot_on
{
	my ($node) = @_;

	return $t->psql($node, 'SELECT count(*) FROM pg_replication_slots '
	    . "WHERE slot_name = 'orders'", 20);
}

sub
warnings_of
{
	return join ' ', map { $_->{text} } @{$t->barrier->{warnings}};
}

# --- A consumer that stands still -----------------------------------------

my $pipe = $t->scratch('changes');
my ($wide, %got) = (0);

# What it writes nobody reads, and so it soon takes nothing any more.
sub
start_consumer
{
	my $node = $t->node($t->primary);
	my $pid = fork // die "could not fork: $!\n";

	if ($pid == 0) {
		$t->forget;
		setpgrp;
		open STDERR, '>', '/dev/null';
		$ENV{PGOPTIONS} = '-c wal_sender_timeout=1h';
		exec $t->as_user('pg_recvlogical', '-h', $node->run_dir, '-p',
		    $node->pg_port, '-d', 'postgres', '--slot', 'slow',
		    '--start', '-f', $pipe) or POSIX::_exit(127);
	}
	return $pid;
}

sub
overwhelm
{
	my ($from, $to) = ($wide + 1, $wide + 30_000);

	ok(defined $t->psql('primary', "INSERT INTO wide SELECT n, repeat('x', "
	    . "200) FROM generate_series($from, $to) n", 60),
	    'more changes than it takes') or diag($t->{psql_error});
	$wide = $to;
}

sub
read_changes
{
	my ($changes) = @_;
	our $rest //= '';

	while (sysread $changes, my $part, 1 << 20) {
		$rest .= $part;
		$got{$1} = 1 while $rest =~ /INSERT: n\[integer\]:(\d+) /g;
		$rest =~ s/.*\n//s;
	}
	return keys %got >= $wide;
}

# With wal_sender_timeout and promote_timeout at an hour, a stop that waited for
# the consumer would not end during this test.
subtest 'a consumer stands still while the primary is stopped' => sub {
	is(($t->ctl(qw(config set promote_timeout=1h)))[0], 0,
	    'no timeout ends a stop');
	POSIX::mkfifo($pipe, 0666) or die "$pipe: $!\n";
	chmod 0666, $pipe;
	sysopen my $changes, $pipe, O_RDWR | O_NONBLOCK or die "$pipe: $!\n";
	ok(defined $t->psql('primary', $_, 20), $_) or diag($t->{psql_error})
	    for 'CREATE TABLE wide (n int, t text)', 'SELECT '
	    . "pg_create_logical_replication_slot('slow', 'test_decoding')";
	my $consumer = start_consumer();
	my $ledger = $t->ledger;

	ok($t->wait_until(sub { ($t->psql('primary', 'SELECT active FROM '
	    . "pg_replication_slots WHERE slot_name = 'slow'", 20) // '') eq
	    't' }, 30, 'the consumer'), 'a consumer of logical replication');
	overwhelm();
	my $since = FailoverdTest::now();
	($exit, $out, $err) = $t->ctl('restart', $t->primary, '--yes');
	is($exit, 0, 'the primary is restarted in place') or
	    diag("$out$err");
	ok($ledger->wait_more(10, 60), 'clients write');
	note(sprintf '%.2f s without a commit', $ledger->outage($since));
	like(FailoverdTest::slurp($t->node($t->primary)->state_dir
	    . '/failoverd.log'), qr/terminated the walsenders of \d+ logical/,
	    'the agent has disconnected the consumer');
	ok($t->wait_until(sub { read_changes($changes) }, 90,
	    'every change'), 'it goes on and has missed nothing');

	$t->wait_healthy or return fail('healthy');
	overwhelm();
	$since = FailoverdTest::now();
	($exit, $out, $err) = $t->ctl('switchover', '--yes');
	is($exit, 0, 'a switchover') or diag("$out$err");
	like($err, qr/slots will be lost.*: slow in database "postgres"/,
	    'which names the slot that it loses, also with --yes');
	ok($ledger->wait_more(10, 60), 'clients write');
	note(sprintf '%.2f s without a commit', $ledger->outage($since));
	$ledger->stop;
	is_deeply([ $ledger->lost($t->primary) ], [], 'nothing is lost');
	kill KILL => -$consumer;
	waitpid $consumer, 0;
	is(($t->ctl(qw(config unset promote_timeout)))[0], 0,
	    'the usual timeout again');
	$t->wait_healthy or fail('healthy');
};

# --- What a change of the primary loses -----------------------------------

sub
items_of
{
	my ($answer, $list) = @_;

	return [ map { "$_->{kind} $_->{name}" } @{$answer->{data}{losses}{$list}} ];
}

subtest 'losses are named, and a rolling restart avoids them' => sub {
	my $primary = $t->primary;
	my @data = ('logical_slot cdc', 'unlogged_table public.carts',
	    'unchecked closed');

	ok(defined $t->psql($primary, $_, 60), $_) or diag($t->{psql_error})
	    for 'CREATE UNLOGGED TABLE carts AS SELECT generate_series(1, 100)',
	    'CREATE UNLOGGED TABLE empty (n int)', 'CREATE DATABASE closed',
	    "SELECT pg_create_logical_replication_slot('cdc', 'test_decoding')";
	is(($t->sandbox({}, 'psql', $primary, '-X', map { ('-c', $_) }
	    '\c closed', 'CREATE UNLOGGED TABLE "Odd one" AS SELECT 1'))[0], 0,
	    'an unlogged table in another database');
	my ($locker) = $t->node($primary)->sleeper('BEGIN', 'LOCK carts');

	# Each command is sent through another member.
	my @commands = ([ 'switchover' ], [ 'maintenance', $primary, 'on' ],
	    [ qw(restart --rolling --switchover) ]);
	for my $name (@names) {
		my @words = @{shift @commands};

		ok($t->wait_until(sub {
			$out = ($t->node($name)->ctl(@words, '--dry-run'))[1];
			return $out =~ /will\ be\ lost.*:\ cdc\ .*\n.*"Odd\ one"\ in
			    \ database\ "closed";\ public.carts\ in.*\n.*open\ trans/x;
		}, 60, 'the losses'), "@words names them, in spite of the lock")
		    or diag($out);
	}
	$t->answer($primary, 'ALTER DATABASE closed ALLOW_CONNECTIONS false');
	my $answer = $t->ctl_json(qw(restart --rolling --yes));
	is($answer->{exit}, 0, 'a rolling restart') or diag($answer->{text});
	is($answer->{data}{losses}{method}, 'in-place', 'is done in place');
	is_deeply(items_of($answer, 'kept'), \@data, 'and says why');
	kill KILL => $locker;
	waitpid $locker, 0;
	$t->wait_healthy or return fail('healthy');
	is($t->primary, $primary, 'the primary is the same');
	is($t->answer($primary, 'SELECT count(*) FROM carts'), 100,
	    'and has its unlogged rows');
	ok(defined $t->psql($primary, $_, 60), $_) or diag($t->{psql_error})
	    for "SELECT pg_replication_slot_advance('cdc', pg_current_wal_lsn())",
	    "SELECT pg_drop_replication_slot('cdc')";

	$answer = $t->ctl_json(qw(switchover --at 2h --yes));
	is_deeply(items_of($answer, 'lost'), [ $data[1],
	    'unlogged_table public.empty', $data[2] ],
	    'a scheduled switchover also names a table that is empty now');
	is(($t->ctl('jobs', '--cancel', $answer->{data}{job}, '--yes'))[0], 0,
	    'it is cancelled');
};

if ($version < 170000) {
	ok(defined $t->psql('primary', 'SELECT '
	    . "pg_create_logical_replication_slot('orders', 'test_decoding')",
	    20), 'a logical slot');
	ok($t->wait_until(sub { warnings_of() =~
	    /do not survive a failover unless copy_logical_slots is on: orders/ }, 30,
	    'a warning'), 'status says that a failover loses it');
	my $old = $t->primary;
	is(items_of($t->ctl_json('switchover', '--yes'), 'lost')->[0],
	    'logical_slot orders', 'so does the JSON of a switchover');
	$t->wait_healthy or fail('healthy');
	isnt($t->primary, $old, 'another primary');
	is(slot_on('primary'), 0, 'which does not have it');
	ok($t->wait_until(sub { slot_on($old) eq '0' },
	    60, 'the slot of the old one'),
	    'the old one drops it');
	done_testing;
	exit;
}

# --- From 17 on -----------------------------------------------------------

# Only a slot that somebody reads from gets that far.
sub
wait_copied
{
	my $primary = $t->primary;

	for my $standby (grep { $_ ne $primary } @names) {
		ok($t->wait_until(sub {
			write_rows(1);
			decode();
			return ($t->psql($standby, 'SELECT synced AND NOT '
			    . 'temporary AND invalidation_reason IS NULL FROM '
			    . 'pg_replication_slots WHERE slot_name = '
			    . "'orders'", 20) // '') eq 't';
		}, 120, "the slot on $standby"), "$standby has a copy of it");
	}
}

sub
waits_for
{
	my (@standbys) = @_;
	my $want = join ',', map { "failoverd_$_" } sort @standbys;

	return $t->wait_until(sub {
		my $list = $t->psql('primary',
		    'SHOW synchronized_standby_slots', 20) // return 0;
		return join(',', sort split /[, ]+/, $list) eq $want;
	}, 60, "decoding to wait for $want");
}

# A slot may repeat what its subscriber had, and must leave nothing out.
sub
is_complete
{
	my ($name) = @_;
	my %seen = map { $_ => 1 } @seen;

	is_deeply([ grep { !$seen{$_} } 1 .. $rows ], [], $name);
}

ok(defined $t->psql('primary', 'SELECT pg_create_logical_replication_slot('
    . "'orders', 'test_decoding', false, false, true)", 20),
    'a slot that is made for a failover') or diag($t->{psql_error});
wait_copied();
ok($t->wait_until(sub { warnings_of() !~ /logical.*orders/ }, 30, 'no warning'),
    'status has nothing to say of it');
unlike(($t->ctl('switchover', '--dry-run'))[1], qr/orders/,
    'nor has a switchover');

subtest 'a standby is away' => sub {
	my $primary = $t->primary;
	my ($away, $other) = grep { $_ ne $primary } @names;

	ok(waits_for($away, $other), 'decoding waits for both standbys');
	$t->kill9($away, 'host');
	ok($t->wait_sync($other), 'commits wait for the other');
	ok(waits_for($other), 'and so does decoding');
	write_rows(10);
	ok($t->wait_until(\&decode, 60, 'changes'), 'which goes on');
	is_complete('nothing is left out');
	$t->start($away);
	ok($t->wait_sync($away, $other), 'it is back');
	ok(waits_for($away, $other), 'decoding waits for both again');
};

# The second time it is back on a node that had been the primary.
for my $how ('is killed', 'is killed once more') {
	subtest "the primary $how" => sub {
		my $old = $t->agreed;

		write_rows(10);
		$t->kill9($old->{primary}, 'postmaster');
		ok($t->wait_status(sub { !$_[0]{stale} && $_[0]{primary} &&
		    $_[0]{epoch} > $old->{epoch} }, 60, 'another primary'),
		    'another primary') or return;
		ok($t->wait_until(\&decode, 60, 'the slot'),
		    'the slot is there');
		write_rows(10);
		ok($t->wait_until(\&decode, 60, 'changes'), 'and goes on');
		is_complete('nothing is left out');
		$t->wait_healthy(90) or return fail('healthy');
		wait_copied();
	};
}

subtest 'a switchover' => sub {
	is(($t->ctl('switchover', '--yes'))[0], 0, 'another primary');
	write_rows(10);
	ok($t->wait_until(\&decode, 60, 'changes'), 'the slot goes on');
	is_complete('nothing is left out');
	$t->wait_healthy(90) or return fail('healthy');
	wait_copied();
};

# A former primary begins its copy anew, and is to be the primary again.
subtest 'a switchover there and back at once' => sub {
	my $first = $t->primary;
	my ($second) = grep { $_ ne $first } @names;
	my $parent = $$;
	my $reader = fork // die "could not fork: $!\n";

	if ($reader == 0) {
		$t->forget;
		# The parent's commands must not use the same output files.
		mkdir($t->{scratch} = $t->scratch('reader'));
		while (getppid == $parent) {
			$t->psql('primary', $_, 5) for
			    'INSERT INTO orders VALUES (0)', 'SELECT '
			    . "pg_replication_slot_advance('orders', "
			    . 'pg_current_wal_lsn())';
		}
		POSIX::_exit(0);
	}
	for my $to ($second, $first) {
		($exit, $out, $err) = $t->ctl('switchover', $to, '--yes');
		is($exit, 0, "$to is primary") or diag("$out$err");
	}
	kill KILL => $reader;
	waitpid $reader, 0;
	is(slot_on('primary'), 1, 'the slot is there');
};

done_testing;
