/*
 * clone_includes.c - collects the files that the primary's configuration
 * includes, for a new standby.
 *
 * PostgreSQL does not start without these files, but pg_file_settings shows
 * only files that contain a setting.  A base backup copies the files in the
 * data directory, and the files next to postgresql.conf are sent along with it.
 * Any other files must already exist on the new host.
 */
#include "clone_includes.h"

#include <linux/limits.h>
#include <stdlib.h>
#include <string.h>

#include "configuration/rule_list.h"
#include "core/texts.h"
#include "host/postgres_setting.h"
#include "host/provision.h"
#include "lib/allocate.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "postgres/postgres_access.h"

struct collection {
	const char *data_dir;
	char config_dir[CONF_PATH_MAX];
	/*
	 * the arrays "config" and "files" in the facts that are sent to the new
	 * host
	 */
	json_t *sent, *needed;
	bool rules; /* pg_hba.conf or pg_ident.conf is being read */
};

static bool
send_along(struct collection *c, const char *path, const char *text)
{
	struct text_buffer out = { 0 };
	SCOPED_FREE char *escaped = NULL;

	if (!json_is_array(c->sent) || !path_is_below(path, c->config_dir))
		return false;
	/* The text is encoded as encode(..., 'escape') does in SQL. */
	for (const char *at = text; at != NULL && *at != '\0'; at++)
		text_add(&out,
		    *at == '\\' || (unsigned char)*at >= 0x80 ? "\\%03o" : "%c",
		    (unsigned char)*at);
	escaped = text_finish(&out, NULL);
	return json_array_append_new(c->sent,
		   json_pack("{s:s,s:s,s:b,s:b}", "path", path, "text", escaped,
		       "rules", c->rules, "directory", text == NULL)) == 0;
}

static void
collect(void *arg, const char *path, const char *text)
{
	struct collection *c = arg;
	char resolved[PATH_MAX];

	if (strstr(path, "/..") != NULL)
		path = realpath(path, resolved);
	if (path == NULL || path_is_below(path, c->data_dir) ||
	    json_find(c->sent, "path", path) != NULL ||
	    json_find(c->needed, "path", path) != NULL ||
	    send_along(c, path, text))
		return;
	json_array_append_new(c->needed,
	    json_pack("{s:s,s:s}", "setting", "include", "path", path));
}

static void
collect_include(void *arg, const char *file, const struct config_line *line)
{
	char path[PATH_MAX], errmsg[ERRMSG_MAX], *text = NULL;

	if (config_line_has(line, POSTGRES_OWN_MARK))
		return;
	postgres_include_path(file, line->value, path);
	if (line->include == INCLUDE_DIR ||
	    (line->include == INCLUDE_FILE &&
		file_load(path, &text, errmsg) == 0))
		collect(arg, path, text);
	free(text);
}

void
clone_includes_add(const struct postgres *pg, json_t *facts)
{
	struct collection c = { .data_dir = pg->data_dir,
		.sent = json_object_get(facts, "config"),
		.needed = json_object_get(facts, "files") };
	struct config_walk walk = { pg->owned_file, .line = collect_include,
		.arg = &c };

	file_directory_of(pg->config_file, c.config_dir, sizeof(c.config_dir));
	/* A symbolic link can give the data directory a second path. */
	if (file_is_same(c.config_dir, pg->data_dir))
		c.data_dir = c.config_dir;
	postgres_walk(&walk, pg->config_file);
	c.rules = true;
	postgres_access_each_file(pg->user_hba_file, pg->major, collect, &c);
	postgres_access_each_file(pg->ident_file, pg->major, collect, &c);
}

/* ---- making the files fit into one request ---- */

static void
remove_comment_lines(json_t *file)
{
	struct text_buffer out = { 0 };
	char *text;

	CONFIG_EACH_LINE(line, json_text(file, "text"))
		if (!line.is_comment)
			postgres_put_line(&out, &line);
	text = text_finish(&out, NULL);
	json_object_set_new(file, "text", json_string(text));
	free(text);
}

static bool
fits(const json_t *files)
{
	return json_dumpb(files, NULL, 0, JSON_COMPACT) <= PROVISION_CONFIG_MAX;
}

void
clone_includes_fit(json_t *facts)
{
	json_t *files = json_object_get(facts, "config"), *file;
	size_t i;

	if (fits(files))
		return;
	/*
	 * The cluster's shared pg_hba.conf rules are not sent, because the new
	 * agent fetches them by itself.
	 */
	json_array_foreach(files, i, file)
		if (text_starts(json_text(file, "text"), RULE_LIST_HEAD))
			json_object_set_new(file, "text", json_string(""));
	if (fits(files))
		return;
	/* The first file is postgresql.conf, which is mostly comments. */
	remove_comment_lines(json_array_get(files, 0));
	if (fits(files)) {
		json_object_set_new(facts, "config_without_comments",
		    json_true());
		return;
	}
	json_object_set(facts, "config_too_large",
	    json_object_get(json_array_get(files, 0), "path"));
	json_object_del(facts, "config");
}
