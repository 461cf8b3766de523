/*
 * origins.c - from which addresses the connections of the members come.
 *
 * Names are looked up one after the other, for ever.  What was found stands in
 * a file beside pg_hba.conf, so that an agent that starts while nobody answers
 * for names locks nobody out.  Must never wait for either in the loop.
 */
#include "origins.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control.h"
#include "control_internal.h"
#include "log.h"

#define LOOK_AGAIN_MS	30000	/* at one name */
#define TELL_AGAIN_MS	60000
#define FILE_NAME	"pg_hba.conf.origins"

/* ---- filling it ---- */

struct origins {
	struct agent *agent;
	struct {
		uint32_t id;
		char host[ADDRESS_MAX_LEN + 1];
		monotime_t looked;
	} names[MEMBERS_MAX];
	unsigned name_count;
	uv_getaddrinfo_t lookup;
	char node[NAME_MAX_LEN + 1];	/* whose name is being looked up */
	bool looking, saving, unsaved;
	monotime_t told;		/* the others, when last ... */
	unsigned told_links;		/* ... and how many were there */
};

struct saving {
	uv_work_t req;
	struct origins *origins;
	char path[CONF_PATH_MAX + 64], errmsg[ERRMSG_MAX];
	int result;
	char text[ORIGINS_MAX * ORIGIN_LINE_MAX];
};

static void
changed(struct origins *origins)
{
	origins->agent->server.origins.version++;
	origins->unsaved = true;
	local_ask_turn(&origins->agent->local, TURN_STEP);
}

static void
note(struct origins *origins, const char *node, const char *number,
    enum origin_kind kind)
{
	monotime_t now = monotime_now();

	if (origin_note(
		&origins->agent->server.origins, node, number, kind, now)) {
		log_info("act", "%s may connect from %s, %s", node, number,
		    kind == ORIGIN_NAME ? "where its name leads" :
		    "where it connects from");
		changed(origins);
	}
	if (origin_expire(&origins->agent->server.origins, node, kind, now))
		changed(origins);
}

static void
on_resolved(uv_getaddrinfo_t *request, int status, struct addrinfo *list)
{
	struct origins *origins = request->data;
	char number[ORIGIN_LEN + 1];
	const struct addrinfo *ai;

	origins->looking = false;
	for (ai = list; status == 0 && ai != NULL;
	    ai = ai->ai_next)
		if (uv_ip_name(ai->ai_addr, number, sizeof(number)) == 0)
			note(origins, origins->node, number, ORIGIN_NAME);
	uv_freeaddrinfo(list);
}

/* Is this name to be looked up now? */
static bool
is_due(struct origins *origins, const struct member *member, const char *host)
{
	monotime_t now = origins->agent->local.now;
	unsigned i;

	for (i = 0; i < origins->name_count; i++)
		if (origins->names[i].id == member->id)
			break;
	if (i == MEMBERS_MAX)
		i = member->id % MEMBERS_MAX;
	else if (i == origins->name_count)
		origins->name_count++;
	if (origins->names[i].id == member->id &&
	    strcmp(origins->names[i].host, host) == 0 &&
	    monotime_diff_ms(now, origins->names[i].looked) < LOOK_AGAIN_MS)
		return false;
	origins->names[i].id = member->id;
	origins->names[i].looked = now;
	snprintf(origins->names[i].host, sizeof(origins->names[i].host), "%s",
	    host);
	return true;
}

static void
look_up(struct origins *origins)
{
	const struct addrinfo hints = { .ai_socktype = SOCK_STREAM };
	const struct state *state = &origins->agent->local.state;
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	uint32_t i;

	for (i = 0; i < state->member_count && !origins->looking; i++) {
		const struct member *member = &state->members[i];

		if (!member->has_data ||
		    conf_split_address(member->pg_address, "5432", host,
			sizeof(host), port, sizeof(port), errmsg) != 0 ||
		    origin_is_number(host) || !is_due(origins, member, host))
			continue;
		memcpy(origins->node, member->name, sizeof(origins->node));
		origins->lookup.data = origins;
		origins->looking = uv_getaddrinfo(origins->agent->local.loop,
		    &origins->lookup, on_resolved, host, NULL, &hints) == 0;
	}
}

static void
look_at_links(struct origins *origins)
{
	const struct agent *agent = origins->agent;
	char number[ORIGIN_LEN + 1];
	uint32_t i;

	for (i = 0;
	     i < agent->local.state.member_count && agent->local.peers != NULL;
	     i++)
		if (agent->local.state.members[i].has_data &&
		    peers_comes_from(agent->local.peers,
			agent->local.state.members[i].name, number,
			sizeof(number)))
			note(origins, agent->local.state.members[i].name,
			    number, ORIGIN_AGENT);
}

/* ---- telling the others ---- */

static void
told(void *arg, json_t *line)
{
	(void)arg;
	(void)line;	/* an older agent does not know the word */
}

static void
tell(struct agent *agent, const char *node, const char *number)
{
	control_ask_node(agent->control, node, "origin", json_pack("{s:s}",
	    "number", number), told, NULL);
}

