/*
 * postgres_children.c - inspects the postmaster and its children through /proc.
 *
 * This works even when no session can be opened.  Clients choose much of their
 * backends' titles, even without a password, so a title alone must never identify
 * a process.  No PostgreSQL process must ever be sent SIGKILL; only the archiver's
 * command may be killed.
 */
#include "postgres/postgres.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/mutant.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "core/wal_file.h"
#include "guard/procfs.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "postgres/postgres_terminate.h"

#define SEGMENT_BYTES_DEFAULT (UINT64_C(16) << 20)
/* A client is given this long to send its startup message during a shutdown. */
#define HANDSHAKE_MS 200
/* A process that has written less has only woken itself through a pipe. */
#define WAL_HEADER_BYTES 40
/* A commit writes at least one page of WAL. */
#define WAL_PAGE_BYTES 8192

/*
 * Reads a file in /proc/PID as text, replacing NULs by blanks.  Returns its
 * length, or -1 with errno.  Trailing NULs are dropped: the kernel pads a
 * process title with them to the length of the original arguments.
 */
static ssize_t
read_proc(pid_t pid, const char *name, char *text, size_t size)
{
	ssize_t n = file_read_proc(pid, name, text, size), i;

	if (n < 0)
		return -1;
	while (n > 1 && text[n - 1] == '\0' && text[n - 2] == '\0')
		n--;
	for (i = 0; i < n; i++)
		if (text[i] == '\0')
			text[i] = ' ';
	text[n] = '\0';
	return n;
}

/* Returns the number after a label in a /proc file such as "status", or 0. */
static uint64_t
proc_value(const char *text, const char *label, int base)
{
	const char *at = strstr(text, label);

	return at == NULL ? 0 : strtoull(at + strlen(label), NULL, base);
}

int
postgres_read_activity(pid_t postmaster, uint64_t *cpu_ticks,
    uint64_t *context_switches)
{
	char text[4096];
	unsigned long long user, system;
	const char *after;

	*cpu_ticks = *context_switches = 0;
	if (read_proc(postmaster, "stat", text, sizeof(text)) <= 0)
		return -1;
	after = strrchr(text, ')');
	if (after == NULL ||
	    sscanf(after + 1,
		" %*c %*d %*d %*d %*d %*d %*u "
		"%*u %*u %*u %*u %llu %llu",
		&user, &system) != 2)
		return -1;
	*cpu_ticks = user + system;
	if (read_proc(postmaster, "status", text, sizeof(text)) <= 0)
		return -1;
	/*
	 * "nonvoluntary_ctxt_switches" ends with the name of the other counter,
	 * so match each name from the start of its line.
	 */
	*context_switches = proc_value(text, "\nvoluntary_ctxt_switches:", 10) +
	    proc_value(text, "\nnonvoluntary_ctxt_switches:", 10);
	return 0;
}

/* ---- identifying children ---- */

/* bits of the signal masks in /proc */
#define HANGUP	  (UINT64_C(1) << (SIGHUP - 1))
#define INTERRUPT (UINT64_C(1) << (SIGINT - 1))
#define REQUEST	  (UINT64_C(1) << (SIGUSR1 - 1))

/* The mask of ignored signals follows this field of /proc/PID/stat. */
#define STAT_BLOCKED 32

/*
 * Returns the text after ": WORD " in a process title, or NULL if the title
 * does not contain the word.  A title looks like "postgres: CLUSTER:
 * walreceiver streaming ...".
 */
static const char *
title_rest(const char *title, const char *word)
{
	size_t len = strlen(word);
	const char *at = title;

	if (strncmp(title, "postgres: ", 10) != 0)
		return NULL;
	while ((at = strstr(at, ": ")) != NULL) {
		at += 2;
		if (strncmp(at, word, len) == 0 &&
		    (at[len] == ' ' || at[len] == '\0'))
			return at + len + strspn(at + len, " ");
	}
	return NULL;
}

/*
 * Returns 1 if a child is the walreceiver, startup process or archiver, whichever
 * has that name; else 0, or -1 with errno.
 *
 * These three ignore SIGINT.  Every process that serves a client or a database
 * catches it, from the fork on, because it cancels a query.  A new auxiliary
 * process sets its title just before it sets up its signals.  Until then they are
 * blocked, and the title is the bare name, while a client's goes on to its address.
 */
