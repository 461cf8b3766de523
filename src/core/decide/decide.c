/*
 * decide.c - what the coordinator wants next, and why.
 *
 * The table at the end is read top down: phase, a named fact, what is then
 * wanted.  The first row whose fact holds and whose action has something to
 * say decides.  Nothing here acts: a decision is proposed, committed and only
 * then carried out by the agents it concerns.
 */
#include "core/decide.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "decide_maintenance.h"
#include "core/doubt.h"
#include "core/liveness.h"
#include "core/mutant.h"
#include "core/paths.h"
#include "core/rejoin.h"
#include "core/shorten.h"
#include "core/sites.h"
#include "core/tags.h"
#include "core/texts.h"
#include "decide_internal.h"
#include "decide_silence.h"

/* ---- facts ---- */

static bool
primary_died(const struct facts *f)
{
	const struct report *report;

	if (f->primary == NULL || f->primary_liveness == LIVENESS_UNKNOWN)
		return false;
	report = &f->primary->report;
	/*
	 * Its own guard says so: certain, however old the news; unless it
	 * was started again in place, which needs a lease first.
	 */
	return report->released && report->lease_epoch == 0 &&
	    report->died_epoch == f->reign->epoch &&
	    report->incarnation == f->reign->primary_incarnation;
}

/*
 * The postmaster has died, and its guard is killing the remaining processes.
 * The lease shows that the report is about this epoch.
 */
static bool
primary_dying(const struct facts *f)
{
	const struct report *report;

	if (f->primary == NULL || f->primary_liveness != LIVENESS_FRESH)
		return false;
	report = &f->primary->report;
	return report->postmaster_died && report->pg_state == PG_STOPPING &&
	    report->lease_epoch == f->reign->epoch &&
	    report->incarnation == f->reign->primary_incarnation;
}

/*
 * Its agent lives and is killing it for hanging, and asks for no lease any
 * more: a disk that is stuck may hold the kill up for ever.
 */
static bool
primary_stuck(const struct facts *f)
{
	const struct report *report;

	if (f->primary == NULL || f->primary_liveness == LIVENESS_UNKNOWN)
		return false;
	report = &f->primary->report;
	return !RULE_OFF("stuck-is-silent") &&
	    report->ended_hung && report->pg_state == PG_STOPPING &&
	    report->incarnation == f->reign->primary_incarnation;
}

/*
 * Its agent asks for the lease and gets it, and has started nothing: its data
 * are gone or damaged, or its disk takes no file.  Nobody misses that primary.
 */
static bool
primary_idle(const struct facts *f)
{
	return f->primary_liveness == LIVENESS_FRESH &&
	    f->primary->report.lease_epoch == f->reign->epoch &&
	    !monotime_is_never(f->primary->idle_since) &&
	    (monotime_diff_ms(f->in->now, f->primary->idle_since) >=
	    f->state->settings.hang_ms || doubt_of(f->state,
	    &f->primary->report) != DOUBT_NONE) && !decide_primary_stops(f) &&
	    !RULE_OFF("idle-is-over");
}

/*
 * Until an upgrade or a restore has replaced the database, its node has no claim
 * to become the primary in a failover that interrupts it.
 */
static uint32_t
requested_id(const struct state *state, const struct job *job)
{
	if (job == NULL)
		return 0;
	if (((job->kind == JOB_UPGRADE && state->upgrade.epoch <= job->epoch) ||
	    (job->kind == JOB_RESTORE && state->restore.step != RESTORE_TAKEN)) &&
	    !RULE_OFF("job-names-nobody"))
		return 0;
	return job->member_id;
}

void
decide_gather_facts(const struct decide_input *in, struct facts *f)
{
	const struct state *state = in->state;
	uint32_t i;

	memset(f, 0, sizeof(*f));
	f->in = in;
	f->state = state;
	f->reign = state_reign(state);
	f->phase = state_phase(state);
	if (f->reign == NULL)
		return;
	f->primary = view_of(in->view, f->reign->primary_id);
	f->primary_liveness = liveness_of(state, in->view,
	    f->reign->primary_id, in->now);
	liveness_primary(state, in->view, in->now, &f->evidence);
	f->died = primary_died(f);
	f->renewed = state_member(state, f->reign->primary_id) == NULL;
	f->dying = primary_dying(f);
	f->silent = !f->died && f->evidence.majority_silent &&
	    (primary_stuck(f) || (f->evidence.unheard &&
	    f->primary_liveness != LIVENESS_FRESH));
	f->paused = state->paused_until_us > in->time_us;
	for (i = 0; i < state->job_count; i++) {
		const struct job *job = &state->jobs[i];

		if (job->status != JOB_RUNNING)
			continue;
		if (job->kind == JOB_RESTART)
			f->restart = job;
		else if (job->step == JOB_STEP_AT) {
			if (f->scheduled == NULL ||
			    job->at_us < f->scheduled->at_us)
				f->scheduled = job;
		} else if (job->kind != JOB_CLONE)
			f->job = job;
	}
	f->idle = primary_idle(f);
	f->named_id = requested_id(state, f->job);
	/* What it said then it says no more once it is started again. */
	f->crashed = f->named_id == 0 && (f->phase == REIGN_SEALING ?
	    state->sealing.cause == CAUSE_CRASH : f->phase == REIGN_OPEN &&
	    f->died && decide_death_cause(f) == CAUSE_CRASH);
	if (f->crashed && decide_restarts_after_crash(f))
		f->named_id = f->reign->primary_id;
	/* Of what there was when it was ordered, not of what came since. */
	f->accept_loss = f->job != NULL && f->job->kind == JOB_FAILOVER &&
	    f->job->accept_data_loss && (f->job->step_index >
	    state->promote_index || RULE_OFF("loss-accepted-once"));
}

