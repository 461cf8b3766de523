/*
 * check_rows.h - what a PostgreSQL says of itself, for the checks.
 *
 * For check.c.  An answer has three columns: kind, name, value.  What only an
 * edit of a file or an ALTER changes takes the server ten times as long as the
 * rest: whoever looks often keeps that part for a while.
 */
#ifndef FAILOVERD_CHECK_ROWS_H
#define FAILOVERD_CHECK_ROWS_H

#include <stdbool.h>
#include <stddef.h>

#include "check/check.h"

/* Everything; two parameters: owned.conf, kept.conf. */
extern const char check_rows_all[];
/* Only what changes by itself; none. */
extern const char check_rows_often[];

void	check_rows_take(struct check_facts *facts, const char *kind,
	    const char *name, const char *value);

struct check_kept {		/* all zero = nothing */
	char *text;
	size_t size;
};

/* Keeps what check_rows_often would not tell.  Out of memory: nothing. */
void	check_rows_keep(struct check_kept *kept, int row_count,
	    const char *const *rows);
/* False: there is nothing. */
bool	check_rows_recall(const struct check_kept *kept,
	    struct check_facts *facts);

#endif
