/*
 * server_ca_test.c - tests a gateway's certificate, and the encryption of the CA.
 */
#include "net/server_ca.h"

#include <openssl/pem.h>
#include <string.h>

#include "../../src/core/state/state_internal.h"
#include "core/texts.h"
#include "postgres/postgres_tls.h"
#include "tap.h"

static bool
names(const char *pem, const char *host)
{
	BIO *bio = BIO_new_mem_buf(pem, -1);
	X509 *cert = PEM_read_bio_X509(bio, NULL, NULL, NULL);
	const bool has = cert != NULL && postgres_tls_names_host(cert, host);

	X509_free(cert);
	BIO_free(bio);
	return has;
}

int
main(void)
{
	static struct state state;
	static struct command command;
	char pem[PEM_MAX], saved[PEM_MAX], errmsg[ERRMSG_MAX];
	char list[SETTING_LINE_MAX + 1] = "db.test, " SERVER_ONLY_ADDRESS;
	const char *ca = command.u.row.value;
	struct section_row other;

	ok(server_ca_create("a", &command.u.row, errmsg) == 0 &&
		server_ca_create("a", &other, errmsg) == 0 &&
		state_apply_section(&state, &command, 1, errmsg),
	    "a CA is stored");
	state.settings.server_certificates = SWITCH_OFF;
	ok(!server_ca_certificate(&state, pem) &&
		server_ca_issue_for_gateway(&state, pem, errmsg) != 0,
	    "it is unused while the setting is off");
	state.settings.server_certificates = 1;
	ok(server_ca_certificate(&state, pem) && strstr(pem, "KEY-") == NULL,
	    "its file has no key");
	for (unsigned i = 2; i < SERVER_NAMES_MAX; i++)
		text_append(list, sizeof(list), ",fd00:1111::1:%02u", i);
	ok(settings_set_line(&state.settings, "server_names", list, errmsg) ==
		    0 &&
		server_ca_issue_for_gateway(&state, pem, errmsg) == 0,
	    "the longest list fits");
	ok(names(pem, "localhost") && names(pem, "127.0.0.1") &&
		names(pem, "::1") && names(pem, "db.test") &&
		names(pem, "fd00:1111::1:63"),
	    "a gateway has its names");
	ok(!names(pem, SERVER_ONLY_ADDRESS), "but never passes for a server");
	ok(server_ca_accepts(ca, pem) && !server_ca_accepts(other.value, pem),
	    "only its own CA accepts it");
	ok(!server_ca_recode(ca, "\ncredentials", true, saved),
	    "nothing is saved without a key");
	ok(server_ca_recode(ca, "a key\nold", true, saved) &&
		!server_ca_recode(saved, "a", false, pem),
	    "a wrong key does not decrypt the CA");
	ok(server_ca_recode(saved, "a key\nnew", false, pem) &&
		strcmp(pem, ca) == 0,
	    "the right one does");
	return done_testing();
}
