/*
 * adopt_preview.h - what an adoption of this node would keep, change and lose.
 */
#ifndef FAILOVERD_ADOPT_PREVIEW_H
#define FAILOVERD_ADOPT_PREVIEW_H

#include <jansson.h>

#include "core/settings.h"
#include "takeover/look.h"

struct preview {
	const struct postgres *pg;
	const struct manager *manager;
	const json_t *said;		/* manager_describe(), or NULL */
	const struct settings *settings;
	const struct conf *conf;
	struct look_for what;
};

/* {tag: value}, as "failoverctl set" takes them.  [worker] */
json_t	*adopt_tags(const struct postgres *pg, const json_t *said);

/*
 * {"manager", "version", "runs", "paused", "end": how, "tags": [words]}; and with
 * whole {"interrupt_ms", "sessions", "kept", "differs", "not_kept": [words],
 * "configuration": manager_account(), "configuration_source",
 * "changes", "findings": lines, "failed", "first", "hint", "settings": {}}.
 * Changes nothing but by two checkpoints.  [worker]
 */
json_t	*adopt_preview(const struct preview *preview, bool whole);

#endif
