/*
 * look_manager.c - does something else decide who is primary here?
 *
 * Two that promote make two primaries.  A process that manages this data
 * directory is in the way, paused or not; so is one on another node, as far as
 * it can be asked.  Must never take the manager of another database for one of
 * this.
 */
#include <ctype.h>
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#include "look.h"
#include "postgres_file.h"
#include "procfs.h"

#define WORDS_MAX	64
#define CMDLINE_MAX	8192
#define PATRONI_PORT	"8008"
#define ASK_MS		1000
#define ASKED_MAX	8

/* The program is one of the first words: an interpreter may stand before. */
static const struct manager {
	const char *program, *name, *hint;
} managers[] = {
	{ "patroni", "Patroni", "Run \"patronictl pause --wait\"; then end it "
	    "on every node, the primary's last, as root: \"systemctl disable "
	    "--now patroni\"." },
	{ "pg_autoctl", "pg_auto_failover", "End it on every node, the "
	    "primary's last, and start PostgreSQL by itself." },
	{ "repmgrd", "repmgrd", "As root on every node: \"systemctl disable "
	    "--now repmgrd\"." },
	{ "stolon-keeper", "Stolon", "End its sentinels and keepers on every "
	    "node, and start PostgreSQL by itself." },
};

struct process {
	char text[CMDLINE_MAX];
	const char *words[WORDS_MAX];
	size_t count;
};

static const char *
base_name(const char *path)
{
	const char *slash = strrchr(path, '/');

	return slash != NULL ? slash + 1 : path;
}

static bool
read_process(pid_t pid, struct process *process)
{
	char path[64];
	size_t len, at;
	FILE *file;

	process->count = 0;
	snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
	file = fopen(path, "re");
	if (file == NULL)
		return false;
	len = fread(process->text, 1, sizeof(process->text) - 1, file);
	fclose(file);
	process->text[len] = '\0';
	for (at = 0; at < len && process->count < WORDS_MAX;
	    at += strlen(process->text + at) + 1)
		process->words[process->count++] = process->text + at;
	return process->count > 0;
}

static const struct manager *
manager_of(const struct process *process)
{
	size_t i, word;

	for (word = 0; word < process->count && word < 3; word++)
		for (i = 0; i < sizeof(managers) / sizeof(managers[0]); i++)
			if (strcmp(base_name(process->words[word]),
			    managers[i].program) == 0)
				return &managers[i];
	return NULL;
}

/*
 * Its configuration, or what it was called with, names the directory that it
 * manages.  One of which nothing can be read may manage ours.
 */
static bool
is_of_directory(const struct process *process, const char *data_dir)
{
	char errmsg[ERRMSG_MAX], dir[CONF_PATH_MAX], *text;
	bool knows = false, names = false;
	size_t i, len;

	snprintf(dir, sizeof(dir), "%s", data_dir);
	len = strlen(dir);
	while (len > 1 && dir[len - 1] == '/')
		dir[--len] = '\0';
	for (i = 1; i < process->count && !names; i++) {
		const char *word = process->words[i];

		if (strstr(word, dir) != NULL)
			return true;
		if (word[0] != '/' || strcmp(base_name(word), base_name(
		    process->words[0])) == 0 ||
		    (strstr(word, ".y") == NULL && strstr(word, ".conf") ==
		    NULL) || postgres_file_read(word, &text, errmsg) != 0)
			continue;
		knows = true;
		names = strstr(text, dir) != NULL;
		free(text);
	}
	return names || !knows;
}

static void
look_at_processes(const struct postgres *pg, struct findings *look)
{
	struct process *process = malloc(sizeof(*process));
	const struct manager *manager;
	struct procfs_walk walk;
	pid_t pid;

	if (process == NULL || procfs_walk_open(&walk) != 0) {
		free(process);
		return;
	}
	while ((pid = procfs_walk_next(&walk)) > 0) {
		if (!read_process(pid, process))
			continue;
		manager = manager_of(process);
		if (manager == NULL || !is_of_directory(process,
		    pg->data_dir))
			continue;
		finding_fail(look, manager->hint, "%s manages this PostgreSQL "
		    "(process %d), and would promote another node",
		    manager->name, (int)pid);
		break;
	}
	procfs_walk_close(&walk);
	free(process);
}

