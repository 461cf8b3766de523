/*
 * logical_watch.c - decides when a node looks after its logical slots.
 *
 * A standby keeps the result, so that it is still known when the primary and the
 * coordinator are lost.
 */
#include "execute/logical_watch.h"

#include <stdlib.h>
#include <string.h>

#include "core/state_upgrade.h"
#include "core/tags.h"
#include "core/texts.h"
#include "execute/member_address.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/clock.h"

#define QUIET_MS 5000
#define ROUND_MS 1000
/* For HURRY_MS after a change, rounds follow each other within SOON_MS. */
#define HURRY_MS 15000
#define SOON_MS	 100
/* An advance reads WAL again and again, and gets a tenth of one processor. */
#define ADVANCE_SHARE 10
#define HARM_SHOWN_MS INT64_C(86400000)
/* Feedback outlasts SLOT_FEEDBACK_MS by this much and by a margin for clocks. */
#define HARMLESS_LEASE_MS 10000

struct logical_watch {
	struct server *server;
	struct background rounds, advances;
	uint64_t situation;
	pid_t postmaster;
	monotime_t changed, begun, compared, advance_due;
	struct logical_round round; /* belongs to the worker during a round */
	struct postgres advance_pg;
	struct logical_list advanced;

	/* These are the results of the last round. */
	struct report_slots report;
	char uncopied[SLOTS_TEXT_MAX + 1];
	uint64_t epoch;
	pid_t judged_postmaster;
	uint32_t own_copies;
	size_t originals;
	bool is_idle;
	int64_t lost_ms, ahead_ms;
};

static bool
keeps_copies(const struct local *local)
{
	const struct member *self = state_member(&local->state,
	    local_self(local));

	return local->state.settings.copy_logical_slots && self != NULL &&
	    !self->no_failover && self->apply_delay_ms == 0;
}

void
logical_watch_source(const struct server *server,
    char conninfo[POSTGRES_CONNINFO_MAX])
{
	const struct state *state = &server->local->state;

	member_address_conninfo(server,
	    keeps_copies(server->local) ?
		state_member(state, state_reign(state)->primary_id) :
		NULL,
	    conninfo);
}

/*
 * Returns when the old primary failed at the latest, or 0.  The time is compared
 * with that of local files, so it must not come from the coordinator's clock.
 */
static int64_t
stopped_ms(const struct server *server)
{
	const struct state *state = &server->local->state;
	const uint32_t detect_ms = state_reign(state)->record.detect_ms;
	/* A primary that was cut off has run until the end of its lease. */
	const int64_t longer_ms = (int64_t)state->lease_longest_ms -
	    HARMLESS_LEASE_MS;

	if (server->seal.step == SEAL_NONE || server->seal.epoch != state->seal)
		return 0;
	return local_wall_us(server->local) / 1000 -
	    monotime_diff_ms(server->local->now, server->seal.begun) -
	    (detect_ms != MS_UNKNOWN ? detect_ms : 0) +
	    (longer_ms > 0 ? longer_ms : 0);
}

struct slot_wal_end
logical_watch_wal_end(const struct server *server)
{
	const struct state *state = &server->local->state;
	const struct reign *last = state_reign_of(state,
	    server->seal.position.epoch);

	if (last == NULL)
		return (struct slot_wal_end){ 0 };
	return (struct slot_wal_end){ .epoch = last->epoch,
		.is_own = strcmp(last->name, server->local->conf.node) == 0 &&
		    !state_is_rolling_back(state),
		.stopped_ms = stopped_ms(server) };
}

/* ---- advancing the copies ---- */

static int
advance_run(void *job, char *errmsg)
{
	struct logical_watch *watch = job;

	(void)errmsg;
	logical_advance(&watch->advance_pg, &watch->advanced);
	return 0;
}

static void
advance_done(void *job, const char *error)
{
	struct logical_watch *watch = job;
	const monotime_t begun = watch->advances.begun;

	(void)error;
	watch->advance_due = monotime_add_ms(begun,
	    ADVANCE_SHARE * monotime_diff_ms(monotime_now(), begun));
}

