# 263: a WAL archive that stays unavailable does not stop the database, and the
# resulting gap is reported. An archive_command that cannot archive the same
# file twice is reported too. The standbys also run an archiver.
#
# Group: backup
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use ArchiveTest;

my $t = ArchiveTest->new(nodes => 3, disks => { data => 500 })->up;
my $archive = $t->archive;
my $pushes = $t->scratch('pushes');

$t->sql($_->name, "ALTER SYSTEM SET max_wal_size = '64MB'"),
    $t->sql($_->name, "ALTER SYSTEM SET min_wal_size = '32MB'") for $t->nodes;
like($t->archive_with('always', "no-such-tool %p"),
    qr/program "no-such-tool" was not found/, 'a command that cannot work');
like($t->set_command("cp %p $archive/not/there/%f"),
    qr/archive_command fails.*cp: cannot create/, 'one that fails');
like($t->set_command("test ! -f $archive/%f.gz && gzip -1 <%p >$archive/%f.gz"),
    qr/fails for a file that is already archived/,
    'one that refuses a second push');
is($t->set_command(qq{echo "it's 100%% %f" >>$pushes && cp %p $archive/%f}),
    'changed ', 'one that is good');
$t->ledger({ rate => 5 });

$t->survives('standbys with archive_mode always' => sub {
	my ($before) = @_;
	my @files = $t->write_files(3);

	ok($t->wait_complete, 'files are archived');
	for my $node ($t->standbys($before)) {
		ok($t->wait_until(sub {
			-e $node->data_dir .
			    "/pg_wal/archive_status/$files[-1].done";
		}, 30, 'its archiver'), $node->name . ' is through with them');
	}
	my $said = FailoverdTest::slurp($pushes);
	is(scalar(() = $said =~ /^it's 100% $_$/mg), 1, "$_ is pushed once")
	    for @files;
	is($t->sql($before->{primary}, 'SHOW archive_timeout'), '1min',
	    'no commit waits for its file longer than a minute');
});

$t->survives('the archive stays away' => sub {
	my ($before) = @_;
	my $primary = $t->node($before->{primary});
	my $status = $primary->data_dir . '/pg_wal/archive_status';
	my @files;

	$t->away;
	# Write WAL no faster than the agents check their free disk space.
	while (@files < 45) {
		push @files, $t->write_files(1);
		$t->wait_until(sub {
			!grep { `df --output=avail -m $_` =~ /(\d+)/ && $1 < 48 }
			    map { $_->data_dir } $t->nodes;
		}, 60, 'room') or last;
	}
	is(scalar @files, 45, 'more WAL is written than the disk holds');
	ok(!-e "$status/$files[0].ready", 'the oldest file is given up');
	ok(-e "$status/$files[-1].ready", 'the newest is not');
	$t->is_same_reign($before);
	$t->back;
	ok($t->wait_complete, 'what is left is pushed');
	$t->warned(qr/^the WAL archive has a gap that ends with/, 'status warns');
	my $holes = $t->agreed->{archive}{holes};
	# If a WAL file was abandoned while it was being read, its archived
	# copy is not trusted and counts as lost.
	my $logs = join '', map { FailoverdTest::slurp($_->state_dir .
	    '/failoverd.log') } $t->nodes;
	my %torn = map { $_ => 1 } $logs =~ /"(\w+)" was removed while it was/g;
	delete @torn{$logs =~ /archived overdue WAL file (\w+)/g};
	my @lost = grep { !$t->has($_) || $torn{$_} } @files;
	is_deeply([ grep {
		my $name = $_;
		grep { $_->{first} le $name && $name le $_->{last} } @$holes;
	} @files ], \@lost, '... and names what is missing');
	is($t->metric($primary, 'archive_lost_files_total'), scalar @lost,
	    'a metric counts it');
	like(($t->ctl('events'))[1] =~ s/\s+/ /gr, qr/no node still has $lost[0] /,
	    'an event says so');
});

is(($t->ctl('config', 'unset', 'archive_command'))[0], 0, 'no more archive');
for my $node ($t->nodes) {
	ok($t->wait_until(sub {
		($node->psql("SELECT count(*) FROM pg_replication_slots "
		    . "WHERE slot_name ~ 'archive'") // '') eq '0';
	}, 30, 'no slot'), $node->name . ' keeps no WAL for it');
}

# The agent advances a standby's slots only every ten seconds, so a burst of
# WAL can invalidate them.
my ($standby) = $t->standbys($t->agreed);
my $lost = "SELECT count(*) FROM pg_replication_slots WHERE wal_status = 'lost'";

$t->sql($standby->name, "ALTER SYSTEM SET $_ = 0")
    for qw(max_slot_wal_keep_size wal_keep_size);
$t->sql($standby->name, 'SELECT pg_reload_conf()');
ok($t->wait_until(sub {
	$t->write_files(1);
	$t->sql($_, 'CHECKPOINT') for $t->primary, $standby->name;
	return $t->sql($standby->name, $lost) > 0;
}, 60, 'a lost slot'), 'a standby loses the slots of the other members');
$t->sql($standby->name, "ALTER SYSTEM RESET $_")
    for qw(max_slot_wal_keep_size wal_keep_size);
$t->sql($standby->name, 'SELECT pg_reload_conf()');
like(($standby->ctl('check'))[1], qr/\A(?!.*has lost WAL).+/s,
    'which is no reason to clone anybody');
ok($t->wait_until(sub { $t->sql($standby->name, $lost) eq '0' }, 60,
    'new slots'), 'and they are made anew');

done_testing;
