/*
 * text_adopt.h - prints the preview that "failoverctl adopt" shows before it
 * changes anything.
 *
 * In these functions, previews maps each node name to that node's answer to
 * "adopt-look", with the primary last.
 */
#ifndef FAILOVERCTL_TEXT_ADOPT_H
#define FAILOVERCTL_TEXT_ADOPT_H

#include <jansson.h>
#include <stdio.h>

void text_adopt_preview(FILE *out, const char *node, json_t *previews,
    bool primary, bool undo);
/*
 * Returns the name of a node whose Patroni is not paused, or NULL if there is
 * none.
 */
const char *text_adopt_unpaused(json_t *previews);
/*
 * Returns true if the previous manager is still running on any node.  In that
 * case text names those nodes and says how to stop the manager.
 */
bool text_adopt_running(json_t *previews, char *text, size_t size);

#endif