/* The address that this host would call that one from.  Sends nothing. */
static bool
find_own(const char *to, char number[ORIGIN_LEN + 1])
{
	struct sockaddr_storage address = { 0 };
	struct sockaddr *generic = (struct sockaddr *)&address;
	socklen_t len = sizeof(address);
	bool found;
	int fd;

	if (uv_ip4_addr(to, 9, (struct sockaddr_in *)&address) != 0 &&
	    uv_ip6_addr(to, 9, (struct sockaddr_in6 *)&address) != 0)
		return false;
	fd = socket(address.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (fd < 0)
		return false;
	found = connect(fd, generic, address.ss_family == AF_INET ?
	    sizeof(struct sockaddr_in) : sizeof(struct sockaddr_in6)) == 0 &&
	    getsockname(fd, generic, &len) == 0 &&
	    uv_ip_name(generic, number, ORIGIN_LEN + 1) == 0;
	close(fd);
	return found;
}

/* Only who calls is seen, and of two agents one alone does. */
static void
tell_all(struct origins *origins)
{
	struct agent *agent = origins->agent;
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	char number[ORIGIN_LEN + 1];
	uint32_t i;
	unsigned k;

	if (agent->local.link_count == origins->told_links &&
	    !monotime_is_never(origins->told) &&
	    monotime_diff_ms(agent->local.now, origins->told) < TELL_AGAIN_MS)
		return;
	origins->told = agent->local.now;
	origins->told_links = agent->local.link_count;
	for (i = 0; i < agent->local.state.member_count; i++) {
		const struct member *member = &agent->local.state.members[i];

		if (!member->has_data ||
		    member->id == local_self(&agent->local) ||
		    agent->local.peers == NULL ||
		    !peers_is_up(agent->local.peers, member->name) ||
		    conf_split_address(member->pg_address, "5432", host,
			sizeof(host), port, sizeof(port), errmsg) != 0)
			continue;
		for (k = 0; !origin_is_number(host) &&
		     k < origins->agent->server.origins.count;
		     k++)
			if (origins->agent->server.origins.origins[k].kind ==
				ORIGIN_NAME &&
			    strcmp(
				origins->agent->server.origins.origins[k].node,
				member->name) == 0)
				snprintf(host, sizeof(host), "%s",
				    origins->agent->server.origins.origins[k]
					.number);
		if (find_own(host, number))
			tell(agent, member->name, number);
	}
}

void
control_origin(struct request *r)
{
	const char *number = request_text_arg(r, "number");

	if (state_member_named(&r->agent->local.state, r->remote_node) ==
		NULL ||
	    !origin_is_number(number)) {
		request_result(r, EXIT_REFUSED, "that is no address of a "
		    "member", NULL, NULL);
		return;
	}
	if (r->agent->origins != NULL)
		note(r->agent->origins, r->remote_node, number, ORIGIN_AGENT);
	request_result(r, EXIT_DONE, "", NULL, NULL);
}

/* ---- the file ---- */

static void
save_run(uv_work_t *req)
{
	struct saving *saving = req->data;

	saving->result = file_write_text(saving->path, saving->text,
	    saving->errmsg);
}

static void
save_done(uv_work_t *req, int status)
{
	struct saving *saving = req->data;
	struct origins *origins = saving->origins;

	origins->saving = false;
	if (status != 0 || saving->result != 0)
		log_warning("act", "%s", saving->errmsg);
	free(saving);
}

static void
save(struct origins *origins)
{
	struct saving *saving = calloc(1, sizeof(*saving));

	if (saving == NULL)
		return;
	saving->req.data = saving;
	saving->origins = origins;
	conf_state_path(&origins->agent->local.conf, saving->path,
	    sizeof(saving->path), FILE_NAME);
	origin_format(&origins->agent->server.origins, saving->text,
	    sizeof(saving->text));
	origins->saving = uv_queue_work(origins->agent->local.loop,
			      &saving->req, save_run, save_done) == 0;
	origins->unsaved = false;
	if (!origins->saving)
		free(saving);
}

/* Read once, at the start of the agent. */
static struct origins *
begin(struct agent *agent)
{
	struct origins *origins = calloc(1, sizeof(*origins));
	char path[CONF_PATH_MAX + 64], errmsg[ERRMSG_MAX];
	char text[ORIGINS_MAX * ORIGIN_LINE_MAX];

	if (origins == NULL)
		return NULL;
	origins->agent = agent;
	conf_state_path(&agent->local.conf, path, sizeof(path), FILE_NAME);
	if (file_read_text(path, text, sizeof(text), errmsg) == 0)
		origin_parse(
		    &origins->agent->server.origins, text, agent->local.now);
	return origins;
}

void
origins_turn(struct agent *agent)
{
	struct origin *refused = &agent->server.refused_from;

	if (!agent->local.conf.has_postgresql)
		return;
	if (agent->origins == NULL && (agent->origins = begin(agent)) == NULL)
		return;
	look_at_links(agent->origins);
	tell_all(agent->origins);
	if (refused->node[0] != '\0')
		tell(agent, refused->node, refused->number);
	refused->node[0] = '\0';
	if (!agent->origins->looking)
		look_up(agent->origins);
	if (agent->origins->unsaved && !agent->origins->saving)
		save(agent->origins);
}
