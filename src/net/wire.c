/*
 * wire.c - the frames that carry consensus, reports and leases.
 *
 * Pure over a buffer; decides nothing about what a frame asks for.  What
 * comes in is refused when a length, a count, a flag or the number of a state
 * is not one that an encoder here could have written, and then nothing of it
 * is left in what the caller gets.
 */
#include "net/wire.h"

#include <string.h>

#include "core/codec.h"
#include "core/rejoin.h"

#define RAFT_VERSION	1u
#define REPORT_VERSION	1u
#define LEASE_VERSION	1u

/* ---- consensus ---- */

/* entries and config: what the message points to, or is going to. */
static void
format_raft(struct codec *codec, struct raft_message *message,
    struct raft_entry *entries, struct raft_config *config)
{
	uint32_t i, count;

	codec_version(codec, RAFT_VERSION);
	codec_enum(codec, &message->type, RAFT_MSG_TIMEOUT_NOW);
	codec_expect(codec, message->type != 0);
	codec_bool(codec, &message->pre);
	codec_bool(codec, &message->granted);
	codec_bool(codec, &message->transfer);
	codec_u32(codec, &message->from);
	codec_u32(codec, &message->to);
	codec_u64(codec, &message->term);
	codec_u64(codec, &message->prev_index);
	codec_u64(codec, &message->prev_term);
	codec_u64(codec, &message->commit);
	codec_u64(codec, &message->match);
	codec_i64(codec, &message->stamp_ns);
	codec_u32(codec, &message->promise_ms);
	if (message->type == RAFT_MSG_APPEND) {
		count = codec_count(codec, &message->entry_count, 1,
		    RAFT_BATCH_MAX);
		for (i = 0; i < count && !codec_has_failed(codec); i++)
			format_raft_entry(codec, &entries[i]);
	} else if (message->type == RAFT_MSG_SNAPSHOT) {
		format_raft_config(codec, config);
		codec_blob(codec, &message->snapshot, &message->snapshot_len);
		codec_expect(codec, message->snapshot_len <= SNAPSHOT_MAX);
	}
}

void
wire_put_raft(struct buf *buf, const struct raft_message *message)
{
	format_raft(&(struct codec){ .buf = buf }, codec_source(message),
	    codec_source(message->entries),
	    codec_source(message->snapshot_config));
}

int
wire_get_raft(struct reader *reader, struct raft_message *message,
    struct raft_entry *entries, struct raft_config *config)
{
	memset(message, 0, sizeof(*message));
	memset(config, 0, sizeof(*config));
	format_raft(&(struct codec){ .reader = reader }, message, entries,
	    config);
	if (!reader_is_done(reader)) {
		memset(message, 0, sizeof(*message));
		memset(config, 0, sizeof(*config));
		return -1;
	}
	if (message->entry_count > 0)
		message->entries = entries;
	if (message->type == RAFT_MSG_SNAPSHOT)
		message->snapshot_config = config;
	return 0;
}

/* ---- reports ---- */

static void
format_walsender(struct codec *codec, struct walsender *sender)
{
	codec_u32(codec, &sender->member_id);
	codec_u32(codec, &sender->incarnation);
	codec_bool(codec, &sender->streaming);
	codec_lsn(codec, &sender->sent);
	codec_lsn(codec, &sender->write);
	codec_lsn(codec, &sender->flush);
	codec_lsn(codec, &sender->replay);
	codec_u32(codec, &sender->write_lag_ms);
	codec_u32(codec, &sender->flush_lag_ms);
	codec_u32(codec, &sender->replay_lag_ms);
	codec_enum(codec, &sender->sync, SYNC_QUORUM);
	codec_u8(codec, &sender->sync_priority);
}

static void
format_space(struct codec *codec, struct space *space)
{
	codec_u64(codec, &space->free_bytes);
	codec_u64(codec, &space->total_bytes);
	codec_u64(codec, &space->fill_rate);
	codec_enum(codec, &space->level, SPACE_LEVEL_COUNT - 1);
}

/* What the node is and how its PostgreSQL does. */
static void
format_postgres(struct codec *codec, struct report *report)
{
	uint32_t i, count;

	codec_enum(codec, &report->pg_state, PG_STATE_COUNT - 1);
	codec_enum(codec, &report->pg_role, PG_ROLE_STANDBY);
	codec_enum(codec, &report->probe, PROBE_LAYER_COUNT - 1);
	codec_u32(codec, &report->sample_age_ms);
	codec_u32(codec, &report->server_version);
	codec_bool(codec, &report->pending_restart);
	codec_string(codec, report->pending, sizeof(report->pending));
	codec_string(codec, report->hba_error, sizeof(report->hba_error));
	codec_u32(codec, &report->dangers);
	codec_u64(codec, &report->system_identifier);
	codec_u64(codec, &report->data_bytes);
	for (i = 0; i < SPACE_COUNT; i++)
		format_space(codec, &report->space[i]);
	codec_u64(codec, &report->wal_needed);
	codec_lsn(codec, &report->wal_from);
	codec_i64(codec, &report->postmaster_start_us);
	codec_u32(codec, &report->timeline);
	codec_lsn(codec, &report->insert_lsn);
	codec_lsn(codec, &report->flush_lsn);
	codec_lsn(codec, &report->receive_lsn);
	codec_lsn(codec, &report->replay_lsn);
	codec_i64(codec, &report->replay_time_us);
	codec_enum(codec, &report->replay_paused, REPLAY_NEEDS_RESTART);
	codec_bool(codec, &report->receiver_streaming);
	codec_u32(codec, &report->upstream_id);
	codec_bool(codec, &report->in_archive_recovery);
	codec_string(codec, report->logical, sizeof(report->logical));
	count = codec_count(codec, &report->lost_slot_count, 1, LOST_SLOTS_MAX);
	for (i = 0; i < count; i++)
		codec_u32(codec, &report->lost_slots[i]);
	count = codec_count(codec, &report->walsender_count, 1, WALSENDERS_MAX);
	for (i = 0; i < count; i++)
		format_walsender(codec, &report->walsenders[i]);
}

