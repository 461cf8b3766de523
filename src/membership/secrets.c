/*
 * secrets.c - the secrets that every member holds, and how they get there.
 *
 * Secrets travel only inside a link to the pinned key of a member, never on a
 * command line, in an environment, in the replicated state or in a log.  The
 * state names each by a mark, so that nobody takes one that was not agreed
 * upon, whoever sends it.  The files are read and written by the one thread of
 * WORKERS_STATE, in the order of the changes; see secrets_files.c.
 */
#include "membership/secrets.h"

#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "certificate_files.h"
#include "core/member_identity.h"
#include "lib/background.h"
#include "lib/log.h"
#include "membership/certificate.h"
#include "net/password.h"
#include "secrets_files.h"

#define ASK_EVERY_MS 1000

/* The entry that changed any of them last. */
static uint64_t
last_change(const struct state *state)
{
	uint64_t index = 0;
	unsigned i;

	for (i = 0; i < SECRET_COUNT; i++)
		if (state->secrets[i].index > index)
			index = state->secrets[i].index;
	return index;
}

static bool
is_current(const struct held_secrets *held)
{
	return held->seen == last_change(&held->local->state);
}

static void
take_found(struct held_secrets *held, struct secrets_found *found)
{
	held->missing = found->missing;
	held->next_missing = found->next_missing;
	held->local->password_mark = found->password_mark;
	memcpy(held->local->password, found->password, sizeof(found->password));
	explicit_bzero(found, sizeof(*found));
}

void
secrets_look(struct held_secrets *held)
{
	const struct state *state = &held->local->state;
	struct secrets_found found;

	secrets_files_check(&held->local->conf, state->secrets, &found);
	take_found(held, &found);
	held->seen = held->queued = last_change(state);
}

/* ---- the files follow the agreed state ---- */

struct secrets_update {
	struct held_secrets *held;
	struct conf conf;
	struct secret agreed[SECRET_COUNT];
	uint64_t change; /* the last entry that changed agreed */
	bool keep_next[SECRET_COUNT];
	bool has_links;
	/* A secret to be stored first, if from is not "". */
	char from[NAME_MAX_LEN + 1];
	struct wire_secret received;
	bool received_is_next;
	/* The results. */
	struct secrets_found found;
	struct certificate_files trusted; /* if the CAs have changed */
};

static int
update_run(void *job, char *errmsg)
{
	struct secrets_update *u = job;
	const struct secret *wanted = &u->agreed[u->received.kind];
	unsigned i;

	if (u->from[0] != '\0')
		secrets_files_take(&u->conf, &u->received, u->received_is_next,
		    u->received_is_next ? wanted->next : wanted->mark, u->from);
	for (i = 0; i < SECRET_COUNT; i++)
		secrets_files_follow(
		    &u->conf, i, &u->agreed[i], u->keep_next[i]);
	if (secrets_files_trust(&u->conf, &u->agreed[SECRET_CA]) &&
	    u->has_links &&
	    certificate_files_load(&u->conf, &u->trusted, errmsg) != 0)
		log_error("join", "%s", errmsg);
	secrets_files_check(&u->conf, u->agreed, &u->found);
	return 0;
}

static void
update_done(void *job, const char *error)
{
	struct secrets_update *u = job;
	struct held_secrets *held = u->held;

	if (u->from[0] != '\0')
		held->receiving[u->received.kind][u->received_is_next] = false;
	held->updates--;
	if (error == NULL) {
		if (u->trusted.ssl != NULL)
			certificate_use(held->certificate, &u->trusted);
		take_found(held, &u->found);
		held->seen = u->change;
	} else
		held->queued = held->seen; /* so it is tried again */
	held->certificate->ca_is_changing = held->seen != held->queued;
	local_ask_turn(held->local, TURN_REPORT);
}

/*
 * An entry that is not applied yet may offer a secret that only this node has,
 * also after the coordinator has changed or this agent was restarted.
 */
static bool
may_be_offered(const struct held_secrets *held)
{
	return held->local->state.applied <
	    raft_last_index(raftio_raft(held->local->raftio));
}

/* u is all zero, except for a secret that was received. */
static void
update_begin(struct held_secrets *held, struct secrets_update *u)
{
	unsigned i;

	u->held = held;
	u->conf = held->local->conf;
	memcpy(u->agreed, held->local->state.secrets, sizeof(u->agreed));
	u->change = last_change(&held->local->state);
	u->has_links = held->local->peers != NULL;
	held->undecided = may_be_offered(held);
	for (i = 0; i < SECRET_COUNT; i++)
		u->keep_next[i] = held->made[i] || held->undecided;
	held->updates++;
	held->writes++;
	held->queued = u->change;
	held->certificate->ca_is_changing = held->seen != held->queued;
	background_start(held->local->loop, NULL, WORKERS_STATE, update_run,
	    update_done, u, sizeof(*u));
}

void
secrets_follow(struct held_secrets *held)
{
	update_begin(held, &(struct secrets_update){ 0 });
}

/* ---- from one to another ---- */