static int
is_auxiliary(pid_t pid, const char *title, const char *name)
{
	const char *rest = title_rest(title, name);
	char text[1024], *at;
	uint64_t blocked, ignored;

	if (rest == NULL || RULE_OFF("title-not-trusted"))
		return rest != NULL;
	if (read_proc(pid, "stat", text, sizeof(text)) < 0)
		return procfs_is_gone(errno) ? 0 : -1;
	at = strrchr(text, ')');
	for (int field = 3; at != NULL && field <= STAT_BLOCKED; field++)
		at = strchr(at + 1, ' ');
	if (at == NULL)
		return 1;
	blocked = strtoull(at, &at, 10);
	ignored = strtoull(at, NULL, 10);
	return (ignored & INTERRUPT) != 0 ||
	    (rest[0] == '\0' && (blocked & INTERRUPT) != 0 &&
		!RULE_OFF("new-walreceiver-counted"));
}

typedef int walk_fn(const struct procfs_entry *entry, const char *title);

static int
visit_child(const struct procfs_entry *entry, walk_fn *visit, bool ends)
{
	char title[512];
	ssize_t len = read_proc(entry->pid, "cmdline", title, sizeof(title));
	struct procfs_entry now;
	int found;

	if (len == 0 && procfs_read(entry->pid, &now) != 0)
		len = -1;
	if (len < 0)
		return procfs_is_gone(errno) ? 0 : -1;
	/* A zombie has no title. */
	found = len == 0 && now.state == 'Z' ? 0 : visit(entry, title);
	if (ends && found > 0)
		(void)postgres_terminate(entry->ppid, entry->pid);
	return found;
}

static int
walk_all(pid_t postmaster, walk_fn *visit, bool ends)
{
	struct procfs_entry entry;
	struct procfs_walk walk;
	int sum = 0, found = 0;
	pid_t pid;

	if (procfs_walk_open(&walk) != 0)
		return -1;
	while (found >= 0 && (pid = procfs_walk_next(&walk)) != 0) {
		if (pid < 0 || procfs_read(pid, &entry) != 0)
			found = pid > 0 && procfs_is_gone(errno) ? 0 : -1;
		else
			found = entry.ppid == postmaster ?
			    visit_child(&entry, visit, ends) :
			    0;
		sum += found;
	}
	procfs_walk_close(&walk);
	return found < 0 ? -1 : sum;
}

/*
 * Calls visit for every current child of the postmaster.  With `ends`, each child
 * with a positive result is terminated, and counts even if it has just exited.
 * Returns the sum of the results, or -1 on error.
 */
static int
walk_or_end(pid_t postmaster, walk_fn *visit, bool ends)
{
	struct procfs_entry entry = { .ppid = postmaster };
	char list[PROCFS_LIST_MAX], *at = list;
	int sum = 0, found = 0;

	if (procfs_list_children(postmaster, list, sizeof(list)) != 0)
		return walk_all(postmaster, visit, ends);
	while (found >= 0 && (entry.pid = (pid_t)strtol(at, &at, 10)) > 0) {
		found = visit_child(&entry, visit, ends);
		sum += found;
	}
	return found < 0 ? -1 : sum;
}

static int
walk_children(pid_t postmaster, walk_fn *visit)
{
	return walk_or_end(postmaster, visit, false);
}

static int
visit_walreceiver(const struct procfs_entry *entry, const char *title)
{
	return is_auxiliary(entry->pid, title, "walreceiver");
}

/* After the shutdown checkpoint no session is left that could have this title. */
static int
visit_walsender(const struct procfs_entry *entry, const char *title)
{
	(void)entry;
	return title_rest(title, "walsender") != NULL;
}

int
postgres_end_walsenders(pid_t postmaster)
{
	return walk_or_end(postmaster, visit_walsender, true);
}

int
postgres_count_walreceivers(pid_t postmaster)
{
	return walk_children(postmaster, visit_walreceiver);
}

