/*
 * state_codec.c - the whole state as bytes, and the parts of it that commands
 * carry as well.
 *
 * The format begins with the level it was written at; one that is not known
 * fails to decode: the binary is too old for this cluster.
 */
#include "state_codec.h"

#include <stdio.h>
#include <string.h>

/* ---- parts ---- */

bool
codec_get_bool(struct reader *reader)
{
	uint8_t value = reader_get_u8(reader);

	if (value > 1)
		reader->failed = true;
	return value == 1;
}

void
codec_put_position(struct buf *buf, struct position position)
{
	buf_put_u64(buf, position.epoch);
	buf_put_u64(buf, position.lsn.value);
}

void
codec_get_position(struct reader *reader, struct position *position)
{
	position->epoch = reader_get_u64(reader);
	position->lsn.value = reader_get_u64(reader);
}

void
codec_put_list(struct buf *buf, const struct sync_list *list)
{
	uint8_t i;

	buf_put_u8(buf, list->k);
	buf_put_u8(buf, list->count);
	for (i = 0; i < list->count; i++) {
		buf_put_u32(buf, list->names[i].member_id);
		buf_put_u32(buf, list->names[i].incarnation);
	}
}

void
codec_get_list(struct reader *reader, struct sync_list *list)
{
	uint8_t i;

	memset(list, 0, sizeof(*list));
	list->k = reader_get_u8(reader);
	list->count = reader_get_u8(reader);
	if (list->count > SYNC_MAX || list->k > SYNC_MAX) {
		reader->failed = true;
		list->count = 0;
		return;
	}
	for (i = 0; i < list->count; i++) {
		list->names[i].member_id = reader_get_u32(reader);
		list->names[i].incarnation = reader_get_u32(reader);
	}
}

void
codec_put_member(struct buf *buf, const struct member *member)
{
	buf_put_u32(buf, member->id);
	buf_put_u32(buf, member->incarnation);
	buf_put_u8(buf, member->phase);
	buf_put_u8(buf, member->voter);
	buf_put_u8(buf, member->has_data);
	buf_put_u8(buf, member->no_failover);
	buf_put_u8(buf, member->no_sync);
	buf_put_u32(buf, (uint32_t)member->priority);
	buf_put_u32(buf, member->upstream_id);
	buf_put_u32(buf, member->apply_delay_ms);
	buf_put_u8(buf, member->direct);
	buf_put_u64(buf, (uint64_t)member->direct_us);
	buf_put_u8(buf, member->lagging);
	buf_put_u64(buf, (uint64_t)member->lagging_us);
	buf_put_string(buf, member->name);
	buf_put_string(buf, member->address);
	buf_put_string(buf, member->pg_address);
	buf_put_bytes(buf, member->key_hash, sizeof(member->key_hash));
	buf_put_u64(buf, member->ready_index);
	buf_put_u8(buf, member->leaving);
	buf_put_u64(buf, member->renewed_for);
	buf_put_u64(buf, member->store_generation);
	buf_put_u32(buf, member->reclone);
	buf_put_u32(buf, member->reclone_tries);
	buf_put_u64(buf, (uint64_t)member->reclone_us);
	buf_put_u64(buf, member->key_ordered);
	buf_put_bytes(buf, member->next_key, sizeof(member->next_key));
	buf_put_u8(buf, member->slot);
	buf_put_u64(buf, (uint64_t)member->away_us);
	buf_put_u64(buf, (uint64_t)member->maintenance_us);
}

