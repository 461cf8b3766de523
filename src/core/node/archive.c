/*
 * archive.c - when a standby may take WAL from the archive.
 */
#include "core/archive.h"

#include "core/mutant.h"

/* Longer than it takes to depose a primary that has gone: no archive has what
 * its last standbys lack. */
static int64_t
patience_ms(const struct archive_facts *f)
{
	return 2 * f->detect_ms + 2000;
}

bool
archive_feeds(const struct archive_facts *f)
{
	if (!f->is_set || f->streams)
		return false;
	if (!f->follows && !RULE_OFF("archive-sealed"))
		return false;
	if (f->counted && !f->on_timeline && !RULE_OFF("archive-timeline"))
		return false;
	return f->feeds || f->unfinished || f->still_ms >= patience_ms(f);
}
