/*
 * status_writes_test.c - tests the answer to whether an application can write,
 * and the node that a warning names.
 */
#include "health/status_warn.h"

#include "../../src/checks/checker.h"
#include "cluster.h"
#include "consensus/coordinator.h"
#include "wrap.h"

static struct local local = { .conf.node = "n3" };
static struct assessment status;
static struct coordinator coordinator = { .local = &local };
static struct checker checker;
static struct control_parts parts = {
	.local = &local, .checker = &checker, .coordinator = &coordinator
};

/* The command of a warning is tried on the cluster that the test has made. */
WRAP(void, coordinator_input, struct coordinator *of,
    struct decide_input *input)
{
	*input = w.input;
	input->now = w.now;
}

static void
start(void)
{
	cluster_start(3);
	assessment_free(&status);
	coordinator.commits = (struct commit_wait){ 0 };
	status = (struct assessment){ .parts = &parts,
		.local = &local,
		.state = &w.state,
		.view = &w.view };
}

/* Tests the answer ("yes", "no" or "unknown") and its code or some words. */
static void
answers(const char *expected, const char *words, const char *what)
{
	static const char *const names[] = { [WRITES_UNKNOWN] = "unknown",
		[WRITES_POSSIBLE] = "yes",
		[WRITES_IMPOSSIBLE] = "no" };
	const char *code = "";

	local.now = w.now;
	status.reign = state_reign(&w.state);
	status.writes = WRITES_UNKNOWN;
	status.health = HEALTH_HEALTHY;
	status.warning_count = 0;
	status_judge_writes(&status);
	if (status.writes == WRITES_IMPOSSIBLE)
		code = finding_rows[status.warnings[0].id].code;
	if (!ok(strcmp(names[status.writes], expected) == 0 &&
		    (status.health == HEALTH_DEGRADED || code[0] == '\0') &&
		    (strcmp(code, words) == 0 ||
			strstr(status.writes_text, words) != NULL),
		"%s", what))
		printf("# %s: %s\n", names[status.writes], status.writes_text);
}

static void
test_primary(void)
{
	start();
	answers("yes", "n1 accepts", "a healthy cluster");
	status.stale = true;
	answers("unknown", "n3 has no coordinator", "no coordinator");

	start();
	primary_dies();
	answers("no", "(stopped)", "a crashed primary");
	seal(2);
	answers("no", "no primary", "a sealed epoch");
	promote(2, 2, 1, 3, 0);
	answers("no", "n2 is being promoted", "a promotion");
	w.state.reigns[w.state.reign_count - 1].record.from_id = 1;
	pass_ms(60000);
	say_all();
	coordinator.phase_since = local.now = w.now;
	ok(status_progress_of_standby(&status, state_member(&w.state, 1))
		.on_time,
	    "... in which a primary of long standing is not late as a standby");
	ok(status_progress_of_standby(&status, state_member(&w.state, 3))
		.on_time,
	    "... nor is a standby that has never stopped streaming");

	start();
	primary_vanishes(w.state.settings.detect_ms, PORT_ANSWERS);
	answers("unknown", "not reporting", "a silent agent with a lease");
	primary_vanishes(w.state.settings.lease_ms, PORT_SILENT);
	answers("no", "n1 is lost", "... whose lease has run out");

	start();
	report_of(1)->lease_epoch = 0;
	w.state.watch.on = true;
	say_all();
	answers("yes", "only observes", "an observed primary needs no lease");
}

static void
test_clients(void)
{
	struct report_more *more = &report_of(1)->more;

	start();
	report_of(1)->gated = true;
	say_all();
	answers("no", "restart_gate", "the restart gate");

	start();
	more->clients = CLIENTS_REFUSED;
	say_all();
	answers("no", "refuses clients", "refused logins");

	start();
	pass_ms(60000);
	for (uint32_t id = 2; id <= 3; id++) {
		report_of(id)->more.reach_count = 1;
		report_of(id)->more.reaches[0] = (struct peer_reach){ 1,
			REACH_NOT };
	}
	say_all();
	answers("no", "unreachable from n2, n3", "a blocked port");

	start();
	more->activity = (struct report_activity){ .connections = 96,
		.max_connections = 100,
		.reserved_connections = 3 };
	say_all();
	answers("yes", "", "one connection is free");
	more->activity.connections++;
	say_all();
	answers("no", "97 of 100", "only reserved connections are free");
	more->activity = (struct report_activity){ .read_only = true };
	say_all();
	answers("no", "read_only", "read-only sessions");
}

