/*
 * assess.h - judges the cluster.
 */
#ifndef FAILOVERD_ASSESS_H
#define FAILOVERD_ASSESS_H

#include "health/assessment.h"

/*
 * Returns false, and an assessment without warnings, if this node is not yet a
 * member of a cluster.  The caller calls assessment_free().
 */
bool assess_cluster(const struct control_parts *parts, struct assessment *s);

/* ---- window_status.c and checksum_status.c ---- */

struct window_keeper;

void window_warn(struct assessment *s);
void checksums_warn(struct assessment *s);
/* Returns NULL if the window is off and no turn is asked for or under way. */
json_t *window_status_json(const struct assessment *s);
bool window_finds_health(const struct window_keeper *keeper);

#endif
