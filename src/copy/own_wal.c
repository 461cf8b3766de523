/*
 * own_wal.c - reads the WAL of the node that is being rewound.
 *
 * Nothing in pg_wal is changed.  Segments from the archive go into the stage.
 */
#include "rewind.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/archive_command.h"
#include "lib/fail.h"
#include "postgres/postgres_wal_walk.h"

/* This directory is relative to the data directory. */
#define RESTORED STAGE_NAME "/restored"
/* This is the offset of the resource manager in a record's header. */
#define AT_MANAGER 17

struct own_reader {
	struct rewind *rewind;
	own_record_fn *visit;
	char *errmsg;
	int result; /* of the last call of visit */
	struct wal_walk walk;
	/* The body belongs to the record that starts at body_start. */
	uint8_t *body;
	size_t body_len, body_capacity;
	uint64_t body_start;
};

/* ---- finding a segment ---- */

static void
run_restore_command(const struct rewind *rewind, const char *name)
{
	char relative[WAL_PATH_MAX],
	    command[2 * sizeof(rewind->restore_command)];
	char path[2 * CONF_PATH_MAX], ignored[ERRMSG_MAX];
	int status = 1;
	pid_t pid;

	tree_path(rewind->copy->data_dir, RESTORED, path);
	snprintf(relative, sizeof(relative), RESTORED "/%s", name);
	if ((mkdir(path, 0700) != 0 && errno != EEXIST) ||
	    room_check(rewind->copy, false, rewind->copy->segment_bytes,
		ignored) != 0 ||
	    !archive_fill_in(rewind->restore_command, relative, name, command,
		sizeof(command)))
		return;
	pid = fork();
	if (pid == 0) {
		if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 &&
		    signal(SIGPIPE, SIG_DFL) != SIG_ERR &&
		    chdir(rewind->copy->data_dir) == 0)
			execl("/bin/sh", "sh", "-c", command, (char *)NULL);
		_exit(127);
	}
	while (pid > 0 && waitpid(pid, &status, 0) < 0 && errno == EINTR)
		continue;
	tree_path(rewind->copy->data_dir, relative, path);
	if (status != 0)
		(void)unlink(path);
}

int
own_wal_open(const struct rewind *rewind, lsn_t lsn)
{
	const struct copy *copy = rewind->copy;
	const struct wal_range file = timeline_history_file(&rewind->history,
	    lsn, copy->segment_bytes);
	char directory[2 * CONF_PATH_MAX], name[WAL_NAME_MAX];
	int fd;

	tree_path(copy->data_dir, "pg_wal", directory);
	fd = wal_open_segment(directory, file, "");
	/* PostgreSQL removes only segments from before its last checkpoint. */
	if (fd >= 0 || rewind->restore_command[0] == '\0' ||
	    file.to.value > rewind->own.checkpoint.redo.value)
		return fd;
	tree_path(copy->data_dir, RESTORED, directory);
	fd = wal_open_segment(directory, file, "");
	if (fd >= 0)
		return fd;
	run_restore_command(rewind, wal_name(file, copy->segment_bytes, name));
	return wal_open_segment(directory, file, "");
}

/* Opens a segment unless it is missing, empty or merely recycled. */
static int
open_begun(const struct rewind *rewind, lsn_t lsn,
    struct wal_page_header *first)
{
	const int fd = own_wal_open(rewind, lsn);

	if (fd < 0 ||
	    wal_read_first_header(fd,
		timeline_history_file(&rewind->history, lsn,
		    rewind->copy->segment_bytes),
		rewind->own.system_identifier, first))
		return fd;
	close(fd);
	return -1;
}

bool
own_wal_is_begun(const struct rewind *rewind, lsn_t lsn)
{
	struct wal_page_header first;
	const int fd = open_begun(rewind, lsn, &first);

	if (fd >= 0)
		close(fd);
	return fd >= 0;
}

int
own_wal_keep_restored(const struct rewind *rewind, char *errmsg)
{
	const struct copy *copy = rewind->copy;
	char from[2 * CONF_PATH_MAX], to[2 * CONF_PATH_MAX];
	char relative[WAL_PATH_MAX], name[WAL_NAME_MAX];

	for (lsn_t lsn = rewind->checkpoint.redo;;
	     lsn.value += copy->segment_bytes) {
		const struct wal_range file =
		    timeline_history_file(&rewind->history, lsn,
			copy->segment_bytes);

		if (!timeline_history_keeps(&copy->history, file,
			copy->common_end))
			return 0;
		wal_name(file, copy->segment_bytes, name);
		snprintf(relative, sizeof(relative), RESTORED "/%s", name);
		tree_path(copy->data_dir, relative, from);
		snprintf(relative, sizeof(relative), "pg_wal/%s", name);
		stage_path(copy->data_dir, relative, to);
		if (rename(from, to) == 0)
			stage_file(copy->stage, relative);
		else if (errno != ENOENT)
			return copy_file_error("rename file", from, errmsg);
	}
}

