/*
 * postgres_senders.c - finds the walsenders that delay a shutdown, by their
 * process titles.
 *
 * Before PostgreSQL writes its shutdown checkpoint, every logical replication
 * consumer must confirm all WAL, and every standby with a full connection must
 * read what was sent.  Only these walsenders are terminated, because a standby
 * that has received everything may become the next primary.
 */
#include "postgres/postgres_senders.h"

#include <string.h>

#include "core/texts.h"
#include "guard/procfs.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "postgres/postgres.h"
#include "postgres/postgres_terminate.h"

/* most child processes examined in one call; the rest wait for the next call */
#define SENDERS_MOST 256
/* a walsender that makes progress within this time is not terminated */
#define STILL_MS 100

struct children {
	struct {
		pid_t pid;
		lsn_t sent;
	} each[SENDERS_MOST];
	int count;
};

bool
postgres_sender_blocks_stop(const char *title, lsn_t sent, lsn_t *own)
{
	static const char word[] = ": walsender ", does[] = " streaming";
	const char *rest = strstr(title, word), *at;

	*own = (lsn_t){ 0 };
	if (strncmp(title, "postgres: ", 10) != 0 || rest == NULL)
		return false;
	rest += sizeof(word) - 1;
	/* Only the last two words are beyond the choice of the client. */
	at = strrchr(rest, ' ');
	/*
	 * With update_process_title off, the title of a member's walsender
	 * shows no LSN, so members are recognized by their role.
	 */
	if (at == NULL || (size_t)(at - rest) < strlen(does) ||
	    !text_starts(at - strlen(does), does))
		return strncmp(rest, REPLICATION_ROLE " ",
			   sizeof(REPLICATION_ROLE)) != 0;
	return lsn_parse(at + 1, own) == 0 && own->value < sent.value;
}

static void
take_child(pid_t pid, const void *arg)
{
	struct children *children = *(struct children *const *)arg;

	if (children->count < SENDERS_MOST)
		children->each[children->count++].pid = pid;
}

static int
read_children(pid_t postmaster, struct children *list)
{
	char title[512];

	if (procfs_children(-1, postmaster, take_child, &list) < 0)
		return -1;
	for (int i = 0; i < list->count; i++) {
		file_read_proc(list->each[i].pid, "cmdline", title,
		    sizeof(title));
		(void)postgres_sender_blocks_stop(title, (lsn_t){ 0 },
		    &list->each[i].sent);
	}
	return 0;
}

uint64_t
postgres_senders_progress(pid_t postmaster)
{
	struct children list = { .count = 0 };
	uint64_t sum = 0;

	(void)read_children(postmaster, &list);
	for (int i = 0; i < list.count; i++)
		sum += list.each[i].sent.value;
	return sum;
}

int
postgres_end_blocking_senders(pid_t postmaster)
{
	struct children list = { .count = 0 };
	lsn_t most = { 0 }, own;
	char title[512];
	int i, ended = 0;

	if (read_children(postmaster, &list) != 0)
		return -1;
	for (i = 0; i < list.count; i++)
		most = lsn_max(most, list.each[i].sent);
	clock_pause_ms(STILL_MS);
	for (i = 0; i < list.count; i++) {
		file_read_proc(list.each[i].pid, "cmdline", title,
		    sizeof(title));
		if (postgres_sender_blocks_stop(title, most, &own) &&
		    own.value == list.each[i].sent.value &&
		    postgres_terminate(postmaster, list.each[i].pid))
			ended++;
	}
	return ended;
}
