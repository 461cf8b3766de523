# 264: backups are stored on a witness while the cluster goes through three
# failovers and an outage of the archive. The database is then restored to five
# points in time, and one of the restored copies is accepted. Finally, all data
# nodes are lost and the database is restored on a new host.
#
# Group: backup
# Needs: pgbackrest

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use BackupTest;
use FailoverdTest qw(slurp);

my $t = BackupTest->new(nodes => 3, parameters => { archive_mode => 'off' })->up;
my $w1 = $t->node('w1');
my $place = $w1->dir . '/my backups';
my $ledger = $t->ledger({ rate => 10 });

$t->done('a value for all nodes', qw(config set work_mem=7MB));
$t->refused('a restart unasked', qr/rolling restart/, 'backup', 'setup', "w1:$place");
ok(!-e $place, '... and nothing is made');
like($t->done('set up', 'backup', 'setup', "w1:$place", '--yes'),
    qr/restorable from .* full /, '... ends with what can be restored');

# Push several files in parallel, as the agent does when archiving is behind.
my $n1 = $t->node($t->primary);
my @files = map { $t->file(sprintf('%08X.history', $_), "1\t0/1\t\n") } 1001 .. 1006;
my (undef, undef, $said) = $t->run({}, $t->as_user('xargs', '-a', $t->file('pushes',
    join "\n", @files), qw(-n 1 -P 6 pgbackrest --stanza=sandbox archive-push),
    '--config=' . $n1->run_dir . '/backup/repository1.conf'));
is(unlink(glob "'$place'/archive/sandbox/*/000003E?.history"), 6,
    'several files reach a member at once') or diag($said);

$t->story($ledger,
    away => sub { rename $place, "$place.away" or die "away: $!\n" },
    back => sub {
	# A push that was in progress may have created the repository's
	# directories again.
	system 'sh', '-c', 'cp -a "$0/." "$0.away" && rm -r "$0"', $place if -d $place;
	rename "$place.away", $place or die "back: $!\n";
    });

# Give the new host SSH access to the witness, as an operator would.
my $key = $t->scratch('key');
$t->run({}, $t->as_user('ssh-keygen', '-qN', '', '-t', 'ed25519', '-f', $key));
open my $keys, '>>', $w1->dir . '/authorized_keys' or die "keys: $!\n";
print $keys slurp("$key.pub");
close $keys or die "keys: $!\n";
my $ssh = $t->file('ssh', "#!/bin/sh\nexec ssh -F none -i $key -o "
    . 'UserKnownHostsFile=' . $t->dir . "/known_hosts \"\$@\"\n", 0755);
my $new = $t->lose_all("127.0.0.1:$place", '--option', 'host-port=' . $w1->ssh_port,
    '--option', "cmd-ssh=$ssh");
is($new->answer('SHOW work_mem'), '7MB', "the backup carries the cluster's values");
$new->ctl(qw(config set temp_buffers=9MB));
like(($new->ctl(qw(config diff)))[1], qr/^temp_buffers .*\nwork_mem = '7MB'/m,
    '... and the next change builds on them');
my ($exit, $out, $err) = $new->ctl('backup', 'setup', $place, '--stanza', 'sandbox',
    '--yes');
is($exit, 0, 'alone, it goes on in the same repository') or diag($out, $err);

done_testing();
