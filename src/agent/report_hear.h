/*
 * report_hear.h - adds the members' reports to the coordinator's view of the
 * cluster.
 */
#ifndef FAILOVERD_REPORT_HEAR_H
#define FAILOVERD_REPORT_HEAR_H

#include "consensus/coordinator.h"

/*
 * Records a report from any member, including this node, and turns notable
 * changes into events.
 */
void report_hear(struct coordinator *coordinator, const struct report *report);
/*
 * Records a report received as FRAME_REPORT and fills in report->more.  The
 * caller must have verified the sender.  Ignored unless this node is the
 * coordinator.
 */
void report_hear_frame(struct coordinator *coordinator, struct report *report);
/*
 * Handles FRAME_PARTS, which precedes a report.  The data is kept until the
 * report arrives.
 */
void report_hear_parts(struct coordinator *coordinator, const char *from,
    const uint8_t *data, size_t len);
/* Handles FRAME_MORE, which follows a report. */
void report_hear_more(struct coordinator *coordinator, const char *from,
    const uint8_t *data, size_t len);

#endif
