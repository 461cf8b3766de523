/*
 * backup_outcome.h - recognizes results of backups and restore tests that are
 * neither a plain success nor a failure.  Does no I/O.
 */
#ifndef FAILOVERD_BACKUP_OUTCOME_H
#define FAILOVERD_BACKUP_OUTCOME_H

#include "core/released_text.h"
#include "core/repository.h"

/* Returns true if the last restore test ran and failed. */
bool outcome_test_failed(const struct backup_job_outcome *test);
/* Returns the newest outcome that reports corrupt pages on a node, or NULL. */
const char *outcome_corruption(const struct repository *repository);

#endif
