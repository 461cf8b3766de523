# 057: max_connections is raised on the primary alone.  PostgreSQL pauses the
# replay of standbys that have less; they are restarted by themselves, one
# after the other, and a switchover works the first time.  When the primary
# dies before that, the only standby is restarted first and then promoted.
# Standbys of 13 exit instead, all at once, and are started again with as much.
#
# Group: rejoin
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

# On the primary alone, and in force there.
sub raise
{
	my ($t, $to) = @_;
	my $primary = $t->primary;

	defined $t->psql($primary, "ALTER SYSTEM SET max_connections = $to",
	    20) or die "could not raise it: $t->{psql_error}\n";
	my ($exit, $out, $err) = $t->ctl('restart', $primary, '--yes');
	is($exit, 0, 'the primary is restarted with more') or
	    diag("$out$err");
	is($t->answer($primary, 'SHOW max_connections'), $to, '... and has it');
}

sub pauses
{
	return $_[0]->answer('n1', 'SHOW server_version_num') >= 140000;
}

sub comes_along
{
	my ($t, $node) = @_;

	ok($t->wait_until(sub { ($t->psql($node, 'SELECT '
	    . 'current_setting(\'max_connections\') || '
	    . 'pg_is_wal_replay_paused()') // '') eq '150false' },
	    60, "$node to be restarted"), "$node has as much, and replays");
}

sub has_exited
{
	my ($t, $node) = @_;

	like(slurp($t->node($node)->state_dir . '/postgresql.log'),
	    qr/FATAL: .* max_connections = 100 is a lower setting/,
	    "$node has exited, and its log says why");
}

sub stands_still
{
	my ($t) = @_;

	ok($t->wait_status(sub { grep { $_->{text} =~
	    /^n2: replay is paused until PostgreSQL is restarted: max_connections is 100 here and 150 on the primary/
	    } @{$_[0]{warnings}} }, 30, 'a warning'),
	    'status says why n2 does not replay');
	my ($exit, $out, $err) = $t->ctl('switchover', 'n2', '--yes');
	is($exit, 3, 'a switchover to it is refused');
	like($err, qr/n2 cannot take over yet.*failoverctl restart n2/s,
	    '... with the command');
}

subtest 'standbys come along' => sub {
	my $t = FailoverdTest->new->up;

	$t->wait_sync(qw(n2 n3)) or die "no synchronous standbys\n";
	my $ledger = $t->ledger;
	ok($ledger->wait_more(20, 30), 'a client writes');
	# What stands there is read after what failoverd writes.
	ok(defined $t->answer('n2', 'ALTER SYSTEM SET max_connections = 100'),
	    'n2 has a line of its own');
	raise($t, 150);
	comes_along($t, $_) for qw(n2 n3);
	ok($t->wait_sync(qw(n2 n3)), 'commits wait for both again');
	my ($exit, $out, $err) = $t->ctl('events');
	if (pauses($t)) {
		like($out, qr/restarting $_:\s+a\s+setting\s+is\s+higher/,
		    "an event says why $_ was") for qw(n2 n3);
		unlike($out, qr/synchronous standbys: none/, 'there was always '
		    . 'one to acknowledge');
	} else {
		has_exited($t, $_) for qw(n2 n3);
	}
	my $epoch = $t->agreed->{epoch};
	($exit, $out, $err) = $t->ctl('switchover', 'n2', '--yes');
	is($exit, 0, 'a switchover') or diag("$out$err");
	is($t->agreed->{epoch}, $epoch + 1, '... that works the first time');
	ok($ledger->wait_more(20, 60), 'the client goes on');
	$ledger->stop;
	is(join(' ', $ledger->lost('primary')), '', 'nothing is lost');
};

subtest 'the primary dies before that' => sub {
	my $t = FailoverdTest->new(nodes => 2)->up('--witnesses', 1);

	$t->wait_sync('n2') or die "no synchronous standby\n";
	my $ledger = $t->ledger;
	ok($ledger->wait_more(20, 30), 'a client writes');
	is(($t->ctl('pause'))[0], 0, 'nothing is to happen by itself');
	raise($t, 150);
	if (pauses($t)) {
		stands_still($t);
	} else {
		comes_along($t, 'n2');
		has_exited($t, 'n2');
		ok($t->wait_sync('n2'), 'it acknowledges again');
	}
	ok($ledger->wait_more(20, 60), 'commits go on, and wait for it');
	my $epoch = $t->agreed->{epoch};
	$t->kill9('n1', 'host');
	is(($t->ctl('resume'))[0], 0, 'a failover may follow');
	ok($t->wait_status(sub { ($_[0]{primary} // '') eq 'n2' &&
	    $_[0]{epoch} == $epoch + 1 }, 60, 'n2 to lead'),
	    'n2 is promoted, at the first attempt');
	is($t->answer('n2', 'SHOW max_connections'), 150,
	    'it was given what its WAL asks for');
	ok($ledger->wait_more(20, 60), 'the client goes on');
	$ledger->stop;
	is(join(' ', $ledger->lost('primary')), '',
	    'nothing acknowledged is lost');
};

done_testing();
