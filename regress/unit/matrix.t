# matrix.t - tests that regress/matrix chooses the right servers and reports
# the unavailable ones, and that failover(7) has the table of versions that
# regress/matrix prints.

use strict;
use warnings;

use Cwd qw(abs_path);
use File::Basename qw(dirname);
use File::Path qw(make_path);
use File::Temp qw(tempdir);
use FindBin;
use lib "$FindBin::Bin/../t/lib";
use Test::More;

use Manual qw(slurp);

my $top = $ENV{FAILOVERD_SRC} // abs_path(dirname(__FILE__) . '/../..');
my $dir = tempdir(CLEANUP => 1);

# --- The manual -------------------------------------------------------------

my ($table) = Manual::displays('failover.7', 'Versions');

ok($table, 'failover(7) has a table of versions');
is($table =~ s/^(\d\d)(?:\.|rc)\d+ +passed  /$1          untried /mgr,
    scalar `'$top/regress/matrix' --table`, 'it is that of regress/matrix');
unlike($table, qr/untried/, 'and every version in it has passed');

# --- Getting servers --------------------------------------------------------

# This mock micromamba installs the versions listed in $HAS.  For other
# versions it leaves a partial installation and exits with the status $FAILS.
make_path("$dir/bin", "$dir/tools");
open my $script, '>', "$dir/bin/micromamba" or die "micromamba: $!\n";
print $script <<'END';
#!/bin/sh
for word; do
	[ "$before" != --prefix ] || prefix=$word
	before=$word
done
version=${word#postgresql=}
echo "$version" >>"$FAILOVERD_CACHE/asked"
mkdir -p "$prefix/bin"
case $HAS in *$version*) ;; *) exit "$FAILS" ;; esac
echo "echo postgres '(PostgreSQL)' $version.99" >"$prefix/bin/postgres"
chmod 755 "$prefix/bin/postgres"
END
close $script;
chmod 0755, "$dir/bin/micromamba";

# Make a directory for PATH that has the basic tools but no micromamba, so that
# the test does not depend on what is installed here.
for my $tool (qw(bash chmod cut dirname flock mkdir mv rm timeout)) {
	my ($path) = grep { -x } map { "$_/$tool" } qw(/usr/bin /bin);
	symlink $path, "$dir/tools/$tool" or die "$tool: $!\n";
}
delete $ENV{MATRIX_OFFLINE};

sub said
{
	my ($command, %env) = @_;

	local @ENV{keys %env} = values %env;
	my $said = `'$top/regress'/$command 2>&1`;
	return ($? >> 8) . " $said";
}

@ENV{qw(FAILOVERD_CACHE HAS FAILS)} = ("$dir/cache", 98, 1);
like(said('matrix-server 98', PATH => "$dir/tools"),
    qr/^1 PostgreSQL 98 cannot be had: .* no micromamba\n\z/,
    'without micromamba it says so');
$ENV{PATH} = "$dir/bin:$ENV{PATH}";
like(said('matrix-server 98', MATRIX_OFFLINE => 1),
    qr/^1 .*the network is not asked/, 'nothing is fetched if it must not be');
is(said('matrix-server 98'), "0 98.99\n", "a server is fetched, time $_")
    for 1, 2;
is(slurp("$dir/cache/asked"), "98\n", 'and kept');
like(said('matrix-server 97'),
    qr/^1 PostgreSQL 97 cannot be had: micromamba did not .*97\.log\n\z/,
    'one that is not to be had');
is_deeply([ grep { -d } glob "$dir/cache/postgresql-97*" ], [],
    'nothing of it stays');

# --- Choosing tests ---------------------------------------------------------

like(said('matrix 13 --tests 500'), qr/^1 .*500_units\.t has hosts with a /,
    'a test that would not see the server is refused');
like(said('run-version 13 999'), qr/^1 .*no test is called "999"/,
    'run-version hands on what it is given');

done_testing;
