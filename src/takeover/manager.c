/*
 * manager.c - detects another manager of this data directory by its process,
 * or by the files that it leaves behind.
 *
 * This code must never mistake the manager of another database, or a manager in
 * a container, for the manager of this database.  A manager whose configuration
 * cannot be read is assumed to manage this database.
 */
#include "takeover/manager.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/mutant.h"
#include "core/texts.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "manager_config.h"
#include "takeover/patroni.h"

#define WORDS_MAX 64

/* A process, and what its command line tells. */
struct process {
	pid_t pid;
	enum manager_kind kind;
	char text[8192];
	const char *words[WORDS_MAX];
	size_t count;
	size_t first; /* the first word after the program */
};

/* ---- /proc ---- */

/*
 * Returns the environment of a process as {name: value}.  The object is empty
 * if the environment is not readable.
 */
static json_t *
read_environment(pid_t pid)
{
	json_t *variables = json_object();
	char *entry = NULL, *value;
	size_t size = 0;
	FILE *file;

	file = fopen(PATH_FORMAT("/proc/%d/environ", (int)pid), "re");
	if (file == NULL)
		return variables;
	while (getdelim(&entry, &size, '\0', file) > 0) {
		value = strchr(entry, '=');
		if (value == NULL)
			continue;
		*value++ = '\0';
		json_object_set_new(variables, entry, control_text(value));
	}
	free(entry);
	(void)fclose(file);
	return variables;
}

bool
manager_environment(pid_t pid, const char *name, char *value, size_t size)
{
	json_auto_t *variables = read_environment(pid);

	snprintf(value, size, "%s", json_text(variables, name));
	return json_object_get(variables, name) != NULL;
}

/*
 * Translates a path as seen by another process into a path through /proc that
 * this process can open.
 */
static const char *
as_seen_by(const struct process *process, const char *name, char *path)
{
	path_format(path, "/proc/%d/%s%s", (int)process->pid,
	    name[0] == '/' ? "root" : "cwd/", name);
	/*
	 * /proc/PID/root is not accessible if the process has a different
	 * group.
	 */
	if (name[0] == '/' && access(path, F_OK) != 0 && errno == EACCES)
		path_format(path, "%s", name);
	return path;
}

/* Skips the options of Python, and returns the name of its script or module. */
static const char *
python_program(struct process *process)
{
	const char *word;

	while (process->first < process->count) {
		word = process->words[process->first++];
		if (strcmp(word, "-mpatroni") == 0 ||
		    strstr(word, "patroni/__main__.py") != NULL)
			return "patroni";
		if (word[0] != '-')
			return basename(word);
		if (strcmp(word, "-W") == 0 || strcmp(word, "-X") == 0)
			process->first++;
	}
	return "";
}

static enum manager_kind
kind_of(const char *program, const char *argument)
{
	static const struct {
		const char *program, *argument; /* NULL is any argument */
		enum manager_kind kind;
	} managers[] = {
		{ "patroni", NULL, MANAGER_PATRONI },
		{ "patroni.py", NULL, MANAGER_PATRONI },
		{ "pg_autoctl", "run", MANAGER_AUTO_FAILOVER },
		{ "pg_autoctl", "create", MANAGER_AUTO_FAILOVER },
		{ "repmgrd", NULL, MANAGER_REPMGR },
		{ "stolon-keeper", NULL, MANAGER_STOLON },
	};

	for (size_t i = 0; i < COUNT_OF(managers); i++)
		if (strcmp(program, managers[i].program) == 0 &&
		    (managers[i].argument == NULL ||
			strcmp(argument, managers[i].argument) == 0))
			return managers[i].kind;
	return MANAGER_NONE;
}

static void
read_process(pid_t pid, struct process *process)
{
	const ssize_t len = file_read_proc(pid, "cmdline", process->text,
	    sizeof(process->text));
	const char *program = basename(process->text), *argument = "";

	process->pid = pid;
	process->count = 0;
	process->first = 1;
	for (ssize_t at = 0; at < len && process->count < WORDS_MAX;
	     at += (ssize_t)strlen(process->text + at) + 1)
		process->words[process->count++] = process->text + at;
	if (text_starts(program, "python") ||
	    strstr(program, "-python") != NULL)
		program = python_program(process);
	if (process->first < process->count)
		argument = process->words[process->first];
	process->kind = kind_of(program, argument);
}

/* ---- the manager's configuration ---- */

/* Returns the value of repmgrd's -f or --config-file option, or "". */
static const char *
repmgr_argument(const struct process *process)
{
	const char *word, *value, *found = "";
	size_t i;

	for (i = process->first; i < process->count; i++) {
		word = process->words[i];
		if (word[0] != '-')
			continue;
		if (strncmp(word, "--c", 3) == 0)
			value = strchrnul(word, '=');
		else {
			value = word + 1 + strspn(word + 1, "dmsv");
			if (*value != 'f')
				continue;
		}
		if (value[0] != '\0' && value[1] != '\0')
			found = value + 1;
		else if (i + 1 < process->count)
			found = process->words[++i];
	}
	return found;
}

