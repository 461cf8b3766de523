/*
 * client.c - one request to an agent over its control socket.
 *
 * Owns what it means when no answer comes: before the request was sent
 * nothing has happened; afterwards a change may have happened, and then it
 * must never say "failed", only "unknown".
 */
#include "client.h"

#include <errno.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "host/launch.h"
#include "host/service.h"
#include "interrupt.h"
#include "lib/clock.h"
#include "lib/json_text.h"
#include "net/control.h"
#include "text.h"

#define QUIET_MS	10000
#define ANSWER_TEXT_MAX	2048

struct conversation {
	const struct client_request *request;
	struct answer *answer;
	struct agent_call call;
	int64_t begin_ms, heard_ms;
};

void
answer_set(struct answer *answer, int exit, const char *hint,
    const char *format, ...)
{
	char text[ANSWER_TEXT_MAX], clean[ANSWER_TEXT_MAX] = "";

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	text_clean(text);
	if (hint != NULL)
		snprintf(clean, sizeof(clean), "%s", hint);
	text_clean(clean);
	json_decref(answer->object);
	answer->exit = exit;
	answer->signal = 0;
	answer->object = json_pack("{s:i, s:s, s:s?, s:n}", "exit", exit,
	    "text", text, "hint", hint != NULL ? clean : NULL, "data");
}

void
answer_clear(struct answer *answer)
{
	json_decref(answer->object);
	memset(answer, 0, sizeof(*answer));
}

const char *
answer_text(const struct answer *answer)
{
	return json_text(answer->object, "text");
}

const char *
answer_hint(const struct answer *answer)
{
	const char *hint = json_string_value(json_object_get(answer->object,
	    "hint"));

	return hint != NULL && hint[0] != '\0' ? hint : NULL;
}

json_t *
answer_data(const struct answer *answer)
{
	json_t *data = json_object_get(answer->object, "data");

	return json_is_object(data) ? data : NULL;
}

json_t *
answer_take_data(struct answer *answer)
{
	json_t *data = answer_data(answer);

	if (answer->exit != EXIT_DONE)
		return NULL;
	data = data != NULL ? json_incref(data) : json_object();
	answer_clear(answer);
	return data;
}

/* What it means that no answer came, for whatever reason. */
static void
give_up(struct conversation *conv, const char *reason)
{
	const struct client_request *request = conv->request;
	char hint[128];

	if (request->look == NULL || conv->call.stage != CALL_SENT) {
		if (conv->call.error == EINTR)
			answer_set(conv->answer, ANSWER_INTERRUPTED, NULL,
			    "interrupted, nothing was changed");
		else
			answer_set(conv->answer, EXIT_CANNOT_TELL, NULL, "%s",
			    reason);
		conv->answer->signal = interrupt_signal();
		return;
	}
	snprintf(hint, sizeof(hint), "Run \"failoverctl %s\" to check the "
	    "outcome.", request->look);
	answer_set(conv->answer, EXIT_BEGUN_FAILED, hint, "%s; the outcome of "
	    "\"%s\" is unknown, and the agent may still carry it out", reason,
	    request->cmd);
}

/* Waits for the socket, minding ^C and the operator. */
static int
wait_for(void *context, int fd, short events, int wait_ms)
{
	struct conversation *conv = context;
	const int64_t now = clock_now_ms();

	if (now - conv->heard_ms >= QUIET_MS) {
		conv->heard_ms = now;
		conv->request->quiet(conv->request->context,
		    (unsigned)((now - conv->begin_ms) / 1000));
	}
	if (interrupt_signal() == 0)
		(void)interrupt_poll(fd, events, wait_ms);
	return interrupt_signal() == 0 ? 0 : -1;
}

static void
take_progress(void *context, const char *text)
{
	struct conversation *conv = context;

	conv->heard_ms = clock_now_ms();
	conv->request->progress(conv->request->context, text);
}

static void
explain_failure(struct conversation *conv, int error)
{
	const char *path = conv->request->socket;
	const char *unit = conv->request->unit;
	char hint[2 * UNIT_NAME_MAX + 1280];
	char start[SERVICE_COMMAND_MAX], log[SERVICE_COMMAND_MAX];

	switch (error) {
	case EACCES:
	case EPERM:
		snprintf(hint, sizeof(hint), "Run \"sudo -u postgres "
		    "%.1024s\", or run the command as root, as the agent's "
		    "user or as a member of control_group.",
		    conv->request->line);
		answer_set(conv->answer, EXIT_NOT_PERMITTED, hint,
		    "not permitted to connect to \"%s\"", path);
		break;
	case ENOENT:
	case ECONNREFUSED:
		snprintf(hint, sizeof(hint), "Start failoverd (\"%s\"), or "
		    "check its log to see why it stopped (\"%s\").",
		    service_command(SERVICE_START, unit, start),
		    service_command(SERVICE_LOG, unit, log));
		answer_set(conv->answer, EXIT_CANNOT_TELL, hint,
		    "no agent is listening on \"%s\"", path);
		break;
	default:
		give_up(conv, conv->call.errmsg);
	}
}

static bool
is_known_exit(json_int_t value)
{
	switch (value) {
#define X(name, status, text) case name:
		CONTROL_EXIT_LIST(X)
#undef X
		return true;
	default:
		return false;
	}
}

int
client_call(const struct client_request *request, struct answer *answer)
{
	struct conversation conv = { .request = request,
		.answer = answer,
		.call = { .socket = request->socket,
		    .timeout_ms = request->timeout_ms,
		    .progress = take_progress,
		    .wait = wait_for,
		    .context = &conv } };
	json_t *line, *status;

	answer_clear(answer);
	conv.begin_ms = conv.heard_ms = clock_now_ms();
	interrupt_begin();
	line = agent_call(&conv.call, request->cmd,
	    request->args != NULL ? json_incref(request->args) : json_object());
	status = json_object_get(line, "exit");
	if (conv.call.stage == CALL_ENCODING)
		answer_set(answer, EXIT_USAGE_ERROR, NULL, "%s",
		    conv.call.errmsg);
	else if (line == NULL)
		explain_failure(&conv, conv.call.error);
	else if (!json_is_integer(status) ||
	    !is_known_exit(json_integer_value(status)))
		give_up(&conv,
		    "the agent's result has a missing or unknown exit status");
	else {
		/* Four keys, always: null stands for what was not said. */
		answer->exit = (int)json_integer_value(status);
		answer->object = json_pack("{s:O,s:s,s:O?,s:O?}", "exit",
		    status, "text", json_text(line, "text"), "hint",
		    json_object_get(line, "hint"), "data",
		    json_object_get(line, "data"));
		json_object_set(answer->object, "forming",
		    json_object_get(line, "forming"));
	}
	interrupt_end();
	json_decref(line);
	return answer->exit;
}
