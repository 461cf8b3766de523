/*
 * yaml_find_test.c - one value out of Patroni's file, as people write and save it.
 */
#include <stdlib.h>

#include "../../src/lib/yaml_find.h"
#include "tap.h"

#define PATH	"restapi.listen"
#define ROUNDS	20000

static const struct {
	const char *name, *text, *value;	/* NULL: there is none */
} cases[] = {
	{ "plain", "name: n1\nrestapi:\n  listen: 10.0.0.1:8008\n", "10.0.0.1:8008" },
	{ "from Windows", "\xef\xbb\xbfrestapi:\r\n\r\n    listen: a:1\r\n", "a:1" },
	{ "no last newline", "---\nrestapi:\n listen: a:1", "a:1" },
	{ "quotes", "'restapi':\n  \"listen\" : \"*:8008\" # all\n", "*:8008" },
	{ "a comment behind", "restapi: # ours\n  listen: a#1\t# b\n", "a#1" },
	{ "a comment between", "restapi:\n#  listen: a\n  listen: b\n", "b" },
	{ "indented as a whole", "  restapi:\n    listen: a\n", "a" },
	{ "braces", "restapi: {auth: {listen: x}, listen: a:1, b: 2}\n", "a:1" },
	{ "JSON on one line", "{\"a\": 1, \"restapi\": {\"listen\": \"a:1\"}}", "a:1" },
	{ "JSON", "{\n  \"restapi\": {\n    \"listen\": \"a:1\",\n    \"b\": 2\n  }\n}\n",
	    "a:1" },
	{ "braces over lines", "restapi: {\n  listen: a:1,\n  b: 2\n}\n", "a:1" },
	{ "of another map", "postgresql:\n  listen: a\nrestapi:\n  b: 1\n", NULL },
	{ "of the next map", "restapi:\n  b: 1\npostgresql:\n  listen: a\n", NULL },
	{ "deeper", "restapi:\n  b:\n    listen: a\n", NULL },
	{ "a map of that name deeper", "a:\n  restapi:\n    listen: a\n", NULL },
	{ "a longer key", "restapi:\n  listen_to: a\n", NULL },
	{ "an empty file", "", NULL },
};

/* Whatever is in a file, nothing beyond it is read, nor beyond the value written. */
static bool
survives_any_text(void)
{
	static const char *const parts[] = { "restapi", "listen", ":", ": ", " ", "\n",
		"\r", "{", "}", "[", ",", "\"", "'", "#", "---", "x" };
	unsigned seed = 1, round, i;
	char text[256], value[4], *exact;
	bool good = true;

	for (round = 0; round < ROUNDS && good; round++) {
		size_t len = 0;

		for (i = 0; i <= round % 24; i++)
			len += (size_t)snprintf(text + len, sizeof(text) - len, "%s",
			    parts[(size_t)rand_r(&seed) % (sizeof(parts) /
			    sizeof(parts[0]))]);
		exact = strdup(text);
		good = exact != NULL && (!yaml_find(exact, PATH, value, sizeof(value)) ||
		    (strstr(text, "listen") != NULL && strstr(text, value) != NULL));
		free(exact);
	}
	return good;
}

int
main(void)
{
	char value[32];
	size_t i;
	bool found;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		found = yaml_find(cases[i].text, PATH, value, sizeof(value));
		ok(cases[i].value == NULL ? !found : found && strcmp(value,
		    cases[i].value) == 0, "%s", cases[i].name);
	}
	ok(survives_any_text(), "any text");
	return done_testing();
}
