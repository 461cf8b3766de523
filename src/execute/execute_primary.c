/*
 * execute_primary.c - what a running primary owes its standbys.
 *
 * The roles, and the wait for logical slots ahead of a switchover.  When each
 * is due is core/node/duty.c's to say.
 */
#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "execute/execute.h"
#include "execute/logical_watch.h"
#include "lib/log.h"
#include "net/password.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/probe_sql.h"
#include "primary_internal.h"

/* What failed is tried again later, and nothing waits for it meanwhile. */
#define AGAIN_MS	1000

/* The role can read every file, and may not change this setting itself. */
#define NO_LOGIN_TRIGGERS						\
	"ALTER ROLE " REPLICATION_ROLE " SET event_triggers = off"

void
primary_forget(struct execute *ex)
{
	struct primary_part *part = ex->primary;

	memset(&part->roles, 0, sizeof(part->roles));
	part->unseen_us = 0;
}

void
primary_renew_roles(struct execute *ex)
{
	ex->primary->roles.made = false;
	ex->primary->roles.is_ordered = true;
}

void
execute_restore_password(struct execute *ex)
{
	if (ex->order.kind != ORDER_PRIMARY) {
		ex->in_force.password = 0;
		return;
	}
	primary_renew_roles(ex);
	server_note_cut_short(ex->server, "puts back the password of role "
	    REPLICATION_ROLE ", which was changed outside failoverd; use "
	    "\"failoverctl rotate replication-password\"");
}

void
primary_gather_roles(const struct execute *ex, struct duty_facts *f)
{
	const struct roles_run *roles = &ex->primary->roles;

	f->roles_stale = !roles->made || probe_roles_lack(ex->server->probe) ||
	    roles->password != ex->local->password_mark;
	f->password_agreed = roles->is_ordered;
	f->roles_resting = monotime_before(ex->local->now, roles->retry_at);
}

static void
try_later(struct execute *ex, const char *what, const char *error)
{
	log_error("act", "%s: %s", what, error);
	shorten_format(ex->server->role_error, sizeof(ex->server->role_error),
	    "%s could not be created or altered, so standbys may be unable to "
	    "connect: %s",
	    what, error);
	ex->primary->roles.retry_at = monotime_add_ms(ex->local->now, AGAIN_MS);
	execute_again(ex, 0);
}

static void
granted(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	struct primary_part *part = ex->primary;

	(void)row_count;
	(void)column_count;
	(void)rows;
	if (error != NULL)
		try_later(ex, "replication role", error);
	else {
		probe_roles_made(ex->server->probe);
		ex->server->role_error[0] = '\0';
	}
	part->roles.made = error == NULL;
	part->roles.password = part->new_password;
}

static void
may_connect(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	(void)row_count;
	(void)column_count;
	(void)rows;
	if (error != NULL) {
		try_later(ex, "replication role", error);
		return;
	}
	execute_sql(ex, "grant privileges to the replication role",
	    SQL_CHANGE_ROLE,
	    ex->server->pg.major >= 17 ? SQL_SEVERAL PROBE_SQL_GRANT_REWIND ";"
	    NO_LOGIN_TRIGGERS :
	    ex->server->pg.major >= 15 ?
	    SQL_SEVERAL SQL_WITHOUT_TRIGGERS(PROBE_SQL_GRANT_REWIND) :
	    SQL_SEVERAL SQL_WITHOUT_TRIGGERS(PROBE_SQL_GRANT_REWIND_14), 0, NULL,
	    5000, granted);
}

/* Everybody may, unless somebody has taken that from PUBLIC. */
static void
asked_connect(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	bool may = error == NULL && row_count == 1 && column_count == 1 &&
	    rows[0] != NULL && rows[0][0] == 't';
	char sql[256];

	if (error != NULL || may)
		may_connect(ex, error, 0, 0, NULL);
	else if (probe_sql_grant_connect(probe_database(ex->server->probe),
	    sql, sizeof(sql)) == 0)
		execute_sql(ex, "grant CONNECT to the replication role",
		    SQL_CHANGE_ROLE,
		    sql, 0, NULL, 5000, may_connect);
}

