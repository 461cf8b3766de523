/*
 * agent.h - the agent of this node: its parts, and the turn that ties them
 * together.
 *
 * Every turn: look (probe, guard), say (report), agree (raftio, on its own
 * timer), decide (coordinate.c, only the coordinator), fence (lease), act
 * (execute).  All of it runs in one loop, in the world that it is given: that
 * of a host, or of the simulator.
 *
 * A turn runs at every heartbeat and whenever something happens.  Turns run
 * every 50 ms only for a second after a change, and while the primary is not
 * heard from.  Slow work runs in workers and child processes; loop_disk.h
 * describes when the loop can still wait for a disk.
 */
#ifndef FAILOVERD_AGENT_H
#define FAILOVERD_AGENT_H

#include <stdbool.h>
#include <stdint.h>

#include "consensus/coordinator.h"
#include "consensus/local.h"
#include "execute/lease_client.h"
#include "execute/server.h"
#include "membership/links.h"
#include "membership/site_contact.h"
#include "membership/state_rollback.h"
#include "membership/welcome.h"
#include "agent/path_watch.h"
#include "agent/peer_reachability.h"
#include "agent/primary_watch.h"

/*
 * What the turn calls of the things that only a real host has: commands, HTTP,
 * checks, gateways, secrets, the workers that bring up new hosts.  failoverd's
 * are in services.c, the simulator has few.
 */
struct agent_services {
	/* Before the report is made, and at the end of the turn. */
	void	(*look)(struct agent_services *services, bool beat);
	void	(*act)(struct agent_services *services);
	void	(*fill_report)(struct agent_services *services,
		    struct report *report);
	/* This agent may decide now; or it is not the coordinator. */
	void	(*coordinate)(struct agent_services *services);
	void	(*retire)(struct agent_services *services);
	/* A frame of a type that the agent itself has no use for. */
	void	(*frame)(struct agent_services *services, const char *node,
		    uint8_t type, const uint8_t *data, size_t len);
	/* An entry has been applied. */
	void	(*applied)(struct agent_services *services,
		    const struct raft_entry *entry, uint64_t index);
};

struct agent {
	struct local local;
	struct server server;
	struct lease_client lease;
	struct coordinator coordinator;
	struct links links;
	struct standing standing;
	struct welcomer welcomer;
	struct site_contact site_contact;

	monotime_t turned;		/* the last turn came to its end */

	/* as the coordinator */
	bool proposal_pending;
	uint8_t vain;			/* proposals in a row without effect */
	monotime_t proposed;		/* when the last one was answered */
	monotime_t changed;		/* last change or transfer asked for */
	uint64_t view_applied;		/* entry whose members are in it */
	uint64_t last_event_said;	/* logged */

	struct primary_watch primary;
	struct peer_reachability reachability;
	struct path_watch paths;
	struct agent_services *services;

	struct alarm beat, wake;
	bool waking;
	monotime_t beaten, next_beat;	/* the last and the next */
	bool following;			/* the coordinator's heartbeat */
	monotime_t lively_until;	/* turns are frequent */
	bool say_at_once;
	unsigned refused_beats;
};

/* ---- agent.c ---- */
/*
 * Puts the parts of a zeroed agent together; nothing happens yet.  World and
 * services must outlive it.
 */
void	agent_init(struct agent *agent, const struct conf *conf,
	    struct world *world, struct agent_services *services);
/* Reads its store.  -1 with errmsg. */
int	agent_open(struct agent *agent, char *errmsg);
/* Looks for a guard that lives already, and takes the first turn soon. */
void	agent_start(struct agent *agent);
/*
 * Has a whole turn ended lately?  now is the caller's own look at the clock:
 * local.now stands still with the turns.
 */
#define STUCK_MS	10000	/* no turn has ended for so long */
bool	agent_is_turning(const struct agent *agent, monotime_t now);
/* The coordinator's heartbeat has come or gone: in calm times, the beat. */
void	agent_follow_heartbeat(struct agent *agent);

/* ---- agent_frames.c, agent_consensus.c: arg is the agent ---- */
void	agent_frame(void *arg, const char *node, uint8_t type,
	    const uint8_t *data, size_t len);
extern const struct raftio_callbacks agent_raft_callbacks;

/* ---- report_send.c ---- */
void	say_report(struct agent *agent, struct report *report);
void	say_send(struct agent *agent);

/* ---- coordinate.c ---- */
void	coordinate(struct agent *agent);
void	coordinate_reset(struct agent *agent);

#endif
