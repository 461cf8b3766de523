/*
 * execute_sync.c - carries out the steps by which a new value of
 * synchronous_standby_names is put into effect.
 *
 * sync_steps.c says what is to be done and judges what came of it.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "execute_start.h"
#include "core/mutant.h"
#include "lib/log.h"
#include "lib/stop_point.h"
#include "postgres/probe_sql.h"
#include "primary_internal.h"

#define WAITER_DEADLINE_MS 10000

/* ---- what a session shows after a start of the agent ---- */

static bool
is_text_of(const struct execute *ex, const struct ssn *ssn, const char *text)
{
	char own[SYNC_TEXT_MAX];

	sync_text(ex, ssn, own, sizeof(own));
	return strcmp(own, text) == 0;
}

static void
learned(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	struct ssn ssn;

	if (error != NULL || row_count != 1 || column_count != 1 ||
	    rows[0] == NULL) {
		execute_again(ex, 50);
		return;
	}
	ssn = sync_of_order(ex);
	if (!is_text_of(ex, &ssn, rows[0]))
		for (ssn.kind = SSN_EMPTY; ssn.kind < SSN_OTHER; ssn.kind++)
			if ((ssn.kind < SSN_ANY || ssn.list.count > 0) &&
			    is_text_of(ex, &ssn, rows[0]))
				break;
	snprintf(ex->in_force.sync_text, sizeof(ex->in_force.sync_text), "%s",
	    rows[0]);
	ex->in_force.sync_before[0] = '\0';
	ex->in_force.hba_hash = 0;
	run_sync_learn(&ex->in_force.sync, &ssn,
	    state_cover(&ex->local->state));
	if (ex->in_force.sync.lost)
		log_warning("sync", "found a synchronous_standby_names that "
		    "failoverd did not set: %s",
		    rows[0][0] != '\0' ? rows[0] : "empty");
}

/*
 * A session reads the files by itself, at its first query after a reload.  If
 * they have an error by then it keeps the list of before for good, and tells
 * nothing about the server: the next look is through a new one.  A session that
 * has loaded anything since is believed, since what it read the checkpointer
 * may have read too.  This look counts in either case.
 */
static void
renew_stale_session(struct execute *ex, bool shows_ours)
{
	struct primary_part *part = ex->primary;
	struct probe *probe = ex->server->probe;

	if (!shows_ours && part->unseen_us != 0 &&
	    (part->unseen_us == probe_loaded_us(probe) ||
	    RULE_OFF("reader-believed")))
		probe_renew_session(probe);
	part->unseen_us = 0;
}

void
sync_look(struct execute *ex)
{
	struct in_force *in_force = &ex->in_force;
	const char *text = probe_sync_names(ex->server->probe);
	struct ssn shown = { .kind = SSN_OTHER };

	/* A worker may just have written the list. */
	if (ex->order.kind != ORDER_PRIMARY || ex->working ||
	    !in_force->sync.known || text == NULL)
		return;
	/* It takes nobody's list, so this one is of before. */
	if (refusal_is_seen(ex))
		return;
	renew_stale_session(ex, strcmp(text, in_force->sync_text) == 0);
	if (strcmp(text, in_force->sync_text) == 0)
		shown = in_force->sync.files;
	else if (strcmp(text, in_force->sync_before) == 0)
		shown = in_force->sync.before;
	if (!run_sync_take_look(&in_force->sync, &shown))
		return;
	log_warning("sync", "synchronous_standby_names was not set by "
	    "failoverd: %s%s",
	    text[0] != '\0' ? text : "empty", in_force->sync.lost ?
	    "; clients are not directed to this node until the setting is "
	    "restored" : "");
	local_ask_turn(ex->local, TURN_REPORT);
}

void
sync_learn(struct execute *ex)
{
	execute_sql(ex, "read synchronous_standby_names", SQL_SHOW_LIST,
	    "SHOW synchronous_standby_names", 0, NULL, 2000, learned);
}

/* ---- the steps ---- */

/*
 * Each process reads the files for itself, and an idle session does so last.  If an
 * error was corrected in between, only the session has the new value.  The others
 * therefore get a second reload once a session has shown that the files are valid.
 */
bool
sync_take_shown(struct execute *ex, const char *text)
{
	struct postmaster_look reload = { 0 };

	if (text == NULL || strcmp(text, ex->in_force.sync_text) != 0)
		return false;
	if (ex->primary->needs_second_reload &&
	    execute_ask_postmaster(ex, TASK_RELOAD, &reload) != 0)
		return false;
	ex->primary->needs_second_reload = false;
	return true;
}

static void
written(struct work *work)
{
	struct execute *ex = work->ex;

	STOP_POINT(ex->local->conf.state_dir, "sync-list-written");
	ex->primary->needs_second_reload |= work->task.result == 0;
	if (work->task.result == 0)
		start_wrote(ex, &((struct files_work *)work)->files);
	else
		log_error("sync", "%s", work->task.errmsg);
	execute_row(ex, "sync", run_sync_take_written(&ex->in_force.sync,
	    work->task.result == 0));
}

static void
repaired(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	(void)row_count;
	(void)column_count;
	(void)rows;
	if (error != NULL)
		log_error("sync", "could not reset synchronous_standby_names: "
		    "%s", error);
	execute_row(ex, "sync", run_sync_take_repaired(&ex->in_force.sync,
	    error == NULL));
}

