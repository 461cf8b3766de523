# Host.pm - complete Debian hosts with a real systemd, which boot in seconds.
#
#	use Host;
#	my $lan = Host::lan();
#	my ($n1, $n2) = $lan->hosts('n1', 'n2');
#
#	my ($exit, $out, $err) = $n1->postgres('failoverctl status');
#	my $text = $n1->root_ok('journalctl -u failoverd'); # dies on failure
#	$n1->postgres('failoverctl switchover n2', terminal => 1,
#	    stdin => "y\n", timeout => 60);
#	$n1->sql('SELECT 1');			# undef if there is no answer
#	$lan->cluster($n1, $n2);		# as in the tutorial
#	$n1->status->{primary};			$lan->healthy($n1);
#	$n1->write('/etc/motd', "text\n");	$n1->read('/etc/motd');
#	$lan->wait_until(sub { ... }, 30, 'what is waited for') or ...;
#	$lan->await(sub { ... }, 30, 'what is waited for');	# or dies
#
# Commands run in a login shell of the named user.  A host is in the state of a
# fresh installation: it has PostgreSQL as Debian's package leaves it (a
# running cluster 15/main), sshd, and failoverd from `make install` with its
# units enabled.  Nothing else is configured.  The hosts know each other by the
# names n1 to n9, w1, w2 and app, each also with .example.org; see also
# ->address.  They can reach each other and nothing else.
#
#	$n1->power_off;		kills all processes at once
#	$n1->power_cut;		like power_off, but no peer sees a socket close
#	$n1->power_on;
#	$n1->reboot;		reboots cleanly, with "systemctl reboot"
#	$n1->shutdown;		shuts down cleanly; stays off until power_on
#	$n1->cut; $n1->heal;	silently drops all traffic; restores it
#	$n1->remove;		deletes the host and its disk
#
# Options, of Host::lan() for all hosts or of $lan->host(NAME, OPTION...):
#
#	main => 0		without the cluster 15/main
#	postgresql => 0		without PostgreSQL and its user (for a witness)
#	installed => 0		failoverd is built, but the test must install it
#	apt => 1		failoverd is not installed, but apt has cached
#				its dependencies; with postgresql => 0, not even
#				the libraries are installed
#	trixie => 1		with apt: it has also cached the upgrade to Debian 13
#	managers => 1		with Patroni, etcd, pg_auto_failover and repmgr
#				installed but not configured
#	unattended => 1		with unattended-upgrades, PgBouncer and HAProxy
#	python => 1		with what Ansible needs on a host
#	user_data => TEXT	cloud-init runs bootcmd, write_files and runcmd
#	builder => 1		a host that builds packages, and nothing else
#	drivers => 1		an application's host: psql, drivers and HAProxy
#	frameworks => 1		with drivers: also Psycopg 3, Django, Rails and pgx
#	reverse => 0		reverse lookups give another name, as in clouds
#	own => '127.0.1.1'	the address that the host's own name resolves
#				to, as Debian's installer sets it up
#	addresses => ['10.77.0.50']	additional IP addresses
#	sees => [DIR]		more directories of this machine that the host
#				can read; the sources and the build are always
#				mounted at their usual paths
#
# In a test, $lan->cluster sets the long timers of FailoverdTest.pm.  Other
# programs, such as benchmarks, get the product's.  The option "timers" of
# Host::lan() overrides that.  A test that runs "failoverctl init" itself adds
# $lan->timer_options to the command, or calls $lan->set_timers($n1) afterwards.
#
# Every host has its own keys, machine-id and system identifier.  The root file
# systems are created once, from this machine's package mirror, and kept in
# CACHE.  They have this machine's version of Debian, or the version that
# FAILOVERD_TEST_SUITE names.  Directory and cgroup names contain the test's
# pid, so tests can run in parallel.  The hosts stop when the test exits,
# however it exits.  After a failed test, the disks and journals are kept and
# their location is printed.  This module must never touch the real machine's
# network or services.

package Host;

use strict;
use warnings;

use Cwd qw(abs_path);
use Digest::MD5 qw(md5_hex);
use File::Basename qw(dirname);
use JSON::PP qw(decode_json);
use POSIX ();
use Test::More ();
use Time::HiRes qw(clock_gettime sleep CLOCK_MONOTONIC);

