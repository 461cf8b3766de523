/*
 * command.h - one change of the agreed state, and its bytes in the log.
 *
 * The coordinator proposes a command; state_apply() gives it its effect on
 * every member, once it is committed.
 */
#ifndef FAILOVERD_COMMAND_H
#define FAILOVERD_COMMAND_H

#include <stdbool.h>
#include <stdint.h>

#include "core/archived.h"
#include "core/buf.h"
#include "core/limits.h"
#include "core/lsn.h"
#include "core/order.h"
#include "core/repository.h"
#include "core/settings.h"
#include "core/state_configuration.h"
#include "core/state_job.h"
#include "core/state_member.h"
#include "core/state_restore.h"
#include "core/state_secret.h"
#include "core/state_watch.h"

/* One replicated command. */
#define COMMAND_LIST(X)							\
	X(CMD_BOOTSTRAP, "bootstrap")					\
	X(CMD_MEMBER_ADD, "add member")					\
	X(CMD_MEMBER_PHASE, "member phase")				\
	X(CMD_MEMBER_ADDRESS, "member address")				\
	X(CMD_MEMBER_REMOVE, "remove member")				\
	X(CMD_SETTING, "setting")					\
	X(CMD_SEAL, "seal")						\
	X(CMD_PROMOTE, "promote")					\
	X(CMD_OPENED, "opened")						\
	X(CMD_SYNC_BEGIN, "synchronous list")				\
	X(CMD_SYNC_DONE, "synchronous list confirmed")			\
	X(CMD_COVER_DROP, "drop cover")					\
	X(CMD_JOB_START, "job")						\
	X(CMD_JOB_STEP, "job step")					\
	X(CMD_JOB_END, "job end")					\
	X(CMD_PAUSE, "pause")						\
	X(CMD_EVENT, "event")						\
	X(CMD_MEMBER_RENEW, "new identity of a member")			\
	X(CMD_GENERATION, "new generation")				\
	X(CMD_LEVEL, "level")						\
	X(CMD_MEMBER_STORE, "store of a member")			\
	X(CMD_FOLLOWED, "followed")					\
	X(CMD_FETCH, "fetch the rest of the WAL")			\
	X(CMD_MEMBER_TAG, "member tag")					\
	X(CMD_MEMBER_RECLONE, "clone a member again")			\
	X(CMD_SECRET, "secret")						\
	X(CMD_MEMBER_KEY, "key of a member")				\
	X(CMD_MEMBER_AWAY, "absence of a member")			\
	X(CMD_MEMBER_MAINTENANCE, "maintenance of a member")		\
	X(CMD_INVITE, "invitation")					\
	X(CMD_MEMBER_MARK, "mark of a member")				\
	X(CMD_ARCHIVED, "archived")					\
	X(CMD_PUSHER, "pusher")						\
	X(CMD_REPOSITORY, "repository")					\
	X(CMD_CHORE, "work on a repository")				\
	X(CMD_RESTORE, "restore")					\
	X(CMD_SEEN, "seen while watching")				\
	X(CMD_HANDOVER, "handover")					\
	X(CMD_CONFIGURATION, "PostgreSQL configuration")

enum command_type {
	CMD_NONE,
#define X(name, text) name,
	COMMAND_LIST(X)
#undef X
	CMD_COUNT
};

/* What the coordinator notes of a member. */
enum mark { MARK_DIRECT = 1, MARK_LAGGING };

