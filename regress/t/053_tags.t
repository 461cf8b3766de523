# 053: a standby of a standby, which the primary stands in for while that is
# away, and one that replays an hour late.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 3)->up;
$t->wait_healthy or BAIL_OUT('not healthy');
my $ledger = $t->ledger;

sub
upstream_is
{
	my ($node, $upstream) = @_;

	return ok($t->wait_status(sub {
		return !$_[0]{stale} && ($t->node($node)->status($_[0])
		    ->{upstream} // '') eq $upstream;
	}, 120, "$node to stream from $upstream"),
	    "$node streams from $upstream");
}

sub
is_refused
{
	my ($why, @args) = @_;
	my ($exit, $out, $err) = $t->ctl('set', @args);

	is($exit, 3, "set @args: refused");
	like("$out$err", $why, '  with the reason');
}

my ($exit, $out, $err) = $t->ctl('set', 'n3', 'upstream=n2');
is($exit, 0, 'n3 is to stream from n2') or diag($out, $err);
is_refused(qr/cycle/, 'n2', 'upstream=n3');
is_refused(qr/stream from itself/, 'n2', 'upstream=n2');
is_refused(qr/"n9" is not a member/, 'n2', 'upstream=n9');
upstream_is('n3', 'n2');
ok($t->wait_sync('n2'), 'commits wait for n2 alone');
is($t->psql('n2', 'SELECT count(*) FROM pg_stat_replication'), 1,
    'n2 sends to one');
like(($t->ctl('status'))[1], qr/^n2 .*\n\+-n3 /m, 'status shows it below n2');

$t->kill9('n2', 'host');
upstream_is('n3', 'n1');
ok($t->wait_sync('n3'), 'and acknowledges, since nobody else does');
like(($t->ctl('events'))[1] =~ s/\s+/ /gr,
    qr/n3 now streams from the primary instead of n2/, 'an event says so');
$t->start('n2');
upstream_is('n3', 'n2');
ok($ledger->wait_more(10, 60), 'the client goes on');

# It has as much as n2, and might have less to replay.
is(($t->ctl('set', 'n3', 'no_failover=on'))[0], 0, 'n3 may not lead');
$t->kill9('n1', 'postmaster');
ok($t->wait_status(sub { !$_[0]{stale} && ($_[0]{primary} // '') eq 'n2' },
    60, 'n2 as primary'), 'who has acknowledged becomes primary');
upstream_is('n3', 'n2');
upstream_is('n1', 'n2');

# What is committed from now on n3 receives, and does not show.
is(($t->ctl('set', 'n3', 'apply_delay=1h'))[0], 0, 'n3 is to replay late');
ok($t->wait_until(sub { ($t->psql('n3', 'SHOW recovery_min_apply_delay') //
    '') eq '1h' }, 60, 'the delay in force'), 'the delay is in force');
ok($t->wait_sync('n1'), 'and no commit waits for it');
defined $t->psql('primary', 'CREATE TABLE late AS SELECT 1 AS n', 60) or
    diag($t->{psql_error});
my $end = $t->psql('primary', 'SELECT pg_current_wal_lsn()');
ok($t->wait_until(sub { ($t->psql('n3', 'SELECT pg_last_wal_receive_lsn() >= '
    . "'$end'") // '') eq 't' }, 60, 'WAL at n3'), 'n3 has the WAL');
is($t->psql('n3', "SELECT to_regclass('late') IS NULL"), 't',
    'and does not show it yet');

is(($t->ctl('set', 'n3', 'no_failover=off'))[0], 0, 'n3 may lead again');
($exit, $out, $err) = $t->ctl('--yes', 'switchover', 'n3');
is($exit, 0, 'named it becomes primary all the same') or diag($out, $err);
is($t->psql('n3', 'SELECT count(*) FROM late', 60), 1,
    'with all that was committed');
$ledger->stop;
my @lost = $ledger->lost('n3');
is(@lost, 0, 'no acknowledged row is lost');

done_testing;
