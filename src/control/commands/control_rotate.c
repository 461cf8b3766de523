/*
 * control_rotate.c - new secrets and keys, by order of the operator.
 *
 * The coordinator makes the secret and has its mark agreed upon; every agent
 * then fetches it, and decide_secret.c says when it is in force.  The node
 * that was asked watches that in its own copy of the state.  Must never put a
 * secret into an answer.
 */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "../control_internal.h"
#include "core/texts.h"
#include "checks/check.h"
#include "lib/file.h"
#include "membership/certificate.h"
#include "membership/secrets.h"
#include "net/password.h"
#include "net/tls.h"
#include "lib/child.h"

#define WATCH_MS	60000
#define KEYGEN_MS	20000
#define CROSSES_KEPT	5	/* with a node's certificate they fit PEM_MAX */
#define CONTINUES                                                              \
	"The rotation continues in the background; \"failoverctl events\" "    \
	"shows when it is done."

/* ---- watching ---- */

/* Members of the list whose new key is not the pinned one yet. */
static unsigned
keys_left(const struct state *state, const json_t *members, char *names,
    size_t size)
{
	const struct member *member;
	const json_t *id;
	unsigned left = 0;
	size_t i;

	names[0] = '\0';
	json_array_foreach(members, i, id) {
		member = state_member(state,
		    (uint32_t)json_integer_value(id));
		if (member == NULL || member->key_ordered == 0)
			continue;
		text_join(names, size, ", ", "%s", member->name);
		left++;
	}
	return left;
}

static void
watch_keys(struct request *r, const json_t *members, uint64_t entry)
{
	char names[128];

	/* The coordinator's answer may be here before the entry that orders. */
	if (r->local->state.applied < entry) {
		snprintf(names, sizeof(names), "each selected node");
	} else if (keys_left(&r->local->state, members, names,
	    sizeof(names)) == 0) {
		request_result(r, EXIT_DONE,
		    json_array_size(members) == 1 ?
			"the node has a new key and certificate; the old key "
			"is no "
			"longer accepted" :
			"all reachable nodes have new keys "
			"and certificates; the old keys are no longer accepted",
		    NULL, NULL);
		return;
	}
	request_still_waits(r, WATCH_MS, CONTINUES,
	    "waiting for the new key of %s", names);
}

/* ---- does the primary take the new password? ---- */

struct login {
	struct postgres pg;		/* where it is, and no more */
	char password[64];
	struct check_facts facts;
};

static void
login_run(void *memory)
{
	struct login *login = memory;

	check_try_logins(&login->pg, login->password, &login->facts);
	explicit_bzero(login->password, sizeof(login->password));
}

static void
login_done(struct request *r)
{
	const struct login *login = r->memory;

	r->has_seen_effect = login->facts.login_with == LOGIN_ACCEPTED;
}

/* One login at a time; what it finds is looked at the next turn. */
static void
ask_primary(struct request *r, const struct member *primary)
{
	struct login *login = request_memory(r, sizeof(*login));
	char errmsg[ERRMSG_MAX];

	if (conf_split_address(primary->pg_address, "5432", login->pg.host,
		sizeof(login->pg.host), login->pg.port, sizeof(login->pg.port),
		errmsg) == 0 &&
	    password_read(&r->local->conf, login->password,
		sizeof(login->password), errmsg) == 0)
		request_in_worker(r, WORKERS_NETWORK, login_run, login_done);
}

/*
 * Every member has it, but only the server can say that it counts: until then
 * no standby that connects anew would be let in.
 */
static bool
is_taken(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct reign *reign = state_reign(state);
	const struct member *primary = reign == NULL ? NULL :
	    state_member(state, reign->primary_id);

	/* A witness is let in by no PostgreSQL. */
	if (primary == NULL || !r->local->conf.has_postgresql ||
	    r->has_seen_effect)
		return true;
	request_progress(r, PATH_FORMAT("waiting for PostgreSQL on %s to "
	    "accept the new replication password", primary->name));
	if (request_has_waited(r, WATCH_MS))
		request_fail(r,
		    "Run failoverctl check to see why. The change is retried "
		    "automatically.",
		    "PostgreSQL on %s does not accept the new replication "
		    "password, so standbys cannot reconnect",
		    primary->name);
	else if (r->pending == 0)
		ask_primary(r, primary);
	return false;
}

/* ---- watching a secret ---- */

