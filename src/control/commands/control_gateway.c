/*
 * control_gateway.c - hands out, replaces and revokes the gateways' secrets.
 */
#include <string.h>

#include "../control_internal.h"
#include "clients/gateway_message.h"
#include "clients/gateways.h"
#include "core/shorten.h"

static void
propose_seeds(struct request *r, const char *current, const char *previous,
    const char *why, request_fn *then)
{
	struct command command;

	request_new_command(&command, CMD_SECTION);
	command.u.row.tag = SECTION_SECRETS;
	shorten_copy(command.u.row.key, sizeof(command.u.row.key),
	    GATEWAY_SEEDS_ROW);
	shorten_format(command.u.row.value, sizeof(command.u.row.value),
	    "%s %s", current, previous);
	shorten_copy(command.why, sizeof(command.why), why);
	request_propose(r, &command, then);
}

/* Requests that overlap propose the same seed, so none voids another's answer. */
static void
propose_new_seed(struct request *r, const struct gateway_seeds *seeds,
    request_fn *then)
{
	static struct gateway_seeds next;
	char errmsg[ERRMSG_MAX];

	if ((next.current[0] == '\0' ||
		strcmp(next.previous, seeds->current) != 0) &&
	    tls_random_secret(next.current, errmsg) != 0) {
		request_refuse(r, NULL, "%s", errmsg);
		return;
	}
	memcpy(next.previous, seeds->current, sizeof(next.previous));
	propose_seeds(r, next.current, next.previous,
	    "new secrets were made for gateways", then);
}

static void
send_config(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct gateway_seeds seeds = gateway_seeds(state);
	char secret[GATEWAY_KEY_SIZE], key[GATEWAY_KEY_SIZE];
	json_t *peers = json_array();

	for (uint32_t i = 0; i < state->member_count && i < CONF_PEERS_MAX; i++)
		json_array_append_new(peers,
		    json_string(state->members[i].address));
	gateway_secret(seeds.current,
	    request_flag_arg(r, "pool") ? SECRET_FOR_POOL : SECRET_FOR_GATEWAY,
	    secret);
	gateway_public_key(seeds.current, key);
	request_set_data(r,
	    json_pack("{s:s,s:o,s:s,s:s,s:b}", "cluster", state->cluster,
		"peers", peers, "secret", secret, "cluster_key", key, "pool",
		request_flag_arg(r, "pool")));
	request_done(r, NULL, "the cluster accepts gateways");
}

static void
rotated(struct request *r)
{
	request_done(r,
	    "Give each gateway a new file from \"failoverctl gateway config\", "
	    "and reload it. "
	    "Then run \"failoverctl gateway revoke\".",
	    "gateways have new secrets; the old ones are still accepted");
}

static void
revoked(struct request *r)
{
	request_done(r, NULL,
	    "the old secrets of gateways are no longer accepted");
}

static void
revoke_previous(struct request *r, const struct gateway_seeds *seeds)
{
	json_auto_t *list = gateways_json(r->parts->gateways);
	json_t *one, *user = NULL;
	size_t i;

	json_array_foreach(list, i, one)
		if (json_flag(one, "old_secret") &&
		    !request_flag_arg(r, "force"))
			user = one;
	if (user != NULL)
		request_refuse(r,
		    "Give it a new file from \"failoverctl gateway config\" "
		    "and reload it, or shut it out with --force.",
		    "gateway %s at %s still uses the old secret",
		    json_text(user, "name"), json_text(user, "address"));
	else
		propose_seeds(r, seeds->current, "",
		    "the old secrets of gateways were revoked", revoked);
}

void
control_gateway(struct request *r)
{
	const struct gateway_seeds seeds = gateway_seeds(&r->local->state);
	const bool rotates = strcmp(request_text_arg(r, "action"), "rotate") ==
	    0;
	const bool revokes = strcmp(request_text_arg(r, "action"), "revoke") ==
	    0;

	if (revokes && gateways_may_return(r->parts->gateways) &&
	    request_retries(r, GATEWAYS_RETURN_MS))
		return;
	if (revokes && seeds.previous[0] == '\0')
		request_refuse(r, "Run failoverctl gateway rotate first.",
		    "there are no old secrets to revoke");
	else if (revokes)
		revoke_previous(r, &seeds);
	else if (rotates && seeds.previous[0] != '\0')
		request_refuse(r, "Run failoverctl gateway revoke first.",
		    "the secrets from before the last rotation are still "
		    "accepted");
	else if (rotates || seeds.current[0] == '\0')
		propose_new_seed(r, &seeds, rotates ? rotated : send_config);
	else
		send_config(r);
}
