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

#include "core/shorten.h"
#include "state_internal.h"
#include "state_invariants.h"

/* ---- parts ---- */

void
format_list(struct codec *codec, struct sync_list *list)
{
	uint32_t i, count;

	codec_enum(codec, &list->k, SYNC_MAX);
	count = codec_count8(codec, &list->count, SYNC_MAX);
	for (i = 0; i < count; i++) {
		codec_u32(codec, &list->names[i].member_id);
		codec_u32(codec, &list->names[i].incarnation);
	}
}

void
format_member(struct codec *codec, struct member *member)
{
	codec_u32(codec, &member->id);
	codec_u32(codec, &member->incarnation);
	codec_u8(codec, &member->phase);
	codec_bool(codec, &member->voter);
	codec_bool(codec, &member->has_data);
	codec_bool(codec, &member->no_failover);
	codec_bool(codec, &member->no_sync);
	codec_i32(codec, &member->priority);
	codec_u32(codec, &member->upstream_id);
	codec_u32(codec, &member->apply_delay_ms);
	codec_u8(codec, &member->direct);
	codec_i64(codec, &member->direct_us);
	codec_bool(codec, &member->lagging);
	codec_i64(codec, &member->lagging_us);
	codec_string(codec, member->name, sizeof(member->name));
	codec_string(codec, member->address, sizeof(member->address));
	codec_string(codec, member->pg_address, sizeof(member->pg_address));
	codec_bytes(codec, member->key_hash, sizeof(member->key_hash));
	codec_u64(codec, &member->ready_index);
	codec_bool(codec, &member->leaving);
	codec_u64(codec, &member->renewed_for);
	codec_u64(codec, &member->store_generation);
	codec_u32(codec, &member->reclone);
	codec_u32(codec, &member->reclone_tries);
	codec_i64(codec, &member->reclone_us);
	codec_u64(codec, &member->key_ordered);
	codec_bytes(codec, member->next_key, sizeof(member->next_key));
	codec_u8(codec, &member->slot);
	codec_i64(codec, &member->away_us);
	codec_i64(codec, &member->maintenance_us);
}

void
format_settings(struct codec *codec, struct settings *settings, int level)
{
	SETTING_EACH(row) {
		void *value = (char *)settings + row->offset;

		if (row->storage != level)
			continue;
		if (row->unit == NULL)
			codec_string(codec, value, row->size);
		else if (row->size == 1)
			codec_enum(codec, value, (unsigned)row->max);
		else
			codec_i64(codec, value);
	}
}

static void
format_job_fields(struct codec *codec, struct job *job)
{
	uint32_t i, count;

	codec_u32(codec, &job->id);
	codec_u8(codec, &job->kind);
	codec_u8(codec, &job->status);
	codec_u8(codec, &job->step);
	codec_u32(codec, &job->member_id);
	codec_u64(codec, &job->epoch);
	codec_bool(codec, &job->accept_data_loss);
	codec_bool(codec, &job->witness);
	codec_u64(codec, &job->step_index);
	codec_i64(codec, &job->at_us);
	codec_u8(codec, &job->primary);
	codec_bool(codec, &job->alone);
	count = codec_count8(codec, &job->left_count, MEMBERS_MAX);
	for (i = 0; i < count; i++)
		codec_u32(codec, &job->left[i]);
	codec_string(codec, job->name, sizeof(job->name));
	codec_string(codec, job->text, sizeof(job->text));
	codec_string(codec, job->args, sizeof(job->args));
}

/* The format has no place for these kinds and for "observes" but the arguments. */
void
format_job(struct codec *codec, struct job *job)
{
	static const char *const args[] = { [JOB_RESTORE] = "restore",
		[JOB_UPGRADE] = "upgrade",
		[JOB_ROLLBACK] = "rollback" };

	if (codec->reader == NULL && job_replaces_database(job)) {
		struct job encoded = *job;

		encoded.kind = JOB_SWITCHOVER;
		shorten_copy(encoded.args, sizeof(encoded.args),
		    args[job->kind]);
		format_job_fields(codec, &encoded);
		return;
	}
	format_job_fields(codec, job);
	if (codec->reader == NULL)
		return;
	job->observes = job->kind == JOB_CLONE &&
	    strstr(job->args, "\"observe\":true") != NULL;
	if (job_replaces_database(job))
		codec->reader->failed = true;
	for (unsigned kind = JOB_RESTORE; kind <= JOB_ROLLBACK; kind++)
		if (job->kind == JOB_SWITCHOVER &&
		    strcmp(job->args, args[kind]) == 0) {
			job->kind = (uint8_t)kind;
			memset(job->args, 0, sizeof(job->args));
		}
}

void
format_invitation(struct codec *codec, struct invitation *invitation)
{
	codec_string(codec, invitation->name, sizeof(invitation->name));
	codec_bytes(codec, invitation->key_hash, sizeof(invitation->key_hash));
	codec_bool(codec, &invitation->witness);
	codec_i64(codec, &invitation->until_us);
}