use Barrier;
use FailoverdTest qw(slurp);

use constant {
	CACHE => '/var/cache/failoverd-regress',
	# Seconds added to timeouts, for slow machines.
	PATIENCE => $ENV{FAILOVERD_PATIENCE} // 120,
};

my $lib = abs_path(dirname(__FILE__));
my $source = $ENV{FAILOVERD_SRC} // abs_path("$lib/../../..");
my $build = $ENV{FAILOVERD_BUILD} // "$source/build";
my @names = ((map { "n$_" } 1 .. 9), 'w1', 'w2', 'app');
my %address = map { $names[$_] => '10.77.0.' . ($_ + 11) } 0 .. $#names;
my @lans;

# --- Root file systems ------------------------------------------------------

my @base = qw(systemd systemd-sysv dbus libpam-systemd openssh-server
    openssh-client iproute2 nftables procps sudo man-db less make);
# Some libraries are given as patterns, because their package names differ
# between versions of Debian.  apt itself brings liblz4 and libzstd.
my @libraries = qw{libpq5 libjansson4 ^libconfig[0-9]+$ ^libssh2-1(t64)?$
    ^libuv1(t64)?$ ^libmicrohttpd12(t64)?$ libyaml-0-2};
my %layer = (
	libraries => [ '--over', @libraries ],
	postgresql => [ '--over', @libraries, 'postgresql' ],
	downloads => [ '--fetched', @libraries, qw(postgresql logrotate
	    needrestart bash-completion pgbackrest pgbouncer haproxy curl jq) ],
	drivers => [ '--over', qw(postgresql-client python3-psycopg2
	    python3-sqlalchemy python3-asyncpg default-jre-headless
	    libpostgresql-jdbc-java nodejs node-pg haproxy) ],
	managers => [ '--over', @libraries, qw(postgresql patroni python3-etcd
	    etcd-server repmgr pg-auto-failover-cli
	    ^postgresql-[0-9]+-auto-failover$ rsync) ],
	unattended => [ '--over', @libraries, qw(postgresql unattended-upgrades
	    pgbouncer haproxy) ],
	python => [ '--over', qw(python3 python3-apt) ],
	cloud => [ '--over', qw(cloud-init curl) ],
	builder => [ '--over', qw(build-essential clang-22 debhelper lintian lowdown pkgconf
	    libconfig-dev libjansson-dev libmicrohttpd-dev libpq-dev
	    libssh2-1-dev libssl-dev libuv1-dev libyaml-dev liblz4-dev
	    libzstd-dev) ],
);
$layer{frameworks} = [ @{$layer{drivers}}, qw(python3-psycopg python3-django
    python3-dj-database-url ruby-activerecord ruby-pg golang-go
    golang-github-jackc-pgx-v4-dev golang-github-jackc-puddle-dev) ];

# Returns the overlayfs lowerdir list of the named layers and the base tree,
# uppermost first.  Missing layers are created.
sub layers
{
	my (@names) = @_;
	my ($suite) = $ENV{FAILOVERD_TEST_SUITE} //
	    slurp('/etc/os-release') =~ /^VERSION_CODENAME=(\w+)/m;
	my $make = "$source/regress/hosts/debian-tree";
	my $tree = CACHE . "/$suite-base";
	my @layers;

	command($make, $tree, $suite, @base);
	for my $name (@names) {
		my ($how, @packages) = @{$layer{$name}};

		# A cached layer is never changed, so its name includes a hash
		# of its package list.
		push @layers, "$tree-$name-" . substr(md5_hex("@packages"), 0, 6);
		command($make, $layers[-1], $how, $tree, @packages);
	}
	return join ':', @layers, $tree;
}