/* Returns how many bytes a process has written to files and pipes. */
static uint64_t
bytes_written(pid_t pid)
{
	char text[512];

	return read_proc(pid, "io", text, sizeof(text)) > 0 ?
	    proc_value(text, "\nwchar:", 10) :
	    0;
}

static int
visit_streaming(const struct procfs_entry *entry, const char *title)
{
	return visit_walreceiver(entry, title) &&
	    bytes_written(entry->pid) >= WAL_HEADER_BYTES;
}

bool
postgres_is_streaming(pid_t postmaster)
{
	return walk_children(postmaster, visit_streaming) > 0;
}

int
postgres_terminate_walreceivers(pid_t postmaster, char *errmsg)
{
	int count = walk_or_end(postmaster, visit_walreceiver, true);

	if (count < 0)
		fail(errmsg, "could not read /proc: %s", strerror(errno));
	return count;
}

static int
has_pending(pid_t pid, uint64_t signals)
{
	char text[4096];

	/*
	 * If the status is unreadable, assume a pending signal and check later.
	 */
	if (read_proc(pid, "status", text, sizeof(text)) < 0)
		return !procfs_is_gone(errno);
	return ((proc_value(text, "\nSigPnd:", 16) |
		    proc_value(text, "\nShdPnd:", 16)) &
		   signals) != 0;
}

/* Returns true if the process is running, or waiting for a CPU or a disk. */
static bool
is_at_it(pid_t pid)
{
	struct procfs_entry now;

	return procfs_read(pid, &now) == 0 &&
	    (now.state == 'R' || now.state == 'D');
}

/* ---- newly forked children ---- */

#define SOCKETS_MAX 256 /* a postmaster listens on at most 64 sockets */

struct sockets {
	int count; /* -1 = unknown */
	uint64_t inodes[SOCKETS_MAX];
};

/*
 * The listening sockets of one postmaster.  Only the main loop uses this cache.
 */
static struct {
	pid_t pid;
	uint64_t start;
	struct sockets sockets;
} listeners;

static void
read_sockets(pid_t pid, struct sockets *sockets)
{
	struct walk walk = directory_walk_existing(PATH_FORMAT("/proc/%d/fd",
						       (int)pid),
	    "*", NULL);
	unsigned long long inode;
	char target[64];

	sockets->count = 0;
	while (walk_next(&walk)) {
		if (!file_read_link(walk.path, target, sizeof(target)) ||
		    sscanf(target, "socket:[%llu]", &inode) != 1)
			continue;
		if (sockets->count == SOCKETS_MAX)
			walk.result = -1;
		else
			sockets->inodes[sockets->count++] = inode;
	}
	if (walk.result != 0)
		sockets->count = -1;
}

static bool
has_socket(const struct sockets *sockets, uint64_t inode)
{
	int i;

	for (i = 0; i < sockets->count; i++)
		if (sockets->inodes[i] == inode)
			return true;
	return false;
}

/*
 * Updates the set of the postmaster's listening sockets, which are the sockets
 * that it had open at every check.  Any other socket is a connection that it
 * has just accepted.
 */
static void
update_listeners(pid_t postmaster)
{
	struct procfs_entry entry;
	struct sockets now;
	int i, count = 0;

	read_sockets(postmaster, &now);
	if (procfs_read(postmaster, &entry) != 0)
		now.count = -1;
	if (now.count < 0 || listeners.sockets.count < 0 ||
	    listeners.pid != postmaster || listeners.start != entry.start) {
		listeners.sockets = now;
		listeners.pid = postmaster;
		listeners.start = entry.start;
		return;
	}
	for (i = 0; i < listeners.sockets.count; i++)
		if (has_socket(&now, listeners.sockets.inodes[i]))
			listeners.sockets.inodes[count++] =
			    listeners.sockets.inodes[i];
	listeners.sockets.count = count;
}

/*
 * Returns true if a child that has not set its title yet has a client
 * connection.  The postmaster accepts a connection, forks the backend and
 * closes the connection before it does anything else, so an auxiliary process
 * inherits only the listening sockets.  A walreceiver sets its title before it
 * connects.
 */