/* ---- making commands ---- */

void
decide_command(const struct facts *f, struct decision *d, uint8_t type,
    const char *format, ...)
{
	memset(&d->command, 0, sizeof(d->command));
	d->action = DECIDE_PROPOSE;
	d->command.type = type;
	d->command.based_on = f->state->version;
	d->command.time_us = f->in->time_us;
	SHORTEN_ARGUMENTS(d->command.why, sizeof(d->command.why), format);
}

void
decide_copy_trace(char *text, size_t size, const struct trace *trace)
{
	static const char cut[] = "...\n";
	size_t len = trace != NULL ? strlen(trace->text) : 0, head, last;

	text[0] = '\0';
	if (len == 0)
		return;
	if (len < size) {
		memcpy(text, trace->text, len + 1);
		return;
	}
	/* Whole lines, and the verdict, which is the last one. */
	for (last = len - 1; last > 0 && trace->text[last - 1] != '\n'; last--)
		;
	if (len - last + sizeof(cut) > size)
		last = len;
	head = size - sizeof(cut) - (len - last);
	while (head > 0 && trace->text[head - 1] != '\n')
		head--;
	memcpy(text, trace->text, head);
	memcpy(text + head, cut, sizeof(cut));
	memcpy(text + head + sizeof(cut) - 1, trace->text + last,
	    len - last + 1);
}

bool
decide_seal(const struct facts *f, struct decision *d, struct trace *trace,
    uint8_t cause, const char *format, ...)
{
	char reason[TEXT_MAX_LEN + 1];
	struct ruling ruling;

	SHORTEN_ARGUMENTS(reason, sizeof(reason), format);
	trace_add(trace, "%s", reason);
	if (decide_rule(f, true, &ruling, trace) == RULING_REFUSED &&
	    !RULE_OFF("last-round")) {
		trace_add(trace, "no standby could be promoted if a failover "
		    "started now -> epoch %llu is not sealed and stays open",
		    (unsigned long long)f->reign->epoch);
		d->obstacle = ruling.obstacle;
		return false;
	}
	trace_add(trace, "-> seal epoch %llu",
	    (unsigned long long)state_next_epoch(f->state));
	decide_command(f, d, CMD_SEAL, "failover started: %s", reason);
	d->command.u.seal.epoch = state_next_epoch(f->state);
	d->command.u.seal.cause = cause;
	d->command.u.seal.detect_ms = cause == CAUSE_BURNT ?
	    decide_phase_ms(f) : f->died || cause == CAUSE_CRASH ?
	    decide_ended_ms(f) :
	    cause == CAUSE_NOT_STARTED ? record_elapsed_ms(f->in->now,
	    f->primary->idle_since) : decide_silence_ms(f);
	decide_copy_trace(d->command.u.seal.trace,
	    sizeof(d->command.u.seal.trace), trace);
	return true;
}

/* ---- rows: phase OPEN ---- */

/*
 * Hundreds of backends, or one that waits for the disk, take long to exit.  The
 * standbys can be sealed meanwhile if they allow a promotion by themselves, as
 * for a primary that is cut off.  Every other case waits for the last process.
 */
static bool
seal_while_dying(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	struct ruling ruling;
	struct trace unsaid;

	if (!f->dying || decide_death_cause(f) != CAUSE_CRASH ||
	    f->primary->report.more.wal_state.fault != WAL_FAULT_NONE ||
	    f->paused || f->job != NULL || state_waits_for_lease(f->state) ||
	    decide_restarts_after_crash(f) ||
	    decide_majority_may_be_leaving(f->in))
		return false;
	trace_reset(&unsaid);
	return decide_rule(f, true, &ruling, &unsaid) == RULING_MET &&
	    decide_seal(f, d, trace, CAUSE_CRASH,
	    "PostgreSQL on primary %s has exited, and its remaining processes "
	    "are being killed", state_name(f->reign->primary_id, f->state));
}

