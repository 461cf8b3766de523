# Adoption.pm - tests the adoption of an existing database on booted hosts,
# from its original setup until it is detached again.
#
#	use Adoption;
#	my $life = Adoption->new;		# two hosts, reused by all cases
#	$life->whole('its superuser is called admin',
#	    setup => 'initdb ...',		run as postgres on n1, fills DIR
#	    both => 'echo ... >~/.pgpass',	run as postgres on both hosts
#	    root => 'install -d ...',		run as root on both hosts
#	    apart => 'pg_createcluster ...',	run as root on n1 only
#	    start => 'pg_ctl ...',		a non-default start command
#	    port => 5433, user => 'admin',	how clients connect
#	    init => '--set ...',		options of init
#	    again => 1,				adopt a second time after detach
#	    hostssl => 1,			a rule keeps TLS on after detach
#	    says => qr/.../);			expected output of the dry run
#
# whole() runs a subtest.  It checks that the dry run changes nothing, adopts
# the database, adds a standby, and switches over and back.  After detach, the
# files and settings must be the same as before.

package Adoption;

use strict;
use warnings;

use Host;
use Test::More ();

use constant DIR => '/srv/pg/data';
use constant START => 'pg_ctl -s -w -D ' . DIR . ' -l /srv/pg/log start';

