# 363: no restored copy runs the original's jobs or reaches its other servers, until
# the user runs what was printed.  A restore of a lost cluster changes none of that,
# but no subscription goes on after a restore.
#
# Group: backup
# Needs: pgbackrest postgresql-15-cron
# With: 15

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;
use ConfigTest qw(spew);
use Manual;

my $t = BackupTest->new(nodes => 1)->up;
my $other = BackupTest->new(nodes => 1)->up;
my $n1 = $t->node('n1');
my @source = ($t->scratch('backups'), qw(--stanza sandbox));
my ($socket, $port) = map { ($_->run_dir, $_->pg_port) } $other->node('n1');
my ($psql) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin/psql';
my $write_table = "INSERT INTO far VALUES ('table')";
my $write_dblink = "INSERT INTO near VALUES ('dblink')";
my $has_cron = "SELECT count(*) FROM pg_stat_activity WHERE backend_type ~ 'cron'";
my $subscribes = 'SELECT subenabled FROM pg_subscription';

# Runs a script, and returns all that it prints.
sub in
{
	my ($node, $database, $script) = @_;
	my $file = spew($t->scratch('script'), "$script\n");
	my (undef, $out, $err) = $t->run({ user => 1, stdin => $file }, $psql, '-XAtq',
	    '-h', $node->run_dir, '-p', $node->pg_port, '-d', $database);

	return "$out$err" =~ s/\n\z//r;
}

# Returns what has reached the other server since the last call.
sub arrived
{
	return $other->sql('n1', 'WITH gone AS (DELETE FROM log RETURNING who) '
	    . "SELECT string_agg(who, ',' ORDER BY who) FROM gone");
}