# Adds a layer in which apt has cached the upgrade of the given layers.
sub with_trixie
{
	my ($layers) = @_;
	my @packages = (qw(libconfig11 pgbackrest), grep { /t64/ } @libraries);
	my $layer = CACHE . '/to-trixie-' . substr(md5_hex("$layers @packages"), 0, 6);

	command("$source/regress/hosts/debian-tree", $layer, '--next', $layers, 'trixie',
	    map { tr/()?//dr } @packages);
	return "$layer:$layers";
}

# Builds a released commit, unless it is cached.  Returns a directory with the
# subdirectories "source" and "build".
sub release
{
	my ($released) = @_;
	my $old = CACHE . "/$released";

	mkdir CACHE;
	# Build under a temporary name, so that the cache never holds a partial
	# build.
	system('flock', "$old.lock", 'sh', '-ec', <<'END',
	[ ! -e "$1" ] || exit 0
	rm -rf "$1.part"
	mkdir -p "$1.part/source" "$1.part/build"
	git -c safe.directory="$2" -C "$2" archive "$3" |
	    tar -x -C "$1.part/source"
	cd "$1.part/build"
	{ ../source/configure CFLAGS=-O0 && make -j2; } >"$1.log" 2>&1
	mv "$1.part" "$1"
END
	    'sh', $old, $source, $released) == 0 or
	    die "could not build $released, see $old.log\n";
	return $old;
}

# --- The shared network -----------------------------------------------------

sub lan
{
	my (%option) = @_;
	my $top = $ENV{FAILOVERD_TEST_DIR} // '/tmp';
	my $timers = delete $option{timers} // ($0 =~ /\.t\z/ ? 'long' : 'product');
	my $self = bless { option => \%option, owner => $$, hosts => {},
	    settings => { FailoverdTest::timers($timers) },
	    tag => "fohosts-$$-" . @lans }, 'Host::Lan';

	remove_left_behind($top);
	$self->{dir} = "$top/$self->{tag}";
	mkdir $self->{dir}, 0755 or die "$self->{dir}: $!\n";
	push @lans, $self;
	# The switch is a bridge in the network namespace of one sleeping
	# process, so it disappears when that process exits.
	my $ready = "$self->{dir}/switch";
	$self->{switch} = start("$ready.log", 'setpriv', '--pdeathsig', 'KILL',
	    'unshare', '--net', 'sh', '-ec', 'ip link add hub type bridge
	    ip link set hub up; touch "$0"; exec sleep infinity', $ready);
	$self->wait_until(sub { -e $ready }, 10, 'a network') or
	    die "there is no network: ", slurp("$ready.log"), "\n";
	return $self;
}

package Host::Lan {

sub host
{
	my ($self, $name, %option) = @_;

	return $self->add($name, %option)->ready;
}

# ->hosts(NAME..., { OPTION... }) boots several hosts in parallel.
sub hosts
{
	my ($self, @names) = @_;
	my $option = ref $names[-1] ? pop @names : {};

	return map { $_->ready } map { $self->add($_, %$option) } @names;
}

# Returns a directory that hosts which boot from now on can write at /srv/shared.
sub shared
{
	my ($self) = @_;

	mkdir "$self->{dir}/shared";
	return "$self->{dir}/shared";
}

sub timer_assignments
{
	my ($self) = @_;

	return map { "$_=$self->{settings}{$_}" } sort keys %{$self->{settings}};
}

# Returns the options with which "failoverctl init" sets the timers.
sub timer_options { return join ' ', map { "--set $_" } $_[0]->timer_assignments }

# Sets the timers in the cluster of HOST.  OPTIONS are passed to failoverctl.
sub set_timers
{
	my ($self, $host, @options) = @_;
	my @timers = $self->timer_assignments or return;

	$host->postgres_ok("failoverctl @options --yes config set @timers");
}

# Creates a cluster from running hosts, as in the tutorial, and waits until the
# cluster is healthy.  A last argument { more => OPTIONS } adds options to
# every failoverctl command, and { init => OPTIONS } to init alone.
sub cluster
{
	my ($self, $first, @others) = @_;
	my %option = ref $others[-1] eq 'HASH' ? %{pop @others} : ();
	my ($more, $init) = map { $_ // '' } @option{qw(more init)};
	my $said = $first->postgres_ok('failoverctl init --cluster sales --node '
	    . "$first->{name} --advertise $first->{name}.example.org "
	    . $self->timer_options . " $more $init");
	my ($line) = $said =~ /^ +(echo 'restrict.*)$/m;

	for my $host (@others) {
		my $name = $host->{name};

		$host->postgres_ok("install -d -m 700 ~/.ssh; $line");
		$first->postgres_ok(($name =~ /^w/ ? 'failoverctl add-witness ' :
		    'failoverctl clone-standby ')
		    . "$name.example.org --name $name --accept-host-key "
		    . $host->fingerprint . " $more");
	}
	return $self->healthy($first);
}

# Waits until HOST reports that the cluster is healthy and every standby is
# synchronous, and returns that status.  Dies on timeout.
sub healthy
{
	my ($self, $host) = @_;
	my $barrier = Barrier->new;
	my $status;

	$self->wait_until(sub {
		$status = $host->status or return 0;
		return $barrier->is_passed($status) &&
		    $status->{health} eq 'healthy' &&
		    !grep { $_->{role} eq 'standby' &&
		    ($_->{sync} // '') ne 'sync' } @{$status->{nodes}};
	}, 60, 'a cluster in which all is well') or
	    die "not healthy:\n", ($host->postgres('failoverctl status'))[1];
	return $status;
}

# Returns the first status of HOST behind a barrier: see Barrier.pm.
sub barrier
{
	my ($self, $host) = @_;
	my $barrier = Barrier->new;

	return $self->wait_until(sub {
		my $status = $host->status;

		return $status && $barrier->is_passed($status) && $status;
	}, 30, 'a report of every agent') //
	    die "not every agent has applied the log and reported\n";
}

sub add
{
	my ($self, $name, %option) = @_;
	my $host = Host->new($self, $name, %{$self->{option}}, %option);

	$self->{hosts}{$name} = $host;
	$host->boot;
	return $host;
}

# Calls a function until it returns a true value, and returns that value.
# Returns undef on timeout.  The timeout only serves to end a failing test.
sub wait_until
{
	my ($self, $ask, $timeout, $what) = @_;
	my $deadline = Host::now() + $timeout + Host::PATIENCE;

	for (;;) {
		my $answer = $ask->();
		return $answer if $answer;
		last if Host::now() > $deadline;
		Time::HiRes::sleep(0.1);
	}
	Test::More::diag("waited in vain for: $what");
	return undef;
}

# Like wait_until(), but dies on timeout.
sub await
{
	my ($self, $ask, $timeout, $what) = @_;

	return $self->wait_until($ask, $timeout, $what) //
	    die "cannot go on without: $what\n";
}

# Returns when a timer of the cluster that started at SINCE, a value of
# Host::now(), has expired.  A test can then check that the expiry had no effect.
sub outlast
{
	my ($self, $timer, $since) = @_;
	my ($seconds) = $self->{settings}{$timer} =~ /^(\d+)s\z/ or
	    die "$timer is not set in seconds\n";

	$self->await(sub { Host::now() > $since + $seconds }, $seconds,
	    "the end of $timer");
}

sub remove
{
	my ($self, $keep) = @_;

	$_->remove($keep) for values %{$self->{hosts}};
	Host::stop(delete $self->{switch});
	if ($keep) {
		rename $self->{dir}, "$self->{dir}.kept";
		Test::More::diag('disks and logs of the hosts are kept in ',
		    "$self->{dir}.kept");
	} else {
		Host::command('rm', '-rf', $self->{dir});
	}
}

}

# --- One host ---------------------------------------------------------------

sub new
{
	my ($class, $lan, $name, %option) = @_;
	my $dir = "$lan->{dir}/$name";
	%option = (%option, postgresql => 0) if $option{builder};
	%option = (%option, postgresql => 0, installed => 0) if $option{drivers};
	my $self = bless { main => 1, postgresql => 1, reverse => 1,
	    installed => !$option{apt} && !$option{builder}, %option,
	    lan => $lan, name => $name, dir => $dir,
	    cgroup => cgroups() . "/$lan->{tag}-$name" }, $class;

	$self->{address} = $address{$name} // die "no host is called $name\n";
	$self->{layers} = layers($self->{builder} ? 'builder' :
	    ($self->{apt} ? 'downloads' : (), $self->{managers} ? 'managers' :
	    $self->{unattended} ? 'unattended' :
	    $self->{frameworks} ? 'frameworks' : $self->{drivers} ? 'drivers' :
	    $self->{postgresql} ? 'postgresql' : $self->{apt} ? () : 'libraries'),
	    $self->{user_data} ? 'cloud' : (), $self->{python} ? 'python' : ());
	$self->{layers} = with_trixie($self->{layers}) if $self->{trixie};
	command('mkdir', '-p', map { "$dir/$_" } qw(up/etc/default work root));
	my $id = slurp('/proc/sys/kernel/random/uuid');
	$self->on_disk('etc/machine-id', $id =~ tr/-//dr);
	$self->on_disk('etc/hostname', "$name\n");
	$self->on_disk('etc/default/locale', "LANG=C.UTF-8\n");
	$self->on_disk('etc/hosts', $self->names);
	$self->seed if $self->{user_data};
	return $self;
}

# Gives cloud-init its data on the disk.  NoCloud is its only source, so it looks
# for no metadata service.
sub seed
{
	my ($self) = @_;
	my ($seed, $conf) = qw(var/lib/cloud/seed/nocloud etc/cloud/cloud.cfg.d);

	command('mkdir', '-p', map { "$self->{dir}/up/$_" } $seed, $conf);
	$self->on_disk("$seed/meta-data", "instance-id: $self->{name}\n");
	$self->on_disk("$seed/user-data", $self->{user_data});
	$self->on_disk("$conf/99_tests.cfg", <<'END');
datasource_list: [ NoCloud ]
network: { config: disabled }
cloud_init_modules: [ bootcmd, write-files ]
cloud_config_modules: [ runcmd ]
cloud_final_modules: [ scripts-user ]
END
}

sub name { return $_[0]{name} }
sub address { return $_[0]{address} }

# Returns the contents of the host's /etc/hosts.
sub names
{
	my ($self) = @_;
	my $text = "127.0.0.1 localhost\n::1 localhost ip6-localhost\n";

	for my $name (@names) {
		my $address = $address{$name};

		$address = $self->{own} if $self->{own} && $name eq $self->{name};
		$text .= "$address ip-" . $address =~ tr/./-/r . ".internal\n"
		    if !$self->{reverse};
		$text .= "$address $name.example.org $name\n";
	}
	return $text;
}

sub boot
{
	my ($self) = @_;
	my $dir = $self->{dir};

	unlink "$dir/pid";
	$self->{outer} = start("$dir/console", "$lib/boot", $self->{cgroup},
	    $dir, $self->{layers}, join(':', $source, $build,
	    @{$self->{sees} // []}), $self->{lan}{switch}, $self->{name},
	    $self->{address}, @{$self->{addresses} // []});
}

# Waits until the host has booted, and sets the host up after its first boot.
sub ready
{
	my ($self) = @_;

	$self->{lan}->wait_until(sub {
		my $pid = -s "$self->{dir}/pid" or return 0;

		($self->{pid}) = slurp("$self->{dir}/pid") =~ /(\d+)/;
		return slurp("/proc/$self->{pid}/comm") eq "systemd\n" &&
		    ($self->enter({}, 'systemctl', 'is-system-running',
		    '--wait'))[1] =~ /running|degraded/;
	}, 60, "$self->{name} to boot") or
	    die "$self->{name} does not boot:\n", slurp("$self->{dir}/console");
	$self->settle if !$self->{settled}++;
	return $self;
}

# Does the setup that Debian's packages would do on installation, and then
# installs failoverd.
sub settle
{
	my ($self) = @_;

	# All hosts share the image's RSA key, because a new one would take a
	# second.  OpenSSH's default key exchange is expensive too.
	$self->root_ok(q{rm -f /etc/ssh/ssh_host_e*
	    echo 'KexAlgorithms -sntrup*' >/etc/ssh/sshd_config.d/tests.conf &&
	    ssh-keygen -A && systemctl restart ssh});
	$self->root_ok('pg_createcluster -u postgres --no-status \
	    $(ls /usr/lib/postgresql) main && systemctl daemon-reload &&
	    systemctl restart postgresql')
	    if $self->{postgresql} && $self->{main};
	# Otherwise installing any package would rebuild the index of manual
	# pages, which takes seconds.
	$self->root_ok('rm -f /var/lib/man-db/auto-update') if $self->{apt};
	return if !$self->{installed};
	$self->root_ok("make -C $build install");
	$self->root_ok('systemctl enable --now failoverd.path');
}

# --- Running commands on a host ---------------------------------------------

# Runs a shell command as USER and returns (exit status, stdout, stderr).  A
# command that exceeds the option "timeout" is killed and has status 137.  With
# the option "terminal" the command runs on a terminal, so that programs
# prompt, and all output is returned as stdout.
sub typed
{
	my ($self, $user, $line, %option) = @_;

	$line = 'script -qec ' . quoted($line) . ' /dev/null'
	    if $option{terminal};
	my @answer = $self->enter(\%option, 'su', '-', $user, '-c', $line);
	$answer[1] =~ tr/\r//d if $option{terminal};
	return @answer;
}

sub quoted { return "'" . $_[0] =~ s/'/'\\''/gr . "'" }

sub root { my $self = shift; return $self->typed('root', @_) }
sub postgres { my $self = shift; return $self->typed('postgres', @_) }
sub root_ok { my $self = shift; return $self->typed_ok('root', @_) }
sub postgres_ok { my $self = shift; return $self->typed_ok('postgres', @_) }

sub typed_ok
{
	my ($self, $user, $line, %option) = @_;
	my ($exit, $out, $err) = $self->typed($user, $line, %option);

	die "$self->{name}: $line: exit $exit\n$out$err" if $exit != 0;
	return $out;
}

# Returns the fingerprint of the host's Ed25519 SSH host key.
sub fingerprint
{
	my ($self) = @_;

	return ($self->root_ok('ssh-keygen -lf '
	    . '/etc/ssh/ssh_host_ed25519_key.pub') =~ /(SHA256:\S+)/)[0];
}

# Returns the decoded output of `failoverctl status --format json`, or undef if
# there is no answer.  Tests poll this, so it avoids the cost of a login session.
sub status
{
	my ($self) = @_;
	my (undef, $out) = $self->enter({ timeout => 20 },
	    qw(PATH=/usr/local/bin:/usr/bin setpriv --reuid postgres --regid postgres
	    --init-groups failoverctl status --format json));

	return eval { decode_json($out) };
}

sub sql
{
	my ($self, $sql, %option) = @_;
	my ($exit, $out) = $self->postgres('psql -XAtq -v ON_ERROR_STOP=1',
	    %option, stdin => $sql);

	chomp $out;
	return $exit == 0 ? $out : undef;
}

sub read { return $_[0]->root_ok('cat ' . quoted($_[1])) }
sub write { $_[0]->root_ok('cat >' . quoted($_[1]), stdin => $_[2]) }

sub enter
{
	my ($self, $option, @argv) = @_;
	my $base = "$self->{dir}/run-" . ++$self->{runs};

	write_file("$base.in", $option->{stdin} // '');
	my $pid = fork // die "could not fork: $!\n";
	if ($pid == 0) {
		open STDIN, '<', "$base.in";
		open STDOUT, '>', "$base.out";
		open STDERR, '>', "$base.err";
		# Move the command from the test's cgroup to the cgroup of the
		# host's process 1.
		write_file("$self->{cgroup}/init.scope/cgroup.procs", $$);
		exec 'timeout', '-s', 'KILL', $option->{timeout} // 120 + PATIENCE,
		    'nsenter', '-t', $self->{pid}, qw(-m -p -u -i -n -C --
		    env -i TERM=dumb), @argv or POSIX::_exit(127);
	}
	waitpid $pid, 0;
	my $exit = $? & 127 ? 128 + ($? & 127) : $? >> 8;
	my @text = map { slurp("$base.$_") } qw(out err);
	unlink map { "$base.$_" } qw(in out err);
	return ($exit, @text);
}

# --- Power and network events -----------------------------------------------

sub power_off
{
	my ($self) = @_;

	# While the host is booting, the pid of its process 1 is unknown.
	# Killing the parent process then kills process 1 too.
	kill KILL => $self->{pid} // $self->{outer} // ();
	$self->ended;
}

# Disconnects the network before powering off.  The kernel closes the sockets
# of killed processes, and after a real power cut no peer would see that.
sub power_cut
{
	my ($self) = @_;

	$self->cut;
	$self->power_off;
	$self->{was_cut} = 1;
}

sub power_on
{
	my ($self) = @_;

	# The host boots with a new MAC address, so its peers must forget the
	# old address.
	if (delete $self->{was_cut}) {
		$_->enter({}, qw(ip neighbour flush to), $self->{address})
		    for grep { $_->{pid} } values %{$self->{lan}{hosts}};
	}
	$self->boot;
	return $self->ready;
}

sub shutdown
{
	my ($self) = @_;

	$self->enter({}, 'systemctl', 'poweroff');
	$self->ended;
}

sub reboot
{
	my ($self) = @_;

	$self->enter({}, 'systemctl', 'reboot');
	$self->ended;
	$self->power_on;
}

# Boots the host again if it has gone down by itself, as a machine does when it
# reboots.  Returns true in that case.
sub follow_reboot
{
	my ($self) = @_;

	return 0 if waitpid($self->{outer}, POSIX::WNOHANG()) == 0;
	delete @$self{qw(outer pid)};
	return $self->power_on;
}

# Waits until all processes of the host have exited.
sub ended
{
	my ($self) = @_;

	waitpid delete $self->{outer}, 0 if $self->{outer};
	delete $self->{pid};
}

sub cut { $_[0]->cable('nomaster') }
sub heal { $_[0]->cable('master', 'hub') }

sub cable
{
	my ($self, @how) = @_;

	command('nsenter', "--net=/proc/$self->{lan}{switch}/ns/net", 'ip',
	    'link', 'set', $self->{name}, @how);
}

sub remove
{
	my ($self, $keep) = @_;

	$self->power_off;
	remove_cgroup($self->{cgroup});
	command('rm', '-rf', $self->{dir}) if !$keep;
	delete $self->{lan}{hosts}{$self->{name}};
}

# --- Helpers that run on the real machine -----------------------------------

sub now { return clock_gettime(CLOCK_MONOTONIC) }

sub command
{
	my (@argv) = @_;

	system(@argv) == 0 or die "@argv: wait status $?\n";
}

# Starts a background process with its output in LOG, and returns its pid.
sub start
{
	my ($log, @argv) = @_;
	my $pid = fork // die "could not fork: $!\n";

	return $pid if $pid;
	POSIX::setsid();
	open STDIN, '<', '/dev/null';
	open STDOUT, '>', $log;
	open STDERR, '>&', \*STDOUT;
	exec { $argv[0] } @argv or POSIX::_exit(127);
}

sub stop
{
	my ($pid) = @_;

	kill KILL => $pid;
	waitpid $pid, 0;
}

sub write_file
{
	my ($path, $text) = @_;

	open my $file, '>', $path or die "$path: $!\n";
	print $file $text;
	close $file or die "$path: $!\n";
}

# Writes a file to the host's disk.  Use this only before the host boots.
sub on_disk { write_file("$_[0]{dir}/up/$_[1]", $_[2]) }

sub cgroups
{
	my ($where) = slurp('/proc/self/mounts') =~ /^\S+ (\S+) cgroup2 /m;

	return $where // die "there is no cgroup2 here\n";
}

sub remove_cgroup
{
	my ($path) = @_;

	system("find '$path' -depth -type d -exec rmdir {} + 2>/dev/null")
	    if -d $path;
}

# Removes the cgroups and directories left by tests that were killed.  The
# hosts of such tests have already stopped.
sub remove_left_behind
{
	my ($top) = @_;
	my $dead = sub { $_[0] =~ /fohosts-(\d+)-[^.]*$/ && !-e "/proc/$1" };

	remove_cgroup($_) for grep { $dead->($_) } glob cgroups() . '/fohosts-*';
	command('rm', '-rf', $_) for grep { $dead->($_) } glob "$top/fohosts-*";
}

$SIG{$_} = sub { exit 1 } for qw(INT TERM HUP);

END {
	my $status = $?;
	my $failed = $status || !Test::More->builder->is_passing;

	$_->remove($failed) for grep { $_->{owner} == $$ } @lans;
	$? = $status;
}

1;
