# Manual.pm - reads the examples of a manual page, so that tests can run them
# on the hosts of Host.pm.  The manual's network 10.0.0.0/24 is replaced by the
# hosts' network.

package Manual;

use strict;
use warnings;

use Host;

# section(PAGE, TITLE) returns the mdoc source of a section, up to the next
# heading of the same or a higher level.
sub section
{
	my ($page, $title) = @_;
	my $source = Host::slurp("$ENV{FAILOVERD_SRC}/doc/$page") =~ s/\\&//gr;
	my (undef, $text) = $source =~ /^(\.S[hs]) \Q$title\E\n(.*?)^(?:\1|\.Sh) /ms or
	    die "$page has no section \"$title\"\n";

	return $text =~ s/\\e/\\/gr =~ s/\b10\.0\.0\./10.77.0./gr;
}

# displays(PAGE, TITLE) returns the literal displays (.Bd) of a section.
sub displays { return section(@_) =~ /^\.Bd [^\n]*\n(.*?)^\.Ed$/msg }

# steps(PAGE, TITLE) returns { on, root, line, output } for each command that
# follows a prompt such as "n1$" or "app#".  The prompt "nodes" gives a step
# for each of n1 to n3.
sub steps
{
	my @steps;

	for (split /^(?=\w+[\$#] )/m, join '', displays(@_)) {
		my ($on, $prompt, $line, $output) = /\A(\w+)([\$#])[ ]
		    (.*<<END\n(?s:.*?)^END | (?:.*\\\n)*.*)\n((?s:.*))/mx or
		    die "no prompt in: $_";

		push @steps, map { { on => $_, root => $prompt eq '#',
		    line => $line, output => $output =~ s/^\n//mgr } }
		    $on eq 'nodes' ? qw(n1 n2 n3) : $on;
	}
	return @steps;
}

1;
