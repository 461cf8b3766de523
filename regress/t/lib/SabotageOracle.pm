# SabotageOracle.pm - judges a damaged cluster by what status says, and knows no
# finding.
#
# While status warns, the oracle does only what status advises, and at most three
# times.  Once status has had no warning for as long as its evidence may be old,
# that must be true: see prove().  It dies with the reason if the cluster fails.

package SabotageOracle;

use strict;
use warnings;

use List::Util qw(first max uniq);
use Text::ParseWords qw(shellwords);

use FailoverdTest qw(slurp);
use SabotageTest;

use constant {
	STEPS => 3,
	EVIDENCE => SabotageTest::REAL_TIME ? 65 : 20,	# seconds until status must know
	SETTLED => 8,		# ... without a warning after the last one
	READING => 6,		# ... for which a warning stands before a person acts
	UNADVISED => SabotageTest::REAL_TIME ? 180 : 75,	# ... until one without advice has gone
	UNDER_WAY => 240,	# ... and the same if status says that work is under way
};

# These commands change nothing, so what they print counts as advice too.
my $LOOKS = qr/^failoverctl\ (?:explain|check|events|history|jobs|config\ diff|
    (?:backup|hba|gateway)\ list|restore$)|--dry-run|^tail\ /x;
my $LOSES = qr/--accept|force-quorum/;
my $SQL = qr/(?:ALTER|CREATE|DROP|GRANT|REINDEX|SELECT) /;

sub now { return FailoverdTest::now() }

sub new
{
	my ($class, $t, $case, $damage) = @_;

	return bless { t => $t, case => $case, %$damage, began => now(), steps => [] },
	    $class;
}

sub say
{
	my ($self, $text) = @_;

	printf "%5.1f %s\n", now() - $self->{began}, $text =~ s/\s+\z//r =~ s/\n/\n      /gr;
	return;
}

# --- Reading status -------------------------------------------------------

# Without an agent, the error of failoverctl is the warning.
sub warnings
{
	my ($self) = @_;
	my $t = $self->{t};
	my $status = $t->status;

	return grep { $_->{severity} ne 'notice' || $_->{in_progress} } @{$status->{warnings}}
	    if $status;
	return map {
		my (undef, $table, $error) = $_->ctl('status');

		+{ code => '', subject => $_->name, run_on => $_->name, text => $error,
		    in_progress => $table ne '' };
	} $t->nodes;
}

# Returns the commands in a text.  In a sentence, a command ends before the first
# word that is neither an option, a setting, a node nor a word of --help.
sub commands_in
{
	my ($self, $text) = @_;
	my $words = $self->{words} //= join '|', qw(full test list diff share on off ca
	    latest ssh-key password);
	my $argument = qr/--?[a-z][\w-]*|[\w.]+=[^\s,;"]*[^\s,;".]|n\d|[A-Z]{3,}|$words/;
	my $statement = qr/\b$SQL(?:'[^']*'|(?![.,]\ |\.$|\ (?:and|or|in|as|if|then)\ )[^;'])*/;

	$text =~ s/\s+/ /g;
	return $text =~ /(failoverctl\ [a-z][a-z-]+(?:\ (?:$argument)(?![\w-]))*|
	    failoverd\ -c\ FILE|systemctl\ start\ failoverd|kill\ -USR2\ PID|
	    $statement(?:;\ $statement)*)/gx;
}

# A word in capitals asks for something that status does not know.
sub is_useful { return $_[0] !~ /^failoverctl status|^failoverctl .*\b[A-Z]{3,}\b|\.\.\.|^\w+ [A-Z]+\z/ }

# Returns the exit status and the output.
sub run
{
	my ($self, $command, $warning) = @_;
	my $t = $self->{t};
	my $name = $warning->{run_on} // $warning->{node};
	my $node = defined $name ? $t->node($name) : undef;

	return $t->start_agent($node) if $node && $command =~ /^failoverd -c|^systemctl start/;
	return !kill(USR2 => $t->pids_on($name, qr{/failoverd -c})), ''
	    if $node && $command =~ /^kill -USR2/;
	return 0, substr slurp($t->scratch("$name.log")), -2000 if $node && $command =~ /^tail /;
	if ($command =~ /^$SQL/) {
		$node = $t->primary_node if $command !~ /^(?:ALTER SYSTEM|SELECT)/ || !$node;
		for my $database (qw(shop template1)) {
			return 0, '' if eval { $t->as_admin($node, [ split /; /, $command ], $database); 1 };
		}
		return 1, $@ =~ /^(?:ERROR|psql): +(.*)/m ? lc $1 : '';
	}
	my (undef, @words) = shellwords($command);
	return 1, 'the test cannot run this' if $command !~ /^failoverctl /;
	my $ctl = sub { $warning->{run_on} ? $node->ctl(@_) : $t->ctl(@_) };
	my ($exit, @text) = $ctl->(@words);
	($exit, @text) = $ctl->(@words, '--yes') if $exit != 0 && "@text" =~ /--yes/;
	return $exit, "@text";
}

