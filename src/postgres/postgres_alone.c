/*
 * postgres_alone.c - a PostgreSQL that no guard holds: before it is adopted,
 * and after an adoption that came to nothing.
 *
 * Whatever fails in between, it is to run again as it ran, so how it runs is
 * noted before it is stopped.  Must never be used for a server of a member.
 */
#include "postgres/postgres_alone.h"

#include <ctype.h>
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "consensus/raftio.h"
#include "core/texts.h"
#include "host/package_unit.h"
#include "host/postgres_setting.h"
#include "host/service.h"
#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/text_buffer.h"

#define NOTE		"ran.before-failoverd"

/* Its children get SIGKILL 5 s after SIGQUIT. */
#define IMMEDIATE_MS	10000
#define SYSTEMCTL_MS	5000
#define UNIT_REST_MS	60000

#define SYSTEMCTL	"/usr/bin/systemctl"

/* ---- systemd ---- */

/* One property of a unit; "" when nobody can tell. */
static void
unit_property(const char *unit, const char *name, char *value, size_t size)
{
	const char *const argv[] = { SYSTEMCTL, "show", "--value", "-p", name,
		unit, NULL };
	char errmsg[ERRMSG_MAX];

	if (!service_has_systemd() || child_run(argv,
	    NULL, NULL, SYSTEMCTL_MS, value, size, errmsg) != 0)
		value[0] = '\0';
	value[strcspn(value, "\n")] = '\0';
}

void
postgres_unit_of(pid_t pid, char unit[ALONE_UNIT_MAX])
{
	char line[1024], name[ALONE_UNIT_MAX] = "", main_pid[32];
	const char *slash;
	FILE *file;

	unit[0] = '\0';
	file = fopen(PATH_FORMAT("/proc/%d/cgroup", (int)pid), "re");
	if (file == NULL)
		return;
	while (fgets(line, sizeof(line), file) != NULL) {
		line[strcspn(line, "\n")] = '\0';
		slash = strrchr(line, '/');
		if (slash != NULL && strlen(slash) > 8 && strcmp(slash +
		    strlen(slash) - 8, ".service") == 0)
			snprintf(name, sizeof(name), "%.*s",
			    ALONE_UNIT_MAX - 1, slash + 1);
	}
	fclose(file);
	if (name[0] == '\0')
		return;
	/* What a session started is in the group of another service. */
	unit_property(name, "MainPID", main_pid, sizeof(main_pid));
	if (strtol(main_pid, NULL, 10) == pid)
		memcpy(unit, name, sizeof(name));
}

bool
postgres_unit_restarts(const char *unit)
{
	char when[32];

	unit_property(unit, "Restart", when, sizeof(when));
	return strcmp(when, "always") == 0 || strcmp(when, "on-success") == 0;
}

/*
 * The stop command of a unit runs after its server has ended, and would end
 * whatever runs in the directory by then.
 */
static int
await_unit_rest(const char *unit, char *errmsg)
{
	static const char *const busy[] = { "active", "reloading",
		"activating", "deactivating" };
	monotime_t begun = monotime_now();
	char state[32];

	if (unit[0] == '\0')
		return 0;
	do {
		unit_property(unit, "ActiveState", state, sizeof(state));
		if (!text_is_among(state, busy, COUNT_OF(busy)))
			return 0;
		clock_pause_ms(50);
	} while (monotime_diff_ms(monotime_now(), begun) < UNIT_REST_MS);
	return fail(errmsg, "service \"%s\" is still %s although PostgreSQL "
	    "has stopped", unit, state);
}

/* ---- the note ---- */

/* Each string of a file of /proc as a line "key string". */
static void
put_strings(struct text_buffer *out, pid_t pid, const char *name, const char *key)
{
	char *text;
	size_t len;

	if (file_load_bytes(PATH_FORMAT("/proc/%d/%s", (int)pid, name), &text,
		&len, NULL) != 0)
		return;
	for (size_t at = 0; at < len; at += strlen(text + at) + 1)
		/* A function of a shell has many lines. */
		if (strchr(text + at, '\n') == NULL)
			text_add(out, "%s %s\n", key, text + at);
	free(text);
}

/* Where its stderr goes, if that is a file. */
static void
put_log(struct text_buffer *out, pid_t pid)
{
	char target[CONF_PATH_MAX];
	struct stat st;

	if (file_read_link(PATH_FORMAT("/proc/%d/fd/2", (int)pid), target,
		sizeof(target)) &&
	    stat(target, &st) == 0 && S_ISREG(st.st_mode))
		text_add(out, "log %s\n", target);
}

