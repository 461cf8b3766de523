/*
 * conf_list.h - the keys of failoverd.conf that are lists, and are kept as one
 * text with ", " between the entries.
 */
#ifndef FAILOVERD_CONF_LIST_H
#define FAILOVERD_CONF_LIST_H

#include <libconfig.h>

#include "lib/conf.h"

/* [ "a, b", "c" ] as "a  b,c".  -1 with errmsg. */
int	conf_list_join(const config_setting_t *list, char text[CONF_LIST_MAX],
	    char *errmsg);

/*
 * From what was typed to what is kept; -1 with errmsg.  A cluster is the HTTP
 * addresses of its agents, with a blank between them.
 */
int	conf_list_read_clusters(const char *text, char kept[CONF_LIST_MAX],
	    char *errmsg);
int	conf_list_read_names(const char *text, char kept[CONF_LIST_MAX],
	    char *errmsg);

#endif
