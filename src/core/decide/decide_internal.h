/*
 * decide_internal.h - what the files of the decision share.
 */
#ifndef FAILOVERD_DECIDE_INTERNAL_H
#define FAILOVERD_DECIDE_INTERNAL_H

#include "core/candidate.h"
#include "core/decide.h"
#include "core/durability.h"
#include "core/liveness.h"
#include "core/write_rate.h"

/* How long after a seal a promotion waits for a standby that it does not need. */
#define STANDBY_WAIT_MS 300

/* Few named facts, gathered once, before any row is read. */
struct facts {
	const struct decide_input *in;
	const struct state *state;
	const struct reign *reign;
	enum reign_phase phase;
	const struct hearing *primary;	/* NULL = not heard */
	enum liveness primary_liveness;
	struct primary_evidence evidence;
	bool died;		/* its guard says so, and it released */
	bool dying;		/* its guard kills the remaining processes */
	bool idle;		/* it has the lease, and nothing that runs */
	bool renewed;		/* it has lost its state: is somebody else */
	bool silent;		/* to a majority, the coordinator included */
	bool paused;
	const struct job *scheduled;	/* the first that waits for its time */
	const struct job *job;	/* running; never a clone or a restart */
	const struct job *restart;	/* the same; it leads nobody anywhere */
	uint32_t named_id;	/* its target */
	bool crashed;		/* it ended by itself, or did when the present
				 * seal began; nobody has ordered anything */
	bool accept_loss;
};

void	decide_gather_facts(const struct decide_input *in, struct facts *f);

/* If either of these holds, view_of() has a report of the member. */
static inline bool
decide_is_fresh(const struct facts *f, uint32_t member_id)
{
	return liveness_of(f->state, f->in->view, member_id, f->in->now) ==
	    LIVENESS_FRESH;
}

static inline bool
decide_is_reporting(const struct facts *f, uint32_t member_id)
{
	return liveness_is_reporting(f->state, f->in->view, member_id,
	    f->in->now);
}

/* True when the row has decided. */
typedef bool decide_row_fn(const struct facts *f, struct decision *d,
    struct trace *trace);

decide_row_fn decide_scheduled;				/* decide_job.c */
decide_row_fn decide_switchover, decide_clone;		/* decide_job.c */
decide_row_fn decide_sync, decide_cover_drop;		/* decide_sync.c */
decide_row_fn decide_maintenance;			/* decide_maintenance.c */
decide_row_fn decide_restart, decide_stuck;		/* decide_restart.c */
/* decide_member.c */
decide_row_fn decide_late, decide_membership, decide_learner, decide_renewal,
    decide_reclone, decide_transfer, decide_pass_on;
decide_row_fn decide_store;				/* decide_store.c */
decide_row_fn decide_offered_tls;			/* decide_tls.c */
decide_row_fn decide_secret, decide_key;		/* decide_secret.c */
decide_row_fn decide_upstream, decide_lag;		/* decide_upstream.c */
decide_row_fn decide_followed;				/* decide_record.c */
decide_row_fn decide_collations;			/* corruption.c */
decide_row_fn decide_slots;				/* decide_slot.c */
decide_row_fn decide_archive;				/* decide_archive.c */
decide_row_fn decide_backup;				/* decide_backup.c */
decide_row_fn decide_restore;				/* decide_restore.c */
decide_row_fn decide_upgrade;				/* decide_upgrade.c */
decide_row_fn decide_paths;				/* decide_paths.c */
decide_row_fn decide_unreached;				/* decide_reach.c */
decide_row_fn decide_damaged, decide_corrupt_primary;	/* decide_damage.c */
decide_row_fn decide_seen, decide_missed;		/* decide_watch.c */
decide_row_fn decide_first_clone;			/* admit_rule.c */
decide_row_fn decide_handover;				/* decide_handover.c */

/* decide_site.c */
decide_row_fn decide_site_waits, decide_site_upstream, decide_returned;

/* ---- decide_member.c ---- */
bool	decide_primary_can_be_copied(const struct facts *f);
bool	decide_reclone_is_due(const struct facts *f, const struct member *member);

