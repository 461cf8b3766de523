# 331: a secret's file that other users can read is still used, but the agent warns
# and "check" fails.  The secrets of containers and of systemd are no fault.
#
# Group: operations
# Needs: root

use strict;
use warnings;

use File::Basename qw(dirname);
use File::Path qw(make_path);
use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 1)->up;
my $n1 = $t->node('n1');
my $dir = $t->scratch('secrets');
my $agent = getpwnam 'postgres';
my $other = getpwnam 'nobody';
my $conf = slurp($n1->conf);
my $copy = put("$dir/failoverd.conf", $agent, '644', $conf);

sub put
{
	my ($path, $owner, $mode, $text) = @_;

	make_path(dirname($path), { mode => oct 755 });
	open my $file, '>', $path or die "could not create $path: $!\n";
	print $file $text // "0f1e2d3c4b5a69788796a5b4c3d2e1f0\n";
	close $file or die "could not write $path: $!\n";
	chown $owner, 0, $path and chmod oct $mode, $path or die "$path: $!\n";
	return $path;
}

# Returns the warnings of "failoverd -t" about a configuration with these variables.
sub warnings_with
{
	my (%env) = @_;
	my ($exit, undef, $err) = $t->run({ user => 1, env => \%env },
	    $t->bin_dir . '/failoverd', '-t', '-c', $copy);

	is($exit, 0, 'the configuration is accepted') or diag($err);
	return join "\n", grep { /chmod/ } split /\n/, $err;
}

sub about { return warnings_with(FAILOVERD_JOIN_SECRET_FILE => $_[0]) }

subtest 'owners and modes' => sub {
	is(about(put("$dir/a", $agent, $_)), '', "the agent's, $_") for qw(600 400);
	is(about(put("$dir/a", 0, '640')), '', "root's, for a group");
	like(about(put("$dir/a", $agent, $_)), qr/mode 0$_, .*: run chmod go= /,
	    "the agent's, $_") for qw(644 640 604 602 620);
	like(about(put("$dir/a", 0, '644')), qr/run chown $agent .* && chmod/,
	    "root's, 644: the advice does not lock the agent out");
	like(about(put("$dir/a", $other, '644')), qr/belongs to another user/,
	    "another user's");
	symlink "$dir/a", "$dir/link" or die "symlink: $!\n";
	isnt(about("$dir/link"), '', 'a link is followed');

	put("$dir/closed/below/a", $agent, '644');
	chown $agent, 0, "$dir/closed";
	chmod oct 700, "$dir/closed";
	is(about("$dir/closed/below/a"), '', 'below a closed directory');
	chmod oct 711, "$dir/closed";
	isnt(about("$dir/closed/below/a"), '', 'but not if others can enter it');
};

subtest 'every secret' => sub {
	my $open = put("$dir/a", $agent, '644');

	like(warnings_with($_ => $open), qr/\Q$open\E/, $_) for
	    'POSTGRES_PASSWORD_FILE', 'FAILOVERD_POSTGRESQL_PASSFILE',
	    map { "FAILOVERD_${_}_FILE" }
	    qw(GATEWAY_SECRET POOL_SECRET BACKUP_CREDENTIALS BACKUP_KEY);
};

subtest 'containers and systemd' => sub {
	my @mounted = ("$dir/pod", "$dir/single", '/run');

	MachineFiles::enter_namespace() or die "no mount namespace: $!\n";
	MachineFiles::mount('--make-rslave', '/');
	make_path("$dir/pod");
	MachineFiles::mount(qw(-t tmpfs -o mode=755 secrets), $_) for '/run',
	    "$dir/pod";

	is(about(put('/run/secrets/a', 0, '444')), '', 'Docker and Podman');
	isnt(about(put('/run/secrets/a', 0, '666')), '', 'unless all can write');
	MachineFiles::mount('--bind', put("$dir/a", $other, '664'),
	    put("$dir/single", 0, '600'));
	is(about("$dir/single"), '', 'a file that Compose has mounted');

	put("$dir/pod/..data/a", 0, '644');
	symlink '..data/a', "$dir/pod/a" or die "symlink: $!\n";
	isnt(about("$dir/pod/a"), '', 'an ordinary tmpfs is no excuse');
	MachineFiles::mount('-o', 'remount,ro', "$dir/pod");
	is(about("$dir/pod/a"), '', 'Kubernetes');

	# The mask of an ACL for the service's user shows as the mode of the group.
	is(about(put('/run/credentials/failoverd.service/a', 0, '440')), '',
	    'a credential of systemd');
	put('/run/a', $agent, '644');
	MachineFiles::mount('-o', 'remount,ro', '/run');
	isnt(about('/run/a'), '', 'nor is a read-only /run an excuse');
	system('umount', @mounted) == 0 or die "umount: wait status $?\n";
};

subtest 'a running cluster' => sub {
	my $open = put("$dir/join", $agent, '644');

	put($n1->conf, $agent, '644', qq{${conf}join_secret_file = "$open";\n});
	is(($t->ctl('agent-restart'))[0], 0, 'the agent starts');
	like($t->wait_finding('secret_files', 'n1')->{text}, qr/\Q$open\E/,
	    'status names the file');
	my ($exit, $out) = $t->ctl('check');
	isnt($exit, 0, 'check fails');
	like($out, qr/chmod\s+go=/, 'and says what to do');
	is($n1->answer('SELECT 1'), 1, 'PostgreSQL runs');
	chmod oct 600, $open;
	ok($t->wait_no_finding('secret_files'), 'chmod ends the finding');
	is(($t->ctl('check'))[0], 0, 'and check passes');
};

done_testing();
