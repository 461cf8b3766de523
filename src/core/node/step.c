/*
 * step.c - the table of steps.
 *
 * Read top down within an order.  Rows that kill or refuse stand above rows
 * that start or follow; nothing is started read-write without the lease, and
 * nothing follows an epoch below the node's own promise.
 */
#include "core/step.h"

#include <assert.h>

#include "core/mutant.h"

typedef const struct step_facts F;

const char *
step_name(unsigned step)
{
	static const char *const names[] = {
#define X(name, text) text,
		STEP_TABLE(X)
#undef X
	};

	return step < STEP_COUNT ? names[step] : "unknown";
}

/* ---- conditions ---- */

static bool always(F *f) { (void)f; return true; }
static bool failed(F *f) { return f->failed; }
static bool guarded(F *f) { return f->guarded; }
static bool control_unknown(F *f) { return !f->control_known; }
static bool no_data(F *f) { return !f->data_exists; }
static bool foreign(F *f) { return f->data_foreign; }
static bool starting(F *f) { return f->guarded && !f->answering; }
static bool armed_gone(F *f) { return f->armed && !f->guarded; }

static bool
mine(F *f)
{
	return f->guarded && f->armed && f->armed_epoch == f->order.epoch;
}

static bool mine_hung(F *f) { return mine(f) && f->hung; }
static bool mine_answering(F *f) { return mine(f) && f->answering; }

static bool
armed_for_another(F *f)
{
	return f->guarded && f->armed && f->armed_epoch != f->order.epoch;
}

static bool
promised_more(F *f)
{
	return f->promise > f->order.epoch && !RULE_OFF("promise-obeyed");
}

static bool
lacks_checksums(F *f)
{
	return f->order.adds_checksums && !f->done;
}

static bool given_up_runs(F *f) { return f->guarded && f->given_up; }
static bool given_up(F *f) { return f->given_up; }

static bool
given_up_long(F *f)
{
	return f->given_up && !f->just_gone;
}

/* Its order to copy may have long been carried out, and the copy be needed. */
static bool
copies_at_once(F *f)
{
	return f->order.kind == ORDER_CLONE && RULE_OFF("copy-when-met");
}

/*
 * An earlier life of this agent may have taken a list into force that its
 * applied state does not show yet, and the cover rests on it.
 */
static bool
log_unapplied(F *f)
{
	return !f->log_applied && !RULE_OFF("own-log-applied") &&
	    !copies_at_once(f);
}

static bool
mine_unapplied(F *f)
{
	return mine_answering(f) && log_unapplied(f);
}

static bool
no_lease(F *f)
{
	return !f->may_write && !RULE_OFF("lease-before-start");
}

static bool armed_runs(F *f) { return f->guarded && f->armed; }

static bool
armed_below_seal(F *f)
{
	return f->guarded && f->armed &&
	    f->armed_epoch < f->order.seal_epoch && !RULE_OFF("seal-kills");
}

static bool
promised_runs(F *f)
{
	return promised_more(f) && f->guarded && f->answering;
}

static bool
promised_starting(F *f)
{
	return promised_more(f) && f->guarded;
}

/* Stopped in mid recovery, pg_control would not say how far that has come. */
static bool
portless(F *f)
{
	return f->guarded && f->answering && f->portless &&
	    !RULE_OFF("port-comes-back");
}

static bool
portless_wanted(F *f)
{
	return portless(f) && (!f->gated || promised_more(f));
}

static bool
may_rewind_runs(F *f)
{
	return f->guarded && f->end_known && f->plan == REJOIN_REWIND &&
	    !RULE_OFF("rewind-before-follow");
}

/* While timelines change, a single look may see the old one's name. */
static bool
must_rewind_runs(F *f)
{
	return may_rewind_runs(f) && f->plan_age_ms >= STEP_SETTLED_MS;
}

static bool
must_rewind(F *f)
{
	return f->end_known && f->plan == REJOIN_REWIND &&
	    !RULE_OFF("rewind-before-follow");
}

