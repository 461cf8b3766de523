# RewindTest.pm - a cluster whose primary loses its host with WAL that nobody else
# has.

package RewindTest;

use strict;
use warnings;

use FailoverdTest qw(slurp);

our @ISA = ('FailoverdTest');

sub new
{
	my ($class, %option) = @_;

	# However long it takes to write what no standby gets: the cluster does
	# not go on without them meanwhile, or nobody could take over.
	$option{settings}{sync_leave} = '60s';
	return $class->SUPER::new(nodes => 3, %option);
}

sub receivers
{
	my ($node) = @_;

	return grep { (eval { slurp("/proc/$_/cmdline") } // '') =~
	    /walreceiver/ } $node->postgres_pids;
}

# The primary of a status makes a table, more than sockets hold, while no
# standby takes it, and loses its host.  Returns that node.
sub lose_diverged
{
	my ($t, $before, $table) = @_;
	my $old = $t->node($before->{primary});
	my @receivers = map { receivers($t->node($_->{name})) }
	    grep { $_->{name} ne $old->name } @{$before->{nodes}};

	kill STOP => @receivers or die "no standby streams\n";
	$old->psql("SET synchronous_commit = local; CREATE TABLE $table AS "
	    . "SELECT repeat('x', 1000) FROM generate_series(1, 40000)") //
	    die "could not create $table: $t->{psql_error}\n";
	$old->kill9('host');
	kill CONT => @receivers;
	return $old;
}

sub another_epoch
{
	my ($t, $before) = @_;

	return $t->wait_status(sub {
		return !$_[0]{stale} && defined $_[0]{primary} &&
		    $_[0]{epoch} > $before->{epoch} &&
		    # It is named while it is still being promoted.
		    ($t->psql($_[0]{primary}, 'SELECT pg_is_in_recovery()') //
		    '') eq 'f';
	}, 60, 'a primary of another epoch');
}

# Is it a standby again, without what it alone had?
sub has_given_up
{
	my ($t, $node, $table) = @_;

	return ($node->psql('SELECT pg_is_in_recovery() AND NOT EXISTS '
	    . "(SELECT FROM pg_class WHERE relname = '$table')") // '')
	    eq 't';
}

1;
