# 023: the restart gate of a primary that comes back when another one leads: what
# waited there for a standby, and was never acknowledged, is read by nobody,
# though the new primary is alone and waits for nobody.  Clients that know all
# hosts go on to the next one meanwhile.

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use POSIX ();
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

# n3 votes and is never waited for: a pair and a witness, but for a name.  The
# lease is so long that nothing stops before its power goes.
my $t = FaultTest->new(nodes => 3, settings => { lease => '12s' })->up;
is(($t->ctl('set', 'n3', 'no_sync=on'))[0], 0, 'no commit waits for n3');
my $before = $t->wait_sync('n2') or die "n2 does not count\n";
my $old = $t->node($before->{primary});
my ($psql) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin/psql';
my @psql = ($psql, '-XAtq', '-d', 'hostaddr=' . $old->address . ' port='
    . $old->pg_port . ' user=ledger dbname=postgres connect_timeout=5', '-c');

$t->create_ledger('CREATE ROLE ledger LOGIN; GRANT INSERT, SELECT ON ledger '
    . 'TO ledger; INSERT INTO ledger VALUES (1)');

# On the host of the old primary, whom no cut keeps away from it.
sub beside
{
	my ($out, $code) = @_;
	my $pid = fork // die "fork: $!\n";

	return $pid if $pid != 0;
	$t->forget;
	setpgrp;
	open STDIN, '<', '/dev/null';
	open STDOUT, '>>', $t->scratch($out);
	open STDERR, '>&', \*STDOUT;
	$code->();
	POSIX::_exit(0);
}

# One look after the other, whoever answers or does not.
my $reader = beside('read', sub {
	system $t->{network}->enter($old->name), @psql,
	    'SELECT \'rows \' || count(*) FROM ledger' while 1;
});
sub looks { return scalar(() = slurp($t->scratch('read')) =~ /^rows $_[0]$/mg) }
ok($t->wait_until(sub { looks(1) > 2 }, 30, 'a reader'), 'a reader reads');

$old->cut;
my $waiting = beside('waiting', sub {
	exec $t->{network}->enter($old->name), @psql,
	    'INSERT INTO ledger VALUES (2) RETURNING n';
});
ok($t->wait_until(sub { ($old->psql('SELECT count(*) FROM pg_stat_activity '
    . 'WHERE wait_event = \'SyncRep\' AND usename = \'ledger\'') // 0) == 1 },
    30, 'a commit that waits'), 'cut off, a commit waits');
$old->kill9('host');
waitpid $waiting, 0;
unlike(slurp($t->scratch('waiting')), qr/^2$/m, 'it was never acknowledged');
ok($t->wait_moved($before), 'another primary');
ok($t->wait_sync(), 'which waits for nobody');

my $log = $old->state_dir . '/failoverd.log';
my ($length, $seen) = (-s $log, looks(1));
$old->boot;
ok($t->wait_until(sub { ($old->status // {})->{state} eq 'streaming' &&
    looks(1) > $seen }, 60, 'a reader of the old primary'),
    'it is back and streams, and is read again');
is(looks(2), 0, 'nobody has ever read what waited');
like(substr(slurp($log), $length), qr/started as standby behind the restart gate/,
    'clients were kept out');
kill KILL => -$reader;
waitpid $reader, 0;
unlike(slurp($t->scratch('read')), qr/pg_hba/,
    'never in a way at which libpq gives up');

# With that node as the first of all hosts: true, or what libpq says.
sub finds_primary
{
	my ($first) = @_;
	my @nodes = ($first, grep { $_->name ne $first->name }
	    map { $t->node("n$_") } 1 .. 3);
	my ($exit, undef, $err) = $t->run({ timeout => 20 },
	    $t->{network}->enter('sw'), $psql, '-XAtq', '-d', 'hostaddr='
	    . join(',', map { $_->address } @nodes) . ' port='
	    . join(',', map { $_->pg_port } @nodes) . ' user=ledger '
	    . 'dbname=postgres target_session_attrs=read-write', '-c', '');

	return $exit == 0 || $err;
}

# One that has nothing of its own is not kept shut at all.
is(($t->ctl('set', 'n3', 'no_sync=off'))[0], 0, 'n3 counts again');
$before = $t->wait_settled;
$old = $t->node($before->{primary});
$log = $old->state_dir . '/failoverd.log';
$old->kill9('host');
ok($t->wait_moved($before), 'an idle primary is lost');
$length = -s $log;
$old->boot;
my @answers;
ok($t->wait_until(sub {
	push @answers, finds_primary($old);
	return (($old->status // {})->{state} // '') eq 'streaming';
}, 60, 'its return'), 'and comes back');
# libpq 13 gives up at any server that starts, and names no host then.
is_deeply([ grep { $_ ne 1 && !/error: FATAL: .* starting up/ } @answers ], [],
    'every client finds the primary');
unlike(substr(slurp($log), $length), qr/restarting it to open its TCP port/,
    'it has not had to recover twice for that');

# One that hears no other agent stays behind its gate, for however long.
$before = $t->wait_settled;
$old = $t->node($before->{primary});
$old->cut_port('agent_port');
$old->kill9('postmaster');
ok($t->wait_moved($before), 'a primary crashes where no agent hears it');
ok($t->wait_until(sub { ($old->psql('SELECT pg_is_in_recovery()') // '') eq
    't' }, 60, 'its recovery'), 'it runs again');
is(finds_primary($old), 1, 'clients pass it by');
$old->kill9('agent');
$old->start;
$old->heal;
ok($t->wait_whole(60), 'the cluster is whole again');
isnt($old->answer('SHOW listen_addresses'), '', 'and the node has its port');

done_testing;
