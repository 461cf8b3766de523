# recipes.t - whatever a user can paste from the manual stops at its first error.
# A shell block without prompts, and the command after a prompt, is one && chain.

use strict;
use warnings;

use Cwd qw(abs_path);
use File::Basename qw(dirname);
use FindBin;
use lib "$FindBin::Bin/../t/lib";
use Test::More;

use Manual qw(slurp);

chdir($ENV{FAILOVERD_SRC} // abs_path(dirname(__FILE__) . '/../..'))
    or BAIL_OUT("could not enter the source tree: $!");

my $programs = qr/apt|dnf|docker|echo|failoverctl|install|make|pg_\w+|psql|sed|systemctl/;
my %excused = (
	'contrib/quickstart ' => 'neither command depends on the other',
	'head -c 32 /dev/urandom | base64' => 'it only prints',
	'systemctl kill repmgrd;' => 'kill and stop may fail, and adopt checks the result',
	'until ' => 'it repeats what has failed',
	'failoverctl adopt n1 --yes &' => 'the page says what to wait for',
);
my %used;

# Returns the reason why a command would go on after an error, or nothing.
sub flaw
{
	local $_ = shift;

	return 'psql without ON_ERROR_STOP'
	    if s/\\\n//gr =~ /\bpsql\b(?!.*ON_ERROR_STOP)(?:[^&\n]*\ -\w*c\ ){2}|
	    \bpsql\b(?!.*ON_ERROR_STOP).*(?:<<|\ -f\ )/x;
	s/<<END\n.*?^END$//msg;
	s/'[^']*'|"(?:\\.|[^"\\])*"|(?<!\S)(#.*)/defined $1 ? '' : 'WORD'/ge;
	s/\\\n//g;
	s/(&&|\|)\s+/$1 /g;
	# A loop in a subshell ends at an error, and a missing line may be added.
	s/\(for [\w ]+; do\s+(.*) \|\| exit\s+done\)/$1/g;
	s/\(grep -q [^|]*\|\| (echo [^)]*)\)/$1/g;
	# Both programs fail if their input is missing.
	s/\| (?:\w+=\S+ +)?(?:grep|pg_restore)\b//g;
	return /(\n(?=\s*\S)|[;|]|(?<![&>])&(?!&)|<\(|export \w+=\$\()/ ? "\"$1\"" =~ s/\n/\\n/r : ();
}

sub commands
{
	my ($block) = @_;
	my ($kind) = $block =~ /```(\w*)/;
	my ($code) = Manual::code_blocks($block);

	return $code =~ /^\w*[\$#] +((?:.*\\\n)*(?:.*<<END\n(?s:.*?)^END|.*))/mg
	    if $kind eq 'console';
	return $kind eq 'sh' || $kind eq '' && $code =~ /^$programs /m ? $code : ();
}

ok(flaw($_), 'refused: ' . s/\n/\\n/gr) for "a\nb\n", "a && b\nc", 'a; b', 'a || b', 'a | b',
    'a &', 'diff <(a) b', 'export A=$(a)', 'psql -c a -c b', "psql <<END\na;\nEND",
    "(for n in 1 2; do\n a || break\ndone) && b";

for my $page ('README.md', grep { !/internals|measurements|protocol|rules/ } glob 'doc/*.?.md') {
	my @flaws;

	for my $part (Manual::parts(slurp($page))) {
		# These blocks show the syntax of commands.
		next if $part->{title} eq 'Synopsis';
		my @blocks = $part->{text} =~ /$Manual::fence/g;
		shift @blocks if $page =~ /failoverctl/ && $part->{text} =~ /\A\s*```\n/;

		for my $command (map { commands($_) } @blocks) {
			my $flaw = flaw($command) // next;
			my ($excuse) = grep { index($command, $_) == 0 } keys %excused;

			$excuse ? $used{$excuse}++ : push @flaws, "$part->{title}: $flaw in $command";
		}
	}
	is(join("\n", @flaws), '', "$page stops at the first error");
}
is_deeply([ grep { !$used{$_} } keys %excused ], [], 'every exception is needed');

done_testing;
