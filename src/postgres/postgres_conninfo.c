/*
 * postgres_conninfo.c - builds the connection strings for replication, and
 * chooses the root certificate that they name.
 */
#include "postgres/postgres_conninfo.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "core/offered_tls.h"
#include "core/quote.h"
#include "lib/fail.h"
#include "lib/path.h"

#define SAVED_ROOT "replication_root.crt"

const char *
postgres_tls_path(const struct postgres *pg, const char *file,
    char path[TLS_PATH_MAX])
{
	snprintf(path, TLS_PATH_MAX, "%s%s%.*s",
	    file[0] == '/' ? "" : pg->data_dir, file[0] == '/' ? "" : "/",
	    CONF_PATH_MAX, file);
	return path;
}

const char *
postgres_tls_in_data_dir(const struct postgres *pg, const char *path)
{
	const size_t len = strlen(pg->data_dir);

	if (path[0] == '\0' || strcmp(path, TLS_SYSTEM_ROOTS) == 0)
		return NULL;
	if (path[0] != '/')
		return path;
	return path_is_below(path, pg->data_dir) ?
	    path + len + strspn(path + len, "/") :
	    NULL;
}

const char *
postgres_tls_root(const struct postgres *pg, bool copying,
    char path[TLS_PATH_MAX])
{
	if (replication_tls_uses_server_ca(&pg->tls)) {
		snprintf(path, TLS_PATH_MAX, "%s/" TLS_CA_FILE, pg->state_dir);
		return path;
	}
	if (pg->tls.mode == SSLMODE_PREFER)
		return replication_tls_mode(&pg->tls) == SSLMODE_PREFER ?
		    "" :
		    TLS_NO_FILE;
	if (postgres_tls_in_data_dir(pg, pg->tls.rootcert) == NULL)
		return pg->tls.rootcert;
	if (!copying)
		return postgres_tls_path(pg, pg->tls.rootcert, path);
	snprintf(path, TLS_PATH_MAX, "%s/" SAVED_ROOT, pg->state_dir);
	return path;
}

/* Appends name='value' to a connection string.  Returns -1 if it does not fit. */
static int
put_option(char *text, size_t *len, const char *name, const char *value)
{
	const size_t size = POSTGRES_CONNINFO_MAX;

	*len += (size_t)snprintf(text + *len, size - *len,
	    "%s%s=", *len == 0 ? "" : " ", name);
	if (*len < size)
		*len += quote_text(QUOTE_CONNINFO, value, text + *len,
		    size - *len);
	return *len < size ? 0 : -1;
}

int
postgres_conninfo(const struct postgres *pg, const char *host,
    const char *address, const char *port, const char *application_name,
    const char *database, char *conninfo, char *errmsg)
{
	char constants[256], path[TLS_PATH_MAX];
	const char *root = postgres_tls_root(pg,
	    strcmp(application_name, CLONE_NAME) == 0, path);
	const unsigned mode = replication_tls_mode(&pg->tls);
	unsigned char number[sizeof(struct in6_addr)];
	size_t len = 0;

	/*
	 * With channel binding, the server that holds the certificate must prove
	 * that it knows the role's verifier.  libpq would reject the server CA's
	 * certificates if the user's home had the revocation list of another CA,
	 * and a server may reject a client certificate that libpq finds there.
	 */
	snprintf(constants, sizeof(constants),
	    " connect_timeout=5"
	    " tcp_user_timeout=5000 keepalives=1 keepalives_idle=2"
	    " keepalives_interval=1 keepalives_count=3 sslmode=%s"
	    " gssencmode=disable%s%s%s",
	    sslmode_name(mode),
	    mode != SSLMODE_PREFER ? " channel_binding=require" : "",
	    mode != pg->tls.mode ? " sslcert=" TLS_NO_FILE : "",
	    replication_tls_uses_server_ca(&pg->tls) ? " sslcrl=" TLS_NO_FILE :
						       "");
	if ((address == NULL || address[0] == '\0') &&
	    (inet_pton(AF_INET, host, number) == 1 ||
		inet_pton(AF_INET6, host, number) == 1))
		address = host;
	/* Pass hostaddr, because libpq's name lookup cannot be interrupted. */
	if (put_option(conninfo, &len, "host", host) != 0 ||
	    (address != NULL && address[0] != '\0' &&
		put_option(conninfo, &len, "hostaddr", address) != 0) ||
	    put_option(conninfo, &len, "port", port) != 0 ||
	    put_option(conninfo, &len, "user", REPLICATION_ROLE) != 0 ||
	    (database != NULL &&
		put_option(conninfo, &len, "dbname", database) != 0) ||
	    put_option(conninfo, &len, "passfile", pg->passfile) != 0 ||
	    put_option(conninfo, &len, "application_name", application_name) !=
		0 ||
	    (root[0] != '\0' &&
		put_option(conninfo, &len, "sslrootcert", root) != 0) ||
	    len + sizeof(constants) > POSTGRES_CONNINFO_MAX) {
		conninfo[0] = '\0';
		return fail(errmsg,
		    "the connection string for host \"%.200s\" is too long",
		    host);
	}
	memcpy(conninfo + len, constants, strlen(constants) + 1);
	return 0;
}

int
postgres_conninfo_of(const struct postgres *pg, const char *address,
    const char *application_name, char *conninfo, char *errmsg)
{
	char host[ADDRESS_MAX_LEN + 1], port[16];

	if (conf_split_address(address, "5432", host, sizeof(host), port,
		sizeof(port), errmsg) != 0)
		return -1;
	return postgres_conninfo(pg, host, NULL, port, application_name, NULL,
	    conninfo, errmsg);
}
