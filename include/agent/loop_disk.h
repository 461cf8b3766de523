/*
 * loop_disk.h - limits how long the agent's main loop can wait for a disk.
 *
 * The loop must not write files.  A write through file.h is logged as an error,
 * which fails any test, and then goes ahead.
 *
 * The loop does read a few small files in the state directory, such as markers.
 * Before each of these reads, a worker reads the file as a test while the loop
 * waits.  If the worker has not finished in time (normally a quarter of a
 * second, at most one second), the read fails with ETIMEDOUT.  Further reads in
 * that directory then fail immediately until the disk responds.
 *
 * host_perform() and founded() suspend these rules for a few rare operations,
 * which can block the loop without a time limit.
 */
#ifndef FAILOVERD_LOOP_DISK_H
#define FAILOVERD_LOOP_DISK_H

#include <uv.h>

/*
 * Applies the rules described above to the calling thread, until
 * file_watch(NULL) is called.
 */
void loop_disk_watch(uv_loop_t *loop);

#endif
