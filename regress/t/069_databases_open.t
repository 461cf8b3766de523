# 069: a clone has every database although one is copied while pg_basebackup runs.
# A standby that cannot open a database is not healthy, and does not take over.
#
# Group: rejoin

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use CloneTest;
use FailoverdTest qw(slurp);

my $t = CloneTest->new(nodes => 1)->up;
my $n1 = $t->node('n1');
my $n2 = $t->bare_host('n2');

sub sql { return $t->sql('n1', @_) }

subtest 'a template changes during a clone' => sub {
	my $strategy = sql('SHOW server_version_num') >= 150000 ?
	    'STRATEGY file_copy' : '';

	sql("CREATE DATABASE model $strategy");
	my $job = $t->clone_begin($n2, '--max-rate', '4M');
	$t->hold($job, 1);
	sql("CREATE DATABASE d1 TEMPLATE model $strategy");
	is(($t->run({ user => 1 }, 'psql', '-X', '-h', $n1->run_dir, '-p',
	    $n1->pg_port, '-c', 'CREATE TABLE later ()', 'model'))[0], 0,
	    'the template gets a table after it was copied');
	$t->release;
	is($t->job_end($job)->{state}, 'done', 'the clone succeeds');
	like(slurp($n2->state_dir . '/failoverd.log'), qr/spoiled.*template/,
	    '... at the second attempt');
	sql("CREATE DATABASE $_ TEMPLATE d1 $strategy") for qw(d2 d3), '"la\st one"';
	ok($t->wait_healthy, 'the cluster is healthy');
};

subtest 'the last of six databases lacks pg_class' => sub {
	my $oid = sql('SELECT max(oid) FROM pg_database');

	sql('CHECKPOINT');
	my $lsn = sql('SELECT pg_current_wal_flush_lsn()');
	$t->wait_until(sub {
		$n2->answer("SELECT pg_last_wal_replay_lsn() >= '$lsn'") eq 't';
	}, 60, 'n2 to catch up');
	$n2->answer('CHECKPOINT');
	$n2->kill9('host');
	unlink $n2->data_dir . "/base/$oid/1259" or die "pg_class: $!\n";
	$n2->start;
	ok($t->wait_status(sub { ($n2->status($_[0])->{state} // '') eq 'streaming' &&
	    $t->ctl_text('status') =~ /n2: .*"la\\st one".*failoverctl reclone n2/ }, 60,
	    'the warning'), 'status names the database and the remedy');
	isnt($t->status->{health}, 'healthy', '... and is not healthy');
	like($t->ctl_text('check'), qr/^[1-9].*la\\st one/, 'check fails');
	like($t->ctl_text(@$_, '--yes'), qr/^[1-9].*la\\st one/, "@$_ is refused")
	    for [qw(switchover n2)], ['switchover'];
	like($t->ctl_text(qw(maintenance n1 on --yes)), qr/^[1-9].*no standby can take over/,
	    'so is maintenance of the primary');
	is(($t->ctl(qw(reclone n2 --yes)))[0], 0, 'n2 is cloned again');
	ok($t->wait_healthy, '... and is healthy');
};

done_testing;
