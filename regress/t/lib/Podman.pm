# Podman.pm - builds the image of contrib/container, and runs real containers.
#
#	use Podman qw(podman podman_ok await);
#	my $dir = Podman::begin();
#
# begin() executes the test again in namespaces of its own, so containers reach
# nothing else and end with the test.  No registry is used: the base image comes
# from debootstrap, and the layers are kept in Host::CACHE.
# FAILOVERD_TEST_IMAGES names a store that already has localhost/failoverd.

package Podman;

use strict;
use warnings;

use Cwd qw(abs_path);
use Exporter qw(import);
use File::Basename qw(dirname);
use File::Temp qw(tempdir);
use Test::More ();

use Host ();

our @EXPORT_OK = qw(await logs podman podman_ok run);

use constant {
	IMAGE => 'localhost/failoverd',
	SOURCE => abs_path(dirname(__FILE__) . '/../../..'),
};

my $owner;

# Podman's default limits exceed those of some test machines.
sub use_store
{
	my ($dir, @images) = @_;

	Host::command('mkdir', '-p', $dir);
	$ENV{CONTAINERS_CONF} = "$dir/containers.conf";
	$ENV{CONTAINERS_STORAGE_CONF} = "$dir/storage.conf";
	Host::write_file($ENV{CONTAINERS_CONF}, <<"END");
[containers]
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
log_driver = "k8s-file"
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
lock_type = "file"
runtime = "runc"
tmp_dir = "$dir/tmp"
[network]
network_backend = "netavark"
network_config_dir = "$dir/net"
END
	Host::write_file($ENV{CONTAINERS_STORAGE_CONF}, <<"END");
[storage]
driver = "overlay"
graphroot = "$dir/graph"
runroot = "$dir/run"
[storage.options]
additionalimagestores = [@{[ map { qq{"$_/graph"} } @images ]}]
END
}

# Returns the store that has the image.
sub build
{
	my ($tree, $store) = map { Host::CACHE . "/$_" } qw(trixie-container podman);

	Host::command(SOURCE . '/regress/hosts/debian-tree', $tree, qw(trixie apt));
	use_store($store);
	system('flock', "$store.lock", qw(unshare --mount sh -ec), <<'END',
	exec >"$1.log" 2>&1
	podman image exists localhost/base ||
	    tar -C "$0" -c . | podman import - localhost/base
	cd "$2"
	podman build --layers --format docker --isolation chroot --pull-never \
	    --build-arg BASE=localhost/base --build-arg CFLAGS=-O0 \
	    -f contrib/container/Containerfile -t "$3" .
	podman image prune --force --filter until=48h
END
	    $tree, $store, SOURCE, IMAGE) == 0 or
	    die "could not build the image, see $store.log\n";
	return $store;
}

# Returns a directory for the test's files.
sub begin
{
	if ($ENV{FAILOVERD_TEST_STORE}) {
		$owner = $$;
		return $ENV{FAILOVERD_TEST_STORE};
	}
	my $images = $ENV{FAILOVERD_TEST_IMAGES} // build();
	my $dir = tempdir('fopodman-XXXXXX', CLEANUP => 1,
	    DIR => $ENV{FAILOVERD_TEST_DIR} // '/var/tmp');

	use_store($ENV{FAILOVERD_TEST_STORE} = $dir, $images);
	# The shell stays as process 1, to reap Podman's daemons.
	system(qw(setpriv --pdeathsig KILL unshare --net --pid --kill-child
	    --mount-proc bash -c), 'ip link set lo up && "$@"; exit', 'bash', $^X, $0);
	exit($? != 0 ? 1 : 0);
}

# Returns the exit status, and both kinds of output as one text.
sub run
{
	my (@argv) = @_;

	open my $pipe, '-|', 'sh', '-c', 'exec timeout "$@" </dev/null 2>&1', 'sh',
	    180 + Host::PATIENCE, @argv or die "$argv[0]: $!\n";
	my $output = join '', <$pipe>;
	close $pipe;
	return ($? >> 8 || $?, $output =~ s/\n\z//r);
}

sub podman { return run('podman', @_) }
sub logs { return (podman('logs', @_))[1] }

sub podman_ok
{
	my ($exit, $output) = podman(@_);

	die "podman @_: exit $exit\n$output\n" if $exit != 0;
	return $output;
}

# Repeats a command until it succeeds, and returns its output.
sub answer
{
	my @command = @_;

	return await(sub {
		my ($exit, $output) = run(@command);
		return $exit == 0 && [$output];
	}, $command[-1])->[0];
}

# Returns the first true result of a function, or dies.
sub await { return Host::Lan->await($_[0], 60, $_[1]) }

END {
	my $status = $?;

	if (($owner // 0) == $$) {
		if ($status || !Test::More->builder->is_passing) {
			Test::More::diag("log of $_:\n", logs('--tail=150', $_))
			    for split ' ', podman_ok(qw(ps -a --format {{.Names}}));
		}
		podman(qw(rm --all --force --time 0));
	}
	$? = $status;
}

1;
