/*
 * probe_locks.c - ends the locks on system catalogs that keep all sessions out.
 *
 * PostgreSQL takes the lock of a statement such as CREATE RULE before it checks the
 * permission, and the statement can be made to wait in between.  Any role can so
 * lock pg_authid for as long as it likes, also on the standbys, which replay the
 * lock.  A signal ends the session, because pg_terminate_backend() needs that
 * catalog.  A lock that its role has a right to is only reported.
 */
#include "probe_locks.h"

#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "lib/path.h"
#include "postgres/postgres.h"
#include "postgres/postgres_terminate.h"

/* VACUUM FULL of an ordinary catalog takes far less. */
#define LASTING_MS 5000
#define BLIND_MS   1000
#define ALERT_MS   60000
/* Writes have stopped if there was none for so long. */
#define STOPPED_MS 3000
/* The same while a role with the right to the lock may have it. */
#define PATIENT_MS 180000
/* A long list of locks may take a twentieth of the time. */
#define LIST_PAUSES 20

void
locks_alert(struct locks *locks, monotime_t now)
{
	locks->alert_until = monotime_add_ms(now, ALERT_MS);
}

static bool
is_recent(monotime_t then, monotime_t now)
{
	return !monotime_is_never(then) &&
	    monotime_diff_ms(now, then) < ALERT_MS;
}

/* A role that comes back again and again must not fill the list of events. */
static void
tell(struct locks *locks, const char *whom, monotime_t now)
{
	if (is_recent(locks->told_at, now)) {
		locks->ended_at = now;
		shorten_format(locks->holder, sizeof(locks->holder),
		    "system catalogs are locked again and again; the agent "
		    "last "
		    "terminated %s. Keep that role out with ALTER ROLE ... "
		    "NOLOGIN",
		    whom);
		return;
	}
	locks->told_at = now;
	shorten_format(locks->event, sizeof(locks->event),
	    "ended a lock on a system catalog by terminating %s", whom);
}

static bool
is_listed(char *pids, pid_t wanted)
{
	pid_t pid;

	while (pids != NULL && (pid = (pid_t)strtol(pids, &pids, 10)) > 0)
		if (pid == wanted)
			return true;
	return false;
}

/* A session that is slow to exit has not locked the catalog again. */
static void
end_sessions(struct locks *locks, pid_t postmaster, char *pids, monotime_t now)
{
	char who[TEXT_MAX_LEN + 1] = "";
	bool is_news = false;
	pid_t pid;

	while ((pid = (pid_t)strtol(pids, &pids, 10)) > 0) {
		if (!is_news)
			postgres_describe_backend(pid, who, sizeof(who));
		if (postgres_terminate(postmaster, pid) &&
		    !is_listed(locks->ended_pids, pid))
			is_news = true;
	}
	if (is_news)
		tell(locks, PATH_FORMAT("the session \"%s\"", who), now);
}

/* Maintenance ends by itself, and a session that waits is not the cause. */
static void
name_holder(struct locks *locks, const PGresult *result, int64_t held_ms)
{
	const int pid = (int)strtol(locks->held_by, NULL, 10);
	const char *prepared = PQgetvalue(result, 0, LOCKS_PREPARED);
	const char *ahead = PQgetvalue(result, 0, LOCKS_AHEAD);
	char who[TEXT_MAX_LEN + 1];

	if (prepared[0] != '\0') {
		shorten_line(who, sizeof(who), prepared);
		shorten_format(locks->holder, sizeof(locks->holder),
		    "a prepared transaction has locked a system catalog. End "
		    "it with ROLLBACK PREPARED %s in a session of its database",
		    who);
		return;
	}
	postgres_describe_backend(pid, who, sizeof(who));
	if (ahead[0] != '\0')
		shorten_format(locks->holder, sizeof(locks->holder),
		    "session %d (%s) queues at a system catalog, so others may "
		    "wait until the transaction of session %s is over",
		    pid, who, ahead);
	else if (PQgetvalue(result, 0, LOCKS_MAINTAINS)[0] != 't')
		shorten_format(locks->holder, sizeof(locks->holder),
		    "session %d (%s) has locked a system catalog, so others "
		    "may wait. End it with SELECT pg_terminate_backend(%d), or "
		    "with \"kill %d\"",
		    pid, who, pid, pid);
	else if (held_ms >= ALERT_MS)
		shorten_format(locks->holder, sizeof(locks->holder),
		    "session %d (%s) rebuilds a system catalog, so others may "
		    "wait until it has finished",
		    pid, who);
}

