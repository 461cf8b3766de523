/*
 * check_tls.h - tests on this node the TLS settings for replication between
 * members.
 */
#ifndef FAILOVERD_CHECK_TLS_H
#define FAILOVERD_CHECK_TLS_H

#include <jansson.h>

#include "checks/check.h"
#include "execute/server.h"

enum tls_purpose {
	/* check the current settings; skip servers that do not answer */
	TLS_WATCH,
	/* check proposed settings; managed servers must answer */
	TLS_CHANGE,
	/* like TLS_WATCH, and also detect this node's existing TLS setup */
	TLS_ADOPTION,
	/* like TLS_WATCH, but without the certificate that the cluster issued */
	TLS_NOT_ISSUED,
	TLS_CERTIFICATE /* check only the file that will become ssl_cert_file */
};

struct tls_verdict {
	enum check_level level;
	/* the problem is in this node's own TLS files */
	bool own_files;
	char text[ERRMSG_MAX];
	json_t *in_use; /* result of tls_in_use_describe(), or NULL */
};

typedef void tls_verdict_fn(void *arg, const struct tls_verdict *verdict);

/*
 * Starts a TLS check and calls done once, from the loop.  Returns -1 without
 * calling done if out of memory.
 */
int check_tls(struct server *server, const struct replication_tls *tls,
    enum tls_purpose purpose, const char *file, tls_verdict_fn *done,
    void *arg);
/*
 * On the coordinator, returns the reason why a node failed its last TLS check.
 * Returns NULL if the node did not fail.
 */
const char *check_tls_failure(const struct checker *checker, const char *node);

/*
 * Notes the findings about the certificate that PostgreSQL presents.  Returns
 * {"address", "named"} for the virtual IP, or NULL if that is "".
 */
json_t *check_tls_note_presented(struct checker *checker,
    const char *virtual_ip);
void check_tls_lacks_name(struct check_finding *finding, const char *name);

#endif
