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

#include "monotime.h"

struct control;
struct json_t;
struct report;

/* Gets the result line of a request, which it only borrows. */
typedef void control_answer_fn(void *arg, struct json_t *line);

/* What commands, checks and HTTP need of the program around them. */
struct control_calls {
	void *arg;
	/* What this node would tell the coordinator now. */
	void (*report)(void *arg, struct report *report);
	/* Has a whole turn ended lately, by the caller's clock? */
	bool (*is_turning)(void *arg, monotime_t now);
	/* Begins to become the installed binary; false: still starting. */
	bool (*replace)(void *arg);
	/* Why that came to nothing the last time; "" = it did not. */
	const char *(*replace_failure)(void *arg);
	/* Ends the agent at that time, with status 0. */
	void (*stop_at)(void *arg, monotime_t when);
	/* Calls control_ask() for the agent's control server. */
	void (*ask)(void *arg, const char *cmd, struct json_t *args,
	    control_answer_fn *answer, void *answer_arg);
};

/* What the commands look at and act on; all of it outlives the server. */
struct control_parts {
	struct local *local;
	struct server *server;
	struct coordinator *coordinator;
	struct membership *membership;
	struct checker *checker;
	struct virtual_ip *virtual_ip;
	struct backups *backups;
	struct http *const *http;	/* points at NULL while HTTP is off */
	struct curve_keeper *curves;
	struct configuration_keeper *configuration;
	struct drift_watch *drift;
	const struct control_calls *calls;
};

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
