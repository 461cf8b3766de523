/*
 * certificate.c - the certificate of this node: renewed in time, and signed
 * for others by the coordinator.
 *
 * A private key never leaves its host.  The files are written by a worker; see
 * certificate_files.c.
 */
#include "membership/certificate.h"

#include <openssl/ssl.h>
#include <stdio.h>
#include <string.h>

#include "certificate_files.h"
#include "core/liveness.h"
#include "core/renewal.h"
#include "lib/background.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/log.h"
#include "net/control.h"
#include "net/tls.h"

#define AGAIN_MS	500	/* what was asked for is being agreed upon */
#define REFUSED_MS	10000
#define ELSEWHERE_MS	3600000	/* nobody here can sign; status warns */
#define BROUGHT_MS	5000	/* between two looks for what was brought */
#define LINK_MS		1000	/* between two links that are made anew */

#define CA_OWN		"secrets/ca.crt" /* the one in force */

/* ---- the files ---- */

static void
note(struct certificate *own, const struct certificate_files *files)
{
	own->ssl = files->ssl;
	own->begins_s = files->begins_s;
	own->ends_s = files->ends_s;
	memcpy(own->key_hash, files->key_hash, sizeof(own->key_hash));
	own->old_issuer = files->old_issuer;
}

int
certificate_open(struct certificate *own, char *errmsg)
{
	struct certificate_files files;

	if (certificate_files_recover(&own->local->conf, &files, errmsg) != 0)
		return -1;
	note(own, &files);
	return 0;
}

void
certificate_use(struct certificate *own, const struct certificate_files *files)
{
	SSL_CTX_free(own->ssl);
	own->uses++;
	note(own, files);
	peers_set_context(own->local->peers, files->ssl);
	local_ask_turn(own->local, TURN_REPORT);
}

/* Work on the files: run is called in a worker, then done in the loop. */
struct certificate_job {
	struct certificate *own;
	const struct conf *conf;
	void (*done)(struct certificate_job *job, const char *error);
	char text[PEM_MAX];		/* a certificate or a request */
	uint8_t key_hash[KEY_HASH_LEN]; /* of the key in use before */
	bool new_key;
	certificate_brought_fn *brought;
	void *arg;
	/* The results.  If there is a context in files, it is used. */
	struct certificate_files files;
	bool is_external; /* nobody here can sign */
};

static void
job_done(void *arg, const char *error)
{
	struct certificate_job *job = arg;

	job->own->jobs--;
	job->own->local->now = monotime_now();
	if (job->files.ssl != NULL)
		certificate_use(job->own, &job->files);
	job->done(job, error);
}

/* Copies job, of which done and the arguments are set. */
static void
job_begin(struct certificate *own, background_run_fn *run,
    struct certificate_job *job)
{
	job->own = own;
	job->conf = &own->local->conf;
	memcpy(job->key_hash, own->key_hash, sizeof(job->key_hash));
	own->jobs++;
	background_start(own->local->loop, NULL, WORKERS_STATE, run, job_done,
	    job, sizeof(*job));
}

static int
take_brought_run(void *arg, char *errmsg)
{
	struct certificate_job *job = arg;

	return certificate_files_install_next(job->conf, &job->files, errmsg);
}

static void
take_brought_done(struct certificate_job *job, const char *error)
{
	(void)job;
	if (error != NULL)
		log_error("join", "could not install the certificate from file "
		    "node.crt.next: %s", error);
}

static void
take_brought(struct certificate *own)
{
	if (monotime_before(own->local->now, own->look_at))
		return;
	own->look_at = monotime_add_ms(own->local->now, BROUGHT_MS);
	job_begin(own, take_brought_run,
	    &(struct certificate_job){ .done = take_brought_done });
}

static int
bring_run(void *arg, char *errmsg)
{
	struct certificate_job *job = arg;

	return certificate_files_import(
	    job->conf, job->text, job->key_hash, &job->files, errmsg);
}

static void
bring_done(struct certificate_job *job, const char *error)
{
	job->brought(job->arg, error);
}

void
certificate_bring(struct certificate *own, const char *cert,
    certificate_brought_fn *done, void *arg)
{
	struct certificate_job job = { .done = bring_done,
		.brought = done,
		.arg = arg };

	snprintf(job.text, sizeof(job.text), "%s", cert);
	if (own->local->peers == NULL)
		done(arg, "this node is not a member of the cluster yet");
	else if (strlen(cert) >= PEM_MAX)
		done(arg, "the node's TLS certificate is too long");
	else
		job_begin(own, bring_run, &job);
}

static int
install_run(void *arg, char *errmsg)
{
	struct certificate_job *job = arg;

	return certificate_files_install(
	    job->conf, job->text, &job->files, errmsg);
}

static void
install_done(struct certificate_job *job, const char *error)
{
	struct certificate *own = job->own;
	bool new_key = memcmp(job->key_hash, own->key_hash, KEY_HASH_LEN) != 0;

	if (error != NULL) {
		log_error(
		    "join", "could not install the new certificate: %s",
		    error);
		return;
	}
	own->renewed = own->local->now;
	if (new_key)
		own->key_since = own->local->now;
	log_info("join", "this node has a new certificate%s",
	    new_key ? " and a new key" : "");
}

