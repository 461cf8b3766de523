/*
 * own_wal.c - reads the WAL of the node that is being rewound.
 *
 * Nothing in pg_wal is changed.  Segments from the archive go into the stage.
 */
#include "rewind.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/archive_command.h"
#include "lib/child_process.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/harmless.h"

/* This directory is relative to the data directory. */
#define RESTORED STAGE_NAME "/restored"

/* ---- finding a segment ---- */

/* The agent logs what this program prints, so the command's secrets are left out. */
static int
run_shell(const struct rewind *rewind, const char *command)
{
	const char *const argv[] = { "/bin/sh", "-c", command, NULL };
	const int fd = memfd_create("output", MFD_CLOEXEC);
	const struct child_process shell = { .argv = argv,
		.directory = rewind->copy->data_dir,
		.fds = { -1, fd, fd },
		.dies_with_caller = true };
	char ignored[ERRMSG_MAX];
	const int status = child_wait(child_spawn(&shell, ignored));
	char *output = child_read_output(fd, 0, SIZE_MAX);

	if (output != NULL) {
		harmless_output(output, rewind->restore_command);
		fputs(output, stderr);
	}
	free(output);
	(void)close(fd);
	return status;
}

static void
run_restore_command(const struct rewind *rewind, const char *name)
{
	char relative[PATH_BUFFER_SIZE],
	    command[2 * sizeof(rewind->restore_command)];
	char ignored[ERRMSG_MAX];

	path_format(relative, RESTORED "/%s", name);
	if ((mkdir(PATH_JOIN(rewind->copy->data_dir, RESTORED), 0700) != 0 &&
		errno != EEXIST) ||
	    room_check(rewind->copy, false, rewind->copy->segment_bytes,
		ignored) != 0 ||
	    !archive_fill_in(rewind->restore_command, relative, name, command,
		sizeof(command)))
		return;
	if (run_shell(rewind, command) != 0)
		(void)unlink(PATH_JOIN(rewind->copy->data_dir, relative));
}

int
own_wal_open(const struct rewind *rewind, lsn_t lsn)
{
	const struct copy *copy = rewind->copy;
	const struct wal_range file = timeline_history_file(&rewind->history,
	    lsn, copy->segment_bytes);
	const char *directory = PATH_JOIN(copy->data_dir, RESTORED);
	char name[WAL_NAME_MAX];
	int fd = wal_open_segment(PATH_JOIN(copy->data_dir, "pg_wal"), file,
	    "");

	/* PostgreSQL removes only segments from before its last checkpoint. */
	if (fd >= 0 || rewind->restore_command[0] == '\0' ||
	    file.to.value > rewind->own.checkpoint.redo.value)
		return fd;
	fd = wal_open_segment(directory, file, "");
	if (fd >= 0)
		return fd;
	run_restore_command(rewind, wal_name(file, copy->segment_bytes, name));
	return wal_open_segment(directory, file, "");
}

/* Opens a segment unless it is missing, empty or merely recycled. */
static int
open_begun(const struct rewind *rewind, lsn_t lsn)
{
	struct wal_page_header first;

	return wal_check_begun(own_wal_open(rewind, lsn),
	    wal_segment_at(0, lsn, rewind->copy->segment_bytes),
	    rewind->own.values.system_identifier, &first);
}

bool
own_wal_is_begun(const struct rewind *rewind, lsn_t lsn)
{
	const int fd = open_begun(rewind, lsn);

	file_close(fd);
	return fd >= 0;
}

int
own_wal_keep_restored(const struct rewind *rewind, char *errmsg)
{
	const struct copy *copy = rewind->copy;
	char from[PATH_BUFFER_SIZE], to[PATH_BUFFER_SIZE];
	char relative[PATH_BUFFER_SIZE], name[WAL_NAME_MAX];

	for (lsn_t lsn = rewind->checkpoint.redo;;
	     lsn.value += copy->segment_bytes) {
		const struct wal_range file =
		    timeline_history_file(&rewind->history, lsn,
			copy->segment_bytes);

		if (!timeline_history_keeps(&copy->history, file,
			copy->common_end))
			return 0;
		wal_name(file, copy->segment_bytes, name);
		path_format(from, "%s/" RESTORED "/%s", copy->data_dir, name);
		path_format(relative, "pg_wal/%s", name);
		stage_path(copy->data_dir, relative, to);
		if (rename(from, to) == 0)
			stage_file(copy->stage, relative);
		else if (errno != ENOENT)
			return file_fail(errmsg, "rename file", from);
	}
}

/* ---- reading records ---- */

/* Replay needs this WAL, which a crash may have left unsynced. */
static int
open_synced(void *arg, lsn_t lsn, int *fd, char *errmsg)
{
	const struct rewind *rewind = arg;
	const uint32_t size = rewind->copy->segment_bytes;

	*fd = open_begun(rewind, lsn);
	copy_advance(rewind->copy, lsn.value % size == 0 ? size : 0);
	return *fd < 0 || fdatasync(*fd) == 0 ?
	    0 :
	    fail(errmsg, "could not sync this node's WAL: %s", strerror(errno));
}

struct wal_reader
own_wal_reader(struct rewind *rewind)
{
	return (struct wal_reader){ .open = open_synced,
		.arg = rewind,
		.major = copy_major(rewind->copy),
		.segment_bytes = rewind->copy->segment_bytes,
		.checks_first_link = true,
		.decode_from = rewind->facts.fork };
}
