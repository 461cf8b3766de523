# 261: files of a backup are damaged in the repository. A restore test reports
# the damage, and a restore reaches the same target from another backup.
#
# Group: backup
# Needs: pgbackrest
# With: installed new-pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;
use StopPoint;

my $t = BackupTest->new(nodes => 1)->up;
my ($place, $second, $space) = map { $t->scratch($_) } qw(first second space);
my @setup = qw(backup setup --yes --test off);

sub insert { return $t->sql('primary', "INSERT INTO ledger VALUES ($_[0])") }
sub present { return $t->committed_by('infinity') }
sub directory { return "$place/backup/sandbox/$_[0]" }

$t->create_ledger;
$t->run({}, $t->as_user('mkdir', $space));
$t->sql('primary', "CREATE TABLESPACE space LOCATION '$space'");
$t->sql('primary', 'ALTER TABLE ledger SET TABLESPACE space');
$t->done('set up', @setup, $place);
$t->done('with a second repository', @setup, '--also', $second);
insert(1);
$t->done('another full backup', qw(backup full));
my ($older, $newer) = map { $_->{label} } @{$t->listed->[0]{backups}};
my $backed_up = present();
insert(2);

# A verification sees no damage in a file that has kept its size and time.
my $bundle = directory($newer) . '/bundle/1';
my @times = (stat $bundle)[8, 9];
open my $file, '+<:raw', $bundle or die "$!\n";
seek $file, (-s $file) / 2, 0;
print $file 'x' x 100;
close $file or die "$!\n";
utime @times, $bundle;
like($t->ctl_text(qw(backup test)), qr/^4 .*$newer is damaged.*backup full/,
    'a restore test finds changed bytes');

# The backup that would replace a lost one never gets further than this.
my $point = StopPoint->on_node($t->node('n1'), 'backup-prepared');

subtest 'the newest backup has lost its manifest' => sub {
	rename directory($newer), "$place/newer" or die "$newer: $!\n";
	like($t->done('a copy of its end', qw(restore --to), $newer),
	    qr/$newer is damaged.* from backup $older/, '... names both backups');
	is($t->in_copy, $backed_up, '... and has exactly its rows');
	$t->cancel;
};

subtest 'no backup of the first repository can be read' => sub {
	$t->wait_until(sub {
		my ($one, $two) = map { $_->{windows}[-1]{to_us} } @{$t->listed};

		return $one == $two;
	}, 60, 'the WAL in the second repository') or die "it lags behind\n";
	rename directory($older), "$place/older" or die "$older: $!\n";
	like($t->done('a copy', qw(restore --to), $newer),
	    qr/of the second repository/, '... comes from the second');
	is($t->in_copy, $backed_up, '... with the same rows');
	$t->cancel;
	rename "$place/older", directory($older) or die "$older: $!\n";
	rename "$place/newer", directory($newer) or die "$newer: $!\n";
};

subtest 'all data nodes are lost, and a file has changed bytes' => sub {
	my ($time, $rows) = (BackupTest::moment(), present());
	my $new = $t->bare_host('n9');

	insert(3);
	$t->done('the WAL is archived', qw(restore --to latest --dry-run));
	$t->node('n1')->kill9('host');
	$t->run({}, 'rm', '-rf', $space);
	like(join(' ', $t->found($new, $place, '--to', $time)),
	    qr/^0 .*$newer is damaged.* from backup $older/, 'init goes on');
	is($new->answer("SELECT count(*), md5(string_agg(n::text, ',' ORDER BY n)) "
	    . 'FROM ledger'), $rows, '... to exactly that time');
};

done_testing();
