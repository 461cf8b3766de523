/*
 * execute_repair.c - settings of ours that others have set by ALTER SYSTEM.
 *
 * postgresql.auto.conf beats every file of ours: what stands there is reset,
 * wherever it was found.  What that means for the synchronous list of a
 * primary is sync_steps.c's to say.
 */
#include <stdio.h>
#include <string.h>

#include "execute/execute.h"
#include "lib/log.h"
#include "postgres/probe_sql.h"
#include "start_internal.h"

static void
reset_done(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	struct start_part *part = ex->start;
	struct postmaster_look reload = { 0 };

	if (error != NULL) {
		part->after_reload(ex, error, row_count, column_count, rows);
		return;
	}
	if (execute_ask_postmaster(ex, TASK_RELOAD, &reload) != 0) {
		error = reload.look.task.errmsg;
		execute_reload(ex);
	} else {
		part->taken_back++;
		part->taken_back_us = local_wall_us(ex->local);
	}
	part->after_reload(ex, error, 0, 0, NULL);
}

void
repair_setting(struct execute *ex, const char *name, execute_sql_fn *done)
{
	char sql[128], errmsg[ERRMSG_MAX];

	if (probe_sql_reset_setting(name, sql, sizeof(sql), errmsg) != 0) {
		log_error("repair", "%s", errmsg);
		return;
	}
	ex->start->after_reload = done;
	execute_sql(ex, "reset a setting made by ALTER SYSTEM",
	    SQL_RESET_SETTING, sql, 0,
	    NULL, 2000, reset_done);
}

static void
repaired(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	(void)row_count;
	(void)column_count;
	(void)rows;
	if (error != NULL)
		log_error("repair", "could not reset a setting in "
		    "postgresql.auto.conf: %s", error);
	local_ask_turn(ex->local, TURN_REPORT);
	execute_again(ex, error == NULL ? 0 : 1000);
}

/* The first of the names; the rest is for the next turns. */
static void
next_name(struct execute *ex, char *name, size_t size)
{
	struct start_part *part = ex->start;
	size_t len = strcspn(part->altered, " ");

	snprintf(name, size, "%.*s", (int)len, part->altered);
	len += strspn(part->altered + len, " ");
	memmove(part->altered, part->altered + len,
	    strlen(part->altered + len) + 1);
}

bool
repair_turn(struct execute *ex)
{
	struct start_part *part = ex->start;
	const char *shown = probe_sync_names(ex->server->probe);
	char name[64];

	if (part->altered[0] == '\0')
		probe_take_altered(ex->server->probe, part->altered);
	if (part->altered[0] == '\0')
		return false;
	next_name(ex, name, sizeof(name));
	/* As long as the cluster has none it is the user's. */
	if (strcmp(name, "archive_command") == 0 &&
	    ex->local->state.settings.archive_command[0] == '\0')
		return false;
	if (strcmp(name, "archive_library") == 0 &&
	    !archived_is_kept(&ex->local->state))
		return false;
	/* A list that is not ours has a procedure of its own. */
	if (ex->order.kind == ORDER_PRIMARY &&
	    strcmp(name, "synchronous_standby_names") == 0 &&
	    (shown == NULL || strcmp(shown, ex->in_force.sync_text) != 0))
		return false;
	log_warning("repair", "\"%s\" was set by ALTER SYSTEM and overrides "
	    "failoverd's value; resetting it", name);
	repair_setting(ex, name, repaired);
	return true;
}
