/*
 * forming_rule.c - how agents without state become one cluster.
 */
#include "core/forming_rule.h"

#include <string.h>

#include "core/mutant.h"

#define PEERS_MIN 3

struct forming_case {
	const struct forming_input *in;
	const struct forming_record *own;
	struct forming_verdict verdict;
};

typedef bool peer_test(const struct forming_facts *peer,
    const struct forming_facts *other);

/* ---- what a peer is, compared with another ---- */

static bool
is_silent(const struct forming_facts *peer, const struct forming_facts *other)
{
	(void)other;
	return peer->agent == 0;
}

static bool
is_same_agent(const struct forming_facts *peer,
    const struct forming_facts *other)
{
	return peer->agent == other->agent;
}

static bool
has_other_name(const struct forming_facts *peer,
    const struct forming_facts *other)
{
	return strcmp(peer->cluster, other->cluster) != 0;
}

static bool
has_other_list(const struct forming_facts *peer,
    const struct forming_facts *other)
{
	return peer->list != other->list && !RULE_OFF("form-same-list");
}

static bool
is_unlisted(const struct forming_facts *peer, const struct forming_facts *other)
{
	(void)other;
	return !peer->is_listed;
}

static bool
has_same_node(const struct forming_facts *peer,
    const struct forming_facts *other)
{
	return strcmp(peer->node, other->node) == 0;
}

static bool
has_data(const struct forming_facts *peer, const struct forming_facts *other)
{
	(void)other;
	return peer->has_data && !RULE_OFF("form-no-data");
}

static bool
has_other_major(const struct forming_facts *peer,
    const struct forming_facts *other)
{
	return peer->major != other->major && peer->major != 0 &&
	    other->major != 0;
}

static bool
is_member(const struct forming_facts *peer, const struct forming_facts *other)
{
	return peer->has_state && !has_other_name(peer, other) &&
	    (peer->record.stage == FORMING_NONE ||
		peer->record.stage == FORMING_FORMED);
}

static bool
is_of_other_cluster(const struct forming_facts *peer,
    const struct forming_facts *other)
{
	return is_member(peer, other) && is_member(other, other) &&
	    peer->cluster_id[0] != '\0' && other->cluster_id[0] != '\0' &&
	    strcmp(peer->cluster_id, other->cluster_id) != 0;
}

static bool
has_begun(const struct forming_facts *peer, const struct forming_facts *other)
{
	(void)other;
	return peer->has_state || peer->record.stage > FORMING_PROMISED;
}

/* The remaining tests are about the attempt of the other node. */
static bool
takes_part(const struct forming_facts *peer, const struct forming_facts *other)
{
	return peer->record.stage < FORMING_QUITTING &&
	    strcmp(peer->record.attempt, other->record.attempt) == 0;
}

static bool
stays_out(const struct forming_facts *peer, const struct forming_facts *other)
{
	return !takes_part(peer, other);
}

static bool
is_creator(const struct forming_facts *peer, const struct forming_facts *other)
{
	return takes_part(peer, other) && peer->record.is_creator;
}

static bool
has_not_joined(const struct forming_facts *peer,
    const struct forming_facts *other)
{
	return strcmp(peer->cluster_id, other->record.attempt) != 0;
}

static bool
is_formed(const struct forming_facts *peer, const struct forming_facts *other)
{
	return is_member(peer, other) && !has_not_joined(peer, other);
}

static bool
is_not_formed(const struct forming_facts *peer,
    const struct forming_facts *other)
{
	return !is_formed(peer, other);
}

static bool
admits(const struct forming_facts *peer, const struct forming_facts *other)
{
	return is_formed(peer, other) && peer->record.stage == FORMING_NONE;
}

static bool
is_finished(const struct forming_facts *peer, const struct forming_facts *other)
{
	return is_formed(peer, other) && peer->record.is_finished;
}

/* ---- verdicts ---- */

static const struct forming_facts *
find(const struct forming_input *in, peer_test *test)
{
	for (unsigned i = 0; i < in->count; i++)
		if (test(&in->peers[i], &in->self))
			return &in->peers[i];
	return NULL;
}

static const struct forming_facts *
find_pair(const struct forming_input *in, peer_test *test)
{
	for (unsigned i = 0; i < in->count; i++)
		for (unsigned k = 0; k < i; k++)
			if (test(&in->peers[i], &in->peers[k]))
				return &in->peers[i];
	return NULL;
}

/* Sets the reason, and returns true if there is such a peer. */
static bool
because(struct forming_case *c, enum forming_reason reason,
    const struct forming_facts *peer)
{
	c->verdict.reason = reason;
	c->verdict.peer = peer;
	return peer != NULL;
}

static void
take_step(struct forming_case *c, enum forming_step step,
    enum forming_stage stage)
{
	c->verdict.step = step;
	if (stage == FORMING_NONE)
		memset(&c->verdict.record, 0, sizeof(c->verdict.record));
	c->verdict.record.stage = stage;
}

