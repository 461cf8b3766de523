#!/usr/bin/perl
#
# layers.t - a folder of src uses only those that stand before it.
#
# Read off the includes, the prototypes and the objects.  A header in
# include/FOLDER counts as the subfolder of its .c, or else as FOLDER, so putting
# one there hides nothing.

use strict;
use warnings;
use Cwd qw(abs_path);
use File::Basename qw(basename dirname);
use File::Find qw(find);
use Test::More;

my $build = abs_path($ENV{FAILOVERD_BUILD} || '.');
my $source = abs_path($ENV{FAILOVERD_SRC} || '.');

# A subfolder that is not listed here is a part of its parent.
my @layers = qw(core core/raft core/state core/health core/decide core/node lib
    host takeover guard net consensus postgres postgres/wal postgres/data
    postgres/config postgres/sql takeover/server configuration upgrade clone
    execute/fence execute/tasks execute pgbackrest membership clone/coordinator
    backup checks outages window health clients health/verdict alarms status web
    control agent preload);
# Programs may use every layer, and nothing may use them.
my @programs = map { 'bin/' . basename($_) } glob "$source/src/bin/*";

# The first release had two structs of each of these names, and its names stay.
my %first_release = map { $_ => 1 }
    qw(command job look options part restart target);

# Faults that are known, one a line, in the words of this test.
my %excepted = map { $_ => 0 } grep { $_ ne '' } split /\n/, <<'END';
END

