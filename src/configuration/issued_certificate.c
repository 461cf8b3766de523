/*
 * issued_certificate.c - issues, renews and removes the certificate of this node's
 * PostgreSQL.
 *
 * The key and the certificate share a file, so that one rename replaces both.  No
 * failure here may keep PostgreSQL from starting.
 */
#include "configuration/issued_certificate.h"

#include <unistd.h>

#include "configuration/trial_start.h"
#include "core/texts.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/secret_file.h"
#include "net/server_ca.h"
#include "postgres/postgres_tls.h"

struct issue_plan {
	bool is_wanted, is_usable, is_due;
	char names[2 * SETTING_LINE_MAX];
	/* The file begins with the names, which OpenSSL skips. */
	char text[2 * PEM_MAX];
};

static void
make_plan(const struct postgres *pg, const struct certificate_order *order,
    struct issue_plan *plan)
{
	char old[sizeof(plan->text)] = "", ip[46] = "", errmsg[ERRMSG_MAX];
	const bool exists = access(TLS_ISSUED_PATH(pg), F_OK) == 0;
	enum tls_source source;

	*plan = (struct issue_plan){ 0 };
	if (!exists && order->ca[0] == '\0')
		return;
	source = postgres_tls_source(pg);
	plan->is_wanted = order->ca[0] != '\0' && source != TLS_SOURCE_USER &&
	    (source != TLS_SOURCE_OFF || order->overrides_off);
	plan->is_usable = exists &&
	    !file_read_text(TLS_ISSUED_PATH(pg), old, sizeof(old), errmsg) &&
	    secret_file_check(TLS_ISSUED_PATH(pg), geteuid(),
		SECRET_FILE_STRICT, errmsg, NULL) == 0 &&
	    server_ca_accepts(NULL, old);
	/* An agent that has just started has not heard from failover-ip yet. */
	if (sscanf(order->virtual_ip, "%45s", ip) != 1)
		(void)sscanf(old, "virtual_ip=%45[0-9a-f.:]", ip);
	text_append(plan->names, sizeof(plan->names),
	    "%s,%s,%s,%s," SERVER_LOCAL_NAMES "," SERVER_ONLY_ADDRESS,
	    order->node, pg->host, order->names, ip);
	text_append(plan->text, sizeof(plan->text), "virtual_ip=%s\nnames=%s\n",
	    ip, plan->names);
	if (plan->is_wanted)
		plan->is_due = !plan->is_usable ||
		    !text_starts(old, plan->text) ||
		    !server_ca_accepts(order->ca, old);
	else
		plan->is_due = exists &&
		    !(plan->is_usable && source == TLS_SOURCE_MISSING);
}

bool
issued_certificate_is_due(const struct postgres *pg,
    const struct certificate_order *order)
{
	struct issue_plan plan;

	make_plan(pg, order, &plan);
	return plan.is_due;
}

/*
 * Members may trust only the present certificate.  And ssl = on brings the user's
 * other TLS settings into effect, and needs a server that was built with it.
 */
static int
try_first_use(const struct postgres *pg, const char *path, char *errmsg)
{
	json_auto_t *values = NULL;

	if (pg->tls.mode != SSLMODE_PREFER &&
	    postgres_tls_check_users_files(pg, errmsg) == 0 &&
	    postgres_tls_check_certificate(pg, path, NULL, errmsg) != 0)
		return -1;
	values = json_pack("{s:s,s:s,s:s}", "ssl", "on", "ssl_cert_file", path,
	    "ssl_key_file", path);
	return trial_start_settings(pg, values, errmsg);
}

static int
issue(const struct postgres *pg, const struct certificate_order *order,
    struct issue_plan *plan, char *errmsg)
{
	const char *next = PATH_JOIN(pg->state_dir, TLS_ISSUED_FILE ".next");
	char pem[PEM_MAX];

	if (server_ca_issue(order->ca, order->node, plan->names, pem, errmsg))
		return -1;
	text_append(plan->text, sizeof(plan->text), "%s", pem);
	if (file_write_text(next, plan->text, errmsg) != 0 ||
	    (!postgres_tls_is_issued(pg) && try_first_use(pg, next, errmsg)) ||
	    file_rename_unsynced(next, TLS_ISSUED_PATH(pg), errmsg) != 0) {
		(void)unlink(next);
		return -1;
	}
	log_info("conf", "issued a certificate for PostgreSQL");
	return 0;
}

bool
issued_certificate_update(const struct postgres *pg,
    const struct certificate_order *order)
{
	const char *error_file = PATH_JOIN(pg->run_dir, ISSUED_ERROR_FILE);
	char errmsg[ERRMSG_MAX];
	struct issue_plan plan;

	make_plan(pg, order, &plan);
	if (!plan.is_due)
		return false;
	if (plan.is_wanted && issue(pg, order, &plan, errmsg) != 0) {
		log_warning("conf",
		    "could not give PostgreSQL a certificate: %s", errmsg);
		(void)file_replace_unsynced(error_file, errmsg, 0600, NULL);
		return !plan.is_usable && unlink(TLS_ISSUED_PATH(pg)) == 0;
	}
	(void)unlink(error_file);
	return plan.is_wanted || unlink(TLS_ISSUED_PATH(pg)) == 0;
}
