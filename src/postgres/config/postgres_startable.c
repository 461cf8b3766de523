/*
 * postgres_startable.c - adds the settings that a server needs to start without
 * owned.conf.
 *
 * A data directory depends on some settings that failoverd made, and a clone
 * has the configuration of another host.  A setting must never be changed if
 * the server would start with it, and every change must be reported.
 */
#include "postgres_startable.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

#include "core/texts.h"
#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/directory.h"
#include "postgres/postgres_alone.h"
#include "postgres/postgres_restored.h"

#define VALUE_MAX 1024

struct repair {
	const struct postgres *pg;
	char *changes;
	size_t size;
	char *errmsg;
	int result;
};

/* ---- making a change ---- */

static void
report(struct repair *r, const char *place, const char *line, const char *users,
    const char *why)
{
	text_append(r->changes, r->size,
	    "%s: added %s in place of '%s', because %s\n", place, line, users,
	    why);
}

static void
set_in_file(struct repair *r, const char *name, const char *value,
    const char *users, const char *why)
{
	char line[2 * VALUE_MAX];

	snprintf(line, sizeof(line), "%s = '%s'", name, value);
	if (r->result == 0)
		r->result = postgres_alter_system(r->pg->data_dir, name, value,
		    r->errmsg);
	if (r->result == 0)
		report(r, POSTGRES_AUTO_CONF, line, users, why);
}

/* ---- lower limits ---- */

static int64_t
rank(const char *name, const char *value)
{
	if (strcmp(name, "wal_level") == 0)
		return strcasecmp(value, "minimal") != 0;
	return postgres_integer(value, "");
}

/*
 * Raises a setting to at least `needed`.  The command line overrides the files,
 * so it is corrected first.  pg_ctlcluster does not reuse the server's previous
 * options, so on Debian the files always need the value too.
 */
static void
require(struct repair *r, const char *name, const char *builtin,
    const char *needed, const char *why)
{
	char users[VALUE_MAX], option[128];

	if (postgres_option_before(r->pg, name, users, sizeof(users))) {
		if (r->result == 0 && rank(name, users) < rank(name, needed)) {
			snprintf(option, sizeof(option), "%s=%s", name, needed);
			r->result = postgres_add_option(r->pg, option,
			    r->errmsg);
			report(r, "the server's command line", option, users,
			    why);
		}
		if (r->pg->start_conf[0] == '\0')
			return;
	}
	postgres_user_value(r->pg, name, builtin, users, sizeof(users));
	if (rank(name, users) < rank(name, needed))
		set_in_file(r, name, needed, users, why);
}

static void
require_number(struct repair *r, const char *name, const char *builtin,
    unsigned needed, const char *why)
{
	char text[16];

	snprintf(text, sizeof(text), "%u", needed);
	require(r, name, builtin, text, why);
}

/* Returns the value that a setting would have at the next start. */
static const char *
next_value(const struct postgres *pg, const char *name, const char *builtin,
    char value[VALUE_MAX])
{
	if (!postgres_option_before(pg, name, value, VALUE_MAX))
		postgres_user_value(pg, name, builtin, value, VALUE_MAX);
	return value;
}

/* ---- what a standby needs ---- */

/*
 * Raises the settings that PostgreSQL's CheckRequiredParameterValues() requires
 * to be at least as high as on the primary.
 */
static void
require_primarys_limits(struct repair *r,
    const struct postgres_control *control)
{
	static const char why[] =
	    "a standby needs at least its primary's value";
	char value[VALUE_MAX];

	if (postgres_boolean(next_value(r->pg, "hot_standby", "on", value)) ==
	    0)
		return;
	require_number(r, "max_connections", "100", control->max_connections,
	    why);
	require_number(r, "max_worker_processes", "8",
	    control->max_worker_processes, why);
	require_number(r, "max_wal_senders", "10", control->max_wal_senders,
	    why);
	require_number(r, "max_prepared_transactions", "0",
	    control->max_prepared_transactions, why);
	require_number(r, "max_locks_per_transaction",
	    r->pg->major >= 19 ? "128" : "64",
	    control->max_locks_per_transaction, why);
}

