/*
 * postgres.c - where the local cluster is, and its processes.
 *
 * Owns finding things: directories, programs, the postmaster.
 * Decides nothing, keeps no state, never starts PostgreSQL (that is the
 * guard's) and never sends SIGKILL to a process of it.
 *
 * Its configuration is in postgres_owned.c and postgres_conf.c, its data
 * directory in postgres_data.c, its children in postgres_children.c.
 */
#include "postgres/postgres.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "guard/procfs.h"
#include "host/layout.h"
#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/allocate.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/file.h"

#define MAJOR_MIN	13	/* primary_conninfo by reload */

/* --- Where everything is -------------------------------------------------- */

static unsigned
parse_major(const char *text)
{
	unsigned long value;
	char *end;

	if (!isdigit((unsigned char)text[0]))
		return 0;
	value = strtoul(text, &end, 10);
	/* "9.6" is of another time. */
	return *end == '.' || value > 999 ? 0 : (unsigned)value;
}

/* PG_VERSION; a directory without one has major 0. */
static int
read_major(struct postgres *pg, char *errmsg)
{
	char *text;
	int result;

	pg->major = 0;
	result = file_load(PATH_JOIN(pg->data_dir, "PG_VERSION"), &text,
	    errmsg);
	if (result == 1)
		return 0;
	if (result != 0)
		return -1;
	pg->major = parse_major(text);
	result = pg->major >= MAJOR_MIN ? 0 : fail(errmsg,
	    "data directory \"%.200s\" belongs to PostgreSQL %.*s; failoverd "
	    "needs version %d or later",
	    pg->data_dir, (int)strcspn(text, "\n") % 16, text,
	    MAJOR_MIN);
	free(text);
	return result;
}

/*
 * The Debian cluster whose data_directory is ours: its configuration
 * directory and the name of its log.  False when Debian does not know it.
 */
static bool
find_debian(const char *root, const char *data_dir, char *config_dir,
    char *log_file)
{
	struct walk walk = directory_search(root, "/etc/postgresql/*/*");
	char value[CONF_PATH_MAX];

	while (walk_next(&walk)) {
		const char *version = basename(PATH_PARENT(walk.path));
		const char *file = PATH_JOIN(walk.path, "postgresql.conf");

		if (parse_major(version) == 0 ||
		    !postgres_find_setting(file, "data_directory", NULL, value,
			sizeof(value)) ||
		    !file_is_same(value, data_dir))
			continue;
		walk.result = snprintf(config_dir, CONF_PATH_MAX, "%s",
				  walk.path) < CONF_PATH_MAX &&
		    snprintf(log_file, CONF_PATH_MAX,
			"%s/var/log/postgresql/postgresql-%s-%s.log", root,
			version, walk.name) < CONF_PATH_MAX;
	}
	return walk.result > 0;
}

static bool
find_in_path(char *bin_dir)
{
	char program[PATH_BUFFER_SIZE];

	bin_dir[0] = '\0';
	if (path_find_program("postgres", program))
		file_directory_of(program, bin_dir, CONF_PATH_MAX);
	return bin_dir[0] != '\0';
}

static int
find_programs(const char *root, struct postgres *pg, char *errmsg)
{
	if (layout_find_programs(root, pg->major, pg->bin_dir) ||
	    find_in_path(pg->bin_dir))
		return 0;
	if (pg->major == 0)
		return fail(errmsg, "could not find PostgreSQL's "
		    "programs; install PostgreSQL, or set postgresql.bin_dir "
		    "in failoverd.conf");
	return fail(errmsg, "could not find the programs for PostgreSQL %u; "
	    "install them, or set postgresql.bin_dir in failoverd.conf",
	    pg->major);
}

/* A file that the user's postgresql.conf names, or NAME in data_dir. */
static int
find_named_file(const struct postgres *pg, const char *setting,
    const char *name, char *file, char *errmsg)
{
	char value[CONF_PATH_MAX];

	if (!postgres_find_setting(pg->config_file, setting, pg->owned_file,
	    value, sizeof(value)) || value[0] == '\0')
		return path_store(file, pg->data_dir, name, errmsg);
	if (value[0] != '/')
		return path_store(file, pg->data_dir, value, errmsg);
	memcpy(file, value, sizeof(value));
	return 0;
}

