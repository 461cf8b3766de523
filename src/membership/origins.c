/*
 * origins.c - determines the IP addresses from which the members connect, and
 * those at which they are reached.
 *
 * The members' host names are resolved periodically, and on each new link.  The
 * results are saved in a file in STATE_DIR, so that an agent that starts
 * during a DNS outage does not lock out any member.  The event loop must never
 * wait for name resolution or for writing this file.
 */
#include "membership/origins.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "execute/member_address.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/file.h"
#include "lib/ip_address.h"
#include "lib/log.h"
#include "membership/links.h"

#define LOOK_AGAIN_MS 30000 /* interval between lookups of the same name */
#define LOOK_SOON_MS  3000 /* the same while the member or the name is missing */
#define FAILURES_TOLD 3
#define TELL_AGAIN_MS 60000
#define FILE_NAME     "pg_hba.conf.origins"

/* ---- collecting the addresses ---- */

static void
changed(struct origins *origins)
{
	origins->table->version++;
	origins->unsaved = true;
	origins->told = monotime_never();
	local_ask_turn(origins->local, TURN_STEP);
}

static void
note(struct origins *origins, const char *node, const char *number,
    enum origin_kind kind)
{
	monotime_t now = monotime_now();

	if (origin_note(origins->table, node, number, kind, now)) {
		log_info("act", "%s may connect to PostgreSQL from %s, %s",
		    node, number,
		    kind == ORIGIN_NAME ?
			"an address that its host name resolves to" :
			"which is the source address of its agent's "
			"connections");
		changed(origins);
	}
	if (origin_expire(origins->table, node, kind, now))
		changed(origins);
}

static void
use(struct origins *origins, const char *node, const char *number)
{
	if (origin_use(origins->table, node, number, monotime_now()))
		changed(origins);
}

/*
 * Of a name's addresses, the one of the member's link is used, or else the one
 * that was used before, or else the only one.  Otherwise libpq tries them all.
 */
static void
take_addresses(struct origins *origins, const struct member *member,
    const struct addrinfo *list)
{
	const struct agent_link *link = links_find(origins->local,
	    member->name);
	char number[ORIGIN_LEN + 1], best[ORIGIN_LEN + 1] = "";

	for (const struct addrinfo *ai = list; ai != NULL; ai = ai->ai_next) {
		if (peer_address_number(ai->ai_addr, number, sizeof(number)) !=
		    0)
			continue;
		if (member->has_data && origins->local->conf.has_postgresql)
			note(origins, member->name, number, ORIGIN_NAME);
		if (list->ai_next == NULL ||
		    (link != NULL && strcmp(number, link->hello.host) == 0) ||
		    (best[0] == '\0' &&
			strcmp(number,
			    origin_used(origins->table, member->name)) == 0))
			memcpy(best, number, sizeof(best));
	}
	use(origins, member->name, best);
}

/* Without a name server, only a link can show that a name's host has moved. */
static void
take_link(struct origin_lookup *name, const struct agent_link *link)
{
	const size_t len = strcspn(link->hello.advertise, ":");

	if (len == strlen(name->host) &&
	    strncmp(link->hello.advertise, name->host, len) == 0 &&
	    (link->hello.dialled ||
		origin_used(name->origins->table, name->node)[0] == '\0'))
		use(name->origins, name->node, link->hello.host);
}

static void
on_resolved(uv_getaddrinfo_t *request, int status, struct addrinfo *list)
{
	struct origin_lookup *name = request->data;
	struct local *local = name->origins->local;
	const struct member *member = state_member_named(&local->state,
	    name->node);
	const struct agent_link *link = links_find(local, name->node);

	name->looking = false;
	name->failures = status != 0 && link != NULL ? name->failures + 1 : 0;
	if (status == 0 && member != NULL)
		take_addresses(name->origins, member, list);
	else if (link != NULL)
		take_link(name, link);
	uv_freeaddrinfo(list);
}

static bool
is_due(struct local *local, const struct origin_lookup *name)
{
	const struct agent_link *link = links_find(local, name->node);
	const bool is_missing = name->failures > 0 ||
	    (link == NULL && strcmp(name->node, local->conf.node) != 0);

	return (link != NULL &&
		   monotime_before(name->looked, link->up_since)) ||
	    monotime_diff_ms(local->now, name->looked) >=
	    (is_missing ? LOOK_SOON_MS : LOOK_AGAIN_MS);
}

/* A machine that was replaced may still run, and would take the member's slot. */
static void
forget_machine(struct origin_lookup *name)
{
	const monotime_t later = monotime_add_ms(monotime_now(),
	    2L * ORIGIN_KEPT_MS);

	(void)origin_expire(name->origins->table, name->node, ORIGIN_NAME,
	    later);
	(void)origin_expire(name->origins->table, name->node, ORIGIN_AGENT,
	    later);
	name->host[0] = '\0';
	changed(name->origins);
}

