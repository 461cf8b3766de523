/*
 * package_unit.c - determines which data directory a systemd unit of
 * PostgreSQL's RPM packages starts, and manages the file that disables the
 * unit.
 *
 * This code must never disable a unit whose data directory is different or
 * cannot be determined.
 */
#include "host/package_unit.h"

#include <errno.h>
#include <fnmatch.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/fail.h"
#include "lib/file.h"

#define RECORDS	  FAILOVERD_SYSCONFDIR "/failoverd"
#define SUFFIX	  ".disabled"
#define CONDITION "ConditionPathExists=!" RECORDS "/%n" SUFFIX
#define RECORD_HEAD                                                            \
	"# Written by failoverd, which alone starts this "                     \
	"data directory:\n# failoverctl detach removes this file.\n"
#define LONG_PATH_MAX (2 * (size_t)CONF_PATH_MAX)
#define BLANKS	      " \t\r\n"

/* ---- parsing a unit ---- */

struct systemd_unit {
	char command[LONG_PATH_MAX];   /* value of ExecStart */
	char variable[CONF_PATH_MAX];  /* PGDATA from Environment */
	char from_file[CONF_PATH_MAX]; /* PGDATA from EnvironmentFile */
	bool has_drop_in;
};

static const char *
base_name(const char *path)
{
	return strrchr(path, '/') + 1;
}

/*
 * Appends the matching files in systemd's unit directories to found, in order
 * of decreasing precedence.
 */
static void
find_files(const char *root, const char *name, const char *below, glob_t *found)
{
	static const char *const places[] = { "etc", "run", "usr/local/lib",
		"usr/lib", "lib" };
	char pattern[LONG_PATH_MAX];

	for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
		snprintf(pattern, sizeof(pattern),
		    "%.200s/%s/systemd/system/"
		    "%.200s%s",
		    root, places[i], name, below);
		(void)glob(pattern, found->gl_pathc > 0 ? GLOB_APPEND : 0, NULL,
		    found);
	}
}

/*
 * Returns the file whose base name follows "after" in alphabetical order.
 * Among files with the same name, the first in the list wins.
 */
static const char *
next_file(const glob_t *files, const char *after)
{
	const char *next = NULL, *name;

	for (size_t i = 0; i < files->gl_pathc; i++) {
		name = base_name(files->gl_pathv[i]);
		if (strcmp(name, after) > 0 &&
		    (next == NULL || strcmp(name, base_name(next)) < 0))
			next = files->gl_pathv[i];
	}
	return next;
}

/* Copies the first word of text, without quotes. */
static void
copy_word(const char *text, char word[CONF_PATH_MAX])
{
	text += strspn(text, BLANKS "\"'");
	snprintf(word, CONF_PATH_MAX, "%.*s", (int)strcspn(text, BLANKS "\"'"),
	    text);
}

static void
take_variable(const char *line, char value[CONF_PATH_MAX])
{
	static const char name[] = "PGDATA=";

	for (const char *at = line; (at = strstr(at, name)) != NULL; at++)
		if (at == line || strchr(BLANKS "\"'", at[-1]) != NULL)
			copy_word(at + strlen(name), value);
}

static void
read_environment(const char *root, const char *name, struct systemd_unit *unit)
{
	char path[LONG_PATH_MAX], word[CONF_PATH_MAX], line[LONG_PATH_MAX];
	FILE *file;

	copy_word(name + (name[0] == '-'), word);
	snprintf(path, sizeof(path), "%.200s%s", root, word);
	file = fopen(path, "re");
	if (file == NULL)
		return;
	while (fgets(line, sizeof(line), file) != NULL)
		if (line[strspn(line, BLANKS)] != '#')
			take_variable(line, unit->from_file);
	fclose(file);
}

/*
 * Returns the value that the line assigns to key, or NULL if the line does not
 * set that key.
 */
static const char *
value_of(const char *line, const char *key)
{
	line += strspn(line, BLANKS);
	if (strncmp(line, key, strlen(key)) != 0)
		return NULL;
	line += strlen(key);
	line += strspn(line, BLANKS);
	return *line == '=' ? line + 1 + strspn(line + 1, BLANKS) : NULL;
}

static void
read_file(const char *root, const char *path, struct systemd_unit *unit)
{
	FILE *file = fopen(path, "re");
	char line[LONG_PATH_MAX];
	const char *value;

	if (file == NULL)
		return;
	while (fgets(line, sizeof(line), file) != NULL) {
		if (strcmp(line, CONDITION "\n") == 0)
			unit->has_drop_in = true;
		/*
		 * In systemd, an empty condition resets all earlier conditions.
		 */
		value = strchr(line, '=');
		if (strncmp(line, "Condition", 9) == 0 && value != NULL &&
		    value[1 + strspn(value + 1, BLANKS)] == '\0')
			unit->has_drop_in = false;
		if ((value = value_of(line, "ExecStart")) != NULL)
			snprintf(unit->command, sizeof(unit->command), "%s",
			    value);
		if ((value = value_of(line, "Environment")) != NULL)
			take_variable(value, unit->variable);
		if ((value = value_of(line, "EnvironmentFile")) != NULL)
			read_environment(root, value, unit);
	}
	fclose(file);
}

/*
 * Reads a unit as systemd does: first the unit file, then the drop-ins in order
 * of their names.
 */
