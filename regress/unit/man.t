# man.t - the man pages: mandoc finds nothing to complain about, and what one
# page calls another by is there.  failoverctl(1) describes each command with
# the options of its table.

use strict;
use warnings;

use Cwd qw(abs_path);
use File::Basename qw(basename dirname);
use Test::More;

my $top = $ENV{FAILOVERD_SRC} // abs_path(dirname(__FILE__) . '/../..');
my @pages = sort glob "$top/doc/*.[1-9]";
my %ours = map { basename($_) =~ /^(.*)\.(\d)$/; ("$1 $2" => $1) } @pages;

# The former name of a merged page leads to a page that has a text.
my %merged = map { `head -n 1 '$_'` =~ m{^\.so man(\d)/(.*\.\1)$} ?
    ($_ => "$top/doc/$2") : () } @pages;
@pages = grep { !$merged{$_} } @pages;
ok(-f $merged{$_} && !$merged{ $merged{$_} }, basename($_) . ' leads to a page')
    for sort keys %merged;

cmp_ok(scalar @pages, '>=', 6, 'the pages are found');
for my $page (@pages) {
	my $name = basename($page);

	open my $lint, '-|', 'mandoc', '-T', 'lint', '-W', 'warning', $page
	    or BAIL_OUT("could not run mandoc: $!");
	my @complaints = <$lint>;
	close $lint;
	is_deeply(\@complaints, [], "$name: no complaint of mandoc");

	open my $text, '<', $page or BAIL_OUT("could not open $page: $!");
	my (@dangling, %seen);
	while (<$text>) {
		next if !/^\.(?:It )?Xr (\S+) (\d)/ || $seen{"$1 $2"}++;
		my ($called, $section) = ($1, $2);

		push @dangling, "$called($section)" if $called =~ /^failover/
		    && !$ours{"$called $section"};
	}
	is_deeply(\@dangling, [], "$name: every page of ours exists");
}

# The HTML manual.
my $build = $ENV{FAILOVERD_BUILD} // '.';
delete @ENV{qw(MAKEFLAGS MFLAGS MAKELEVEL)};
is(system('make', '-s', '-C', $build, 'html', 'V=1'), 0, '"make html" succeeds');
my %linked;
for my $path (glob "$build/html/*.html") {
	open my $html, '<', $path or BAIL_OUT("could not open $path: $!");
	$linked{ basename($path) } =
	    [ join('', <$html>) =~ /href="(?:[^"]*\/)?(failover[^"#]*)"/g ];
}
is_deeply([ sort @{ $linked{'index.html'} } ],
    [ sort map { basename($_) . '.html' } @pages ], '... with an index of all pages');
my %listed = map { $_ => 1 } @{ $linked{'failover.7.html'} };
is_deeply([ grep { !$listed{$_} } @{ $linked{'index.html'} } ],
    ['failover.7.html'], '... and failover(7) has links to all others');
is_deeply([ grep { !$linked{$_} } map { @$_ } values %linked ], [],
    '... of which none is broken');
is_deeply($linked{ basename("$_.html") }, $linked{ basename("$merged{$_}.html") },
    '... and ' . basename($_) . ' shows its page') for sort keys %merged;

sub help
{
	my $program = "$build/failoverctl";

	open my $pipe, '-|', $program, 'help', @_
	    or BAIL_OUT("could not run $program: $!");
	return join '', <$pipe>;
}

sub options_in { return $_[0] =~ /^  (?:-., )?--([a-z0-9-]+)/mg }

# For each command, the whole text of its items, and their headings alone.
open my $file, '<', "$top/doc/failoverctl.1" or BAIL_OUT("no manual: $!");
my ($general, $list) = join('', <$file>) =~ /(.*)^\.Sh COMMANDS$(.*?)^\.Sh /ms;
my ($depth, @items, %text, %heading) = (0);
for (split /^/, $list) {
	$depth += /^\.Bl/ - /^\.El/;
	push @items, '' if /^\.It/ && $depth == 1;
	$items[-1] .= $_ if @items && $depth > 0;
}
for my $item (@items) {
	my ($head) = $item =~ /\A(\.It Xo.*?^\.Xc|[^\n]*)/ms;

	$text{$_} .= $item for $head =~ /(?:\A\.It (?:Xo\n\.)?| , )Cm (\S+)/g;
	$heading{$1} .= "$head\n" if $head =~ /Cm (\S+)/;
}

my @commands = help() =~ /^  ([a-z][a-z-]*)  /mg;
is_deeply([ sort keys %text ], [ sort @commands ],
    'failoverctl(1) has exactly the commands of the program');
my %global = map { $_ => 1 } options_in(help());
like($general, qr/^\.It Fl (?:. , )?-$_\s/m, "... and the option --$_")
    for sort keys %global;
for my $command (@commands) {
	my %has = map { $_ => 1 } options_in(help($command));

	is_deeply([ grep { !$global{$_} && $text{$command} !~ /Fl (?:.* )?-$_\s/ }
	    sort keys %has ], [], "$command: the manual has every option");
	is_deeply([ grep { !$has{$_} } ($heading{$command} // '') =~
	    / -([a-z][a-z0-9-]*)/g ], [], '... and no other');
}

done_testing;
