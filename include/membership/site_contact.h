/*
 * site_contact.h - what an agent asks other agents in a cluster with sites:
 * whether they wait for another site, and how far away the primary is.
 *
 * Maintains local->site_wait.  The rule is in site_wait.h.
 */
#ifndef FAILOVERD_SITE_CONTACT_H
#define FAILOVERD_SITE_CONTACT_H

#include "consensus/local.h"

#define ROUND_TRIPS_KEPT 4

/* The caller sets local and zeroes the rest. */
struct site_contact {
	struct local *local;
	/* the last question to the primary's agent, and who that was */
	monotime_t measured_at;
	uint32_t primary_id;
	uint32_t round_trips_us[ROUND_TRIPS_KEPT]; /* 0 = not measured */
	unsigned next;
	bool was_waiting; /* the wait has been logged */
};

/*
 * Must be called in every main loop iteration, before the lease is requested.
 * If this node's PostgreSQL is read-write, leased_at is when its lease was last
 * renewed; otherwise it is never.
 */
void site_contact_turn(struct site_contact *contact, bool beat,
    monotime_t leased_at);
/* Handles a FRAME_SITE. */
void site_contact_frame(struct site_contact *contact,
    const struct agent_link *link, const uint8_t *data, size_t len);
/* Returns the shortest recent round trip to the primary's agent, or 0. */
uint32_t site_contact_round_trip_us(const struct site_contact *contact);
/* Returns true if this node is the coordinator, or has just heard from it. */
bool site_contact_hears_coordinator(const struct local *local);

#endif
