/*
 * certificate.c - the certificate of this node: renewed in time, and signed
 * for others by the coordinator.
 *
 * A private key never leaves its host.  Must never give up a pair of key and
 * certificate that works before the next one has been tried.
 */
#include "certificate.h"

#include <errno.h>
#include <openssl/ssl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "control.h"
#include "fail.h"
#include "file.h"
#include "guests.h"
#include "liveness.h"
#include "log.h"
#include "renewal.h"
#include "tls.h"

#define AGAIN_MS	500	/* what was asked for is being agreed upon */
#define REFUSED_MS	10000
#define ELSEWHERE_MS	3600000	/* nobody here can sign; status warns */
#define BROUGHT_MS	5000	/* between two looks for what was brought */
#define LINK_MS		1000	/* between two links that are made anew */

#define CA		"tls/ca.crt"	/* all that are trusted */
#define CA_OWN		"secrets/ca.crt"	/* the one in force */
#define CERT		"tls/node.crt"
#define KEY		"tls/node.key"
#define NEXT		".next"

static void
path_of(const struct certificate *own, char path[CONF_PATH_MAX + 64],
    const char *name)
{
	conf_state_path(&own->local->conf, path, CONF_PATH_MAX + 64, name);
}

static bool
exists(const struct certificate *own, const char *name)
{
	char path[CONF_PATH_MAX + 64];

	path_of(own, path, name);
	return access(path, F_OK) == 0;
}

/* ---- the files ---- */

static SSL_CTX *
try_pair(const struct certificate *own, const char *cert_name,
    const char *key_name, char *errmsg)
{
	char ca[CONF_PATH_MAX + 64], cert[CONF_PATH_MAX + 64];
	char key[CONF_PATH_MAX + 64];

	path_of(own, ca, CA);
	path_of(own, cert, cert_name);
	path_of(own, key, key_name);
	return tls_context(ca, cert, key, own->local->conf.node, errmsg);
}

static int
put_in_place(const struct certificate *own, const char *next, const char *name,
    char *errmsg)
{
	char from[CONF_PATH_MAX + 64], to[CONF_PATH_MAX + 64];

	path_of(own, from, next);
	path_of(own, to, name);
	if (rename(from, to) != 0 && errno != ENOENT) {
		snprintf(errmsg, ERRMSG_MAX, "could not rename \"%s\": %s",
		    from, strerror(errno));
		return -1;
	}
	return file_sync_parent(to, errmsg);
}

/*
 * What lies beside the pair in use takes its place, if it is one that works.
 * The certificate last: it is there as long as this is not done.
 */
static SSL_CTX *
exchange(const struct certificate *own, char *errmsg)
{
	bool new_key = exists(own, KEY NEXT);
	SSL_CTX *ctx = try_pair(own, CERT NEXT, new_key ? KEY NEXT : KEY,
	    errmsg);

	/* A key that nobody has signed yet is no part of it. */
	if (ctx == NULL && new_key) {
		new_key = false;
		ctx = try_pair(own, CERT NEXT, KEY, errmsg);
	}
	if (ctx == NULL)
		return NULL;
	if ((!new_key || put_in_place(own, KEY NEXT, KEY, errmsg) == 0) &&
	    put_in_place(own, CERT NEXT, CERT, errmsg) == 0)
		return ctx;
	SSL_CTX_free(ctx);
	return NULL;
}

/* What is in use now, for renewal_next(). */
static void
note_dates(struct certificate *own)
{
	char path[CONF_PATH_MAX + 64], ca[CONF_PATH_MAX + 64];
	char errmsg[ERRMSG_MAX];

	path_of(own, path, CERT);
	if (tls_validity(path, &own->begins_s, &own->ends_s, errmsg) != 0 ||
	    tls_key_hash(path, own->key_hash, errmsg) != 0)
		log_error("join", "%s", errmsg);
	path_of(own, ca, CA_OWN);
	own->old_issuer = access(ca, F_OK) == 0 && !tls_is_issued_by(path, ca);
}

int
certificate_open(struct certificate *own, char *errmsg)
{
	char path[CONF_PATH_MAX + 64];

	if (exists(own, CERT NEXT)) {
		own->ssl = exchange(own, errmsg);
		if (own->ssl == NULL) {
			log_warning("join", "a new certificate was not taken: "
			    "%s", errmsg);
			path_of(own, path, CERT NEXT);
			unlink(path);
		}
	}
	if (own->ssl == NULL)
		own->ssl = try_pair(own, CERT, KEY, errmsg);
	if (own->ssl == NULL)
		return -1;
	own->guests->ssl = own->ssl;
	note_dates(own);
	return 0;
}

