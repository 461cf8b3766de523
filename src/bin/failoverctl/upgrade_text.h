/*
 * upgrade_text.h - prints what a dry run or a rehearsal of an upgrade has found.
 */
#ifndef FAILOVERCTL_UPGRADE_TEXT_H
#define FAILOVERCTL_UPGRADE_TEXT_H

#include <jansson.h>
#include <stdio.h>

/* Each function takes the data of the agent's answer. */
void upgrade_print_plan(FILE *out, json_t *data);
/* key is "notes" or "obstacles". */
void upgrade_print_findings(FILE *out, json_t *data, const char *key);

#endif
