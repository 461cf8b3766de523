# 366: a file that the output of "gateway config" is sent to, as in the tutorial,
# does not stay open to other users.
#
# Group: gateway

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 1)->up;
my $n1 = $t->node('n1');
my $file = $n1->dir . '/sales.conf';

$t->run({ user => 1 }, 'sh', '-c', 'umask 022; "$0" -c "$1" gateway config >"$2"',
    $t->failoverctl, $n1->conf, $file);
like(slurp($file), qr/^secret = /m, 'the file has the secret');
is(sprintf('%o', (stat $file)[2] & oct 777), 600, 'only its owner can read it');

done_testing;
