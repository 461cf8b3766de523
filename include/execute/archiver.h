/*
 * archiver.h - this node's part in keeping the WAL archive free of gaps.
 *
 * PostgreSQL's archiver runs failoverd-archive, which asks the agent before
 * each file and reports the result afterwards.  The implementation is in
 * src/execute.
 */
#ifndef FAILOVERD_ARCHIVER_H
#define FAILOVERD_ARCHIVER_H

#include "core/archive_gate.h"

/*
 * The slot that retains unarchived WAL on every data node.  No member's slot
 * can have this name.
 */
#define ARCHIVE_SLOT "failoverd__archive"

struct execute;

/*
 * Decides whether the named file, whose size is bytes, may be archived.  Sets
 * *twice if the file should be pushed twice, to test how archive_command
 * handles duplicates.
 */
enum archive_verdict archiver_ask(struct execute *ex, const char *name,
    uint64_t bytes, bool *twice);
/*
 * Records the result of archiving a file; error is "" on success.  trial is
 * TRIAL_NOT_YET unless the file was pushed twice, and counts only if
 * command_mark passes archived_command_is_current().
 */
void archiver_tell(struct execute *ex, const char *name, uint64_t bytes,
    const char *error, enum archive_trial trial, uint64_t command_mark);

/*
 * Returns the WAL files that this node knows to be overdue.  Sets *still_ms to
 * the time for which that set has not changed.
 */
const struct archive_gaps *archiver_overdue(const struct execute *ex,
    int64_t *still_ms);
/*
 * Returns the error message from PostgreSQL's last run of archive_command, or
 * "" if the command succeeded.
 */
const char *archiver_error(const struct execute *ex);

#endif
