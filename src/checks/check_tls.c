/*
 * check_tls.c - tests on this node the TLS settings for replication between
 * members.
 *
 * After a failover any data node may stream from any other, so each node checks
 * its own files and connects to every data node.
 */
#include "checks/check_tls.h"

#include <string.h>

#include "checker.h"
#include "checks/check_round.h"
#include "core/offered_tls.h"
#include "core/shorten.h"
#include "execute/server_certificate.h"
#include "lib/background.h"
#include "postgres/postgres_tls.h"
#include "postgres/tls_in_use.h"

#define WATCH_MS   1500
#define CHANGE_MS  8000
#define WARN_DAYS  14
#define RENEW_DAYS 30
#define RENEW_HINT "Renew it, and run \"failoverctl reload\"."
#define SEE_PAGE   "See SERVER CERTIFICATES in failover-configuration(7)."

struct tls_trial {
	struct postgres pg;
	enum tls_purpose purpose;
	char node[NAME_MAX_LEN + 1], file[CONF_PATH_MAX];
	struct tls_servers servers;
	struct tls_verdict verdict;
	tls_verdict_fn *done;
	void *arg;
};

static const struct tls_server *
own_server(const struct tls_trial *trial)
{
	unsigned i;

	for (i = 0; i < trial->servers.count; i++)
		if (strcmp(trial->servers.each[i].name, trial->node) == 0)
			return &trial->servers.each[i];
	return NULL;
}

/*
 * Tries a TLS handshake with every server.  In the periodic check, a problem on
 * another node is only a warning for this node.
 */
static enum check_level
try_servers(struct tls_trial *trial, char *text)
{
	const bool change = trial->purpose == TLS_CHANGE;
	const struct tls_server *failed = postgres_tls_handshake(&trial->pg,
	    &trial->servers, change ? CHANGE_MS : WATCH_MS);
	const struct tls_server *own = own_server(trial);

	if (own != NULL && own->result == HANDSHAKE_FAILED)
		failed = own;
	if (failed != NULL) {
		shorten_copy(text, ERRMSG_MAX, failed->error);
		return failed == own || trial->purpose != TLS_WATCH ?
		    CHECK_FAIL :
		    CHECK_WARN;
	}
	if (own != NULL && own->days_left < WARN_DAYS) {
		snprintf(text, ERRMSG_MAX,
		    "PostgreSQL's certificate or its CA expires within %d "
		    "day%s",
		    own->days_left + 1, own->days_left == 0 ? "" : "s");
		return CHECK_WARN;
	}
	snprintf(text, ERRMSG_MAX,
	    "this node supports the configured replication sslmode as both "
	    "server and client");
	return CHECK_PASS;
}

static int
trial_run(void *job, char *errmsg)
{
	struct tls_trial *trial = job;
	struct tls_verdict *verdict = &trial->verdict;
	const struct postgres *pg = &trial->pg;
	int result;

	(void)errmsg;
	if (trial->purpose == TLS_ADOPTION)
		verdict->in_use = tls_in_use_describe(pg);
	if (pg->tls.mode == SSLMODE_PREFER)
		return 0;
	if (trial->purpose == TLS_CERTIFICATE)
		result = postgres_tls_check_certificate(pg, trial->file, NULL,
		    verdict->text);
	else if (trial->purpose == TLS_NOT_ISSUED)
		result = postgres_tls_check_users_files(pg, verdict->text);
	else
		result = postgres_tls_check_files(pg, verdict->text);
	verdict->own_files = result != 0;
	if (verdict->own_files)
		verdict->level = CHECK_FAIL;
	else if (trial->purpose != TLS_CERTIFICATE)
		verdict->level = try_servers(trial, verdict->text);
	/*
	 * The user may have renewed the root certificate since PostgreSQL
	 * started, so refresh failoverd's copy.
	 */
	if (trial->purpose == TLS_WATCH && !verdict->own_files)
		postgres_tls_save_root(pg);
	return 0;
}

static void
trial_done(void *job, const char *error)
{
	struct tls_trial *trial = job;

	(void)error;
	trial->done(trial->arg, &trial->verdict);
	json_decref(trial->verdict.in_use);
}

/*
 * Lists the servers to connect to.  An observed server need not answer, because
 * it may have been stopped along with its previous manager just before
 * adoption.  The agent on that node still checks the server's files.
 */
static void
list_servers(struct tls_trial *trial, const struct state *state)
{
	json_auto_t *servers = tls_servers_json(state);
	struct tls_server *server;
	unsigned i;

	tls_servers_from_json(&trial->servers, servers);
	for (i = 0; i < trial->servers.count; i++) {
		server = &trial->servers.each[i];
		server->must_answer = trial->purpose == TLS_CHANGE &&
		    state_member_named(state, server->name)->phase ==
			MEMBER_READY;
	}
}

