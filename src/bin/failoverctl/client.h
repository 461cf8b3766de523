/*
 * client.h - one request to an agent over its control socket.
 *
 * The words are those of control.h.  An answer is always filled in: where
 * the agent gave none, it says what we know about that instead, in the same
 * form, so that a command has one way to report.
 */
#ifndef FAILOVERCTL_CLIENT_H
#define FAILOVERCTL_CLIENT_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

/* answer.exit when a request that changes nothing met ^C. */
#define ANSWER_INTERRUPTED	(-1)

struct answer {
	int exit;		/* enum control_exit */
	int signal;		/* with ANSWER_INTERRUPTED */
	json_t *object;		/* {"exit","text","hint","data"}, ours */
};

/* An answer starts as { 0 }.  This clears one at the end of its block. */
#define SCOPED_ANSWER	[[gnu::cleanup(answer_clear)]]

struct client_request {
	const char *socket;	/* path */
	const char *unit;	/* of its agent, for systemctl */
	const char *line;	/* the user's command, to be pasted */
	const char *cmd;
	json_t *args;		/* borrowed; NULL = {} */
	int timeout_ms;		/* for the whole request; 0 = none */
	const char *look;	/* "jobs", "status": where to look when the
				 * outcome is unknown; NULL if the request
				 * changes nothing */
	void (*progress)(void *context, const char *text);
	/* Called every ten seconds in which nothing was heard. */
	void (*quiet)(void *context, unsigned seconds);
	void *context;		/* of both */
};

/* Replaces the answer, which the caller clears.  Returns answer->exit. */
int	client_call(const struct client_request *request,
	    struct answer *answer);

/* An answer of our own; hint may be NULL. */
void	answer_set(struct answer *answer, int exit, const char *hint,
	    const char *format, ...) __attribute__((format(printf, 4, 5)));
void	answer_clear(struct answer *answer);

/* "" and NULL and NULL where there is none; they live with the answer. */
const char *answer_text(const struct answer *answer);
const char *answer_hint(const struct answer *answer);
json_t	*answer_data(const struct answer *answer);
/* Clears a success and returns its data, which the caller owns; else NULL. */
json_t	*answer_take_data(struct answer *answer);

#endif
