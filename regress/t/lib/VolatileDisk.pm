# VolatileDisk.pm - a file system that loses in a power cut whatever has not been
# synced.  Killing a host's processes loses nothing, because the kernel keeps what
# they wrote.
#
# The file system is ext4 on a loop device, so this needs mkfs.ext4.

package VolatileDisk;

use strict;
use warnings;

use File::Temp ();

use constant {
	# From linux/ext4.h: stop all writing, without flushing the journal.
	EXT4_IOC_SHUTDOWN => 0x8004587d,
	EXT4_GOING_FLAGS_NOLOGFLUSH => 2,
	# The journal is committed only on request, and a rename syncs nothing.
	MOUNT_OPTIONS => 'loop,commit=600,noauto_da_alloc',
};

sub new_image { return File::Temp->new(DIR => $ENV{FAILOVERD_TEST_DIR} // '/tmp') }

# new(CLUSTER, DIRECTORY, MIB) mounts an empty file system for the cluster's user.
sub new
{
	my ($class, $cluster, $path, $mib) = @_;
	my $image = new_image();
	my $self = bless { cluster => $cluster, path => $path, image => $image }, $class;

	$cluster->run_ok(60, qw(mkfs.ext4 -q -b 4096), "$image", "${mib}m");
	$self->mount;
	rmdir "$path/lost+found" and chmod 0700, $path and
	    chown +(getpwnam $cluster->{user})[2, 3], $path or die "$path: $!\n";
	return $self;
}

sub mount
{
	my ($self) = @_;

	$self->{cluster}->run_ok(60, 'mount', '-o', MOUNT_OPTIONS,
	    "$self->{image}", $self->{path});
}

# The processes that use the file system must have been killed.
sub lose_unsynced_writes
{
	my ($self) = @_;
	my ($cluster, $path) = @$self{qw(cluster path)};
	my $flags = pack 'L', EXT4_GOING_FLAGS_NOLOGFLUSH;

	open my $directory, '<', $path or die "$path: $!\n";
	ioctl $directory, EXT4_IOC_SHUTDOWN, $flags or die "$path: $!\n";
	close $directory;
	$cluster->wait_until(sub { ($cluster->run({}, 'umount', $path))[0] == 0 },
	    60, "the last user of $path to exit") or die "$path is busy\n";
	# The mount namespace of another test may still hold the stopped file system,
	# and mounting the same image would only bring that one back.
	my $image = new_image();
	$cluster->run_ok(60, 'cp', '--sparse=always', "$self->{image}", "$image");
	$self->{image} = $image;
	$self->mount;
}

1;