static void
watch_secret(struct request *r, unsigned kind, uint64_t mark, uint64_t entry)
{
	const struct secret *secret = &r->local->state.secrets[kind];

	if (secret->mark == mark &&
	    r->membership->secrets.seen >= secret->index) {
		if (kind == SECRET_PASSWORD && !is_taken(r))
			return;
		if (kind == SECRET_SSH_KEY)
			request_set_data(r, json_pack("{s:o}",
			    "authorized_keys",
			    control_authorized_keys(r->local)));
		request_done(r, kind == SECRET_CA &&
		    r->local->state.dropped_count > 0 ? "The previous CA stays "
		    "trusted until you remove the nodes that force-quorum has "
		    "dropped. Run failoverctl status to list them." : NULL,
		    "the new %s is in effect", secret_text(kind));
		return;
	}
	/* On a slow disk this node learns of the entry and stores files late. */
	if (secret->next != mark && secret->mark != mark &&
	    r->local->state.applied >= entry && request_has_waited(r, 2000)) {
		request_fail(r, NULL,
		    "another new %s was requested in the meantime",
		    secret_text(kind));
		return;
	}
	request_progress(r, PATH_FORMAT("distributing the new %s",
	    secret_text(kind)));
	if (!request_has_waited(r, WATCH_MS))
		return;
	request_fail(r, CONTINUES,
	    "the new %s is not in effect yet: either some reachable members "
	    "have not received it, or a data directory is being copied",
	    secret_text(kind));
}

void
follow_rotation(struct request *r)
{
	const json_t *rotation = json_object_get(r->begun, "rotation");
	const json_t *members = json_object_get(rotation, "members");
	json_int_t kind = json_number_of(rotation, "kind");
	uint64_t entry = (uint64_t)json_number_of(rotation, "entry");

	if (json_is_array(members))
		watch_keys(r, members, entry);
	else if (kind >= 0 && kind < SECRET_COUNT)
		watch_secret(r, (unsigned)kind,
		    (uint64_t)json_number_of(rotation, "mark"), entry);
	else
		request_fail(r, NULL, "outcome unknown");
}

/* It is agreed upon: the rest is seen from anywhere.  Takes rotation over. */
static void
begun(struct request *r, json_t *rotation)
{
	json_object_set_new(rotation, "entry",
	    json_integer((json_int_t)r->local->state.applied));
	request_begun(r,
	    "rotation started; \"failoverctl events\" shows when it is done",
	    json_pack("{s:o}", "rotation", rotation));
}

/* ---- a new secret ---- */

struct making {
	struct local *local;
	char provision_program[CONF_PATH_MAX];
	struct wire_secret secret;
	int result;
	char errmsg[ERRMSG_MAX];
};

/* By ssh-keygen, in a file of its own. */
static int
make_ssh_key(struct making *m)
{
	const char *path = PATH_JOIN(m->local->conf.state_dir,
	    "secrets/ssh_key.made");
	const char *public = PATH_FORMAT("%s.pub", path);
	char comment[64];
	const char *argv[] = { m->provision_program, "--make-key", path,
		comment, NULL };
	int rc;

	snprintf(comment, sizeof(comment), "failoverd:%s",
	    m->local->conf.cluster);
	unlink(path);
	unlink(public);
	rc = child_run(argv, NULL, NULL, KEYGEN_MS, NULL, 0, m->errmsg);
	if (rc == 0)
		rc = file_read_text(public, m->secret.text[0], PEM_MAX,
		    m->errmsg);
	if (rc == 0)
		rc = file_read_text(path, m->secret.text[1], PEM_MAX,
		    m->errmsg);
	unlink(path);
	unlink(public);
	return rc == 0 ? 0 : -1;
}

/* Appends the newest of the certificates by which each CA vouched for the next. */
static void
add_earlier_crosses(const char *state_dir, char crosses[PEM_MAX])
{
	static const char end_line[] = "-----END CERTIFICATE-----\n";
	char earlier[PEM_MAX], errmsg[ERRMSG_MAX];
	const char *end = earlier, *next;

	if (file_read_text(PATH_JOIN(state_dir, "secrets/ca.cross"), earlier,
	    sizeof(earlier), errmsg) != 0)
		return;
	for (int i = 1; i < CROSSES_KEPT && (next = strstr(end, end_line)) !=
	    NULL; i++)
		end = next + strlen(end_line);
	text_append(crosses, PEM_MAX, "%.*s", (int)(end - earlier), earlier);
}

/* And the word of the old CA for it. */
static int
make_ca(struct making *m)
{
	const char *key = PATH_JOIN(m->local->conf.state_dir,
	    "secrets/ca.key.made");
	const char *cert = PATH_JOIN(m->local->conf.state_dir,
	    "secrets/ca.crt.made");
	const char *old_key = PATH_JOIN(m->local->conf.state_dir,
	    "secrets/ca.key");
	int rc = -1;

	unlink(key);
	unlink(cert);
	if (tls_make_ca(m->local->conf.cluster, key, cert, m->errmsg) == 0 &&
	    file_read_text(cert, m->secret.text[0], PEM_MAX,
	    m->errmsg) == 0 && file_read_text(key, m->secret.text[1], PEM_MAX,
	    m->errmsg) == 0)
		rc = tls_cross_sign(old_key,
		    PATH_JOIN(m->local->conf.state_dir, "secrets/ca.crt"), cert,
		    m->secret.text[2], m->errmsg);
	add_earlier_crosses(m->local->conf.state_dir, m->secret.text[2]);
	unlink(key);
	unlink(cert);
	return rc;
}

