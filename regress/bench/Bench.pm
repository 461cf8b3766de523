# Bench.pm - what the programs of regress/bench share: options, the machine's
# shape, medians, JSON.

package Bench;

use strict;
use warnings;

use Exporter 'import';
use Getopt::Long qw(:config no_ignore_case bundling);
use JSON::PP;

use FailoverdTest qw(slurp);

our @EXPORT_OK = qw(build machine median options write_json);

# options(USAGE, 'spec' => \$variable...): --json FILE beside them; what is
# left of @ARGV is the caller's.
my $json_file;
sub options
{
	my ($usage, %spec) = @_;
	my $help;

	GetOptions('json=s' => \$json_file, 'h|help' => \$help, %spec) or
	    do { print STDERR $usage; exit 64 };
	if ($help) {
		print $usage;
		exit 0;
	}
}

# The programs and the helpers of the tests, up to date; or only the TARGET.
sub build
{
	my ($cluster, $top, $target) = @_;
	my $build = $ENV{FAILOVERD_BUILD} // $ENV{FAILOVERD_BINDIR} // $top;
	my ($exit, $out, $err) = $cluster->run({ timeout => 600 }, 'make',
	    '-C', $build, $target // 'bench');

	die "could not build in $build:\n$out$err" if $exit != 0;
	warn "$build is not optimized; run configure there before you measure\n"
	    if FailoverdTest::slurp("$build/Makefile") =~ /^CFLAGS\s*=.*-O0/m;
	return $build;
}

sub machine
{
	my ($model) = slurp('/proc/cpuinfo') =~ /^model name\s*: (.*)$/m;
	my $cpus = () = slurp('/proc/cpuinfo') =~ /^processor\s*:/mg;
	my ($memory) = slurp('/proc/meminfo') =~ /^MemTotal:\s*(\d+)/m;
	my ($kernel) = slurp('/proc/version') =~ /^Linux version (\S+)/;
	my ($load) = slurp('/proc/loadavg') =~ /^(\S+)/;

	return { cpus => $cpus, model => $model, kernel => $kernel,
	    memory_mb => int(($memory // 0) / 1024), load_at_start => 0 +
	    $load };
}

sub median
{
	my @sorted = sort { $a <=> $b } grep { defined } @_;

	return undef if !@sorted;
	return ($sorted[$#sorted / 2] + $sorted[@sorted / 2]) / 2;
}

# Where --json said, '-' = standard output.
sub write_json
{
	my ($what) = @_;
	my $text = JSON::PP->new->canonical->pretty->encode($what);

	return if !defined $json_file;
	if ($json_file eq '-') {
		print $text;
		return;
	}
	open my $file, '>', $json_file or die "$json_file: $!\n";
	print $file $text;
	close $file or die "$json_file: $!\n";
}

1;
