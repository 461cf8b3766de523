# 265: the cluster has an encrypted backup repository on a mounted directory,
# and a second repository. The test covers refused commands, restore tests, the
# effects of a gap in the archive, and which node continues when a node dies.
#
# Group: backup
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use POSIX qw(strftime);
use Test::More;

use BackupTest;
use FailoverdTest qw(slurp);
use StopPoint;

my $t = BackupTest->new(parameters => { archive_mode => 'off', archive_command => '' },
    nodes => 2)->up;
my ($place, $second) = map { $t->scratch($_) } qw(first second);
my $key = $t->scratch('key');
my @setup = ('backup', 'setup', '--yes');

sub insert { return $t->sql('primary', "INSERT INTO ledger VALUES ($_[0]) RETURNING xmin") }
sub present { return $t->committed_by('infinity') }
sub switch { return $t->sql('primary', 'SELECT pg_walfile_name(pg_switch_wal())') }
sub archived { return glob "$_[0]/archive/sandbox/*/*/$_[1]-*" }

sub
wait_archived
{
	my ($where, $name) = @_;

	return $t->wait_until(sub { (archived($where, $name))[0] }, 60, $name) //
	    die "$name does not reach $where\n";
}

# Creates an unrelated database with a manually configured pgBackRest
# repository.
sub
foreign_repository
{
	my ($bin) = sort { $b cmp $a } glob '/usr/lib/postgresql/*/bin';
	my ($data, $path) = map { $t->scratch($_) } qw(other foreign);
	my $conf = $t->file('other.conf', "\xEF\xBB\xBF[global]\r\n"
	    . "repo1-path=$path\r\n\r\n[theirs]\r\npg1-path=$data\r\n");

	$t->foreign_stanza($bin, $data, $path, 'theirs');
	return $conf;
}