static int
make_secret(struct making *m)
{
	switch (m->secret.kind) {
	case SECRET_SSH_KEY:
		return make_ssh_key(m);
	case SECRET_CA:
		return make_ca(m);
	default:
		return tls_random_secret(m->secret.text[0], m->errmsg);
	}
}

static void
make_run(void *memory)
{
	struct making *m = memory;

	m->result = make_secret(m);
	if (m->result == 0)
		m->result =
		    secrets_write(&m->local->conf, &m->secret, true, m->errmsg);
}

static void
offered(struct request *r)
{
	const struct command *command = &r->proposal.command;

	r->membership->secrets.made[command->u.secret.kind] = false;
	if (!request_release(r))
		begun(r,
		    json_pack("{s:i,s:I}", "kind", (int)command->u.secret.kind,
			"mark", (json_int_t)command->u.secret.mark));
}

/* The entry may still stand: the secret is kept until that is known. */
static void
not_offered(struct request *r, const char *why)
{
	r->membership->secrets.made[r->proposal.command.u.secret.kind] = false;
	secrets_follow(&r->membership->secrets);
	if (!request_release(r))
		request_not_agreed(r, why);
}

static void
make_done(struct request *r)
{
	const struct making *m = r->memory;
	struct command command;

	if (m->result != 0) {
		r->membership->secrets.made[m->secret.kind] = false;
		secrets_follow(&r->membership->secrets);
		request_refuse(r, NULL, "%s", m->errmsg);
		return;
	}
	request_new_command(&command, CMD_SECRET);
	command.u.secret.kind = m->secret.kind;
	command.u.secret.change = SECRET_OFFER;
	command.u.secret.mark = secrets_mark(m->secret.text[0]);
	snprintf(command.why, sizeof(command.why),
	    "distributing a new %s at the operator's request",
	    secret_text(m->secret.kind));
	/* The outcome must be seen even if the client goes away. */
	r->pending++;
	request_propose_or(r, &command, offered, not_offered);
}

static void
rotate_secret(struct request *r, unsigned kind)
{
	struct held_secrets *secrets = &r->membership->secrets;
	struct making *m;

	if (r->membership->secrets.made[kind] ||
	    r->membership->secrets.missing) {
		request_refuse(r, "Try again in a moment.",
		    r->membership->secrets.made[kind] ?
			"a new %s is already being generated" :
			"the coordinator has not received the current %s yet",
		    secret_text(kind));
		return;
	}
	m = request_memory(r, sizeof(*m));
	m->local = r->local;
	m->secret.kind = (uint8_t)kind;
	memcpy(m->provision_program, r->membership->provision_program,
	    sizeof(m->provision_program));
	/* A secret that has just come into force is moved out of the way first. */
	secrets_turn(secrets);
	secrets->made[kind] = true;
	if (!request_in_worker(r, WORKERS_STATE, make_run, make_done))
		secrets->made[kind] = false;
}

/* ---- new keys of nodes ---- */

static void	order_next(struct request *r);

static void
not_ordered(struct request *r, const char *why)
{
	/* One that is about to get a key anyway is no obstacle. */
	if (raftio_may_decide(r->local->raftio)) {
		order_next(r);
		return;
	}
	r->committed = 0;
	request_not_agreed(r, why);
}

/* Of one member after another; then the request has begun. */
static void
order_next(struct request *r)
{
	json_t *members = json_object_get(r->args, "members");
	const struct member *member;
	struct command command;

	if (r->committed == json_array_size(members)) {
		begun(r, json_pack("{s:O}", "members", members));
		return;
	}
	member = state_member(&r->local->state, (uint32_t)json_integer_value(
	    json_array_get(members, r->committed++)));
	if (member == NULL) {
		order_next(r);
		return;
	}
	request_new_command(&command, CMD_MEMBER_KEY);
	command.u.key.id = member->id;
	command.u.key.change = KEY_ORDER;
	snprintf(command.why, sizeof(command.why), "new key for %s requested "
	    "by the operator", member->name);
	request_propose_or(r, &command, order_next, not_ordered);
}

