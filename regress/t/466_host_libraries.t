# 466: a host whose collations or pgBackRest have another version is named before
# it becomes the primary.
#
# Group: operations
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;

my $t = BackupTest->new(nodes => 1)->up;

subtest 'collations' => sub {
	my $index = qr/collation "de-x-icu" in database postgres \(1\.2, now [\d.]+; indexes: 1, such as public\.words_pkey\)/;

	$t->sql('n1', 'CREATE TABLE words (w text COLLATE "de-x-icu" PRIMARY KEY)');
	$t->sql('n1', q{UPDATE pg_collation SET collversion = '1.2' WHERE collname = 'sv-x-icu'});
	unlike($t->ctl_text('check'), qr/collation/, 'one that no index uses does not matter');
	$t->sql('n1', q{UPDATE pg_collation SET collversion = '1.2' WHERE collname = 'de-x-icu'});
	$t->ctl('check');
	like($t->wait_finding('collation', 'n1')->{text}, $index, 'status names the index');
	like($t->ctl_text('check'), $index, 'so does check');

	my $n2 = $t->bare_host('n2');

	like($t->ctl_text('clone-standby', $n2->ssh_target, '--name', 'n2', $n2->place,
	    '--data-dir', $n2->data_dir),
	    qr/^0 .*WARNING: n2: [^.]*$index/, '... and a clone');
	$t->wait_healthy or die "not healthy\n";
	$t->wait_finding('collation', 'n2');
	like($t->ctl_text(qw(switchover n2 --dry-run)), qr/n2: [^.]*$index.* on all nodes.*failover-configuration/,
	    '... and a switchover, with the whole risk');
	$t->sql('n1', 'REINDEX TABLE words; ALTER COLLATION "de-x-icu" REFRESH VERSION');
	$t->ctl('check');
	ok($t->wait_no_finding('collation'), 'until the index is rebuilt');

	$t->sql('n1', q{CREATE DATABASE model TEMPLATE template0 IS_TEMPLATE true }
	    . q{LOCALE_PROVIDER icu ICU_LOCALE 'de' COLLATION_VERSION '1.2'});
	$t->ctl('check');
	like($t->wait_finding('collation', 'n1')->{text}, qr/template model \(1\.2, now/,
	    'a template matters without an index');
};

subtest 'pgBackRest' => sub {
	my $bin = $t->scratch('bin');

	mkdir $bin or die "$!\n";
	$t->node('n2')->{env} = { PATH => "$bin:$ENV{PATH}" };
	$t->replace_agent($t->node('n2'));
	$t->wait_healthy or die "not healthy\n";
	$t->done('n1 keeps backups', qw(backup setup --yes --test off), 'n1:' . $t->scratch('backups'));
	open my $file, '>', "$bin/pgbackrest" or die "$!\n";
	print $file "#!/bin/sh\necho pgBackRest 2.99\n";
	close $file or die "$!\n";
	chmod 0755, "$bin/pgbackrest";
	like($t->wait_finding('pgbackrest_version', 'n2')->{text}, qr/2\.99 on n2, but 2\.\d+\S* on n1/,
	    'status names both versions');
	like($t->ctl_text(qw(switchover n2 --dry-run)), qr/2\.99 on n2/, 'so does a switchover');
	like($t->ctl_text(qw(check n2)), qr/^1 .*pgbackrest_version: .*2\.99 on n2/, 'and check');
	unlink "$bin/pgbackrest";
	$t->ctl('check');
	ok($t->wait_no_finding('pgbackrest_version'), 'until they are the same');
};

done_testing;