/* As what it is now it must not lose what it may have acknowledged. */
static bool
must_renew(F *f)
{
	return must_rewind(f) && f->counted_on && !RULE_OFF("rewind-renewed");
}

/* The entry that names its timeline may be on its way to this agent. */
static bool
must_reclone(F *f)
{
	return f->end_known && f->plan == REJOIN_RECLONE && f->log_applied &&
	    f->plan_age_ms >= 2 * f->detect_ms;
}

static bool
may_reclone(F *f)
{
	return f->end_known && f->plan == REJOIN_RECLONE;
}

/* Its WAL conflicts with the cluster's, and is kept for the operator. */
static bool conflicts(F *f) { return f->plan == REJOIN_REFUSE; }
static bool conflicts_runs(F *f) { return conflicts(f) && f->guarded; }

static bool
conflicts_follows(F *f)
{
	return conflicts_runs(f) && (f->upstream_in_force || f->upstream_other);
}

static bool
chain_open(F *f)
{
	return f->end_known && f->plan == REJOIN_WAIT;
}

static bool
no_upstream_runs(F *f)
{
	return f->guarded && !f->upstream_in_force;
}

/* The marker of a copy says under which incarnation it was made. */
static bool
kept_clone(F *f)
{
	return f->guarded && f->clone_marker && !f->newcomer &&
	    f->order.reclone == 0;
}

/* Its PostgreSQL may acknowledge what a later state of it has sealed. */
static bool
unmet(F *f)
{
	return f->unmet && !RULE_OFF("follow-when-met") && !copies_at_once(f);
}

static bool
to_reclone(F *f)
{
	return f->reclone_wanted && f->promise <= f->order.epoch;
}

/* That copy may have been made, and counted on, in an earlier life. */
static bool
to_reclone_perhaps(F *f)
{
	return to_reclone(f) && !f->log_applied && !RULE_OFF("copied-once");
}

static bool
to_reclone_runs(F *f)
{
	return to_reclone(f) && f->guarded;
}

/* Half a copy of ours may have no pg_control that can be read. */
static bool
to_reclone_half(F *f)
{
	return to_reclone(f) && f->clone_half;
}

static bool
to_reclone_unread(F *f)
{
	return to_reclone(f) && !f->control_known;
}

static bool
to_reclone_foreign(F *f)
{
	return to_reclone(f) && f->data_foreign &&
	    !RULE_OFF("foreign-untouched");
}

/* It may be whole, or be made whole without its source. */
static bool
rewind_marked(F *f)
{
	return f->rewind_marked && !RULE_OFF("half-rewind-judged");
}

static bool rewind_unfinished(F *f) { return f->rewind_unfinished; }
static bool late_unsearched(F *f) { return f->late_unsearched; }
static bool doubted(F *f) { return f->doubted; }
static bool doubted_runs(F *f) { return f->doubted && f->guarded; }
static bool relapsed(F *f) { return f->relapsed; }
static bool
crashed(F *f)
{
	return !f->shut_down && !f->was_standby;
}

static bool
crashed_now(F *f)
{
	return crashed(f) && f->just_gone && f->others_hold;
}

static bool
starting_astray(F *f)
{
	return f->guarded && !f->answering && f->upstream_other &&
	    !f->end_known && f->promise <= f->order.epoch;
}

static bool locked_out(F *f) { return f->locked_out; }
static bool clean(F *f) { return f->shut_down && f->shutdown_known; }

static bool
resting(F *f)
{
	return clean(f) && f->order_age_ms < 2 * f->detect_ms;
}

static bool not_answering(F *f) { return !f->guarded || !f->answering; }

static bool
opened(F *f)
{
	return f->opened_epoch == f->order.epoch;
}

static bool to_restore(F *f) { return f->restore_wanted; }
static bool to_restore_runs(F *f) { return to_restore(f) && f->guarded; }

