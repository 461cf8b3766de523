# 465: a manual change on one node is in effect when "failoverctl reload" says
# so, and is reported as a difference between nodes before a failover could
# lose it.
#
# Group: operations
# With --all: every-version

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ConfigTest qw(spew);

my $t = ConfigTest->start_cluster;
my $n1 = $t->node('n1');
my $hba = $t->file('n1', 'pg_hba.conf');

sub differences
{
	return join "\n", grep { /failover\b/ && /clients|missing on/ }
	    map { "$_->{text} " . ($_->{command} // '') } @{$_[0]{warnings}};
}

sub warns
{
	my ($pattern, $name) = @_;
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	ok($t->wait_fresh_status(sub { differences($_[0]) =~ $pattern },
	    60, $name), $name);
}

sub edit
{
	my ($node, $file, $text) = @_;

	spew($t->path($node, $file), $text);
	$t->succeeds('reload', $node);
}

# The agents share any other edit of the rules; see test 341.
subtest 'rules' => sub {
	my $own = "# failoverd: begin of this node's own rules\n$hba" .
	    "# failoverd: end of this node's own rules\n";

	edit('n1', 'pg_hba.conf', "# another comment\n" . $hba =~ s/ +/\t/gr);
	warns(qr/\A\z/, 'comments and spacing are no difference');
	edit('n1', 'pg_hba.conf', $own);
	warns(qr/^n2 and n3 accept clients that the primary n1 refuses \(pg_hba/,
	    'status names a difference that the agents leave');
	like(join('', $t->ctl(@$_)) =~ s/\s+/ /gr, qr/clients that the primary n1/,
	    "so does @$_") for [ 'reload' ], [ 'check' ],
	    [ qw(switchover n2 --dry-run) ], [ qw(maintenance n1 on) ],
	    [ qw(restart --rolling) ];
	$t->refuses(qr/config share n1/, qw(hba add local x y peer));
	edit('n1', 'pg_hba.conf', $hba);
	warns(qr/\A\z/, '... until it is gone');
};

# The nodes share one PostgreSQL installation, but a relative library path is
# resolved in each node's own data directory.
subtest 'a library that only the primary has' => sub {
	my $library = $n1->answer(q{SELECT setting || '/plpgsql.so' FROM pg_config
	    WHERE name = 'PKGLIBDIR'});

	symlink $library, $t->path('n1', 'mine.so') or die "symlink: $!\n";
	$n1->psql(q{CREATE FUNCTION mine() RETURNS language_handler
	    AS './mine', 'plpgsql_call_handler' LANGUAGE c}) // die;
	$t->succeeds('reload');
	warns(qr{missing on n2 and n3 \(library \./mine\)}, 'status names it');
	symlink $library, $t->path($_, 'mine.so') for qw(n2 n3);
	$t->succeeds('reload');
	warns(qr/\A\z/, '... until it is installed');
};

subtest 'settings' => sub {
	$n1->psql("ALTER SYSTEM SET $_") // die for q{statement_timeout = '1h'},
	    q{shared_buffers = '20MB'}, q{work_mem = 4096};
	warns(qr/2 settings differ \(shared_buffers, statement_timeout\)/,
	    'ALTER SYSTEM is noticed without any command');
	$t->wait_healthy or BAIL_OUT('not healthy');
	my $segment = 'SELECT right(pg_walfile_name(pg_current_wal_lsn()), 16)';
	my $before = $n1->answer($segment);
	$t->succeeds(qw(switchover n2 --yes));
	warns(qr/^n2 is not configured like n1.*config share n1$/,
	    'after a switchover the former primary is the one to share');
	$t->wait_healthy or BAIL_OUT('not healthy');
	$t->succeeds(qw(config share n1 --yes));
	spew($t->path('n3', 'postgresql.conf'),
	    "statement_timeout = 2h\n" . $t->file('n3', 'postgresql.conf'));
	like(($t->ctl('reload'))[2],
	    qr/^n3 .* overrides .*statement_timeout \(\S+postgresql.conf, line 1\)/m,
	    'reload says that an edit is hidden');
	warns(qr/\A\z/, 'no difference is left');
	# With archive_mode on, the old primary's shutdown completes one file.
	is(hex $t->answer('n2', $segment), hex($before) + 1,
	    'no WAL switch has held up the first commits of the new primary');
};

subtest "standbys follow the primary's own archive_command" => sub {
	my $archive = $t->scratch('archive');
	my $has = sub {
		my ($node, $command, $name) = @_;

		ok($t->wait_until(sub { $t->answer($node, 'SHOW archive_command')
		    eq $command }, 60, $name), $name);
	};
	my $alter = sub {
		$t->psql('n2', "ALTER SYSTEM SET archive_command = '$_[0]'") // die;
		$t->succeeds('reload');
	};

	mkdir $archive or die;
	chmod 0777, $archive;
	$alter->(': %p');
	$has->($_, ': %p', "$_ copies it") for qw(n1 n3);
	ok($t->wait_until(sub { $t->ctl_text('events') =~
	    /n1: copies the primary's archive_command/ }, 60, 'the event'),
	    'an event says so');
	spew($t->path('n3', 'postgresql.conf'),
	    $t->file('n3', 'postgresql.conf') =~ s/': %p'/': mine'/r);
	$alter->("cp %p $archive/%f");
	$has->('n1', "cp %p $archive/%f", 'a later edit is followed');
	is($t->answer('n3', 'SHOW archive_command'), ': mine',
	    'a copy that the user has edited stays');
	$t->wait_healthy or BAIL_OUT('not healthy');
	$t->succeeds(qw(switchover n1 --yes));
	my $file = $t->answer('n1', q{SELECT pg_walfile_name(
	    pg_create_restore_point('x')), pg_switch_wal()}) =~ s/\|.*//r;
	ok($t->wait_until(sub { -e "$archive/$file" }, 60, 'the file'),
	    'the next primary archives');
};

done_testing();
