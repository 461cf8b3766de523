# RewindTest.pm - a cluster whose rewinds go through a script of the test, and whose
# primary loses its host with WAL that nobody else has.

package RewindTest;

use strict;
use warnings;

use FailoverdTest qw(slurp);

our @ISA = ('FailoverdTest');

# new(rewind => TEXT, psql => TEXT, ...): the text of a script in sh, in which
# @DIR@ is a directory of the test, @REAL@ that of PostgreSQL's programs, and
# @COPY@ the real failover-copy.
sub new
{
	my ($class, %option) = @_;
	my %script = map { ($_ => delete $option{$_}) }
	    grep { defined $option{$_} } qw(rewind psql);
	# However long it takes to write what no standby gets: the cluster does
	# not go on without them meanwhile, or nobody could take over.
	$option{settings}{sync_leave} = '60s';
	my $t = $class->SUPER::new(nodes => 3, %option);
	my $bin = $t->{bin} = $t->scratch('bin');
	my ($major) = `pg_config --version` =~ /(\d+)/;
	my ($real) = glob "/usr/lib/postgresql/$major/bin";

	mkdir $bin;
	symlink $_, "$bin/" . s/.*\///r for grep { !$script{s/.*\///r} }
	    glob "$real/*";
	$script{'failover-copy'} = $t->copy_programs(delete $script{rewind})
	    if defined $script{rewind};
	for my $name (keys %script) {
		my $text = $script{$name} =~ s/\@DIR\@/$bin/gr;
		$text =~ s{\@COPY\@}{$bin/real/failover-copy}g;
		$t->put($name, "#!/bin/sh\n" . $text =~ s/\@REAL\@/$real/gr,
		    0755);
	}
	chmod 0755, $bin;
	$t->{conf}{'postgresql.bin_dir'} = $bin;
	return $t;
}

# The agent runs the failover-copy that lies beside it.  Returns the script for
# that place, which passes everything but rewinds on to the real program.
sub copy_programs
{
	my ($t, $script) = @_;
	my $build = $ENV{FAILOVERD_BUILD} // '.';

	$t->{programs} = $t->{bin};
	mkdir "$t->{bin}/real";
	system('cp', (grep { -f && -x } glob "$build/failover*"), $t->{bin}) == 0
	    and rename "$t->{bin}/failover-copy", "$t->{bin}/real/failover-copy"
	    or die "could not copy the programs of $build\n";
	return qq{case " \$* " in *" -w "*) ;; *) exec "\@COPY\@" "\$\@" ;; esac\n}
	    . $script;
}

sub up
{
	my ($t, @args) = @_;
	local $ENV{FAILOVERD_BUILD} = $t->{programs} // $ENV{FAILOVERD_BUILD};

	return $t->SUPER::up(@args);
}

# A file beside the script.
sub path { my ($t, $name) = @_; return "$t->{bin}/$name" }

sub put
{
	my ($t, $name, $text, $mode) = @_;
	my $path = $t->path($name);

	open my $file, '>', $path or die "$path: $!";
	print $file $text;
	close $file or die "$path: $!";
	chmod $mode, $path;
}

sub receivers
{
	my ($node) = @_;

	return grep { (eval { slurp("/proc/$_/cmdline") } // '') =~
	    /walreceiver/ } $node->postgres_pids;
}

# The primary of a status makes a table, more than sockets hold, while no
# standby takes it, and loses its host.  Returns that node.
sub lose_diverged
{
	my ($t, $before, $table) = @_;
	my $old = $t->node($before->{primary});
	my @receivers = map { receivers($t->node($_->{name})) }
	    grep { $_->{role} eq 'standby' } @{$before->{nodes}};

	kill STOP => @receivers;
	$old->psql("SET synchronous_commit = local; CREATE TABLE $table AS "
	    . "SELECT repeat('x', 1000) FROM generate_series(1, 40000)");
	$old->kill9('host');
	kill CONT => @receivers;
	return $old;
}

sub another_epoch
{
	my ($t, $before) = @_;

	return $t->wait_status(sub {
		return !$_[0]{stale} && defined $_[0]{primary} &&
		    $_[0]{epoch} > $before->{epoch} &&
		    # It is named while it is still being promoted.
		    ($t->psql($_[0]{primary}, 'SELECT pg_is_in_recovery()') //
		    '') eq 'f';
	}, 60, 'a primary of another epoch');
}

# Is it a standby again, without what it alone had?
sub has_given_up
{
	my ($t, $node, $table) = @_;

	return ($node->psql('SELECT pg_is_in_recovery() AND NOT EXISTS '
	    . "(SELECT FROM pg_class WHERE relname = '$table')") // '')
	    eq 't';
}

1;
