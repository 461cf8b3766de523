/*
 * rolling_order_test.c - tests that a rolling restart restarts the primary's
 * agent last, even if status does not show that node as the primary yet.
 */
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/bin/failoverctl/commands/cmd_agent.c"

#include "tap.h"

/*
 * Checks the restart order in a cluster where n1 is the primary or is being
 * promoted, n2 is the coordinator and n4 is a witness.
 */
static void
order_is(const char *primary, const char *want, const char *name)
{
	json_t *status = json_pack(
	    "{s:s?,s:s,s:[{s:s,s:s,s:n},{s:s,s:s,s:s},"
	    "{s:s,s:s,s:s},{s:s,s:s,s:n}]}",
	    "primary", primary, "coordinator", "n2", "nodes", "name", "n1",
	    "role", primary != NULL ? "primary" : "standby", "slot", "name",
	    "n2", "role", "standby", "slot", "failoverd_n2", "name", "n3",
	    "role", "standby", "slot", "failoverd_n3", "name", "n4", "role",
	    "witness", "slot");
	json_t *order = rolling_order(status);
	char *text = json_dumps(order, JSON_COMPACT);

	is_text(text != NULL ? text : "", want, name);
	free(text);
	json_decref(order);
	json_decref(status);
}

int
main(void)
{
	const char *want = "[\"n3\",\"n4\",\"n2\",\"n1\"]";

	order_is("n1", want, "the others, the coordinator, the primary");
	order_is(NULL, want, "likewise while it is being promoted");
	return done_testing();
}
