/*
 * ui_source.h - a cached answer for the web UI, shared by all browsers for a
 * short time.
 */
#ifndef FAILOVERD_UI_SOURCE_H
#define FAILOVERD_UI_SOURCE_H

#include <jansson.h>
#include <microhttpd.h>

#include "consensus/local.h"
#include "lib/agent_parts.h"

/*
 * Only a few requests may wait, because they hold connections that health
 * checks need.
 */
#define UI_WAITING_MAX 8

struct ui_source {
	struct local *local;
	const struct control_calls *calls;
	/* request to send to the coordinator; NULL = none */
	const char *command;
	/* cache lifetime; a change of the replicated state ends it early */
	int64_t cache_ms;
	/*
	 * Builds the answer.  reply is a borrowed reference to the
	 * coordinator's data, or NULL if this agent must use its own.
	 */
	json_t *(*make)(void *arg, json_t *reply);
	void *arg;

	char *text; /* the cached answer; NULL = none yet */
	/*
	 * when text was built, and when the pending request was sent (never =
	 * no request is pending)
	 */
	monotime_t made, asked;
	uint64_t applied, question;
	uint32_t coordinator;
	unsigned waiting_count;
	struct MHD_Connection *waiting[UI_WAITING_MAX];
};

/*
 * Refreshes source->text if it is out of date.  Returns true if the connection
 * was suspended to wait for the refresh.
 */
bool ui_source_await(struct ui_source *source,
    struct MHD_Connection *connection);
void ui_source_turn(struct ui_source *source);
void ui_source_release(struct ui_source *source);

#endif
