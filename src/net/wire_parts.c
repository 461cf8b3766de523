/*
 * wire_parts.c - the frame that carries every new field of a report.
 *
 * The frame is a version and a series of parts.  A part is a u8 tag, a u16
 * length and that many bytes.  An agent skips any part whose tag it does
 * not know.  A value has only one encoding: tags ascend, and a part whose bytes
 * are all zero is not sent.
 *
 * The frame is sent just before the report, and the coordinator adds both
 * to its view together.  A part that is all zero in the view was either empty
 * or comes from an older agent, so zero must mean "not known".
 *
 * To add a part NAME:
 *  1. In report.h, declare struct report_NAME and add X(TAG, NAME) to
 *     REPORT_PART_LIST.  This creates the member report->more.NAME.
 *  2. Write format_NAME() here.
 *  3. List its fields under "Part: TAG NAME" in failover-protocol(7).
 *  4. If a field changes all the time, clear it in leave_out_measures() in
 *     report.c; otherwise each change makes the coordinator decide at once.
 * A released part never changes.  Further fields go into a part with a new tag.
 */
#include "net/wire.h"

#include <stddef.h>
#include <string.h>

#include "core/codec.h"
#include "core/remedy.h"
#include "core/upgrade_phase.h"

#define PARTS_VERSION 1U

static void
format_wal_state(struct codec *codec, struct report_wal_state *wal)
{
	codec_enum(codec, &wal->fault, WAL_FAULT_CONFLICT);
	codec_lsn(codec, &wal->end);
	codec_lsn(codec, &wal->expected);
}

static void
format_caller(struct codec *codec, struct report_caller *caller)
{
	codec_string(codec, caller->host, sizeof(caller->host));
	codec_u32(codec, &caller->member_id);
	codec_bool(codec, &caller->is_copy);
}

static void
format_callers(struct codec *codec, struct report_callers *callers)
{
	const uint32_t count = codec_count(codec, &callers->count, 1,
	    CALLERS_MAX);

	for (uint32_t i = 0; i < count; i++)
		format_caller(codec, &callers->list[i]);
}

static void
format_health(struct codec *codec, struct report_health *health)
{
	codec_enum(codec, &health->damage, DAMAGE_INACCESSIBLE);
	codec_string(codec, health->damage_text, sizeof(health->damage_text));
	codec_bool(codec, &health->barred);
	codec_lsn(codec, &health->refused_lsn);
	codec_lsn(codec, &health->admitted_lsn);
}

static void
format_site(struct codec *codec, struct report_site *site)
{
	codec_u32(codec, &site->round_trip_us);
	codec_enum(codec, &site->late, LATE_COMMITS_HELD);
	codec_u64(codec, &site->late_commits);
}

static void
format_upgrade(struct codec *codec, struct report_upgrade *upgrade)
{
	codec_u32(codec, &upgrade->job_id);
	codec_enum(codec, &upgrade->phase, UPGRADE_PHASE_COUNT - 1);
	codec_string(codec, upgrade->error, sizeof(upgrade->error));
	codec_u32(codec, &upgrade->catalog_version);
	codec_lsn(codec, &upgrade->checkpoint);
	codec_u32(codec, &upgrade->next_catalog_version);
	codec_u64(codec, &upgrade->next_identifier);
	codec_lsn(codec, &upgrade->next_checkpoint);
	codec_u64(codec, &upgrade->analyzed_epoch);
}

static void
format_way_back(struct codec *codec, struct report_way_back *way_back)
{
	codec_u64(codec, &way_back->applied_index);
	codec_string(codec, way_back->error, sizeof(way_back->error));
	codec_u64(codec, &way_back->system_identifier);
	codec_u32(codec, &way_back->timeline);
	codec_lsn(codec, &way_back->lsn);
}

static void
format_stall(struct codec *codec, struct report_stall *stall)
{
	codec_bool(codec, &stall->lease_ran_out);
}

static void
format_rejoin(struct codec *codec, struct report_rejoin *rejoin)
{
	codec_u8(codec, &rejoin->phase);
	codec_u64(codec, &rejoin->done_bytes);
	codec_u64(codec, &rejoin->total_bytes);
	codec_u32(codec, &rejoin->elapsed_ms);
}

static void
format_writing(struct codec *codec, struct report_writing *writing)
{
	codec_u64(codec, &writing->bytes);
	codec_u32(codec, &writing->during_ms);
}

static void
format_configuration(struct codec *codec, struct report_configuration *part)
{
	codec_string(codec, part->error, sizeof(part->error));
	codec_string(codec, part->start_error, sizeof(part->start_error));
	codec_u64(codec, &part->suspect_version);
}

