/*
 * postgres_conf.c - our marks in the user's files.
 *
 * Owns one include in postgresql.conf, Debian's start.conf, the record that
 * disables the unit of an RPM, and settings of ours in postgresql.auto.conf.
 * Must never change anything else of the user's.
 */
#include "postgres.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "fail.h"
#include "log.h"
#include "package_unit.h"
#include "postgres_file.h"

#define BEFORE		".before-failoverd"
#define AUTO_CONF	"postgresql.auto.conf"
#define START_TEXT	"# Written by failoverd, which alone starts this " \
	"cluster:\n# failoverctl detach restores what was here before.\n" \
	"disabled\n"

/* --- The user's files ----------------------------------------------------- */

struct changes {
	char *text;
	size_t size, len;
	bool dry_run;
};

__attribute__((format(printf, 2, 3)))
static void
changes_add(struct changes *changes, const char *format, ...)
{
	size_t left = changes->size - changes->len;
	va_list ap;
	int n;

	if (left < 2)
		return;
	va_start(ap, format);
	n = vsnprintf(changes->text + changes->len, left - 1, format, ap);
	va_end(ap);
	if (n < 0)
		return;
	changes->len += (size_t)n < left - 1 ? (size_t)n : left - 2;
	changes->text[changes->len++] = '\n';
	changes->text[changes->len] = '\0';
}

static bool
is_our_include(const struct postgres *pg, const char *line)
{
	char name[64], value[CONF_PATH_MAX];

	if (!postgres_parse_setting(line, name, sizeof(name), value,
	    sizeof(value)) || strcasecmp(name, "include") != 0)
		return false;
	return strcmp(value, pg->owned_file) == 0 ||
	    strstr(line, POSTGRES_INCLUDE_MARK) != NULL;
}

/*
 * The configuration without any include of ours, then, if add is set, with
 * it as the last line.  To be freed; NULL: out of memory.
 */
static char *
edit_config(const struct postgres *pg, const char *text, bool add)
{
	char quoted[2 * CONF_PATH_MAX], *result = NULL, *line;
	const char *end;
	size_t size = 0;
	FILE *out;

	out = open_memstream(&result, &size);
	if (out == NULL)
		return NULL;
	for (; *text != '\0'; text = *end ? end + 1 : end) {
		end = strchrnul(text, '\n');
		line = strndup(text, (size_t)(end - text));
		if (line == NULL)
			break;
		if (!is_our_include(pg, line))
			fprintf(out, "%s\n", line);
		free(line);
	}
	if (add && postgres_quote_setting(pg->owned_file, quoted,
	    sizeof(quoted)) == 0)
		fprintf(out, "include %s\t%s\n", quoted,
		    POSTGRES_INCLUDE_MARK);
	if (fclose(out) != 0 || *text != '\0') {
		free(result);
		return NULL;
	}
	return result;
}

/* Keeps path as path.before-failoverd, unless that is there already. */
static int
keep_before(const char *path, const char *text, char *errmsg)
{
	char before[CONF_PATH_MAX + sizeof(BEFORE)];

	snprintf(before, sizeof(before), "%s%s", path, BEFORE);
	if (access(before, F_OK) == 0)
		return 0;
	return postgres_file_write(before, text, 0600, NULL, errmsg);
}

static int
take_config(const struct postgres *pg, bool add, struct changes *changes,
    char *errmsg)
{
	char path[PATH_MAX], *text, *edited;
	int result = 0;

	/* A rename must replace the file, not a link to it. */
	if (realpath(pg->config_file, path) == NULL)
		return fail(errmsg, "could not find file \"%.300s\": "
		    "%s", pg->config_file, strerror(errno));
	if (strlen(path) >= CONF_PATH_MAX)
		return fail(errmsg, "path \"%.300s\" is too long",
		    path);
	if (postgres_file_read(path, &text, errmsg) != 0)
		return -1;
	edited = edit_config(pg, text, add);
	if (edited == NULL)
		result = fail(errmsg, "out of memory");
	else if (strcmp(edited, text) != 0) {
		changes_add(changes, add ? "%s: the last line includes %s" :
		    "%s: no longer includes %s", path, pg->owned_file);
		if (!changes->dry_run && add)
			result = keep_before(path, text, errmsg);
		if (!changes->dry_run && result == 0)
			result = postgres_file_write(path, edited, 0600, NULL,
			    errmsg);
	}
	free(edited);
	free(text);
	return result;
}

