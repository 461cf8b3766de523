# 305: a host is added during a rolling upgrade. A coordinator of the last
# release clones to a host with the current programs, and vice versa. In both
# cases, a cancelled clone leaves nothing behind.
#
# Group: releases
# Needs: root history

use strict;
use warnings;

use Cwd qw(abs_path);
use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use CloneTest;
use FailoverdTest qw(slurp);
use Host;

my $released = Host::release('3732519d') . '/build';

# Returns an empty host on which the cluster's SSH key runs the programs in the
# given directory.
sub
host_with
{
	my ($t, $name, $programs) = @_;
	my $node = $t->bare_host($name);
	my $file = $node->dir . '/authorized_keys';
	my $line = slurp($file);

	$line =~ s{command="\S+}{command="$programs/failover-provision} or
	    die "no command in $file\n";
	open my $out, '>', $file or die "$file: $!\n";
	print $out $line;
	close $out or die "$file: $!\n";
	return $node;
}

sub
runs
{
	my ($node, $programs) = @_;
	my ($agent) = $node->pids('agent');

	is(readlink "/proc/$agent/exe", abs_path("$programs/failoverd"),
	    $node->name . " runs the agent in $programs");
}

sub
brings_up
{
	my ($t, $own, $theirs) = @_;
	my $n2 = host_with($t, 'n2', $theirs);
	my $files = $t->host_files($n2);

	runs($t->node('n1'), $own);
	my $job = $t->clone_begin($n2, '--max-rate', '128k');
	$t->half_way($job, 1) or return;
	my ($exit, $out, $err) = $t->ctl('jobs', '--cancel', $job);
	is($exit, 0, 'a clone is called off') or diag($out, $err);
	$t->is_as_before($n2, $files, undef, 'n1');

	($exit, $out, $err) = $t->clone($n2);
	is($exit, 0, 'clone-standby') or diag($out, $err);
	runs($n2, $theirs);
	is($n2->status($t->agreed)->{state}, 'streaming', 'n2 streams');
}

my $today = CloneTest->new(nodes => 1)->up;

subtest 'a host of the last release' => sub {
	brings_up($today, $today->bin_dir, $released);
};

subtest 'a coordinator of the last release' => sub {
	local $ENV{FAILOVERD_BINDIR} = $released;

	brings_up(CloneTest->new(nodes => 1)->up,
	    $released, $today->bin_dir);
};

done_testing;
