# 707: a rollback is refused while the kept standby could not serve, and is undone
# when the older version's data is lost afterwards.
#
# Group: upgrade
# Needs: root
# With: 17,18

use strict;
use warnings;

use File::Path qw(remove_tree);
use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use UpgradeTest qw(step);

my $new = $UpgradeTest::new;
my $t = UpgradeTest->new(parameters => { archive_mode => 'off', archive_command => '' },
    nodes => 3)->up;
my $kept = $t->node('n3')->data_dir;
my $archive = $t->node('n1')->dir . '/archive';
my @rollback = qw(upgrade --rollback --accept-data-loss --yes);

sub warns
{
	my ($key, $pattern) = @_;

	return $t->wait_fresh_status(sub {
		return grep { ($_->{$key} // '') =~ $pattern } @{ $_[0]{warnings} };
	}, FaultTest::HEAL, "the warning $pattern");
}

sub edit_kept { return $t->run({ user => 1 }, 'sed', '-i', $_[0], "$kept/postgresql.auto.conf") }

$t->run({ user => 1 }, 'mkdir', '-p', $archive);
$t->done('an archive', qw(config set), "archive_command=cp %p $archive/%f");
$t->refused('an upgrade that could not archive', qr/archive_mode is off/, 'upgrade', '--to', $new, '--dry-run');
$t->sql($_, 'ALTER SYSTEM SET archive_mode = on') for 'n1', 'n2', 'n3';
$t->done('a restart', qw(restart --rolling --yes));
$t->done('n1 is primary', qw(switchover n1 --yes)) if $t->wait_healthy->{primary} ne 'n1';
$t->wait_whole or die "not whole\n";
$t->sql('n1', 'CREATE UNLOGGED SEQUENCE ticket');
like($t->done('the upgrade succeeds', 'upgrade', '--to', $new, qw(--keep n3 --yes)),
    qr/sequences will be reset: public.ticket/, '... and names the unlogged sequence');
ok($t->wait_kept('n3'), 'n3 is kept');
$t->sql('n1', 'CREATE TABLE later AS SELECT 7');

step('refusals', sub {
	$t->done('a value of the new version', qw(config set log_connections=authentication));
	$t->refused('the rollback with it', qr/log_connections/, @rollback);
	$t->done('it is removed', qw(config unset log_connections));
	edit_kept('$a shared_preload_libraries = absent');
	$t->refused('without a library', qr/n3: .*"absent"/, @rollback);
	edit_kept('$d');
	rename "$kept/pg_xact", "$kept/away" or die "rename: $!\n";
	ok(warns(text => qr/no rollback is possible.*pg_xact/), 'status notices missing files');
	ok(warns(code => qr/^no_rollback$/), '... as another finding, which raises an alarm');
	$t->refused('without them', qr/n3 cannot start/, @rollback);
	rename "$kept/away", "$kept/pg_xact" or die "rename: $!\n";
	ok(warns(text => qr/as the way back/), '... and their return');
});

step('the rollback is undone', sub {
	my $file = $t->answer('n1', 'CREATE TABLE last (); SELECT pg_walfile_name(pg_current_wal_insert_lsn())');

	$t->done('the rollback succeeds', @rollback);
	ok(-f "$archive/$file", '... and has archived the last commit');
	ok($t->wait_kept('n1'), 'n1 is kept');
	$t->refused('a second one', qr/already been rolled back/, @rollback);
	$t->node($_)->kill9('host') for 'n2', 'n3';
	remove_tree($t->node($_)->data_dir, { keep_root => 1 }) for 'n2', 'n3';
	$t->node($_)->start for 'n2', 'n3';
	ok(warns(command => qr/upgrade --rollback/), 'without their data, status names the way on');
	$t->done('it is taken', @rollback);
	$t->done('the empty kept node follows', qw(upgrade --finish --yes));
	ok($t->wait_whole, 'the cluster is whole again');
	is($t->version_of($_) . '/' . $t->answer($_, 'TABLE later'), "$new/7",
	    "$_ has the newer version with its rows") for 'n1', 'n2', 'n3';
});

done_testing();
