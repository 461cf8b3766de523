/*
 * explain_failure.c - says why pg_upgrade has failed.
 *
 * pg_upgrade stops at the first object that the new version rejects, and leaves
 * the reason in one of its many files.  So that a dry run can list all such
 * objects, the schema is loaded into an empty cluster, which goes on after errors.
 */
#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/reason.h"
#include "upgrade_run.h"

#define INSTALL_REMEDY                                                         \
	"Install that extension or library for the new version, on every "     \
	"node."
#define OBJECTS_MAX   30
#define RESTORE_ERROR "pg_restore: error: "

/* Appends text to a message, with single blanks for all white space. */
static void
append_words(char *message, const char *text, size_t most)
{
	size_t len = strlen(message);
	const size_t end = len + most < ERRMSG_MAX - 1 ? len + most :
							 ERRMSG_MAX - 1;

	for (; *text != '\0' && len < end; text++)
		if (!isspace((unsigned char)*text))
			message[len++] = *text;
		else if (len > 0 && message[len - 1] != ' ')
			message[len++] = ' ';
	message[len] = '\0';
}

/*
 * Appends the first of pg_upgrade's files that contains the word, from there.
 * With NULL, appends the reason in the first file that has an error.
 */
static bool
append_file(const struct cluster_pair *pair, const char *pattern,
    const char *word, char *message)
{
	struct walk walk = directory_search(PATH_JOIN(pair->new.data_dir,
						"pg_upgrade_output.d/"),
	    PATH_JOIN("*", pattern));

	while (walk_next(&walk)) {
		char *text = programs_read_log(walk.path);
		const char *at = text != NULL && word != NULL ?
		    strstr(text, word) :
		    NULL;
		struct reason reason = { 0 };

		reason_add(&reason, word == NULL ? text : NULL);
		if (reason.rank >= REASON_SESSION)
			at = reason.text;

		walk.result = at != NULL && at[0] != '\0';
		if (walk.result)
			append_words(message, at, 400);
		free(text);
	}
	return walk.result > 0;
}

/* Returns what pg_upgrade printed after the last step that it completed. */
static char *
after_last_step(char *log)
{
	char *last = log, *end;

	for (char *at = log; (at = strstr(at, " ok\n")) != NULL; at++)
		last = at + strlen(" ok\n");
	if ((end = strstr(last, " fatal\n")) != NULL)
		last = end + strlen(" fatal\n");
	if ((end = strstr(last, "Failure, exiting")) != NULL)
		*end = '\0';
	/* The path of a file that is about to be removed is of no use. */
	if ((end = strstr(last, "A list of")) != NULL)
		*end = '\0';
	return last;
}

int
failure_describe(struct upgrade_run *run, const struct cluster_pair *pair)
{
	char message[ERRMSG_MAX] = "pg_upgrade failed: ";
	SCOPED_FREE char *log = programs_read_log(PATH_JOIN(pair->dir,
	    "pg_upgrade.log"));

	if (log == NULL || log[0] == '\0')
		return -1;
	if (!append_file(pair, "log/pg_upgrade_dump_*.log", RESTORE_ERROR,
		message) &&
	    (strstr(log, "postmaster") == NULL ||
		!append_file(pair, "log/pg_upgrade_server*.log", NULL,
		    message))) {
		append_words(message, after_last_step(log), 600);
		if (!append_file(pair, "*.txt", "", message))
			(void)append_file(pair, "log/*.log", "error:", message);
	}
	while (message[strlen(message) - 1] == ' ')
		message[strlen(message) - 1] = '\0';
	return fail(run->errmsg, "%s", message);
}

/* ---- all objects that the new version rejects ---- */

/*
 * The superuser can be neither dropped nor created, and other errors only follow
 * from the failure to create an object.
 */
static bool
is_consequence(const char *sqlstate, const char *statement, unsigned count)
{
	return strncmp(sqlstate, "42710", 5) == 0 ||
	    strncmp(statement, "DROP ", 5) == 0 ||
	    (count > 0 && strncmp(statement, "CREATE ", 7) != 0 &&
		strncmp(statement, "ALTER DATABASE ", 15) != 0 &&
		strncmp(statement, "ALTER ROLE ", 11) != 0 &&
		strstr(statement, " pg_catalog.") == NULL);
}

