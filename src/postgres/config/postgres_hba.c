/*
 * postgres_hba.c - the pg_hba.conf and pg_ident.conf that PostgreSQL runs with.
 *
 * Our own lines first, then the user's: those that were found to be right
 * last, kept beside ours, so that a slip in the user's file neither keeps
 * clients out nor PostgreSQL from starting.  Must never write to that file.
 */
#include "postgres/postgres.h"

#include <arpa/inet.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "core/offered_tls.h"
#include "core/texts.h"
#include "host/postgres_setting.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/file_shared.h"
#include "lib/marker.h"
#include "lib/owner.h"
#include "postgres/hba_rules.h"
#include "postgres/postgres_access.h"
#include "postgres/postgres_agent_access.h"

#define HBA_AGENT	"# The agent of this node.\n"
#define HBA_USER	"\n# From here on: "
#define HBA_CHECKSUM	"# Checksum by failoverd: "
#define CHECKSUM_LEN	16
/* The files of earlier releases begin like this, and have no checksum. */
#define EARLIER_HEAD	"# Written by failoverd; edits are lost."
/* The copy of an edited file has this ending until the agent reports it. */
#define UNREPORTED	".edited.next"

static void
put_head(struct text_buffer *out, const char *user_file)
{
	text_add(out, "# Written by failoverd; edits are undone.  Your own file "
	    "is\n"
	    "# \"%s\".\n" HBA_CHECKSUM "%0*d\n\n", user_file, CHECKSUM_LEN, 0);
}

