/*
 * replication_tls_test.c - the settings for TLS between members, and how they
 * are found in a server that is to be adopted.
 */
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>

#include "core/command.h"
#include "core/raft.h"
#include "core/state.h"
#include "postgres/postgres_tls.h"
#include "postgres/tls_in_use.h"
#include "tap.h"

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

const char *mutant;

struct example {
	const char *text, *mode, *rootcert;
	const char *lost; /* part of the only warning, or NULL */
};

static const struct example rules[] = {
	{ "host replication r all md5\nhostssl all all all cert", "prefer", "",
	    NULL },
	{ "#hostssl replication r all md5", "prefer", "", NULL },
	{ "hostssl \"replication\" r all md5", "prefer", "", NULL },
	{ "hostssl replication r all reject", "prefer", "", NULL },
	{ "host replication all ::1/128 md5\r\n"
	  "hostssl\tshop,replication r 10.0.0.0 255.0.0.0 md5 # r\r\n",
	    "require", "", NULL },
	{ "hostssl \\\n replication r all md5", "require", "", NULL },
	{ "hostnossl replication all 0.0.0.0/0 reject\n"
	  "host replication r 10.0.0.0/8 md5",
	    "require", "", NULL },
	{ "hostnossl replication x all reject\nhost replication r all md5",
	    "prefer", "", NULL },
	{ "hostssl replication r all cert", "require", "",
	    "client certificate" },
	{ "hostssl replication r all md5 clientcert=verify-ca", "require", "",
	    "clientcert=verify-ca" },
	{ "hostssl replication r all md5 clientcert=0", "require", "", NULL },
	{ "hostgssenc replication r all md5", "prefer", "", "GSSAPI" },
};

static const struct example conninfos[] = {
	{ "", "prefer", "", NULL },
	{ "sslmode=disable sslrootcert=/ca channel_binding=prefer", "prefer",
	    "", NULL },
	{ "password='sslmode=require'", "prefer", "", NULL },
	{ "sslmode = 'require' sslrootcert=/dev/null/none", "require", "",
	    NULL },
	{ "sslmode=require sslrootcert=/dev/null", "require", "/dev/null",
	    NULL },
	{ "postgresql://db?sslmode=verify-ca&sslrootcert=/a%20b", "verify-ca",
	    "/a b", NULL },
	{ "sslmode=verify-full sslrootcert=/data/ca", "verify-full", "ca",
	    NULL },
	{ "sslmode=verify-ca sslrootcert=/data2/ca", "verify-ca", "/data2/ca",
	    NULL },
	{ "sslrootcert=system", "verify-full", "system", NULL },
	{ "sslmode=require sslcert=/c sslkey=/k", "require", "", "sslcert=/c" },
	{ "sslmode=verify-ca sslcrl=/crl", "verify-ca", "", "sslcrl=/crl" },
	{ "channel_binding=require", "require", "", NULL },
	{ "require_auth=scram-sha-256", "require", "", NULL },
	{ "gssencmode=require", "prefer", "", "gssencmode=require" },
	{ "newer='' sslmode=allow\tsslmode=verify-ca sslrootcert='/it\\'s' ",
	    "verify-ca", "/it's", NULL },
	{ "requiressl=1", "require", "", NULL },
	{ "service=primary", "prefer", "", "service=primary" },
	{ "sslmode='require", "prefer", "", "cannot be parsed" },
};

static struct postgres pg = { .data_dir = "/data",
	.state_dir = "/state",
	.bin_dir = "/bin",
	.major = 15 };
static char errmsg[ERRMSG_MAX];

static void
test_examples(const struct example *examples, size_t count)
{
	const struct example *e;
	struct tls_in_use use;

	for (e = examples; e < examples + count; e++) {
		use = (struct tls_in_use){ .not_kept = json_array() };
		if (examples == rules)
			tls_in_use_read_hba(&use, e->text);
		else
			tls_in_use_read_conninfo(&use, &pg, e->text);
		ok(strcmp(sslmode_name(use.tls.mode), e->mode) == 0 &&
			strcmp(use.tls.rootcert, e->rootcert) == 0 &&
			json_array_size(use.not_kept) == (e->lost != NULL) &&
			(e->lost == NULL ||
			    strstr(json_string_value(
				       json_array_get(use.not_kept, 0)),
				e->lost) != NULL),
		    "%s for \"%.*s\"", e->mode, (int)strcspn(e->text, "#\r\n"),
		    e->text);
		json_decref(use.not_kept);
	}
}

static bool
names(const char *common, const char *alternatives, const char *host)
{
	X509_EXTENSION *extension = X509V3_EXT_conf_nid(NULL, NULL,
	    NID_subject_alt_name, alternatives);
	X509 *certificate = X509_new();
	bool result;

	X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN",
	    MBSTRING_ASC, (const unsigned char *)common, -1, -1, 0);
	X509_add_ext(certificate, extension, -1);
	result = postgres_tls_names_host(certificate, host);
	X509_EXTENSION_free(extension);
	X509_free(certificate);
	return result;
}