/* Returns Patroni's only non-option argument, the configuration path, or "". */
static const char *
patroni_argument(const struct process *process)
{
	size_t i;

	for (i = process->count; i > process->first; i--)
		if (process->words[i - 1][0] != '-')
			return process->words[i - 1];
	return "";
}

/*
 * Resolves a path on the command line of a process.  The result avoids /proc if
 * an ordinary path leads to the same file.
 */
static void
resolve_argument(const struct process *process, const char *name,
    const json_t *environment, char path[PATH_BUFFER_SIZE])
{
	char *real;

	if (access(as_seen_by(process, name, path), F_OK) != 0)
		/* repmgrd changes its directory after startup, so use $PWD. */
		path_from(path, json_text(environment, "PWD"), name);
	real = realpath(path, NULL);
	if (real != NULL && file_is_same(real, path))
		path_format(path, "%s", real);
	free(real);
}

/*
 * Loads the configuration of a Patroni or repmgrd process.  path is set to the
 * file or directory that was read, or "".
 */
static json_t *
load_config(const struct process *process, const char *data_dir,
    char path[PATH_BUFFER_SIZE], char *errmsg)
{
	json_auto_t *environment = read_environment(process->pid);
	const bool is_repmgr = process->kind == MANAGER_REPMGR;
	const char *name = is_repmgr ? repmgr_argument(process) :
				       patroni_argument(process);

	path[0] = '\0';
	if (name[0] != '\0')
		resolve_argument(process, name, environment, path);
	else if (is_repmgr &&
	    !manager_search_config("", MANAGER_REPMGR, data_dir, path))
		resolve_argument(process, "repmgr.conf", environment, path);
	if (is_repmgr)
		return repmgr_config_load(path, errmsg);
	if (access(path, F_OK) != 0 &&
	    json_object_get(environment, "PATRONI_CONFIGURATION") != NULL)
		path[0] = '\0';
	return patroni_config_load(path, environment, errmsg);
}

/* ---- which data directory a process manages ---- */

/* Which data directory a process names.  Of several, the highest counts. */
enum naming {
	NAMES_NOTHING,
	NAMES_ANOTHER,
	NAMES_OURS
};

static enum naming
judge_directory(const struct process *process, const char *name,
    const char *data_dir)
{
	char path[PATH_BUFFER_SIZE];

	if (name[0] == '\0')
		return NAMES_NOTHING;
	if (file_is_same(as_seen_by(process, name, path), data_dir))
		return NAMES_OURS;
	return entry_exists(path, "PG_VERSION") ? NAMES_ANOTHER : NAMES_NOTHING;
}

/*
 * pg_autoctl and stolon get the data directory from an argument or from PGDATA.
 */
static enum naming
judge_arguments(const struct process *process, const char *data_dir)
{
	enum naming most = NAMES_NOTHING, one;
	char dir[PATH_BUFFER_SIZE];
	const char *word;
	size_t i;

	for (i = process->first; i < process->count; i++) {
		word = process->words[i];
		if (word[0] == '-' && strchr(word, '=') != NULL)
			word = strchr(word, '=') + 1;
		one = judge_directory(process, word, data_dir);
		most = one > most ? one : most;
	}
	if (most == NAMES_NOTHING &&
	    manager_environment(process->pid, "PGDATA", dir, sizeof(dir)))
		most = judge_directory(process, dir, data_dir);
	return most;
}

/* Patroni and repmgrd get the data directory from their configuration. */
static enum naming
judge_config(const struct process *process, const char *data_dir,
    char path[PATH_BUFFER_SIZE])
{
	char errmsg[ERRMSG_MAX];
	json_t *config = load_config(process, data_dir, path, errmsg);
	const char *named = manager_config_data_dir(process->kind, config);
	enum naming naming = judge_directory(process, named, data_dir);

	/*
	 * Patroni may have yet to fill the directory that it names.  If its file
	 * was edited since it began to manage this one, it has left traces here.
	 */
	if (naming == NAMES_NOTHING && process->kind == MANAGER_PATRONI &&
	    named[0] == '/' && manager_by_traces(data_dir) != MANAGER_PATRONI)
		naming = NAMES_ANOTHER;
	json_decref(config);
	if (naming == NAMES_NOTHING && RULE_OFF("manager-in-doubt"))
		return NAMES_ANOTHER;
	return naming;
}

/*
 * Determines whether the process manages data_dir.  path is set to the path of
 * its configuration, or "".
 */
