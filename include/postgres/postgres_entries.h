/*
 * postgres_entries.h - lists, moves and removes the entries of a directory.
 *
 * All functions block, and return -1 with errmsg on failure.  An entry is a
 * file, a symbolic link (never followed), or a directory with all its contents.
 */
#ifndef FAILOVERD_POSTGRES_ENTRIES_H
#define FAILOVERD_POSTGRES_ENTRIES_H

#include <stdbool.h>
#include <stdint.h>

/* The temporary name of an entry while it is being copied or removed. */
#define ENTRY_MOVING "failoverd.moving"

typedef int entry_fn(const char *directory, const char *name, void *arg,
    char *errmsg);

/*
 * Calls visit for each entry until it returns nonzero.  A missing directory
 * counts as empty.
 */
int entry_each(const char *directory, entry_fn *visit, void *arg, char *errmsg);
bool entry_exists(const char *directory, const char *name);
uint64_t entry_bytes(const char *directory, const char *name);
/*
 * Removes an entry.  It is not an error if the entry does not exist.  The removal
 * of a directory is synced, and that of a file is not.
 */
int entry_remove(const char *directory, const char *name, char *errmsg);
/*
 * Copies an entry.  The copy gets its final name only when it is complete and
 * flushed to disk.
 */
int entry_copy(const char *from, const char *to, const char *name,
    char *errmsg);
/*
 * Moves an entry, replacing any entry of the same name in "to".  Between file
 * systems the entry is copied.  After an interruption, an entry that has its
 * real name in either directory is complete, so the move can be repeated.
 */
int entry_move(const char *from, const char *to, const char *name,
    char *errmsg);

#endif
