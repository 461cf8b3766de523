/*
 * control_parameters.c - queries the local PostgreSQL for the values of given
 * parameters.
 */
#include "../control_internal.h"
#include "../control_pending.h"
#include "configuration/configuration_messages.h"
#include "lib/allocate.h"

#define QUERY_MS 5000

/*
 * The agent's session overrides some parameters; for those, the query returns
 * the value from the configuration files.  A parameter of an extension that is
 * not loaded exists only in the files, and has no context.  pending_restart
 * stays set when a line is added and removed again, though a restart would then
 * change nothing.
 *
 * The answer has to fit in one frame, so a parameter that would begin beyond
 * 64 kB is null, and the client asks for it again.
 */
static const char parameters_sql[] =
    "WITH found AS (SELECT n, json_strip_nulls(json_build_object("
    "  'value', CASE WHEN s.name IS NULL OR s.source IN ('client', 'session')"
    "   THEN coalesce(f.setting, s.boot_val) ELSE current_setting(s.name) END,"
    "  'next', f.setting, 'file', f.sourcefile, 'context', s.context,"
    "  'unit', s.unit, 'pending', s.pending_restart AND"
    "   (f.name IS NOT NULL OR s.sourcefile IS NOT NULL))) AS facts"
    " FROM json_array_elements_text($1::json) AS n"
    "  LEFT JOIN pg_show_all_settings() s ON lower(s.name) = n"
    "  LEFT JOIN (SELECT DISTINCT ON (lower(name)) name, setting, sourcefile"
    "   FROM pg_show_all_file_settings() ORDER BY lower(name), seqno DESC) f"
    "   ON lower(f.name) = n"
    " WHERE s.name IS NOT NULL OR f.name IS NOT NULL)"
    " SELECT coalesce(json_object_agg(n, CASE WHEN upto - size < 65536"
    "  THEN facts END), '{}') FROM (SELECT *, sum(size) OVER (ORDER BY n) AS "
    "upto"
    "  FROM found, octet_length(n || facts::text) AS size) AS summed";

/*
 * Tests whether PostgreSQL accepts the given values.  They stay in effect only
 * for this statement.
 */
static const char try_sql[] =
    "SELECT json_agg(set_config(key, value, true))"
    " FROM json_each_text($1::json)";

static void
answered(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct request *r = arg;
	json_auto_t *text = NULL;

	if (request_release(r))
		return;
	if (error != NULL || row_count != 1 || column_count != 1 ||
	    rows[0] == NULL) {
		request_result(r, EXIT_CANNOT_TELL,
		    error != NULL ? error :
				    "PostgreSQL returned no result for "
				    "the settings query",
		    NULL, NULL);
		return;
	}
	text = control_text(rows[0]);
	request_data(r, json_loads(json_string_value(text), 0, NULL));
}

void
control_config_parameters(struct request *r)
{
	const struct config_query args = config_query_read(r->args);
	SCOPED_FREE char *names = NULL;

	if (!request_has_postgres(r)) {
		request_answer(r, EXIT_CANNOT_TELL, NULL,
		    "PostgreSQL is not running");
		return;
	}
	names = json_dumps(args.tried != NULL ? args.tried : args.names,
	    JSON_COMPACT);
	pending_query(r, args.tried != NULL ? try_sql : parameters_sql,
	    names != NULL ? names : "[]", QUERY_MS, answered);
}
