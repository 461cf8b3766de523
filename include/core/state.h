/*
 * state.h - what the cluster agreed on.
 *
 * struct state is replicated: it changes only by state_apply() of committed
 * commands (command.h), deterministically, on every member.  What the
 * coordinator has merely heard is in view.h.
 */
#ifndef FAILOVERD_STATE_H
#define FAILOVERD_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "core/archived.h"
#include "core/buf.h"
#include "core/limits.h"
#include "core/lsn.h"
#include "core/order.h"
#include "core/quorum.h"
#include "core/raft.h"
#include "core/record.h"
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
 * The level of formats and entries that this program writes.  A stored state or
 * entry may have a lower one, which changes how it is decoded and applied.  No
 * other code reads a level, because a coordinator raises it before it decides.
 */
#define LEVEL_NEWEST	8u
#define LEVEL_ARCHIVE	2u	/* from here on there is a struct archived */
#define LEVEL_BACKUP	3u	/* ... and repositories, and a restore */
#define LEVEL_WATCH	4u	/* ... and members that are only watched */
#define LEVEL_CONFIGURATION 5u	/* ... and PostgreSQL's configuration */
#define LEVEL_SITES	6u	/* ... and sites */
#define LEVEL_UPGRADE	7u	/* ... and major upgrades */
#define LEVEL_RECOVERY	8u	/* ... and more ways to recover, tagged
				 * sections and long texts */

/*
 * So many epochs and timelines a survivor of force-quorum leaves out: those
 * that were given up may have used the next ones, and nobody can ask them.
 */
#define FORCED_STEP	16u

/* The ledger: every epoch ever intended, with its timeline. */
struct reign {
	uint64_t epoch;
	uint32_t primary_id, primary_incarnation;
	uint32_t timeline;		/* expected, then confirmed */
	uint64_t parent;		/* epoch whose WAL it goes on from */
	lsn_t begin_lsn;		/* as promoted upon, then confirmed;
					 * 0 = not known */
	bool begin_moved;		/* begin_lsn is that of an epoch which
					 * was folded away: not where this
					 * timeline began */
	bool opened;			/* confirmed read-write */
	bool lossy;			/* opened by --accept-data-loss */
	char name[NAME_MAX_LEN + 1];	/* of the primary then */
	struct record record;		/* how it came to be */
};

/* Under the present seal target is to fetch what source has more. */
struct fetch {
	uint32_t target_id;	/* 0 = nobody is to fetch */
	uint32_t source_id;
	struct position position;	/* up to there */
	uint64_t index;		/* entry that says so */
};

/* The last force-quorum in a cluster with sites; all zero if there was none. */
struct forced {
	uint32_t survivor_id;	/* the member on which it ran */
	/* Every other member with a lower id has yet to get a new identity. */
	uint32_t first_member_id;
	/* Unix time of the last contact with the lost nodes; 0 = not known. */
	int64_t last_heard_us;
};

/*
 * A member that force-quorum has dropped.  It may still run, so it is called and
 * told of the new generation until it is replaced or removed.
 */
#define DROPPED_MAX	8
struct dropped {
	uint32_t id;
	char name[NAME_MAX_LEN + 1];
	char address[ADDRESS_MAX_LEN + 1];
	uint8_t keys[2][32];	/* its key, and the one that it was changing to */
};

struct event {
	uint64_t id;
	int64_t time_us;	/* unix time on the coordinator */
	char text[EVENT_TEXT_MAX + 1];
};

struct state {
	uint8_t cluster_id[16];
	char cluster[NAME_MAX_LEN + 1];
	uint64_t generation;		/* rises by force-quorum only */
	uint32_t level;			/* of what may be proposed */
	uint64_t system_identifier;
	uint32_t pg_major;
	uint64_t applied;		/* index of the last applied entry */
	uint64_t version;		/* rises with every decision below */
	struct settings settings;
	int64_t lease_longest_ms;	/* that may be out, >= the setting */

