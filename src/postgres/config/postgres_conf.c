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
#include <sys/stat.h>
#include <unistd.h>

#include "core/archive_command.h"
#include "core/mutant.h"
#include "host/package_unit.h"
#include "host/postgres_setting.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/file_shared.h"
#include "lib/log.h"
#include "postgres/page_list.h"
#include "postgres/command_line.h"
#include "postgres/postgres_cluster_files.h"
#include "postgres/postgres_fallback.h"

#define BEFORE		".before-failoverd"
#define START_TEXT	"# Written by failoverd, which alone starts this " \
	"cluster:\n# failoverctl detach restores what was here before.\n" \
	"disabled\n"

/* --- The user's files ----------------------------------------------------- */

struct changes {
	char *text;
	size_t size, len;
	bool dry_run;
	unsigned patience_ms;		/* what is left of it */
	const struct postgres *pg;
	char *errmsg;
	const char *path;		/* of the file that is being changed */
	bool has_removed;		/* a setting of ALTER SYSTEM */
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

typedef int rewrite_fn(void *changes, const char *text, struct text_buffer *out);

/*
 * Reads and changes one file, anew for as long as somebody is saving it.  The
 * first original stays as keep_as, unless that is NULL.
 */
static int
change_file(struct changes *changes, const char *path, rewrite_fn *rewrite,
    const char *keep_as)
{
	const struct config_edit edit = { rewrite, changes, keep_as,
	    .mode = path == changes->pg->start_conf ? 0644 : 0600,
	    .dry_run = changes->dry_run };
	size_t len = changes->len;
	int result;

	changes->path = path;
	do {
		result = postgres_edit(path, edit, changes->errmsg);
		if (result < 0 && changes->len > len) {
			changes->len = len;
			changes->text[len] = '\0';
		}
	} while (file_try_again(result, &changes->patience_ms));
	changes->path = NULL;
	return result < 0 ? result : 0;
}

/*
 * The configuration without any include of ours, then, if add is set, with
 * ours as the last lines.  Otherwise the cluster's values take the place of the
 * line that included them.
 */
static int
set_include(struct changes *changes, bool add, const char *text,
    struct text_buffer *out)
{
	const struct postgres *pg = changes->pg;
	const char *path = changes->path;