/* ---- reading records ---- */

/*
 * Before the fork only the records of XLOG, such as checkpoints, matter.  The
 * fork lies between two records, or else the WAL is not relied on.
 */
static bool
is_wanted(const struct own_reader *r)
{
	return r->walk.start >= r->rewind->facts.fork.value ||
	    r->walk.header[AT_MANAGER] == 0;
}

static void
on_bytes(void *arg, const uint8_t *bytes, size_t len)
{
	struct own_reader *r = arg;

	if (r->body_start != r->walk.start)
		r->body_len = 0;
	r->body_start = r->walk.start;
	if (len == 0 || r->result != 0 || !is_wanted(r))
		return;
	if (r->body_len + len > r->body_capacity) {
		uint8_t *more = realloc(r->body, 2 * (r->body_len + len));

		if (more == NULL) {
			r->result = fail(r->errmsg, "out of memory");
			return;
		}
		r->body = more;
		r->body_capacity = 2 * (r->body_len + len);
	}
	memcpy(r->body + r->body_len, bytes, len);
	r->body_len += len;
}

static void
on_record(void *arg)
{
	static struct decoded_record decoded;
	struct own_reader *r = arg;
	struct own_record record = { { r->walk.start }, { r->walk.last_end },
		NULL };

	if (r->result != 0)
		return;
	if (is_wanted(r)) {
		decoded.lsn = record.start;
		decoded.major = copy_major(r->rewind->copy);
		if (wal_decode((struct slice){ r->walk.header,
				   WAL_RECORD_HEADER },
			(struct slice){ r->body, r->body_len }, &decoded))
			record.decoded = &decoded;
		else
			r->rewind->facts.unknown_record = true;
	}
	r->result = r->visit(r->rewind, &record, r->errmsg);
}

/* Returns true if the WAL may continue in the next segment. */
static bool
read_segment(struct own_reader *r, int fd, uint64_t address,
    const struct wal_page_header *first)
{
	static uint8_t bytes[COPY_CHUNK];
	const uint64_t end = first->address + first->segment_bytes;

	address -= address % first->page_bytes;
	while (address < end) {
		const ssize_t got = pread(fd, bytes, sizeof(bytes),
		    (off_t)(address - first->address));

		if (got < 0)
			r->result = fail(r->errmsg,
			    "could not read this node's WAL: %s",
			    strerror(errno));
		if (got < (ssize_t)first->page_bytes)
			return false;
		for (size_t at = 0; at + first->page_bytes <= (size_t)got;
		     at += first->page_bytes, address += first->page_bytes) {
			if (!wal_walk_page(&r->walk, bytes + at, address,
				first) ||
			    r->result != 0)
				return false;
			if (r->walk.switched)
				return true;
		}
		copy_advance(r->rewind->copy, (uint64_t)got);
	}
	return true;
}

int
own_wal_read(struct rewind *rewind, lsn_t from, own_record_fn *visit,
    char *errmsg)
{
	struct own_reader r = { rewind, visit, errmsg, 0, { 0 }, NULL, 0, 0,
		0 };
	struct wal_page_header first;
	bool goes_on = true;

	wal_walk_begin(&r.walk);
	r.walk.checks_links = true;
	r.walk.on_bytes = on_bytes;
	r.walk.on_record = on_record;
	r.walk.arg = &r;
	while (goes_on) {
		const int fd = open_begun(rewind, from, &first);

		if (fd < 0)
			break;
		goes_on = read_segment(&r, fd, from.value, &first);
		/* Replay needs this WAL, which a crash may have left unsynced. */
		if (fdatasync(fd) != 0 && r.result >= 0) {
			r.result = fail(errmsg,
			    "could not sync this node's WAL: %s",
			    strerror(errno));
			goes_on = false;
		}
		close(fd);
		from.value = first.address + first.segment_bytes;
	}
	free(r.body);
	return r.result < 0 ? -1 : 0;
}
