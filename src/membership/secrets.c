/*
 * secrets.c - the secrets that every member holds, and their files.
 *
 * Secrets travel only inside a link to the pinned key of a member, never on a
 * command line, in an environment, in the replicated state or in a log.  The
 * state names each by a mark, so that nobody takes one that was not agreed
 * upon, whoever sends it.  One that is to come stands beside the one in force,
 * as FILE.next, until the state says that it has taken its place.
 */
#include "secrets.h"

#include <errno.h>
#include <jansson.h>
#include <openssl/evp.h>
#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "authorized.h"
#include "certificate.h"
#include "file.h"
#include "log.h"
#include "member_identity.h"
#include "password.h"

#define ASK_EVERY_MS	1000
#define NEXT		".next"

/* In STATE_DIR/secrets.  The mark is that of the first file. */
static const struct {
	const char *file[SECRET_FILES];
	bool needed[SECRET_FILES];	/* also before any of them was changed */
} kinds[SECRET_COUNT] = {
	[SECRET_PASSWORD] = { { "replication_password" }, { true } },
	[SECRET_SSH_KEY] = { { "ssh_key.pub", "ssh_key" }, { true, true } },
	[SECRET_CA] = { { "ca.crt", "ca.key", "ca.cross" },
	    { true, true } },
};

static void
path_of(const struct held_secrets *held, char *path, size_t size, unsigned kind,
    unsigned file, const char *suffix)
{
	snprintf(path, size, "%s/secrets/%s%s", held->local->conf.state_dir,
	    kinds[kind].file[file], suffix);
}

/* The files of one, "" where there is none. */
static void
read_files(const struct held_secrets *held, unsigned kind, const char *suffix,
    struct wire_secret *secret)
{
	char path[CONF_PATH_MAX + 64], errmsg[ERRMSG_MAX];
	unsigned i;

	memset(secret, 0, sizeof(*secret));
	secret->kind = (uint8_t)kind;
	for (i = 0; i < SECRET_FILES && kinds[kind].file[i] != NULL; i++) {
		path_of(held, path, sizeof(path), kind, i, suffix);
		(void)file_read_text(path, secret->text[i],
		    sizeof(secret->text[i]), errmsg);
	}
}

/* mark 0: whichever it is. */
static bool
is_whole(const struct wire_secret *secret, uint64_t mark)
{
	unsigned i;

	for (i = 0; i < SECRET_FILES; i++)
		if (kinds[secret->kind].needed[i] &&
		    secret->text[i][0] == '\0')
			return false;
	return mark == 0 || secrets_mark(secret->text[0]) == mark;
}

static bool
holds(const struct held_secrets *held, unsigned kind, const char *suffix,
    uint64_t mark, uint64_t *found)
{
	struct wire_secret secret;
	bool whole;

	read_files(held, kind, suffix, &secret);
	whole = is_whole(&secret, mark);
	if (found != NULL)
		*found = secrets_mark(secret.text[0]);
	explicit_bzero(&secret, sizeof(secret));
	return whole;
}

/* The entry that changed any of them last. */
static uint64_t
last_change(const struct state *state)
{
	uint64_t index = 0;
	unsigned i;

	for (i = 0; i < SECRET_COUNT; i++)
		if (state->secrets[i].index > index)
			index = state->secrets[i].index;
	return index;
}

void
secrets_look(struct held_secrets *held)
{
	const struct state *state = &held->local->state;
	unsigned i;

	held->missing = held->next_missing = false;
	for (i = 0; i < SECRET_COUNT; i++) {
		const struct secret *agreed = &state->secrets[i];

		if (!holds(held, i, "", agreed->mark, i == SECRET_PASSWORD ?
		    &held->local->password_mark : NULL))
			held->missing = true;
		if (agreed->next != 0 && !holds(held, i, NEXT, agreed->next,
		    NULL))
			held->next_missing = true;
	}
	held->seen = last_change(state);
}

/*
 * Where an operator has let the cluster's SSH key in on this host, the new one
 * comes in by the same line, and the old one no more.
 */
static void
authorize(const struct held_secrets *held, const char *new_key)
{
	char path[CONF_PATH_MAX + 64], old_key[PEM_MAX], errmsg[ERRMSG_MAX];
	const struct passwd *home;
	int result;

	path_of(held, path, sizeof(path), SECRET_SSH_KEY, 0, "");
	if (file_read_text(path, old_key, sizeof(old_key), errmsg) != 0)
		return;		/* it has just joined */
	snprintf(path, sizeof(path), "%s", held->local->conf.authorized_keys);
	if (path[0] == '\0' && (home = getpwuid(geteuid())) != NULL)
		snprintf(path, sizeof(path), "%s/.ssh/authorized_keys",
		    home->pw_dir);
	result = authorized_replace(path, old_key, new_key, errmsg);
	if (result > 0)
		log_info("join", "the new SSH key stands in the place of the "
		    "old one in \"%s\"", path);
	else if (result < 0)
		log_error("join", "the old SSH key is still let in on this "
		    "host: %s", errmsg);
}

