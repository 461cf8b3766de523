/*
 * probe_locks.c - ends the locks on system catalogs that keep all sessions out.
 *
 * PostgreSQL takes the lock of a statement such as CREATE RULE before it checks the
 * permission, and the statement can be made to wait in between.  Any role can so
 * lock pg_authid for as long as it likes, also on the standbys, which replay the
 * lock.  The signal is sent from here, because pg_terminate_backend() needs that
 * catalog.  A lock that its role has a right to is only reported.
 */
#include "probe_locks.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "guard/procfs.h"
#include "lib/path.h"
#include "postgres/postgres.h"

/* VACUUM FULL of an ordinary catalog takes far less. */
#define LASTING_MS 5000
#define BLIND_MS   1000
#define ALERT_MS   60000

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
		if (procfs_signal_child(pid, postmaster, SIGTERM) == 0 &&
		    !is_listed(locks->ended_pids, pid))
			is_news = true;
	}
	if (is_news)
		tell(locks, PATH_FORMAT("the session \"%s\"", who), now);
}

static void
name_holder(struct locks *locks, const char *pid, const char *prepared)
{
	char who[TEXT_MAX_LEN + 1];

	if (pid[0] == '\0') {
		shorten_line(who, sizeof(who), prepared);
		shorten_format(locks->holder, sizeof(locks->holder),
		    "a prepared transaction has locked a system catalog. End "
		    "it with ROLLBACK PREPARED %s in a session of its database",
		    who);
		return;
	}
	postgres_describe_backend((pid_t)strtol(pid, NULL, 10), who,
	    sizeof(who));
	shorten_format(locks->holder, sizeof(locks->holder),
	    "session %s (%s) has locked a system catalog, so others may wait. "
	    "End it with SELECT pg_terminate_backend(%s), or with \"kill %s\"",
	    pid, who, pid, pid);
}

void
locks_take(struct locks *locks, pid_t postmaster, const PGresult *result,
    monotime_t now)
{
	char *pids = PQgetvalue(result, 0, 0);
	const char *other = PQgetvalue(result, 0, 1);
	const char *prepared = PQgetvalue(result, 0, 2);

	if (!is_recent(locks->ended_at, now))
		locks->holder[0] = '\0';
	if (pids[0] != '\0') {
		locks_alert(locks, now);
		end_sessions(locks, postmaster, pids, now);
	}
	free(locks->ended_pids);
	locks->ended_pids = strdup(pids);
	if (other[0] == '\0' && prepared[0] == '\0')
		locks->held_since = monotime_never();
	else if (monotime_is_never(locks->held_since))
		locks->held_since = now;
	else if (monotime_diff_ms(now, locks->held_since) >= LASTING_MS)
		name_holder(locks, other, prepared);
}

/*
 * An open session mostly waits for a catalog of its own database, after somebody's
 * DDL has emptied its caches.  If no role with the right to that lock has a
 * transaction there, the agent need not be patient.  If that does not help, the
 * catalog is a shared one, which can be locked from any database.
 */
void
locks_note_probe(struct locks *locks, pid_t postmaster, enum lock_wait wait,
    const char *database, monotime_t now)
{
	const bool knows_roles = wait == LOCK_WAIT_QUERY &&
	    locks->roles != NULL;
	int count;

	if (wait == LOCK_WAIT_NONE)
		locks->failing_since = monotime_never();
	else if (monotime_is_never(locks->failing_since))
		locks->failing_since = locks->locked_out_since = now;
	locks->is_locked_out = wait != LOCK_WAIT_NONE;
	if (!locks->is_locked_out || database == NULL ||
	    monotime_diff_ms(now, locks->failing_since) <
		(knows_roles ? BLIND_MS : LASTING_MS))
		return;
	locks->failing_since = now;
	locks_alert(locks, now);
	if (monotime_diff_ms(now, locks->locked_out_since) >= LASTING_MS)
		database = "";
	count = postgres_end_transactions(postmaster,
	    knows_roles ? database : NULL, locks->roles);
	if (count <= 0)
		return;
	tell(locks,
	    PATH_FORMAT("all %d sessions with a transaction%s%s", count,
		knows_roles && database[0] != '\0' ? " in database " : "",
		knows_roles ? database : ""),
	    now);
}

void
locks_learn_roles(struct locks *locks, const char *roles)
{
	free(locks->roles);
	locks->roles = strdup(roles);
}

void
locks_forget(struct locks *locks)
{
	free(locks->roles);
	free(locks->ended_pids);
	memset(locks, 0, sizeof(*locks));
}
