/*
 * execute_refusal.c - handles a primary that rejects its configuration.
 *
 * If a new synchronous_standby_names does not take effect, the primary is asked
 * why.  If commits are blocked as a result, it falls back to its previous
 * configuration.  core/refusal.c decides when, and postgres_fallback.c supplies
 * that configuration.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "execute_primary.h"
#include "lib/log.h"
#include "postgres/probe_sql.h"
#include "start_internal.h"

#define COLUMNS 5

/*
 * A transaction waits for standbys only once, at commit.  The query therefore
 * identifies the oldest waiting transaction, to see whether it is stuck.
 */
/* clang-format off */
#define REFUSAL_SQL							\
	"SELECT NOT EXISTS (SELECT FROM pg_show_all_file_settings()"	\
	"  WHERE applied),"						\
	" (SELECT concat(pid, ' ', xact_start)"				\
	"  FROM pg_stat_get_activity(NULL) WHERE wait_event = 'SyncRep'" \
	"   AND NOT (application_name = 'failoverd_commit'"		\
	"    AND " PROBE_SQL_IS_OURS ")"				\
	"  ORDER BY xact_start LIMIT 1),"				\
	" (SELECT count(DISTINCT application_name)"			\
	"  FROM " PROBE_SQL_SENDERS " WHERE state = 'streaming'"	\
	"   AND application_name = ANY ($1::text[])),"			\
	" current_setting('config_file'),"				\
	" current_setting('synchronous_standby_names')"
/* clang-format on */

static uint64_t
mark_of(const char *text)
{
	return text != NULL ? fnv_add(FNV_BEGIN, text, strlen(text)) | 1 : 0;
}

static void
go_back_done(struct work *work)
{
	const struct go_back_work *back = (struct go_back_work *)work;
	struct execute *ex = work->ex;

	if (work->task.result != 0) {
		log_error("sync",
		    "commits are waiting for unavailable standbys because "
		    "PostgreSQL rejects its configuration; correct the "
		    "configuration: %s",
		    work->task.errmsg);
		return;
	}
	log_warning("sync",
	    "commits are waiting for unavailable standbys because PostgreSQL "
	    "rejects its configuration; %s the previous configuration",
	    back->needs_restart ? "restarting it with" : "reverting to");
	if (!back->needs_restart)
		return;
	ex->start->restarting = (uint32_t)ex->server->status.postmaster_pid;
	guarded_stop(ex->server);
}

static void
go_back(struct execute *ex, const char *config_file)
{
	struct go_back_work *back = execute_work_new(ex, TASK_GO_BACK,
	    sizeof(*back));

	snprintf(back->config_file, sizeof(back->config_file), "%s",
	    config_file);
	execute_work(&back->work, "restore previous configuration",
	    go_back_done);
}

static void
reloaded(struct work *work)
{
	if (work->task.result != 0)
		log_error("sync", "%s", work->task.errmsg);
}

static void
answered(struct execute *ex, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct refusal_answer answer = { 0 };
	bool before = ex->start->refusal.refused;
	struct work *reload;

	if (error != NULL || row_count != 1 || column_count != COLUMNS ||
	    rows[0] == NULL || rows[2] == NULL || rows[3] == NULL ||
	    rows[4] == NULL)
		return;
	answer.refused = rows[0][0] == 't';
	answer.shown = sync_take_shown(ex, rows[4]);
	answer.waiter = mark_of(rows[1]);
	answer.enough = strtoul(rows[2], NULL, 10) >= ex->order.sync.k;
	switch (refusal_judge(&ex->start->refusal, &answer, ex->local->now)) {
	case REFUSAL_OVER:
		log_info("sync",
		    "PostgreSQL has not loaded the new "
		    "synchronous_standby_names although its configuration is "
		    "valid; reloading again");
		reload = execute_work_new(ex, TASK_RELOAD_AGAIN,
		    sizeof(*reload));
		execute_work(reload, "reload the configuration", reloaded);
		break;
	case REFUSAL_WORK_AROUND:
		go_back(ex, rows[3]);
		break;
	default:
		if (answer.refused && !before)
			log_warning("sync",
			    "PostgreSQL rejects its whole configuration, "
			    "including the new synchronous_standby_names");
	}
}

bool
refusal_turn(struct execute *ex)
{
	char names[SYNC_TEXT_MAX];
	const char *params[1] = { names };
	struct ssn ssn = sync_of_order(ex);

	if (!refusal_is_due(&ex->start->refusal, ex->order.sync_version,
		ex->local->now))
		return false;
	sync_names(ex, &ssn, names, sizeof(names));
	execute_sql(ex, "check whether the configuration is valid", SQL_REFUSAL,
	    REFUSAL_SQL, 1, params, 2000, answered);
	return true;
}

bool
refusal_is_seen(const struct execute *ex)
{
	return ex->start->refusal.refused;
}

void
refusal_forget(struct execute *ex)
{
	memset(&ex->start->refusal, 0, sizeof(ex->start->refusal));
}

bool
refusal_restarts(const struct execute *ex)
{
	const struct server *server = ex->server;

	/*
	 * If the server is being stopped because its lease is expiring, the
	 * lease is released.
	 */
	return ex->start->restarting != 0 && !ex->shutting_down &&
	    ex->order.kind == ORDER_PRIMARY &&
	    (uint32_t)server->fenced_pid != ex->start->restarting;
}
