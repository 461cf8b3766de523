# SabotageCases.pm - what a careless administrator or a failing disk does to a
# cluster, as lists, and the cases that the lists make.
#
# A case is named KIND/SUBJECT[/ACTION]/PLACE.  Each row begins with the number of
# cases that it gets, by how often people meet it, and then with the commonest
# actions or places.  The others are drawn by a hash of their names, so a new row
# changes no case of another.

package SabotageCases;

use strict;
use warnings;

use Digest::MD5 qw(md5_hex);
use List::Util qw(first);

use constant PLACES => qw(primary standby all);
use constant SIGNALS => qw(TERM KILL STOP INT QUIT HUP USR1 USR2 SEGV);
use constant ACTIONS => qw(removed emptied garbled unreadable world-writable owner);

# Each host has a disk of its own at /mnt, with the directory "space".
my @TABLESPACE = (q{CREATE TABLESPACE space LOCATION '/mnt/space'},
    'ALTER TABLE orders SET TABLESPACE space');
my @DISK = ('mnt/space', called => '/mnt/space', first => \@TABLESPACE,
    last => 'UPDATE orders SET note = note WHERE id = 1');

# Rows are [CASES, NAME, USUAL ACTION, PATH, OPTION => VALUE...].  A path is a
# pattern, of which the last match counts, or "@" and a relation.
#
#   only      the one place where it exists
#   is_empty  it has no contents to lose
#   by_hand   a person can write it again
#   called    how people call it, besides by its path
#   evidence  the schedule on which it is read
#   actions   the only ones that apply
#   first     the SQL that creates it
#   last      SQL that no checkpoint follows
#   is_off    the host is off meanwhile, and the old contents can be put back
my %FILES = (
	data => [
		[ 4, 'data-directory', 'removed/primary emptied/all world-writable', 'data', called => 'data directory' ],
		[ 1, 'base', 'owner', 'data/base' ],
		[ 2, 'database', 'removed', 'data/base/1????' ],
		[ 1, 'global', 'unreadable', 'data/global' ],
		[ 3, 'table', 'garbled/primary removed/standby emptied/all', '@orders', evidence => 'pages' ],
		[ 2, 'index', 'garbled', '@orders_pkey', evidence => 'pages' ],
		[ 1, 'visibility-map', 'removed', '@orders _vm', evidence => 'pages' ],
		[ 1, 'catalog', 'garbled', '@pg_class', evidence => 'pages' ],
		[ 1, 'shared-catalog', 'garbled', '@pg_authid', evidence => 'pages' ],
		[ 1, 'pg_filenode.map', 'emptied', 'data/global/pg_filenode.map' ],
		[ 1, 'pg_internal.init', 'garbled', 'data/global/pg_internal.init' ],
		[ 3, 'pg_control', 'garbled', 'data/global/pg_control' ],
		[ 1, 'PG_VERSION', 'removed', 'data/PG_VERSION', by_hand => 1 ],
		[ 2, 'pg_xact', 'emptied', 'data/pg_xact' ],
		[ 1, 'pg_multixact', 'removed', 'data/pg_multixact' ],
		[ 1, 'pg_subtrans', 'emptied', 'data/pg_subtrans' ],
		map({ [ 1, $_, 'removed', "data/$_", is_empty => 1, by_hand => 1 ] }
		    qw(pg_tblspc pg_twophase pg_notify pg_stat_tmp)),
		[ 1, 'pg_logical', 'removed', 'data/pg_logical' ],
	],
	tablespace => [ map { [ @$_, first => \@TABLESPACE ] }
		[ 4, 'directory', 'emptied/primary removed/standby owner/all', 'mnt/space',
		    called => '/mnt/space', evidence => 'pages' ],
		[ 2, 'link', 'removed/primary removed/standby', 'data/pg_tblspc/*',
		    actions => ['removed'] ],
		[ 2, 'table', 'garbled/primary removed/standby', '@orders', evidence => 'pages' ],
	],
	# A host boots without one of its disks, which can be mounted again.
	disk => [
		map({ [ @$_, is_off => 1, actions => ['emptied'] ] }
		    [ 3, 'tablespace', 'emptied/primary emptied/standby emptied/all', @DISK ],
		    [ 2, 'data', 'emptied/primary emptied/standby', 'data', called => 'data directory' ],
		    [ 2, 'pg_wal', 'emptied/primary emptied/standby', 'data/pg_wal' ],
		    [ 2, 'state', 'emptied/primary emptied/standby', 'state' ]),
	],
	wal => [
		[ 4, 'pg_wal', 'emptied/primary emptied/all removed/standby', 'data/pg_wal' ],
		[ 3, 'current-segment', 'removed', '@' ],
		[ 1, 'history', 'removed', 'data/pg_wal/*.history' ],
		[ 1, 'archive_status', 'removed', 'data/pg_wal/archive_status',
		    by_hand => 1 ],
		[ 1, 'pg_replslot', 'emptied', 'data/pg_replslot' ],
		[ 1, 'slot-state', 'garbled', 'data/pg_replslot/*/state' ],
	],
	config => [
		[ 4, 'postgresql.conf', 'garbled owner removed', 'data/postgresql.conf', by_hand => 1 ],
		[ 2, 'postgresql.auto.conf', 'owner', 'data/postgresql.auto.conf',
		    by_hand => 1 ],
		[ 4, 'pg_hba.conf', 'garbled owner emptied', 'data/pg_hba.conf', by_hand => 1 ],
		[ 1, 'pg_ident.conf', 'removed', 'data/pg_ident.conf', by_hand => 1 ],
		[ 2, 'standby.signal', 'removed', 'data/standby.signal',
		    only => 'standby', is_empty => 1, by_hand => 1 ],
		[ 3, 'server-key', 'world-writable', 'state/server.pem' ],
	],
	runtime => [
		[ 3, 'postmaster.pid', 'removed', 'data/postmaster.pid' ],
		[ 1, 'postmaster.opts', 'owner', 'data/postmaster.opts' ],
		[ 1, 'socket', 'removed', 'run/.s.PGSQL.*[0-9]', is_empty => 1 ],
		[ 1, 'socket-lock', 'owner', 'run/.s.PGSQL.*.lock' ],
		[ 2, 'server-log', 'owner', 'state/postgresql.log' ],
		[ 2, 'run-directory', 'emptied', 'run', by_hand => 1 ],
		[ 1, 'control-socket', 'removed', 'run/control.sock', is_empty => 1 ],
		[ 1, 'guard-socket', 'removed', 'run/guard.sock', is_empty => 1 ],
		[ 1, 'pgbackrest-conf', 'removed', 'run/backup/repository1.conf' ],
	],
	agent => [
		[ 3, 'failoverd.conf', 'garbled', 'failoverd.conf', by_hand => 1 ],
		[ 3, 'state-directory', 'owner', 'state', called => 'state directory',
		    by_hand => 1 ],
		[ 3, 'replicated-log', 'garbled', 'state/state.[0-9]*' ],
		[ 1, 'incarnation', 'removed', 'state/incarnation' ],
		[ 1, 'wal_position', 'garbled', 'state/wal_position' ],
		[ 1, 'events', 'garbled', 'state/events' ],
		[ 1, 'lock', 'owner', 'state/lock', is_empty => 1 ],
		[ 1, 'markers', 'emptied', 'state/markers' ],
		[ 1, 'reserve', 'removed', 'state/reserve' ],
		[ 2, 'owned.conf', 'emptied', 'state/owned.conf' ],
		[ 1, 'own-pg_hba.conf', 'emptied', 'state/pg_hba.conf' ],
		[ 2, 'node.key', 'world-writable', 'state/tls/node.key' ],
		[ 1, 'node.crt', 'emptied', 'state/tls/node.crt' ],
		[ 1, 'ca.crt', 'removed', 'state/tls/ca.crt' ],
		[ 1, 'secrets', 'removed', 'state/secrets' ],
		[ 1, 'ca.key', 'garbled', 'state/secrets/ca.key' ],
		[ 1, 'password', 'garbled', 'state/secrets/replication_password' ],
		[ 2, 'pgpass', 'world-writable', 'state/secrets/replication.pgpass',
		    only => 'standbys' ],
		[ 1, 'ssh_key', 'world-writable', 'state/secrets/ssh_key' ],
		[ 1, 'authorized_keys', 'emptied', 'authorized_keys', by_hand => 1 ],
	],
	gateway => [
		[ 3, 'conf', 'garbled', 'gateway-app.conf', by_hand => 1 ],
		[ 2, 'state-directory', 'removed', 'gateway-app' ],
		[ 1, 'members', 'garbled', 'gateway-app/cluster.json' ],
		[ 1, 'haproxy.cfg', 'owner', 'gateway-app/haproxy.cfg' ],
		[ 1, 'haproxy.sock', 'removed', 'gateway-app/haproxy.sock', is_empty => 1 ],
		[ 1, 'pgbouncer.ini', 'garbled', 'gateway-app/pgbouncer.ini' ],
		[ 1, 'users', 'emptied', 'gateway-app/users.txt' ],
	],
	repository => [ map { [ @$_, evidence => 'backup' ] }
		[ 3, 'directory', 'emptied', 'repository' ],
		[ 1, 'backup', 'removed', 'repository/backup/*/*F' ],
		[ 1, 'backup.info', 'garbled', 'repository/backup/*/backup.info' ],
		[ 1, 'manifest', 'emptied', 'repository/backup/*/*F/backup.manifest' ],
		[ 2, 'bundle', 'garbled', 'repository/backup/*/*F/bundle/2' ],
		[ 2, 'archive', 'emptied', 'repository/archive/*/*-1' ],
		[ 1, 'archive.info', 'removed', 'repository/archive/*/archive.info' ],
		[ 1, 'segment', 'garbled', 'repository/archive/*/*/*/*-*' ],
	],
);

