/*
 * postgres_conf.c - our marks in the user's files.
 *
 * Owns one include in postgresql.conf, Debian's start.conf, the record that
 * disables the unit of an RPM, and settings of ours in postgresql.auto.conf.
 * Must never change anything else of the user's, nor replace a file that
 * somebody is saving.
 */
#include "postgres/postgres.h"

#include <errno.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/package_unit.h"
#include "host/postgres_file.h"
#include "lib/fail.h"
#include "lib/file_shared.h"
#include "lib/log.h"
#include "postgres/postgres_cluster_files.h"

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
	unsigned patience_ms;		/* what is left of it */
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

typedef int change_fn(const struct postgres *pg, struct changes *changes,
    char *errmsg);

/* Reads and changes one file, anew for as long as somebody is saving it. */
static int
change_file(change_fn *change, const struct postgres *pg,
    struct changes *changes, char *errmsg)
{
	size_t len = changes->len;
	int result;

	do {
		result = change(pg, changes, errmsg);
		if (result != 0 && changes->len > len) {
			changes->len = len;
			changes->text[len] = '\0';
		}
	} while (file_try_again(result, &changes->patience_ms));
	return result;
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
 * ours as the last lines.  Otherwise the cluster's values take the place of the
 * line that included them.  To be freed; NULL: it could not be made.
 */
static char *
edit_config(const struct postgres *pg, const char *text, bool add)
{
	char quoted[2 * CONF_PATH_MAX], *result = NULL, *line;
	bool failed = false;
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
		if (strstr(line, POSTGRES_CLUSTER_MARK) != NULL)
			failed |= !add && cluster_files_put_values(pg, out) != 0;
		else if (!is_our_include(pg, line))
			fprintf(out, "%s\n", line);
		free(line);
	}
	if (add)
		cluster_files_put_include(pg, out);
	if (add && postgres_quote_setting(pg->owned_file, quoted,
	    sizeof(quoted)) == 0)
		fprintf(out, "include %s\t%s\n", quoted,
		    POSTGRES_INCLUDE_MARK);
	if (fclose(out) != 0 || *text != '\0' || failed) {
		free(result);
		return NULL;
	}
	return result;
}

/* Replaces text with edited.  The first original stays as the file before. */
static int
replace_and_keep(const char *path, const char *text, const char *edited,
    const char *before, mode_t mode, char *errmsg)
{
	if (file_check_saved(path, text, errmsg) != 0)
		return FILE_BEING_SAVED;
	if (text != NULL && access(before, F_OK) != 0 &&
	    postgres_file_write(before, text, 0600, NULL, errmsg) != 0)
		return -1;
	return file_replace_saved(path, text, edited, mode, errmsg);
}

/* A rename must replace the file, not a link to it. */
static int
read_config(const struct postgres *pg, char path[PATH_MAX], char **text,
    char *errmsg)
{
	int result = 1;

	if (realpath(pg->config_file, path) == NULL)
		fail(errmsg, "could not find file \"%.300s\": %s",
		    pg->config_file, strerror(errno));
	else if (strlen(path) >= CONF_PATH_MAX)
		result = fail(errmsg, "path \"%.300s\" is too long", path);
	else
		result = postgres_file_read(path, text, errmsg);
	if (result <= 0)
		return result;
	/* An editor may have renamed it away. */
	return file_await_saved(pg->config_file, 0, errmsg) != 0 ?
	    FILE_BEING_SAVED : -1;
}

static int
set_include(const struct postgres *pg, bool add, struct changes *changes,
    char *errmsg)
{
	char path[PATH_MAX], before[PATH_MAX + sizeof(BEFORE)];
	char *text = NULL, *edited;
	int result = read_config(pg, path, &text, errmsg);

	if (result != 0)
		return result;
	snprintf(before, sizeof(before), "%s%s", path, BEFORE);
	edited = edit_config(pg, text, add);
	if (edited == NULL)
		result = fail(errmsg, "could not rewrite \"%s\": %s", path,
		    strerror(errno));
	else if (strcmp(edited, text) != 0) {
		if (strstr(add ? edited : text, POSTGRES_CLUSTER_MARK) != NULL)
			changes_add(changes, add ? "%s: includes %s" :
			    "%s: now contains the values from %s", path,
			    POSTGRES_CLUSTER_CONF);
		changes_add(changes, add ? "%s: the last line includes %s" :
		    "%s: no longer includes %s", path, pg->owned_file);
		if (!add)
			result = file_replace_saved(path, text, edited, 0600,
			    errmsg);
		else if (!changes->dry_run)
			result = replace_and_keep(path, text, edited, before,
			    0600, errmsg);
	} else if (!add)
		/* The include may be in the part that is yet to be written. */
		result = file_check_saved(path, text, errmsg);
	free(edited);
	free(text);
	return result;
}

static int
take_config(const struct postgres *pg, struct changes *changes, char *errmsg)
{
	return set_include(pg, true, changes, errmsg);
}