static void
follow(struct forming_case *c, enum forming_step step,
    const struct forming_facts *peer)
{
	c->verdict.step = step;
	c->verdict.record = peer->record;
	c->verdict.record.is_creator = c->verdict.record.makes_data = false;
}

/* An agent that answers for two entries may hide one that is silent. */
static bool
misses_answer(struct forming_case *c)
{
	return because(c, FORMING_silent, find(c->in, is_silent)) ||
	    (!RULE_OFF("form-distinct") &&
		because(c, FORMING_twice, find_pair(c->in, is_same_agent)));
}

/* Prefers create = "yes", then "auto", then the first name. */
static const struct forming_facts *
first_data_node(const struct forming_input *in)
{
	const struct forming_facts *first = NULL;
	int best = 0;

	for (const struct forming_facts *peer = in->peers;
	     peer < in->peers + in->count; peer++) {
		const int rank = (peer->create == CREATE_YES) -
		    (peer->create == CREATE_NO);

		if (peer->major != 0 &&
		    (first == NULL || rank > best ||
			(rank == best &&
			    strcmp(peer->node, first->node) < 0))) {
			first = peer;
			best = rank;
		}
	}
	return first;
}

/* Returns the peer that is to create a cluster, or NULL if none may. */
static const struct forming_facts *
choose_creator(struct forming_case *c)
{
	const struct forming_input *in = c->in;
	const struct forming_facts *first = first_data_node(in),
				   *forbidding = NULL;
	bool is_wanted = false;

	if (misses_answer(c) ||
	    because(c, FORMING_other_name, find(in, has_other_name)) ||
	    because(c, FORMING_other_list, find(in, has_other_list)) ||
	    because(c, FORMING_unlisted,
		find(in, is_same_agent) == NULL ? &in->self :
						  find(in, is_unlisted)) ||
	    because(c, FORMING_same_name, find_pair(in, has_same_node)) ||
	    because(c, FORMING_data, find(in, has_data)) ||
	    because(c, FORMING_other_major, find_pair(in, has_other_major)))
		return NULL;
	for (const struct forming_facts *peer = in->peers;
	     peer < in->peers + in->count; peer++) {
		is_wanted |= peer->create == CREATE_YES;
		if (peer->create == CREATE_NO)
			forbidding = peer;
	}
	if (!is_wanted && forbidding != NULL)
		because(c, FORMING_forbidden, forbidding);
	else if (!is_wanted && in->count < PEERS_MIN && !RULE_OFF("form-three"))
		because(c, FORMING_too_few, NULL);
	else if (first == NULL || first->create == CREATE_NO)
		because(c, FORMING_no_creator, NULL);
	else if (find(in, has_begun) != NULL)
		because(c, FORMING_again, NULL);
	else
		return first;
	return NULL;
}

static void
decide_empty(struct forming_case *c)
{
	const struct forming_input *in = c->in;
	const struct forming_facts *peer;

	if (because(c, FORMING_two_clusters,
		find_pair(in, is_of_other_cluster)))
		return;
	for (unsigned i = 0; i < in->count; i++) {
		peer = &in->peers[(in->round + i) % in->count];
		if (is_member(peer, &in->self) &&
		    (in->self.is_listed ||
			peer->record.stage == FORMING_NONE)) {
			because(c, FORMING_joining, peer);
			follow(c, FORMING_JOIN, peer);
			return;
		}
	}
	if ((peer = choose_creator(c)) == NULL)
		return;
	because(c, FORMING_promise, peer);
	if (is_same_agent(peer, &in->self)) {
		take_step(c, FORMING_PROMISE, FORMING_PROMISED);
		memcpy(c->verdict.record.attempt, in->new_attempt,
		    ATTEMPT_SIZE);
		c->verdict.record.is_creator = true;
	} else if (peer->record.is_creator)
		follow(c, FORMING_PROMISE, peer);
}

/*
 * A member first only announces that it gives up, because another may have
 * stored just now that the cluster is formed.
 */
static void
give_up(struct forming_case *c)
{
	because(c, FORMING_again, NULL);
	if (c->own->stage == FORMING_PROMISED)
		take_step(c, FORMING_STORE, FORMING_NONE);
	else if (c->in->self.has_state && !RULE_OFF("form-quit-first"))
		take_step(c, FORMING_STORE, FORMING_QUITTING);
	else
		take_step(c, FORMING_DISCARD, FORMING_DISCARDING);
}

static void
decide_creator(struct forming_case *c)
{
	const struct forming_input *in = c->in;
	const struct forming_facts *absent = find(in, stays_out), *chosen;

	if (c->own->stage == FORMING_PROMISED) {
		chosen = choose_creator(c);
		if (chosen == NULL || !is_same_agent(chosen, &in->self))
			give_up(c);
		else if (!because(c, FORMING_promise, absent) ||
		    RULE_OFF("form-all-promise")) {
			because(c, FORMING_creating, chosen);
			take_step(c, FORMING_CREATE, FORMING_CREATING);
		}
	} else if (absent != NULL || !in->self.has_state)
		give_up(c);
	else if (!because(c, FORMING_members, find(in, has_not_joined))) {
		because(c, FORMING_settling, NULL);
		if (in->is_settled || RULE_OFF("form-settled"))
			take_step(c, FORMING_STORE, FORMING_FORMED);
	}
}

