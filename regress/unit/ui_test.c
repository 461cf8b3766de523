/*
 * ui_test.c - tests the host names under which the web UI is served, the
 * summaries of other clusters, and the failoverd.conf keys for both.
 */
#include <stdlib.h>
#include <unistd.h>

#include "../../src/web/ui_host.h"
#include "../../src/web/ui_line.h"
#include "lib/json_text.h"
#include "tap.h"

static struct conf conf;
static struct state state;
static char errmsg[ERRMSG_MAX];

/*
 * Parses a configuration file that sets http_clusters to value.  Returns the
 * parsed value or the error message.
 */
static const char *
clusters_of(const char *value)
{
	char path[] = "/tmp/ui_test.XXXXXX", kept[CONF_LIST_MAX];
	int fd = mkstemp(path), result;

	dprintf(fd,
	    "cluster = \"a\"; node = \"n1\"; advertise = \"n1\";\n"
	    "http_clusters = %s;\n",
	    value);
	close(fd);
	result = conf_read(&conf, path, errmsg);
	memcpy(kept, conf.http_clusters, sizeof(kept));
	if (result == 0 &&
	    (conf_write(&conf, path, errmsg) != 0 ||
		conf_read(&conf, path, errmsg) != 0 ||
		strcmp(kept, conf.http_clusters) != 0))
		result = -1;
	unlink(path);
	return result == 0 ? conf.http_clusters : errmsg;
}

static void
test_clusters_key(void)
{
	static const char *const cases[][2] = {
		{ "[ \"a b:8009\", \"c\" ]", "a b:8009, c" },
		{ "( \"a, b\",\n \" c \", \"\" )", "a b, c" },
		{ "\"a  b,c,\"", "a b, c" },
		{ "[ \"http://a:8008/ui\", \"HTTP://[::1]/\" ]", "a:8008, [::1]" },
		{ "[ ]", "" },
	}, *const refused[][2] = {
		{ "[ \"https://a\" ]", "plain HTTP" },
		{ "[ \"a:99999\" ]", "65535" },
		{ "[ \"8008\" ]", "has no host" },
		{ "[ \"a\\r\\nHost: b\" ]", "control characters" },
		{ "[ \"a\xc2\xa0z\" ]", "no-break space" },
		{ "[ 1, 2 ]", "quoted strings" },
		{ "{ a = \"b\"; }", "not a group" },
	};
	char many[CONF_LIST_MAX] = "\"";
	size_t i, len = 1;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		is_text(clusters_of(cases[i][0]), cases[i][1], cases[i][1]);
	for (i = 0; i < sizeof(refused) / sizeof(refused[0]); i++)
		ok(strstr(clusters_of(refused[i][0]), refused[i][1]) != NULL &&
			strstr(errmsg, ":2: key \"http_clusters\"") != NULL,
		    "%s", errmsg);
	for (i = 0; i < CONF_CLUSTERS_MAX; i++)
		len += (size_t)snprintf(many + len, sizeof(many) - len,
		    "db%zu-a.example.org db%zu-b.example.org "
		    "db%zu-c.example.org,",
		    i, i, i);
	snprintf(many + len, sizeof(many) - len, "\"");
	ok(clusters_of(many) != errmsg,
	    "as many as there may be, of three agents");
	snprintf(many + len, sizeof(many) - len, "x\"");
	ok(strstr(clusters_of(many), "more than 200") != NULL, "and no more");
}

static void
test_hosts(void)
{
	static const char *const ours[] = { "127.0.0.1:8008", "10.0.0.11",
		"[::1]:8008", "localhost:9000", "db_1", "db1.internal:8008",
		"own.example.org", "N2.Example.Org.:8008", "pg2.example.org",
		"alias.example.com:443", "a.b.example.net" };
	static const char *const foreign[] = { "example.com:8008",
		"example.net", "xexample.net", "own.example.org.example.com",
		"internal.example.com", "127.0.0.1.example.com",
		"localhost.example.com", "example.com.", "xalias.example.com",
		"" };
	size_t i;

	conf_init(&conf);
	is_int(conf_set(&conf, "http_names",
		   "https://Alias.example.com:443/ui "
		   "*.example.net.",
		   errmsg),
	    0, "http_names as it is pasted");
	state.member_count = 1;
	strcpy(state.members[0].address, "n2.example.org:7432");
	strcpy(state.members[0].pg_address, "pg2.example.org:5432");
	for (i = 0; i < sizeof(ours) / sizeof(ours[0]); i++)
		ok(ui_host_is_allowed(ours[i], "own.example.org", &conf,
		       &state),
		    "ours: %s", ours[i]);
	for (i = 0; i < sizeof(foreign) / sizeof(foreign[0]); i++)
		ok(!ui_host_is_allowed(foreign[i], "own.example.org", &conf,
		       &state),
		    "not ours: %s", foreign[i]);
	ok(conf_set(&conf, "http_names", "*", errmsg) != 0 &&
		strstr(errmsg, "*.example.org") != NULL,
	    "not every name at once");
}

static void
insert(json_t *lines, const char *cluster, const char *health, const char *host,
    const char *warnings)
{
	char body[512];

	snprintf(body, sizeof(body),
	    "{\"cluster\":\"%s\",\"health\":\"%s\","
	    "\"nodes\":[{\"host\":\"%s\"}],\"warnings\":[%s]}",
	    cluster, health, host, warnings);
	ui_line_insert(lines, ui_line_of(host, body, strlen(body)));
}

static void
test_lines(void)
{
	json_t *lines = json_array(), *line;
	char order[512] = "";
	size_t i, len = 0;

	insert(lines, "b", "healthy", "h1", "");
	insert(lines, "a", "healthy", "h2", "");
	insert(lines, "a", "healthy", "h2", "");
	insert(lines, "a", "unknown", "h2", "");
	insert(lines, "a", "degraded", "h3", "");
	insert(lines, "z", "healthy", "h4", "{\"text\":\"t\"}");
	insert(lines, "y", "unknown", "h5", "");
	insert(lines, "x", "no-primary", "h6", "");
	insert(lines, "w", "splendid", "h7", "");
	json_array_foreach(lines, i, line)
		len += (size_t)snprintf(order + len, sizeof(order) - len,
		    "%s %s,", json_text(line, "address"),
		    json_text(line, "health"));
	is_text(order,
	    "h6 no-primary,h7 silent,h5 unknown,h3 degraded,h4 healthy,"
	    "h2 healthy,h1 healthy,",
	    "worst first, each cluster once");
	json_decref(lines);
}

int
main(void)
{
	test_clusters_key();
	test_hosts();
	test_lines();
	return done_testing();
}
