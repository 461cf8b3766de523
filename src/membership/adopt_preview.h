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
 * Returns a preview of the adoption with the members "manager", "version",
 * "runs", "paused", "end" (how to stop the manager) and "tags" (descriptions).
 *
 * If whole is true, the result also has "interrupt_ms", "sessions", the lists
 * "kept", "differs" and "not_kept", "configuration" (from manager_account()),
 * "configuration_source", "changes", "findings" (lines of text), "failed",
 * "first", "hint" and the object "settings".
 *
 * The only side effects are two checkpoints.  May block, so call it in a worker
 * thread.
 */
json_t *adopt_preview(const struct preview *preview, bool whole);

#endif