void
format_notes(struct codec *codec, struct archive_notes *notes)
{
	uint32_t i, count;

	codec_u32(codec, &notes->segment_bytes);
	count = codec_count(codec, &notes->count, 1, ARCHIVE_NOTES_MAX);
	for (i = 0; i < count; i++) {
		codec_wal(codec, &notes->list[i].wal);
		codec_bool(codec, &notes->list[i].lost);
	}
	codec_enum(codec, &notes->trial, TRIAL_REFUSED);
}

/* ---- the whole state ---- */

static void
format_cover(struct codec *codec, struct cover *cover)
{
	uint32_t i, count;

	codec_u64(codec, &cover->epoch);
	codec_u32(codec, &cover->primary_id);
	codec_u64(codec, &cover->next_epoch);
	codec_lsn(codec, &cover->next_begin);
	codec_enum(codec, &cover->k, SYNC_MAX);
	count = codec_count8(codec, &cover->count, SYNC_MAX);
	for (i = 0; i < count; i++) {
		codec_u32(codec, &cover->names[i].member_id);
		codec_u32(codec, &cover->names[i].incarnation);
	}
}

static void
format_record(struct codec *codec, struct record *record)
{
	codec_u8(codec, &record->cause);
	codec_u32(codec, &record->from_id);
	codec_i64(codec, &record->begun_us);
	codec_u32(codec, &record->detect_ms);
	codec_u32(codec, &record->seal_ms);
	codec_u32(codec, &record->promote_ms);
	codec_u32(codec, &record->commit_ms);
	codec_u32(codec, &record->followers_ms);
	codec_u64(codec, &record->lost_bytes);
	codec_u64(codec, &record->event_id);
}

static void
format_reign(struct codec *codec, struct reign *reign)
{
	codec_u64(codec, &reign->epoch);
	codec_u32(codec, &reign->primary_id);
	codec_u32(codec, &reign->primary_incarnation);
	codec_u32(codec, &reign->timeline);
	codec_u64(codec, &reign->parent);
	codec_lsn(codec, &reign->begin_lsn);
	codec_bool(codec, &reign->begin_moved);
	codec_bool(codec, &reign->opened);
	codec_bool(codec, &reign->lossy);
	codec_string(codec, reign->name, sizeof(reign->name));
	format_record(codec, &reign->record);
}

static void
format_tallies(struct codec *codec, struct phase_tally tallies[PHASE_COUNT])
{
	unsigned i, k;

	for (i = 0; i < PHASE_COUNT; i++) {
		codec_u64(codec, &tallies[i].sum_ms);
		for (k = 0; k < TALLY_BUCKETS; k++)
			codec_u32(codec, &tallies[i].counts[k]);
	}
}

static void
format_secrets(struct codec *codec, struct state *state)
{
	uint32_t i, count;

	for (i = 0; i < SECRET_COUNT; i++) {
		codec_u64(codec, &state->secrets[i].mark);
		codec_u64(codec, &state->secrets[i].next);
		codec_bool(codec, &state->secrets[i].fading);
		codec_u64(codec, &state->secrets[i].index);
	}
	for (i = 0; i < INVITATIONS_MAX; i++)
		format_invitation(codec, &state->invitations[i]);
	count = codec_count(codec, &state->revoked_count, 1, REVOKED_MAX);
	for (i = 0; i < count; i++)
		codec_bytes(codec, state->revoked[i],
		    sizeof(state->revoked[i]));
}

static void
format_fetch(struct codec *codec, struct fetch *fetch)
{
	codec_u32(codec, &fetch->target_id);
	codec_u32(codec, &fetch->source_id);
	codec_position(codec, &fetch->position);
	codec_u64(codec, &fetch->index);
}

/* Oldest first, so the ring that is read begins at 0. */
static void
format_events(struct codec *codec, struct state *state)
{
	uint32_t i, count;

	codec_u64(codec, &state->last_event_id);
	count = codec_count(codec, &state->event_count, 4, EVENTS_MAX);
	for (i = 0; i < count; i++) {
		struct event *event =
		    &state->events[(state->event_first + i) % EVENTS_MAX];

		codec_u64(codec, &event->id);
		codec_i64(codec, &event->time_us);
		codec_string(codec, event->text, sizeof(event->text));
	}
}