sub new
{
	my ($class) = @_;
	my $lan = Host::lan(main => 0);
	my ($n1, $n2) = $lan->hosts('n1', 'n2');
	my $self = bless { lan => $lan, n1 => $n1, n2 => $n2 }, $class;

	for my $host ($n1, $n2) {
		$host->root_ok('install -d -o postgres -g postgres /srv/pg
		    d=$(ls -d /usr/lib/postgresql/*/bin | tail -1)
		    for p in initdb pg_ctl; do ln -sf $d/$p /usr/local/bin/; done');
	}
	($self->{fingerprint}) = $n2->root_ok('ssh-keygen -lf '
	    . '/etc/ssh/ssh_host_ed25519_key.pub') =~ /(SHA256:\S+)/;
	return $self;
}

sub n1 { return $_[0]{n1} }
sub n2 { return $_[0]{n2} }

# Returns the shell command with the test case's PGPORT, PGUSER and PGHOST set.
sub as_client
{
	my ($case, $line) = @_;

	return sprintf 'export PGPORT=%s PGUSER=%s PGHOST=%s; %s',
	    $case->{port} // 5432, $case->{user} // 'postgres',
	    $case->{socket} // '/var/run/postgresql', $line;
}

sub sql
{
	my ($case, $host, $sql) = @_;
	my ($exit, $out, $err) = $host->postgres(as_client($case,
	    'psql -XAtq -v ON_ERROR_STOP=1 -d postgres'), stdin => $sql);

	chomp $out;
	return $exit == 0 ? $out : "no answer: $err";
}

# Returns, as one text, the configuration files, the settings in effect and the
# roles, which is everything of the user's that an adoption may change.
sub snapshot
{
	my ($case, $host) = @_;
	my $dir = $case->{dir} // DIR;

	return $host->postgres_ok("for f in $dir/*.conf* $dir/conf.d/* "
	    . '/etc/postgresql/*/*/*; do [ ! -f "$f" ] || { echo "== $f"; '
	    . 'cat "$f"; }; done') . sql($case, $host,
	    "SELECT name, setting FROM pg_settings WHERE source NOT IN
	    ('default', 'override', 'client', 'session') ORDER BY 1;
	    SELECT rolname FROM pg_roles WHERE oid >= 16384 ORDER BY 1");
}

# Returns the lines that differ between two texts, marked with "-" or "+".
sub differences
{
	my ($before, $after) = @_;
	my %count;

	$count{$_}-- for split /\n/, $before;
	$count{$_}++ for split /\n/, $after;
	return join '', map { ($count{$_} < 0 ? '-' : '+') . "$_\n" }
	    grep { $count{$_} != 0 } sort keys %count;
}

sub init
{
	my ($self, $case, @more) = @_;
	my $n1 = $self->{n1};

	return $n1->postgres(join ' ', 'failoverctl --yes init --adopt',
	    $case->{dir} // DIR, '--cluster sales --node n1 --advertise',
	    $n1->address, $self->{lan}->timer_options, $case->{init} // '', @more);
}

sub follows
{
	my ($self, $case, $host, $what) = @_;

	# The query sets its isolation level, because the default may be
	# serializable, which a standby does not support.
	return Test::More::ok($self->{lan}->wait_until(sub {
		sql($case, $host, 'BEGIN ISOLATION LEVEL REPEATABLE READ; '
		    . 'SELECT count(*) FROM public.mine; COMMIT') eq '3'
	}, 60, $what), $what);
}

# Adds n2 as a standby, switches over to n2 and back, and removes n2 again.
sub cluster
{
	my ($self, $case, $said) = @_;
	my ($n1, $n2) = @$self{qw(n1 n2)};
	my ($key) = $said =~ /^ +(echo 'restrict.*)$/m;

	$n2->postgres_ok("install -d -m 700 ~/.ssh; rm -f "
	    . "~/.ssh/authorized_keys; $key");
	my ($exit, $out, $err) = $n1->postgres('failoverctl clone-standby '
	    . $n2->address . ' --name n2 --data-dir ' . DIR
	    . " --accept-host-key $self->{fingerprint} --pg-advertise "
	    . $n2->address . ':' . ($case->{port} // 5432));
	Test::More::is($exit, 0, 'a standby') or
	    Test::More::diag($out, $err);
	$self->follows($case, $n2, 'it has the data');
	for my $to ('n2', 'n1') {
		($exit, $out, $err) = $n1->postgres("failoverctl --yes "
		    . "switchover $to");
		Test::More::is($exit, 0, "$to becomes the primary") or
		    Test::More::diag($out, $err);
		Test::More::is(sql($case, $self->{$to}, "SET "
		    . "default_transaction_read_only = off; "
		    . "CREATE TABLE public.by_$to AS SELECT 1 AS a; "
		    . "SELECT count(*) FROM public.by_$to"), '1',
		    '... and takes writes where its clients are');
		$self->{lan}->await(sub {
			grep { $_->{name} ne $to && $_->{state} eq 'streaming' }
			    @{$self->{lan}->barrier($n1)->{nodes}};
		}, 60, 'the other one to follow');
	}
	($exit, $out, $err) = $n1->postgres('failoverctl --yes remove n2');
	Test::More::is($exit, 0, 'n2 leaves') or Test::More::diag($out, $err);
	$self->clear($n2);
}

# Removes the database and failoverd's state from a host, for the next test.
sub clear
{
	my ($self, $host) = @_;

	$host->postgres('failoverctl --yes detach');
	$host->root_ok('systemctl stop failoverd; rm -rf /srv/pg/* '
	    . '/etc/failoverd/*.detached /var/lib/failoverd/*');
}

# Detaches n1, starts PostgreSQL with the command that detach prints, and
# checks that everything is as it was before the adoption.
sub detach
{
	my ($self, $case, $before) = @_;
	my $n1 = $self->{n1};
	my ($exit, $out, $err) = $n1->postgres('failoverctl --yes detach');
	my ($start) = "$out$err" =~ /^HINT: To start PostgreSQL, run: (.*)$/m;
	my ($unit) = "$out$err" =~ /^HINT: To start PostgreSQL, run as root: (.*)$/m;

	Test::More::is($exit, 0, 'detached') or Test::More::diag($out, $err);
	($exit, $out, $err) = defined $unit ? $n1->root($unit) :
	    $n1->postgres($start // 'false');
	Test::More::is($exit, 0, 'the command that it prints starts it') or
	    Test::More::diag($start // 'none', $out, $err);
	my $changed = differences($before, snapshot($case, $n1));
	Test::More::is(scalar($changed =~ s/^\+ssl(?:_cert_file|_key_file)?\b.*\n//mg),
	    6, 'TLS stays on for the hostssl rule') if $case->{hostssl};
	Test::More::is($changed, '', 'files, settings and roles are as they were');
	Test::More::is($n1->root_ok("find /etc/postgresql /srv/pg -name "
	    . "'*before-failoverd*' -o -name 'failoverd_*' -o -name "
	    . "'*.conf.tmp'"), '', 'nothing of ours is left');
	Test::More::is(sql($case, $n1, 'SELECT count(*) FROM public.mine'), '3',
	    'the data are there');
}

sub whole
{
	my ($self, $name, %case) = @_;
	my $n1 = $self->{n1};

	return Test::More::subtest($name => sub {
		for my $host ($n1, $self->{n2}) {
			$host->root_ok($case{root} // 'true');
			$host->postgres_ok($case{both} // 'true');
		}
		$n1->root_ok($case{apart}) if $case{apart};
		$n1->postgres_ok($case{setup});
		$n1->postgres_ok($case{start} // START);
		$n1->root_ok($case{late}) if $case{late};
		sql(\%case, $n1, 'SET default_transaction_read_only = off; '
		    . 'CREATE TABLE public.mine AS SELECT generate_series(1, 3) a');
		my $before = snapshot(\%case, $n1);
		die $1 if $before =~ /(no answer: .*)/s;
		my ($exit, $out, $err) = $self->init(\%case, '--dry-run');
		Test::More::is($exit, 0, 'a dry run') or
		    Test::More::diag($out, $err);
		Test::More::like($out, $case{says}, '... says it')
		    if $case{says};
		Test::More::is(differences($before, snapshot(\%case, $n1)),
		    '', '... and changes nothing');
		for my $time (1 .. ($case{again} ? 2 : 1)) {
			# The second adoption is piped into "head -n 1": it
			# must complete even though its output is closed.
			($exit, $out, $err) = $self->init(\%case,
			    $time == 2 ? '2>&1 | head -n 1' : ());
			Test::More::is($exit, 0, "adopted, time $time") or
			    Test::More::diag($out, $err);
			Test::More::is(($n1->status // {})->{primary}, 'n1',
			    '... as the primary of a cluster');
			Test::More::is(sql(\%case, $n1, 'SELECT count(*) '
			    . 'FROM public.mine'), '3', 'its clients find it');
			$case{adopted}->($n1) if $case{adopted};
			$self->cluster(\%case, $out) if $time == 1 &&
			    !$case{alone};
			$self->detach(\%case, $before);
		}
		$n1->postgres($case{stop} // 'pg_ctl -s -w -m fast -D '
		    . ($case{dir} // DIR) . ' stop');
		$n1->root_ok($case{clean}) if $case{clean};
		$self->clear($n1);
	});
}

1;
