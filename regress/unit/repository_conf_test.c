/*
 * repository_conf_test.c - tests the conversion of the arguments of `backup
 * setup` to a pgBackRest configuration.
 */
#include "pgbackrest/repository_conf.h"

#include <stdlib.h>

#include "tap.h"

static char errmsg[ERRMSG_MAX], secret[REPOSITORY_SECRET_MAX];

static int
read_spec(const char *json, struct repository_spec *spec)
{
	json_t *object = json_loads(json, 0, NULL);
	const int result = repository_spec_read(object, spec, errmsg);

	json_decref(object);
	return result;
}

/*
 * Checks that the configuration generated for node contains the given lines.
 * Lines that start with "!" must be absent.
 */
static void
configures(const char *json, const char *node, const char *const *lines)
{
	static struct conf conf = {
		.run_dir = "/run/f", .data_dir = "/data", .has_postgresql = true
	};
	struct repository_spec spec;
	char *text = NULL;

	snprintf(conf.node, sizeof(conf.node), "%s", node);
	if (read_spec(json, &spec) == 0)
		text = repository_conf_text(&spec, secret, &conf, false,
		    errmsg);
	for (; *lines != NULL; lines++)
		ok(text != NULL &&
			(strstr(text, *lines + (**lines == '!')) == NULL) ==
			    (**lines == '!'),
		    "%s: %.*s", spec.place, (int)strcspn(*lines, "\n"), *lines);
	free(text);
}

static int
merge(const char *name, const char *value)
{
	json_t *values = json_pack("{s:s}", name, value);
	const int result = repository_secret_merge(secret, values, errmsg);

	json_decref(values);
	return result;
}

static void
test_places(void)
{
	static const char member[] =
	    "{\"place\":\"w1:/srv/my "
	    "backups/\",\"stanza\":\"sales\",\"keep_days\":14}";

	configures(member, "n1",
	    (const char *[]){ "repo1-host=w1\n", "repo1-path=/srv/my backups\n",
		"cmd-ssh=/run/f/backup/ssh\n", "repo1-retention-full=14\n",
		"[sales]\npg1-path=/data\n", "!cipher", "!archive-async",
		NULL });
	configures(member, "w1", (const char *[]){ "!repo1-host", NULL });
	merge("s3-key", "old");
	merge(REPOSITORY_KEY, "a # key");
	merge("s3-key", "new");
	configures(
	    "{\"place\":\"s3://b/p\",\"options\":{\"s3-endpoint\":\"store\","
	    "\"process-max\":\"8\"}}",
	    "n1",
	    (const char *[]){ "repo1-s3-bucket=b\n",
		"repo1-s3-uri-style=path\n", "repo1-s3-key=new\n",
		"repo1-cipher-pass=a # key\n", "repo1-cipher-type=aes",
		"process-max=8\n", "!repo1-process-max", "!retention", NULL });
}

static void
test_refusals(void)
{
	static const char *const cases[][2] = {
		{ "{\"place\":\"/\"}", "root directory" },
		{ "{\"place\":\"-o:/x\"}", "name is not valid" },
		{ "{\"place\":\"/a\\nb\"}", "control character" },
		{ "{\"place\":\"ftp://a/b\"}", "storage types are" },
		{ "{\"place\":\"/a\",\"stanza\":\"a;b\"}",
		    "invalid stanza name" },
		{ "{\"place\":\"/a\",\"options\":{\"archive-async\":\"y\"}}",
		    "not a supported option" },
		{ "{\"place\":\"/a\",\"options\":{\"bundle\":\"y\\nx=1\"}}",
		    "single line" },
		{ "{\"place\":\"/a\",\"options\":{\"s3-key\":\"k\"}}",
		    "is a secret" },
	};
	struct repository_spec spec;
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		ok(read_spec(cases[i][0], &spec) != 0 &&
			strstr(errmsg, cases[i][1]) != NULL,
		    "%s: %s", cases[i][0], errmsg);
	ok(merge(REPOSITORY_KEY, "two\nlines") != 0, "a secret of two lines");
}

int
main(void)
{
	test_places();
	test_refusals();
	return done_testing();
}
