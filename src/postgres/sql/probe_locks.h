/*
 * probe_locks.h - ends the locks on system catalogs that keep all sessions out.
 *
 * This header is private to the probe.
 */
#ifndef FAILOVERD_PROBE_LOCKS_H
#define FAILOVERD_PROBE_LOCKS_H

#include <libpq-fe.h>
#include <sys/types.h>

#include "core/limits.h"
#include "core/monotime.h"

/*
 * The roles that may lock a catalog cannot be looked up while one is locked, so an
 * earlier query keeps their OIDs in two settings of the probe's session.  The owner
 * of a database may rebuild the catalogs of that database.  The value is the names
 * of all these roles, one on each line.
 */
/* clang-format off */
#define LOCKS_SQL_KEEP_ROLES						\
	"(WITH RECURSIVE m (oid, everywhere) AS ("			\
	"  SELECT oid, true FROM pg_authid"				\
	"   WHERE rolsuper OR rolname = 'pg_maintain'"			\
	"  UNION SELECT datdba, false FROM pg_database"			\
	"   WHERE datname = current_database()"				\
	"  UNION SELECT member, everywhere FROM pg_auth_members, m"	\
	"   WHERE roleid = m.oid)"					\
	" SELECT string_agg(pg_get_userbyid(oid), E'\\n') FROM m HAVING"	\
	"  set_config('failoverd.here', string_agg(oid::text, ' '), false)" \
	"  || set_config('failoverd.everywhere', string_agg(oid::text, ' ')" \
	"   FILTER (WHERE everywhere), false) <> '')"

/*
 * Lists who holds or awaits an exclusive lock on a system catalog or view that the
 * agent's sessions share.  The columns are the pids of those who have no right to
 * it, the pid of another one, and the name of a prepared transaction.  The owner of
 * a subscription may lock pg_subscription (6100) and pg_subscription_rel (6102).
 */
#define LOCKS_SQL							\
	"SELECT string_agg(pid::text, ' ') FILTER (WHERE NOT may),"	\
	" min(pid) FILTER (WHERE may), min(gid)"			\
	" FROM (WITH l AS MATERIALIZED (SELECT * FROM pg_lock_status()"	\
	"   WHERE relation < 16384 AND mode = 'AccessExclusiveLock'"	\
	"    OR pid IS NULL AND locktype = 'transactionid')"		\
	"  SELECT l.pid, (SELECT quote_literal(gid) FROM pg_prepared_xact(), l x" \
	"    WHERE x.transactionid = transaction"			\
	"     AND x.virtualtransaction = l.virtualtransaction) AS gid,"	\
	"   usesysid IS NULL OR strpos(concat(' 10 ',"			\
	"    current_setting(CASE database WHEN 0 THEN 'failoverd.everywhere'" \
	"     ELSE 'failoverd.here' END, true), ' '),"			\
	"    concat(' ', usesysid, ' ')) > 0 AS may"			\
	"  FROM l LEFT JOIN pg_stat_get_activity(NULL) a USING (pid)"	\
	"  WHERE locktype = 'relation' AND relation NOT IN (6100, 6102)" \
	"   AND database IN (0, (SELECT datid"				\
	"    FROM pg_stat_get_activity(pg_backend_pid())))) holders"
/* clang-format on */
#define LOCKS_COLUMNS 3

struct locks { /* All zero: nothing is known. */
	/* Until then the locks are listed at every probe. */
	monotime_t alert_until;
	monotime_t held_since, failing_since, locked_out_since, ended_at,
	    told_at;
	char *ended_pids; /* the first column of the last LOCKS_SQL, or NULL */
	bool is_blind;	  /* LOCKS_SQL itself has waited for a lock in vain. */
	bool is_locked_out;
	char *roles;		       /* from LOCKS_SQL_KEEP_ROLES, or NULL */
	char holder[TEXT_MAX_LEN + 1]; /* for struct report_logins */
	char event[TEXT_MAX_LEN + 1];  /* for probe_take_ended() */
};

/* Acts on a result of LOCKS_SQL. */
void locks_take(struct locks *locks, pid_t postmaster, const PGresult *result,
    monotime_t now);
/* Notes that a query has waited for a lock in vain. */
void locks_alert(struct locks *locks, monotime_t now);

static inline bool
locks_are_alert(const struct locks *locks, monotime_t now)
{
	return monotime_before(now, locks->alert_until);
}

enum lock_wait {
	LOCK_WAIT_NONE,
	LOCK_WAIT_LOGIN,
	LOCK_WAIT_QUERY
};

/*
 * Notes whether a lock has kept a probe from asking who has it.  If that goes on,
 * all transactions that may have it are ended.  database is
 * that of the probe's session, or NULL if nothing may be ended.
 */
void locks_note_probe(struct locks *locks, pid_t postmaster,
    enum lock_wait wait, const char *database, monotime_t now);
void locks_learn_roles(struct locks *locks, const char *roles);
void locks_forget(struct locks *locks);

#endif
