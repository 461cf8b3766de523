/*
 * ui.c - the paths of the web UI, their content and their HTTP headers.
 *
 * This file only assembles the output of status, explain and history.  Another
 * web site must never be able to read an answer, so no CORS header is sent, and
 * other clusters are queried by this agent rather than by the browser.
 */
#include "web/ui.h"

#include <stdlib.h>
#include <string.h>

#include "backup/backups.h"
#include "lib/agent_parts.h"
#include "lib/allocate.h"
#include "status/curves_keep.h"
#include "status/explain.h"
#include "status/history.h"
#include "status/status.h"
#include "ui_clusters.h"
#include "ui_line.h"
#include "ui_page.h"
#include "ui_source.h"

#define HISTORY_SHOWN  10
#define RECENT_MINUTES 3
#define OWN_LINE_MS    10000

enum {
	SOURCE_DATA,
	SOURCE_EXPLAIN,
	SOURCE_GRAPHS,
	SOURCE_CLUSTERS,
	SOURCES
};

struct ui {
	const struct control_parts *parts;
	struct ui_clusters *clusters;
	struct ui_source sources[SOURCES];
	char policy[UI_POLICY_MAX];
};

/* ---- content of the answers ---- */

static json_t *
own_status(const struct control_parts *parts)
{
	struct assessment s;
	json_t *status = assess_cluster(parts, &s) ? status_render(&s) : NULL;

	if (status != NULL && !s.stale)
		json_object_set_new(status, "next",
		    explain_next(parts->coordinator, false));
	assessment_free(&s);
	return status;
}

static bool
backup_is_late(const struct state *state)
{
	for (unsigned i = 0; repository_is_set(state, i); i++)
		if (status_backup_is_late(state, i))
			return true;
	return false;
}

static json_t *
make_data(void *arg, json_t *reply)
{
	const struct control_parts *parts = ((struct ui *)arg)->parts;
	const struct local *local = parts->local;
	json_t *data = control_history_json(parts->outages, 0, HISTORY_SHOWN);
	json_t *more = json_pack("{s:s,s:s,s:I,s:o?,s:o,s:o,s:b}", "node",
	    local->conf.node, "version", FAILOVERD_VERSION, "time",
	    (json_int_t)(local_wall_us(local) / 1000000), "status",
	    json_is_array(json_object_get(reply, "nodes")) ?
		json_incref(reply) :
		own_status(parts),
	    "curves", curve_keeper_json(parts->curves, RECENT_MINUTES),
	    "restorable", backups_restorable(parts->backups), "clusters",
	    local->conf.http_clusters[0] != '\0');

	json_object_set_new(more, "backup_is_late",
	    json_boolean(backup_is_late(&local->state)));
	json_object_update_new(data, more);
	return data;
}

static json_t *
make_explain(void *arg, json_t *reply)
{
	const struct control_parts *parts = ((struct ui *)arg)->parts;
	json_t *own = NULL;

	if (json_is_array(json_object_get(reply, "trace")))
		return json_incref(reply);
	if (raftio_may_decide(parts->local->raftio))
		own = explain_json(parts->coordinator, 0);
	return own != NULL ? own : json_pack("{s:n,s:n}", "trace", "last");
}

static json_t *
make_graphs(void *arg, json_t *reply)
{
	(void)reply;
	return curve_keeper_json(((struct ui *)arg)->parts->curves, 0);
}

static json_t *
make_clusters(void *arg, json_t *reply)
{
	const struct ui *ui = arg;
	const char *text = ui->sources[SOURCE_DATA].text;
	json_t *data = text != NULL ? json_loads(text, 0, NULL) : NULL;
	json_t *lines = ui_clusters_json(ui->clusters);
	const json_t *status = json_object_get(data, "status");

	(void)reply;
	/* Add this agent's own cluster, with the status last sent to the UI. */
	if (json_is_object(status) &&
	    monotime_diff_ms(ui->parts->local->now,
		ui->sources[SOURCE_DATA].made) < OWN_LINE_MS)
		ui_line_insert(lines, ui_line_of_status(NULL, status));
	json_decref(data);
	return json_pack("{s:o}", "clusters", lines);
}

