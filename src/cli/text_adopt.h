/*
 * text_adopt.h - what `adopt` says before it does anything.
 *
 * Pure.  looks: {node: the data of adopt-look}, the primary last.
 */
#ifndef FAILOVERCTL_TEXT_ADOPT_H
#define FAILOVERCTL_TEXT_ADOPT_H

#include <jansson.h>
#include <stdbool.h>
#include <stdio.h>

void	text_adopt_preview(FILE *out, const char *node, json_t *looks, bool primary,
	    bool undo);
/* A node whose Patroni has not been paused, or NULL. */
const char *text_adopt_unpaused(json_t *looks);
/* Does a manager run anywhere?  Then text says where, and how it is ended. */
bool	text_adopt_running(json_t *looks, char *text, size_t size);

#endif