static void
use(struct certificate *own, SSL_CTX *ctx)
{
	SSL_CTX_free(own->ssl);
	own->ssl = ctx;
	peers_set_context(own->local->peers, ctx);
	own->guests->ssl = ctx;
	guests_follow(own->guests);
	note_dates(own);
}

int
certificate_reload(struct certificate *own, char *errmsg)
{
	SSL_CTX *ctx;

	if (own->local->peers == NULL)
		return 0;
	ctx = try_pair(own, CERT, KEY, errmsg);
	if (ctx == NULL)
		return -1;
	use(own, ctx);
	return 0;
}

/*
 * Of the operator's own CA, put beside the one in use.  For the same key: the
 * others know no other.
 */
static int
take_next(struct certificate *own, char *errmsg)
{
	SSL_CTX *ctx = try_pair(own, CERT NEXT, KEY, errmsg);

	if (ctx == NULL || put_in_place(own, CERT NEXT, CERT,
	    errmsg) != 0) {
		SSL_CTX_free(ctx);
		return -1;
	}
	use(own, ctx);
	log_info("join", "this node has taken the certificate that was put "
	    "beside the present one");
	local_ask_turn(own->local, TURN_REPORT);
	return 0;
}

static void
take_brought(struct certificate *own)
{
	char errmsg[ERRMSG_MAX];

	if (monotime_before(own->local->now, own->look_at))
		return;
	own->look_at = monotime_add_ms(own->local->now, BROUGHT_MS);
	if (!exists(own, CERT NEXT) ||
	    !certificate_is_external(own->local->conf.state_dir))
		return;
	if (take_next(own, errmsg) != 0)
		log_error("join", "the certificate that was put beside the "
		    "present one is not taken: %s", errmsg);
}

int
certificate_bring(struct certificate *own, const char *cert, char *errmsg)
{
	char path[CONF_PATH_MAX + 64];
	uint8_t key_hash[KEY_HASH_LEN];

	if (own->local->peers == NULL)
		return fail(errmsg, "this node is not a member yet");
	path_of(own, path, CA);
	if (strlen(cert) >= PEM_MAX)
		return fail(errmsg, "that is too long for a certificate");
	if (tls_judge_certificate(path, own->local->conf.node, cert, key_hash,
	    errmsg) != 0)
		return -1;
	if (memcmp(key_hash, own->key_hash, KEY_HASH_LEN) != 0)
		return fail(errmsg, "the certificate is for another key than "
		    "that of %s", own->local->conf.node);
	path_of(own, path, CERT NEXT);
	if (file_write_text(path, cert, errmsg) != 0)
		return -1;
	if (take_next(own, errmsg) == 0)
		return 0;
	unlink(path);
	return -1;
}

static void
install(struct certificate *own, const char *cert)
{
	uint8_t before[KEY_HASH_LEN];
	char path[CONF_PATH_MAX + 64], errmsg[ERRMSG_MAX];
	SSL_CTX *ctx;

	memcpy(before, own->key_hash, sizeof(before));
	path_of(own, path, CERT NEXT);
	if (file_write_text(path, cert, errmsg) != 0 ||
	    (ctx = exchange(own, errmsg)) == NULL) {
		log_error("join", "a new certificate was not taken: %s",
		    errmsg);
		unlink(path);
		return;
	}
	use(own, ctx);
	own->renewed = own->local->now;
	if (memcmp(before, own->key_hash, sizeof(before)) != 0)
		own->key_since = own->local->now;
	log_info("join", "this node has a new certificate%s",
	    monotime_diff_ms(own->local->now, own->key_since) ==
		    0 ?
		" and a new key" :
		"");
	local_ask_turn(own->local, TURN_REPORT);
}

/* ---- signing, as the coordinator ---- */

/*
 * While a CA fades, its word for the new one comes along: a member that was
 * away trusts nobody else.
 */
static void
add_cross(const struct certificate *own, char cert[PEM_MAX])
{
	char path[CONF_PATH_MAX + 64], cross[PEM_MAX], errmsg[ERRMSG_MAX];
	size_t len = strlen(cert);

	path_of(own, path, "secrets/ca.cross");
	if (own->local->state.secrets[SECRET_CA].fading && file_read_text(path,
	    cross, sizeof(cross), errmsg) == 0 &&
	    strlen(cross) < PEM_MAX - len)
		strcpy(cert + len, cross);
}

bool
certificate_is_external(const char *state_dir)
{
	char path[CONF_PATH_MAX + 64], text[PEM_MAX], errmsg[ERRMSG_MAX];
	bool external;

	snprintf(path, sizeof(path), "%s/secrets/ca.key", state_dir);
	external = file_read_text(path, text, sizeof(text), errmsg) == 0 &&
	    strcmp(text, CERTIFICATE_ELSEWHERE) == 0;
	explicit_bzero(text, sizeof(text));
	return external;
}

