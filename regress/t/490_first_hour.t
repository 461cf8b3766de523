# 490: the manual is typed in.  Every command of the first hour in
# failover-tutorial(7) is typed as it stands there, by the users that it names, at a
# terminal of three fresh Debian hosts, and prints what stands there; then every
# row of "At 3 a.m." in failover(7) is brought about and its command shows what the
# row says.  Before the rows that break the cluster, real drivers take the other ways of
# failover-clients(7) through three failures, and the tutorial sets up backups.
#
# The hosts are as Debian and most clouds make them: a host's name leads to
# 127.0.1.1 on itself, and an address back to another name.  n2 gets PostgreSQL
# with the package; on the others it is there, and its own cluster runs.
# Dates, durations, positions and keys are compared as such, not by
# value.  FIRST_HOUR=print in the environment prints the transcript as it is now.
#
# Group: packages
# Needs: root hosts build-essential debhelper

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Applications;
use Host;
use Manual;
use Package;

my $deb = Package::current();
my $lan = Host::lan(apt => 1, reverse => 0, own => '127.0.1.1');
my %host = (n2 => $lan->host('n2', postgresql => 0));
@host{qw(n1 n3)} = $lan->hosts(qw(n1 n3), { Package::has_postgresql() });
my $app = $lan->host('app', drivers => 1);
my $tutorial = 'failover-tutorial.7';
my $key;		# the line for the new hosts, as it was printed
my $failed_over = 0;	# from then on it is n1 or n3, whichever was better

# --- What is not compared by value --------------------------------------------

sub
mask
{
	my ($text) = @_;
	my @rows;

	for ($text) {
		s/\n +(?=\S)/ /g;	# terminals are of any width
		s/echo '[^']*'/echo KEY/g;
		s/SHA256:\S+/FINGERPRINT/g;
		s/\d{4}-\d\d-\d\d(?: \d\d:\d\d(?::\d\d)?)?/DATE/g;
		# On a busy machine, commits also wait at other times.
		s/(?:^DATE .* n\d: .*\n)+/OUTAGES\n/mg;
		s/ [\d.]+%, with \d+ outages .*/ AVAILABILITY/;
		s/ and lasted .*/ and lasted LENGTH/;
		s{\b[0-9A-F]+/[0-9A-F]+\b}{LSN}g;
		s/\b\d+(?:\.\d+)? (?:ms|s|[kMGT]?B)\b/AMOUNT/g;
		s/coordinator n\d/coordinator NODE/g;
		s/has not reported [^;]*/has not reported/g;
		s/^(n\d .* unknown ).*$/$1/mg;
		s/\bn[13]\b(\.example\.org)?/n1 or n3/g if $failed_over;
		s/^10\.77\.0\.1[13]$/n1 or n3/mg if $failed_over;
		s/[ \t]+/ /g;
		s/ LSN .* sync / LSN LAG sync /g;	# the application is writing
		s/(?<=[a-z] )[\d?]+(?: [\d?]+)+$/NUMBERS/mg;
		s/^ | $//mg;
		s/\n+/\n/g;
	}
	@rows = sort grep { /^n\d? .*LSN/ } split /\n/, $text;
	return join "\n", (grep { !/^n\d? .*LSN/ } split /\n/, $text), @rows;
}

# A line "..." stands for any lines.
sub
prints
{
	my ($got, $wanted, $what) = @_;
	my $pattern = join '', map { $_ eq '...' ? '(?:.*\n)*?' :
	    quotemeta("$_\n") } split /\n/, mask($wanted);

	like(mask($got) . "\n", qr/\A$pattern\z/, $what);
}

# --- Typing ---------------------------------------------------------------------

