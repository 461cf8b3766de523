# 457: tests the first screen of the web UI, and its history, with data that a
# cluster seldom has: long names, many warnings and outages.
# t/451 tests the same screen through real faults.
#
# Group: operations
# Needs: chromium-headless-shell

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use Test::More;

use PageTest;

my $t = PageTest->new(nodes => 1)->up;
my $browser = $t->browser;

$browser->visit($t->origin('n1') . '/ui');
$t->shows('#writes', qr/Yes n1 accepts/, 'the page has loaded');
$browser->call('Emulation.setTimezoneOverride', timezoneId => 'Asia/Kolkata');
$browser->js('window.real = JSON.stringify(data)');

# Shows the agent's data after SCRIPT has changed them, also at each refresh.
# The script sees the data as "d" and their status as "s".
sub show_changed
{
	my ($script) = @_;

	$browser->js(<<"END");
window.askAgent ??= ask;
ask = async what => {
	if (what !== "data")
		return askAgent(what);
	const d = JSON.parse(real), s = d.status;

	$script;
	received.data = Date.now();
	return d;
};
ask("data").then(changed => { data = changed; showAll(); })
END
}

subtest 'long names and many warnings' => sub {
	show_changed(<<'END');
const long = "payments-frankfurt-database-01a", words = `${long} is not well. `;
const forecast = { fails_over: false, text: words.repeat(6) };

s.cluster = s.primary = s.nodes[0].name = long;
s.nodes[0].host = `${long}.internal.example.org`;
s.health = "degraded";
s.writes = { possible: false, text: words.repeat(6) };
s.next = { crash: forecast, host_lost: forecast };
s.warnings = Array.from({ length: 12 }, (_, i) => ({ degrades: i === 7,
    text: `Warning ${i}: ${words.repeat(8)}`, node: long, run_on: long,
    command: "systemctl enable --now failoverd-ip@2001:db8:1234:5678::100" }));
s.backups.repositories = [{ setup: { place: long }, test: {},
    backup: { time: d.time - 3 * 3600, failures: 1, text: words } }];
d.clusters = true;
clusters = [{ cluster: long, health: "no-primary" }];
received.clusters = Date.now()
END
	like($browser->text('h1'), qr/NO WRITES/, 'the verdict follows the writes');
	like($browser->text('#warnings'), qr/12 warnings . Warning 7: /,
	    'the warning that degrades the cluster is first');
	is($browser->text('#more-warnings summary'), '9 more', 'the rest is counted');
	is($browser->text('#more-warnings li'), '', '... and folded');
	like($browser->text('#next'), qr/No failover Crash: .* Host lost: /,
	    'both forecasts');
	like($browser->text('#last-backup'), qr/3 h ago The last attempt failed/,
	    'the age of the backup');
	$t->answers_fit('at their longest');
	$t->is_tidy('at their longest');

	$browser->width(360, 640);
	my $height = 'document.querySelector("#warnings .cut").offsetHeight';
	my $cut = $browser->js($height);
	$browser->js('document.querySelector("#warnings .cut").focus()');
	cmp_ok($browser->js($height), '>', $cut, 'a text that was cut can be opened');
	$browser->js('document.activeElement.blur(); '
	    . 'document.getElementById("more-warnings").open = true; showAll()');
	like($browser->text('#more-warnings'), qr/Warning 11: /,
	    'unfolded warnings stay open at a refresh');
	$browser->js('document.getElementById("more-warnings").open = false');
	$browser->width(1400);
};

subtest 'failovers and outages' => sub {
	show_changed(<<'END');
const time = 1800000000;
const outage = (ago, least_ms, most_ms, more) => ({ time: time - ago, least_ms,
    most_ms, outage_ms: least_ms, why: "all hosts were off", epoch: null, ...more });
const failover = (ago, epoch, more) => ({ time: time - ago, epoch, from: "n1",
    to: "n2", opened: true, lost_bytes: 0, outage_ms: 300, cause: "crash",
    why: "PostgreSQL crashed", phases: { promote_ms: 300 }, ...more });

d.history = [failover(100, 4, { cause: "restore", why: "a restore",
    loss: "Commits after noon were given up." }), failover(200, 3),
    failover(500, 2, { cause: "restore", why: "a restore", loss: null })];
d.outages = [outage(0, 5000, null, { ongoing: true }),
    outage(200, 2500, 2500, { epoch: 3 }), outage(300, 40000, 55000),
    outage(400, 47000, null)];
d.availability = { since: time - 86400, percent: 99.99999, outages: 4,
    outage_ms: 94500, longest: d.outages[3] }
END
	like($browser->text('#availability'),
	    qr/^99\.999 % available since .*: 4 outages, 95 s in total.* at least 47 s/,
	    'the availability, which is not rounded up to 100');
	is($browser->js('document.querySelectorAll("#history .rows > li").length'), 3,
	    'three entries are open');
	my $open = $browser->text('#history .rows');
	like($open, qr/^Outage 5\.0 s so far at 2027-01-15 13:30:00 UTC\+5:30/,
	    'an outage that goes on, in the time zone of the browser');
	like($open, qr/a restore\. Commits after noon were given up\./,
	    'the loss of a restore');
	like($open, qr/outage 2\.5 s at .* epoch 3/,
	    'a failover has the length of the outage that it ended');
	is($browser->text('#more-history summary'), '3 earlier', 'the rest is folded');
	$browser->js('document.getElementById("more-history").open = true');
	my $rest = $browser->text('#more-history');
	like($rest, qr/Outage 40 s to 55 s .* Outage at least 47 s .* a restore\./,
	    'outages of which only bounds are known');
	unlike($rest, qr/Nothing lost/, 'a restore never claims that nothing was lost');
	is(join(' ', $browser->text('body') =~ /(\d\d:\d\d:\d\d(?! UTC\+5:30))/g), '',
	    'every time has its zone');
	like($browser->text('[data-graph=lag_bytes]'),
	    qr/1 MB 512 kB 0 (?:\d\d:\d[05] )+Time in UTC\+5:30/,
	    'a graph has two axes and the zone');
	$t->is_tidy('the history');
};

is(join("\n", $browser->complaints), '', 'no error, dialog or broken policy');

done_testing;
