# 785: corrupt pages are found, named and remembered, are not copied or promoted,
# and the advice of status repairs them while a pause keeps the cluster from it.
#
# Group: faults

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest;

my $t = FailoverdTest->new(nodes => 2)->up;

sub
checkpoint
{
	$t->sql('primary', 'CHECKPOINT');
	my $lsn = $t->sql('primary', 'SELECT pg_current_wal_flush_lsn()');
	my $standby = $t->primary eq 'n1' ? 'n2' : 'n1';

	$t->wait_until(sub { $t->sql($standby, "SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't' },
	    60, 'replay');
	return $t->sql($standby, 'CHECKPOINT');
}

sub
spoil
{
	my ($node, $relation, $bytes) = @_;
	my $path = $t->node($node)->data_dir . '/'
	    . $t->sql('primary', "SELECT pg_relation_filepath('$relation')");

	open my $file, '+<:raw', $path or die "$path: $!\n";
	seek $file, 3 * 8192 + (defined $bytes ? 0 : 5000), 0;
	print $file $bytes // 'spoiled';
	return close $file;
}

sub
advice
{
	my ($node, $pattern) = @_;

	return ok($t->wait_until(sub { $t->ctl_text('status') =~ /$node: corrupt pages.*$pattern/ },
	    60, 'the advice'), "status says of $node: $pattern") || diag($t->ctl_text('status'));
}

$t->sql('n1', 'CREATE TABLE t (n int PRIMARY KEY, s text) WITH (autovacuum_enabled = off)',
    'INSERT INTO t SELECT n, md5(n::text) FROM generate_series(1, 20000) n', 'VACUUM FREEZE t');
checkpoint();

subtest 'a sound cluster' => sub {
	like($t->ctl_text('verify'), qr/^0 .*n1: no corrupt page.*n2: no corrupt page/, 'verify passes');
	like($t->ctl_text(qw(config set verify_schedule=often)), qr/^[1-9]\d* .*Sat 02:00/,
	    'a schedule is checked');
};

subtest 'a copy meets a zeroed page on n1, and verify a garbled one on n2' => sub {
	for my $old (qw(n1 n2)) {
		my $standby = $old eq 'n1' ? 'n2' : 'n1';

		spoil($old, 't', $old eq 'n1' ? "\0" x 8192 : undef);
		$old eq 'n1' ? $t->ctl(qw(reclone --yes), $standby) : $t->ctl('verify');
		ok($t->wait_until(sub { ($t->primary // $old) ne $old }, 120, 'the switchover'), "$old hands over");
		ok($t->wait_until(sub { $t->ctl_text('events') =~ /$old was cloned again/ }, 120, 'the repair'),
		    'and is repaired');
		$t->wait_healthy or die "not healthy\n";
		is($t->sql($_, 'SELECT count(*) FROM t'), 20000, "$_ has every row") for qw(n1 n2);
		checkpoint();
	}
	like($t->ctl_text('events'), qr/n2 keeps its data/, 'the clone was withdrawn');
	ok($t->wait_no_finding('page_checksums'), 'and no finding is left');
};

subtest 'a copy meets damage that nobody knew of' => sub {
	like($t->ctl_text(qw(pause --yes)), qr/^0 /, 'a pause');
	spoil('n1', 't');
	$t->ctl(qw(reclone n2 --yes));
	like($t->wait_finding('page_checksums', 'n1')->{text}, qr/checksum|corrupt/, 'the source is told');
	advice('n1', 'table public.t in database postgres .*block 3.*failoverctl switchover n2');
	is($t->sql('n2', 'SELECT count(*) FROM t'), 20000, 'the standby has kept its page');
	like($t->ctl_text(qw(reclone n2 --yes)), qr/^3 .*n1 has corrupt pages/, 'another reclone is refused');
	$t->replace_agent($t->node('n1'));
	advice('n1', 'public.t');
};

subtest 'the advice repairs it' => sub {
	like($t->ctl_text(qw(switchover n2 --yes)), qr/^0 /, 'the switchover');
	advice('n1', 'failoverctl reclone n1');
	$t->wait_sync('n1');
	like($t->ctl_text(qw(switchover n1 --yes)), qr/^3 .*n1 has corrupt pages/, 'there is no way back yet');
	like($t->ctl_text(qw(reclone n1 --yes)), qr/^0 /, 'the reclone');
	ok($t->wait_no_finding('page_checksums'), 'ends the finding');
	is($t->sql('n1', 'SELECT count(*) FROM t'), 20000, 'and the page is sound');
	like($t->ctl_text('resume'), qr/^0 /, 'the pause ends');
};

subtest 'the schedule finds an index that is corrupt everywhere' => sub {
	$t->wait_healthy or die "not healthy\n";
	checkpoint();
	spoil($_, 't_pkey') for qw(n1 n2);
	my @at = localtime(time + 62);

	like($t->ctl_text(qw(config set), sprintf('verify_schedule=%02d:%02d', @at[2, 1])), qr/^0 /, 'it is set');
	ok($t->wait_until(sub { $t->ctl_text('status') =~ /corrupt pages in index/ }, 120, 'a read'), 'a node reads');
	advice($_, 'index public.t_pkey .*REINDEX') for qw(n1 n2);
	like($t->ctl_text(qw(reclone n1 --yes)), qr/^0 /, 'a page that both nodes lack stops no clone');
	my $n3 = $t->bare_host('n3');
	my @clone = ('clone-standby', $n3->ssh_target, '--name', 'n3', $n3->place, '--data-dir', $n3->data_dir);

	like($t->ctl_text(@clone), qr/^3 .*copy_corrupt_pages=on/, 'a new node is refused, with the way on');
	$t->ctl(qw(config set copy_corrupt_pages=on));
	like($t->ctl_text(@clone), qr/^0 /, 'which works');
	$t->sql('n2', 'REINDEX INDEX t_pkey');
	ok($t->wait_no_finding('page_checksums'), 'REINDEX ends both findings');
};

done_testing;
