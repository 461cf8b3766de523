/*
 * conf_list.h - parses the keys of failoverd.conf that hold lists.  A list is
 * stored as one string with ", " between the entries.
 */
#ifndef FAILOVERD_CONF_LIST_H
#define FAILOVERD_CONF_LIST_H

#include <libconfig.h>

#include "lib/conf.h"

/*
 * Converts a libconfig list such as [ "a, b", "c" ] to the string "a b,c".
 * Returns 0, or -1 with errmsg set.
 */
int conf_list_join(const config_setting_t *list, char text[CONF_LIST_MAX],
    char *errmsg);

/*
 * These functions validate a list as the user typed it and store the normalized
 * form in kept.  They return 0, or -1 with errmsg set.  A cluster is written as
 * the HTTP addresses of its agents, separated by spaces.
 */
int conf_list_read_clusters(const char *text, char kept[CONF_LIST_MAX],
    char *errmsg);
int conf_list_read_names(const char *text, char kept[CONF_LIST_MAX],
    char *errmsg);

#endif
