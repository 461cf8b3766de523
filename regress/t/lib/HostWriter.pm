# HostWriter.pm - 100 rows a second from one of the hosts of Host.pm, to whichever
# server takes them, whoever manages it; and a few to each, to see who does.
#
#	my $writer = HostWriter->start($lan, $on, @nodes);	# the first is primary
#	my $mark = $writer->goes_on('at first');	# a test: rows are committed
#	$writer->longest_gap($mark);			# seconds, since then
#	$writer->finish($primary);	# tests: nothing lost, never two that write
#
# The work is done by ledger_client.c.

package HostWriter;

use strict;
use warnings;

use List::Util qw(max);
use Test::More;

use constant APART => 10_000_000;	# the numbers of two clients

sub start
{
	my ($class, $lan, $on, @nodes) = @_;
	my @servers = map { "'host=" . $_->address . " user=app dbname=postgres "
	    . "target_session_attrs=read-write'" } @nodes;
	my $run = 'systemd-run -q -E LEDGER_PATIENCE_MS=2000 /tmp/ledger_client';

	$nodes[0]->sql('CREATE TABLE ledger (n bigint); CREATE ROLE app LOGIN;
	    GRANT INSERT ON ledger TO app') // die "there is no table\n";
	$on->root_ok("cp $ENV{FAILOVERD_BUILD}/obj/regress/t/ledger_client /tmp
	    $run /tmp/ledger.all 100 6 1 @servers");
	$on->root_ok("$run /tmp/ledger.$_ 4 1 " . APART * ($_ + 1) . " $servers[$_]")
	    for 0 .. $#nodes;
	return bless { lan => $lan, on => $on, count => scalar @nodes }, $class;
}

# [number, begin, end] of each that was acknowledged, by their ends.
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

# How often another server than the one before has taken a row.
sub changes
{
	my ($self) = @_;
	my @servers = map { int($_->[0] / APART) } sort { $a->[2] <=> $b->[2] }
	    map { $self->rows($_) } 0 .. $self->{count} - 1;

	return scalar grep { $servers[$_] != $servers[$_ - 1] } 1 .. $#servers;
}

# What that server lacks by now, somebody else has lost.
sub forget
{
	my ($self, $primary) = @_;

	$self->{forgotten} = { map { $_ => 1 } $self->lost($primary) };
}

sub lost
{
	my ($self, $primary) = @_;
	my @rows = map { $_->[0] } map { $self->rows($_) } 'all', 0 .. $self->{count} - 1;
	my %there = map { $_ => 1 } split /\n/, $primary->sql('SELECT n FROM ledger');

	return grep { !$there{$_} && !$self->{forgotten}{$_} } @rows;
}

# changes: of the primary, that the test has caused.
sub finish
{
	my ($self, $primary, $changes) = @_;

	is_deeply([ $self->lost($primary) ], [], 'no acknowledged row is lost');
	is($self->changes, $changes // 0, 'never have two servers taken rows by turns');
}

1;
