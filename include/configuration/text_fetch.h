/*
 * text_fetch.h - gets a text that may be longer than a frame from another agent.
 */
#ifndef FAILOVERD_TEXT_FETCH_H
#define FAILOVERD_TEXT_FETCH_H

#include "consensus/node_asker.h"

/* The text is the callee's to free; NULL if it could not be had whole. */
typedef void text_fetch_fn(void *arg, char *text);

/*
 * Repeats the request with a rising "offset"; args is taken over.  done comes
 * once, from the loop or from within.
 */
void	text_fetch(const struct node_asker *asker, const char *node,
	    const char *cmd, json_t *args, text_fetch_fn *done, void *arg);
/* The answer to such a request: {"piece", "size", "digest"} of an ASCII text. */
json_t	*text_fetch_piece(const char *text, const json_t *args);

#endif