	/* An editor may have renamed it away. */
	if (text == NULL)
		return file_await_saved(path, 0, changes->errmsg) != 0 ?
		    FILE_BEING_SAVED : fail(changes->errmsg, "could not find "
		    "file \"%.300s\": %s", path, strerror(ENOENT));
	CONFIG_EACH_LINE(line, text) {
		if (config_line_has(&line, POSTGRES_CLUSTER_MARK)) {
			if (!add && cluster_files_put_values(pg, out,
			    changes->errmsg) != 0)
				return -1;
		} else if (add && command_line_replaces(&line))
			continue;
		else if (line.include != INCLUDE_FILE ||
		    (strcmp(line.value, pg->owned_file) != 0 &&
		    !config_line_has(&line, POSTGRES_INCLUDE_MARK)))
			postgres_put_line(out, &line);
	}
	if (add) {
		command_line_put(out);
		cluster_files_put_include(pg, out);
		postgres_put_include(out, "include", pg->owned_file,
		    POSTGRES_INCLUDE_MARK);
	}
	/* The include may be in the part that is yet to be written. */
	if (out->text == NULL || strcmp(out->text, text) == 0)
		return add ? 0 : file_check_saved(path, text, changes->errmsg);
	if (strstr(add ? out->text : text, POSTGRES_CLUSTER_MARK) != NULL)
		changes_add(changes, add ? "%s: includes %s" :
		    "%s: now contains the values from %s", path,
		    POSTGRES_CLUSTER_CONF);
	changes_add(changes, add ? "%s: the last line includes %s" :
	    "%s: no longer includes %s", path, pg->owned_file);
	return 0;
}

static int
take_config(void *changes, const char *text, struct text_buffer *out)
{
	return set_include(changes, true, text, out);
}

static int
give_back_config(void *changes, const char *text, struct text_buffer *out)
{
	return set_include(changes, false, text, out);
}

/* The word of a start.conf: the first that is no comment. */
static void
start_word(const char *text, char *word, size_t size)
{
	snprintf(word, size, "auto");
	CONFIG_EACH_LINE(line, text)
		if (!line.is_comment) {
			snprintf(word, size, "%.*s", (int)strcspn(line.word,
			    " \t\r\n#"), line.word);
			return;
		}
}

void
postgres_start_word(const struct postgres *pg, char *word, size_t size)
{
	char errmsg[ERRMSG_MAX], *text = NULL;

	if (pg->start_conf[0] == '\0' ||
	    file_load(pg->start_conf, &text, errmsg) < 0)
		snprintf(word, size, "unknown");
	else
		start_word(text, word, size);
	free(text);
}

static int
take_start_conf(void *arg, const char *text, struct text_buffer *out)
{
	struct changes *changes = arg;
	char word[32];

	start_word(text, word, sizeof(word));
	if (strcmp(word, "disabled") != 0) {
		changes_add(changes, "%s: \"%s\" is changed to \"disabled\", "
		    "so that only failoverd starts this cluster", changes->path,
		    word);
		text = START_TEXT;
	}
	text_add(out, "%s", text);
	return 0;
}

/* The user's files, and where their originals stay. */
struct user_files {
	char config[PATH_MAX], config_before[PATH_MAX + sizeof(BEFORE)];
	char auto_conf[PATH_MAX], auto_before[PATH_MAX], start_before[PATH_MAX];
};

static struct user_files
user_files_of(const struct postgres *pg)
{
	struct user_files f;

	if (realpath(pg->config_file, f.config) == NULL)
		snprintf(f.config, PATH_MAX, "%s", pg->config_file);
	snprintf(f.config_before, sizeof(f.config_before), "%s" BEFORE, f.config);
	snprintf(f.start_before, PATH_MAX, "%s" BEFORE, pg->start_conf);
	snprintf(f.auto_conf, PATH_MAX, "%s/" POSTGRES_AUTO_CONF, pg->data_dir);
	/* Not beside it: a clone would take that along. */
	snprintf(f.auto_before, PATH_MAX, "%s/" POSTGRES_AUTO_CONF BEFORE,
	    pg->state_dir);
	return f;
}

static int
take_auto_conf(void *arg, const char *text, struct text_buffer *out)
{
	struct changes *changes = arg;
	const bool running = postgres_is_running(changes->pg, NULL);
	char list[POSTGRES_LISTEN_MAX];

	CONFIG_EACH_LINE(line, text) {
		const bool defeats = postgres_defeats_owned(changes->pg,
		    line.name, line.value);

		if (!defeats || running)
			postgres_put_line(out, &line);
		changes->has_removed |= defeats && !running;
		if (defeats)
			changes_add(changes, "%s: setting \"%s\" %s",
			    changes->path, line.name, changes->dry_run ?
			    "is removed, until failoverctl detach" :
			    running ? "overrides failoverd's value; run ALTER "
			    "SYSTEM RESET" : "is removed");
	}
	if (!running && !config_line_find(text, "listen_addresses", NULL) &&
	    postgres_find_removed_listen(changes->pg, list, sizeof(list))) {
		text_end_line(out);
		postgres_put_setting(out, "listen_addresses", list);
		changes_add(changes, "%s: setting \"listen_addresses\" is put "
		    "back", changes->path);
	}
	return 0;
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
take_files(const struct postgres *pg, struct changes *changes)
{
	const struct user_files files = user_files_of(pg);
	int result = 0;

	if (changes->size > 0)
		changes->text[0] = '\0';
	if (!changes->dry_run)
		make_stats_directory(pg);
	/* These two first: from here on nobody else starts it. */
	take_units(pg, changes);
	if (pg->start_conf[0] != '\0')
		result = change_file(changes, pg->start_conf, take_start_conf,
		    files.start_before);
	if (result == 0)
		result = change_file(changes, files.config, take_config,
		    files.config_before);
	return result != 0 ? result : change_file(changes, files.auto_conf,
	    take_auto_conf, files.auto_before);
}

int
postgres_take_over(const struct postgres *pg, bool dry_run, char *changes,
    size_t changes_size, char *errmsg)
{
	struct changes list = { changes, changes_size, 0, dry_run,
	    FILE_PATIENTLY_MS, pg, errmsg, NULL, false };

	return take_files(pg, &list);
}

int
postgres_take_back(const struct postgres *pg, bool patient, char *changes,
    size_t changes_size, bool *has_removed, char *errmsg)
{
	struct changes list = { changes, changes_size, 0, false,
	    patient ? FILE_PATIENTLY_MS : 0, pg, errmsg, NULL, false };
	const int result = take_files(pg, &list);

	*has_removed = result == 0 && list.has_removed;
	return result;
}

int
postgres_renew_includes(const struct postgres *pg, char *errmsg)
{
	struct changes none = { NULL, 0, 0, false, FILE_PATIENTLY_MS, pg,
	    errmsg, NULL, false };
	const struct user_files files = user_files_of(pg);

	return change_file(&none, files.config, take_config,
	    files.config_before);
}

int
postgres_check_include(const struct postgres *pg, char *errmsg)
{
	bool found = RULE_OFF("reload-needs-include");
	unsigned overriding = 0;
	char *text;

	/* PostgreSQL keeps all its settings if it cannot read the file. */
	if (file_load(pg->config_file, &text, errmsg) != 0)
		return 0;
	CONFIG_EACH_LINE(line, text)
		if (line.include == INCLUDE_FILE &&
		    strcmp(line.value, pg->owned_file) == 0) {
			found = true;
			overriding = 0;
		} else if (strcmp(line.name, "synchronous_standby_names") == 0 &&
		    !RULE_OFF("reload-not-overridden"))
			overriding = line.number;
	free(text);
	if ((found && overriding == 0) || postgres_uses_substitute_conf(pg))
		return 0;
	if (found)
		return fail(errmsg, "PostgreSQL was not reloaded, because line "
		    "%u of \"%.200s\" overrides failoverd's "
		    "synchronous_standby_names", overriding, pg->config_file);
	return file_await_saved(pg->config_file, 0, errmsg) != 0 ? -1 :
	    fail(errmsg, "PostgreSQL was not reloaded, because \"%.200s\" lacks "
	    "the line include '%.200s'", pg->config_file, pg->owned_file);
}

int
postgres_reload(const struct postgres *pg, char *errmsg)
{
	return postgres_check_include(pg, errmsg) != 0 ? -1 :
	    postgres_reload_unchecked(pg, errmsg);
}

static int
give_back_start_conf(void *arg, const char *now, struct text_buffer *out)
{
	struct changes *changes = arg;
	const struct user_files files = user_files_of(changes->pg);
	char *text;

	if (file_load(files.start_before, &text, changes->errmsg) < 0)
		return -1;
	if (text != NULL || (now != NULL && strcmp(now, START_TEXT) == 0)) {
		changes_add(changes, "%s: restored", changes->path);
		/* Without the copy: what Debian gives a new cluster. */
		now = text != NULL ? text : "auto\n";
	}
	text_add(out, "%s", now != NULL ? now : "");
	free(text);
	return 0;
}

/*
 * Every line from before, but of a setting that now has too that one's; of the
 * others only what was taken out by us: the rest was reset since.  Then what
 * was set since.  PostgreSQL is stopped.
 */
static int
give_back_auto_conf(void *arg, const char *now, struct text_buffer *out)
{
	struct changes *changes = arg;
	const struct user_files files = user_files_of(changes->pg);
	struct config_line current;
	char *from;

	if (file_load(files.auto_before, &from, changes->errmsg) != 0)
		return -1;
	CONFIG_EACH_LINE(line, from)
		if (line.name[0] != '\0' &&
		    config_line_find(now, line.name, &current))
			postgres_put_line(out, &current);
		else if (line.name[0] == '\0' ||
		    postgres_is_owned_setting(line.name))
			postgres_put_line(out, &line);
	CONFIG_EACH_LINE(line, now)
		if (line.name[0] != '\0' &&
		    !config_line_find(from, line.name, NULL))
			postgres_put_line(out, &line);
	changes_add(changes, "%s: restored the settings that failoverd had "
	    "removed", changes->path);
	free(from);
	return 0;
}

/* The cluster's goes with owned.conf: nothing would be archived any more. */
static void
say_archive_command(const struct postgres *pg, struct changes *changes)
{
	struct text_buffer quoted = { 0 };
	char ours[1024], users[1024];

	if (!postgres_find_setting(pg->owned_file, POSTGRES_ARCHIVE_MARK, NULL,
	    ours, sizeof(ours)) && !postgres_find_setting(pg->owned_file,
	    "archive_command", NULL, ours, sizeof(ours)))
		return;
	postgres_user_value(pg, "archive_command", "", users, sizeof(users));
	if (strcmp(ours, users) == 0)
		return;
	if (strstr(ours, "$" REPOSITORY_VARIABLE) != NULL) {
		changes_add(changes, "WAL is no longer archived and no backups "
		    "are taken, because both need the agent; set up pgBackRest "
		    "or another backup tool yourself");
		return;
	}
	text_add_quoted(&quoted, QUOTE_SETTING, ours);
	if (quoted.text != NULL)
		changes_add(changes, "archive_command = %s was set by "
		    "failoverd; to continue archiving, add this setting and "
		    "archive_mode = on to %s", quoted.text, pg->config_file);
	free(quoted.text);
}

int
postgres_give_back(const struct postgres *pg, char *changes,
    size_t changes_size, char *errmsg)
{
	struct changes list = { changes, changes_size, 0, false,
	    FILE_PATIENTLY_MS, pg, errmsg, NULL, false };
	const struct user_files files = user_files_of(pg);

	if (changes_size > 0)
		changes[0] = '\0';
	if (file_exists(files.auto_before, errmsg) != 0 &&
	    (change_file(&list, files.auto_conf, give_back_auto_conf, NULL) !=
		    0 ||
		file_remove(files.auto_before, errmsg) != 0))
		return -1;
	say_archive_command(pg, &list);
	(void)unlink(PATH_JOIN(pg->data_dir, PAGE_LIST_FILE));
	if (change_file(&list, files.config, give_back_config, NULL) != 0 ||
	    cluster_files_remove(pg, errmsg) != 0)
		return -1;
	if (pg->start_conf[0] != '\0' &&
	    (change_file(&list, pg->start_conf, give_back_start_conf, NULL) !=
		    0 ||
		file_remove(files.start_before, errmsg) != 0))
		return -1;
	return give_back_units(pg, &list, errmsg) != 0 ?
	    -1 :
	    file_remove(files.config_before, errmsg);
}

/* --- standby.signal ------------------------------------------------------- */

int
postgres_set_standby(const struct postgres *pg, bool standby, char *errmsg)
{
	const char *path = PATH_JOIN(pg->data_dir, "standby.signal");

	if (standby && access(path, F_OK) != 0 &&
	    file_replace(path, "", file_mode_in(pg->data_dir), errmsg) != 0)
		return -1;
	if (!standby && file_remove(path, errmsg) != 0)
		return -1;
	/* A recovery to some target would end in a promotion of its own. */
	return file_remove(PATH_JOIN(pg->data_dir, "recovery.signal"), errmsg);
}

bool
postgres_is_standby_configured(const struct postgres *pg)
{
	return access(PATH_JOIN(pg->data_dir, "standby.signal"), F_OK) == 0;
}