static void
format_differences(struct codec *codec, struct report_differences *part)
{
	codec_u64(codec, &part->epoch);
	codec_enum(codec, &part->rules, RULES_OTHER);
	codec_bool(codec, &part->ident);
	codec_u32(codec, &part->line);
	codec_u32(codec, &part->setting_count);
	codec_string(codec, part->settings, sizeof(part->settings));
	codec_string(codec, part->missing, sizeof(part->missing));
	codec_bool(codec, &part->predates_primary);
}

static void
format_program(struct codec *codec, struct report_program *part)
{
	codec_bool(codec, &part->replaced);
}

static void
format_virtual_ip(struct codec *codec, struct report_virtual_ip *ip)
{
	codec_string(codec, ip->address, sizeof(ip->address));
	codec_u8(codec, &ip->prefix);
	codec_bool(codec, &ip->held);
	codec_bool(codec, &ip->no_listener);
	codec_bool(codec, &ip->unanswered);
	codec_string(codec, ip->error, sizeof(ip->error));
}

static void
format_haproxy_gap(struct codec *codec, struct haproxy_gap *gap)
{
	codec_string(codec, gap->address, sizeof(gap->address));
	codec_u32(codec, &gap->member_id);
}

static void
format_haproxy(struct codec *codec, struct report_haproxy *haproxy)
{
	uint32_t i, count;

	count = codec_count(codec, &haproxy->gap_count, 1, HAPROXY_GAPS_MAX);
	for (i = 0; i < count; i++)
		format_haproxy_gap(codec, &haproxy->gaps[i]);
}

static void
format_counted(struct codec *codec, struct report_counted *counted)
{
	codec_i64(codec, &counted->strays_us);
	codec_i64(codec, &counted->taken_back_us);
	codec_i64(codec, &counted->divergences_us);
}

static void
format_activity(struct codec *codec, struct report_activity *activity)
{
	codec_u32(codec, &activity->connections);
	codec_u32(codec, &activity->max_connections);
	codec_u32(codec, &activity->reserved_connections);
	codec_u32(codec, &activity->transactions);
	codec_u32(codec, &activity->during_ms);
	codec_bool(codec, &activity->read_only);
}

static void
format_padding_range(struct codec *codec, struct padding_range *range)
{
	codec_lsn(codec, &range->begin);
	codec_lsn(codec, &range->end);
}

static void
format_padding(struct codec *codec, struct report_padding *padding)
{
	uint32_t i, count;

	count = codec_count(codec, &padding->range_count, 1,
	    PADDING_RANGES_MAX);
	for (i = 0; i < count; i++)
		format_padding_range(codec, &padding->ranges[i]);
}

static void
format_links(struct codec *codec, struct report_links *links)
{
	const uint32_t count = codec_count(codec, &links->count, 1,
	    MEMBERS_MAX);

	for (uint32_t i = 0; i < count; i++)
		codec_u32(codec, &links->absent[i]);
}

static void
format_wraparound(struct codec *codec, struct report_wraparound *part)
{
	codec_string(codec, part->counter, sizeof(part->counter));
	codec_u32(codec, &part->left);
	codec_string(codec, part->database, sizeof(part->database));
	codec_string(codec, part->holder, sizeof(part->holder));
}

static void
format_cut_short(struct codec *codec, struct report_cut_short *part)
{
	codec_i64(codec, &part->at_us);
	codec_string(codec, part->text, sizeof(part->text));
}

static void
format_logins(struct codec *codec, struct report_logins *part)
{
	codec_lsn(codec, &part->refused_until_lsn);
	codec_bool(codec, &part->admits_some);
	codec_string(codec, part->bad_setting, sizeof(part->bad_setting));
	codec_string(codec, part->lock_holder, sizeof(part->lock_holder));
}

static void
format_libraries(struct codec *codec, struct report_libraries *part)
{
	codec_string(codec, part->collations, sizeof(part->collations));
	codec_string(codec, part->pgbackrest, sizeof(part->pgbackrest));
}

static void
format_addresses(struct codec *codec, struct report_addresses *part)
{
	codec_string(codec, part->other_cluster, sizeof(part->other_cluster));
	codec_string(codec, part->other_address, sizeof(part->other_address));
	codec_string(codec, part->stray_peer, sizeof(part->stray_peer));
	codec_u32(codec, &part->unlisted_id);
	codec_u32(codec, &part->unresolved_id);
}

