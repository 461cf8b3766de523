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
#include "net/control.h"
#include "postgres/probe.h"

/* key in a request's args under which each node's answer is kept */
#define ANSWERS "told"
/*
 * Timeout for a node's answer.  After it, the node's last report is used
 * instead.
 */
#define ANSWER_MS 3000

/*
 * This query is run for its side effect: it updates pending_restart in the
 * session.
 */
static const char read_sql[] = "SELECT count(error) FROM pg_file_settings";

/*
 * The first column lists the settings that a restart would change, except those
 * set on the command line.  The second column is the first error that would
 * keep PostgreSQL from starting.  Errors without a file are skipped, because
 * that is how PostgreSQL lists a removed line that is waiting for a restart.
 */
static const char pending_sql[] =
    "SELECT (SELECT string_agg(concat(s.name, ' ', s.setting, ' -> ',"
    "   coalesce(f.setting, s.boot_val)), ', ')"
    "  FROM pg_settings s LEFT JOIN LATERAL (SELECT setting"
    "   FROM pg_file_settings WHERE lower(name) = lower(s.name)"
    "   ORDER BY seqno DESC LIMIT 1) f ON true"
    "  WHERE s.pending_restart AND s.source <> 'command line'),"
    " (SELECT concat(sourcefile, ', line ', sourceline, ': ',"
    "   concat_ws(': ', name, error))"
    "  FROM pg_file_settings f WHERE error IS NOT NULL"
    "   AND sourcefile IS NOT NULL"
    "   AND (error <> 'setting could not be applied' OR NOT EXISTS ("
    "    SELECT FROM pg_settings s WHERE lower(s.name) = lower(f.name)"
    "     AND s.pending_restart)) ORDER BY seqno LIMIT 1)";

static json_t *
answer_json(const char *const *rows)
{
	return json_pack("{s:o,s:o}", "pending",
	    rows[0] != NULL ? control_text(rows[0]) : json_null(), "error",
	    rows[1] != NULL ? control_text(rows[1]) : json_null());
}

static void
files_read(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct request *r = arg;

	(void)error;
	(void)row_count;
	(void)column_count;
	(void)rows;
	(void)request_release(r);
}

/*
 * Sends the queries to the local PostgreSQL.  Returns false if it is not
 * running.
 */
static bool
ask_here(struct request *r, probe_result_fn *done)
{
	if (r->server->probe == NULL || !guarded_is_running(r->server))
		return false;
	r->pending += 2;
	probe_command_on(r->server->probe, PROBE_SLOW, read_sql, 0, NULL,
	    ANSWER_MS, files_read, r);
	probe_command_on(r->server->probe, PROBE_SLOW, pending_sql, 0, NULL,
	    ANSWER_MS, done, r);
	return true;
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
		request_result(r, EXIT_CANNOT_TELL,
		    "PostgreSQL is not responding on this node", NULL, NULL);
	else
		request_result(r, EXIT_DONE, "", NULL,
		    json_pack("{s:s,s:o}", "node", r->local->conf.node, "told",
			answer_json(rows)));
}

void
control_pending(struct request *r)
{
	if (!ask_here(r, send_answer))
		request_result(r, EXIT_CANNOT_TELL,
		    "PostgreSQL is not running on this node", NULL, NULL);
}

/* ---- asking every node ---- */

/*
 * Stores another node's answer.  An older agent does not know the command, so
 * its report is used instead.
 */
static void
node_answered(void *arg, json_t *line)
{
	struct request *r = arg;
	json_t *data = json_object_get(line, "data");
	const char *node = json_string_value(json_object_get(data, "node"));

	if (node != NULL)
		json_object_set(json_object_get(r->args, ANSWERS), node,
		    json_object_get(data, "told"));
	if (!request_release(r))
		local_ask_turn(r->local, TURN_CHANGE);
}

static void
self_answered(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct request *r = arg;

	if (error == NULL && row_count == 1 && column_count == 2)
		json_object_set_new(json_object_get(r->args, ANSWERS),
		    r->local->conf.node, answer_json(rows));
	if (!request_release(r))
		local_ask_turn(r->local, TURN_CHANGE);
}

void
pending_ask(struct request *r)
{
	const struct state *state = &r->local->state;
	uint32_t i;

	json_object_set_new(r->args, ANSWERS, json_object());
	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (member->id == local_self(r->local))
			(void)ask_here(r, self_answered);
		else if (member->has_data && !member->leaving) {
			r->pending++;
			control_ask_node(r->control, member->name, "pending",
			    json_object(), node_answered, r);
		}
	}
}

bool
pending_is_done(const struct request *r)
{
	return r->pending == 0 ||
	    monotime_diff_ms(r->local->now, r->waiting_since) > ANSWER_MS;
}

const char *
pending_of(const struct request *r, const char *node, const char **error)
{
	const json_t *answer = json_object_get(json_object_get(r->args,
						   ANSWERS),
	    node);
	const char *pending = json_string_value(json_object_get(answer,
	    "pending"));

	*error = json_string_value(json_object_get(answer, "error"));
	return answer == NULL ? NULL : pending != NULL ? pending : "";
}