static int
find_files(const char *root, struct postgres *pg, const struct conf *conf,
    char *errmsg)
{
	char config_dir[CONF_PATH_MAX], log_file[CONF_PATH_MAX];
	const char *home = PATH_JOIN(pg->state_dir, "postgresql");
	bool debian;

	debian = find_debian(root, pg->data_dir, config_dir, log_file);
	/* With a join secret, failover-provision cannot set config_file. */
	if (debian)
		home = config_dir;
	else if (access(PATH_JOIN(pg->data_dir, "postgresql.conf"), F_OK) == 0 ||
	    access(PATH_JOIN(home, "postgresql.conf"), F_OK) != 0)
		home = pg->data_dir;
	if (conf->config_file[0] != '\0')
		memcpy(pg->config_file, conf->config_file,
		    sizeof(pg->config_file));
	else if (path_store(pg->config_file, home, "postgresql.conf",
	    errmsg) != 0)
		return -1;
	if (debian &&
	    path_store(pg->start_conf, config_dir, "start.conf", errmsg) != 0)
		return -1;
	if (conf->log_file[0] != '\0')
		memcpy(pg->log_file, conf->log_file, sizeof(pg->log_file));
	else if (debian)
		memcpy(pg->log_file, log_file, sizeof(pg->log_file));
	else if (path_store(pg->log_file, pg->state_dir, "postgresql.log",
		     errmsg) != 0)
		return -1;
	if (find_named_file(pg, "hba_file", "pg_hba.conf", pg->user_hba_file,
	    errmsg) != 0)
		return -1;
	return find_named_file(pg, "ident_file", "pg_ident.conf",
	    pg->ident_file, errmsg);
}

int
postgres_locate_below(const char *root, struct postgres *pg,
    const struct conf *conf, char *errmsg)
{
	memset(pg, 0, sizeof(*pg));
	errmsg[0] = '\0';
	if (!conf->has_postgresql)
		return fail(errmsg, "failoverd.conf has no \"postgresql\" "
		    "section, so this node is a witness");
	memcpy(pg->data_dir, conf->data_dir, sizeof(pg->data_dir));
	memcpy(pg->state_dir, conf->state_dir, sizeof(pg->state_dir));
	memcpy(pg->run_dir, conf->run_dir, sizeof(pg->run_dir));
	memcpy(pg->superuser, conf->pg_user, sizeof(pg->superuser));
	memcpy(pg->agent_passfile, conf->passfile,
	    sizeof(pg->agent_passfile));
	memcpy(pg->listen_addresses, conf->listen_addresses,
	    sizeof(pg->listen_addresses));
	memcpy(pg->socket_dir, conf->socket_dir, sizeof(pg->socket_dir));
	if (path_store(pg->hba_file, pg->state_dir, "pg_hba.conf", errmsg) !=
		0 ||
	    path_store(pg->owned_file, pg->state_dir, "owned.conf", errmsg) !=
		0 ||
	    path_store(pg->passfile, pg->state_dir,
		"secrets/replication.pgpass", errmsg) != 0 ||
	    conf_split_address(conf->pg_advertise, "5432", pg->host,
		sizeof(pg->host), pg->port, sizeof(pg->port), errmsg) != 0 ||
	    read_major(pg, errmsg) != 0 ||
	    find_files(root, pg, conf, errmsg) != 0)
		return -1;
	if (conf->bin_dir[0] == '\0')
		return find_programs(root, pg, errmsg);
	memcpy(pg->bin_dir, conf->bin_dir, sizeof(pg->bin_dir));
	if (!layout_has_server(pg->bin_dir))
		return fail(errmsg, "could not find program "
		    "\"%.300s/postgres\"; set postgresql.bin_dir in "
		    "failoverd.conf", pg->bin_dir);
	return 0;
}