static void
format_slots(struct codec *codec, struct report_slots *part)
{
	codec_u32(codec, &part->lacking);
	codec_u32(codec, &part->kept);
	codec_bool(codec, &part->wants_restart);
	codec_string(codec, part->reason, sizeof(part->reason));
	codec_bool(codec, &part->took_over);
	codec_string(codec, part->invalid, sizeof(part->invalid));
	codec_u64(codec, &part->lost.epoch);
	codec_string(codec, part->lost.names, sizeof(part->lost.names));
	codec_u64(codec, &part->ahead.epoch);
	codec_string(codec, part->ahead.names, sizeof(part->ahead.names));
}

static void
format_commits(struct codec *codec, struct report_commits *part)
{
	codec_bool(codec, &part->some_do_not_wait);
}

static void
format_machine(struct codec *codec, struct report_machine *part)
{
	codec_string(codec, part->site, sizeof(part->site));
}

static void
format_window(struct codec *codec, struct report_window *part)
{
	codec_bool(codec, &part->is_known);
	codec_bool(codec, &part->agent_is_old);
	codec_bool(codec, &part->server_is_old);
	codec_bool(codec, &part->has_new_libc);
	codec_bool(codec, &part->is_installing);
	codec_bool(codec, &part->needs_reboot);
	codec_bool(codec, &part->has_gateway);
	codec_bool(codec, &part->ends_with_boot);
	codec_enum(codec, &part->wish, WISH_FAILED);
	codec_i64(codec, &part->ticket);
	codec_i64(codec, &part->boot);
	codec_bool(codec, &part->lacks_zone);
}

static void
format_proof(struct codec *codec, struct proof *proof)
{
	codec_enum(codec, &proof->state, PROOF_MISSING);
	codec_u32(codec, &proof->age_ms);
	codec_string(codec, proof->reason, sizeof(proof->reason));
}

static void
format_proofs(struct codec *codec, struct report_proofs *part)
{
	codec_bool(codec, &part->shuts_down);
	for (unsigned i = 0; i < PROOF_COUNT; i++)
		format_proof(codec, &part->each[i]);
}

static void
format_remedy(struct codec *codec, struct report_remedy *part)
{
	codec_enum(codec, &part->trouble, TROUBLE_KINDS - 1);
	codec_enum(codec, &part->excuse, EXCUSE_KINDS - 1);
	codec_u32(codec, &part->lasted_ms);
	codec_u32(codec, &part->well_ms);
	codec_i64(codec, &part->taken_us);
	codec_string(codec, part->reason, sizeof(part->reason));
}

static void
format_integrity(struct codec *codec, struct report_integrity *part)
{
	codec_enum(codec, &part->pages, PAGES_CORRUPT);
	codec_bool(codec, &part->is_reading);
	codec_bool(codec, &part->lacks_checksums);
	codec_bool(codec, &part->only_indexes);
	codec_i64(codec, &part->asked_us);
	codec_i64(codec, &part->verified_us);
	codec_i64(codec, &part->found_us);
	codec_string(codec, part->text, sizeof(part->text));
	codec_bool(codec, &part->sorts_otherwise);
	codec_u32(codec, &part->first_index_file);
	codec_u32(codec, &part->last_index_file);
	codec_u64(codec, &part->index_epoch);
	codec_string(codec, part->index_database, sizeof(part->index_database));
}

static void
format_tls(struct codec *codec, struct report_tls *part)
{
	codec_enum(codec, &part->mode, SSLMODE_VERIFY_FULL);
	codec_bool(codec, &part->is_unknown);
	codec_u32(codec, &part->hour);
}

static void
format_doubt(struct codec *codec, struct report_doubt *part)
{
	codec_enum(codec, &part->kind, DOUBT_RUN);
	codec_u32(codec, &part->id);
	codec_lsn(codec, &part->last_commit);
}

static void
format_comparison(struct codec *codec, struct report_comparison *part)
{
	uint32_t count;

	codec_i64(codec, &part->list_us);
	codec_string(codec, part->gap, sizeof(part->gap));
	codec_bool(codec, &part->has_failed);
	codec_bool(codec, &part->skips_encrypted);
	codec_bool(codec, &part->is_disputed);
	codec_bool(codec, &part->may_be_right);
	codec_string(codec, part->overwritten, sizeof(part->overwritten));
	codec_bool(codec, &part->has_refused_copy);
	count = codec_count(codec, &part->count, 1, MEMBERS_MAX);
	for (uint32_t i = 0; i < count; i++) {
		codec_u32(codec, &part->peers[i].member_id);
		codec_bool(codec, &part->peers[i].has_better);
		codec_i64(codec, &part->peers[i].list_us);
	}
}

static void
format_checksums(struct codec *codec, struct report_checksums *part)
{
	codec_enum(codec, &part->state, CHECKSUMS_ON);
	codec_string(codec, part->error, sizeof(part->error));
}

