/*
 * report_send.c - the report of this node.
 *
 * Collects what probe, guard, lease and execute know into one report and
 * sends it to the coordinator.  Judges nothing.
 */
#include <stdio.h>
#include <string.h>

#include "agent.h"
#include "disks.h"
#include "execute.h"
#include "report_hear.h"

static void
fill_guard(const struct agent *agent, struct report *report)
{
	const struct server *node = &agent->server;

	report->guard_present = node->guarded;
	if (node->guarded) {
		report->guard_features = node->status.features;
		report->guard_margin_ms = fence_margin_ms(&agent->lease);
		report->watchdog_missing = node->armed &&
		    agent->local.conf.watchdog[0] != '\0' &&
		    node->status.state == GUARD_RUNNING &&
		    (node->status.features & GUARD_HAS_WATCHDOG) == 0;
	}
	report->pg_state = (uint8_t)guarded_state(&agent->server);
	report->postmaster_died = node->died;
	report->died_epoch = node->released_epoch;
	report->ended_ms = record_elapsed_ms(agent->local.now, node->ended_at);
	report->ended_hung = node->ended_hung;
	report->released = node->released_epoch != 0;
	if (!node->guarded && node->control_known) {
		report->stopped_clean = node->control.shut_down;
		report->shutdown_lsn = node->control.shutdown_end_lsn;
		report->system_identifier = node->control.system_identifier;
		if (report->timeline == 0)
			report->timeline = node->control.timeline;
	}
	/* The answer is given only once the promise is on disk. */
	if (raftio_kept_promise(agent->local.raftio) >= node->seal.sealed_epoch)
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
	const struct reign *reign = state_reign(&agent->local.state);

	if (lease_holder_is_valid(&agent->lease.holder, agent->local.now)) {
		report->lease_epoch = agent->lease.holder.epoch;
		report->lease_left_ms = (uint32_t)monotime_diff_ms(
		    agent->lease.holder.deadline, agent->local.now);
	}
	report->primary_silence_ms = (uint32_t)monotime_diff_ms(
	    agent->local.now, agent->lease.primary_heard);
	report->primary_port = agent->primary.port;
	report->primary_heard = agent->lease.voter.heard_position;
	/* A state behind the own log may not know of a longer lease. */
	report->clear = reign != NULL && !local_is_behind(&agent->local) &&
	    lease_voter_is_clear(&agent->lease.voter, reign->epoch,
	    (uint32_t)agent->local.state.lease_longest_ms, agent->local.now);
}

void
say_report(struct agent *agent, struct report *report)
{
	const struct member *self;

	memset(report, 0, sizeof(*report));
	if (agent->server.probe != NULL)
		probe_fill_report(
		    agent->server.probe, agent->local.now, report);
	report->member_id = local_self(&agent->local);
	self = state_member(&agent->local.state, report->member_id);
	report->incarnation = self != NULL ? self->incarnation : 0;
	report->agent_start_ns = agent->local.start_ns;
	report->store_generation = raftio_store_generation(agent->local.raftio);
	report->level = LEVEL_NEWEST;
	snprintf(report->agent_version, sizeof(report->agent_version), "%s",
	    FAILOVERD_VERSION);
	report->applied_index = agent->local.state.applied;
	report->leaving = agent->local.leaving;
	report->promise = raftio_kept_promise(agent->local.raftio);
	if (agent->local.conf.has_postgresql)
		fill_guard(agent, report);
	else
		report->pg_state = PG_ABSENT;
	fill_lease(agent, report);
	execute_fill_report(agent->server.execute, report);
	if (raftio_halted(agent->local.raftio) != NULL)
		snprintf(report->message, sizeof(report->message), "%.200s",
		    raftio_halted(agent->local.raftio));
	disks_fill_report(&agent->server.disks, report);
	reach_tell(&agent->server.reach, agent->local.now, &report->more);
	agent->services->fill_report(agent->services, report);
}

void
say_send(struct agent *agent)
{
	uint8_t memory[sizeof(struct report) * 2];
	uint32_t coordinator = local_coordinator(&agent->local);
	struct report report;
	struct buf buf;

	if (local_self(&agent->local) == 0 || coordinator == 0)
		return;
	say_report(agent, &report);
	if (coordinator == local_self(&agent->local)) {
		report_hear(&agent->coordinator, &report);
		return;
	}
	standing_speak(&agent->standing);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_report(&buf, &report);
	if (!buf.failed)
		(void)local_send(&agent->local, coordinator, FRAME_REPORT,
		    buf.data, buf.len);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_more(&buf, &report.more);
	if (!buf.failed)
		(void)local_send(
		    &agent->local, coordinator, FRAME_MORE, buf.data, buf.len);
}
