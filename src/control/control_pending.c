/*
 * control_pending.c - finds out what a restart of PostgreSQL would change on
 * each node, according to the node's current configuration files.
 *
 * Reports are not sufficient: they are some seconds old, and miss edits that no
 * reload has read.  PostgreSQL itself reads the files for this check, without
 * applying them.
 */
#include "control_pending.h"

#include "control_internal.h"
#include "postgres/probe.h"
#include "postgres/start_limits.h"

/*
 * Timeout for a node's answer.  After it, the node's last report is used
 * instead.
 */
#define ANSWER_MS 3000

/*
 * This query is run for its side effect: it updates pending_restart in the
 * session.
 */
static const char read_sql[] =
    "SELECT count(error) FROM pg_show_all_file_settings()";

/*
 * The first column lists the settings that a restart would change, except those
 * set on the command line.  The second column is the first error that would
 * keep PostgreSQL from starting.  Errors without a file are skipped, because
 * that is how PostgreSQL lists a removed line that is waiting for a restart.
 */
static const char pending_sql[] =
    "SELECT (SELECT string_agg(concat(s.name, ' ', s.setting, ' -> ',"
    "   coalesce(f.setting, s.boot_val)), ', ')"
    "  FROM pg_show_all_settings() s LEFT JOIN LATERAL (SELECT setting"
    "   FROM pg_show_all_file_settings() WHERE lower(name) = lower(s.name)"
    "   ORDER BY seqno DESC LIMIT 1) f ON true"
    "  WHERE s.pending_restart AND s.source <> 'command line'"
    "   AND s.name <> 'restore_command'),"
    " coalesce((SELECT concat(sourcefile, ', line ', sourceline, ': ',"
    "   concat_ws(': ', name, error))"
    "  FROM pg_show_all_file_settings() f WHERE error IS NOT NULL"
    "   AND sourcefile IS NOT NULL"
    "   AND (error <> 'setting could not be applied' OR NOT EXISTS ("
    "    SELECT FROM pg_show_all_settings() s WHERE lower(s.name) = "
    "lower(f.name)"
    "     AND s.pending_restart)) ORDER BY seqno LIMIT 1),"
    " 'the setting ' || " SQL_START_LIMITS("'{}'::jsonb") ")";

static void
files_read(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	(void)arg;
	(void)error;
	(void)row_count;
	(void)column_count;
	(void)rows;
}

void
pending_query(struct request *r, const char *sql, const char *parameter,
    uint32_t timeout_ms, probe_result_fn *done)
{
	r->pending++;
	probe_command_on(r->server->probe, PROBE_SLOW, read_sql, 0, NULL,
	    timeout_ms, files_read, NULL);
	probe_command_on(r->server->probe, PROBE_SLOW, sql, parameter != NULL,
	    &parameter, timeout_ms, done, r);
}

/* ---- answering for this node ---- */

static void
send_answer(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (error != NULL || row_count != 1 || column_count != 2)
		request_answer(r, EXIT_CANNOT_TELL, NULL,
		    "PostgreSQL is not responding on this node");
	else
		request_data(r,
		    json_pack("{s:s,s:{s:o?,s:o?}}", "node",
			r->local->conf.node, "told", "pending",
			rows[0] != NULL ? control_text(rows[0]) : NULL, "error",
			rows[1] != NULL ? control_text(rows[1]) : NULL));
}

void
control_pending(struct request *r)
{
	if (request_has_postgres(r))
		pending_query(r, pending_sql, NULL, ANSWER_MS, send_answer);
	else
		request_answer(r, EXIT_CANNOT_TELL, NULL,
		    "PostgreSQL is not running on this node");
}

/* ---- asking every node ---- */

bool
pending_ask(struct request *r)
{
	const struct state *state = &r->local->state;
	bool asked = false;

	for (uint32_t i = 0; i < state->member_count; i++)
		if (state->members[i].has_data && !state->members[i].leaving)
			asked |= request_ask(r, state->members[i].name,
			    "pending", json_object());
	if (asked)
		request_await_answers(r, "pending", ANSWER_MS, request_run);
	return asked;
}

const char *
pending_of(const struct request *r, const char *node, const char **error)
{
	const json_t *line = json_object_get(request_answers(r, "pending"),
	    node);
	const json_t *answer = json_object_get(json_object_get(line, "data"),
	    "told");

	*error = json_string_value(json_object_get(answer, "error"));
	return answer != NULL ? json_text(answer, "pending") : NULL;
}
