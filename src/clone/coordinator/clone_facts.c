/*
 * clone_facts.c - what a new host has to have for the data of the primary.
 *
 * The primary's agent is asked, because only its PostgreSQL knows; the answer
 * is judged on the new host (provision/check_source.c).
 */
#include "clone/clone_facts.h"

#include <stdlib.h>

#include "clone_includes.h"
#include "configuration/rule_list.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/log.h"
#include "postgres/postgres_tls.h"

#define FACTS_MS	20000	/* directories of many files are summed up */

static const char facts_sql[] =
    "SELECT json_build_object("
    "'data_bytes', (SELECT sum(pg_tablespace_size(oid)) FROM pg_tablespace),"
    "'wal_bytes', (SELECT sum(size) FROM pg_ls_waldir()),"
    "'tablespaces', (SELECT coalesce(json_agg(json_build_object("
    "'oid', oid::text, 'location', pg_tablespace_location(oid), 'bytes', "
    "pg_tablespace_size(oid))), '[]') FROM pg_tablespace WHERE "
    "pg_tablespace_location(oid) <> ''),"
    "'locales', (SELECT json_agg(DISTINCT name) FROM pg_database, "
    "unnest(ARRAY[datcollate::text, datctype::text]) AS name),"
    "'timezones', (SELECT json_agg(DISTINCT setting) "
    "FROM pg_show_all_settings() WHERE name IN ('TimeZone', 'log_timezone')),"
    "'libraries', (SELECT coalesce(json_agg(DISTINCT btrim(one, ' \"')), "
    "'[]') FROM pg_show_all_settings(), "
    "regexp_split_to_table(setting, ',') AS one "
    "WHERE name IN ('shared_preload_libraries', "
    "'session_preload_libraries', 'local_preload_libraries') AND "
    "btrim(setting) <> ''),"
    "'walsenders_free', current_setting('max_wal_senders')::int - "
    "(SELECT count(*) FROM pg_stat_get_activity(NULL) WHERE backend_type = "
    "'walsender'),"
    "'slots_free', current_setting('max_replication_slots')::int - "
    "(SELECT count(*) FROM pg_get_replication_slots()),"
    /* What it needs outside of its data directory; $4 is all ours. */
    "'issued', current_setting('ssl_cert_file') = $4 || '/" TLS_ISSUED_FILE "',"
    "'files', (SELECT coalesce(json_agg(json_build_object('setting', name, "
    "'path', setting) ORDER BY name, setting), '[]') FROM (SELECT name, "
    "setting FROM pg_show_all_settings() "
    "WHERE (name ~ '^ssl_.*(_file|_dir)$' AND "
    "setting <> $4 || '/" TLS_ISSUED_FILE "' AND "
    "current_setting('ssl')::bool) OR (name = 'log_directory' AND "
    "current_setting('logging_collector')::bool) UNION SELECT 'include', "
    "sourcefile FROM pg_show_all_file_settings() "
    "WHERE NOT starts_with(sourcefile, "
    "$4 || '/') AND NOT "
    "starts_with(sourcefile, regexp_replace($1, '[^/]*$', ''))) AS needed "
    "WHERE starts_with(setting, '/') AND NOT starts_with(setting, "
    "current_setting('data_directory') || '/')),"
    /* Of a server that has them elsewhere; $1 to $3 are the user's. */
    "'config', (SELECT json_agg(json_build_object('path', path, 'text', "
    "CASE WHEN length(text) < 40000 THEN text "
    /* The new agent fetches a long list of rules by itself. */
    "WHEN starts_with(text, '" RULE_LIST_HEAD "') THEN '' "
    "ELSE regexp_replace(text, "
    "'^\\s*#[^\\n]*\\n', '', 'gn') END) ORDER BY number, path) FROM "
    "(SELECT path, min(number) AS number, encode(pg_read_binary_file(path, "
    "0, 16777216, true), 'escape') AS text FROM (VALUES ($1::text, 1), "
    "($2::text, 2), ($3::text, 3)) AS main (path, number) GROUP BY path "
    "UNION ALL SELECT sourcefile, 4, encode(pg_read_binary_file("
    "sourcefile, 0, 16777216, true), 'escape') FROM (SELECT DISTINCT "
    "sourcefile FROM pg_show_all_file_settings()) AS included WHERE "
    "starts_with(sourcefile, regexp_replace($1, '[^/]*$', '')) AND "
    "sourcefile <> $1) AS files WHERE text IS NOT NULL AND NOT "
    "starts_with($1, current_setting('data_directory') || '/')))";

struct asking {
	clone_facts_fn *done;
	void *arg;
	/* Only on the primary's node: */
	uv_loop_t *loop;
	struct postgres pg;
	json_t *facts;
};

static int
includes_run(void *job, char *errmsg)
{
	struct asking *asking = job;

	(void)errmsg;
	clone_includes_add(&asking->pg, asking->facts);
	clone_includes_fit(asking->facts);
	return 0;
}

static void
includes_done(void *job, const char *error)
{
	struct asking *asking = job;

	(void)error;
	asking->done(asking->arg, asking->facts);
	json_decref(asking->facts);
	free(asking);
}

static void
answered(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct asking *asking = arg;

	asking->facts = error == NULL && row_count == 1 && column_count == 1 &&
	    rows[0] != NULL ? json_loads(rows[0], 0, NULL) : NULL;
	if (error != NULL)
		log_warning("clone", "could not determine the requirements for "
		    "a new standby: %s", error);
	if (asking->facts == NULL || !background_try(asking->loop, NULL,
	    WORKERS_INSPECT, includes_run, includes_done, asking, 0))
		includes_done(asking, NULL);
}

void
clone_facts_here(struct server *server, clone_facts_fn *done, void *arg)
{
	const char *const files[] = { server->pg.config_file,
	    server->pg.user_hba_file, server->pg.ident_file,
	    server->pg.state_dir };
	struct asking *asking;

	if (server->probe == NULL) {
		done(arg, NULL);
		return;
	}
	asking = allocate(sizeof(*asking));
	asking->done = done;
	asking->arg = arg;
	asking->loop = server->local->loop;
	asking->pg = server->pg;
	probe_command_on(server->probe, PROBE_SLOW, facts_sql, 4, files,
	    FACTS_MS, answered, asking);
}

static void
node_answered(void *arg, json_t *line)
{
	struct asking *asking = arg;

	asking->done(asking->arg, json_object_get(json_object_get(line,
	    "data"), "facts"));
	free(asking);
}

void
clone_facts_ask(struct server *server, const struct node_asker *asker,
    clone_facts_fn *done, void *arg)
{
	const struct reign *reign = state_reign(&server->local->state);
	const char *primary = reign != NULL ? local_member_name(server->local,
	    reign->primary_id) : NULL;
	struct asking *asking;

	if (reign != NULL && reign->primary_id == local_self(server->local)) {
		clone_facts_here(server, done, arg);
		return;
	}
	if (primary == NULL) {
		done(arg, NULL);
		return;
	}
	asking = allocate(sizeof(*asking));
	asking->done = done;
	asking->arg = arg;
	node_ask(asker, primary, "clone-facts",
	    json_object(), node_answered, asking);
}
