/*
 * agent.h - the one agent of this node: what its modules share.
 *
 * Every turn: look (probe, guard), say (report), agree (raftio, on its own
 * timer), decide (coordinate.c, only the coordinator), fence (lease), act
 * (execute).  All of it runs in one libuv loop that never blocks.
 */
#ifndef FAILOVERD_AGENT_H
#define FAILOVERD_AGENT_H

#include <stdbool.h>
#include <stdint.h>
#include <uv.h>

#include "coordinator.h"
#include "file.h"
#include "lease_client.h"
#include "local.h"
#include "membership.h"
#include "password.h"
#include "primary_watch.h"
#include "server.h"
#include "sight.h"
#include "wire.h"

struct control;

/*
 * What the turn calls of the things that only a real host has: commands, HTTP,
 * checks, poolers, secrets, the workers that bring up new hosts.  failoverd's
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
	/* An entry has been applied. */
	void	(*applied)(struct agent_services *services);
};

struct agent {
	struct local local;
	struct server server;
	struct lease_client lease;
	struct coordinator coordinator;
	struct membership membership;

	monotime_t turned;		/* the last turn came to its end */
	int exit_status;

	/* see links.c and state_rollback.c */
	monotime_t expired_said;	/* certificate of a peer, as an event */
	bool went_back;		/* a peer knows a later store of ours */
	uint64_t store_told, store_sworn;	/* to all, to the voters */
	monotime_t store_told_at;
	lsn_t wal_told;
	monotime_t current_since;	/* nothing of the log is missing */
	uint32_t refused_by[MEMBERS_MAX];
	monotime_t targets_set;

	struct control *control;

	/* as the coordinator */
	bool proposal_pending;
	uint8_t vain;			/* proposals in a row without effect */
	monotime_t proposed;		/* when the last one was answered */
	monotime_t changed;		/* last change or transfer asked for */
	uint64_t view_applied;		/* entry whose members are in it */
	uint64_t last_event_said;	/* logged */

	struct primary_watch primary;
	struct sights sights;
	struct agent_services *services;

	struct alarm beat, wake;
	bool waking;
	monotime_t beaten, next_beat;	/* the last and the next */
	bool following;			/* the coordinator's heartbeat */
	monotime_t lively_until;	/* turns are frequent */
	bool say_at_once;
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
/* SIGTERM: leave as operations.md section 3 says; the loop then ends. */
void	agent_stop(struct agent *agent, int exit_status);
/* Starts the peer links once the PKI is there. */
int	agent_open_links(struct agent *agent, char *errmsg);
void	agent_set_targets(struct agent *agent);
/*
 * Forgets who this node was, as if its store had been found damaged: it takes
 * no part until it has been given a new identity.  -1: out of memory, and
 * agent->raftio is gone.
 */
int	agent_lose_state(struct agent *agent, char *errmsg);
/* What new links will be told of this node, as it is now. */
void	agent_set_hello(struct agent *agent);
/* Leaving: a coordinator lets another voter take over first. */
void	agent_hand_over(struct agent *agent);
/*
 * Has a whole turn ended lately?  now is the caller's own look at the clock:
 * agent->now stands still with the turns.
 */
bool	agent_is_turning(const struct agent *agent, monotime_t now);

/* ---- links.c ---- */
#define CURRENT_MS	2000	/* caught up for so long: nothing is missing */
struct agent_link *links_find(struct agent *agent, const char *node);
void	links_follow_currency(struct agent *agent);
void	links_drop_strangers(struct agent *agent);
bool	links_accept(void *arg, const struct peer_hello *hello,
	    const uint8_t key_hash[KEY_HASH_LEN], struct peer_refusal *refusal);
void	links_up(void *arg, const struct peer_hello *hello);
void	links_refused(void *arg, const char *node,
	    const struct peer_refusal *refusal);
void	links_generation(void *arg, const struct peer_hello *hello,
	    const uint8_t key_hash[KEY_HASH_LEN]);
void	links_make_hello(const struct agent *agent, struct peer_hello *hello);

/* ---- report_send.c ---- */
void	say_report(struct agent *agent, struct report *report);
void	say_send(struct agent *agent);

/* ---- coordinate.c ---- */
void	coordinate(struct agent *agent);
void	coordinate_reset(struct agent *agent);

/* ---- join.c: welcome ---- */
void	join_welcome_members(struct agent *agent);
void	join_frame(struct agent *agent, const char *from, uint8_t type,
	    const uint8_t *data, size_t len);

/* ---- state_rollback.c: stores that went back in time ---- */
/* False, with the refusal, when this peer's store was further once. */
bool	standing_judge(const struct agent *agent,
	    const struct peer_hello *hello, struct peer_refusal *refusal);
/* The highest generation heard of that member's store; 0 = none. */
uint64_t standing_known(const struct agent *agent, uint32_t member_id);
/* The run of the agent that was heard last as that member; 0 = none. */
uint64_t standing_start(const struct agent *agent, uint32_t member_id);
void	standing_heard(struct agent *agent, uint32_t member_id,
	    uint64_t agent_start, uint64_t generation);
void	standing_frame(struct agent *agent, const struct agent_link *link,
	    const uint8_t *data, size_t len);
/* Before anything is said to anybody that may rest on a write. */
void	standing_speak(struct agent *agent);
/* Tells the others how far our store and our WAL are; gives up a store that
 * went back. */
void	standing_turn(struct agent *agent);

#endif
