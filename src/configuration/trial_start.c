/*
 * trial_start.c - has PostgreSQL itself validate settings and rules before they
 * are committed.
 *
 * A postmaster is started in a scratch directory that contains only PG_VERSION
 * and a copy of pg_control.  Following PostmasterMain(), it reads its settings,
 * loads libraries and certificates, creates shared memory, reads pg_hba.conf
 * and pg_ident.conf, and then fails because there is no WAL.  Its log messages
 * show whether the configuration is valid.  This postmaster must never see the
 * real data directory or listen on a network address.
 */
#include "configuration/trial_start.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "configuration/configuration.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/child.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/postgres_log_file.h"
#include "postgres/private_server.h"
#include "postgres/start_limits.h"

#define TRIAL_MS 20000
/* Enough for one error message for each of 10,000 rules. */
#define OUTPUT_SIZE 8000000
#define VALUE_SIZE  (CONFIGURATION_VALUE_MAX + 1)
/* min_wal_size and max_wal_size are large enough for any WAL segment size. */
#define SMALL_SERVER                                                           \
	"huge_pages = off\nmin_wal_size = 2GB\nmax_wal_size = 2GB\n"           \
	"dynamic_shared_memory_type = sysv\n"
/* The declarations in hold_cancel.c must be compared with each new version. */
#define LIBRARY_NEWEST_MAJOR 19

struct trial_start {
	const struct postgres *pg;
	char directory[CONF_PATH_MAX];
	char *output;
	struct arguments args;
	char *errmsg;
};

static int
add_file(struct trial_start *trial, const char *name, const char *text)
{
	return file_replace_unsynced(PATH_JOIN(trial->directory, name), text,
	    0600, trial->errmsg);
}

static int
copy_from_data(struct trial_start *trial, const char *name)
{
	const char *from = PATH_JOIN(trial->pg->data_dir, name);

	return file_copy(from, PATH_JOIN(trial->directory, name),
	    trial->errmsg);
}

/*
 * Creates the scratch directory and the basic command line.  The caller must
 * call trial_close() even on failure.
 */
static int
trial_open(struct trial_start *trial, const struct postgres *pg, char *errmsg)
{
	static const char *const directories[] = { "base", "global",
		"pg_notify", "pg_tblspc" };
	char path[CONF_PATH_MAX];
	json_t *own;

	/* calloc() would make the whole buffer resident, and the agent keep it. */
	*trial = (struct trial_start){
		.pg = pg, .errmsg = errmsg, .output = malloc(OUTPUT_SIZE)
	};
	if (trial->output != NULL)
		trial->output[0] = '\0';
	if (path_store(path, pg->run_dir, "trial.XXXXXX", errmsg) != 0)
		return -1;
	if (trial->output == NULL || mkdtemp(path) == NULL) {
		file_fail(errmsg, "create directory", path);
		return -1;
	}
	memcpy(trial->directory, path, sizeof(path));
	arguments_format(&trial->args, "%s/postgres", pg->bin_dir);
	arguments_format(&trial->args, "-D%s", path);
	arguments_format(&trial->args, "--data_directory=%s", path);
	arguments_format(&trial->args, "--external_pid_file=%s/external.pid",
	    path);
	arguments_format(&trial->args, "--shared_buffers=1MB");
	arguments_format(&trial->args, "--log_line_prefix=");
	own = private_server_settings(pg->major);
	/* The user's workers count towards the limit on all processes. */
	json_object_del(own, "max_worker_processes");
	private_server_add_options(&trial->args, own);
	json_decref(own);
	for (size_t i = 0; i < COUNT_OF(directories); i++)
		(void)mkdir(PATH_JOIN(path, directories[i]), 0700);
	return copy_from_data(trial, "PG_VERSION") != 0 ?
	    -1 :
	    copy_from_data(trial, "global/pg_control");
}

static void
trial_close(struct trial_start *trial)
{
	if (trial->directory[0] != '\0' &&
	    directory_clear(trial->directory, "*", NULL) == 0)
		(void)rmdir(trial->directory);
	free(trial->output);
}

