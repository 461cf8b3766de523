# ProxyTest.pm - a cluster in network namespaces, and an application host with a
# proxy.  The clients know one address and leave libpq at its defaults.

package ProxyTest;

use strict;
use warnings;

use List::Util qw(max);
use POSIX ();
use Test::More;

use FailoverdTest qw(slurp);
use FaultTest;

our @ISA = ('FaultTest');

sub put
{
	my ($self, $path, @text) = @_;

	open my $file, '>', $path or die "$path: $!\n";
	print $file @text;
	close $file or die "$path: $!\n";
}

# spawn(NAME, ARGV...) starts a process on the application host, with its
# output in NAME.log.
sub spawn
{
	my ($self, $name, @argv) = @_;
	my $pid = fork // die "could not fork: $!\n";

	return $self->{spawned}{$name} = $pid if $pid != 0;
	open STDIN, '<', '/dev/null';
	open STDOUT, '>>', $self->scratch("$name.log");
	open STDERR, '>&', \*STDOUT;
	exec $self->{network}->enter('sw'), @argv or POSIX::_exit(127);
}

sub end
{
	my ($self, $name) = @_;
	my $pid = delete $self->{spawned}{$name} // return;

	kill KILL => $pid;
	waitpid $pid, 0;
}

sub has_ended
{
	my ($self, $name) = @_;
	my $pid = $self->{spawned}{$name} // return 1;

	return waitpid($pid, POSIX::WNOHANG) && delete $self->{spawned}{$name};
}

sub down
{
	my ($self, @args) = @_;

	$self->end($_) for keys %{$self->{spawned}};
	return $self->SUPER::down(@args);
}

# Overrides FaultTest's method, whose pg_hba.conf rule asks for no password.
sub admit_clients
{
	my ($self) = @_;
	my $path = $self->node('n1')->data_dir . '/pg_hba.conf';

	$self->put($path, slurp($path), "host postgres app all scram-sha-256\n");
	$self->node('n1')->psql(q{SET password_encryption = 'scram-sha-256';
	    CREATE ROLE app LOGIN PASSWORD 'app';
	    CREATE TABLE visits AS SELECT 0 AS client, 0 AS n;
	    GRANT ALL ON visits TO app}, 120) // die "no role for clients\n";
}

sub conninfo
{
	my ($self, $more) = @_;

	return 'host=127.0.0.1 port=5432 dbname=postgres user=app password=app '
	    . ($more // '');
}

# query(SQL[, CONNINFO[, HOST]]) runs a query through the proxy, and returns
# the result or the error message.
sub query
{
	my ($self, $sql, $more, $host) = @_;
	my (undef, $out, $err) = $self->run({},
	    $self->{network}->enter($host // 'sw'), 'psql', '-XAtq', '-d',
	    $self->conninfo($more), '-c', $sql);

	return "$out$err" =~ s/\n\z//r;
}

sub start_busy_client
{
	my ($self, $more, $per_second) = @_;

	$self->spawn('busy', ($ENV{FAILOVERD_BUILD} // '.')
	    . '/obj/regress/t/waiting_client', $self->scratch('visits'), 1,
	    $per_second // 20, $self->conninfo($more));
}

sub visits { return split /\n/, slurp($_[0]->scratch('visits')) }

sub commits_go_on
{
	my ($self) = @_;
	my $before = $self->visits;

	return $self->wait_until(sub { $self->visits > $before + 5 }, 30,
	    'commits of the busy client');
}

# Starts a client with a long query, and returns once the query is running on
# the primary.
sub start_waiting_client
{
	my ($self) = @_;
	my $sql = 'SELECT pg_sleep(' . (3600 + ++$self->{sleeps}) . ')';

	$self->end('waiting');
	$self->wait_until(sub {
		$self->spawn('waiting', 'psql', '-X', '-d', $self->conninfo,
		    '-c', $sql) if $self->has_ended('waiting');
		return $self->query('SELECT count(*) > 0 FROM pg_stat_activity '
		    . "WHERE query = '$sql'") eq 't';
	}, 30, 'the waiting client') or die "no client waits\n";
}

# carries(WHAT, FAULT) calls FAULT with the primary as its argument.  It tests
# that another node becomes primary, that the busy client commits again and
# that the waiting client does not hang.  Returns the former primary.
sub carries
{
	my ($self, $what, $fault) = @_;

	$self->wait_settled;
	$self->start_waiting_client;
	my $before = $self->wait_settled;
	my $old = $self->node($before->{primary});
	my $first = $self->visits;

	$fault->($old);
	ok($self->wait_moved($before), "$what: another node is primary");
	ok($self->commits_go_on, '... the busy client commits again');
	ok($self->wait_until(sub { $self->has_ended('waiting') }, 30,
	    'the end of the query'), '... the waiting client does not hang');
	my @visits = $self->visits;
	note(sprintf 'the longest wait for a commit was %.2f s',
	    max(map { (split)[1] } @visits[$first .. $#visits]) / 1e6);
	return $old;
}

# Returns the warnings in a status that match the pattern, each followed by its
# suggested command.
sub warnings_like
{
	my ($self, $status, $pattern) = @_;

	return grep { /$pattern/ } map { "$_->{text} " . ($_->{command} // '') }
	    @{$status->{warnings}};
}

1;
