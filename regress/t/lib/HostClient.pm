# HostClient.pm - an application on a host of Host.pm.  It inserts numbered
# rows through the cluster's connection string and never retries an insert.
#
#	my $client = HostClient->start($lan, $on, @data_nodes);
#	$client->goes_on('after the upgrade');	# tests health and commits
#	my $mark = $client->mark;
#	$client->none_refused($mark, 'during the upgrade');	# tests for gaps
#	$client->finish;	# tests that no row is lost or duplicated

package HostClient;

use strict;
use warnings;

use List::Util qw(max);
use Test::More;

# Starts the client.  The first of the given data nodes must be the primary.
sub start
{
	my ($class, $lan, $on, @nodes) = @_;

	$nodes[0]->sql(q{CREATE TABLE ledger (n int);
	    CREATE ROLE app LOGIN PASSWORD 'app'; GRANT INSERT ON ledger TO app});
	$_->postgres_ok('file=$(ls /etc/postgresql/*/main/pg_hba.conf \
	    /var/lib/postgresql/*/main/pg_hba.conf 2>/dev/null | head -n 1)
	    echo "host all app samenet scram-sha-256" >>"$file"') for @nodes;
	$nodes[0]->postgres_ok('failoverctl reload');
	my ($uri) = $on->postgres_ok('failoverctl uri') =~
	    m{^postgresql://(.*)$}m;
	# A slow machine must not make a write look refused.
	$uri =~ s/connect_timeout=\K\d+/30/;
	$on->write('/tmp/client', <<'END');
n=0
while [ ! -e /tmp/enough ]; do
	n=$((n + 1))
	timeout 60 "$2" -Xqc "INSERT INTO ledger VALUES ($n)" "$1" &&
	    read -r time _ </proc/uptime && echo $n $time >>/tmp/acknowledged
	sleep 0.05
done
END
	$on->root_ok("systemd-run --unit=client --uid=postgres sh /tmp/client \\
	    'postgresql://app:app\@$uri' \\
	    /usr/lib/postgresql/*/bin/psql");
	return bless { lan => $lan, on => $on, nodes => \@nodes }, $class;
}

# Returns [row number, uptime in seconds] for each acknowledged row.
sub acknowledged
{
	my ($self) = @_;

	return map { [split] }
	    ($self->{on}->root('cat /tmp/acknowledged'))[1] =~ /^(.*)\n/mg;
}

sub mark { my @rows = $_[0]->acknowledged; return scalar @rows }

sub goes_on
{
	my ($self, $what) = @_;
	my $before = $self->mark;

	ok($self->{lan}->healthy($self->{on}) && $self->{lan}->wait_until(sub {
		return $self->mark > $before + 5;
	}, 60, 'commits'), $what);
}

sub none_refused
{
	my ($self, $mark, $when) = @_;
	my @rows = $self->acknowledged;

	splice @rows, 0, $mark - 1;
	is_deeply([ map { $_->[0] } @rows ], [ $rows[0][0] .. $rows[-1][0] ],
	    "no write was refused $when");
	note(sprintf '%d writes, at most %.2f s between two', scalar @rows,
	    max map { $rows[$_][1] - $rows[$_ - 1][1] } 1 .. $#rows);
}

sub finish
{
	my ($self) = @_;
	my %there;

	$self->{on}->root_ok('touch /tmp/enough');
	my @acknowledged = map { $_->[0] } $self->acknowledged;
	my $primary = $self->{lan}->healthy($self->{on})->{primary};
	my ($host) = grep { $_->name eq $primary } @{$self->{nodes}};
	$there{$_}++ for split /\n/, $host->sql('SELECT n FROM ledger');
	is_deeply([ grep { !$there{$_} } @acknowledged ], [],
	    'no acknowledged row is lost');
	is_deeply([ grep { $there{$_} > 1 } keys %there ], [],
	    '... or there twice');
}

1;
