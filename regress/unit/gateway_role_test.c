/*
 * gateway_role_test.c - tests which roles may be written into PgBouncer's files.
 */
#include "clients/gateway_message.h"

#include <string.h>

#include "tap.h"

#define VERIFIER "SCRAM-SHA-256$4096:c2FsdA==$c3Rv+/JlZA==:c2VydmVy"

static void
test_names(void)
{
	char name[65] = "";

	ok(gateway_role_is_usable("shop", VERIFIER), "an ordinary role");
	ok(gateway_role_is_usable("a \"b\", c", VERIFIER), "quotes in a name");
	ok(!gateway_role_is_usable("", VERIFIER), "an empty name");
	ok(!gateway_role_is_usable("a\nb", VERIFIER), "a name of two lines");
	ok(!gateway_role_is_usable("pgbouncer", VERIFIER),
	    "the user of PgBouncer's console");
	memset(name, 'a', 63);
	ok(gateway_role_is_usable(name, VERIFIER), "the longest name");
	name[63] = 'a';
	ok(!gateway_role_is_usable(name, VERIFIER), "a longer name");
}

static void
test_verifiers(void)
{
	char verifier[GATEWAY_VERIFIER_MAX + 2] = VERIFIER;
	const size_t len = strlen(verifier);

	ok(!gateway_role_is_usable("shop", ""), "an empty password");
	ok(!gateway_role_is_usable("shop", "md5abcdef"), "an MD5 hash");
	ok(!gateway_role_is_usable("shop", VERIFIER "\""), "a quote");
	ok(!gateway_role_is_usable("shop", VERIFIER "\n"), "a line break");
	memset(verifier + len, 'A', GATEWAY_VERIFIER_MAX - len);
	ok(gateway_role_is_usable("shop", verifier), "the longest verifier");
	verifier[GATEWAY_VERIFIER_MAX] = 'A';
	ok(!gateway_role_is_usable("shop", verifier), "a longer verifier");
}

int
main(void)
{
	test_names();
	test_verifiers();
	return done_testing();
}
