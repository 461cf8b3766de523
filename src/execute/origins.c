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
#include "execute_internal.h"
#include "log.h"

#define LOOK_AGAIN_MS	30000	/* at one name */
#define TELL_AGAIN_MS	60000
#define LINE_MAX_LEN	(NAME_MAX_LEN + ORIGIN_LEN + 16)
#define FILE_NAME	"pg_hba.conf.origins"

static const char *const kind_words[] = { "name", "agent" };

/* ---- the table ---- */

static void
drop(struct origin_table *table, unsigned i)
{
	table->count--;
	memmove(&table->origins[i], &table->origins[i + 1],
	    (table->count - i) * sizeof(table->origins[0]));
}

bool
origin_note(struct origin_table *table, const char *node, const char *number,
    enum origin_kind kind, monotime_t now)
{
	struct origin *origin;
	unsigned i, oldest = 0;

	for (i = 0; i < table->count; i++) {
		origin = &table->origins[i];
		if (origin->kind == kind && strcmp(origin->node, node) == 0 &&
		    strcmp(origin->number, number) == 0) {
			origin->seen = now;
			return false;
		}
		if (monotime_before(origin->seen, table->origins[oldest].seen))
			oldest = i;
	}
	if (table->count == ORIGINS_MAX)
		drop(table, oldest);
	origin = &table->origins[table->count++];
	memset(origin, 0, sizeof(*origin));
	snprintf(origin->node, sizeof(origin->node), "%s", node);
	snprintf(origin->number, sizeof(origin->number), "%s", number);
	origin->kind = kind;
	origin->seen = now;
	return true;
}

bool
origin_expire(struct origin_table *table, const char *node,
    enum origin_kind kind, monotime_t now)
{
	bool any = false;
	unsigned i;

	for (i = table->count; i-- > 0;) {
		const struct origin *origin = &table->origins[i];

		if (origin->kind != kind || strcmp(origin->node, node) != 0 ||
		    monotime_diff_ms(now, origin->seen) <= ORIGIN_KEPT_MS)
			continue;
		drop(table, i);
		any = true;
	}
	return any;
}

static bool
is_number(const char *host)
{
	unsigned char number[sizeof(struct in6_addr)];

	return inet_pton(AF_INET, host, number) == 1 ||
	    inet_pton(AF_INET6, host, number) == 1;
}

bool
origin_replaces(const struct origin_table *table, const char *node,
    const char *host)
{
	unsigned i;

	for (i = 0; table != NULL && !is_number(host) && i < table->count;
	    i++)
		if (table->origins[i].kind == ORIGIN_NAME &&
		    strcmp(table->origins[i].node, node) == 0)
			return true;
	return false;
}

void
origin_format(const struct origin_table *table, char *text, size_t size)
{
	size_t len = 0;
	unsigned i;

	text[0] = '\0';
	for (i = 0; i < table->count && len + LINE_MAX_LEN < size; i++)
		len += (size_t)snprintf(text + len, size - len, "%s %s %s\n",
		    table->origins[i].node, table->origins[i].number,
		    kind_words[table->origins[i].kind]);
}

void
origin_parse(struct origin_table *table, const char *text, monotime_t now)
{
	char node[NAME_MAX_LEN + 1], number[ORIGIN_LEN + 1], word[8];

	table->count = 0;
	for (; *text != '\0'; text += strcspn(text, "\n"),
	    text += *text == '\n')
		if (sscanf(text, "%31s %45s %7s", node, number, word) == 3 &&
		    conf_is_name(node) && is_number(number))
			origin_note(table, node, number, strcmp(word,
			    kind_words[ORIGIN_AGENT]) == 0 ? ORIGIN_AGENT :
			    ORIGIN_NAME, now);
}

/* ---- filling it ---- */

struct origins {
	struct agent *agent;		/* NULL: it has ended */
	struct origin_table table;
	uint64_t version;		/* of the table */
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
	char text[ORIGINS_MAX * LINE_MAX_LEN];
};

static void
free_if_over(struct origins *origins)
{
	if (origins->agent == NULL && !origins->looking && !origins->saving)
		free(origins);
}

static void
changed(struct origins *origins)
{
	origins->version++;
	origins->unsaved = true;
	agent_turn_soon(origins->agent);
}

static void
note(struct origins *origins, const char *node, const char *number,
    enum origin_kind kind)
{
	monotime_t now = monotime_now();

	if (origin_note(&origins->table, node, number, kind, now)) {
		log_info("act", "%s may connect from %s, %s", node, number,
		    kind == ORIGIN_NAME ? "where its name leads" :
		    "where it connects from");
		changed(origins);
	}
	if (origin_expire(&origins->table, node, kind, now))
		changed(origins);
}

static void
on_resolved(uv_getaddrinfo_t *request, int status, struct addrinfo *list)
{
	struct origins *origins = request->data;
	char number[ORIGIN_LEN + 1];
	const struct addrinfo *ai;

	origins->looking = false;
	for (ai = list; status == 0 && origins->agent != NULL && ai != NULL;
	    ai = ai->ai_next)
		if (uv_ip_name(ai->ai_addr, number, sizeof(number)) == 0)
			note(origins, origins->node, number, ORIGIN_NAME);
	uv_freeaddrinfo(list);
	free_if_over(origins);
}