/* ---- window_steps.c ---- */
/* Returns true if "failoverctl wait ready" would return on the member. */
bool	window_is_back(const struct facts *f, const struct member *member);

/* ---- checksum_rule.c ---- */
/* Returns why the job that adds data checksums must end, or NULL. */
const char *decide_why_checksums_stop(const struct facts *f,
	    const struct job *job);

/* ---- decide_restart.c ---- */
/* Returns true if the data node serves or streams again after a restart. */
bool	decide_is_back(const struct facts *f, const struct member *member);
/* Synchronous standbys without that one that are there to acknowledge. */
uint32_t decide_others_there(const struct facts *f, uint32_t member_id);

/* ---- decide_remedy.c ---- */
decide_row_fn decide_remedy;
/* Returns true if commits that now succeed would wait while the standby is down. */
bool	decide_commits_need(const struct facts *f, const struct member *member);
/* Returns true if the primary is to be replaced because it cannot commit. */
bool	decide_primary_is_given_up(const struct facts *f);
/* See remedy_fault_follows_primary(). */
bool	decide_fault_follows_primary(const struct facts *f);
/* Has a decision to replace the primary wait until it is stored as a remedy. */
void	decide_record_replacement(const struct facts *f, struct decision *d);

/* ---- decide_restore.c ---- */
/* Returns true if the archive has all commits of a primary that stopped at end. */
bool	decide_all_is_archived(const struct state *state, lsn_t end);

/* ---- decide_upgrade.c ---- */
/* Returns true if the promotion should wait for a node to switch its version. */
bool	decide_upgrade_delays_promotion(const struct facts *f,
	    struct trace *trace);

/* ---- decide_site.c ---- */
/* Returns true if a standby that may be promoted lacks a logical slot. */
bool decide_slot_is_at_risk(const struct facts *f);
/*
 * Returns true if another standby of the member's site has more of them.  NULL
 * stands for any member.
 */
bool decide_lacks_more_slots(const struct facts *f, const struct member *member);
bool decide_restarts_after_crash(const struct facts *f);
bool decide_some_commits_do_not_wait(const struct decide_input *in);
/* Returns true if a promotion from the sealed nodes could lose such commits. */
bool decide_risks_unawaited(const struct facts *f);

/* Candidate rule 4, for a candidate that would have to reach "greatest". */
bool	decide_is_local(const struct facts *f, const struct candidate *candidate,
	    struct position greatest);
/* Sets "local" of every candidate. */
void	decide_mark_local(const struct facts *f, struct candidate *candidates,
	    uint32_t count);
/* The site whose standbys that primary's commits should not wait for, or "". */
const char *decide_unlisted_site(const struct state *state, uint32_t primary_id);
/* Is the seal for a silent primary put off until its lease has ended? */
bool	decide_site_awaits_lease(const struct facts *f, struct trace *trace);
/* Under a seal: does a rule about sites put off the promotion of best? */
bool	decide_site_delays_promotion(const struct facts *f,
	    const struct candidate *best, struct trace *trace);
/* Is the present seal that of a force-quorum that kept the members? */
bool	decide_is_forced_with_sites(const struct facts *f);

/* ---- decide_voters.c ---- */
/* The next change towards the voters that the sites call for; NULL = none. */
struct voter_changes {
	const struct member *add, *remove;
};
void	decide_place_voters(const struct facts *f, struct voter_changes *changes);
/* Ranks who loses a vote first: silent voters, and the coordinator last. */
unsigned decide_dispensability(const struct facts *f,
    const struct member *member);

/* ---- decide_watch.c ---- */
/* Changes a copy of an observed cluster's state as adopting all nodes would. */
void	decide_assume_adopted(struct state *state, const struct view *view,
	    monotime_t now);

/* ---- decide_sync.c ---- */
/* Has a switchover or a restart told it to stop? */
bool	decide_primary_stops(const struct facts *f);
/* Its agent answers, it is read-write, and nothing is stopping it. */
bool	decide_primary_serves(const struct facts *f);
/* May commits wait for it?  Not when its data are to be copied over. */
bool	decide_may_acknowledge(const struct member *member);

