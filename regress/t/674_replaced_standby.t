# 674: a standby's agent dies, and the machine is replaced while its PostgreSQL still
# streams.  The new machine gets the member's slot, and the former one no more WAL.
#
# Group: deploy
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use ProxyTest;

my $t = ProxyTest->new(nodes => 4);
$t->{nodes} = 3;
$t->up;
my ($n1, $old, $new) = map { $t->node($_) } qw(n1 n3 n4);
my $secret = $t->scratch('join.secret');
my $peers = join ', ', map { sprintf '"%s:%d"', $_->address, $_->agent_port } map { $t->node($_) } qw(n1 n2 n3);

sub put_private
{
	my ($path, @text) = @_;

	$t->put($path, @text);
	chmod 0600, $path;
	return chown +(getpwnam $t->{user})[2, 3], $path;
}

sub streaming
{
	return $t->node($t->agreed->{primary})->answer(q{SELECT string_agg(host(client_addr), ' ')
	    FROM pg_stat_replication WHERE application_name LIKE 'n3.%'});
}

put_private($secret, "q3Zt8vLw1xNc6Rb0YhKd5uMf9sPa2GjE\n");
for my $node (map { $t->node($_) } qw(n1 n2 n3)) {
	put_private($node->conf, slurp($node->conf) =~ s/^peers = .*//mr,
	    qq{peers = [ $peers ];\njoin_secret_file = "$secret";\n});
	$t->run_ok(60, $t->failoverctl, '-c', $node->conf, 'agent-restart');
}
$t->wait_healthy;
$old->kill9('agent');
is(streaming(), $old->address, 'n3 streams without its agent');

put_private($new->conf, slurp($old->conf) =~ s{/n3/}{/n4/}gr =~ s/\Q@{[$old->address]}\E\b/$new->address/ger);
$new->start;
ok($t->wait_until(sub { streaming() eq $new->address }, 120, 'the new n3'),
    'the machine that replaces it streams instead');
unlike(slurp($n1->state_dir . '/pg_hba.conf'), qr/\Q@{[$old->address]}\E\b/, 'pg_hba.conf lacks the former one');
ok($old->is_running, '... whose PostgreSQL still runs');

done_testing;