static void
look_up(struct origins *origins, const struct member *member,
    struct origin_lookup *name)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	char host[ADDRESS_MAX_LEN + 1], port[16];
	const bool is_same_node = strcmp(name->node, member->name) == 0;

	if (name->looking || !member_address_host(member, host, port))
		return;
	if (is_same_node && name->admitted_us != member->admitted_us)
		forget_machine(name);
	if (!is_same_node || strcmp(name->host, host) != 0) {
		if (is_same_node)
			use(origins, member->name, "");
		*name = (struct origin_lookup){ .origins = origins,
			.admitted_us = member->admitted_us,
			.request.data = name };
		memcpy(name->node, member->name, sizeof(name->node));
		memcpy(name->host, host, sizeof(name->host));
	} else if (!is_due(origins->local, name))
		return;
	name->looked = origins->local->now;
	name->looking = !origin_is_number(host) &&
	    workers_resolve(origins->local->loop, &name->request, on_resolved,
		host, NULL, &hints) == 0;
}

uint32_t
origins_unresolved(const struct origins *origins)
{
	const struct state *state = &origins->local->state;

	for (uint32_t i = 0; i < state->member_count; i++)
		if (origins->names[i].failures >= FAILURES_TOLD)
			return state->members[i].id;
	return 0;
}

static void
look_at_links(struct origins *origins)
{
	char number[ORIGIN_LEN + 1];
	uint32_t i;

	for (i = 0; i < origins->local->state.member_count &&
	     origins->local->peers != NULL;
	     i++)
		if (origins->local->state.members[i].has_data &&
		    peers_is_up(origins->local->peers,
			origins->local->state.members[i].name) &&
		    peers_comes_from(origins->local->peers,
			origins->local->state.members[i].name, number,
			sizeof(number)))
			note(origins, origins->local->state.members[i].name,
			    number, ORIGIN_AGENT);
}

/* ---- reporting this host's address to the peers ---- */

static void
tell(struct origins *origins, const char *node, const char *number)
{
	node_ask(origins->asker, node, "origin",
	    json_pack("{s:s}", "number", number), NULL, NULL);
}

/*
 * Sends each peer the address from which this host connects to it.  Only the
 * accepting side of a link sees the peer's source address, and only one of two
 * agents opens the link.
 */
static void
tell_all(struct origins *origins)
{
	const struct origin_table *table = origins->table;
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	char number[ORIGIN_LEN + 1];
	uint32_t i;
	unsigned k;

	if (origins->local->link_count == origins->told_links &&
	    !monotime_is_never(origins->told) &&
	    monotime_diff_ms(origins->local->now, origins->told) <
		TELL_AGAIN_MS)
		return;
	origins->told = origins->local->now;
	origins->told_links = origins->local->link_count;
	for (i = 0; i < origins->local->state.member_count; i++) {
		const struct member *member = &origins->local->state.members[i];

		if (!member->has_data ||
		    member->id == local_self(origins->local) ||
		    origins->local->peers == NULL ||
		    !peers_is_up(origins->local->peers, member->name) ||
		    conf_split_address(member->pg_address, "5432", host,
			sizeof(host), port, sizeof(port), errmsg) != 0)
			continue;
		if (!origin_is_number(host) &&
		    origin_used(table, member->name)[0] != '\0')
			snprintf(host, sizeof(host), "%s",
			    origin_used(table, member->name));
		for (k = 0; !origin_is_number(host) && k < table->count; k++)
			if (table->origins[k].kind == ORIGIN_NAME &&
			    strcmp(table->origins[k].node, member->name) == 0)
				snprintf(host, sizeof(host), "%s",
				    table->origins[k].number);
		if (ip_find_source(host, number, sizeof(number)))
			tell(origins, member->name, number);
	}
}

void
origins_reported(struct origins *origins, const char *node, const char *number)
{
	if (origins->begun)
		note(origins, node, number, ORIGIN_AGENT);
}

/* ---- saving and loading the addresses ---- */

static void
save(struct origins *origins)
{
	char text[ORIGINS_MAX * ORIGIN_LINE_MAX] = "";

	origin_format(origins->table, text, sizeof(text));
	origins->unsaved = false;
	background_write(origins->local->loop, &origins->saving, "act",
	    PATH_JOIN(origins->local->conf.state_dir, FILE_NAME),
	    allocate_text(text));
}

/* Loads the saved addresses.  Called once, at agent startup. */
static void
begin(struct origins *origins)
{
	char errmsg[ERRMSG_MAX];
	char text[ORIGINS_MAX * ORIGIN_LINE_MAX];

	origins->begun = true;
	if (file_read_text(PATH_JOIN(origins->local->conf.state_dir, FILE_NAME),
		text, sizeof(text), errmsg) == 0)
		origin_parse(origins->table, text, origins->local->now);
}

void
origins_turn(struct origins *origins)
{
	struct origin *refused = origins->refused;

	if (!origins->begun)
		begin(origins);
	if (origins->local->conf.has_postgresql) {
		look_at_links(origins);
		tell_all(origins);
	}
	if (refused->node[0] != '\0')
		tell(origins, refused->node, refused->number);
	refused->node[0] = '\0';
	for (uint32_t i = 0; i < origins->local->state.member_count; i++)
		look_up(origins, &origins->local->state.members[i],
		    &origins->names[i]);
	if (origins->unsaved && !origins->saving.busy)
		save(origins);
}