int
postgres_note_alone(const struct postgres *pg, char *errmsg)
{
	const char *path = PATH_JOIN(pg->state_dir, NOTE);
	char unit[ALONE_UNIT_MAX];
	char program[CONF_PATH_MAX];
	struct text_buffer out = { 0 };
	pid_t pid;

	if (!postgres_is_running(pg, &pid))
		return postgres_forget_alone(pg, errmsg);
	file_read_link(PATH_FORMAT("/proc/%d/exe", (int)pid), program,
	    sizeof(program));
	postgres_unit_of(pid, unit);
	text_add(&out, "program %s\nunit %s\n", program, unit);
	put_log(&out, pid);
	put_strings(&out, pid, "cmdline", "arg");
	put_strings(&out, pid, "environ", "env");
	return text_finish_file(&out, path, FILE_SYNC_ALL, errmsg);
}

int
postgres_forget_alone(const struct postgres *pg, char *errmsg)
{
	return file_remove(PATH_JOIN(pg->state_dir, NOTE), errmsg);
}

bool
postgres_ran_alone(const struct postgres *pg)
{
	return access(PATH_JOIN(pg->state_dir, NOTE), F_OK) == 0;
}

/* The note taken apart; every string is in text. */
struct before {
	char *text;
	const char *program, *unit, *log, *args[64], *env[512];
	size_t args_count, env_count;
};

/* What told that process of its parent, and is nobody else's. */
static bool
is_of_its_parent(const char *variable)
{
	static const char *const names[] = { "NOTIFY_SOCKET=", "MAINPID=",
		"INVOCATION_ID=", "JOURNAL_STREAM=", "SYSTEMD_EXEC_PID=",
		"WATCHDOG_", "LISTEN_", "PG_GRANDPARENT_PID=" };

	return text_starts_with_any(variable, names, COUNT_OF(names));
}

/* False: there is no note. */
static bool
read_before(const struct postgres *pg, struct before *before)
{
	char errmsg[ERRMSG_MAX], *line, *value, *next;

	memset(before, 0, sizeof(*before));
	before->program = before->unit = before->log = "";
	if (file_load(PATH_JOIN(pg->state_dir, NOTE), &before->text, errmsg) !=
	    0)
		return false;
	for (line = before->text; *line != '\0'; line = next) {
		next = line + strcspn(line, "\n");
		if (*next != '\0')
			*next++ = '\0';
		value = strchr(line, ' ');
		if (value == NULL)
			continue;
		*value++ = '\0';
		if (strcmp(line, "program") == 0)
			before->program = value;
		else if (strcmp(line, "unit") == 0)
			before->unit = value;
		else if (strcmp(line, "log") == 0)
			before->log = value;
		else if (strcmp(line, "arg") == 0 && before->args_count < 63)
			before->args[before->args_count++] = value;
		else if (strcmp(line, "env") == 0 && before->env_count < 511 &&
		    !is_of_its_parent(value))
			before->env[before->env_count++] = value;
	}
	return true;
}

void
postgres_unit_before(const struct postgres *pg, char unit[ALONE_UNIT_MAX])
{
	struct before before;

	unit[0] = '\0';
	if (read_before(pg, &before))
		snprintf(unit, ALONE_UNIT_MAX, "%s", before.unit);
	else
		(void)package_unit_next("", pg->data_dir,
		    PACKAGE_UNIT_DISABLED, unit);
	free(before.text);
}

/* The value in "name=value", where a dash stands for an underscore; or NULL. */
static const char *
option_value(const char *option, const char *name)
{
	for (; *name != '\0'; option++, name++)
		if (tolower((unsigned char)*option) != *name &&
		    (*option != '-' || *name != '_'))
			return NULL;
	return *option == '=' ? option + 1 : NULL;
}

bool
postgres_option_before(const struct postgres *pg, const char *name, char *value,
    size_t size)
{
	const char *arg, *text, *found = NULL;
	struct before before;
	size_t i;

	(void)read_before(pg, &before);
	for (i = 1; i < before.args_count; i++) {
		arg = before.args[i];
		if (arg[0] != '-' || arg[1] == '\0')
			continue;
		text = arg[2] == '\0' && i + 1 < before.args_count ?
		    before.args[i + 1] : arg + 2;
		if (arg[1] == 'N' && strcmp(name, "max_connections") == 0)
			found = text;
		else if ((arg[1] == 'c' || arg[1] == '-') &&
		    option_value(text, name) != NULL)
			found = option_value(text, name);
	}
	if (found != NULL)
		snprintf(value, size, "%s", found);
	free(before.text);
	return found != NULL;
}

