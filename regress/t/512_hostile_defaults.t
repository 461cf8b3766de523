# 512: backups, restore tests, clones and detach work whatever defaults the roles
# have, and while the database "postgres" accepts no connections.
#
# Group: backup
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;

my $t = BackupTest->new(nodes => 2);
# A witness would have to be removed before the detach.
$t->FailoverdTest::up;
chown +(getpwnam $t->{user})[2, 3], $t->{scratch};
my ($psql) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin/psql';
my $primary = $t->node('n1');
$t->{despite} = ['read_only'];

sub
in_shop
{
	my ($exit, $out, $err) = $t->run({ user => 1 }, $psql, '-XAtq', '-h',
	    $primary->run_dir, '-p', $primary->pg_port, '-d', 'shop', '-c', $_[0]);

	return $exit == 0 ? $out =~ s/\n\z//r : $err;
}

my @defaults = ('default_transaction_isolation = serializable',
    'default_transaction_read_only = on', 'role = nobody',
    'statement_timeout = 1', 'lock_timeout = 1', 'temp_file_limit = 0',
    'idle_in_transaction_session_timeout = 1', 'search_path = sales',
    'client_encoding = SJIS', 'DateStyle = German', 'bytea_output = escape',
    'quote_all_identifiers = on', 'client_min_messages = debug5',
    $t->sql('n1', 'SHOW server_version_num') >= 140000 ?
    'idle_session_timeout = 1' : ());

$t->sql('n1', 'CREATE DATABASE shop');
is(in_shop(join ';', 'CREATE ROLE nobody', 'CREATE SCHEMA sales',
    'CREATE TABLE sales.orders AS SELECT 1',
    'ALTER DATABASE postgres ALLOW_CONNECTIONS false',
    map { ("ALTER ROLE failoverd_agent SET $_",
    "ALTER ROLE failoverd_replication SET $_") } @defaults), '',
    'the defaults are changed');
$t->wait_until(sub { in_shop("SELECT has_function_privilege("
    . "'failoverd_replication', 'pg_read_binary_file(text)', 'EXECUTE')") eq 't' },
    30, 'the agent to move') or die "the agent stays in postgres\n";

$t->done('backups are set up', qw(backup setup), $t->scratch('backups'),
    qw(--test off --yes --dbname shop --test-query), 'SELECT count(*) FROM orders');
$primary = $t->node($t->primary);
my ($standby) = grep { $_ ne $primary->name } $t->data_nodes;
like($t->done('a backup', 'backup'), qr/from $standby/,
    '... is taken from the standby');
$t->done("the test query has the user's search_path", qw(backup test));
$t->done('the standby is copied again', 'reclone', $standby, '--yes');
ok($t->wait_healthy, '... and streams');
unlike(FailoverdTest::slurp($primary->state_dir . '/postgresql.log'),
    qr/\A\z|due to .* timeout/, 'no session has timed out');

is(($primary->ctl('remove', $standby, '--yes'))[0], 0, 'it is removed');
my ($start) = join('', ($primary->ctl('detach', '--yes'))[1, 2]) =~
    /^HINT: To start PostgreSQL, run: (.*)$/m;
$t->wait_until(sub { !$primary->pids('guard') }, 20, 'the guard to end');
$t->run({ timeout => 60 }, $t->as_user('sh', '-c', $start // 'false'));
is(in_shop("SELECT count(*) FROM pg_roles WHERE rolname ~ '^failoverd'"), '0',
    'detach drops the roles, which had privileges in two databases');

done_testing;
