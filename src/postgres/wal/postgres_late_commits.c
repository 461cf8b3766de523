/*
 * postgres_late_commits.c - reads the times of the commit records in pg_wal.
 *
 * pg_waldump prints those times only as text, in the local time zone.  Nothing
 * here writes.
 */
#include "postgres/postgres_late_commits.h"

#include <sys/stat.h>

#include "lib/directory.h"
#include "lib/fail.h"
#include "postgres/wal_reader.h"
#include "postgres_timeline.h"

struct commit_count {
	int64_t after_us;
	uint64_t commits;
	lsn_t last_end;
};

/* A commit whose record is not understood counts. */
static int
count_commit(struct wal_reader *reader, const struct wal_reader_record *record,
    char *errmsg)
{
	struct commit_count *count = reader->arg;
	struct transaction_end end;

	(void)errmsg;
	if (record->type == RECORD_COMMIT &&
	    (record->decoded == NULL ||
		!wal_decode_end(record->decoded, &end) ||
		end.at_us > count->after_us)) {
		count->commits++;
		count->last_end = record->end;
	}
	return 0;
}

static int
read_commits(struct wal_reader *reader, lsn_t from, struct commit_count *count,
    char *errmsg)
{
	int result;

	reader->visit = count_commit;
	reader->arg = count;
	reader->decode_from = WAL_DECODE_NONE;
	reader->decodes_commits = true;
	result = wal_reader_run(reader, from, errmsg);
	reader->arg = NULL;
	return result;
}

int
wal_count_commits(struct wal_reader *reader, lsn_t from, int64_t after_us,
    uint64_t *commits, char *errmsg)
{
	struct commit_count count = { .after_us = after_us };
	const int result = read_commits(reader, from, &count, errmsg);

	*commits = count.commits;
	return result;
}

/* The WAL has a gap where pg_resetwal has run, so each segment is read alone. */
lsn_t
postgres_find_last_commit(const struct postgres *pg,
    const struct postgres_control *control, int64_t after_us)
{
	const char *directory = PATH_JOIN(pg->data_dir, "pg_wal");
	struct walk walk = directory_walk(directory, "*", NULL);
	struct commit_count count = { .after_us = after_us };
	char ignored[ERRMSG_MAX];
	struct wal_range file;
	struct stat st;

	walk.order = WALK_DESCENDING;
	while (walk_next(&walk)) {
		if (wal_parse_name(walk.name, control->segment_bytes, &file) !=
			WAL_SEGMENT ||
		    stat(walk.path, &st) != 0 ||
		    st.st_mtime < after_us / 1000000)
			continue;
		(void)read_commits(&(struct wal_reader){ .directory = directory,
				       .timeline = file.timeline,
				       .system_identifier =
					   control->system_identifier,
				       .segment_bytes =
					   (uint32_t)control->segment_bytes,
				       .to = file.to,
				       .major = pg->major },
		    file.from, &count, ignored);
		walk.result = count.commits > 0;
	}
	return count.last_end;
}

int
postgres_find_late_commits(const struct postgres *pg,
    const struct late_search *search, struct late_found *found, char *errmsg)
{
	struct postgres_control control;
	const char *directory = PATH_JOIN(pg->data_dir, "pg_wal");
	struct wal_reader reader = { .directory = directory,
		.timeline = search->timeline,
		.major = pg->major };
	struct walk walk;
	uint32_t parent;
	lsn_t reached;

	*found = (struct late_found){ .is_complete = true };
	walk = directory_walk(directory, "*", errmsg);
	while (walk_next(&walk))
		if (wal_name_timeline(walk.name) > found->newest_timeline &&
		    !postgres_is_stray_copy(walk.path))
			found->newest_timeline = wal_name_timeline(walk.name);
	if (walk.result != 0)
		return -1;
	/* The beginning stays 0 if the history file is missing. */
	(void)postgres_timeline_begin(pg, found->newest_timeline, &parent,
	    &found->newest_begin, errmsg);
	if (postgres_read_control(pg, &control, errmsg) != 0)
		return -1;
	if (!wal_is_segment_size(control.segment_bytes))
		return fail(errmsg, "pg_control has no valid WAL segment size");
	if (!lsn_is_known(search->from))
		return 0;
	reader.system_identifier = control.system_identifier;
	reader.segment_bytes = (uint32_t)control.segment_bytes;
	if (wal_count_commits(&reader, search->from, search->after_us,
		&found->commits, errmsg) != 0)
		return -1;
	reached = lsn_max(control.checkpoint_lsn, control.min_recovery_lsn);
	found->is_complete = reached.value <= search->from.value ||
	    reader.end.value >= reached.value;
	return 0;
}
