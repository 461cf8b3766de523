/*
 * mutants.c - every rule switched off, one by one: something must notice.
 *
 * The test that is named beside the rule must notice.  For a single rule, all
 * scripted schedules are tried next, then random seeds.  A rule that can be
 * switched off without notice is not proven, and that is a failure.
 */
#include "sim.h"

#ifdef MUTANTS

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "core/mutant.h"
#include "mutant_rules.h"

#define SECONDS_MAX 40 /* of seeds for one rule, own CPU time */

#define RULES (sizeof(rules) / sizeof(rules[0]))

struct verdict {
	uint32_t number;
	bool caught;
	char by[1200];
};

static double
seconds(void)
{
	struct timespec ts;

	/* What others do on this machine decides nothing. */
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &ts);
	return (double)ts.tv_sec + (double)ts.tv_nsec / 1e9;
}

static bool
is_program(const char *shown_by)
{
	size_t len = strlen(shown_by);

	return len > 5 && strcmp(shown_by + len - 5, "_test") == 0;
}

/* The script that fails is named by its "not ok" line. */
static bool
scripts_fail(const char *script, const char *name, char *by, size_t size)
{
	char path[64];
	char line[512];
	bool failed = false;
	FILE *out;
	int fds[2];
	pid_t pid;

	if (pipe(fds) != 0 || (pid = fork()) < 0)
		return false;
	if (pid == 0) {
		dup2(fds[1], 1);
		dup2(fds[1], 2);
		close(fds[0]);
		/* A child that outlived the test would keep our pipes open. */
		(void)setpgid(0, 0);
		setenv("MUTANT", name, 1);
		snprintf(path, sizeof(path), "obj/mutants/%s", script);
		execl(path, script, (char *)NULL);
		_exit(127);
	}
	close(fds[1]);
	out = fdopen(fds[0], "r");
	while (!failed && out != NULL &&
	    fgets(line, sizeof(line), out) != NULL) {
		if (strncmp(line, "not ok", 6) != 0 &&
		    (strstr(line, "Assertion") == NULL ||
			strstr(line, "src/core/") == NULL))
			continue;
		failed = true;
		line[strcspn(line, "\n")] = '\0';
		snprintf(by, size, "%s: %.400s", script, line);
		(void)kill(-pid, SIGKILL); /* the rest is not wanted */
	}
	if (out != NULL)
		fclose(out);
	waitpid(pid, NULL, 0);
	return failed;
}

static bool
seeds_fail(char *by, size_t size)
{
	static const uint32_t sizes[] = { 3, 5, 3, 0 };
	double until = seconds() + SECONDS_MAX;
	uint64_t seed;

	for (seed = 1; seconds() < until; seed++) {
		struct sim_options options = { .seed = seed,
			.nodes = sizes[seed % 4],
			.durability = -1,
			.failover_wait = -1 };
		struct sim_counts counts;
		char failure[1024];

		if (run_random(&options, &counts, failure, sizeof(failure)))
			continue;
		snprintf(by, size, "seed %llu, %u nodes: %.300s",
		    (unsigned long long)seed, options.nodes, failure);
		return true;
	}
	return false;
}

/* The search for another test takes minutes, so it is made for one rule only. */
static bool searches;

static bool
try_rule(uint32_t number, char *by, size_t size)
{
	const char *first = rules[number].shown_by;

	if (is_program(first) ?
		scripts_fail(first, rules[number].name, by, size) :
		scenarios_fail(first, by, size))
		return true;
	return searches &&
	    (scenarios_fail(NULL, by, size) || seeds_fail(by, size));
}

/*
 * What the child said last: an assertion that ends it is a catch as well,
 * anything else that does is a fault of ours.
 */
static void
judge_end(int status, FILE *said, struct verdict *verdict)
{
	char line[512], *at = NULL;

	rewind(said);
	while (fgets(line, sizeof(line), said) != NULL) {
		line[strcspn(line, "\n")] = '\0';
		if (strstr(line, "Assertion") != NULL &&
		    (at = strstr(line, "src/core/")) != NULL)
			break;
	}
	verdict->caught = WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT &&
	    at != NULL;
	if (verdict->caught)
		snprintf(verdict->by, sizeof(verdict->by),
		    "an assertion of "
		    "the core: %.400s",
		    at);
	else if (WIFSIGNALED(status))
		snprintf(verdict->by, sizeof(verdict->by),
		    "the test itself "
		    "was ended by signal %d",
		    WTERMSIG(status));
	else
		snprintf(verdict->by, sizeof(verdict->by),
		    "the test itself "
		    "ended with status %d",
		    WEXITSTATUS(status));
}

static void
try_in_child(uint32_t number, struct verdict *verdict)
{
	FILE *said = tmpfile();
	int fds[2], status = 0;
	bool answered;
	pid_t pid;

	memset(verdict, 0, sizeof(*verdict));
	verdict->number = number;
	snprintf(verdict->by, sizeof(verdict->by), "it could not be tried");
	if (said == NULL || pipe(fds) != 0)
		return;
	pid = fork();
	if (pid == 0) {
		close(fds[0]);
		dup2(fileno(said), STDERR_FILENO);
		mutant = rules[number].name;
		verdict->by[0] = '\0';
		verdict->caught = try_rule(number, verdict->by,
		    sizeof(verdict->by));
		_exit(write(fds[1], verdict, sizeof(*verdict)) !=
		    sizeof(*verdict));
	}
	close(fds[1]);
	answered = read(fds[0], verdict, sizeof(*verdict)) == sizeof(*verdict);
	close(fds[0]);
	if (pid > 0 && waitpid(pid, &status, 0) == pid && !answered)
		judge_end(status, said, verdict);
	fclose(said);
}

static void
worker(uint32_t first, uint32_t step, const char *only, int fd)
{
	struct verdict verdict;
	uint32_t i;

	for (i = first; i < RULES; i += step) {
		if (only != NULL && strcmp(only, rules[i].name) != 0)
			continue;
		try_in_child(i, &verdict);
		if (write(fd, &verdict, sizeof(verdict)) != sizeof(verdict))
			_exit(1);
	}
	_exit(0);
}

int
mutants_run(const char *only)
{
	long cores = sysconf(_SC_NPROCESSORS_ONLN);
	uint32_t i, workers = cores > 1 ? (uint32_t)cores : 1;
	struct verdict verdict;
	const int planned = only != NULL ? 1 : (int)RULES;
	int fds[2], count = 0, failed = 0;

	if (pipe(fds) != 0)
		return 1;
	searches = only != NULL;
	fflush(stdout);
	for (i = 0; i < workers; i++)
		if (fork() == 0) {
			close(fds[0]);
			worker(i, workers, only, fds[1]);
		}
	close(fds[1]);
	while (read(fds[0], &verdict, sizeof(verdict)) == sizeof(verdict)) {
		failed += !verdict.caught;
		printf("%sok %d - %s (%s): %s\n", verdict.caught ? "" : "not ",
		    ++count, rules[verdict.number].name,
		    rules[verdict.number].rule,
		    verdict.by[0] != '\0' ? verdict.by : "nothing noticed");
		if (verdict.caught &&
		    strstr(verdict.by, rules[verdict.number].shown_by) == NULL)
			printf("# ... and not by %s any more\n",
			    rules[verdict.number].shown_by);
		fflush(stdout);
	}
	while (wait(NULL) > 0)
		;
	/* A worker that died has left rules untried. */
	printf("1..%d\n# %d rules, %d not caught\n", planned, count, failed);
	return failed > 0 || count != planned;
}

#else

int
mutants_run(const char *only)
{
	(void)only;
	return 2;
}

#endif
