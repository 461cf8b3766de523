/*
 * settle.c - waits until `status` no longer shows the passing effects of a
 * command that has changed the cluster.
 *
 * The coordinator marks the warnings about work in progress.
 */
#include "net/settle.h"

#include <stdio.h>
#include <string.h>

#include "core/shorten.h"
#include "lib/clock.h"
#include "lib/json_text.h"

#define LIMIT_MS  20000
#define POLL_MS	  50
#define QUIET_MS  1000 /* shortest time before each line of progress */
#define LINE_SIZE 1024

/*
 * Returns the text of the first warning about work in progress that began with
 * the command or concerns its node, or NULL if there is none.
 */
static const char *
find_awaited(const struct settle *settle, const json_t *status)
{
	const int64_t command_ms = clock_now_ms() - settle->begun_ms;
	const json_t *warning, *progress, *elapsed;
	size_t i;

	json_array_foreach(json_object_get(status, "warnings"), i, warning) {
		progress = json_object_get(warning, "in_progress");
		elapsed = json_object_get(progress, "elapsed_ms");
		if (json_is_integer(elapsed) &&
		    (json_integer_value(elapsed) <= command_ms ||
			(settle->node != NULL &&
			    strcmp(json_text(progress, "node"), settle->node) ==
				0)))
			return json_text(warning, "text");
	}
	return NULL;
}

json_t *
settle_wait(const struct settle *settle)
{
	const int64_t until_ms = clock_now_ms() + LIMIT_MS;
	int64_t said_ms = clock_now_ms();
	char text[LINE_SIZE], said[LINE_SIZE] = "", line[LINE_SIZE + 128];
	const char *awaited;
	json_t *status;

	do {
		status = settle->ask(settle->arg);
		awaited = find_awaited(settle, status);
		if (awaited == NULL)
			return status;
		shorten_copy(text, sizeof(text), awaited);
		json_decref(status);
		if (clock_now_ms() - said_ms >= QUIET_MS &&
		    strcmp(text, said) != 0) {
			snprintf(line, sizeof(line), "waiting: %s", text);
			settle->say(line);
			memcpy(said, text, sizeof(said));
			said_ms = clock_now_ms();
		}
	} while (clock_now_ms() < until_ms &&
	    settle->pause(settle->arg, POLL_MS));
	snprintf(line, sizeof(line),
	    "still in progress: %s The cluster continues by itself; run "
	    "\"failoverctl status\" to follow it.",
	    text);
	settle->say(line);
	return NULL;
}