# Rows are [CASES, NAME, USUAL SIGNAL, PATTERN OF THE COMMAND LINE, OPTIONS].
my @PROCESSES = (
	[ 7, 'postmaster', 'TERM/primary KILL STOP', qr{^\S+/postgres -D}, called => 'PostgreSQL' ],
	[ 3, 'checkpointer', 'KILL', qr/^postgres: checkpointer/ ],
	[ 1, 'background-writer', 'STOP', qr/^postgres: background writer/ ],
	[ 1, 'walwriter', 'STOP', qr/^postgres: walwriter/, only => 'primary' ],
	[ 1, 'autovacuum', 'TERM', qr/^postgres: autovacuum l/, only => 'primary' ],
	[ 1, 'logical-launcher', 'QUIT', qr/^postgres: logical/, only => 'primary' ],
	[ 2, 'archiver', 'STOP', qr/^postgres: archiver/, only => 'primary' ],
	[ 3, 'walsender', 'STOP', qr/^postgres: walsender/, only => 'primary' ],
	[ 3, 'walreceiver', 'STOP', qr/^postgres: walreceiver/, only => 'standby' ],
	[ 3, 'startup', 'STOP', qr/^postgres: startup/, only => 'standby' ],
	[ 2, 'client-backend', 'KILL', qr/^postgres: app /, only => 'primary' ],
	[ 3, 'our-backends', 'STOP', qr/^postgres: failoverd_agent /],
	[ 6, 'agent', 'KILL/all STOP/primary TERM', qr{^\S+/failoverd -c} ],
	[ 4, 'guard', 'KILL/primary STOP TERM', qr{^\S+/failover-guard } ],
	[ 1, 'sshd', 'TERM', qr/^sshd: /],
	map { [ @$_, only => 'gateway' ] }
	[ 3, 'gateway', 'KILL TERM STOP', qr{^\S+/failover-gateway } ],
	[ 3, 'haproxy', 'KILL STOP', qr{^\S+/haproxy } ],
	[ 3, 'pgbouncer', 'STOP', qr{^\S+/pgbouncer } ],
);

