# 364: on a machine from the cloud-init file, ordinary users can read the join secret
# neither from a file nor from the metadata service, also after a reboot.  A web
# server on another host of the test stands in for that service.  640 runs the rest
# of the file.
#
# Group: deploy
# Needs: root hosts

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use Host;

my $secret = '0734e91c5b2a86df' . 'a19f03c7e5d2b648';
my $lan = Host::lan(main => 0);
my $service = $lan->host('app', python => 1);
my $address = $service->address;
my $user_data = Host::slurp("$ENV{FAILOVERD_SRC}/contrib/cloud-init/user-data.yaml")
    =~ s/SECRET/$secret/r =~ s/ip daddr \{.*\}/ip daddr $address/r
    =~ s/^  - .*(?:failoverd\.deb|start failoverd)\n//mgr
    =~ s{^(  - path: /etc/failoverd/failoverd\.conf)}{$1.unused}mr;

$service->write('/srv/user-data', $user_data);
$service->root_ok("systemd-run -q python3 -m http.server -d /srv $_") for 80, 81;
my $host = $lan->host('n1', user_data => $user_data);

sub gets_secret
{
	my ($user, $port, $options) = (@_, '');

	return ($host->root("runuser -u $user -- curl -fsS $options "
	    . "http://$address:$port/user-data"))[1] =~ /$secret/ ? 1 : 0;
}

$lan->await(sub { gets_secret('root', 80) && gets_secret('root', 81) }, 30, 'the service');
for my $when ('at first', 'after a reboot') {
	$host->reboot if $when ne 'at first';
	is(gets_secret('nobody', 80), 0, "$when, the service is closed to a user");
	is(gets_secret('nobody', 80, '--interface eth0'), 0, '... who names the interface too');
	is(gets_secret('nobody', 81), 1, '... who reaches other ports');
	is(gets_secret($_, 80), 1, "... and open to $_") for qw(root postgres);
}

# The test itself has put the seed there.
is(($host->root("runuser -u nobody -- grep -rls --exclude-dir=seed $secret "
    . '/etc /run /var/lib/cloud /var/log'))[1], '', 'no open file has the secret');
like($host->postgres_ok('cat /etc/failoverd/join.secret'), qr/$secret/, 'the agent can read it');

done_testing;
