/*
 * physical_slots.c - creates the user's physical replication slots again, because
 * pg_upgrade does not carry them.
 *
 * Every node notes the slots, since any upgraded node may become the primary.
 */
#include <unistd.h>

#include "execute/server.h"
#include "lib/file.h"
#include "upgrade_run.h"

/* This file in WORK_NAME lists the primary's slots, one per line. */
#define SLOTS_NAME WORK_NAME "/slots"
#define NAMES_MAX  65536

/* A standby has copies of the primary's slots, which its agent lists. */
static PGresult *
ask_slots(struct upgrade_run *run, PGconn *conn, const char *sql)
{
	static char copies[NAMES_MAX];
	const char *path = PATH_JOIN(run->conf.state_dir, SLOT_COPIES_FILE);

	copies[0] = '\0';
	if (access(path, F_OK) == 0 &&
	    file_read_text(path, copies, sizeof(copies), run->errmsg) != 0)
		return NULL;
	return sql_query(conn, sql, copies, run->errmsg);
}

#define SQL_FROM_SLOTS                                                         \
	" FROM (SELECT slot_name, NOT pg_is_in_recovery() OR slot_name = ANY " \
	"(string_to_array($1, chr(10))) AS of_primary "                        \
	"FROM pg_replication_slots WHERE slot_type = 'physical' "              \
	"AND NOT temporary AND slot_name !~ '^failoverd_' ORDER BY 1) AS s"

int
physical_slots_report(struct upgrade_run *run, PGconn *conn)
{
	PGresult *slots = ask_slots(run, conn,
	    "SELECT slot_name, of_primary" SQL_FROM_SLOTS);

	if (slots == NULL)
		return -1;
	for (int i = 0; i < PQntuples(slots); i++)
		finding_remark(
		    "physical replication slot %s %s; its consumer "
		    "needs the new version and a new base backup",
		    PQgetvalue(slots, i, 0),
		    PQgetvalue(slots, i, 1)[0] == 't' ?
			"is created anew" :
			"of this standby is lost");
	PQclear(slots);
	return 0;
}

int
physical_slots_note(struct upgrade_run *run, PGconn *conn)
{
	PGresult *names = ask_slots(run, conn,
	    "SELECT string_agg(slot_name, chr(10))" SQL_FROM_SLOTS
	    " WHERE of_primary");
	const int result = names == NULL ?
	    -1 :
	    file_write_text(PATH_JOIN(run->pg.data_dir, SLOTS_NAME),
		PQgetvalue(names, 0, 0), run->errmsg);

	PQclear(names);
	return result;
}

/* The slots reserve no WAL, because their consumers have to start afresh. */
int
physical_slots_create(struct upgrade_run *run)
{
	static char names[NAMES_MAX];
	const char *path = PATH_JOIN(run->pg.data_dir, SLOTS_NAME);
	PGconn *conn;
	int result;

	if (access(path, F_OK) != 0)
		return 0;
	if (file_read_text(path, names, sizeof(names), run->errmsg) != 0)
		return -1;
	if (names[0] == '\0')
		return 0;
	conn = postgres_connect(&run->pg, SESSION_MAINTENANCE, run->errmsg);
	result = sql_value(conn,
	    "SELECT pg_create_physical_replication_slot(name) FROM "
	    "string_to_table($1, chr(10)) AS name WHERE name NOT IN (SELECT "
	    "slot_name FROM pg_replication_slots)",
	    names, NULL, 0, run->errmsg);
	PQfinish(conn);
	return result;
}