static void
rotate_keys(struct request *r)
{
	const char *node = request_text_arg(r, "node");
	json_t *members = json_array();
	char text[ERRMSG_MAX] = "";
	uint32_t i;

	for (i = 0; i < r->local->state.member_count; i++) {
		const struct member *member = &r->local->state.members[i];

		if (node[0] != '\0' && strcmp(node, member->name) != 0)
			continue;
		if (request_report(r, member->id) != NULL)
			json_array_append_new(members,
			    json_integer(member->id));
		else
			snprintf(text, sizeof(text), "the agent of %s is not "
			    "responding", member->name);
	}
	if (json_array_size(members) == 0 || (node[0] == '\0' &&
	    text[0] != '\0')) {
		if (text[0] == '\0')
			snprintf(text, sizeof(text), "\"%.64s\" is not a "
			    "member", node);
		json_decref(members);
		request_refuse(r,
		    "Run failoverctl status to list the nodes. Specify a node "
		    "to rotate only that node's key.",
		    "%s", text);
		return;
	}
	json_object_set_new(r->args, "members", members);
	order_next(r);
}

/* ---- a CA that is kept elsewhere ---- */

bool
control_rotates_here(const struct request *r)
{
	return strcmp(r->cmd, "rotate") == 0 && (control_reads_join_secret(r) ||
	    (strcmp(request_text_arg(r, "what"), "certificate") == 0 &&
	    certificate_is_external(r->local->conf.state_dir)));
}

static void
brought(void *arg, const char *error)
{
	struct request *r = arg;

	if (request_release(r))
		return;
	if (error == NULL)
		request_done(r, NULL, "%s is using its new certificate",
		    r->local->conf.node);
	else
		request_refuse(r, PATH_FORMAT("Run failoverctl rotate "
		    "certificate %s to print the signing request for your CA.",
		    r->local->conf.node), "%s", error);
}

/* Without a certificate: what is to be signed.  With one: takes it. */
static void
bring_certificate(struct request *r)
{
	const char *cert = request_text_arg(r, "certificate");
	char text[ERRMSG_MAX], csr[PEM_MAX];
	const char *node = r->local->conf.node;

	if (request_text_arg(r, "node")[0] == '\0') {
		request_refuse(r,
		    "Specify a node: failoverctl rotate certificate NODE "
		    "prints its signing request for your CA.",
		    "this cluster uses an external CA, so failoverd cannot "
		    "sign certificates");
		return;
	}
	if (request_is_for_another(r))
		return;
	if (cert[0] != '\0') {
		r->pending++;
		certificate_bring(
		    &r->membership->certificate, cert, brought, r);
		return;
	}
	if (certificate_request(&r->membership->certificate, csr, text) != 0) {
		request_refuse(r, NULL, "%s", text);
		return;
	}
	snprintf(text, sizeof(text), "have your CA sign this request for %s",
	    node);
	request_result(
	    r, EXIT_DONE, text, NULL, json_pack("{s:s}", "request", csr));
}

void
control_rotate(struct request *r)
{
	const char *what = request_text_arg(r, "what");
	unsigned kind = 0;

	while (kind < SECRET_COUNT && strcmp(what, secret_name(kind)) != 0)
		kind++;
	if (strcmp(what, "join-secret") == 0)
		control_rotate_join_secret(r);
	else if (strcmp(what, "server-ca") == 0)
		control_rotate_server_ca(r);
	else if (control_rotates_here(r))
		bring_certificate(r);
	else if (json_object_get(r->args, "certificate") != NULL)
		request_refuse(r, "Omit --certificate.",
		    "this cluster signs its own certificates");
	else if (strcmp(what, "ca") == 0 &&
	    certificate_is_external(r->local->conf.state_dir))
		request_refuse(r, NULL,
		    "failoverd cannot rotate the CA because this cluster uses "
		    "an external CA");
	else if (strcmp(what, "certificate") == 0)
		rotate_keys(r);
	else if (kind == SECRET_COUNT)
		request_refuse(r, "Specify certificate, ca, join-secret, "
		    "replication-password, server-ca or ssh-key.",
		    "cannot rotate \"%.64s\"", what);
	else if (request_text_arg(r, "node")[0] != '\0')
		request_refuse(r, "Omit the node name.", "the %s is the same "
		    "on every node and cannot be rotated for a single node",
		    secret_text(kind));
	else
		rotate_secret(r, kind);
}

/* ---- a coordinator that lacks some ---- */

/* The answer is that they are on their way: never in these words. */
void
control_secrets(struct request *r)
{
	const struct member *member = state_member_named(&r->local->state,
	    r->remote_node);

	if (member == NULL || member->id != local_coordinator(r->local)) {
		request_refuse(r, NULL,
		    "refusing to send the cluster's secrets: only the "
		    "coordinator may request them");
		return;
	}
	secrets_send(&r->membership->secrets, member);
	request_data(r, NULL);
}
