/*
 * config_tls.c - rejects values of ssl and ssl_cert_file that would break
 * replication while the cluster requires TLS.
 */
#include <string.h>

#include "config_change.h"
#include "host/postgres_value.h"
#include "lib/json_text.h"
#include "postgres/postgres_tls.h"

#define LOWER_FIRST                                                            \
	"To stop requiring TLS, first run failoverctl config "                 \
	"set " SETTING_SSLMODE "=prefer."

static int
check_on_node(struct config_change *change, const char *node, const char *name,
    const char *value)
{
	const bool is_switch = strcmp(name, "ssl") == 0;
	struct replication_tls tls;
	const char *problem;

	if (config_ask(change, node, "tls-check",
		json_pack("{s:s}", "certificate",
		    is_switch || value == NULL ? "" : value)) != 0)
		return -1;
	tls = replication_tls_from_json(
	    json_object_get(answer_data(&change->answer), "cluster"));
	problem = json_text(answer_data(&change->answer), "problem");
	if (tls.mode == SSLMODE_PREFER)
		return 0;
	if (is_switch || value == NULL)
		return config_refuse(change, LOWER_FIRST,
		    "%s cannot be %s while " SETTING_SSLMODE " is %s", name,
		    value == NULL ? "unset" : value, sslmode_name(tls.mode));
	return problem[0] == '\0' ?
	    0 :
	    config_refuse(change, TLS_HINT_PAGE,
		SETTING_SSLMODE "=%s would not work: on %s, %s",
		sslmode_name(tls.mode), node, problem);
}

int
config_check_tls(struct config_change *change, const char *scope,
    const char *name, const char *value)
{
	const bool for_all = strcmp(scope, CONFIGURATION_ALL) == 0;
	const char *node;
	json_t *facts;

	if ((strcmp(name, "ssl") != 0 && strcmp(name, "ssl_cert_file") != 0) ||
	    (value == NULL &&
		configuration_value(change->next, scope, name) == NULL))
		return 0;
	if (value == NULL && !for_all)
		value = configuration_value(change->next, CONFIGURATION_ALL,
		    name);
	if (strcmp(name, "ssl") == 0 && value != NULL &&
	    postgres_boolean(value) == 1)
		return 0;
	json_object_foreach(change->facts, node, facts)
		if ((for_all ? configuration_value(change->next, node, name) ==
				NULL :
			       strcmp(node, scope) == 0) &&
		    check_on_node(change, node, name, value) != 0)
			return -1;
	return 0;
}
