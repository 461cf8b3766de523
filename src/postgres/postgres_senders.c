/*
 * postgres_senders.c - the walsenders that hold up a stop, by their titles.
 *
 * Before PostgreSQL writes its shutdown checkpoint, every consumer of logical
 * replication has to confirm all there is, and every standby whose connection is
 * full has to take what was sent.  Ends these and no others: a standby that has
 * got everything may be the next primary.
 */
#include "postgres/postgres_senders.h"

#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "core/limits.h"
#include "guard/procfs.h"
#include "postgres/postgres.h"

#define SENDERS_MOST	256	/* others are ended the next time */
#define STILL_MS	100	/* who gets on is waited for */

struct children {
	struct {
		pid_t pid;
		lsn_t sent;
	} each[SENDERS_MOST];
	int count;
};

bool
postgres_sender_holds(const char *title, lsn_t sent, lsn_t *own)
{
	static const char word[] = ": walsender ", does[] = " streaming ";
	const char *rest = strstr(title, word), *at;
	char text[LSN_TEXT_MAX];

	*own = (lsn_t){ 0 };
	if (strncmp(title, "postgres: ", 10) != 0 || rest == NULL)
		return false;
	rest += sizeof(word) - 1;
	at = strstr(rest, does);
	/* A standby of ours says nothing with update_process_title off. */
	if (at == NULL)
		return strncmp(rest, REPLICATION_ROLE " ",
		    sizeof(REPLICATION_ROLE)) != 0;
	at += sizeof(does) - 1;
	snprintf(text, sizeof(text), "%.*s", (int)strcspn(at, " "), at);
	return lsn_parse(text, own) == 0 && own->value < sent.value;
}

static void
take_child(pid_t pid, const void *arg)
{
	struct children *children = *(struct children *const *)arg;

	if (children->count < SENDERS_MOST)
		children->each[children->count++].pid = pid;
}

/* "" when it has ended. */
static void
read_title(pid_t pid, char *title, size_t size)
{
	char path[64];
	size_t len = 0;
	FILE *file;

	snprintf(path, sizeof(path), "/proc/%d/cmdline", (int)pid);
	file = fopen(path, "re");
	if (file != NULL) {
		len = fread(title, 1, size - 1, file);
		fclose(file);
	}
	title[len] = '\0';
}

int
postgres_end_holders(pid_t postmaster)
{
	const struct timespec moment = { 0, STILL_MS * 1000000L };
	struct children list = { .count = 0 }, *children = &list;
	lsn_t most = { 0 }, own;
	char title[512];
	int i, ended = 0;

	if (procfs_children(-1, postmaster, take_child, &children) < 0)
		return -1;
	for (i = 0; i < list.count; i++) {
		read_title(list.each[i].pid, title, sizeof(title));
		(void)postgres_sender_holds(title, most, &list.each[i].sent);
		most = lsn_max(most, list.each[i].sent);
	}
	(void)nanosleep(&moment, NULL);
	for (i = 0; i < list.count; i++) {
		read_title(list.each[i].pid, title, sizeof(title));
		if (postgres_sender_holds(title, most, &own) &&
		    own.value == list.each[i].sent.value && procfs_signal_child(
		    list.each[i].pid, postmaster, SIGTERM) == 0)
			ended++;
	}
	return ended;
}
