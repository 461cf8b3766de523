# 722: failoverd restarts a standby by itself to load the copy of a slot.  Commands
# that cannot run beside that job wait for it, unless the primary fails meanwhile.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);
use LogicalTest;

my $t = LogicalTest->new->up;
my $slots = 0;

# Types the command during a restart, which a suspended checkpointer prolongs.
# Calls the function once the command waits, and returns the output and exit status.
sub during_restart
{
	my ($meanwhile, @words) = @_;

	$t->wait_copied;
	my $output = $t->scratch('output' . ++$slots);
	my @held = map { $t->answer($_,
	    "SELECT pid FROM pg_stat_activity WHERE backend_type = 'checkpointer'") }
	    $t->standbys;

	kill STOP => @held;
	$t->sql("SELECT pg_create_logical_replication_slot('s$slots', 'test_decoding')");
	$t->wait_until(sub { grep { $_->{state} eq 'running' && $_->{step} eq 'down' }
	    @{$t->ctl_json('jobs')->{data}{jobs}} }, 60, 'the restart') or die "no job\n";
	open my $command, '-|', 'sh', '-c', 'exec >"$0" 2>&1 </dev/null; "$@"; echo "exit $?"',
	    $output, $t->sandbox_argv('ctl', @words) or die "sh: $!\n";
	$t->wait_until(sub { slurp($output) =~ /automatic restart|^exit/m }, 60, 'an answer');
	$meanwhile->() if $meanwhile;
	kill CONT => @held;
	close $command;
	like(slurp($output), qr/waiting for the automatic restart of n\d/, "$words[0] waits");
	return slurp($output);
}

$t->command(qw(config set copy_logical_slots=on));

like(during_restart(undef, qw(adopt --undo --dry-run), $t->primary),
    qr/its standbys must be handed back first/, '... and is then judged');
like(during_restart(undef, 'clone-standby', '127.0.0.1:' . $t->closed_port, qw(--name n4)),
    qr/Connection refused/, '... and then tries the host');
like(during_restart(undef, 'maintenance', $t->primary, 'on', '--dry-run'), qr/^exit 0/m,
    '... and is then accepted');

my $old = $t->primary;
like(during_restart(undef, qw(switchover --yes)), qr/^exit 0/m, '... and then succeeds');
my $new = $t->primary;
isnt($new, $old, '... with another primary');

$t->sql('SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots '
    . "WHERE slot_type = 'logical'");
like(during_restart(sub { $t->kill9($new, 'postmaster') }, qw(switchover --yes)),
    qr/^exit 3/m, '... but is refused when the primary crashes');

done_testing();