static void
write_list(struct execute *ex)
{
	struct files_work *rewrite;
	struct ssn ssn;

	STOP_POINT(ex->local->conf.state_dir, "sync-list-ordered");
	run_sync_setting(&ex->in_force.sync, &ssn);
	rewrite = start_rewrite_new(ex, 0, &ssn);
	execute_work(&rewrite->work, "set synchronous_standby_names", written);
}

static void
waiter_done(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct execute *ex = arg;

	(void)row_count;
	(void)column_count;
	(void)rows;
	ex->primary->waiter_pending = false;
	/* It returned: fine once it has been seen waiting, a lie before. */
	if (error != NULL)
		log_debug("sync", "test commit to check synchronous "
		    "replication failed: %s", error);
}

static void
waiting_read(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	(void)column_count;
	(void)rows;
	execute_row(ex, "sync", run_sync_take_waiter(&ex->in_force.sync,
	    error == NULL && row_count > 0));
}

/* A commit that returned unseen did not wait, or was quick: once more. */
static void
watch_waiter(struct execute *ex)
{
	if (!ex->primary->waiter_pending) {
		ex->primary->waiter_pending = true;
		execute_sql_beside(ex, SQL_COMMIT, PROBE_SQL_COMMIT,
		    WAITER_DEADLINE_MS, waiter_done);
	}
	execute_sql(ex, "check whether commits wait for standbys",
	    SQL_COMMIT_WAITS,
	    PROBE_SQL_COMMIT_WAITS, 0, NULL, 1000, waiting_read);
}

#define COLUMNS 7

static void
fill_senders(struct run_sync_sender *senders, int row_count,
    const char *const *rows)
{
	int i;

	for (i = 0; i < row_count; i++, rows += COLUMNS) {
		senders[i].streaming = rows[2] != NULL && rows[2][0] == 't';
		senders[i].place = rows[3] != NULL ?
		    (uint8_t)strtoul(rows[3], NULL, 10) : 0;
		senders[i].priority = rows[4] != NULL ?
		    (uint8_t)strtoul(rows[4], NULL, 10) : 0;
		if (rows[5] != NULL)
			(void)lsn_parse(rows[5], &senders[i].flush);
		senders[i].member = rows[6] != NULL && rows[6][0] == 't';
	}
}

static void
senders_read(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	struct in_force *in_force = &ex->in_force;
	struct run_sync_senders facts = { 0 };
	struct run_sync_sender *senders = NULL;
	const struct run_row *row;

	if (error == NULL && row_count > 0 && column_count == COLUMNS)
		senders = calloc((size_t)row_count, sizeof(*senders));
	if (senders != NULL) {
		fill_senders(senders, row_count, rows);
		facts.answered = true;
		facts.shown = sync_take_shown(ex, rows[0]);
		if (rows[1] != NULL)
			(void)lsn_parse(rows[1], &facts.flush);
		facts.senders = senders;
		facts.count = (uint32_t)row_count;
	}
	row = run_sync_take_senders(&in_force->sync, &facts);
	free(senders);
	execute_row(ex, "sync", row);
	if (row->next != LIST_IN_FORCE)
		return;
	refusal_forget(ex);
	ex->primary->unseen_us = probe_loaded_us(ex->server->probe);
	log_info("sync", "synchronous_standby_names version %llu is in effect: "
	    "%s",
	    (unsigned long long)in_force->sync.confirmed,
	    in_force->sync_text[0] != '\0' ? in_force->sync_text : "empty");
	local_ask_turn(ex->local, TURN_REPORT);
}

/* One row at least: without a walsender its columns are NULL. */
static void
read_senders(struct execute *ex)
{
	char names[SYNC_TEXT_MAX];
	const char *params[1] = { names };

	sync_names(ex, &ex->in_force.sync.want, names, sizeof(names));
	execute_sql(ex, "confirm the synchronous standbys", SQL_SENDERS,
	    "SELECT current_setting('synchronous_standby_names'), "
	    "pg_current_wal_flush_lsn(), state = 'streaming', "
	    "array_position($1::text[], application_name), sync_priority, "
	    "flush_lsn, usename = '" REPLICATION_ROLE "' AND "
	    "application_name <> '" CLONE_NAME "' "
	    "FROM (SELECT) AS one LEFT JOIN " PROBE_SQL_SENDERS " ON true",
	    1, params, 1000, senders_read);
}

void
sync_turn(struct execute *ex)
{
	enum list_step step;

	if (refusal_turn(ex))
		return;
	step = run_sync_next(&ex->in_force.sync, ex->order.sync_version,
	    &ex->order.sync);
	execute_say_step(ex, &run_sync_table, step, ex->order_since);
	if (ex->in_force.sync.why[0] != '\0')
		log_info("sync", "%s", ex->in_force.sync.why);
	switch (step) {
	case LIST_REPAIR:
		repair_setting(ex, "synchronous_standby_names", repaired);
		break;
	case LIST_DUMMY:
	case LIST_RISE:
	case LIST_WRITE:
		write_list(ex);
		break;
	case LIST_WAITER:
		watch_waiter(ex);
		break;
	case LIST_RISEN:
	case LIST_CONFIRM:
		read_senders(ex);
		break;
	default:
		break;
	}
}
