/*
 * versions_test.c - tests the differences in PostgreSQL 18 and 19, without a
 * server.
 */
#include "../../src/postgres/wal/postgres_timeline.h"

#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../../src/postgres/sql/probe_ask.h"
#include "tap.h"

#define PAGE	8192
#define SEGMENT 0x1000000

static struct postgres pg;
static char errmsg[ERRMSG_MAX];

/* ---- owned.conf ---- */

static bool
is_written(unsigned major, unsigned locks, const char *line)
{
	struct postgres_control control = {
		.max_locks_per_transaction = locks
	};
	struct postgres_owned owned = { .self_name = "n2",
		.control = &control };
	char *text;
	bool found;

	pg.major = major;
	text = postgres_owned_text(&pg, &owned, errmsg);
	if (text == NULL)
		abort();
	found = strstr(text, line) != NULL;
	free(text);
	return found;
}

static void
test_owned(void)
{
	ok(!is_written(17, 64, "idle_replication"), "17 knows no idle slots");
	ok(is_written(18, 64, "\nidle_replication_slot_timeout = 0\n") &&
		is_written(19, 128, "\nidle_replication_slot_timeout = 0\n"),
	    "from 18 on none is given up");
	ok(is_written(18, 100, "\nmax_locks_per_transaction = 100\n"),
	    "100 locks are more than 18 has by itself");
	ok(!is_written(19, 100, "max_locks_per_transaction"),
	    "and fewer than 19 has: they are not lowered");
	ok(is_written(19, 200, "\nmax_locks_per_transaction = 200\n"),
	    "but raised");
	ok(!is_written(19, 128, "sync_replication_slots"),
	    "no logical slot is copied with wal_level = replica");
}

/* ---- the shutdown checkpoint ---- */

static char wal[CONF_PATH_MAX + 64];

/*
 * Writes a record of length len into a page whose header has the given address.
 */
static void
put_record(uint64_t at, uint32_t len, uint64_t address)
{
	int fd = open(wal, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
	off_t offset = (off_t)(at % SEGMENT);

	if (fd < 0 ||
	    pwrite(fd, &address, sizeof(address), offset - offset % PAGE + 8) <
		0 ||
	    pwrite(fd, &len, sizeof(len), offset) < 0)
		abort();
	close(fd);
}

static int
length_at(unsigned major, uint64_t at)
{
	struct postgres_control control = { .timeline = 2,
		.checkpoint_lsn = { at },
		.page_bytes = PAGE,
		.segment_bytes = SEGMENT };

	pg.major = major;
	return (int)(postgres_checkpoint_end(&pg, &control).value - at);
}

static void
test_checkpoint(void)
{
	is_int(length_at(18, 0x3000028), 120, "without its WAL: 18");
	is_int(length_at(19, 0x3000028), 128, "without its WAL: 19");
	put_record(0x3000028, 114, 0x3000000);
	is_int(length_at(18, 0x3000028), 120, "as 13 to 18 write it");
	put_record(0x3000028, 122, 0x3000000);
	is_int(length_at(19, 0x3000028), 128, "as 19 does");
	put_record(0x3000028, 130, 0x3000000);
	is_int(length_at(20, 0x3000028), 136, "a later one may be longer");
	put_record(0x3000028, 130, 0x1000000);
	is_int(length_at(19, 0x3000028), 128, "an old page says nothing");
	put_record(0x3000028, 0, 0x3000000);
	is_int(length_at(19, 0x3000028), 128, "nor an empty one");
	put_record(0x3000028, UINT32_MAX, 0x3000000);
	is_int(length_at(19, 0x3000028), 128, "nor a length that cannot be");

	put_record(0x3001F88, 114, 0x3000000);
	is_int(length_at(18, 0x3001F88), 120, "it ends with its page");
	put_record(0x3001F88, 122, 0x3000000);
	is_int(length_at(19, 0x3001F88), 128 + 24, "where 19 runs over");
	put_record(0x3FFFFF8, 130, 0x3FFE000);
	is_int(length_at(19, 0x3FFFFF8), 136 + 40, "into the next file");
}

/* ---- the walreceiver ---- */

/* The column numbers in the result of the standby query. */
enum {
	RECOVERY = 0,
	STATUS = 10,
	RESTORES = 14,
	COLUMNS
};

static struct sample
sample_with(const char *status)
{
	static struct ask ask;
	PGresult *result = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
	PGresAttDesc columns[COLUMNS] = { 0 };
	char text[16], yes[] = "t";

	snprintf(text, sizeof(text), "%s", status);
	ask_forget(&ask);
	if (!PQsetResultAttrs(result, COLUMNS, columns) ||
	    !PQsetvalue(result, 0, RECOVERY, yes, 1) ||
	    !PQsetvalue(result, 0, RESTORES, yes, 1) ||
	    !PQsetvalue(result, 0, STATUS, text, (int)strlen(text)) ||
	    ask_take(&ask, ASK_STANDBY, result) != 0)
		abort();
	PQclear(result);
	return ask.next;
}

static void
test_receiver(void)
{
	ok(sample_with("streaming").receiver_streaming, "it streams");
	ok(sample_with("").in_archive_recovery, "without one: the archive");
	ok(!sample_with("connecting").receiver_streaming,
	    "one of 19 that connects does not stream");
	ok(!sample_with("connecting").in_archive_recovery, "but is there");
}

int
main(void)
{
	char scratch[] = "/tmp/versions_test.XXXXXX", directory[64];

	if (mkdtemp(scratch) == NULL)
		return 1;
	snprintf(pg.data_dir, sizeof(pg.data_dir), "%s", scratch);
	snprintf(pg.state_dir, sizeof(pg.state_dir), "%s", scratch);
	snprintf(pg.host, sizeof(pg.host), "127.0.0.1");
	snprintf(pg.superuser, sizeof(pg.superuser), "postgres");
	snprintf(directory, sizeof(directory), "%s/pg_wal", scratch);
	snprintf(wal, sizeof(wal), "%s/000000020000000000000003", directory);
	if (mkdir(directory, 0700) != 0)
		return 1;
	test_owned();
	test_checkpoint();
	test_receiver();
	unlink(wal);
	rmdir(directory);
	rmdir(scratch);
	return done_testing();
}
