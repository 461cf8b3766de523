/*
 * location.c - locates PostgreSQL's files, and caches the result in the run
 * directory.
 *
 * The cache file is a raw memory image.  Only the same executable with the same
 * configuration uses it, so its format need not stay compatible.
 */
#include "location.h"

#include <fcntl.h>
#include <semaphore.h>
#include <stddef.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "lib/background.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"

#define PATIENCE_S 2
#define COMPARE_MS 2000

struct location_copy {
	int64_t program_inode, program_changed_s;
	struct conf conf;
	struct postgres pg;
};

static struct {
	sem_t over;
	struct server *server;
	struct conf conf;
	struct postgres pg;
	int result;
	char errmsg[ERRMSG_MAX];
	/* the agent is using the cached result until the search ends */
	bool is_late;
} search;

/* contents of the cache file as last read or written */
static struct location_copy copy;
static char copy_path[PATH_BUFFER_SIZE];
static struct background saving;

static int
search_run(void *job, char *errmsg)
{
	(void)job;
	(void)errmsg;
	search.result = postgres_locate(&search.pg, &search.conf,
	    search.errmsg);
	sem_post(&search.over);
	return 0;
}

static void
search_done(void *job, const char *error)
{
	(void)job;
	(void)error;
	if (!search.is_late)
		return;
	search.is_late = false;
	if (search.result != 0)
		log_error("start", "%s", search.errmsg);
	else
		search.server->pg = search.pg;
}

static bool
is_same(const void *a, const void *b, size_t size)
{
	return memcmp(a, b, size) == 0;
}

/*
 * Loads the cache file.  Returns false unless it was written by this executable
 * with this configuration.
 */
static bool
read_copy(void)
{
	static struct location_copy left;
	int fd = open(copy_path, O_RDONLY | O_CLOEXEC);
	bool fits;

	if (fd < 0)
		return false;
	fits = read(fd, &left, sizeof(left)) == (ssize_t)sizeof(left) &&
	    is_same(&left, &copy, offsetof(struct location_copy, pg));
	close(fd);
	if (fits)
		copy = left;
	return fits;
}

void
location_await(void)
{
	while (sem_wait(&search.over) != 0)
		;
}

int
location_find(struct server *server, char *errmsg)
{
	struct timespec until;
	struct stat st;

	if (stat("/proc/self/exe", &st) == 0) {
		copy.program_inode = (int64_t)st.st_ino;
		copy.program_changed_s = st.st_ctime;
	}
	search.server = server;
	search.conf = copy.conf = server->local->conf;
	path_format(copy_path, "%s/location", copy.conf.run_dir);
	sem_init(&search.over, 0, 0);
	if (!background_try(server->local->loop, NULL, WORKERS_DATA, search_run,
		search_done, NULL, 0))
		return fail(errmsg, "could not start a worker thread");
	clock_gettime(CLOCK_MONOTONIC, &until);
	until.tv_sec += PATIENCE_S;
	if (sem_clockwait(&search.over, CLOCK_MONOTONIC, &until) != 0) {
		log_warning("start",
		    "the disk of the data directory \"%s\" is not responding",
		    copy.conf.data_dir);
		search.is_late = read_copy();
		if (search.is_late) {
			server->pg = copy.pg;
			return 1;
		}
		location_await();
	}
	server->pg = search.pg;
	return search.result == 0 ? 0 : fail(errmsg, "%s", search.errmsg);
}

static int
save_run(void *job, char *errmsg)
{
	const struct file_writing how = { .bytes = job,
		.len = sizeof(copy),
		.mode = 0600,
		.sync = FILE_SYNC_NONE };

	if (file_write(copy_path, &how, errmsg) == 0)
		return 0;
	log_warning("start", "%s", errmsg);
	unlink(copy_path); /* the old file is out of date */
	return -1;
}

/*
 * The configuration is large and seldom changes.  An outdated copy of it is
 * harmless, because read_copy() then rejects the cache file.
 */
static bool
has_new_conf(const struct local *local)
{
	static monotime_t compared;

	if (monotime_diff_ms(local->now, compared) < COMPARE_MS)
		return false;
	compared = local->now;
	return !is_same(&copy.conf, &local->conf, sizeof(copy.conf));
}

void
location_beat(const struct server *server)
{
	if (saving.busy || copy_path[0] == '\0' ||
	    (is_same(&copy.pg, &server->pg, sizeof(copy.pg)) &&
		!has_new_conf(server->local)))
		return;
	copy.conf = server->local->conf;
	copy.pg = server->pg;
	background_start(server->local->loop, &saving, WORKERS_RUN, save_run,
	    NULL, &copy, 0);
}