/* The word of a start.conf: the first that is no comment. */
static void
start_word(const char *text, char *word, size_t size)
{
	size_t len;

	snprintf(word, size, "auto");
	for (; text != NULL && *text != '\0';
	    text = strchr(text, '\n') ? strchr(text, '\n') + 1 : NULL) {
		text += strspn(text, " \t");
		len = strcspn(text, " \t\r\n#");
		if (len > 0 && len < size) {
			snprintf(word, size, "%.*s", (int)len, text);
			return;
		}
	}
}

void
postgres_start_word(const struct postgres *pg, char *word, size_t size)
{
	char errmsg[ERRMSG_MAX], *text = NULL;

	if (pg->start_conf[0] == '\0' ||
	    postgres_file_read(pg->start_conf, &text, errmsg) < 0)
		snprintf(word, size, "unknown");
	else
		start_word(text, word, size);
	free(text);
}

static int
take_start_conf(const struct postgres *pg, struct changes *changes,
    char *errmsg)
{
	char word[32], *text = NULL;
	int result;

	if (pg->start_conf[0] == '\0')
		return 0;
	if (postgres_file_read(pg->start_conf, &text, errmsg) < 0)
		return -1;
	start_word(text, word, sizeof(word));
	if (strcmp(word, "disabled") == 0) {
		free(text);
		return 0;
	}
	changes_add(changes, "%s: \"%s\" becomes \"disabled\", so that only "
	    "failoverd starts this cluster", pg->start_conf, word);
	result = 0;
	if (!changes->dry_run && text != NULL)
		result = keep_before(pg->start_conf, text, errmsg);
	if (!changes->dry_run && result == 0)
		result = postgres_file_write(pg->start_conf, START_TEXT, 0644,
		    NULL, errmsg);
	free(text);
	return result;
}

/*
 * What it was before the first setting was taken out of it.  Not beside it: a
 * clone would take that along.
 */
static int
auto_conf_before(const struct postgres *pg, char path[CONF_PATH_MAX],
    char *errmsg)
{
	return postgres_path(path, pg->state_dir, AUTO_CONF BEFORE, errmsg);
}

static int
keep_auto_conf(const struct postgres *pg, const char *text, char *errmsg)
{
	char path[CONF_PATH_MAX];

	if (auto_conf_before(pg, path, errmsg) != 0)
		return -1;
	return access(path, F_OK) == 0 ? 0 :
	    postgres_file_write(path, text, 0600, NULL, errmsg);
}

static int
take_auto_conf(const struct postgres *pg, struct changes *changes,
    char *errmsg)
{
	char path[CONF_PATH_MAX], name[128], *text, *edited = NULL, *line;
	bool running, changed = false;
	const char *at, *end;
	size_t size = 0;
	int result;
	FILE *out;

	if (postgres_path(path, pg->data_dir, AUTO_CONF, errmsg) != 0)
		return -1;
	result = postgres_file_read(path, &text, errmsg);
	if (result != 0)
		return result < 0 ? -1 : 0;
	running = postgres_is_running(pg, NULL);
	out = open_memstream(&edited, &size);
	for (at = text; out != NULL && *at != '\0';
	    at = *end ? end + 1 : end) {
		end = strchrnul(at, '\n');
		line = strndup(at, (size_t)(end - at));
		if (line == NULL)
			break;
		if (!postgres_defeats_owned(pg, line, name, sizeof(name)))
			fprintf(out, "%s\n", line);
		else {
			changed = true;
			changes_add(changes, changes->dry_run ? "%s: setting "
			    "\"%s\" " POSTGRES_REMOVED ", until failoverctl "
			    "detach" :
			    running ? "%s: setting \"%s\" defeats failoverd; "
			    "run ALTER SYSTEM RESET" : "%s: setting \"%s\" "
			    POSTGRES_REMOVED, path, name);
		}
		free(line);
	}
	if (out == NULL || fclose(out) != 0 || *at != '\0')
		result = fail(errmsg, "out of memory");
	else if (changed && !running && !changes->dry_run)
		result = keep_auto_conf(pg, text, errmsg) != 0 ? -1 :
		    postgres_file_write(path, edited, 0600, NULL, errmsg);
	free(edited);
	free(text);
	return result;
}

/*
 * Below /run it is gone after a reboot, and then statistics stand still until
 * 14: pg_ctlcluster makes it before a start, and so do we.
 */
