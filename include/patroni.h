/*
 * patroni.h - what Patroni says of a node: in the data directory, in its own
 * file and by its REST interface.  Its store is never asked.
 *
 * Everything here may block, and changes nothing.
 */
#ifndef FAILOVERD_PATRONI_H
#define FAILOVERD_PATRONI_H

#include <jansson.h>
#include <stdbool.h>

#include "conf.h"

#define PATRONI_DYNAMIC		"patroni.dynamic.json"
#define PATRONI_FILE_MAX	65536	/* of its own file; the rest is not read */

struct manager;

/* The configuration of its cluster as it heard it last; NULL: there is none. */
json_t	*patroni_dynamic(const char *data_dir);
/* true, 1, "on" and the like. */
bool	patroni_is_true(const json_t *value);
/* The file in /etc that names this directory. */
bool	patroni_find_file(const char *data_dir, char path[CONF_PATH_MAX]);
/* GET /patroni of "host:port"; NULL: no Patroni answers there in plain HTTP. */
json_t	*patroni_ask(const char *address);

/*
 * {"version", "http": where it listens, "tls": bool, "citus": bool, "tags": {},
 * "callbacks": []}, as far as can be found out; the caller owns it.
 */
json_t	*patroni_describe(const struct manager *manager);
/*
 * For a new failoverd.conf: where no "http" was asked for, load balancers are to
 * find the agent where they have found Patroni.
 */
void	patroni_keep_http(struct conf *conf);

#endif
