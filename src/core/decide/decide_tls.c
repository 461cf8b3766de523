/*
 * decide_tls.c - records the strictest sslmode that all members can serve.
 *
 * Only a member's configuration turns encryption off.  Silence or a failure never
 * lowers the mode, so that nobody can do that by disturbing a node.
 */
#include "core/mutant.h"
#include "core/offered_tls.h"
#include "core/shorten.h"
#include "decide_internal.h"

/* A certificate is valid from a day before its node has issued it. */
#define CLOCKS_APART_HOURS 12

/* Returns true if one member's clock could reject another's certificate. */
static bool
are_clocks_apart(const struct facts *f)
{
	uint32_t earliest = UINT32_MAX, latest = 0;

	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct hearing *hearing = view_of(f->in->view,
		    f->state->members[i].id);
		uint32_t hour;

		if (hearing == NULL || hearing->report.more.tls.hour == 0)
			continue;
		/* The clock of a silent node has gone on. */
		hour = hearing->report.more.tls.hour +
		    (uint32_t)(monotime_diff_ms(f->in->now, hearing->at) /
			3600000);
		if (hour < earliest)
			earliest = hour;
		if (hour > latest)
			latest = hour;
	}
	return latest != 0 && latest - earliest > CLOCKS_APART_HOURS &&
	    !RULE_OFF("tls-spares-wrong-clocks");
}

/* Returns the mode, and the member that keeps it from being stricter, if any. */
static unsigned
find_offer(const struct facts *f, const struct member **weakest)
{
	const unsigned stored = f->state->settings.tls.offered;
	unsigned mode = SSLMODE_VERIFY_FULL;

	for (uint32_t i = 0; i < f->state->member_count; i++) {
		const struct member *member = &f->state->members[i];
		const struct hearing *hearing = view_of(f->in->view,
		    member->id);
		unsigned own = RULE_OFF("tls-stays-in-silence") ?
		    SSLMODE_PREFER :
		    stored;

		/* A node that is being cloned has no server yet. */
		if (member->phase != MEMBER_READY &&
		    member->phase != MEMBER_WATCHED)
			continue;
		if (hearing != NULL && !hearing->report.more.tls.is_unknown)
			own = hearing->report.more.tls.mode;
		else if (RULE_OFF("tls-of-all"))
			continue;
		if (own < mode) {
			mode = own;
			*weakest = member;
		}
	}
	return mode;
}

bool
decide_offered_tls(const struct facts *f, struct decision *d,
    struct trace *trace)
{
	const struct replication_tls *tls = &f->state->settings.tls;
	const struct member *weakest = NULL;
	unsigned mode = find_offer(f, &weakest);

	if (mode == SSLMODE_VERIFY_FULL && are_clocks_apart(f))
		mode = SSLMODE_REQUIRE;
	/* One node's certificate must not take the root certificate from all. */
	if (mode == tls->offered ||
	    (!replication_tls_is_auto(tls) &&
		replication_tls_uses_server_ca(tls)))
		return false;
	trace_add(trace, "all members can serve sslmode=%s -> recorded",
	    sslmode_name(mode));
	if (!replication_tls_is_auto(tls))
		decide_command(f, d, CMD_SECTION, "%s", "");
	else if (weakest == NULL)
		decide_command(f, d, CMD_SECTION,
		    "replication is now encrypted, and verified %s",
		    mode == SSLMODE_VERIFY_FULL ?
			"with the cluster's CA" :
			"by channel binding, because the nodes' clocks differ");
	else
		decide_command(f, d, CMD_SECTION,
		    mode == SSLMODE_PREFER ?
			"replication is no longer always encrypted, because %s "
			"offers no TLS" :
			"replication is now encrypted, and verified by channel "
			"binding, because the cluster's CA cannot verify %s",
		    weakest->name);
	d->command.u.row = (struct section_row){ .tag = SECTION_OFFERED_TLS,
		.key = OFFERED_TLS_KEY };
	shorten_copy(d->command.u.row.value, sizeof(d->command.u.row.value),
	    sslmode_name(mode));
	return true;
}