static bool
row_primary_died(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	if (!f->died)
		return seal_while_dying(f, d, trace);
	if (f->paused && f->job == NULL) {
		trace_add(trace, "%s is down, but automatic failover is paused",
		    state_name(f->reign->primary_id, f->state));
		d->obstacle = OBSTACLE_PAUSED;
		return false;
	}
	if (decide_majority_may_be_leaving(f->in)) {
		trace_add(trace, "-> no failover: " MAJORITY_IS_LEAVING);
		return false;
	}
	if (f->primary->report.more.wal_state.fault != WAL_FAULT_NONE)
		return decide_seal(f, d, trace, CAUSE_NOT_STARTED,
		    "the data directory of primary %s is missing WAL that it "
		    "had written, so it has released its lease",
		    state_name(f->reign->primary_id, f->state));
	return decide_seal(f, d, trace, decide_death_cause(f),
	    "PostgreSQL on primary %s has exited, no process is left, and its "
	    "lease is released",
	    state_name(f->reign->primary_id, f->state));
}

/*
 * Its agent has lost the state and is a member under a new id: nobody will
 * ever renew that lease.  Its PostgreSQL may live on until then, which the
 * seal is made for.
 */
static bool
row_primary_renewed(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	if (!f->renewed)
		return false;
	if (f->paused && f->job == NULL) {
		trace_add(trace, "the primary's agent has lost its state, but "
		    "automatic failover is paused");
		d->obstacle = OBSTACLE_PAUSED;
		return false;
	}
	return decide_seal(f, d, trace, CAUSE_LOST_STATE,
	    "the agent on the primary of epoch %llu has lost its state and now "
	    "counts as a new member",
	    (unsigned long long)f->reign->epoch);
}

/*
 * A shutdown wakes all backends at once, and each gets as much of the processors
 * as the agent does.  An exit takes one to three milliseconds.
 */
#define EXIT_MS 5

static bool
may_be_starved_by_stop(const struct facts *f)
{
	return f->phase == REIGN_OPEN && decide_primary_stops(f) &&
	    f->primary != NULL && !f->evidence.majority_clear &&
	    monotime_diff_ms(f->in->now, f->primary->at) <
	    liveness_detect_ms(f->state, f->in->view) +
	    EXIT_MS * (int64_t)f->primary->connections;
}

static bool
row_primary_silent(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const char *name = state_name(f->reign->primary_id, f->state);

	if (!f->silent)
		return false;
	trace_add(trace, "primary %s: %u of %u agents have had no contact for "
	    "%lld ms; %u can reach its PostgreSQL port and %u cannot", name,
	    f->evidence.silent, f->evidence.asked,
	    (long long)liveness_detect_ms(f->state, f->in->view),
	    f->evidence.port_answers, f->evidence.port_dead);
	if (f->evidence.port_answers > 0 && !f->evidence.majority_clear) {
		trace_add(trace, "-> waiting: its PostgreSQL still answers");
		return false;
	}
	if (f->evidence.port_dead == 0 && !f->evidence.majority_clear) {
		trace_add(trace, "-> waiting for a probe of its port");
		return false;
	}
	if (f->paused) {
		trace_add(trace, "-> no action: automatic failover is paused");
		d->obstacle = OBSTACLE_PAUSED;
		return false;
	}
	if (may_be_starved_by_stop(f)) {
		trace_add(trace, "-> waiting: its shutdown ends %u sessions",
		    f->primary->connections);
		return false;
	}
	if (decide_site_awaits_lease(f, trace))
		return false;
	return decide_seal(f, d, trace, CAUSE_SILENCE,
	    "a majority has lost contact with primary %s, and its PostgreSQL "
	    "does not answer", name);
}

static bool
row_primary_idle(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const char *name = state_name(f->reign->primary_id, f->state);

	if (!f->idle)
		return false;
	if (f->paused) {
		trace_add(trace, "%s cannot start its PostgreSQL, but "
		    "automatic failover is paused", name);
		d->obstacle = OBSTACLE_PAUSED;
		return false;
	}
	return decide_seal(f, d, trace, CAUSE_NOT_STARTED, "primary %s holds "
	    "its lease, but PostgreSQL is not running: %s", name,
	    f->primary->report.message[0] != '\0' ?
	    f->primary->report.message : "its agent could not start it");
}

static bool
row_failover_ordered(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	if (f->job == NULL || f->job->kind != JOB_FAILOVER ||
	    f->job->epoch != f->reign->epoch)
		return false;
	if (decide_seal(f, d, trace, CAUSE_OPERATOR,
	    "failover ordered by the operator"))
		return true;
	decide_command(f, d, CMD_JOB_END, "failover refused: the promotion "
	    "rule would not be met (see failoverctl explain)");
	d->command.based_on = 0;
	d->command.u.job_step.id = f->job->id;
	d->command.u.job_step.status = JOB_FAILED;
	snprintf(d->command.u.job_step.text,
	    sizeof(d->command.u.job_step.text), "refused: the reachable nodes "
	    "cannot prove that they have every acknowledged commit");
	return true;
}

/* ---- rows: phase SEALING ---- */

/*
 * S of the next epoch: the sealed, reachable data nodes without N, nor those
 * that will have to be rewound, under another incarnation, nor those of the
 * site "except".
 */
