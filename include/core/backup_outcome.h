/*
 * backup_outcome.h - recognizes results of backups and restore tests that are
 * neither a plain success nor a failure.  Does no I/O.
 *
 * The replicated state stores an outcome as one text, so these marks in it are a
 * format: they never change, and only backup_outcome.c reads them.
 */
#ifndef FAILOVERD_BACKUP_OUTCOME_H
#define FAILOVERD_BACKUP_OUTCOME_H

#include "core/state.h"

/*
 * Starts the outcome of a backup or verification that found corrupt pages; "n2,
 * n3: FILE" follows.
 */
#define OUTCOME_CORRUPT "corrupt pages on "
/* Starts the outcome of a restore test that lacked the disk space to run. */
#define OUTCOME_NO_ROOM "there is no room for a test: "
/* May appear anywhere in an outcome; pgBackRest's warning follows. */
#define OUTCOME_WARNING "pgBackRest warns: "
/* Stands between a repository and the stanza that it lacks. */
#define OUTCOME_NO_STANZA " has no stanza "

/* Follows a repository whose list of backups cannot be parsed. */
#define OUTCOME_UNREADABLE                                                     \
	": the key is wrong or missing, or its files are damaged"

bool outcome_lacks_stanza(const char *text);
bool outcome_is_unreadable(const char *text);
/* Returns the label that starts the outcome of an intact backup, or "". */
const char *outcome_backup_label(const char *text, char label[64]);
bool outcome_is_corrupt(const char *text);
/* Returns true, and the file that it names, for an outcome of corrupt pages. */
bool outcome_corrupt_file(const char *text, char file[256]);
bool outcome_had_no_room(const char *text);
/* Returns the text from OUTCOME_WARNING on, or NULL. */
const char *outcome_warning(const char *text);

/* Returns true if the last restore test ran and failed. */
bool outcome_test_failed(const struct backup_job_outcome *test);
/* Returns true if the last verification did not find the last backup whole. */
bool outcome_doubts_backup(const struct repository *repository);
/* Returns the newest outcome that reports corrupt pages on a node, or NULL. */
const char *outcome_corruption(const struct repository *repository);
/*
 * Returns true if the outcome with this text has found corrupt pages on the node.
 * The text may have been shortened, so a row of SECTION_CORRUPT_NODES lists the
 * nodes.  Without a row, the text has to do.
 */
bool outcome_finds_corrupt(const struct state *state, const char *text,
    const char *node);
/* Begins that row for an outcome.  The caller appends " NAME" for each node. */
void outcome_begin_row(const struct backup_job_update *update,
    struct section_row *row);

#endif
