# 034: a failoverd.conf that still names a PgBouncer does not leave that pool
# behind without a word, and does not keep the database from starting.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 1)->up;
my $n1 = $t->node('n1');
my $conf = slurp($n1->conf);

sub append_to_conf
{
	my ($lines) = @_;

	open my $file, '>', $n1->conf or die "failoverd.conf: $!\n";
	print $file $conf, $lines;
	close $file or die "failoverd.conf: $!\n";
	return;
}

append_to_conf(qq{pgbouncer_admin = "port=6432 password=hidden";\npgbouncer_ini = "/a";\n});
my ($exit, @said) = $t->ctl(qw(agent-restart --yes));
isnt($exit, 0, 'the running agent is not replaced');
like("@said", qr/pgbouncer_admin.*gateway/s, '... and the way on is named');

$n1->kill9('host');
$n1->start;
ok($t->wait_finding('pgbouncer', 'n1'), 'an agent that has to start reports the pool');
ok($t->wait_status(sub { $_[0]{health} eq 'degraded' }, 60, 'a primary'),
    '... as the only fault');
is($n1->psql('SELECT pg_is_in_recovery()'), 'f', '... and runs the primary');
($exit, @said) = $t->ctl('status');
unlike("@said", qr/hidden/, 'the password is not shown');

append_to_conf(qq{pgbouncer_admin = "";\npgbouncer_ini = "/a";\n});
is(($t->ctl(qw(agent-restart --yes)))[0], 0, 'keys that name no PgBouncer are accepted');
ok($t->wait_healthy, '... and the finding ends');

done_testing;