static void
test_host_names(void)
{
	ok(names("x", "DNS:*.db.example", "N1.db.example"), "a wildcard");
	ok(names("x", "IP:fd00::1", "fd00:0::1"), "an address");
	ok(names("n1", "IP:10.0.0.1", "n1") &&
		names("10.0.0.1", "DNS:n1", "10.0.0.1"),
	    "the common name");
	ok(!names("n1", "DNS:n2", "n1") &&
		!names("10.0.0.1", "IP:10.0.0.2", "10.0.0.1"),
	    "  unless there is an alternative name of the same kind");
}

static bool
has_argument(const struct postgres_child *child, const char *part)
{
	const char *const *argument;

	for (argument = child->args.argv; *argument != NULL; argument++)
		if (strstr(*argument, part) != NULL &&
		    strstr(*argument, "sslmode=verify-full") != NULL)
			return true;
	return false;
}

static void
test_connections(void)
{
	static const struct postgres_copy copy = { .host = "n1",
		.port = "5432",
		.address = "127.0.0.1",
		.places = "",
		.slot = "" };
	static struct postgres_child child;

	pg.tls = (struct replication_tls){ .mode = SSLMODE_VERIFY_FULL,
		.rootcert = "it's" };
	ok(postgres_rewind_child(&pg, "/copy", &copy, &child, errmsg) == 0 &&
		has_argument(&child, "sslrootcert='/data/it\\'s'"),
	    "a rewind verifies");
	ok(postgres_basebackup_child(&pg, "/copy", &copy, &child, errmsg) ==
		    0 &&
		has_argument(&child, "sslrootcert='/state/"),
	    "a base backup does not depend on the data directory");
	ok(has_argument(&child, "host='n1' hostaddr='127.0.0.1'"),
	    "  and verifies the source's name through a tunnel");
}

static void
apply(struct state *state, const struct command *command)
{
	static uint8_t bytes[SNAPSHOT_MAX];
	struct raft_entry entry = { .type = RAFT_ENTRY_COMMAND };
	char why[TEXT_MAX_LEN + 1];
	struct reader reader;
	struct buf buf;
	bool unknown;

	buf_init(&buf, entry.data, sizeof(entry.data));
	command_encode(command, &buf);
	entry.len = (uint16_t)buf.len;
	(void)state_apply(state, &entry, state->applied + 1, why, &unknown);
	buf_init(&buf, bytes, sizeof(bytes));
	state_encode(state, &buf);
	reader_init(&reader, bytes, buf.len);
	is_int(state_decode_at(state, LEVEL_NEWEST, &reader, errmsg), 0,
	    "the snapshot is read");
}

static void
test_state(void)
{
	static struct command first = { .type = CMD_BOOTSTRAP };
	static const struct command change = { .type = CMD_SETTING,
		.u.setting = { .name = SETTING_SSLMODE, .line = "require" } };
	static struct state state;
	uint64_t version;

	settings_init(&first.u.bootstrap.settings);
	state_init(&state);
	apply(&state, &first);
	version = state.version;
	apply(&state, &change);
	ok(state.level == 1 && state.version == version,
	    "a level that cannot store the mode does not accept it");
	first.u.bootstrap.settings.tls = pg.tls;
	state_init(&state);
	apply(&state, &first);
	ok(state.settings.tls.mode == SSLMODE_VERIFY_FULL &&
		strcmp(state.settings.tls.rootcert, "it's") == 0,
	    "a cluster can require TLS from its first entry on");
}

static void
test_tried_first(void)
{
	static const struct {
		struct replication_tls now, wanted;
		bool tried;
		const char *name;
	} changes[] = {
		{ { .mode = SSLMODE_PREFER, .rootcert = "" },
		    { .mode = SSLMODE_REQUIRE, .rootcert = "" }, true,
		    "a stricter mode" },
		{ { .mode = SSLMODE_VERIFY_FULL, .rootcert = "a" },
		    { .mode = SSLMODE_VERIFY_CA, .rootcert = "b" }, true,
		    "another CA, even with a weaker mode" },
		{ { .mode = SSLMODE_REQUIRE, .rootcert = "" },
		    { .mode = SSLMODE_REQUIRE, .rootcert = "a" }, true,
		    "a CA, which makes require verify" },
		{ { .mode = SSLMODE_VERIFY_FULL, .rootcert = "a" },
		    { .mode = SSLMODE_VERIFY_CA, .rootcert = "a" }, false,
		    "a weaker mode" },
		{ { .mode = SSLMODE_VERIFY_CA, .rootcert = "a" },
		    { .mode = SSLMODE_REQUIRE, .rootcert = "" }, false,
		    "require without a CA" },
		{ { .mode = SSLMODE_PREFER, .rootcert = "" },
		    { .mode = SSLMODE_PREFER, .rootcert = "a" }, false,
		    "a CA that is not needed yet" },
	};

	for (size_t i = 0; i < COUNT(changes); i++)
		ok(replication_tls_asks_more(&changes[i].now,
		       &changes[i].wanted) == changes[i].tried,
		    "%s: %s", changes[i].name,
		    changes[i].tried ? "is tried first" : "is agreed at once");
}

int
main(void)
{
	mutant = getenv("MUTANT");
	test_tried_first();
	test_examples(rules, COUNT(rules));
	test_examples(conninfos, COUNT(conninfos));
	test_host_names();
	test_connections();
	test_state();
	return done_testing();
}
