/*
 * raft_codec.c - the durable image of a server and of a configuration.
 *
 * Owns the layout.  Decoding trusts nothing: an image that is cut short,
 * contradicts itself or comes from a newer version is refused with a message
 * that says what was found, and the server is left empty.  It must never
 * guess a missing term or vote: that would be amnesia.
 */
#include "raft_internal.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "core/codec.h"

#define IMAGE_MAGIC	0x52414654u	/* "RAFT" */
#define IMAGE_END	0x54464152u
#define IMAGE_VERSION	1
#define CONFIG_VERSION	1

_Static_assert(RAFT_CONFIG_IMAGE_MAX <= ENTRY_DATA_MAX,
    "a member list must fit in one Raft log entry");

bool
raft_config_is_sound(const struct raft_config *config)
{
	uint32_t i, last_id = RAFT_NOBODY, voters = raft_voters(config);

	if (config->index > RAFT_NUMBER_MAX)
		return false;
	for (i = 0; i < config->count; i++) {
		if (config->servers[i].id <= last_id)
			return false;
		last_id = config->servers[i].id;
	}
	/* Nobody at all is where a new server begins, and entry 0 made it. */
	if (config->count == 0)
		return config->index == 0;
	return config->index > 0 && voters > 0 && voters <= VOTERS_MAX;
}

void
format_raft_config(struct codec *codec, struct raft_config *config)
{
	uint32_t i, count;

	codec_version(codec, CONFIG_VERSION);
	codec_u64(codec, &config->index);
	count = codec_count(codec, &config->count, 2, MEMBERS_MAX);
	for (i = 0; i < count; i++) {
		codec_u32(codec, &config->servers[i].id);
		codec_bool(codec, &config->servers[i].voter);
	}
	if (codec->reader != NULL)
		codec_expect(codec, raft_config_is_sound(config));
}

void
format_raft_entry(struct codec *codec, struct raft_entry *entry)
{
	codec_u64(codec, &entry->term);
	codec_u8(codec, &entry->type);
	codec_u16(codec, &entry->len);
	if (entry->len > ENTRY_DATA_MAX)
		codec_fail(codec);
	else
		codec_bytes(codec, entry->data, entry->len);
}

void
raft_config_encode(const struct raft_config *config, struct buf *buf)
{
	format_raft_config(&(struct codec){ .buf = buf }, codec_source(config));
}

int
raft_config_decode(struct raft_config *config, struct reader *reader)
{
	memset(config, 0, sizeof(*config));
	format_raft_config(&(struct codec){ .reader = reader }, config);
	if (!reader->failed)
		return 0;
	memset(config, 0, sizeof(*config));
	return -1;
}

/*
 * The image itself has a writer and a reader: the reader judges each part as
 * it goes, and says which one is wrong.
 */
void
raft_encode(const struct raft *raft, struct buf *buf)
{
	uint32_t i;

	buf_put_u32(buf, IMAGE_MAGIC);
	buf_put_u8(buf, IMAGE_VERSION);
	buf_put_u32(buf, raft->self);
	buf_put_u64(buf, raft->term);
	buf_put_u32(buf, raft->voted_for);
	buf_put_u64(buf, raft->commit);
	buf_put_u64(buf, raft->snapshot_index);
	buf_put_u64(buf, raft->snapshot_term);
	raft_config_encode(&raft->snapshot_config, buf);
	buf_put_blob(buf, raft->snapshot, raft->snapshot_len);
	buf_put_u32(buf, raft->log_count);
	for (i = 0; i < raft->log_count; i++)
		format_raft_entry(&(struct codec){ .buf = buf },
		    codec_source(&raft->log[i]));
	buf_put_u32(buf, IMAGE_END);
}

static int
read_head(struct raft *raft, struct reader *reader, char *errmsg)
{
	uint32_t magic, self;
	uint8_t version;

	magic = reader_get_u32(reader);
	version = reader_get_u8(reader);
	if (reader->failed || magic != IMAGE_MAGIC) {
		snprintf(errmsg, ERRMSG_MAX,
		    "consensus state has an invalid header");
		return -1;
	}
	if (version != IMAGE_VERSION) {
		snprintf(errmsg, ERRMSG_MAX, "consensus state has format "
		    "version %u, but this program reads version %u",
		    (unsigned int)version, (unsigned int)IMAGE_VERSION);
		return -1;
	}
	self = reader_get_u32(reader);
	raft->self = self;
	raft->term = reader_get_u64(reader);
	raft->voted_for = reader_get_u32(reader);
	raft->commit = reader_get_u64(reader);
	if (reader->failed) {
		snprintf(errmsg, ERRMSG_MAX,
		    "consensus state is truncated: the Raft term and vote are "
		    "missing");
		return -1;
	}
	if (self == RAFT_NOBODY || raft->term > RAFT_NUMBER_MAX) {
		snprintf(errmsg, ERRMSG_MAX, "consensus state has an invalid "
		    "member id (%u) or term (%llu)", self,
		    (unsigned long long)raft->term);
		return -1;
	}
	return 0;
}

