/*
 * credentials_file_test.c - tests that credentials are read correctly, or are
 * rejected with the reason.
 */
#include "pgbackrest/credentials_file.h"

#include "core/limits.h"
#include "lib/json_text.h"
#include "lib/text_lines.h"
#include "tap.h"

#define MINE "aws_access_key_id = ID\naws_secret_access_key = se/cr+et\n"
#define OTHER                                                                  \
	"aws_access_key_id=X\naws_secret_access_key=Y\n"                       \
	"aws_session_token=Z\n"
#define CSV   "Access key ID,Secret access key\r\n"
#define RIGHT "<ID|se/cr+et||>"

/*
 * In each case, want is a substring of "PROFILE<ID|SECRET|TOKEN|CIPHER-PASS>"
 * or of the error message.
 */
static const struct {
	const char *name, *profile, *text, *want;
} cases[] = {
	{ "[default] last", NULL, "[a]\n" OTHER "[default]\n" MINE,
	    "default" RIGHT },
	{ "[default] first", NULL, "[ default ] # x\n" MINE "[a]\n" OTHER,
	    "default" RIGHT },
	{ "AWS_PROFILE", "a b", "[default]\n" OTHER "[profile \"a b\"]\n" MINE,
	    "a b" RIGHT },
	{ "the only profile", NULL, "[a]\n" OTHER, "a<X|Y|Z|>" },
	{ "no default", NULL, "[a]\n" OTHER "[b]\n" MINE, "one of: a, b" },
	{ "a missing profile", "b", "[default]\n" MINE, "for profile \"b\"" },
	{ "a default without keys", NULL, "[default]\nrole_arn=r\n[a]\n" MINE,
	    "for profile \"default\"" },
	{ "keys outside a profile too", NULL, MINE "[default]\n" OTHER,
	    "before and after" },
	{ "two values", NULL, MINE OTHER, "line 3 sets the same key" },
	{ "a fault in another profile", NULL,
	    "[a]\n" MINE OTHER "[default]\n" MINE, RIGHT },
	{ "comments, case, colon, BOM, CRLF", NULL,
	    "\xEF\xBB\xBF; caf\xE9\r\n"
	    "AWS_Access_Key_ID:\tID ; old\r\n"
	    "aws_secret_access_key = se/cr+et\t# new",
	    RIGHT },
	{ "# inside a key", NULL, "s3-key=a#b\ns3-key-secret='c #d' # e",
	    "<a#b|c #d||>" },
	{ "a passphrase is whole", NULL, "cipher-pass=a #b;", "<|||a #b;>" },
	{ "shells", "a",
	    "export  AWS_ACCESS_KEY_ID='ID'; # x\n"
	    "$Env:AWS_SECRET_ACCESS_KEY=\"se/cr+et\"",
	    RIGHT },
	{ "a variable", NULL, "export AWS_ACCESS_KEY_ID=$ID",
	    "uses shell syntax" },
	{ "two on a line", NULL, "export AWS_ACCESS_KEY_ID=a B=c",
	    "uses shell syntax" },
	{ "a wrapped token", NULL, OTHER "  abc==\n", "line 4 seems to" },
	{ "an empty setting", NULL, MINE "output=\ns3=\n", RIGHT },
	{ "typographic quotes", NULL, "s3-key=\xE2\x80\x9CID\xE2\x80\x9D",
	    "typographic" },
	{ "a no-break space", NULL, "s3-key=ID\xC2\xA0# x", "no-break" },
	{ "pgBackRest's names", "a",
	    "[global]\nrepo1-s3-key=ID\nrepo1-s3-key-secret=se/cr+et", RIGHT },
	{ "CSV", NULL, CSV "ID,se/cr+et\r\n,\r\n", RIGHT },
	{ "CSV with more columns", NULL,
	    "Password;Access key ID;Secret access key\n"
	    "\"a;\"\"b\";\"ID\";se/cr+et",
	    RIGHT },
	{ "CSV of two users", NULL, CSV "A,B\nC,D",
	    "line 3 sets the same key" },
	{ "JSON", NULL, "{\n\"type\": \"service_account\"}", "gcs-key=FILE" },
	{ "an empty file", NULL, "", "no credentials" },
};

int
main(void)
{
	char got[ERRMSG_MAX];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		json_t *lines = text_lines_split("f", cases[i].text,
		    strlen(cases[i].text), got);
		json_t *found = credentials_file_parse(lines, cases[i].profile,
		    got);
		const json_t *s = json_object_get(found, "secrets");

		if (found != NULL)
			snprintf(got, sizeof(got), "%s<%s|%s|%s|%s>",
			    json_text(found, "profile"), json_text(s, "s3-key"),
			    json_text(s, "s3-key-secret"),
			    json_text(s, "s3-token"),
			    json_text(s, "cipher-pass"));
		if (!ok(strstr(got, cases[i].want) != NULL, "%s",
			cases[i].name))
			printf("# got %s\n", got);
		json_decref(found);
		json_decref(lines);
	}
	ok(text_lines_split("f", "\xFF\xFE[\0", 4, got) == NULL &&
		strstr(got, "UTF-16") != NULL,
	    "UTF-16 is named");
	return done_testing();
}
