/*
 * ui_line.h - the status of a cluster, cut down to one line of the page.
 *
 * Pure.  A line is {"address","health","cluster","primary","nodes","reachable",
 * "warnings","text","hosts"}, null where it is not known.  health is that of
 * status, or "silent", or "asking".  The caller owns what is returned.
 */
#ifndef FAILOVERD_UI_LINE_H
#define FAILOVERD_UI_LINE_H

#include <jansson.h>

enum ui_knows { KNOWS_NOTHING, KNOWS_OWN_NODE, KNOWS_ALL };

/* address NULL: it is that of this agent. */
json_t	*ui_line_of_status(const char *address, const json_t *status);
/* From whatever that address has answered to /cluster. */
json_t	*ui_line_of(const char *address, const char *body, size_t len);
/* text may be NULL. */
json_t	*ui_line_without(const char *address, const char *health,
	    const char *text);
enum ui_knows ui_line_knows(const json_t *line);
/* Takes line: worst first, then by name; of one cluster, the line that knows more. */
void	ui_line_insert(json_t *lines, json_t *line);

#endif
