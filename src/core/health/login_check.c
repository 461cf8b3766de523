/*
 * login_check.c - decides whether a fault of the host makes PostgreSQL refuse
 * clients.
 *
 * A connection limit, an authentication failure or a closed database must never
 * count, because a standby would give the same answer.
 */
#include "core/login_check.h"

#include "core/mutant.h"
#include "core/texts.h"

/* interval between rounds after the first refusal */
#define DOUBT_MS 1000
/* interval between rounds while refusals persist */
#define REFUSED_MS 5000

/*
 * The SQLSTATEs are listed under "PostgreSQL Error Codes" in its documentation.
 * These are a lost connection, a conflict with recovery, a connection limit, a
 * lock, and a cancel, termination, start or shutdown.
 */
bool
login_is_passing(const char *error)
{
	return text_starts(error, "08") || text_starts(error, "40") ||
	    text_starts(error, "53300") || text_starts(error, "55P03") ||
	    text_starts(error, "57");
}

/* PostgreSQL itself was told to keep the agent's role out, or to close a database. */
static bool
is_intended(const char *error)
{
	return text_starts(error, "28") || text_starts(error, "3D000") ||
	    text_starts(error, "42501") || text_starts(error, "55000");
}

enum login_result
login_classify(const char *error, bool connected)
{
	/* A database without a valid PG_VERSION file gives 22023. */
	if (text_starts(error, "58") || text_starts(error, "XX") ||
	    text_starts(error, "22023"))
		return LOGIN_BROKEN;
	if (text_starts(error, "53000") || text_starts(error, "53100") ||
	    text_starts(error, "53200"))
		return LOGIN_SHORTAGE;
	/* A postmaster that cannot fork sends a message without a SQLSTATE. */
	if (connected && text_starts(error, "08006"))
		return LOGIN_SHORTAGE;
	return login_is_passing(error) || is_intended(error) ? LOGIN_HARMLESS :
							       LOGIN_UNKNOWN;
}

void
login_forget(struct login_check *check)
{
	check->refused_since = monotime_never();
	check->excused = check->lasting = check->barred = false;
	check->admits_some = false;
	check->refused_lsn = check->admitted_lsn = (lsn_t){ 0 };
	check->refused_until_lsn = (lsn_t){ 0 };
}

/*
 * Too many clients can exhaust one host after the other.  A new primary must
 * therefore run for LOGIN_SETTLED_MS without a shortage before a shortage
 * counts as its own fault.
 */
static void
note_shortage(struct login_check *check, monotime_t now)
{
	if (!check->excused && !monotime_before(now, check->settled_at))
		return;
	check->excused = !RULE_OFF("shortage-follows-load");
	check->settled_at = monotime_add_ms(now, LOGIN_SETTLED_MS);
}

static void
note_refusal(struct login_check *check, const struct login_round *round,
    monotime_t now)
{
	check->admitted_lsn = (lsn_t){ 0 };
	check->admits_some = round->count[LOGIN_ADMITTED] > 0 &&
	    round->count[LOGIN_SHORTAGE] == 0;
	check->is_strange = round->count[LOGIN_BROKEN] == 0 &&
	    round->count[LOGIN_SHORTAGE] + round->count[LOGIN_BAD_SETTING] == 0;
	if (round->count[LOGIN_SHORTAGE] > 0)
		note_shortage(check, now);
	if (monotime_is_never(check->refused_since)) {
		check->refused_since = now;
		/* A node that has just rejoined gets no benefit of the doubt. */
		if (!round->after_start || round->role != PG_ROLE_STANDBY ||
		    round->count[LOGIN_BROKEN] == 0 ||
		    RULE_OFF("rejoined-opens-all"))
			return;
	}
	check->answer = CLIENTS_REFUSED;
	check->lasting = monotime_diff_ms(now, check->refused_since) >=
	    LOGIN_LASTING_MS;
	check->barred = check->lasting && round->count[LOGIN_ADMITTED] == 0;
	if (check->excused || !check->lasting || round->role == PG_ROLE_STANDBY)
		check->refused_lsn = (lsn_t){ 0 };
	else if (!lsn_is_known(check->refused_lsn))
		/* The LSN is unknown if the server refuses the agent too. */
		check->refused_lsn = lsn_max(round->lsn, (lsn_t){ 1 });
	check->refused_until_lsn = lsn_is_known(check->refused_lsn) ?
	    round->lsn :
	    (lsn_t){ 0 };
}

/*
 * The owner of a database can close it with a setting, and must have no say in a
 * failover.  If all databases are closed that way, the cause may be in the host's
 * postgresql.conf.
 */
static bool
has_refusal(const struct login_round *round)
{
	return round->count[LOGIN_BROKEN] + round->count[LOGIN_SHORTAGE] > 0 ||
	    (round->count[LOGIN_BAD_SETTING] + round->count[LOGIN_UNKNOWN] >
		    0 &&
		(round->count[LOGIN_ADMITTED] == 0 ||
		    RULE_OFF("owner-has-no-say")));
}

void
login_note(struct login_check *check, const struct login_round *round,
    monotime_t now)
{
	if (round->role == PG_ROLE_PRIMARY && check->role == PG_ROLE_STANDBY)
		check->settled_at = monotime_add_ms(now, LOGIN_SETTLED_MS);
	if (round->role != PG_ROLE_UNKNOWN)
		check->role = round->role;
	if (has_refusal(round)) {
		note_refusal(check, round, now);
		return;
	}
	login_forget(check);
	if (round->count[LOGIN_ADMITTED] == 0)
		return;
	check->answer = CLIENTS_LET_IN;
	if (round->role == PG_ROLE_STANDBY &&
	    round->count[LOGIN_HARMLESS] + round->count[LOGIN_UNKNOWN] == 0)
		check->admitted_lsn = round->lsn;
}

int64_t
login_pause_ms(const struct login_check *check)
{
	if (check->lasting)
		return REFUSED_MS;
	if (!monotime_is_never(check->refused_since))
		return DOUBT_MS;
	return check->answer == CLIENTS_REFUSED ? REFUSED_MS : LOGIN_ROUND_MS;
}

void
login_fill_report(const struct login_check *check, struct report_more *more)
{
	more->health.barred = check->barred;
	more->health.refused_lsn = check->refused_lsn;
	more->health.admitted_lsn = check->admitted_lsn;
	more->logins.refused_until_lsn = check->refused_until_lsn;
	more->logins.admits_some = check->admits_some;
}