/* ---- decide_reach.c ---- */
/* Is a job about to replace the primary, or has one told it to stop? */
bool	decide_primary_is_going(const struct facts *f);
/*
 * Takes the next step towards a switchover away from a faulty primary: ends the
 * planned work that is in its way, or begins it.  Returns false if there can be
 * no switchover.
 */
bool	decide_repair_by_switchover(const struct facts *f, struct decision *d,
	    uint32_t target, const char *problem, struct trace *trace);
/* Is the primary or the coordinator too new for the primary to be replaced? */
bool	decide_has_just_begun(const struct facts *f);

/* ---- decide_upstream.c ---- */
/* Has that standby streamed the current timeline for sync_join? */
bool	decide_has_streamed_long(const struct facts *f,
	    const struct member *standby);
/* Has that standby been missing for sync_leave, or is it leaving? */
bool	decide_upstream_is_away(const struct facts *f,
	    const struct member *upstream);
/*
 * Could that member stream from its upstream, and has that been well for long
 * enough?  Never, where it has none or that is the primary.
 */
bool	decide_upstream_is_ready(const struct facts *f,
	    const struct member *member);

/* ---- decide_record.c: what is measured for the record ---- */
/* Since the present phase began, MS_UNKNOWN if this node was not there. */
uint32_t decide_phase_ms(const struct facts *f);
/* Since the primary was heard last, by whoever heard it. */
uint32_t decide_silence_ms(const struct facts *f);
/* Since its PostgreSQL ended, or hung, as its own agent says. */
uint32_t decide_ended_ms(const struct facts *f);
/* Since it was told to stop, for the switchover under way. */
uint32_t decide_stopping_ms(const struct facts *f);
uint8_t	decide_death_cause(const struct facts *f);
/* How much was heard of that this position does not have. */
uint64_t decide_bytes_behind(const struct facts *f, struct position best);

/* ---- decide_named.c ---- */
/* corruption.c: a host may have come back from a reboot with new libraries. */
bool	decide_awaits_collations(const struct facts *f,
	    const struct candidate *best, struct trace *trace);
/* Under a seal: is f->named_id still awaited before another is promoted? */
bool	decide_awaits_named(const struct facts *f);

/* ---- decide_loss.c ---- */
/*
 * WAL that may be lost if best is promoted now: 0 where the sealed nodes prove
 * that none is, else a lower bound or BYTES_UNKNOWN.  likely: as decide_rule().
 */
uint64_t decide_lost_bytes(const struct facts *f, bool likely,
	    const struct candidate *best, bool overridden);
/* The same in words, with the rate at which the primary wrote; returns text. */
const char *decide_risk(const struct facts *f, const struct candidate *best,
	    char text[WRITE_RISK_MAX]);
/* Its last line says what is lost if that one is promoted all the same. */
void	decide_explain_loss(const struct facts *f, const struct candidate *best,
	    struct trace *trace);

/* ---- decide_job.c: of any job ---- */
/* The next step; event: a line for the operator, or "".  True. */
bool	decide_job_step(const struct facts *f, struct decision *d,
	    const struct job *job, uint8_t step, const char *event,
	    const char *format, ...) __attribute__((format(printf, 6, 7)));
/* Its end, JOB_DONE or JOB_FAILED, which is an event as well.  True. */
bool	decide_job_end(const struct facts *f, struct decision *d,
	    const struct job *job, uint8_t status, const char *format, ...)
	    __attribute__((format(printf, 5, 6)));
/* Has that member carried out the order of the present step? */
uint8_t	decide_step_result(const struct facts *f, const struct job *job,
	    uint32_t member_id);
/* Has this coordinator seen that step for longer? */
bool	decide_step_is_late(const struct facts *f, const struct job *job,
	    int64_t limit_ms);
/*
 * Takes a job that is prepared to the stop of the primary, by way of a pause of
 * the poolers.  Returns false while it waits for them.
 */
bool	decide_toward_stop(const struct facts *f, struct decision *d,
	    const struct job *job);

/* ---- decide_sync.c ---- */
/* The synchronous standbys that are wanted now; needs a primary that reports. */
void	decide_wanted_list(const struct facts *f, struct sync_list *list);
/* Is the list that is wanted now in force, and alone in the cover? */
bool	decide_sync_stands(const struct facts *f);