static void
role_made(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	(void)row_count;
	(void)column_count;
	(void)rows;
	if (error != NULL)
		try_later(ex, "replication role", error);
	else
		execute_sql(ex, "check that the replication role can connect",
		    SQL_MAY_CONNECT,
		    PROBE_SQL_MAY_CONNECT, 0, NULL, 5000, asked_connect);
}

static void
verifier_done(struct work *work)
{
	struct verifier_work *role = (struct verifier_work *)work;
	struct execute *ex = work->ex;

	if (work->task.result != 0) {
		try_later(ex, "replication role", work->task.errmsg);
		return;
	}
	ex->primary->new_password = role->password_mark;
	execute_sql(ex, "set the replication password",
	    SQL_CHANGE_ROLE, role->sql, 0, NULL,
	    5000, role_made);
	explicit_bzero(role->sql, sizeof(role->sql));
}

static void
make_verifier(struct execute *ex)
{
	struct verifier_work *role = execute_work_new(ex, TASK_MAKE_VERIFIER,
	    sizeof(*role));
	char errmsg[ERRMSG_MAX];

	if (execute_read_password(ex, role->password, errmsg) != 0) {
		try_later(ex, "replication role", errmsg);
		free(role);
		return;
	}
	role->password_mark = secrets_mark(role->password);
	execute_work(&role->work, "hash the replication password",
	    verifier_done);
}

static void
agent_is_whole(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	(void)row_count;
	(void)column_count;
	(void)rows;
	if (error != NULL)
		try_later(ex, "role " AGENT_ROLE, error);
	else
		make_verifier(ex);
}

/* A role that is there already is as good. */
static void
agent_is_there(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	(void)row_count;
	(void)column_count;
	(void)rows;
	if (error != NULL && !probe_error_is(error, PROBE_DUPLICATE))
		try_later(ex, "role " AGENT_ROLE, error);
	else
		execute_sql(ex, "role " AGENT_ROLE, SQL_CHANGE_ROLE,
		    AGENT_ROLE_ALTER, 0, NULL, 5000, agent_is_whole);
}

static void
role_is_there(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	(void)row_count;
	(void)column_count;
	(void)rows;
	if (error != NULL && !probe_error_is(error, PROBE_DUPLICATE))
		try_later(ex, "replication role", error);
	else
		execute_sql(ex, "role " AGENT_ROLE, SQL_CHANGE_ROLE,
		    AGENT_ROLE_CREATE, 0, NULL, 5000, agent_is_there);
}

/* No statement needs a language: a database may have none. */
void
primary_make_roles(struct execute *ex)
{
	execute_sql(ex, "create the replication role", SQL_CHANGE_ROLE,
	    PROBE_SQL_ROLE_CREATE, 0, NULL, 5000, role_is_there);
}

#define COPIES_AGAIN_MS	20

static void
copies_read(struct execute *ex, const char *error, int row_count,
    int column_count, const char *const *rows)
{
	if (error == NULL && row_count == 1 && column_count == 1 &&
	    rows[0] != NULL && rows[0][0] == 'f')
		execute_again(ex, COPIES_AGAIN_MS);
	else
		execute_result(ex, ORDER_DONE, "%s", "");
}

void
primary_await_copies(struct execute *ex)
{
	if (logical_watch_is_pending(ex->server, ex->order_since)) {
		execute_again(ex, COPIES_AGAIN_MS);
		return;
	}
	execute_sql(ex, "synchronize logical slots", SQL_SLOTS_COPIED, "SELECT "
	    "current_setting('sync_replication_slots') <> 'on' OR ("
	    "EXISTS (SELECT FROM pg_stat_get_activity(NULL) "
	    "WHERE backend_type = 'slotsync worker' AND wait_event = "
	    "'ReplicationSlotsyncMain') AND NOT EXISTS (SELECT FROM "
	    "pg_get_replication_slots() WHERE synced AND temporary))", 0, NULL,
	    1000, copies_read);
}
