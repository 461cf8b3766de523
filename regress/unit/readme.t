# readme.t - README and the pages for contributors are true.  They name the
# folders, files and pages that exist.  The commands in README are those of the
# tutorial, which t/490 runs, and its figures are those of the manual.

use strict;
use warnings;

use Cwd qw(abs_path);
use File::Basename qw(dirname);
use FindBin;
use lib "$FindBin::Bin/../t/lib";
use Test::More;

use Manual;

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

my %readme = map { $_->{title} => $_->{text} } Manual::parts(slurp('README.md'));

is(readlink 'README', 'README.md', 'README is a link to README.md');
is_deeply([ sort(slurp('doc/architecture.md') =~ /^\| `(src\S+)` /mg) ],
    [ sort glob 'src/*/' ], 'doc/architecture.md has every folder, and no other');
for my $page (grep { !/\.\d\.md\z/ } glob 'doc/*.md') {
	my @paths = slurp($page) =~ m{`((?:src|include|doc|regress|etc)/[^` ]*)}g;

	is_deeply([ grep { !/[A-Z]{3}/ && !-e } @paths ], [],
	    "$page names only files that exist");
}

my $guide = slurp('doc/CONTRIBUTING.md');
like($guide, qr/`\Q$_\E`/, "doc/CONTRIBUTING.md leads to $_")
    for glob '{contrib,regress}/{,*/}README';

my $tutorial = join '', Manual::code_blocks(Manual::source('failover-tutorial.7'));
my @commands = map { split /(?: &&)?\n/ } Manual::code_blocks($readme{'By hand'});
ok(scalar @commands, 'README.md has commands');
like($tutorial, qr/^(?:#|n1\$|app#) \Q$_\E$/m, "... as the tutorial has them: $_")
    for @commands;

my $measured = Manual::section('failover-measurements.7', 'Beside Patroni');
my %median = map { ("$_->[0]: $_->[1]" => $_->[3]) } Manual::rows($measured);
my @managers = ('failoverd', 'Patroni, defaults', 'Patroni, fastest');
my @figures = Manual::rows($readme{Figures});
ok(scalar @figures, 'README.md has figures');
for my $row (@figures) {
	my ($event, @seconds) = @$row;

	is_deeply(\@seconds, [ map { $median{"$_: $event"} // 'as above' } @managers ],
	    "... as measured: $event");
}
my ($version) = $measured =~ /(Patroni is version [\d.]+)/;
like($readme{Figures}, qr/\Q$version\E,/, '... and with the same Patroni');

done_testing;
