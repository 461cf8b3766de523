/*
 * reserve.h - spare files that keep the state directory writable on a full disk.
 *
 * Deleting a ballast file would not do, because another writer takes the freed
 * room at once.  Instead, file_write() fills a spare file whose inode and blocks
 * are allocated already, and the file that it replaces becomes a spare file.
 * Readers see ordinary files.  [blocking]
 */
#ifndef FAILOVERD_RESERVE_H
#define FAILOVERD_RESERVE_H

#include <stddef.h>

#define RESERVE_NAME "reserve"

/* Only the holder of the directory's lock calls this, before it has threads. */
void reserve_open(const char *state_dir);
/* Creates the spare files that are missing or used, if the disk has room. */
void reserve_refill(void);
/* Works like unlink(), but keeps the file as a spare one if any is missing. */
int reserve_unlink(const char *path);

/* ---- for file_write() ---- */

/* Returns true if the reserve is for that path, and notes the file's length. */
bool reserve_serves(const char *path, size_t len);
/* Returns true from the first use of a spare file until the next refill. */
bool reserve_is_drawn(void);
/*
 * Opens a spare file for len bytes, and stores its path in spare[PATH_MAX].
 * Returns -1 if there is none.  Otherwise, reserve_end() must follow.
 */
int reserve_begin(size_t len, char *spare);
/* Names the spare file path, without a sync.  With NULL it only returns -1. */
int reserve_end(const char *spare, const char *path);

#endif
