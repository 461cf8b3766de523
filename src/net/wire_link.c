/*
 * wire_link.c - the frames that make a link and a member: hello, welcome,
 * store, secrets.
 *
 * Pure over a buffer; decides nothing about who may talk to whom.  A secret
 * that could not be decoded whole must not stay in memory.
 */
#include "net/wire.h"

#include <string.h>

#include "core/codec.h"

#define SECRET_VERSION	1u
#define PING_VERSION	1u
#define STORE_VERSION	1u
#define SITE_VERSION	1u
#define MARK_VERSION	1u
#define FORCED_VERSION	2u	/* of hello and welcome */

/*
 * Version 2 of hello and welcome begins with forced_by.  It is written only if
 * that is set, and then every member runs a program that can read it.
 */
static void
format_forced_by(struct codec *codec, uint32_t *forced_by)
{
	uint8_t version = codec->reader == NULL && *forced_by != 0 ?
	    FORCED_VERSION : 1;

	codec_u8(codec, &version);
	if (version == FORCED_VERSION)
		codec_u32(codec, forced_by);
	else if (codec->reader != NULL)
		*forced_by = 0;
	codec_expect(codec, version == (*forced_by != 0 ? FORCED_VERSION : 1));
}

static void
format_hello(struct codec *codec, void *value)
{
	struct peer_hello *hello = value;

	format_forced_by(codec, &hello->forced_by);
	codec_string(codec, hello->node, sizeof(hello->node));
	codec_string(codec, hello->cluster, sizeof(hello->cluster));
	codec_bytes(codec, hello->cluster_id, sizeof(hello->cluster_id));
	codec_u64(codec, &hello->generation);
	codec_u32(codec, &hello->level);
	codec_u32(codec, &hello->member_id);
	codec_u64(codec, &hello->agent_start);
	codec_u64(codec, &hello->store_generation);
	codec_bool(codec, &hello->lost);
	codec_string(codec, hello->advertise, sizeof(hello->advertise));
}

void
wire_put_hello(struct buf *buf, const struct peer_hello *hello)
{
	codec_write(buf, format_hello, hello);
}

int
wire_get_hello(struct reader *reader, struct peer_hello *hello)
{
	return codec_read(reader, format_hello, hello, sizeof(*hello));
}

static void
format_welcome(struct codec *codec, void *value)
{
	struct wire_welcome *welcome = value;

	format_forced_by(codec, &welcome->forced_by);
	codec_bytes(codec, welcome->cluster_id, sizeof(welcome->cluster_id));
	codec_u64(codec, &welcome->generation);
	codec_u32(codec, &welcome->member_id);
}

void
wire_put_welcome(struct buf *buf, const struct wire_welcome *welcome)
{
	codec_write(buf, format_welcome, welcome);
}

int
wire_get_welcome(struct reader *reader, struct wire_welcome *welcome)
{
	return codec_read(reader, format_welcome, welcome, sizeof(*welcome));
}

struct wire_store {
	uint64_t store_generation;
	lsn_t wal_end;
};

static void
format_store(struct codec *codec, void *value)
{
	struct wire_store *store = value;

	codec_version(codec, STORE_VERSION);
	codec_u64(codec, &store->store_generation);
	codec_lsn(codec, &store->wal_end);
}

void
wire_put_store(struct buf *buf, uint64_t store_generation, lsn_t wal)
{
	const struct wire_store store = { store_generation, wal };

	codec_write(buf, format_store, &store);
}

int
wire_get_store(struct reader *reader, uint64_t *store_generation, lsn_t *wal)
{
	struct wire_store store;
	int rc = codec_read(reader, format_store, &store, sizeof(store));

	*store_generation = store.store_generation;
	*wal = store.wal_end;
	return rc;
}

static void
format_ping(struct codec *codec, void *value)
{
	struct wire_ping *ping = value;

	codec_version(codec, PING_VERSION);
	codec_bool(codec, &ping->is_answer);
}

void
wire_put_ping(struct buf *buf, const struct wire_ping *ping)
{
	codec_write(buf, format_ping, ping);
}

int
wire_get_ping(struct reader *reader, struct wire_ping *ping)
{
	return codec_read(reader, format_ping, ping, sizeof(*ping));
}

static void
format_site_wait(struct codec *codec, void *value)
{
	struct wire_site *site = value;

	codec_version(codec, SITE_VERSION);
	codec_bool(codec, &site->is_answer);
	codec_i64(codec, &site->stamp_ns);
	codec_u32(codec, &site->age_ms);
}

void
wire_put_site_wait(struct buf *buf, const struct wire_site *site)
{
	codec_write(buf, format_site_wait, site);
}

int
wire_get_site_wait(struct reader *reader, struct wire_site *site)
{
	return codec_read(reader, format_site_wait, site, sizeof(*site));
}

static void
format_log_mark(struct codec *codec, void *value)
{
	struct log_news *news = value;

	codec_version(codec, MARK_VERSION);
	codec_u64(codec, &news->mark.generation);
	codec_u64(codec, &news->mark.applied);
	codec_u64(codec, &news->mark.applied_term);
	codec_u64(codec, &news->mark.epoch);
	codec_u64(codec, &news->mark.event_id);
	codec_i64(codec, &news->mark.event_us);
	codec_u64(codec, &news->mark.command_index);
	codec_u64(codec, &news->mark.command_term);
	codec_i64(codec, &news->mark.command_us);
	codec_bool(codec, &news->differs);
	codec_bool(codec, &news->decides);
	codec_u64(codec, &news->term);
	codec_u64(codec, &news->acknowledged);
}

void
wire_put_log_mark(struct buf *buf, const struct log_news *news)
{
	codec_write(buf, format_log_mark, news);
}

int
wire_get_log_mark(struct reader *reader, struct log_news *news)
{
	return codec_read(reader, format_log_mark, news, sizeof(*news));
}

static void
format_secret(struct codec *codec, void *value)
{
	struct wire_secret *secret = value;

	codec_version(codec, SECRET_VERSION);
	codec_enum(codec, &secret->kind, SECRET_COUNT - 1);
	codec_string(codec, secret->text[0], sizeof(secret->text[0]));
	codec_string(codec, secret->text[1], sizeof(secret->text[1]));
	codec_string(codec, secret->text[2], sizeof(secret->text[2]));
}

void
wire_put_secret(struct buf *buf, const struct wire_secret *secret)
{
	codec_write(buf, format_secret, secret);
}

int
wire_get_secret(struct reader *reader, struct wire_secret *secret)
{
	if (codec_read(reader, format_secret, secret, sizeof(*secret)) == 0)
		return 0;
	explicit_bzero(secret, sizeof(*secret));
	return -1;
}
