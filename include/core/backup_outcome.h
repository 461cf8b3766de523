/*
 * backup_outcome.h - recognizes results of backups and restore tests that are
 * neither a plain success nor a failure.  Does no I/O.
 */
#ifndef FAILOVERD_BACKUP_OUTCOME_H
#define FAILOVERD_BACKUP_OUTCOME_H

#include "core/released_text.h"
#include "core/state.h"

/* Returns true if the last restore test ran and failed. */
bool outcome_test_failed(const struct backup_job_outcome *test);
/* Returns true if the last verification did not find the last backup whole. */
bool outcome_doubts_backup(const struct repository *repository);
/* Returns the newest outcome that reports corrupt pages on a node, or NULL. */
const char *outcome_corruption(const struct repository *repository);
/*
 * Returns true if the outcome with this text has found corrupt pages on the node.
 * The text may have been shortened, so a row of SECTION_CORRUPT_NODES lists the
 * nodes.  Without a row, as from an older agent, the text has to do.
 */
bool outcome_finds_corrupt(const struct state *state, const char *text,
    const char *node);
/* Begins that row for an outcome.  The caller appends " NAME" for each node. */
void outcome_begin_row(const struct backup_job_update *update,
    struct section_row *row);

#endif
