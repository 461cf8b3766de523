/*
 * ui_line.h - the status of a cluster, reduced to one line of the web UI.
 *
 * A line is a JSON object with the keys address, health, cluster, primary,
 * nodes, reachable, warnings, text and hosts; unknown values are null.  health
 * has the same values as in status, plus "silent" and "asking".  These
 * functions do no I/O, and the caller owns their results.
 */
#ifndef FAILOVERD_UI_LINE_H
#define FAILOVERD_UI_LINE_H

#include <jansson.h>

enum ui_knows {
	KNOWS_NOTHING,
	KNOWS_OWN_NODE,
	KNOWS_ALL
};

/*
 * Builds a line from a status object.  address is NULL for this agent's own
 * cluster.
 */
json_t *ui_line_of_status(const char *address, const json_t *status);
/* Builds a line from the untrusted body that address returned for /cluster. */
json_t *ui_line_of(const char *address, const char *body, size_t len);
/* Builds a line for a cluster whose status is unknown.  text may be NULL. */
json_t *ui_line_without(const char *address, const char *health,
    const char *text);
enum ui_knows ui_line_knows(const json_t *line);
/*
 * Inserts line into lines, sorted worst first and then by name, and takes
 * ownership of it.  Of two lines for the same cluster, the more informative one
 * is kept.
 */
void ui_line_insert(json_t *lines, json_t *line);

#endif
