/*
 * manager.c - who else manages this data directory: its process, its unit, and
 * the files that it leaves behind.
 *
 * Must never take the manager of another database, or of a container, for one of
 * this; one of which nothing can be read may be.
 */
#include "manager.h"

#include <dirent.h>
#include <glob.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "file.h"
#include "patroni.h"
#include "yaml_find.h"

#define WORDS_MAX	64
#define PLACE_MAX	(2 * CONF_PATH_MAX + 64)

struct process {
	pid_t pid;
	char text[8192];
	const char *words[WORDS_MAX];
	size_t count, first;	/* of its arguments, behind the program */
};

/* ---- /proc ---- */

/* Strings that end in NUL; how many bytes. */
static size_t
read_strings(pid_t pid, const char *name, char *text, size_t size)
{
	char path[64];
	size_t len = 0;
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%d/%s", (int)pid, name);
	file = fopen(path, "re");
	if (file != NULL) {
		len = fread(text, 1, size - 1, file);
		(void)fclose(file);
	}
	text[len] = '\0';
	return len;
}

bool
manager_environment(pid_t pid, const char *name, char *value, size_t size)
{
	char text[PATRONI_FILE_MAX];
	size_t at, len = read_strings(pid, "environ", text, sizeof(text));

	for (at = 0; at < len; at += strlen(text + at) + 1)
		if (strncmp(text + at, name, strlen(name)) == 0 &&
		    text[at + strlen(name)] == '=') {
			snprintf(value, size, "%s", text + at + strlen(name) + 1);
			return true;
		}
	return false;
}

/* A path that it was given, as it is reached from here. */
static const char *
as_seen_by(const struct process *process, const char *name, char *path)
{
	snprintf(path, PLACE_MAX, "/proc/%d/%s/%.*s", (int)process->pid,
	    name[0] == '/' ? "root" : "cwd", CONF_PATH_MAX, name);
	return path;
}

static const char *
base_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? slash + 1 : path;
}

static enum manager_kind
kind_of(struct process *process)
{
	static const char *const programs[] = { [MANAGER_PATRONI] = "patroni",
		[MANAGER_AUTO_FAILOVER] = "pg_autoctl",
		[MANAGER_REPMGR] = "repmgrd", [MANAGER_STOLON] = "stolon-keeper" };
	size_t at, len = read_strings(process->pid, "cmdline", process->text,
	    sizeof(process->text));
	const char *name = base_name(process->text), *next;
	unsigned kind;

	for (at = 0, process->count = 0; at < len && process->count < WORDS_MAX;
	    at += strlen(process->text + at) + 1)
		process->words[process->count++] = process->text + at;
	process->first = 1;
	if (strncmp(name, "python", 6) == 0 || strstr(name, "-python") != NULL)
		while (process->first < process->count && (name = base_name(
		    process->words[process->first++]))[0] == '-')
			;
	next = process->first < process->count ? process->words[process->first] :
	    "";
	for (kind = MANAGER_NONE + 1; kind < MANAGER_COUNT; kind++)
		if (strcmp(name, programs[kind]) == 0)
			break;
	/* Its other commands only ask. */
	if (kind == MANAGER_AUTO_FAILOVER && strcmp(next, "run") != 0 &&
	    strcmp(next, "create") != 0)
		return MANAGER_NONE;
	if (kind == MANAGER_COUNT)
		return strcmp(name, "patroni.py") == 0 ? MANAGER_PATRONI :
		    MANAGER_NONE;
	return (enum manager_kind)kind;
}

/* ---- whose it is ---- */

enum naming { NAMES_NOTHING, NAMES_ANOTHER, NAMES_OURS };

static enum naming
judge_directory(const struct process *process, const char *name,
    const char *data_dir)
{
	char path[PLACE_MAX], version[PLACE_MAX + 16];

	if (file_is_same(as_seen_by(process, name, path), data_dir))
		return NAMES_OURS;
	snprintf(version, sizeof(version), "%s/PG_VERSION", path);
	return access(version, F_OK) == 0 ? NAMES_ANOTHER : NAMES_NOTHING;
}

