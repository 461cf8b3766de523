/*
 * command.h - the commands that change the replicated state, and their encoding
 * in the consensus log.
 *
 * The coordinator proposes a command.  Once the command is committed,
 * state_apply() applies it on every member.
 */
#ifndef FAILOVERD_COMMAND_H
#define FAILOVERD_COMMAND_H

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
#include "core/state_sections.h"
#include "core/state_upgrade.h"
#include "core/state_watch.h"

/*
 * The columns are the type of a command, its function state_apply_NAME(), whether
 * it is a decision that rests on a version of the state, and its name in the log.
 */
/* clang-format off */
#define COMMAND_LIST(X)							\
	X(CMD_BOOTSTRAP, bootstrap, false, "bootstrap")                        \
	X(CMD_MEMBER_ADD, member_add, false, "add member")                     \
	X(CMD_MEMBER_PHASE, member_phase, false, "member phase")               \
	X(CMD_MEMBER_ADDRESS, member_address, false, "member address")         \
	X(CMD_MEMBER_REMOVE, member_remove, false, "remove member")            \
	X(CMD_SETTING, setting, false, "setting")                              \
	X(CMD_SEAL, seal, true, "seal")                                        \
	X(CMD_PROMOTE, promote, true, "promote")                               \
	X(CMD_OPENED, opened, true, "opened")                                  \
	X(CMD_SYNC_BEGIN, sync_begin, true, "synchronous list")                \
	X(CMD_SYNC_DONE, sync_done, true, "synchronous list confirmed")        \
	X(CMD_COVER_DROP, cover_drop, true, "drop cover")                      \
	X(CMD_JOB_START, job_start, false, "job")                              \
	X(CMD_JOB_STEP, job_step, false, "job step")                           \
	X(CMD_JOB_END, job_end, false, "job end")                              \
	X(CMD_PAUSE, pause, false, "pause")                                    \
	X(CMD_EVENT, event, false, "event")                                    \
	X(CMD_MEMBER_RENEW, member_renew, false, "new identity of a member")   \
	X(CMD_GENERATION, generation, false, "new generation")                 \
	X(CMD_LEVEL, level, false, "level")                                    \
	X(CMD_MEMBER_STORE, member_store, false, "store of a member")          \
	X(CMD_FOLLOWED, followed, false, "followed")                           \
	X(CMD_FETCH, fetch, true, "fetch the rest of the WAL")                 \
	X(CMD_MEMBER_TAG, member_tag, false, "member tag")                     \
	X(CMD_MEMBER_RECLONE, member_reclone, true, "clone a member again")    \
	X(CMD_SECRET, secret, false, "secret")                                 \
	X(CMD_MEMBER_KEY, member_key, false, "key of a member")                \
	X(CMD_MEMBER_AWAY, member_away, false, "absence of a member")          \
	X(CMD_MEMBER_MAINTENANCE, maintenance, false,                          \
	    "maintenance of a member")                                         \
	X(CMD_INVITE, invite, false, "invitation")                             \
	X(CMD_MEMBER_MARK, member_mark, false, "mark of a member")             \
	X(CMD_ARCHIVED, archived, false, "archived")                           \
	X(CMD_PUSHER, pusher, false, "pusher")                                 \
	X(CMD_REPOSITORY, repository, false, "repository")                     \
	X(CMD_BACKUP_JOB, backup_job, false, "work on a repository")           \
	X(CMD_RESTORE, restore, false, "restore")                              \
	X(CMD_SEEN, seen, true, "seen while watching")                         \
	X(CMD_HANDOVER, handover, true, "handover")                            \
	X(CMD_CONFIGURATION, configuration, false, "PostgreSQL configuration") \
	X(CMD_MEMBER_SITE, member_site, false, "site of a member")             \
	X(CMD_SITE_UPSTREAM, site_upstream, true, "upstream within a site")    \
	X(CMD_SITE_GENERATION, generation, false,                              \
	    "new generation with all members")                                 \
	X(CMD_MEMBER_RETURNED, member_returned, true, "return of a member")    \
	X(CMD_DISCARD_COMMITS, discard_commits, false, "discard late commits") \
	X(CMD_UPGRADE, upgrade, false, "major upgrade")                        \
	X(CMD_SECTION, section, false, "row of a section")                     \
	X(CMD_MEMBER_ADMIT, member_admit, true, "admit a machine")
/* clang-format on */

enum command_type {
	CMD_NONE,
#define X(name, ...) name,
	COMMAND_LIST(X)
#undef X
	CMD_COUNT
};

/* Status flags that the coordinator can set on a member, such as "lagging". */
enum mark {
	MARK_DIRECT = 1,
	MARK_LAGGING
};