static enum naming
judge_process(const struct process *process, const char *data_dir,
    char path[PATH_BUFFER_SIZE])
{
	path[0] = '\0';
	/* In a container, the same path refers to a different directory. */
	if (process->kind == MANAGER_NONE ||
	    judge_directory(process, data_dir, data_dir) != NAMES_OURS)
		return NAMES_ANOTHER;
	if (process->kind == MANAGER_PATRONI || process->kind == MANAGER_REPMGR)
		return judge_config(process, data_dir, path);
	if (process->kind == MANAGER_AUTO_FAILOVER)
		(void)manager_autoctl_file_of(process->pid, data_dir, path);
	return judge_arguments(process, data_dir);
}

json_t *
manager_read_config(const char *data_dir, const struct manager *manager,
    char *errmsg)
{
	const enum manager_kind kind = manager->is.kind;
	struct process process;
	char path[PATH_BUFFER_SIZE];
	json_t *config;

	if (manager->pid == 0 && manager->config[0] != '\0')
		return kind == MANAGER_REPMGR ?
		    repmgr_config_load(manager->config, errmsg) :
		    patroni_config_load(manager->config, NULL, errmsg);
	read_process(manager->pid, &process);
	if (manager->pid == 0 || process.kind != kind) {
		fail(errmsg,
		    "%s is not running, and no readable configuration in /etc "
		    "or in its systemd unit refers to this data directory",
		    manager_name(kind));
		return NULL;
	}
	config = load_config(&process, data_dir, path, errmsg);
	if (config == NULL ||
	    judge_directory(&process, manager_config_data_dir(kind, config),
		data_dir) == NAMES_OURS)
		return config;
	json_decref(config);
	fail(errmsg,
	    "%s of process %d does not specify an existing data directory",
	    path[0] != '\0' ? path : "the environment", (int)manager->pid);
	return NULL;
}

/* ---- finding the manager ---- */

/*
 * Checks whether a process is a manager of data_dir.  Fills in *manager, unless
 * the process manages another data directory (NAMES_ANOTHER).
 */
static enum naming
take_process(pid_t pid, const char *data_dir, struct manager *manager)
{
	struct process process;
	char path[PATH_BUFFER_SIZE];
	enum naming naming;
	struct stat st;

	/*
	 * Skip processes of other users, because PostgreSQL would refuse to run
	 * on this data directory under their user ID.
	 */
	if (pid <= 0 || stat(PATH_FORMAT("/proc/%d", (int)pid), &st) != 0 ||
	    st.st_uid != geteuid())
		return NAMES_ANOTHER;
	read_process(pid, &process);
	naming = judge_process(&process, data_dir, path);
	if (naming == NAMES_ANOTHER)
		return naming;
	if (naming == NAMES_OURS && strlen(path) < sizeof(manager->config) &&
	    (path[0] != '\0' || process.kind == MANAGER_PATRONI))
		memcpy(manager->config, path, strlen(path) + 1);
	manager->pid = pid;
	manager->is.kind = (uint8_t)process.kind;
	manager_unit_of(pid, manager->is.unit);
	return naming;
}

/*
 * Searches /proc for the manager.  A process that names this data directory is
 * preferred to a process that names no directory.
 */
static bool
find_process(const char *data_dir, struct manager *manager)
{
	enum naming naming = take_process(manager->pid, data_dir, manager);
	struct manager before, candidate;
	struct walk walk;

	if (naming == NAMES_OURS)
		return true;
	if (naming == NAMES_ANOTHER)
		manager->pid = 0;
	before = *manager;
	walk = directory_walk("/proc", MATCH_NUMBER, NULL);
	walk.order = WALK_NUMERIC;
	while (walk_next(&walk)) {
		candidate = before;
		naming = take_process((pid_t)strtol(walk.name, NULL, 10),
		    data_dir, &candidate);
		if (naming == NAMES_OURS || manager->pid == 0)
			*manager = candidate;
		walk.result = naming == NAMES_OURS;
	}
	return manager->pid != 0;
}

enum manager_kind
manager_by_traces(const char *data_dir)
{
	if (entry_exists(data_dir, PATRONI_DYNAMIC))
		return MANAGER_PATRONI;
	if (entry_exists(data_dir, "postgresql-auto-failover.conf"))
		return MANAGER_AUTO_FAILOVER;
	return MANAGER_NONE;
}

void
manager_find(const char *data_dir, struct manager *manager)
{
	enum manager_kind traces = manager_by_traces(data_dir);
	json_t *dynamic = patroni_dynamic(data_dir);

	manager->is.runs = find_process(data_dir, manager);
	if (!manager->is.runs &&
	    (traces != MANAGER_NONE || manager->is.kind == MANAGER_PATRONI))
		manager->is.kind = (uint8_t)traces;
	/* repmgr leaves no file in the data directory, and needs no daemon. */
	if (manager->is.kind == MANAGER_NONE &&
	    manager_search_config("", MANAGER_REPMGR, data_dir,
		manager->config))
		manager->is.kind = MANAGER_REPMGR;
	manager_complete_unit(data_dir, manager);
	manager->is.paused = patroni_is_true(json_object_get(dynamic, "pause"));
	json_decref(dynamic);
}
