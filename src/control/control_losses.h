/*
 * control_losses.h - the check for possible losses that precedes every change
 * of the primary requested by the operator.
 */
#ifndef FAILOVERD_CONTROL_LOSSES_H
#define FAILOVERD_CONTROL_LOSSES_H

#include <stdint.h>

#include "losses.h"

struct request;

/*
 * Checks, on the coordinator, what a change of the primary would lose.  Returns
 * true if the nodes are being asked; the command is then run again from its
 * start.  Returns false when r->losses.report is set; the report
 * will be part of the answer.
 *
 * target is the next primary, or 0 if it may be any standby.  The check never
 * waits for an unhealthy primary, or before a failover.
 */
bool request_awaits_losses(struct request *r, enum losses_method method,
    uint32_t target);

/*
 * Answers a dry run with text, followed by one line for each loss.  Takes
 * ownership of data.
 */
void request_answer_dry_run(struct request *r, const char *text, json_t *data);

/*
 * Logs the losses and sends them to the client as progress.  Called before the
 * change of the primary begins.
 */
void request_announce_losses(struct request *r);

#endif
