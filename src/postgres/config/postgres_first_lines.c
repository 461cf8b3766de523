/*
 * postgres_first_lines.c - the lines at the top of a new cluster's postgresql.conf,
 * with which backups and logical replication need no restart later.
 *
 * They come first, so that any setting of the user's overrides them.  A line that
 * the user has edited is never changed again.
 */
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/stat.h>

#include "core/texts.h"
#include "host/postgres_setting.h"
#include "lib/file.h"
#include "lib/file_shared.h"
#include "lib/harmless.h"
#include "lib/log.h"
#include "postgres/postgres.h"

/* The hash tells a line of ours from one whose value the user has edited. */
static void
put_archive_line(struct text_buffer *out, const char *command)
{
	text_add(out, "archive_command = ");
	text_add_quoted(out, QUOTE_SETTING, command);
	if (strcmp(command, NO_ARCHIVE) == 0)
		text_add(out, "\t# This keeps no WAL.\n");
	else
		text_add(out,
		    "\t# failoverd copies this from the primary "
		    "(%08x).\n",
		    (unsigned)fnv_add_text(FNV_BEGIN, command));
}

struct following {
	const char *in_effect, *wanted;
};

static int
put_followed(void *arg, const char *text, struct text_buffer *out)
{
	const struct following *f = arg;
	struct text_buffer ours = { 0 };

	put_archive_line(&ours, f->in_effect);
	CONFIG_EACH_LINE(line, text)
		if (ours.text != NULL &&
		    strncmp(line.text, ours.text, strlen(ours.text)) == 0)
			put_archive_line(out, f->wanted);
		else
			postgres_put_line(out, &line);
	free(ours.text);
	return text != NULL ? 0 : FILE_BEING_SAVED;
}

bool
postgres_follow_archive_command(const struct postgres *pg, const char *command)
{
	char value[POSTGRES_VALUE_MAX], errmsg[ERRMSG_MAX] = "";
	struct following f = { value,
		command[0] != '\0' ? command : NO_ARCHIVE };
	char shown[HARMLESS_SIZE];
	struct stat st;
	int result;

	/* With "always" the standby would archive beside the primary. */
	postgres_user_value(pg, "archive_mode", "", value, sizeof(value));
	if (strcasecmp(value, "always") == 0 ||
	    postgres_user_command(pg, "archive_library", value,
		sizeof(value)) ||
	    !postgres_user_value(pg, "archive_command", "", value,
		sizeof(value)) ||
	    strcmp(value, f.wanted) == 0)
		return false;
	result = postgres_edit(pg->config_file,
	    (struct config_edit){ put_followed, &f, .dry_run = true }, errmsg);
	/* Debian lets everybody read the file, unlike postgresql.auto.conf. */
	if (result > 0 &&
	    strcmp(harmless_command(f.wanted, shown), f.wanted) != 0 &&
	    stat(pg->config_file, &st) == 0 && (st.st_mode & S_IROTH) != 0) {
		log_warning("act",
		    "closing \"%s\" to other users, because "
		    "archive_command may have a secret",
		    pg->config_file);
		if (chmod(pg->config_file, st.st_mode & (S_IRWXU | S_IRWXG)) !=
		    0)
			result = file_fail(errmsg, "change the mode of",
			    pg->config_file);
	}
	if (result > 0)
		result = postgres_edit(pg->config_file,
		    (struct config_edit){ put_followed, &f, .mode = 0600 },
		    errmsg);
	if (result == -1)
		log_warning("act",
		    "could not copy the primary's "
		    "archive_command: %s",
		    errmsg);
	return result > 0;
}

static int
put_first_settings(void *arg, const char *text, struct text_buffer *out)
{
	const struct postgres *pg = *(const struct postgres **)arg;
	char value[16];

	text_add(out, NEW_CLUSTER_MARK "\nwal_level = logical\n");
	if (!postgres_user_value(pg, "archive_mode", "", value,
		sizeof(value)) &&
	    !postgres_user_value(pg, "archive_library", "", value,
		sizeof(value)) &&
	    !postgres_user_value(pg, "archive_command", "", value,
		sizeof(value))) {
		text_add(out, "archive_mode = on\n");
		put_archive_line(out, NO_ARCHIVE);
	}
	text_add(out, "\n%s", text != NULL ? text : "");
	return text != NULL ? 0 : FILE_BEING_SAVED;
}

int
postgres_set_up_new(const struct postgres *pg, char *errmsg)
{
	const struct config_edit edit = { put_first_settings, &pg,
		.at_once = true };

	return postgres_edit(pg->config_file, edit, errmsg) < 0 ? -1 : 0;
}

bool
postgres_user_command(const struct postgres *pg, const char *name, char *value,
    size_t size)
{
	postgres_user_value(pg, name, "", value, size);
	if (strcmp(value, NO_ARCHIVE) == 0)
		value[0] = '\0';
	return value[0] != '\0';
}
