/*
 * text_fetch.c - fetches from another agent a text that may not fit in one
 * frame.
 *
 * Only one piece is requested at a time, so that heartbeats are not delayed.
 */
#include "execute/text_fetch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "configuration/configuration.h"
#include "configuration/configuration_messages.h"
#include "lib/allocate.h"

struct text_fetch {
	const struct node_asker *asker;
	char node[NAME_MAX_LEN + 1];
	const char *cmd;
	json_t *args;
	text_fetch_fn *done;
	void *arg;
	char *text;
	size_t len;
};

json_t *
text_fetch_piece(const char *text, const json_t *args)
{
	const size_t size = strlen(text);
	size_t offset = (size_t)config_fetch_read(args).offset;
	char piece[CONFIGURATION_PIECE_MAX + 1],
	    hex[CONFIGURATION_HEX_SIZE] = "";

	if (offset > size)
		offset = size;
	snprintf(piece, sizeof(piece), "%.*s", CONFIGURATION_PIECE_MAX,
	    text + offset);
	if (offset + strlen(piece) == size)
		configuration_digest(text, hex);
	return MESSAGE_JSON_OF(config_piece, .piece = piece,
	    .size = (json_int_t)size, .digest = hex);
}

static void
piece_arrived(void *arg, json_t *line)
{
	struct text_fetch *fetch = arg;
	const struct config_piece got = config_piece_read(json_object_get(line,
	    "data"));
	const size_t len = strlen(got.piece);
	char hex[CONFIGURATION_HEX_SIZE];
	char *longer = len == 0 || fetch->len + len > CONFIGURATION_TEXT_MAX ?
	    NULL :
	    realloc(fetch->text, fetch->len + len + 1);

	if (longer != NULL) {
		memcpy(longer + fetch->len, got.piece, len + 1);
		fetch->text = longer;
		fetch->len += len;
	}
	if (longer != NULL && (json_int_t)fetch->len < got.size) {
		MESSAGE_SET(config_fetch, fetch->args, offset,
		    (json_int_t)fetch->len);
		node_ask(fetch->asker, fetch->node, fetch->cmd,
		    json_copy(fetch->args), piece_arrived, fetch);
		return;
	}
	if (longer == NULL ||
	    strcmp(configuration_digest(longer, hex), got.digest) != 0) {
		free(fetch->text);
		fetch->text = NULL;
	}
	fetch->done(fetch->arg, fetch->text);
	json_decref(fetch->args);
	free(fetch);
}

void
text_fetch(const struct node_asker *asker, const char *node, const char *cmd,
    json_t *args, text_fetch_fn *done, void *arg)
{
	struct text_fetch *fetch = allocate(sizeof(*fetch));

	*fetch = (struct text_fetch){ .asker = asker,
		.cmd = cmd,
		.args = args,
		.done = done,
		.arg = arg };
	snprintf(fetch->node, sizeof(fetch->node), "%s", node);
	node_ask(asker, node, cmd, json_copy(args), piece_arrived, fetch);
}
