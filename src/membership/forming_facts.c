/*
 * forming_facts.c - what an agent stores about forming, and tells its peers.
 */
#include <stdlib.h>
#include <string.h>

#include "consensus/coordinator.h"
#include "core/texts.h"
#include "core/typed.h"
#include "execute/execute.h"
#include "forming_internal.h"
#include "lib/fail.h"
#include "lib/json_fields.h"
#include "lib/json_text.h"
#include "lib/marker.h"

#define RECORD(type, member) JSON_FIELD(type, struct forming_record, member)
#define FACT(type, member)   JSON_FIELD(type, struct forming_facts, member)
#define ANSWER(type, member) JSON_FIELD(type, struct forming_answer, member)

static const struct json_field record_fields[] = { RECORD(DIGITS, stage),
	RECORD(BYTES, attempt), RECORD(FLAG, is_creator),
	RECORD(FLAG, is_finished), RECORD(FLAG, makes_data),
	RECORD(DIGITS, system_identifier), { 0 } };

static const struct json_field fact_fields[] = { FACT(DIGITS, agent),
	FACT(BYTES, cluster), FACT(BYTES, node), FACT(DIGITS, list),
	FACT(DIGITS, major), FACT(DIGITS, create), FACT(FLAG, is_listed),
	FACT(FLAG, has_state), FACT(FLAG, has_data), FACT(BYTES, cluster_id),
	{ 0 } };

static const struct json_field answer_fields[] = {
	ANSWER(DIGITS, cluster_major), ANSWER(FLAG, is_settled),
	ANSWER(FLAG, refuses_clients), ANSWER(BYTES, peers),
	ANSWER(BYTES, data), ANSWER(BYTES, problem), ANSWER(BYTES, hint), { 0 }
};

static int
read_record(const json_t *json, struct forming_record *record, char *errmsg)
{
	if (json_fields_read(record_fields, json, record, errmsg) != 0)
		return -1;
	if (record->stage > FORMING_FORMED ||
	    (record->stage != FORMING_NONE &&
		strspn(record->attempt, "0123456789abcdef") !=
		    ATTEMPT_SIZE - 1))
		return fail(errmsg, "invalid stage or attempt");
	return 0;
}

json_t *
forming_answer_json(const struct forming_answer *answer)
{
	json_t *json = json_fields_write(answer_fields, answer, 0,
	    json_object());

	json_fields_write(fact_fields, &answer->facts, 0, json);
	return json_fields_write(record_fields, &answer->facts.record, 0, json);
}

int
forming_answer_read(const json_t *json, struct forming_answer *answer,
    char *errmsg)
{
	if (json != NULL &&
	    json_fields_read(answer_fields, json, answer, errmsg) == 0 &&
	    json_fields_read(fact_fields, json, &answer->facts, errmsg) == 0 &&
	    read_record(json, &answer->facts.record, errmsg) == 0)
		return 0;
	memset(answer, 0, sizeof(*answer));
	return -1;
}

int
forming_record_load(struct forming_work *w)
{
	char text[ERRMSG_MAX], why[ERRMSG_MAX];
	int result = marker_read(w->conf.state_dir, MARKER_FORMING, text,
	    sizeof(text), w->errmsg);
	json_t *json;

	if (result != 0)
		return result == FILE_MISSING ? 0 : -1;
	json = json_loads(text, 0, NULL);
	if (read_record(json, &w->stored, why) != 0)
		result = fail(w->errmsg, "file \"%s\" is damaged: %s",
		    MARKER_PATH(w->conf.state_dir, MARKER_FORMING), why);
	json_decref(json);
	return result;
}

int
forming_record_store(struct forming_work *w,
    const struct forming_record *record)
{
	char *text = json_line(json_fields_write(record_fields, record, 0,
	    json_object()));
	int result;

	if (text == NULL)
		return fail(w->errmsg, "out of memory");
	result = record->stage == FORMING_NONE ?
	    marker_remove(w->conf.state_dir, MARKER_FORMING, w->errmsg) :
	    marker_write(w->conf.state_dir, MARKER_FORMING, text, w->errmsg);
	if (result == 0)
		w->stored = *record;
	free(text);
	return result;
}

/* Order, case and an omitted default port make no difference. */
static void
describe_list(const struct conf *conf, struct forming_answer *own)
{
	char host[ADDRESS_MAX_LEN + 1], lower[ADDRESS_MAX_LEN + 1], port[16];
	char errmsg[ERRMSG_MAX];

	own->facts.list = 0;
	own->peers[0] = '\0';
	for (unsigned i = 0; i < conf->peer_count; i++) {
		uint64_t hash;

		(void)conf_split_address(conf->peers[i], "7432", host,
		    sizeof(host), port, sizeof(port), errmsg);
		hash = fnv_add_text(fnv_add_text(FNV_BEGIN,
					typed_word(host, lower, sizeof(lower))),
		    port);
		/* Similar names have hashes whose plain sums can be equal. */
		own->facts.list += fnv_add(FNV_BEGIN, &hash, sizeof(hash));
		text_join(own->peers, sizeof(own->peers), ", ", "%s",
		    conf->peers[i]);
	}
}

bool
forming_has_all_peers(const struct forming *f)
{
	const struct state *state = &f->local->state;
	uint32_t ready = 0;

	for (uint32_t i = 0; i < state->member_count; i++)
		ready += state->members[i].phase == MEMBER_READY;
	return state_phase(state) == REIGN_OPEN &&
	    ready >= f->local->conf.peer_count && state->sync_settled &&
	    (state->sync.k > 0 || state_data_members(state) == 1 ||
		state->settings.durability == DURABILITY_ASYNC);
}

static bool
is_settled(const struct forming *f)
{
	const struct state *state = &f->local->state;
	uint32_t voters = 0;

	for (uint32_t i = 0; i < state->member_count; i++)
		voters += state->members[i].voter;
	return raftio_may_decide(f->local->raftio) &&
	    forming_has_all_peers(f) &&
	    voters >= coordinator_voters_wanted(f->parts->coordinator);
}

void
forming_describe_self(struct forming *f)
{
	const struct membership *membership = f->parts->membership;
	const struct local *local = f->local;
	const struct conf *conf = &local->conf;
	struct forming_facts *facts = &f->own.facts;

	memcpy(facts->cluster, conf->cluster, sizeof(facts->cluster));
	memcpy(facts->node, conf->node, sizeof(facts->node));
	describe_list(conf, &f->own);
	facts->create = strcmp(conf->create, "yes") == 0 ? CREATE_YES :
	    strcmp(conf->create, "no") == 0		 ? CREATE_NO :
							   CREATE_AUTO;
	facts->has_state = local->peers != NULL || local_self(local) != 0 ||
	    local->lost_state;
	facts->has_data = !facts->has_state &&
	    facts->record.stage != FORMING_CREATING &&
	    (f->own.data[0] != '\0' || membership->bootstrap.running > 0);
	if (local_self(local) != 0)
		text_hex(facts->cluster_id,
		    raftio_identity(local->raftio)->cluster_id,
		    ATTEMPT_SIZE / 2);
	f->own.cluster_major = local->state.pg_major;
	if (facts->has_state && conf->has_postgresql &&
	    local->state.pg_major != 0)
		facts->major = local->state.pg_major;
	f->own.is_settled = is_settled(f);
	f->is_opening = f->is_opening && guarded_is_running(f->parts->server) &&
	    !execute_is_reloaded(f->parts->server->execute);
	f->own.refuses_clients = facts->has_state &&
	    (facts->record.stage != FORMING_NONE || f->is_opening);
}
