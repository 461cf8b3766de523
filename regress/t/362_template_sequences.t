# 362: the sequences of a database that was copied from a template repeat no value
# after a failover, although PostgreSQL does not log their first values.
#
# Group: faults
# With --all: 19

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 3)->up;
my $n1 = $t->node('n1');
my ($psql) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin/psql';
my $copy = "the 'copy'";
my $insert = 'INSERT INTO t DEFAULT VALUES RETURNING id';
my $odd = q{"Odd name's"};

sub psql_argv
{
	my ($node, $database, @sql) = @_;

	return ($psql, '-XAtq', '-h', $node->run_dir, '-p', $node->pg_port, '-d', $database,
	    map { ('-c', $_) } @sql);
}

sub in
{
	my (undef, $out, $err) = $t->run({ user => 1 }, psql_argv(@_));

	return join ' ', split ' ', "$out$err";
}

sub is_logged
{
	my ($sequence, $value) = @_;

	return $t->wait_until(sub { 2 == grep { in($t->node($_), $copy,
	    "SELECT last_value >= $value FROM $sequence") eq 't' } qw(n2 n3) }, 30,
	    "$sequence on the standbys");
}

$t->wait_healthy;
$t->sql('n1', 'CREATE DATABASE model');
in($n1, 'model', <<"END");
CREATE TABLE t (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY);
CREATE SEQUENCE $odd; CREATE SEQUENCE held; CREATE SEQUENCE unused;
CREATE SEQUENCE untouched;
CREATE FUNCTION forbid() RETURNS event_trigger LANGUAGE plpgsql
    AS 'BEGIN RAISE ''no DDL''; END';
CREATE EVENT TRIGGER forbid ON ddl_command_start EXECUTE FUNCTION forbid();
ALTER EVENT TRIGGER forbid ENABLE ALWAYS;
END
my $use_odd = "SELECT nextval(\$\$$odd\$\$)";

# The application uses the copy at once, and leaves a transaction open.
is(in($n1, 'model', $insert, $use_odd, "SELECT nextval('held'), nextval('untouched')"),
    '1 1 1|1', 'the template has used its sequences');
$t->sql('n1', "CREATE DATABASE \"$copy\" TEMPLATE model");
is(in($n1, $copy, $insert, $insert, $use_odd), '2 3 2', 'its copy goes on from there');
open my $holder, '|-', $t->as_user(psql_argv($n1, $copy), qw(-o /dev/null)) or die "$!\n";
$holder->autoflush(1);
print $holder "BEGIN; SELECT nextval('held');\n";
$t->wait_until(sub { in($n1, $copy, 'SELECT last_value FROM held') eq '2' }, 10, 'nextval');

ok(is_logged('t_id_seq', 3), 'the standbys learn of the values that were used');
ok(is_logged($odd, 2), '... whatever the name of the sequence');
print $holder "COMMIT;\n";
close $holder;
ok(is_logged('held', 2), '... and of one that a transaction had locked');
is(in($n1, $copy, "SELECT nextval('untouched'), nextval('unused')"), '2|1', 'no value is skipped');
ok(is_logged('untouched', 2), 'later values are logged');
is(in($n1, $copy, 'SELECT evtenabled FROM pg_event_trigger'), 'A', 'the event trigger is as it was');

$t->kill9('n1', 'host');
my $next;
$t->wait_until(sub { ($next) = grep { ($_->psql('SELECT pg_is_in_recovery()') // '') eq 'f' }
    map { $t->node($_) } qw(n2 n3) }, 60, 'a new primary');
# If the agent came before one of the two INSERTs, that one has logged 32 values ahead.
like(in($next, $copy, $insert), qr/^(?:4|35|36)\z/, 'after a failover, the next key is new');

done_testing;
