# 458: compares what the status says about writes, load and lag with what
# PostgreSQL and its clients do.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use List::Util qw(max);
use Test::More;

use FailoverdTest;

my $MB = 1024 * 1024;
my $t = FailoverdTest->new(nodes => 2)->up;
$t->wait_sync('n2') or BAIL_OUT('not healthy');

sub node_is
{
	my ($name, $fits, $what) = @_;

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	ok($t->wait_status(sub { $fits->($t->node($name)->status($_[0])) }, 30, $what),
	    $what);
}

sub writes_are
{
	my ($possible, $pattern, $what) = @_;

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	ok($t->wait_status(sub {
		my $writes = $_[0]{writes};

		return defined $writes->{possible} && $writes->{possible} == $possible &&
		    $writes->{text} =~ $pattern;
	}, 30, $what), $what);
}

sub highest
{
	my $curves = $t->ask_agent($t->node($t->coordinator), 'curves', 30);

	return max(grep { defined } @{$curves->{$_[0]}}) //
	    die "the graph $_[0] is empty\n";
}

sub set_read_only
{
	$t->psql('n1', $_) // die "$_: $t->{psql_error}"
	    for "ALTER SYSTEM SET default_transaction_read_only = $_[0]",
	    'SELECT pg_reload_conf()';
}

subtest 'connections and transactions' => sub {
	is($t->agreed->{uri} . "\n", ($t->ctl('uri'))[1], 'the string of "uri"');
	my $limit = $t->answer('n1', 'SHOW max_connections');
	for my $name (qw(n1 n2)) {
		node_is($name, sub {
			my $others = $t->answer($name, 'SELECT count(*) - 1 FROM '
			    . "pg_stat_activity WHERE backend_type = 'client backend'");
			my $shown = $_[0]{connections} // return 0;

			return "@$shown{qw(used max reserved)}" eq "$others $limit 3";
		}, "$name: the connections and their limit");
	}
	my $is_idle = sub { ($_[0]{write_transactions_per_s} // -1) == 0 };
	node_is('n1', $is_idle, 'an idle database has no transactions');
	$t->answer('n1', 'DO $$ BEGIN FOR i IN 1..100 LOOP PERFORM '
	    . 'pg_current_xact_id(); COMMIT; END LOOP; END $$');
	node_is('n1', sub {
		my $rate = $_[0]{write_transactions_per_s} // 0;

		return $rate > 3 && $rate < 21;
	}, '100 transactions are at most 20 a second over five seconds');
	is($t->node('n2')->status($t->agreed)->{write_transactions_per_s}, undef,
	    'a standby has no rate');
};

subtest 'a WAL switch is no lag' => sub {
	my $before = max(map { highest($_) } qw(lag_bytes unacknowledged_bytes));
	my ($receiver) = $t->answer('n2', 'SELECT pid FROM pg_stat_wal_receiver');

	cmp_ok($before, '<', 4 * $MB, 'neither was the start of the standby');
	# The standby is held until the coordinator has seen the switch.
	kill STOP => $receiver;
	$t->answer('n1', 'SELECT pg_switch_wal()');
	my $end = $t->answer('n1', 'SELECT pg_current_wal_flush_lsn()');
	my $status = $t->wait_status(sub {
		my $lsn = $t->node('n1')->status($_[0])->{lsn};

		return hex($lsn =~ s{.*/}{}r) >= hex($end =~ s{.*/}{}r);
	}, 30, 'the switch');
	kill CONT => $receiver;
	ok($status, 'the coordinator sees the switch');
	cmp_ok($t->node('n2')->status($status)->{lag_bytes} // 'Inf', '<', $MB,
	    'the status shows no padding as lag');
	$t->wait_until(sub { $t->answer('n2',
	    "SELECT pg_last_wal_replay_lsn() >= '$end'") eq 't' }, 30, 'replay') or
	    die "the standby does not replay the switch\n";
	$t->barrier;
	cmp_ok(highest($_), '<', 4 * $MB, "nor does the graph $_")
	    for qw(lag_bytes unacknowledged_bytes);

	$t->answer('n2', 'SELECT pg_wal_replay_pause()');
	$t->answer('n1', 'CREATE TABLE t AS SELECT generate_series(1, 100000); '
	    . 'SELECT pg_switch_wal()');
	node_is('n2', sub { ($_[0]{lag_bytes} // 0) > 4 * $MB },
	    'a switch does not hide a standby that stays behind');
	$t->answer('n2', 'SELECT pg_wal_replay_resume()');
};

subtest 'can the application write?' => sub {
	my $insert = 'INSERT INTO t VALUES (0)';

	writes_are(1, qr/n1/, 'yes');
	set_read_only('on');
	writes_are(0, qr/default_transaction_read_only/, 'not if read-only');
	like($t->psql('n1', $insert) // $t->{psql_error}, qr/read-only/,
	    '... and indeed an INSERT fails');
	set_read_only('off');
	writes_are(1, qr/n1/, '... until that is undone');
	is(($t->ctl(qw(config set durability=required --yes)))[0], 0,
	    'every commit needs the standby');
	$t->barrier;
	ok($t->wait_sync('n2'), '... which is synchronous');
	$t->kill9('n2', 'host');
	writes_are(0, qr/wait for a synchronous standby/, 'not without the standby');
	open my $client, '-|', $t->sandbox_argv(qw(psql n1 -Xqc), $insert) or
	    die "could not start psql: $!\n";
	ok($t->wait_until(sub { $t->psql('n1', 'SELECT pid FROM pg_stat_activity '
	    . "WHERE wait_event = 'SyncRep' AND query = '$insert'") }, 30,
	    'a commit that waits'), '... and indeed a commit waits');
	$t->start('n2');
	writes_are(1, qr/n1/, '... until the standby is back');
	is($t->psql('n1', $insert), '', '... and indeed a commit succeeds');
};

done_testing;