int
check_tls(struct server *server, const struct replication_tls *tls,
    enum tls_purpose purpose, const char *file, tls_verdict_fn *done, void *arg)
{
	struct tls_trial trial = {
		.pg = server->pg, .purpose = purpose, .done = done, .arg = arg
	};

	trial.pg.tls = *tls;
	trial.pg.tls.offered = server->local->state.settings.tls.offered;
	memcpy(trial.node, server->local->conf.node, sizeof(trial.node));
	snprintf(trial.file, sizeof(trial.file), "%s", file);
	list_servers(&trial, &server->local->state);
	if (!background_try(server->local->loop, NULL, WORKERS_INSPECT,
		trial_run, trial_done, &trial, sizeof(trial)))
		return -1;
	return 0;
}

const char *
check_tls_failure(const struct checker *checker, const char *node)
{
	const struct round_finding *found = check_watch_next(checker, node,
	    CHECK_TLS, NULL);

	if (checker->local->state.settings.tls.mode == SSLMODE_PREFER ||
	    found == NULL || found->finding.level != CHECK_FAIL)
		return NULL;
	return found->finding.text;
}

/* ---- the certificate that applications see ---- */

static void
note_validity(struct checker *checker, const struct certificate_facts *facts)
{
	const enum check_id id = CHECK_SERVER_CERTIFICATE;
	const struct settings *settings = &checker->local->state.settings;
	const X509 *cert = facts->presented;
	int life = 0, days = 0, seconds = 0;

	if (cert != NULL) {
		ASN1_TIME_diff(&life, &seconds, X509_get0_notBefore(cert),
		    X509_get0_notAfter(cert));
		ASN1_TIME_diff(&days, &seconds, NULL, X509_get0_notAfter(cert));
	}
	if (facts->error[0] != '\0' && !facts->is_users)
		check_note(checker, id, CHECK_WARN,
		    "Correct the problem and run \"failoverctl reload\".",
		    "could not give PostgreSQL a certificate: %s",
		    facts->error);
	else if (days < 0 || seconds < 0)
		check_note(checker, id, CHECK_WARN, RENEW_HINT,
		    "PostgreSQL's certificate has expired");
	/* Short-lived certificates are usually renewed with a third to go. */
	else if (days < RENEW_DAYS && days < life / 4)
		check_note(checker, id, CHECK_WARN, RENEW_HINT,
		    "PostgreSQL's certificate expires within %d day%s",
		    days + 1, days == 0 ? "" : "s");
	else if (facts->is_users && settings->server_certificates == SWITCH_ON)
		check_note(checker, id, CHECK_WARN,
		    "Remove ssl, ssl_cert_file and ssl_key_file. " SEE_PAGE,
		    "server_certificates is on, but PostgreSQL keeps your own "
		    "TLS settings");
	else if (cert == NULL && !facts->offer.is_unknown &&
	    replication_tls_is_auto(&settings->tls) &&
	    (settings->tls.ca[0] != '\0' || !settings->server_certificates))
		check_note(checker, id, CHECK_WARN,
		    "Remove ssl = off, and set server_certificates=auto. To "
		    "accept this, set " SETTING_SSLMODE "=prefer.",
		    "PostgreSQL offers no TLS, so its WAL and queries travel "
		    "in clear text");
	else if (cert != NULL)
		check_note(checker, id, CHECK_PASS, "",
		    "PostgreSQL's certificate is valid for another %d days",
		    days);
}

void
check_tls_lacks_name(struct check_finding *finding, const char *name)
{
	*finding = (struct check_finding){ .level = CHECK_WARN,
		.fix = "Install a certificate with that name. " SEE_PAGE };
	shorten_format(finding->text, sizeof(finding->text),
	    "PostgreSQL has no certificate for \"%s\", so clients with "
	    "sslmode=verify-full would reject this node",
	    name);
}

json_t *
check_tls_note_presented(struct checker *checker, const char *virtual_ip)
{
	const struct certificate_facts *facts =
	    server_certificate_facts(checker->server);
	const char *names = checker->local->state.settings.server_names;
	X509 *cert = facts != NULL ? facts->presented : NULL;
	char name[ADDRESS_MAX_LEN + 1];

	checker->notes[CHECK_SERVER_CERTIFICATE].level = CHECK_NONE;
	checker->notes[CHECK_SERVER_NAME].level = CHECK_NONE;
	if (facts == NULL)
		return NULL;
	note_validity(checker, facts);
	while (settings_next_name(&names, name))
		if (cert == NULL || !postgres_tls_names_host(cert, name))
			check_tls_lacks_name(&checker->notes[CHECK_SERVER_NAME],
			    name);
	if (virtual_ip[0] == '\0' ||
	    checker->notes[CHECK_SERVER_NAME].level != CHECK_NONE)
		return NULL;
	return json_pack("{s:s,s:b}", "address", virtual_ip, "named",
	    cert != NULL && postgres_tls_names_host(cert, virtual_ip));
}