int
postgres_locate(struct postgres *pg, const struct conf *conf, char *errmsg)
{
	return postgres_locate_below("", pg, conf, errmsg);
}

bool
postgres_user_value(const struct postgres *pg, const char *name,
    const char *def, char *value, size_t size)
{
	if (postgres_find_setting(PATH_JOIN(pg->data_dir, POSTGRES_AUTO_CONF),
		name, NULL, value, size) ||
	    postgres_find_setting(pg->config_file, name, pg->owned_file, value,
		size))
		return true;
	snprintf(value, size, "%s", def);
	return false;
}

/* --- The postmaster ------------------------------------------------------- */

/*
 * Its pid may have been given to somebody else since then.  Another user's
 * process is none: PostgreSQL refuses data that are not its own user's.
 */
static bool
may_be_postmaster(const struct postgres *pg, pid_t pid)
{
	struct procfs_entry entry;
	char cwd[CONF_PATH_MAX];

	if (procfs_read(pid, &entry) != 0)
		return !procfs_is_gone(errno);
	if (entry.state == 'Z' || (kill(pid, 0) != 0 && errno == EPERM))
		return false;
	if (procfs_link(pid, "cwd", cwd, sizeof(cwd)) != 0)
		return errno != ENOENT && errno != ESRCH;
	return file_is_same(cwd, pg->data_dir);
}

bool
postgres_is_running(const struct postgres *pg, pid_t *pid)
{
	char line[32], errmsg[ERRMSG_MAX], *text;
	int result;
	long value;

	if (pid != NULL)
		*pid = 0;
	result = file_load(PATH_JOIN(pg->data_dir, "postmaster.pid"), &text,
	    errmsg);
	if (result != 0)
		return result < 0;
	snprintf(line, sizeof(line), "%.20s", text);
	free(text);
	value = labs(strtol(line, NULL, 10));
	if (value <= 1 || value > 0x7fffffff ||
	    !may_be_postmaster(pg, (pid_t)value))
		return false;
	if (pid != NULL)
		*pid = (pid_t)value;
	return true;
}

int
postgres_check_stopped(const struct postgres *pg, char *errmsg)
{
	struct procfs_entry orphan;

	if (postgres_is_running(pg, NULL))
		return fail(errmsg, "PostgreSQL is running in \"%.300s\"",
		    pg->data_dir);
	if (postgres_find_orphan(pg, &orphan))
		return fail(errmsg, "PostgreSQL process %d is still running in "
		    "\"%.300s\" although its postmaster has exited",
		    (int)orphan.pid,
		    pg->data_dir);
	return 0;
}

/* Above any pid that Linux gives: /proc/sys/kernel/pid_max ends at 2^22. */
#define NOBODYS_PID	"2147483647"

/* Of the server that had that pid and is gone; another's lock is its own. */
static int
free_lock_file(const char *path, pid_t gone, char *errmsg)
{
	SCOPED_FREE char *text = NULL;
	struct text_buffer out = { 0 };
	const char *rest;
	long value;
	int result;

	result = file_load(path, &text, errmsg);
	if (result != 0)
		return result == 1 ? 0 : -1;
	value = labs(strtol(text, NULL, 10));
	rest = strchr(text, '\n');
	if (value <= 1 || value != gone || rest == NULL ||
	    (kill(gone, 0) != 0 && errno != EPERM))
		return 0;
	text_add(&out, NOBODYS_PID "%s", rest);
	return text_finish_file(&out, path, FILE_SYNC_NONE, errmsg);
}

int
postgres_free_pidfile(const struct postgres *pg, char *errmsg)
{
	char socket_dir[CONF_PATH_MAX], port[16], unread[ERRMSG_MAX];
	pid_t pid;

	if (postgres_is_running(pg, NULL) || postgres_read_pidfile(pg, &pid,
	    socket_dir, sizeof(socket_dir), port, sizeof(port), unread) != 0)
		return 0;
	/* The socket has a lock of its own, with the same pid. */
	if (socket_dir[0] == '/' &&
	    free_lock_file(PATH_FORMAT("%s/.s.PGSQL.%s.lock", socket_dir, port),
		pid, errmsg) != 0)
		return -1;
	return free_lock_file(PATH_JOIN(pg->data_dir, "postmaster.pid"), pid,
	    errmsg);
}

