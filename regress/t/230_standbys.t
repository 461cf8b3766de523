# 230: standbys that go and come back, one after the other, and a primary that
# dies while replay is paused or waits for readers, or when nobody but itself
# has the newest commits.
#
# Group: faults
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FaultTest;

my $t = FaultTest->new(nodes => 3)->up;
my $ledger = $t->ledger;

$t->survives('one standby after the other' => sub {
	my ($before) = @_;

	for my $standby ($t->standbys($before)) {
		$standby->lose_power;
		ok($t->wait_sync(map { $_->name }
		    grep { $_ != $standby } $t->standbys($before)),
		    'commits wait for the other: ' . $standby->name
		    . ' is gone');
		ok($ledger->wait_more(10, 60, 'beside'), 'a client writes');
		$standby->boot;
		ok($t->wait_whole, $standby->name . ' is back');
	}
	$t->is_same_reign($before);
});

# With both of them the majority is gone: the primary may not go on alone.
$t->survives('both standbys' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my @standbys = $t->standbys($before);

	$standbys[0]->lose_power;
	ok($t->wait_sync($standbys[1]->name), 'commits wait for the other');
	$standbys[1]->lose_power;
	ok($t->wait_until(sub { ($old->psql('SELECT pg_is_in_recovery()')
	    // 'silent') ne 'f' }, 60, 'the primary to be fenced'),
	    'the primary does not stay read-write alone');
	$standbys[0]->boot;
	ok($ledger->wait_more(10, 60, 'beside'),
	    'with one of them back a client writes');
	$standbys[1]->boot;
});

# Their agents are there and agree, and commits wait until a standby is back.
$t->survives('the replication of both standbys, by default' => sub {
	my ($before) = @_;
	my @standbys = $t->standbys($before);

	$_->cut_port('pg_port') for @standbys;
	ok($t->wait_sync(), 'no standby is listed');
	is($t->wait_finding('commits_wait')->{severity}, 'critical', 'commits wait');
	$standbys[0]->heal;
	ok($ledger->wait_more(10, 60, 'beside'), 'with one of them a client writes');
	$standbys[1]->heal;
	ok($t->wait_whole, 'both are listed again');
	$t->is_same_reign($before);
});

is(($t->ctl(qw(config set durability=preferred --yes)))[0], 0, 'a standby is only preferred');

# Now the cluster goes on without them, says so, and takes them back.
$t->survives('the replication of both standbys' => sub {
	my ($before) = @_;
	my @standbys = $t->standbys($before);

	$_->cut_port('pg_port') for @standbys;
	ok($t->wait_sync(), 'commits wait for nobody');
	ok($ledger->wait_more(10, 60, 'beside'), 'a client writes');
	isnt($t->agreed->{health}, 'healthy', 'status says so');
	$_->heal for @standbys;
	ok($t->wait_whole, 'commits wait for standbys again');
	$t->is_same_reign($before);
});

# Only the old primary has what was acknowledged alone, so it is waited for.
$t->survives('the primary, when commits waited for nobody' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my @standbys = $t->standbys($before);

	$_->cut_port('pg_port') for @standbys;
	ok($t->wait_sync(), 'commits wait for nobody');
	ok($ledger->wait_more(10, 60, 'beside'), 'a client writes');
	$old->lose_power;
	$_->heal for @standbys;
	ok($t->wait_status(sub {
		return !$_[0]{stale} && $_[0]{health} eq 'no-primary';
	}, 60, 'no primary'), 'there is no primary');
	$t->outlast(qw(lease detect));
	for my $standby (@standbys) {
		is($standby->answer('SELECT pg_is_in_recovery()'), 't',
		    $standby->name . ' was not promoted');
	}
	$old->boot;
});

is(($t->ctl(qw(config unset durability --yes)))[0], 0, 'the default again');

$t->survives('the primary, while replay is paused' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});

	for my $standby ($t->standbys($before)) {
		ok(defined $standby->answer('SELECT pg_wal_replay_pause()'),
		    'paused on ' . $standby->name);
	}
	ok($ledger->wait_more(20, 60), 'the clients write');
	$old->lose_power;
	my $status = $t->wait_moved($before);
	ok($status, 'another primary') or return;
	$old->boot;
	# A pause is its owner's to end, but it must be said.
	my ($third) = grep { $_->name ne $status->{primary} }
	    $t->standbys($before);
	# The agent resumes replay if commits wait for the old primary's boot.
	my $name = $third->name;
	ok($t->wait_status(sub {
		return ($third->status($_[0])->{message} // '') =~
		    /replay is paused/ ||
		    $t->ctl_text('events') =~ /$name: resumed the paused replay/;
	}, 60, "the reason why $name does not follow"),
	    "$name waits with a reason, or says why it goes on");
	ok(defined $third->answer('SELECT pg_wal_replay_resume()'),
	    'resumed');
});

# A standby may have been told to let its readers end, however long they take;
# neither the promotion nor the first commit waits for them.
$t->survives('the primary, while readers hold replay up' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my @readers;

	defined $old->psql('CREATE TABLE IF NOT EXISTS read_rows AS '
	    . 'SELECT generate_series(1, 1000) AS n', 20) or
	    die "no table: $t->{psql_error}\n";
	for my $standby ($t->standbys($before)) {
		$standby->answer('ALTER SYSTEM SET max_standby_streaming_delay '
		    . '= -1');
		$standby->answer('SELECT pg_reload_conf()');
		ok($t->wait_until(sub { $standby->psql('SELECT count(*) FROM '
		    . 'read_rows') }, 30, 'the table'), 'it has the table');
		push @readers, [ $standby, $standby->sleeper(
		    'BEGIN ISOLATION LEVEL REPEATABLE READ',
		    'SELECT count(*) FROM read_rows') ];
	}
	defined $old->psql('DELETE FROM read_rows', 20) &&
	    defined $old->psql('VACUUM read_rows', 20) or
	    die "no vacuum: $t->{psql_error}\n";
	for my $standby ($t->standbys($before)) {
		ok($t->wait_until(sub { ($standby->psql(q{SELECT wait_event
		    FROM pg_stat_activity WHERE backend_type = 'startup'}) //
		    '') =~ /^RecoveryConflict/ }, 30, 'replay to wait'),
		    'replay waits for him');
	}
	$old->lose_power;
	my $status = $t->wait_moved($before);
	ok($status, 'another primary');
	is($status && $status->{epoch}, $before->{epoch} + 1,
	    'at the first attempt');
	$old->boot;
	waitpid $_->[1], 0 for @readers;
});

done_testing;