/* What it knows for certain, what it promised, how its order stands. */
static void
format_standing(struct codec *codec, struct report *report)
{
	codec_bool(codec, &report->guard_present);
	codec_u32(codec, &report->guard_features);
	codec_u32(codec, &report->guard_margin_ms);
	codec_bool(codec, &report->watchdog_missing);
	codec_bool(codec, &report->gated);
	codec_bool(codec, &report->leaving);
	codec_bool(codec, &report->secrets_missing);
	codec_bool(codec, &report->next_missing);
	codec_bool(codec, &report->old_certificate);
	codec_bool(codec, &report->new_key);
	codec_i64(codec, &report->certificate_ends_s);
	codec_bool(codec, &report->postmaster_died);
	codec_u64(codec, &report->died_epoch);
	codec_u32(codec, &report->ended_ms);
	codec_bool(codec, &report->ended_hung);
	codec_bool(codec, &report->stopped_clean);
	codec_lsn(codec, &report->shutdown_lsn);
	codec_u64(codec, &report->lease_epoch);
	codec_u32(codec, &report->lease_left_ms);
	codec_bool(codec, &report->released);
	codec_u32(codec, &report->primary_silence_ms);
	codec_enum(codec, &report->primary_port, PORT_SILENT);
	codec_u64(codec, &report->sealed_epoch);
	codec_bool(codec, &report->has_position);
	codec_position(codec, &report->position);
	codec_bool(codec, &report->clear);
	codec_position(codec, &report->primary_heard);
	codec_u64(codec, &report->order_index);
	codec_enum(codec, &report->order_result, ORDER_FAILED);
	codec_u64(codec, &report->opened_epoch);
	codec_u32(codec, &report->opened_timeline);
	codec_lsn(codec, &report->opened_lsn);
	codec_u64(codec, &report->sync_version);
	codec_bool(codec, &report->sync_lost);
	codec_enum(codec, &report->plan, REJOIN_COUNT - 1);
	codec_u32(codec, &report->end_timeline);
	codec_lsn(codec, &report->end_lsn);
	codec_lsn(codec, &report->end_begin);
	codec_lsn(codec, &report->fork_lsn);
	codec_u32(codec, &report->cloned);
	codec_u32(codec, &report->divergences);
	codec_u64(codec, &report->divergent_bytes);
	codec_u64(codec, &report->divergent_commits);
	codec_u32(codec, &report->taken_back);
	codec_u32(codec, &report->strays);
	codec_bool(codec, &report->has_poolers);
	codec_u64(codec, &report->paused_step);
	codec_u64(codec, &report->progress_bytes);
	codec_u64(codec, &report->total_bytes);
	codec_string(codec, report->message, sizeof(report->message));
}

static void
format_report(struct codec *codec, void *value)
{
	struct report *report = value;

	codec_version(codec, REPORT_VERSION);
	codec_u32(codec, &report->member_id);
	codec_u32(codec, &report->incarnation);
	codec_u64(codec, &report->agent_start_ns);
	codec_u64(codec, &report->store_generation);
	codec_u32(codec, &report->level);
	codec_string(codec, report->agent_version,
	    sizeof(report->agent_version));
	codec_u64(codec, &report->applied_index);
	codec_u64(codec, &report->promise);
	format_postgres(codec, report);
	format_standing(codec, report);
}

void
wire_put_report(struct buf *buf, const struct report *report)
{
	codec_write(buf, format_report, report);
}

int
wire_get_report(struct reader *reader, struct report *report)
{
	return codec_read(reader, format_report, report, sizeof(*report));
}

/* ---- leases ---- */

static void
format_lease(struct codec *codec, void *value)
{
	struct lease_message *message = value;

	codec_version(codec, LEASE_VERSION);
	codec_enum(codec, &message->type, LEASE_RELEASE);
	codec_expect(codec, message->type != 0);
	codec_u32(codec, &message->holder_id);
	codec_u32(codec, &message->voter_id);
	codec_u64(codec, &message->epoch);
	codec_u64(codec, &message->config_index);
	codec_u64(codec, &message->holder_start_ns);
	codec_i64(codec, &message->stamp_ns);
	codec_u32(codec, &message->lease_ms);
	codec_lsn(codec, &message->lsn);
	codec_string(codec, message->why, sizeof(message->why));
}

void
wire_put_lease(struct buf *buf, const struct lease_message *message)
{
	codec_write(buf, format_lease, message);
}

int
wire_get_lease(struct reader *reader, struct lease_message *message)
{
	return codec_read(reader, format_lease, message, sizeof(*message));
}
