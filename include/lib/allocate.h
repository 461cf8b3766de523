/*
 * allocate.h - memory whose lack needs no handling.
 *
 * With strict overcommit, PostgreSQL can use up the host's memory for a moment.  So
 * these functions try again for a second, and then end the program.  Memory whose size
 * comes from outside is taken with malloc(), and its lack is an error like any other.
 */
#ifndef FAILOVERD_ALLOCATE_H
#define FAILOVERD_ALLOCATE_H

#include <stddef.h>

/* Returns zeroed memory, which the caller frees. */
[[gnu::malloc, gnu::returns_nonnull]] void *allocate(size_t size);
[[gnu::malloc, gnu::returns_nonnull]] char *allocate_text(const char *text);

/* A pointer that is declared with this is freed at the end of its block. */
#define SCOPED_FREE [[gnu::cleanup(allocate_release)]]
void allocate_release(void *pointer);

#endif
