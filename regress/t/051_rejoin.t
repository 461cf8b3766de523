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

my $t = FaultTest->new(nodes => 3)->up;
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
incarnation { return $_[0]->status->{incarnation} // die "no incarnation\n" }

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

$t->survives('a standby promoted by hand and written to' => sub {
	my ($before) = @_;
	my ($standby) = $t->standbys($before);
	my $was = incarnation($standby);
	my @psql = ($standby, 'psql', '-Xh', $standby->run_dir, '-p',
	    $standby->pg_port, '-d', 'postgres');

	$standby->freeze('guard', 'agent');
	ok(by_hand($standby, 'pg_ctl', '-D', $standby->data_dir, '-w',
	    'promote'), 'promoted');
	ok(by_hand(@psql, '-c', 'SET synchronous_commit = local', '-c',
	    'CREATE TABLE only_here ()'), 'a commit that the primary lacks');
	$standby->thaw;
	ok($t->wait_until(sub { ($standby->status->{message} // '') =~
	    /its data is kept/ }, 60, 'the conflict'), 'its data is kept');
	is(incarnation($standby), $was, 'no clone is ordered');
	is(($t->ctl('reclone', $standby->name, '--yes'))[0], 0,
	    'the operator has it cloned again');
	$t->is_same_reign($before);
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
	$t->barrier;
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
	is(($t->ctl('config', 'set', "sync_leave=$t->{settings}{sync_leave}"))[0], 0,
	    'as it was');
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

	$t->ctl(qw(config set add_checksums=off));
	for my $node ($t->standbys($before), $t->node($before->{primary})) {
		$node->stop('agent');
		$t->wait_until(sub { !$node->pids('postmaster', 'agent') },
		    60, "$node->{name} to end");
		ok(by_hand($node, 'pg_checksums', '--disable', '-D',
		    $node->data_dir), "$node->{name} has no checksums");
		unlink $node->state_dir . '/markers/files';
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