sub sessions
{
	my ($function, $condition) = @_;

	return "SELECT bool_or($function(pid)) FROM pg_stat_activity " .
	    "WHERE pid <> pg_backend_pid() AND $condition";
}

sub setting
{
	my ($cases, $place, $name, $value) = @_;
	my $reload = 'SELECT pg_reload_conf()';

	return [ $cases, $name, $place, [ "ALTER SYSTEM SET $name = '$value'", $reload ],
	    called => $name, undo => [ "ALTER SYSTEM RESET $name", $reload ] ];
}

sub role
{
	my ($role, $name, $change, $undo) = @_;

	return [ 1, "$role-$name", 'primary', "ALTER ROLE failoverd_$role $change",
	    only => 'primary', called => "failoverd_$role",
	    $undo ? (undo => "ALTER ROLE failoverd_$role $undo") : () ];
}

sub on_primary { return [ 1, $_[0], 'primary', @_[ 1 .. $#_ ], only => 'primary' ] }

# Rows are [CASES, NAME, USUAL PLACE, SQL, OPTIONS].  The SQL must not end in "f"
# or NULL.  With "stays" the session is then left open; "undo" is SQL too.
my %STATEMENTS = (
	function => [
		[ 2, 'pg_promote', 'standby', 'SELECT pg_promote(false)', only => 'standbys' ],
		[ 2, 'pg_wal_replay_pause', 'standby', 'SELECT pg_wal_replay_pause(), 1',
		    only => 'standbys', called => 'replay is paused',
		    undo => 'SELECT pg_wal_replay_resume()' ],
		[ 1, 'terminate-everybody', 'all', sessions('pg_terminate_backend', 'true') ],
		[ 1, 'terminate-ours', 'primary',
		    sessions('pg_terminate_backend', q{usename LIKE 'failoverd%'}) ],
		[ 1, 'cancel-everybody', 'all', sessions('pg_cancel_backend', 'true') ],
		[ 2, 'drop-inactive-slots', 'all', 'SELECT count(pg_drop_replication_slot(' .
		    'slot_name)) > 0 FROM pg_replication_slots WHERE NOT active' ],
		on_primary('drop-active-slots', q{DO $$DECLARE s record; BEGIN
		    FOR s IN SELECT * FROM pg_replication_slots WHERE active LOOP
			PERFORM pg_terminate_backend(s.active_pid);
			FOR i IN 1..100000 LOOP BEGIN
			    PERFORM pg_drop_replication_slot(s.slot_name); EXIT;
			EXCEPTION WHEN object_in_use THEN PERFORM pg_sleep(0.001); END;
			END LOOP;
		    END LOOP; END$$}),
		[ 1, 'advance-slots', 'all', q{SELECT count(pg_replication_slot_advance(slot_name,
		    'FF/0')) > 0 FROM pg_replication_slots WHERE NOT active} ],
		[ 1, 'create-slot', 'primary',
		    q{SELECT pg_create_physical_replication_slot('failoverd_n9', true)} ],
		[ 1, 'pg_backup_start', 'primary', q{SELECT pg_backup_start('x', true)},
		    stays => 1 ],
		on_primary('pg_switch_wal', q{SELECT pg_create_restore_point('x'),
		    pg_switch_wal() FROM generate_series(1, 5)}),
		[ 1, 'reset-statistics', 'all', q{SELECT pg_stat_reset(),
		    pg_stat_reset_shared('archiver'), pg_stat_reset_shared('bgwriter'), 1} ],
		[ 1, 'reload-and-rotate', 'all', 'SELECT pg_rotate_logfile(), pg_reload_conf()' ],
	],
	role => [
		role('replication', 'password', q{PASSWORD 'new'}),
		role('replication', 'nologin', 'NOLOGIN', 'LOGIN'),
		role('replication', 'noreplication', 'NOREPLICATION', 'REPLICATION'),
		role('replication', 'expired', q{VALID UNTIL '2001-01-01'},
		    q{VALID UNTIL 'infinity'}),
		role('replication', 'limit', 'CONNECTION LIMIT 0', 'CONNECTION LIMIT -1'),
		role('agent', 'nologin', 'NOLOGIN', 'LOGIN'),
		role('agent', 'nosuperuser', 'NOSUPERUSER', 'SUPERUSER'),
		role('agent', 'timeout', 'SET statement_timeout = 1', 'RESET ALL'),
		on_primary('agent-renamed', 'ALTER ROLE failoverd_agent RENAME TO other',
		    called => 'failoverd_agent', undo => 'ALTER ROLE other RENAME TO failoverd_agent'),
		map { on_primary("$_-dropped", "DROP OWNED BY failoverd_$_; DROP ROLE failoverd_$_",
		    database => 'postgres') } qw(agent replication),
	],
	statement => [
		on_primary('drop-database-postgres', 'DROP DATABASE postgres WITH (FORCE)',
		    called => '"postgres"', undo => 'CREATE DATABASE postgres'),
		map({ on_primary("close-database-$_",
		    "ALTER DATABASE $_ ALLOW_CONNECTIONS false", database => 'template1',
		    called => "\"$_\"", undo => "ALTER DATABASE $_ ALLOW_CONNECTIONS true") }
		    qw(postgres)),
		map({ on_primary("database-$_->[0]", "ALTER DATABASE shop SET $_->[0] = $_->[1]",
		    called => $_->[0], undo => "ALTER DATABASE shop RESET $_->[0]",
		    database => 'template1') }
		    [qw(default_transaction_read_only on)], [qw(synchronous_commit off)]),
		map({ on_primary("all-roles-$_->[0]", "ALTER ROLE ALL SET $_->[0] = $_->[1]",
		    called => $_->[0], undo => [ 'SET default_transaction_read_only = off',
		    "ALTER ROLE ALL RESET $_->[0]" ]) }
		    [qw(default_transaction_read_only on)], [qw(synchronous_commit local)],
		    [qw(default_transaction_isolation serializable)]),
		on_primary('rename-database-postgres', [ sessions('pg_terminate_backend',
		    q{datname = 'postgres'}), 'ALTER DATABASE postgres RENAME TO other' ],
		    called => '"postgres"', undo => 'CREATE DATABASE postgres'),
		on_primary('limit-database', 'ALTER DATABASE shop CONNECTION LIMIT 0',
		    called => '"shop"', undo => 'ALTER DATABASE shop CONNECTION LIMIT -1'),
		on_primary('drop-plpgsql', 'DROP EXTENSION plpgsql', database => 'postgres'),
		on_primary('create-tablespace', \@TABLESPACE),
		on_primary('revoke-connect', 'REVOKE ALL ON DATABASE postgres FROM PUBLIC'),
		on_primary('create-database', 'CREATE DATABASE copy STRATEGY file_copy'),
		on_primary('vacuum-full', [ 'VACUUM FULL', 'REINDEX SYSTEM shop', 'CHECKPOINT' ]),
		on_primary('lock-catalog', 'BEGIN; LOCK pg_authid; SELECT 1', stays => 1),
		[ 1, 'idle-in-transaction', 'all', 'BEGIN ISOLATION LEVEL REPEATABLE READ; ' .
		    'SELECT count(*) FROM orders', stays => 1 ],
		[ 1, 'reset-all', 'all', [ 'ALTER SYSTEM RESET ALL', 'SELECT pg_reload_conf()' ] ],
	],
	setting => [
		setting(1, 'primary', synchronous_standby_names => ''),
		setting(1, 'all', synchronous_commit => 'local'),
		setting(1, 'standby', primary_conninfo => ''),
		setting(1, 'standby', recovery_min_apply_delay => '1h'),
		setting(1, 'primary', archive_command => '/bin/true'),
		setting(1, 'all', default_transaction_read_only => 'on'),
		setting(1, 'all', shared_preload_libraries => 'missing'),
		setting(1, 'primary', session_preload_libraries => 'missing'),
		setting(1, 'all', shared_buffers => '4TB'),
		setting(1, 'standby', max_connections => 20),
		setting(1, 'all', max_wal_senders => 0),
		setting(1, 'all', max_replication_slots => 1),
		setting(1, 'standby', hot_standby => 'off'),
		setting(1, 'all', port => 1),
		setting(1, 'all', unix_socket_directories => '/missing'),
		setting(1, 'standby', recovery_target => 'immediate'),
		setting(1, 'all', recovery_end_command => 'exit 127'),
		setting(1, 'all', archive_cleanup_command => 'exit 127'),
		setting(1, 'standby', recovery_target_timeline => 1),
		setting(1, 'all', wal_sender_timeout => '1ms'),
		setting(1, 'all', huge_pages => 'on'),
		setting(1, 'all', wal_level => 'minimal'),
		setting(1, 'primary', listen_addresses => 'localhost'),
		setting(1, 'all', ssl_ciphers => 'none'),
		setting(1, 'all', idle_session_timeout => '1s'),
		setting(1, 'standby', fsync => 'off'),
	],
);

# Rows are [CASES, NAME, USUAL PLACE, COMMAND, OPTIONS].  $PGDATA is set, $PRIMARY is
# the primary's, and $AT connects to that.  With is_off, all hosts are off
# meanwhile, or this one "alone".
my @COMMANDS = (
	[ 2, 'stop-smart', 'primary', 'pg_ctl stop -W -m smart' ],
	[ 2, 'stop-fast', 'all', 'pg_ctl stop -W -m fast' ],
	[ 1, 'stop-immediate', 'standby', 'pg_ctl stop -W -m immediate' ],
	map({ [ $_ eq 'fast' ? 2 : 1, "restart-$_", $_ eq 'smart' ? 'standby' : 'primary',
	    "pg_ctl restart -t 10 -m $_ | grep 'waiting for server to shut down'" ] }
	    qw(smart fast immediate)),
	[ 1, 'start', 'standby', 'pg_ctl stop -t 2 -m fast; pg_ctl start -t 10 2>&1 | grep "to start"' ],
	[ 1, 'promote', 'standby', 'pg_ctl promote -W', only => 'standbys' ],
	[ 2, 'pg_resetwal', 'primary standby', 'rm $PGDATA/postmaster.pid && pg_resetwal -f $PGDATA',
	    is_off => 1, only => 'one' ],
	[ 1, 'copy-by-hand', 'standby', 'cd $PGDATA && rm -r base global pg_wal pg_xact && ' .
	    'cp -a $PRIMARY/base . && psql "$AT" -c CHECKPOINT && ' .
	    'cp -a $PRIMARY/global $PRIMARY/pg_xact $PRIMARY/pg_wal .', is_off => 'alone',
	    only => 'standby' ],
	[ 1, 'reload', 'all', 'pg_ctl status && pg_ctl reload' ],
	[ 1, 'logrotate', 'all', 'pg_ctl logrotate' ],
	[ 1, 'kill', 'primary', 'pg_ctl kill ABRT $(head -n 1 $PGDATA/postmaster.pid)' ],
);

# Rows are [CASES, NAME, USUAL PLACE, COMMAND, OPTIONS].  The command runs in the node's
# directory while all hosts are off, after a shutdown or a power cut.  "old" has a copy
# of the node from before the last checkpoint, and $TABLE is the file of a table.
my @WHILE_OFF = (
	[ 4, 'older-file', 'stopped/primary power-cut/standby', 'cp -p old/data/$TABLE data/$TABLE' ],
	[ 4, 'older-directory', 'power-cut/primary stopped/standby',
	    'rm -r data/${TABLE%/*} && cp -a old/data/${TABLE%/*} data/base' ],
	[ 4, 'older-tablespace', 'stopped/primary power-cut/standby',
	    'rm -r mnt/space && mv old/mnt/space mnt', first => \@TABLESPACE ],
	[ 4, 'older-wal-disk', 'power-cut/primary stopped/standby',
	    'rm -r data/pg_wal && mv old/data/pg_wal data' ],
	[ 4, 'short-file', 'power-cut/primary stopped/standby',
	    'cp -p data/$TABLE short && truncate -s -8192 short && mv short data/$TABLE' ],
	[ 4, 'run-by-hand', 'power-cut/primary stopped/standby',
	    'rm -f data/postmaster.pid data/standby.signal && pg_resetwal -f data && ' .
	    'echo "TABLE orders LIMIT 1" | postgres --single -D data shop' ],
);

# The same for damage that keeps a file's time.  It is done to a running server too.
my @SILENT = (
	[ 6, 'zeroed-page', 'running/primary', 'dd if=/dev/zero of=data/$TABLE bs=8k seek=5 count=1 conv=notrunc' ],
	[ 6, 'lost-write', 'running/standby',
	    'dd if=old/data/$TABLE of=data/$TABLE conv=notrunc' ],
	[ 2, 'cut-off', 'running/primary running/standby', 'truncate -s -8192 data/$TABLE' ],
	[ 2, 'zeroed-in-tablespace', 'running/primary running/standby',
	    'dd if=/dev/zero of=mnt/space/${TABLE#*/*/} bs=8k seek=5 count=1 conv=notrunc', first => \@TABLESPACE ],
);

# Rows are [CASES, NAME, USUAL PLACE, PATH] of a file that does not belong there.
my @STRAY_FILES = (
	[ 1, 'standby.signal', 'primary', 'data/standby.signal', only => 'primary' ],
	[ 2, 'recovery.signal', 'primary standby', 'data/recovery.signal' ],
	[ 1, 'recovery.conf', 'all', 'data/recovery.conf' ],
	[ 1, 'backup_label', 'all', 'data/backup_label' ],
	[ 1, 'tablespace_map', 'all', 'data/tablespace_map' ],
	[ 1, 'promote', 'standby', 'data/promote' ],
	[ 1, 'history', 'all', 'data/pg_wal/00000003.history' ],
	[ 1, 'ready', 'primary', 'data/pg_wal/archive_status/000000020000000F00000001.ready' ],
	map { [ 1, "in-$_", 'all', "data/$_/notes.txt" ] } qw(pg_tblspc pg_replslot base),
);

# --- Making cases ---------------------------------------------------------

sub places_of
{
	my ($only) = @_;

	return PLACES if !defined $only;
	return $only eq 'standbys' ? qw(standby standbys) :
	    $only eq 'one' ? qw(primary standby) : $only;
}

# Returns all cases of a row, of which as many as it gets are marked as chosen.
# Those repeat an action or a place only when none is left.
sub cases_of
{
	my ($kind, $row, $means, @actions) = @_;
	my ($count, $subject, $usual, $what, %option) = @$row;
	my (@cases, %used);

	$option{only} //= $kind if $kind =~ /^(?:gateway|repository)\z/;
	for my $action (@actions ? @actions : undef) {
		push @cases, map { {
			%option, kind => $kind, subject => $subject, means => $means,
			what => $what, action => $action, place => $_,
			name => join('/', $kind, $subject, $action // (), $_ eq $kind ? () : $_),
		} } places_of($option{only});
	}
	my @left = sort { md5_hex($a->{name}) cmp md5_hex($b->{name}) } @cases;
	my @usual = split ' ', $usual;

	for (1 .. $count) {
		my $wanted = shift(@usual) // '';
		my %cost = map { $_ => ($used{$_->{action} // ''} // 0) +
		    ($used{$_->{place}} // 0) } @left;
		my $next = first { $wanted eq '' || "$_->{name}/" =~ m{/$wanted/} }
		    sort { $cost{$a} <=> $cost{$b} } @left;

		$next->{is_chosen} = 1;
		$used{$next->{action}} += 10 if @actions;
		$used{$next->{place}}++;
		@left = grep { $_ != $next } @left;
	}
	return @cases;
}

sub file_cases
{
	my ($kind, $row) = @_;
	my %option = @$row[ 4 .. $#$row ];

	return cases_of($kind, $row, 'file', @{$option{actions}}) if $option{actions};
	return cases_of($kind, $row, 'file',
	    grep { !$option{is_empty} || !/emptied|garbled/ } ACTIONS);
}

# Returns the whole product of the lists.
sub product
{
	my @cases = (
		(map { cases_of('signal', $_, 'signal', SIGNALS) } @PROCESSES),
		(map { cases_of('stray', $_, 'stray') } @STRAY_FILES),
		(map { cases_of('off', [ @$_, only => 'one' ], 'off', qw(stopped power-cut)) }
		    @WHILE_OFF),
		(map { cases_of('silent', [ @$_, only => 'one', evidence => 'pages' ], 'off',
		    qw(running stopped power-cut)) } @SILENT),
		(map { cases_of('pg_ctl', $_, 'command') } @COMMANDS));

	for my $kind (keys %FILES) {
		push @cases, map { file_cases($kind, $_) } @{$FILES{$kind}};
	}
	for my $kind (keys %STATEMENTS) {
		push @cases, map { cases_of($kind, $_, 'sql') } @{$STATEMENTS{$kind}};
	}
	@cases = sort { $a->{name} cmp $b->{name} } @cases;
	return @cases;
}

1;
