/*
 * control_server.h - the agent's side of control.h.
 *
 * Answers what this node can, forwards the rest to the coordinator over the
 * peer link and streams the answer back.
 */
#ifndef FAILOVERD_CONTROL_SERVER_H
#define FAILOVERD_CONTROL_SERVER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "lib/agent_parts.h"

struct control;

/* Each command it knows, by number from 0 on; NULL behind the last. */
const char *control_command(unsigned number);

/* Listens on RUN_DIR/control.sock; parts is copied.  NULL with errmsg. */
struct control *control_start(const struct control_parts *parts, char *errmsg);
void	control_stop(struct control *control);

/* FRAME_CONTROL and FRAME_CONTROL_REPLY of that node. */
void	control_frame(struct control *control, const char *node,
	    uint8_t type, const uint8_t *data, size_t len);
/* Requests forwarded there get no answer any more. */
void	control_link_down(struct control *control, const char *node);
/*
 * Makes a request as a client of the agent's own socket would: it is forwarded
 * to the coordinator if need be, and it waits while the coordinator changes and
 * until a job has ended.  args is taken over.  answer is called once, from the
 * loop or from within; its line is NULL only if memory ran out.
 */
void	control_ask(struct control *control, const char *cmd,
	    struct json_t *args, control_answer_fn *answer, void *arg);
/*
 * The same of one node, which need not be the coordinator: a command that it
 * answers by itself.  args is taken over.  answer comes once, from the loop
 * or from within: with the result line, borrowed, or NULL when there is no
 * link or no answer in time.
 */
void	control_ask_node(struct control *control, const char *node,
	    const char *cmd, struct json_t *args, control_answer_fn *answer,
	    void *arg);
/* Something happened: waiting requests look again. */
void	control_turn(struct control *control);

#endif
