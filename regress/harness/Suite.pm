# Suite.pm - lists the tests, and reads what their heads say about them.
#
# README describes the lines of a head.  A head with a mistake is an error, so
# that no test can drop out of all groups unnoticed.  This module uses only
# Debian's perl-base, because it runs before packages are installed.

package Suite;

use strict;
use warnings;

use Cwd qw(abs_path);

our @GROUPS = qw(quick main faults timers rejoin backup operations packages
    deploy gateway takeover releases upgrade analysis);
our @VERSIONS = (13 .. 19);

my $regress = abs_path(__FILE__) =~ s{/harness/[^/]+\z}{}r;

# Returns the lines of a test's head, as a hash of lists of words.
sub head
{
	my ($path) = @_;
	my %head = (Group => [], Needs => [], With => ['installed'],
	    'With --all' => []);

	return \%head if $path !~ /\.t\z/;
	open my $file, '<', $path or die "could not open \"$path\": $!\n";
	while (my $line = <$file>) {
		last if $line !~ /^#/;
		$head{$1} = [ split ' ', $2 ]
		    if $line =~ /^# (Group|Needs|With|With --all):(.*)/;
	}
	return \%head;
}

sub needs
{
	my ($head, $what) = @_;

	return scalar grep { $_ eq $what } @{$head->{Needs}};
}

# Returns the head of a test with its path, name and group.  Only the tests in t/
# must name a group; the others are in "quick" unless they do.
sub describe
{
	my ($path) = @_;
	my $head = head($path);
	my $group = "@{$head->{Group}}" || ($path =~ m{/t/[^/]+\z} ? '' : 'quick');

	grep { $_ eq $group } @GROUPS or
	    die "$path needs a line \"# Group: NAME\" with one of: @GROUPS\n";
	/^(?:installed|new-pgbackrest|(?:trixie|sid)-proxies|every-version|\d\d(?:,\d\d)?)\z/ or
	    die "$path cannot run with \"$_\"\n"
	    for @{$head->{With}}, @{$head->{'With --all'}};
	die "$path must be in the group \"releases\" to use the history\n"
	    if needs($head, 'history') && $group ne 'releases';
	return { %$head, path => $path, name => $path =~ s{.*/}{}r, group => $group };
}

# The paths of compiled tests are relative to the build directory.
sub tests
{
	my @compiled = map { s{^\Q$regress\E(.*)\.c\z}{obj/regress$1}r }
	    glob "'$regress/{unit/*_test,fuzz/*_fuzz,sim/sim,sim/pairs}.c'";

	return map { describe($_) } @compiled,
	    glob "'$regress/{tools,unit,sim,fuzz,t}/*.t'";
}

# Returns the version of PostgreSQL that tests use unless they name another.
sub installed_version
{
	my @versions = sort { $b <=> $a } map { m{/(\d+)/bin/} }
	    glob '/usr/lib/postgresql/*/bin/postgres';

	return $versions[0] // 0;
}

# Returns the suffixes, for regress/harness/logged, with which a test runs.
sub variants
{
	my ($test, $all) = @_;
	my @others = grep { $_ != installed_version() } @VERSIONS;

	return map { $_ eq 'installed' ? '' : "\@$_" }
	    map { $_ eq 'every-version' ? @others : $_ }
	    @{$test->{With}}, $all ? @{$test->{'With --all'}} : ();
}

1;
