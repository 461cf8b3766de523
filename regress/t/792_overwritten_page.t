# 792: a primary writes to a zeroed page before it can hand over.  Status says so until
# a person has checked the table, and the manual's recipe gives the lost rows back.
#
# Group: backup
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;
use Manual;

use constant { PAGE => 8192, ROWS => 2000 };

my $t = BackupTest->new(nodes => 3);
$t->FailoverdTest::up;
chown +(getpwnam $t->{user})[2, 3], $t->{scratch};
$t->done('backups are set up', qw(backup setup), $t->scratch('repository'), qw(--test off --yes));

sub finding
{
	my ($found) = grep { $_->{code} eq 'page_overwritten' } @{($t->status // {})->{warnings} // []};

	return $found && $found->{text};
}

# VACUUM FULL leaves no page in memory, and no free space map, so an INSERT takes the last page.
my $old = $t->primary;
$t->sql($old, 'CREATE TABLE orders WITH (autovacuum_enabled = off) AS SELECT n, md5(n::text) note ' .
    'FROM generate_series(1, ' . ROWS . ') n', 'VACUUM FULL orders', 'CHECKPOINT');
my $path = $t->node($old)->data_dir . '/' . $t->sql($old, q{SELECT pg_relation_filepath('orders')});
my $block = (-s $path) / PAGE - 1;
$t->done('a pause keeps the primary', qw(pause --yes));
open my $file, '+<:raw', $path or die "$path: $!\n";
seek $file, $block * PAGE, 0;
print $file "\0" x PAGE;
close $file or die "$path: $!\n";
like($t->ctl_text('verify'), qr/^1 .*$old: corrupt pages in table public.orders/, 'verify finds a zeroed page');

$t->sql($old, q{INSERT INTO orders VALUES (0, 'new')}, 'CHECKPOINT');
my $lost = ROWS - $t->sql($old, 'SELECT count(*) FROM orders WHERE n > 0');
cmp_ok($lost, '>', 0, 'the primary writes to it, and rows are lost');
ok($t->wait_until(\&finding, 60, 'the finding'), 'status says so');
$t->done('the pause ends', 'resume');
$t->done('the agent is restarted', 'agent-restart', $old);
ok($t->wait_until(\&finding, 60, 'the finding'), 'the finding outlasts that');
my ($lsn) = finding() =~ m{public.orders .*block $block, intact at (\w+/\w+)\).*--accept-pages $old};
ok($lsn, 'it names the table, the block, an LSN and the way on') or diag(finding());
like($t->ctl_text('status'), qr/^1 /, 'the cluster is degraded');
is(scalar(() = $t->ctl_text('events') =~ /has written to a corrupt page/g), 1, 'one event tells of it');

my $copy = '';
my @steps = map { $_->{line} } Manual::steps('failover-backup.7', 'Rows of an overwritten page');
is(scalar @steps, 4, 'the recipe has four commands');
for my $step (@steps) {
	$step =~ s{0/3000148}{$lsn};
	$step =~ s/ n1\z/ $old/;
	if ($step =~ /^failoverctl (.*)/) {
		$t->done($step, split(' ', $1), $step =~ /--cancel/ ? '--yes' : ());
		$copy ||= $t->ctl_json('restore')->{data}{conninfo};
		next;
	}
	$step =~ s/COPY dbname=shop/$copy/;
	$step =~ s/\((\d),0\)/'(' . ($block + $1 - 8) . ',0)'/ge;
	like(join(' ', $t->run({ user => 1 }, qw(sh -c), $step)), qr/^0 .*\($lost rows\)/s, 'the copy has the lost rows');
}
ok($t->wait_healthy, 'the cluster is healthy again');
like($t->ctl_text('events'), qr/$old: the operator has accepted the contents of table public.orders/,
    'an event says why');
like($t->ctl_text(qw(verify --accept-pages)), qr/^[2-9]\d* .*needs the node/, 'the option needs a node');
like($t->ctl_text(qw(verify --accept-pages), $old), qr/^0 .*knows of no overwritten page/, 'and may be repeated');

done_testing;