sub writes
{
	my ($node, $database) = @_;

	in($node, $database // 'postgres', "$write_table;\n$write_dblink;");
	return arrived();
}

sub runs_jobs
{
	my ($node) = @_;

	return $t->wait_until(sub { $node->psql($has_cron) }, 30, "pg_cron on $node->{name}");
}

$other->sql('n1', 'CREATE TABLE log (who text)');
$t->done('pg_cron is loaded', qw(config set shared_preload_libraries=pg_cron
    max_worker_processes=11));
$t->done('... by a restart', qw(restart n1 --yes));
$t->done('backups are set up', qw(backup setup --test off --yes), @source, '--test-query',
    'SELECT count(*) >= 0 FROM far');
$t->sql('n1', 'CREATE EXTENSION pg_cron', 'CREATE DATABASE "closed one"');
is(in($n1, $_, <<"END"), '', "$_ leads to another server") for 'postgres', 'closed one';
CREATE EXTENSION postgres_fdw;
CREATE EXTENSION dblink;
CREATE SERVER other FOREIGN DATA WRAPPER postgres_fdw OPTIONS (host '$socket', port '$port', dbname 'postgres');
CREATE USER MAPPING FOR PUBLIC SERVER other OPTIONS (user '$t->{user}', password_required 'false');
CREATE FOREIGN TABLE far (who text) SERVER other OPTIONS (table_name 'log');
CREATE TABLE near (who text);
CREATE FUNCTION pass_on() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS \$\$ BEGIN
    PERFORM dblink_exec('other', 'INSERT INTO log VALUES (''dblink'')'); RETURN NEW; END \$\$;
CREATE TRIGGER pass_on AFTER INSERT ON near FOR EACH ROW EXECUTE FUNCTION pass_on();
END
$t->sql('n1', 'ALTER DATABASE "closed one" ALLOW_CONNECTIONS false');
$t->sql('n1', "CREATE SUBSCRIPTION feed CONNECTION 'host=$t->{scratch}' PUBLICATION p "
    . 'WITH (connect = false)', 'ALTER SUBSCRIPTION feed ENABLE');
is(writes($n1), 'dblink,table', 'the original writes there');
ok(runs_jobs($n1), '... and runs its jobs');

subtest 'a copy beside the database' => sub {
	my ($file) = $t->done('it is made', qw(restore --to latest)) =~
	    /echo '\[copy\]' >(\S+)/;

	is($t->in_copy($has_cron), 0, 'it runs no jobs');
	is($t->in_copy($subscribes), 'f', 'its subscription is disabled before it is accepted');
	like($t->ctl_text('restore'), qr/subscriptions that were disabled/, '... with a note');
	like($t->in_copy($_), qr/allow-connections/, "it refuses $_")
	    for $write_table, $write_dblink;
	is(arrived(), '', 'nothing has arrived');
	spew($file // $t->scratch('none'), "[copy]\n");
	$t->in_copy("$write_table; $write_dblink");
	is(arrived(), 'dblink,table', 'the printed command lets it connect');
	$t->cancel;
};

subtest 'a restore test' => sub {
	like($t->ctl_text(qw(backup test)), qr/^4 .*allow-connections/,
	    'its query does not reach the other server');
	spew($n1->state_dir . '/allow-connections', "[copy]\n");
	$t->done('... unless that is allowed', qw(backup test));
};

subtest 'a staging copy' => sub {
	my $copy = $t->bare_host('n9');
	my ($exit, $said) = $t->found($copy, @source, '--staging');

	is($exit, 0, 'it is made') or diag($said);
	is(writes($copy), '', 'it writes nothing to the other server');
	is($copy->psql('SHOW max_worker_processes'), 0, 'it runs no jobs');
	unlike($copy->said('status'), qr/^exit [^0]/, 'it is healthy');
	is($copy->psql("SELECT datallowconn FROM pg_database WHERE datname = 'closed one'"),
	    'f', 'a closed database stays closed');
	$copy->psql('ALTER DATABASE "closed one" ALLOW_CONNECTIONS true');
	is(writes($copy, 'closed one'), '', '... and writes nothing once it is opened');

	in($copy, 'closed one', $_) for $said =~
	    /In database "closed one", [^:]*: (ALTER .*?;|SELECT .*?\\gexec)/g;
	is(writes($copy, 'closed one'), 'dblink,table', 'the printed statements turn both on');

	my (undef, $block) = Manual::displays('failover-backup.7', 'A staging copy');
	$t->sql('n9', 'CREATE TABLE ledger (n bigint)');
	my $ledger = Ledger->start($t, { conninfos => [ grep { m{/n9/} } $t->conninfos ] });
	ok($ledger->wait_more(5, 60), 'an application writes to the copy');
	unlike(in($copy, 'postgres', $block), qr/ERROR/, "the manual's statements succeed");
	is(writes($copy), 'dblink,table', '... and turn both on');
	my ($setting) = $said =~ /failoverctl config set (max_worker_processes=11)/;
	like($copy->said(qw(config set), $setting // 'none'), qr/^exit 0/, 'the printed setting');
	like($copy->said(qw(restart n9 --yes)), qr/^exit 0/, '... and a restart');
	ok(runs_jobs($copy), '... start the jobs');
	ok($ledger->wait_more(5, 60), 'the application goes on');
	$ledger->stop;
	is_deeply([ $ledger->lost('n9') ], [], '... and has lost no acknowledged row');
	$copy->kill9('host');
};

subtest 'a new cluster while the original runs' => sub {
	my $copy = $t->bare_host('n8');

	like(join(' ', $t->found($copy, @source)), qr/^0 .*max_worker_processes/, 'it is made');
	is(writes($copy), '', 'it writes nothing to the other server');
	is($copy->psql('SHOW max_worker_processes'), 0, 'it runs no jobs');
	$copy->kill9('host');
};

# Sets the time of all archived files.
sub archived_at
{
	my ($time) = @_;

	utime $time, $time, glob "$source[0]/archive/*/*/* $source[0]/archive/*/*/*/*"
	    or die "no archive\n";
	return;
}

subtest 'a new cluster while only the archive shows the original' => sub {
	my $copy = $t->bare_host('n6');

	$n1->kill9('host');
	archived_at(time + 3600);
	like(join(' ', $t->found($copy, @source)), qr/^0 .*counts as a copy/, 'it is made');
	is(writes($copy), '', 'it writes nothing to the other server');
	is($copy->psql('SHOW max_worker_processes'), 0, 'it runs no jobs');
	$copy->kill9('host');
};

subtest 'a lost cluster comes back' => sub {
	my $new = $t->bare_host('n7');

	archived_at(time - 3600);
	like(join(' ', $t->found($new, @source)), qr/^0 .*Subscriptions were disabled \(1\)/,
	    'it is restored');
	is($new->psql($subscribes), 'f', 'its subscription is disabled');
	is(writes($new), 'dblink,table', 'it writes to the other server');
	ok(runs_jobs($new), '... and runs its jobs');
};

done_testing;
