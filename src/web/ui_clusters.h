/*
 * ui_clusters.h - one line about each cluster of http_clusters.
 */
#ifndef FAILOVERD_UI_CLUSTERS_H
#define FAILOVERD_UI_CLUSTERS_H

#include <jansson.h>

#include "consensus/local.h"

struct ui_clusters;

/* NULL: out of memory. */
struct ui_clusters *ui_clusters_new(const struct local *local);

/*
 * An array of lines (ui_line.h), worst first; the caller owns it.  It does not wait:
 * those whose line is old are asked for the next call, and "health" is "asking"
 * where nothing recent is known.
 */
json_t	*ui_clusters_json(struct ui_clusters *clusters);

#endif