static int
read_snapshot(struct raft *raft, struct reader *reader, char *errmsg)
{
	const uint8_t *data;
	bool is_first;

	raft->snapshot_index = reader_get_u64(reader);
	raft->snapshot_term = reader_get_u64(reader);
	if (raft_config_decode(&raft->snapshot_config, reader) != 0) {
		snprintf(errmsg, ERRMSG_MAX,
		    "member list in the snapshot of the consensus state is "
		    "damaged");
		return -1;
	}
	data = reader_get_blob(reader, &raft->snapshot_len);
	if (reader->failed || raft->snapshot_len > SNAPSHOT_MAX) {
		snprintf(errmsg, ERRMSG_MAX,
		    "snapshot in the consensus state is truncated or longer "
		    "than %d bytes", SNAPSHOT_MAX);
		raft->snapshot_len = 0;
		return -1;
	}
	if (raft->snapshot_len > 0)
		memcpy(raft->snapshot, data, raft->snapshot_len);

	/* Before the first snapshot there is nothing at all. */
	is_first = raft->snapshot_index == 0;
	if (raft->snapshot_index > RAFT_NUMBER_MAX ||
	    raft->snapshot_term > raft->term ||
	    raft->snapshot_config.index > raft->snapshot_index ||
	    is_first != (raft->snapshot_term == 0) ||
	    is_first != (raft->snapshot_config.count == 0) ||
	    (is_first && raft->snapshot_len != 0)) {
		snprintf(errmsg, ERRMSG_MAX, "consensus state is inconsistent: "
		    "its snapshot at log entry %llu has term %llu, but the "
		    "current term is %llu",
		    (unsigned long long)raft->snapshot_index,
		    (unsigned long long)raft->snapshot_term,
		    (unsigned long long)raft->term);
		return -1;
	}
	return 0;
}

/* Reads one entry behind the others.  False when it is cut or unsound. */
static bool
read_entry(struct raft *raft, struct reader *reader)
{
	struct raft_entry *entry = &raft->log[raft->log_count];

	format_raft_entry(&(struct codec){ .reader = reader }, entry);
	if (reader->failed || entry->term > raft->term ||
	    entry->term < raft_last_term(raft) ||
	    !raft_entry_is_sound(entry, raft_last_index(raft) + 1))
		return false;
	raft->log_count++;
	return true;
}

static int
read_log(struct raft *raft, struct reader *reader, char *errmsg)
{
	uint32_t count = reader_get_u32(reader);

	if (reader->failed || count > RAFT_LOG_MAX) {
		snprintf(errmsg, ERRMSG_MAX, "number of log entries in the "
		    "consensus state is missing or greater than %d",
		    RAFT_LOG_MAX);
		return -1;
	}
	while (raft->log_count < count)
		if (!read_entry(raft, reader)) {
			snprintf(errmsg, ERRMSG_MAX, "log entry %llu of the "
			    "consensus state is damaged or truncated",
			    (unsigned long long)(raft_last_index(raft) + 1));
			return -1;
		}
	if (reader_get_u32(reader) != IMAGE_END) {
		snprintf(errmsg, ERRMSG_MAX,
		    "consensus state has no end marker");
		return -1;
	}
	if (raft->commit < raft->snapshot_index ||
	    raft->commit > raft_last_index(raft)) {
		snprintf(errmsg, ERRMSG_MAX, "consensus state is inconsistent: "
		    "the last committed log entry is %llu, but the log holds "
		    "entries %llu to %llu",
		    (unsigned long long)raft->commit,
		    (unsigned long long)raft->snapshot_index,
		    (unsigned long long)raft_last_index(raft));
		return -1;
	}
	return 0;
}

int
raft_decode(struct raft *raft, struct reader *reader, char *errmsg)
{
	errmsg[0] = '\0';
	raft_init(raft, RAFT_NOBODY);
	if (read_head(raft, reader, errmsg) != 0 ||
	    read_snapshot(raft, reader, errmsg) != 0 ||
	    read_log(raft, reader, errmsg) != 0) {
		raft_init(raft, RAFT_NOBODY);
		return -1;
	}
	raft_config_as_of(raft, raft_last_index(raft), &raft->config);
	raft_config_as_of(raft, raft->commit, &raft->committed_config);
	return 0;
}
