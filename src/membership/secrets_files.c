/*
 * secrets_files.c - manages the files of the cluster's secrets in
 * STATE_DIR/secrets.
 *
 * Every function here may block on disk I/O, and none accesses the agent's
 * state.  A new secret that is not in effect yet is stored next to the current
 * secret, as FILE.next.
 *
 * The state has no fingerprint of a secret that was never rotated.  FILE.rotated
 * says that this node's secret is not that first one, which the cluster goes back
 * to if it gives up the rotation, as force-quorum may.
 */
#include "secrets_files.h"

#include <string.h>
#include <unistd.h>

#include "authorized.h"
#include "core/texts.h"
#include "host/provision.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/owner.h"
#include "membership/secrets.h"
#include "net/password.h"

#define NEXT	    ".next"
#define ROTATED	    ".rotated"
#define ANCHORS_MAX ((size_t)4 * PEM_MAX)

/*
 * The files of each kind of secret in STATE_DIR/secrets.  The fingerprint
 * (mark) that identifies a secret is computed from its first file.
 */
static const struct {
	const char *file[SECRET_FILES];
	/* whether the file is required even if the secret was never rotated */
	bool needed[SECRET_FILES];
} kinds[SECRET_COUNT] = {
	[SECRET_PASSWORD] = { { "replication_password" }, { true } },
	[SECRET_SSH_KEY] = { { "ssh_key.pub", "ssh_key" }, { true, true } },
	[SECRET_CA] = { { "ca.crt", "ca.key", "ca.cross" }, { true, true } },
};

#define PATH_OF(conf, kind, number, suffix)                                    \
	PATH_FORMAT("%s/secrets/%s%s", (conf)->state_dir,                      \
	    kinds[kind].file[number], suffix)

/* Reads the files of one secret.  A missing file yields "". */
static void
read_files(const struct conf *conf, unsigned kind, const char *suffix,
    struct wire_secret *secret)
{
	char errmsg[ERRMSG_MAX];
	unsigned i;

	memset(secret, 0, sizeof(*secret));
	secret->kind = (uint8_t)kind;
	for (i = 0; i < SECRET_FILES && kinds[kind].file[i] != NULL; i++)
		(void)file_read_text(PATH_OF(conf, kind, i, suffix),
		    secret->text[i], sizeof(secret->text[i]), errmsg);
}

bool
secrets_is_whole(const struct wire_secret *secret, uint64_t mark)
{
	unsigned i;

	for (i = 0; i < SECRET_FILES; i++)
		if (kinds[secret->kind].needed[i] && secret->text[i][0] == '\0')
			return false;
	return mark == 0 || secrets_mark(secret->text[0]) == mark;
}

static bool
holds(const struct conf *conf, unsigned kind, const char *suffix, uint64_t mark)
{
	struct wire_secret secret;
	bool whole;

	if (mark == 0 && access(PATH_OF(conf, kind, 0, ROTATED), F_OK) == 0)
		return false;
	read_files(conf, kind, suffix, &secret);
	whole = secrets_is_whole(&secret, mark);
	explicit_bzero(&secret, sizeof(secret));
	return whole;
}

void
secrets_files_read(const struct conf *conf, unsigned kind, bool next,
    struct wire_secret *secret)
{
	read_files(conf, kind, next ? NEXT : "", secret);
}

void
secrets_files_check(const struct conf *conf, const struct secret *agreed,
    struct secrets_found *found)
{
	char errmsg[ERRMSG_MAX];
	struct wire_secret password;
	unsigned i;

	memset(found, 0, sizeof(*found));
	for (i = 0; i < SECRET_COUNT; i++) {
		if (!holds(conf, i, "", agreed[i].mark))
			found->missing = true;
		if (agreed[i].next != 0 &&
		    !holds(conf, i, NEXT, agreed[i].next))
			found->next_missing = true;
	}
	read_files(conf, SECRET_PASSWORD, "", &password);
	found->password_mark = secrets_mark(password.text[0]);
	explicit_bzero(&password, sizeof(password));
	(void)password_read(conf, found->password, sizeof(found->password),
	    errmsg);
}

