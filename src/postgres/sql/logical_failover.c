/*
 * logical_failover.c - gives the primary's logical slots failover = true.
 *
 * From version 17 on, only such a slot holds changes back until the synchronous
 * standbys have them.  The command waits until the slot is free, so a consumer
 * that is streaming has to connect again, once.
 */

#include "core/shorten.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "logical_internal.h"
#include "postgres/postgres_agent_access.h"

#define POLL_MS	 20
#define AGAIN_MS 60000

/* A walsender that creates or alters a slot is still in the state "startup". */
#define SQL_END_CONSUMER                                                       \
	"SELECT pg_terminate_backend(pid) FROM pg_get_replication_slots()"     \
	" JOIN pg_stat_get_wal_senders() ON pid = active_pid"                  \
	" WHERE slot_name = $1 AND state <> 'startup'"

static bool
is_waiting(PGconn *conn)
{
	clock_pause_ms(POLL_MS);
	return PQconsumeInput(conn) == 1 && PQisBusy(conn);
}

/* The command is sent first, so that it gets the slot before the consumer does. */
static int
alter_slot(PGconn *local, PGconn *conn, const char *slot, bool *has_ended,
    char *errmsg)
{
	const int64_t end_ms = clock_now_ms() + LOGICAL_QUERY_MS;
	PGresult *answer;
	char ended[8];
	int result;

	if (!PQsendQuery(conn,
		PATH_FORMAT("ALTER_REPLICATION_SLOT \"%s\" (FAILOVER true)",
		    slot)))
		return sql_fail(conn, errmsg);
	while (is_waiting(conn)) {
		if (clock_now_ms() > end_ms) {
			(void)sql_value(local,
			    "SELECT pg_terminate_backend($1)",
			    PATH_FORMAT("%d", PQbackendPID(conn)), ended,
			    sizeof(ended), errmsg);
			return fail(errmsg, "the slot stayed in use");
		}
		if (sql_value(local, SQL_END_CONSUMER, slot, ended,
			sizeof(ended), errmsg) == 0)
			*has_ended |= ended[0] == 't';
	}
	answer = PQgetResult(conn);
	result = PQresultStatus(answer) == PGRES_COMMAND_OK ?
	    0 :
	    sql_fail(conn, errmsg);
	PQclear(answer);
	return result;
}

void
logical_set_failover(struct logical_round *round,
    const struct logical_list *slots)
{
	char errmsg[ERRMSG_MAX];
	bool has_failed = false;

	if (clock_now_ms() < round->failover_due_ms)
		return;
	EACH_SLOT(slot, slots) {
		bool has_ended = false;
		PGconn *conn;
		int result;

		if (slot->is_failover || slot->position.identity == 0)
			continue;
		conn = postgres_connect_to(&round->pg,
		    (struct sql_target){ .replication = "database" }, errmsg);
		result = conn == NULL ? -1 :
					alter_slot(round->local, conn,
					    slot->name, &has_ended, errmsg);
		PQfinish(conn);
		if (result == 0) {
			shorten_format(round->event, sizeof(round->event),
			    "has set failover = true for logical slot %s, so "
			    "that "
			    "it waits for the standbys%s",
			    slot->name,
			    has_ended ? "; its consumer must connect again" :
					"");
			return;
		}
		has_failed = true;
		log_warning("slots",
		    "could not set failover = true for logical "
		    "replication slot \"%s\": %s",
		    slot->name, errmsg);
	}
	if (has_failed)
		round->failover_due_ms = clock_now_ms() + AGAIN_MS;
}
