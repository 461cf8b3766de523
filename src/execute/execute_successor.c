/*
 * execute_successor.c - checks the next primary just before a switchover.
 *
 * The primary commits a transaction that changes no data, and waits until the
 * next primary has flushed it.  This one test detects a broken connection, a
 * stopped server and a hung server.  Nothing is stopped here.
 */
#include <string.h>

#include "core/tags.h"
#include "postgres/probe_sql.h"
#include "primary_internal.h"

#define POLL_MS	  10
#define ANSWER_MS 1500 /* minimum timeout, to allow for a busy host */
/*
 * Paused clients wait for this test, so the primary polls more often during the
 * time in which a healthy standby answers.
 */
#define EARLY_MS      30
#define EARLY_POLL_MS 1

/*
 * The commit record follows the returned LSN.  The transaction writes a message
 * because PostgreSQL would not flush the commit of an empty transaction, but
 * leave it to the WAL writer for up to wal_writer_delay.  The agent's sessions
 * do not wait for standbys at commit.
 */
#define MARK_SQL "SELECT pg_logical_emit_message(true, 'failoverd', '')"

static const struct member *
successor_of(const struct execute *ex)
{
	const struct state *state = &ex->local->state;
	const struct job *job = state_running_job(state, JOB_SWITCHOVER);

	return job != NULL ? state_member(state, job->member_id) : NULL;
}

static void
marked(struct execute *ex, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct successor_run *run = &ex->primary->successor;

	if (error != NULL || row_count != 1 || column_count != 1 ||
	    rows[0] == NULL || lsn_parse(rows[0], &run->mark) != 0)
		run->mark = (lsn_t){ 0 };
	execute_again(ex, error != NULL ? POLL_MS : 0);
}

static void
flushed_read(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	struct successor_run *run = &ex->primary->successor;
	const bool early = monotime_diff_ms(ex->local->now, run->begun) <
	    EARLY_MS;
	lsn_t flush;

	if (error == NULL && row_count == 1 && column_count == 1 &&
	    rows[0] != NULL && lsn_parse(rows[0], &flush) == 0 &&
	    flush.value > run->flushed.value) {
		run->flushed = flush;
		run->moved = ex->local->now;
	}
	if (run->flushed.value <= run->mark.value)
		execute_again(ex, early ? EARLY_POLL_MS : POLL_MS);
}

static void
ask(struct execute *ex, const struct member *member)
{
	char name[80];
	const char *params[1] = { name };

	if (!lsn_is_known(ex->primary->successor.mark)) {
		execute_sql(ex, "write WAL to test the next primary",
		    SQL_MARK_WAL, MARK_SQL, 0, NULL, 1000, marked);
		return;
	}
	postgres_application_name(member->name, member->incarnation, name,
	    sizeof(name));
	execute_sql(ex, "wait for the next primary to flush WAL",
	    SQL_FLUSHED_BY,
	    "SELECT max(flush_lsn) FROM " PROBE_SQL_SENDERS
	    " WHERE application_name = $1 AND "
	    "state = 'streaming'",
	    1, params, 1000, flushed_read);
}

bool
successor_answers(struct execute *ex, bool patient)
{
	const struct member *member = successor_of(ex);
	struct successor_run *run = &ex->primary->successor;
	const struct settings *settings = &ex->local->state.settings;
	int64_t limit_ms = patient ? settings->hang_ms : settings->detect_ms;

	/*
	 * There is nothing to check for a restart in place, or if the next
	 * primary streams from another standby.
	 */
	if (member == NULL ||
	    tag_upstream_of(&ex->local->state, member) != local_self(ex->local))
		return true;
	if (run->index != ex->order.index) {
		memset(run, 0, sizeof(*run));
		run->index = ex->order.index;
		run->begun = run->moved = ex->local->now;
	}
	if (lsn_is_known(run->mark) && run->flushed.value > run->mark.value)
		return true;
	if (ex->result == ORDER_FAILED)
		return false;
	if (limit_ms < ANSWER_MS)
		limit_ms = ANSWER_MS;
	if (monotime_diff_ms(ex->local->now,
		patient ? run->moved : run->begun) > limit_ms)
		execute_result(ex, ORDER_FAILED,
		    "standby %s did not confirm newly written WAL within %lld "
		    "ms",
		    member->name, (long long)limit_ms);
	else
		ask(ex, member);
	return false;
}
