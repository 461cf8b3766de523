# HostWriter.pm - inserts 100 rows a second from a host of Host.pm into
# whichever server accepts writes, regardless of which manager runs the
# cluster.  It also sends a few rows to each server, to find out which servers
# accept writes.
#
#	my $writer = HostWriter->start($lan, $on, @nodes); # primary first
#	my $mark = $writer->goes_on('at first');	# tests that rows commit
#	$writer->longest_gap($mark);		# in seconds, since the mark
#	$writer->finish($primary);	# tests for lost rows and two primaries
#
# The work is done by ledger_client.c.

package HostWriter;

use strict;
use warnings;

use List::Util qw(max);
use Test::More;

use constant APART => 10_000_000;	# offset between clients' row numbers

sub start
{
	my ($class, $lan, $on, @nodes) = @_;
	my @servers = map { "'host=" . $_->address . " user=app dbname=postgres "
	    . "sslmode=disable target_session_attrs=read-write'" } @nodes;
	my $run = 'systemd-run -q -E LEDGER_PATIENCE_MS=2000 /tmp/ledger_client';

	$nodes[0]->sql('CREATE TABLE ledger (n bigint); CREATE ROLE app LOGIN;
	    GRANT INSERT ON ledger TO app') // die "there is no table\n";
	$on->root_ok("cp $ENV{FAILOVERD_BUILD}/obj/regress/t/ledger_client /tmp
	    $run /tmp/ledger.all 100 6 1 @servers");
	$on->root_ok("$run /tmp/ledger.$_ 4 1 " . APART * ($_ + 1) . " $servers[$_]")
	    for 0 .. $#nodes;
	return bless { lan => $lan, on => $on, count => scalar @nodes }, $class;
}

# Returns [row number, start time, end time] for each acknowledged row, sorted
# by end time.
sub rows
{
	my ($self, $which) = @_;
	my $text = ($self->{on}->root('cat /tmp/ledger.' . ($which // 'all')))[1];

	return sort { $a->[2] <=> $b->[2] }
	    map { [ (split)[0, 2, 3] ] } $text =~ /^(\d+ ok .*)\n/mg;
}

sub goes_on
{
	my ($self, $when) = @_;
	my $before = () = $self->rows;

	ok($self->{lan}->wait_until(sub { (() = $self->rows) > $before + 20 }, 60,
	    'commits'), "commits $when");
	return scalar(() = $self->rows) - 1;
}

sub longest_gap
{
	my ($self, $mark) = @_;
	my @rows = $self->rows;

	return max(map { $rows[$_][2] - $rows[$_ - 1][2] } $mark + 1 .. $#rows) / 1e6;
}

# Returns how often a row was accepted by a different server than the row
# before.
sub changes
{
	my ($self) = @_;
	my @servers = map { int($_->[0] / APART) } sort { $a->[2] <=> $b->[2] }
	    map { $self->rows($_) } 0 .. $self->{count} - 1;

	return scalar grep { $servers[$_] != $servers[$_ - 1] } 1 .. $#servers;
}

# Excludes the rows that are already missing on the given primary from later
# checks, because failoverd is not responsible for their loss.
sub forget
{
	my ($self, $primary) = @_;

	$self->{forgotten} = { map { $_ => 1 } $self->lost($primary) };
}

# Tests that the primary has every row up to a mark of goes_on(), and forgets the
# later ones that it lacks.  This is for recipes that give up the last commits.
sub keeps_until
{
	my ($self, $primary, $mark, $what) = @_;
	my @kept = ($self->rows)[0 .. $mark];

	$self->forget($primary);
	is_deeply([ grep { $self->{forgotten}{$_} } map { $_->[0] } @kept ], [], $what);
}

sub lost
{
	my ($self, $primary) = @_;
	my @rows = map { $_->[0] } map { $self->rows($_) } 'all', 0 .. $self->{count} - 1;
	my %there = map { $_ => 1 } split /\n/, $primary->sql('SELECT n FROM ledger');

	return grep { !$there{$_} && !$self->{forgotten}{$_} } @rows;
}

# Tests that no acknowledged row is lost, and that the writable server changed
# only as often as the test has changed the primary (by default never).
sub finish
{
	my ($self, $primary, $changes) = @_;

	is_deeply([ $self->lost($primary) ], [], 'no acknowledged row is lost');
	is($self->changes, $changes // 0, 'never have two servers taken rows by turns');
}

1;
