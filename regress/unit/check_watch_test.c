/*
 * check_watch_test.c - whatever a round of checks finds reaches the status.
 */
#define raftio_may_decide test_may_decide
/* NOLINTNEXTLINE(bugprone-suspicious-include) */
#include "../../src/checks/check_watch.c"

#include "cluster.h"

static struct local agent;
static struct check_watch rounds;

bool
test_may_decide(const struct raftio *raftio)
{
	return raftio == agent.raftio;
}

/* Runs rounds with one result for n2, and returns the level that status gets. */
static enum check_level
after(int count, enum check_id id, const char *level)
{
	static struct check_finding findings[CHECK_COUNT];
	struct checker checker = { .local = &agent, .rounds = &rounds };
	json_t *nodes = json_pack("[{s:s,s:[{s:s,s:s}]}]", "name", "n2",
	    "checks", "check", check_name(id), "level", level);

	agent.state = w.state;
	agent.now = w.now;
	while (count-- > 0) {
		follow_changes(&rounds, &agent, &w.view);
		check_watch_take(&checker, nodes);
	}
	json_decref(nodes);
	check_watch_recall(&checker, "n2", findings);
	return findings[id].level;
}

/* Returns the level after the first round of a coordinator that inherits an alarm. */
static enum check_level
inherited(enum check_id id, const char *level)
{
	struct checker checker = { .local = &agent, .rounds = &rounds };
	json_t *warnings = json_pack("[{s:s,s:s}]", "node", "n2", "code",
	    check_name(id));

	free(rounds.found);
	rounds = (struct check_watch){ 0 };
	(void)after(1, id, level);
	check_watch_resume(&checker, &w.view, warnings);
	json_decref(warnings);
	return after(0, id, level);
}

int
main(void)
{
	cluster_start(3);
	for (enum check_id id = 0; id < CHECK_COUNT; id++)
		if (finding_rows[id].judge != JUDGE_REPORT &&
		    id != CHECK_ARCHIVE_TIMEOUT)
			is_int(after(2, id, "fail"), CHECK_FAIL,
			    check_name(id));
	is_int(after(1, CHECK_WAL_KEPT, "warn"), CHECK_WARN,
	    "so does a warning");
	is_int(after(1, CHECK_PORTS, "fail"), CHECK_NONE,
	    "one lost probe does not");
	fall_silent(3, 60000);
	is_int(after(9, CHECK_PORTS, "fail"), CHECK_NONE,
	    "nor the ports of a node that is down");
	say_all();
	is_int(after(1, CHECK_PORTS, "fail"), CHECK_NONE,
	    "... or has just come back");
	is_int(after(2, CHECK_PORTS, "fail"), CHECK_FAIL,
	    "... unless they stay closed");
	fall_silent(3, 60000);
	is_int(after(1, CHECK_PORTS, "fail"), CHECK_FAIL,
	    "the loss of a node gives no all-clear");
	is_int(after(1, CHECK_ARCHIVE_TIMEOUT, "warn"), CHECK_NONE,
	    "the archive_timeout that backups need is no warning");
	ok(inherited(CHECK_PORTS, "fail") == CHECK_FAIL &&
		inherited(CHECK_SERVER, "fail") == CHECK_FAIL &&
		inherited(CHECK_AGENT, "fail") == CHECK_FAIL,
	    "a new coordinator gives no false all-clear");
	is_int(inherited(CHECK_PORTS, "pass"), CHECK_NONE, "but a true one");
	return done_testing();
}
