# 550: status reports an error in a standby's configuration with file and line.
# Despite the error, the standby can start and can be promoted.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp);

my $t = FailoverdTest->new(nodes => 3)->up;
my $before = $t->wait_healthy or die "not healthy\n";
my $primary = $before->{primary};
my ($n2, $n3) = grep { $_ ne $primary } qw(n1 n2 n3);

sub put
{
	my ($path, $text) = @_;

	open my $file, '>', $path or die "could not write $path: $!\n";
	print $file $text;
	close $file or die;
}

# The test lets the coordinator find the first error by itself. After that, it
# runs "check" to avoid waiting for the coordinator's next periodic check.
sub look { $t->node($t->coordinator)->ctl('check') if $_[0] }

my $waited;

sub warned
{
	my ($pattern, $what) = @_;

	look($waited++);
	my $status = $t->wait_status(sub {
		grep { $_->{text} =~ $pattern } @{$_[0]{warnings}};
	}, 60, $what);

	ok($status, $what);
	return $status;
}

sub content
{
	my ($what) = @_;

	look(1);
	ok($t->wait_fresh_status(sub { !grep { $_->{text} =~ /onfiguration|wrong|invalid|SYSTEM/ }
	    @{$_[0]{warnings}} }, 60, $what), $what);
}

sub setting
{
	my ($node, $name) = @_;

	return $t->psql($node, "SHOW $name", 15) // $t->{psql_error};
}

# Checks that the node's agent has saved the configuration that PostgreSQL is
# running with.
sub kept
{
	my ($node) = @_;
	my $path = $t->node($node)->state_dir . '/kept.conf';

	ok($t->wait_until(sub { -e $path && slurp($path) =~ /^work_mem = '5MB'/m },
	    60, "$node: kept"), "$node: what it runs with is kept");
}

my %conf = map { $_ => $t->node($_)->data_dir . '/postgresql.conf' }
    $n2, $n3;
my %good;
for my $node ($n2, $n3) {
	$good{$node} = slurp($conf{$node}) =~
	    s/^(?=include )/work_mem = '5MB'\n/mr;
	put($conf{$node}, $good{$node});
	is(($t->ctl('reload', $node))[0], 0, "$node: a setting of the user's");
	kept($node);
}

# --- A syntax error in one line ---------------------------------------------

put($conf{$n2}, "work_mem = 64MB MB\n$good{$n2}");
warned(qr/^$n2: line 1 of "\Q$conf{$n2}\E" is invalid, .*: syntax error/,
    'a syntax error is named with node, file and line');
my ($exit, undef, $err) = $t->ctl('restart', $n2, '--yes');
is($exit, 3, 'nobody restarts it for nothing');
like($err, qr/syntax error/, '... and is told why');
my $started = q{SELECT pg_postmaster_start_time()};
my $first = $t->psql($n2, $started, 15) // die "$t->{psql_error}\n";
$t->kill9($n2, 'postmaster');
ok($t->wait_until(sub {
	my $now = $t->psql($n2, $started, 5);
	return defined $now && $now ne $first;
}, 60, 'another start'), 'where it has to start, it does');
is(setting($n2, 'work_mem'), '5MB', '... with what was in force');
warned(qr/^$n2: PostgreSQL rejected its configuration.*syntax error in file "\Q$conf{$n2}\E" line 1/,
    '... which is said');
put($conf{$n2}, "maintenance_work_mem = 77MB\n$good{$n2}");
content('corrected, it is in force without a command');
is(setting($n2, 'maintenance_work_mem'), '77MB', '... with what is new');

# --- A valid setting with which PostgreSQL cannot start ---------------------

ok(defined $t->psql($n2, q{ALTER SYSTEM SET shared_preload_libraries =
    'not_installed'}, 15), 'a library that is not there')
    or diag($t->{psql_error});
is(($t->ctl('restart', $n2, '--yes'))[0], 0, 'it starts all the same');
warned(qr/^$n2: .*postgresql\.auto\.conf\.refused/, '... which is said');
is(setting($n2, 'shared_preload_libraries'), '', '... without it');
unlink $t->node($n2)->data_dir . '/postgresql.auto.conf.refused' or die;
content('what the warning says ends it');

# --- A failover ---------------------------------------------------------------

put($conf{$_}, "include 'gone.conf'\n$good{$_}") for $n2, $n3;
warned(qr/^$n3: line 1 of "\Q$conf{$n3}\E" is invalid, .*gone\.conf/,
    'an included file is gone');
$t->kill9($primary, 'host');
my $after = $t->wait_status(sub {
	$_[0]{primary} && $_[0]{primary} ne $primary &&
	    $_[0]{health} ne 'no-primary';
}, 60, 'a new primary');
ok($after, 'nobody fails to take over for that') or diag(explain($t->status));
put($conf{$_}, $good{$_}) for $n2, $n3;
$t->start($primary);
ok($t->wait_healthy(90), 'it is back');

done_testing;
