/*
 * database_advice.c - names the command that leads on after a restore, an upgrade
 * or a rollback.
 *
 * A command that loses commits is named only if no node that reports can go on
 * without that loss.
 */
#include "database_internal.h"

#include "core/primary_health.h"
#include "core/shorten.h"

__attribute__((format(printf, 4, 5))) static bool
advise(struct database_advice *advice, enum database_remedy remedy,
    const struct member *member, const char *format, ...)
{
	static const char *const commands[] = { [ADVICE_NONE] = "",
		[ADVICE_FINISH] = "failoverctl upgrade --finish",
		[ADVICE_REMOVE] = "failoverctl remove ",
		[ADVICE_ROLL_BACK] =
		    "failoverctl upgrade --rollback --accept-data-loss",
		[ADVICE_PROMOTE] = "failoverctl promote --accept-data-loss" };

	advice->remedy = remedy;
	advice->member = member;
	shorten_format(advice->command, sizeof(advice->command), "%s%s",
	    commands[remedy], remedy == ADVICE_REMOVE ? member->name : "");
	SHORTEN_ARGUMENTS(advice->text, sizeof(advice->text), format);
	return true;
}

static bool
advise_rollback(const struct decide_input *in, struct database_advice *advice)
{
	const struct state *state = in->state;
	const struct member *holder = way_back_find(in);

	return holder != NULL && way_back_is_needed(in) &&
	    advise(advice, ADVICE_ROLL_BACK, holder,
		"no reachable node runs PostgreSQL %u; if none comes back, the "
		"cluster can go on from %s on PostgreSQL %u, without the "
		"commits since the last change of version",
		state->pg_major, holder->name, way_back_major(in, holder));
}

/* Only a node whose copy is not complete yet has the previous database. */
static bool
advise_promotion(const struct decide_input *in, struct database_advice *advice)
{
	const struct state *state = in->state;
	const struct member *last = state_last_primary(state), *best;
	struct trace unsaid;

	trace_reset(&unsaid);
	if ((state->restore.epoch == 0 && state->upgrade.epoch == 0) ||
	    decide_dry_run(in, 0, false, &unsaid) != 0)
		return false;
	best = state_member(state, decide_dry_run(in, 0, true, &unsaid));
	if (best == NULL ||
	    (best == last ? state->restore.step != RESTORE_TAKEN :
			    !state_has_left_behind(state, best)))
		return false;
	/* A holder that is sealed and yet not promoted has lost the copy. */
	if (last != NULL && way_back_may_serve(in, last) &&
	    (state_phase(state) != REIGN_SEALING ||
		view_of(in->view, last->id) == NULL ||
		view_of(in->view, last->id)->report.sealed_epoch !=
		    state->seal))
		return false;
	return advise(advice, ADVICE_PROMOTE, best,
	    "the database that %s was to serve after the %s is not available; "
	    "if it does not come back, %s can go on with its own data, which "
	    "may be from before",
	    state_reign(state)->name,
	    state->restore.epoch >= state->upgrade.epoch ? "restore" :
							   "change of version",
	    best->name);
}

static bool
advise_on_kept(const struct decide_input *in, const struct member *kept,
    bool has_primary, struct database_advice *advice)
{
	const struct report_way_back *report = way_back_report(in, kept);
	const enum database_remedy finish = has_primary ? ADVICE_FINISH :
							  ADVICE_NONE;
	const uint32_t major = way_back_major(in, kept);

	advice->no_rollback = true;
	if (!liveness_is_reporting(in->state, in->view, kept->id, in->now))
		return advise(advice,
		    has_primary && kept->maintenance_us == 0 ? ADVICE_REMOVE :
							       ADVICE_NONE,
		    kept,
		    "%s has stayed behind on PostgreSQL %u, but is not "
		    "reporting, so no rollback is possible; remove it only if "
		    "it is lost for good",
		    kept->name, major);
	if (report != NULL && report->error[0] != '\0')
		return advise(advice, finish, kept,
		    "no rollback is possible, because %s cannot start "
		    "PostgreSQL %u: %s",
		    kept->name, major, report->error);
	advice->no_rollback = false;
	return advise(advice, finish, kept,
	    "%s is stopped on PostgreSQL %u%s; it is no standby until the "
	    "upgrade is finished",
	    kept->name, major,
	    in->state->upgrade.went_back ?
		", with the commits that the rollback has left out" :
		" as the way back");
}

bool
database_advise(const struct decide_input *in, struct database_advice *advice)
{
	const struct member *kept = state_kept_member(in->state);
	const bool has_primary = primary_is_healthy(in->state, in->view,
	    in->now);

	advice->remedy = ADVICE_NONE;
	advice->no_rollback = false;
	if (!has_primary &&
	    (advise_promotion(in, advice) || advise_rollback(in, advice)))
		return true;
	return kept != NULL && advise_on_kept(in, kept, has_primary, advice);
}
