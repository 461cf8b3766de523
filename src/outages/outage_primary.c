/*
 * outage_primary.c - the primary's part in recording outages: it tells the other
 * agents whether it accepts commits, and writes the entry of the outage that it
 * ends.
 */
#include "outage_internal.h"

#include <jansson.h>

#include "execute/server.h"
#include "lib/log.h"
#include "membership/address.h"
#include "pgbackrest/messages.h"

/* The primary waits at most this long for the evidence of the other agents. */
#define COLLECT_MS 1000

/* ---- writing the entry ---- */

int64_t
outage_restored_us(const struct state *state, uint64_t from_epoch,
    uint64_t to_epoch)
{
	json_auto_t *plan = NULL;

	if (state->restore.epoch <= from_epoch ||
	    state->restore.epoch > to_epoch)
		return 0;
	plan = json_loads(state->restore.plan, 0, NULL);
	return restore_plan_read(plan).at_us;
}

static void
record(struct outage_keeper *keeper)
{
	const struct state *state = &keeper->parts->local->state;
	struct outage_entry entry;

	keeper->primary.collecting = false;
	if (!service_evidence_outage(&keeper->primary.evidence, state,
		&keeper->primary.start, &entry))
		return;
	entry.restored_us = outage_restored_us(state, entry.from_epoch,
	    entry.to_epoch);
	log_info("look", "clients could not commit for about %lld ms: %s",
	    (long long)entry.length_ms, outage_cause_words(entry.cause));
	if (outage_log_add(&keeper->log, &entry))
		outage_log_changed(keeper);
}

static bool
is_complete(const struct outage_keeper *keeper)
{
	const struct local *local = keeper->parts->local;
	const struct reign *reign = state_reign(&local->state);
	const struct service_evidence *evidence = &keeper->primary.evidence;

	return evidence->count >= local->state.member_count &&
	    (evidence->memories[0].last.period.epoch == reign->epoch ||
		reign->record.commit_ms != MS_UNKNOWN);
}

void
outage_primary_collect(struct outage_keeper *keeper)
{
	if (keeper->primary.collecting &&
	    (is_complete(keeper) ||
		outage_now_ms(keeper) - keeper->primary.collecting_ms >=
		    COLLECT_MS))
		record(keeper);
}

/* ---- periods ---- */

static void
begin_period(struct outage_keeper *keeper, const struct report *own)
{
	const struct local *local = keeper->parts->local;
	const int64_t offset_ms = outage_wall_offset_ms(keeper);

	if (keeper->primary.collecting)
		record(keeper);
	keeper->primary.start = (struct service_start){ keeper->primary.epoch,
		own->postmaster_start_us, keeper->primary.watch, offset_ms };
	keeper->primary.evidence.count = 0;
	service_evidence_add(&keeper->primary.evidence, local_self(local),
	    &keeper->memory);
	keeper->primary.collecting = keeper->primary.has_period = true;
	keeper->primary.collecting_ms = outage_now_ms(keeper);
	keeper->memory.last = (struct last_service){
		.period = { keeper->primary.epoch, local->start_ns,
		    ++keeper->primary.periods },
		.postmaster_start_us = own->postmaster_start_us,
		.end = SERVICE_OWN_AGENT
	};
	if (keeper->log.since_us == 0) {
		keeper->log.since_us = local_wall_us(local);
		outage_log_changed(keeper);
	}
}

static void
follow_period(struct outage_keeper *keeper, const struct report *own)
{
	const struct settings *settings = &keeper->parts->local->state.settings;
	const struct report_virtual_ip *ip = &own->more.virtual_ip;
	const struct commit_watch *watch = &keeper->primary.watch;
	struct last_service *last = &keeper->memory.last;

	if (watch->accepts) {
		/* Commits that wait without progress may be in an outage. */
		last_service_extend(last, settings,
		    watch->progressed ? outage_now_ms(keeper) :
					watch->before_wait_ms,
		    settings->heartbeat_ms);
		last->virtual_ip = ip->held && !ip->no_listener;
	} else if (keeper->primary.has_period) {
		last->end = SERVICE_STOPPED;
		last->cause = watch->cause;
		last->until = watch->changed;
	}
}

/*
 * An agent that did not run for a while cannot know what PostgreSQL did
 * meanwhile.  It begins a new period, so that the other agents tell it.
 */
static void
forget_after_pause(struct outage_keeper *keeper)
{
	const struct state *state = &keeper->parts->local->state;
	const uint64_t epoch = state_reign(state)->epoch;
	const int64_t paused_ms = outage_now_ms(keeper) -
	    keeper->primary.turn_ms;

	keeper->primary.turn_ms = outage_now_ms(keeper);
	if (epoch == keeper->primary.epoch &&
	    (!keeper->primary.watch.accepts ||
		paused_ms <= 4 * state->settings.heartbeat_ms))
		return;
	keeper->primary.epoch = epoch;
	keeper->primary.has_period = false;
	keeper->primary.watch = (struct commit_watch){
		.sample_ms = outage_now_ms(keeper)
	};
}

static bool
is_frozen(const struct server *server, const struct report *own)
{
	struct world *world = server->local->world;

	if (own->sample_age_ms == UINT32_MAX || !guarded_is_running(server) ||
	    own->sample_age_ms <=
		4 * server->local->state.settings.heartbeat_ms)
		return false;
	return server->pulse.door == PORT_SILENT ||
	    world->is_stuck(world, server_postmaster(server));
}

static void
gather_facts(const struct outage_keeper *keeper, const struct report *own,
    struct commit_facts *facts)
{
	const struct local *local = keeper->parts->local;
	const struct server *server = keeper->parts->server;
	lsn_t flush;

	*facts = (struct commit_facts){ .state = &local->state,
		.own = own,
		.now_ms = outage_now_ms(keeper),
		.wal_waits = probe_wal_waits(server->probe, &flush),
		.frozen = is_frozen(server, own),
		.fenced = guarded_is_held(server) ||
		    (server->fenced_pid != 0 &&
			server->fenced_pid == server->status.postmaster_pid),
		.moved = !keeper->primary.watch.accepts &&
		    !local_is_behind(local) && !address_is_agreed(local),
		.virtual_ip_used = keeper->memory.last.virtual_ip };
	facts->unreachable = keeper->primary.unreachable_ms != 0 &&
	    facts->now_ms - keeper->primary.unreachable_ms <=
		2 * local->state.settings.heartbeat_ms;
}

void
outage_primary_turn(struct outage_keeper *keeper, bool beat)
{
	const struct control_calls *calls = keeper->parts->calls;
	struct commit_facts facts;
	struct report own;
	bool changed;

	if (keeper->parts->server->probe == NULL)
		return;
	forget_after_pause(keeper);
	calls->report(calls->arg, &own);
	gather_facts(keeper, &own, &facts);
	changed = commit_watch_turn(&keeper->primary.watch, &facts);
	if (changed && keeper->primary.watch.accepts)
		begin_period(keeper, &own);
	follow_period(keeper, &own);
	if (changed)
		keeper->stamp_file.changed = true;
	if (keeper->primary.has_period && (beat || changed))
		outage_send(keeper, 0, SERVICE_STATE);
}
