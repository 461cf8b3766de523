/*
 * backup.c - what clone_command is started with.
 */
#include "execute/backup.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "lib/child.h"
#include "lib/fail.h"
#include "lib/owner.h"

static json_t *
make_tablespaces(const struct postgres_copy *copy)
{
	json_t *object = json_loads(copy != NULL ? copy->tablespaces : "", 0, NULL);

	return object != NULL ? object : json_object();
}

static char *
make_request(const struct backup_order *order)
{
	char identifier[32] = "", *text;
	json_t *object;

	if (order->system_identifier != 0)
		snprintf(identifier, sizeof(identifier), "%llu",
		    (unsigned long long)order->system_identifier);
	object = json_pack("{s:i,s:s,s:s,s:s,s:s,s:s,s:o,s:s,s:i}",
	    "version", 1, "purpose", order->purpose,
	    "cluster", order->cluster, "node", order->node,
	    "data_dir", order->data_dir,
	    "wal_dir", order->copy != NULL ? order->copy->wal_dir : "",
	    "tablespaces", make_tablespaces(order->copy),
	    "system_identifier", identifier,
	    "server_major", (int)order->major);
	if (order->host != NULL)
		json_object_set_new(object, "primary", json_pack("{s:s,s:s}",
		    "host", order->host, "port", order->port));
	text = json_dumps(object, JSON_COMPACT);
	json_decref(object);
	return text;
}

int
backup_child(const char *command, const struct backup_order *order,
    struct backup_child *child, char *errmsg)
{
	char why[ERRMSG_MAX];

	memset(child, 0, sizeof(*child));
	if (words_split(command, &child->words, why) != 0)
		return fail(errmsg, "clone_command: %s", why);
	ARGUMENTS_ADD(&child->env, CHILD_PLAIN_ENV);
	arguments_format(&child->env, "PGDATA=%s", order->data_dir);
	/* Where the tools look for credentials of their own. */
	arguments_format(&child->env, "HOME=%s", owner_home("/"));
	child->request = make_request(order);
	return child->request != NULL ? 0 : fail(errmsg, "out of memory, or a "
	    "path is not UTF-8");
}