void
codec_get_member(struct reader *reader, struct member *member)
{
	memset(member, 0, sizeof(*member));
	member->id = reader_get_u32(reader);
	member->incarnation = reader_get_u32(reader);
	member->phase = reader_get_u8(reader);
	member->voter = codec_get_bool(reader);
	member->has_data = codec_get_bool(reader);
	member->no_failover = codec_get_bool(reader);
	member->no_sync = codec_get_bool(reader);
	member->priority = (int32_t)reader_get_u32(reader);
	member->upstream_id = reader_get_u32(reader);
	member->apply_delay_ms = reader_get_u32(reader);
	member->direct = reader_get_u8(reader);
	member->direct_us = (int64_t)reader_get_u64(reader);
	member->lagging = codec_get_bool(reader);
	member->lagging_us = (int64_t)reader_get_u64(reader);
	reader_get_string(reader, member->name, sizeof(member->name));
	reader_get_string(reader, member->address, sizeof(member->address));
	reader_get_string(reader, member->pg_address,
	    sizeof(member->pg_address));
	reader_get_bytes(reader, member->key_hash, sizeof(member->key_hash));
	member->ready_index = reader_get_u64(reader);
	member->leaving = codec_get_bool(reader);
	member->renewed_for = reader_get_u64(reader);
	member->store_generation = reader_get_u64(reader);
	member->reclone = reader_get_u32(reader);
	member->reclone_tries = reader_get_u32(reader);
	member->reclone_us = (int64_t)reader_get_u64(reader);
	member->key_ordered = reader_get_u64(reader);
	reader_get_bytes(reader, member->next_key, sizeof(member->next_key));
	member->slot = reader_get_u8(reader);
	member->away_us = (int64_t)reader_get_u64(reader);
	member->maintenance_us = (int64_t)reader_get_u64(reader);
}

void
codec_put_settings(struct buf *buf, const struct settings *settings)
{
#define X(field, name, def, min, max, unit, help)			\
	buf_put_u64(buf, (uint64_t)settings->field);
	SETTING_LIST(X)
#undef X
#define X(field, name, escapes, help) buf_put_string(buf, settings->field);
	SETTING_LINE_LIST(X)
#undef X
}

void
codec_get_settings(struct reader *reader, struct settings *settings)
{
#define X(field, name, def, min, max, unit, help)			\
	settings->field = (int64_t)reader_get_u64(reader);
	SETTING_LIST(X)
#undef X
#define X(field, name, escapes, help)					\
	reader_get_string(reader, settings->field, sizeof(settings->field));
	SETTING_LINE_LIST(X)
#undef X
}

void
codec_put_job(struct buf *buf, const struct job *job)
{
	uint8_t i;

	buf_put_u32(buf, job->id);
	buf_put_u8(buf, job->kind);
	buf_put_u8(buf, job->status);
	buf_put_u8(buf, job->step);
	buf_put_u32(buf, job->member_id);
	buf_put_u64(buf, job->epoch);
	buf_put_u8(buf, job->accept_data_loss);
	buf_put_u8(buf, job->witness);
	buf_put_u64(buf, job->step_index);
	buf_put_u64(buf, (uint64_t)job->at_us);
	buf_put_u8(buf, job->primary);
	buf_put_u8(buf, job->alone);
	buf_put_u8(buf, job->left_count);
	for (i = 0; i < job->left_count; i++)
		buf_put_u32(buf, job->left[i]);
	buf_put_string(buf, job->name);
	buf_put_string(buf, job->text);
	buf_put_string(buf, job->args);
}

void
codec_get_job(struct reader *reader, struct job *job)
{
	uint8_t i;

	memset(job, 0, sizeof(*job));
	job->id = reader_get_u32(reader);
	job->kind = reader_get_u8(reader);
	job->status = reader_get_u8(reader);
	job->step = reader_get_u8(reader);
	job->member_id = reader_get_u32(reader);
	job->epoch = reader_get_u64(reader);
	job->accept_data_loss = codec_get_bool(reader);
	job->witness = codec_get_bool(reader);
	job->step_index = reader_get_u64(reader);
	job->at_us = (int64_t)reader_get_u64(reader);
	job->primary = reader_get_u8(reader);
	job->alone = codec_get_bool(reader);
	job->left_count = reader_get_u8(reader);
	if (job->left_count > MEMBERS_MAX) {
		reader->failed = true;
		job->left_count = 0;
	}
	for (i = 0; i < job->left_count; i++)
		job->left[i] = reader_get_u32(reader);
	reader_get_string(reader, job->name, sizeof(job->name));
	reader_get_string(reader, job->text, sizeof(job->text));
	reader_get_string(reader, job->args, sizeof(job->args));
}