static void
make_stats_directory(const struct postgres *pg)
{
	char path[CONF_PATH_MAX];

	if (pg->major > 14)
		return;
	postgres_user_value(pg, "stats_temp_directory", "", path,
	    sizeof(path));
	if (path[0] == '/' && mkdir(path, 0750) != 0 && errno != EEXIST)
		log_warning("act", "could not create stats_temp_directory "
		    "\"%s\": %s", path, strerror(errno));
}

/* A failure keeps no server from starting: "check" names the unit. */
static void
take_units(const struct postgres *pg, struct changes *changes)
{
	char unit[PACKAGE_UNIT_MAX] = "", errmsg[ERRMSG_MAX];

	while (package_unit_next("", pg->data_dir, PACKAGE_UNIT_FREE, unit)) {
		if (changes->dry_run || package_unit_disable("", unit,
		    pg->data_dir, errmsg) == 0)
			changes_add(changes, "%s: is disabled, so that only "
			    "failoverd starts this cluster", unit);
		else
			log_warning("act", "could not disable %s: %s", unit,
			    errmsg);
	}
}

static int
give_back_units(const struct postgres *pg, struct changes *changes,
    char *errmsg)
{
	char unit[PACKAGE_UNIT_MAX];
	int result;

	while ((result = package_unit_give_back("", pg->data_dir, unit,
	    errmsg)) > 0)
		changes_add(changes, "%s: restored", unit);
	return result;
}

int
postgres_take_over(const struct postgres *pg, bool dry_run, char *changes,
    size_t changes_size, char *errmsg)
{
	struct changes list = { changes, changes_size, 0, dry_run };

	if (changes_size > 0)
		changes[0] = '\0';
	if (!dry_run)
		make_stats_directory(pg);
	/* These two first: from here on nobody else starts it. */
	take_units(pg, &list);
	if (take_start_conf(pg, &list, errmsg) != 0 ||
	    take_config(pg, true, &list, errmsg) != 0)
		return -1;
	return take_auto_conf(pg, &list, errmsg);
}

static int
give_back_start_conf(const struct postgres *pg, struct changes *changes,
    char *errmsg)
{
	char before[CONF_PATH_MAX + sizeof(BEFORE)], *text;
	int result;

	if (pg->start_conf[0] == '\0')
		return 0;
	snprintf(before, sizeof(before), "%s%s", pg->start_conf, BEFORE);
	result = postgres_file_read(before, &text, errmsg);
	if (result < 0)
		return -1;
	if (result > 0) {
		/* Without the copy: what Debian gives a new cluster. */
		result = postgres_file_read(pg->start_conf, &text, errmsg);
		if (result != 0)
			return result < 0 ? -1 : 0;
		if (strcmp(text, START_TEXT) != 0) {
			free(text);
			return 0;
		}
		free(text);
		text = strdup("auto\n");
		if (text == NULL)
			return fail(errmsg, "out of memory");
	}
	changes_add(changes, "%s: restored", pg->start_conf);
	result = postgres_file_write(pg->start_conf, text, 0644, NULL, errmsg);
	free(text);
	return result == 0 ? postgres_file_remove(before, errmsg) : -1;
}

/* The line of text that sets name, to be freed; NULL: none. */
static char *
find_line(const char *text, const char *name)
{
	char other[128], value[4096], *line, *found = NULL;
	const char *end;

	for (; *text != '\0'; text = *end ? end + 1 : end) {
		end = strchrnul(text, '\n');
		line = strndup(text, (size_t)(end - text));
		if (line == NULL || !postgres_parse_setting(line, other,
		    sizeof(other), value, sizeof(value)) ||
		    strcasecmp(other, name) != 0) {
			free(line);
			continue;
		}
		/* The last one counts. */
		free(found);
		found = line;
	}
	return found;
}

/*
 * Every line of from, but of a setting that now has too that one's; of the
 * others only what was taken out by us: the rest was reset since.
 */
static void
put_before(const struct postgres *pg, FILE *out, const char *from,
    const char *now)
{
	char name[128], value[4096], *line, *current;
	const char *end;

	for (; *from != '\0'; from = *end ? end + 1 : end) {
		end = strchrnul(from, '\n');
		line = strndup(from, (size_t)(end - from));
		if (line == NULL)
			return;
		if (!postgres_parse_setting(line, name, sizeof(name), value,
		    sizeof(value)))
			fprintf(out, "%s\n", line);
		else if ((current = find_line(now, name)) != NULL) {
			fprintf(out, "%s\n", current);
			free(current);
		} else if (postgres_is_owned_setting(name) ||
		    postgres_defeats_owned(pg, line, name, sizeof(name)))
			fprintf(out, "%s\n", line);
		free(line);
	}
}

