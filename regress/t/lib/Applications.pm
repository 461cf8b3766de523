# Applications.pm - real drivers that write concurrently through a crash, a
# switchover and a power cut.  t/490 and bench/clients use this module.
#
#	my $apps = Applications->new($lan, 0.2);	# seconds between writes
#	$apps->add('haproxy', 'node-pg', 'jdbc'); # way to connect, drivers
#	$apps->round(sub { my ($event) = @_; ... });
#	my @rows = $apps->lost;
#	$apps->stop;
#
# The network must have the tutorial's cluster n1 to n3 with the role and
# database "shop", and a host "app" with the options drivers and apt.  A way to
# connect is set up by running the commands in its section of
# failover-clients(7), and a driver gets only what `failoverctl uri` prints.
# The client programs are in t/drivers.  A method dies if a wait times out.

package Applications;

use strict;
use warnings;

use List::Util qw(all);
use Time::HiRes qw(time);

use Host;
use Manual;
use Package;

# A long query must run for this many seconds without an error.  That is longer
# than tcp_user_timeout and than all keepalive probes of a connection string,
# with the product's timers and with the long ones.
use constant LONG_QUERY_S => 7;

my $programs = "$ENV{FAILOVERD_SRC}/regress/t/drivers";
my %section = (nodes => 'A list of nodes', 'virtual-ip' => 'A virtual IP',
    haproxy => 'HAProxy');

sub new
{
	my ($class, $lan, $pause) = @_;
	my $self = bless { lan => $lan, pause => $pause, writers => [] }, $class;

	$self->sql(<<'END');
SET ROLE shop;
CREATE TABLE visits (id uuid DEFAULT gen_random_uuid());
CREATE FUNCTION timeline() RETURNS text LANGUAGE sql
    AS 'SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)';
CREATE FUNCTION visit() RETURNS text LANGUAGE sql AS $$INSERT INTO visits
    DEFAULT VALUES RETURNING concat_ws(' ', 'committed', timeline(), id)$$;
END
	return $self;
}

sub host { return $_[0]{lan}{hosts}{$_[1]} }
sub writers { return @{$_[0]{writers}} }

sub await
{
	my ($self, $what, $ask) = @_;

	return $self->{lan}->wait_until($ask, 30, $what) ||
	    die "waited in vain for $what\n";
}

# Waits until the cluster is healthy and returns the primary's name.  The
# status comes from n2, because n2 is never powered off.
sub healthy { return $_[0]{lan}->healthy($_[0]->host('n2'))->{primary} }

