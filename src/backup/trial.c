/*
 * trial.c - the test of a restore: the last backup is restored, recovered to the
 * end of the archive, read through and removed.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "catalog.h"
#include "copy.h"
#include "postgres_file.h"
#include "postgres_way_in.h"

#define TEST_PORT	"15433"
#define NICEST		19
#define IO_LOWEST	(2 << 13 | 7)	/* best effort, last */

/* Tables and indexes where the server can check them; else all rows. */
static int
read_through(struct copy *copy, bool has_amcheck, const char **how)
{
	struct run *run = copy->run;
	char program[CONF_PATH_MAX], *output = NULL;
	const char *argv[] = { program, "-h", run->dir, "-p", copy->port, "-U",
		AGENT_ROLE, "--all", "--install-missing", NULL };
	int status;

	*how = "pg_amcheck";
	if (postgres_path(program, run->pg.bin_dir, *how, run->errmsg) != 0)
		return -1;
	if (!has_amcheck || access(program, X_OK) != 0) {
		*how = "pg_dumpall";
		argv[7] = "--file=/dev/null";
		argv[8] = "--no-sync";
		if (postgres_path(program, run->pg.bin_dir, *how, run->errmsg) != 0)
			return -1;
	}
	run_say(run, "reading the copy through with %s", *how);
	status = program_run(run, argv, &output);
	if (status != 0 && output != NULL && output[0] != '\0')
		fail(run->errmsg, "%s", output);
	free(output);
	return status == 0 ? 0 : run_blame(run, *how);
}

static int
ask_query(struct copy *copy, const struct repository_spec *spec)
{
	PGconn *conn = copy_connect(copy, spec->database[0] != '\0' ?
	    spec->database : "postgres");
	char value[8] = "";
	const int result = conn != NULL ? session_do(copy->run, conn, spec->query,
	    value, sizeof(value)) : -1;

	PQfinish(conn);
	if (result != 0)
		return run_blame(copy->run, "the test query");
	if (value[0] == '\0' || strcmp(value, "f") == 0 || strcmp(value, "0") == 0)
		return fail(copy->run->errmsg, "the test query returns %s",
		    value[0] == '\0' ? "nothing" : value[0] == 'f' ? "false" : "0");
	return 0;
}

static int
examine(struct copy *copy, const struct repository_spec *spec, const char **how)
{
	PGconn *conn = copy_connect(copy, "");
	char found[8] = "";
	const int result = conn != NULL ? session_do(copy->run, conn, "SELECT 1 "
	    "FROM pg_available_extensions WHERE name = 'amcheck'", found,
	    sizeof(found)) : -1;

	PQfinish(conn);
	if (result != 0 || read_through(copy, found[0] != '\0', how) != 0)
		return -1;
	return spec->query[0] != '\0' ? ask_query(copy, spec) : 0;
}

json_t *
verb_test(struct run *run)
{
	static struct catalog catalog;
	struct copy copy = { .run = run, .port = TEST_PORT, .beside = true };
	char dir[CONF_PATH_MAX], errmsg[ERRMSG_MAX];
	json_t *plan, *data = NULL;
	const char *how = "";

	(void)setpriority(PRIO_PROCESS, 0, NICEST);
	(void)syscall(SYS_ioprio_set, 1, 0, IO_LOWEST);
	if (catalog_open(run, (size_t)json_number_of(run->order, "number"),
	    &catalog) != 0 || (plan = plan_make(&catalog, NULL, false)) == NULL)
		return NULL;
	if (copy_choose_directory(run, "", ".restore-test", dir) == 0 &&
	    copy_begin(&copy, RESTORED_TEST, dir, json_number_of(plan,
	    "bytes")) == 0 && copy_restore(&copy, &catalog.engine, plan) == 0 &&
	    examine(&copy, &catalog.engine.spec, &how) == 0)
		data = json_pack("{s:o}", "text", json_sprintf("%s restored on %s "
		    "and read by %s", json_text(plan, "label"), run->conf.node, how));
	/* If that fails the agent tries again, and says why. */
	(void)restored_discard(&run->pg, RESTORED_TEST, errmsg);
	json_decref(plan);
	return data;
}
