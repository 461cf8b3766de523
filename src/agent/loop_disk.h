/*
 * loop_disk.h - keeps the loop of the agent from waiting for a disk.
 *
 * The loop must not write a file.  If it does so through file.h, that is logged
 * as an error, which fails any test, and the write goes ahead.
 *
 * The loop reads a few small files in the state directory, such as markers.
 * Before each of these reads a worker tries the file.  If the worker has not
 * returned after a quarter of a second, the read fails with ETIMEDOUT, and so
 * do further reads in that directory, at once, until the disk answers.
 */
#ifndef FAILOVERD_LOOP_DISK_H
#define FAILOVERD_LOOP_DISK_H

#include <uv.h>

/* Applies these rules to the calling thread, until file_watch(NULL). */
void	loop_disk_watch(uv_loop_t *loop);

#endif
