/*
 * look.c - preflight checks that find what would prevent an init, before
 * anything is changed.
 *
 * Every problem that can be known in advance is detected here and nowhere else.
 * The checks change nothing and continue after a finding, so that all problems
 * are reported at once.
 */
#include "takeover/look.h"

#include <errno.h>
#include <netinet/in.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "host/package_unit.h"
#include "lib/file.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/postgres_alone.h"
#include "postgres/postgres_overrides.h"

#define ROOM_MIN_MB  64ul /* free space required for some WAL */
#define STATE_MIN_MB 8ul  /* free space required for failoverd's own files */

/* ---- files ---- */

static void
look_at_mode(const struct postgres *pg, const struct stat *st,
    struct findings *look)
{
	const struct passwd *owner;

	if (st->st_uid != geteuid()) {
		owner = getpwuid(st->st_uid);
		finding_fail(look,
		    "Run failoverctl and failoverd as the owner of the "
		    "directory.",
		    "\"%s\" belongs to %s", pg->data_dir,
		    owner != NULL ? owner->pw_name : "an unknown user");
	} else if ((st->st_mode & 027) != 0)
		finding_fail(look,
		    PATH_FORMAT("Run: chmod 700 %s", pg->data_dir),
		    "\"%s\" has mode %04o, so PostgreSQL would not start "
		    "again",
		    pg->data_dir, (unsigned)st->st_mode & 07777);
}

/*
 * Checks that a file's directory is writable, because a file is changed by
 * writing a new one next to it and renaming that.
 */
static void
look_at_writable(const char *file, struct findings *look)
{
	char real[PATH_MAX];
	const char *dir = PATH_PARENT(realpath(file, real) != NULL ? real :
								     file);

	if (file[0] != '\0' && access(dir, W_OK | X_OK) != 0)
		finding_fail(look,
		    PATH_FORMAT("As root, run \"chown postgres %s\".", dir),
		    "failoverd needs to modify \"%s\", but this user cannot "
		    "write "
		    "to its directory",
		    file);
}

static void
look_at_room(const char *path, unsigned long least_mb, struct findings *look)
{
	uint64_t room, mb;

	if (file_free_space(path, &room, NULL, NULL) != 0)
		return;
	mb = room / 1024 / 1024;
	if (mb < least_mb)
		finding_fail(look, "Free some space on that disk.",
		    "the disk that holds \"%s\" has only %llu MB free", path,
		    (unsigned long long)mb);
}

static void
look_at_files(const struct postgres *pg, struct findings *look)
{
	look_at_writable(pg->config_file, look);
	look_at_writable(pg->start_conf, look);
	look_at_writable(pg->log_file, look);
	if (access(pg->user_hba_file, R_OK) != 0)
		finding_fail(look, "Make the file readable by this user.",
		    "could not read \"%s\": %s", pg->user_hba_file,
		    strerror(errno));
	look_at_room(pg->state_dir, STATE_MIN_MB, look);
	look_at_room(pg->data_dir, ROOM_MIN_MB, look);
	look_at_room(PATH_JOIN(pg->data_dir, "pg_wal"), ROOM_MIN_MB, look);
}

/* ---- the port ---- */

/* Tries to bind the address.  Returns errno on failure, or 0. */
static int
port_error(int family, const void *address, socklen_t len)
{
	int fd = socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0), on = 1;
	int error = 0;

	if (fd == -1)
		return 0;
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
	if (family == AF_INET6)
		(void)setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &on,
		    sizeof(on));
	if (bind(fd, address, len) != 0)
		error = errno;
	close(fd);
	return error;
}