# What the reader does to the hosts.
my %by_hand = (
	'(its power fails)' => sub {
		my ($on) = @_;

		$lan->healthy($host{n1});
		$host{$on}->power_cut;
		$failed_over = 1;
		$lan->wait_until(sub {
			my $s = $host{n1}->status or return 0;

			return ($s->{primary} // $on) ne $on &&
			    $s->{health} ne 'no-primary' &&
			    @{$s->{warnings}} == 2 &&
			    $s->{warnings}[1]{text} =~ /no automatic failover/ &&
			    $s->{warnings}[0]{text} =~ /has not reported/ &&
			    $s->{quorum}{reachable} == 2 && @{$s->{gateways} // []} &&
			    (grep { $_->{state} eq 'streaming' &&
			    ($_->{lag_bytes} // 1) == 0 } @{$s->{nodes}}) == 1;
		}, 60, 'another primary') or die "no failover\n";
	},
	'(it is back)' => sub {
		my ($on) = @_;

		$host{$on}->power_on;
		$lan->healthy($host{n1});
	},
);

# What is typed at the questions of a command stands in the page behind them.
sub
type_in
{
	my ($on, $line, $wanted) = @_;
	my $answers = join '', map { "$_\n" } $wanted =~ /\[y\/N\] (\w+)$/mg;

	if (my $act = $by_hand{$line}) {
		$act->($on);
		return '';
	}
	$line = $key if $line =~ /^echo 'restrict,...'/;
	$lan->healthy($host{$on}) if !$failed_over &&
	    $line =~ /^failoverctl (?:status|switchover)/;
	my ($exit, $out) = $host{$on}->postgres($line, terminal => 1,
	    stdin => $answers, timeout => 600);
	ok($exit <= 1, "$on: $line") or diag("exit $exit\n$out");
	$lan->set_timers($host{$on}) if $line =~ /^failoverctl init/;
	$key = $1 if $out =~ /^ +(echo 'restrict,.*)$/m;
	# It was typed before it was asked for, and seen then.
	if ($answers ne '') {
		$out =~ s/\A\Q$answers\E//;
		$out =~ s/(\[y\/N\]) /$1 y\n/g;
	}
	return $out;
}

# Each line has a login shell of its own, so variables go into the profile.
sub
type_on_app
{
	my ($line, $wanted) = @_;

	if (my ($file, $from) = $line =~ /^\(copy (\S+) from (\w+)\)/) {
		return $app->write($file, $host{$from}->postgres_ok("cat $file"));
	}
	if ($line =~ /^export /) {
		$app->write('/root/.profile', "$line\n");
		return '';
	}
	return $app->root_ok($line =~ s/^apt .*\K/ --yes/r, timeout => 600)
	    if $wanted eq '';
	# Like the reader, look again until the application has got there.
	my $out;
	$lan->wait_until(sub {
		(undef, $out) = $app->root("$line 2>&1");
		return mask($out) eq mask($wanted);
	}, 30, $line);
	return $out;
}

sub
follow
{
	for my $step (@_) {
		my ($on, $line, $wanted) = @$step{qw(on line output)};
		my $got = $on eq 'app' ? type_on_app($line, $wanted) :
		    !$step->{root} ? type_in($on, $line, $wanted) :
		    $host{$on}->root_ok($line =~ s/^apt .*\K/ --yes/r,
		    timeout => 600);

		print "$on\$ $line\n", $got
		    if ($ENV{FIRST_HOUR} // '') eq 'print';
		prints($got, $wanted, '... prints what the tutorial says')
		    if $wanted ne '';
	}
}

# --- The first hour ---------------------------------------------------------------

my @as_root = map { /^# (.*)$/mg } Manual::displays($tutorial, 'Install');
is(scalar @as_root, 1, 'the tutorial installs with one command');
for my $host (map { $host{$_} } sort keys %host) {
	Package::bring($host, $deb);
	my ($exit, $seen) = Package::apt($host, $as_root[0]);

	is($exit, 0, $host->name . "# $as_root[0]") or diag($seen);
}

my @steps = Manual::steps($tutorial, 'The first hour');
cmp_ok(scalar @steps, '>=', 8, 'the tutorial has a first hour');
Package::bring($app, Package::gateway($deb));
follow(@steps);

# --- The web UI, opened as the manual says ----------------------------------------

# What a browser on n1 is answered there; it sends the name that was typed.
sub
page_of
{
	my ($name) = @_;

	return ($host{n1}->root(qq{bash -c 'exec 3<>/dev/tcp/$name/8008 && printf }
	    . qq{"GET /ui/data HTTP/1.0\\r\\nHost: $name:8008\\r\\n\\r\\n" >&3 && }
	    . q{cat <&3' 2>&1}))[1];
}

my ($opening) = grep { /agent-restart/ } Manual::displays('failover-page.7', 'Access');
like(page_of('127.0.0.1'), qr/"cluster":"sales"/, 'the page, on the host itself');
like(page_of('n2.example.org'), qr/refused/, '... and for no other');
$host{n2}->postgres_ok($opening);
ok($lan->wait_until(sub { page_of('n2.example.org') =~ /"health":"healthy"/ }, 60,
    'the page'), '... until the port is opened');

# --- Real drivers, and backups ----------------------------------------------------

sub
test_drivers
{
	my $apps = Applications->new($lan, 0.2);

	# The manual's HAProxy needs the gateway's ports.
	$app->root_ok('systemctl disable --now failover-gateway@sales');
	$apps->add('nodes', qw(psql psycopg2 sqlalchemy jdbc));
	$apps->add('virtual-ip', qw(node-pg asyncpg));
	$apps->add('haproxy', 'node-pg');
	$apps->round(sub {
		my ($event) = @_;

		ok(Applications::resumed($_, $event->{timeline}),
		    "$_->{name} writes again after a $event->{name}")
		    for $apps->writers;
		ok($event->{woken}{$_}, "$_: the long query ends with its host")
		    for sort keys %{$event->{woken} // {}};
	});
	$apps->stop;
	is_deeply([ $apps->lost ], [], 'no acknowledged row is lost');
}

sub
test_backups
{
	$lan->healthy($host{n1});
	follow(Manual::steps($tutorial, 'Backups'));
	is(($host{n1}->postgres('failoverctl backup list'))[0], 0,
	    'the tutorial ends with a backup that can be restored');
}

# --- At 3 a.m. ------------------------------------------------------------------

my ($primary, @others);

sub
find_roles
{
	$primary = $lan->healthy($host{n1})->{primary};
	@others = grep { $_ ne $primary } sort keys %host;
}

# What must be done to get there, exit status, what it shows, where it is typed.
my %night = (
	'Is all well, and who is the primary?' =>
	    [ sub { }, 0, qr/: healthy\. Primary n\d/ ],
	'What happened?' =>
	    [ sub { }, 0, qr/n\d is primary of epoch 3/ ],
	'Why was there a failover, and how long did it take?' =>
	    [ sub { }, 0, qr{Cause: its agent, host or network did not respond} ],
	'When could the application not commit, and for how long?' =>
	    [ sub { }, 0, qr/n2: .*failover\s+to\s+n\d.*^Availability since /ms ],
	'Who would be next, how soon, and would anything be lost?' =>
	    [ sub { $lan->wait_until(sub { ($host{$primary}->postgres(
	    'failoverctl explain'))[1] =~ /\AIf n\d died now: n\d in/ }, 30,
	    'the same forecast for both faults') }, 0,
	    qr/\AIf n\d died now: n\d in about .*, 0 bytes at\s+risk\./ ],
	'Why is it not n3?' =>
	    [ sub { }, 0, qr/n3: member \d.*its agent reported/s ],
	# t/507 has a repository.
	'Somebody has dropped a table' =>
	    [ sub { }, 3, qr/no backup repository.*backup setup/s ],
	'The host of the primary has to be rebooted' =>
	    [ sub { }, 0, qr/would perform a switchover from n\d to n\d/ ],
	'Network maintenance is planned: no failover now' =>
	    [ sub { }, 0, qr/automatic failover is paused until \d/ ],
	'status says: automatic failover is paused' =>
	    [ sub { $lan->await(sub { $host{$primary}->status->{paused} },
	    20, 'a pause') }, 0, qr/automatic failover is enabled again/ ],
	'Is anything misconfigured?' =>
	    [ sub { }, undef, qr/\d+ failed, \d+ with a warning/ ],
	'The application cannot connect after a failover' =>
	    [ sub { }, 0, qr/^ +\d+  host +shop +shop .* scram-sha-256$/m ],
	'A new node does not come up' =>
	    [ sub { }, 0, qr/clone.*n3.*done/ ],
	'Somebody else needs the logs' =>
	    [ sub { }, 0, qr/secrets were removed/ ],
	'failoverctl says: no agent is listening' =>
	    [ sub { $host{$others[0]}->root_ok('systemctl stop failoverd') }, 5,
	    qr/no agent is listening/, sub { $others[0] } ],
	'status says: STALE, no majority' =>
	    [ sub {
		$host{$others[1]}->power_off;
		$lan->wait_until(sub { ($host{$primary}->postgres(
		    'failoverctl status'))[1] =~ /no majority/ }, 60,
		    'no majority');
	    }, 5, qr/no majority: n\d reaches 1 of 3 voters.*n\d, n\d/s ],
	'The majority of the hosts is lost for good' =>
	    [ sub { }, undef, qr/commits|generation|only voter/ ],
);

my @rows = Manual::section('failover.7', 'At 3 a.m.') =~
    /^#+ (.*)\n\n```console\n\$ (.*)\n/mg;
my @symptoms;

sub
try_next_row
{
	my ($symptom, $line) = splice @rows, 0, 2;

	push @symptoms, $symptom;
	my ($act, $want, $pattern, $where) = @{$night{$symptom} // return};

	$act->();
	my ($exit, $out, $err) =
	    $host{$where ? $where->() : $primary}->postgres($line);
	is($exit, $want, "$symptom $line") if defined $want;
	like($out . $err, $pattern, "$symptom ... it shows");
}

find_roles();
try_next_row() while @rows && $rows[0] !~ /no agent is listening/;
test_drivers();
test_backups();
find_roles();
try_next_row() while @rows;
is_deeply([ sort @symptoms ], [ sort keys %night ],
    'every row of "At 3 a.m." is tried, and no other');

done_testing;