void
codec_put_invitation(struct buf *buf, const struct invitation *invitation)
{
	buf_put_string(buf, invitation->name);
	buf_put_bytes(buf, invitation->key_hash,
	    sizeof(invitation->key_hash));
	buf_put_u8(buf, invitation->witness);
	buf_put_u64(buf, (uint64_t)invitation->until_us);
}

void
codec_get_invitation(struct reader *reader, struct invitation *invitation)
{
	memset(invitation, 0, sizeof(*invitation));
	reader_get_string(reader, invitation->name, sizeof(invitation->name));
	reader_get_bytes(reader, invitation->key_hash,
	    sizeof(invitation->key_hash));
	invitation->witness = codec_get_bool(reader);
	invitation->until_us = (int64_t)reader_get_u64(reader);
}

/* ---- the whole state ---- */

static void
put_cover(struct buf *buf, const struct cover *cover)
{
	uint8_t i;

	buf_put_u64(buf, cover->epoch);
	buf_put_u32(buf, cover->primary_id);
	buf_put_u64(buf, cover->next_epoch);
	buf_put_u64(buf, cover->next_begin.value);
	buf_put_u8(buf, cover->k);
	buf_put_u8(buf, cover->count);
	for (i = 0; i < cover->count; i++) {
		buf_put_u32(buf, cover->names[i].member_id);
		buf_put_u32(buf, cover->names[i].incarnation);
	}
}

static void
get_cover(struct reader *reader, struct cover *cover)
{
	uint8_t i;

	memset(cover, 0, sizeof(*cover));
	cover->epoch = reader_get_u64(reader);
	cover->primary_id = reader_get_u32(reader);
	cover->next_epoch = reader_get_u64(reader);
	cover->next_begin.value = reader_get_u64(reader);
	cover->k = reader_get_u8(reader);
	cover->count = reader_get_u8(reader);
	if (cover->count > SYNC_MAX || cover->k > SYNC_MAX) {
		reader->failed = true;
		cover->count = 0;
		return;
	}
	for (i = 0; i < cover->count; i++) {
		cover->names[i].member_id = reader_get_u32(reader);
		cover->names[i].incarnation = reader_get_u32(reader);
	}
}

static void
put_record(struct buf *buf, const struct record *record)
{
	buf_put_u8(buf, record->cause);
	buf_put_u32(buf, record->from_id);
	buf_put_u64(buf, (uint64_t)record->begun_us);
	buf_put_u32(buf, record->detect_ms);
	buf_put_u32(buf, record->seal_ms);
	buf_put_u32(buf, record->promote_ms);
	buf_put_u32(buf, record->commit_ms);
	buf_put_u32(buf, record->followers_ms);
	buf_put_u64(buf, record->lost_bytes);
	buf_put_u64(buf, record->event_id);
}

static void
get_record(struct reader *reader, struct record *record)
{
	record->cause = reader_get_u8(reader);
	record->from_id = reader_get_u32(reader);
	record->begun_us = (int64_t)reader_get_u64(reader);
	record->detect_ms = reader_get_u32(reader);
	record->seal_ms = reader_get_u32(reader);
	record->promote_ms = reader_get_u32(reader);
	record->commit_ms = reader_get_u32(reader);
	record->followers_ms = reader_get_u32(reader);
	record->lost_bytes = reader_get_u64(reader);
	record->event_id = reader_get_u64(reader);
}