static void
list_sealed(const struct facts *f, const struct candidate *winner,
    const char *except, struct sync_list *list)
{
	struct sealed_node q[MEMBERS_MAX];
	uint32_t count = decide_collect_sealed(f, false, q), i;
	const struct member *member;

	memset(list, 0, sizeof(*list));
	for (i = 0; i < count && list->count < SYNC_MAX; i++) {
		member = state_member(f->state, q[i].member_id);
		if (member->id == winner->member_id || q[i].went_back ||
		    doubt_of(f->state, &view_of(f->in->view,
		    member->id)->report) != DOUBT_NONE ||
		    !decide_may_acknowledge(member) || member->given_up ||
		    site_has(except, member) || (rejoin_has_left(f->state,
		    q[i].position, winner->position) &&
		    !RULE_OFF("rewound-unlisted")))
			continue;
		list->names[list->count].member_id = q[i].member_id;
		list->names[list->count].incarnation = q[i].incarnation;
		list->count++;
	}
}

static void
next_sync(const struct facts *f, const struct candidate *winner,
    struct sync_list *list)
{
	uint8_t k = durability_fewest_standbys(f->state);

	memset(list, 0, sizeof(*list));
	if (f->state->settings.durability == DURABILITY_ASYNC)
		return;
	list_sealed(f, winner, decide_unlisted_site(f->state,
	    winner->member_id), list);
	if (list->count < k &&
	    f->state->settings.durability == DURABILITY_PREFERRED)
		list_sealed(f, winner, "", list);
	if (list->count >= k)
		list->k = durability_standbys_awaited(f->state, list->count);
	else if (!durability_lets_primary_go_alone(f->state)) {
		memset(list, 0, sizeof(*list));
		list->k = k;
	} else
		memset(list, 0, sizeof(*list));
}

/*
 * The first standby to answer a seal may satisfy the promotion rule, though
 * another has more WAL or a higher priority.
 */
static bool
wait_for_better(const struct facts *f, const struct candidate *best,
    struct trace *trace)
{
	uint32_t better;

	if (f->named_id != 0 || monotime_diff_ms(f->in->now,
	    f->in->phase_since) > STANDBY_WAIT_MS || RULE_OFF("better-awaited"))
		return false;
	better = decide_better_unsealed(f, best);
	if (better != 0)
		trace_add(trace, "-> waiting briefly: %s would rank above %s, "
		    "but is not sealed yet", state_name(better, f->state),
		    state_name(best->member_id, f->state));
	return better != 0;
}

/*
 * A standby whose answer is a moment away is worth that moment: without it
 * the next epoch would begin with too few to acknowledge.
 */
static bool
wait_for_standbys(const struct facts *f, uint32_t winner,
    struct trace *trace)
{
	const struct state *state = f->state;
	const char *unlisted = decide_unlisted_site(f->state, winner);
	const struct hearing *hearing;
	uint32_t i, wanted, sealed = 0, coming = 0;

	if (state->settings.durability == DURABILITY_ASYNC ||
	    monotime_diff_ms(f->in->now, f->in->phase_since) >
	    STANDBY_WAIT_MS)
		return false;
	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		hearing = view_of(f->in->view, member->id);
		if (member->id == winner || !member->has_data ||
		    !decide_may_acknowledge(member) ||
		    member->phase != MEMBER_READY ||
		    !decide_is_reporting(f, member->id) ||
		    hearing->report.pg_state != PG_RUNNING)
			continue;
		if (hearing->report.sealed_epoch == state->seal &&
		    hearing->report.has_position)
			sealed += !site_has(unlisted, member);
		else
			coming++;
	}
	wanted = durability_standbys_awaited(state, sealed + coming);
	if (coming == 0 || sealed >= wanted)
		return false;
	trace_add(trace, "-> waiting briefly: %u of %u synchronous standbys "
	    "are sealed, and %u more are running but not sealed yet", sealed,
	    wanted, coming);
	return true;
}

/*
 * Newer than every one ever intended, than what a node may have opened that found
 * a history file of elsewhere, and than every one in the archive.
 */
static uint32_t
next_timeline(const struct facts *f)
{
	const struct state *state = f->state;
	uint32_t i, newest = 0;

	for (i = 0; i < state->reign_count; i++)
		if (state->reigns[i].timeline > newest &&
		    (state->reigns[i].opened || !RULE_OFF("burnt-timelines")))
			newest = state->reigns[i].timeline;
	for (i = 0; i < MEMBERS_MAX; i++) {
		const struct report *report =
		    &f->in->view->hearings[i].report;

		if (RULE_OFF("used-timelines"))
			break;
		if (report->timeline > newest)
			newest = report->timeline;
		if (report->opened_timeline > newest)
			newest = report->opened_timeline;
		if (report->more.timelines.archived > newest &&
		    !RULE_OFF("archived-timelines"))
			newest = report->more.timelines.archived;
	}
	return newest >= state->least_timeline ? newest + 1 :
	    state->least_timeline + sites_timeline_offset(state);
}

