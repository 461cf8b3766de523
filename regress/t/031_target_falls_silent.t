# 031: the target of a switchover stops receiving WAL. If that happens just
# before the primary is stopped, the cluster stays unchanged. If it happens
# during the shutdown, another node becomes primary at once. In neither case is
# the cluster left without a primary until a timeout expires.  A client that
# connects during the shutdown and sends nothing does not delay it either.
#
# Group: faults
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use IO::Socket::UNIX;
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

# A switchover that waited for one of these timeouts would fail the test.
my $t = FaultTest->new(nodes => 3,
    settings => { promote_timeout => '3600s' })->up;
for my $node ($t->nodes) {
	defined $node->psql($_) or die $t->{psql_error}
	    for 'ALTER SYSTEM SET authentication_timeout = 600',
	    'SELECT pg_reload_conf()';
}
my $ledger = $t->ledger;

sub log_of { return slurp($_[0]->state_dir . '/failoverd.log') }

# Cuts only the network link over which the standby receives WAL.
sub
cut_wal
{
	my ($standby, $upstream) = @_;
	my ($address, $port) = ($upstream->address, $upstream->pg_port);

	$t->{network}->rules($standby->name,
	    [ "ip saddr $address tcp sport $port drop" ],
	    [ "ip daddr $address tcp dport $port drop" ]);
}

sub goes_on { ok($ledger->wait_more(10, 60, 'beside'), 'clients write') }

# The guard is frozen so that PostgreSQL is not back in time for the switchover.
my %before_it = (
	'its WAL link is cut' => sub { cut_wal(@_) },
	'its PostgreSQL stands still' => sub {
		$_[0]->freeze('guard');
		$_[0]->freeze_postgres;
	},
	'its PostgreSQL is killed' => sub {
		$_[0]->freeze('guard');
		kill KILL => $_[0]->postgres_pids;
	},
);

for my $what (sort keys %before_it) {
	$t->survives("$what, then the switchover is ordered" => sub {
		my ($before) = @_;
		my $old = $t->node($before->{primary});
		my ($target) = $t->standbys($before);
		my $length = length log_of($old);

		$before_it{$what}->($target, $old);
		my ($exit, $out, $err) = $t->ctl('switchover', $target->name,
		    '--yes');
		my $said = "$out$err" =~ s/\s+/ /gr;
		like($exit, qr/^[34]\z/, 'it does not succeed') or diag($said);
		$t->is_same_reign($before);
		unlike(substr(log_of($old), $length), qr/PostgreSQL stopping/,
		    'the primary was not stopped');
		goes_on();
		note($said);
		$target->thaw;
		$t->{network}->heal($target->name);
	});
}

# Orders a switchover, and calls $meanwhile while a frozen backend delays the
# primary's shutdown.  Returns the exit status and the output of the command.
sub
switch_slowly
{
	my ($old, $target, $meanwhile) = @_;
	my $length = length log_of($old);
	my ($client, $backend) = $old->sleeper;

	kill STOP => $backend;
	my $operator = fork // die "could not fork: $!\n";
	if ($operator == 0) {
		$t->forget if $t->can('forget');
		my ($exit, $out, $err) = $t->ctl('switchover', $target->name,
		    '--yes');
		open my $file, '>', $t->dir . '/said' or POSIX::_exit(99);
		print $file "$out$err";
		close $file;
		POSIX::_exit($exit);
	}
	ok($t->wait_until(sub { substr(log_of($old), $length) =~
	    /PostgreSQL stopping/ }, 60, 'the stop'), 'the primary stops');
	$meanwhile->();
	kill CONT => $backend;
	waitpid $client, 0;
	waitpid $operator, 0;
	return ($?, slurp($t->dir . '/said') =~ s/\s+/ /gr);
}

$t->survives('its WAL link is cut while the primary stops' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my ($target, $other) = $t->standbys($before);
	my $log = $old->state_dir . '/postgresql.log';
	my $length = -s $log;
	my ($exit, $said) = switch_slowly($old, $target, sub {
		cut_wal($target, $old);
	});

	isnt($exit, 0, 'it is not done as ordered');
	like($said, qr/$other->{name} is primary instead of $target->{name}: /,
	    'which it says');
	is($t->agreed->{primary}, $other->name, 'another one has taken over');
	unlike(substr(slurp($log), $length), qr/replication timeout/,
	    'the shutdown did not wait for wal_sender_timeout');
	goes_on();
	$t->{network}->heal($target->name);
});

$t->survives('a client connects while the primary stops, and is silent' => sub {
	my ($before) = @_;
	my $old = $t->node($before->{primary});
	my ($target) = $t->standbys($before);
	my $path = $old->run_dir . '/.s.PGSQL.' . $old->pg_port;
	my $log = $old->state_dir . '/postgresql.log';
	my $length = length slurp($log);
	my $silent;
	my ($exit, $said) = switch_slowly($old, $target, sub {
		ok($t->wait_until(sub { substr(slurp($log), $length) =~
		    /received fast shutdown request/ }, 60, 'the request'),
		    'the postmaster has the request');
		$silent = IO::Socket::UNIX->new(Peer => $path);
		ok($silent, 'the client connects');
	});

	is($exit, 0, 'it is done as ordered') or diag($said);
	is($t->agreed->{primary}, $target->name, 'the target has taken over');
	goes_on();
});

done_testing;
