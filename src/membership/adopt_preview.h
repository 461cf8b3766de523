/*
 * adopt_preview.h - reports what an adoption of this node would keep, change
 * and lose.
 */
#ifndef FAILOVERD_ADOPT_PREVIEW_H
#define FAILOVERD_ADOPT_PREVIEW_H

#include <jansson.h>

#include "core/settings.h"
#include "takeover/look.h"

struct preview {
	const struct postgres *pg;
	const struct manager *manager;
	/* result of manager_describe(), or NULL */
	const json_t *description;
	const struct settings *settings;
	const struct conf *conf;
	struct look_for what;
};

/*
 * Returns the tags that this node would get, as {tag: value} in the form that
 * "failoverctl set" accepts.  May block, so call it in a worker thread.
 */
json_t *adopt_tags(const struct postgres *pg, const json_t *description);

/*
 * Raises durability or sync_standbys in settings to what the primary has now,
 * unless either is set.  Returns the name of the raised one, or NULL.  May block.
 */
const char *adopt_keep_durability(const struct preview *preview,
    struct settings *settings);

/*
 * Returns a preview of the adoption with the members "manager", "version",
 * "runs", "paused", "end" (how to stop the manager) and "tags" (descriptions).
 *
 * If whole is true, the result also has "interrupt_ms", "sessions", the lists
 * "kept", "differs" and "not_kept", "configuration" (from manager_account()),
 * "configuration_source", "changes", "findings" (lines of text), "failed",
 * "first", "hint", the object "settings", and the object "durability" if
 * adopt_keep_durability() raises a setting.
 *
 * The only side effects are two checkpoints.  May block, so call it in a worker
 * thread.
 */
json_t *adopt_preview(const struct preview *preview, bool whole);

#endif
