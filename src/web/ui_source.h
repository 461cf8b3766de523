/*
 * ui_source.h - one answer to the page, made once for all who ask for a while.
 */
#ifndef FAILOVERD_UI_SOURCE_H
#define FAILOVERD_UI_SOURCE_H

#include <jansson.h>
#include <microhttpd.h>

#include "consensus/local.h"
#include "lib/agent_parts.h"

/* Few: health checks need the connections that these would hold. */
#define UI_WAITING_MAX	8

struct ui_source {
	struct local *local;
	const struct control_calls *calls;
	const char *command;		/* for the coordinator; NULL = none */
	int64_t good_ms;		/* unless something is agreed meanwhile */
	/* said: the coordinator's data, borrowed; NULL = this agent's own. */
	json_t *(*make)(void *arg, json_t *said);
	void *arg;

	char *text;			/* NULL: there is none yet */
	monotime_t made, asked;		/* asked: never = nobody is */
	uint64_t applied, question;
	uint32_t coordinator;
	unsigned waiting_count;
	struct MHD_Connection *waiting[UI_WAITING_MAX];
};

/* Sees to it that text is current.  True: connection is suspended until it is. */
bool	ui_source_await(struct ui_source *source,
	    struct MHD_Connection *connection);
void	ui_source_turn(struct ui_source *source);
void	ui_source_release(struct ui_source *source);

#endif
