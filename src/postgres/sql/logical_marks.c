/*
 * logical_marks.c - stores what is known of each logical slot, and acts on it
 * before a promotion.
 *
 * A promotion never drops a slot without a mark.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/texts.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/log.h"
#include "logical_internal.h"
#include "postgres/postgres_agent_access.h"

#define WAL_SEGMENTS	 "pg_wal/+([0-9A-F])"
#define SEGMENT_NAME_LEN 24

static int64_t
modified_ms(const char *path)
{
	struct stat st;

	return stat(path, &st) == 0 ?
	    (int64_t)st.st_mtim.tv_sec * 1000 + st.st_mtim.tv_nsec / 1000000 :
	    0;
}

struct slot_mark
logical_read_mark(const struct postgres *pg, const char *slot)
{
	const char *path = PATH_JOIN(SLOT_PATH(pg, slot), SLOT_MARK_FILE);
	char text[32];

	errno = 0;
	if (file_read_head(path, text, sizeof(text)) <= 0 || text[0] == '\0')
		return (struct slot_mark){ .kind = errno == ENOENT ?
			    SLOT_UNMARKED :
			    SLOT_MARK_UNPROVEN };
	return (struct slot_mark){ .kind = (enum slot_mark_kind)text[0],
		.epoch = strtoull(text + 1, NULL, 10),
		.time_ms = modified_ms(path) };
}

int
logical_write_mark(const char *directory, enum slot_mark_kind kind,
    uint64_t epoch, char *errmsg)
{
	const char *path = PATH_JOIN(directory, SLOT_MARK_FILE);
	char text[32];

	snprintf(text, sizeof(text), "%c %" PRIu64 "\n", kind, epoch);
	if (file_has_text(path, text) &&
	    utimensat(AT_FDCWD, path, NULL, 0) == 0)
		return 0;
	return file_replace(path, text, file_mode_in(directory), errmsg);
}

/* Only a logical slot belongs to a database. */
static bool
is_logical(const char *directory)
{
	char state[STATE_AT_RESTART];

	return file_read_head(PATH_JOIN(directory, "state"), state,
		   sizeof(state)) >= STATE_AT_DATABASE + 4 &&
	    memcmp(state + STATE_AT_DATABASE, "\0\0\0", 4) != 0;
}

bool
logical_has_slots(const struct postgres *pg)
{
	struct walk walk = directory_walk(pg->data_dir, SLOT_DIRECTORIES, NULL);
	bool has = access(MARKER_PATH(pg->state_dir, MARKER_SLOT_NAMES),
		       F_OK) == 0;

	while (walk_next(&walk))
		has = has || is_logical(walk.path);
	return has;
}

/* PostgreSQL removes a directory NAME.tmp when it starts. */
int
logical_remove(const char *directory, char *errmsg)
{
	const char *removed = PATH_FORMAT("%s.tmp", directory);

	return entry_remove(removed, errmsg) != 0 ||
		file_rename(directory, removed, errmsg) < 0 ?
	    -1 :
	    0;
}

int
logical_remove_all(const struct postgres *pg, char *errmsg)
{
	struct walk walk = directory_walk(pg->data_dir, SLOT_DIRECTORIES,
	    errmsg);

	while (walk_next(&walk))
		if (is_logical(walk.path)) {
			log_warning("slots",
			    "dropping logical replication slot \"%s\" for the "
			    "rollback, because it could skip changes",
			    walk.name);
			walk.result = logical_remove(walk.path, errmsg);
		}
	return walk.result;
}

void
logical_mark_originals(const struct postgres *pg)
{
	struct walk walk = directory_walk(pg->data_dir, SLOT_DIRECTORIES, NULL);
	char errmsg[ERRMSG_MAX];

	while (walk_next(&walk))
		if (is_logical(walk.path) &&
		    !entry_exists(walk.path, SLOT_MARK_FILE) &&
		    logical_write_mark(walk.path, SLOT_MARK_ORIGINAL, 0,
			errmsg) != 0)
			log_warning("slots", "%s", errmsg);
}

bool
logical_has_wal(const struct postgres *pg, lsn_t from, lsn_t to)
{
	struct walk walk = directory_walk(pg->data_dir, WAL_SEGMENTS, NULL);
	struct stat st;

	/* The names ascend by timeline, and within it by position. */
	while (walk_next(&walk)) {
		uint64_t number, begin;

		if (strlen(walk.name) != SEGMENT_NAME_LEN ||
		    stat(walk.path, &st) != 0)
			continue;
		number = strtoull(walk.name + 8, NULL, 16);
		begin = (number >> 32 << 32) +
		    (uint32_t)number * (uint64_t)st.st_size;
		if (begin <= from.value &&
		    from.value < begin + (uint64_t)st.st_size)
			from.value = begin + (uint64_t)st.st_size;
	}
	return from.value >= to.value;
}

