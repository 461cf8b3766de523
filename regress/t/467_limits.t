# 467: input that is large but ordinary: many tablespaces,
# a long archive_command, and more events than the replicated state holds.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use HTTP::Tiny;
use lib "$FindBin::Bin/lib";
use Test::More;

use CloneTest;
use FailoverdTest qw(slurp);

my $t = CloneTest->new(nodes => 1);
my $dir = own_directory($t->scratch('places'));

sub own_directory
{
	my ($path) = @_;

	mkdir $path, 0700 or die "$path: $!\n";
	chown +(getpwnam $t->{user})[2, 3], $path if $> == 0;
	return $path;
}

sub succeeds
{
	my ($name, $exit, @said) = @_;

	return is($exit, 0, $name) || diag(@said);
}

sub events { return @{ $t->ctl_json('events', @_)->{data}{events} } }

$t->up;
my ($n1, $n2) = ($t->node('n1'), $t->bare_host('n2'));
$n1->psql('ALTER SYSTEM SET archive_mode = on') // die;
succeeds('archive_mode', $t->ctl(qw(restart n1 --yes)));
$t->wait_healthy or die "n1 is not back\n";

my @mappings;
for my $name (map { "space$_" } 1 .. 20) {
	my $path = own_directory($n1->dir . "/$name");

	$n1->psql("CREATE TABLESPACE $name LOCATION '$path'") // die;
	push @mappings, '--tablespace-mapping', "$path=" . $n2->dir . "/$name";
}
succeeds('a clone maps 20 tablespaces', $t->clone($n2, @mappings));
is(scalar(() = glob $n2->dir . '/space*/PG_*'), 20, '... to their places');
ok($t->wait_healthy, '... and streams');

my $archive = own_directory("$dir/" . 'a' x 230);
succeeds('a long archive_command', $t->ctl(qw(config set --yes),
    "archive_command=test ! -f $archive/%f && cp %p $archive/%f"));
is(($t->ctl(qw(config set --yes), 'archive_command=' . 'x' x 1024))[0], 3,
    '... has a limit');
my $wal = $n1->psql('SELECT pg_walfile_name(pg_switch_wal())');
ok($t->wait_until(sub { -e "$archive/$wal" }, 60, $wal), '... and archives');

succeeds('a switchover', $t->ctl(qw(switchover --yes)));

$t->ctl(qw(config set), "lag_warn=${_}GB", "max_lag_bytes=${_}GB",
    "slot_ttl=${_}d") for 2 .. 71;
$t->barrier;
$t->kill9('n1', 'agent');
$t->start('n1');
ok($t->wait_healthy, 'an agent is restarted');
my @ids = map { $_->{id} } events();
cmp_ok(scalar @ids, '>', 210, '... and has the older events');
is_deeply(\@ids, [ 1 .. @ids ], '... each of them once');
is((events('--after', 7))[0]{id}, 8, '... also after an id');
ok(@{ $t->ctl_json('history', 2)->{data}{history}[0]{events} },
    '... and in the history');
succeeds('events_kept', $t->ctl(qw(config set events_kept=150)));
$t->barrier;
cmp_ok(scalar(events()), '<', 200, '... limits them');

is(HTTP::Tiny->new(no_proxy => '127.0.0.1')->get(
    "http://127.0.0.1:$n1->{http_port}/replica?" . 'tag_a=b&' x 17)->{status},
    400, 'a health check with too many tags is refused');

done_testing();
