# ReleaseTest.pm - a cluster that an earlier release makes, and whose agents are
# then upgraded one by one while a client writes.

package ReleaseTest;

use strict;
use warnings;

use Test::More;

use BackupTest;
use Host;
use Initdb;

our @ISA = ('BackupTest');

# The release runs initdb itself, unless the test needs the older of two versions.
sub initdb_copy { return $Initdb::version eq '*' ? '' : Initdb::template() }

# RELEASE is a directory from Host::release().
sub up
{
	my ($self, $release) = @_;
	local $ENV{FAILOVERD_BINDIR} = $self->{programs} = $self->scratch('bin');

	$self->install("$release/build");
	return $self->SUPER::up;
}

# Installs the programs as a package does: running processes keep the files
# that they were started from.
sub install
{
	my ($self, $from) = @_;
	my @programs = grep { -f && -x } glob "$from/failover*";

	Host::command('install', '-D', '-t', $self->{programs}, @programs);
}

sub is_upgraded
{
	my ($self, $node) = @_;
	my ($agent) = $node->pids('agent');

	return (readlink("/proc/$agent/exe") // '') eq "$self->{programs}/failoverd";
}

# All hosts fail at once, and start with the programs that are installed.
sub restart_all
{
	my ($self) = @_;
	my @nodes = map { $self->node($_) } sort keys %{$self->box->{nodes}};

	$_->freeze for @nodes;
	$_->kill9('host') for @nodes;
	$_->thaw, $_->start for @nodes;
	ok($self->is_upgraded($_), $_->name . ' starts with the new agent') for @nodes;
}

sub goes_on
{
	my ($self, $ledger, $what) = @_;

	ok($self->wait_healthy, "$what: the cluster is healthy");
	ok($ledger->wait_more(5, 60), '... and the client writes');
}

# With stopped => 1, the node's PostgreSQL must be stopped, and stay so.
sub upgrade
{
	my ($self, $ledger, $name, %option) = @_;
	my $node = $self->node($name);
	my @postmaster = $node->pids('postmaster');
	my $servers = $name eq 'w1' || $option{stopped} ? 0 : 1;

	is(scalar @postmaster, $servers, "postmasters on $name: $servers");
	ok(!$self->is_upgraded($node), "$name still runs the agent of the release");
	my ($exit, $out, $err) = $node->ctl('agent-restart');
	is($exit, 0, '... which is restarted') or diag($out, $err);
	ok($self->is_upgraded($node), '... as the new program');
	$self->goes_on($ledger, "$name is upgraded");
	is_deeply([ $node->pids('postmaster') ], \@postmaster,
	    '... without a restart of PostgreSQL');
}

1;