int
postgres_add_option(const struct postgres *pg, const char *option, char *errmsg)
{
	const char *path = PATH_JOIN(pg->state_dir, NOTE);
	SCOPED_FREE char *before = NULL;
	struct text_buffer out = { 0 };

	if (file_load(path, &before, errmsg) != 0)
		return -1;
	text_add(&out, "%sarg -c\narg %s\n", before, option);
	return text_finish_file(&out, path, FILE_SYNC_ALL, errmsg);
}

/* ---- its environment ---- */

/* What is of a session, or would change how the agent itself connects. */
static bool
is_of_a_session(const char *variable)
{
	static const char *const begins[] = { "PG", "HOME=", "USER=",
		"LOGNAME=", "SHELL=", "SHLVL=", "PWD=", "OLDPWD=", "TERM=",
		"MAIL=", "SSH_", "SUDO_", "XDG_", "DBUS_", "_=",
		"FAILOVERD_" };

	return text_starts_with_any(variable, begins, COUNT_OF(begins));
}

static void
take_variable(const char *variable)
{
	const char *equals = strchr(variable, '=');

	if (equals == NULL || is_of_a_session(variable))
		return;
	(void)setenv(PATH_FORMAT("%.*s", (int)(equals - variable), variable),
	    equals + 1, 1);
}

/* Lines "NAME = 'value'", as pg_ctlcluster reads them. */
static void
take_debian_file(const struct postgres *pg)
{
	char *text;
	char errmsg[ERRMSG_MAX];

	if (pg->start_conf[0] == '\0')
		return;
	if (file_load(PATH_JOIN(PATH_PARENT(pg->start_conf), "environment"),
		&text, errmsg) != 0)
		return;
	CONFIG_EACH_LINE(line, text)
		if (line.name[0] != '\0') {
			char *value = config_line_value(&line), *variable;

			if (value != NULL && asprintf(&variable, "%.*s=%s",
			    (int)strlen(line.name), line.word, value) >= 0) {
				take_variable(variable);
				free(variable);
			}
			free(value);
		}
	free(text);
}

void
postgres_take_environment(const struct postgres *pg)
{
	struct before before;
	size_t i;

	if (read_before(pg, &before))
		for (i = 0; i < before.env_count; i++)
			take_variable(before.env[i]);
	free(before.text);
	take_debian_file(pg);
}

/* ---- stop and start ---- */

/* After sig: whether it has ended in time. */
static bool
ends_by(const struct postgres *pg, pid_t pid, int sig, uint32_t timeout_ms)
{
	monotime_t begun = monotime_now();

	(void)kill(pid, sig);
	while (postgres_is_running(pg, NULL)) {
		if (monotime_diff_ms(monotime_now(), begun) > timeout_ms)
			return false;
		clock_pause_ms(5);
	}
	return true;
}

int
postgres_stop_alone(const struct postgres *pg, uint32_t timeout_ms,
    char *errmsg)
{
	char unit[ALONE_UNIT_MAX];
	pid_t pid;

	if (!postgres_is_running(pg, &pid))
		return 0;
	if (pid <= 1)
		return fail(errmsg, "could not determine whether PostgreSQL is "
		    "running in \"%.300s\"", pg->data_dir);
	if (kill(pid, 0) != 0 && errno != ESRCH)
		return fail(errmsg, "could not stop PostgreSQL (PID %d): %s",
		    (int)pid, strerror(errno));
	postgres_unit_of(pid, unit);
	if (ends_by(pg, pid, SIGINT, timeout_ms))
		return await_unit_rest(unit, errmsg);
	return fail(errmsg, "PostgreSQL (PID %d) did not stop within %u s%s",
	    (int)pid,
	    timeout_ms / 1000, ends_by(pg, pid, SIGQUIT, IMMEDIATE_MS) ?
	    " and was shut down in immediate mode"
	    : ", and an immediate shutdown failed "
	    "too");
}