/* Patroni's says data_dir; of any other the text must do. */
static enum naming
judge_file(const struct process *process, const char *name, const char *data_dir)
{
	char path[PLACE_MAX], text[PATRONI_FILE_MAX], errmsg[ERRMSG_MAX];
	char dir[CONF_PATH_MAX];
	const char *at = text;
	size_t len = strlen(data_dir);

	if ((strstr(name, ".y") == NULL && strstr(name, ".conf") == NULL) ||
	    file_read_text(as_seen_by(process, name, path), text, sizeof(text),
	    errmsg) != 0)
		return NAMES_NOTHING;
	if (yaml_find(text, "postgresql.data_dir", dir, sizeof(dir)))
		return judge_directory(process, dir, data_dir) == NAMES_OURS ?
		    NAMES_OURS : NAMES_ANOTHER;
	while (len > 1 && data_dir[len - 1] == '/')
		len--;
	for (; (at = memmem(at, strlen(at), data_dir, len)) != NULL; at++)
		if (strchr(" \t\r\n'\"/#", at[len]) != NULL)
			return NAMES_OURS;
	return strstr(text, "data_dir") != NULL ? NAMES_ANOTHER : NAMES_NOTHING;
}

/* config: the file that says so, if one does. */
static bool
is_of_directory(const struct process *process, const char *data_dir,
    char config[CONF_PATH_MAX])
{
	static const char *const variables[] = { "PATRONI_POSTGRESQL_DATA_DIR",
		"PGDATA" };
	enum naming most = NAMES_NOTHING, one;
	char path[PLACE_MAX], dir[CONF_PATH_MAX], *real;
	const char *word;
	size_t i;

	/* In a container the same path is another directory. */
	if (access(as_seen_by(process, "/", path), X_OK) == 0 &&
	    judge_directory(process, data_dir, data_dir) != NAMES_OURS)
		return false;
	for (i = process->first; i < process->count; i++) {
		word = process->words[i];
		if (word[0] == '-' && strchr(word, '=') != NULL)
			word = strchr(word, '=') + 1;
		one = judge_file(process, word, data_dir);
		if (one == NAMES_OURS && (real = realpath(as_seen_by(process, word,
		    path), NULL)) != NULL) {
			snprintf(config, CONF_PATH_MAX, "%s", real);
			free(real);
		}
		if (one == NAMES_NOTHING)
			one = judge_directory(process, word, data_dir);
		most = one > most ? one : most;
	}
	for (i = 0; i < 2 && (i == 0 || most == NAMES_NOTHING); i++)
		if (manager_environment(process->pid, variables[i], dir,
		    sizeof(dir)))
			most = judge_directory(process, dir, data_dir);
	return most != NAMES_ANOTHER;
}

/* ---- its unit ---- */

/* One that was started by hand is in the unit of a session, or of sshd. */
static void
find_unit(pid_t pid, char unit[MANAGER_UNIT_MAX + 1])
{
	static const char *const names[] = { "patroni", "auto", "repmgr",
		"stolon", "keeper" };
	char text[4096], *line, *rest = text;
	const char *name;
	size_t i, len;

	(void)read_strings(pid, "cgroup", text, sizeof(text));
	while ((line = strsep(&rest, "\n")) != NULL) {
		name = base_name(line);
		len = strlen(name);
		if (len <= 8 || len - 8 > MANAGER_UNIT_MAX ||
		    strcmp(name + len - 8, ".service") != 0)
			continue;
		for (i = 0; i < sizeof(names) / sizeof(names[0]); i++)
			if (strstr(name, names[i]) != NULL)
				snprintf(unit, MANAGER_UNIT_MAX + 1, "%.*s",
				    (int)(len - 8), name);
	}
}

static bool
matches(const char *before, const char *unit, const char *after)
{
	char pattern[256];
	glob_t found;
	bool any;

	snprintf(pattern, sizeof(pattern), "%s%s%s", before, unit, after);
	any = glob(pattern, GLOB_NOESCAPE, NULL, &found) == 0;
	globfree(&found);
	return any;
}