my %rank = map({ $layers[$_] => $_ } 0 .. $#layers);
$rank{$_} = @layers for @programs;

sub may_use
{
	my ($user, $used) = @_;

	return 1 if $user eq $used;
	# The guard must survive what breaks the others, and so must PostgreSQL.
	return $user !~ /^(?:guard|preload)$/ && $rank{$used} < $rank{$user};
}

# none NAME, FAULT => WHERE...: a test that there is none but the excepted.
sub none
{
	my ($name, %faults) = @_;

	$excepted{$_}++ for grep { exists $excepted{$_} } keys %faults;
	my @left = grep { !exists $excepted{$_} } sort keys %faults;
	return ok(!@left, $name) || diag(map { "$_ ($faults{$_})\n" } @left);
}

# --- the files ----------------------------------------------------------------

chdir $source or die "could not enter \"$source\": $!\n";
my %text;
find({ no_chdir => 1, wanted => sub {
	return if !/\.[ch]$/;
	open my $file, '<', $_ or die "could not open \"$_\": $!\n";
	$text{$_} = do { local $/; <$file> } =~ s{/\*.*?\*/}{}gsr;
} }, qw(src include regress/sim));

sub layer_of
{
	my ($name) = dirname($_[0]) =~ m{^\w+/(.*)};

	$name = dirname($name) while !exists $rank{$name} && $name =~ m{/};
	return $name;
}

my %folder = map { $_ => layer_of($_) } grep { /^src/ } keys %text;
my @sources = sort grep { /\.c$/ } keys %folder;
my @shared = sort grep { /^include/ } keys %text;
my %seen = map { $_ => 1 } values %folder;
is_deeply([ sort keys %seen ], [ sort keys %rank ],
    'every folder has its place in the order') or die "cannot go on\n";

my %homeless;
for my $header (@shared) {
	my ($top, $name) = $header =~ m{^include/(?:(\w+)/)?(.*)\.h$};
	my ($own) = grep { $top && m{^src/$top/(?:.*/)?\Q$name\E\.c$} } @sources;
	my ($first) = grep { $top && m{^$top(?:/|$)} } @layers;

	$folder{$header} = $own ? $folder{$own} : $first;
	$homeless{"$header has no folder"} = 'move it' if !$folder{$header};
}
none('every shared header is in include/FOLDER', %homeless)
    or die "cannot go on\n";

# --- includes -----------------------------------------------------------------

# As the compiler finds them: beside the file, then in include/.
my (%includes, %faults);
for my $path (sort keys %text) {
	for my $name ($text{$path} =~ /^\s*#\s*include\s*"([^"]+)"/mg) {
		my ($found) = grep { -e } dirname($path) . "/$name",
		    "include/$name";

		next if !defined $found && $name eq 'config.h';
		$found = abs_path($found) =~ s{^\Q$source\E/}{}r if $found;
		push @{ $includes{$path} }, $found if $found;
		next if !$folder{$path};
		# Macros only, which the guard shares with the agent.
		next if $found && $found =~ m{^include/core/(?:limits|mutant)\.h$};
		$faults{"$folder{$path} includes $name"} = $path
		    if !$found || !$folder{$found} ||
		    !may_use($folder{$path}, $folder{$found});
	}
}
cmp_ok(scalar keys %includes, '>=', scalar @sources, 'the includes are read');
none('no folder includes a later one', %faults);

my %users;
for my $path (grep { /\.c$/ } keys %text) {
	my @left = ($path);

	while (defined(my $next = pop @left)) {
		push @left, grep { !$users{$_}{ dirname($path) }++ }
		    @{ $includes{$next} };
	}
}
none('a header that one folder uses stands beside its .c', map {
    (basename($_) . ' is not shared' => join ' ', keys %{ $users{$_} }) }
    grep { keys %{ $users{$_} } < 2 } @shared);

# --- symbols ------------------------------------------------------------------

my %source_of = map { ("$build/obj/" . s/c$/o/r => $_) } @sources;
my (%definers, %wanted, %declared);
open my $pipe, '-|', 'nm', '-A', '-g', sort keys %source_of
    or die "could not run nm: $!\n";
while (<$pipe>) {
	my ($object, $type, $name) = /^(.*):[0-9a-f ]* (\w) (\S+)$/ or next;
	my $path = $source_of{$object};

	next if $name =~ /^__/;		# These are the compiler's own.
	if ($type =~ /^[Uwv]$/) {
		push @{ $wanted{$path} }, $name;
	} else {
		push @{ $definers{$name} }, $folder{$path};
	}
}
close $pipe or die "nm did not succeed; run \"make\"\n";
$declared{$_} = [ $text{$_} =~
    /^(?!static|typedef)(?:[a-z][\w \t*]*?[ \t*])?(\w+)\(/mg ]
    for grep { /\.h$/ } keys %folder;

# beyond VERB, PATH => [SYMBOL...]...: those that only later folders define.
# postgres.h declares functions of all the subfolders of src/postgres.
sub beyond
{
	my ($verb, %symbols) = @_;
	my ($count, %found) = (0);

	for my $path (sort keys %symbols) {
		for my $name (grep { $definers{$_} } @{ $symbols{$path} }) {
			my @folders = @{ $definers{$name} };

			$count++;
			$found{"$folder{$path} $verb $name"} =
			    "$path; it is in @folders"
			    if !grep { may_use($folder{$path}, $_) ||
			    ($verb eq 'declares' && $path =~ m{^include/postgres/} &&
			    m{^postgres/}) } @folders;
		}
	}
	cmp_ok($count, '>', scalar @sources, "what each file $verb is read");
	return %found;
}
none('no folder calls into a later one', beyond('calls', %wanted));
none('no header declares what a later folder defines',
    beyond('declares', %declared));

# --- one of each --------------------------------------------------------------

# Each row has a pattern of library functions, and the files that may call them.
my @reserved = (
	[ 'opendir|fdopendir|scandir|n?ftw|fts_open|glob', 'lib/directory.c' ],
	[ 'statvfs', 'lib/file_read.c' ],
	[ 'popen|system|uv_spawn' ],
	# The guard uses no other folder, and process 1 forks without an exec.
	[ 'v?fork', qw(lib/child_process.c guard/failover-guard.c
	    guard/guard_start.c bin/failoverd/process_one.c) ],
	[ 'posix_spawnp?', 'execute/fence/guard_link.c' ],
	# Tasks and requests have lifetimes of their own; see lib/background.h.
	[ 'workers_queue', qw(lib/background.c agent/host_world.c
	    control/request_wait.c) ],
	# All but the first poll their connections.
	[ 'PQ(?:connect(?:db|Start|Poll)|ping|setdb|reset)\w*',
	    qw(postgres/sql_session.c postgres/sql/probe_session.c
	    postgres/config/postgres_tls_handshake.c
	    bin/failover-gateway/console.c) ],
	# These fetch files as binary results.
	[ 'PQexec\w*', qw(bin/failover-copy/failover-copy.c
	    bin/failover-upgrade/fetch_catalogs.c) ],
);
for (@reserved) {
	my ($functions, @allowed) = @$_;
	my @callers = grep { grep { /^(?:$functions)(?:64)?$/ } @{ $wanted{$_} } }
	    sort keys %wanted;

	is("@callers", join(' ', sort map { "src/$_" } @allowed),
	    "the files that call $functions");
}

# --- views --------------------------------------------------------------------

# Any role can lock a view; see include/postgres/probe_sql.h.  The files that are
# left out work on private servers or before a takeover, or only print hints.
my $view = qr/pg_(?:file_settings|hba_file_rules|locks|prepared_xacts
    |replication_slots|stat_(?!get_|file|tmp|statements\|)\w+)/x;
my $left_out = qr{^src/(?:takeover/|bin/failover-(?:upgrade|backup)/
    |postgres/data/since_initdb|checks/check_judge)}x;
none('no statement reads a view in place of its function', map {
	my $path = $_;
	my $banned = $path =~ $left_out ? qr/pg_settings/ : qr/pg_settings|$view/;

	map { ("$path reads $_" => 'call the function') }
	    $text{$path} =~ /\b($banned)\b(?!\(|\.track)/g;
} sort keys %folder);

# --- wording ------------------------------------------------------------------

# Only the reader of stored backup outcomes may search a text for our own words.
# The test sees phrases, and any word that is sought in a message.
my $string = qr/(?:"(?:[^"\\\n]|\\.)*"\s*)+/;
my $search = qr/\b(?:str(?:case)?str|strn?(?:case)?cmp|sscanf|memmem|text_starts)
    (\((?:[^()"]++|"(?:[^"\\]|\\.)*"|(?-1))*\))/x;
my (%macros, %sought, $written);
my %may_seek = map { $_ => 1 } map { split /\|/ } grep { !/^#/ } split /\n/, <<'END';
# Other programs write these, and our messages happen to contain them too.
certificate|locale| HINT: |WARN: |error: |\nPid: |forwarding failed|not paused|line |
pg_restore: error: |unrecognized configuration parameter \"|database system |
listening on|listening on |archive command |cannot match| failed: |postgres: |
closed the connection|could not access file |could not load |could not fork
not connected|START WAL LOCATION: |shut down|in production|syncing data to disk
# These are typed by the user, or are the whole value of a field.
 days ago|given back|not kept|type|(no profile)
# These belong to the formats of our files.
before it: |the copy is whole\nincarnation |ALTER SYSTEM: |
what is to change is fetched into a stage|never used: reserved by failoverd
The CA of this cluster is kept elsewhere.\n
END

sub words_in
{
	return map { join '', /"((?:[^"\\]|\\.)*)"/g } $_[0] =~ /$string/g;
}

/^#define (\w+)\s+($string)$/ and $macros{$1} = $2
    for map { split /\n/ } values %text;
for my $path (grep { !/backup_outcome\.c$/ } sort keys %folder) {
	my $code = $text{$path} =~ s/^#(?:include|define \w+\s+$string$).*//mgr;

	$code =~ s/'(?:[^'\\]|\\.)'|\b(?:strlen|sizeof)\(\w+\)/0/g;
	$code =~ s{\b([A-Z_]{4,})\b}{$macros{$1} // $1}ge;
	for my $call ($code =~ /$search/g) {
		my $wanted = $call =~ /^\([^,]*\b(?:errmsg|message|hint|why)\b/ ?
		    qr/[a-z]{4}/ : qr/[a-z]{2} [a-z]{2}|\w{4}: $/;

		# What begins with "# " is a mark in a configuration file.
		$sought{$_} = $path for grep { /$wanted/ && !/^(?:\\n)?# / }
		    map { split /%\*?(?:\[.*?\]|\w+)/ } words_in($call);
	}
	$written .= join "\n", '', words_in($code =~ s/$search//gr);
}
cmp_ok(scalar keys %sought, '>', 50, 'the searches in texts are read');
none('no program decides by the wording of our own messages',
    map { ("$sought{$_} looks for \"$_\"" => 'send a field') }
    grep { !exists $may_seek{$_} && index($written, $_) >= 0 } keys %sought);
is(join('|', grep { !$sought{$_} } sort keys %may_seek), '',
    'all words that may be sought still are');

# --- format levels ------------------------------------------------------------

none('only the codec and state_apply() read the format level of a state',
    map { ("$_ reads a format level" => 'a coordinator has raised it') }
    grep { !m{^src/core/state/|^include/core/(?:state|command)\w*\.h} &&
    $text{$_} =~ /\bLEVEL_(?:ARCHIVE|BACKUP|WATCH|CONFIGURATION|SITES|UPGRADE|RECOVERY)\b|
    (?:state|report)(?:\.|->)level\b(?!\ =)/x && $_ ne 'src/net/wire.c' } keys %folder);

# --- paths --------------------------------------------------------------------

# So long a precision is meant for a path or an error; see path.h and shorten.h.
open my $spared, '<', 'regress/lint-spared' or die "no list of old files: $!\n";
my %is_old = map { chomp; $_ => 1 } <$spared>;
none('no newer file cuts a long text with a precision',
    map { ("$_ has a precision of 300 or more" => 'write %s') }
    grep { !$is_old{$_} && $text{$_} =~ /%\.(?:[3-9]\d\d|\d{4,})s/ } @sources);

# --- names --------------------------------------------------------------------

my %structs;
for my $path (sort keys %folder) {
	push @{ $structs{$_} }, $path for $text{$path} =~ /^struct (\w+) \{/mg;
}
none('no two structs share a name', map { ("struct $_" => "@{ $structs{$_} }") }
    grep { @{ $structs{$_} } > ($first_release{$_} ? 2 : 1) } keys %structs);
none('no two global functions or variables share a name',
    map { ("$_ is defined twice" => "@{ $definers{$_} }") }
    grep { $_ ne 'main' && @{ $definers{$_} } > 1 } keys %definers);

is(join(', ', grep { !$excepted{$_} } sort keys %excepted), '',
    'every exception is still needed');

done_testing();