/*
 * Clears recovery targets.  A primary that was once restored may still have
 * them set, without effect, and its clones inherit them.
 */
static void
drop_recovery_target(struct repair *r)
{
	static const char why[] =
	    "this standby has already passed the recovery target";
	static const char *const names[] = { "recovery_target",
		"recovery_target_lsn", "recovery_target_name",
		"recovery_target_time", "recovery_target_xid" };
	char users[VALUE_MAX];
	size_t i;

	for (i = 0; i < COUNT_OF(names); i++) {
		postgres_user_value(r->pg, names[i], "", users, sizeof(users));
		if (users[0] != '\0')
			set_in_file(r, names[i], "", users, why);
	}
	postgres_user_value(r->pg, "recovery_target_timeline", "latest", users,
	    sizeof(users));
	if (strcmp(users, "latest") != 0 && strcmp(users, "current") != 0)
		set_in_file(r, "recovery_target_timeline", "latest", users,
		    why);
}

/* ---- settings that the contents of the data directory require ---- */

/*
 * Counts the entries of a subdirectory.  Names with a dot are not counted,
 * because PostgreSQL removes or skips them.
 */
static unsigned
count_entries(const struct postgres *pg, const char *name)
{
	const int count = directory_count(PATH_JOIN(pg->data_dir, name),
	    "!(*.*)");

	return count > 0 ? (unsigned)count : 0;
}

static void
require_room_for_contents(struct repair *r)
{
	unsigned slots = count_entries(r->pg, "pg_replslot");
	/* From PostgreSQL 18 on, replication origins have a separate limit. */
	unsigned origins = r->pg->major < 18 ?
	    (unsigned)restored_count_origins(r->pg) :
	    0;
	char value[VALUE_MAX];

	require_number(r, "max_prepared_transactions", "0",
	    count_entries(r->pg, "pg_twophase"),
	    "the server's existing prepared transactions require it");
	require_number(r, "max_replication_slots", "10",
	    slots > origins ? slots : origins,
	    "the server's existing replication slots or origins require it");
	if (slots > 0 ||
	    rank("", next_value(r->pg, "max_wal_senders", "10", value)) > 0 ||
	    postgres_boolean(next_value(r->pg, "archive_mode", "off", value)) !=
		0)
		require(r, "wal_level", "replica", "replica",
		    "walsenders, replication slots and archiving require it");
}

/* ---- addresses of a server that has never run without failoverd ---- */

static void
keep_addresses(struct repair *r)
{
	static const char why[] =
	    "the server's clients already connect to that address";
	const struct postgres *pg = r->pg;
	char users[VALUE_MAX], ours[VALUE_MAX];

	postgres_user_value(pg, "port", "5432", users, sizeof(users));
	if (pg->port[0] != '\0' && !postgres_same_value(users, pg->port, ""))
		set_in_file(r, "port", pg->port, users, why);
	postgres_user_value(pg, "unix_socket_directories", "", users,
	    sizeof(users));
	if (pg->socket_dir[0] != '\0' && strcmp(users, pg->socket_dir) != 0)
		set_in_file(r, "unix_socket_directories", pg->socket_dir, users,
		    why);
	postgres_user_value(pg, "listen_addresses", "", users, sizeof(users));
	if (users[0] != '\0' && !postgres_can_listen(users) &&
	    postgres_find_setting(pg->owned_file, "listen_addresses", NULL,
		ours, sizeof(ours)) &&
	    strcmp(users, ours) != 0)
		set_in_file(r, "listen_addresses", ours, users,
		    "this host has none of the configured addresses");
}

int
postgres_make_startable(const struct postgres *pg,
    const struct postgres_control *control, char *changes, size_t size,
    char *errmsg)
{
	struct repair r = { .pg = pg, .size = size };

	r.changes = changes;
	r.errmsg = errmsg;
	if (!control->exists)
		return 0;
	if (postgres_is_standby_configured(pg)) {
		require_primarys_limits(&r, control);
		drop_recovery_target(&r);
	}
	require_room_for_contents(&r);
	if (!postgres_ran_alone(pg))
		keep_addresses(&r);
	return r.result == 0 ? 0 : -1;
}