/* What came in the place of a request has been signed elsewhere. */
static int
take_signed(const struct certificate *own, const char *name, const char *text,
    char cert[PEM_MAX], uint8_t key_hash[KEY_HASH_LEN], char *errmsg)
{
	char ca[CONF_PATH_MAX + 64];

	cert[0] = '\0';
	if (strncmp(text, "-----BEGIN CERTIFICATE-----", 27) != 0) {
		snprintf(errmsg, ERRMSG_MAX, "the CA of this cluster is kept "
		    "elsewhere: on the host of %s run failover-provision "
		    "--make-request %s, and have that signed first", name,
		    name);
		return -1;
	}
	path_of(own, ca, CA_OWN);
	if (strlen(text) >= PEM_MAX) {
		snprintf(errmsg, ERRMSG_MAX, "the certificates of %s are too "
		    "long", name);
		return -1;
	}
	strcpy(cert, text);
	return tls_judge_certificate(ca, name, text, key_hash, errmsg);
}

int
certificate_sign(const struct certificate *own, const char *name,
    const char *csr, char cert[PEM_MAX], uint8_t key_hash[KEY_HASH_LEN],
    char *errmsg)
{
	char ca_key[CONF_PATH_MAX + 64], ca[CONF_PATH_MAX + 64];

	if (certificate_is_external(own->local->conf.state_dir))
		return take_signed(own, name, csr, cert, key_hash, errmsg);
	path_of(own, ca_key, "secrets/ca.key");
	path_of(own, ca, CA_OWN);
	if (tls_sign_request(ca_key, ca, name, csr, cert, key_hash,
	    errmsg) != 0)
		return -1;
	add_cross(own, cert);
	return 0;
}

/* One key at a time, so that no two nodes make their links anew together. */
static bool
another_is_changing(const struct certificate *own, const struct member *member)
{
	static const uint8_t none[KEY_HASH_LEN];
	uint32_t i;

	for (i = 0; i < own->local->state.member_count; i++) {
		const struct member *other = &own->local->state.members[i];

		if (other->id != member->id &&
		    memcmp(other->next_key, none, sizeof(none)) != 0 &&
		    liveness_of(&own->local->state, &own->coordinator->view,
			other->id, own->local->now) <= LIVENESS_LATE &&
		    view_of(&own->coordinator->view, other->id) != NULL)
			return true;
	}
	return false;
}

static void
offer_key(struct certificate *own, const struct member *member,
    const uint8_t key_hash[KEY_HASH_LEN])
{
	struct command command;

	memset(&command, 0, sizeof(command));
	command.type = CMD_MEMBER_KEY;
	command.time_us = clock_wall_us();
	command.u.key.id = member->id;
	command.u.key.change = KEY_OFFER;
	memcpy(command.u.key.hash, key_hash, KEY_HASH_LEN);
	raftio_propose(own->local->raftio, &command, NULL, NULL);
}

static void
say_renewed(struct certificate *own, const struct member *member)
{
	struct command command;

	memset(&command, 0, sizeof(command));
	command.type = CMD_EVENT;
	command.time_us = clock_wall_us();
	snprintf(command.why, sizeof(command.why), "%s has a new certificate",
	    member->name);
	raftio_propose(own->local->raftio, &command, NULL, NULL);
}

enum signing
certificate_renew(struct certificate *own, const struct member *member,
    const char *csr, char cert[PEM_MAX], char *errmsg)
{
	uint8_t key_hash[KEY_HASH_LEN];

	if (certificate_sign(own, member->name, csr, cert, key_hash,
	    errmsg) != 0)
		return SIGN_REFUSED;
	if (memcmp(member->key_hash, key_hash, KEY_HASH_LEN) == 0)
		say_renewed(own, member);
	if (state_key_is_known(member, key_hash))
		return SIGNED;
	if (member->key_ordered == 0) {
		snprintf(errmsg, ERRMSG_MAX, "no new key of %s is wanted",
		    member->name);
		return SIGN_REFUSED;
	}
	if (!another_is_changing(own, member))
		offer_key(own, member, key_hash);
	return SIGN_LATER;
}

/* ---- asking ---- */

static void
ask_again(struct certificate *own, uint32_t in_ms)
{
	own->ask_at = monotime_add_ms(own->local->now, in_ms);
}

