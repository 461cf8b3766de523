/*
 * last_service.h - what each agent knows about the last time that clients could
 * commit, and the outage that follows from what all of them know.
 *
 * The primary tells the other agents at every heartbeat whether it accepts
 * commits.  When a primary begins to accept commits, they tell it what they
 * knew until then, and it works out how long the outage was.
 *
 * Times are milliseconds on the agent's own monotonic clock.  Frames carry them
 * relative to the moment of sending, so the clocks of two hosts are never
 * compared.
 */
#ifndef FAILOVERD_LAST_SERVICE_H
#define FAILOVERD_LAST_SERVICE_H

#include "core/commit_watch.h"

/* Identifies one unbroken time in which a primary accepted commits. */
struct service_period {
	uint64_t epoch; /* 0 = none is known */
	/* start of the primary's agent; 0 only in a stamp of an earlier release */
	uint64_t agent_start;
	uint32_t number;
};

/* How a period ended.  Later values are better evidence. */
enum service_end {
	SERVICE_UNHEARD,     /* it goes on, or nothing more was heard */
	SERVICE_OWN_AGENT,   /* the same, known on the primary itself */
	SERVICE_PORT_SILENT, /* the primary's port stopped answering */
	SERVICE_STOPPED	     /* the primary's agent saw the end */
};

struct last_service {
	struct service_period period;
	int64_t postmaster_start_us;
	bool virtual_ip;	  /* the primary had a working virtual IP */
	uint8_t end;		  /* enum service_end */
	uint8_t cause;		  /* enum outage_cause, for SERVICE_STOPPED */
	struct time_bounds until; /* when the period ended */
};

/* The last time in which an agent reached neither coordinator nor majority. */
struct majority_gap {
	int64_t from_ms, to_ms; /* equal if there was none */
	bool restarted;		/* the agent was not running for part of it */
};

struct service_memory {
	struct last_service last;
	struct majority_gap gap;
};

/* What the agents have told about the time before now, the own agent first. */
struct service_evidence {
	uint32_t count;
	uint32_t member_ids[MEMBERS_MAX];
	struct service_memory memories[MEMBERS_MAX];
};

bool service_period_equal(const struct service_period *a,
    const struct service_period *b);
/* Adds a number of milliseconds to every time in the memory. */
void service_memory_shift(struct service_memory *memory, int64_t ms);

/*
 * Notes that clients could commit at now_ms, and that the next sign of that is
 * due within due_ms.  PostgreSQL can outlive its agent by a lease.
 */
void last_service_extend(struct last_service *last,
    const struct settings *settings, int64_t now_ms, int64_t due_ms);
/*
 * Takes in the answer of the primary's port (enum port_answer) while the
 * primary's agent is silent.  Without another sign that it serves, an answer
 * means only that clients may still commit.
 */
void last_service_note_port(struct last_service *last,
    const struct settings *settings, uint8_t answer, bool serves,
    int64_t now_ms);

/* Adds the memory of a member, unless the evidence has one from it already. */
void service_evidence_add(struct service_evidence *evidence, uint32_t member_id,
    const struct service_memory *memory);
/*
 * Returns true if a majority of the voters had a gap that ended after since_ms.
 * *gap is then the time that their gaps have in common.
 */
bool service_evidence_gap(const struct service_evidence *evidence,
    const struct state *state, int64_t since_ms, struct majority_gap *gap);

/* The start of a period, as its primary saw it. */
struct service_start {
	uint64_t epoch;
	int64_t postmaster_start_us;
	struct commit_watch watch; /* just after it began to accept commits */
	int64_t wall_offset_ms;	   /* Unix time less the monotonic time */
};

/*
 * Works out the outage that ended with the start of a period.  Returns false if
 * there was no outage, or if nothing is known about it.
 */
bool service_evidence_outage(const struct service_evidence *evidence,
    const struct state *state, const struct service_start *start,
    struct outage_entry *entry);

#endif
