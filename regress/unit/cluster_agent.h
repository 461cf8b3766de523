/*
 * cluster_agent.h - the agent that coordinates the cluster of cluster.h.
 *
 * It has the real structs, but no disk, network or PostgreSQL.  A test changes
 * the cluster, calls agent_follow(), and passes &agent.parts on.
 */
#ifndef FAILOVERD_CLUSTER_AGENT_H
#define FAILOVERD_CLUSTER_AGENT_H

#include "../../src/checks/checker.h"
#include "../../src/consensus/raftio_internal.h"
#include "alarms/alarm.h"
#include "cluster.h"
#include "consensus/coordinator.h"
#include "core/shorten.h"
#include "membership/membership.h"
#include "outages/outage_keeper.h"

static struct {
	struct control_parts parts;
	struct control_calls calls;
	struct world world;
	struct raftio raftio;
	struct local local;
	struct server server;
	struct coordinator coordinator;
	struct membership membership;
	struct checker checker;
	struct outage_keeper outages;
	uint32_t speaker; /* the member whose report calls.report gives */
	bool is_cut_off;  /* from the other agents, so it does not coordinate */
} agent;

static inline monotime_t
agent_now(struct world *world)
{
	(void)world;
	return w.now;
}

static inline int64_t
agent_wall_us(struct world *world)
{
	(void)world;
	return w.input.time_us + w.now.ns / 1000;
}

static inline void
agent_report(void *arg, struct report *report)
{
	(void)arg;
	*report = *report_of(agent.speaker);
}

/* Gives the agent the present state, reports and time. */
static inline void
agent_follow(void)
{
	struct raft *raft = &agent.raftio.raft;

	agent.local.state = w.state;
	agent.local.now = w.now;
	agent.coordinator.view = w.view;
	agent.coordinator.leader_since = w.input.leader_since;
	agent.speaker = agent.raftio.identity.member_id = w.input.self;
	shorten_copy(agent.local.conf.node, sizeof(agent.local.conf.node),
	    state_name(w.input.self, &w.state));
	raft->self = w.input.self;
	raft->config = w.config;
	raft->election_ms = 1000;
	raft->leader = agent.is_cut_off ? RAFT_NOBODY : w.input.self;
	agent.raftio.role = raft->role = agent.is_cut_off ? RAFT_FOLLOWER :
							    RAFT_LEADER;
	raft->progress_count = 0;
	for (uint32_t i = 0; i < w.config.count; i++)
		if (w.config.servers[i].id != raft->self)
			raft->progress[raft->progress_count++] =
			    (struct raft_progress){
				    .id = w.config.servers[i].id,
				    .acked_stamp = w.now,
				    .promise_ms = 1000
			    };
	coordinator_keep_time(&agent.coordinator);
}

/* Starts the agent anew, in a cluster that has been started. */
static inline void
agent_start(void)
{
	memset(&agent, 0, sizeof(agent));
	agent.world.now = agent_now;
	agent.world.wall_us = agent_wall_us;
	agent.calls.report = agent_report;
	agent.calls.alarm_failure = alarms_failure;
	agent.raftio.world = agent.local.world = &agent.world;
	agent.local.raftio = &agent.raftio;
	agent.raftio.state = &agent.local.state;
	agent.local.conf.has_postgresql = true;
	memcpy(agent.local.conf.cluster, w.state.cluster,
	    sizeof(w.state.cluster));
	agent.server.local = agent.coordinator.local = &agent.local;
	agent.checker.local = &agent.local;
	agent.checker.server = &agent.server;
	agent.checker.calls = &agent.calls;
	agent.outages.parts = &agent.parts;
	agent.parts = (struct control_parts){ .local = &agent.local,
		.server = &agent.server,
		.coordinator = &agent.coordinator,
		.membership = &agent.membership,
		.checker = &agent.checker,
		.outages = &agent.outages,
		.calls = &agent.calls };
	agent_follow();
}

#endif
