# 269: "backup setup --adopt" accounts for every option of an existing
# pgBackRest configuration, has pgBackRest check the options, and deletes
# exactly what it announced.
#
# Group: backup
# Needs: pgbackrest
# With: installed new-pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use File::Basename qw(basename);
use Test::More;

use BackupTest;
use FailoverdTest qw(slurp);

my $t = BackupTest->new(nodes => 1);
$t->FailoverdTest::up;
chown +(getpwnam $t->{user})[2, 3], $t->{scratch};

my ($place, $second) = map { $t->scratch($_) } qw(first second);
my $key = 'HIDDEN # and more';
my @setup = qw(backup setup);

mkdir $t->scratch('conf.d');
chmod 0755, $t->scratch('conf.d');
$t->file('conf.d/path.conf', "[global]\r\nrepo1-path = $place");
$t->file('conf.d/path.conf.old', "[global]\nrepo1-path=/nowhere\n");
my $conf = $t->file('pgbackrest.conf', <<"END");
[global]
repo1-type=cifs
repo1-cipher-type=aes-256-cbc
repo1-cipher-pass=$key
repo1-retention-full=9
repo2-path=$second
repo1-bundle=y
compress-type=lz4
lock-path=$place.lock
log-level-file=off

[global:backup]
retention-full=1
exclude=junk
exclude=more_junk

[shop]
pg1-path=${\ $t->node('n1')->data_dir}
END
my @adopt = (@setup, '--adopt', $conf);

sub labels { return [map { basename($_) } glob "$place/backup/shop/2*"] }
sub preview { return $t->ctl_json(@_, '--dry-run')->{data} }

sub
pgbackrest
{
	my ($exit, $out, $err) = $t->run({}, $t->as_user('pgbackrest',
	    "--config-path=$t->{scratch}", qw(--stanza=shop --no-online), @_));

	die "pgbackrest @_: $out$err\n" if $exit != 0;
	return;
}

pgbackrest('stanza-create');
pgbackrest(qw(--force --type=full --exclude=base/ --exclude=pg_wal/ backup));
my $old = labels();

subtest 'pgBackRest checks the options first' => sub {
	$t->refused($_->[0], $_->[1], @adopt, '--yes', '--option', $_->[0]) for
	    ['retention-ful=2', qr/does not recognize the option "retention-ful"/],
	    ['retention-diff=two', qr/'two' is not valid/],
	    ['compress-level=99', qr/'99' is out of range/],
	    ['type=s3', qr/can only be cifs or posix/];
	$t->refused('SFTP without its options', qr/sftp-private-key-file=FILE/,
	    @setup, '--yes', 'sftp://me@127.0.0.1/backups');
};

subtest 'the preview' => sub {
	my $said = $t->refused('without consent', qr/Old backups will be deleted/,
	    @adopt);
	my $data = preview(@adopt);

	like($said, qr/will delete $old->[0]/, 'the backup is named');
	like($said, qr/not kept repo1-retention-full=9/, 'so is a lost option');
	like($said, qr/--also --adopt \S+ --stanza shop \Q$second\E/,
	    'and the way to keep repo2');
	unlike($said . JSON::PP::encode_json($data), qr/HIDDEN/, 'the key is not');
	is(scalar @{$data->{adopted}{options}}, 14, 'JSON has every option');
	is_deeply(preview(@adopt, qw(--keep 30d))->{expiring}, [],
	    '--keep saves the backup');
	like(preview(@adopt, $place, '--also', $second)->{also}{warnings}[0],
	    qr/no retention/, 'repo2 would fill up');
	is_deeply(labels(), $old, 'nothing has been deleted');
};

subtest 'an archive_library is named before it is turned off' => sub {
	my $path = $t->node('n1')->data_dir . '/postgresql.auto.conf';
	my $size = -s $path;

	open my $file, '>>', $path or die;
	print $file "archive_library = 'basic_archive'\n";
	close $file;
	like($t->refused('without consent', qr/archive_library will be turned off/,
	    @adopt, qw(--keep 30d)), qr/archive_library is: basic_archive/,
	    'with its name');
	truncate $path, $size or die;
};

subtest 'the adoption' => sub {
	my $data = $t->ctl_json(@adopt, qw(--yes --test off))->{data};

	is_deeply($data->{previews}[0]{expiring}, $old, 'what is announced');
	ok(!-e "$place/backup/shop/$old->[0]", '... is deleted');
	is(scalar @{labels()}, 1, 'there is a new backup');
	ok(!-l "$place/backup/shop/latest", 'cifs gets no symbolic link');
	like(slurp($t->dir . '/n1/run/backup/repository1.conf'),
	    qr/^exclude=junk\nexclude=more_junk$/m, 'a list is kept');
};

subtest 'later changes' => sub {
	$t->done('the same retention needs no consent', @setup,
	    qw(--incremental off));
	$t->done('nor does a longer one', @setup, qw(--keep 30d));
	$t->refused('less WAL', qr/Old WAL will be deleted/, @setup,
	    qw(--option retention-archive=1));
	$t->refused('a count that --keep overrides', qr/--keep/, @setup,
	    qw(--option repo1-retention-full=2));
	like($t->done('a key file from Windows', @setup, '--dry-run',
	    '--key-file', $t->file('key', "\xEF\xBB\xBF$key \r\n\r\n")),
	    qr/the whole line/, '... is read whole');
};

done_testing();
