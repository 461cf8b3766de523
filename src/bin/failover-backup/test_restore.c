/*
 * test_restore.c - the restore test: restores the last backup, recovers it to
 * the end of the archive, reads all its data and removes it.
 */
#include <stdio.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "catalog.h"
#include "copy.h"
#include "core/backup_outcome.h"
#include "core/texts.h"
#include "lib/marker.h"

#define TEST_PORT "15433"
#define NICEST	  19
#define IO_LOWEST (2 << 13 | 7) /* best-effort class, lowest priority */

static int
ask_query(struct restored_copy *copy, const struct repository_spec *spec)
{
	PGconn *conn = copy_open_reader(copy, spec->database);
	char value[8] = "";
	const int result = sql_value(conn, spec->query, NULL, value,
	    sizeof(value), copy->run->errmsg);
	const bool is_denied = result != 0 && sql_error_is(conn, "42501");

	PQfinish(conn);
	if (is_denied)
		text_append(copy->run->errmsg, ERRMSG_MAX,
		    "; the query may only read tables");
	if (result != 0)
		return run_prefix_error(copy->run, "the test query failed");
	if (value[0] == '\0' || strcmp(value, "f") == 0 ||
	    strcmp(value, "0") == 0)
		return fail(copy->run->errmsg, "the test query returned %s",
		    value[0] == '\0'	? "nothing" :
			value[0] == 'f' ? "false" :
					  "0");
	return 0;
}

/*
 * Checks the free space, after removing any leftovers of an interrupted test.
 */
static int
check_space(struct backup_run *run, const char *dir, const json_t *plan)
{
	char why[ERRMSG_MAX];

	if (restored_discard(&run->pg, MARKER_RESTORE_TEST, run->errmsg) != 0)
		return -1;
	if (copy_check_space(run, dir, restore_plan_read(plan).bytes) == 0)
		return 0;
	memcpy(why, run->errmsg, sizeof(why));
	return fail(run->errmsg, OUTCOME_NO_ROOM "%s", why);
}

/*
 * Fails the test if the WAL file that was missing at its start is still
 * missing.  The archive is checked twice because a file can be archived late
 * after a failover.
 */
static int
check_gap(struct catalog *catalog, const json_t *plan)
{
	const char *missing = restore_plan_read(plan).missing_wal;
	struct backup_run *run = catalog->repo.run;
	json_auto_t *again = NULL;

	if (missing[0] == '\0')
		return 0;
	if (catalog_read(catalog) != 0 ||
	    (again = plan_restore(catalog, NULL, false)) == NULL)
		return -1;
	if (strcmp(restore_plan_read(again).missing_wal, missing) != 0)
		return 0;
	return fail(run->errmsg,
	    MISSING_WAL_FORMAT
	    "; take a backup with \"failoverctl "
	    "backup\"",
	    missing);
}

json_t *
verb_test(struct backup_run *run)
{
	static struct catalog catalog;
	struct restored_copy copy = {
		.run = run, .port = TEST_PORT, .beside = true, .is_test = true
	};
	char dir[CONF_PATH_MAX], errmsg[ERRMSG_MAX], text[2 * ERRMSG_MAX];
	json_t *plan, *data = NULL;
	const char *how = "";

	(void)setpriority(PRIO_PROCESS, 0, NICEST);
	(void)syscall(SYS_ioprio_set, 1, 0, IO_LOWEST);
	/*
	 * A missing WAL file can be detected only if a later file is archived.
	 */
	archive_current_wal(run);
	if (catalog_open_own(run, &catalog) != 0 ||
	    (plan = plan_restore(&catalog, NULL, false)) == NULL)
		return NULL;
	if (copy_choose_directory(run, "", ".restore-test", dir) == 0 &&
	    check_space(run, dir, plan) == 0 &&
	    copy_create(&copy, MARKER_RESTORE_TEST, dir,
		restore_plan_read(plan).bytes) == 0 &&
	    copy_restore(&copy, &catalog.repo, plan) == 0 &&
	    copy_check_data(&copy, &how) == 0 &&
	    (catalog.repo.spec.query[0] == '\0' ||
		ask_query(&copy, &catalog.repo.spec) == 0) &&
	    check_gap(&catalog, plan) == 0) {
		snprintf(text, sizeof(text),
		    "%s restored on %s and checked with %s%s%s",
		    restore_plan_read(plan).label, run->conf.node, how,
		    copy.notes[0] != '\0' ? "; " : "", copy.notes);
		data = backup_result_json(&(struct backup_result){
		    .text = text });
	}
	/* If the removal fails, the agent retries it and logs the error. */
	(void)restored_discard(&run->pg, MARKER_RESTORE_TEST, errmsg);
	json_decref(plan);
	return data;
}
