/*
 * postgres_entries.h - listing, moving and removing the entries of a directory.
 *
 * Everything here blocks, and returns -1 with errmsg.  An entry is a file, a
 * link, which is never followed, or a directory with all that is in it.
 */
#ifndef FAILOVERD_POSTGRES_ENTRIES_H
#define FAILOVERD_POSTGRES_ENTRIES_H

#include <stdbool.h>
#include <stdint.h>

/* The name of what is being copied into a directory, or removed from it. */
#define ENTRY_MOVING	"failoverd.moving"

typedef int entry_fn(const char *directory, const char *name, void *arg,
	    char *errmsg);

/* Stops at the first result other than 0.  A missing directory is empty. */
int	entry_each(const char *directory, entry_fn *visit, void *arg,
	    char *errmsg);
bool	entry_exists(const char *directory, const char *name);
uint64_t entry_bytes(const char *directory, const char *name);
/* An entry that does not exist is no error. */
int	entry_remove(const char *directory, const char *name, char *errmsg);
/* The copy gets its name when it is whole and on the disk. */
int	entry_copy(const char *from, const char *to, const char *name,
	    char *errmsg);
/*
 * Replaces what "to" has of that name.  Between file systems the entry is
 * copied.  However this is interrupted, an entry that still has its name, on
 * either side, is whole, so that the move can be repeated.
 */
int	entry_move(const char *from, const char *to, const char *name,
	    char *errmsg);

#endif