subtest 'what is refused before anything is changed' => sub {
	$t->refused('no repository', qr/no backup repository/, @$_)
	    for ['backup'], ['backup', 'list'], ['restore', '--to', 'latest'];
	$t->refused($_->[0], $_->[1], @setup, @$_[2 .. $#$_]) for
	    ['a relative path', qr/use NODE:/, 'backups'],
	    ['a stranger', qr/w7 is not a member/, 'w7:/srv/backups'],
	    ['no right to write', qr{could not write.*install -d .* '/usr/my backups'},
	    '/usr/my backups'],
	    ['in the data', qr/inside the data directory/,
	    'n1:' . $t->node('n1')->data_dir . '/backups'],
	    ['a schedule', qr/--full takes a time/, $place, '--full', 'often'],
	    ['pushing past the gate', qr/not a supported option/, $place, '--option',
	    'archive-async=y'],
	    ['a retention that would not count', qr/with --keep/, $place,
	    '--option', 'retention-full=2'],
	    ['a secret on the command line', qr/is a secret/, $place, '--option',
	    'cipher-pass=x'],
	    ['a store without credentials', qr/needs credentials/, 's3://b/p'],
	    ['the repository of another database', qr/of another database/,
	    '--adopt', foreign_repository()];
	like($t->done('a dry run', @setup, "W1:$place/", qw(--keep 2w --dry-run)),
	    qr/ w1:\Q$place\E, stanza sandbox/, '... as people type it');
	ok(!-e $place && !@{$t->agreed->{backups}{repositories} // []},
	    'nothing is there');
};

$t->create_ledger;
$t->done('set up', @setup, $place, '--encrypt', '--key-file', $key,
    '--test-query', 'SELECT count(*) FROM ledger');
$t->done('and a second one', @setup, '--also', "w1:$second");

subtest 'the key' => sub {
	my $secret = slurp($key) =~ s/\n//r;
	my ($exit, $out) = $t->run({}, 'grep', '-rlF', '--', $secret, $t->dir);

	is($exit, 0, 'is stored');
	is_deeply([grep { !m{/(secrets/repository-\w+|run/backup/repository1.conf)$} }
	    split /\n/, $out], [], 'is in no state, log or data directory');
	like(slurp("$place/backup/sandbox/backup.info"), qr/^Salted__/, 'is used');
	$t->refused('a wrong one', qr/the key is wrong/, @setup, '--key-file',
	    $t->file('wrong', "other\n"));
};

subtest 'tests of a restore' => sub {
	ok($t->wait_status(sub { $_[0]{backups}{repositories}[1]{test}{run} }, 240,
	    'a test'), 'the first backup is tested without being asked for');
	like(($t->ctl(qw(backup list)))[1], qr/^archived from .* restore may\s+fail/m,
	    'after a failed test, the list does not say "restorable"');
	my ($exit, $out, $err) = $t->ctl('backup', 'test');

	like("$exit $err", qr/^4 .*the test query returned 0/s, 'the query fails');
	like(($t->ctl('status'))[1], qr/last restore test/, '... and status says so');
	insert(1);
	wait_archived($place, switch());
	like($t->done('it passes', 'backup', 'test'), qr/restored on n\d and checked/,
	    '... on a node');
	is_deeply([glob $t->dir . '/n*/data.restore*'], [], '... and is removed');
};

subtest 'points that are no times' => sub {
	$t->sql('primary', "SELECT pg_create_restore_point('before release')");
	my $named = present();
	insert(2);
	my $kept = present();
	my $xid = insert(3);

	$t->copy_has('a restore point', $named, 'before', 'release');
	is($t->in_copy("SELECT current_setting('listen_addresses') || "
	    . "current_setting('max_worker_processes')"), '0', 'no port, no worker');
	$t->cancel;
	$t->copy_has('a transaction', $kept, $xid, '--node', 'n2', '--data-dir',
	    $t->scratch('a copy'));
	$t->node('n2')->kill9('agent');
	$t->node('n2')->start;
	$t->wait_healthy or die "not healthy\n";
	is($t->in_copy, $kept, 'it outlives its agent');
	$t->cancel;
	ok(!-e $t->scratch('a copy'), '... with its directory');
};

subtest 'what a restore refuses' => sub {
	my $data = $t->node('n1')->data_dir;

	$t->refused($_->[0], $_->[1], 'restore', '--to', @$_[2 .. $#$_]) for
	    ['the future', qr/in the future.*nearest/,
	    strftime('%F %T+00', gmtime time + 3600)],
	    ['too early', qr/no backup is old enough.*nearest/, '3 d ago'],
	    ['no such day', qr/invalid date 2026-02-30/, '2026-02-30 10:00'],
	    ['no such name', qr/no restore point/, 'lunch'],
	    ['a witness', qr/w1 is not a data node/, 'latest', '--node', 'w1'],
	    ['the database', qr/in use by/, 'latest', '--data-dir', "$data/x"],
	    ['what is not empty', qr/not an empty directory/, 'latest', '--data-dir',
	    $place];
	$t->refused('nothing to accept', qr/no restored copy/, qw(restore --accept));
};

subtest 'a gap' => sub {
	switch();
	insert(4);
	my ($lost, $rows) = (BackupTest::moment(), present());
	my $name = switch();
	ok(wait_archived($_, $name), "WAL reaches $_") for $place, $second;
	unlink archived($place, $name) or die "$name: $!\n";
	my ($exit, $out, $err) = $t->ctl(qw(backup test));
	is($exit, 4, 'a restore test fails, even for the newest file');
	like($err, qr/WAL file $name is missing/, '... and names the file');
	insert(5);
	wait_archived($second, switch());
	like($t->done('a copy of the latest state', qw(restore --to latest)),
	    qr/WAL file $name is missing/, '... names it too');
	is($t->in_copy, present(), '... and has all rows, from the second repository');
	$t->cancel;
	$t->done('a backup', 'backup');
	$t->done('... with which the test passes', qw(backup test));
	is(scalar @{$t->listed->[0]{windows}}, 2, 'the list shows it');
	$t->copy_has('the second repository has that time', $rows, $lost);
	$t->cancel;
	$t->done('without that', qw(backup off --also --yes));
	my ($nearest) = $t->refused('a time in it', qr/in a gap.*$name/, 'restore',
	    '--to', $lost) =~ /--to "([^"]+)"/;
	$t->done('the nearest works', 'restore', '--to', $nearest, '--dry-run');
};

subtest 'the node that copies dies' => sub {
	my $backup = $t->last_backup;
	my $standby = $t->node($t->primary eq 'n1' ? 'n2' : 'n1');
	my $point = StopPoint->on_node($standby, 'backup-prepared');

	$t->done('a backup is ordered', qw(backup full --no-wait));
	$point->wait_reached;
	$standby->kill9('host');
	$point->release;
	$t->wait_backup($backup, 'a backup');
	my $primary = $t->primary;
	like($t->agreed->{backups}{repositories}[0]{backup}{text}, qr/ from $primary,/,
	    '... from the node that is left');
	$standby->start;
	$t->wait_healthy or die "not healthy\n";
};

subtest 'the node that restores dies' => sub {
	my $standby = $t->node($t->primary eq 'n1' ? 'n2' : 'n1');
	my $point = StopPoint->on_node($standby, 'restore-fetched');

	$t->done('a copy is ordered', qw(restore --to latest --no-wait --node),
	    $standby->name);
	$point->wait_reached;
	$standby->kill9('host');
	$point->release;
	$standby->start;
	ok($t->wait_status(sub { $_[0]{backups}{restore}{step} eq 'ready' }, 90,
	    'the copy'), 'it is made anew');
	is($t->in_copy, present(), '... whole');
	$t->cancel;
};

$t->wait_healthy or die "not healthy\n";
like($t->done('a dry run of the end', qw(backup off --dry-run --yes)),
    qr/rolling restart.*Nothing was changed/, '... only announces the restart');
$t->done('no backups any more', qw(backup off --yes));
is($t->sql('primary', 'SHOW archive_mode'), 'off', '... and no WAL piles up');

done_testing();
