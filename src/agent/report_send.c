/*
 * report_send.c - the report of this node.
 *
 * Collects what probe, guard, lease and execute know into one report and
 * sends it to the coordinator.  Judges nothing.
 */
#include <string.h>

#include "agent/agent.h"
#include "core/mutant.h"
#include "core/shorten.h"
#include "execute/execute.h"
#include "membership/link_ping.h"
#include "net/wire.h"
#include "postgres/disks.h"
#include "report_hear.h"

static void
fill_guard(const struct agent *agent, struct report *report)
{
	const struct local *local = &agent->local;
	const struct server *node = &agent->server;

	report->guard_present = node->guarded;
	if (node->guarded) {
		report->guard_features = node->status.features;
		report->guard_margin_ms = fence_margin_ms(&agent->lease);
		report->watchdog_missing = node->armed &&
		    local->conf.watchdog[0] != '\0' &&
		    node->status.state == GUARD_RUNNING &&
		    (node->status.features & GUARD_HAS_WATCHDOG) == 0;
	}
	report->pg_state = (uint8_t)guarded_state(&agent->server);
	report->postmaster_died = node->died;
	report->died_epoch = node->released_epoch;
	report->ended_ms = record_elapsed_ms(local->now, node->ended_at);
	report->ended_hung = node->ended_hung;
	report->released = node->released_epoch != 0 && !node->watched.on;
	if (node->watched.on && report->pg_state == PG_HUNG)
		report->ended_ms = record_elapsed_ms(local->now,
		    probe_silent_since(node->probe));
	report->shutdown_lsn = node->last_wal;
	if (!node->guarded && node->control_known &&
	    node->watched.postmaster == 0) {
		report->stopped_clean = node->control.shut_down;
		report->shutdown_lsn = node->control.shutdown_end_lsn;
		report->system_identifier = node->control.system_identifier;
		if (report->timeline == 0)
			report->timeline = node->control.timeline;
	}
	/*
	 * The answer is given only once the promise is on disk; the coordinator
	 * holds to the same rule.
	 */
	if (raftio_kept_promise(local->raftio) >= node->seal.sealed_epoch ||
	    RULE_OFF("sealed-promised"))
		report->sealed_epoch = node->seal.sealed_epoch;
	report->has_position = node->seal.has_position;
	report->position = node->seal.position;
	report->opened_epoch = node->promote.opened_epoch;
	report->opened_timeline = node->promote.opened_timeline;
	report->opened_lsn = node->promote.opened_lsn;
}

static void
fill_lease(const struct agent *agent, struct report *report)
{
	const struct local *local = &agent->local;
	const struct reign *reign = state_reign(&local->state);

	if (lease_holder_is_valid(&agent->lease.holder, local->now)) {
		report->lease_epoch = agent->lease.holder.epoch;
		report->lease_left_ms = (uint32_t)monotime_diff_ms(
		    agent->lease.holder.deadline, local->now);
	} else if (reign != NULL && report->promise > reign->epoch) {
		report->lease_left_ms = fence_left_ms(&agent->lease);
	}
	report->primary_silence_ms =
	    (uint32_t)monotime_diff_ms(local->now, agent->lease.primary_heard);
	report->primary_port = agent->primary.port;
	report->primary_heard = agent->lease.voter.heard_position;
	report->more.writing = write_rate_of(&agent->lease.write_rate,
	    report->primary_heard.epoch);
	/* A state behind the own log may not know of a longer lease. */
	report->clear = reign != NULL && !local_is_behind(local) &&
	    lease_voter_is_clear(&agent->lease.voter, reign->epoch,
	    (uint32_t)local->state.lease_longest_ms, local->now);
}

static void
fill_links(const struct local *local, struct report_links *links)
{
	for (uint32_t i = 0; i < local->state.member_count; i++) {
		const uint32_t id = local->state.members[i].id;

		if (id != local_self(local) && link_of_member(local, id) == NULL)
			links->absent[links->count++] = id;
	}
}

void
say_report(struct agent *agent, struct report *report)
{
	struct local *local = &agent->local;
	const struct member *self;

	memset(report, 0, sizeof(*report));
	if (agent->server.probe != NULL)
		probe_fill_report(agent->server.probe, local->now, report);
	report->member_id = local_self(local);
	self = state_member(&local->state, report->member_id);
	report->incarnation = self != NULL ? self->incarnation : 0;
	report->agent_start_ns = local->start_ns;
	report->store_generation = raftio_store_generation(local->raftio);
	report->level = local->world->level;
	shorten_copy(report->agent_version, sizeof(report->agent_version),
	    FAILOVERD_VERSION);
	report->applied_index = local->state.applied;
	report->leaving = local->leaving;
	report->promise = raftio_kept_promise(local->raftio);
	if (local->conf.has_postgresql)
		fill_guard(agent, report);
	else
		report->pg_state = PG_ABSENT;
	fill_lease(agent, report);
	fill_links(local, &report->more.links);
	execute_fill_report(agent->server.execute, report);
	wal_check_fill_report(&agent->server, report);
	if (agent->server.watched.on && report->pg_state == PG_STARTING &&
	    report->probe == PROBE_REFUSED && report->message[0] == '\0')
		shorten_copy(report->message, sizeof(report->message),
		    probe_error(agent->server.probe));
	if (raftio_disk_error(local->raftio) != NULL && report->message[0] == '\0')
		shorten_copy(report->message, sizeof(report->message),
		    raftio_disk_error(local->raftio));
	if (raftio_halted(local->raftio) != NULL)
		shorten_copy(report->message, sizeof(report->message),
		    raftio_halted(local->raftio));
	report->more.site.round_trip_us =
	    site_contact_round_trip_us(&agent->site_contact);
	shorten_copy(report->more.machine.site,
	    sizeof(report->more.machine.site), local->conf.site);
	callers_fill_report(&agent->links, &report->more.callers);
	disks_fill_report(&agent->server.disks, report);
	reach_fill_report(&agent->server.reach, local->now, &report->more);
	paths_fill_report(&agent->server.paths, local->now, &report->more.paths);
	report->more.stall.lease_ran_out = report->postmaster_died &&
	    agent->server.status.reason == GUARD_REASON_DEADLINE;
	agent->services->fill_report(agent->services, report);
	execute_watch_trouble(agent->server.execute, report);
}

void
say_send(struct agent *agent)
{
	struct local *local = &agent->local;
	uint8_t memory[sizeof(struct report) * 2];
	uint32_t coordinator = local_coordinator(local);
	struct report report;
	struct buf buf;

	if (local_self(local) == 0 || coordinator == 0)
		return;
	say_report(agent, &report);
	if (coordinator == local_self(local)) {
		report_hear(&agent->coordinator, &report);
		return;
	}
	standing_speak(&agent->standing);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_parts(&buf, &report.more);
	if (!buf.failed)
		(void)local_send(local, coordinator, FRAME_PARTS,
		    buf.data, buf.len);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_report(&buf, &report);
	if (!buf.failed)
		(void)local_send(local, coordinator, FRAME_REPORT,
		    buf.data, buf.len);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_more(&buf, &report.more);
	if (!buf.failed)
		(void)local_send(
		    local, coordinator, FRAME_MORE, buf.data, buf.len);
}
