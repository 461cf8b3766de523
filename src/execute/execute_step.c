/*
 * execute_step.c - records the progress of the current order, and schedules the
 * next step.
 */
#include <string.h>

#include "core/shorten.h"
#include "execute_internal.h"
#include "lib/log.h"

void
execute_again(struct execute *ex, uint32_t in_ms)
{
	ex->again_asked = true;
	ex->local->world->set_alarm(ex->local->world, &ex->again, in_ms);
}

void
execute_result(struct execute *ex, uint8_t result, const char *format, ...)
{
	char text[TEXT_MAX_LEN + 1];

	SHORTEN_ARGUMENTS(text, sizeof(text), format);
	if (ex->result == result && strcmp(ex->message, text) == 0)
		return;
	if (text[0] != '\0') {
		if (result == ORDER_FAILED)
			log_error("act", "%s: %s", order_name(ex->order.kind),
			    text);
		else
			log_info("act", "%s: %s", order_name(ex->order.kind),
			    text);
	}
	ex->result = result;
	ex->cannot_start = false;
	memcpy(ex->message, text, sizeof(text));
	ex->result_changed(ex);
	local_ask_turn(ex->local, TURN_REPORT);
}

void
execute_row(struct execute *ex, const char *tag, const struct run_row *row)
{
	if (row->why[0] != '\0')
		log_info(tag, "%s", row->why);
	execute_again(ex, row->wait_ms);
}

void
execute_say_step(struct execute *ex, const struct run_table *table,
    unsigned step, monotime_t begun)
{
	const char *name = table->step_name(step);

	if (name == ex->last_run_step)
		return;
	ex->last_run_step = name;
	log_debug("act", "%s: reached step \"%s\" after %lld ms", table->name,
	    name, (long long)monotime_diff_ms(local_clock(ex->local), begun));
}
