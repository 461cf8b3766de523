/*
 * ui_clusters.h - provides a one-line summary of each cluster in http_clusters.
 */
#ifndef FAILOVERD_UI_CLUSTERS_H
#define FAILOVERD_UI_CLUSTERS_H

#include <jansson.h>

#include "consensus/local.h"

struct ui_clusters;

/* Creates the poller for other clusters. */
struct ui_clusters *ui_clusters_new(const struct local *local);

/*
 * Returns an array of cluster summaries (ui_line.h), worst first, which the
 * caller owns.  Never waits: a cluster with an old summary is queried in the
 * background for the next call, and its "health" is "asking" if nothing recent
 * is known.
 */
json_t *ui_clusters_json(struct ui_clusters *clusters);

#endif
