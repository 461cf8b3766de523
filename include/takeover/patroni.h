/*
 * patroni.h - reads Patroni's view of a node from the data directory and from
 * Patroni's REST API.  Patroni's DCS is never queried.
 *
 * All functions may block, and none changes anything.
 */
#ifndef FAILOVERD_PATRONI_H
#define FAILOVERD_PATRONI_H

#include <jansson.h>

#include "lib/conf.h"

#define PATRONI_DYNAMIC	 "patroni.dynamic.json"
#define PATRONI_WATCHDOG "/dev/watchdog" /* Patroni's default device */

/*
 * Returns the dynamic configuration that Patroni last saved in the data
 * directory, or NULL if there is none.
 */
json_t *patroni_dynamic(const char *data_dir);
/* Returns whether value is true, 1, "on" or a similar spelling of true. */
bool patroni_is_true(const json_t *value);
/*
 * Works like Python's bool(): only null, false, zero and empty values are
 * false.
 */
bool patroni_is_set(const json_t *value);
/*
 * Reads a number, which may be quoted.  Returns false if value is not a number.
 */
bool patroni_integer(const json_t *value, long long *number);
/*
 * Returns the permanent slots in the dynamic configuration as {name: slot}, or
 * NULL.  Patroni accepts three names for this key.
 */
json_t *patroni_permanent_slots(const json_t *dynamic);
/* Returns true if Patroni keeps that logical slot. */
bool patroni_keeps_logical_slot(const json_t *dynamic, const char *name);
bool patroni_is_standby_cluster(const json_t *dynamic);

/* Converts Patroni's restapi.listen to a value for "http" in failoverd.conf. */
void patroni_listen_address(const char *listen,
    char address[ADDRESS_MAX_LEN + 1]);
/*
 * Returns the response to GET /patroni from "host:port", or NULL if no Patroni
 * responds there over plain HTTP.
 */
json_t *patroni_ask(const char *address);

#endif