static const struct {
	const char *path, *command;
	int64_t cache_ms;
	json_t *(*make)(void *arg, json_t *reply);
} paths[SOURCES] = {
	/*
	 * Answers are cached for slightly less than the web UI's shortest
	 * refresh interval.
	 */
	[SOURCE_DATA] = { "/ui/data", "status", 1900, make_data },
	[SOURCE_EXPLAIN] = { "/ui/explain", "explain", 1900, make_explain },
	[SOURCE_GRAPHS] = { "/ui/curves", NULL, 1900, make_graphs },
	[SOURCE_CLUSTERS] = { "/ui/clusters", NULL, 500, make_clusters },
};

/* ---- HTTP responses ---- */

static enum MHD_Result
respond(const struct ui_request *request, unsigned code, const char *type,
    const char *policy, const char *text)
{
	const char *const headers[][2] = {
		{ "Content-Type", type },
		{ "Content-Security-Policy",
		    policy != NULL ?
			policy :
			"default-src 'none'; frame-ancestors 'none'" },
		{ "Cache-Control", "no-store" },
		{ "Cross-Origin-Resource-Policy", "same-origin" },
		{ "Referrer-Policy", "no-referrer" },
		{ "X-Content-Type-Options", "nosniff" },
	};
	char *copy = strdup(text);
	struct MHD_Response *response = copy == NULL ?
	    NULL :
	    MHD_create_response_from_buffer(strlen(copy), copy,
		MHD_RESPMEM_MUST_FREE);
	enum MHD_Result result;
	size_t i;

	if (response == NULL) {
		free(copy);
		return MHD_NO;
	}
	result = MHD_YES;
	for (i = 0; i < sizeof(headers) / sizeof(headers[0]); i++)
		if (MHD_add_response_header(response, headers[i][0],
			headers[i][1]) != MHD_YES)
			result = MHD_NO;
	if (request->must_close)
		(void)MHD_add_response_header(response, "Connection", "close");
	if (result == MHD_YES)
		result = MHD_queue_response(request->connection, code,
		    response);
	MHD_destroy_response(response);
	return result;
}

static unsigned
source_of(const char *path)
{
	unsigned i;

	for (i = 0; i < SOURCES && strcmp(paths[i].path, path) != 0; i++)
		;
	return i;
}

bool
ui_has_path(const char *path)
{
	return strcmp(path, "/ui") == 0 || strcmp(path, "/ui/") == 0 ||
	    source_of(path) != SOURCES;
}

enum MHD_Result
ui_answer(struct ui *ui, const struct ui_request *request)
{
	unsigned number = source_of(request->path);

	if (number == SOURCES) {
		if (ui->policy[0] == '\0')
			ui_page_policy(ui->policy);
		return respond(request, MHD_HTTP_OK, "text/html; charset=utf-8",
		    ui->policy, (const char *)ui_page_bytes);
	}
	if (!request->resumed &&
	    ui_source_await(&ui->sources[number], request->connection))
		return MHD_YES;
	if (ui->sources[number].text == NULL)
		return respond(request, MHD_HTTP_SERVICE_UNAVAILABLE,
		    "text/plain", NULL,
		    "Too many requests are waiting for the coordinator; try "
		    "again in a moment.\n");
	return respond(request, MHD_HTTP_OK, "application/json", NULL,
	    ui->sources[number].text);
}

struct ui *
ui_new(const struct control_parts *parts)
{
	struct ui *ui = allocate(sizeof(*ui));
	unsigned i;

	ui->clusters = ui_clusters_new(parts->local);
	ui->parts = parts;
	for (i = 0; i < SOURCES; i++)
		ui->sources[i] = (struct ui_source){ .local = parts->local,
			.calls = parts->calls,
			.command = paths[i].command,
			.cache_ms = paths[i].cache_ms,
			.make = paths[i].make,
			.arg = ui };
	return ui;
}

void
ui_turn(struct ui *ui)
{
	unsigned i;

	for (i = 0; i < SOURCES; i++)
		ui_source_turn(&ui->sources[i]);
}

void
ui_release(struct ui *ui)
{
	unsigned i;

	for (i = 0; i < SOURCES; i++)
		ui_source_release(&ui->sources[i]);
}