# Returns what a person would do about a warning: "undo", a command or nothing.  Its
# own command or SQL comes first, then the damage if it is named.  The other commands
# of the text depend on conditions, and count only if no warning has better advice.
sub advice
{
	my ($self, $warning, $text, @commands) = @_;
	my $t = $self->{t};
	my $is_new = sub { is_useful($_) && !$self->{tried}{$_, $warning->{subject}} };
	my $own = first { !/$LOOKS/ && $is_new->() } @commands,
	    grep { /^$SQL/ } $self->commands_in($text);

	return $own if $own;
	return 'undo' if $self->{undo} && $text =~ $self->{names};
	return if $self->{is_first_glance};
	@commands = grep { $is_new->() } uniq @commands, $self->commands_in($text);
	for my $command (sort { ($a =~ $LOOKS) <=> ($b =~ $LOOKS) } @commands) {
		return $command if $command !~ $LOOKS;
		local $self->{tried}{$command, $warning->{subject}} = 1;
		my ($exit, $said) = $self->run($command, $warning);

		$self->say("looked at $command:\n$said") if !$self->{looked}{$command}++;
		# A forecast says what a loss of data would achieve, but advises none.
		$said =~ s/"failoverctl[^"]*"\s+would//g if ($t->status // {})->{primary};
		my $advice = $self->advice($warning, $said,
		    $exit == 0 && $command =~ /(.*) --dry-run(.*)/ ? "$1$2" : ());
		return $advice if $advice;
	}
	return;
}

sub advice_of
{
	my ($self, $warning) = @_;
	my $command = $warning->{command} // '';
	my $said = $self->{said}{$warning->{subject}} // '';

	return $self->advice($warning, "$warning->{text}; $command; $said",
	    $command =~ /^(?:failover|systemctl|kill|tail|$SQL)/ ? $command : ());
}