static void
put_reign(struct buf *buf, const struct reign *reign)
{
	buf_put_u64(buf, reign->epoch);
	buf_put_u32(buf, reign->primary_id);
	buf_put_u32(buf, reign->primary_incarnation);
	buf_put_u32(buf, reign->timeline);
	buf_put_u64(buf, reign->parent);
	buf_put_u64(buf, reign->begin_lsn.value);
	buf_put_u8(buf, reign->begin_moved);
	buf_put_u8(buf, reign->opened);
	buf_put_u8(buf, reign->lossy);
	buf_put_string(buf, reign->name);
	put_record(buf, &reign->record);
}

static void
get_reign(struct reader *reader, struct reign *reign)
{
	reign->epoch = reader_get_u64(reader);
	reign->primary_id = reader_get_u32(reader);
	reign->primary_incarnation = reader_get_u32(reader);
	reign->timeline = reader_get_u32(reader);
	reign->parent = reader_get_u64(reader);
	reign->begin_lsn.value = reader_get_u64(reader);
	reign->begin_moved = codec_get_bool(reader);
	reign->opened = codec_get_bool(reader);
	reign->lossy = codec_get_bool(reader);
	reader_get_string(reader, reign->name, sizeof(reign->name));
	get_record(reader, &reign->record);
}

static void
put_tallies(struct buf *buf, const struct state *state)
{
	const struct phase_tally *tally = &state->tallies[0][0];
	unsigned i, k;

	for (i = 0; i < 2 * PHASE_COUNT; i++) {
		buf_put_u64(buf, tally[i].sum_ms);
		for (k = 0; k < TALLY_BUCKETS; k++)
			buf_put_u32(buf, tally[i].counts[k]);
	}
}

static void
get_tallies(struct reader *reader, struct state *state)
{
	struct phase_tally *tally = &state->tallies[0][0];
	unsigned i, k;

	for (i = 0; i < 2 * PHASE_COUNT; i++) {
		tally[i].sum_ms = reader_get_u64(reader);
		for (k = 0; k < TALLY_BUCKETS; k++)
			tally[i].counts[k] = reader_get_u32(reader);
	}
}

static void
put_secrets(struct buf *buf, const struct state *state)
{
	uint32_t i;

	for (i = 0; i < SECRET_COUNT; i++) {
		buf_put_u64(buf, state->secrets[i].mark);
		buf_put_u64(buf, state->secrets[i].next);
		buf_put_u8(buf, state->secrets[i].fading);
		buf_put_u64(buf, state->secrets[i].index);
	}
	for (i = 0; i < INVITATIONS_MAX; i++)
		codec_put_invitation(buf, &state->invitations[i]);
	buf_put_u8(buf, (uint8_t)state->revoked_count);
	for (i = 0; i < state->revoked_count; i++)
		buf_put_bytes(buf, state->revoked[i], 32);
}

static void
get_secrets(struct reader *reader, struct state *state)
{
	uint32_t i;

	for (i = 0; i < SECRET_COUNT; i++) {
		state->secrets[i].mark = reader_get_u64(reader);
		state->secrets[i].next = reader_get_u64(reader);
		state->secrets[i].fading = codec_get_bool(reader);
		state->secrets[i].index = reader_get_u64(reader);
	}
	for (i = 0; i < INVITATIONS_MAX; i++)
		codec_get_invitation(reader, &state->invitations[i]);
	state->revoked_count = reader_get_u8(reader);
	if (state->revoked_count > REVOKED_MAX) {
		reader->failed = true;
		state->revoked_count = 0;
	}
	for (i = 0; i < state->revoked_count; i++)
		reader_get_bytes(reader, state->revoked[i], 32);
}

static void
put_fetch(struct buf *buf, const struct fetch *fetch)
{
	buf_put_u32(buf, fetch->target_id);
	buf_put_u32(buf, fetch->source_id);
	codec_put_position(buf, fetch->position);
	buf_put_u64(buf, fetch->index);
}

static void
get_fetch(struct reader *reader, struct fetch *fetch)
{
	fetch->target_id = reader_get_u32(reader);
	fetch->source_id = reader_get_u32(reader);
	codec_get_position(reader, &fetch->position);
	fetch->index = reader_get_u64(reader);
}