static void
format_timelines(struct codec *codec, struct report_timelines *part)
{
	codec_u32(codec, &part->archived);
	codec_bool(codec, &part->is_searching);
}

static void
format_failed_path(struct codec *codec, struct failed_path *path)
{
	codec_u32(codec, &path->member_id);
	codec_u32(codec, &path->stuck_ms);
	codec_bool(codec, &path->lost_probe);
}

static void
format_paths(struct codec *codec, struct report_paths *part)
{
	const uint32_t count = codec_count(codec, &part->count, 1, MEMBERS_MAX);

	for (uint32_t i = 0; i < count; i++)
		format_failed_path(codec, &part->failed[i]);
}

static void
format_sorting(struct codec *codec, struct report_sorting *part)
{
	codec_u64(codec, &part->epoch);
	codec_bool(codec, &part->differs);
	codec_bool(codec, &part->is_unchecked);
}

/* ---- the table of parts, generated from REPORT_PART_LIST ---- */

#define X(tag, name)                                                           \
	static void part_##name(struct codec *codec, void *value)              \
	{                                                                      \
		format_##name(codec, value);                                   \
	}
REPORT_PART_LIST(X)
#undef X

static const struct frame_part {
	uint8_t tag;
	/* location of the part within struct report_more */
	size_t offset, size;
	codec_format_fn *format;
} parts[] = {
#define X(tag, name)                                                           \
	{ (tag), offsetof(struct report_more, name),                           \
		sizeof(struct report_##name), part_##name },
	REPORT_PART_LIST(X)
#undef X
};

#define PART_COUNT (sizeof(parts) / sizeof(parts[0]))

/* Returns the part with that tag, or NULL if this version does not know it. */
static const struct frame_part *
part_of(unsigned tag)
{
	size_t i;

	for (i = 0; i < PART_COUNT; i++)
		if (parts[i].tag == tag)
			return &parts[i];
	return NULL;
}

static bool
is_empty(const uint8_t *bytes, size_t len)
{
	size_t i;

	for (i = 0; i < len; i++)
		if (bytes[i] != 0)
			return false;
	return true;
}

static void
put_part(struct buf *buf, const struct frame_part *part,
    const struct report_more *more)
{
	uint8_t memory[2 * sizeof(*more)];
	struct buf body;

	buf_init(&body, memory, sizeof(memory));
	codec_write(&body, part->format, (const uint8_t *)more + part->offset);
	if (body.failed || body.len > UINT16_MAX) {
		buf->failed = true;
		return;
	}
	if (is_empty(body.data, body.len))
		return;
	buf_put_u8(buf, part->tag);
	buf_put_u16(buf, (uint16_t)body.len);
	buf_put_bytes(buf, body.data, body.len);
}

void
wire_put_parts(struct buf *buf, const struct report_more *more)
{
	size_t i;

	buf_put_u8(buf, PARTS_VERSION);
	for (i = 0; i < PART_COUNT; i++)
		put_part(buf, &parts[i], more);
}

/*
 * Reads one part, whose tag must be greater than *last_tag.  Returns 0 or -1.
 */
static int
get_part(struct reader *reader, uint8_t *last_tag, struct report_more *more)
{
	uint8_t tag = reader_get_u8(reader);
	size_t len = reader_get_u16(reader);
	const struct frame_part *part = part_of(tag);
	struct reader body;

	if (reader->failed || tag <= *last_tag ||
	    len > reader->size - reader->pos)
		return -1;
	*last_tag = tag;
	reader_init(&body, reader->data + reader->pos, len);
	reader->pos += len;
	if (is_empty(body.data, len))
		return -1;
	if (part == NULL)
		return 0;
	return codec_read(&body, part->format, (uint8_t *)more + part->offset,
	    part->size);
}

int
wire_get_parts(struct reader *reader, struct report_more *more)
{
	uint8_t last_tag = 0;

	memset(more, 0, sizeof(*more));
	if (reader_get_u8(reader) != PARTS_VERSION)
		reader->failed = true;
	while (!reader->failed && reader->pos < reader->size)
		if (get_part(reader, &last_tag, more) != 0)
			reader->failed = true;
	if (!reader->failed)
		return 0;
	memset(more, 0, sizeof(*more));
	return -1;
}

void
wire_copy_parts(struct report_more *to, const struct report_more *from)
{
	size_t i;

	for (i = 0; i < PART_COUNT; i++)
		memcpy((uint8_t *)to + parts[i].offset,
		    (const uint8_t *)from + parts[i].offset, parts[i].size);
}