/* Every peer has answered, and none has stored that the cluster is formed. */
static void
decide_attempt(struct forming_case *c)
{
	const struct forming_input *in = c->in;
	const struct forming_facts *creator = find(in, is_creator);

	if (c->own->stage == FORMING_QUITTING) {
		because(c, FORMING_again, NULL);
		if (find(in, takes_part) == NULL)
			take_step(c, FORMING_DISCARD, FORMING_DISCARDING);
	} else if (creator == NULL || in->is_removed || in->self.has_data)
		give_up(c);
	else if (c->own->is_creator)
		decide_creator(c);
	else if (creator->record.stage != FORMING_STARTED) {
		if (!because(c, FORMING_promise, find(in, stays_out)))
			because(c, FORMING_creating, creator);
	} else if (!in->self.has_state) {
		because(c, FORMING_joining, creator);
		follow(c, FORMING_JOIN, creator);
	} else if (!because(c, FORMING_members, find(in, has_not_joined)))
		because(c, FORMING_settling, NULL);
}

static bool
majority_is_finished(const struct forming_input *in)
{
	unsigned count = 0;

	for (const struct forming_facts *peer = in->peers;
	     peer < in->peers + in->count; peer++)
		count += is_formed(peer, &in->self) && peer->record.is_finished;
	return count > in->count / 2 || RULE_OFF("form-finish-known");
}

static void
decide_formed(struct forming_case *c)
{
	const struct forming_input *in = c->in;
	const struct forming_facts *first = first_data_node(in);
	const bool is_first = first != NULL && is_same_agent(first, &in->self);
	const bool lacks_peer = !RULE_OFF("form-all-stored") &&
	    (misses_answer(c) ||
		because(c, FORMING_storing, find(in, is_not_formed)));

	if (find(in, admits) != NULL ||
	    (c->own->is_finished && (is_first || lacks_peer) &&
		majority_is_finished(in))) {
		because(c, FORMING_opening, &in->self);
		take_step(c, FORMING_STORE, FORMING_NONE);
	} else if (!c->own->is_finished && find(in, is_finished) != NULL) {
		because(c, FORMING_opening, &in->self);
		take_step(c, FORMING_STORE, FORMING_FORMED);
		c->verdict.record.is_finished = true;
	} else if (lacks_peer)
		return;
	else if (c->own->is_finished)
		because(c, FORMING_opening, first);
	else if (!in->is_settled)
		because(c, FORMING_settling, NULL);
	else if (because(c, FORMING_finishing, first) && is_first) {
		take_step(c, FORMING_FINISH, FORMING_FORMED);
		c->verdict.record.is_finished = true;
	}
}

/* The operator has run `init`, or a node has not got as far as joining. */
static bool
has_void_record(const struct forming_facts *self)
{
	if (!self->has_state)
		return self->record.stage == FORMING_FORMED;
	return !RULE_OFF("form-own-state") &&
	    (self->record.stage == FORMING_PROMISED ||
		(self->cluster_id[0] != '\0' && has_not_joined(self, self)));
}

struct forming_verdict
forming_decide(const struct forming_input *in)
{
	const struct forming_facts *self = &in->self;
	struct forming_case c = { in, &self->record,
		{ .record = self->record } };
	const uint32_t stage = self->record.stage;

	if (stage == FORMING_NONE && self->has_state)
		because(&c, FORMING_formed, NULL);
	else if (stage == FORMING_NONE ||
	    (stage == FORMING_FORMED && !self->has_state &&
		find(in, is_member) != NULL))
		decide_empty(&c);
	else if (has_void_record(self))
		take_step(&c, FORMING_STORE, FORMING_NONE);
	else if (stage == FORMING_CREATING || stage == FORMING_DISCARDING) {
		because(&c, FORMING_again, NULL);
		take_step(&c, FORMING_DISCARD, FORMING_DISCARDING);
	} else if (stage == FORMING_FORMED)
		decide_formed(&c);
	else if (!self->has_state && find(in, is_member) != NULL)
		give_up(&c);
	else if (find(in, is_formed) != NULL && !RULE_OFF("form-spreads")) {
		because(&c, FORMING_storing, self);
		take_step(&c, FORMING_STORE, FORMING_FORMED);
	} else if (!misses_answer(&c) || RULE_OFF("form-silence"))
		decide_attempt(&c);
	return c.verdict;
}

bool
forming_made_data(const struct forming_record *record,
    const struct forming_data *data)
{
	if (RULE_OFF("form-own-data"))
		return true;
	if (data->system_identifier == 0)
		return record->makes_data || data->is_copy;
	if (record->system_identifier == 0)
		return record->makes_data && data->is_new;
	return data->system_identifier == record->system_identifier;
}

bool
forming_may_delete(bool has_run, bool has_tables)
{
	return !has_run || !has_tables || RULE_OFF("form-tables-kept");
}
