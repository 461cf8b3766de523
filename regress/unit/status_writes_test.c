/*
 * status_writes_test.c - tests the answer to whether an application can write,
 * and the node that a warning names.
 */
#include "status/status_internal.h"

#include "cluster.h"
#include "lib/json_text.h"

static struct local local = { .conf.node = "n3" };
static struct status status;
static json_t *virtual_ip;

static void
start(void)
{
	cluster_start(3);
	status = (struct status){
		.local = &local, .state = &w.state, .view = &w.view
	};
}

/* Tests the answer ("yes", "no" or "unknown") and some words of its text. */
static void
answers(const char *expected, const char *words, const char *what)
{
	json_t *writes, *possible;
	const char *got;

	local.now = w.now;
	status.reign = state_reign(&w.state);
	writes = status_writes_json(&status, virtual_ip);
	possible = json_object_get(writes, "possible");
	got = json_is_null(possible) ? "unknown" :
	    json_is_true(possible)   ? "yes" :
				       "no";
	if (!ok(strcmp(got, expected) == 0 &&
		    strstr(json_text(writes, "text"), words) != NULL,
		"%s", what))
		printf("# %s: %s\n", got, json_text(writes, "text"));
	json_decref(writes);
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
	answers("no", "n2 is still being promoted", "a promotion");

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
	answers("no", "refuses clients", "the restart gate");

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
	answers("no", "default_transaction_read_only", "read-only sessions");

	start();
	virtual_ip = json_pack("{s:s,s:n}", "address", "10.0.0.9", "holder");
	answers("no", "10.0.0.9", "nobody has the virtual IP");
	json_decref(virtual_ip);
	virtual_ip = NULL;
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
test_warnings(void)
{
	char text[512];

	start();
	status.warnings = json_array();
	status_warn(&status, false, "man failover", "a");
	status.subject = state_member(&w.state, 2);
	status_warn(&status, true, "failoverctl check n2", "b");
	status_warn(&status, true, "systemctl start failoverd", "c");
	text[json_dumpb(status.warnings, text, sizeof(text) - 1,
	    JSON_COMPACT)] = '\0';
	is_text(text,
	    "[{\"text\":\"a.\",\"command\":\"man failover\",\"node\":null,"
	    "\"run_on\":null,\"degrades\":false},"
	    "{\"text\":\"b.\",\"command\":\"failoverctl check n2\","
	    "\"node\":\"n2\",\"run_on\":null,\"degrades\":true},"
	    "{\"text\":\"c.\",\"command\":\"systemctl start failoverd\","
	    "\"node\":\"n2\",\"run_on\":\"n2\",\"degrades\":true}]",
	    "only a command that acts on one host names that host");
	json_decref(status.warnings);
}

int
main(void)
{
	test_primary();
	test_clients();
	test_commits();
	test_warnings();
	return done_testing();
}
