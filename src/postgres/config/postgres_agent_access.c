/*
 * postgres_agent_access.c - sets up the agent's access to the local PostgreSQL.
 *
 * This file owns the agent's socket directory and the marker that records that
 * the agent's role can log in.  The server must never become accessible to more
 * users than before, so the socket directory is private.
 */
#include "postgres/postgres_agent_access.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "host/postgres_setting.h"
#include "lib/allocate.h"
#include "lib/child.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/owner.h"
#include "postgres/postgres_obstacles.h"
#include "postgres/private_server.h"

/* This file exists once the agent's role has logged in. */
#define LET_IN_FILE "pg_hba.conf.own"

#define SINGLE_USER_MS	60000
#define DESCRIBE_MS	5000
#define WAY_IN_FILE	"way_in.conf"
#define SOCKET_NAME_LEN sizeof("/.s.PGSQL.65535.lock")

/* --- The socket ----------------------------------------------------------- */

/*
 * Removes the sockets and lock files that a killed server left behind.  A lock
 * file's pid may have been reused, which would prevent the next start.
 */
static void
clear_sockets(const char *directory)
{
	struct walk walk = directory_walk(directory, ".s.PGSQL.*", NULL);

	while (walk_next(&walk))
		(void)unlink(walk.path);
}

/*
 * Creates the agent's socket directory.  Returns false if that is not possible.
 */
static bool
make_directory(const struct postgres *pg, char path[CONF_PATH_MAX])
{
	char errmsg[ERRMSG_MAX];
	struct stat st;

	if (pg->run_dir[0] != '/' ||
	    path_store(path, pg->run_dir, WAY_IN_DIRECTORY, errmsg) != 0 ||
	    strlen(path) + SOCKET_NAME_LEN >
		sizeof(((struct sockaddr_un *)NULL)->sun_path) ||
	    strpbrk(path, "\",") != NULL)
		return false;
	if ((mkdir(path, 0700) != 0 && errno != EEXIST) ||
	    lstat(path, &st) != 0 || !S_ISDIR(st.st_mode) ||
	    st.st_uid != geteuid() || chmod(path, 0700) != 0)
		return false;
	clear_sockets(path);
	return true;
}

/* Gets the compiled-in default of unix_socket_directories. */
static void
built_in_directories(const struct postgres *pg, char *value, size_t size)
{
	static const char name[] = "\nunix_socket_directories\t";
	const char *program = PATH_JOIN(pg->bin_dir, "postgres");
	char errmsg[ERRMSG_MAX];
	const char *const argv[] = { program, "--describe-config", NULL };
	const size_t output_size = (size_t)1024 * 1024;
	SCOPED_FREE char *output = allocate(output_size);
	const char *at;
	int i;

	value[0] = '\0';
	if (child_run(argv, NULL, NULL, DESCRIBE_MS, output, output_size,
		errmsg) == 0 &&
	    (at = strstr(output, name)) != NULL) {
		/* The columns are name, context, group, type and value. */
		for (i = 0, at++; i < 4 && at != NULL; i++)
			at = strchr(at, '\t') != NULL ? strchr(at, '\t') + 1 :
							NULL;
		if (at != NULL)
			snprintf(value, size, "%.*s", (int)strcspn(at, "\t\n"),
			    at);
	}
}

/*
 * Builds unix_socket_directories.  The agent's directory comes after the
 * user's, because postmaster.pid shows the first entry.
 */
static void
socket_directories(const struct postgres *pg, const char *ours, char *value,
    size_t size)
{
	char user[DIRECTORIES_MAX];

	if (pg->socket_dir[0] != '\0')
		snprintf(user, sizeof(user), "%s", pg->socket_dir);
	else if (!postgres_user_value(pg, "unix_socket_directories", "", user,
		     sizeof(user)))
		built_in_directories(pg, user, sizeof(user));
	if (user[strspn(user, " \t")] == '\0')
		user[0] = '\0';
	snprintf(value, size, "%s%s\"%s\"", user, user[0] != '\0' ? ", " : "",
	    ours);
}

/* --- Before a start ------------------------------------------------------- */

int
postgres_prepare_agent_access(const struct postgres *pg, char *errmsg)
{
	const char *path = PATH_JOIN(pg->state_dir, WAY_IN_FILE);
	char ours[CONF_PATH_MAX], unwritten[ERRMSG_MAX];
	char value[DIRECTORIES_MAX + 2 * CONF_PATH_MAX];
	struct text_buffer out = { 0 };

	text_add(&out, "\n# Access for the agent and for other clients.\n");
	postgres_put_setting(&out, "hba_file", pg->hba_file);
	if (postgres_write_ident(pg, unwritten) >= 0 &&
	    path_store(ours, pg->state_dir, "pg_ident.conf", unwritten) == 0)
		postgres_put_setting(&out, "ident_file", ours);
	if (make_directory(pg, ours)) {
		socket_directories(pg, ours, value, sizeof(value));
		postgres_clear_socket_locks(value, pg->port);
		postgres_put_setting(&out, "unix_socket_directories", value);
	}
	return text_finish_file(&out, path, FILE_SYNC_NONE, errmsg);
}

