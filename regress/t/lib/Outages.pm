# Outages.pm - compares the outages in `history` with the gaps between the
# commits of a ledger's clients.
#
# The two must agree within 20 % or 0.3 s.  Tests run side by side on a busy
# machine, so they also allow for the delays below.  regress/bench/outages runs
# them one at a time with OUTAGES_STRICT=1, which allows for none.

package Outages;

use strict;
use warnings;

use List::Util qw(max sum0);
use Test::More;
use Time::HiRes ();

use constant {
	STRICT => $ENV{OUTAGES_STRICT} ? 1 : 0,
	# A client's gap includes its own timeouts for a commit and a connection.
	CLIENT_DELAY => 2,
	# On a busy machine the agents notice the end of an outage late.
	AGENT_DELAY => 1,
};

# Returns the outages that a node has on record, newest first.
sub recorded
{
	my ($t, $name) = @_;
	my $data = $t->ask_agent($t->node($name), 'history', 10) // return;

	return @{$data->{outages}};
}

# Remembers what is on record before a fault.
sub start
{
	my ($class, $t, $ledger) = @_;

	# An earlier gap must not reach into the time that is compared.
	$ledger->wait_more(1, 120) or die "the clients cannot write\n";
	return bless { t => $t, ledger => $ledger, since => Time::HiRes::time,
	    epoch => $t->agreed->{epoch},
	    known => { map { $_->{time} => 1 } recorded($t, $t->primary) } },
	    $class;
}

# An outage that ended just before the start is recorded only after it.
sub is_earlier
{
	my ($self, $outage) = @_;
	my $began = $outage->{time} - $self->{since};

	return $began < -0.5 && $began > -600 &&
	    $began + $outage->{outage_ms} / 1000 < AGENT_DELAY;
}

# Returns the outages that have been recorded since the start.
sub added
{
	my ($self) = @_;
	my $t = $self->{t};

	return grep { !$self->{known}{$_->{time}} &&
	    (defined $_->{epoch} ? $_->{epoch} > $self->{epoch} :
	    !$self->is_earlier($_)) } recorded($t, $t->primary);
}

# Returns the times between two acknowledged commits, as [FROM, TO] in Unix time.
sub gaps
{
	my ($self) = @_;
	my @times = map { $_->{real} } $self->{ledger}->acknowledged;

	return grep { $_->[1] > $self->{since} && $_->[1] - $_->[0] > 0.1 }
	    map { [ @times[$_ - 1, $_] ] } 1 .. $#times;
}

sub length_of { return $_[0][1] - $_[0][0] }

# The clock of a host may be wrong, so an outage whose time lies outside the
# fault is taken to overlap with every gap.
sub overlaps
{
	my ($self, $outage, $gap) = @_;
	my $from = $outage->{time};

	return 1 if $from < $self->{since} - 60 || $from > Time::HiRes::time;
	return $from < $gap->[1] + 0.3 &&
	    $from + $outage->{outage_ms} / 1000 > $gap->[0] - 0.3;
}

# A test with long timers shares the machine, where a client or an agent may
# stand still for any time that is too short to cause a failover.
sub tolerance
{
	my ($self, $seconds, $delay) = @_;
	my $t = $self->{t};

	$delay = max($delay, $t->seconds('detect')) if $t->{timers} eq 'long';
	return max(0.3, 0.2 * $seconds) + (STRICT ? 0 : $delay);
}

# Returns a sentence for each way in which the record and the clients disagree.
sub differences
{
	my ($self) = @_;
	my @outages = $self->added;
	my @gaps = sort { length_of($b) <=> length_of($a) } $self->gaps;
	my $longest = $gaps[0] // [ 0, 0 ];
	my $had = length_of($longest);
	my @during = grep { $self->overlaps($_, $longest) } @outages;
	my $most = sum0(map { $_->{most_ms} // ~0 } @during) / 1000;
	my @found;

	$self->{summary} = sprintf 'clients had %.2f s, the record has %.2f s%s',
	    $had, sum0(map { $_->{outage_ms} } @during) / 1000,
	    join '', map { " ($_->{why})" } @during;
	push @found, 'an outage goes on' if grep { $_->{ongoing} } @outages;
	push @found, 'the new epoch has no outage' if !@outages &&
	    $self->{t}->agreed->{epoch} > $self->{epoch};
	push @found, $self->{summary}
	    if $most < $had - $self->tolerance($had, CLIENT_DELAY);
	# Sessions that are open go on while new ones are turned away.
	for my $outage (grep { $_->{why} !~ /new sessions|port|not answer/ }
	    @outages) {
		my $seen = sum0 map { length_of($_) }
		    grep { $self->overlaps($outage, $_) } @gaps;

		push @found, sprintf 'the record has at least %d ms (%s), but '
		    . 'clients had %.2f s', @$outage{qw(least_ms why)}, $seen
		    if $outage->{least_ms} / 1000 >
		    $seen + $self->tolerance($seen, AGENT_DELAY);
	}
	return @found;
}

# An outage is recorded a moment after it has ended, so this waits for it.
sub agree_ok
{
	my ($self) = @_;
	my $deadline = Time::HiRes::time + 2;
	my @found;

	$self->{t}->wait_until(sub {
		@found = $self->differences;
		return !@found || (STRICT && Time::HiRes::time > $deadline);
	}, 10, 'the record of the outage');
	note("outage: $self->{summary}");
	# A measurement goes on to the next fault.
	return map { note("DIFFERS: $_") } @found if STRICT;
	return is_deeply(\@found, [], 'history agrees with the clients') ||
	    diag(explain(\@found, [ $self->added ]));
}

1;
