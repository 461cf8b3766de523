# readme.t - README is true: its tables name the folders and the pages that
# exist, its commands are those of the tutorial, which t/490 runs, and its
# figures are those of the page of measurements.

use strict;
use warnings;

use Cwd qw(abs_path);
use File::Basename qw(basename dirname);
use File::Find qw(find);
use Test::More;

chdir($ENV{FAILOVERD_SRC} // abs_path(dirname(__FILE__) . '/../..'))
    or BAIL_OUT("could not enter the source tree: $!");

sub
slurp
{
	my ($path) = @_;

	open my $file, '<', $path or BAIL_OUT("could not open $path: $!");
	local $/;
	return <$file>;
}

my $readme = slurp('README');

# The indented lines of a section, of which there must be some.
sub
rows
{
	my ($title) = @_;
	my ($text) = $readme =~ /^\Q$title\E\n-+\n(.*?)(?:\n\n\n|\z)/ms;
	my @rows = ($text // '') =~ /^ {4}(\S.*)/mg;

	ok(scalar @rows, "README has \"$title\"");
	return @rows;
}

sub first_words { return [ sort map { (split)[0] } @_ ] }

my %folders = ('include/' => 1);
find(sub { $folders{"$File::Find::dir/"} = 1 if /\.c$/ }, 'src');
is_deeply(first_words(rows('Where to look')), [ sort keys %folders ],
    '... with every folder of src, and no other');

my @pages = map { basename($_) =~ s/\.(\d)$/($1)/r } glob 'doc/*.[1-9]';
push @pages, grep { -f } qw(NEWS contrib/README regress/README),
    glob '{contrib,regress}/*/README';
is_deeply(first_words(rows('Documentation')), [ sort @pages ],
    '... with every page, and no other');

my $tutorial = slurp('doc/failover-tutorial.7');
like($tutorial, qr/^(?:#|n1\$|app\$) \Q$_\E$/m, "... as the tutorial has it: $_")
    for rows('Install and run');

my $measured = slurp('regress/bench/README');
for my $row (rows('Figures')) {
	my ($event, $median) = $row =~ /^(.*?) {2,}(\d+) ms$/;

	like($measured, qr/^ +\Q$event\E +\d+ +$median +\d+$/m,
	    "... as measured: $event");
}

done_testing;
