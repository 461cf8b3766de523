/*
 * pgbackrest_adopt_test.c - tests that an adopted pgBackRest configuration
 * keeps its meaning, and that every line appears in the report.
 */
#include "pgbackrest/pgbackrest_adopt.h"

#include <stdlib.h>

#include "lib/json_text.h"
#include "lib/text_lines.h"
#include "pgbackrest/repository_conf.h"
#include "tap.h"

#define START "[shop]\n[global]\nrepo1-path=/a\n"
#define S3                                                                     \
	"repo2-type=s3\nrepo2-s3-bucket=b\nrepo2-path=/p\n"                    \
	"repo2-s3-endpoint=e\nrepo2-s3-key=HIDDEN\n"

/*
 * In each example, want holds the first letter of each outcome, the repository
 * location and the stored options; or "!" and a part of the error message.
 */
static const struct example {
	const char *name, *text, *want;
	struct pgbackrest_choice choice;
} examples[] = {
	{ "precedence",
	    "[shop:backup]\nprocess-max=4\n[shop]\nprocess-max=3\n"
	    "io-timeout=3\n[global:backup]\nio-timeout=2\ndb-timeout=2\n"
	    "[global]\ndb-timeout=1\n",
	    "tnkntn /var/lib/pgbackrest process-max=4\n"
	    "io-timeout=3\n"
	    "db-timeout=2\n",
	    { "", "", "" } },
	{ "retention of expire", START "[global:expire]\nretention-full=3",
	    "kt /a retention-full=3\n", { "", "", "" } },
	{ "retentions are not mixed",
	    START "repo1-retention-full=2\n"
		  "[global:expire]\nrepo1-retention-full=30\n"
		  "repo1-retention-full-type=time",
	    "kknn /a retention-full=2\n", { "", "", "" } },
	{ "expire-auto",
	    START "expire-auto=n\nretention-full=2\n[shop:expire]\n"
		  "retention-full=9",
	    "kknt /a expire-auto=n\nretention-full=9\n", { "", "", "" } },
	{ "lists and cifs",
	    START "exclude=x\nrepo1-type=cifs\n[global]\n"
		  "exclude=y",
	    "kkkk /a exclude=x\nexclude=y\ntype=cifs\n", { "", "", "" } },
	{ "deprecated names",
	    "[shop]\nrepo-path=/a\nbackup-host=h\ncompress=n\n"
	    "repo-s3-verify-ssl=n\ndb-path=/d",
	    "kkttn h:/a compress-type=none\n"
	    "storage-verify-tls=n\n",
	    { "", "", "" } },
	{ "a level keeps its type",
	    START "compress-level=9\n"
		  "[global:archive-push]\ncompress-level=1",
	    "kkn /a compress-level=9\ncompress-type=gz\n", { "", "", "" } },
	{ "what pgBackRest ignores",
	    START
	    "repo1_retention_full=1\nbundle=n\n"
	    "repo1-cipher-pass=HIDDEN\nrepo1-cypher=HIDDEN\nrepo1-s3-region=r\n"
	    "recovery-option=password=HIDDEN",
	    "knnnnnn /a ", { "", "", "" } },
	{ "the first repository", START S3, "knnnnn /a ", { "", "", "" } },
	{ "the next one", START S3,
	    "nkkkkk s3://b/p s3-endpoint=e\n"
	    "s3-uri-style=host\n",
	    { "", "", "n1:/a" } },
	{ "a named one", START "repo3-path=/c", "nk /c ", { "", "w1:/c", "" } },
	{ "only repo2", "[shop]\nrepo2-path=/b", "k /b ", { "", "", "" } },
	{ "a named stanza", START "[b]\nrepo1-path=/b\n[c]\nrepo1-path=/c",
	    "nkn /b ", { "b", "", "" } },
	{ "several stanzas", START "[b:backup]", "!(shop, b)", { "", "", "" } },
	{ "set twice", START "repo-path=/b", "!set twice", { "", "", "" } },
	{ "a comment after a value", START "repo1-type=s3 # new",
	    "!part of the value", { "", "", "" } },
	{ "no section", "repo1-path=/a", "!not in a section", { "", "", "" } },
	{ "no equals sign", START "repo1-cipher-pass HIDDEN", "!line 4",
	    { "", "", "" } },
};

static void
summarize(const json_t *report, const json_t *given, char got[ERRMSG_MAX])
{
	static struct repository_spec spec;
	const json_t *entry;
	size_t i;

	if (repository_spec_read(given, &spec, got) != 0)
		return;
	json_array_foreach(json_object_get(report, "options"), i, entry)
		got[i] = json_text(entry, "outcome")[0];
	snprintf(got + i, ERRMSG_MAX - i, " %s %s", spec.place, spec.options);
}

static void
try_example(const struct example *e)
{
	char got[ERRMSG_MAX], *text;
	json_t *lines = text_lines_split("f", e->text, strlen(e->text), got);
	json_t *spec = json_object(), *report = NULL;
	struct pgbackrest_conf conf;

	pgbackrest_conf_init(&conf);
	if (pgbackrest_conf_parse(&conf, "f", lines, got) == 0)
		report = pgbackrest_adopt(&conf, &e->choice, spec, got);
	if (report != NULL)
		summarize(report, spec, got);
	if (e->want[0] == '!')
		ok(strstr(got, e->want + 1) != NULL, "%s", e->name);
	else
		is_text(got, e->want, e->name);
	text = json_line(report);
	if (strstr(e->text, "HIDDEN") != NULL)
		ok(strstr(text != NULL ? text : got, "HIDDEN") == NULL,
		    "... and no secret is shown");
	free(text);
	pgbackrest_conf_free(&conf);
	json_decref(spec);
	json_decref(lines);
}

int
main(void)
{
	for (size_t i = 0; i < sizeof(examples) / sizeof(examples[0]); i++)
		try_example(&examples[i]);
	return done_testing();
}
