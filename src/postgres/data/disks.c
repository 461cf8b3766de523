/*
 * disks.c - how much room is left where this node keeps its files.
 *
 * One worker looks at one file system after the other, so that a disk that
 * hangs holds one thread and no more.  Judges by space.c; decides nothing.
 */
#include "postgres/disks.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "consensus/local.h"
#include "core/wal_file.h"
#include "lib/background.h"
#include "lib/directory.h"
#include "lib/log.h"
#include "lib/reserve.h"
#include "postgres/file_record.h"
#include "postgres/tablespaces.h"

#define LOOK_MS		2000
/* A full disk is measured several times within SPACE_FULL_MS. */
#define FULL_LOOK_MS	250
#define STUCK_MS	10000
#define STORE_STUCK_MS	5000

struct disks_run {
	struct disks *disks;
	struct postgres pg;
	bool has_data, is_member;
	char state_dir[CONF_PATH_MAX];
	struct disks_look look;
	struct data_files_look files;
};

/* ---- in the worker ---- */

static bool
measure(const char *path, struct disks_place *place)
{
	snprintf(place->path, sizeof(place->path), "%.*s", CONF_PATH_MAX - 1,
	    path);
	return file_free_space(path, &place->space.free_bytes,
		   &place->space.total_bytes, NULL) == 0 &&
	    place->space.total_bytes != 0;
}

/* The one that has the smallest part of it left. */
static void
measure_tablespaces(const char *data_dir, struct disks_place *fullest)
{
	struct walk walk = directory_walk(data_dir, MATCH_TABLESPACES, NULL);
	char target[PATH_MAX];
	struct disks_place one;

	while (walk_next(&walk)) {
		if (!file_read_link(walk.path, target, sizeof(target)) ||
		    (target[0] != '/' && realpath(walk.path, target) == NULL))
			continue;
		memset(&one, 0, sizeof(one));
		if (measure(target, &one) && (fullest->path[0] == '\0' ||
		    (double)one.space.free_bytes /
		    (double)one.space.total_bytes <
		    (double)fullest->space.free_bytes /
		    (double)fullest->space.total_bytes))
			*fullest = one;
	}
}

/* Any file of WAL says how long they all are. */
static void
look_at_wal(const char *wal_dir, struct disks_look *look)
{
	struct walk walk = directory_walk(wal_dir, "*", NULL);
	struct stat st;
	struct wal_range file;

	while (walk_next(&walk)) {
		if (wal_name_timeline(walk.name) == 0)
			continue;
		if (look->segment_bytes == 0) {
			if (stat(walk.path, &st) != 0)
				continue;
			look->segment_bytes = (uint64_t)st.st_size;
		}
		if (wal_parse_name(walk.name, look->segment_bytes, &file) !=
		    WAL_SEGMENT)
			continue;
		if (!lsn_is_known(look->wal_from) ||
		    file.from.value < look->wal_from.value)
			look->wal_from = file.from;
	}
}

static uint64_t
stamp_of(const char *path)
{
	struct stat st;

	if (stat(path, &st) != 0)
		return 0;
	return ((uint64_t)st.st_mtim.tv_sec * 1000000007 +
	    (uint64_t)st.st_mtim.tv_nsec) * 1000003 + (uint64_t)st.st_ino *
	    1000003 + (uint64_t)st.st_size + 1;
}

void
disks_measure(const struct postgres *pg, bool has_data,
    const char *state_dir, struct disks_look *look)
{
	look->at = SPACE_STATE;
	measure(state_dir, &look->places[SPACE_STATE]);
	if (!has_data)
		return;
	look->own_hba_stamp = stamp_of(pg->hba_file) ^
	    (stamp_of(PATH_JOIN(state_dir, "pg_ident.conf")) << 1);
	look->at = SPACE_DATA;
	/* The one names maps of the other. */
	look->hba_stamp = stamp_of(pg->user_hba_file) ^
	    (stamp_of(pg->ident_file) << 1);
	measure(pg->data_dir, &look->places[SPACE_DATA]);
	look->at = SPACE_WAL;
	measure(PATH_JOIN(pg->data_dir, "pg_wal"), &look->places[SPACE_WAL]);
	look_at_wal(PATH_JOIN(pg->data_dir, "pg_wal"), look);
	look->at = SPACE_TABLESPACE;
	measure_tablespaces(pg->data_dir, &look->places[SPACE_TABLESPACE]);
}