int
postgres_put_agent_access(const struct postgres *pg, struct text_buffer *out,
    char *errmsg)
{
	char *text;
	int result;

	result = file_load(PATH_JOIN(pg->state_dir, WAY_IN_FILE), &text,
	    errmsg);
	if (result == 0)
		text_add(out, "%s", text);
	free(text);
	return result < 0 ? -1 : 0;
}

/* --- The role ------------------------------------------------------------- */

int
postgres_make_agent_role(const struct postgres *pg, bool wanted, char *errmsg)
{
	/*
	 * Single-user mode reads one statement per line.  CREATE ROLE fails
	 * harmlessly if the role exists.
	 */
	static const char make[] = AGENT_ROLE_CREATE
	    "\n" AGENT_ROLE_ALTER
	    "\nSELECT count(*) AS found FROM pg_roles"
	    " WHERE rolname = '" AGENT_ROLE "' AND rolsuper\n";
	static const char drop[] = "DROP ROLE IF EXISTS " AGENT_ROLE
				   "\nSELECT count(*) AS found FROM pg_roles"
				   " WHERE rolname = '" AGENT_ROLE "'\n";
	char found[64], errors[ERRMSG_MAX];

	if (postgres_check_stopped(pg, errmsg) != 0)
		return -1;
	if (postgres_single_user(pg, NULL, wanted ? make : drop, SINGLE_USER_MS,
		found, errors) != 0 ||
	    strcmp(found, wanted ? "1" : "0") != 0)
		return fail(errmsg,
		    "could not %s role \"%s\" in a single-user session: %s",
		    wanted ? "create" : "drop", AGENT_ROLE, errors);
	return postgres_set_agent_login(pg, wanted, errmsg);
}

bool
postgres_has_agent_login(const struct postgres *pg)
{
	char errmsg[ERRMSG_MAX];

	return file_exists(PATH_JOIN(pg->state_dir, LET_IN_FILE), errmsg) > 0;
}

int
postgres_set_agent_login(const struct postgres *pg, bool own, char *errmsg)
{
	const char *path = PATH_JOIN(pg->state_dir, LET_IN_FILE);
	int result;

	result = own ?
	    file_replace(path, "role " AGENT_ROLE " has been let in\n", 0600,
		errmsg) :
	    file_remove(path, errmsg);
	/* The next attempt would find nothing to change, and not reload. */
	if (result == 0 && postgres_is_running(pg, NULL))
		result = postgres_check_include(pg, errmsg);
	if (result == 0)
		result = postgres_update_agent_hba(pg, errmsg);
	if (result <= 0 || !postgres_is_running(pg, NULL))
		return result < 0 ? -1 : 0;
	return postgres_reload(pg, errmsg);
}

/* ---- connecting to a server that may not be adopted yet ---- */

/* Another role helps only if this one is refused, or is no superuser. */
static PGconn *
try_roles(const struct postgres *pg, struct sql_target *target, char *errmsg)
{
	const char *const users[] = { AGENT_ROLE, pg->superuser,
		owner_name("") };
	char ignored[ERRMSG_MAX];
	PGconn *conn = NULL;

	/* A server that was never adopted would log a failed login of AGENT_ROLE. */
	for (size_t i = access(pg->owned_file, F_OK) != 0;
	     i < 3 && conn == NULL; i++) {
		target->user = users[i];
		/* The superuser's error counts, since the user can correct that one. */
		conn = sql_connect(target, i < 2 ? errmsg : ignored);
		if (strncmp(target->refusal, "28", 2) != 0 &&
		    strcmp(target->refusal, "42501") != 0)
			break;
	}
	return conn;
}

PGconn *
postgres_connect_to(const struct postgres *pg, struct sql_target target,
    char *errmsg)
{
	char socket_dir[CONF_PATH_MAX], port[16], ours[CONF_PATH_MAX];
	PGconn *conn;
	pid_t pid;

	if (path_store(ours, pg->data_dir, "postmaster.pid", errmsg) == 0 &&
	    access(ours, F_OK) != 0 && errno == ENOENT) {
		fail(errmsg, "PostgreSQL is not running in \"%s\"",
		    pg->data_dir);
		return NULL;
	}
	if (path_store(ours, pg->run_dir, WAY_IN_DIRECTORY, errmsg) != 0 ||
	    postgres_read_pidfile(pg, &pid, socket_dir, sizeof(socket_dir),
		port, sizeof(port), errmsg) != 0)
		return NULL;
	target.host = ours;
	target.port = port;
	target.passfile = pg->agent_passfile;
	target.major = pg->major;
	conn = try_roles(pg, &target, errmsg);
	if (conn != NULL || target.timed_out)
		return conn;
	target.host = socket_dir;
	if (socket_dir[0] != '\0')
		return try_roles(pg, &target, errmsg);
	if (target.refusal[0] == '\0')
		fail(errmsg, "the server is not listening on any socket");
	return NULL;
}

PGconn *
postgres_connect(const struct postgres *pg, enum postgres_session kind,
    char *errmsg)
{
	char reason[ERRMSG_MAX];
	PGconn *conn = postgres_connect_to(pg,
	    (struct sql_target){ .kind = kind }, reason);

	if (conn == NULL)
		fail(errmsg, "%s%s",
		    postgres_is_running(pg, NULL) ?
			"could not connect to PostgreSQL: " :
			"",
		    reason);
	return conn;
}