void
locks_take(struct locks *locks, pid_t postmaster, const PGresult *result,
    monotime_t now)
{
	char *pids = PQgetvalue(result, 0, LOCKS_FORBIDDEN);
	const char *other = PQgetvalue(result, 0, LOCKS_ENTITLED);

	if (locks_are_alert(locks, locks->asked_at))
		locks->rests_until = monotime_add_ms(now,
		    LIST_PAUSES * monotime_diff_ms(now, locks->asked_at));
	if (!is_recent(locks->ended_at, now) &&
	    !monotime_before(now, locks->full_until))
		locks->holder[0] = '\0';
	if (pids[0] != '\0') {
		locks_alert(locks, now);
		end_sessions(locks, postmaster, pids, now);
	}
	free(locks->ended_pids);
	locks->ended_pids = strdup(pids);
	if (other[0] == '\0' || strcmp(other, locks->held_by) != 0)
		locks->held_since = now;
	else if (monotime_diff_ms(now, locks->held_since) >= LASTING_MS)
		name_holder(locks, result,
		    monotime_diff_ms(now, locks->held_since));
	shorten_copy(locks->held_by, sizeof(locks->held_by), other);
}

/* The session may be a dump of many tables, so it is not terminated. */
void
locks_take_most(struct locks *locks, const PGresult *result, monotime_t now)
{
	const char *pid = PQgetvalue(result, 0, 0);
	char who[TEXT_MAX_LEN + 1];

	locks->full_until = monotime_add_ms(now, INT64_C(2) * LASTING_MS);
	postgres_describe_backend((pid_t)strtol(pid, NULL, 10), who,
	    sizeof(who));
	shorten_format(locks->holder, sizeof(locks->holder),
	    "the lock table is full, so new sessions fail. Session %s (%s) "
	    "has %s locks; end it with \"kill %s\", or raise "
	    "max_locks_per_transaction",
	    pid, who, PQgetvalue(result, 0, 1), pid);
}

/*
 * Terminates the one session that can have the lock, or all that can once nobody
 * writes any more.  A role with the right to the lock may be at work, such as a
 * VACUUM FULL behind a dump.  Then the guess comes late, and is not repeated.
 *
 * An open session mostly waits for a catalog of its own database, after somebody's
 * DDL has emptied its caches.  So the search begins in that database.
 */
static void
end_suspects(struct locks *locks, pid_t postmaster, const char *database,
    monotime_t now)
{
	struct lockout *out = &locks->out;
	struct postgres_suspects found = { .entitled = locks->roles,
		.database = out->is_anywhere ? NULL : database };
	const int count = postgres_find_suspects(postmaster, &found);
	const bool is_certain = count == 1 && found.last == out->suspect &&
	    !found.has_entitled;
	const int64_t patience_ms = found.has_entitled ? PATIENT_MS :
							 STOPPED_MS;

	if (found.pages != out->pages)
		out->written_at = now;
	out->pages = found.pages;
	out->is_anywhere |= count == 0;
	if (count == 1)
		out->suspect = found.last;
	if (count <= 0 || monotime_before(now, out->spares_until) ||
	    (!is_certain &&
		monotime_diff_ms(now, out->written_at) < patience_ms))
		return;
	found.terminates = true;
	if (is_certain)
		end_sessions(locks, postmaster, PATH_FORMAT("%d", found.last),
		    now);
	else
		tell(locks,
		    PATH_FORMAT("%d sessions that could have it, because all "
				"writes had stopped",
			postgres_find_suspects(postmaster, &found)),
		    now);
	out->spares_until = monotime_add_ms(now,
	    found.has_entitled	 ? INT32_MAX :
		out->is_anywhere ? ALERT_MS :
				   STOPPED_MS);
	out->is_anywhere = true;
}

void
locks_note_probe(struct locks *locks, pid_t postmaster, enum lock_wait wait,
    const char *database, monotime_t now)
{
	struct lockout *out = &locks->out;
	int64_t lasted_ms;

	if (!locks->is_locked_out)
		*out = (struct lockout){
			.since = now, .searched_at = now, .written_at = now
		};
	locks->is_locked_out = wait != LOCK_WAIT_NONE;
	if (!locks->is_locked_out || database == NULL ||
	    monotime_diff_ms(now, out->searched_at) < BLIND_MS)
		return;
	out->searched_at = now;
	lasted_ms = monotime_diff_ms(now, out->since);
	locks_alert(locks, now);
	if (lasted_ms >= (wait == LOCK_WAIT_QUERY ? ALERT_MS : LASTING_MS))
		shorten_copy(locks->holder, sizeof(locks->holder),
		    "a lock on a system catalog or a full lock table keeps new "
		    "sessions out, and the agent cannot tell who is the cause. "
		    "Find it in an open session or with ps, and kill it");
	out->is_anywhere |= wait == LOCK_WAIT_LOGIN;
	if (locks->roles != NULL && wait != LOCK_WAIT_REFUSED)
		end_suspects(locks, postmaster, database, now);
}

bool
locks_learn_roles(struct locks *locks, const char *roles)
{
	if (locks->roles != NULL && strcmp(locks->roles, roles) == 0)
		return false;
	free(locks->roles);
	locks->roles = strdup(roles);
	return true;
}

void
locks_forget(struct locks *locks)
{
	free(locks->roles);
	free(locks->ended_pids);
	memset(locks, 0, sizeof(*locks));
}
