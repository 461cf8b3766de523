# 365: the Ansible role leaves no secret where an ordinary user can read it, and
# prints none, even if one is part of failoverd.conf.
#
# Group: deploy
# Needs: root hosts ansible-core

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;
use Playbook;

my ($secret, $password) = ('0734e91c5b2a86df' . 'a19f03c7e5d2b648', 'hidden-word');
my $lan = Host::lan(python => 1, main => 0);
my %host;
my $book = Playbook->new($lan, $lan->host('app'), hosts => \%host, gateways => {},
    secrets => qr/$secret|$password/, variables => {
	failoverd_cluster => 'sales',
	failoverd_join_secret => $secret,
	failoverd_keys => { create => 'yes',
	    pgbouncer_admin => "host=/run/postgresql port=6432 password=$password" },
	failoverd_wait_for => 'ready',
});

$book->boot('n1');
$book->plays('the role runs');
like($host{n1}->postgres_ok('cat /etc/failoverd/failoverd.conf'), qr/$password/,
    'the agent can read the password');
is(($host{n1}->root("runuser -u nobody -- grep -rls -e $secret -e $password "
    . '/etc /run /var/cache /var/lib/postgresql /var/log'))[1], '',
    'no open file has a secret');

done_testing;
