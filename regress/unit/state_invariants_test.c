/*
 * state_invariants_test.c - each flaw of the replicated state is noticed, and the
 * stored states of all format levels have none.
 */
#include "../../src/core/state/state_invariants.h"

#include <signal.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster.h"
#include "lib/file.h"

static const char *
broken(void)
{
	const char *name = state_broken_invariant(&w.state);

	return name != NULL ? name : "none";
}

/* Makes a cluster with two jobs, two epochs and the covers of both. */
static void
start(void)
{
	cluster_start(3);
	start_job(JOB_CLONE, JOB_STEP_SSH, 0, false);
	start_job(JOB_FAILOVER, JOB_STEP_SEAL, 2, false);
	seal(2);
	promote(2, 2, 1, 1, 3);
}

#define FLAW(change, invariant)                                                \
	do {                                                                   \
		start();                                                       \
		(change);                                                      \
		is_text(broken(), invariant, #change);                         \
	} while (0)

static void
test_flaws(void)
{
	struct state *s = &w.state;

	start();
	ok(s->job_count == 2 && s->cover_count == 2, "the cluster is made");
	is_text(broken(), "none", "and has no flaw");
	FLAW(s->members[1].id = 1, "state_is_sound");
	FLAW(s->members[1].name[1] = '1', "members_differ");
	FLAW(s->members[1].incarnation = 1, "members_differ");
	FLAW(s->next_incarnation--, "members_differ");
	FLAW(s->jobs[1].id = s->jobs[0].id, "jobs_differ");
	FLAW(s->next_job_id--, "jobs_differ");
	FLAW(s->seal = 4, "seal_is_in_reach");
	FLAW(s->cover_count--, "newest_epoch_is_covered");
	FLAW(s->covers[0].epoch = 2, "covers_follow_epochs");
	FLAW(s->covers[0].epoch = 0, "covers_follow_epochs");
	FLAW(s->sync.k = 0, "cover_counts_standbys");
	FLAW(s->sync.names[0].incarnation++, "cover_counts_standbys");
}

static void
test_fixtures(void)
{
	for (unsigned level = 1; level <= LEVEL_NEWEST; level++) {
		char errmsg[ERRMSG_MAX], *bytes = NULL;
		struct reader reader;
		size_t len = 0;

		(void)
		    file_load_bytes(PATH_FORMAT("%s/regress/fixtures/state.v%u",
					getenv("FAILOVERD_SRC"), level),
			&bytes, &len, errmsg);
		reader_init(&reader, (const uint8_t *)bytes, len);
		is_int(state_decode_at(&w.state, LEVEL_NEWEST, &reader, errmsg),
		    0, "a stored state is read");
		is_text(broken(), "none", "and has no flaw");
		free(bytes);
	}
}

/* Returns true if a process that adds a member to the cluster aborts. */
static bool
adding_aborts(void)
{
	int status = 0;
	const pid_t pid = fork();

	if (pid == 0) {
		(void)setrlimit(RLIMIT_CORE, &(struct rlimit){ 0 });
		close(STDERR_FILENO);
		add_member("n4", true);
		_exit(0);
	}
	return waitpid(pid, &status, 0) == pid && WIFSIGNALED(status) &&
	    WTERMSIG(status) == SIGABRT;
}

static void
test_apply(void)
{
	start();
	ok(!adding_aborts(), "an ordinary entry is applied");
	w.state.next_incarnation = UINT32_MAX;
	is_int(adding_aborts(), CHECKS_INVARIANTS,
	    "an entry that breaks the state aborts, in builds for tests only");
	w.state.cover_count = 0;
	ok(!adding_aborts(), "no entry is blamed for an earlier flaw");
}

int
main(void)
{
	test_flaws();
	test_fixtures();
	test_apply();
	return done_testing();
}