struct command {
	uint8_t type;
	uint64_t based_on;	/* state.version the decision rests on;
				 * checked for seal, promote, opened, sync,
				 * cover; 0 = not a decision */
	int64_t time_us;	/* unix time at the proposer, for events */
	char why[TEXT_MAX_LEN + 1];	/* the event text */
	union {
		struct {
			uint8_t cluster_id[16];
			char cluster[NAME_MAX_LEN + 1];
			uint64_t system_identifier;
			uint32_t pg_major, timeline;
			struct member first;
			struct settings settings;
		} bootstrap;
		struct member member;		/* ADD: id, incarnation are
						 * given by apply */
		struct {
			uint32_t id;
			uint8_t phase;
			bool new_incarnation;
		} phase;
		struct {
			uint32_t id;
			char address[ADDRESS_MAX_LEN + 1];
			char pg_address[ADDRESS_MAX_LEN + 1];
		} address;
		uint32_t member_id;		/* REMOVE, PUSHER */
		struct {
			uint32_t member_id;	/* the old one */
			uint64_t agent_start;	/* run that has no state */
		} renew;
		struct {
			char name[32];
			int64_t value;
			char line[SETTING_LINE_MAX + 1];	/* instead, of
						 * those that are a line */
		} setting;
		struct {
			uint64_t epoch;		/* sealed for */
			uint8_t cause;		/* record.h, as below */
			uint32_t detect_ms;
			char trace[512];
		} seal;
		struct {
			uint64_t epoch;
			uint32_t primary_id, primary_incarnation;
			uint32_t timeline;	/* expected */
			bool lossy;
			/* of the promoted node: it holds every commit that
			 * was acknowledged in its epoch and before */
			struct position position;
			uint32_t seal_ms;
			uint64_t lost_bytes;
			struct sync_list sync;
			char trace[1024];
		} promote;
		struct {
			uint64_t epoch;
			uint32_t timeline;
			lsn_t begin_lsn;
			uint32_t promote_ms;
		} opened;
		struct {
			uint64_t epoch;
			struct sync_list list;
			bool lost;	/* another list was in force: until
					 * this one is, K = 0 */
		} sync_begin;
		struct {
			uint64_t epoch, version;
		} sync_done;
		struct {
			uint64_t epoch;		/* this and older */
			uint32_t commit_ms;	/* of the newest epoch */
		} cover_drop;
		struct {
			uint64_t epoch;
			uint32_t followers_ms;
		} followed;
		struct {
			uint32_t id;
			uint32_t done;	/* the copy of this incarnation is
					 * made; 0 = one is wanted */
		} reclone;
		struct {
			uint32_t id;
			uint8_t slot;
			int64_t away_us;
		} away;
		struct job job;			/* START: id given by apply */
		struct {
			uint32_t id;
			uint8_t step;		/* STEP; 0 = unchanged */
			uint8_t status;		/* END */
			uint32_t member_id;	/* 0 = unchanged */
			char text[JOB_TEXT_MAX + 1];
		} job_step;
		int64_t paused_until_us;
		struct {
			uint64_t generation;	/* the new one */
			uint32_t survivor_id;	/* all others are gone */
		} generation;
		uint32_t level;
		struct {
			uint32_t id;
			uint64_t generation;
		} member_store;
		struct {
			uint64_t epoch;		/* of the seal */
			uint32_t target_id, source_id;
			struct position position;
		} fetch;
		struct {
			uint32_t id;
			uint8_t tag;		/* enum tag, tags.h */
			int64_t value;
		} tag;
		struct {
			uint8_t kind;		/* enum secret_kind */
			uint8_t change;		/* enum secret_change */
			uint64_t mark;
		} secret;
		struct {
			uint32_t id;
			uint8_t change;		/* enum key_change */
			uint8_t hash[32];	/* OFFER, TAKE */
		} key;
		struct {
			uint32_t id;
			int64_t until_us;	/* unix time, 0 = it is over */
		} maintenance;
		struct invitation invitation;
		struct {
			uint32_t id;
			uint8_t mark;		/* enum mark */
			uint8_t value;		/* enum direct; 0 or 1 */
		} mark;
		struct archive_notes archived;
		struct {
			uint8_t number;
			struct repository_spec spec;
		} repository;
		struct chore_news chore;
		struct restore_news restore;
		struct seen_news seen;
		struct handover_news handover;
		struct configuration_change configuration;
	} u;
};

/*
 * The first byte of a command is the level that it was written at.  The forms
 * with a level are for a program, or a test of one, of that level.  Of the
 * others, command_encode() writes the lowest level that has such a command, and
 * command_decode() reads levels up to LEVEL_NEWEST (state.h).
 */
void	command_encode(const struct command *command, struct buf *buf);
void	command_encode_at(const struct command *command, uint32_t level,
	    struct buf *buf);
int	command_decode(struct command *command, struct reader *reader);
int	command_decode_at(struct command *command, uint32_t known,
	    struct reader *reader);
const char *command_name(unsigned type);

#endif
