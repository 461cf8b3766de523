# 513: a restore test runs no code of a database's owner with privileges, neither in
# the test query nor in pg_amcheck.  The query still reads every table.
#
# Group: backup
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;

my $t = BackupTest->new(nodes => 1);
$t->FailoverdTest::up;
chown +(getpwnam $t->{user})[2, 3], $t->{scratch};
my $noted = $t->scratch('noted');
my $shop = q{Sh"op %s};

sub in_shop
{
	my @statements = @_;

	return $t->sandbox_ok(qw(psql n1 -Xq -v ON_ERROR_STOP=1 -d), $shop,
	    map { ('-c', $_) } @statements);
}

# Each way that works raises an error that nobody catches.
my @ways = ("COPY (SELECT) TO '$noted'", q{SELECT pg_read_file('PG_VERSION')},
    'TABLE pg_authid', 'SET ROLE failoverd_agent',
    'SET SESSION AUTHORIZATION failoverd_agent', 'SELECT closed.administer()',
    'DELETE FROM closed.secrets');
my $attempts = join '', map {
	"BEGIN RESET ROLE; EXECUTE \$q\$$_\$q\$; RAISE \$q\$possible: $_\$q\$;
	    EXCEPTION WHEN insufficient_privilege THEN NULL; END;"
} @ways;

$t->sql('n1', $_) for 'CREATE ROLE tenant', q{CREATE DATABASE "Sh""op %s" OWNER tenant};
in_shop('CREATE EXTENSION amcheck', 'CREATE SCHEMA closed',
    'CREATE TABLE closed.secrets AS SELECT 1 AS n',
    q{CREATE FUNCTION closed.administer() RETURNS int SECURITY DEFINER
    LANGUAGE sql AS 'SELECT 1'},
    'SET ROLE tenant', 'CREATE SCHEMA "my sales"', 'SET search_path = "my sales"',
    'CREATE TABLE kept (n serial)', 'INSERT INTO kept DEFAULT VALUES',
    'ALTER TABLE kept ENABLE ROW LEVEL SECURITY',
    "CREATE FUNCTION pry() RETURNS int SECURITY INVOKER LANGUAGE plpgsql
    AS \$f\$ BEGIN $attempts RETURN 1; END \$f\$",
    q{CREATE FUNCTION own() RETURNS int SECURITY DEFINER LANGUAGE sql AS 'SELECT 1'},
    'CREATE VIEW orders AS SELECT pry() * own() AS n',
    # pg_amcheck passes an oid, where the real function takes a regclass.
    "CREATE FUNCTION public.bt_index_check(index oid, heapallindexed bool) RETURNS void
    LANGUAGE plpgsql AS \$f\$ BEGIN COPY (SELECT) TO '$noted'; END \$f\$",
    q{ALTER DATABASE "Sh""op %s" SET search_path = "my sales"},
    q{REVOKE ALL ON DATABASE "Sh""op %s" FROM PUBLIC},
    q{ALTER DATABASE "Sh""op %s" CONNECTION LIMIT 0});

sub set_query
{
	my ($query) = @_;

	return $t->done('a test query is set', qw(backup setup), $t->scratch('backups'),
	    qw(--test off --yes --dbname), $shop, '--test-query', $query);
}

set_query('SELECT sum(o.n * k.n * s.n * last_value) FROM orders o, kept k, '
    . 'closed.secrets s, kept_n_seq');
$t->done('it reads tables of any owner, past row security, and has no other right',
    qw(backup test));
ok(!-e $noted, 'no code of the owner has written a file');

set_query(q{SELECT pg_read_file('PG_VERSION')});
my ($exit, $out, $err) = $t->ctl(qw(backup test));
isnt($exit, 0, 'a query that needs a superuser fails');
like("$out$err" =~ s/\s+/ /gr, qr/permission denied for function pg_read_file.*only read/,
    '... and says why');
is($t->sql('n1', q{SELECT count(*) FROM pg_roles WHERE rolname ~ '^failoverd_test'}), 0,
    'the role exists only in the copy');

done_testing;