static void
find_authorized_keys(const struct conf *conf, char path[PATH_BUFFER_SIZE])
{
	const char *home = conf->authorized_keys[0] == '\0' ? owner_home(NULL) :
							      NULL;

	path_format(path, "%s", conf->authorized_keys);
	if (home != NULL)
		path_format(path, "%s/.ssh/authorized_keys", home);
}

void
secrets_shut_out_ssh_key(const struct conf *conf, char *said, size_t size)
{
	const char *key_file = PATH_OF(conf, SECRET_SSH_KEY, 0, "");
	char path[PATH_BUFFER_SIZE], key[PEM_MAX], errmsg[ERRMSG_MAX];
	char line[PROVISION_AUTHORIZED_MAX];
	unsigned left;
	int result;

	if (file_read_text(key_file, key, sizeof(key), errmsg) != 0)
		return;
	find_authorized_keys(conf, path);
	(void)provision_authorized_keys_line(key_file, conf->cluster, line,
	    sizeof(line), errmsg);
	result = authorized_remove(path, line, key, &left, errmsg);
	if (result > 0)
		text_join(said, size, "\n",
		    "removed the line of the cluster's SSH key from \"%s\"",
		    path);
	if (result < 0)
		text_join(said, size, "\n",
		    "WARNING: remove the line that ends with \"failoverd:%s\" "
		    "from \"%s\" yourself: %s",
		    conf->cluster, path, errmsg);
	else if (left > 0)
		text_join(said, size, "\n",
		    "WARNING: line %u of \"%s\" still admits the cluster's SSH "
		    "key; it is kept, because it is not the line that "
		    "failoverd printed",
		    left, path);
}

/*
 * If an operator has added the cluster's SSH key to authorized_keys on this
 * host, replaces the old key with the new key in that line.
 */
static void
authorize(const struct conf *conf, const char *new_key)
{
	char path[PATH_BUFFER_SIZE], old_key[PEM_MAX], errmsg[ERRMSG_MAX];
	int result;

	if (file_read_text(PATH_OF(conf, SECRET_SSH_KEY, 0, ""), old_key,
		sizeof(old_key), errmsg) != 0)
		return; /* a node that has just joined has no old key */
	find_authorized_keys(conf, path);
	result = authorized_replace(path, old_key, new_key, errmsg);
	if (result > 0)
		log_info("join",
		    "replaced the old SSH key with the new one in \"%s\"",
		    path);
	else if (result < 0)
		log_error("join",
		    "the old SSH key is still authorized on this host: %s",
		    errmsg);
}

/*
 * Replaces the files of a secret with their ".next" versions.  The file that
 * determines the secret's fingerprint is renamed last, so that an interrupted
 * replacement is repeated.
 */
static void
activate_next(const struct conf *conf, unsigned kind)
{
	char errmsg[ERRMSG_MAX], key[PEM_MAX];

	if (kind == SECRET_SSH_KEY &&
	    file_read_text(PATH_OF(conf, kind, 0, NEXT), key, sizeof(key),
		errmsg) == 0)
		authorize(conf, key);
	for (unsigned i = SECRET_FILES; i-- > 0;)
		if (kinds[kind].file[i] != NULL &&
		    file_rename_unsynced(PATH_OF(conf, kind, i, NEXT),
			PATH_OF(conf, kind, i, ""), errmsg) < 0)
			log_error("join", "%s", errmsg);
	if (file_sync_parent(PATH_OF(conf, kind, 0, ""), errmsg) != 0)
		log_error("join", "%s", errmsg);
	log_info("join", "this node now uses the cluster's new %s",
	    secret_text(kind));
}

static void
remove_next(const struct conf *conf, unsigned kind)
{
	unsigned i;

	for (i = 0; i < SECRET_FILES && kinds[kind].file[i] != NULL; i++)
		unlink(PATH_OF(conf, kind, i, NEXT));
}

