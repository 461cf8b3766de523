# 303: the network of a new host fails while it copies: for good, which ends the
# clone, and for a moment, which it gets over.
#
# Group: rejoin
# Needs: root

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use File::Path ();
use Test::More;

use CloneTest;
use FailoverdTest qw(slurp);
use FaultTest;

our @ISA = ('FaultTest', 'CloneTest');

my $t = __PACKAGE__->new(nodes => 2)->up;
my ($n1, $n2) = $t->nodes;
$t->make_large;

sub log_of { return slurp($_[0]->state_dir . '/failoverd.log') }

# A host as it was before it became n2.
my ($exit, $out, $err) = $n1->ctl('remove', 'n2', '--yes');
is($exit, 0, 'n2 is removed') or diag($out, $err);
$n2->kill9('host');
File::Path::remove_tree($n2->data_dir, $n2->state_dir, $n2->run_dir);
unlink $n2->conf;
$t->run_ok(30, $t->sandbox_argv_on('n2', 'host', 'n2', '--address',
    $n2->address));

sub
begin
{
	my $address = $n2->address;

	return $t->clone_begin($n2, '--max-rate', '4M',
	    map { s/127\.0\.0\.1/$address/r } $n2->place);
}

# The later of two options counts: place() thinks of one machine.
sub
clone_args
{
	my ($self, $node, @more) = @_;

	return ('clone-standby', $node->ssh_target, '--name', $node->name,
	    '--data-dir', $node->data_dir, @more);
}

subtest 'cut off for good' => sub {
	my $files = $t->host_files($n2);
	my $job = begin();
	$t->hold($job);
	$n2->cut;
	$t->release;
	is(($n1->ctl(qw(config set clone_timeout=5s)))[0], 0, 'patience of 25 s');
	ok($t->wait_until(sub { $t->job($job)->{step} eq 'undo' }, 90,
	    'the clone to be given up'), 'it is given up');
	is(($n1->ctl(qw(config unset clone_timeout)))[0], 0, 'the usual patience');
	# It is back, too late.
	$n2->heal;
	my $end = $t->job_end($job, 90) or return;
	is($end->{state}, 'failed', 'it has failed');
	like($end->{text}, qr/no report from n2 for 25 s/,
	    '... and says why');
	$t->is_as_before($n2, $files, undef, 'n1');
};

subtest 'the same again, cut off for a moment' => sub {
	my $job = begin();
	$t->hold($job);
	$n2->cut;
	$t->release;
	ok($t->wait_until(sub { log_of($n2) =~ /the copy from n1 failed/ },
	    60, 'the copy to break off'), 'the copy breaks off');
	$n2->heal;
	my $end = $t->job_end($job, 120) or return;
	is($end->{state}, 'done', 'it is begun again and comes to its end') or
	    diag($end->{text});
	is($n2->answer('SELECT count(*) FROM large'),
	    $n1->psql('SELECT count(*) FROM large'), 'with all the data');
};

done_testing;