/* The file with the mark last: until then it is all done again. */
static void
take_place(struct held_secrets *held, unsigned kind)
{
	char from[CONF_PATH_MAX + 64], to[CONF_PATH_MAX + 64];
	char errmsg[ERRMSG_MAX], key[PEM_MAX];
	unsigned i;

	path_of(held, from, sizeof(from), SECRET_SSH_KEY, 0, NEXT);
	if (kind == SECRET_SSH_KEY && file_read_text(from, key, sizeof(key),
	    errmsg) == 0)
		authorize(held, key);
	for (i = SECRET_FILES; i > 0; i--) {
		if (kinds[kind].file[i - 1] == NULL)
			continue;
		path_of(held, from, sizeof(from), kind, i - 1, NEXT);
		path_of(held, to, sizeof(to), kind, i - 1, "");
		if (rename(from, to) != 0 && errno != ENOENT)
			log_error("join", "could not rename \"%s\": %s", from,
			    strerror(errno));
	}
	if (file_sync_parent(to, errmsg) != 0)
		log_error("join", "%s", errmsg);
	log_info("join", "the new %s is in use", secret_text(kind));
}

void
secrets_remove_next(const struct held_secrets *held, unsigned kind)
{
	char path[CONF_PATH_MAX + 64];
	unsigned i;

	for (i = 0; i < SECRET_FILES && kinds[kind].file[i] != NULL; i++) {
		path_of(held, path, sizeof(path), kind, i, NEXT);
		unlink(path);
	}
}

/* One PEM text behind the others, unless it is among them. */
static void
add_anchor(char anchors[4 * PEM_MAX], const char *text)
{
	size_t len = strlen(anchors);

	if (text[0] != '\0' && strstr(anchors, text) == NULL)
		snprintf(anchors + len, 4 * PEM_MAX - len, "%s", text);
}

/* Each certificate of a text by itself. */
static void
add_anchors(char anchors[4 * PEM_MAX], const char *text)
{
	static const char end_line[] = "-----END CERTIFICATE-----\n";
	char one[PEM_MAX];
	const char *end;

	while ((end = strstr(text, end_line)) != NULL) {
		end += strlen(end_line);
		if ((size_t)(end - text) >= sizeof(one))
			return;
		memcpy(one, text, (size_t)(end - text));
		one[end - text] = '\0';
		add_anchor(anchors, one);
		text = end;
	}
}

/*
 * Whom this node trusts: the CA in force first, the one to come, and the one
 * before as long as certificates of it are out.
 */
static void
follow_ca(struct held_secrets *held)
{
	const struct secret *agreed = &held->local->state.secrets[SECRET_CA];
	char wanted[4 * PEM_MAX] = "", present[4 * PEM_MAX], one[PEM_MAX];
	char path[CONF_PATH_MAX + 64], errmsg[ERRMSG_MAX];

	path_of(held, path, sizeof(path), SECRET_CA, 0, "");
	if (file_read_text(path, one, sizeof(one), errmsg) != 0)
		return;		/* it has not got it yet */
	add_anchors(wanted, one);
	path_of(held, path, sizeof(path), SECRET_CA, 0, NEXT);
	if (agreed->next != 0 && file_read_text(path, one, sizeof(one),
	    errmsg) == 0)
		add_anchors(wanted, one);
	conf_state_path(&held->local->conf, path, sizeof(path), "tls/ca.crt");
	if (file_read_text(path, present, sizeof(present), errmsg) != 0) {
		log_error("join", "%s", errmsg);
		return;
	}
	if (agreed->fading)
		add_anchors(wanted, present);
	if (wanted[0] == '\0' || strcmp(wanted, present) == 0)
		return;
	if (file_write_text(path, wanted, errmsg) != 0 ||
	    certificate_reload(held->certificate, errmsg) != 0)
		log_error("join", "%s", errmsg);
}

/* The files follow what has been agreed. */
void
secrets_follow(struct held_secrets *held)
{
	unsigned i;

	for (i = 0; i < SECRET_COUNT; i++) {
		const struct secret *agreed = &held->local->state.secrets[i];

		if (agreed->mark != 0 && !holds(held, i, "", agreed->mark,
		    NULL) && holds(held, i, NEXT, agreed->mark, NULL))
			take_place(held, i);
		else if (agreed->next == 0 && !held->made[i])
			secrets_remove_next(held, i);
	}
	follow_ca(held);
	secrets_look(held);
	local_ask_turn(held->local, TURN_REPORT);
}

/* ---- from one to another ---- */