static bool
may_be_offered(const struct postgres *pg, const char *slot,
    struct slot_wal_end end)
{
	const struct slot_mark mark = logical_read_mark(pg, slot);
	struct walk walk;

	/* Usually the mark is so fresh that the time of the WAL does not matter. */
	end.time_ms = clock_wall_us() / 1000;
	if (slot_may_be_offered(&mark, &end))
		return true;
	if (mark.kind != SLOT_MARK_PROVEN)
		return false;
	end.time_ms = 0;
	walk = directory_walk(pg->data_dir, WAL_SEGMENTS, NULL);
	while (walk_next(&walk)) {
		const int64_t time_ms = modified_ms(walk.path);

		if (time_ms > end.time_ms)
			end.time_ms = time_ms;
	}
	return end.time_ms != 0 && slot_may_be_offered(&mark, &end);
}

bool
logical_is_kept(const struct postgres *pg, const struct logical_slot *copy,
    struct slot_wal_end end)
{
	return copy != NULL && copy->position.identity != 0 &&
	    ((copy->is_synced && copy->is_failover) ||
		(logical_read_mark(pg, copy->name).kind != SLOT_UNMARKED &&
		    may_be_offered(pg, copy->name, end)));
}

void
logical_save_harm(const struct postgres *pg, const char *marker, uint64_t epoch,
    const char *names)
{
	char text[SLOTS_TEXT_MAX + 32], errmsg[ERRMSG_MAX];

	snprintf(text, sizeof(text), "%" PRIu64 " %s", epoch, names);
	if (marker_write(pg->state_dir, marker, text, errmsg) != 0)
		log_warning("slots", "%s", errmsg);
}

int64_t
logical_load_harm(const struct postgres *pg, const char *marker,
    struct slot_harm *harm)
{
	const char *path = MARKER_PATH(pg->state_dir, marker);
	char text[SLOTS_TEXT_MAX + 32], *names;

	(void)file_read_head(path, text, sizeof(text));
	*harm = (struct slot_harm){ .epoch = strtoull(text, &names, 10) };
	text_append(harm->names, sizeof(harm->names), "%s",
	    names + (*names == ' '));
	return modified_ms(path);
}

/* Without a list of the local slots, a slot that must be dropped is an error. */
static int
drop_unproven(const struct postgres *pg, PGconn *conn,
    const struct logical_list *copies, struct slot_wal_end end, char *errmsg)
{
	struct walk walk = directory_walk(pg->data_dir, SLOT_DIRECTORIES,
	    errmsg);

	while (walk_next(&walk)) {
		if (may_be_offered(pg, walk.name, end) ||
		    logical_is_kept(pg, logical_find(copies, walk.name), end))
			continue;
		log_warning("slots",
		    "dropping the copy of logical replication slot \"%s\" "
		    "before the promotion, because it could skip changes",
		    walk.name);
		walk.result = logical_drop(conn, walk.name, errmsg);
	}
	return walk.result;
}

int
logical_prepare_promotion(const struct postgres *pg, uint64_t epoch,
    struct slot_wal_end end, char *errmsg)
{
	struct logical_list originals = { 0 }, copies = { 0 };
	char lost[SLOTS_TEXT_MAX + 1] = "";
	PGconn *conn;
	int result;

	if (!end.is_own)
		logical_load_names(pg, &originals);
	if (originals.count == 0 &&
	    directory_count(pg->data_dir,
		SLOT_DIRECTORIES "/" SLOT_MARK_FILE) == 0)
		return 0;
	conn = postgres_connect(pg, SESSION_SUPERUSER, errmsg);
	if (logical_list(conn, &copies, errmsg) != 0) {
		PQfinish(conn);
		conn = NULL;
	}
	result = drop_unproven(pg, conn, &copies, end, errmsg);
	/* This cannot wait, because some consumers create a missing slot anew. */
	EACH_SLOT(slot, &originals)
		if (conn != NULL ?
			!logical_is_kept(pg, logical_find(&copies, slot->name),
			    end) :
			!entry_exists(SLOT_PATH(pg, slot->name), "state"))
			text_join(lost, sizeof(lost), ", ", "%s", slot->name);
	if (result == 0 && lost[0] != '\0') {
		log_warning("slots",
		    "the promotion loses these logical replication slots: %s",
		    lost);
		logical_save_harm(pg, MARKER_SLOTS_LOST, epoch, lost);
	}
	PQfinish(conn);
	free(originals.each);
	free(copies.each);
	return result;
}
