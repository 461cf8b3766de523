# 541: the preferred standby refuses all clients, because a library that every
# session loads is missing on its host. The standby still streams, sends WAL
# and answers its agent, but it must not be promoted.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 3)->up;
$t->wait_healthy or die "not healthy\n";
my $ledger = $t->ledger;
my $n3 = $t->node('n3');

# Returns what "explain" reports about the current state, without the
# coordinator's latest evaluation.
sub said
{
	my $explained = $t->ctl_json('explain') // {};

	return join(' ', @{$explained->{data}{trace} // []}) =~ s/\s+/ /gr =~
	    s/the coordinator's latest evaluation.*//r;
}

is(($t->ctl('set', 'n3', 'priority=10'))[0], 0, 'n3 is to be the next');
defined $t->psql('n3', $_) or diag($t->{psql_error}) for
    "ALTER SYSTEM SET session_preload_libraries = 'nosuch'",
    'SELECT pg_reload_conf()';
ok($t->wait_until(sub { !defined $t->psql('n3', 'SELECT 1') }, 30,
    'sessions to be refused'), 'n3 lets nobody in');
ok($t->wait_until(sub { said() =~ /its PostgreSQL refuses clients: \S.*nosuch/ },
    60, 'that to be known'), 'explain says so, and why');
like(said(), qr/above the next by rule 2: clients can reach it/,
    '... and by which rule others go first');
ok($t->wait_sync('n2'), 'commits wait for n2 alone');

$t->kill9('n1', 'host');
ok($t->wait_status(sub { !$_[0]{stale} && ($_[0]{primary} // '') =~
    /^n[23]$/ }, 60, 'another primary'), 'the primary is lost');
is($t->primary, 'n2', 'the one that lets clients in takes over');
ok($ledger->wait_more(10, 60), '... and they go on');

# No client can connect to run ALTER SYSTEM, so edit the file directly.
my $file = $n3->data_dir . '/postgresql.auto.conf';
my $text = slurp($file) =~ s/^session_preload_libraries.*\n//mr;
open my $out, '>', $file or die "$file: $!";
print $out $text;
close $out or die;
kill HUP => $n3->pids('postmaster');
ok($t->wait_until(sub { ($t->psql('n3', 'SELECT 1') // '') eq '1' }, 30,
    'n3 to let clients in'), 'n3 lets clients in again');
ok($t->wait_until(sub { said() =~ /^(?!.*refuses clients).+/ }, 60,
    'that to be known'), 'which is seen');
$t->start('n1');
ok($t->wait_healthy, 'and all is well');
$ledger->stop;
my @lost = $ledger->lost('n2');
is(@lost, 0, 'no acknowledged row is lost');

done_testing;
