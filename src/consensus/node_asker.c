/*
 * node_asker.c - sends a request to the agent of another node.
 */
#include "consensus/node_asker.h"

static void
ignore(void *arg, json_t *line)
{
	(void)arg;
	(void)line;
}

void
node_ask(const struct node_asker *asker, const char *node, const char *cmd,
    json_t *args, node_answer_fn *answer, void *arg)
{
	asker->ask(asker->arg, node, cmd, args,
	    answer != NULL ? answer : ignore, arg);
}