static void
test_commits(void)
{
	struct report *primary = report_of(1);

	start();
	primary->walsender_count = 1;
	say_all();
	answers("yes", "", "one of two standbys is enough");
	primary->walsender_count = 0;
	say_all();
	answers("no", "1 needed, 0 answering", "no standby, even while idle");
	sync_begin(0, 0, 0);
	answers("unknown", "may wait", "... while the list is being emptied");
	sync_done();
	answers("yes", "", "... and once it is empty");

	start();
	say_all();
	primary->flush_lsn = LSN(HERE + 100);
	pass_ms(200);
	say_all();
	answers("yes", "", "WAL is on its way");
	pass_ms(1000);
	say_all();
	answers("no", "wait for a synchronous standby",
	    "... and never arrives");

	start();
	pass_ms(w.state.settings.detect_ms);
	say(1);
	answers("unknown", "not reporting",
	    "silent standbys of an idle primary");
	primary->more.activity.transactions = 5;
	say(1);
	answers("yes", "", "... and of a primary that commits");
}

static void
test_way_out(void)
{
	struct report *primary = report_of(1);

	start();
	w.state.settings.durability = DURABILITY_REQUIRED;
	w.state.settings.sync_site = SYNC_SITE_REMOTE;
	for (unsigned i = 0; i < 3; i++)
		memcpy(w.state.members[i].site, i < 2 ? "east" : "west", 5);
	w.state.sync.count = 0;
	primary->walsender_count = 1;
	primary->walsenders[0].sync = SYNC_ASYNC;
	pass_ms(60000);
	say_all();
	answers("no", "commits_wait", "the other site is lost");
	is_text(status.warnings[0].command,
	    "failoverctl config set sync_site=any",
	    "... and n2 could stand in");
	primary->walsender_count = 0;
	say_all();
	answers("no", "commits_wait", "n2 is lost too");
	is_text(status.warnings[0].command, "",
	    "... perhaps by the primary's fault, so less safety is not "
	    "advised");
	pass_ms(60000);
	say_all();
	answers("no", "commits_wait", "that has not been confirmed");
	is_text(status.warnings[0].command,
	    "failoverctl config set durability=preferred",
	    "... and nobody could");
}

static void
adds(const char *expected, const char *what)
{
	const struct found_warning *one = &status.warnings[0];
	char text[2048];

	snprintf(text, sizeof(text), "%zu %s %s %s [%s] %s",
	    status.warning_count, finding_rows[one->id].code, one->subject,
	    severity_name(one->severity),
	    one->run_on != NULL ? one->run_on : "", one->command);
	is_text(text, expected, what);
	status.warning_count = 0;
}

static void
test_warnings(void)
{
	struct check_finding failed = { CHECK_FAIL, "a", "failoverctl b; or c",
		"" };
	unsigned id = 0;

	start();
	status.reign = state_reign(&w.state);
	status_warn_about(&status, FINDING_site_needed, "east", "a");
	status_warn_about(&status, FINDING_site_needed, "east", "b");
	status_warn_about(&status, FINDING_site_needed, "west", "a");
	adds("2 site_needed east warning [] failoverctl explain --site east",
	    "one finding for each code and subject");
	ok(status.health == HEALTH_HEALTHY, "a warning does not degrade");
	status.subject = state_member(&w.state, 2);
	status_warn_run(&status, CHECK_AGENT, "systemctl start", "a");
	adds("1 agent n2 degraded [n2] systemctl start",
	    "only a command that acts on one host names that host");
	status_add_check(&status, CHECK_CLIENTS, NULL, &failed);
	adds("1 clients n2 degraded [] failoverctl b",
	    "a standby stops no writes");
	status.subject = state_member(&w.state, 1);
	status_add_check(&status, CHECK_CLIENTS, NULL, &failed);
	adds("1 clients n1 critical [] failoverctl b", "the primary does");
	failed.level = CHECK_WARN;
	status_add_check(&status, CHECK_DISK, "wal", &failed);
	adds("1 disk n1/wal warning [] failoverctl b",
	    "a check that only warns");
	while (id < FINDING_COUNT && finding_find(finding_rows[id].code) == id)
		id++;
	is_int(id, FINDING_COUNT, "no two rows have the same code");
}

int
main(void)
{
	test_primary();
	test_clients();
	test_commits();
	test_way_out();
	test_warnings();
	return done_testing();
}