static int
put_hba_address(struct text_buffer *out, bool tls, const char *address, char *errmsg)
{
	unsigned char number[sizeof(struct in6_addr)];
	const char *mask = "";

	if (inet_pton(AF_INET, address, number) == 1)
		mask = "/32";
	else if (inet_pton(AF_INET6, address, number) == 1)
		mask = "/128";
	/* Words of pg_hba.conf that are no host: they would let others in. */
	else if (address[0] == '\0' || address[0] == '.' ||
	    address[strspn(address, "abcdefghijklmnopqrstuvwxyz"
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_")] != '\0' ||
	    strcasecmp(address, "all") == 0 ||
	    strcasecmp(address, "samehost") == 0 ||
	    strcasecmp(address, "samenet") == 0)
		return fail(errmsg, "\"%.200s\" is not a valid host for "
		    "pg_hba.conf", address);
	text_add(out, "%-7s all,replication  \"%s\"  %s%s  scram-sha-256\n",
	    tls ? "hostssl" : "host", REPLICATION_ROLE, address, mask);
	return 0;
}

static const char *
superuser_method(const struct postgres *pg)
{
	return pg->agent_passfile[0] != '\0' ? "scram-sha-256" : "peer";
}

/*
 * The superuser's line keeps others from logging in as it by another method
 * than ours, so it is there only until our own role is let in.
 */
static void
put_agent_lines(struct text_buffer *out, const struct postgres *pg)
{
	text_add(out, HBA_AGENT "local   all  \"%s\"  peer map=%s\n", AGENT_ROLE,
	    AGENT_ROLE);
	if (!postgres_has_agent_login(pg))
		text_add(out, "local   all  \"%s\"  %s\n", pg->superuser,
		    superuser_method(pg));
	text_add(out, "\n");
}

/*
 * Without these rules, a client would be told "no pg_hba.conf entry", as if its own
 * rule were missing.
 */
#define HBA_CLOSED                                                             \
	"local   all,replication  all  reject\n"                               \
	"host    all,replication  all  all  reject\n"

static int
put_user_hba(struct text_buffer *out, const struct postgres *pg,
    const char *user, char *errmsg)
{
	char *text = postgres_access_text(pg->user_hba_file, pg->major, user);

	if (text == NULL)
		return fail(errmsg, "out of memory");
	if (access(MARKER_PATH(pg->state_dir, MARKER_FORMING), F_OK) == 0)
		text_add(out, "\n# Closed until the cluster is formed, except to the "
		    "local superuser.\nlocal   all  \"%s\"  %s\n" HBA_CLOSED,
		    pg->superuser, superuser_method(pg));
	text_add(out, HBA_USER "\"%s\".\n%s", pg->user_hba_file, text);
	free(text);
	return 0;
}

char *
postgres_hba_text(const struct postgres *pg, const char *const *addresses,
    unsigned address_count, const char *user, char *errmsg)
{
	static const char *const roles[] = { REPLICATION_ROLE, AGENT_ROLE };
	struct text_buffer out = { 0 };
	int result = 0;
	unsigned i;

	put_head(&out, pg->user_hba_file);
	put_agent_lines(&out, pg);
	text_add(&out, "# Only members of the cluster may connect as this "
	    "role.\n");
	for (i = 0; i < address_count && result == 0; i++)
		result = put_hba_address(&out,
		    replication_tls_mode(&pg->tls) != SSLMODE_PREFER,
		    addresses[i], errmsg);
	for (i = 0; i < 2; i++)
		text_add(&out, "host    all,replication  \"%s\"  all  reject\n"
		    "local   all,replication  \"%s\"  reject\n", roles[i],
		    roles[i]);
	if (result == 0 && user == NULL)
		text_add(&out, "\n# Closed until enough standbys have caught up.\n"
		    HBA_CLOSED);
	else if (result == 0)
		result = put_user_hba(&out, pg, user, errmsg);
	if (result == 0)
		return text_finish(&out, errmsg);
	free(out.text);
	return NULL;
}

/* --- The user's part, as it was found to be right ------------------------- */

/*
 * Computes the checksum of all bytes but its own.  Returns its place in the
 * text, or NULL if the text has none.
 */
static char *
find_checksum(const char *text, char sum[CHECKSUM_LEN + 1])
{
	char *at = text != NULL ? strstr(text, HBA_CHECKSUM) : NULL;

	if (at == NULL || strlen(at += strlen(HBA_CHECKSUM)) < CHECKSUM_LEN)
		return NULL;
	snprintf(sum, CHECKSUM_LEN + 1, "%0*" PRIx64, CHECKSUM_LEN, fnv_add_text(
	    fnv_add(FNV_BEGIN, text, (size_t)(at - text)), at + CHECKSUM_LEN));
	return at;
}

static void
renew_checksum(char *text)
{
	char sum[CHECKSUM_LEN + 1], *at = find_checksum(text, sum);

	if (at != NULL)
		memcpy(at, sum, CHECKSUM_LEN);
}

static bool
is_edited(const char *text)
{
	char sum[CHECKSUM_LEN + 1];
	const char *at = find_checksum(text, sum);

	return text != NULL && !text_starts(text, EARLIER_HEAD) &&
	    (at == NULL || memcmp(at, sum, CHECKSUM_LEN) != 0);
}

static const char *
own_path(const struct postgres *pg, bool ident, char path[PATH_BUFFER_SIZE])
{
	if (!ident)
		return pg->hba_file;
	path_format(path, "%s/pg_ident.conf", pg->state_dir);
	return path;
}

bool
postgres_access_is_edited(const struct postgres *pg, bool ident)
{
	char path[PATH_BUFFER_SIZE], errmsg[ERRMSG_MAX], *text = NULL;
	bool result;

	(void)file_load(own_path(pg, ident, path), &text, errmsg);
	result = is_edited(text);
	free(text);
	return result;
}

bool
postgres_access_take_edit(const struct postgres *pg, bool ident)
{
	char buffer[PATH_BUFFER_SIZE], errmsg[ERRMSG_MAX];
	const char *path = own_path(pg, ident, buffer);

	return file_rename_unsynced(PATH_FORMAT("%s" UNREPORTED, path),
	    PATH_FORMAT("%s.edited", path), errmsg) == 0;
}

/* An empty file needs no copy, and may be the result of a crash. */
static void
save_edit(const char *path)
{
	char errmsg[ERRMSG_MAX], *text = NULL;

	(void)file_load(path, &text, errmsg);
	if (is_edited(text) && text[0] != '\0')
		(void)file_replace(PATH_FORMAT("%s" UNREPORTED, path), text, 0600,
		    errmsg);
	free(text);
}

static int
write_with(const struct postgres *pg, const char *const *addresses,
    unsigned address_count, const char *user, unsigned *first_line,
    char *errmsg)
{
	char *text = postgres_hba_text(pg, addresses, address_count, user,
	    errmsg);
	const char *at = text != NULL ? strstr(text, HBA_USER) : NULL;
	int result;

	if (text == NULL)
		return -1;
	*first_line = 3;
	while (at != NULL && at > text)
		*first_line += *--at == '\n';
	renew_checksum(text);
	save_edit(pg->hba_file);
	result = file_replace(pg->hba_file, text, 0600, errmsg);
	free(text);
	return result;
}

int
postgres_write_hba(const struct postgres *pg, const char *const *addresses,
    unsigned address_count, enum hba_gate gate, char *errmsg)
{
	const char *path = PATH_FORMAT("%s.kept", pg->hba_file);
	char *user = NULL;
	unsigned first_line;
	int result = 0;

	if (gate == HBA_GATE_OPEN)
		result = file_load(path, &user, errmsg);
	else if (gate == HBA_GATE_RESCUE && asprintf(&user,
	    "# Closed, except to the local superuser, who may save the rows.\n"
	    "local   all  \"%s\"  %s\n" HBA_CLOSED, pg->superuser,
	    superuser_method(pg)) < 0)
		return fail(errmsg, "out of memory");
	/* What PostgreSQL was started with until now is right. */
	if (result == 1) {
		result = postgres_access_read(pg->user_hba_file, pg->major,
		    &user, errmsg);
		if (result == 0)
			result = file_replace(path, user, 0600, errmsg);
	}
	if (result == 0)
		result = write_with(pg, addresses, address_count, user,
		    &first_line, errmsg);
	free(user);
	return result == 0 ? 0 : -1;
}

int
postgres_try_hba(const struct postgres *pg, const char *const *addresses,
    unsigned address_count, unsigned *first_line, char *errmsg)
{
	char *user;
	int result;

	(void)file_await_saved(pg->user_hba_file, FILE_BRIEFLY_MS, errmsg);
	if (postgres_access_read(pg->user_hba_file, pg->major, &user,
	    errmsg) != 0)
		return -1;
	if (file_has_text(PATH_FORMAT("%s.kept", pg->hba_file), user))
		result = 1;
	/* Half of it has no error, and would lock clients out. */
	else if (file_await_saved(pg->user_hba_file, 0, errmsg) != 0)
		result = FILE_BEING_SAVED;
	else if (file_replace(PATH_FORMAT("%s.tried", pg->hba_file), user,
	    0600, errmsg) != 0)
		result = -1;
	else
		result = write_with(pg, addresses, address_count, user,
		    first_line, errmsg);
	free(user);
	return result;
}

int
postgres_keep_hba(const struct postgres *pg, char *errmsg)
{
	SCOPED_FREE char *user = NULL;

	if (file_load(PATH_FORMAT("%s.tried", pg->hba_file), &user,
	    errmsg) != 0)
		return -1;
	return file_replace(PATH_FORMAT("%s.kept", pg->hba_file), user, 0600,
	    errmsg);
}

int
postgres_trust_hba(const struct postgres *pg, char *errmsg)
{
	/* postgres_write_hba() then takes the user's file as it is. */
	return file_remove(PATH_FORMAT("%s.kept", pg->hba_file), errmsg);
}

static int
renew_agent_lines(void *arg, const char *text, struct text_buffer *out)
{
	const struct postgres **pg = arg;
	const char *at = text != NULL ? strstr(text, HBA_AGENT) : NULL;
	const char *end = at != NULL ? strstr(at, "\n\n") : NULL;
	const bool was_edited = is_edited(text);

	if (end != NULL) {
		text_add(out, "%.*s", (int)(at - text), text);
		put_agent_lines(out, *pg);
		text = end + 2;
	}
	text_add(out, "%s", text != NULL ? text : "");
	/* A new checksum would hide the edit. */
	if (!was_edited)
		renew_checksum(out->text);
	return 0;
}

int
postgres_update_agent_hba(const struct postgres *pg, char *errmsg)
{
	return postgres_edit(pg->hba_file, (struct config_edit){
	    renew_agent_lines, &pg, .at_once = true }, errmsg);
}

/* --- pg_ident.conf -------------------------------------------------------- */

/* One bad line, and PostgreSQL starts without any: then nobody who needs a map
 * gets in, ourselves included. */
static int
put_maps(struct text_buffer *out, const char *text, char *errmsg)
{
	struct hba_rules maps;
	size_t i;

	if (hba_rules_parse(&maps, text, true, errmsg) != 0)
		return -1;
	/* The third field of a map is where a rule has its users. */
	for (i = 0; i < maps.count; i++)
		text_add(out, "%s%s\n", maps.rules[i].users[0] == '\0' ?
		    "# not a valid map: " : "", maps.rules[i].text);
	hba_rules_free(&maps);
	return 0;
}

int
postgres_write_ident(const struct postgres *pg, char *errmsg)
{
	const char *self = owner_name(NULL);
	const char *path = PATH_JOIN(pg->state_dir, "pg_ident.conf");
	char *user = NULL, *text = NULL;
	struct text_buffer out = { 0 };
	int result;

	if (self == NULL)
		return fail(errmsg, "operating system user ID %ld has no user "
		    "name", (long)geteuid());
	if (postgres_access_read(pg->ident_file, pg->major, &user, errmsg) < 0)
		return -1;
	put_head(&out, pg->ident_file);
	text_add(&out, "%s  \"%s\"  \"%s\"\n\n", AGENT_ROLE, self, AGENT_ROLE);
	result = put_maps(&out, user != NULL ? user : "", errmsg);
	free(user);
	text = text_finish(&out, NULL);
	renew_checksum(text);
	if (text == NULL || result != 0)
		result = fail(errmsg, "out of memory");
	else if (!file_has_text(path, text)) {
		save_edit(path);
		result = file_replace_unsynced(path, text, 0600, errmsg) == 0 ?
		    1 :
		    -1;
	}
	free(text);
	return result;
}
