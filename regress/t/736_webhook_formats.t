# 736: under the name of a service, the sample webhook posts what that service
# documents.  The receiver is a stand-in on loopback.
#
# Group: operations
# Needs: curl jq

use strict;
use warnings;

use File::Temp qw(tempdir);
use FindBin;
use lib "$FindBin::Bin/lib";
use JSON::PP;
use Test::More;

use AlarmReceiver;

my $scratch = tempdir(CLEANUP => 1);
sub scratch { return "$scratch/receiver" }

my $receiver = AlarmReceiver->new(__PACKAGE__);
my $dir = $receiver->hook_dir;
my %alarm = (cluster => 'shop', reporter => 'n1', health => 'degraded',
    subject => 'shop is degraded', body => "a \"b\" \\n\n\n- c\n",
    text => 'a <b> & c', warnings => [ { severity => 'warning' } ]);

# Returns what the hook has posted, or "failed".
sub posted
{
	my ($name, %changes) = @_;
	my $before = () = $receiver->posts;

	link "$dir/webhook$_", "$dir/$name$_" for '', '.conf';
	AlarmReceiver::write_file("$scratch/input", oct 644,
	    encode_json({ %alarm, %changes }));
	system("$dir/$name <$scratch/input 2>$scratch/errors") == 0 or return 'failed';
	my @posts = $receiver->posts;
	return @posts[ $before .. $#posts ];
}

sub events
{
	my (%changes) = @_;

	return join ', ', map { "$_->{event_action} " . $_->{dedup_key} =~ s{.*/}{}r }
	    posted('pagerduty', %changes);
}

is_deeply([ posted('webhook') ], [ \%alarm ], 'webhook posts its input');
is_deeply([ posted('slack') ], [ { text => 'a &lt;b&gt; &amp; c',
    mrkdwn => JSON::PP::false } ], "Slack's control characters are escaped");

my ($message) = posted('teams-dba');
my $card = $message->{attachments}[0];
is("$message->{type} $card->{contentType} $card->{content}{type}",
    'message application/vnd.microsoft.card.adaptive AdaptiveCard', 'Teams gets a card');
is_deeply([ map { $_->{text} } @{ $card->{content}{body} } ],
    [ $alarm{subject}, "a \"b\" \\n\n\n- c\n\n" ], 'with the subject and the body');
($message) = posted('teams', body => "\x{20ac}" x 30_000);
cmp_ok(length encode_json($message), '<', 28_000, 'a long alarm fits its limit');

is(posted('pagerduty'), 'failed', 'PagerDuty needs a key');
AlarmReceiver::write_file("$dir/pagerduty.key", oct 600, 'k' x 32 . "\n");
is_deeply((posted('pagerduty'))[0], { routing_key => 'k' x 32,
    event_action => 'trigger', dedup_key => 'failoverd/shop/error',
    payload => { summary => $alarm{subject}, source => 'shop', severity => 'error',
    custom_details => { body => $alarm{body} } } }, 'an event has the required members');
is(events(health => 'no-primary'), 'trigger critical', 'a worse state is a new alert');
is(events(warnings => [ { severity => 'critical' } ],
    writes => { possible => JSON::PP::false }), 'trigger critical', 'so are blocked writes');
is(events(health => 'healthy'), 'trigger warning, resolve critical, resolve error',
    'a better state resolves the worse ones');
is(events(health => 'healthy', warnings => []),
    'resolve critical, resolve error, resolve warning', 'the end resolves all');
is(events(health => 'unknown'), 'trigger error', 'an isolated node resolves nothing');
is(events(health => 'test', warnings => []), 'trigger info', 'nor does a test');

$receiver->go_down;
is(posted($_), 'failed', "$_ reports a refusal") for qw(webhook slack teams pagerduty);

done_testing;
