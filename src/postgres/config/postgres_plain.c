/*
 * postgres_plain.c - converts a stopped server back to PostgreSQL without
 * failoverd.
 *
 * The user's data and replication slots must never be touched.
 */
#include "postgres/postgres_plain.h"

#include <stdlib.h>
#include <string.h>

#include "core/slot_copy_rule.h"
#include "core/texts.h"
#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "lib/log.h"
#include "postgres/hba_rules.h"
#include "postgres/postgres_access.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/postgres_tls.h"
#include "postgres/private_server.h"
#include "postgres_startable.h"
#include "takeover/manager.h"

#define SINGLE_MS 60000 /* timeout of a single-user session */
#define LEFT_FILE "failoverd-server.pem"

/*
 * Drops the role that standbys connect as.  The role may have privileges in
 * every database that an agent has used, so each round names the next one.
 */
static void
drop_replication_role(const struct postgres *pg)
{
	static const char sql[] =
	    "DROP OWNED BY " REPLICATION_ROLE
	    "\n"
	    "SELECT datname AS found FROM pg_shdepend JOIN pg_database d ON "
	    "d.oid = dbid WHERE refobjid = to_regrole('" REPLICATION_ROLE
	    "') ORDER BY d.oid\n"
	    "DROP ROLE IF EXISTS " REPLICATION_ROLE "\n";
	char database[64], next[64] = "", errmsg[ERRMSG_MAX];

	do {
		memcpy(database, next, sizeof(database));
		if (postgres_single_user(pg,
			database[0] != '\0' ? database : NULL, sql, SINGLE_MS,
			next, errmsg) != 0)
			log_info("stop", "%s", errmsg);
	} while (next[0] != '\0' && strcmp(next, database) != 0);
}

/*
 * Drops a slot of a stopped server, which would otherwise retain WAL forever.
 * Like PostgreSQL, this renames the slot to *.tmp, which the next start
 * removes.
 */
static int
drop_slot(const char *path, char *errmsg)
{
	return file_rename(path, PATH_FORMAT("%s.tmp", path), errmsg) == 0 ? 0 :
									     -1;
}

/* A copy that nobody looks after could skip changes after a promotion. */
static bool
is_logical_copy(const struct postgres *pg, const char *directory)
{
	char mark[2];

	return file_read_head(PATH_JOIN(directory, SLOT_MARK_FILE), mark,
		   sizeof(mark)) > 0 &&
	    mark[0] != SLOT_MARK_ORIGINAL && postgres_is_standby_configured(pg);
}

/* Drops failoverd's slots of a stopped server, and lists all other slots. */
static int
look_at_slots(const struct postgres *pg, struct postgres_plain *plain,
    char *errmsg)
{
	struct walk walk = directory_walk(pg->data_dir,
	    "pg_replslot/!(.*|*.tmp*)", errmsg);

	plain->slots[0] = '\0';
	while (walk_next(&walk))
		if (strncmp(walk.name, "failoverd_", 10) == 0)
			walk.result = drop_slot(walk.path, errmsg);
		else if (!is_logical_copy(pg, walk.path))
			text_join(plain->slots, sizeof(plain->slots), ", ",
			    "%s", walk.name);
		else if ((walk.result = drop_slot(walk.path, errmsg)) == 0)
			text_append(plain->changes, sizeof(plain->changes),
			    "dropped the copy of logical replication slot "
			    "\"%s\"\n",
			    walk.name);
	return walk.result;
}

/* Returns true if a hostssl rule would match nothing with the user's own settings. */
static bool
do_rules_need_certificate(const struct postgres *pg)
{
	char ssl[16], errmsg[ERRMSG_MAX], *text = NULL;
	struct hba_rules rules = { 0 };
	bool needs = false;

	postgres_user_value(pg, "ssl", "off", ssl, sizeof(ssl));
	if (postgres_boolean(ssl) != 1 &&
	    postgres_access_read(pg->user_hba_file, pg->major, &text, errmsg) ==
		0)
		(void)hba_rules_parse(&rules, text, false, errmsg);
	for (size_t i = 0; i < rules.count; i++)
		needs |= strcmp(rules.rules[i].type, "hostssl") == 0;
	hba_rules_free(&rules);
	free(text);
	return needs;
}

/* An adopted server gets its former TLS back, unless something relies on ours. */
static bool
is_certificate_needed(const struct postgres *pg,
    const struct postgres_plain *plain)
{
	char *text = NULL;
	const bool was_new = file_load(pg->config_file, &text, NULL) == 0 &&
	    strstr(text, NEW_CLUSTER_MARK) != NULL;

	free(text);
	return was_new || plain->keeps_certificate ||
	    postgres_tls_source(pg) == TLS_SOURCE_MISSING ||
	    do_rules_need_certificate(pg);
}

/* A certificate that applications may need becomes the user's own. */
static int
leave_certificate(const struct postgres *pg, struct postgres_plain *plain,
    char *errmsg)
{
	const char *data = pg->data_dir;

	if (!is_certificate_needed(pg, plain)) {
		text_append(plain->changes, sizeof(plain->changes),
		    "TLS is as your own configuration has it, without the "
		    "cluster's "
		    "certificate\n");
		return file_remove(TLS_ISSUED_PATH(pg), errmsg);
	}
	if (file_copy(TLS_ISSUED_PATH(pg), PATH_JOIN(data, LEFT_FILE),
		errmsg) ||
	    postgres_alter_system(data, "ssl_key_file", LEFT_FILE, errmsg) ||
	    postgres_alter_system(data, "ssl_cert_file", LEFT_FILE, errmsg) ||
	    postgres_alter_system(data, "ssl", "on", errmsg))
		return -1;
	text_append(plain->changes, sizeof(plain->changes),
	    "%s/" POSTGRES_AUTO_CONF ": ssl uses " LEFT_FILE
	    ", which is no longer renewed; replace it within six months\n",
	    data);
	return file_remove(TLS_ISSUED_PATH(pg), errmsg);
}

int
postgres_make_plain(const struct postgres *pg, struct postgres_plain *plain,
    char *errmsg)
{
	struct postgres_control control;

	/*
	 * A standby is read-only, so it keeps failoverd's roles until it is
	 * promoted.
	 */
	if (!postgres_is_standby_configured(pg)) {
		drop_replication_role(pg);
		if (postgres_make_agent_role(pg, false, errmsg) != 0)
			log_warning("stop", "%s", errmsg);
	}
	if (postgres_give_back(pg, plain->changes, sizeof(plain->changes),
		errmsg) != 0 ||
	    manager_lock_out(pg->data_dir, pg->state_dir, false, errmsg) != 0)
		return -1;
	if (look_at_slots(pg, plain, errmsg) != 0)
		return -1;
	/*
	 * A damaged data directory is handed back too; no setting would make it
	 * start.
	 */
	if (postgres_read_control(pg, &control, errmsg) != 0) {
		log_warning("stop", "%s", errmsg);
		return 0;
	}
	if (control.exists && postgres_tls_is_issued(pg) &&
	    leave_certificate(pg, plain, errmsg) != 0)
		return -1;
	return postgres_make_startable(pg, &control, plain->changes,
	    sizeof(plain->changes), errmsg);
}
