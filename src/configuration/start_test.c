/*
 * start_test.c - tests whether PostgreSQL would start with the programs, settings,
 * keys and rules that the node has now.
 *
 * A start writes owned.conf anew, and can fall back to the saved configuration,
 * so a fault that these cure must not be reported as the end of the server.
 */
#include "configuration/start_test.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "configuration/trial_start.h"
#include "core/texts.h"
#include "host/postgres_setting.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "postgres/postgres_fallback.h"
#include "postgres/postgres_log_file.h"
#include "postgres/postgres_tls.h"
#include "takeover/look.h"

#define TEST_MS	   20000
#define MAPS_SIZE  131072
#define NAMES_SIZE 80

struct start_prints {
	const char *data_dir;
	uint64_t files, libraries;
};

static void
print_file(void *arg, const char *path, const char *text)
{
	(void)text;
	((struct start_prints *)arg)->files += fingerprint_file(path);
}

static void
print_line(void *arg, const char *file, const struct config_line *line)
{
	struct start_prints *prints = arg;
	char path[PATH_BUFFER_SIZE];

	(void)file;
	if (strstr(line->name, "_librar") != NULL)
		prints->libraries += fnv_add_text(FNV_BEGIN, line->value);
	else if (text_starts(line->name, "ssl_") && line->value[0] != '\0')
		print_file(arg, path_from(path, prints->data_dir, line->value),
		    NULL);
}

/* The postmaster has mapped its program and every library that it needs. */
static uint64_t
print_mapped(pid_t postmaster)
{
	SCOPED_FREE char *maps = allocate(MAPS_SIZE);
	char *rest = maps, *line, *path, *gone;
	uint64_t sum = 0;

	(void)file_read_proc(postmaster, "maps", maps, MAPS_SIZE);
	while ((line = strsep(&rest, "\n")) != NULL) {
		if (strstr(line, " r-xp ") == NULL ||
		    (path = strchr(line, '/')) == NULL)
			continue;
		if ((gone = strstr(path, " (deleted)")) != NULL)
			*gone = '\0';
		sum += fingerprint_file(path);
	}
	return sum;
}

static struct start_prints
take_prints(const struct postgres *pg, pid_t postmaster)
{
	const char *const others[] = { PATH_JOIN(pg->data_dir, "server.crt"),
		PATH_JOIN(pg->data_dir, "server.key"), TLS_ISSUED_PATH(pg),
		PATH_JOIN(pg->bin_dir, "postgres"),
		PATH_JOIN(pg->bin_dir, "pg_controldata"),
		PATH_FORMAT("%s.kept", pg->hba_file) };
	struct start_prints prints = { pg->data_dir, 0,
		print_mapped(postmaster) };
	struct config_walk walk = { pg->owned_file, print_file, print_line,
		.arg = &prints };

	postgres_walk(&walk, pg->config_file);
	postgres_walk(&walk, PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF));
	for (size_t i = 0; i < COUNT_OF(others); i++)
		prints.files += fingerprint_file(others[i]);
	return prints;
}

static int
try_files(const struct postgres *pg, const char *auto_conf, bool loads,
    char *errmsg)
{
	SCOPED_FREE struct findings *memory = allocate(sizeof(*memory));

	if (trial_start_files(pg, auto_conf, loads, errmsg) != 0)
		return -1;
	look_at_memory(pg, memory);
	return memory->failed > 0 ? fail(errmsg, "%s", memory->first) : 0;
}

/* Not every error of PostgreSQL names the setting that causes it. */
static void
name_changes(const struct postgres *pg, char *names, size_t size)
{
	json_t *now = json_object(), *kept = json_object(), *value;
	const char *name;

	postgres_read_settings(now, pg->config_file, pg->owned_file);
	postgres_read_settings(now, PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF),
	    NULL);
	postgres_read_settings(kept,
	    PATH_JOIN(pg->state_dir, POSTGRES_KEPT_CONF), NULL);
	postgres_read_settings(kept,
	    PATH_JOIN(pg->state_dir, POSTGRES_KEPT_AUTO), NULL);
	json_object_foreach(now, name, value)
		if (!json_equal(value, json_object_get(kept, name)))
			text_join(names, size, ", ", "%s", name);
	json_decref(now);
	json_decref(kept);
}

/* The check "configuration" reports the errors that a reload finds, too. */
static int
try_settings(const struct postgres *pg, bool loads, char *errmsg)
{
	char reason[ERRMSG_MAX], changed[NAMES_SIZE] = "";
	struct postgres kept = *pg;

	if (try_files(pg, PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF), loads,
		reason) == 0)
		return 0;
	if (path_store(kept.config_file, pg->state_dir, POSTGRES_KEPT_CONF,
		errmsg) != 0 ||
	    try_files(&kept, PATH_JOIN(pg->state_dir, POSTGRES_KEPT_AUTO),
		loads, errmsg) != 0)
		return fail(errmsg, "%s", reason);
	if (postgres_test_conf(pg, pg->config_file, TEST_MS, errmsg) > 0)
		return 1;
	name_changes(pg, changed, sizeof(changed));
	return fail(errmsg,
	    "%s; it would fall back to its previous settings%s%s", reason,
	    changed[0] != '\0' ? ", which differ in " : "", changed);
}

/* A start uses the last rules that worked, and not the user's file. */
static int
try_rules(const struct postgres *pg, char *errmsg)
{
	const char *path = PATH_FORMAT("%s.kept", pg->hba_file);
	char reason[ERRMSG_MAX], *text;
	int result = file_load(path, &text, reason);

	if (result == 0)
		result = trial_start_rules(pg, NULL, false, text, NULL, reason);
	free(text);
	return result >= 0 ?
	    0 :
	    fail(errmsg, "\"%s\" is unusable, and a reload replaces it: %s",
		path, reason);
}

int
start_test_run(struct start_test *test, const struct postgres *pg,
    pid_t postmaster, char *errmsg)
{
	const struct start_prints prints = take_prints(pg, postmaster);
	const char *auto_conf = PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF);
	char *error = test->files.error;
	struct postgres_control control;
	int result;

	/* Every start edits this file, even one with the saved configuration. */
	if (access(auto_conf, R_OK) != 0 && errno != ENOENT)
		return file_fail(errmsg, "open file", auto_conf);
	if (fingerprint_is_due(&test->files, prints.files + prints.libraries)) {
		result = try_settings(pg, prints.libraries != test->libraries,
		    error);
		if (result == 0)
			test->libraries = prints.libraries;
		if (result >= 0 && try_rules(pg, error) == 0 &&
		    trial_start_limits(pg, NULL, error) == 0 &&
		    postgres_read_control(pg, &control, error) == 0)
			error[0] = '\0';
	}
	return error[0] != '\0' ? fail(errmsg, "%s", error) :
				  postgres_check_outputs(pg, errmsg);
}