/*
 * Runs the trial postmaster.  Like the real server, it inherits the agent's
 * environment.
 */
static int
trial_run(struct trial_start *trial, const struct arguments *command)
{
	return child_run_with_stderr(command->argv,
		   (const char *const *)environ, NULL, TRIAL_MS, NULL, 0,
		   trial->output, OUTPUT_SIZE, trial->errmsg) < 0 ?
	    -1 :
	    0;
}

/* ---- parsing PostgreSQL's log output ---- */

struct server_message {
	const char *level, *text, *detail, *hint, *context;
};

static bool
take_field(const char *line, const char *label, const char **field)
{
	if (!text_starts(line, label))
		return false;
	*field = line + strlen(label);
	return true;
}

/*
 * Parses the next log message from *rest, which is split into lines in place.
 * Returns false at the end of the output.
 */
static bool
next_message(char **rest, struct server_message *message)
{
	char *line = strsep(rest, "\n"), *colon;

	if (line == NULL)
		return false;
	*message = (struct server_message){ "", line, "", "", "" };
	colon = strstr(line, ":  ");
	if (colon != NULL) {
		*colon = '\0';
		message->level = line;
		message->text = colon + 3;
	}
	while (*rest != NULL &&
	    (take_field(*rest, "DETAIL:  ", &message->detail) ||
		take_field(*rest, "HINT:  ", &message->hint) ||
		take_field(*rest, "CONTEXT:  ", &message->context)))
		(void)strsep(rest, "\n");
	return true;
}

/*
 * Fails with PostgreSQL's message, leaving out the name of the scratch file,
 * which would mean nothing to the user.
 */
static int
refuse_with(struct trial_start *trial, const char *place,
    const struct server_message *message)
{
	const char *file = strstr(message->text, trial->directory) != NULL ?
	    strstr(message->text, " in file \"") :
	    NULL;

	return fail(trial->errmsg, "%s%.*s%s%s%s%s", place,
	    (int)(file != NULL ? (size_t)(file - message->text) :
				 strlen(message->text)),
	    message->text, message->detail[0] != '\0' ? ". " : "",
	    message->detail,
	    message->hint[0] == '\0'	   ? "" :
		message->detail[0] != '\0' ? " " :
					     ". ",
	    message->hint);
}

/* ---- settings ---- */

static bool
has_name_with(json_t *values, const char *part)
{
	const char *name;
	json_t *value;

	json_object_foreach(values, name, value)
		if (strstr(name, part) != NULL)
			return true;
	return false;
}

static bool
names_a_value(const char *text, json_t *values)
{
	char quoted[CONFIGURATION_NAME_MAX + 3];
	const char *name;
	json_t *value;

	json_object_foreach(values, name, value) {
		snprintf(quoted, sizeof(quoted), "\"%s\"", name);
		if (strcasestr(text, quoted) != NULL)
			return true;
	}
	return false;
}

/*
 * Passes the TLS files by absolute path, because relative paths refer to the
 * real data directory.
 */
static void
add_certificates(struct trial_start *trial, json_t *values)
{
	json_t *files = json_object();

	if (has_name_with(values, "ssl"))
		private_server_locate_tls(files, trial->pg, values);
	else
		private_server_set(files, "ssl", "off");
	private_server_add_options(&trial->args, files);
	json_decref(files);
}

/*
 * Makes the trial postmaster load all preload libraries, including the
 * per-session ones, because a missing session library would lock out every
 * client.
 */