	uint32_t next_member_id, next_incarnation, next_job_id;
	uint32_t member_count;
	struct member members[MEMBERS_MAX];
	uint64_t voters_index;		/* configuration entry in force */
	struct secret secrets[SECRET_COUNT];
	struct invitation invitations[INVITATIONS_MAX];
	uint32_t revoked_count;
	uint8_t revoked[REVOKED_MAX][32];	/* keys that were a member's
					 * and are no more, oldest first */

	uint32_t reign_count;
	struct reign reigns[LEDGER_MAX];	/* oldest first */
	/* of all that ever were: failovers, and switchovers */
	struct phase_tally tallies[2][PHASE_COUNT];
	uint64_t seal;			/* highest epoch sealed for */
	uint64_t seal_index, promote_index, opened_index;
	uint64_t least_epoch;		/* of the next one: those below it may */
	uint32_t least_timeline;	/* be of a generation that is over */
	struct fetch fetch;
	char seal_why[TEXT_MAX_LEN + 1];
	struct record sealing;		/* of the next reign, so far */
	char evidence[512];		/* trace of the last seal */

	uint64_t sync_version;
	struct sync_list sync;		/* wanted in force in this epoch */
	bool sync_settled;		/* and alone in the cover */
	int64_t sync_since_us;		/* unix time of the last change to or
					 * from k = 0 */
	uint32_t cover_count;
	struct cover covers[COVERS_MAX];	/* oldest first */

	struct archived archived;
	struct repository repositories[REPOSITORIES_MAX];
	uint32_t last_run_id;		/* of a backup_job on either */
	struct restore restore;
	struct watch watch;
	struct configuration_id configuration;
	struct forced forced;
	uint32_t dropped_count;
	struct dropped dropped[DROPPED_MAX];	/* oldest first */
	uint32_t removed_count;
	char removed[REMOVED_MAX][NAME_MAX_LEN + 1];	/* oldest first */
	struct upgrade upgrade;

	uint32_t job_count;
	struct job jobs[JOBS_MAX];
	int64_t paused_until_us;	/* unix time, 0 = not paused */
	uint64_t last_event_id;
	uint32_t event_count, event_first;
	struct event events[EVENTS_MAX];
	char last_decision[1024];	/* trace of the last seal or promotion */
	struct state_sections sections;		/* stays last; see forecast_run.c */
};

/* Returns an event of the ring; number 0 is the oldest. */
static inline const struct event *
state_event(const struct state *state, uint32_t number)
{
	return &state->events[(state->event_first + number) % EVENTS_MAX];
}

void	state_init(struct state *state);

/*
 * Applies one committed entry (command or configuration).  Returns true when
 * it had an effect; otherwise why says on which facts it was ignored.
 * A command that cannot be decoded returns false with why, and *unknown set:
 * this binary is too old and must stop voting.
 */
bool	state_apply(struct state *state, const struct raft_entry *entry,
	    uint64_t index, char why[TEXT_MAX_LEN + 1], bool *unknown);
/* The same in a program that knows levels up to `known`. */
bool	state_apply_at(struct state *state, const struct raft_entry *entry,
	    uint64_t index, uint32_t known, char why[TEXT_MAX_LEN + 1],
	    bool *unknown);

/*
 * The first byte is the state's own level.  state_decode_at() reads levels up to
 * `known`.
 */
void	state_encode(const struct state *state, struct buf *buf);
int	state_decode_at(struct state *state, uint32_t known,
	    struct reader *reader, char *errmsg);

/* Returns true if the id is one of the first "count" in the list. */
bool	id_is_among(uint32_t id, const uint32_t *ids, uint32_t count);
const struct member *state_member(const struct state *state, uint32_t id);
const struct member *state_member_named(const struct state *state,
	    const char *name);
