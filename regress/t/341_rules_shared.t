# 341: the rules of pg_hba.conf and pg_ident.conf that are in effect on the primary
# are those of every node, and so of the next primary.
#
# Group: operations
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ConfigTest qw(RULE spew);
use FailoverdTest qw(slurp);

my $t = ConfigTest->start_cluster;
my $hba = $t->file('n1', 'pg_hba.conf');
my $open = RULE . "\n$hba";
my $shut = "host all shop 127.0.0.1/32 reject\n$open";

sub edit { return spew($t->path($_[0], $_[2] // 'pg_hba.conf'), $_[1]) }
sub events { return join '', $t->ctl('events') }
sub replacements { return scalar(() = events() =~ /n1:? has replaced its rules/g) }
sub shares { return scalar(() = events() =~ /now\s+apply\s+to\s+all/g) }

sub copies
{
	return join '', map { slurp($_) } glob $t->path($_[0], '*.replaced-*');
}

sub comes_true
{
	my ($condition, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	return ok($t->wait_until($condition, 60, $name), $name);
}

sub all_say
{
	my ($answer, $name, @nodes) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	@nodes = qw(n1 n2 n3) if !@nodes;
	return comes_true(sub { $t->sees('work_mem', @nodes) eq
	    join ' ', ($answer) x @nodes }, $name);
}

subtest 'an edit on a standby' => sub {
	my $own = "# failoverd: begin of this node's own rules\nlocal mine all " .
	    "peer\n# failoverd: end of this node's own rules\n";

	is(shares(), 0, 'equal rules need no change');
	edit('n3', "$own$open");
	comes_true(sub { events() =~ /n3.*pg_hba\.conf\.replaced-/s },
	    'it is undone, with an event');
	all_say('refused', 'no node admits the client');
	is(copies('n3'), "$own$open", 'a copy has the edit');
	like($t->file('n3', 'pg_hba.conf'), qr/\Q$own\E/, 'own rules stay');
	is($t->file($_, 'pg_hba.conf'), $hba, "$_ keeps its file") for qw(n1 n2);
};

subtest 'an edit on the primary' => sub {
	$t->succeeds('pause');
	edit('n1', $open);
	all_say('4MB', 'it reaches all nodes, even in a pause');
	$t->succeeds('resume');
	is($t->file('n1', 'pg_hba.conf'), $open, 'the primary keeps its file');
	is(copies('n2'), '', 'a file without edits needs no copy');
	edit('n1', "staff alice shop\n", 'pg_ident.conf');
	comes_true(sub { slurp($t->node('n2')->state_dir . '/pg_ident.conf') =~
	    /^staff alice shop/m }, 'so does a map');
	$t->succeeds(qw(hba add local x y peer));
	is(shares(), 3, 'each change has one event, and hba add needs none');
};

subtest 'an edit of the file that SHOW hba_file names' => sub {
	my $path = $t->answer('n1', 'SHOW hba_file');
	my $written = slurp($path);

	spew($path, $written =~ s/^(?=host postgres shop)/# /mr);
	$t->answer('n1', 'SELECT pg_reload_conf()');
	comes_true(sub { slurp($path) eq $written }, 'it is undone');
	all_say('4MB', '... and no longer in effect');
	comes_true(sub { events() =~ /undoes an edit/ }, 'an event says so');
	like(slurp("$path.edited"), qr/^# host postgres shop/m, 'a copy has the edit');
};

subtest "other edits of the agent's files" => sub {
	my $undone = sub { scalar(() = events() =~ /undoes an edit/g) };

	for (['hba_file', 'with a reload at once', sub { $_[0] }, 'reload'],
	    ['hba_file', 'without the checksum', sub { $_[0] =~ s/^# Checksum.*\n//mr }],
	    ['ident_file', 'of the maps', sub { $_[0] }]) {
		my ($setting, $name, $change, $reload) = @$_;
		my $path = $t->answer('n1', "SHOW $setting");
		my ($written, $before) = (slurp($path), $undone->());
		my $edited = $change->($written) . "# $name\n";

		spew($path, $edited);
		$t->succeeds(qw(reload n1)) if $reload;
		comes_true(sub { $undone->() > $before }, "an edit $name has an event");
		is(slurp($path), $written, '... is undone');
		is(-e "$path.edited" && slurp("$path.edited"), $edited, '... and is kept');
	}
	is($undone->(), 4, 'each edit has one event');
};

subtest 'rules that must not spread' => sub {
	edit('n1', "nonsense\n$shut");
	$t->wait_finding('pg_hba');
	edit('n1', "staff /( shop\n", 'pg_ident.conf');
	$t->ctl(qw(reload n1));
	# A command waits for any sharing.  It fails on n1, for the invalid file.
	$t->ctl(qw(config set temp_buffers=9MB));
	is($t->sees('work_mem'), '4MB 4MB 4MB', 'an invalid file changes nothing');
	edit('n1', "staff alice shop\n", 'pg_ident.conf');
	edit('n1', '');
	$t->ctl(qw(reload n1));
	$t->succeeds(qw(config unset temp_buffers));
	is($t->sees('work_mem'), 'refused 4MB 4MB', 'an empty file stays on its node');
	is(shares(), 3, 'nothing was shared');
};

subtest 'included files' => sub {
	my $rules = "host postgres \@users 127.0.0.1/32 trust\n$hba";

	edit($_, "shop\n", 'users') for qw(n1 n2);
	edit('n1', $rules);
	all_say('4MB', 'a node without the file gets its contents');
	comes_true(sub { $t->file('n2', 'pg_hba.conf') =~ /\@users/ },
	    'a node with the file refers to it');
	edit('n1', "nobody\n", 'users');
	$t->succeeds(qw(reload n1));
	all_say('refused', 'a change of the included file reaches all nodes');
	like(copies('n2'), qr/\@users/, 'a copy has the reference');

	$t->succeeds(qw(switchover n3 --yes));
	edit('n3', "local flat all peer\n" . $t->file('n3', 'pg_hba.conf'));
	comes_true(sub { $t->file('n1', 'pg_hba.conf') =~ /^local flat/m },
	    'a primary without the reference shares its rules');
	like(copies('n1'), qr/\@users/, 'a copy has the reference that this drops');
};

subtest 'a standby that is promoted with an edit' => sub {
	$t->wait_healthy or BAIL_OUT('not healthy');
	edit('n1', "local promoted all peer\n$open");
	$t->succeeds(qw(switchover n1 --yes));
	comes_true(sub { copies('n1') =~ /^local promoted/m }, 'a copy has the edit');
	all_say('refused', "the former primary's rules stay in effect");
	comes_true(sub { replacements() == 2 }, 'an event says so');
};

subtest 'an edit on the primary just before a switchover' => sub {
	for ([ $open, 'n1', 'n2', '4MB' ], [ $shut, 'n2', 'n1', 'refused' ]) {
		my ($rules, $from, $to, $answer) = @$_;

		$t->wait_healthy or BAIL_OUT('not healthy');
		edit($from, $rules);
		$t->succeeds('switchover', $to, '--yes');
		all_say($answer, "$to goes on with the rules of $from");
	}
};

subtest 'a long file' => sub {
	edit('n1', $open . "host long all 10.0.0.1/32 reject\n" x 3000);
	all_say('4MB', 'it reaches all nodes');
};

subtest 'a failover' => sub {
	my $before = shares();

	$t->wait_healthy or BAIL_OUT('not healthy');
	$t->kill9('n3', 'host');
	edit('n1', $shut);
	comes_true(sub { shares() > $before }, 'a change needs only a majority');
	$t->kill9('n1', 'host');
	$t->start('n3');
	$t->answer('n3', 'SELECT 1');
	$t->wait_status(sub { !$_[0]{stale} && ($_[0]{primary} // 'n1') ne 'n1' },
	    90, 'a new primary') or BAIL_OUT('no primary');
	$t->answer('primary', 'SELECT txid_current()');
	all_say('refused', 'the client stays out, also where the node was down',
	    qw(n2 n3));

	edit($t->primary, $open);
	all_say('4MB', 'the next primary shares its rules', qw(n2 n3));
	edit('n1', "host old all 10.0.0.2/32 trust\n$shut");
	$t->start('n1');
	$t->wait_healthy(120) or BAIL_OUT('not healthy');
	is($t->sees('work_mem'), '4MB 4MB 4MB', 'the former primary gets them');
	like(copies('n1'), qr/^host old/m, '... keeps a copy of its own');
	comes_true(sub { replacements() == 3 }, '... and says so');
	is(shares(), $before + 2, 'no node has shared older rules');
};

done_testing();
