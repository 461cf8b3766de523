# security.t - every row of the table in failover-security(7) has a test.  The map at
# the end repeats each row, and names its tests, each with words from its source.

use strict;
use warnings;

use Cwd qw(abs_path);
use File::Basename qw(dirname);
use FindBin;
use lib "$FindBin::Bin/../t/lib";
use Test::More;

use Manual qw(slurp);

my $top = $ENV{FAILOVERD_SRC} // abs_path(dirname(__FILE__) . '/../..');

my ($party, @rows);
for (Manual::rows(Manual::section('failover-security.7', 'Who can do what'))) {
	my ($who, @rest) = map { Manual::plain($_) } @$_;

	$party = $who if $who ne '';
	push @rows, "$party @rest";
}

my @map = split /^(?=\S)/m, do { local $/ = undef; <DATA> };
is_deeply([ map { /(.*)/ } @map ], \@rows, 'the map has the rows of the table');
for (@map) {
	my ($row, @tests) = split /\n\t?/;

	ok(scalar @tests, $row);
	for (@tests) {
		my ($name, $words) = split /: /, $_, 2;
		my @files = glob "$top/regress/{t/${name}_*.t,unit/$name*}";

		ok(scalar(grep { index(slurp($_), $words) >= 0 } @files), "... $name: $words");
	}
}

done_testing;

__DATA__
Stranger can read the HTTP port, if it is open
	450: is the status, of all nodes
Stranger can try to log in from a gateway's address, if the gateway allows the host
	652: a client on an allowed host gets in
	652: a client on another host is kept from port
Stranger cannot talk to an agent
	080: not a byte after the handshake
	652: a wrong secret
Stranger cannot change anything by HTTP
	450: nothing can be changed
Stranger cannot enter a pool without a password
	659: an empty password is wrong
	659: an empty password is refused
Stranger cannot stop a failover with logins
	241: where a stranger has the title of a walreceiver
Ordinary role can lock views and catalogs; see below
	241: the views are locked
	242: an ordinary role locks every catalog
Ordinary role can read its database's restored copy, if --test-query runs its code
	513: CREATE VIEW orders
Ordinary role cannot stop a failover by locking views or catalogs
	243: a standby takes over
	241: replication is still synchronous
	241: tenant: the host is lost
Ordinary role cannot move the primary with a setting of its database
	242: the owner closes a database with a setting
Ordinary role cannot stop backups unnoticed with a lock
	514: a backup succeeds although a role has pgBackRest's lock
	514: status gives the statement
Ordinary role cannot have a restore test run its code as a superuser
	513: no code of the owner has written a file
Other Unix user cannot command the agent, read its state, or log in as failoverd_agent
	483: another user: not permitted
	340: another user reads no state
	340: another user does not log in as failoverd_agent
Other Unix user cannot read a gateway's file
	654: another user cannot read the secret
Other Unix user cannot add a hook
	hooks_test.c: a directory that others may write
Other Unix user cannot stop a rewind or the virtual IP
	241: poses as a
	506: another user cannot keep the virtual IP from starting
control_group can run any command as the agent's user
	340: a member of control_group sets a command
Agent's user can read all secrets and data
	340: the agent's user reads the secrets
	340: the agent's user logs in as failoverd_agent
Agent's user cannot reach root's files with links
	506: as root reads no file of root through a link
	506: neither make install nor prepare-host follows a link
	505: a purge deletes no file of root
	640: root has followed neither link
Gateway's user can read the files of the running gateways on its host
	506: the gateway's user reads its files
Gateway's user cannot gain privileges in its unit
	506: a proxy is confined
	506: a reload reads no file of root
Invitation can join, and so get all secrets and data
	330: n4 joins without SSH
Invitation cannot be used twice, after an hour, or after rotate ca
	330: the same token again: refused
	decide_secret_test.c: and not for ever
	335: the old token is refused
Join secret can join, or replace a lost member
	626: both join
	625: it is replaced
Join secret cannot join once it is revoked
	626: a revoked secret admits nobody
Gateway secret can learn the nodes and their roles, and raise a warning
	340: the gateway secret learns the primary
	340: the gateway secret raises a warning
Gateway secret cannot get verifiers or delay a planned stop
	340: gets no verifier and no certificate
	340: counts as no pool that a stop waits for
Gateway secret cannot join, or pose as an agent to a gateway that has cluster_key
	340: neither secret joins
	652: an agent that has the secret but not the key
Pool secret can also get the verifiers of pool_roles, and a certificate for server_names
	340: the pool secret gets the verifiers
	340: the pool secret gets a certificate
Pool secret can delay a planned stop by pause_wait
	651: a switchover waits for an open transaction
Pool secret cannot join, or get a node's certificate
	340: neither secret joins
	340: but for no node's name
Gateways' seed can make both secrets, and pose as an agent to gateways
	340: the seed gives both secrets
	340: the key that agents sign with
Gateways' seed cannot call an agent once it is revoked
	340: a revoked secret is refused
SSH key can set up a node on any host that has its line, and so act as the agent's user there
	018: a data directory with replace
SSH key can listen there on the loopback address or a Unix socket
	018: a port of the loopback address
	018: ... a Unix socket
SSH key cannot log in to a member after its rotation
	330: both let the new one in, and that alone
Replication password can read all data from a member's address
	340: the replication password reads the server's files
Replication password cannot log in from elsewhere, unless your own rules admit it
	340: only a member's address is asked for it
Node's key can act as that member
	080: a member gets a HELLO
Node's key cannot act as another one, or after its removal or rotation
	080: another name in its HELLO: refused
	080: its certificate opens nothing any more
	330: it is refused at once
CA's key can pose as a member to an agent that has not caught up
	agent_test.c: a node that has just returned may have missed a new key
CA's key cannot do so to any other agent
	080: a member's name and another key
	080: a name that is no member
Server CA's key can pose as any server to applications
	340: the server CA's key makes a certificate for any node
Server CA's key cannot talk to an agent
	340: which no agent accepts
Repository can reveal all data, unless it is encrypted
	661: the cluster is restored on a new host
	265: the key is wrong
Repository cannot reveal the server CA's key without its own key
	661: the data directory has no readable key
	661: the old CA file works only after an encrypted backup