static bool
wait_for_archive(const struct facts *f, uint32_t winner, struct trace *trace)
{
	if (!view_of(f->in->view, winner)->report.more.timelines.is_searching ||
	    monotime_diff_ms(f->in->now, f->in->phase_since) > STANDBY_WAIT_MS)
		return false;
	trace_add(trace, "-> waiting briefly: %s looks for timelines in the "
	    "archive", state_name(winner, f->state));
	return true;
}

/* The best candidate lacks WAL that another sealed node has. */
static bool
want_fetch(const struct facts *f, struct decision *d,
    const struct ruling *ruling, struct trace *trace)
{
	const struct state *state = f->state;
	const char *name = state_name(ruling->best.member_id, state);
	const char *source = state_name(ruling->source_id, state);

	trace_add(trace, "-> %s fetches WAL from %s", name, source);
	decide_command(f, d, CMD_FETCH, "%s fetches missing WAL from %s to "
	    "become primary of epoch %llu", name, source,
	    (unsigned long long)state->seal);
	/* Said once, however often it takes. */
	if (state->fetch.target_id == ruling->best.member_id &&
	    state->fetch.source_id == ruling->source_id)
		d->command.why[0] = '\0';
	d->command.u.fetch.epoch = state->seal;
	d->command.u.fetch.target_id = ruling->best.member_id;
	d->command.u.fetch.source_id = ruling->source_id;
	d->command.u.fetch.position = ruling->reach;
	return true;
}

static void
fill_promote(const struct facts *f, struct decision *d,
    const struct ruling *ruling, const struct trace *trace)
{
	const struct candidate *best = &ruling->best;
	uint64_t lost = decide_lost_bytes(f, false, best, ruling->overridden);
	char risk[WRITE_RISK_MAX];

	decide_command(f, d, CMD_PROMOTE, "promoting %s to primary of epoch "
	    "%llu%s%s%s", state_name(best->member_id, f->state),
	    (unsigned long long)f->state->seal,
	    ruling->overridden ? " (data loss accepted)" : "",
	    lost != 0 ? "; at risk: " : "",
	    lost != 0 ? decide_risk(f, best, risk) : "");
	d->command.u.promote.epoch = f->state->seal;
	d->command.u.promote.primary_id = best->member_id;
	d->command.u.promote.primary_incarnation =
	    state_member(f->state, best->member_id)->incarnation;
	d->command.u.promote.timeline = next_timeline(f);
	d->command.u.promote.lossy = ruling->overridden;
	d->command.u.promote.position = best->position;
	d->command.u.promote.seal_ms = decide_phase_ms(f);
	d->command.u.promote.lost_bytes = lost;
	if (lost == 0 && decide_risks_unawaited(f)) {
		d->command.u.promote.lost_bytes = BYTES_UNKNOWN;
		text_append(d->command.why, sizeof(d->command.why),
		    "; at risk: " UNAWAITED_COMMITS);
	}
	next_sync(f, best, &d->command.u.promote.sync);
	decide_copy_trace(d->command.u.promote.trace,
	    sizeof(d->command.u.promote.trace), trace);
}

/* A node that is preferred for its site or its slots gets time to fetch WAL. */
static bool
awaits_fetcher(const struct facts *f, const struct candidate *best)
{
	const struct fetch *fetch = &f->state->fetch;
	const struct candidate fetcher = { .member_id = fetch->target_id,
	    .position = fetch->position };

	return !best->local && state_member(f->state, fetch->target_id) != NULL &&
	    decide_is_local(f, &fetcher, fetch->position) &&
	    monotime_diff_ms(f->in->now, f->in->phase_since) <
	    f->state->settings.promote_timeout_ms &&
	    !RULE_OFF("fetcher-awaited");
}

/* Such a job would never end, and keeps the operator from naming another node. */
static bool
end_failover_without_data(const struct facts *f, struct decision *d)
{
	const struct hearing *named = view_of(f->in->view, f->named_id);

	return f->accept_loss && named != NULL &&
	    named->report.pg_state == PG_ABSENT &&
	    monotime_diff_ms(f->in->now, f->in->phase_since) >=
	    f->state->settings.promote_timeout_ms &&
	    decide_job_end(f, d, f->job, JOB_FAILED, "%s cannot take over, "
	    "because it has no data directory", state_name(f->named_id,
	    f->state));
}

