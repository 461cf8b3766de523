/*
 * backup_outcome.h - results of backups and tests that are neither a plain
 * success nor a failure.  Pure.
 *
 * They are marked by fixed words in the text of the outcome.  Agents of every
 * release replicate and show that text, so the words must not change.
 */
#ifndef FAILOVERD_BACKUP_OUTCOME_H
#define FAILOVERD_BACKUP_OUTCOME_H

#include "core/repository.h"

/* Begins the text of a backup or a walk; "n2, n3: FILE" follows. */
#define OUTCOME_CORRUPT	"corrupt pages on "
/* Begins the text of a test that could not run. */
#define OUTCOME_NO_ROOM	"there is no room for a test: "
/* Stands anywhere in a text; the warning follows. */
#define OUTCOME_WARNING	"pgBackRest warns: "

bool	outcome_is_corrupt(const char *text);
bool	outcome_is_corrupt_on(const char *text, const char *node);
bool	outcome_had_no_room(const char *text);
/* The last test ran, and failed. */
bool	outcome_test_failed(const struct chore_outcome *test);
/* The newest text that reports corrupt pages on a node now, or NULL. */
const char *outcome_corruption(const struct repository *repository);

#endif