static bool
is_program_postgres(const char *exe)
{
	const char *slash = strrchr(exe, '/');

	return slash != NULL && strcmp(slash, "/postgres") == 0;
}

bool
postgres_is_at_work(const struct postgres *pg, pid_t pid,
    struct procfs_entry *entry)
{
	char link[CONF_PATH_MAX];

	return procfs_read(pid, entry) == 0 && entry->state != 'Z' &&
	    procfs_link(pid, "exe", link, sizeof(link)) == 0 &&
	    is_program_postgres(link) &&
	    procfs_link(pid, "cwd", link, sizeof(link)) == 0 &&
	    file_is_same(link, pg->data_dir);
}

bool
postgres_find_orphan(const struct postgres *pg, struct procfs_entry *entry)
{
	struct procfs_entry found;
	struct procfs_walk walk;
	pid_t pid;

	memset(entry, 0, sizeof(*entry));
	/* A server that ended in order has removed it. */
	if (access(PATH_JOIN(pg->data_dir, "postmaster.pid"), F_OK) != 0 ||
	    procfs_walk_open(&walk) != 0)
		return false;
	while ((pid = procfs_walk_next(&walk)) > 0)
		if (postgres_is_at_work(pg, pid, &found) &&
		    (entry->pid == 0 || found.start < entry->start))
			*entry = found;
	procfs_walk_close(&walk);
	return entry->pid != 0;
}

int
postgres_reload_pid(pid_t postmaster, char *errmsg)
{
	char exe[CONF_PATH_MAX];
	struct procfs_entry entry;

	if (postmaster <= 1 || procfs_read(postmaster, &entry) != 0 ||
	    procfs_link(postmaster, "exe", exe, sizeof(exe)) != 0)
		return fail(errmsg, "could not reload PostgreSQL: process %d "
		    "does not exist", (int)postmaster);
	if (!is_program_postgres(exe))
		return fail(errmsg, "could not reload PostgreSQL: process %d "
		    "is not a postmaster (its executable is \"%.200s\")",
		    (int)postmaster, exe);
	if (procfs_signal(&entry, SIGHUP) != 0)
		return fail(errmsg, "could not reload PostgreSQL: "
		    "could not signal process %d: %s", (int)postmaster,
		    strerror(errno));
	return 0;
}

/* A postmaster removes the file at its start, so no later one is promoted. */
int
postgres_promote(const struct postgres *pg, char *errmsg)
{
	const char *path = PATH_JOIN(pg->data_dir, "promote");
	struct procfs_entry entry;
	pid_t pid;
	int result;

	if (!postgres_is_running(pg, &pid) || procfs_read(pid, &entry) != 0)
		return fail(errmsg, "no postmaster is running in \"%s\"",
		    pg->data_dir);
	result = file_write_text(path, "", errmsg);
	if (result == 0 && procfs_signal(&entry, SIGUSR1) != 0)
		result = fail(errmsg, "could not signal process %d: %s",
		    (int)pid, strerror(errno));
	if (result != 0)
		(void)unlink(path);
	return result;
}

int
postgres_reload_unchecked(const struct postgres *pg, char *errmsg)
{
	pid_t pid;

	if (!postgres_is_running(pg, &pid))
		return fail(errmsg, "could not reload PostgreSQL: no "
		    "postmaster is running in \"%.300s\"", pg->data_dir);
	return postgres_reload_pid(pid, errmsg);
}

/* --- Programs and names --------------------------------------------------- */

/*
 * What a standby must not have less of than its primary stands in owned.conf;
 * postgresql.auto.conf is read after that.  What the user has there stays, for
 * the day when the primary has less as well.
 */
