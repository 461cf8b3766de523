# SiteTest.pm - a cluster on a SiteNetwork, with a writing client in each site
# that has data.
#
#	my $t = SiteTest->new(sites => { east => [qw(n1 n2)], west => ['n3'] })->up;
#
# The nodes are created without sites.  A test gives them their sites, usually
# by typing the commands of failover-sites(7).

package SiteTest;

use strict;
use warnings;

use Test::More;

use FaultTest;
use Manual;
use SiteNetwork;

our @ISA = ('FaultTest');

sub new
{
	my ($class, %option) = @_;
	my @names = sort map { @$_ } values %{$option{sites}};
	my $self = $class->SUPER::new(%option, nodes => scalar grep { /^n/ } @names);

	$self->{sites} = $option{sites};
	$self->{witnesses} = [ grep { /^w/ } @names ];
	return $self;
}

sub members { return map { $_[0]->node($_) } @{$_[0]{sites}{$_[1]}} }

sub data_sites
{
	my ($self) = @_;

	return grep { $self->{sites}{$_}[0] =~ /^n/ } sort keys %{$self->{sites}};
}

sub site_of
{
	my ($self, $name) = @_;

	return (grep { grep { $_ eq $name } @{$self->{sites}{$_}} }
	    keys %{$self->{sites}})[0];
}

sub new_network
{
	my ($self, $tag) = @_;

	return SiteNetwork->new($tag, @{$self->{names}}, @{$self->{witnesses}},
	    map { "to-$_" } $self->data_sites);
}

# The standbys are cloned before the links become slow.
sub up { return $_[0]->up_with_fast_links->slow_links }

sub up_with_fast_links
{
	my ($self) = @_;
	my @witnesses = @{$self->{witnesses}};

	$self->SUPER::up;
	$self->run_ok(30, $self->sandbox_argv_on($_, 'host', $_, '--address',
	    $self->{network}->address($_))) for @witnesses;
	$self->run_ok(120, $self->sandbox_argv_on('n1', 'up', '--witnesses',
	    scalar @witnesses)) if @witnesses;
	return $self;
}

sub slow_links
{
	my ($self) = @_;

	$self->{network}->add_site($_, @{$self->{sites}{$_}},
	    grep { $self->{network}->address($_) } "to-$_")
	    for sort keys %{$self->{sites}};
	return $self;
}

