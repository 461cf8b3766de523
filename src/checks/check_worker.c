/*
 * check_worker.c - what of a check may block: disks, certificates, logins.
 *
 * Runs in a libuv worker and touches nothing but its arguments.  Looks only:
 * must never write, nor keep a connection.
 */
#include "checks/check.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "configuration/tuning.h"
#include "core/archive_command.h"
#include "core/shorten.h"
#include "execute/server.h"
#include "lib/directory.h"
#include "membership/certificate.h"
#include "net/tls.h"
#include "postgres/postgres.h"
#include "postgres/postgres_conninfo.h"
#include "postgres/postgres_fallback.h"
#include "postgres/postgres_tls.h"
#include "postgres/sql_session.h"
#include "takeover/look.h"

#define LOGIN_MS	1500

static void
look_at_certificates(const char *state_dir, struct check_facts *facts)
{
	char errmsg[ERRMSG_MAX];
	int64_t begins;

	facts->ca_elsewhere = certificate_is_external(state_dir);
	if (tls_validity(PATH_JOIN(state_dir, "tls/node.crt"),
		&facts->certificate_begins_s, &facts->certificate_ends_s,
		errmsg) == 0 &&
	    tls_validity(PATH_JOIN(state_dir, "tls/ca.crt"), &begins,
		&facts->ca_ends_s, errmsg) == 0) {
		facts->certificate_known = true;
		return;
	}
	shorten_copy(facts->certificate_error, sizeof(facts->certificate_error),
	    errmsg);
}

static void
look_at_conf(const struct postgres *pg, struct check_facts *facts)
{
	char path[CONF_PATH_MAX], errmsg[ERRMSG_MAX];

	facts->conf_kept = path_store(path, pg->state_dir, POSTGRES_KEPT_CONF,
			       errmsg) == 0 &&
	    access(path, F_OK) == 0;
	if (path_store(path, pg->data_dir,
		"postgresql.auto.conf" POSTGRES_REFUSED, errmsg) == 0 &&
	    access(path, F_OK) == 0)
		memcpy(facts->system_refused, path,
		    sizeof(facts->system_refused));
}

static bool
is_there(const char *program)
{
	char path[PATH_BUFFER_SIZE];

	if (strchr(program, '/') != NULL)
		return access(program, X_OK) == 0;
	return path_find_program(program, path);
}

/* PostgreSQL archives those first whose names come first. */
static void
look_at_archive(const struct postgres *pg, struct check_facts *facts)
{
	struct walk walk = directory_walk(PATH_JOIN(pg->data_dir,
					      "pg_wal/archive_status"),
	    "?*.ready", NULL);

	if (!archive_program(facts->archive_command, facts->no_program,
	    sizeof(facts->no_program)) || is_there(facts->no_program))
		facts->no_program[0] = '\0';
	while (walk_next(&walk))
		if (facts->unarchived++ == 0)
			snprintf(facts->unarchived_first,
			    sizeof(facts->unarchived_first), "%.*s",
			    (int)(strlen(walk.name) - strlen(".ready")),
			    walk.name);
	/* The cluster's own command tells the agent why it fails. */
	if (facts->unarchived > 0 && facts->archive_command[0] == '\0')
		postgres_archiver_reason(pg, facts->logged_error,
		    sizeof(facts->logged_error));
}

static void
look_at_slots(const struct postgres *pg, struct check_facts *facts)
{
	char errmsg[ERRMSG_MAX], *text;

	if (file_load(PATH_JOIN(pg->state_dir, SLOT_COPIES_FILE), &text,
		errmsg) != 0)
		return;
	snprintf(facts->slot_record, sizeof(facts->slot_record), "%s", text);
	free(text);
}

void
check_look_at_files(const struct postgres *pg, bool has_data,
    const char *state_dir, struct check_facts *facts)
{
	struct disks_look look;

	memset(&look, 0, sizeof(look));
	disks_measure(pg, has_data, state_dir, &look);
	memcpy(facts->disk, look.places, sizeof(facts->disk));
	facts->wal_needed = SPACE_SEGMENTS * look.segment_bytes;
	look_at_certificates(state_dir, facts);
	if (has_data) {
		memcpy(facts->start_conf, pg->start_conf,
		    sizeof(facts->start_conf));
		postgres_start_word(pg, facts->start_word,
		    sizeof(facts->start_word));
		look_at_conf(pg, facts);
		postgres_find_overrides(pg, facts->restore_command,
		    &facts->overrides);
		facts->untuned = tuning_is_missing(pg);
		look_at_archive(pg, facts);
		look_at_slots(pg, facts);
		starter_find("", pg->data_dir, facts->service,
		    sizeof(facts->service));
	}
	facts->files_known = true;
}

/*
 * The host is the server's own, so a name of it is resolved without the
 * network as a rule; a worker may wait for it anyway.  Only a SQLSTATE tells
 * a wrong password from a server without a free connection.
 */
static enum check_login
try_login(const struct postgres *pg, const char *password)
{
	char conninfo[POSTGRES_CONNINFO_MAX], errmsg[ERRMSG_MAX];
	/* As a standby comes: it needs no database. */
	struct sql_target target = { .conninfo = conninfo,
		.replication = "true", .password = password,
		.passfile = "/dev/null/none", .kind = SESSION_REPLICATION,
		.major = pg->major, .connect_ms = LOGIN_MS };
	PGconn *conn;

	if (postgres_conninfo(pg, pg->host, NULL, pg->port, "failoverd_check",
	    NULL, conninfo, errmsg) != 0)
		return LOGIN_NOT_TRIED;
	conn = sql_connect(&target, errmsg);
	if (conn == NULL)
		return strcmp(target.refusal, "28P01") == 0 ? LOGIN_REFUSED :
		    LOGIN_UNREACHABLE;
	PQfinish(conn);
	return LOGIN_ACCEPTED;
}

void
check_try_logins(const struct postgres *pg, const char *password,
    struct check_facts *facts)
{
	facts->login_without = (uint8_t)try_login(pg, "");
	if (facts->login_without == LOGIN_REFUSED && password[0] != '\0')
		facts->login_with = (uint8_t)try_login(pg, password);
}