static void
add_floors(const struct postgres *pg, struct arguments *argv,
    const char *auto_conf)
{
	static const char *const names[] = { "max_connections",
		"max_worker_processes", "max_wal_senders",
		"max_prepared_transactions", "max_locks_per_transaction",
		"max_replication_slots", "max_active_replication_origins" };
	char floor[32], value[32];
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		if (!postgres_find_setting(pg->owned_file, names[i], NULL,
		    floor, sizeof(floor)) ||
		    !postgres_find_setting(auto_conf, names[i], NULL, value,
		    sizeof(value)) ||
		    postgres_integer(value, "") >= postgres_integer(floor, ""))
			continue;
		ARGUMENTS_ADD(argv, "-c");
		arguments_format(argv, "%s=%s", names[i], floor);
	}
}

/* A list from ALTER SYSTEM stays in its file, so that clones get it too. */
static void
add_listen(const struct postgres *pg, struct arguments *argv,
    const char *auto_conf)
{
	char list[POSTGRES_LISTEN_MAX] = "";

	if (pg->portless || (postgres_find_setting(auto_conf,
	    "listen_addresses", NULL, list, sizeof(list)) &&
	    postgres_find_setting(pg->owned_file, "listen_addresses", NULL,
	    list, sizeof(list)))) {
		ARGUMENTS_ADD(argv, "-c");
		arguments_format(argv, "listen_addresses=%s", list);
	}
}

/* Until the next start: the user's log as well, and more in it. */
static void
add_examination(const struct postgres *pg, struct arguments *argv)
{
	char destination[128];

	postgres_user_value(pg, "log_destination", "stderr", destination,
	    sizeof(destination));
	ARGUMENTS_ADD(argv, "-c");
	arguments_format(argv, "log_destination=%s%s", destination,
	    strstr(destination, "stderr") != NULL ? "" : ",stderr");
	ARGUMENTS_ADD(argv, "-c", "log_error_verbosity=verbose", "-c",
	    "lc_messages=C");
}

int
postgres_start_argv(const struct postgres *pg, struct arguments *argv,
    char *errmsg)
{
	memset(argv, 0, sizeof(*argv));
	if (pg->major == 0)
		return fail(errmsg, "there is no data directory in "
		    "\"%.300s\"", pg->data_dir);
	ARGUMENTS_ADD(argv, PATH_JOIN(pg->bin_dir, "postgres"), "-D",
	    pg->data_dir, "-c", PATH_FORMAT("config_file=%s", pg->config_file),
	    "-c", PATH_FORMAT("hba_file=%s", pg->hba_file));
	add_floors(pg, argv, PATH_JOIN(pg->data_dir, "postgresql.auto.conf"));
	add_listen(pg, argv, PATH_JOIN(pg->data_dir, "postgresql.auto.conf"));
	if (pg->examined)
		add_examination(pg, argv);
	return 0;
}

void
postgres_application_name(const char *node, uint32_t incarnation, char *text,
    size_t size)
{
	snprintf(text, size, "%s.%u", node, incarnation);
}

int
postgres_parse_application_name(const char *text, char *node, size_t size,
    uint32_t *incarnation)
{
	char name[NAME_MAX_LEN + 1], *end;
	const char *dot = strchr(text, '.');
	unsigned long value;
	size_t len;

	node[0] = '\0';
	*incarnation = 0;
	if (dot == NULL || !isdigit((unsigned char)dot[1]))
		return -1;
	len = (size_t)(dot - text);
	if (len > NAME_MAX_LEN || len >= size)
		return -1;
	memcpy(name, text, len);
	name[len] = '\0';
	errno = 0;
	value = strtoul(dot + 1, &end, 10);
	if (!conf_is_name(name) || *end != '\0' || errno != 0 ||
	    value > UINT32_MAX || (dot[1] == '0' && dot[2] != '\0'))
		return -1;
	memcpy(node, name, len + 1);
	*incarnation = (uint32_t)value;
	return 0;
}

void
postgres_slot_name(const char *node, char *text, size_t size)
{
	char *at;

	snprintf(text, size, "failoverd_%s", node);
	/* Slot names have no hyphen, node names no underscore. */
	for (at = text; *at != '\0'; at++)
		if (*at == '-')
			*at = '_';
}