# Starts the clients, which are named after their sites.
sub ledger
{
	my ($self, $option) = @_;

	$self->create_ledger('CREATE ROLE ledger LOGIN;'
	    . 'GRANT INSERT, SELECT ON ledger TO ledger');
	$self->{ledger} = Ledger->start($self, { rate => 20, slots => 3,
	    %{$option // {}} },
	    map { [ $_, $self->{network}->enter("to-$_") ] } $self->data_sites);
	$self->{ledger}->wait_more(5, 60) or die "the clients cannot write\n";
	return $self->{ledger};
}

# --- Faults -----------------------------------------------------------------

sub cut { $_[0]{network}->cut_site($_[1]) }
sub heal { $_[0]{network}->heal_site($_[1]) }

# The processes freeze at once, so that none commits behind the cut link or
# outlives another.  They die after the cut, so that no peer sees a socket close.
sub power_off
{
	my ($self, $site) = @_;
	my @pids = map { $_->pids } $self->members($site);

	kill STOP => @pids;
	$self->cut($site);
	kill KILL => @pids;
	$_->kill9('host') for $self->members($site);
}

# The link stays cut until heal().
sub power_on { $_->start for $_[0]->members($_[1]) }

# --- Asking -----------------------------------------------------------------

# Runs failoverctl on a node, and returns "EXIT STATUS: output" on one line.
sub said
{
	my ($self, $name, @args) = @_;
	my ($exit, $out, $err) = $self->node($name)->ctl(@args);

	return "$exit: $err$out" =~ s/\s+/ /gr;
}

# Waits until the status on a node matches.
sub says
{
	my ($self, $name, $pattern, $what) = @_;
	my $said;

	$self->wait_until(sub { ($said = $self->said($name, 'status')) =~ $pattern },
	    30, $what);
	return like($said, $pattern, $what);
}

sub configure
{
	my ($self, @settings) = @_;
	my $said;

	$self->wait_until(sub {
		($said = $self->said($self->primary, 'config', 'set', @settings)) !~ /^5/;
	}, 30, 'a coordinator');
	die "config set @settings: $said\n" if $said !~ /^0/;
	return $said;
}

sub forecast
{
	my ($status, $site) = @_;
	my ($found) = grep { $_->{name} eq $site } @{$status->{sites}};

	return $found->{if_lost} // { outcome => 'unknown' };
}

# Waits for a healthy cluster with these forecasts, as in (east => 'failover').
sub settle
{
	my ($self, %outcome) = @_;

	return $self->wait_fresh_status(sub {
		my ($status) = @_;

		return !$status->{stale} && $status->{health} eq 'healthy' &&
		    !(grep { $_->{in_progress} } @{$status->{warnings}}) &&
		    !(grep { ($_->{lag_bytes} // 0) > 4096 } @{$status->{nodes}}) &&
		    !grep { forecast($status, $_)->{outcome} ne $outcome{$_} }
		    keys %outcome;
	}, 60, "a healthy cluster with @{[%outcome]}") //
	    die "the cluster does not settle\n";
}

# Waits until the primary's site has two of the three votes.
sub settle_in
{
	my ($self, $site) = @_;

	$self->wait_status(sub {
		my %votes = map { $_->{name} => $_->{votes} } @{$_[0]{sites}};

		return $_[0]{quorum}{voters} == 3 && $votes{$site} == 2;
	}, 60, "the majority in $site") or die "$site has no majority\n";
	return $self->settle($site => 'force-quorum');
}

# Returns the status of a coordinator with a primary in the site.
sub wait_primary_in
{
	my ($self, $site) = @_;
	my $node = ($self->members($site))[-1];

	return $self->wait_until(sub {
		my $status = $self->ask_agent($node, 'status', 10) // return undef;

		return !$status->{stale} && defined $status->{primary} &&
		    $self->site_of($status->{primary}) eq $site && $status;
	}, 60, "a primary in $site") // die "site $site has no primary\n";
}

# Returns a time before which no row was acknowledged that a standby still lacks.
sub replicated_until
{
	my ($self) = @_;
	my $time = FailoverdTest::now();
	my $primary = $self->primary;
	my $lsn = $self->answer($primary, 'SELECT pg_current_wal_flush_lsn()');

	for my $name (grep { $_ ne $primary } @{$self->{names}}) {
		$self->wait_until(sub { ($self->psql($name,
		    "SELECT pg_last_wal_replay_lsn() >= '$lsn'") // '') eq 't' },
		    60, "$name to catch up") or die "$name does not catch up\n";
	}
	return $time;
}

# Waits for as long as these timers take one after the other.  Only then does it
# mean something that a failover or a fallback has not happened.
sub outlast
{
	my ($self, @timers) = @_;

	sleep($self->{settings}{$_} =~ /^(\d+)s\z/ ? $1 :
	    die "$_ is not set in seconds\n") for @timers;
}

# --- The manual ---------------------------------------------------------------

# Numbers vary, and so does the choice between two equal standbys.
sub pattern_of
{
	my ($printed) = @_;
	my $pattern = quotemeta join ' ', split ' ', $printed;

	$pattern =~ s/\d+\\ (?:m?s|[kM]?B)\b/[\\d.]+ \\w+/g;
	$pattern =~ s/\d\d(?:\\:\d\d){2}/[\\d:]{8}/g;
	$pattern =~ s/n\d(?=\\ (?:takes|has))/n\\d/g;
	return qr/$pattern/;
}

# Types the commands of a section, and checks each line that the page shows.
# Questions are answered beforehand.  Returns the output of the last command.
sub type
{
	my ($self, $title) = @_;
	my @steps = Manual::steps('failover-sites.7', $title) or die "$title is empty\n";
	my $said;

	for my $step (@steps) {
		my (undef, @args) = split ' ', $step->{line};
		my @patterns = map { pattern_of($_) } split /\n/, $step->{output};
		my $looks = $args[0] =~ /^(?:status|explain)$/;

		push @args, '--yes' if !$looks;
		push @args, '--cluster', $self->status->{cluster}
		    if $args[0] eq 'force-quorum';
		$self->wait_until(sub {
			$said = $self->said($step->{on}, @args);
			return $said !~ /^5/ &&
			    (!$looks || $said =~ /^0/ && !grep { $said !~ $_ } @patterns);
		}, 30, $step->{line});
		like($said, $_, $step->{line}) for qr/^0/, @patterns;
	}
	return $said;
}

# --- Judging ------------------------------------------------------------------

# Returns the acknowledged rows that the primary lacks, except those given up.
sub newly_lost
{
	my ($self) = @_;

	return grep { !$self->{given_up}{$_->{n}} }
	    $self->{ledger}->rows_that_are($self->primary, sub { $_[0] != 1 });
}

# Accepts the loss of the rows acknowledged from that time on, and returns them.
sub give_up_since
{
	my ($self, $since) = @_;
	my @lost = grep { $_->{end} >= $since } $self->newly_lost;

	$self->{given_up}{$_->{n}} = 1 for @lost;
	note(scalar(@lost) . ' acknowledged rows were given up');
	return @lost;
}

# The same where the manual says that there can be a second primary.
sub give_up_second_primary
{
	my ($self, $since) = @_;
	my @lost = $self->give_up_since($since);

	$self->{of_second}{$_->{n}} = 1 for @lost;
	return @lost;
}

# row(WHAT, sub { fault; ... }) runs one case, and then counts every commit.  To
# run only some cases, set FAULT to a part of their names.
sub row
{
	my ($self, $what, $fault) = @_;

	return if index($what, $ENV{FAULT} // '') < 0;
	subtest $what => sub {
		$fault->();
		$self->settle;
		ok($self->{ledger}->wait_more(3, 60), 'every client writes again');
		is_deeply([ map { $_->{n} } $self->newly_lost ], [],
		    'every acknowledged row is there once');
		is_deeply([ $self->{ledger}->of_two_primaries($self->{of_second}) ], [],
		    'no two primaries acknowledged');
	} or die "stopped after: $what\n";
}

1;