static void
answered(void *arg, json_t *line)
{
	struct certificate *own = arg;
	const char *cert = json_string_value(json_object_get(json_object_get(
	    line, "data"), "cert"));
	const char *text = json_string_value(json_object_get(line, "text"));

	own->asking = false;
	own->local->now = monotime_now();
	if (cert != NULL)
		install(own, cert);
	else if (line != NULL && json_integer_value(json_object_get(line,
	    "exit")) != EXIT_DONE) {
		log_warning("join", "no new certificate for this node: %s",
		    text != NULL ? text : "no reason given");
		ask_again(own, REFUSED_MS);
	}
}

/* The request that is there already, so that its key stays the same. */
static int
make_request(const struct certificate *own, bool new_key, char csr[PEM_MAX],
    char *errmsg)
{
	char path[CONF_PATH_MAX + 64];

	path_of(own, path, new_key ? KEY NEXT : KEY);
	return !new_key || access(path, F_OK) == 0 ?
	    tls_repeat_request(own->local->conf.node, path, csr, errmsg) :
	    tls_make_request(own->local->conf.node, path, csr, errmsg);
}

int
certificate_request(const struct certificate *own, char csr[PEM_MAX],
    char *errmsg)
{
	return make_request(own, false, csr, errmsg);
}

static void
ask(struct certificate *own, const struct member *self, bool new_key)
{
	const char *coordinator = local_member_name(own->local,
	    local_coordinator(own->local));
	char csr[PEM_MAX], cert[PEM_MAX], errmsg[ERRMSG_MAX];
	enum signing done;

	if (certificate_is_external(own->local->conf.state_dir)) {
		ask_again(own, ELSEWHERE_MS);
		return;
	}
	ask_again(own, AGAIN_MS);
	if (coordinator == NULL)
		return;
	if (make_request(own, new_key, csr, errmsg) != 0) {
		log_error("join", "%s", errmsg);
		ask_again(own, REFUSED_MS);
		return;
	}
	if (local_coordinator(own->local) != self->id) {
		own->asking = true;
		node_ask(own->asker, coordinator, "sign",
		    json_pack("{s:s}", "csr", csr), answered, own);
		return;
	}
	if (!raftio_may_decide(own->local->raftio))
		return;
	done = certificate_renew(own, self, csr, cert, errmsg);
	if (done == SIGNED)
		install(own, cert);
	else if (done == SIGN_REFUSED) {
		log_warning("join", "no new certificate for this node: %s",
		    errmsg);
		ask_again(own, REFUSED_MS);
	}
}

/* ---- a new key, link by link ---- */

static bool
is_new_key(const struct certificate *own, const struct member *self)
{
	return memcmp(self->next_key, own->key_hash,
	    KEY_HASH_LEN) == 0;
}

/* One that still shows the old key; NULL = none does. */
static const struct agent_link *
old_link(const struct certificate *own)
{
	unsigned i;

	for (i = 0; i < own->local->link_count; i++)
		if (monotime_before(own->local->links[i].up_since,
		    own->key_since))
			return &own->local->links[i];
	return NULL;
}

static void
renew_links(struct certificate *own)
{
	const struct agent_link *link = old_link(own);

	if (link == NULL || monotime_before(own->local->now,
	    own->link_at))
		return;
	own->link_at = monotime_add_ms(own->local->now, LINK_MS);
	peers_close(own->local->peers, link->node, "this node has a new key");
}

void
certificate_turn(struct certificate *own)
{
	const struct member *self = state_member(&own->local->state,
	    local_self(own->local));
	struct renewal_facts facts;
	enum renewal next;

	if (self == NULL || own->local->peers == NULL ||
	    own->local->removed || local_is_behind(own->local))
		return;
	renew_links(own);
	take_brought(own);
	if (own->asking || monotime_before(own->local->now, own->ask_at))
		return;
	facts = (struct renewal_facts){
		.now_s = clock_wall_us() / 1000000,
		.begins_s = own->begins_s, .ends_s = own->ends_s,
		.renewed_ms = monotime_is_never(own->renewed) ? -1 :
		    monotime_diff_ms(own->local->now, own->renewed),
		.old_issuer = own->old_issuer,
		.key_ordered = self->key_ordered != 0,
		.key_is_new = is_new_key(own, self)
	};
	next = renewal_next(&facts);
	if (next != RENEWAL_NOTHING)
		ask(own, self, next == RENEWAL_KEY);
}

void
certificate_fill_report(const struct certificate *own, struct report *report)
{
	const struct member *self = state_member(&own->local->state,
	    local_self(own->local));

	report->certificate_ends_s = own->ends_s;
	/* Which CA is in force, its files may have yet to follow. */
	report->old_certificate = own->old_issuer ||
	    report->secrets_missing || report->next_missing;
	report->new_key = self != NULL && self->key_ordered != 0 &&
	    is_new_key(own, self) && old_link(own) == NULL;
}