static void
put_tail(struct buf *buf, const struct state *state)
{
	const struct event *event;
	uint32_t i;

	buf_put_u32(buf, state->job_count);
	for (i = 0; i < state->job_count; i++)
		codec_put_job(buf, &state->jobs[i]);
	buf_put_u64(buf, (uint64_t)state->paused_until_us);
	buf_put_u64(buf, state->last_event_id);
	buf_put_u32(buf, state->event_count);
	for (i = 0; i < state->event_count; i++) {
		event = &state->events[(state->event_first + i) % EVENTS_MAX];
		buf_put_u64(buf, event->id);
		buf_put_u64(buf, (uint64_t)event->time_us);
		buf_put_string(buf, event->text);
	}
	buf_put_string(buf, state->last_decision);
}

void
state_encode(const struct state *state, struct buf *buf)
{
	uint32_t i;

	buf_put_u8(buf, (uint8_t)state->level);
	buf_put_bytes(buf, state->cluster_id, sizeof(state->cluster_id));
	buf_put_string(buf, state->cluster);
	buf_put_u64(buf, state->generation);
	buf_put_u64(buf, state->system_identifier);
	buf_put_u32(buf, state->pg_major);
	buf_put_u64(buf, state->applied);
	buf_put_u64(buf, state->version);
	codec_put_settings(buf, &state->settings);
	buf_put_u64(buf, (uint64_t)state->lease_longest_ms);
	buf_put_u32(buf, state->next_member_id);
	buf_put_u32(buf, state->next_incarnation);
	buf_put_u32(buf, state->next_job_id);
	buf_put_u32(buf, state->member_count);
	for (i = 0; i < state->member_count; i++)
		codec_put_member(buf, &state->members[i]);
	buf_put_u64(buf, state->voters_index);
	put_secrets(buf, state);
	buf_put_u32(buf, state->reign_count);
	for (i = 0; i < state->reign_count; i++)
		put_reign(buf, &state->reigns[i]);
	put_tallies(buf, state);
	buf_put_u64(buf, state->seal);
	buf_put_u64(buf, state->seal_index);
	buf_put_u64(buf, state->promote_index);
	buf_put_u64(buf, state->opened_index);
	buf_put_u64(buf, state->least_epoch);
	buf_put_u32(buf, state->least_timeline);
	put_fetch(buf, &state->fetch);
	buf_put_string(buf, state->seal_why);
	put_record(buf, &state->sealing);
	buf_put_string(buf, state->evidence);
	buf_put_u64(buf, state->sync_version);
	codec_put_list(buf, &state->sync);
	buf_put_u8(buf, state->sync_settled);
	buf_put_u64(buf, (uint64_t)state->sync_since_us);
	buf_put_u32(buf, state->cover_count);
	for (i = 0; i < state->cover_count; i++)
		put_cover(buf, &state->covers[i]);
	put_tail(buf, state);
}

/* Reads a count that must not exceed max. */
static uint32_t
get_count(struct reader *reader, uint32_t max)
{
	uint32_t count = reader_get_u32(reader);

	if (count > max) {
		reader->failed = true;
		return 0;
	}
	return count;
}

static void
get_tail(struct reader *reader, struct state *state)
{
	uint32_t i;

	state->job_count = get_count(reader, JOBS_MAX);
	for (i = 0; i < state->job_count; i++)
		codec_get_job(reader, &state->jobs[i]);
	state->paused_until_us = (int64_t)reader_get_u64(reader);
	state->last_event_id = reader_get_u64(reader);
	state->event_count = get_count(reader, EVENTS_MAX);
	for (i = 0; i < state->event_count; i++) {
		state->events[i].id = reader_get_u64(reader);
		state->events[i].time_us = (int64_t)reader_get_u64(reader);
		reader_get_string(reader, state->events[i].text,
		    sizeof(state->events[i].text));
	}
	reader_get_string(reader, state->last_decision,
	    sizeof(state->last_decision));
}

