# 560: a running cluster handles input as people type it: names in capitals,
# values with and without units, quotes left over from a shell, and a
# configuration file saved by a Windows editor.
#
# Group: operations

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use FailoverdTest qw(slurp one_line);

my $t = FailoverdTest->new(nodes => 2)->up;
my $status = $t->wait_healthy or die "not healthy\n";
my ($standby) = grep { $_ ne $status->{primary} } qw(n1 n2);

sub
value_of
{
	my ($name) = @_;
	my ($row) = grep { $_->{name} eq $name }
	    @{$t->ctl_json('config', 'show')->{data}{settings} // []};

	return $row->{value};
}

my ($exit, $out, $err) = $t->ctl('config', 'set', 'Lag-Warn=32 mb',
    'durability=PREFERRED', q{archive_command='/bin/true %p'});
is($exit, 0, 'config set') or diag($err);
is_deeply([ map { value_of($_) } qw(lag_warn durability archive_command) ],
    [ '32MB', 'preferred', '/bin/true %p' ], '... means what was meant');
($exit, $out, $err) = $t->ctl('config', 'set', 'detect=2s', 'detect=3s');
is($exit, 64, 'a contradiction');
ok(one_line($err), '... is said in a line') or diag($err);

($exit, undef, $err) = $t->ctl('set', uc $standby, 'No-Failover=YES');
is($exit, 0, 'a tag of a node in capitals') or diag($err);
($exit, undef, $err) = $t->ctl('set', $standby, 'no_failover=off');
is($exit, 0, '... and back') or diag($err);
($exit, undef, $err) = $t->ctl('maintenance', uc $standby, 'ON', '--for',
    '1.5 h', '--yes');
is($exit, 0, 'maintenance') or diag($err);
($exit, undef, $err) = $t->ctl('maintenance', $standby, 'Off');
is($exit, 0, '... is over') or diag($err);

# Check a node's configuration file after typical changes by other people's
# editors and habits.
my $conf = $t->node($standby)->conf;
my $text = slurp($conf);
my $saved = $t->scratch('saved.conf');
my $failoverd = $t->failoverctl =~ s/ctl$/d/r;

sub
checked
{
	my ($changed) = @_;

	open my $file, '>:raw', $saved or die "$saved: $!\n";
	print $file $changed;
	close $file;
	return $t->run({}, $failoverd, '-T', '-c', $saved);
}

my $plain = (checked($text))[1];
($exit, $out, $err) = checked("\xef\xbb\xbf" . $text =~ s/\n/\r\n/gr);
is("$exit$out", "0$plain", 'saved by Windows: the same keys') or diag($err);
($exit, $out, $err) = checked($text =~ s/^(node = )"(\w+)"/$1'$2'/mr);
is($exit, 78, 'single quotes are refused');
like($err, qr/^failoverd: \S+:\d+: .*write node = "$standby";$/m,
    '... with the line as it should be');

done_testing;
