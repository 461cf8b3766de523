/*
 * wire_report_added.c - the frame for the report fields that were added after
 * version 1 of the report.
 *
 * Released agents refuse this frame if it is longer than they expect, so no
 * field can be added to it.  New fields go into wire_parts.c.
 */
#include "net/wire.h"

#include "core/codec.h"

#define MORE_VERSION 1u

static void
format_peer_reach(struct codec *codec, struct peer_reach *entry)
{
	codec_u32(codec, &entry->member_id);
	codec_enum(codec, &entry->reach, REACH_NOT);
}

static void
format_note(struct codec *codec, struct archive_note *note)
{
	codec_wal(codec, &note->wal);
	codec_bool(codec, &note->lost);
}

static void
format_archive(struct codec *codec, struct report_archive *archive)
{
	struct archive_notes *notes = &archive->notes;
	uint32_t i, count;

	codec_u32(codec, &notes->segment_bytes);
	count = codec_count(codec, &notes->count, 1, ARCHIVE_NOTES_MAX);
	for (i = 0; i < count; i++)
		format_note(codec, &notes->list[i]);
	codec_enum(codec, &notes->trial, TRIAL_REFUSED);
	codec_u64(codec, &archive->command);
	codec_u64(codec, &archive->looked_for);
	codec_wal(codec, &archive->offer);
	codec_string(codec, archive->error, sizeof(archive->error));
	codec_string(codec, archive->push_error, sizeof(archive->push_error));
}

static void
format_manager(struct codec *codec, struct report_manager *manager)
{
	codec_enum(codec, &manager->kind, MANAGER_COUNT - 1);
	codec_bool(codec, &manager->runs);
	codec_bool(codec, &manager->paused);
	codec_bool(codec, &manager->enabled);
	codec_bool(codec, &manager->rewrote);
	codec_string(codec, manager->unit, sizeof(manager->unit));
	codec_u32(codec, &manager->interrupted_ms);
}

static bool
is_empty(const struct report_manager *manager)
{
	return manager->kind == MANAGER_NONE && manager->interrupted_ms == 0;
}

/*
 * The fields about another cluster manager are sent only if the node has such a
 * manager.
 */
static bool
has_manager(const struct codec *codec, const struct report_manager *manager)
{
	if (codec->reader != NULL)
		return codec->reader->pos < codec->reader->size;
	return !is_empty(manager);
}

static void
format_more(struct codec *codec, void *value)
{
	struct report_more *more = value;
	uint32_t i, count;

	codec_version(codec, MORE_VERSION);
	codec_enum(codec, &more->clients, CLIENTS_NO_SOCKET);
	codec_string(codec, more->clients_error, sizeof(more->clients_error));
	count = codec_count(codec, &more->reach_count, 1, MEMBERS_MAX);
	for (i = 0; i < count; i++)
		format_peer_reach(codec, &more->reaches[i]);
	codec_enum(codec, &more->copy, COPY_BROKEN);
	codec_position(codec, &more->copy_end);
	codec_string(codec, more->waits_for, sizeof(more->waits_for));
	format_archive(codec, &more->archive);
	if (has_manager(codec, &more->manager)) {
		format_manager(codec, &more->manager);
		codec_expect(codec, !is_empty(&more->manager));
	}
}

void
wire_put_more(struct buf *buf, const struct report_more *more)
{
	codec_write(buf, format_more, more);
}

int
wire_get_more(struct reader *reader, struct report_more *more)
{
	return codec_read(reader, format_more, more, sizeof(*more));
}