/* What was set since. */
static void
put_new(FILE *out, const char *from, const char *now)
{
	char name[128], value[4096], *line, *before;
	const char *end;

	for (; *now != '\0'; now = *end ? end + 1 : end) {
		end = strchrnul(now, '\n');
		line = strndup(now, (size_t)(end - now));
		if (line == NULL)
			return;
		if (postgres_parse_setting(line, name, sizeof(name), value,
		    sizeof(value))) {
			before = find_line(from, name);
			if (before == NULL)
				fprintf(out, "%s\n", line);
			free(before);
		}
		free(line);
	}
}

/* The settings that were taken out; PostgreSQL is stopped. */
static int
give_back_auto_conf(const struct postgres *pg, struct changes *changes,
    char *errmsg)
{
	char path[CONF_PATH_MAX], kept[CONF_PATH_MAX], *from, *now = NULL;
	char *text = NULL;
	size_t size = 0;
	int result;
	FILE *out;

	if (auto_conf_before(pg, kept, errmsg) != 0 ||
	    postgres_path(path, pg->data_dir, AUTO_CONF, errmsg) != 0)
		return -1;
	result = postgres_file_read(kept, &from, errmsg);
	if (result != 0)
		return result < 0 ? -1 : 0;
	if (postgres_file_read(path, &now, errmsg) < 0) {
		free(from);
		return -1;
	}
	out = open_memstream(&text, &size);
	if (out != NULL) {
		put_before(pg, out, from, now != NULL ? now : "");
		put_new(out, from, now != NULL ? now : "");
	}
	if (out == NULL || fclose(out) != 0)
		result = fail(errmsg, "out of memory");
	else {
		changes_add(changes, "%s: its settings are back", path);
		result = postgres_file_write(path, text, 0600, NULL, errmsg);
	}
	free(text);
	free(now);
	free(from);
	return result == 0 ? postgres_file_remove(kept, errmsg) : -1;
}

/* The cluster's goes with owned.conf: nothing would be archived any more. */
static void
say_archive_command(const struct postgres *pg, struct changes *changes)
{
	char ours[1024], users[1024];

	if (!postgres_find_setting(pg->owned_file, "archive_command", NULL,
	    ours, sizeof(ours)))
		return;
	postgres_user_value(pg, "archive_command", "", users, sizeof(users));
	if (strcmp(ours, users) != 0)
		changes_add(changes, "archive_command = '%s' was set by the "
		    "cluster: to go on archiving, set it in %s", ours,
		    pg->config_file);
}

int
postgres_give_back(const struct postgres *pg, char *changes,
    size_t changes_size, char *errmsg)
{
	struct changes list = { changes, changes_size, 0, false };
	char before[PATH_MAX + sizeof(BEFORE)], path[PATH_MAX];

	if (changes_size > 0)
		changes[0] = '\0';
	if (give_back_auto_conf(pg, &list, errmsg) != 0)
		return -1;
	say_archive_command(pg, &list);
	if (take_config(pg, false, &list, errmsg) != 0 ||
	    give_back_start_conf(pg, &list, errmsg) != 0 ||
	    give_back_units(pg, &list, errmsg) != 0)
		return -1;
	if (realpath(pg->config_file, path) == NULL)
		return 0;
	snprintf(before, sizeof(before), "%s%s", path, BEFORE);
	return postgres_file_remove(before, errmsg);
}

/* --- standby.signal ------------------------------------------------------- */

int
postgres_set_standby(const struct postgres *pg, bool standby, char *errmsg)
{
	char path[CONF_PATH_MAX];

	if (postgres_path(path, pg->data_dir, "standby.signal", errmsg) != 0)
		return -1;
	if (standby && access(path, F_OK) != 0 &&
	    postgres_file_write(path, "", 0600, NULL, errmsg) != 0)
		return -1;
	if (!standby && postgres_file_remove(path, errmsg) != 0)
		return -1;
	/* A recovery to some target would end in a promotion of its own. */
	if (postgres_path(path, pg->data_dir, "recovery.signal", errmsg) != 0)
		return -1;
	return postgres_file_remove(path, errmsg);
}

bool
postgres_is_standby_configured(const struct postgres *pg)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];

	return postgres_path(path, pg->data_dir, "standby.signal",
	    errmsg) == 0 && access(path, F_OK) == 0;
}