static bool
has_client(const struct procfs_entry *entry)
{
	struct sockets own;
	int i;

	read_sockets(entry->pid, &own);
	for (i = 0; i < own.count && listeners.sockets.count >= 0; i++)
		if (!has_socket(&listeners.sockets, own.inodes[i]))
			return true;
	return false;
}

/*
 * Returns true if a child has not set its own title yet.  A new child briefly
 * has the postmaster's title; an exiting child has an empty one.
 */
static bool
is_untitled(const char *title)
{
	return title[0] != '\0' && strncmp(title, "postgres: ", 10) != 0;
}

/*
 * Returns true if a child sleeps, and is too old for a handshake in progress.
 * PostgreSQL 13 exits from its signal handler here.  If SIGTERM interrupts the
 * TLS library, that can crash the child, and with it the whole shutdown.
 */
static bool
is_silent(pid_t pid)
{
	const int64_t tick_ms = 1000 / sysconf(_SC_CLK_TCK);
	struct procfs_entry child;

	return procfs_read(pid, &child) == 0 && child.state == 'S' &&
	    clock_now_ms() - (int64_t)child.start * tick_ms >= HANDSHAKE_MS;
}

static int
visit_silent(const struct procfs_entry *entry, const char *title)
{
	return is_untitled(title) && is_silent(entry->pid);
}

int
postgres_end_silent_connections(pid_t postmaster)
{
	return walk_or_end(postmaster, visit_silent, true);
}

/* ---- sessions and locks ---- */

/* Converts a time to the unit in which /proc gives the start of a process. */
static uint64_t
ticks_of(monotime_t time)
{
	return (uint64_t)(time.ns / (1000000000 / sysconf(_SC_CLK_TCK)));
}

/* A backend's title ends with its activity, which is PostgreSQL's own wording. */
static bool
has_activity(const char *title, const char *activity)
{
	const size_t len = strlen(activity);
	size_t end = strlen(title);

	while (end > 0 && title[end - 1] == ' ')
		end--;
	return end > len && strncmp(title + end - len, activity, len) == 0;
}

static bool
is_waiting_login(const char *title)
{
	return has_activity(title, " initializing waiting") ||
	    has_activity(title, " authentication waiting") ||
	    has_activity(title, " startup waiting");
}

/* What postgres_find_waiting_login() looks for.  Only the main loop uses this. */
static struct {
	const char *names;
	uint64_t since;
	bool is_found;
} login;

/*
 * A backend waits for a lock in epoll_wait(), but for a lightweight lock, as in a
 * hung server, on a futex.  Where the kernel does not tell, the title may.
 */
static int
visit_login(const struct procfs_entry *entry, const char *title)
{
	struct procfs_entry now;
	char place[64];

	if (login.is_found || title_rest(title, login.names) == NULL ||
	    procfs_read(entry->pid, &now) != 0 || now.start < login.since)
		return 0;
	login.is_found = true;
	(void)read_proc(entry->pid, "wchan", place, sizeof(place));
	return now.state == 'S' &&
		(strstr(place, "poll") != NULL || is_waiting_login(title)) ?
	    (int)entry->pid :
	    0;
}

pid_t
postgres_find_waiting_login(pid_t postmaster, const char *role,
    const char *database, monotime_t since)
{
	login.names = PATH_FORMAT("%s %s [local]", role, database);
	login.since = ticks_of(since);
	login.is_found = false;
	return walk_children(postmaster, visit_login);
}

/* A title that is kept up to date can clear a session, but never accuses one. */
static bool
may_hold_lock(const struct procfs_entry *entry, const char *title)
{
	return !is_untitled(title) && !has_activity(title, " idle") &&
	    title_rest(title, "walsender") == NULL &&
	    title_rest(title, AGENT_ROLE) == NULL && has_client(entry);
}

/* Only the main loop uses this. */
static struct postgres_suspects *suspects;

/* A title has the role, the database, the client and the activity. */
static bool
is_entitled(const char *title)
{
	for (const char *at = suspects->entitled; *at != '\0';) {
		const int len = (int)strcspn(at, "\n");

		if (title_rest(title, PATH_FORMAT("%.*s", len, at)) != NULL)
			return true;
		at += len + (at[len] != '\0');
	}
	return false;
}

