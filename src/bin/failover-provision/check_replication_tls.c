/*
 * check_replication_tls.c - checks that a new node can offer and verify the TLS
 * that the cluster requires for replication, and whether a standby being
 * adopted uses stricter TLS than the cluster.
 *
 * Must never change anything on the host.
 */
#include "job.h"

#include "config.h"
#include "core/offered_tls.h"
#include "core/typed.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "postgres/postgres_tls.h"
#include "postgres/tls_in_use.h"

#define HANDSHAKE_MS 4000

/*
 * Tries a TLS handshake with the PostgreSQL of each member.  A member that is
 * down is not an error, so that it cannot block the new node.
 */
static int
try_members(const struct job *job, const struct postgres *pg,
    struct tls_servers *servers, char *errmsg)
{
	const struct tls_server *failed;

	tls_servers_from_json(servers, json_object_get(job->facts, "servers"));
	failed = postgres_tls_handshake(pg, servers, HANDSHAKE_MS);
	return failed != NULL ? fail(errmsg, "%s", failed->error) : 0;
}

static int
try_configured(const struct job *job, const struct postgres *pg, char *errmsg)
{
	const bool gets_one = json_flag(job->facts, "issued") &&
	    postgres_tls_source(pg) != TLS_SOURCE_USER;
	struct tls_servers servers;

	return !gets_one && postgres_tls_check_files(pg, errmsg) != 0 ?
	    -1 :
	    try_members(job, pg, &servers, errmsg);
}

/*
 * Returns the path that a setting such as ssl_cert_file has on the source.
 * Returns NULL if the file is inside the source's data directory or is not
 * configured.
 */
static const char *
source_file(const struct job *job, const char *setting)
{
	return json_text_or(json_find(json_object_get(job->facts, "files"),
				"setting", setting),
	    "path", NULL);
}

static int
try_clone(const struct job *job, const struct postgres *pg, char *errmsg)
{
	const char *file = source_file(job, "ssl_cert_file");
	struct tls_servers servers;
	unsigned i;

	if (postgres_tls_in_data_dir(pg, pg->tls.rootcert) != NULL)
		return fail(errmsg,
		    "the root certificate \"%s\" is in the data directory, "
		    "which has not been copied yet; set " SETTING_SSLROOTCERT
		    " to a file outside the data directory",
		    pg->tls.rootcert);
	if (!config_is_of_source(job))
		return try_configured(job, pg, errmsg);
	if (try_members(job, pg, &servers, errmsg) != 0)
		return -1;
	if (json_flag(job->facts, "issued"))
		return 0;
	if (file != NULL)
		return postgres_tls_check_certificate(pg, file,
		    source_file(job, "ssl_ca_file"), errmsg);
	for (i = 0; i < servers.count && pg->tls.mode == SSLMODE_VERIFY_FULL;
	     i++)
		if (servers.each[i].result == HANDSHAKE_OK &&
		    !servers.each[i].names_this_host)
			return fail(errmsg,
			    "the certificate of %s would be copied with the "
			    "data directory, but does not include the host "
			    "name \"%s\"; set ssl_cert_file and ssl_key_file "
			    "to files outside the data directory",
			    servers.each[i].name, pg->host);
	return 0;
}

/*
 * Describes the TLS settings that the standby uses now.  Adds the keys
 * "possible", the strictest settings that work on this host, and "why", the
 * reason why stricter settings do not.
 */
static json_t *
describe_standby(const struct job *job, const struct postgres *pg)
{
	json_t *use = tls_in_use_describe(pg);
	struct postgres trial = *pg;
	char errmsg[ERRMSG_MAX];

	trial.tls = replication_tls_from_json(use);
	while (replication_tls_strength(&trial.tls) >
		replication_tls_strength(&pg->tls) &&
	    try_configured(job, &trial, errmsg) != 0) {
		json_object_set_new(use, "why", control_text(errmsg));
		replication_tls_weaken(&trial.tls);
	}
	json_object_set_new(use, "possible", replication_tls_json(&trial.tls));
	return use;
}

/*
 * Refuses a standby that joins with a token if it uses stricter TLS than the
 * cluster.  The cluster's settings would have to be raised, and a token does
 * not entitle its holder to change them.
 */
static void
report_to_token_holder(const json_t *use, const struct replication_tls *cluster,
    struct findings *findings)
{
	const struct replication_tls used = replication_tls_from_json(use);
	char hint[2 * ERRMSG_MAX], quoted[4 * sizeof(used.rootcert) + 4];
	const json_t *line;
	size_t i;

	json_array_foreach(json_object_get(use, "not_kept"), i, line)
		finding_warn(findings, NULL, "%s", json_string_value(line));
	if (replication_tls_strength(&used) <=
	    replication_tls_strength(cluster))
		return;
	snprintf(hint, sizeof(hint),
	    "Either join with --observe and then run \"failoverctl adopt\", or "
	    "first run this command on a member: failoverctl config "
	    "set " SETTING_SSLMODE "=%s%s%s",
	    sslmode_name(used.mode),
	    used.rootcert[0] != '\0' ? " " SETTING_SSLROOTCERT "=" : "",
	    used.rootcert[0] != '\0' ?
		typed_quote(used.rootcert, quoted, sizeof(quoted)) :
		"");
	finding_fail(findings, hint,
	    "this standby %s, but the cluster's members use sslmode=%s",
	    json_text(use, "evidence"), sslmode_name(cluster->mode));
}

json_t *
check_replication_tls(const struct job *job, struct findings *findings)
{
	json_t *cluster = json_object_get(job->facts, "tls"), *use;
	const struct replication_tls tls = replication_tls_from_json(cluster);
	char errmsg[ERRMSG_MAX];
	struct postgres pg;

	if (!job->conf.has_postgresql || job->observe || job->resumed ||
	    (!job->adopt && tls.mode == SSLMODE_PREFER))
		return NULL;
	if (postgres_locate(&pg, &job->conf, errmsg) != 0) {
		if (findings->failed == 0)
			finding_warn(findings, NULL,
			    "could not check TLS for replication: %s", errmsg);
		return NULL;
	}
	pg.tls = tls;
	pg.major = (unsigned)job->pg_major;
	/* The new node gets the server CA, and one of its certificates. */
	pg.tls.offered = SSLMODE_PREFER;
	if (replication_tls_uses_server_ca(&tls) &&
	    (!job->adopt || postgres_tls_source(&pg) == TLS_SOURCE_NONE))
		pg.tls = (struct replication_tls){ .mode = SSLMODE_REQUIRE };
	if (tls.mode != SSLMODE_PREFER &&
	    (job->adopt ? try_configured : try_clone)(job, &pg, errmsg) != 0)
		finding_fail(findings, TLS_HINT_PAGE,
		    SETTING_SSLMODE "=%s would not work on this host: %s",
		    sslmode_name(tls.mode), errmsg);
	else if (tls.mode != SSLMODE_PREFER)
		finding_pass(findings, SETTING_SSLMODE "=%s works on this host",
		    sslmode_name(tls.mode));
	if (!job->adopt)
		return NULL;
	use = describe_standby(job, &pg);
	if (job->by_person)
		report_to_token_holder(use, &tls, findings);
	return json_pack("{s:O?,s:o}", "cluster", cluster, "in_use", use);
}