static void
look_at_port(const struct postgres *pg, struct findings *look)
{
	char socket_dir[CONF_PATH_MAX], port[16] = "", errmsg[ERRMSG_MAX];
	in_port_t number = htons((uint16_t)strtoul(pg->port, NULL, 10));
	struct sockaddr_in any = { .sin_family = AF_INET };
	struct sockaddr_in6 any6 = { .sin6_family = AF_INET6 };
	pid_t pid;
	int error;

	if (postgres_is_running(pg, NULL))
		(void)postgres_read_pidfile(pg, &pid, socket_dir,
		    sizeof(socket_dir), port, sizeof(port), errmsg);
	if (strcmp(port, pg->port) == 0)
		return;
	if (port[0] != '\0')
		finding_warn(look,
		    "To keep the current port, specify it in --pg-advertise or "
		    "postgresql.advertise.",
		    "PostgreSQL listens on port %s now, but will listen on "
		    "port %s after the restart",
		    port, pg->port);
	any.sin_port = any6.sin6_port = number;
	error = port_error(AF_INET, &any, sizeof(any));
	if (error == 0)
		error = port_error(AF_INET6, &any6, sizeof(any6));
	if (error == EACCES)
		finding_fail(look,
		    "Choose another port with --pg-advertise HOST:PORT.",
		    "this user is not allowed to listen on port %s", pg->port);
	else if (error == EADDRINUSE)
		finding_fail(look,
		    "Find the program with \"ss -ltnp\" and stop it, or choose "
		    "another port with --pg-advertise HOST:PORT.",
		    "port %s is in use by another program", pg->port);
}

static void
look_at_listening(const struct postgres *pg, struct findings *look)
{
	struct postgres_listen listen;

	postgres_listen(pg, NULL, &listen);
	if (listen.is_unreachable)
		finding_fail(look,
		    "Add the address of this host that it leads to, or choose "
		    "another with --pg-advertise HOST:PORT.",
		    "other nodes could not reach PostgreSQL: listen_addresses "
		    "is \"%s\", and %s is no network address of this host",
		    listen.users, pg->host);
	else if (listen.list[0] != '\0')
		finding_note(look,
		    "listen_addresses will change from \"%s\" to "
		    "\"%s\", so that the other nodes can connect",
		    listen.users[0] != '\0' ? listen.users : "localhost",
		    listen.list);
}

/* ---- the server ---- */

static void
look_at_state(const struct postgres *pg, bool standby, struct findings *look)
{
	char command[PATH_BUFFER_SIZE], errmsg[ERRMSG_MAX];
	struct postgres_control control;
	bool running = postgres_is_running(pg, NULL);

	if (postgres_read_control(pg, &control, errmsg) != 0 ||
	    !control.exists) {
		finding_fail(look, NULL, "%s",
		    control.exists ?
			errmsg :
			"the data directory has no pg_control file");
		return;
	}
	if (standby)
		return;
	if (postgres_is_standby_configured(pg) ||
	    strstr(control.state, "recovery") != NULL ||
	    access(PATH_JOIN(pg->data_dir, "recovery.signal"), F_OK) == 0) {
		finding_fail(look,
		    "Run this command on the primary instead. Then add this "
		    "standby with \"failoverctl clone-standby HOST --adopt "
		    "DIR\" (or with --observe DIR).",
		    "\"%s\" is a standby; a cluster must be created on the "
		    "primary",
		    pg->data_dir);
		return;
	}
	if (running)
		return;
	if (postgres_check_stopped(pg, errmsg) != 0)
		finding_fail(look,
		    "Wait for the process to exit, or terminate it.", "%s",
		    errmsg);
	if (!control.shut_down) {
		postgres_start_command(pg, command, sizeof(command));
		finding_fail(look,
		    PATH_FORMAT("Start the server once to run crash recovery: "
				"%s",
			command),
		    "\"%s\" was not stopped cleanly (pg_control says "
		    "\"%.60s\")",
		    pg->data_dir, control.state);
	}
}