/* ---- Patroni on the other nodes ---- */

static int
connect_within(const struct addrinfo *address, int timeout_ms)
{
	struct pollfd connected = { .events = POLLOUT };
	int error = 0;
	socklen_t len = sizeof(error);

	connected.fd = socket(address->ai_family, SOCK_STREAM | SOCK_CLOEXEC |
	    SOCK_NONBLOCK, 0);
	if (connected.fd == -1)
		return -1;
	if (connect(connected.fd, address->ai_addr, address->ai_addrlen) == 0 ||
	    (errno == EINPROGRESS && poll(&connected, 1, timeout_ms) == 1 &&
	    getsockopt(connected.fd, SOL_SOCKET, SO_ERROR, &error, &len) == 0 &&
	    error == 0))
		return connected.fd;
	close(connected.fd);
	return -1;
}

/* Does its REST interface answer there? */
static bool
patroni_answers(const char *host)
{
	static const char request[] = "GET /patroni HTTP/1.0\r\n\r\n";
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
		.ai_flags = AI_NUMERICHOST };
	struct addrinfo *address = NULL;
	struct pollfd readable = { .events = POLLIN };
	char answer[8192];
	size_t len = 0;
	ssize_t n = 1;

	if (getaddrinfo(host, PATRONI_PORT, &hints, &address) != 0)
		return false;
	readable.fd = connect_within(address, ASK_MS);
	freeaddrinfo(address);
	if (readable.fd == -1)
		return false;
	if (send(readable.fd, request, sizeof(request) - 1, MSG_NOSIGNAL) ==
	    (ssize_t)sizeof(request) - 1)
		while (n > 0 && len < sizeof(answer) - 1 &&
		    poll(&readable, 1, ASK_MS) == 1) {
			n = read(readable.fd, answer + len,
			    sizeof(answer) - 1 - len);
			len += n > 0 ? (size_t)n : 0;
		}
	close(readable.fd);
	answer[len] = '\0';
	return strstr(answer, "\"patroni\":") != NULL;
}

static void
ask_the_others(PGconn *conn, struct findings *look)
{
	PGresult *result = PQexec(conn, "SELECT DISTINCT "
	    "pg_catalog.host(client_addr) FROM pg_catalog.pg_stat_replication "
	    "WHERE client_addr IS NOT NULL");
	int i;

	for (i = 0; i < PQntuples(result) && i < ASKED_MAX; i++)
		if (patroni_answers(PQgetvalue(result, i, 0)))
			finding_fail(look, managers[0].hint,
			    "a Patroni runs on "
			    "%s, and would promote it",
			    PQgetvalue(result, i, 0));
	PQclear(result);
}

/* ---- what they leave behind ---- */

/* "pause": true, as Patroni writes it. */
static bool
is_paused(const char *text)
{
	const char *at = strstr(text, "\"pause\"");

	if (at == NULL)
		return false;
	at += strlen("\"pause\"");
	at += strspn(at, ": \t\n");
	return strncmp(at, "true", 4) == 0;
}

void
look_at_managers(const struct postgres *pg, PGconn *conn, struct findings *look)
{
	char path[CONF_PATH_MAX], hint[CONF_PATH_MAX + 160];
	char errmsg[ERRMSG_MAX], *text;

	look_at_processes(pg, look);
	if (postgres_path(path, pg->data_dir, "patroni.dynamic.json",
	    errmsg) != 0 || postgres_file_read(path, &text, errmsg) != 0)
		return;
	if (!is_paused(text)) {
		snprintf(hint, sizeof(hint), "Run \"patronictl pause --wait\" "
		    "and end it on every node; if there is none any more, "
		    "remove \"%s\".", path);
		finding_fail(look, hint, "a Patroni that was not paused has "
		    "managed this PostgreSQL; one of its other nodes may be "
		    "promoted");
	}
	if (conn != NULL)
		ask_the_others(conn, look);
	free(text);
}