struct command {
	uint8_t type;
	/*
	 * the state.version on which the decision is based; checked for seal,
	 * promote, opened, sync and cover commands; 0 = the command is not a
	 * decision
	 */
	uint64_t based_on;
	int64_t time_us; /* unix time at the proposer, for events */
	/* text of the event that the command records */
	char why[TEXT_MAX_LEN + 1];
	union {
		struct {
			uint8_t cluster_id[16];
			char cluster[NAME_MAX_LEN + 1];
			uint64_t system_identifier;
			uint32_t pg_major, timeline;
			struct member first;
			struct settings settings;
			/* the keyed settings, and a restored CA, as rows */
			uint32_t rows_len;
			uint8_t rows[6144];
		} bootstrap;
		/*
		 * CMD_MEMBER_ADD; state_apply() assigns the id and the
		 * incarnation.  In CMD_MEMBER_ADMIT, the id is that of the
		 * member to replace, or 0.
		 */
		struct member member;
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
		/*
		 * CMD_MEMBER_REMOVE, CMD_PUSHER, CMD_MEMBER_RETURNED and
		 * CMD_DISCARD_COMMITS
		 */
		uint32_t member_id;
		struct {
			uint32_t member_id; /* the member's previous id */
			/*
			 * start time of the agent process that lost its state
			 */
			uint64_t agent_start;
		} renew;
		struct {
			char name[32];
			int64_t value;
			/* replaces value for settings whose value is text */
			char line[SETTING_LINE_MAX + 1];
		} setting;
		struct {
			uint64_t epoch; /* the new epoch */
			uint8_t cause;	/* enum cause, see record.h */
			uint32_t detect_ms;
			char trace[512];
		} seal;
		struct {
			uint64_t epoch;
			uint32_t primary_id, primary_incarnation;
			uint32_t timeline; /* expected new timeline */
			bool lossy;
			/*
			 * WAL position of the promoted node.  The node has
			 * every commit that was acknowledged in the position's
			 * epoch or earlier.
			 */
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
			/*
			 * synchronous_standby_names was changed outside
			 * failoverd, so no standby is assumed to have
			 * acknowledged commits until the new value is in effect
			 */
			bool lost;
		} sync_begin;
		struct {
			uint64_t epoch, version;
		} sync_done;
		struct {
			/* drop the covers of this epoch and of older ones */
			uint64_t epoch;
			/* time to the first commit of the newest epoch */
			uint32_t commit_ms;
		} cover_drop;
		struct {
			uint64_t epoch;
			uint32_t followers_ms;
		} followed;
		struct {
			uint32_t id;
			/*
			 * incarnation whose clone is complete; 0 = request a
			 * new clone
			 */
			uint32_t done;
		} reclone;
		struct {
			uint32_t id;
			uint8_t slot;
			int64_t away_us;
		} away;
		/* CMD_JOB_START; state_apply() assigns the id */
		struct job job;
		struct {
			uint32_t id;
			/* new step, for CMD_JOB_STEP; 0 = unchanged */
			uint8_t step;
			/* final status, for CMD_JOB_END */
			uint8_t status;
			/* new target of the job; 0 = unchanged */
			uint32_t member_id;
			char text[JOB_TEXT_MAX + 1];
		} job_step;
		int64_t paused_until_us;
		struct {
			uint64_t generation; /* the new generation */
			/* the only member that keeps its identity */
			uint32_t survivor_id;
			/* The rest belongs to CMD_SITE_GENERATION alone. */
			int64_t last_heard_us;
			uint32_t lost_count;
			uint32_t lost[MEMBERS_MAX];
		} generation;
		struct {
			uint32_t id;
			char name[NAME_MAX_LEN + 1]; /* "" = no site */
		} site;
		struct {
			uint32_t id;
			uint32_t upstream_id; /* 0 = the primary */
		} site_upstream;
		uint32_t level;
		struct {
			uint32_t id;
			uint64_t generation;
		} member_store;
		struct {
			uint64_t epoch; /* epoch of the current seal */
			uint32_t target_id, source_id;
			struct position position;
		} fetch;
		struct {
			uint32_t id;
			uint8_t tag; /* enum tag, tags.h */
			int64_t value;
		} tag;
		struct {
			uint8_t kind;	/* enum secret_kind */
			uint8_t change; /* enum secret_change */
			uint64_t mark;
		} secret;
		struct {
			uint32_t id;
			uint8_t change; /* enum key_change */
			/* hash of the key, for KEY_OFFER and KEY_TAKE */
			uint8_t hash[32];
		} key;
		struct {
			uint32_t id;
			/*
			 * unix time at which maintenance ends; 0 = end it now
			 */
			int64_t until_us;
		} maintenance;
		struct invitation invitation;
		struct {
			uint32_t id;
			uint8_t mark; /* which status flag to set (enum mark) */
			/*
			 * new value of the flag: enum direct for MARK_DIRECT, 0
			 * or 1 for MARK_LAGGING
			 */
			uint8_t value;
		} mark;
		struct archive_notes archived;
		struct {
			uint8_t number;
			struct repository_spec spec;
		} repository;
		struct backup_job_update backup_job;
		struct restore_update restore;
		struct upgrade_update upgrade;
		struct seen_update seen;
		struct handover_update handover;
		struct configuration_change configuration;
		struct section_row row;
	} u;
};

/*
 * The first byte of a command is its format level.  command_encode() writes
 * LEVEL_NEWEST (state.h), and command_decode() reads all levels up to it.  The _at
 * variants behave like a program of the given level, for example in tests.
 */
void command_encode(const struct command *command, struct buf *buf);
void command_encode_at(const struct command *command, uint32_t level,
    struct buf *buf);
int command_decode(struct command *command, struct reader *reader);
int command_decode_at(struct command *command, uint32_t known,
    struct reader *reader);
/* Returns the format level that the cluster needs for this command. */
uint32_t command_level(const struct command *command);
/*
 * Makes the command change one setting towards its value in `wanted`.  A setting
 * with "auto" can take two commands.
 */
void command_set_setting(struct command *command, const struct setting_row *row,
    const struct settings *now, const struct settings *wanted);
/* Puts all settings into a CMD_BOOTSTRAP, and extra unless it is NULL or empty. */
void command_set_settings(struct command *command,
    const struct settings *settings, const struct section_row *extra);
const char *command_name(unsigned type);

#endif
