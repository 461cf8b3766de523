# 701: every obstacle to a major upgrade is named with its remedy, and changes
# nothing.  A rehearsal leaves an upgraded copy running.
#
# Group: upgrade
# Needs: root
# With: 13,18

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use StopPoint;
use UpgradeTest qw(step);

my ($old, $new) = ($UpgradeTest::old, $UpgradeTest::new);
my $t = UpgradeTest->new(nodes => 2)->up->fill;
my @upgrade = ('upgrade', '--yes', '--to', $new, '--keep', 'none');

sub since { return $t->answer('n1', 'SELECT pg_postmaster_start_time()') // die "no answer\n" }
sub icu_of { return `ldd /usr/lib/postgresql/$_[0]/bin/postgres` =~ /libicui18n\.so\.(\d+)/ ? $1 : 0 }

# Leaves the file that a kill leaves while a marker is being written.
sub interrupt_marker
{
	my ($name, $marker) = @_;
	my $path = $t->node($name)->state_dir . "/markers/$marker.tmp";

	open(my $file, '>', $path) or die "could not create $path: $!";
	close($file);
	return;
}

my $archive = $t->node('n1')->dir . '/archive';
$t->run({ user => 1 }, 'mkdir', $archive);
$t->sql($_, 'ALTER SYSTEM SET archive_mode = on') for 'n1', 'n2';
$t->done('room for obstacles', qw(config set wal_level=logical max_prepared_transactions=2));
# From 17 on, the standby reconnects when wal_level becomes logical.
$t->wait_healthy or die "not healthy\n";
$t->done('... is made', qw(restart --rolling --yes));
# The command fails during a shutdown, so the primary leaves its last WAL behind.
$t->done('an archive', qw(config set), 'archive_command=! grep -qs ^stopping postmaster.pid && '
    . "{ cmp -s %p $archive/%f || { test ! -f $archive/%f && cp %p $archive/%f; }; }");
$t->done('n1 is primary', qw(switchover n1 --yes)) if $t->wait_healthy->{primary} ne 'n1';
$t->wait_healthy or die "not healthy\n";
my $since = since();

step('what the command line and the cluster say', sub {
	$t->refused('no action', qr/give one of --to/, 'upgrade');
	$t->refused('a minor version', qr/major version, such as/, 'upgrade', '--to', "$new.1");
	$t->refused('the same version', qr/is not newer/, 'upgrade', '--to', $old);
	$t->refused('a target before 15', qr/renames the files of tables.*15 or later/,
	    qw(upgrade --to 14)) if $old < 14;
	$t->refused('no way back', qr/no way back.*--keep none/, 'upgrade', '--to', $new);
	$t->refused('the primary as the way back', qr/cannot stay behind/,
	    'upgrade', '--to', $new, '--keep', 'n1');
	$t->refused('missing programs', qr/programs of PostgreSQL 98 are not installed.*--bin-dir/,
	    qw(upgrade --to 98 --keep none));
	$t->refused('other programs', qr/are of PostgreSQL $old\.\d+, not of $new/,
	    @upgrade, '--bin-dir', "/usr/lib/postgresql/$old/bin");
	$t->refused("nothing to $_", qr/no node has stayed behind/, 'upgrade', "--$_")
	    for 'finish', 'rollback';
	$t->done('a pause', qw(pause --yes));
	$t->refused('while paused', qr/is paused.*resume/, @upgrade);
	$t->done('... ends', 'resume');
	$t->node('n2')->kill9('host');
	is($t->barrier->{health}, 'degraded', 'n2 is lost');
	$t->refused('without n2', qr/n2 is not (?:reporting|streaming)/, @upgrade);
	interrupt_marker('n2', $_) for 'upgrade', 'rehearsal';
	$t->node('n2')->start;
	ok($t->wait_healthy, 'n2 is back');
	$t->is_tidy;
	$since = since();
});

step('what the database holds', sub {
	# The first two pass "pg_upgrade --check".  Each needs another pair of versions.
	my @cases = (
		[ $old < 17 && $new >= 17,
		    'CREATE VIEW timed AS SELECT checkpoints_timed FROM pg_stat_bgwriter',
		    'DROP VIEW timed', qr/rejects "CREATE VIEW public.timed .*checkpoints_timed/ ],
		[ $old < 16 && $new >= 16, 'ALTER DATABASE postgres SET force_parallel_mode = off',
		    'ALTER DATABASE postgres RESET ALL', qr/rejects "ALTER DATABASE postgres SET force_/ ],
		[ $old < 15, 'GRANT EXECUTE ON FUNCTION pg_is_in_backup() TO pg_monitor',
		    'REVOKE ALL ON FUNCTION pg_is_in_backup() FROM pg_monitor', qr/pg_is_in_backup/ ],
		[ 1, "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')",
		    "SELECT pg_drop_replication_slot('feed')", qr/logical replication slot feed/ ],
		[ 1, "BEGIN; CREATE TABLE held (); PREPARE TRANSACTION 'held'",
		    "ROLLBACK PREPARED 'held'", qr/prepared transaction 'held' End it with/ ],
		[ $old < 17, "CREATE SUBSCRIPTION far CONNECTION '' PUBLICATION p "
		    . 'WITH (connect = off, slot_name = NONE)', 'DROP SUBSCRIPTION far',
		    qr/subscription far of database postgres would lose/ ]);

	@cases = grep { $_->[0] } @cases;
	$t->sql('n1', $_->[1]) for @cases;
	my $said = $t->refused('all at once', qr/obstacles; nothing was changed/, @upgrade);
	like($said, $_->[3], "... $_->[1]") for @cases;
	$t->sql('n1', $_->[2]) for @cases;
	$t->is_tidy;
});

step('a library that only the old version has', sub {
	$t->sql('n1', "CREATE FUNCTION next_id() RETURNS trigger LANGUAGE C "
	    . "AS '/usr/lib/postgresql/$old/lib/autoinc', 'autoinc'");
	$t->sql('n1', 'CREATE TRIGGER numbering BEFORE INSERT ON cache FOR EACH ROW EXECUTE FUNCTION next_id()');
	unlike($t->refused('its function', qr/autoinc.*Install that extension or library/, @upgrade),
	    qr/drop or change/, '... and nothing is to be dropped');
	my $data = $t->ctl_json(@upgrade, '--dry-run')->{data};
	is_deeply([ $data->{nodes}{n1}{upgrade_ms}, $data->{pause_ms} ], [ 0, undef ],
	    '... and a failed pg_upgrade gives no estimate');
	$t->sql('n1', 'DROP FUNCTION next_id CASCADE');
});

step('a collation whose version changes', sub {
	$t->sql('n1', 'CREATE INDEX sorted ON large (t COLLATE "de-x-icu") WHERE id < 9');
	$t->refused('its index', qr/collation "de-x-icu" changes from .* such as \S*sorted.*--reindex-later/,
	    @upgrade);
	like($t->done('--reindex-later', @upgrade, qw(--reindex-later --dry-run)),
	    qr/for you afterwards: REINDEX/, '... leaves that to the operator');
	$t->sql('n1', 'DROP INDEX sorted');
}) if icu_of($old) && icu_of($new) && icu_of($old) != icu_of($new);

step('a rehearsal in a directory with dot files', sub {
	my $home = $t->node('n2')->data_dir . '.home';

	$t->run({ user => 1 }, 'mkdir', '-p', "$home/.ssh");
	$t->refused('it is not empty', qr/not empty/, 'upgrade', '--to', $new,
	    qw(--rehearse --node n2 --data-dir), $home);
	ok(rmdir "$home/.ssh", '... and keeps them');
	rmdir $home;
});

step('the rehearsal', sub {
	my $digest = $t->digest('n1');
	my $said = $t->done('it succeeds', 'upgrade', '--to', $new, qw(--rehearse --node n2));
	my ($psql) = $said =~ /(psql -h .*? postgres) /;
	my (undef, $out, $err) = $t->run({ user => 1 }, 'sh', '-c', "/usr/lib/postgresql/$new/bin/"
	    . qq{$psql -XAtq -c 'SHOW server_version_num' -c 'UPDATE large SET t = 1'}
	    . q{ -c 'SELECT count(*) FROM large'});

	like("$out$err", qr/\A$new\d{4}\n30000\n\z/, 'the copy has the new version and all rows');
	is($t->digest($_), $digest, "a change of the copy does not reach $_") for 'n1', 'n2';

	my ($socket, $port) = map { ($_->run_dir, $_->pg_port) } $t->node('n1');
	my $reach = sub {
		return join '', ($t->run({ user => 1 }, 'sh', '-c', "/usr/lib/postgresql/$new/bin/"
		    . qq{$psql -XAtq -c 'CREATE EXTENSION IF NOT EXISTS dblink' -c "SELECT }
		    . qq{dblink_connect('host=$socket port=$port dbname=postgres')"}))[1, 2];
	};
	like($reach->(), qr/allow-connections/, 'the copy cannot connect to the primary');
	$t->run({ user => 1 }, 'sh', '-c', $said =~ /(echo '\[copy\]' >\S+)/ ? $1 : 'false');
	like($reach->(), qr/^OK$/m, '... until the printed command is run');
	$t->refused('an upgrade beside it', qr/n2: the copy of an earlier rehearsal.*--cancel/, @upgrade);
	like($t->done('it is cancelled', qw(upgrade --cancel)), qr/on n2 was removed/, '... and named');
	ok(!-e $t->node('n2')->data_dir . '.rehearsal', '... and gone');
	$t->is_tidy;
});

step('a scheduled upgrade', sub {
	$t->done('it is scheduled', @upgrade, '--at', '2h');
	$t->refused('a second one', qr/job \d+ has not ended/, @upgrade);
	like($t->done('it is cancelled', qw(upgrade --cancel)), qr/was cancelled/, '... and says so');
});

is(since(), $since, 'the primary was never restarted');

step('a pause that takes too long', sub {
	my $point = StopPoint->on_node($t->node('n1'), 'upgrade-converting');
	my ($exit, undef, $err) = $t->ctl(@upgrade, '--max-pause', '200ms');

	$point->release;
	is($exit, 4, 'the upgrade fails');
	like($err =~ s/\s+/ /gr, qr/stays on PostgreSQL $old: after --max-pause/, '... and says why');
	is($t->wait_healthy->{primary}, 'n1', 'the cluster is whole again, with the same primary');
	is($t->version_of('n1'), $old, '... on the old version');
	$t->is_tidy;
});

step('two nodes, and no way back', sub {
	my $last = $t->sql('n1', 'SELECT pg_walfile_name(pg_current_wal_insert_lsn()) '
	    . q{FROM pg_logical_emit_message(true, 'upgrade', 'last')});

	$t->done('the upgrade is scheduled', @upgrade, '--at', '1s');
	ok($t->wait_fresh_status(sub { $_[0]{postgresql}{major} == $new && $_[0]{health} eq 'healthy' },
	    FaultTest::HEAL, 'the upgrade'), 'it happens');
	is($t->version_of($_), $new, "$_ runs the new version") for 'n1', 'n2';
	ok(-f "$archive/$last", "the old version's last WAL is in the archive");
	like(slurp($t->node('n1')->state_dir . '/failoverd.log') . slurp($t->node('n2')->state_dir
	    . '/failoverd.log'), qr/archived overdue WAL file/, '... because an agent put it there');
});

done_testing();
