/*
 * bundle.h - a tar archive of texts out of which secrets were taken.
 *
 * Pure but for the file it writes.  Wherever a secret stands in a text,
 * "[secret]" stands instead.
 */
#ifndef FAILOVERCTL_BUNDLE_H
#define FAILOVERCTL_BUNDLE_H

#include <stddef.h>

#include "host/support.h"

struct bundle;

/*
 * A new file that only this user can read; NULL with errmsg, also if it is
 * there already.  Entries are named directory/NAME.  secrets must outlive it.
 */
struct bundle *bundle_open(const char *path, const char *directory,
	    const struct secrets *secrets, char *errmsg);

/* One more entry; how often a secret was found in it, or -1. */
int	bundle_add(struct bundle *bundle, const char *name, const char *text,
	    size_t len);

/*
 * Ends and closes it; frees bundle.  0, or -1 with errmsg and without the
 * file, if anything could not be written.
 */
int	bundle_close(struct bundle *bundle, char *errmsg);

#endif
