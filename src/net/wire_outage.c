/*
 * wire_outage.c - the formats of the frames and files about outages.
 *
 * Times and lengths are bounded, so that no sum of them can overflow.  A cause
 * is not bounded, because a later release may know more causes.
 */
#include "net/wire_outage.h"

#include "core/codec.h"

#define OUTAGE_VERSION 1
#define MS_BOUND       (INT64_C(1) << 48) /* about 9,000 years */

static void
codec_ms(struct codec *codec, int64_t *ms)
{
	codec_i64(codec, ms);
	codec_expect(codec, *ms > -MS_BOUND && *ms < MS_BOUND);
}

static void
codec_us(struct codec *codec, int64_t *us)
{
	codec_i64(codec, us);
	codec_expect(codec, *us > -MS_BOUND * 1000 && *us < MS_BOUND * 1000);
}

static void
format_memory(struct codec *codec, struct service_memory *memory)
{
	struct last_service *last = &memory->last;

	codec_u64(codec, &last->period.epoch);
	codec_u64(codec, &last->period.agent_start);
	codec_u32(codec, &last->period.number);
	codec_i64(codec, &last->postmaster_start_us);
	codec_bool(codec, &last->virtual_ip);
	codec_enum(codec, &last->end, SERVICE_STOPPED);
	codec_u8(codec, &last->cause);
	codec_ms(codec, &last->until.earliest);
	codec_ms(codec, &last->until.likely);
	codec_ms(codec, &last->until.latest);
	codec_ms(codec, &memory->gap.from_ms);
	codec_ms(codec, &memory->gap.to_ms);
	codec_bool(codec, &memory->gap.restarted);
}

static void
format_service(struct codec *codec, void *value)
{
	struct service_message *message = value;

	codec_version(codec, OUTAGE_VERSION);
	codec_enum(codec, &message->type, SERVICE_UNREACHABLE);
	format_memory(codec, &message->memory);
	codec_ms(codec, &message->sent_ms);
	codec_u64(codec, &message->log_digest);
}

static void
format_entry(struct codec *codec, struct outage_entry *entry)
{
	codec_us(codec, &entry->begun_us);
	codec_ms(codec, &entry->length_ms);
	codec_ms(codec, &entry->least_ms);
	codec_ms(codec, &entry->most_ms);
	codec_u8(codec, &entry->cause);
	codec_u8(codec, &entry->prolonged_by);
	codec_u64(codec, &entry->from_epoch);
	codec_u64(codec, &entry->to_epoch);
	codec_string(codec, entry->from, sizeof(entry->from));
	codec_string(codec, entry->to, sizeof(entry->to));
	codec_us(codec, &entry->restored_us);
}

static void
format_outages(struct codec *codec, void *value)
{
	struct outages_message *message = value;
	uint32_t count;

	codec_version(codec, OUTAGE_VERSION);
	codec_bytes(codec, message->cluster_id, sizeof(message->cluster_id));
	codec_bool(codec, &message->is_answer);
	codec_us(codec, &message->log.since_us);
	count = codec_count(codec, &message->log.count, 2, OUTAGE_LOG_MAX);
	for (uint32_t i = 0; i < count; i++)
		format_entry(codec, &message->log.entries[i]);
}

static void
format_stamp(struct codec *codec, void *value)
{
	struct service_stamp *stamp = value;

	codec_version(codec, OUTAGE_VERSION);
	codec_bytes(codec, stamp->cluster_id, sizeof(stamp->cluster_id));
	codec_string(codec, stamp->boot_id, sizeof(stamp->boot_id));
	codec_ms(codec, &stamp->due_ms);
	format_memory(codec, &stamp->memory);
}

void
wire_put_service(struct buf *buf, const struct service_message *message)
{
	codec_write(buf, format_service, message);
}

int
wire_get_service(struct reader *reader, struct service_message *message)
{
	return codec_read(reader, format_service, message, sizeof(*message));
}

void
wire_put_outages(struct buf *buf, const struct outages_message *message)
{
	codec_write(buf, format_outages, message);
}

int
wire_get_outages(struct reader *reader, struct outages_message *message)
{
	return codec_read(reader, format_outages, message, sizeof(*message));
}

void
wire_put_stamp(struct buf *buf, const struct service_stamp *stamp)
{
	codec_write(buf, format_stamp, stamp);
}

int
wire_get_stamp(struct reader *reader, struct service_stamp *stamp)
{
	return codec_read(reader, format_stamp, stamp, sizeof(*stamp));
}