/* What pg_ctl hands on to the server: every argument but -D. */
static char *
options_of(const struct postgres *pg, const struct before *before)
{
	struct text_buffer out = { 0 };
	size_t i;

	for (i = 1; i < before->args_count; i++) {
		if (strcmp(before->args[i], "-D") == 0)
			i++;
		else
			text_add_word(&out, before->args[i]);
	}
	if (before->args_count == 0 &&
	    strcmp(PATH_JOIN(pg->data_dir, "postgresql.conf"),
		pg->config_file) != 0) {
		text_add_word(&out, "-c");
		text_add_word(&out, PATH_FORMAT("config_file=%s",
		    pg->config_file));
	}
	return text_finish(&out, NULL);
}

/* pg_ctl beside the program that ran. */
static void
find_pg_ctl(const struct postgres *pg, const struct before *before,
    char *program, size_t size)
{
	const char *slash = strrchr(before->program, '/');

	if (slash != NULL) {
		snprintf(program, size, "%.*s/pg_ctl",
		    (int)(slash - before->program), before->program);
		if (access(program, X_OK) == 0)
			return;
	}
	snprintf(program, size, "%s/pg_ctl", pg->bin_dir);
}

static int
start_by_pg_ctl(const struct postgres *pg, const struct before *before,
    char *errmsg)
{
	char program[CONF_PATH_MAX + 16], *options = options_of(pg, before);
	const char *argv[] = { program, "-D", pg->data_dir, "-o", options,
		"-l", before->log[0] != '\0' ? before->log : pg->log_file,
		"-w", "start", NULL };
	int result;

	if (options == NULL)
		return fail(errmsg, "out of memory");
	find_pg_ctl(pg, before, program, sizeof(program));
	result = child_run(argv, before->env_count > 0 ? before->env :
	    NULL, NULL, POSTGRES_ALONE_MS, NULL, 0, errmsg);
	free(options);
	return result == 0 ? 0 : -1;
}

int
postgres_start_alone(const struct postgres *pg, char *errmsg)
{
	const char *argv[] = { SYSTEMCTL, "--no-ask-password", "start", NULL,
		NULL };
	struct before before;
	int result = -1;

	(void)read_before(pg, &before);
	/* Its own service, where the user of PostgreSQL may do that. */
	if (before.unit[0] != '\0') {
		argv[3] = before.unit;
		result = child_run(argv, NULL, NULL, POSTGRES_ALONE_MS,
		    NULL, 0, errmsg);
	}
	if (result != 0)
		result = start_by_pg_ctl(pg, &before, errmsg);
	free(before.text);
	return result;
}

/* ---- for people ---- */

/* MAJOR and NAME of Debian's cluster, out of .../MAJOR/NAME/start.conf. */
static bool
debian_name(const struct postgres *pg, char *name, size_t size)
{
	const char *end = strrchr(pg->start_conf, '/'), *begin = end;

	if (end == NULL || end == pg->start_conf)
		return false;
	while (begin > pg->start_conf && begin[-1] != '/')
		begin--;
	snprintf(name, size, "%u %.*s", pg->major, (int)(end - begin), begin);
	return true;
}

/* Not the one in the state directory, which goes with failoverd. */
static void
find_log(const struct postgres *pg, const struct before *before, char *log,
    size_t size)
{
	if (before->log[0] != '\0')
		snprintf(log, size, "%s", before->log);
	else if (path_is_below(pg->log_file, pg->state_dir))
		snprintf(log, size, "%s/postgresql.log", pg->data_dir);
	else
		snprintf(log, size, "%s", pg->log_file);
}

void
postgres_start_command(const struct postgres *pg, char *text, size_t size)
{
	char name[128], program[CONF_PATH_MAX + 16], *options, *line;
	char log[CONF_PATH_MAX + 16];
	struct before before;
	struct text_buffer out = { 0 };

	if (debian_name(pg, name, sizeof(name))) {
		snprintf(text, size, "pg_ctlcluster %s start", name);
		return;
	}
	text[0] = '\0';
	(void)read_before(pg, &before);
	options = options_of(pg, &before);
	find_pg_ctl(pg, &before, program, sizeof(program));
	find_log(pg, &before, log, sizeof(log));
	text_add_word(&out, program);
	text_add_word(&out, "-D");
	text_add_word(&out, pg->data_dir);
	if (options != NULL && options[0] != '\0') {
		text_add_word(&out, "-o");
		text_add_word(&out, options);
	}
	text_add_word(&out, "-l");
	text_add_word(&out, log);
	if ((line = text_finish(&out, NULL)) != NULL)
		snprintf(text, size, "%s start", line);
	free(line);
	free(options);
	free(before.text);
}
