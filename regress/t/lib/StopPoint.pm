# StopPoint.pm - holds a program at a STOP_POINT() in its source.
#
#	my $point = StopPoint->on_node($node, 'adopt-stopped');
#	... start the command in the background ...
#	$point->wait_reached;		# dies if no process arrives
#	$point->kill9;			# or $point->release
#
# include/lib/stop_point.h is the program's side.

package StopPoint;

use strict;
use warnings;

use File::Basename qw(dirname);

sub check_build
{
	my $path = ($ENV{FAILOVERD_BUILD} // '.') . '/config.h';

	open my $file, '<', $path or die "could not open \"$path\": $!\n";
	grep { /FAILOVERD_STOP_POINTS\s+1/ } <$file> or
	    die "this test needs \"configure --enable-stop-points\"\n";
}

# WAITER has the method wait_until().  SHELL runs a command line on the machine
# of the program and returns its output.
sub new
{
	my ($class, $waiter, $shell, $directory, $name) = @_;
	my $file = dirname($directory) . "/stop-$name";

	check_build();
	$shell->("umask 0; : >'$file'");
	return bless { waiter => $waiter, shell => $shell, file => $file,
	    name => $name }, $class;
}

# Sets a stop point for programs that work in DIRECTORY on this machine.
sub in_directory
{
	my ($class, $cluster, $directory, $name) = @_;

	return $class->new($cluster, sub {
		my $output = `$_[0]`;

		$? == 0 or die "\"$_[0]\" failed\n";
		return $output;
	}, $directory, $name);
}

# Sets a stop point on a node of Node.pm.
sub on_node
{
	my ($class, $node, $name) = @_;

	return $class->in_directory($node->{cluster}, $node->data_dir, $name);
}

# Sets a stop point on a host of Host.pm.  DIRECTORY is the one that the source
# passes to STOP_POINT(), by default the state directory.
sub on_host
{
	my ($class, $host, $name, $directory) = @_;

	return $class->new($host->{lan}, sub { $host->root_ok(@_) },
	    $directory // '/var/lib/failoverd', $name);
}

# Returns the ID of the first process that has arrived, or undef.
sub pid
{
	my ($self) = @_;

	return $self->{shell}->("cat '$self->{file}'") =~ /^(\d+)\n/ ? $1 : undef;
}

sub wait_reached
{
	my ($self) = @_;

	return $self->{waiter}->wait_until(sub { $self->pid }, 60,
	    "the stop point $self->{name}") //
	    die "no process has reached the stop point $self->{name}\n";
}

# Removes the stop point, so that the process goes on.
sub release
{
	my ($self) = @_;

	$self->{shell}->("rm '$self->{file}'");
}

# Waits for a process to arrive, kills it there, and removes the stop point.
sub kill9
{
	my ($self) = @_;

	$self->{shell}->('kill -9 ' . $self->wait_reached . " && rm '$self->{file}'");
}

1;
