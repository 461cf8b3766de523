#!/usr/bin/perl
#
# lint.t - clang-tidy, clang-format and shellcheck find nothing in new files.
#
#   make lint [FILES='src/lib/file.c ...']
#
# Without FILES it takes the C files, headers and shell scripts that were added
# after the first release; regress/new-files says which those are.  With
# LINT_CHANGED set it takes only those that regress/changed-files lists too.
#
# The checks are in .clang-tidy.  Each tool is first shown a known fault, so that
# it cannot pass by looking at nothing.  Tests with deadlines run beside this one,
# so a second file is checked at the same time only on a processor that is idle.

use strict;
use warnings;
use feature 'state';
use Cwd qw(abs_path);
use File::Basename qw(basename dirname);
use File::Temp qw(tempdir);
use POSIX ();
use Test::More;

my $released = '1f9e58d';
my $source = abs_path($ENV{FAILOVERD_SRC} // dirname($0) . '/..');
my $build = abs_path($ENV{FAILOVERD_BUILD} // "$source/build");

delete @ENV{qw(MAKEFLAGS MFLAGS MAKELEVEL SHELLCHECK_OPTS)};
setpriority 0, 0, 10;

# run DIRECTORY, COMMAND...: whether it succeeded, and both its streams.
sub run
{
	my ($directory, @command) = @_;
	my $pid = open(my $pipe, '-|') // die "could not fork: $!\n";

	if ($pid == 0) {
		open STDERR, '>&', \*STDOUT or die "could not dup: $!\n";
		chdir $directory or die "could not enter \"$directory\": $!\n";
		exec { $command[0] } @command
		    or die "could not run \"$command[0]\": $!\n";
	}
	my $output = join '', <$pipe>;
	return (close($pipe), $output);
}

sub output_of
{
	my ($good, $output) = run($build, @_);

	$good or die $output;
	return $output;
}

sub is_script
{
	my ($path) = @_;

	open my $file, '<', "$source/$path"
	    or die "could not open \"$path\": $!\n";
	return $path =~ /\.(?:ba)?sh$/ ||
	    (<$file> // '') =~ m{^#!.*[/ ](?:ba|da)?sh\b};
}

my @files = @ARGV ? @ARGV :
    split /\n/, output_of("$source/regress/new-files", $source, $released);
my @flags = split ' ', output_of(qw(make -s lint-flags));
# A header is looked at with the files that include it.
my $headers = join '|', 'NONE',
    map { basename($_) =~ s/\./[.]/gr } grep { /\.h$/ } @files;

if ($ENV{LINT_CHANGED}) {
	my %changed = map { $_ => 1 }
	    split /\n/, output_of("$source/regress/changed-files", $source);

	@files = grep { $changed{$_} } @files;
}

sub tidy
{
	my ($path) = @_;

	return run($build, 'clang-tidy', '--quiet',
	    "--config-file=$source/.clang-tidy",
	    "--header-filter=/($headers)\$", $path, '--', @flags);
}

my ($formatter) = grep { (run($source, $_, '--version'))[0] }
    qw(clang-format-14 clang-format) or die "clang-format is not installed\n";

sub formatted
{
	my ($path) = @_;

	return run($source, $formatter, '--dry-run', '--Werror',
	    "--style=file:$source/.clang-format", $path);
}

sub shellcheck
{
	my ($path) = @_;

	return run($source, qw(shellcheck --norc --external-sources), $path);
}

# Starts a tool on a file.  Returns a function that waits and reports the result.
sub start_check
{
	my ($tool, $path) = @_;
	my $pid = open(my $pipe, '-|') // die "could not fork: $!\n";

	if ($pid == 0) {
		my ($good, $output) = $tool->("$source/$path");

		print $output;
		close STDOUT;
		POSIX::_exit($good ? 0 : 1);
	}
	return sub {
		my $output = join '', <$pipe>;

		ok(close($pipe), $path) or diag($output =~ s/^\d+ \w+ generated\.\n//mgr);
	};
}

# The load of the last minute includes the checks that are running.
sub has_idle_processor
{
	state $processors = output_of('nproc');
	open my $file, '<', '/proc/loadavg' or return 0;

	return (split ' ', <$file>)[0] < $processors + 1;
}

# finds TOOL, NAME, TEXT, FINDING...: it refuses a file with that text.
sub finds
{
	my ($tool, $name, $text, @findings) = @_;
	my $path = tempdir(CLEANUP => 1) . "/$name";

	open my $file, '>', $path or die "could not create \"$path\": $!\n";
	print $file $text;
	close $file or die "could not write \"$path\": $!\n";
	my ($good, $output) = $tool->($path);
	ok(!$good && $output =~ /\Q$_\E/, "a known fault is found: $_")
	    or diag($output) for @findings;
}

finds(\&tidy, 'fault.c', "#define TWICE(x) x * 2\n" .
    "int f(void) { int *p = 0; return TWICE(*p); }\n",
    'bugprone-macro-parentheses', 'clang-analyzer-core.NullDereference')
    if grep { /\.c$/ } @files;
finds(\&formatted, 'fault.c', "int f(void) { return 0; }\n", 'clang-format-violations');
finds(\&shellcheck, 'fault', "#!/bin/sh\nls \$1\n", 'SC2086');

# The format is that of version 14, which Debian 12 has.  Other versions break a
# few lines differently, so their findings are shown but do not fail the test.
my $other = output_of($formatter, '--version') !~ /version 14\./;
for my $path (grep { /\.[ch]$/ } @files) {
	local $TODO = $other ? 'this is not clang-format 14' : undef;
	my ($good, $output) = formatted("$source/$path");

	ok($good, "$path is formatted") or diag($output, 'Run "make format".');
}
my @running;
for my $path (@files) {
	my $tool = $path =~ /\.c$/ ? \&tidy : is_script($path) ? \&shellcheck :
	    next;

	(shift @running)->() while @running > (has_idle_processor() ? 1 : 0);
	push @running, start_check($tool, $path);
}
$_->() for @running;

done_testing();