/* Appends each certificate in text to anchors, skipping duplicates. */
static void
add_anchors(char anchors[ANCHORS_MAX], const char *text)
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
		if (strstr(anchors, one) == NULL)
			text_append(anchors, ANCHORS_MAX, "%s", one);
		text = end;
	}
}

/*
 * The trusted CAs are the current CA, which comes first, the next CA, and the
 * previous CA for as long as its certificates are still in use.  A node that
 * lacks the current CA gives up none, because it still has to fetch that one.
 */
bool
secrets_files_trust(const struct conf *conf, const struct secret *agreed)
{
	char wanted[ANCHORS_MAX] = "", present[ANCHORS_MAX], one[PEM_MAX];
	const char *path = PATH_JOIN(conf->state_dir, "tls/ca.crt");
	char errmsg[ERRMSG_MAX];

	if (file_read_text(PATH_OF(conf, SECRET_CA, 0, ""), one, sizeof(one),
		errmsg) != 0)
		return false; /* this node has not received the CA yet */
	add_anchors(wanted, one);
	if (agreed->next != 0 &&
	    file_read_text(PATH_OF(conf, SECRET_CA, 0, NEXT), one, sizeof(one),
		errmsg) == 0 &&
	    secrets_mark(one) == agreed->next)
		add_anchors(wanted, one);
	if (file_read_text(path, present, sizeof(present), errmsg) != 0) {
		log_error("join", "%s", errmsg);
		return false;
	}
	if (agreed->fading || !holds(conf, SECRET_CA, "", agreed->mark))
		add_anchors(wanted, present);
	if (wanted[0] == '\0' || strcmp(wanted, present) == 0)
		return false;
	if (file_write_text(path, wanted, errmsg) == 0)
		return true;
	log_error("join", "%s", errmsg);
	return false;
}

void
secrets_files_follow(const struct conf *conf, unsigned kind,
    const struct secret *agreed, bool keep_next)
{
	const char *path = PATH_OF(conf, kind, 0, ROTATED);
	char errmsg[ERRMSG_MAX];

	if (agreed->mark != 0 && access(path, F_OK) != 0 &&
	    file_write_text(path, "", errmsg) != 0)
		log_error("join", "%s", errmsg);
	if (agreed->mark != 0 && !holds(conf, kind, "", agreed->mark) &&
	    holds(conf, kind, NEXT, agreed->mark))
		activate_next(conf, kind);
	else if (agreed->next == 0 && !keep_next)
		remove_next(conf, kind);
}

int
secrets_write(const struct conf *conf, const struct wire_secret *secret,
    bool next, char *errmsg)
{
	unsigned i;

	if (directory_make(PATH_JOIN(conf->state_dir, "secrets"), 0700,
		errmsg) != 0)
		return -1;
	for (i = SECRET_FILES; i > 0; i--) {
		if (kinds[secret->kind].file[i - 1] == NULL ||
		    secret->text[i - 1][0] == '\0')
			continue;
		if (file_write_text(PATH_OF(conf, secret->kind, i - 1,
					next ? NEXT : ""),
			secret->text[i - 1], errmsg) != 0)
			return -1;
	}
	return 0;
}

void
secrets_files_take(const struct conf *conf, const struct wire_secret *secret,
    bool next, uint64_t mark, const char *from)
{
	char errmsg[ERRMSG_MAX];

	if (holds(conf, secret->kind, next ? NEXT : "", mark))
		return;
	if (!next && secret->kind == SECRET_SSH_KEY)
		authorize(conf, secret->text[0]);
	if (secrets_write(conf, secret, next, errmsg) != 0) {
		log_error("join", "%s", errmsg);
		return;
	}
	if (mark == 0)
		(void)unlink(PATH_OF(conf, secret->kind, 0, ROTATED));
	log_info("join", "received the %s%s from %s", next ? "new " : "",
	    secret_text(secret->kind), from);
}
