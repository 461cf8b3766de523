/*
 * certificate.h - the certificate of this node: renewed in time, and signed
 * for others by the coordinator.  When and for which key: renewal.h.
 */
#ifndef FAILOVERD_CERTIFICATE_H
#define FAILOVERD_CERTIFICATE_H

#include "consensus/coordinator.h"
#include "consensus/node_asker.h"
#include "net/tls.h"

struct certificate {
	struct local *local;
	const struct coordinator *coordinator;
	const struct node_asker *asker;
	struct ssl_ctx_st *ssl;		/* NULL before certificate_open() */
	int64_t begins_s, ends_s;	/* unix time */
	uint8_t key_hash[KEY_HASH_LEN];
	bool old_issuer;		/* not of the CA in force */
	bool asking;
	unsigned jobs;			/* under way in the worker */
	unsigned uses;			/* counts the changes of its files */
	bool ca_is_changing;		/* its files are being replaced */
	monotime_t ask_at;		/* not before */
	monotime_t look_at;		/* for one that was brought */
	monotime_t renewed;
	monotime_t key_since;		/* links made before show the old key */
	monotime_t link_at;		/* the next of them is made anew then */
};

/*
 * A TLS context with the files of this node; one that was being exchanged
 * when the agent ended is there as a whole, or not at all.  -1 with errmsg.
 */
int	certificate_open(struct certificate *own, char *errmsg);
/*
 * Is the CA kept elsewhere (init --external-ca)?  Then certificates are
 * brought, not made: secrets/ca.key says so in the place of a key.
 */
#define CERTIFICATE_ELSEWHERE	"The CA of this cluster is kept elsewhere.\n"
bool	certificate_is_external(const char *state_dir);
/* What that CA has to sign for this node: its key stays the same. */
int	certificate_request(const struct certificate *own, char csr[PEM_MAX],
	    char *errmsg);
/*
 * Installs what that CA has signed, with any intermediate certificates.  done is
 * called once, possibly from within; error is NULL if the certificate is in use.
 */
typedef void certificate_brought_fn(void *arg, const char *error);
void	certificate_bring(struct certificate *own, const char *cert,
	    certificate_brought_fn *done, void *arg);
/* For member `name`; key_hash gets what is to be pinned. */
int	certificate_sign(const struct certificate *own, const char *name,
	    const char *csr, char cert[PEM_MAX],
	    uint8_t key_hash[KEY_HASH_LEN], char *errmsg);
/*
 * The same for a member, by the coordinator.  A new key is agreed upon before
 * it gets a certificate: SIGN_LATER until then.
 */
enum signing { SIGNED, SIGN_LATER, SIGN_REFUSED };
enum signing certificate_renew(struct certificate *own,
	    const struct member *member, const char *csr, char cert[PEM_MAX],
	    char *errmsg);
/* Every beat: asks for a new one when it is time. */
void	certificate_turn(struct certificate *own);
void	certificate_fill_report(const struct certificate *own,
	    struct report *report);

#endif
