/*
 * control_reload.c - PostgreSQL of this node reads its configuration again.
 *
 * Its pg_hba.conf is failoverd's, with the user's in it: that is made anew
 * first.  Then PostgreSQL itself says what it found wrong, and where.
 */
#include <stdlib.h>
#include <string.h>

#include "../control_internal.h"
#include "checks/check.h"
#include "core/shorten.h"
#include "execute/execute.h"
#include "lib/path.h"
#include "postgres/probe.h"
#include "postgres/probe_sql.h"

#define RELOAD_MS	10000	/* for files, signal and a look */

/* Values of `config set` that hide a line of a file that was edited since. */
#define SQL_HIDDEN							\
	"WITH f AS (SELECT *, sourcefile ~ '/failoverd[.]\\w+[.]conf$'"	\
	"  AS ours FROM pg_show_all_file_settings())"				\
	" SELECT string_agg(DISTINCT format('%s (%s, line %s)', c.name," \
	"  u.sourcefile, u.sourceline), ', ')"				\
	" FROM f c JOIN f u ON lower(u.name) = c.name"			\
	" WHERE c.ours AND NOT u.ours AND u.seqno < c.seqno"		\
	"  AND u.setting <> c.setting"					\
	"  AND (pg_stat_file(u.sourcefile, true)).modification >="	\
	"   (pg_stat_file(c.sourcefile, true)).modification"

/*
 * 'loaded' first; then each error with file and line.  A changed setting that
 * waits for a restart is none.
 */
#define SQL_LOADED							\
	"SELECT 'loaded', (" SQL_HIDDEN "), ''"				\
	" WHERE pg_conf_load_time() >="					\
	" to_timestamp($1::bigint / 1000000.0)"				\
	" UNION ALL SELECT coalesce(sourcefile, ''),"			\
	"  coalesce(sourceline::text, ''), concat_ws(': ', name, error)" \
	"  FROM pg_show_all_file_settings() f WHERE error IS NOT NULL"		\
	"   AND (error <> 'setting could not be applied'"		\
	"    OR NOT EXISTS (SELECT FROM pg_show_all_settings() s"	\
	"     WHERE s.name = f.name AND s.pending_restart))"		\
	"   AND NOT " CHECK_SQL_TAKEN_OUT("f")				\
	" UNION ALL SELECT file, line::text, error"			\
	"  FROM (" PROBE_SQL_HBA_ERRORS ") AS hba (line, error, file)"

static json_t *
errors_json(int row_count, const char *const *rows)
{
	json_t *errors = json_array();
	int i;

	for (i = 1; i < row_count; i++)
		json_array_append_new(errors, json_pack("{s:o,s:i,s:o}",
		    "file", control_text(rows[3 * i]), "line",
		    atoi(rows[3 * i + 1]), "error",
		    control_text(rows[3 * i + 2])));
	return errors;
}

static void
reload_looked(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct request *r = arg;
	char text[ERRMSG_MAX];
	struct report own;

	if (request_release(r))
		return;
	if (error != NULL || row_count == 0 || column_count != 3 ||
	    strcmp(rows[0], "loaded") != 0)
		return;
	memset(&own, 0, sizeof(own));
	execute_fill_report(r->server->execute, &own);
	/* Not in force, so that PostgreSQL knows nothing of it. */
	if (row_count == 1 && own.hba_error[0] != '\0') {
		request_fail(r,
		    "Correct that line; the file is then applied "
		    "automatically.",
		    "%s: %s", r->local->conf.node, own.hba_error);
		return;
	}
	if (row_count == 1) {
		request_done(r, NULL, "%s has reloaded its configuration%s%s",
		    r->local->conf.node,
		    rows[1] != NULL ? ", but a value from \"failoverctl config "
				      "set\" overrides " :
				      "",
		    rows[1] != NULL ? rows[1] : "");
		return;
	}
	shorten_format(text, sizeof(text), "%s: %s, line %s: %s%s",
	    r->local->conf.node, rows[3], rows[4], rows[5], row_count > 2 ?
	    "; there are more errors" : "");
	request_result(r, EXIT_BEGUN_FAILED, text, "The invalid lines are not "
	    "in effect. Correct them and run failoverctl reload again.",
	    json_pack("{s:o}", "errors", errors_json(row_count, rows)));
}

/* Until the files are written, and a session has taken them. */
static void
await_reload(struct request *r)
{
	const char *begun = PATH_FORMAT("%lld",
	    (long long)json_number_of(r->args, "begun"));

	if (r->pending > 0)
		return;
	if (request_has_waited(r, RELOAD_MS)) {
		request_fail(r, "Run failoverctl status to check its state.",
		    "PostgreSQL did not reload its configuration in time");
		return;
	}
	if (!execute_is_reloaded(r->server->execute))
		return;
	r->pending++;
	probe_command_on(r->server->probe, PROBE_SLOW, SQL_LOADED, 1, &begun,
	    RELOAD_MS, reload_looked, r);
}

void
control_reload(struct request *r)
{
	if (!request_has_postgres(r)) {
		request_result(r, EXIT_REFUSED, r->server->probe == NULL ?
		    "this node is a witness and runs no PostgreSQL" :
		    "PostgreSQL is not running on this node", NULL, NULL);
		return;
	}
	json_object_set_new(r->args, "begun", json_integer(clock_wall_us()));
	execute_reload(r->server->execute);
	request_wait(r, await_reload);
	local_ask_turn(r->local, TURN_CHANGE);
}