static int
run(void *job, char *errmsg)
{
	struct disks_run *r = job;

	(void)errmsg;
	disks_measure(&r->pg, r->has_data, r->state_dir, &r->look);
	data_files_look(&r->pg, &r->files);
	r->look.at = SPACE_STATE;
	if (r->is_member)
		reserve_refill();
	return 0;
}

/* This writes, so a disk that hangs here must not hold up the next look. */
static int
stamp(void *job, char *errmsg)
{
	return file_record_stamp(&((struct disks_run *)job)->pg, errmsg);
}

/* ---- in the loop ---- */

static void
stamp_done(void *job, const char *error)
{
	const struct disks_run *r = job;

	if (error != NULL && r->disks->stamps.error_is_new)
		log_warning("look", "could not record the state of PostgreSQL's "
		    "files: %s", error);
}

static void
set_level(struct disks *disks, unsigned kind, enum space_level level)
{
	struct space *space = &disks->space[kind];
	char text[TEXT_MAX_LEN + 1];
	uint8_t before = space->level;

	space->level = (uint8_t)level;
	if (level == before)
		return;
	space_sentence(kind, space, text, sizeof(text));
	if (level > before)
		log_warning("look", "%s", text);
	else
		log_info("look", "%s", text);
	local_ask_turn(disks->local, TURN_REPORT);
}

/* A disk that takes no write may still say from memory how full it is. */
static bool
store_is_stuck(void)
{
	return workers_busy_ms(WORKERS_STORE) >= STORE_STUCK_MS;
}

static void
take(struct disks *disks, unsigned kind, const struct space *found)
{
	struct space *space = &disks->space[kind];
	uint64_t least = kind == SPACE_WAL ? disks->wal_needed : 0;

	space->free_bytes = found->free_bytes;
	space->total_bytes = found->total_bytes;
	space->fill_rate = space_meter_rate(
	    &disks->meters[kind], disks->local->now, found->free_bytes);
	if (found->total_bytes != 0)
		space_meter_add(&disks->meters[kind], disks->local->now,
		    found->free_bytes);
	if (kind == SPACE_STATE && store_is_stuck())
		return;
	set_level(disks, kind, space_judge(space, space->level, least,
	    disks->local->state.settings.disk_warn_ms));
}

static void
done(void *job, const char *error)
{
	struct disks_run *r = job;
	struct disks *disks = r->disks;
	unsigned i;

	(void)error;
	disks->local->now = monotime_now();
	disks->wal_needed = SPACE_SEGMENTS * r->look.segment_bytes;
	disks->wal_from = r->look.wal_from;
	disks->hba_stamp = r->look.hba_stamp;
	disks->own_hba_stamp = r->look.own_hba_stamp;
	for (i = 0; i < SPACE_COUNT; i++)
		take(disks, i, &r->look.places[i].space);
	if (data_files_end(&disks->files, &r->files, disks->local->now))
		local_ask_turn(disks->local, TURN_REPORT);
}

static void
begin(struct disks *disks)
{
	struct disks_run r = { .disks = disks, .pg = *disks->pg,
		.has_data = disks->local->conf.has_postgresql,
		.is_member = local_self(disks->local) != 0 };

	data_files_begin(&disks->files, &r.files);
	memcpy(r.state_dir, disks->local->conf.state_dir, sizeof(r.state_dir));
	if (background_try(disks->local->loop, &disks->looks, WORKERS_INSPECT,
	    run, done, &r, sizeof(r)))
		disks->asked = disks->local->now;
	if (disks->files.running)
		(void)background_try(disks->local->loop, &disks->stamps,
		    WORKERS_INSPECT, stamp, stamp_done, &r, sizeof(r));
}

void
disks_init(struct disks *disks, struct local *local, const struct postgres *pg)
{
	disks->local = local;
	disks->pg = pg;
}

void
disks_turn(struct disks *disks)
{
	struct disks_run *r = disks->looks.job;
	int64_t since_ms;

	if (store_is_stuck())
		set_level(disks, SPACE_STATE, SPACE_STUCK);
	since_ms = monotime_diff_ms(disks->local->now, disks->asked);
	if (r != NULL && since_ms >= STUCK_MS)
		set_level(disks, r->look.at, SPACE_STUCK);
	else if (r == NULL && since_ms >=
	    (space_find_full(disks->space) >= 0 ? FULL_LOOK_MS : LOOK_MS))
		begin(disks);
}

void
disks_fill_report(const struct disks *disks, struct report *report)
{
	memcpy(report->space, disks->space, sizeof(report->space));
	report->wal_needed = disks->wal_needed;
	report->wal_from = disks->wal_from;
}
