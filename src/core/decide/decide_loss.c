/*
 * decide_loss.c - what a promotion with --accept-data-loss would cost, in
 * words.
 *
 * Says what is known, and that the rest is not: nobody may take "at least" for
 * "at most".
 */
#include <stdio.h>
#include <string.h>

#include "decide_internal.h"

/* "epoch 2 on n2": who has led since, elsewhere. */
static void
list_later(const struct state *state, struct position best, char *text,
    size_t size)
{
	size_t len = 0;
	uint32_t i;

	text[0] = '\0';
	for (i = 0; i < state->reign_count; i++) {
		const struct reign *reign = &state->reigns[i];

		if (!reign->opened || reign->epoch <= best.epoch ||
		    len >= size)
			continue;
		len += (size_t)snprintf(text + len, size - len, "%sepoch %llu "
		    "on %s", len > 0 ? ", " : "",
		    (unsigned long long)reign->epoch, reign->name);
	}
}

void
decide_tell_loss(const struct facts *f, const struct candidate *best,
    struct trace *trace)
{
	const char *name = state_name(best->member_id, f->state);
	uint64_t behind = decide_bytes_behind(f, best->position);
	char later[160], bytes[48] = "WAL of unknown length";

	if (behind != BYTES_UNKNOWN)
		snprintf(bytes, sizeof(bytes), "at least %llu bytes of WAL",
		    (unsigned long long)behind);
	list_later(f->state, best->position, later, sizeof(later));
	if (later[0] != '\0')
		trace_add(trace, "%s was not there in %s: what was committed "
		    "then is lost (%s)", name, later, bytes);
	else
		trace_add(trace, "%s may lack the last commits of epoch %llu: "
		    "they are lost (%s)", name,
		    (unsigned long long)best->position.epoch, bytes);
}
