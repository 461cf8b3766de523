# man.t - the manual: every page becomes a man page without a complaint of mandoc,
# and a page of HTML.  No name of a release is lost.  failoverctl(1) describes each
# command with the options of its table.

use strict;
use warnings;

use Cwd qw(abs_path);
use File::Basename qw(basename dirname);
use FindBin;
use lib "$FindBin::Bin/../t/lib";
use Test::More;

use Manual qw(slurp);

my $top = $ENV{FAILOVERD_SRC} // abs_path(dirname(__FILE__) . '/../..');
my $build = $ENV{FAILOVERD_BUILD} // '.';
my @pages = map { basename($_, '.md') } sort glob "$top/doc/*.[1578].md";
my %merged = map {
	my $page = $_;

	map { $_ => $page } Manual::source($page) =~ /^<!-- alias: (\S+) -->$/mg;
} @pages;

sub words { return map { lc } $_[0] =~ /[[:alnum:]]+/g }

delete @ENV{qw(MAKEFLAGS MFLAGS MAKELEVEL)};
is(system('make', '-s', '-C', $build, 'man', 'html', 'V=1'), 0,
    '"make man html" succeeds');

my %exists = map { $_ => 1 } @pages, keys %merged;
is_deeply([ grep { !$exists{$_} } Manual::released() ], [],
    'every name of a release is a page or an alias');
is(slurp("$build/man/$_"), '.so man' . substr($merged{$_}, -1) . "/$merged{$_}\n",
    "$_ leads to its page") for sort keys %merged;

# What a man page leaves out: pictures, comments, targets of links, and markup.
my $unseen = qr/^```mermaid\n.*?^```\n | !\[[^]]*\] | <!--.*?--> | (?<=\])\(\S*?\) |
    ```\w*/msx;
for my $page (@pages) {
	my ($name, $source) = ($page =~ s/\.\d\z//r, Manual::source($page));
	my $shown = `mandoc -T utf8 '$build/man/$page'` =~ s/.\x08//gr;
	my %count;

	is(scalar `mandoc -T lint -W warning '$build/man/$page' 2>&1`, '',
	    "$page: no complaint of mandoc");
	like($shown, qr/^NAME\n +\Q$name\E - \S/m, '... whatis can read it');
	is_deeply([ $shown =~ /(.*(?:ROFF|``|\*\*\w|\w\]\(|<!--|\\f[BIR]).*)/g ], [],
	    '... it shows no markup');
	$count{$_}++ for words($shown);
	is_deeply([ grep { --$count{$_} < 0 } words($source =~ s/$unseen//gr) ], [],
	    '... and every word of its source');
	is_deeply([ grep { !$exists{ s/\((\d)\)/.$1/r } }
	    $source =~ /\b(failover[\w.-]*\(\d\))/g ], [],
	    '... every page of ours that it names exists');
}

# The HTML manual.
my %html = map { basename($_) => slurp($_) } glob "$build/html/*.html";
is_deeply([ grep { $html{'index.html'} !~ /href="\Q$_\E\.html[#"]/ } @pages ], [],
    'doc/README.md lists every page');
for my $name ('index.html', map { "$_.html" } @pages) {
	is_deeply([ grep {
		my ($file, $id) = split /#/;
		my $target = $html{ $file || $name };

		!defined $target || defined $id && $target !~ /id="\Q$id\E"/;
	} $html{$name} =~ /href="([^":]*)"/g ], [], "$name has no broken link");
}
is($html{"$_.html"}, $html{"$merged{$_}.html"}, "$_.html shows its page")
    for sort keys %merged;

sub help
{
	my $program = "$build/failoverctl";

	open my $pipe, '-|', $program, 'help', @_
	    or BAIL_OUT("could not run $program: $!");
	return join '', <$pipe>;
}

sub options_in { return $_[0] =~ /^  (?:-., )?--([a-z0-9-]+)/mg }

# For each command, the whole text of its sections, and their synopses alone.
my $general = Manual::section('failoverctl.1', 'Description');
my (%text, %heading);
for my $part (grep { $_->{level} == 4 }
    Manual::parts(Manual::section('failoverctl.1', 'Commands'))) {
	my ($synopsis) = Manual::code_blocks($part->{text});

	for (split /^failoverctl /m, $synopsis // '') {
		my ($command) = /^(\S+)/ or next;

		$text{$command} .= $part->{text};
		$heading{$command} .= $_;
	}
}

my @commands = help() =~ /^  ([a-z][a-z-]*)  /mg;
is_deeply([ sort keys %text ], [ sort @commands ],
    'failoverctl(1) has exactly the commands of the program');
my %global = map { $_ => 1 } options_in(help());
like($general, qr/^- (?:`-.`, )?`--$_[ `]/m, "... and the option --$_")
    for sort keys %global;
for my $command (@commands) {
	my %has = map { $_ => 1 } options_in(help($command));

	is_deeply([ grep { !$global{$_} && $text{$command} !~ /--$_(?![\w-])/ }
	    sort keys %has ], [], "$command: the manual has every option");
	is_deeply([ grep { !$has{$_} } ($heading{$command} // '') =~
	    /--([a-z][a-z0-9-]*)/g ], [], '... and no other');
}

done_testing;