/* ---- decide_maintenance.c ---- */
/* The job of a switchover that the operator has not asked for himself. */
bool	decide_begin_switchover(const struct facts *f, struct decision *d,
	    uint32_t target, const char *what_for);

/* ---- decide_rule.c ---- */
enum ruling_kind {
	RULING_REFUSED,
	RULING_FETCH,		/* once best has what source_id has more */
	RULING_MET
};

struct ruling {
	struct candidate best;
	uint32_t source_id;
	struct position reach;	/* of best, when it is promoted */
	bool overridden;	/* only because a loss is accepted */
	uint8_t obstacle;	/* enum obstacle, if it is refused */
};

/*
 * "When a standby may be promoted" of failover-rules(7), but for the voters.
 * likely: as it would be if all that answered lately were sealed.
 */
enum ruling_kind decide_rule(const struct facts *f, bool likely,
	    struct ruling *ruling, struct trace *trace);
/*
 * Is a majority of voters sealed and, where the settings ask for that or
 * wait_clear does, clear?
 */
bool	decide_voters_sealed(const struct facts *f, bool wait_clear,
	    struct trace *trace);
/*
 * Q: the nodes that are sealed for the present seal with a position; or, when
 * likely, those that answered lately and would be.  q[MEMBERS_MAX]
 */
uint32_t decide_collect_sealed(const struct facts *f, bool likely,
	    struct sealed_node *q);
/* Those that are no candidates at all; decide_rule() ranks the others. */
void	decide_narrate_others(const struct facts *f, bool likely,
	    struct trace *trace);
/*
 * Why a member is not in Q, and why it cannot be promoted; NULL if there is no
 * such reason.  Before a seal, both assume that the member would answer it.
 */
const char *decide_why_not_counted(const struct facts *f,
	    const struct member *member);
const char *decide_why_not_promoted(const struct facts *f,
	    const struct member *member);
/*
 * Under a seal: a running standby that has not answered yet, and would rank
 * above best by more than its member id.  0 = there is none.
 */
uint32_t decide_better_unsealed(const struct facts *f,
	    const struct candidate *best);
/* Where a node stands, or would stand once it is sealed. */
struct position decide_likely_position(const struct state *state,
	    const struct report *report);
/* Would a seal make this node start its stopped PostgreSQL, with its data? */
bool	decide_would_be_started(const struct state *state,
	    const struct report *report);
/* Is somebody at it to fetch the rest, as far as has been heard? */
bool	decide_is_fetching(const struct facts *f);
/* Is the primary of the last open epoch itself among them? */
bool	decide_has_last_open_primary(const struct facts *f,
	    const struct sealed_node *q, uint32_t count);

/*
 * A seal, which begins a failover; false where no promotion could follow it.
 * cause: enum cause; the reason is a sentence for the operator.
 */
bool	decide_seal(const struct facts *f, struct decision *d,
	    struct trace *trace, uint8_t cause, const char *format, ...)
	    __attribute__((format(printf, 5, 6)));
void	decide_command(const struct facts *f, struct decision *d,
	    uint8_t type, const char *format, ...)
	    __attribute__((format(printf, 4, 5)));

/* As many lines of the trace as fit, and its last one. */
void	decide_copy_trace(char *text, size_t size, const struct trace *trace);

/* ---- decide_doubt.c ---- */
/* Returns true if an operator's order lets this node in doubt be promoted. */
bool	decide_doubted_is_last_resort(const struct facts *f,
	    const struct member *doubted);
/* Returns NULL unless a doubt keeps the reporting member's WAL from counting. */
const char *decide_why_doubt_not_counted(const struct facts *f,
	    const struct member *doubted);
/* Returns true if the winner would lack commits made by hand on the primary. */
bool	decide_would_drop_manual_commits(const struct facts *f,
	    const struct ruling *ruling, struct trace *trace);
/* Gives a primary in doubt that an operator has named its likely position. */
void	decide_place_named_primary(const struct facts *f, struct sealed_node *q,
	    uint32_t count);
decide_row_fn decide_doubts;

#endif
