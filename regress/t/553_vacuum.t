# 553: with hot_standby_feedback, a slot managed by failoverd retains only WAL,
# and no xmin, once its standby has disconnected. Status names any other slot
# that holds back VACUUM. The user's wal_sender_timeout stays unchanged
# throughout.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use POSIX ();
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 3)->up;
my $old = ($t->wait_healthy or die "not healthy\n")->{primary};
my ($new, $third) = grep { $_ ne $old } qw(n1 n2 n3);

sub sql
{
	my ($node, $text) = @_;

	return $t->psql($node, $text, 30) // "no answer: $t->{psql_error}";
}

# Waits until a query returns the expected value. Runs "check" once a second
# meanwhile, because the coordinator checks less often.
sub becomes
{
	my ($node, $text, $expected, $what) = @_;
	my $asked = 0;

	ok($t->wait_until(sub {
		return 0 if time == $asked;
		$t->node($new)->ctl('check');
		$asked = time;
		sql($node, $text) eq $expected;
	}, 60, $what), $what) or diag(sql($node, $text));
}

my $holding = q{SELECT coalesce(string_agg(slot_name, ' ' ORDER BY slot_name),
    '') FROM pg_replication_slots WHERE coalesce(xmin, catalog_xmin) IS NOT NULL};

sub ours { return join ' ', sort map { "failoverd_$_" } @_ }

sub vacuum_warnings
{
	return map { $_->{text} } grep { $_->{text} =~ /VACUUM/ }
	    @{$_[0]{warnings}};
}

my @receivers;
END { kill 'KILL', @receivers }

# Starts a client that streams from $new with the members' replication role,
# and then hangs.
sub hung_receiver
{
	my ($name) = @_;
	my $node = $t->node($new);
	my $dir = $t->scratch($name);
	my ($program) = glob '/usr/lib/postgresql/*/bin/pg_receivewal';
	local $ENV{PGPASSFILE} = $t->node($old)->state_dir
	    . '/secrets/replication.pgpass';

	mkdir $dir or die "could not create $dir: $!\n";
	my $pid = fork // die "could not fork: $!\n";
	exec $program, '-n', '-s', 1, '-D', $dir, '-d', 'host=127.0.0.1 port='
	    . $node->pg_port . " user=failoverd_replication "
	    . "application_name=$name" or POSIX::_exit(1) if $pid == 0;
	push @receivers, $pid;
	becomes($new, 'SELECT reply_time IS NOT NULL FROM pg_stat_replication '
	    . "WHERE application_name = '$name'", 't', "$name streams");
	kill 'STOP', $pid;
}

for my $node ($old, $new, $third) {
	sql($node, 'ALTER SYSTEM SET hot_standby_feedback = on');
	sql($node, q{ALTER SYSTEM SET wal_sender_timeout = '1h'});
	sql($node, 'SELECT pg_reload_conf()');
}
sql($old, 'CREATE TABLE t (i int) WITH (autovacuum_enabled = off)');
becomes($old, $holding, ours($new, $third), 'both standbys send feedback');

is(($t->ctl('switchover', $new, '--yes'))[0], 0, 'a switchover');
becomes($new, $holding, ours($old, $third), 'the feedback moves along');

# What a standby outside the cluster leaves behind: a slot with an xmin.
sql($new, "SELECT pg_copy_physical_replication_slot('failoverd_$third', "
    . "'forgotten')");
sql($new, 'INSERT INTO t SELECT generate_series(1, 1000)');
sql($new, 'DELETE FROM t');
becomes($old, $holding, '', 'no slot on the former primary keeps an xmin');
is_deeply([ vacuum_warnings($t->barrier) ], [], 'nothing is named early');

is(($t->ctl('set', $third, "upstream=$old"))[0], 0, 'a standby cascades');
becomes($old, $holding, ours($third), 'its feedback goes to its upstream');
becomes($new, $holding, ours($old) . ' forgotten',
    '... and leaves its slot on the primary');
my $written = sql($new, 'SELECT pg_switch_wal()');
becomes($new, "SELECT restart_lsn >= '$written' FROM pg_replication_slots WHERE "
    . "slot_name = 'failoverd_$third'", 't', '... which releases its WAL');

# The first receiver is named like a member and, like an older agent, sets no
# timeout.
hung_receiver($_) for 'n9.1', 'failoverd_clone';

$t->kill9($third, 'host');
my $slot = "FROM pg_replication_slots WHERE slot_name = 'failoverd_$third'";
becomes($old, "SELECT active $slot", 'f', 'that standby is lost');
my $reserved = sql($old, "SELECT restart_lsn $slot");
sql($new, 'SELECT pg_switch_wal()');
sql($_, 'CHECKPOINT') for $new, $old;
becomes($old, $holding, '', 'its slot gives up its xmin');
is(sql($old, "SELECT restart_lsn < pg_last_wal_replay_lsn() AND "
    . "restart_lsn - '$reserved' < 8192 $slot"), 't', '... and keeps its WAL');

my $status = $t->wait_status(\&vacuum_warnings, 90, 'a warning');
like(join("\n", vacuum_warnings($status)),
    qr/\A$new: the inactive physical replication slot forgotten has held back VACUUM for .*pg_drop_replication_slot\('forgotten'\);\z/,
    'status names the slot of the user, and only that');
is(sql($new, $holding), ours($old) . ' forgotten', '... which keeps its xmin');
sql($new, q{SELECT pg_drop_replication_slot('forgotten')});
ok($t->wait_until(sub {
	sql($new, 'VACUUM t');
	sql($new, q{SELECT pg_relation_size('t')}) eq '0';
}, 30, 'VACUUM'), 'without it, VACUUM removes the dead rows');

is(sql($new, 'SHOW wal_sender_timeout'), '1h', 'the timeout is the user\'s');
like(sql($old, 'SELECT conninfo FROM pg_stat_wal_receiver'),
    qr/wal_sender_timeout=20s/, 'a member asks for its own');
becomes($new, q{SELECT string_agg(split_part(application_name, '.', 1), ' '
    ORDER BY application_name) FROM pg_stat_replication}, "failoverd_clone $old",
    'only the walsender of the silent member is ended');

done_testing;
