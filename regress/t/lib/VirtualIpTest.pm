# VirtualIpTest.pm - a FaultTest whose hosts run failover-ip with the user and
# the capabilities of its systemd unit, and whose clients run on a separate
# host.

package VirtualIpTest;

use strict;
use warnings;

use File::Copy ();
use POSIX ();

use FailoverdTest qw(slurp);
use FaultTest;

our @ISA = ('FaultTest');

use constant NET6 => 'fd77:';

sub up
{
	my ($self) = @_;
	my $program = $self->scratch('failover-ip');

	$self->SUPER::up;
	$self->{network}->add_ipv6(NET6);
	File::Copy::copy("$ENV{FAILOVERD_BUILD}/failover-ip", $program) &&
	    chmod 0755, $program or die "could not copy to $program: $!\n";
	$self->create_ledger('CREATE ROLE ledger LOGIN; CREATE TABLE visits AS '
	    . 'SELECT 0 AS client, 0 AS n; GRANT ALL ON visits TO ledger');
	$self->wait_whole or die "the cluster is not whole\n";
	return $self;
}

sub admit_clients
{
	my ($self) = @_;

	$self->SUPER::admit_clients;
	$self->append('n1', 'pg_hba.conf',
	    'host postgres ledger ' . NET6 . ':/64 trust');
}

sub append
{
	my ($self, $host, $name, $line) = @_;

	open my $file, '>>', $self->node($host)->data_dir . "/$name" or
	    die "$name of $host: $!\n";
	print $file "$line\n";
	close $file or die "$name of $host: $!\n";
}

# --- Processes, each with a name and a log --------------------------------

sub spawn
{
	my ($self, $name, @argv) = @_;

	unlink $self->scratch("$name.log");
	$self->{spawned}{$name} = fork // die "could not fork: $!\n";
	return if $self->{spawned}{$name};
	open STDOUT, '>>', $self->scratch("$name.log");
	open STDERR, '>&', \*STDOUT;
	exec { $argv[0] } @argv or POSIX::_exit(127);
}

sub end
{
	my ($self, @names) = @_;

	for my $pid (delete @{$self->{spawned}}{@names}) {
		kill KILL => $pid;
		waitpid $pid, 0;
	}
}

sub log_of { return slurp($_[0]->scratch("$_[1].log")) }

sub wait_log
{
	my ($self, $name, $pattern) = @_;

	return $self->wait_until(sub { scalar $self->log_of($name) =~ $pattern },
	    20, "$pattern from $name");
}

sub down
{
	my ($self, $keep) = @_;

	$self->end(keys %{$self->{spawned}});
	return $self->SUPER::down($keep);
}

# --- The service ----------------------------------------------------------

sub service_argv
{
	my ($self, $host, $address, $caps) = @_;

	$caps //= '+net_admin,+net_raw';
	return ($self->{network}->enter($host), 'setpriv', '--init-groups',
	    "--reuid=$self->{user}", "--regid=$self->{user}", '--pdeathsig=KILL',
	    "--inh-caps=$caps", "--ambient-caps=$caps",
	    $self->scratch('failover-ip'), '-c', $self->node($host)->conf,
	    $address);
}

# Starts failover-ip on the given hosts.  Like systemd, this restarts the
# service if it exits because it is temporarily refused.
sub serve
{
	my ($self, $address, @hosts) = @_;

	for my $host (@hosts) {
		$self->wait_until(sub {
			my $pid = $self->{spawned}{$host};

			$self->spawn($host, $self->service_argv($host, $address))
			    if !$pid || waitpid($pid, POSIX::WNOHANG) != 0;
			return scalar $self->log_of($host) =~ /this host will hold/;
		}, 20, "failover-ip on $host") or die $self->log_of($host);
	}
}

sub ip
{
	my ($self, $host, @args) = @_;

	return $self->run_ok(60, $self->{network}->enter($host), 'ip', @args);
}

# Returns the names of the hosts that have the address on an interface.
sub holders
{
	my ($self, $address) = @_;

	return join ' ', grep { $self->ip($_, qw(address show to), $address) }
	    @{$self->{names}};
}

# Waits until only the primary has the address and the status reports the
# primary as its holder.
sub wait_on_primary
{
	my ($self, $address) = @_;

	return $self->wait_fresh_status(sub {
		my ($primary, $ip) = @{$_[0]}{qw(primary virtual_ip)};

		return $primary && ($ip->{holder} // '') eq $primary &&
		    $self->holders($address) eq $primary;
	}, 30, "$address on the primary alone");
}

# --- Clients --------------------------------------------------------------

sub conninfo
{
	return "$_[1] user=ledger dbname=postgres port="
	    . $_[0]->node('n1')->pg_port;
}

sub busy_client
{
	my ($self, $name, $keys) = @_;

	$self->spawn($name, $self->{network}->enter('sw'),
	    qw(setpriv --pdeathsig=KILL),
	    "$ENV{FAILOVERD_BUILD}/obj/regress/t/waiting_client",
	    $self->scratch("$name.log"), 1, 20, $self->conninfo($keys));
}

# Returns [time due, wait in microseconds, errors, refused connections] for
# each commit of a busy client.
sub commits { return map { [ split ] } $_[0]->log_of($_[1]) =~ /^(\d.*)\n/mg }

sub commits_more
{
	my ($self, $name) = @_;
	my $before = $self->commits($name);

	return $self->wait_until(sub { $self->commits($name) > $before + 2 }, 30,
	    "commits of the client $name");
}

# Starts a client that waits for the result of a long query and sends nothing
# meanwhile.
sub waiting_client
{
	my ($self, $keys) = @_;

	$self->spawn('waiting', $self->{network}->enter('sw'), 'psql', '-X',
	    $self->conninfo($keys), '-c', q{DO $$BEGIN RAISE NOTICE 'asleep';
	    PERFORM pg_sleep(3600); END$$});
	$self->wait_log('waiting', qr/asleep/) or die $self->log_of('waiting');
}

1;
