/*
 * decide_voters.c - chooses the voters of a cluster with sites.
 *
 * With three or more sites no site has a majority, so the loss of any one is
 * survived.  With two, the primary's site has it, so that a cut link does not
 * stop commits.  decide_member.c makes the changes, one voter at a time.
 */
#include "decide_internal.h"

#include "core/mutant.h"
#include "core/sites.h"

/* A voter that has been silent for this long no longer counts for its site. */
#define HEARD_MS (INT64_C(10) * 60 * 1000)

struct placement {
	const struct facts *f;
	/* the members that could vote, the most suitable first */
	const struct member *members[MEMBERS_MAX];
	uint32_t member_count, site_count;
	/* the site that is to have the majority, or NULL */
	const char *major;
	bool chosen[MEMBERS_MAX];
};

static bool
votes(const struct facts *f, const struct member *member)
{
	return raft_is_voter(f->in->config, member->id);
}

static bool
could_vote(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);

	if (member->phase < MEMBER_READY || member->leaving || member->given_up)
		return false;
	if (!votes(f, member))
		return liveness_of(f->state, f->in->view, member->id,
			   f->in->now) != LIVENESS_SILENT &&
		    hearing != NULL;
	return monotime_diff_ms(f->in->now,
		   hearing != NULL ? hearing->at : f->in->view->since) <
	    HEARD_MS;
}

/*
 * A voter keeps its vote if it can, because every change takes a lease.  One that
 * has long been silent keeps it only if no other member fits in its place.
 */
static unsigned
suitability(const struct facts *f, const struct member *member)
{
	if (f->primary_liveness == LIVENESS_FRESH &&
	    liveness_is_long_silent(f->state, f->in->view, member->id,
		f->in->now) &&
	    !RULE_OFF("silent-votes-move"))
		return 0;
	return (votes(f, member) ? 4U : 0) +
	    (member->id == f->reign->primary_id ? 2U : 0) +
	    (decide_is_fresh(f, member->id) ? 1U : 0);
}

static uint32_t
count_in(const struct placement *p, const char *site, bool only_chosen)
{
	uint32_t count = 0;

	for (uint32_t i = 0; i < p->member_count; i++)
		count += site_has(site, p->members[i]) &&
		    (p->chosen[i] || !only_chosen);
	return count;
}

static void
collect_members(struct placement *p)
{
	const struct facts *f = p->f;

	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		uint32_t at = p->member_count;

		if (!could_vote(f, member))
			continue;
		p->site_count += count_in(p, member->site, false) == 0;
		for (; at > 0 &&
		     suitability(f, p->members[at - 1]) <
			 suitability(f, member);
		     at--)
			p->members[at] = p->members[at - 1];
		p->members[at] = member;
		p->member_count++;
	}
}

/*
 * A primary that is alone in its site leaves the majority to a larger site, or
 * else the loss of its host would leave no majority either.
 */
static const char *
find_major_site(const struct placement *p)
{
	const char *site = sites_of_primary(p->f->state);
	const uint32_t own = count_in(p, site, false);

	if (p->site_count > 2 && !RULE_OFF("no-site-majority"))
		return NULL;
	if (own > 1 || (own == 1 && p->member_count <= 2))
		return site;
	for (uint32_t i = 0; i < p->member_count; i++)
		if (!site_has(site, p->members[i]))
			return p->members[i]->site;
	return site;
}

/* Chooses that many voters.  Returns false if the sites do not allow it. */
static bool
choose(struct placement *p, uint32_t wanted)
{
	const uint32_t minority = wanted / 2;
	uint32_t count = 0, outside = 0;

	for (uint32_t i = 0; i < p->member_count; i++)
		p->chosen[i] = false;
	for (uint32_t i = 0; i < p->member_count && count < wanted; i++) {
		const struct member *member = p->members[i];

		if (p->major == NULL ?
			count_in(p, member->site, true) == minority :
			!site_has(p->major, member) && outside++ >= minority)
			continue;
		/* The loss of a single voter stops commits. */
		if (wanted == 1 && member->id != p->f->reign->primary_id &&
		    p->major != NULL &&
		    site_has(p->major,
			state_member(p->f->state, p->f->reign->primary_id)))
			continue;
		p->chosen[i] = true;
		count++;
	}
	return count == wanted;
}

/* Returns the largest odd number of voters that fits, or 0. */
static uint32_t
place(const struct facts *f, struct placement *p)
{
	*p = (struct placement){ .f = f };
	collect_members(p);
	p->major = find_major_site(p);
	for (uint32_t wanted = VOTERS_MAX; wanted > 0; wanted--)
		if (wanted % 2 == 1 && choose(p, wanted))
			return wanted;
	return 0;
}

static bool
is_chosen(const struct placement *p, const struct member *member)
{
	for (uint32_t i = 0; i < p->member_count; i++)
		if (p->members[i] == member)
			return p->chosen[i];
	return false;
}

unsigned
decide_dispensability(const struct facts *f, const struct member *member)
{
	return member->id == f->in->self   ? 0 :
	    decide_is_fresh(f, member->id) ? 1 :
					     2;
}

void
decide_place_voters(const struct facts *f, struct voter_changes *changes)
{
	struct placement placement;

	*changes = (struct voter_changes){ NULL, NULL };
	if (place(f, &placement) == 0)
		return;
	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		const bool chosen = is_chosen(&placement, member);

		if (chosen && !votes(f, member) && changes->add == NULL)
			changes->add = member;
		if (!chosen && votes(f, member) &&
		    (changes->remove == NULL ||
			decide_dispensability(f, member) >
			    decide_dispensability(f, changes->remove)))
			changes->remove = member;
	}
}

uint32_t
decide_voters_for_sites(const struct decide_input *input)
{
	struct placement placement;
	struct facts facts;

	decide_gather_facts(input, &facts);
	return place(&facts, &placement);
}