/* All that follows the level, at the first one. */
static void
format_first_level(struct codec *codec, struct state *state)
{
	uint32_t i, count;

	codec_bytes(codec, state->cluster_id, sizeof(state->cluster_id));
	codec_string(codec, state->cluster, sizeof(state->cluster));
	codec_u64(codec, &state->generation);
	codec_u64(codec, &state->system_identifier);
	codec_u32(codec, &state->pg_major);
	codec_u64(codec, &state->applied);
	codec_u64(codec, &state->version);
	format_settings(codec, &state->settings, LEVEL_FIRST);
	codec_i64(codec, &state->lease_longest_ms);
	codec_u32(codec, &state->next_member_id);
	codec_u32(codec, &state->next_incarnation);
	codec_u32(codec, &state->next_job_id);
	count = codec_count(codec, &state->member_count, 4, MEMBERS_MAX);
	for (i = 0; i < count; i++)
		format_member(codec, &state->members[i]);
	codec_u64(codec, &state->voters_index);
	format_secrets(codec, state);
	count = codec_count(codec, &state->reign_count, 4, LEDGER_MAX);
	for (i = 0; i < count; i++)
		format_reign(codec, &state->reigns[i]);
	format_tallies(codec, state->tallies[0]);
	format_tallies(codec, state->tallies[1]);
	codec_u64(codec, &state->seal);
	codec_u64(codec, &state->seal_index);
	codec_u64(codec, &state->promote_index);
	codec_u64(codec, &state->opened_index);
	codec_u64(codec, &state->least_epoch);
	codec_u32(codec, &state->least_timeline);
	format_fetch(codec, &state->fetch);
	codec_string(codec, state->seal_why, sizeof(state->seal_why));
	format_record(codec, &state->sealing);
	codec_string(codec, state->evidence, sizeof(state->evidence));
	codec_u64(codec, &state->sync_version);
	format_list(codec, &state->sync);
	codec_bool(codec, &state->sync_settled);
	codec_i64(codec, &state->sync_since_us);
	count = codec_count(codec, &state->cover_count, 4, COVERS_MAX);
	for (i = 0; i < count; i++)
		format_cover(codec, &state->covers[i]);
	count = codec_count(codec, &state->job_count, 4, JOBS_MAX);
	for (i = 0; i < count; i++)
		format_job(codec, &state->jobs[i]);
	codec_i64(codec, &state->paused_until_us);
	format_events(codec, state);
	codec_string(codec, state->last_decision,
	    sizeof(state->last_decision));
}

static void
format_archived(struct codec *codec, struct archived *archived)
{
	uint32_t i, count;

	codec_u32(codec, &archived->segment_bytes);
	codec_lsn(codec, &archived->from);
	count = codec_count(codec, &archived->count, 1, ARCHIVED_MAX);
	for (i = 0; i < count; i++) {
		codec_wal(codec, &archived->ranges[i].wal);
		codec_i64(codec, &archived->ranges[i].lost_us);
	}
	codec_i64(codec, &archived->noted_us);
	codec_u64(codec, &archived->lost_files);
	codec_u32(codec, &archived->pusher_id);
	codec_i64(codec, &archived->pusher_us);
	codec_enum(codec, &archived->trial, TRIAL_REFUSED);
}

static void
format_state(struct codec *codec, struct state *state)
{
	format_first_level(codec, state);
	if (state->level >= LEVEL_ARCHIVE)
		format_archived(codec, &state->archived);
	if (state->level >= LEVEL_BACKUP)
		format_backups(codec, state);
	if (state->level >= LEVEL_WATCH)
		format_watch(codec, state);
	if (state->level >= LEVEL_CONFIGURATION) {
		format_configuration_id(codec, &state->configuration);
		format_settings(codec, &state->settings, LEVEL_CONFIGURATION);
	}
	if (state->level >= LEVEL_SITES)
		format_sites(codec, state);
	if (state->level >= LEVEL_UPGRADE)
		format_upgrade(codec, state);
	if (state->level >= LEVEL_RECOVERY) {
		format_dropped(codec, state);
		format_admitted(codec, state);
		format_section_rows(codec, state->sections.bytes,
		    &state->sections.len, SECTIONS_MAX);
	}
}

void
state_encode(const struct state *state, struct buf *buf)
{
	buf_put_u8(buf, (uint8_t)state->level);
	format_state(&(struct codec){ .buf = buf }, codec_source(state));
}

/* What every state that entries have made keeps, and others rely upon. */
bool
state_is_sound(const struct state *state)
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
	return state_archived_is_sound(&state->archived);
}

int
state_decode_at(struct state *state, uint32_t known, struct reader *reader,
    char *errmsg)
{
	uint32_t level = reader_get_u8(reader);

	memset(state, 0, sizeof(*state));
	if (level < LEVEL_FIRST || level > known) {
		snprintf(errmsg, ERRMSG_MAX, "the cluster state has format "
		    "level %u, but this failoverd supports levels up to %u",
		    level, known);
		state->level = LEVEL_FIRST;
		return -1;
	}
	state->level = level;
	format_state(&(struct codec){ .reader = reader }, state);
	state_read_keyed_settings(state);
	if (!reader_is_done(reader) || !state_is_sound(state))
		snprintf(errmsg, ERRMSG_MAX,
		    "the stored cluster state is damaged near byte %zu",
		    reader->pos);
	else if (section_rows_are_usable(state->sections.bytes,
	    state->sections.len, errmsg))
		return 0;
	memset(state, 0, sizeof(*state));
	return -1;
}