static int
visit_suspect(const struct procfs_entry *entry, const char *title)
{
	const bool may_hold = may_hold_lock(entry, title);

	if (may_hold || has_activity(title, " idle") ||
	    title_rest(title, "walwriter") != NULL)
		suspects->pages += bytes_written(entry->pid) / WAL_PAGE_BYTES;
	if (!may_hold || is_waiting_login(title))
		return 0;
	if (suspects->database != NULL &&
	    strstr(title, PATH_FORMAT(" %s ", suspects->database)) == NULL)
		return 0;
	if (is_entitled(title)) {
		suspects->has_entitled = true;
		return 0;
	}
	suspects->last = entry->pid;
	return 1;
}

int
postgres_find_suspects(pid_t postmaster, struct postgres_suspects *wanted)
{
	suspects = wanted;
	update_listeners(postmaster);
	return walk_or_end(postmaster, visit_suspect, wanted->terminates);
}

void
postgres_describe_backend(pid_t pid, char *text, size_t size)
{
	char title[512];
	ssize_t len = read_proc(pid, "cmdline", title, sizeof(title));

	while (len > 0 && title[len - 1] == ' ')
		len--;
	title[len > 0 ? len : 0] = '\0';
	shorten_line(text, size,
	    is_untitled(title) || len <= 0 ? "" : title + strlen("postgres: "));
}

static int
visit_unsettled(const struct procfs_entry *entry, const char *title)
{
	if (is_untitled(title))
		return is_at_it(entry->pid) && !has_client(entry);
	if (is_auxiliary(entry->pid, title, "walreceiver") == 0 &&
	    is_auxiliary(entry->pid, title, "startup") == 0)
		return 0;
	return has_pending(entry->pid, HANGUP);
}

int
postgres_is_unsettled(pid_t postmaster)
{
	int count;

	if (has_pending(postmaster, HANGUP | REQUEST))
		return 1;
	update_listeners(postmaster);
	count = walk_children(postmaster, visit_unsettled);
	return count > 0 ? 1 : count;
}

/* There is only one startup process, so the sum of the results is its pid. */
static int
visit_startup(const struct procfs_entry *entry, const char *title)
{
	return is_auxiliary(entry->pid, title, "startup") * (int)entry->pid;
}

static int
visit_any(const struct procfs_entry *entry, const char *title)
{
	(void)entry;
	(void)title;
	return 1;
}

/*
 * visit_accepted() counts only processes that started after this time.  Only
 * the main loop uses this variable.
 */
static uint64_t accepted_after;

static int
visit_accepted(const struct procfs_entry *entry, const char *title)
{
	struct procfs_entry now;

	return is_untitled(title) && procfs_read(entry->pid, &now) == 0 &&
	    now.start > accepted_after && has_client(entry);
}

/*
 * A steady stream of clients may keep the postmaster from ever sleeping.  It
 * handles all received signals between two connections, so two new backends
 * also prove that it has handled them.
 */
bool
postgres_has_acted(pid_t postmaster, monotime_t since)
{
	if (!is_at_it(postmaster))
		return true;
	update_listeners(postmaster);
	accepted_after = ticks_of(since);
	return walk_children(postmaster, visit_accepted) >= 2;
}

bool
postgres_is_replaying(pid_t postmaster)
{
	int startup = walk_children(postmaster, visit_startup);

	return startup > 0 && is_at_it(startup);
}

int
postgres_is_restoring(pid_t postmaster)
{
	int startup = walk_children(postmaster, visit_startup);

	return startup <= 0 ? startup : walk_children(startup, visit_any);
}

/* A login that waits for one catalog may hold a lock on another. */
static int
visit_reader(const struct procfs_entry *entry, const char *title)
{
	return is_waiting_login(title) || may_hold_lock(entry, title);
}

bool
postgres_is_replay_asleep(pid_t postmaster)
{
	const int startup = walk_children(postmaster, visit_startup);
	struct procfs_entry now;

	return startup > 0 && procfs_read(startup, &now) == 0 &&
	    now.state == 'S' && walk_children(startup, visit_any) == 0;
}

int
postgres_end_readers(pid_t postmaster)
{
	if (!postgres_is_replay_asleep(postmaster))
		return 0;
	update_listeners(postmaster);
	return walk_or_end(postmaster, visit_reader, true);
}

