/*
 * decide_secret.c - when a new secret or key takes the place of the old one.
 *
 * First every member that answers has it, then it is in force: nobody who is
 * there is ever without the one that counts.  Whoever is away is not waited
 * for and gets it at its next contact; only the old CA stays trusted until
 * every member has a certificate of the new one.
 */
#include "decide_internal.h"

#include <stdio.h>
#include <string.h>

/* A copy or a rewind logs in more than once. */
static bool
is_copying(const struct report *report)
{
	return report->pg_state == PG_CLONING ||
	    report->pg_state == PG_REWINDING;
}

/* Of whoever is away: their number; -1: somebody who answers lacks it. */
static int
count_away(const struct facts *f, unsigned kind)
{
	const struct state *state = f->state;
	uint32_t i;
	int away = 0;

	for (i = 0; i < state->member_count; i++) {
		uint32_t id = state->members[i].id;
		const struct hearing *hearing = view_of(f->in->view, id);

		switch (liveness_of(state, f->in->view, id, f->in->now)) {
		case LIVENESS_UNKNOWN:
			/* A new coordinator has to wait for it first. */
			if (monotime_diff_ms(f->in->now, f->in->leader_since) <
			    2 * state->settings.detect_ms)
				return -1;
			away++;
			continue;
		case LIVENESS_SILENT:
			away++;
			continue;
		default:
			break;
		}
		if (hearing->report.applied_index <
		    state->secrets[kind].index || hearing->report.next_missing)
			return -1;
		if (kind == SECRET_PASSWORD && is_copying(&hearing->report))
			return -1;
	}
	return away;
}

static bool
change_secret(struct decision *d, unsigned kind, uint8_t change,
    uint64_t mark)
{
	d->command.based_on = 0;
	d->command.u.secret.kind = (uint8_t)kind;
	d->command.u.secret.change = change;
	d->command.u.secret.mark = mark;
	return true;
}

/* Every member, those that are away as well. */
static bool
all_have_new_certificates(const struct facts *f)
{
	const struct state *state = f->state;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct hearing *hearing = view_of(f->in->view,
		    state->members[i].id);

		if (hearing == NULL || hearing->report.old_certificate ||
		    hearing->report.applied_index <
		    state->secrets[SECRET_CA].index)
			return false;
	}
	return true;
}

/*
 * A new CA revokes the tokens too.  An invitation is ended by an expired one for the
 * same name.
 */
static bool
end_invitation(const struct facts *f, struct decision *d, struct trace *trace)
{
	for (unsigned i = 0; i < INVITATIONS_MAX; i++) {
		const struct invitation *one = &f->state->invitations[i];

		if (one->until_us <= f->in->time_us ||
		    state_member_named(f->state, one->name) != NULL)
			continue;
		trace_add(trace, "%s was invited under the old CA -> end the "
		    "invitation", one->name);
		decide_command(f, d, CMD_INVITE, "the join token for %s is "
		    "revoked, because the CA is replaced", one->name);
		memcpy(d->command.u.invitation.name, one->name,
		    sizeof(one->name));
		return true;
	}
	return false;
}

bool
decide_secret(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct secret *secret;
	char later[80] = "";
	unsigned kind;
	int away;

	for (kind = 0; kind < SECRET_COUNT; kind++) {
		secret = &f->state->secrets[kind];
		/* A dropped member can be told to stop only under the old CA. */
		if (secret->fading && f->state->dropped_count == 0 &&
		    all_have_new_certificates(f)) {
			trace_add(trace, "every member has a certificate from "
			    "the new CA -> stop trusting the old CA");
			decide_command(f, d, CMD_SECRET, "the previous CA is "
			    "no longer trusted");
			return change_secret(d, kind, SECRET_SETTLE,
			    secret->mark);
		}
		if (kind == SECRET_CA && secret->next != 0 &&
		    end_invitation(f, d, trace))
			return true;
		if (secret->next == 0 || (away = count_away(f, kind)) < 0)
			continue;
		trace_add(trace, "all but %d members have the new %s -> "
		    "activate it", away, secret_text(kind));
		if (away > 0)
			snprintf(later, sizeof(later), "; %d of the members "
			    "are absent and will be updated later", away);
		decide_command(f, d, CMD_SECRET, "the new %s is in effect%s",
		    secret_text(kind), later);
		return change_secret(d, kind, SECRET_TAKE, secret->next);
	}
	return false;
}

bool
decide_key(const struct facts *f, struct decision *d, struct trace *trace)
{
	const struct state *state = f->state;
	uint32_t i;

	for (i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const struct hearing *hearing = view_of(f->in->view,
		    member->id);

		if (member->key_ordered == 0 ||
		    !decide_is_fresh(f, member->id) || !hearing->report.new_key)
			continue;
		trace_add(trace, "%s uses only its new key -> revoke the old "
		    "key", member->name);
		decide_command(f, d, CMD_MEMBER_KEY, "%s has a new key; its "
		    "old key is no longer accepted", member->name);
		d->command.based_on = 0;
		d->command.u.key.id = member->id;
		d->command.u.key.change = KEY_TAKE;
		memcpy(d->command.u.key.hash, member->next_key,
		    sizeof(d->command.u.key.hash));
		return true;
	}
	return false;
}
