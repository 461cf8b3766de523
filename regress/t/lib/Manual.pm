# Manual.pm - reads the Markdown of the manual, so that tests can compare it with
# the programs and run its examples.  A PAGE is named as "failover.7".

package Manual;

use strict;
use warnings;

use Cwd qw(abs_path);
use Exporter qw(import);
use File::Basename qw(dirname);

our @EXPORT_OK = qw(slurp);

my $top = $ENV{FAILOVERD_SRC} // abs_path(dirname(__FILE__) . '/../../..');

our $fence = qr/^ *```.*\n(?s:.*?)^ *```\n/m;

# Returns the content of a file, which must exist.
sub slurp
{
	my ($path) = @_;

	open my $file, '<', $path or die "could not open \"$path\": $!\n";
	local $/;
	return scalar <$file>;
}

# Returns the man pages of version 0.3.0.  Each name must go on working.
sub released
{
	return qw(failover-archive.7 failover-backup.7 failover-backup.8
	    failover-clients.7 failover-configuration.7 failover-copy.8
	    failover-deploy.7 failover-findings.7 failover-gateway.8
	    failover-guard.8 failover-install.7 failover-internals.8
	    failover-ip.8 failover-limits.7 failover-page.7 failover-protocol.7
	    failover-provision.8 failover-replication.7 failover-rules.7
	    failover-security.7 failover-settings.7 failover-sites.7
	    failover-takeover.7 failover-tutorial.7 failover-upgrade.7
	    failover-upgrade.8 failover.7 failoverctl.1 failoverd-archive.1
	    failoverd.8 failoverd.conf.5);
}

# missing(LISTING) returns those of them that a list of installed files lacks.
sub missing
{
	my ($listing) = @_;

	return grep { my $section = substr $_, -1;
	    $listing !~ m{/man$section/\Q$_\E(?:\.gz)?(?: |$)}m } released();
}

sub source
{
	my ($page) = @_;

	open my $file, '<', "$top/doc/$page.md" or
	    die "could not open \"doc/$page.md\": $!\n";
	local $/ = undef;
	return scalar <$file>;
}

# parts(TEXT) returns { level, title, text } for each heading.  The text ends at
# the next heading of any level.
sub parts
{
	my @parts = ({ level => 0, title => '', text => '' });

	for ($_[0] =~ /$fence|.*\n/g) {
		if (/\A(#+) (.*)/) {
			push @parts, { level => length $1, title => $2, text => '' };
		} else {
			$parts[-1]{text} .= $_;
		}
	}
	return grep { $_->{level} } @parts;
}

# section(PAGE, TITLE) returns the source of a section with its subsections.
sub section
{
	my ($page, $title) = @_;
	my @parts = parts(source($page));

	shift @parts while @parts && $parts[0]{title} ne $title;
	my $first = shift @parts or die "$page has no section \"$title\"\n";
	my $text = $first->{text};
	for (@parts) {
		last if $_->{level} <= $first->{level};
		$text .= '#' x $_->{level} . " $_->{title}\n$_->{text}";
	}
	return $text;
}

# plain(TEXT) returns the words of a text on one line, without their markup.
sub plain
{
	return $_[0] =~ s/\s+/ /gr =~ s/^ | $//gr =~ s/\[([^]]*)\]\(\S*?\)/$1/gr =~
	    s/`([^`]*)`|\\(\W|_)|\*\*/$1 \/\/ $2 \/\/ ''/ger;
}

# items(TEXT) returns [ term, text ] for each item of the outer lists that begins
# with a term.  The text is the item's first paragraph.  Both are plain.
sub items
{
	return map { /\A(\*\*.+?\*\*|`[^`]+`(?:,\s+`[^`]+`)*(?:\s+\(\w+\))?):(.*)/s ?
	    [ map { plain($_) } @{[ $1, $2 ]} ] : () }
	    $_[0] =~ s/$fence//gr =~ /^(?:-|\d+\.) (.*\n(?: +\S.*\n)*)/mg;
}

# rows(TEXT) returns the cells of each row of the tables, except for their heads.
sub rows
{
	return map { [ map { s/^ +| +$//gr } /\|((?:\\\||[^|])*)(?=\|)/g ] }
	    $_[0] =~ s/^\|.*\n\|[-:| ]+\n//mgr =~ /^(\|.*)/mg;
}

# code_blocks(TEXT) returns the contents of the code blocks.
sub code_blocks
{
	return map { my ($indent) = /\A( *)/; s/\A.*\n|.*\n\z//gr =~ s/^$indent//mgr }
	    $_[0] =~ /$fence/g;
}

# The manual's network 10.0.0.0/24 becomes that of the hosts of Host.pm.
sub on_hosts { return section(@_) =~ s/\b10\.0\.0\./10.77.0./gr }

# displays(PAGE, TITLE) returns the code blocks of a section.
sub displays { return code_blocks(on_hosts(@_)) }

# commands(PAGE, TITLE, COUNT) returns the arguments of each failoverctl command in
# the numbered steps of a section.  It dies unless there are COUNT, so that no test
# overlooks a new step.
sub commands
{
	my ($page, $title, $count) = @_;
	my @commands = map { [split] } map { /`failoverctl\s([^`]+)`/g }
	    section($page, $title) =~ /^\d+\. (.*\n(?: +\S.*\n)*)/mg;

	@commands == $count or die "\"$title\" does not have $count commands\n";
	return @commands;
}

# steps(PAGE, TITLE) returns { on, root, line, output } for each command that
# follows a prompt such as "n1$" or "app#".  The prompt "nodes" gives a step
# for each of n1 to n3.  Blocks that are marked "sh" or "sql" are no steps.
sub steps
{
	my @blocks = grep { !/\A *```(?:sh|sql)\n/ } on_hosts(@_) =~ /$fence/g;
	my @steps;

	for (split /^(?=\w+[\$#] )/m, join '', map { code_blocks($_) } @blocks) {
		my ($on, $prompt, $line, $output) = /\A(\w+)([\$#])[ ]
		    ((?:.*\\\n)* (?:.*<<END\n(?s:.*?)^END | .*))\n((?s:.*))/mx or
		    die "no prompt in: $_";

		push @steps, map { { on => $_, root => $prompt eq '#',
		    line => $line, output => $output =~ s/^\n//mgr } }
		    $on eq 'nodes' ? qw(n1 n2 n3) : $on;
	}
	return @steps;
}

1;
