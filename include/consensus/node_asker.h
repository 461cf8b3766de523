/*
 * node_asker.h - how a module puts a question to the agent of another node.
 */
#ifndef FAILOVERD_NODE_ASKER_H
#define FAILOVERD_NODE_ASKER_H

#include <jansson.h>

/* The result line, borrowed; NULL: no link, or no answer in time. */
typedef void node_answer_fn(void *arg, json_t *line);

struct node_asker {
	void (*ask)(void *arg, const char *node, const char *cmd, json_t *args,
	    node_answer_fn *answer, void *answer_arg);
	void *arg;
};

/*
 * cmd is one that the node answers by itself; args is taken over.  answer may
 * be NULL; else it comes once, from the loop or from within.
 */
void node_ask(const struct node_asker *asker, const char *node, const char *cmd,
    json_t *args, node_answer_fn *answer, void *arg);

#endif