static int
give_back_config(const struct postgres *pg, struct changes *changes,
    char *errmsg)
{
	return set_include(pg, false, changes, errmsg);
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
	char before[CONF_PATH_MAX + sizeof(BEFORE)], word[32], *text = NULL;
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
	changes_add(changes, "%s: \"%s\" is changed to \"disabled\", so that "
	    "only failoverd starts this cluster", pg->start_conf, word);
	snprintf(before, sizeof(before), "%s%s", pg->start_conf, BEFORE);
	result = changes->dry_run ? 0 : replace_and_keep(pg->start_conf, text,
	    START_TEXT, before, 0644, errmsg);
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
take_auto_conf(const struct postgres *pg, struct changes *changes,
    char *errmsg)
{
	char path[CONF_PATH_MAX], before[CONF_PATH_MAX], name[128];
	char *text, *edited = NULL, *line;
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
			    running ? "%s: setting \"%s\" overrides "
			    "failoverd's value; run ALTER SYSTEM RESET"
			    : "%s: setting \"%s\" "
			    POSTGRES_REMOVED, path, name);
		}
		free(line);
	}
	if (out == NULL || fclose(out) != 0 || *at != '\0')
		result = fail(errmsg, "out of memory");
	else if (changed && !running && !changes->dry_run)
		result = auto_conf_before(pg, before, errmsg) != 0 ? -1 :
		    replace_and_keep(path, text, edited, before, 0600, errmsg);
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

	while (package_unit_next("", pg->data_dir, PACKAGE_UNIT_STARTABLE, unit)) {
		if (changes->dry_run || package_unit_disable("", unit,
		    pg->data_dir, errmsg) == 0)
			changes_add(changes, "%s: disabled, so that only "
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

	while ((result = package_unit_hand_back("", pg->data_dir, unit,
	    errmsg)) > 0)
		changes_add(changes, "%s: restored", unit);
	return result;
}

static int
take_files(const struct postgres *pg, struct changes *changes, char *errmsg)
{
	int result;

	if (changes->size > 0)
		changes->text[0] = '\0';
	if (!changes->dry_run)
		make_stats_directory(pg);
	/* These two first: from here on nobody else starts it. */
	take_units(pg, changes);
	result = change_file(take_start_conf, pg, changes, errmsg);
	if (result == 0)
		result = change_file(take_config, pg, changes, errmsg);
	return result != 0 ? result : change_file(take_auto_conf, pg, changes,
	    errmsg);
}

int
postgres_take_over(const struct postgres *pg, bool dry_run, char *changes,
    size_t changes_size, char *errmsg)
{
	struct changes list = { changes, changes_size, 0, dry_run,
	    FILE_PATIENTLY_MS };

	return take_files(pg, &list, errmsg);
}

int
postgres_take_over_now(const struct postgres *pg, char *changes,
    size_t changes_size, char *errmsg)
{
	struct changes list = { changes, changes_size, 0, false, 0 };

	return take_files(pg, &list, errmsg);
}

int
postgres_renew_includes(const struct postgres *pg, char *errmsg)
{
	struct changes none = { NULL, 0, 0, false, FILE_PATIENTLY_MS };

	return change_file(take_config, pg, &none, errmsg);
}

static int
give_back_start_conf(const struct postgres *pg, struct changes *changes,
    char *errmsg)
{
	char before[CONF_PATH_MAX + sizeof(BEFORE)], *text, *now = NULL;
	int result = 0;

	if (pg->start_conf[0] == '\0')
		return 0;
	snprintf(before, sizeof(before), "%s%s", pg->start_conf, BEFORE);
	if (postgres_file_read(before, &text, errmsg) < 0 ||
	    postgres_file_read(pg->start_conf, &now, errmsg) < 0)
		result = -1;
	else if (text != NULL || (now != NULL &&
	    strcmp(now, START_TEXT) == 0)) {
		changes_add(changes, "%s: restored", pg->start_conf);
		/* Without the copy: what Debian gives a new cluster. */
		result = file_replace_saved(pg->start_conf, now,
		    text != NULL ? text : "auto\n", 0644, errmsg);
		if (result == 0)
			result = postgres_file_remove(before, errmsg);
	}
	free(now);
	free(text);
	return result;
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
		changes_add(changes, "%s: restored the settings that failoverd "
		    "had removed", path);
		result = file_replace_saved(path, now, text, 0600, errmsg);
	}
	free(text);
	free(now);
	free(from);
	return result == 0 ? postgres_file_remove(kept, errmsg) : result;
}

/* The cluster's goes with owned.conf: nothing would be archived any more. */
static void
say_archive_command(const struct postgres *pg, struct changes *changes)
{
	char ours[1024], users[1024];

	if (!postgres_find_setting(pg->owned_file, POSTGRES_ARCHIVE_MARK, NULL,
	    ours, sizeof(ours)) && !postgres_find_setting(pg->owned_file,
	    "archive_command", NULL, ours, sizeof(ours)))
		return;
	postgres_user_value(pg, "archive_command", "", users, sizeof(users));
	if (strcmp(ours, users) != 0)
		changes_add(changes, "archive_command = '%s' was set by "
		    "failoverd; to continue archiving, add this setting to %s",
		    ours,
		    pg->config_file);
}

int
postgres_give_back(const struct postgres *pg, char *changes,
    size_t changes_size, char *errmsg)
{
	struct changes list = { changes, changes_size, 0, false,
	    FILE_PATIENTLY_MS };
	char before[PATH_MAX + sizeof(BEFORE)], path[PATH_MAX];

	if (changes_size > 0)
		changes[0] = '\0';
	if (change_file(give_back_auto_conf, pg, &list, errmsg) != 0)
		return -1;
	say_archive_command(pg, &list);
	if (change_file(give_back_config, pg, &list, errmsg) != 0 ||
	    cluster_files_remove(pg, errmsg) != 0 ||
	    change_file(give_back_start_conf, pg, &list, errmsg) != 0 ||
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
	    postgres_file_write(path, "", postgres_file_mode(pg->data_dir),
	    NULL, errmsg) != 0)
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
