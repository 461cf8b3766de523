/*
 * report_hear.h - the coordinator takes reports into its view.
 */
#ifndef FAILOVERD_REPORT_HEAR_H
#define FAILOVERD_REPORT_HEAR_H

#include "consensus/coordinator.h"

/* Of any member, this one included; what is new in it becomes an event. */
void	report_hear(struct coordinator *coordinator,
	    const struct report *report);
/*
 * One that came as FRAME_REPORT, from the member that it names; report->more
 * is filled in.  Only a coordinator takes it.
 */
void	report_hear_frame(struct coordinator *coordinator,
	    struct report *report);
/* The frame that precedes a report: FRAME_PARTS.  It is kept until then. */
void	report_hear_parts(struct coordinator *coordinator, const char *from,
	    const uint8_t *data, size_t len);
/* The frame that follows a report: FRAME_MORE. */
void	report_hear_more(struct coordinator *coordinator, const char *from,
	    const uint8_t *data, size_t len);

#endif
