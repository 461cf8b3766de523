# 451: tests the web UI in a real browser, with a healthy cluster, text that
# looks like markup, a lost primary and a lost agent. The graphs of the last
# day must survive the loss of any agent.
#
# Group: operations
# Needs: chromium-headless-shell

use strict;
use warnings;

use FindBin;
use lib "$FindBin::Bin/lib";
use JSON::PP;
use List::Util qw(max);
use Test::More;

use PageTest;
use Service;

my $TAG = '</script><img src=//x onerror=alert(1)>';
my $t = PageTest->new(nodes => 3)->up;
my $status = $t->wait_sync(qw(n2 n3)) or BAIL_OUT('not healthy');
$t->wait_coordinator_moved;
my $browser = $t->browser;

sub streams_from
{
	return $browser->js(qq{[...document.querySelectorAll('[data-node="$_[0]"] + }
	    . qq{ul > li > .node')].map(e => e.dataset.node).join(" ")});
}

# The node named "script" runs on the host w1, and can be the coordinator too.
sub host_of { return $_[0] eq 'script' ? 'w1' : $_[0] }

sub highest
{
	my ($node, $curve) = @_;
	my (undef, $out) = $t->node($node)->ctl(qw(graph --format json));
	my $answer = eval { decode_json($out) } // {};

	return max(0, grep { defined } @{($answer->{data} // $answer)->{$curve} // []});
}

subtest 'what is served' => sub {
	my $page = $t->get('n3', '/ui');

	is($page->{status}, 200, '/ui');
	cmp_ok(length $page->{content}, '<', 60000, '... is under 60 kB');
	like($page->{headers}{'content-security-policy'}, qr/^default-src 'none';/,
	    '... and may load nothing');
	unlike($page->{headers}{'content-security-policy'}, qr/unsafe|\*/,
	    '... without an exception');
	is(decode_json($t->get('n1', '/')->{content})->{why}, 'primary',
	    '/ is still the health check');
	is($t->get('n1', '/ui/nonsense')->{status}, 404, 'no other path below it');
	is(HTTP::Tiny->new(proxy => undef)->post($t->origin('n1') . '/ui/data')
	    ->{status}, 405, 'nothing can be changed');

	my @tabs = map { HTTP::Tiny->new(proxy => undef, keep_alive => 1) } 1 .. 30;
	is(scalar(grep { $_->get($t->origin('n1') . '/ui/data')->{success} } @tabs), 30,
	    '30 browsers behind one address are served');
	is($t->get('n1', '/primary')->{status}, 200, '... and so is a health check');
};

subtest 'a healthy cluster' => sub {
	$browser->visit($t->origin('n3') . '/ui');
	$t->shows('h1', qr/sandbox: healthy/, 'the verdict');
	$browser->js('window.loadedOnce = true');
	is($browser->text('h2'), 'Can the application write? What is wrong? '
	    . 'If the primary died now? Last backup? Nodes Last 24 hours, maximum per '
	    . 'minute Failovers and outages Connection string', 'its parts');
	$t->shows('#writes', qr/Yes n1 accepts/, 'the application can write');
	$t->shows('#last-backup', qr/None .*backup setup/, 'there is no backup');
	$t->shows('[data-node=n1]', qr/votes.* Connections [1-9]\d* of \d+ Writes 0 trans/,
	    'the vote and the load of a node');
	$t->shows('[data-node=n1]', qr/Disk \d+ % used.* PostgreSQL 1\d\.\d+, failoverd \d/,
	    '... its disk and its versions');
	is($browser->text('#uri p:first-child') . "\n", ($t->ctl('uri'))[1],
	    'the connection string');
	is($browser->js(q{showUri({ uri: "nodes", gateways: [{ port: 5432 }, { port: 5432 }] }),
	    document.querySelector("#uri code").textContent}) . "\n",
	    ($t->ctl(qw(uri --gateway)))[1], '... which is that of the gateways, if there are any');
	is(streams_from('n1'), 'n2 n3', 'who streams from whom');
	$t->shows('#nodes', qr/Commits wait for 1 of: n2, n3\..*synchronous, lag 0 B/,
	    'what commits wait for, and the lag');
	$t->shows('#next', qr/Failover .*n[23]/, 'who would take over');
	$t->answers_fit('healthy');
	$t->is_tidy('healthy');
	ok(@{$t->overlaps('document.querySelector("h1").style.marginBottom = '
	    . '"-25px";')}, 'an overlap would be found');
	$browser->js('document.querySelector("h1").style.marginBottom = ""');

	$browser->press($_) for qw(Tab Enter);
	$t->shows('#explain', qr/if the primary died now:/, 'the keyboard opens "Why"');
	$browser->press($_) for qw(Tab End);
	$t->shows('[data-graph=lag_bytes] small', qr/^\S.* at \d\d:\d\d UTC\S*$/,
	    '... and reads a curve');
	my $footer = $browser->text('footer');
	$t->wait_until(sub { $browser->text('footer') ne $footer }, 20, 'a renewal')
	    or die "the page is not renewed\n";
	is($browser->js('document.activeElement.ariaLabel'), 'Lag in bytes',
	    '... whose focus outlives a renewal');
	$browser->js('cursor = null; document.getElementById("why").open = false');

	$browser->prefer('prefers-color-scheme' => 'dark');
	like($browser->js('getComputedStyle(document.body).backgroundColor'),
	    qr/^rgb\(\d\d, \d\d, \d\d\)$/, 'it is dark in the dark');
	$browser->prefer;
};

subtest 'what users name stays text' => sub {
	my $w1 = $t->bare_host('w1');
	my @add = ('add-witness', $w1->ssh_target, $w1->witness_place);

	like(join(' ', $t->ctl(@add, @$_)), qr/^(?:3|64) .*(?:name|node)/s, "refused: @$_")
	    for [ '--name', $TAG ], [ '--conf', "node=$TAG" ];
	is(($t->ctl(@add, '--name', 'script', '--conf', "tags=note=$TAG"))[0], 0,
	    'a node is called "script"');
	$t->psql('n2', $_) for "ALTER SYSTEM SET cluster_name = '/* $TAG */ --'",
	    'SELECT pg_reload_conf()';
	$t->shows('[data-node=script]', qr/^script witness, running/, 'it is shown');
	$t->shows('[data-node=n2]', qr{/\* \Q$TAG\E \*/ --}, 'a setting, as it was set');
	like($t->get('n2', '/metrics')->{content}, qr/\A[^<]*pending_restart 1[^<]*\z/,
	    'none of it in metrics');

	# Append a long string and markup to every text except the agent's
	# keywords, and make one standby stream from the other so that the
	# nodes are nested.
	my $drawn = $browser->js(<<"END");
(() => {
	const words = /^(role|sync|health|cause)\$/, real = data;
	data = JSON.parse(JSON.stringify(real), (key, value) => typeof value ===
	    "string" && !words.test(key) ? value + "x".repeat(60) + '$TAG' : value);
	const nodes = data.status.nodes;
	nodes[2].upstream = nodes[1].name;
	data.status.warnings.unshift({ text: '$TAG', command: '$TAG', run_on: '$TAG',
	    degrades: true });
	showAll();
	window.keepAll = showAll;
	showAll = () => {};
	return document.querySelectorAll("li li li .node").length;
})()
END
	is($drawn, 1, 'a standby that streams from a standby stands below it');
	like($browser->text('#warnings code'), qr/\Q$TAG\E/, 'markup in every text');
	is($browser->js('document.querySelectorAll("img, script").length'), 1,
	    '... makes no element');
	$browser->js('window.oldest = span().last - 1430; minutes.set(oldest, {}); '
	    . 'showGraphs()');
	like($browser->text('[data-graph=lag_ms] .x-axis'),
	    qr/^(?:(?:00|06|12|18):00 ?){3,4}$/, 'a whole day has a label every six hours');
	$t->is_tidy('long names');
	$browser->js('showAll = keepAll; minutes.delete(oldest)');
};

my $lag;
subtest 'nodes are grouped by site' => sub {
	my %site = map { $_->{name} => $_->{name} eq 'n1' ? 'east' : 'west' }
	    @{$t->agreed->{nodes}};

	$t->ctl('set', $_, "site=$site{$_}") for sort keys %site;
	$t->shows('[data-site=east]', qr/^Site east, \d votes? If it is lost: .* n1 primary/,
	    "the primary's site");
	$t->shows('[data-site=west]', qr/synchronous from n1.* n2 standby/,
	    'the other site, and where it streams from');
	$t->ctl('set', $_, 'site=') for sort keys %site;
	ok($t->wait_until(sub { streams_from('n1') eq 'n2 n3' }, 60, 'one tree'),
	    'without sites, there is one tree again');
	ok($t->wait_sync('n2', 'n3'), '... and both standbys are synchronous');
};

subtest 'lag is drawn' => sub {
	$t->psql('n2', 'SELECT pg_wal_replay_pause()');
	$t->psql('n1', 'CREATE TABLE t AS SELECT generate_series(1, 100000)');
	$t->shows('#warnings', qr/n2: WAL replay is paused.*Run: failoverctl restart n2/,
	    'a warning, with the command that helps');
	$t->shows('h1', qr/degraded/, '... and the verdict');
	$t->shows('#nodes', qr/lag [\d.]+ MB/, 'the lag, on the way to that node');
	$t->psql('n2', 'SELECT pg_wal_replay_resume()');
	ok($t->wait_healthy, 'the standby catches up');
	$lag = highest(host_of($t->coordinator), 'lag_bytes');
	cmp_ok($lag, '>', 3e6, 'the coordinator has it in its curve');
	$t->shows('[data-graph=lag_bytes] small', qr/^highest [\d.]+ MB, at/,
	    "and so has another agent's page, when it is over");
	ok($t->wait_until(sub { highest($_, 'lag_bytes') >= $lag }, 30, 'the curve'),
	    "$_ has it") for qw(n1 n2 n3);
	like(($t->ctl('graph'))[1], qr/^Lag in bytes, highest \S+ MB at .*\n  \|.+\|$/m,
	    'failoverctl graph');
};

subtest "the primary's host is lost" => sub {
	$t->kill9('n1', 'host');
	$status = $t->wait_status(sub { ($_[0]{primary} // 'n1') ne 'n1' }, 60,
	    'a failover');
	my $new = $status->{primary};
	my $other = $new eq 'n2' ? 'n3' : 'n2';

	$t->shows('.node.primary', qr/^$new primary, running/, 'another primary');
	$t->shows('[data-node=n1]', qr/not reporting/, 'the lost one, also without colour');
	ok($t->wait_until(sub { streams_from($new) eq $other }, 20, 'the picture'),
	    'the other standby streams from it');
	$t->shows('#warnings',
	    qr/Run on n1 \(127\.0\.0\.1\): $Service::START/,
	    'the command names its host');
	$t->shows('#writes', qr/Yes $new accepts/, 'the application can write again');
	$t->answers_fit('degraded');
	$t->shows('#history', qr/n1 \x{2192} $new, outage .* Cause: .* Nothing lost/,
	    'the failover, with its reason');
	$t->shows('.phases', qr/^detect .* seal .* promote \d.* first commit \d/,
	    '... and its phases');
	my $phases = $t->ctl_json('history')->{data}{history}[0]{phases};
	my @ms = grep { defined } @$phases{map { "${_}_ms" }
	    qw(detect seal promote first_commit)};
	ok($t->wait_until(sub { "@ms" eq $browser->js('[...document.querySelectorAll('
	    . '".bar i")].map(e => e.style.flexGrow).join(" ")') }, 10, 'the bars'),
	    "... as bars of the history's @ms ms");
	$t->shows('[data-graph=no_commit_ms] small', qr/^highest [1-9]/,
	    'the outage is in its curve');
	$t->is_tidy('after a failover');
	ok($browser->js('window.loadedOnce'), 'all without a reload');

	$t->start('n1');
	ok($t->wait_until(sub { highest('n1', 'lag_bytes') >= $lag }, 60, 'the day'),
	    'the agent that comes back gets the day from the others');
};

subtest 'the coordinator stands still' => sub {
	my $frozen = $t->wait_coordinator_moved->{coordinator};
	my ($node) = grep { $_ ne $frozen } qw(n1 n2 n3);
	my $failed = 0;

	$t->freeze(host_of($frozen), 'agent');
	ok($t->wait_until(sub {
		my $answer = $t->get($node, '/ui/data');

		$failed++, return 0 if !$answer->{success};
		my $now = decode_json($answer->{content})->{status};
		return !$now->{stale} && $now->{coordinator} ne $frozen;
	}, 30, 'another coordinator'), 'the page gets the word of the next one');
	is($failed, 0, '... and an answer to every question meanwhile');
	$t->thaw(host_of($frozen));
	$t->shows('h1', qr/healthy/, 'all is well again');
};

subtest 'its own agent stands still' => sub {
	$t->shows('#stale', qr/^$/, 'the page is current');
	$t->freeze('n3', 'agent');
	$t->shows('#stale', qr/^Showing the state as of .* on n3/,
	    'it says that it is out of date');
	like($browser->text('h1'), qr/OUT OF DATE/, '... instead of a verdict');
	like($browser->text('#writes'), qr/Cannot tell/, '... and promises no writes');
	$t->answers_fit('out of date');
	like($browser->js('document.title'), qr/^OUT OF DATE/, '... also on its tab');
	$t->thaw('n3');
	$t->shows('#stale', qr/^$/, '... until the agent goes on');
};

subtest 'no majority' => sub {
	$t->kill9($_, 'host') for qw(n1 n2 w1);
	$t->shows('header', qr/NO MAJORITY.* local view of n3/,
	    'the page does not guess');
	$t->shows('#warnings', qr/no majority/, '... and says why');
	$t->shows('#writes', qr/Cannot tell n3 has no coordinator/, '... nor promises writes');
	$t->answers_fit('no majority');
};

my $origin = $t->origin('n3');
my @requests = $browser->requests;
cmp_ok(scalar @requests, '>', 10, 'its requests were seen');
is(join(' ', grep { !m{^\Q$origin\E/ui(?:/|$)} } @requests), '',
    "none has left the agent's own address");
is(join("\n", $browser->complaints), '', 'no error, dialog or broken policy');

done_testing;