static void
send_one(struct held_secrets *held, uint32_t member_id, unsigned kind,
    const char *suffix)
{
	static uint8_t memory[FRAME_MAX];
	struct wire_secret secret;
	struct buf buf;

	read_files(held, kind, suffix, &secret);
	if (is_whole(&secret, 0)) {
		buf_init(&buf, memory, sizeof(memory));
		wire_put_secret(&buf, &secret);
		if (!buf.failed)
			(void)local_send(held->local, member_id, FRAME_SECRET,
			    buf.data, buf.len);
		explicit_bzero(memory, buf.len);
	}
	explicit_bzero(&secret, sizeof(secret));
}

/* Any member may become a voter, and any voter coordinator: all of them. */
void
secrets_send(struct held_secrets *held, const struct member *member)
{
	unsigned i;

	log_info("join", "sending the secrets of the cluster to %s",
	    member->name);
	for (i = 0; i < SECRET_COUNT; i++) {
		send_one(held, member->id, i, "");
		if (held->local->state.secrets[i].next != 0)
			send_one(held, member->id, i, NEXT);
	}
}

int
secrets_write(const struct held_secrets *held, const struct wire_secret *secret,
    bool next, char *errmsg)
{
	char path[CONF_PATH_MAX + 64];
	unsigned i;

	conf_state_path(&held->local->conf, path, sizeof(path), "secrets");
	if (mkdir(path, 0700) != 0 && errno != EEXIST) {
		snprintf(errmsg, ERRMSG_MAX, "could not create directory "
		    "\"%s\": %s", path, strerror(errno));
		return -1;
	}
	for (i = SECRET_FILES; i > 0; i--) {
		if (kinds[secret->kind].file[i - 1] == NULL ||
		    secret->text[i - 1][0] == '\0')
			continue;
		path_of(held, path, sizeof(path), secret->kind, i - 1,
		    next ? NEXT : "");
		if (file_write_text(path, secret->text[i - 1], errmsg) != 0)
			return -1;
	}
	return 0;
}

/* Only what is lacking, and only what was agreed upon. */
static void
take(struct held_secrets *held, const char *from,
    const struct wire_secret *secret)
{
	const struct secret *agreed = &held->local->state.secrets[secret->kind];
	bool next = agreed->next != 0 &&
	    secrets_mark(secret->text[0]) == agreed->next;
	char errmsg[ERRMSG_MAX];

	if (!is_whole(secret, next ? agreed->next : agreed->mark) ||
	    holds(held, secret->kind, next ? NEXT : "", next ? agreed->next :
	    agreed->mark, NULL))
		return;
	if (!next && secret->kind == SECRET_SSH_KEY)
		authorize(held, secret->text[0]);
	if (secrets_write(held, secret, next, errmsg) != 0) {
		log_error("join", "%s", errmsg);
		return;
	}
	if (secret->kind == SECRET_CA)
		follow_ca(held);
	log_info("join", "the %s%s received from %s", next ? "new " : "",
	    secret_text(secret->kind), from);
	secrets_look(held);
	local_ask_turn(held->local, TURN_REPORT);
}

void
secrets_frame(struct held_secrets *held, const char *from, const uint8_t *data,
    size_t len)
{
	struct wire_secret secret;
	struct reader reader;

	reader_init(&reader, data, len);
	if (wire_get_secret(&reader, &secret) == 0) {
		if (welcome_takes_secrets(
			held->missing || held->next_missing,
			state_member(&held->local->state,
			    local_coordinator(held->local)),
			held->local->conf.node, from))
			take(held, from, &secret);
		else
			log_debug("join", "%s sent a secret that was not "
			    "asked of it", from);
	}
	explicit_bzero(&secret, sizeof(secret));
}

/* ---- a coordinator that lacks some itself ---- */

/* Each of the others in turn: one of them has what a majority agreed to. */
static void
ask_a_member(struct held_secrets *held)
{
	if (local_coordinator(held->local) != local_self(held->local) ||
	    held->local->link_count == 0 ||
	    (!monotime_is_never(held->asked) && monotime_diff_ms(
	    held->local->now, held->asked) < ASK_EVERY_MS))
		return;
	held->asked = held->local->now;
	node_ask(held->asker, held->local->links[
	    held->turns++ % held->local->link_count].node, "secrets",
	    json_object(), NULL, NULL);
}

void
secrets_turn(struct held_secrets *held)
{
	if (local_self(held->local) == 0 || held->local->peers == NULL)
		return;
	if (held->seen != last_change(&held->local->state))
		secrets_follow(held);
	if (held->missing || held->next_missing)
		ask_a_member(held);
}

void
secrets_fill_report(const struct held_secrets *held, struct report *report)
{
	bool current = held->seen == last_change(&held->local->state);

	report->secrets_missing = held->missing;
	/* What has just been agreed has not been looked for yet. */
	report->next_missing = held->next_missing || !current;
}
