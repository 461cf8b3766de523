# links.t - every link in a Markdown file leads to a file of the project and to a
# heading in it, and every section that a test reads is in the manual.

use strict;
use warnings;

use Cwd qw(abs_path);
use File::Basename qw(basename dirname);
use File::Find qw(find);
use FindBin;
use lib "$FindBin::Bin/../t/lib";
use Test::More;

use Manual qw(slurp);

chdir($ENV{FAILOVERD_SRC} // abs_path("$FindBin::Bin/../.."))
    or BAIL_OUT("could not enter the source tree: $!");

# Returns the anchors that a code host gives the headings of a file.
sub anchors
{
	my ($path) = @_;
	my %count;

	return { map { ($count{$_}++ ? "$_-" . ($count{$_} - 1) : $_) => 1 }
	    map { lc Manual::plain($_->{title}) =~ s/[^\w -]//gr =~ tr/ /-/r }
	    Manual::parts(slurp($path)) };
}

my %anchors;

sub leads_somewhere
{
	my ($from, $target) = @_;
	my ($file, $anchor) = split /#/, $target, 2;
	my $path = length $file ? dirname($from) . "/$file" : $from;

	return 0 if $target =~ m{\A(?:/|\z)} || !-e $path;
	return !defined $anchor || ($anchors{$path} //= anchors($path))->{$anchor};
}

# The top directory is not searched further, because a build may write into it.
my @files = glob '*.md';
find(sub { push @files, $File::Find::name if /\.md\z/ },
    grep { -d } qw(.ci .github contrib doc etc include regress src));
cmp_ok(scalar @files, '>', 20, 'the Markdown files are found');
for my $path (sort @files) {
	my $text = slurp($path) =~ s/^````.*?^````\n//msgr =~
	    s/$Manual::fence|`[^`]*`|<!--(?s:.*?)-->//gr;
	my @targets = grep { defined && !/^[a-z]+:/ } $text =~
	    /\]\(([^\s)]*)|^\[[^]]+\]: +(\S+)|\b(?:href|src|srcset)="([^"]*)"/mg;

	is_deeply([ grep { !leads_somewhere($path, $_) } @targets ], [],
	    "$path has no broken link");
}

# These tests take minutes, so a renamed section should not wait for them.
my %titles = map { $_->{title} => 1 } map { Manual::parts(slurp($_)) } @files;
for my $path (glob 'regress/t/*.t regress/t/lib/*.pm') {
	my $code = slurp($path);

	while ($code =~ /Manual::\w+\((?:'([^']+)'|\$\w+),\s+'([^']+)'|
	    \b(?:type|steps)\('([A-Z][^']+)'/gx) {
		my ($page, $title) = ($1, $2 // $3);

		ok(defined $page ? eval { Manual::section($page, $title) } :
		    $titles{$title}, basename($path) . " finds \"$title\"");
	}
}

done_testing;