/* What every state that entries have made keeps, and others rely upon. */
static bool
is_sound(const struct state *state)
{
	struct settings longest = state->settings;
	char errmsg[ERRMSG_MAX];
	uint32_t i, j;

	if (settings_check(&state->settings, errmsg) != 0)
		return false;
	longest.lease_ms = state->lease_longest_ms;
	if (settings_check(&longest, errmsg) != 0 ||
	    longest.lease_ms < state->settings.lease_ms)
		return false;
	for (i = 1; i < state->reign_count; i++)
		if (state->reigns[i].epoch <= state->reigns[i - 1].epoch)
			return false;
	for (i = 0; i < state->member_count; i++) {
		uint32_t id = state->members[i].id;

		if (id == 0 || id >= state->next_member_id)
			return false;
		for (j = 0; j < i; j++)
			if (state->members[j].id == id)
				return false;
	}
	return true;
}

int
state_decode(struct state *state, struct reader *reader, char *errmsg)
{
	return state_decode_at(state, LEVEL_NEWEST, reader, errmsg);
}

int
state_decode_at(struct state *state, uint32_t known, struct reader *reader,
    char *errmsg)
{
	uint32_t i;

	memset(state, 0, sizeof(*state));
	state->level = reader_get_u8(reader);
	if (state->level < LEVEL_FIRST || state->level > known) {
		snprintf(errmsg, ERRMSG_MAX, "the state is of level %u, this "
		    "failoverd understands levels up to %u", state->level,
		    known);
		state->level = LEVEL_FIRST;
		return -1;
	}
	reader_get_bytes(reader, state->cluster_id, sizeof(state->cluster_id));
	reader_get_string(reader, state->cluster, sizeof(state->cluster));
	state->generation = reader_get_u64(reader);
	state->system_identifier = reader_get_u64(reader);
	state->pg_major = reader_get_u32(reader);
	state->applied = reader_get_u64(reader);
	state->version = reader_get_u64(reader);
	codec_get_settings(reader, &state->settings);
	state->lease_longest_ms = (int64_t)reader_get_u64(reader);
	state->next_member_id = reader_get_u32(reader);
	state->next_incarnation = reader_get_u32(reader);
	state->next_job_id = reader_get_u32(reader);
	state->member_count = get_count(reader, MEMBERS_MAX);
	for (i = 0; i < state->member_count; i++)
		codec_get_member(reader, &state->members[i]);
	state->voters_index = reader_get_u64(reader);
	get_secrets(reader, state);
	state->reign_count = get_count(reader, LEDGER_MAX);
	for (i = 0; i < state->reign_count; i++)
		get_reign(reader, &state->reigns[i]);
	get_tallies(reader, state);
	state->seal = reader_get_u64(reader);
	state->seal_index = reader_get_u64(reader);
	state->promote_index = reader_get_u64(reader);
	state->opened_index = reader_get_u64(reader);
	state->least_epoch = reader_get_u64(reader);
	state->least_timeline = reader_get_u32(reader);
	get_fetch(reader, &state->fetch);
	reader_get_string(reader, state->seal_why, sizeof(state->seal_why));
	get_record(reader, &state->sealing);
	reader_get_string(reader, state->evidence, sizeof(state->evidence));
	state->sync_version = reader_get_u64(reader);
	codec_get_list(reader, &state->sync);
	state->sync_settled = codec_get_bool(reader);
	state->sync_since_us = (int64_t)reader_get_u64(reader);
	state->cover_count = get_count(reader, COVERS_MAX);
	for (i = 0; i < state->cover_count; i++)
		get_cover(reader, &state->covers[i]);
	get_tail(reader, state);
	if (!reader_is_done(reader) || !is_sound(state)) {
		snprintf(errmsg, ERRMSG_MAX,
		    "the state is damaged near byte %zu", reader->pos);
		memset(state, 0, sizeof(*state));
		return -1;
	}
	return 0;
}