sub primary
{
	my ($self) = @_;

	return $self->await('a primary',
	    sub { ($self->host('n2')->status // {})->{primary} });
}

sub sql
{
	my ($self, $sql) = @_;
	my $answer;

	$self->await($sql, sub { defined($answer =
	    $self->host($self->primary)->sql("\\c shop\n$sql")) });
	return $answer;
}

# --- Setting up ---------------------------------------------------------------

sub type_step
{
	my ($self, $step) = @_;
	my ($host, $line) = ($self->host($step->{on}), $step->{line});

	if (my ($file, $from, $to) = $line =~ /^\(copy (\S+) from (\w+)(?: to (\S+))?\)/) {
		return $host->write($to // $file, $self->host($from)->postgres_ok("cat $file"));
	}
	Package::bring($host, Package::current()) if $line =~ /\.deb\b/;
	$line .= ' --yes' if $line =~ /^apt /;
	$self->healthy if $line =~ /^failoverctl/;
	$host->typed_ok($step->{root} ? 'root' : 'postgres', $line, timeout => 600);
}

# Returns a new host with the given kernel settings.  A driver that needs such
# settings gets its own host, so that they do not help any other driver.
sub host_with_settings
{
	my ($self, $way, $settings) = @_;
	my $host = $self->{lan}->host($way eq 'nodes' ? 'n8' : 'n9', drivers => 1);

	$host->write('/etc/sysctl.d/60-postgresql.conf', $settings);
	# Load only this file, because the other sysctl files contain settings
	# that would affect the real machine.
	$host->root_ok('sysctl -p /etc/sysctl.d/60-postgresql.conf');
	return $host;
}

sub add
{
	my ($self, $way, @drivers) = @_;
	my @steps = Manual::steps('failover-clients.7', $section{$way});
	my $uri = pop(@steps)->{line};

	$self->type_step($_) for @steps;
	$self->await('the virtual IP', sub {
		return ($self->host('n1')->status // {})->{virtual_ip}{holder};
	}) if $way eq 'virtual-ip';
	for my $driver (@drivers) {
		my ($exit, $url, $advice) = $self->host('n1')->postgres(
		    "$uri --for $driver");
		my $code = join '', $advice =~ /^ {4}(.*\n)/mg;

		die "$uri --for $driver: $advice" if $exit != 0;
		chomp $url;
		push @{$self->{writers}}, { name => "$way.$driver", way => $way,
		    driver => $driver, url => $url, code => $code,
		    sql => 'SELECT visit()',
		    on => $code =~ /^net\./ && $uri !~ /--host/ ?
		    $self->host_with_settings($way, $code) : $self->host('app') };
	}
}

# Adds clients that have nothing but the plain address of a gateway.
sub add_plain
{
	my ($self, $way, $port, @drivers) = @_;

	push @{$self->{writers}}, map { +{ name => "$way.$_", way => $way, driver => $_,
	    url => /^jdbc/ ? "jdbc:postgresql://127.0.0.1:$port/shop?user=shop" :
	    "postgresql://shop\@127.0.0.1:$port/shop",
	    sql => 'SELECT visit()', on => $self->host('app') } } @drivers;
}

# --- One client: { name, on, driver, url, code, sql, [pause] } --------------

sub start
{
	my ($self, $client) = @_;
	my $on = $client->{on};

	$on->root_ok('test -e /tmp/Client.class || java -XX:TieredStopAtLevel=1 '
	    . "com.sun.tools.javac.Main -d /tmp $programs/Client.java")
	    if $client->{driver} eq 'jdbc';
	$client->{log} = "/root/client-" . ++$self->{started} . "-$client->{name}";
	$client->{pid} = $on->root_ok('PGPASSWORD=secret setsid '
	    . join(' ', map { Host::quoted($_ // '') } "$programs/run",
	    @$client{qw(driver url code sql)}, $client->{pause} // $self->{pause})
	    . " >$client->{log} 2>&1 & echo \$!");
	return $client;
}

sub stop
{
	my ($self, @clients) = @_;

	$_->{on}->root_ok("kill -KILL -$_->{pid}")
	    for @clients ? @clients : $self->writers;
}

# Returns { time, text } for each answer or error that the client has logged.
# The entry for a commit also has the timeline and the row's id.
sub answers
{
	my ($client) = @_;

	return map {
		my ($time, $text) = split ' ', $_, 2;
		my ($timeline, $id) = $text =~ /^committed (\S+) (\S+)$/;

		+{ time => $time, text => $text, id => $id,
		    timeline => hex($timeline // 0) };
	} Host::slurp("$client->{on}{dir}/up$client->{log}") =~ /^(\d.*)\n/mg;
}

# Returns the time of the client's first commit on a timeline later than the
# given timeline, or undef if there is no such commit.
sub resumed
{
	my ($client, $timeline) = @_;

	return (map { $_->{time} } grep { $_->{timeline} > $timeline }
	    answers($client))[0] // undef;
}

# Returns the ids of the acknowledged rows that are missing on the primary.
sub lost
{
	my ($self) = @_;
	my @ids = map { $_->{id} // () } map { answers($_) } $self->writers;
	my %there = map { $_ => 1 } split /\n/, $self->sql('TABLE visits');

	return grep { !$there{$_} } @ids;
}

# --- Events -------------------------------------------------------------------

sub await_commits
{
	my ($self) = @_;
	my $since = time;

	for my $client ($self->writers) {
		$self->await("commits in $client->{log}", sub {
			return 3 <= grep { $_->{id} && $_->{time} > $since }
			    answers($client);
		});
	}
}

# Starts, for each writer, a second client with the same driver that runs a
# long query.  Returns these clients once every query has run for LONG_QUERY_S
# seconds without an error.
sub start_waiters
{
	my ($self) = @_;
	my @waiters = map { $self->start({ %$_,
	    sql => "SELECT pg_sleep(3600), '$_->{name}'" }) } $self->writers;

	$self->await('long queries that are left to run', sub {
		my %began = $self->sql(q{SELECT query, extract(epoch FROM
		    query_start) FROM pg_stat_activity WHERE wait_event =
		    'PgSleep' ORDER BY 2}) =~ /'(\S+)'\s*\|(\S+)/g;

		return all {
			my $began = $began{$_->{name}} // time;

			time - $began > LONG_QUERY_S &&
			    !grep { $_->{time} > $began } answers($_);
		} @waiters;
	});
	return @waiters;
}

# Runs ACT on the primary's host and waits until all clients have recovered.
# Returns the time of the event, the timeline before the event, and the time at
# which each long query ended.
sub event
{
	my ($self, $name, $act, @waiters) = @_;

	$self->await_commits;
	my $primary = $self->host($self->healthy);
	my %event = (name => $name, timeline => hex $self->sql('SELECT timeline()'));

	$event{time} = time;
	$act->($primary);
	$self->{lan}->wait_until(sub {
		for my $waiter (@waiters) {
			($event{woken}{$waiter->{name}}) = grep { $_ > $event{time} }
			    map { $_->{time} } answers($waiter);
		}
		return all { defined } values %{$event{woken} // {}},
		    map { resumed($_, $event{timeline}) } $self->writers;
	}, 30, "all clients after the $name");
	return \%event;
}

sub crash
{
	$_[0]->root_ok('kill -KILL $(head -n 1 /var/lib/postgresql/*/main/postmaster.pid)');
}

sub switch_to
{
	my ($self, $node) = @_;

	$self->host($node)->postgres_ok("failoverctl switchover $node --yes")
	    if $self->healthy ne $node;
}

# Causes a crash, a switchover and a power cut, and calls REPORT after each.
# The power cut hits n1, which is the worst case because n1 comes first in a
# list of nodes.
sub round
{
	my ($self, $report) = @_;
	my $n1 = $self->host('n1');

	$self->start($_) for grep { !$_->{pid} } $self->writers;
	$report->($self->event('crash', \&crash));
	$report->($self->event('switchover',
	    sub { $self->switch_to($_[0] == $n1 ? 'n2' : 'n1') }));
	$self->switch_to('n1');
	my @waiters = $self->start_waiters;

	$report->($self->event('power cut', sub { $n1->power_cut }, @waiters));
	$self->stop(@waiters);
	$self->sql(q{SELECT pg_terminate_backend(pid) FROM pg_stat_activity
	    WHERE wait_event = 'PgSleep'});
	$n1->power_on;
	$self->healthy;
	$self->await_commits;
}

1;
