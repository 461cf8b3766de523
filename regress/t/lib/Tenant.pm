# Tenant.pm - the role "tenant", which owns the database "app" and has no other right.

package Tenant;

use strict;
use warnings;

use Crowd;

# CREATE RULE locks its table before it checks the permission, and in between it
# evaluates the constraints of a domain.  These statements lock every system catalog and
# view that meets the condition, and then sleep.
sub lock_catalogs
{
	my ($condition) = @_;

	return (q{CREATE FUNCTION pg_temp.seize(n int) RETURNS bool LANGUAGE plpgsql AS $$
	DECLARE
		t regclass := (SELECT oid FROM pg_class WHERE oid < 16384 AND } . $condition . q{
		    AND relkind IN ('r', 'v') ORDER BY oid OFFSET n LIMIT 1);
	BEGIN
		IF t IS NULL THEN
			PERFORM pg_sleep(600);
		END IF;
		EXECUTE format('CREATE RULE r AS ON INSERT TO %s DO SELECT %L::pg_temp.step[]',
		    t, ARRAY[n + 1]);
	END $$},
	    'CREATE DOMAIN pg_temp.step AS int CHECK (pg_temp.seize(VALUE))',
	    'SELECT pg_temp.seize(0)');
}

use constant LOCK_ALL => lock_catalogs('true');
use constant LOCK_SHARED => lock_catalogs('relisshared');
use constant LOCK_UNSHARED => lock_catalogs('NOT relisshared');
use constant BACKUP_LOCK => 'SELECT pg_advisory_lock(12340078987004321)';

sub create
{
	my ($t) = @_;

	$t->psql('primary', $_, 120) // die "$_: $t->{psql_error}\n"
	    for q{CREATE ROLE tenant LOGIN PASSWORD 'tenant'}, 'CREATE DATABASE app OWNER tenant';
	my ($exit, $out, $err) = $t->ctl(qw(hba add --yes), 'host all tenant all md5');
	die "$out$err\n" if $exit != 0;
	return;
}

sub argv
{
	my ($node, $database, @statements) = @_;
	my $network = $node->{cluster}{network};

	return ($network ? $network->enter('sw') : (), 'psql', '-XAtq', '-v', 'ON_ERROR_STOP=1',
	    '-h', $node->address, '-p', $node->pg_port,
	    '-d', "user=tenant password=tenant dbname=$database connect_timeout=10",
	    map { ('-c', $_) } @statements);
}

# Returns true if the statements succeed.
sub run
{
	my ($t, @what) = @_;

	return ($t->run({ timeout => 60 }, argv(@what)))[0] == 0;
}

# Runs the statements beside the test, and returns the pid of the client.
sub start
{
	my ($t, @what) = @_;

	return Crowd::start($t, '/dev/null', argv(@what));
}

# The same, but the client comes back whenever its session has ended.
sub keep_starting
{
	my ($t, @what) = @_;

	return Crowd::start($t, '/dev/null', $^X, '-e', <<'END', argv(@what));
my ($parent, $client) = getppid;
$SIG{TERM} = sub { kill TERM => $client if $client; exit };
while (getppid == $parent) {
	exec @ARGV if ($client = fork) == 0;
	wait;
	select undef, undef, undef, 0.5;
}
END
}

1;