static void
install(struct certificate *own, const char *cert)
{
	struct certificate_job job = { .done = install_done };

	snprintf(job.text, sizeof(job.text), "%s", cert);
	job_begin(own, install_run, &job);
}

/* ---- signing, as the coordinator ---- */

/*
 * Appends the certificates by which the earlier CAs vouch for the current one.  A
 * member that was away trusts only an earlier CA, and so does a removed one that
 * has yet to learn of force-quorum.
 */
static void
add_cross(const struct certificate *own, char cert[PEM_MAX])
{
	char cross[PEM_MAX], errmsg[ERRMSG_MAX];
	size_t len = strlen(cert);

	if (file_read_text(PATH_JOIN(own->local->conf.state_dir,
			       "secrets/ca.cross"),
		cross, sizeof(cross), errmsg) == 0 &&
	    strlen(cross) < PEM_MAX - len)
		strcpy(cert + len, cross);
}

bool
certificate_is_external(const char *state_dir)
{
	char text[PEM_MAX], errmsg[ERRMSG_MAX];
	bool external;

	external = file_read_text(PATH_JOIN(state_dir, "secrets/ca.key"), text,
		       sizeof(text), errmsg) == 0 &&
	    strcmp(text, CERTIFICATE_ELSEWHERE) == 0;
	explicit_bzero(text, sizeof(text));
	return external;
}

/* What came in the place of a request has been signed elsewhere. */
static int
take_signed(const struct certificate *own, const char *name, const char *text,
    char cert[PEM_MAX], uint8_t key_hash[KEY_HASH_LEN], char *errmsg)
{
	cert[0] = '\0';
	if (strncmp(text, "-----BEGIN CERTIFICATE-----", 27) != 0)
		return fail(errmsg,
		    "this cluster uses an external CA: first run "
		    "\"failover-provision --make-request %s\" on the host of "
		    "%s and have the CA sign the request",
		    name, name);
	if (strlen(text) >= PEM_MAX)
		return fail(errmsg, "the TLS certificates of %s are too long",
		    name);
	strcpy(cert, text);
	return tls_judge_certificate(PATH_JOIN(own->local->conf.state_dir,
					 CA_OWN),
	    name, text, key_hash, errmsg);
}

int
certificate_sign(const struct certificate *own, const char *name,
    const char *csr, char cert[PEM_MAX], uint8_t key_hash[KEY_HASH_LEN],
    char *errmsg)
{
	if (certificate_is_external(own->local->conf.state_dir))
		return take_signed(own, name, csr, cert, key_hash, errmsg);
	if (tls_sign_request(PATH_JOIN(own->local->conf.state_dir,
				 "secrets/ca.key"),
		PATH_JOIN(own->local->conf.state_dir, CA_OWN), name, csr, cert,
		key_hash, errmsg) != 0)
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

	if (own->ca_is_changing)
		return SIGN_LATER;
	if (certificate_sign(own, member->name, csr, cert, key_hash,
	    errmsg) != 0)
		return SIGN_REFUSED;
	if (memcmp(member->key_hash, key_hash, KEY_HASH_LEN) == 0)
		say_renewed(own, member);
	if (state_key_is_known(member, key_hash))
		return SIGNED;
	if (member->key_ordered == 0) {
		snprintf(errmsg, ERRMSG_MAX, "the certificate request has a "
		    "new key, but no key rotation was requested for %s",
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
	else if (line != NULL && json_number_of(line, "exit") != EXIT_DONE) {
		log_warning("join", "could not renew the certificate of this "
		    "node: %s",
		    text != NULL ? text : "no reason given");
		ask_again(own, REFUSED_MS);
	}
}

int
certificate_request(const struct certificate *own, char csr[PEM_MAX],
    char *errmsg)
{
	return certificate_files_request(&own->local->conf, false, csr, errmsg);
}

static void
have_signed(struct certificate *own, const char *csr)
{
	const struct member *self =
	    state_member(&own->local->state, local_self(own->local));
	const char *coordinator = local_member_name(own->local,
	    local_coordinator(own->local));
	char cert[PEM_MAX], errmsg[ERRMSG_MAX];
	enum signing done;

	if (self == NULL || coordinator == NULL)
		return;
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
		log_warning("join", "could not renew the certificate of this "
		    "node: %s",
		    errmsg);
		ask_again(own, REFUSED_MS);
	}
}

static int
ask_run(void *arg, char *errmsg)
{
	struct certificate_job *job = arg;

	job->is_external = certificate_is_external(job->conf->state_dir);
	if (job->is_external)
		return 0;
	return certificate_files_request(
	    job->conf, job->new_key, job->text, errmsg);
}

static void
ask_done(struct certificate_job *job, const char *error)
{
	if (job->is_external)
		ask_again(job->own, ELSEWHERE_MS);
	else if (error != NULL) {
		log_error("join", "%s", error);
		ask_again(job->own, REFUSED_MS);
	} else
		have_signed(job->own, job->text);
}

static void
ask(struct certificate *own, bool new_key)
{
	struct certificate_job job = { .done = ask_done, .new_key = new_key };

	ask_again(own, AGAIN_MS);
	if (local_coordinator(own->local) != 0)
		job_begin(own, ask_run, &job);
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
	peers_close(own->local->peers, link->node, "this node has a new TLS "
	    "key");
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
	if (own->jobs > 0)
		return;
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
		ask(own, next == RENEWAL_KEY);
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