static void
add_libraries(struct trial_start *trial, json_t *values)
{
	static const char *const lists[][2] = { { "shared_preload_libraries",
						    "" },
		{ "session_preload_libraries", "" },
		{ "local_preload_libraries", "$libdir/plugins/" } };
	char all[2 * VALUE_SIZE] = "", value[VALUE_SIZE], name[VALUE_SIZE];
	size_t i;

	for (i = 0; i < sizeof(lists) / sizeof(lists[0]); i++) {
		const char *rest = postgres_next_value(trial->pg, values,
		    lists[i][0], "", value, sizeof(value));

		/* PostgreSQL must see a list that it cannot split. */
		if (lists[i][1][0] == '\0' && value[0] != '\0') {
			text_join(all, sizeof(all), ",", "%s", value);
			continue;
		}
		while (postgres_next_item(&rest, name, sizeof(name))) {
			text_join(all, sizeof(all), ",", "\"%s%s\"",
			    strchr(name, '/') == NULL ? lists[i][1] : "", name);
		}
	}
	arguments_format(&trial->args, "--shared_preload_libraries=%s", all);
}

static int
write_settings(struct trial_start *trial, const char *auto_conf, json_t *values)
{
	struct text_buffer out = { 0 };

	postgres_put_include(&out, "include", trial->pg->config_file, "");
	postgres_put_include(&out, "include_if_exists", auto_conf, "");
	postgres_put_settings(&out, values);
	return text_finish_file(&out,
	    PATH_JOIN(trial->directory, "postgresql.conf"), FILE_SYNC_NONE,
	    trial->errmsg);
}

static int
judge_settings(struct trial_start *trial, json_t *values)
{
	/*
	 * Either error means that all settings were accepted.  PostgreSQL
	 * releases before 13.5 stop at the second error rather than the first.
	 */
	const bool passed = strstr(trial->output,
				"FATAL:  huge pages not supported") != NULL ||
	    strstr(trial->output, "FATAL:  no socket created") != NULL;
	const bool bad_file = strstr(trial->output, "contains errors") != NULL;
	struct server_message message;
	char *rest = trial->output;
	bool is_warning;

	while (next_message(&rest, &message)) {
		is_warning = strcmp(message.level, "WARNING") == 0;
		/*
		 * An extension reports an invalid name or value only as a
		 * warning.
		 */
		if (is_warning && names_a_value(message.text, values))
			return refuse_with(trial, "", &message);
		if (!passed && !is_warning && message.text[0] != '\0' &&
		    strstr(message.text, "skipping missing") == NULL &&
		    (bad_file || strcmp(message.level, "LOG") != 0))
			return refuse_with(trial, "", &message);
	}
	return passed ?
	    0 :
	    fail(trial->errmsg, "PostgreSQL exited without a message");
}

/* A library that was loaded well may still fail for lack of the real data. */
static bool
may_blame_trial(const char *output)
{
	return strstr(output, "FATAL:  ") != NULL &&
	    strstr(output, "could not access file ") == NULL &&
	    strstr(output, "could not load ") == NULL &&
	    strstr(output, "FATAL:  incompatible library") == NULL;
}

/* With auto_conf, a result of 1 means that the libraries may not be at fault. */
static int
try_files(const struct postgres *pg, const char *auto_conf, json_t *values,
    bool with_libraries, char *errmsg)
{
	/* The values of a test of files only repeat what is in those. */
	json_t *changes = auto_conf == NULL ? values : NULL;
	const char *users_auto = PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF);
	struct trial_start trial;
	int result = trial_open(&trial, pg, errmsg);

	/*
	 * These two settings conflict, which stops the postmaster before it
	 * allocates shared memory.
	 */
	arguments_format(&trial.args, "--huge_pages=on");
	arguments_format(&trial.args, "--shared_memory_type=sysv");
	arguments_format(&trial.args, "--unix_socket_directories=");
	add_certificates(&trial, values);
	if (with_libraries)
		add_libraries(&trial, values);
	else
		arguments_format(&trial.args, "--shared_preload_libraries=");
	if (auto_conf != NULL)
		ARGUMENTS_ADD(&trial.args, "--ssl_passphrase_command=false");
	if (result == 0 &&
	    (write_settings(&trial, auto_conf != NULL ? auto_conf : users_auto,
		 changes) != 0 ||
		trial_run(&trial, &trial.args) != 0))
		result = -1;
	else if (result == 0 && judge_settings(&trial, changes) != 0)
		result = auto_conf != NULL && may_blame_trial(trial.output) ?
		    1 :
		    -1;
	trial_close(&trial);
	return result;
}

