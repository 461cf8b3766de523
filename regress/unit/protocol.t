#!/usr/bin/perl
#
# protocol.t - failover-protocol(7) says what is on the wire.
#
# Frames, entries and requests are compared with what the program prints of
# itself (failoverd -D rules); the fields of each frame, in order and with
# their types, with the encoders in src/net.  PROTOCOL=print in the
# environment prints those, as the page has to have them.

use strict;
use warnings;
use Test::More;

my $build = $ENV{FAILOVERD_BUILD} || '.';
my $source = $ENV{FAILOVERD_SRC} || '.';
my %of_frame = map { $_ => "wire_put_$_" =~ tr/-/_/r } qw(hello refused raft
    report lease welcome secret control control-reply store more);

# --- What the encoders write ---------------------------------------------------

my $code = '';
for my $file (glob "$source/src/net/wire*.c") {
	open my $in, '<', $file or die "could not open \"$file\": $!\n";
	$code .= do { local $/; <$in> };
	close $in;
}

my %plain = (bool => 'bool', lsn => 'lsn', i64 => 'i64',
    position => 'position');

sub
name_of
{
	my ($expression) = @_;

	return 'version' if $expression =~ /_VERSION$/;
	$expression =~ s/ \? 1 : 0$//;
	$expression =~ s/\[\w+\]$//;
	return $1 if $expression =~ /([a-z_]+)\)?$/;
	return $expression;
}

# fields(FUNCTION, INDENT): lines of "type name", in the order of the code.
sub
fields
{
	my ($function, $indent) = @_;
	my ($body) = $code =~ /^\Q$function\E\(struct buf \*\w+[^{;]*\n\{\n(.*?)^\}$/ms
	    or return ("no $function");
	my @lines;

	while ($body =~ /\b(buf_put_(\w+)|put_(\w+)|raft_config_encode)\(
	    ([^;]*)\);/gx) {
		my ($call, $basic, $other, $arguments) = ($1, $2, $3, $4);
		my @arguments = split /,\s*/, $arguments;

		if ($call eq 'raft_config_encode') {
			push @lines, "${indent}config configuration";
		} elsif (defined $basic) {
			push @lines, "$indent$basic " . name_of($arguments[1]);
		} elsif ($plain{$other}) {
			push @lines, "$indent$plain{$other} " .
			    name_of($arguments[1]);
		} elsif ($code =~ /^put_\Q$other\E\(struct buf/m) {
			my $deeper = $arguments[1] =~ /\[/ ? "$indent  " :
			    $indent;

			push @lines, fields("put_$other", $deeper);
		} else {
			push @lines, "$indent$other";
		}
	}
	return @lines;
}

# --- What the page says -----------------------------------------------------------

my $page = do {
	open my $in, '<', "$source/src/net/failover-protocol.7" or
	    die "no page: $!\n";
	local $/;
	<$in>;
};

sub
block_of
{
	my ($title) = @_;
	my ($text) = $page =~ /^\.Ss \Q$title\E\n.*?^\.Bd [^\n]*\n(.*?)^\.Ed$/ms;

	return [ split /\n/, $text // '' ];
}

for my $frame (sort keys %of_frame) {
	my @fields = fields($of_frame{$frame}, '');

	print "# $frame\n", map { "#   $_\n" } @fields
	    if ($ENV{PROTOCOL} // '') eq 'print';
	cmp_ok(scalar @fields, '>', 0, "frame $frame is encoded");
	is_deeply(block_of("Frame: $frame"), \@fields,
	    "... as the page has it");
}

# --- Numbers and names -------------------------------------------------------------

my %table;
open my $rules, '-|', "$build/failoverd", '-D', 'rules' or
    die "could not run \"$build/failoverd\": $!\n";
while (<$rules>) {
	chomp;
	my ($name, @row) = split /\t/, $_, -1;
	push @{$table{$name}}, "$row[0] $row[1]"
	    if $name =~ /^(?:frame|entry)$/;
	push @{$table{$name}}, $row[0] if $name eq 'request';
}
close $rules;
is_deeply([ sort map { s/^\d+ //r } @{$table{frame}} ], [ sort keys %of_frame ],
    'every frame has its fields');
for my $case ([ frame => 'FRAMES' ], [ entry => 'ENTRIES' ],
    [ request => 'CONTROL SOCKET' ]) {
	my ($name, $section) = @$case;
	my ($text) = $page =~ /^\.Sh $section\n(.*?)(?=^\.S[hs] |\z)/ms;
	my @items = map { s/^Cm //r } ($text // '') =~ /^\.It (.*)$/mg;

	is_deeply(\@items, $table{$name}, "every $name, in order");
}

done_testing;