static bool
is_enabled(const char *unit)
{
	char path[128], target[16] = "";

	snprintf(path, sizeof(path), "/etc/systemd/system/%s.service", unit);
	if (unit[0] == '\0' || (readlink(path, target, sizeof(target) - 1) > 0 &&
	    strcmp(target, "/dev/null") == 0))
		return false;
	return matches("/etc/systemd/system/*.wants/", unit, ".service") ||
	    matches("/etc/rc[2-5].d/S[0-9][0-9]", unit, "");
}

/* Of one that was never seen to run: as its packages have it. */
static void
guess_unit(const char *data_dir, struct manager *manager)
{
	char *unit = manager->is.unit;
	const char *name;

	if (manager->is.kind == MANAGER_AUTO_FAILOVER && unit[0] == '\0' &&
	    is_enabled("pgautofailover"))
		snprintf(unit, sizeof(manager->is.unit), "pgautofailover");
	if (manager->is.kind != MANAGER_PATRONI || manager->config[0] != '\0' ||
	    !patroni_find_file(data_dir, manager->config) || unit[0] != '\0')
		return;
	name = base_name(manager->config);
	snprintf(unit, sizeof(manager->is.unit), "patroni@%.*s",
	    (int)(strrchr(name, '.') - name) % 48, name);
	if (!is_enabled(unit) && (strncmp(name, "config.", 7) == 0 ||
	    strncmp(name, "patroni.", 8) == 0))
		snprintf(unit, sizeof(manager->is.unit), "patroni");
}

/* ---- all of it ---- */

static bool
take_process(pid_t pid, const char *data_dir, struct manager *manager)
{
	struct process process = { .pid = pid };
	char path[32];
	enum manager_kind kind;
	struct stat st;

	/* PostgreSQL would refuse it the data of another user. */
	snprintf(path, sizeof(path), "/proc/%d", (int)pid);
	if (pid <= 0 || stat(path, &st) != 0 || st.st_uid != geteuid())
		return false;
	kind = kind_of(&process);
	if (kind == MANAGER_NONE || !is_of_directory(&process, data_dir,
	    manager->config))
		return false;
	manager->pid = pid;
	manager->is.kind = (uint8_t)kind;
	find_unit(pid, manager->is.unit);
	return true;
}

static bool
find_process(const char *data_dir, struct manager *manager)
{
	const struct dirent *entry;
	bool found = false;
	DIR *proc;

	if (take_process(manager->pid, data_dir, manager))
		return true;
	manager->pid = 0;
	proc = opendir("/proc");
	while (proc != NULL && !found && (entry = readdir(proc)) != NULL)
		found = take_process((pid_t)strtol(entry->d_name, NULL, 10),
		    data_dir, manager);
	if (proc != NULL)
		(void)closedir(proc);
	return found;
}

enum manager_kind
manager_by_traces(const char *data_dir)
{
	char path[PLACE_MAX];

	snprintf(path, sizeof(path), "%s/" PATRONI_DYNAMIC, data_dir);
	if (access(path, F_OK) == 0)
		return MANAGER_PATRONI;
	snprintf(path, sizeof(path), "%s/postgresql-auto-failover.conf", data_dir);
	return access(path, F_OK) == 0 ? MANAGER_AUTO_FAILOVER : MANAGER_NONE;
}

void
manager_find(const char *data_dir, struct manager *manager)
{
	enum manager_kind traces = manager_by_traces(data_dir);
	json_t *dynamic = patroni_dynamic(data_dir);

	manager->is.runs = find_process(data_dir, manager);
	if (!manager->is.runs && (traces != MANAGER_NONE ||
	    manager->is.kind == MANAGER_PATRONI))
		manager->is.kind = (uint8_t)traces;
	guess_unit(data_dir, manager);
	manager->is.enabled = is_enabled(manager->is.unit);
	manager->is.paused = patroni_is_true(json_object_get(dynamic, "pause"));
	json_decref(dynamic);
}