static bool
row_promote(const struct facts *f, struct decision *d, struct trace *trace)
{
	enum ruling_kind kind;
	struct ruling ruling;

	trace_add(trace, "epoch %llu is sealed: %.200s",
	    (unsigned long long)f->state->seal, f->state->seal_why);
	if (!decide_voters_sealed(f, false, trace))
		return false;
	kind = decide_rule(f, false, &ruling, trace);
	d->obstacle = ruling.obstacle;
	if (decide_is_fetching(f) && (kind != RULING_MET ||
	    !ruling.best.reached || awaits_fetcher(f, &ruling.best))) {
		trace_add(trace, "-> waiting: %s is fetching WAL from %s",
		    state_name(f->state->fetch.target_id, f->state),
		    state_name(f->state->fetch.source_id, f->state));
		return false;
	}
	if (kind == RULING_REFUSED)
		return end_failover_without_data(f, d);
	/*
	 * Nothing but its lease ends what the old primary acknowledges; of
	 * those that force-quorum gave up the operator has said that they are
	 * off.
	 */
	if (ruling.overridden && f->state->sealing.cause != CAUSE_FORCED &&
	    !RULE_OFF("loss-waits") &&
	    !decide_voters_sealed(f, true, trace))
		return false;
	/* A copy was accepted while the primary could not be stopped. */
	if (f->state->restore.step == RESTORE_TAKEN &&
	    !lsn_is_known(f->state->restore.left_end) &&
	    !RULE_OFF("restore-waits") && !decide_voters_sealed(f, true, trace))
		return false;
	/* After a rollback, the newer version's primary may still hold a lease. */
	if (f->state->sealing.cause == CAUSE_ROLLBACK &&
	    !RULE_OFF("rollback-waits") && !decide_voters_sealed(f, true, trace))
		return false;
	if (f->named_id != 0 && ruling.best.member_id != f->named_id &&
	    decide_awaits_named(f)) {
		trace_add(trace, "-> waiting for %s, %s",
		    state_name(f->named_id, f->state), f->crashed ?
		    "which will be restarted (on_crash)" :
		    "requested by the operator");
		if (f->crashed)
			d->obstacle = OBSTACLE_ON_CRASH;
		return false;
	}
	if (decide_site_delays_promotion(f, &ruling.best, trace) ||
	    decide_upgrade_delays_promotion(f, trace) ||
	    decide_awaits_collations(f, &ruling.best, trace) ||
	    wait_for_standbys(f, ruling.best.member_id, trace) ||
	    wait_for_better(f, &ruling.best, trace) ||
	    wait_for_archive(f, ruling.best.member_id, trace))
		return false;
	if (kind == RULING_FETCH)
		return want_fetch(f, d, &ruling, trace);
	if (decide_awaits_silence(f, trace))
		return false;
	trace_add(trace, "-> promote %s, epoch %llu",
	    state_name(ruling.best.member_id, f->state),
	    (unsigned long long)f->state->seal);
	fill_promote(f, d, &ruling, trace);
	return true;
}

/* ---- rows: phase PROMOTING ---- */

static bool
row_opened(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct report *report;
	char lsn[LSN_TEXT_MAX];

	if (f->primary == NULL ||
	    f->primary->report.opened_epoch != f->reign->epoch)
		return false;
	report = &f->primary->report;
	trace_add(trace, "%s is read-write on timeline %u -> epoch %llu open",
	    state_name(f->reign->primary_id, f->state),
	    report->opened_timeline, (unsigned long long)f->reign->epoch);
	decide_command(f, d, CMD_OPENED,
	    "%s is primary of epoch %llu, timeline %u from %s",
	    state_name(f->reign->primary_id, f->state),
	    (unsigned long long)f->reign->epoch, report->opened_timeline,
	    lsn_format(report->opened_lsn, lsn));
	d->command.u.opened.epoch = f->reign->epoch;
	d->command.u.opened.timeline = report->opened_timeline;
	d->command.u.opened.begin_lsn = report->opened_lsn;
	d->command.u.opened.promote_ms = decide_phase_ms(f);
	return true;
}

/*
 * PostgreSQL opens when it has replayed all it has, and a second try would
 * begin at its last restart point: while replay advances it is not given up.
 */
static bool
promotion_is_late(const struct facts *f)
{
	monotime_t since = f->in->phase_since;

	if (f->primary != NULL && monotime_before(since,
	    f->primary->advanced) && !RULE_OFF("replay-awaited"))
		since = f->primary->advanced;
	return monotime_diff_ms(f->in->now, since) >
	    f->state->settings.promote_timeout_ms;
}

/*
 * A server that answers promotes nothing without its agent.  So only an agent that
 * is still connected, and may merely be slow, has until its lease ends.
 */
static bool
candidate_is_lost(const struct facts *f)
{
	const struct hearing *own = view_of(f->in->view, f->in->self);

	if (!f->silent || f->evidence.port_answers == 0)
		return f->silent;
	return !RULE_OFF("candidate-needs-agent") &&
	    (f->evidence.majority_clear || (own != NULL &&
	    report_lacks_link(&own->report, f->reign->primary_id)));
}

/* A promotion is tried once: what went wrong with it, or NULL. */
static const char *
promotion_failure(const struct facts *f)
{
	const struct report *report;

	if (f->died)
		return "its PostgreSQL exited";
	if (f->renewed)
		return "its agent has lost its state";
	if (candidate_is_lost(f))
		return "a majority has lost contact with it";
	if (f->primary != NULL) {
		report = &f->primary->report;
		if (report->order_index == f->state->promote_index &&
		    report->order_result == ORDER_FAILED)
			return report->message[0] != '\0' ? report->message :
			    "its agent reported a failure";
	}
	return promotion_is_late(f) ? "it took longer than promote_timeout" :
	    NULL;
}

