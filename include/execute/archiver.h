/*
 * archiver.h - this node's part in an archive without holes, as others see it.
 *
 * PostgreSQL's archiver runs failoverd-archive, which asks before each file and
 * tells afterwards.  The rest is in src/execute/archiver*.c.
 */
#ifndef FAILOVERD_ARCHIVER_H
#define FAILOVERD_ARCHIVER_H

#include "core/archive_gate.h"

/* Holds back WAL on every data node; no member's slot can have this name. */
#define ARCHIVE_SLOT	"failoverd__archive"

struct execute;

/* bytes: the size of that file.  *twice: the command is yet to be tried so. */
enum archive_verdict archiver_ask(struct execute *ex, const char *name,
	    uint64_t bytes, bool *twice);
/* error "": it is in the archive.  trial: TRIAL_NOT_YET unless pushed twice. */
void	archiver_tell(struct execute *ex, const char *name, uint64_t bytes,
	    const char *error, enum archive_trial trial);

/* What is overdue as far as this node knows, and since when just that. */
const struct archive_lacks *archiver_overdue(const struct execute *ex,
	    int64_t *still_ms);
/* The last words of the command when PostgreSQL ran it; "" = it has worked. */
const char *archiver_error(const struct execute *ex);

#endif