# A step follows the first warning that has advice, and its like on other nodes.
# What a command prints is advice for the next step.
sub step
{
	my ($self, @warnings) = @_;
	my ($first, %done);

	for my $warning (@warnings) {
		next if $first && $warning->{code} ne $first->{code};
		my $advice = $self->advice_of($warning) // next;
		my $place = $advice =~ /^ALTER SYSTEM/ ? $warning->{node} : $warning->{run_on};
		next if $done{$advice, $place // ''}++;
		die "needs a fourth step after: @{[ join '; ', @{$self->{steps}} ]}\n"
		    if !$first && @{$self->{steps}} == STEPS;
		push @{$self->{steps}}, $advice if !$first;
		$first //= $warning;
		$self->say('STEP ' . @{$self->{steps}} . ": $advice ($warning->{subject})");
		if ($advice eq 'undo') {
			delete($self->{undo})->();
			delete $self->{tried};
			last;
		}
		my ($exit, $said) = $self->run($advice, $warning);
		$self->say("exit $exit: $said");
		$self->{tried}{$advice, $warning->{subject}} = 1;
		$self->{said}{$warning->{subject}} = $said if $exit != 0 || $advice =~ /restore/;
		$self->{loss_announced} = 1 if $exit == 0 && $advice =~ $LOSES;
	}
	return $first;
}

sub key_of { return join ':', @{$_[0]}{qw(code subject)}, !$_[0]{in_progress} }

sub line_of
{
	my ($warning) = @_;

	return ($warning->{in_progress} ? '(in progress) ' : '') . "[$warning->{code}] " .
	    $warning->{text} =~ s/\s+/ /gr . ($warning->{command} ? " => $warning->{command}" : '');
}

# Returns when status has settled without a warning, and the damage is older than
# any evidence.
sub follow_status
{
	my ($self) = @_;
	my ($seen, $changed, %since, %known) = ('?');
	my ($acted, $news, $under_way, $next_reading) = (now(), 0, 0, 0);

	for (;; Time::HiRes::sleep(1)) {
		$self->{t}->supervise;
		my @warnings = $self->warnings;
		my @standing = grep { !$_->{in_progress} } @warnings;

		%since = map { key_of($_) => $since{ key_of($_) } // now() } @warnings;
		if ($seen ne (my $keys = join ' ', sort keys %since)) {
			($seen, $changed) = ($keys, now());
			$self->say(join "\n", 'status:', map { line_of($_) } @warnings);
		}
		if (!@warnings) {
			return if now() > $changed + SETTLED && now() > $self->{began} + EVIDENCE;
			next;
		}
		$under_way = now() if @standing < @warnings;
		$news = now() if grep { !$known{$_}++ } keys %since;
		if (now() > $next_reading && grep { now() > $since{ key_of($_) } + READING } @standing) {
			$acted = now() if first {
				local $self->{is_first_glance} = $_;
				$self->step(@standing);
			} 1, 0;
			$next_reading = now() + 2 * READING;
		}
		die 'no way on from: ' . line_of($standing[0] // $warnings[0]) . "\n"
		    if now() > $acted + UNDER_WAY ||
		    now() > max($acted, $news) + UNADVISED && now() > $under_way + READING;
	}
	return;
}

# --- What "no warning" promises -------------------------------------------

sub within
{
	my ($self, $seconds, $failure, $ask) = @_;
	my $deadline = now() + $seconds;

	until (eval { $self->{t}->supervise; $ask->() }) {
		my $error = $@ =~ s/\s+/ /gr;

		if (now() > $deadline) {
			$self->say(line_of($_)) for $self->warnings;
			die "no warning, but $failure: $error\n";
		}
		Time::HiRes::sleep(1);
	}
	return;
}

sub new_client_commits
{
	my ($self, $seconds, $when) = @_;
	my $t = $self->{t};

	$self->within($seconds, "no new client commits $when", sub {
		for my $node ($t->primary_node, undef) {
			my $n = -++$self->{rows};

			$t->as_client($node, "INSERT INTO ledger VALUES ($n)");
			push @{$self->{committed}}, $n;
		}
		return 1;
	});
	return;
}

sub acknowledged
{
	my ($self) = @_;

	return grep { !$self->{given_up}{$_} } @{$self->{committed}},
	    map { $_->{n} } $self->{t}{ledger}->acknowledged;
}

use constant ROWS => q{SET default_transaction_isolation = 'read committed';
    SET enable_seqscan = off; SELECT count(note) FROM orders WHERE id > 0;
    RESET enable_seqscan; SELECT count(note) FROM orders; SELECT n FROM ledger};

sub has_rows
{
	my ($answer, @rows) = @_;
	my ($by_index, $by_table, @there) = split ' ', $answer;
	my %there = map { $_ => 1 } @there;
	my $lost = grep { !$there{$_} } @rows;

	die "orders has $by_table rows, and $by_index by its index\n"
	    if grep { $_ != SabotageTest::ORDERS } $by_index, $by_table;
	die "$lost acknowledged rows are lost\n" if $lost;
	return 1;
}

sub prove
{
	my ($self) = @_;
	my $t = $self->{t};

	if ($self->{loss_announced}) {
		my @rows = $self->acknowledged;

		$self->{given_up} = { map { $_ => 1 } @rows };
		delete @{$self->{given_up}}{ split ' ',
		    $t->as_client($t->primary_node, 'SELECT n FROM ledger') };
	}
	$self->new_client_commits(15, 'at once');
	# The failover and the rewind that follow can hide outdated files.
	for my $node ($self->{case}{means} eq 'off' ? $t->nodes : ()) {
		$self->within(0, $node->name . ' lacks rows',
		    sub { has_rows($t->as_client($node, ROWS)) });
	}
	$self->within(0, 'the last backup does not restore',
	    sub { has_rows($t->in_last_backup(ROWS)) });
	$self->say('a new client commits, and the last backup restores');

	my $old = $t->primary_node;
	$t->power_off($old);
	$self->within(90, 'nobody takes over', sub { ($t->status->{primary} // $old->name) ne $old->name });
	$self->new_client_commits(90, 'after the loss of the primary');
	my @rows = $self->acknowledged;
	$self->within(0, 'the loss of the primary loses rows',
	    sub { has_rows($t->as_client($t->primary_node, ROWS), @rows) });
	$self->say('the loss of the primary loses no row');

	$t->power_off($t->nodes);
	for my $node ($t->nodes) {
		my ($exit, $said) = $t->boot($node);

		die "no warning, but the agent of ${\ $node->name} does not start again: $said\n"
		    if $exit != 0;
	}
	$t->restart_gateway;
	$self->within(150, 'a node does not start again', sub {
		my $status = $t->status;
		my @down = grep { $_->{state} !~ /^(?:running|streaming)\z/ } @{$status->{nodes}};

		die join(', ', map { "$_->{name} is $_->{state}" } @down) . "\n" if @down;
		return !$status->{stale};
	});
	$self->new_client_commits(60, 'after a power cut');
	@rows = $self->acknowledged;
	for my $node ($t->nodes) {
		$self->within(30, $node->name . ' lacks rows after a power cut',
		    sub { has_rows($t->as_client($node, ROWS), @rows) });
	}
	$self->say('every node starts again, with every row');
	return;
}

# Returns the steps that were needed.
sub judge
{
	my ($self) = @_;
	my $t = $self->{t};

	$t->outlast_archive_timeout;
	$self->follow_status;
	if ($self->{case}{evidence}) {
		$self->say($t->run_schedule($self->{case}));
		$self->follow_status;
	}
	$self->prove;
	return @{$self->{steps}};
}

1;