static void
read_unit(const char *root, const char *name, struct systemd_unit *unit)
{
	glob_t files = { 0 }, drop_ins = { 0 };

	memset(unit, 0, sizeof(*unit));
	find_files(root, name, "", &files);
	if (files.gl_pathc > 0)
		read_file(root, files.gl_pathv[0], unit);
	find_files(root, name, ".d/*.conf", &drop_ins);
	if (strchr(name, '-') != NULL)
		find_files(root, "postgresql-.service", ".d/*.conf", &drop_ins);
	for (const char *path = next_file(&drop_ins, ""); path != NULL;
	     path = next_file(&drop_ins, base_name(path)))
		read_file(root, path, unit);
	globfree(&files);
	globfree(&drop_ins);
}

/*
 * Finds the unit's data directory from the argument of -D, which is usually
 * PGDATA.  Returns false if the directory cannot be determined.
 */
static bool
find_directory(const struct systemd_unit *unit, char directory[CONF_PATH_MAX])
{
	const char *option = strstr(unit->command, " -D");

	if (option == NULL)
		return false;
	copy_word(option + 3, directory);
	if (strcmp(directory, "${PGDATA}") == 0 ||
	    strcmp(directory, "$PGDATA") == 0)
		memcpy(directory,
		    unit->from_file[0] != '\0' ? unit->from_file :
						 unit->variable,
		    CONF_PATH_MAX);
	return directory[0] == '/' && strpbrk(directory, "$%\\") == NULL;
}

/* ---- the file that disables a unit ---- */

static void
record_path(const char *root, const char *unit, char path[LONG_PATH_MAX])
{
	snprintf(path, LONG_PATH_MAX, "%.200s" RECORDS "/%.200s" SUFFIX, root,
	    unit);
}

enum package_unit_state
package_unit_judge(const char *root, const char *unit, const char *data_dir)
{
	char directory[CONF_PATH_MAX], path[LONG_PATH_MAX];
	struct systemd_unit parsed;

	if (strcmp(unit, "postgresql.service") != 0 &&
	    fnmatch("postgresql-*.service", unit, 0) != 0)
		return PACKAGE_UNIT_UNKNOWN;
	read_unit(root, unit, &parsed);
	if (!find_directory(&parsed, directory))
		return PACKAGE_UNIT_UNKNOWN;
	if (!file_is_same(directory, data_dir))
		return PACKAGE_UNIT_OTHER_DATA;
	if (!parsed.has_drop_in)
		return PACKAGE_UNIT_UNCONTROLLED;
	record_path(root, unit, path);
	if (access(path, F_OK) == 0)
		return PACKAGE_UNIT_DISABLED;
	*strrchr(path, '/') = '\0';
	return access(path, W_OK | X_OK) == 0 ? PACKAGE_UNIT_STARTABLE :
						PACKAGE_UNIT_UNCONTROLLED;
}

bool
package_unit_next(const char *root, const char *data_dir,
    enum package_unit_state state, char unit[PACKAGE_UNIT_MAX])
{
	glob_t files = { 0 };
	const char *path;

	find_files(root, "postgresql*.service", "", &files);
	for (path = next_file(&files, unit); path != NULL;
	     path = next_file(&files, base_name(path)))
		if (strlen(base_name(path)) < PACKAGE_UNIT_MAX &&
		    package_unit_judge(root, base_name(path), data_dir) ==
			state)
			break;
	snprintf(unit, PACKAGE_UNIT_MAX, "%s",
	    path != NULL ? base_name(path) : "");
	globfree(&files);
	return unit[0] != '\0';
}

int
package_unit_disable(const char *root, const char *unit, const char *data_dir,
    char *errmsg)
{
	char path[LONG_PATH_MAX], text[LONG_PATH_MAX];
	struct file_writing how = {
		.bytes = text, .mode = 0644, .sync = FILE_SYNC_ALL
	};

	snprintf(text, sizeof(text), RECORD_HEAD "%.*s\n", CONF_PATH_MAX,
	    data_dir);
	how.len = strlen(text);
	record_path(root, unit, path);
	return file_write(path, &how, errmsg);
}

static bool
is_record_of(const char *path, const char *data_dir)
{
	char text[LONG_PATH_MAX], errmsg[ERRMSG_MAX], *directory;

	if (file_read_text(path, text, sizeof(text), errmsg) != 0 ||
	    (directory = strstr(text, "\n/")) == NULL)
		return false;
	directory++;
	directory[strcspn(directory, "\n")] = '\0';
	return file_is_same(directory, data_dir);
}

int
package_unit_hand_back(const char *root, const char *data_dir,
    char unit[PACKAGE_UNIT_MAX], char *errmsg)
{
	glob_t records = { 0 };
	char pattern[LONG_PATH_MAX];
	int result = 0;

	unit[0] = '\0';
	record_path(root, "*.service", pattern);
	(void)glob(pattern, 0, NULL, &records);
	for (size_t i = 0; i < records.gl_pathc && result == 0; i++) {
		const char *path = records.gl_pathv[i], *name = base_name(path);

		if (!is_record_of(path, data_dir))
			continue;
		snprintf(unit, PACKAGE_UNIT_MAX, "%.*s",
		    (int)(strlen(name) - strlen(SUFFIX)), name);
		if (unlink(path) != 0)
			result = fail(errmsg,
			    "could not remove file \"%.300s\": %s", path,
			    strerror(errno));
		else
			result = file_sync_parent(path, errmsg) == 0 ? 1 : -1;
	}
	globfree(&records);
	return result;
}