static int
try_settings(const struct postgres *pg, json_t *values, bool with_libraries,
    char *errmsg)
{
	return try_files(pg, NULL, values, with_libraries, errmsg);
}

int
trial_start_files(const struct postgres *pg, const char *auto_conf,
    bool with_libraries, char *errmsg)
{
	json_t *values = json_pack("{s:s,s:s}", "ssl", "off",
	    "shared_preload_libraries", "");
	int result;

	postgres_read_settings(values, pg->config_file, pg->owned_file);
	postgres_read_settings(values, auto_conf, NULL);
	result = try_files(pg, auto_conf, values, with_libraries, errmsg);
	if (result > 0 && with_libraries)
		result = try_files(pg, auto_conf, values, false, errmsg);
	json_decref(values);
	/* The key is encrypted, and its passphrase may need a person. */
	if (result == 0 || text_starts(errmsg, "command \"false\" failed"))
		return 0;
	return -1;
}

/* A server that does not answer has a finding of its own. */
int
trial_start_limits(const struct postgres *pg, const json_t *values,
    char *errmsg)
{
	char *changes = values != NULL ? json_dumps(values, 0) : NULL;
	PGconn *conn = postgres_connect(pg, SESSION_SUPERUSER, errmsg);
	char found[TEXT_MAX_LEN + 1];
	const int result = sql_value(conn,
	    "SELECT " SQL_START_LIMITS("$1::jsonb"),
	    changes != NULL ? changes : "{}", found, sizeof(found), errmsg);

	PQfinish(conn);
	free(changes);
	return result == 0 && found[0] != '\0' ?
	    fail(errmsg, "PostgreSQL refuses %s", found) :
	    0;
}

int
trial_start_settings(const struct postgres *pg, json_t *values, char *errmsg)
{
	char before[ERRMSG_MAX];

	if ((has_name_with(values, "wal_level") ||
		has_name_with(values, "max_replication_slots") ||
		has_name_with(values, "max_prepared_transactions")) &&
	    trial_start_limits(pg, values, errmsg) != 0)
		return -1;
	/* The trial postmaster must not write to the real log. */
	if ((has_name_with(values, "log_directory") ||
		has_name_with(values, "log_filename") ||
		has_name_with(values, "logging_collector")) &&
	    postgres_check_log_file(pg, values, errmsg) != 0)
		return -1;
	if (has_name_with(values, ".") || has_name_with(values, "_librar")) {
		if (try_settings(pg, values, true, errmsg) == 0)
			return 0;
		/*
		 * A library already in use may fail to load without the real
		 * data directory.  If the current settings fail in the same
		 * way, validate without libraries.
		 */
		if (try_settings(pg, NULL, true, before) == 0 ||
		    strcmp(before, errmsg) != 0)
			return -1;
	}
	return try_settings(pg, values, false, errmsg);
}

/* ---- failover-commit.so ---- */

static void
add_preload(struct arguments *args, const char *library)
{
	const char *users = getenv("LD_PRELOAD");

	ARGUMENTS_ADD(args, "/usr/bin/env");
	arguments_format(args, "LD_PRELOAD=%s%s%s", users != NULL ? users : "",
	    users != NULL ? ":" : "", library);
}

int
trial_start_library(const struct postgres *pg, const char *library,
    struct arguments *args, char *errmsg)
{
	struct arguments command = { 0 };
	struct trial_start trial;
	int result;

