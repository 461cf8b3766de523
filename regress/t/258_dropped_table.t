# 258: the recipes of "A table was dropped" in failover-backup(7), typed as printed
# while an application keeps inserting.  Each gives back what was lost, or fails and
# changes nothing.
#
# Group: backup
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use POSIX ();
use Test::More;

use BackupTest;
use FailoverdTest qw(slurp);
use Manual;

my $t = BackupTest->new(nodes => 1);
$t->FailoverdTest::up;
chown +(getpwnam $t->{user})[2, 3], $t->{scratch};
my %env = (PGHOST => $t->node('n1')->run_dir, PGPORT => $t->node('n1')->pg_port);
my ($copy, $application);

sub type { return join ' ', $t->run({ user => 1, env => \%env }, qw(sh -c), $_[0] =~ s/COPY/$copy/gr) }

sub shop
{
	my (undef, $out, $err) = $t->run({ user => 1, env => \%env }, qw(psql -XAtq shop -c), @_);

	return "$out$err" =~ s/\n\z//r;
}

sub recipe { return grep { /^pg_dump/ } map { $_->{line} } Manual::steps('failover-backup.7', @_) }

# Waits until the application has had that many more such answers.
sub meets
{
	my ($pattern, $count) = @_;
	my $from = length slurp($t->scratch('application.log'));

	return $t->wait_until(sub { (() = substr(slurp($t->scratch('application.log')), $from) =~
	    /$pattern/g) >= $count }, 30, "$pattern for the application");
}

sub is_whole
{
	ok(meets(qr/INSERT 0 1/, 20), '... the application writes');
	is(shop(q{SELECT count(*) FILTER (WHERE note LIKE 'old%'), count(*) - count(DISTINCT id),
	    (SELECT count(*) FROM pg_index WHERE indrelid = 'orders'::regclass AND indisprimary),
	    max(id) <= (SELECT last_value FROM orders_id_seq) FROM orders}), '100000|0|1|t',
	    '... and the table has its rows, no id twice, its key and its sequence');
	return;
}

$t->sql('n1', 'CREATE DATABASE shop', q{ALTER DATABASE shop SET work_mem = '7MB'},
    'REVOKE CONNECT ON DATABASE shop FROM PUBLIC');
is(shop(q{CREATE TABLE orders (id serial PRIMARY KEY, note text);
    INSERT INTO orders (note) SELECT 'old' || md5(n::text) FROM generate_series(1, 100000) n;
    CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.note = 1; RETURN NEW; END';
    CREATE TRIGGER stamp BEFORE INSERT ON orders FOR EACH ROW EXECUTE FUNCTION stamp();
    CREATE TABLE days (n int PRIMARY KEY) PARTITION BY LIST (n); CREATE TABLE day1 PARTITION OF days DEFAULT;
    INSERT INTO days VALUES (1)}), '', 'a table');
$t->done('... is backed up', qw(backup setup), $t->scratch('repository'), qw(--test off --yes));
$t->done('... and restored as a copy', qw(restore --to latest));
$copy = $t->ctl_json('restore')->{data}{conninfo};

$t->file('application.log', '');
$application = fork // die "could not fork: $!\n";
if ($application == 0) {
	setpgrp;
	@ENV{keys %env} = values %env;
	open STDOUT, '>>', $t->scratch('application.log') or POSIX::_exit(126);
	open STDERR, '>&', \*STDOUT or POSIX::_exit(126);
	exec $t->as_user(qw(sh -c), 'while :; do yes "INSERT INTO orders DEFAULT VALUES;" | head -100 | '
	    . 'psql -X shop; done') or POSIX::_exit(127);
}
END { kill KILL => -$application if $application }

meets(qr/INSERT 0 1/, 200);
my ($truncated) = recipe('After TRUNCATE');
shop('TRUNCATE orders');
meets(qr/INSERT 0 1/, 200);
my $from = length slurp($t->scratch('application.log'));
is(type($truncated), '0  ', 'after TRUNCATE, the recipe succeeds');
is_whole();
unlike(substr(slurp($t->scratch('application.log')), $from), qr/ERROR/, '... and no request has failed');
like(type($truncated), qr/^1 .*duplicate key/s, 'a second time, it fails');
like(type($truncated =~ s/-t orders/-t public.orders/gr), qr/^1 .*not found/s,
    '... as it does for a name that pg_restore would skip');

my ($dropped) = recipe('A table was dropped');
shop('DROP TABLE orders');
meets(qr/does not exist/, 20);
like(type($dropped =~ s/\|/| head -c 1000000 |/r), qr/^1 /, 'after DROP TABLE, a dump that breaks off fails');
is(shop(q{SELECT to_regclass('orders') IS NULL}), 't', '... and leaves nothing');
shop('CREATE TABLE orders (id serial, note text)');
like(type($dropped), qr/^1 .*already exists/s, 'so does a table that somebody has made anew');
is(shop('SELECT count(note) FROM orders'), 0, '... which gets no rows');
shop('DROP TABLE orders');
is(type($dropped), '0  ', 'otherwise the recipe succeeds');
is_whole();

my ($sections) = Manual::section('failover-backup.7', 'Partitioned tables') =~ /`(--section[^`]*)`/;
for my $case ([ 'days', '-t days -t day1' ], [ 'day1', "-t day1 $sections" ]) {
	shop("DROP TABLE $case->[0]");
	is(type($dropped =~ s/-t orders/$case->[1]/r), '0  ', "the recipe succeeds with $case->[1]");
	is(shop(q{SELECT n, indisvalid FROM days, pg_index WHERE indrelid = 'days'::regclass}), '1|t',
	    '... and the partitioned table has its row and its key');
}

$t->sql('n1', 'DROP DATABASE shop WITH (FORCE)');
meets(qr/"shop" does not exist/, 2);
my ($database) = recipe('After DROP DATABASE');
$t->sql('n1', 'CREATE DATABASE shop');
like(type($database), qr/^1 .*already exists/s, 'the recipe fails for a database that somebody has made anew');
is(shop(q{SELECT to_regclass('orders') IS NULL}), 't', '... and does not fill it');
$t->sql('n1', 'DROP DATABASE shop WITH (FORCE)');
is(type($database), '0  ', 'after DROP DATABASE, the recipe succeeds');
is_whole();
is(shop(q{SELECT current_setting('work_mem'), has_database_privilege('public', 'shop', 'CONNECT')}), '7MB|f',
    '... and the database has its settings and privileges');

kill KILL => -$application;
waitpid $application, 0;
undef $application;
done_testing();
