# UpgradeTest.pm - a cluster on the older of two installed versions of PostgreSQL,
# with a database that has one of everything that a major upgrade must carry.
#
# "regress/matrix-server OLD,NEW" provides the two versions.

package UpgradeTest;

use strict;
use warnings;

use Exporter 'import';
use Test::More;

use BackupTest;
use FailoverdTest qw(slurp);
use FaultTest;

our @ISA = ('FaultTest');
our @EXPORT_OK = qw(step);
our ($old, $new) = (sort map { m{(\d+)/bin} } glob '/usr/lib/postgresql/*/bin/postgres')[0, -1];

die "this test needs two versions of PostgreSQL; see regress/matrix-server\n"
    if $old eq $new;
$Initdb::version = $old;

*refused = \&BackupTest::refused;

# Runs a subtest.  Each one builds on the last, so a failure ends the test.
sub step
{
	my ($what, $code) = @_;

	subtest($what => $code) or die "stopped after: $what\n";
}

# Without the template, a test's second cluster would begin on the new version.
sub initdb_copy { return Initdb::template() }

# Works like BackupTest's, but a failure ends the test.
sub done
{
	my ($self, $name, @args) = @_;
	my $said = BackupTest::done($self, $name, @args);

	Test::More->builder->is_passing or die "stopped after: $name\n";
	return $said;
}

our $fill_sql = <<'END';
CREATE EXTENSION pg_trgm;
CREATE EXTENSION amcheck;
CREATE EXTENSION pageinspect;
CREATE TABLE large AS SELECT g AS id, md5(g::text) AS t FROM generate_series(1, 30000) g;
ALTER TABLE large ADD PRIMARY KEY (id);
CREATE INDEX ON large USING gin (t gin_trgm_ops) WHERE id < 500;
CREATE TABLE toasted AS SELECT string_agg(md5(g::text), '') AS t FROM generate_series(1, 9000) g;
CREATE UNLOGGED TABLE cache AS SELECT generate_series(1, 100) AS id;
CREATE TABLE numbered (id serial PRIMARY KEY);
INSERT INTO numbered SELECT FROM generate_series(1, 50);
CREATE MATERIALIZED VIEW sums AS SELECT count(*) FROM large;
VACUUM FULL pg_largeobject_metadata;
SELECT lo_from_bytea(0, repeat(md5(g::text), 1000)::bytea) FROM generate_series(1, 5) g;
VACUUM FULL toasted, pg_class, pg_largeobject;
END
# This gives a digest of all rows but the clients', and of the large objects.
our $digest_sql = q{SELECT md5(concat(
    (SELECT string_agg(t, '' ORDER BY id) FROM large), (SELECT t FROM toasted),
    (SELECT max(id) FROM numbered), (SELECT count FROM sums),
    (SELECT string_agg(md5(lo_get(oid)), '' ORDER BY oid) FROM pg_largeobject_metadata)))};

sub fill
{
	my ($self) = @_;

	$self->sql('primary', $_) for split /;\n/, $fill_sql;
	return $self;
}

sub digest { return $_[0]->answer($_[1], $digest_sql) // die "$_[1] gives no digest\n" }

sub version_of
{
	my ($self, $node) = @_;

	return int($self->answer($node, 'SHOW server_version_num') / 10000);
}

# Returns the statements that the output of an upgrade leaves to the operator.
sub statements_in { return $_[0] =~ /for you afterwards: (ALTER EXTENSION \w+ UPDATE)/g }

sub is_sound
{
	my ($self, $name) = @_;
	my $node = $self->node($name);
	my ($exit, $out, $err) = $self->run({ user => 1, timeout => 300 },
	    "/usr/lib/postgresql/$new/bin/pg_amcheck", '--heapallindexed', '-h',
	    $node->run_dir, '-p', $node->pg_port, 'postgres');

	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return is("$exit$out$err", '0', "pg_amcheck finds nothing on $name");
}

# This gives a digest of the items in the pages of each table and catalog, without
# their hint bits.  The clients' table is left out, because it changes all the time.
my $pages_sql = q{SELECT oid::regclass, (SELECT md5(string_agg(concat_ws(' ', page, lp, lp_off,
    lp_flags, lp_len, t_xmin, t_data), ',' ORDER BY page, lp))
    FROM generate_series(0, pg_relation_size(oid) / 8192 - 1) AS page,
    heap_page_items(get_raw_page(oid::regclass::text, page::int)))
    FROM pg_class WHERE relkind IN ('r', 't', 'm') AND relpersistence = 'p'
    AND relname <> 'ledger' ORDER BY oid};

# The standby may lag behind ANALYZE, so the pages are compared until they agree.
sub has_same_pages
{
	my ($self, $primary, $standby) = @_;
	my (@expected, @found);

	$self->wait_until(sub {
		@expected = split /\n/, $self->answer($primary, $pages_sql);
		@found = split /\n/, $self->answer($standby, $pages_sql);
		return "@expected" eq "@found";
	}, 60, 'equal pages');
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	ok(scalar(grep { /^(?:large|pg_class)\|\w+$/ } @found) == 2, 'the pages can be read');
	return is_deeply(\@found, \@expected, "$standby has the same pages as $primary");
}

# Returns what an upgrade or a dry run has left on the nodes.
sub leftovers
{
	my ($self) = @_;

	return join ' ', map {
		glob join ' ', map { "'$_'" } $_->data_dir . '/{,pg_wal/}pgsql_tmp_*',
		    $_->state_dir . '/markers/{upgrade,rehearsal}*'
	} $self->nodes;
}

sub is_tidy
{
	my ($self) = @_;

	$self->wait_until(sub { $self->leftovers eq '' }, 60, 'the files to be removed');
	local $Test::Builder::Level = $Test::Builder::Level + 1;
	return is($self->leftovers, '', 'no file of the upgrade is left');
}

# Waits until the cluster is healthy with the given node stopped on another version.
sub wait_kept
{
	my ($self, $name) = @_;

	return $self->wait_fresh_status(sub {
		my ($status) = @_;

		return $status->{health} eq 'healthy' &&
		    ($status->{postgresql}{kept}{node} // '') eq $name;
	}, FaultTest::HEAL, "a healthy cluster without $name");
}

1;