	if (pg->major > LIBRARY_NEWEST_MAJOR)
		return fail(errmsg, "it does not know PostgreSQL %u",
		    pg->major);
	result = trial_open(&trial, pg, errmsg);
	add_preload(&command, library);
	arguments_add(&command, trial.args.argv);
	/* Without a socket, the postmaster stops just after the library's hook. */
	if (result != 0 ||
	    add_file(&trial, "postgresql.conf",
		SMALL_SERVER "unix_socket_directories = ''\n") != 0 ||
	    trial_run(&trial, &command) != 0 ||
	    strstr(trial.output, "FATAL:  no socket created") == NULL)
		result = -1;
	else if (strstr(trial.output, library) != NULL)
		/* The dynamic loader has skipped the file, and says why. */
		result = fail(errmsg, "%.*s", (int)strcspn(trial.output, "\n"),
		    trial.output);
	else
		add_preload(args, library);
	trial_close(&trial);
	return result;
}

/* ---- rules ---- */

const char *const trial_rule_settings[] = { "db_user_namespace",
	"oauth_validator_libraries", NULL };

/*
 * Fails with PostgreSQL's message and the offending rule.  The rule is quoted
 * only up to its first option, which may be a password.
 */
static int
refuse_line(struct trial_start *trial, const char *text,
    const struct server_message *message)
{
	const char *at = strstr(message->context[0] != '\0' ? message->context :
							      message->text,
	    "line ");
	unsigned long number = at != NULL ? strtoul(at + 5, NULL, 10) : 0;
	char place[TEXT_MAX_LEN + 1] = "";
	size_t len;

	for (; number > 1 && strchr(text, '\n') != NULL; number--)
		text = strchr(text, '\n') + 1;
	len = strcspn(text, "=\r\n");
	if (number == 1)
		shorten_format(place, sizeof(place),
		    "the line \"%.*s%s\" is invalid: ", (int)len, text,
		    text[len] == '=' ? "=..." : "");
	return refuse_with(trial, place, message);
}

static int
judge_rules(struct trial_start *trial, const char *text, json_t *objections)
{
	struct server_message message;
	char *rest = trial->output;
	bool listens = false;
	int result = 0;

	while (next_message(&rest, &message)) {
		/*
		 * The startup process logs its first message only after both
		 * rule files have been loaded.
		 */
		if (strncmp(message.text, "database system ", 16) == 0)
			return result;
		if (strcmp(message.level, "FATAL") == 0)
			return result != 0 ? -1 :
					     refuse_with(trial, "", &message);
		/*
		 * TLS is off in the trial, so ignore the complaint that hostssl
		 * rules cannot match.
		 */
		if (listens && message.text[0] != '\0' &&
		    strstr(message.text, "SSL is disabled") == NULL) {
			result = refuse_line(trial, text, &message);
			if (json_array_append_new(objections,
				control_text(trial->errmsg)) != 0 ||
			    json_array_size(objections) >=
				CONFIGURATION_OBJECTIONS_MAX)
				return -1;
		}
		listens = listens ||
		    strncmp(message.text, "listening on", 12) == 0;
	}
	return fail(trial->errmsg, "PostgreSQL exited without a message");
}

int
trial_start_rules(const struct postgres *pg, const json_t *values, bool ident,
    const char *text, json_t *objections, char *errmsg)
{
	static const char settings[] = SMALL_SERVER
	    "unix_socket_directories = '.'\n";
	struct trial_start trial;
	const int opened = trial_open(&trial, pg, errmsg);
	char value[VALUE_SIZE];
	int result = -1;

	/* An error among the node's other settings must not block its rules. */
	for (const char *const *name = trial_rule_settings; *name != NULL;
	     name++)
		if (*postgres_next_value(pg, values, *name, "", value,
			sizeof(value)) != '\0')
			arguments_format(&trial.args, "--%s=%s", *name, value);
	if (opened == 0 && add_file(&trial, "postgresql.conf", settings) == 0 &&
	    add_file(&trial, RULES_FILE(ident), text) == 0 &&
	    add_file(&trial, RULES_FILE(!ident),
		ident ? "local all all reject\n" : "") == 0 &&
	    trial_run(&trial, &trial.args) == 0)
		result = judge_rules(&trial, text, objections);
	trial_close(&trial);
	return result;
}
