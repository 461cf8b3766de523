/*
 * backup_outcome.h - recognizes results of backups and restore tests that are
 * neither a plain success nor a failure.  Does no I/O.
 *
 * Such results are marked by fixed words in the text of the outcome.  Agents of
 * every release replicate and show that text, so the words must not change.
 */
#ifndef FAILOVERD_BACKUP_OUTCOME_H
#define FAILOVERD_BACKUP_OUTCOME_H

#include "core/repository.h"

/*
 * Starts the outcome of a backup or verification that found corrupt pages; "n2,
 * n3: FILE" follows.
 */
#define OUTCOME_CORRUPT "corrupt pages on "
/* Starts the outcome of a restore test that lacked the disk space to run. */
#define OUTCOME_NO_ROOM "there is no room for a test: "
/* May appear anywhere in an outcome; pgBackRest's warning follows. */
#define OUTCOME_WARNING "pgBackRest warns: "

bool outcome_is_corrupt(const char *text);
bool outcome_is_corrupt_on(const char *text, const char *node);
bool outcome_had_no_room(const char *text);
/* Returns true if the last restore test ran and failed. */
bool outcome_test_failed(const struct backup_job_outcome *test);
/* Returns the newest outcome that reports corrupt pages on a node, or NULL. */
const char *outcome_corruption(const struct repository *repository);

#endif
