# ConfigTest.pm - a cluster with an application, for tests of `config` and `hba`.
#
# Results are judged as the application sees them: over TCP, with its own role.

package ConfigTest;

use strict;
use warnings;

use parent 'FailoverdTest';

use Exporter 'import';
use Test::More;

our @EXPORT_OK = qw(RULE spew);

# Without this rule the role "shop" is asked for a password that it lacks.
use constant RULE => 'host postgres shop 127.0.0.1/32 trust';

sub start_cluster
{
	my ($class) = @_;
	my $t = $class->new(nodes => 3, default_times => 1)->up;

	$t->wait_healthy or BAIL_OUT('not healthy');
	# No test here waits for a failover, so a busy machine must cause none.
	$t->succeeds(qw(config set profile=cloud));
	$t->node('n1')->psql('CREATE ROLE shop LOGIN IN ROLE pg_read_all_settings')
	    // die "could not create the role\n";
	return $t;
}

sub spew
{
	my ($path, $text) = @_;

	open my $file, '>', $path or die "could not write \"$path\": $!\n";
	print $file $text;
	close $file or die "could not write \"$path\": $!\n";
	return $path;
}

sub path { return $_[0]->node($_[1])->data_dir . "/$_[2]" }
sub file { return FailoverdTest::slurp(&path) }

# sees(PARAMETER[, NODE...]): what a new session shows on each node, or "refused".
sub sees
{
	my ($t, $parameter, @nodes) = @_;

	return join ' ', map {
		my ($exit, $out) = $t->run({}, 'psql', '-XAtw', '-h', '127.0.0.1',
		    '-p', $t->node($_)->pg_port, '-U', 'shop', '-d', 'postgres',
		    '-c', "SHOW $parameter");

		$exit == 0 ? $out =~ s/\n\z//r : 'refused';
	} @nodes ? @nodes : qw(n1 n2 n3);
}

# The output of a failoverctl that has to succeed.
sub succeeds
{
	my ($t, @args) = @_;
	my ($exit, $out, $err) = $t->ctl(@args);
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	is($exit, 0, substr("@args", 0, 70)) or diag("$out$err");
	return $out;
}

sub all_files
{
	my ($t) = @_;

	return join '', map { FailoverdTest::slurp($_) }
	    glob $t->dir . '/n?/data/*.conf';
}

# refuses(PATTERN, ARGUMENT...): with that reason, and without any change.
sub refuses
{
	my ($t, $reason, @args) = @_;
	my $before = $t->all_files;
	my ($exit, $out, $err) = $t->ctl(@args);
	local $Test::Builder::Level = $Test::Builder::Level + 1;

	ok($exit == 3 && $err =~ $reason && $t->all_files eq $before,
	    'refused: ' . substr("@args", 0, 70) =~ tr/ -~/?/cr)
	    or diag("$exit: $out$err");
}

1;
