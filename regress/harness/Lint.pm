# Lint.pm - says which files the lint checks, and with which programs.
#
# All paths are relative to TOP, the top of a source tree.  Nothing is written, so
# root may use this in the checkout of another user.  Like Suite.pm, this module
# uses only Debian's perl-base.

package Lint;

use strict;
use warnings;

sub lines
{
	my ($top, $script) = @_;

	open my $pipe, '-|', 'sh', '-ec', "cd \"\$0\"\n$script", $top or
	    die "could not run sh: $!\n";
	chomp(my @lines = <$pipe>);
	close $pipe or die "could not list the files of \"$top\"\n";
	return @lines;
}

# Returns the programs that check a file.
sub programs
{
	my ($top, $path) = @_;

	return qw(clang-format clang-tidy-22) if $path =~ /\.c\z/;
	return 'clang-format' if $path =~ /\.h\z/;
	return 'pyflakes3' if $path =~ /\.py\z/;
	open my $file, '<', "$top/$path" or die "could not open \"$path\": $!\n";
	my $first = <$file> // '';
	return 'perlcritic' if $path =~ /\.(?:t|pm)\z/ || $first =~ /^#!.*perl/;
	return 'shellcheck' if $path =~ /\.(?:ba)?sh\z/ ||
	    $first =~ m{^#!.*[/ ](?:ba|da)?sh\b};
	return;
}

# Returns the Debian packages of the programs that check these files.
sub packages
{
	my ($top, @paths) = @_;

	return map { $_ eq 'perlcritic' ? 'libperl-critic-perl' : $_ }
	    map { programs($top, $_) } @paths;
}

sub spared_files { return lines($_[0], 'sed "/^#/d" regress/lint-spared') }

# Returns the files that have a linter and are not spared.  The top directory is
# left out, because a build may write into it.
sub new_files
{
	my ($top) = @_;
	my %spared = map { $_ => 1 } spared_files($top);

	return grep { !$spared{$_} && programs($top, $_) } sort(lines($top, <<'END'));
	for folder in .ci .github contrib doc etc include regress src; do
		[ ! -d $folder ] || find $folder -type f ! -name '*~'
	done
END
}

# Returns the new files that are not committed, not in the upstream branch, or
# changed by the last commit.  A tarball has none, and a clone of depth 1 has
# only those that are not committed.
sub changed_files
{
	my ($top) = @_;

	return if !-e "$top/.git";
	my %changed = map { $_ => 1 } lines($top, <<'END');
	set -- git --no-optional-locks --git-dir=.git -c core.quotePath=false
	base=$("$@" merge-base HEAD^ '@{upstream}' 2>/dev/null ||
	    "$@" rev-parse --quiet --verify HEAD^ || echo HEAD)
	"$@" diff --name-only "$base" HEAD
	"$@" status --porcelain -z --no-renames --untracked-files=all |
	    tr '\0' '\n' | cut -c 4-
END
	return grep { $changed{$_} } new_files($top);
}

1;