static bool
is_in_a_hurry(const struct logical_watch *watch)
{
	return watch->server->order->checkpoint ||
	    ((watch->uncopied[0] != '\0' || watch->round.awaits_consumers) &&
		monotime_diff_ms(watch->server->local->now, watch->changed) <
		    HURRY_MS);
}

static void
begin_advance(struct logical_watch *watch)
{
	const struct logical_list *list = &watch->round.originals;
	struct local *local = watch->server->local;
	bool is_needed = false;

	for (size_t i = 0; i < list->count; i++)
		is_needed |= lsn_is_known(list->each[i].target);
	if (!is_needed || watch->advanced.each != NULL ||
	    (monotime_before(local->now, watch->advance_due) &&
		!is_in_a_hurry(watch)) ||
	    (watch->advanced.each = calloc(list->count, sizeof(*list->each))) ==
		NULL)
		return;
	memcpy(watch->advanced.each, list->each,
	    list->count * sizeof(*list->each));
	watch->advanced.count = list->count;
	watch->advance_pg = watch->round.pg;
	(void)background_try(local->loop, &watch->advances, WORKERS_SLOTS,
	    advance_run, advance_done, watch, 0);
}

/* ---- a round ---- */

static int
round_run(void *job, char *errmsg)
{
	struct logical_watch *watch = job;

	(void)errmsg;
	logical_run_round(&watch->round);
	return 0;
}

static void
round_done(void *job, const char *error)
{
	struct logical_watch *watch = job;
	const struct logical_round *round = &watch->round;

	(void)error;
	if (strcmp(watch->uncopied, round->uncopied) != 0)
		local_ask_turn(watch->server->local, TURN_REPORT);
	if (round->event[0] != '\0')
		server_note_cut_short(watch->server, round->event);
	watch->server->has_logical_slots = round->has_slots;
	watch->server->pauses_feedback = round->pauses_feedback;
	watch->report = round->report;
	memcpy(watch->uncopied, round->uncopied, sizeof(watch->uncopied));
	watch->epoch = round->epoch;
	watch->judged_postmaster = watch->postmaster;
	watch->own_copies = round->own_copies;
	watch->originals = round->originals.count;
	watch->is_idle = round->is_idle;
	watch->lost_ms = round->lost_ms;
	watch->ahead_ms = round->ahead_ms;
	if (round->has_compared) {
		watch->compared = watch->begun;
		begin_advance(watch);
	}
}

static void
find_route(const struct server *server, struct logical_round *round)
{
	const struct state *state = &server->local->state;
	const struct member *member = state_member(state,
	    local_self(server->local));
	uint32_t count = 0;

	round->route = fnv_add(FNV_BEGIN, &round->epoch, sizeof(round->epoch));
	while (member != NULL && member->id != state_reign(state)->primary_id &&
	    count < MEMBERS_MAX) {
		struct logical_upstream *upstream = &round->upstreams[count++];

		postgres_slot_name(member->name, upstream->slot,
		    sizeof(upstream->slot));
		member = state_member(state, tag_upstream_of(state, member));
		member_address_conninfo(server, member, upstream->conninfo);
		if (upstream->conninfo[0] == '\0')
			return;
		round->route = fnv_add_text(round->route, upstream->conninfo);
	}
	round->upstream_count = count;
}

static void
begin_round(struct logical_watch *watch, bool is_primary, bool streams)
{
	const struct server *server = watch->server;
	const struct local *local = server->local;
	const struct reign *reign = state_reign(&local->state);
	struct logical_round *round = &watch->round;

	if (round->is_primary && !is_primary)
		round->originals.count = 0;
	round->pg = server->pg;
	round->epoch = reign->epoch;
	round->is_primary = is_primary;
	round->was_primary = reign->primary_id == local_self(local);
	round->copies = keeps_copies(local);
	round->sets_failover = is_primary && round->was_primary &&
	    server->pg.major >= 17 &&
	    local->state.settings.copy_logical_slots &&
	    state_watched_members(&local->state) == 0;
	round->has_restarted = watch->postmaster != server_postmaster(server);
	round->fork = server->promote.opened_epoch == reign->epoch &&
		reign->record.from_id != reign->primary_id &&
		reign->record.cause != CAUSE_SWITCHOVER ?
	    server->promote.opened_lsn :
	    (lsn_t){ 0 };
	round->upstream_count = 0;
	if (streams)
		find_route(server, round);
	if (!watch->advances.busy) {
		round->advanced = watch->advanced;
		watch->advanced = (struct logical_list){ 0 };
	}
	watch->postmaster = server_postmaster(server);
	watch->begun = local->now;
	(void)background_try(local->loop, &watch->rounds, WORKERS_SLOTS,
	    round_run, round_done, watch, 0);
}

