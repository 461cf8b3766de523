/*
 * check_tls.h - tries settings for TLS between members on this node.
 */
#ifndef FAILOVERD_CHECK_TLS_H
#define FAILOVERD_CHECK_TLS_H

#include <jansson.h>

#include "check/check.h"
#include "execute/server.h"

enum tls_purpose {
	TLS_WATCH, /* of settings in force; silent servers are passed over */
	TLS_CHANGE,	/* before a change; managed servers have to answer */
	TLS_ADOPTION,	/* like TLS_WATCH, and finds what is in use here */
	TLS_CERTIFICATE	/* only of the file that is to become ssl_cert_file */
};

struct tls_verdict {
	enum check_level level;
	bool own_files;		/* the cause is in this node's files */
	char text[ERRMSG_MAX];
	json_t *in_use;		/* tls_in_use_describe(), or NULL */
};

typedef void tls_verdict_fn(void *arg, const struct tls_verdict *verdict);

/* done is called once from the loop, unless -1 says that memory is short. */
int	check_tls(struct server *server, const struct replication_tls *tls,
	    enum tls_purpose purpose, const char *file, tls_verdict_fn *done,
	    void *arg);
/* On the coordinator: why that node failed its last check of TLS, or NULL. */
const char *check_tls_failure(const struct checker *checker, const char *node);

#endif