/* Is this name to be looked up now? */
static bool
is_due(struct origins *origins, const struct member *member, const char *host)
{
	monotime_t now = origins->agent->now;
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
	const struct state *state = &origins->agent->state;
	char host[ADDRESS_MAX_LEN + 1], port[16], errmsg[ERRMSG_MAX];
	uint32_t i;

	for (i = 0; i < state->member_count && !origins->looking; i++) {
		const struct member *member = &state->members[i];

		if (!member->has_data || conf_split_address(member->pg_address,
		    "5432", host, sizeof(host), port, sizeof(port),
		    errmsg) != 0 || is_number(host) || !is_due(origins, member, host))
			continue;
		memcpy(origins->node, member->name, sizeof(origins->node));
		origins->lookup.data = origins;
		origins->looking = uv_getaddrinfo(origins->agent->loop,
		    &origins->lookup, on_resolved, host, NULL, &hints) == 0;
	}
}

static void
look_at_links(struct origins *origins)
{
	const struct agent *agent = origins->agent;
	char number[ORIGIN_LEN + 1];
	uint32_t i;

	for (i = 0; i < agent->state.member_count && agent->peers != NULL; i++)
		if (agent->state.members[i].has_data && peers_comes_from(
		    agent->peers, agent->state.members[i].name, number,
		    sizeof(number)))
			note(origins, agent->state.members[i].name, number,
			    ORIGIN_AGENT);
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

	if (agent->link_count == origins->told_links && !monotime_is_never(
	    origins->told) && monotime_diff_ms(agent->now, origins->told) <
	    TELL_AGAIN_MS)
		return;
	origins->told = agent->now;
	origins->told_links = agent->link_count;
	for (i = 0; i < agent->state.member_count; i++) {
		const struct member *member = &agent->state.members[i];

		if (!member->has_data || member->id == agent_self(agent) ||
		    agent->peers == NULL ||
		    !peers_is_up(agent->peers, member->name) ||
		    conf_split_address(member->pg_address, "5432", host,
		    sizeof(host), port, sizeof(port), errmsg) != 0)
			continue;
		for (k = 0; !is_number(host) && k < origins->table.count; k++)
			if (origins->table.origins[k].kind == ORIGIN_NAME &&
			    strcmp(origins->table.origins[k].node,
			    member->name) == 0)
				snprintf(host, sizeof(host), "%s",
				    origins->table.origins[k].number);
		if (find_own(host, number))
			tell(agent, member->name, number);
	}
}

void
origins_refused(struct agent *agent, const char *node, const char *words)
{
	const char *at = strstr(words, " host \"");
	char number[ORIGIN_LEN + 1];

	if (at == NULL || strstr(words, "pg_hba.conf") == NULL)
		return;
	at += strlen(" host \"");
	snprintf(number, sizeof(number), "%.*s", (int)strcspn(at, "\""), at);
	if (is_number(number))
		tell(agent, node, number);
}

void
control_origin(struct request *r)
{
	const char *number = request_text_arg(r, "number");
	struct execute *ex = r->agent->execute;

	if (state_member_named(&r->agent->state, r->remote_node) == NULL ||
	    !is_number(number)) {
		request_result(r, EXIT_REFUSED, "that is no address of a "
		    "member", NULL, NULL);
		return;
	}
	if (ex != NULL && ex->origins != NULL)
		note(ex->origins, r->remote_node, number, ORIGIN_AGENT);
	request_result(r, EXIT_DONE, "", NULL, NULL);
}

/* ---- the file ---- */

static void
save_run(uv_work_t *req)
{
	struct saving *saving = req->data;

	saving->result = join_write_file(saving->path, saving->text,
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
	free_if_over(origins);
}

static void
save(struct origins *origins)
{
	struct saving *saving = calloc(1, sizeof(*saving));

	if (saving == NULL)
		return;
	saving->req.data = saving;
	saving->origins = origins;
	join_path(origins->agent, saving->path, sizeof(saving->path),
	    FILE_NAME);
	origin_format(&origins->table, saving->text, sizeof(saving->text));
	origins->saving = uv_queue_work(origins->agent->loop, &saving->req,
	    save_run, save_done) == 0;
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
	char text[ORIGINS_MAX * LINE_MAX_LEN];

	if (origins == NULL)
		return NULL;
	origins->agent = agent;
	join_path(agent, path, sizeof(path), FILE_NAME);
	if (join_read_file(path, text, sizeof(text), errmsg) == 0)
		origin_parse(&origins->table, text, agent->now);
	return origins;
}

void
origins_turn(struct agent *agent)
{
	struct execute *ex = agent->execute;

	if (ex == NULL || !agent->conf.has_postgresql)
		return;
	if (ex->origins == NULL && (ex->origins = begin(agent)) == NULL)
		return;
	look_at_links(ex->origins);
	tell_all(ex->origins);
	if (!ex->origins->looking)
		look_up(ex->origins);
	if (ex->origins->unsaved && !ex->origins->saving)
		save(ex->origins);
}

uint64_t
origins_hash(const struct execute *ex)
{
	return ex->origins != NULL ? ex->origins->version : 0;
}

const struct origin_table *
origins_table(const struct execute *ex)
{
	return ex->origins != NULL ? &ex->origins->table : NULL;
}

void
origins_free(struct origins *origins)
{
	if (origins == NULL)
		return;
	origins->agent = NULL;
	if (origins->looking)
		(void)uv_cancel((uv_req_t *)&origins->lookup);
	free_if_over(origins);
}
