/*
 * postgres_ended.c - a PostgreSQL that ended by itself: for what is in its data
 * directory, or for something beside it?
 *
 * Goes by the files that the server leaves, and by the codes of its errors where
 * it was started to show them.  Must never change the data.
 */
#include "postgres/postgres.h"

#include <errno.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/allocate.h"
#include "lib/child_process.h"
#include "lib/fail.h"
#include "lib/harmless.h"
#include "lib/marker.h"
#include "lib/reason.h"
#include "postgres/tablespaces.h"
#include "postgres_last_error.h"

#define LOG_TAIL	16384
/* The archiver tries once a minute, and sessions may log much in between. */
#define ARCHIVER_TAIL	262144

/*
 * The server writes it when its configuration, libraries and memory are as they
 * should be, just before it turns to the data.
 */
#define OPTIONS_FILE	"postmaster.opts"

int
postgres_note_start(const struct postgres *pg, int64_t *log_from,
    char *errmsg)
{
	const char *path = PATH_JOIN(pg->data_dir, OPTIONS_FILE);
	struct stat st;

	*log_from = stat(pg->log_file, &st) == 0 ? (int64_t)st.st_size : 0;
	if (unlink(path) != 0 && errno != ENOENT)
		return file_fail(errmsg, "remove", path);
	return 0;
}

/* ---- its last words ---- */

/* The log has what the user's commands print, and some errors quote them. */
static void
hide_commands(const struct postgres *pg, char *text)
{
	static const char *const names[] = { "archive_command",
		"restore_command", "archive_cleanup_command",
		"recovery_end_command", "ssl_passphrase_command" };
	char command[POSTGRES_VALUE_MAX];

	for (size_t i = 0; text[0] != '\0' && i < COUNT_OF(names); i++)
		if (postgres_find_setting(pg->owned_file, names[i], NULL,
			command, sizeof(command)) ||
		    postgres_user_value(pg, names[i], "", command,
			sizeof(command)))
			harmless_output(text, command);
}

static void
read_log(const char *path, int64_t from, struct postgres_last_error *words)
{
	char *text = child_read_log(path, (off_t)from, LOG_TAIL);

	postgres_find_last_error(text, words);
	free(text);
}

/* "stderr log/postgresql-Mon.log": where its logging collector writes. */
static bool
find_collected(const struct postgres *pg, char path[CONF_PATH_MAX])
{
	SCOPED_FREE char *text = NULL;
	char whole[PATH_BUFFER_SIZE];

	if (file_load(PATH_JOIN(pg->data_dir, "current_logfiles"), &text,
	    NULL) != 0 || !text_starts(text, "stderr "))
		return false;
	text[strcspn(text, "\n")] = '\0';
	path_from(whole, pg->data_dir, text + strlen("stderr "));
	return snprintf(path, CONF_PATH_MAX, "%s", whole) < CONF_PATH_MAX;
}

static void
read_words(const struct postgres *pg, int64_t from,
    struct postgres_last_error *words)
{
	char path[CONF_PATH_MAX];

	read_log(pg->log_file, from, words);
	/* Of that file nobody has noted where the start began. */
	if (words->text[0] == '\0' && find_collected(pg, path))
		read_log(path, 0, words);
}

void
postgres_archiver_reason(const struct postgres *pg, char *text, size_t size)
{
	char path[CONF_PATH_MAX];
	char *log = child_read_log(find_collected(pg, path) ? path :
	    pg->log_file, 0, ARCHIVER_TAIL);

	/* The rest of a line that was cut would look like a program's output. */
	reason_of_archiver(log != NULL && strlen(log) >= ARCHIVER_TAIL - 1 ?
	    strchr(log, '\n') : log, text, size);
	hide_commands(pg, text);
	free(log);
}

/* WAL that cannot be read is no error to a standby, which tries again for ever. */
static void
find_unreadable_wal(const char *log, char *text, size_t size)
{
	static const char *const starts[] = { "invalid ", "incorrect ",
		"unexpected ", "record with ", "out-of-sequence ", "WAL file " };

	while (log != NULL && (log = strstr(log, "LOG:  ")) != NULL) {
		log += strlen("LOG:  ");
		if (text_starts_with_any(log, starts, COUNT_OF(starts)))
			shorten_line(text, size, log);
	}
}

