/*
 * window_messages.h - the request "turn", and the argument "window" of the
 * requests that carry out a step.  lib/json_fields.h describes the tables.
 */
#ifndef FAILOVERD_WINDOW_MESSAGES_H
#define FAILOVERD_WINDOW_MESSAGES_H

#include "lib/json_fields.h"

/* clang-format off */
/* The fields are those of struct report_window.  The caller chooses a ticket. */
#define TURN_WISH_FIELDS(X) \
	X(NUMBER, wish, "wish", ALWAYS) \
	X(NUMBER, ticket, "ticket", ALWAYS) \
	X(FLAG, needs_reboot, "reboot", IF_SET) \
	X(FLAG, ends_with_boot, "ends_with_boot", IF_SET) \
	X(FLAG, has_gateway, "gateway", IF_SET)
/*
 * If the turn is the caller's, "maintenance" has the arguments of that request.
 * The last two fields are about the last turn whose work has failed.
 */
#define TURN_ANSWER_FIELDS(X) \
	X(TEXT, cluster, "cluster", ALWAYS) \
	X(FLAG, is_on, "on", ALWAYS) \
	X(FLAG, is_open, "open", ALWAYS) \
	X(FLAG, has_turn, "has_turn", ALWAYS) \
	X(JSON, maintenance, "maintenance", ALWAYS) \
	X(TEXT, failed_node, "failed_node", ALWAYS) \
	X(NUMBER, failed_ticket, "failed_ticket", ALWAYS)
#define WINDOW_ORDER_FIELDS(X) \
	X(NUMBER, kind, "kind", ALWAYS) \
	X(NUMBER, member_id, "member", ALWAYS) \
	X(FLAG, is_now, "now", ALWAYS)

#define WINDOW_MESSAGES(X) \
	X(turn_wish, TURN_WISH_FIELDS) \
	X(turn_answer, TURN_ANSWER_FIELDS) \
	X(window_order, WINDOW_ORDER_FIELDS)
/* clang-format on */

WINDOW_MESSAGES(MESSAGE_STRUCT)
WINDOW_MESSAGES(MESSAGE_FUNCTIONS)

#endif