static bool
row_promotion_failed(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const char *failure = promotion_failure(f);

	if (failure == NULL || RULE_OFF("burnt-once"))
		return false;
	return decide_seal(f, d, trace, CAUSE_BURNT, "promotion of %s failed: "
	    "%s",
	    state_name(f->reign->primary_id, f->state), failure);
}

/* ---- rows: while all is calm ---- */

/* Returns true if commits may be waiting for a standby that has to be left out. */
static bool
lists_stalled_standby(const struct facts *f)
{
	for (uint8_t i = 0; i < f->state->sync.count; i++) {
		const struct hearing *hearing = view_of(f->in->view,
		    f->state->sync.names[i].member_id);

		if (hearing != NULL && !monotime_is_never(hearing->stalled_since))
			return !RULE_OFF("list-before-transfer");
	}
	return false;
}

/*
 * A clone needs its coordinator, except during the hours of copying.  A new
 * coordinator would also begin sync_leave anew.  But only another node can tell
 * whether a primary with failed paths should be replaced.
 */
static bool
row_transfer(const struct facts *f, struct decision *d, struct trace *trace)
{
	if (f->in->self == f->reign->primary_id && lists_stalled_standby(f) &&
	    !paths_fail_at(f->state, f->in->view, f->in->self, f->in->now))
		return false;
	for (uint32_t i = 0; i < f->state->job_count; i++) {
		const struct job *job = &f->state->jobs[i];

		if (job->kind == JOB_CLONE && job->status == JOB_RUNNING &&
		    job->step != JOB_STEP_COPY &&
		    f->in->self == f->reign->primary_id)
			return false;
	}
	return decide_transfer(f, d, trace);
}

/* ---- the table ---- */

#define IN(phase)	(1u << (phase))
#define CALM		(IN(REIGN_OPEN) | IN(REIGN_WATCHED))

