/*
 * facts.c - what one member says of itself to the run of another.
 */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/typed.h"
#include "engine.h"
#include "host/postgres_file.h"

/* How the engine gets in: as the agent does. */
static json_t *
server_json(struct run *run)
{
	PGconn *conn = session_open(run);
	json_t *server;

	if (conn == NULL) {
		run_blame(run, run->conf.node);
		return NULL;
	}
	server = json_pack("{s:o,s:o,s:s,s:o,s:o}", "path",
	    control_text(run->pg.data_dir), "socket-path",
	    control_text(PQhost(conn)), "port", PQport(conn), "user",
	    control_text(PQuser(conn)), "database", control_text(PQdb(conn)));
	PQfinish(conn);
	return server;
}

/* With "server": PostgreSQL has to answer, too. */
json_t *
verb_facts(struct run *run)
{
	char version[VERSION_SIZE];
	json_t *server = NULL;

	if (engine_version(run, version) != 0 ||
	    (json_is_true(json_object_get(run->order, "server")) &&
	    (server = server_json(run)) == NULL))
		return NULL;
	return json_pack("{s:s,s:s,s:o*}", "node", run->conf.node, "version",
	    version, "server", server);
}

/* ---- before a repository is set ---- */

static bool
runs_engine(char *text)
{
	const char *line;

	while ((line = strsep(&text, "\n")) != NULL)
		if (line[strspn(line, " \t")] != '#' && strstr(line, ENGINE) != NULL)
			return true;
	return false;
}

/* As far as this user may read them. */
static json_t *
schedules_json(struct run *run)
{
	static const char *const crontab[] = { "crontab", "-l", NULL };
	json_t *list = json_array();
	char errmsg[ERRMSG_MAX], *text = NULL;
	glob_t found = { 0 };
	size_t i;

	if (program_run(run, crontab, &text) == 0 && runs_engine(text))
		json_array_append_new(list, json_string("the crontab of its user"));
	free(text);
	(void)glob("/etc/{crontab,cron.*/*,systemd/system/*.service}", GLOB_BRACE,
	    NULL, &found);
	for (i = 0; i < found.gl_pathc; i++) {
		text = NULL;
		if (postgres_file_read(found.gl_pathv[i], &text, errmsg) == 0 &&
		    runs_engine(text))
			json_array_append_new(list,
			    control_text(found.gl_pathv[i]));
		free(text);
	}
	globfree(&found);
	return list;
}

static int
add_database(struct run *run, json_t *data)
{
	PGconn *conn = session_open(run);
	char text[ERRMSG_MAX];
	int result = conn != NULL ? session_do(run, conn, "SELECT "
	    "sum(pg_database_size(oid)) FROM pg_database", text, sizeof(text)) : -1;

	if (result == 0) {
		json_object_set_new(data, "bytes", json_integer(strtoll(text, NULL,
		    10)));
		result = session_do(run, conn, "SHOW archive_mode", text,
		    sizeof(text));
	}
	PQfinish(conn);
	if (result == 0)
		json_object_set_new(data, "archives", json_boolean(strcmp(text,
		    "off") != 0));
	return result;
}

/* With "witness": a file that another node has put there must be seen here. */
static int
check_directory(struct run *run, const char *path, json_t *data)
{
	char quoted[CONF_PATH_MAX];
	const char *witness = json_text(run->order, "witness");
	const struct passwd *user = getpwuid(geteuid());
	char there[CONF_PATH_MAX], hint[ERRMSG_MAX];

	nearest_directory(path, there);
	snprintf(hint, sizeof(hint), "As root on %s: install -d -o %s -m 750 %s",
	    run->conf.node, user != NULL ? user->pw_name : "postgres",
	    typed_quote(path, quoted, sizeof(quoted)));
	if (access(there, R_OK | W_OK | X_OK) != 0)
		return run_refuse(run, hint, "could not write to \"%s\": %s", there,
		    strerror(errno));
	if (run->conf.has_postgresql && strncmp(path, run->conf.data_dir,
	    strlen(run->conf.data_dir)) == 0 && strchr("/",
	    path[strlen(run->conf.data_dir)]) != NULL)
		return fail(run->errmsg, "\"%s\" is inside the data directory", path);
	if (witness[0] != '\0' && access(witness, F_OK) != 0)
		return run_refuse(run, "Mount it on every data node, or have one "
		    "member keep the backups: NODE:DIRECTORY.", "\"%s\" is not the "
		    "same directory as on the other nodes", path);
	json_object_set_new(data, "free_bytes", json_integer(free_bytes(path)));
	return 0;
}

json_t *
verb_probe(struct run *run)
{
	json_t *data = verb_facts(run), *info = NULL;
	struct engine engine;
	const struct place *place = &engine.place;

	if (data == NULL)
		return NULL;
	json_object_set_new(data, "schedules", schedules_json(run));
	if (engine_open(run, 0, &engine) != 0 ||
	    ((place->kind == PLACE_MOUNTED || (place->kind == PLACE_HOST &&
	    strcmp(place->host, run->conf.node) == 0)) &&
	    check_directory(run, place->path, data) != 0) ||
	    (json_is_true(json_object_get(run->order, "read")) &&
	    (info = engine_info(&engine)) == NULL) ||
	    (run->conf.has_postgresql && add_database(run, data) != 0)) {
		run_blame(run, run->conf.node);
		json_decref(data);
		data = NULL;
	}
	json_decref(info);
	return data;
}