void
postgres_wake_replay(pid_t postmaster)
{
	const int startup = walk_children(postmaster, visit_startup);

	if (startup > 0)
		(void)procfs_signal_child(startup, postmaster, SIGUSR1);
}

static int
visit_wake(const struct procfs_entry *entry, const char *title)
{
	(void)title;
	return procfs_signal_child(entry->pid, entry->ppid, SIGCONT) == 0;
}

void
postgres_wake_all(pid_t postmaster)
{
	if (postmaster > 1 && kill(postmaster, SIGCONT) == 0)
		(void)walk_children(postmaster, visit_wake);
}

static int
visit_archiver(const struct procfs_entry *entry, const char *title)
{
	return is_auxiliary(entry->pid, title, "archiver") * (int)entry->pid;
}

bool
postgres_has_archiver(pid_t postmaster)
{
	return walk_children(postmaster, visit_archiver) != 0;
}

bool
postgres_is_archiving(pid_t postmaster)
{
	const int archiver = walk_children(postmaster, visit_archiver);

	return archiver > 0 && walk_children(archiver, visit_any) > 0;
}

static int
visit_kill(const struct procfs_entry *entry, const char *title)
{
	(void)title;
	return procfs_signal_child(entry->pid, entry->ppid, SIGKILL) == 0;
}

/*
 * Only the outermost process of the command is killed, so that no script can
 * report success for an interrupted copy.  The guard kills the others.
 */
bool
postgres_end_archiver(pid_t postmaster, bool quit)
{
	const int archiver = walk_children(postmaster, visit_archiver);

	if (archiver <= 0 || !postgres_terminate(postmaster, archiver))
		return false;
	return walk_children(archiver, visit_kill) > 0 ||
	    (quit && procfs_signal_child(archiver, postmaster, SIGQUIT) == 0);
}

/* length of a WAL file name: timeline, log and segment number in hexadecimal */
#define WAL_NAME_LEN 24

/* Returns the start LSN of the WAL file whose name ends the text, or 0. */
static lsn_t
lsn_of_file(const char *text, uint64_t segment_bytes)
{
	size_t len = strcspn(text, "\n");
	char name[WAL_NAME_LEN + 1] = "";
	struct wal_range file;

	while (len > 0 && text[len - 1] == ' ')
		len--;
	if (len > WAL_NAME_LEN)
		memcpy(name, text + len - WAL_NAME_LEN, WAL_NAME_LEN);
	(void)wal_parse_name(name, segment_bytes, &file);
	return file.from;
}

/*
 * Finds the WAL file that the startup process has open.  This is needed when
 * update_process_title is off, so that the title does not name the file.
 */
static lsn_t
lsn_of_open_file(pid_t startup, uint64_t segment_bytes)
{
	struct walk walk = directory_walk(PATH_FORMAT("/proc/%d/fd",
					      (int)startup),
	    "*", NULL);
	char file[CONF_PATH_MAX];
	lsn_t place = { 0 };

	walk.order = WALK_NUMERIC;
	while (walk_next(&walk))
		if (!lsn_is_known(place) &&
		    procfs_link(startup, PATH_JOIN("fd", walk.name), file,
			sizeof(file)) == 0)
			place = lsn_of_file(file, segment_bytes);
	return place;
}

/*
 * Parses a title such as "startup recovering 0000000100000A2B000000FF" or
 * "startup waiting for ...".
 */
lsn_t
postgres_replayed_file(pid_t postmaster, uint64_t segment_bytes)
{
	int startup = walk_children(postmaster, visit_startup);
	char title[512];
	lsn_t place;

	if (startup <= 0 ||
	    read_proc(startup, "cmdline", title, sizeof(title)) < 0 ||
	    title_rest(title, "startup") == NULL)
		return (lsn_t){ 0 };
	/* The segment size of a fresh clone is not known yet. */
	if (segment_bytes == 0)
		segment_bytes = SEGMENT_BYTES_DEFAULT;
	place = lsn_of_file(title, segment_bytes);
	return lsn_is_known(place) ? place :
				     lsn_of_open_file(startup, segment_bytes);
}