void
postgres_examine_stall(const struct postgres *pg, pid_t postmaster,
    struct postgres_stall *stall)
{
	struct postgres_last_error last;
	char collected[CONF_PATH_MAX], *log = NULL;
	const char *path = find_collected(pg, collected) ? collected :
	    pg->log_file;
	struct stat st;

	/* An error from before the stall says nothing about it. */
	if (stall->log_from >= 0)
		log = child_read_log(path, (off_t)stall->log_from, LOG_TAIL);
	postgres_find_last_error(log, &last);
	stall->log_from = stat(path, &st) == 0 ? (int64_t)st.st_size : 0;
	stall->is_refused = reason_may_pass(last.text);
	hide_commands(pg, last.text);
	memcpy(stall->error, last.text, sizeof(stall->error));
	if (last.text[0] == '\0')
		find_unreadable_wal(log, stall->error, sizeof(stall->error));
	free(log);
	stall->is_asleep = postgres_is_replay_asleep(postmaster);
	stall->is_working = postgres_is_replaying(postmaster);
}

/* ---- what else may be the matter ---- */

/* A disk that is not mounted looks like lost data. */
static int
check_places(const struct postgres *pg, char *errmsg)
{
	char text[PLACES_SIZE], name[PLACE_NAME_MAX], path[CONF_PATH_MAX];
	const char *rest = text;

	if (marker_read(pg->state_dir, MARKER_TABLESPACES, text, sizeof(text),
		errmsg) < 0)
		return -1;
	while ((rest = places_next(rest, name, path)) != NULL)
		if (access(path, F_OK) != 0)
			return fail(errmsg,
			    "directory \"%.300s\" for %s is missing; check "
			    "that its disk is mounted",
			    path,
			    strcmp(name, PLACES_WAL) == 0 ? "WAL" :
							    "tablespaces");
	return 0;
}

static bool
is_port_taken(const char *host, const char *port)
{
	const struct addrinfo hints = { .ai_family = AF_INET,
		.ai_socktype = SOCK_STREAM, .ai_flags = AI_PASSIVE };
	struct addrinfo *found;
	bool is_taken = false;
	int fd, on = 1;

	if (getaddrinfo(strcmp(host, "*") == 0 ? NULL : host, port, &hints,
	    &found) != 0)
		return false;
	fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	if (fd >= 0) {
		/* What lingers is no matter; a listener still is one. */
		setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on));
		is_taken = bind(fd, found->ai_addr, found->ai_addrlen) != 0 &&
		    errno == EADDRINUSE;
		close(fd);
	}
	freeaddrinfo(found);
	return is_taken;
}

/* PostgreSQL starts as long as one of its addresses is free. */
static int
check_port(const struct postgres *pg, const char *reason, char *errmsg)
{
	char list[CONF_PATH_MAX], host[CONF_PATH_MAX];
	const char *rest = list;

	if (!postgres_find_setting(pg->owned_file, "listen_addresses", NULL,
	    list, sizeof(list)))
		postgres_user_value(pg, "listen_addresses", "localhost", list,
		    sizeof(list));
	if (list[0] == '\0')
		return 0;
	while (postgres_next_item(&rest, host, sizeof(host)))
		if (!is_port_taken(host, pg->port))
			return 0;
	return fail(errmsg, "%s%sanother program is listening on port %s",
	    reason, reason[0] != '\0' ? "; " : "", pg->port);
}

/* The directory of a new tablespace, say: it goes on once that is there. */
static int
check_missing(const struct postgres *pg,
    const struct postgres_last_error *words, char *errmsg)
{
	if (strcmp(words->code, "58P01") != 0 || words->path[0] != '/' ||
	    !postgres_is_host_error(words, pg->data_dir) ||
	    access(words->path, F_OK) == 0 || errno != ENOENT)
		return 0;
	return fail(errmsg, "%s", words->text);
}

int
postgres_judge_end(const struct postgres *pg, int64_t log_from, bool *data,
    char *words, size_t size, char *errmsg)
{
	struct postgres_last_error last, shown;

	*data = false;
	read_words(pg, log_from, &last);
	shown = last;
	hide_commands(pg, shown.text);
	shorten_copy(words, size, shown.text);
	if (check_places(pg, errmsg) != 0 || check_port(pg, shown.text, errmsg) != 0 ||
	    check_missing(pg, &last, errmsg) != 0)
		return -1;
	*data = access(PATH_JOIN(pg->data_dir, OPTIONS_FILE), F_OK) == 0 &&
	    !postgres_is_host_error(&last, pg->data_dir);
	return 0;
}
