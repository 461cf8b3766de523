/*
 * copy_progress.c - reports the progress of a restore every few seconds.
 *
 * pgBackRest reports nothing while it copies, so a thread measures the files.
 */
#include <errno.h>
#include <inttypes.h>
#include <pthread.h>
#include <semaphore.h>
#include <time.h>

#include "copy.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "postgres/tablespaces.h"

#define MB	     (INT64_C(1024) * 1024)
#define PAUSE_MIN_MS 2000
#define PAUSE_MAX_MS 30000

struct progress_watch {
	struct restored_copy *copy;
	int64_t total_bytes;
	sem_t ended;
};

/*
 * The pauses grow, so that a long restore does not flood the terminal and the
 * replicated log.
 */
static int64_t
next_pause_ms(int64_t last_ms)
{
	if (last_ms == 0)
		return PAUSE_MIN_MS;
	return last_ms < PAUSE_MAX_MS ? last_ms + 1000 : PAUSE_MAX_MS;
}

static int64_t
restored_bytes(const char *data_dir)
{
	struct walk walk = directory_walk(data_dir, MATCH_TABLESPACES, NULL);
	uint64_t bytes = entry_measure(PATH_JOIN(data_dir, ".")).bytes;
	char target[PATH_BUFFER_SIZE];

	while (walk_next(&walk))
		if (file_read_link(walk.path, target, sizeof(target)))
			bytes += entry_measure(PATH_JOIN(walk.path, ".")).bytes;
	return (int64_t)bytes;
}

void
copy_report_to_clone(struct backup_run *run, int64_t bytes, int64_t total_bytes)
{
	run_progress(run, "%" PRId64 "/%" PRId64 " kB (%" PRId64 "%%)",
	    bytes / 1024, total_bytes / 1024,
	    total_bytes > 0 ? 100 * bytes / total_bytes : 100);
}

/* Nothing is said while nothing grows, so that a stalled restore is noticed. */
static void *
watch_files(void *arg)
{
	struct progress_watch *watch = arg;
	struct timespec until;
	int64_t pause_ms = 0, said_bytes = 0, counted_bytes;

	for (;;) {
		pause_ms = next_pause_ms(pause_ms);
		(void)clock_gettime(CLOCK_REALTIME, &until);
		until.tv_sec += pause_ms / 1000;
		if (sem_timedwait(&watch->ended, &until) == 0 ||
		    errno == EINVAL)
			return NULL;
		counted_bytes = restored_bytes(watch->copy->place.pg.data_dir);
		if (counted_bytes >= watch->total_bytes ||
		    counted_bytes == said_bytes)
			continue;
		said_bytes = counted_bytes;
		if (watch->copy->run->is_clone)
			copy_report_to_clone(watch->copy->run, counted_bytes,
			    watch->total_bytes);
		else
			run_progress(watch->copy->run,
			    "restored %" PRId64 " of %" PRId64 " MB",
			    counted_bytes / MB, watch->total_bytes / MB);
	}
}

int
copy_restore_files(struct restored_copy *copy, struct pgbackrest *repo,
    const json_t *plan, const char *tablespaces)
{
	const struct restore_plan planned = restore_plan_read(plan);
	struct progress_watch watch = { .copy = copy,
		.total_bytes = planned.bytes };
	pthread_t thread;
	const bool watched = sem_init(&watch.ended, 0, 0) == 0 &&
	    pthread_create(&thread, NULL, watch_files, &watch) == 0;
	const int result = pgbackrest_restore(repo, planned.label,
	    copy->place.pg.data_dir, tablespaces);

	if (watched) {
		(void)sem_post(&watch.ended);
		(void)pthread_join(thread, NULL);
		(void)sem_destroy(&watch.ended);
	}
	return result;
}

void
copy_report_replay(void *arg)
{
	struct restored_copy *copy = arg;
	struct replay_progress *replay = &copy->replay;
	const uint64_t from = replay->from.value;
	lsn_t at;

	if (from == 0 ||
	    monotime_diff_ms(monotime_now(), replay->reported_at) <
		next_pause_ms(replay->pause_ms))
		return;
	replay->reported_at = monotime_now();
	replay->pause_ms = next_pause_ms(replay->pause_ms);
	at = copy_log_position(copy, replay->segment_bytes);
	if (at.value <= from)
		return;
	if (replay->to.value >= at.value)
		run_progress(copy->run,
		    "replayed %" PRIu64 " of %" PRIu64 " MB of WAL",
		    (at.value - from) / MB, (replay->to.value - from) / MB);
	else
		run_progress(copy->run, "replayed %" PRIu64 " MB of WAL",
		    (at.value - from) / MB);
}
