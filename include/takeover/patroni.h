/*
 * patroni.h - what Patroni says of a node: in the data directory and by its
 * REST interface.  Its store is never asked.
 *
 * Everything here may block, and changes nothing.
 */
#ifndef FAILOVERD_PATRONI_H
#define FAILOVERD_PATRONI_H

#include <jansson.h>
#include <stdbool.h>

#include "lib/conf.h"

#define PATRONI_DYNAMIC		"patroni.dynamic.json"
#define PATRONI_WATCHDOG	"/dev/watchdog"	/* its default device */

/* The configuration of its cluster as it heard it last; NULL: there is none. */
json_t	*patroni_dynamic(const char *data_dir);
/* true, 1, "on" and the like. */
bool	patroni_is_true(const json_t *value);
/* Python's bool(): false only for null, false, zero and what is empty. */
bool	patroni_is_set(const json_t *value);
/* A number, also in quotes; false if the value is none. */
bool	patroni_integer(const json_t *value, long long *number);
/* {name: slot} within dynamic, under any of its three names; or NULL. */
json_t	*patroni_permanent_slots(const json_t *dynamic);
bool	patroni_is_standby_cluster(const json_t *dynamic);

/* restapi.listen as a value for "http" in failoverd.conf. */
void	patroni_listen_address(const char *listen,
	    char address[ADDRESS_MAX_LEN + 1]);
/* GET /patroni of "host:port"; NULL: no Patroni answers there in plain HTTP. */
json_t	*patroni_ask(const char *address);

#endif
