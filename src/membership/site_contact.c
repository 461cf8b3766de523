/*
 * site_contact.c - exchanges the frames on which site_wait.c decides.
 *
 * Only the answer to a question counts, as of the time of that question.  Other
 * frames may have waited in a socket while this host stood still.
 */
#include "membership/site_contact.h"

#include "core/mutant.h"
#include "core/sites.h"
#include "lib/log.h"
#include "net/wire.h"

#define MEASURE_EVERY_MS 5000

static void
send_site(struct local *local, const struct agent_link *link,
    const struct wire_site *site)
{
	uint8_t memory[32];
	struct buf buf;

	buf_init(&buf, memory, sizeof(memory));
	wire_put_site_wait(&buf, site);
	(void)local->world->send(local->world, link->node, FRAME_SITE, buf.data,
	    buf.len);
}

static void
ask(struct local *local, const struct agent_link *link)
{
	const struct wire_site question = { .stamp_ns = local_clock(local).ns };

	if (link->member_id != 0)
		send_site(local, link, &question);
}

bool
site_contact_hears_coordinator(const struct local *local)
{
	const struct raft *raft = raftio_raft(local->raftio);

	if (raftio_halted(local->raftio) != NULL)
		return false;
	if (raft->role == RAFT_LEADER)
		return raftio_may_decide(local->raftio);
	return raft->leader != RAFT_NOBODY &&
	    monotime_before(local_clock(local), raft->bound_until);
}

/* ---- the round trip ---- */

uint32_t
site_contact_round_trip_us(const struct site_contact *contact)
{
	uint32_t least = 0;

	for (unsigned i = 0; i < ROUND_TRIPS_KEPT; i++)
		if (contact->round_trips_us[i] != 0 &&
		    (least == 0 || contact->round_trips_us[i] < least))
			least = contact->round_trips_us[i];
	return least;
}

/* Asks on every heartbeat until there are enough measurements. */
static void
measure(struct site_contact *contact)
{
	struct local *local = contact->local;
	const uint32_t primary_id = state_reign(&local->state)->primary_id;

	if (contact->primary_id != primary_id)
		*contact = (struct site_contact){ .local = local,
			.primary_id = primary_id,
			.was_waiting = contact->was_waiting };
	if (contact->next >= ROUND_TRIPS_KEPT &&
	    monotime_diff_ms(local->now, contact->measured_at) <
		MEASURE_EVERY_MS)
		return;
	contact->measured_at = local->now;
	for (unsigned i = 0; i < local->link_count; i++)
		if (local->links[i].member_id == primary_id)
			ask(local, &local->links[i]);
}

/* ---- the wait ---- */

static void
log_wait(struct site_contact *contact, bool waits)
{
	if (waits == contact->was_waiting ||
	    (waits && !local_has_met_peers(contact->local)))
		return;
	contact->was_waiting = waits;
	if (waits)
		log_warning("fence",
		    "this node starts and promotes no primary until it reaches "
		    "another site, which may have taken over");
	else
		log_info("fence", "this node no longer waits for another site");
}

void
site_contact_turn(struct site_contact *contact, bool beat, monotime_t leased_at)
{
	struct local *local = contact->local;
	const bool coordinated = site_contact_hears_coordinator(local);
	bool waits;

	/* A primary can run for a whole lease after it has lost its majority. */
	if (!monotime_is_never(leased_at))
		site_wait_confirm(&local->site_wait,
		    RULE_OFF("confirmed-by-renewal") ? local->now : leased_at);
	if (coordinated && !local_is_behind(local) &&
	    !site_wait_applies(&local->state, local_self(local)))
		site_wait_confirm(&local->site_wait, local->now);
	else if (coordinated)
		site_wait_hear_coordinator(&local->site_wait, &local->state,
		    local->now);
	if (!beat || !sites_in_effect(&local->state))
		return;
	waits = local_waits_for_site(local);
	log_wait(contact, waits);
	for (unsigned i = 0; i < local->link_count && waits; i++)
		ask(local, &local->links[i]);
	if (local->conf.has_postgresql)
		measure(contact);
}

static void
take_answer(struct site_contact *contact, const struct agent_link *link,
    const struct wire_site *site)
{
	struct local *local = contact->local;
	const struct site_answer answer = { link->member_id, { site->stamp_ns },
		site->age_ms };
	const bool waited = local_waits_for_site(local);
	int64_t took_us;

	if (site->stamp_ns < (int64_t)local->start_ns ||
	    site->stamp_ns > local->now.ns)
		return;
	took_us = (local->now.ns - site->stamp_ns) / 1000 + 1;
	if (link->member_id == contact->primary_id && took_us < UINT32_MAX)
		contact->round_trips_us[contact->next++ % ROUND_TRIPS_KEPT] =
		    (uint32_t)took_us;
	site_wait_take_answer(&local->site_wait, &local->state,
	    local_self(local), &answer);
	if (waited && !local_waits_for_site(local))
		local_ask_turn(local, TURN_REPORT);
}

void
site_contact_frame(struct site_contact *contact, const struct agent_link *link,
    const uint8_t *data, size_t len)
{
	struct local *local = contact->local;
	struct wire_site site;
	struct reader reader;

	reader_init(&reader, data, len);
	/* A node that has heard of a later generation must not confirm anything. */
	if (wire_get_site_wait(&reader, &site) != 0 || local_self(local) == 0 ||
	    raftio_halted(local->raftio) != NULL)
		return;
	if (site.is_answer) {
		take_answer(contact, link, &site);
		return;
	}
	site.is_answer = true;
	site.age_ms = site_wait_age_ms(&local->site_wait, &local->state,
	    local->now);
	send_site(local, link, &site);
}