/* "n2", or "member 7" for an id nobody has; storage is one of four rings. */
const char *state_name(uint32_t member_id, const void *state);
/* What a seal is for now; 0 before bootstrap. */
uint64_t state_next_epoch(const struct state *state);
/* NULL: there is none for that name and key, or it has run out. */
const struct invitation *state_invitation(const struct state *state,
	    const char *name, const uint8_t key_hash[32], int64_t now_us);
/* Is that the key of this member, the pinned one or the one to come? */
bool	state_key_is_known(const struct member *member,
	    const uint8_t key_hash[32]);
/*
 * Was it some member's and is no more?  True at any time, also for a node
 * that has yet to hear what was agreed upon while it was away.
 */
bool	state_key_is_revoked(const struct state *state,
	    const uint8_t key_hash[32]);
/* Returns the dropped member of that name, or NULL. */
const struct dropped *state_dropped_named(const struct state *state,
	    const char *name);
/* Returns true if a member of that name was removed, and not invited since. */
bool	state_was_removed(const struct state *state, const char *name);
/* Returns true if CMD_JOB_START would start the job now. */
bool	state_may_start_job(const struct state *state, const struct job *job);
/* The newest reign, or NULL before bootstrap. */
const struct reign *state_reign(const struct state *state);
/* The newest reign whose primary has accepted writes, or NULL. */
const struct reign *state_last_opened(const struct state *state);
const struct reign *state_reign_of(const struct state *state,
	    uint64_t epoch);
/*
 * The name of whoever led a reign, or is a member; a former primary's as long
 * as the ledger remembers one.
 */
const char *state_name_then(const struct state *state, uint32_t member_id);
/* The epoch whose WAL timeline `timeline` is; 0 = not in the ledger. */
uint64_t state_epoch_of_timeline(const struct state *state,
	    uint32_t timeline);
/* The cover of the newest reign; NULL: none is held. */
const struct cover *state_cover(const struct state *state);
const struct job *state_job(const struct state *state, uint32_t id);
/* Under way, of that kind or (0) of any: one that waits for its time is not. */
const struct job *state_running_job(const struct state *state, int kind);
/* Returns the running job, unless it adds checksums and so gives way. */
const struct job *state_blocking_job(const struct state *state);
uint32_t state_data_members(const struct state *state);
/* Does a promotion wait until the old lease is clear at a majority? */
bool	state_waits_for_lease(const struct state *state);
/*
 * Is anything agreed upon that names this incarnation: a held cover, or the
 * ledger as a primary?  Its WAL must not be taken back under that name.
 */
bool	state_counts_on(const struct state *state, uint32_t id,
	    uint32_t incarnation);
/* The same for the covers alone. */
bool	state_covers(const struct state *state, uint32_t id,
	    uint32_t incarnation);

/* NULL, or what is so of that member that this enum handover_change is void. */
const char *state_cannot_hand_over(const struct state *state,
	    const struct member *member, unsigned change);

/* Is that run of files well formed, and news? */
bool	state_takes_note(const struct archived *archived,
	    uint32_t segment_bytes, struct wal_range wal);

/* What is the cluster at, derived: never stored twice. */
enum reign_phase {
	REIGN_NONE,		/* not bootstrapped */
	REIGN_SEALING,		/* a seal is open, nobody is primary */
	REIGN_PROMOTING,	/* somebody is named, not confirmed */
	REIGN_OPEN,
	REIGN_WATCHED		/* something else says who is primary */
};
enum reign_phase state_phase(const struct state *state);

/* The order of one member (order.h). */
void	state_order(const struct state *state, uint32_t member_id,
	    struct order *order);

/* Returns true until an entry of LEVEL_COMMAND has been applied. */
bool	state_awaits_level(const struct state *state);
#define LEVEL_COMMAND \
	(&(const struct command){ .type = CMD_LEVEL, .u.level = LEVEL_NEWEST })

#endif