static void
look_at_starters(const struct postgres *pg, struct findings *look)
{
	char name[256], hint[512], unit[ALONE_UNIT_MAX];
	pid_t pid;

	if (postgres_is_running(pg, &pid)) {
		postgres_unit_of(pid, unit);
		if (unit[0] != '\0' && postgres_unit_restarts(unit)) {
			snprintf(hint, sizeof(hint),
			    "As root, run \"systemctl disable --now %s\", then "
			    "try again.",
			    unit);
			finding_fail(look, hint,
			    "%s would restart this PostgreSQL as soon as it is "
			    "stopped",
			    unit);
			return;
		}
	}

	starter_find("", pg->data_dir, name, sizeof(name));
	if (name[0] == '\0' ||
	    package_unit_judge("", name, pg->data_dir) ==
		PACKAGE_UNIT_STARTABLE)
		return;
	if (strstr(name, ".service") != NULL)
		snprintf(hint, sizeof(hint),
		    "As root, run \"systemctl disable %s\".", name);
	else
		snprintf(hint, sizeof(hint),
		    "Remove the script from this host's boot sequence.");
	finding_warn(look, hint,
	    "%s would start this PostgreSQL without its guard when the host "
	    "boots",
	    name);
}

static bool
is_data_directory(const struct postgres *pg, struct findings *look)
{
	struct stat st;

	if (stat(pg->data_dir, &st) != 0) {
		finding_fail(look,
		    "Run \"SHOW data_directory\" to find the right path.",
		    "could not open data directory \"%s\": %s", pg->data_dir,
		    strerror(errno));
		return false;
	}
	look_at_mode(pg, &st, look);
	if (pg->major == 0) {
		finding_fail(look,
		    "Run \"SHOW data_directory\" to find the right path.",
		    "\"%s\" is not a PostgreSQL data directory, so there "
		    "is nothing to adopt",
		    pg->data_dir);
		return false;
	}
	return true;
}

void
look_at_observing(const struct postgres *pg, struct findings *look)
{
	struct manager manager = { 0 };
	char errmsg[ERRMSG_MAX];
	PGconn *conn;

	if (!is_data_directory(pg, look))
		return;
	look_for_manager(pg, &manager);
	manager.is.enabled = false;
	manager_judge_kind(pg->data_dir, &manager, look);
	if (!postgres_is_running(pg, NULL)) {
		finding_fail(look,
		    "Start PostgreSQL, or let its current manager start it.",
		    "PostgreSQL is not running in \"%s\"", pg->data_dir);
		return;
	}
	look_at_state(pg, false, look);
	look_at_room(pg->state_dir, STATE_MIN_MB, look);
	conn = postgres_connect(pg, SESSION_SUPERUSER, errmsg);
	if (conn == NULL)
		finding_fail(look,
		    "Specify a superuser with --conf postgresql.user=NAME and, "
		    "if it needs a password, a password file with --conf "
		    "postgresql.passfile=FILE.",
		    "%s", errmsg);
	PQfinish(conn);
}

static void
look_at_overrides(const struct postgres *pg, const struct look_for *what,
    struct findings *look)
{
	struct postgres_overrides overrides;
	char text[POSTGRES_OVERRIDE_TEXT_MAX];
	unsigned i;

	postgres_predict_overrides(pg, what->standby, what->members + 1,
	    &overrides);
	for (i = 0; i < overrides.count; i++) {
		postgres_describe_override(&overrides.each[i], text);
		finding_note(look, "%s", text);
	}
}

void
look_at_adoption(const struct postgres *pg, const struct look_for *what,
    struct findings *look)
{
	if (!is_data_directory(pg, look))
		return;
	look_at_state(pg, what->standby, look);
	look_at_files(pg, look);
	look_at_config(pg, look);
	look_at_port(pg, look);
	look_at_listening(pg, look);
	look_at_starters(pg, look);
	look_at_server(pg, what, look);
	look_at_overrides(pg, what, look);
}

void
look_at_new(const struct postgres *pg, struct findings *look)
{
	look_at_room(PATH_EXISTING(pg->data_dir), ROOM_MIN_MB, look);
	look_at_room(pg->state_dir, STATE_MIN_MB, look);
	look_at_port(pg, look);
}