void
logical_watch_turn(struct server *server)
{
	const struct local *local = server->local;
	const struct reign *reign = state_reign(&local->state);
	const bool is_open = state_phase(&local->state) == REIGN_OPEN;
	const bool is_primary = server->looked.pg_role == PG_ROLE_PRIMARY;
	struct logical_watch *watch = server->logical;
	int64_t wait_ms = ROUND_MS;
	uint64_t situation;
	bool streams;

	if (reign == NULL || !server->guarded ||
	    guarded_state(server) != PG_RUNNING)
		return;
	if (watch == NULL) {
		watch = server->logical = allocate(sizeof(*watch));
		watch->server = server;
	}
	if (watch->rounds.busy ||
	    (watch->postmaster == server_postmaster(server) &&
		(!is_open || (watch->round.is_idle && !keeps_copies(local)))))
		return;
	streams = is_open && server->order->kind == ORDER_FOLLOW &&
	    server->looked.receiver_streaming &&
	    server->looked.timeline == reign->timeline;
	situation = reign->epoch << 34 |
	    (uint64_t)server_postmaster(server) << 2 |
	    (uint64_t)is_primary << 1 | streams;
	if (situation != watch->situation) {
		watch->situation = situation;
		watch->changed = local->now;
		wait_ms = 0;
	} else if (is_in_a_hurry(watch))
		wait_ms = SOON_MS;
	else if (watch->round.is_idle ||
	    (is_primary && !watch->round.sets_failover &&
		!watch->round.awaits_consumers))
		wait_ms = QUIET_MS;
	if (monotime_diff_ms(local->now, watch->begun) >= wait_ms)
		begin_round(watch, is_primary, streams);
}

/* ---- results ---- */

bool
logical_watch_is_pending(const struct server *server, monotime_t since)
{
	const struct logical_watch *watch = server->logical;

	return watch != NULL && !watch->is_idle &&
	    (watch->originals > 0 || keeps_copies(server->local)) &&
	    (monotime_before(watch->compared, since) ||
		watch->uncopied[0] != '\0');
}

/* A failed promotion has harmed no slot, unless the node was promoted again. */
static void
forget_old_harm(const struct local *local, struct slot_harm *harm,
    int64_t time_ms)
{
	const struct reign *reign = state_reign_of(&local->state, harm->epoch);

	while (reign != NULL && !reign->opened &&
	    reign != state_reign(&local->state))
		reign++;
	if (reign == NULL || !reign->opened ||
	    strcmp(reign->name, local->conf.node) != 0 ||
	    local_wall_us(local) / 1000 - time_ms > HARM_SHOWN_MS)
		memset(harm, 0, sizeof(*harm));
}

void
logical_watch_fill_report(const struct server *server, struct report *report)
{
	const struct logical_watch *watch = server->logical;
	const struct state *state = &server->local->state;
	struct report_slots *slots = &report->more.slots;

	if (watch == NULL || state_reign(state) == NULL)
		return;
	*slots = watch->report;
	forget_old_harm(server->local, &slots->lost, watch->lost_ms);
	forget_old_harm(server->local, &slots->ahead, watch->ahead_ms);
	slots->wants_restart &= watch->judged_postmaster ==
	    server_postmaster(server);
	/* Each copy must be proven anew for a new primary. */
	if (watch->epoch != state_reign(state)->epoch &&
	    slots->lacking < watch->own_copies) {
		slots->kept -= watch->own_copies - slots->lacking;
		slots->lacking = watch->own_copies;
	}
	if (report->pg_role != PG_ROLE_PRIMARY)
		memcpy(report->logical, watch->uncopied,
		    sizeof(report->logical));
	else if (state->settings.copy_logical_slots)
		memset(report->logical, 0, sizeof(report->logical));
}
