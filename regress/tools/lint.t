#!/usr/bin/perl
#
# lint.t - the linters find nothing in new files.
#
#   make lint [FILES='src/lib/file.c ...']
#
# Without FILES it takes all files that are not in regress/lint-spared.  Each
# linter is first shown a known fault, so that it cannot pass by looking at nothing.
#
# Group: analysis
# Needs: linters

use strict;
use warnings;
use Cwd qw(abs_path);
use File::Basename qw(basename dirname);
use File::Temp qw(tempdir);
use POSIX ();
use Test::More;

use lib dirname(__FILE__) . '/../harness';
use Lint;

my $source = abs_path($ENV{FAILOVERD_SRC} // dirname($0) . '/../..');
my $build = abs_path($ENV{FAILOVERD_BUILD} // "$source/build");

delete @ENV{qw(MAKEFLAGS MFLAGS MAKELEVEL SHELLCHECK_OPTS)};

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

my @new = Lint::new_files($source);
my @files = @ARGV ? @ARGV : @new;
my @flags = split ' ', output_of(qw(make -s lint-flags));
my $processors = output_of('nproc');
# A header is looked at with the files that include it.
my $headers = join '|', map { basename($_) =~ s/\./[.]/gr } grep { /\.h$/ } @new;

# The options stand before a file's path, and "after" behind it.  "fault" is a
# file name, a text, and what the linter must find in that text.
my %linters = (
	'clang-format' => {
		options => [ qw(--dry-run --Werror),
		    "--style=file:$source/.clang-format" ],
		fault => [ 'fault.c', "int f(void) { return 0; }\n",
		    'clang-format-violations' ],
		hint => 'Run "make format".',
	},
	'clang-tidy-22' => {
		directory => $build,
		options => [ '--quiet', "--config-file=$source/.clang-tidy",
		    "--header-filter=/($headers)\$" ],
		after => [ '--', @flags ],
		fault => [ 'fault.c', "#define TWICE(x) x * 2\n" .
		    "int f(void) { int *p = 0; return TWICE(*p); }\n",
		    'bugprone-macro-parentheses', 'core.NullDereference' ],
	},
	perlcritic => {
		options => ["--profile=$source/.perlcriticrc"],
		fault => [ 'fault.t', "print 1;\n", 'RequireUseStrict' ],
	},
	pyflakes3 => {
		options => [],
		fault => [ 'fault.py', "print(x)\n", 'undefined name' ],
	},
	shellcheck => {
		options => [qw(--norc --external-sources)],
		fault => [ 'fault', "#!/bin/sh\nls \$1\n", 'SC2086' ],
	},
);

sub lint
{
	my ($linter, $path) = @_;

	return run($linter->{directory} // $source, $linter->{program},
	    @{$linter->{options}}, $path, @{$linter->{after} // []});
}

# Starts a linter on a file.  Returns a function that waits and reports the result.
sub start_check
{
	my ($linter, $path) = @_;
	my $pid = open(my $pipe, '-|') // die "could not fork: $!\n";

	if ($pid == 0) {
		my ($good, $output) = lint($linter, "$source/$path");

		print $output;
		close STDOUT;
		POSIX::_exit($good ? 0 : 1);
	}
	return sub {
		my $output = join '', <$pipe>;

		ok(close($pipe), "$linter->{program} $path") or
		    diag($output =~ s/^\d+ \w+ generated\.\n//mgr,
		    $linter->{hint} // '');
	};
}

sub finds_known_fault
{
	my ($linter) = @_;
	my ($name, $text, @findings) = @{$linter->{fault}};
	my $path = tempdir(CLEANUP => 1) . "/$name";

	open my $file, '>', $path or die "could not create \"$path\": $!\n";
	print $file $text;
	close $file or die "could not write \"$path\": $!\n";
	my ($good, $output) = lint($linter, $path);
	ok(!$good && $output =~ /\Q$_\E/, "a known fault is found: $_")
	    or diag($output) for @findings;
}

my %paths;
for my $path (@files) {
	push @{$paths{$_}}, $path for Lint::programs($source, $path);
}
for my $name (sort keys %paths) {
	my $linter = $linters{$name};
	my @running;

	($linter->{program}) = grep { (run($source, $_, '--version'))[0] }
	    "$name-14", $name or die "$name is not installed\n";
	finds_known_fault($linter);

	# The layout is that of version 14, which Debian 12 has.  Other versions
	# break lines differently.
	local $TODO = $name eq 'clang-format' &&
	    output_of($linter->{program}, '--version') !~ /version 14\./ ?
	    "$name is not version 14, so its findings are only logged" : undef;
	print STDERR "# $TODO\n" if $TODO;
	for my $path (@{$paths{$name}}) {
		(shift @running)->() if @running >= 2 * $processors;
		push @running, start_check($linter, $path);
	}
	$_->() for @running;
}

done_testing();