/* In an earlier life it may have been given up, and the data be needed. */
static bool
to_restore_perhaps(F *f)
{
	return to_restore(f) && !f->log_applied;
}


static bool
restored(F *f)
{
	return (f->order.restore != 0 || f->order.new_version) && clean(f);
}

static bool half_copy(F *f) { return f->clone_half; }

static bool
unwanted_clone(F *f)
{
	return f->clone_marker && f->newcomer &&
	    (f->order.job_id == 0 || RULE_OFF("copy-kept"));
}

bool
step_log_applied(uint64_t applied, uint64_t last, uint64_t at_start,
    uint64_t current)
{
	if ((current == 0 || applied < current) && !RULE_OFF("log-heard-of"))
		return false;
	/* What was cut off since then was never agreed. */
	return applied >= (last < at_start ? last : at_start);
}

/* ---- the table ---- */

#define ROW(order, condition, step, why)				\
	{ order, #condition, condition, step, why }

static const struct {
	uint8_t order;
	const char *name;
	bool (*holds)(F *f);
	uint8_t step;
	const char *why;
} rows[] = {
	ROW(ORDER_NOTHING, unwanted_clone, STEP_UNDO_CLONE,
	    "no job needs this copy of the data directory any more"),
	ROW(ORDER_NOTHING, always, STEP_IDLE, ""),

	ROW(ORDER_WITNESS, always, STEP_DONE, ""),

	ROW(ORDER_PRIMARY, promised_starting, STEP_KILL,
	    "this node has sealed a later epoch for a failover"),
	ROW(ORDER_PRIMARY, promised_more, STEP_WAIT,
	    "this node has sealed a later epoch for a failover"),
	ROW(ORDER_PRIMARY, mine_hung, STEP_KILL,
	    "PostgreSQL has not answered within the time set by `hang`"),
	ROW(ORDER_PRIMARY, mine_unapplied, STEP_WAIT,
	    "the agent is still replaying its consensus log"),
	ROW(ORDER_PRIMARY, mine_answering, STEP_SERVE, ""),
	ROW(ORDER_PRIMARY, mine, STEP_WAIT,
	    "PostgreSQL is starting or shutting down"),
	ROW(ORDER_PRIMARY, armed_for_another, STEP_KILL,
	    "PostgreSQL is read-write for a different epoch"),
	ROW(ORDER_PRIMARY, given_up_runs, STEP_WAIT,
	    "read-only: the lease of this epoch was released"),
	ROW(ORDER_PRIMARY, guarded, STEP_STOP,
	    "PostgreSQL is running as a standby but must be read-write"),
	ROW(ORDER_PRIMARY, rewind_marked, STEP_JUDGE_REWIND, ""),
	ROW(ORDER_PRIMARY, control_unknown, STEP_READ_CONTROL, ""),
	ROW(ORDER_PRIMARY, no_data, STEP_FAIL,
	    "the data directory of the primary is gone"),
	ROW(ORDER_PRIMARY, foreign, STEP_FAIL,
	    "the data directory belongs to another database system"),
	ROW(ORDER_PRIMARY, rewind_unfinished, STEP_FAIL,
	    "a rewind of this data directory did not finish"),
	ROW(ORDER_PRIMARY, half_copy, STEP_FAIL,
	    "the copy of the data directory is incomplete"),
	ROW(ORDER_PRIMARY, given_up_long, STEP_START_ALONE,
	    "serving reads until the next primary is chosen"),
	ROW(ORDER_PRIMARY, given_up, STEP_WAIT,
	    "the lease of this epoch was released"),
	ROW(ORDER_PRIMARY, no_lease, STEP_WAIT,
	    "waiting for the lease of this epoch"),
	ROW(ORDER_PRIMARY, log_unapplied, STEP_WAIT,
	    "the agent is still replaying its consensus log"),
	ROW(ORDER_PRIMARY, always, STEP_START_PRIMARY, ""),

	ROW(ORDER_FOLLOW, armed_runs, STEP_KILL, "another node is primary"),
	ROW(ORDER_FOLLOW, armed_gone, STEP_RELEASE, ""),
	ROW(ORDER_FOLLOW, portless_wanted, STEP_STOP,
	    "restarting PostgreSQL to open its TCP port"),
	ROW(ORDER_FOLLOW, promised_runs, STEP_SEAL,
	    "this node has sealed a later epoch for a failover"),
	ROW(ORDER_FOLLOW, unmet, STEP_WAIT,
	    "no contact with other agents yet: the local cluster state may be "
	    "stale"),
	ROW(ORDER_FOLLOW, to_reclone_perhaps, STEP_WAIT,
	    "the agent is still replaying its consensus log"),
	ROW(ORDER_FOLLOW, to_reclone_runs, STEP_STOP,
	    "this node will be cloned again"),
	ROW(ORDER_FOLLOW, rewind_marked, STEP_JUDGE_REWIND, ""),
	ROW(ORDER_FOLLOW, to_reclone_half, STEP_RECLONE, ""),
	ROW(ORDER_FOLLOW, to_reclone_unread, STEP_READ_CONTROL, ""),
	ROW(ORDER_FOLLOW, to_reclone_foreign, STEP_FAIL,
	    "the data directory belongs to another database system; it is "
	    "not touched"),
	ROW(ORDER_FOLLOW, to_reclone, STEP_RECLONE, ""),
	ROW(ORDER_FOLLOW, late_unsearched, STEP_FIND_LATE_COMMITS, ""),
	ROW(ORDER_FOLLOW, conflicts_follows, STEP_STOP,
	    "this node must not stream, because its WAL conflicts with the "
	    "primary's"),
	ROW(ORDER_FOLLOW, conflicts_runs, STEP_FAIL,
	    "its WAL conflicts with the primary's; its data is kept"),
	ROW(ORDER_FOLLOW, doubted_runs, STEP_STOP,
	    "its files must be compared with the primary's"),
	ROW(ORDER_FOLLOW, starting_astray, STEP_CONFIGURE,
	    "PostgreSQL may need WAL from the new upstream to finish starting"),
	ROW(ORDER_FOLLOW, starting, STEP_WAIT, "PostgreSQL is starting"),
	ROW(ORDER_FOLLOW, must_rewind_runs, STEP_STOP,
	    "its WAL has diverged and needs a rewind"),
	ROW(ORDER_FOLLOW, may_rewind_runs, STEP_WAIT,
	    "this node's WAL may have diverged; checking again"),
	ROW(ORDER_FOLLOW, must_reclone, STEP_ASK_CLONE, ""),
	ROW(ORDER_FOLLOW, may_reclone, STEP_WAIT,
	    "its timeline is not known yet"),
	ROW(ORDER_FOLLOW, chain_open, STEP_WAIT,
	    "the next primary does not accept writes yet"),
	ROW(ORDER_FOLLOW, no_upstream_runs, STEP_CONFIGURE, ""),
	ROW(ORDER_FOLLOW, locked_out, STEP_WAIT,
	    "a replayed lock on a system catalog keeps the agent out"),
	ROW(ORDER_FOLLOW, kept_clone, STEP_KEEP_CLONE, ""),
	ROW(ORDER_FOLLOW, guarded, STEP_FOLLOW, ""),
	ROW(ORDER_FOLLOW, half_copy, STEP_ASK_CLONE,
	    "the copy of the data directory is incomplete"),
	ROW(ORDER_FOLLOW, control_unknown, STEP_READ_CONTROL, ""),
	ROW(ORDER_FOLLOW, foreign, STEP_FAIL,
	    "the data directory belongs to another database system; it is "
	    "not touched"),
	ROW(ORDER_FOLLOW, no_data, STEP_ASK_CLONE,
	    "there is no data directory"),
	ROW(ORDER_FOLLOW, rewind_unfinished, STEP_ASK_CLONE,
	    "a rewind of this data directory did not finish"),
	ROW(ORDER_FOLLOW, promised_more, STEP_START_ALONE,
	    "this node has sealed a later epoch for a failover"),
	ROW(ORDER_FOLLOW, conflicts, STEP_START_ALONE,
	    "its WAL conflicts with the primary's; the data remains readable"),
	ROW(ORDER_FOLLOW, must_renew, STEP_RENEW,
	    "the cluster still relies on commits that this node acknowledged"),
	ROW(ORDER_FOLLOW, must_rewind, STEP_REWIND,
	    "its WAL has diverged"),
	ROW(ORDER_FOLLOW, doubted, STEP_CHECK_WAL,
	    "its files must be compared with the primary's"),
	ROW(ORDER_FOLLOW, relapsed, STEP_ASK_CLONE,
	    "its PostgreSQL keeps exiting"),
	ROW(ORDER_FOLLOW, crashed_now, STEP_WAIT,
	    "PostgreSQL has just crashed, and the cluster continues without "
	    "it"),
	ROW(ORDER_FOLLOW, crashed, STEP_START_ALONE,
	    "this node crashed as a primary, so the end of its WAL is unknown"),
	ROW(ORDER_FOLLOW, always, STEP_START_STANDBY, ""),

	ROW(ORDER_SEAL, armed_below_seal, STEP_KILL, "its epoch is sealed"),
	ROW(ORDER_SEAL, armed_runs, STEP_WAIT,
	    "PostgreSQL is already read-write, but the agent has not yet read "
	    "the promotion from the consensus log"),
	ROW(ORDER_SEAL, armed_gone, STEP_RELEASE, ""),
	ROW(ORDER_SEAL, to_restore_perhaps, STEP_WAIT,
	    "the agent is still replaying its consensus log"),
	ROW(ORDER_SEAL, to_restore_runs, STEP_KILL,
	    "the restored copy replaces this database"),
	ROW(ORDER_SEAL, to_restore, STEP_TAKE_RESTORED, ""),
	ROW(ORDER_SEAL, starting, STEP_WAIT, "PostgreSQL is starting"),
	ROW(ORDER_SEAL, portless, STEP_STOP,
	    "restarting PostgreSQL to open its TCP port"),
	ROW(ORDER_SEAL, guarded, STEP_SEAL, ""),
	ROW(ORDER_SEAL, rewind_marked, STEP_JUDGE_REWIND, ""),
	ROW(ORDER_SEAL, control_unknown, STEP_READ_CONTROL, ""),
	ROW(ORDER_SEAL, no_data, STEP_FAIL, "there is no data directory"),
	ROW(ORDER_SEAL, foreign, STEP_FAIL,
	    "the data directory belongs to another database system"),
	ROW(ORDER_SEAL, rewind_unfinished, STEP_FAIL,
	    "a rewind of this data directory did not finish"),
	ROW(ORDER_SEAL, half_copy, STEP_FAIL,
	    "the copy of the data directory is incomplete"),
	ROW(ORDER_SEAL, restored, STEP_START_ALONE, ""),
	ROW(ORDER_SEAL, resting, STEP_SEAL_STOPPED,
	    "stopped cleanly for a switchover"),
	ROW(ORDER_SEAL, crashed_now, STEP_WAIT,
	    "PostgreSQL has just crashed, and the cluster may continue without "
	    "it"),
	ROW(ORDER_SEAL, always, STEP_START_ALONE, ""),

	ROW(ORDER_PROMOTE, armed_for_another, STEP_KILL,
	    "PostgreSQL is read-write for a different epoch"),
	ROW(ORDER_PROMOTE, failed, STEP_FAIL, ""),
	ROW(ORDER_PROMOTE, opened, STEP_DONE, ""),
	ROW(ORDER_PROMOTE, promised_more, STEP_FAIL,
	    "this node has sealed a later epoch for a failover"),
	ROW(ORDER_PROMOTE, not_answering, STEP_FAIL,
	    "PostgreSQL is not running on the candidate"),
	ROW(ORDER_PROMOTE, always, STEP_PROMOTE, ""),

	ROW(ORDER_STOP, guarded, STEP_STOP, "stopping PostgreSQL while the "
	    "lease is still held"),
	ROW(ORDER_STOP, control_unknown, STEP_READ_CONTROL, ""),
	ROW(ORDER_STOP, clean, STEP_DONE, ""),
	ROW(ORDER_STOP, always, STEP_FAIL,
	    "PostgreSQL did not stop cleanly"),

	ROW(ORDER_RESTART, armed_runs, STEP_KILL, "another node is primary"),
	ROW(ORDER_RESTART, armed_gone, STEP_RELEASE, ""),
	ROW(ORDER_RESTART, promised_more, STEP_WAIT,
	    "this node has sealed a later epoch for a failover"),
	ROW(ORDER_RESTART, guarded, STEP_STOP, "PostgreSQL is being restarted"),
	ROW(ORDER_RESTART, failed, STEP_FAIL, ""),
	ROW(ORDER_RESTART, lacks_checksums, STEP_ADD_CHECKSUMS, ""),
	ROW(ORDER_RESTART, always, STEP_DONE, ""),

	ROW(ORDER_CLONE, failed, STEP_FAIL, ""),
	ROW(ORDER_CLONE, guarded, STEP_FAIL, "PostgreSQL is running on this "
	    "node"),
	ROW(ORDER_CLONE, unmet, STEP_WAIT,
	    "no contact with other agents yet: the local cluster state may be "
	    "stale"),
	ROW(ORDER_CLONE, log_unapplied, STEP_WAIT,
	    "the agent is still replaying its consensus log"),
	ROW(ORDER_CLONE, always, STEP_CLONE, ""),

	ROW(ORDER_LEAVE, armed_runs, STEP_STOP, "removed from the cluster"),
	ROW(ORDER_LEAVE, armed_gone, STEP_RELEASE, ""),
	ROW(ORDER_LEAVE, unwanted_clone, STEP_UNDO_CLONE,
	    "the clone was cancelled"),
	ROW(ORDER_LEAVE, guarded, STEP_STOP, "removed from the cluster"),
	ROW(ORDER_LEAVE, always, STEP_DONE,
	    "this node was removed from the cluster; its data is kept"),

	ROW(ORDER_RETIRE, armed_runs, STEP_KILL,
	    "the cluster has continued in a later generation without this "
	    "node"),
	ROW(ORDER_RETIRE, armed_gone, STEP_RELEASE, ""),
	ROW(ORDER_RETIRE, guarded, STEP_STOP,
	    "the cluster has continued in a later generation without this "
	    "node"),
	ROW(ORDER_RETIRE, control_unknown, STEP_READ_CONTROL, ""),
	ROW(ORDER_RETIRE, always, STEP_DONE,
	    "this node belongs to an obsolete generation; its data is kept; "
	    "clone it again"),

	ROW(ORDER_WATCH, always, STEP_DONE, ""),
};
#define ROW_COUNT (sizeof(rows) / sizeof(rows[0]))

uint32_t
step_find(const struct step_facts *facts)
{
	uint32_t i;

	for (i = 0; i < ROW_COUNT; i++)
		if (rows[i].order == facts->order.kind &&
		    rows[i].holds(facts))
			break;
	return i;
}

enum step
step_next(const struct step_facts *facts, const char **why)
{
	uint32_t i = step_find(facts);

	assert(i < ROW_COUNT);
	*why = rows[i].why;
	return rows[i].step;
}

uint32_t
step_row_count(void)
{
	return ROW_COUNT;
}

struct step_row
step_row(uint32_t number)
{
	struct step_row row;

	assert(number < ROW_COUNT);
	row.order = rows[number].order;
	row.condition = rows[number].name;
	row.step = rows[number].step;
	row.why = rows[number].why;
	return row;
}
