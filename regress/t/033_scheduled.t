# 033: a switchover that is ordered for later: listed, called off, begun in its
# time, whoever is coordinator then; and what a dry run says.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(one_line);

my $t = FailoverdTest->new(nodes => 3)->up;
my ($primary, $coordinator) =
    @{$t->wait_coordinator_moved}{qw(primary coordinator)};
my ($target) = grep { $_ ne $primary && $_ ne $coordinator } qw(n1 n2 n3);

sub
job
{
	my ($id) = @_;
	my $answer = $t->ctl_json('jobs');
	my ($job) = grep { $_->{id} == $id } @{$answer->{data}{jobs} // []};

	return $job // {};
}

my ($exit, $out, $err) = $t->ctl('switchover', $target, '--at', 'soon',
    '--yes');
is($exit, 64, 'not a time');
ok(one_line($err), 'in one line');
($exit, $out, $err) = $t->ctl('switchover', $target, '--at',
    '2001-01-01 00:00', '--yes');
is($exit, 3, 'a time that has passed');
($exit, $out) = $t->ctl('switchover', $target, '--dry-run');
is($exit, 0, 'dry run');
like($out, qr/has\s+not\s+been\s+measured/, 'nothing to go by');

my $answer = $t->ctl_json('promote', $target, '--at', '2h', '--yes');
is($answer->{exit}, 0, 'ordered for later') or diag(explain($answer));
my $id = $answer->{data}{job};
is(job($id)->{state}, 'waiting', 'it waits');
is($t->primary, $primary, 'and nothing has happened');
($exit, $out) = $t->ctl('jobs', '--cancel', $id);
is($exit, 0, 'called off');
is(job($id)->{state}, 'failed', 'it is over');
($exit, $out, $err) = $t->ctl('jobs', '--cancel', $id);
is($exit, 3, 'once');
like($err, qr/has already ended/, 'and says why');

$answer = $t->ctl_json('switchover', $target, '--at', '20s', '--yes');
is($answer->{exit}, 0, 'ordered for soon');
$id = $answer->{data}{job};
# It is the cluster that remembers, not this coordinator.
$t->kill9($coordinator, 'agent');
is($t->answer($target, 'SELECT pg_is_in_recovery()'), 't',
    'the coordinator is killed before the switchover');
ok($t->wait_status(sub { !$_[0]{stale} && $_[0]{coordinator} ne $coordinator },
    60, 'another coordinator'), 'another one takes over');
$t->start($coordinator);
ok($t->wait_status(sub { ($_[0]{primary} // '') eq $target }, 60,
    'the switchover'), 'it is done');
ok($t->wait_until(sub { (job($id)->{state} // '') eq 'done' }, 30,
    'the end of the job'), 'and said to be done');
ok($t->wait_until(sub {
	($exit, $out) = $t->ctl('switchover', '--dry-run');
	return $out =~ /interrupted\s+for\s+\d+\s+ms/;
}, 60, 'an estimate'), 'a dry run knows what it took');
is($t->psql('primary', 'SELECT pg_is_in_recovery()'), 'f',
    'the primary is one');

done_testing;