struct secrets_sending {
	struct held_secrets *held;
	uint32_t member_id;
	bool has_next[SECRET_COUNT];
	struct wire_secret present[SECRET_COUNT], next[SECRET_COUNT];
};

static int
sending_run(void *job, char *errmsg)
{
	struct secrets_sending *s = job;
	const struct conf *conf = &s->held->local->conf;
	unsigned i;

	(void)errmsg;
	for (i = 0; i < SECRET_COUNT; i++) {
		secrets_files_read(conf, i, false, &s->present[i]);
		if (s->has_next[i])
			secrets_files_read(conf, i, true, &s->next[i]);
	}
	return 0;
}

static void
send_one(const struct secrets_sending *s, const struct wire_secret *secret)
{
	static uint8_t memory[FRAME_MAX];
	struct buf buf;

	if (!secrets_is_whole(secret, 0))
		return;
	buf_init(&buf, memory, sizeof(memory));
	wire_put_secret(&buf, secret);
	if (!buf.failed)
		(void)local_send(s->held->local, s->member_id, FRAME_SECRET,
		    buf.data, buf.len);
	explicit_bzero(memory, buf.len);
}

static void
sending_done(void *job, const char *error)
{
	struct secrets_sending *s = job;
	unsigned i;

	s->held->sendings--;
	for (i = 0; i < SECRET_COUNT && error == NULL; i++) {
		send_one(s, &s->present[i]);
		send_one(s, &s->next[i]);
	}
}

/* Any member may become a voter, and any voter coordinator: all of them. */
void
secrets_send(struct held_secrets *held, const struct member *member)
{
	struct secrets_sending s = { .held = held, .member_id = member->id };
	unsigned i;

	/* A member asks again for as long as it lacks a secret. */
	if (held->sendings >= MEMBERS_MAX)
		return;
	log_info(
	    "join", "sending the secrets of the cluster to %s", member->name);
	for (i = 0; i < SECRET_COUNT; i++)
		s.has_next[i] = held->local->state.secrets[i].next != 0;
	held->sendings++;
	background_start(held->local->loop, NULL, WORKERS_STATE, sending_run,
	    sending_done, &s, sizeof(s));
}

/* Only what is lacking, and only what was agreed upon. */
static void
take(struct held_secrets *held, const char *from,
    const struct wire_secret *secret)
{
	const struct secret *agreed = &held->local->state.secrets[secret->kind];
	bool next = agreed->next != 0 &&
	    secrets_mark(secret->text[0]) == agreed->next;
	struct secrets_update u = { .received_is_next = next };

	if (!secrets_is_whole(secret, next ? agreed->next : agreed->mark) ||
	    held->receiving[secret->kind][next])
		return;
	snprintf(u.from, sizeof(u.from), "%s", from);
	u.received = *secret;
	held->receiving[secret->kind][next] = true;
	update_begin(held, &u);
	explicit_bzero(&u.received, sizeof(u.received));
}

void
secrets_frame(struct held_secrets *held, const char *from, const uint8_t *data,
    size_t len)
{
	struct wire_secret secret;
	struct reader reader;

	reader_init(&reader, data, len);
	if (wire_get_secret(&reader, &secret) == 0) {
		if (welcome_takes_secrets(held->missing || held->next_missing ||
			    !is_current(held),
			state_member(&held->local->state,
			    local_coordinator(held->local)),
			held->local->conf.node, from))
			take(held, from, &secret);
		else
			log_debug("join", "%s sent a cluster secret (a key or "
			    "password) that this node did not request", from);
	}
	explicit_bzero(&secret, sizeof(secret));
}

/* ---- a coordinator that lacks some itself ---- */

/* Each of the others in turn: one of them has what a majority agreed to. */
static void
ask_a_member(struct held_secrets *held)
{
	if (local_coordinator(held->local) != local_self(held->local) ||
	    held->local->link_count == 0 ||
	    (!monotime_is_never(held->asked) && monotime_diff_ms(
	    held->local->now, held->asked) < ASK_EVERY_MS))
		return;
	held->asked = held->local->now;
	node_ask(held->asker, held->local->links[
	    held->turns++ % held->local->link_count].node, "secrets",
	    json_object(), NULL, NULL);
}

void
secrets_turn(struct held_secrets *held)
{
	if (local_self(held->local) == 0 || held->local->peers == NULL)
		return;
	if (held->queued != last_change(&held->local->state) ||
	    (held->undecided && held->updates == 0 && !may_be_offered(held)))
		secrets_follow(held);
	if (held->missing || held->next_missing)
		ask_a_member(held);
}

void
secrets_fill_report(const struct held_secrets *held, struct report *report)
{
	unsigned i;

	report->secrets_missing = held->missing;
	/* What has just been agreed has not been looked for yet. */
	report->next_missing = held->next_missing || !is_current(held);
	/* A secret that is being overwritten here must not come into force. */
	for (i = 0; i < SECRET_COUNT; i++)
		if (held->made[i] && held->local->state.secrets[i].next != 0)
			report->next_missing = true;
}