static const struct {
	unsigned phases;
	decide_row_fn *row;
	const char *what;
} rows[] = {
	{ CALM | IN(REIGN_PROMOTING) | IN(REIGN_SEALING), decide_late,
	    "the coordinator process was stalled -> wait, or move the "
	    "coordinator role to another node" },
	{ IN(REIGN_OPEN) | IN(REIGN_PROMOTING) | IN(REIGN_SEALING),
	    decide_site_waits,
	    "the coordinator's site has resumed without another site -> wait" },
	{ IN(REIGN_OPEN) | IN(REIGN_SEALING), decide_doubts,
	    "the files of every node were changed -> go on with the best ones" },
	{ IN(REIGN_SEALING), row_promote,
	    "enough nodes are cut off from the old primary -> fetch any "
	    "missing WAL, then promote" },
	{ IN(REIGN_PROMOTING), row_opened,
	    "the new primary is read-write -> record that its epoch is open" },
	{ IN(REIGN_PROMOTING), row_promotion_failed,
	    "the promotion failed -> start another failover" },
	{ IN(REIGN_OPEN), row_primary_died, "the primary has exited -> start a "
	    "failover" },
	{ IN(REIGN_OPEN), row_primary_renewed,
	    "the primary's agent has lost its state -> start a failover" },
	{ IN(REIGN_OPEN), row_primary_silent, "the primary does not respond -> "
	    "start a failover" },
	{ IN(REIGN_OPEN), row_primary_idle, "the primary does not start -> "
	    "start a failover" },
	{ IN(REIGN_OPEN), row_failover_ordered,
	    "the operator ordered a failover -> start it" },
	{ IN(REIGN_OPEN), decide_paths,
	    "the primary's WAL does not arrive -> start a failover" },
	{ IN(REIGN_OPEN), decide_unreached,
	    "clients cannot reach the primary -> replace the primary" },
	{ IN(REIGN_OPEN), decide_corrupt_primary,
	    "the primary has corrupt pages -> switch over to a sound standby" },
	{ IN(REIGN_OPEN), decide_restore,
	    "a database restored from backup was accepted -> continue "
	    "switching the cluster to it" },
	{ IN(REIGN_OPEN), decide_upgrade,
	    "a major upgrade is in progress -> take its next step" },
	{ IN(REIGN_OPEN), decide_switchover,
	    "a switchover is in progress -> take its next step" },
	{ IN(REIGN_OPEN), decide_scheduled,
	    "a scheduled switchover is due -> start it" },
	{ CALM | IN(REIGN_PROMOTING) | IN(REIGN_SEALING),
	    decide_clone, "a clone is in progress -> take its next step" },
	{ IN(REIGN_OPEN), decide_sync,
	    "a standby has joined or left -> update the synchronous standbys" },
	{ IN(REIGN_OPEN), decide_cover_drop,
	    "failover no longer depends on the synchronous standbys of an old "
	    "epoch -> forget them" },
	{ IN(REIGN_OPEN), decide_returned,
	    "a member that was given up, or came with data, is streaming -> "
	    "count it again" },
	{ CALM, decide_first_clone,
	    "a machine has joined with the secret -> start its clone" },
	{ IN(REIGN_OPEN), decide_site_upstream,
	    "another site has several standbys -> let one stream from the "
	    "primary, and the rest from that one" },
	{ IN(REIGN_OPEN), decide_upstream,
	    "an upstream has failed or recovered -> redirect its standby" },
	{ IN(REIGN_OPEN), decide_renewal,
	    "a node needs a rewind -> treat its data directory as a new copy" },
	{ IN(REIGN_OPEN), decide_reclone,
	    "a standby cannot rejoin -> clone it again" },
	{ CALM, decide_membership,
	    "the membership has changed -> adjust the voters" },
	{ CALM, row_transfer,
	    "the coordinator runs on the primary's node -> transfer its role" },
	{ IN(REIGN_OPEN) | IN(REIGN_SEALING), decide_pass_on,
	    "a failover cannot finish and a node is unreachable -> transfer the "
	    "coordinator role" },
	{ CALM, decide_store,
	    "a member has saved a newer version of its state files -> record "
	    "that version" },
	{ IN(REIGN_OPEN), decide_followed,
	    "all standbys are streaming -> record their reconnection time" },
	{ CALM, decide_secret,
	    "all reachable members have received a new password, key or CA -> "
	    "activate it" },
	{ CALM, decide_key,
	    "a member uses only its new key -> revoke its old key" },
	{ IN(REIGN_OPEN), decide_offered_tls,
	    "the members' certificates have changed -> record their sslmode" },
	{ IN(REIGN_OPEN), decide_collations,
	    "the primary sorts text otherwise, or indexes were rebuilt -> "
	    "record that" },
	{ IN(REIGN_OPEN), decide_lag,
	    "a standby is lagging or has caught up -> record an event" },
	{ IN(REIGN_SEALING), decide_learner,
	    "a member is not in the consensus group -> add it as a learner" },
	{ IN(REIGN_OPEN), decide_slots,
	    "a member has been absent too long -> drop its replication slots" },
	{ IN(REIGN_OPEN), decide_restart, "a restart is in progress -> take "
	    "its next step" },
	{ IN(REIGN_OPEN), decide_stuck,
	    "a setting is lower on a standby than on the primary, or it needs a "
	    "copy of a logical slot -> restart the standby" },
	{ IN(REIGN_OPEN), decide_remedy,
	    "a server does not do its job -> order the next remedy" },
	{ IN(REIGN_OPEN) | IN(REIGN_PROMOTING) | IN(REIGN_SEALING),
	    decide_maintenance,
	    "maintenance begins or expires -> switch over, or end the "
	    "maintenance" },
	{ IN(REIGN_OPEN), decide_archive,
	    "WAL was archived or is overdue -> record the progress, or have a "
	    "node archive the WAL" },
	{ IN(REIGN_OPEN), decide_backup,
	    "a backup or restore test is due -> choose a node to run it" },
	{ CALM, decide_handover,
	    "a member is being adopted or handed back -> take the next step" },
	{ IN(REIGN_WATCHED), decide_seen, "a monitored but unmanaged node is "
	    "the primary -> record it" },
	{ IN(REIGN_WATCHED), decide_missed,
	    "the monitored but unmanaged primary is gone -> record what "
	    "failoverd would do" },
};
#define ROW_COUNT (sizeof(rows) / sizeof(rows[0]))

uint32_t
decide_row_count(void)
{
	return ROW_COUNT;
}

struct decide_row
decide_row(uint32_t number)
{
	struct decide_row row;

	assert(number < ROW_COUNT);
	row.phases = rows[number].phases;
	row.what = rows[number].what;
	return row;
}

void
decide(const struct decide_input *input, struct decision *decision,
    struct trace *trace)
{
	struct facts facts;
	size_t i;

	memset(decision, 0, sizeof(*decision));
	decide_gather_facts(input, &facts);
	if (facts.phase == REIGN_NONE)
		return;
	for (i = 0; i < ROW_COUNT; i++)
		if ((rows[i].phases & IN(facts.phase)) != 0 &&
		    rows[i].row(&facts, decision, trace))
			return;
}

uint32_t
decide_dry_run(const struct decide_input *input, uint32_t named_id,
    bool accept_data_loss, struct trace *trace)
{
	struct ruling ruling;
	struct facts facts;

	decide_gather_facts(input, &facts);
	if (facts.reign == NULL)
		return 0;
	facts.named_id = named_id;
	facts.accept_loss = accept_data_loss;
	decide_narrate_others(&facts, facts.phase != REIGN_SEALING, trace);
	if (decide_rule(&facts, facts.phase != REIGN_SEALING, &ruling,
	    trace) == RULING_REFUSED)
		return 0;
	if (ruling.overridden || (accept_data_loss && decide_lost_bytes(&facts,
	    facts.phase != REIGN_SEALING, &ruling.best, false) != 0))
		decide_explain_loss(&facts, &ruling.best, trace);
	return ruling.best.member_id;
}