/* Returns true for SQLSTATEs that say a type, table or function is missing. */
static bool
is_undefined(const char *sqlstate)
{
	return strncmp(sqlstate, "42704", 5) == 0 ||
	    strncmp(sqlstate, "42P01", 5) == 0 ||
	    strncmp(sqlstate, "42883", 5) == 0;
}

static bool
lacks_extension(const char *error, const char *statement)
{
	return strncmp(statement, "CREATE EXTENSION ", 17) == 0 ||
	    strncmp(error, "58P01", 5) == 0 ||
	    strstr(error, " library \"") != NULL;
}

/* Nobody must be told to drop a table that only needs an extension. */
static void
report_error(struct upgrade_run *run, const char *error, const char *statement)
{
	const char *message = strstr(error, ":ERROR:  ");

	finding_obstacle(run,
	    lacks_extension(error, statement) ?
		INSTALL_REMEDY :
		"Make sure that the new version has its latest minor "
		"release. If it has, drop or change that object or setting "
		"before the upgrade, and create it again afterwards.",
	    "PostgreSQL %u rejects \"%.160s\" in database %.*s: %s",
	    run->marker.to.major, statement, (int)(message - error - 6),
	    error + 6, message + strlen(":ERROR:  "));
}

/* Each line of the log starts with "SQLSTATE:DATABASE:". */
static unsigned
report_errors(struct upgrade_run *run, char *log)
{
	const char *line, *error = NULL, *statement;
	bool incomplete = false;
	unsigned count = 0;

	while (count < OBJECTS_MAX && (line = strsep(&log, "\n")) != NULL) {
		if (line[0] != '\t' && strstr(line, ":ERROR:  ") != NULL)
			error = line;
		statement = strstr(line, ":STATEMENT:  ");
		if (error == NULL || statement == NULL)
			continue;
		statement += strlen(":STATEMENT:  ");
		if (!is_consequence(error, statement, count) &&
		    !(incomplete && is_undefined(error)) &&
		    strstr(error, ":ERROR:  ") > error + 5) {
			report_error(run, error, statement);
			incomplete |= lacks_extension(error, statement);
			count++;
		}
		error = NULL;
	}
	return count;
}

/*
 * The dump has no passwords, because a failed statement is reported.  Only with
 * --clean does it have the settings of the databases postgres and template1.
 */
static unsigned
report_objects(struct upgrade_run *run, struct cluster_pair *pair)
{
	char dump[PATH_BUFFER_SIZE], log[PATH_BUFFER_SIZE];
	SCOPED_FREE char *text = NULL;
	const char *const dumping[] = { "pg_dumpall", "--schema-only",
		"--clean", "--if-exists", "--no-tablespaces",
		"--no-subscriptions", "--no-role-passwords", "-h",
		pair->socket_dir, "-p", REHEARSAL_PORT, "-U", pair->superuser,
		"-f", path_format(dump, "%s/%s", pair->dir, "schema.sql"),
		NULL };
	const char *const loading[] = { "psql", "-Xq", "-h", pair->socket_dir,
		"-p", REHEARSAL_PORT, "-U", pair->superuser, "-d", "postgres",
		"-f", dump, NULL };

	path_format(log, "%s/%s", pair->dir, "schema.log");
	if (leftovers_stop(run, pair) != 0 ||
	    server_start(run, pair, &pair->old, SERVER_ISOLATED) != 0 ||
	    programs_run(run, pair->new.bin_dir, dumping, log) != 0 ||
	    server_stop(run, &pair->old, true) != 0 ||
	    entry_remove(PATH_JOIN(pair->dir, "data"), run->errmsg) != 0 ||
	    new_cluster_create(run, pair) != 0 ||
	    server_start(run, pair, &pair->new, SERVER_ISOLATED) != 0 ||
	    programs_run(run, pair->new.bin_dir, loading, log) != 0)
		return 0;
	text = programs_read_log(server_log(pair, &pair->new, log));
	return report_errors(run, text);
}

void
failure_report(struct upgrade_run *run, struct cluster_pair *pair)
{
	char reason[ERRMSG_MAX];

	shorten_copy(reason, sizeof(reason), run->errmsg);
	if (report_objects(run, pair) == 0 ||
	    strstr(reason, RESTORE_ERROR) == NULL)
		finding_obstacle(run,
		    strstr(reason, "loadable libraries") != NULL ?
			INSTALL_REMEDY :
			"Remove that cause, and repeat the dry run.",
		    "%s", reason);
}
