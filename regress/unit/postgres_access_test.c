/*
 * postgres_access_test.c - tests the expansion of the user's pg_hba.conf and
 * pg_ident.conf, the agent's own access, and the options of its sessions.
 */
#include "configuration/rule_list.h"
#include "postgres/postgres_access.h"

#include <ftw.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "../../src/clone/coordinator/clone_includes.h"
#include "../../src/postgres/sql/probe_login.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "postgres/postgres_agent_access.h"
#include "postgres/postgres_session.h"
#include "tap.h"

static char scratch[64];
static char errmsg[ERRMSG_MAX];

static const char *
at(const char *name)
{
	static char paths[8][CONF_PATH_MAX];
	static unsigned turn;
	char *path = paths[turn++ % 8];

	snprintf(path, CONF_PATH_MAX, "%s/%s", scratch, name);
	return path;
}

static void
put(const char *name, const char *text)
{
	if (file_replace_unsynced(at(name), text, 0600, errmsg) != 0) {
		printf("Bail out! %s\n", errmsg);
		exit(1);
	}
}

static const char *
get(const char *name)
{
	static char *text;

	free(text);
	if (file_load(at(name), &text, errmsg) != 0)
		text = strdup("(no file)");
	return text;
}

static int
remove_one(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
	(void)st;
	(void)flag;
	(void)ftw;
	return remove(path);
}

static void
remove_scratch(void)
{
	nftw(scratch, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

/* Sets up the paths of a node that has no running server. */
static void
begin(struct postgres *pg, unsigned major)
{
	remove_scratch();
	mkdir(scratch, 0700);
	mkdir(at("data"), 0700);
	mkdir(at("state"), 0700);
	memset(pg, 0, sizeof(*pg));
	pg->major = major;
	snprintf(pg->superuser, sizeof(pg->superuser), "postgres");
	snprintf(pg->data_dir, CONF_PATH_MAX, "%s", at("data"));
	snprintf(pg->state_dir, CONF_PATH_MAX, "%s", at("state"));
	snprintf(pg->user_hba_file, CONF_PATH_MAX, "%s",
	    at("data/pg_hba.conf"));
	snprintf(pg->ident_file, CONF_PATH_MAX, "%s", at("data/pg_ident.conf"));
	snprintf(pg->hba_file, CONF_PATH_MAX, "%s", at("state/pg_hba.conf"));
}

/* --- The user's files ----------------------------------------------------- */

/*
 * A file that pg_hba.conf refers to can change or disappear, so the last valid
 * rules are saved with all references expanded.
 */
static void
test_hba_in_one_piece(void)
{
	static const char *const addresses[] = { "10.0.0.11" };
	char golden[4096], *text;
	struct postgres pg;

	begin(&pg, 16);
	put("data/pg_hba.conf",
	    "include x.conf\n"
	    " include_if_exists \"y z\" # no\n"
	    "include_dir d\n"
	    "local @names,carl all peer\n"
	    "include gone\n"
	    "local all all md5\n");
	put("data/x.conf", "local x all peer\ninclude d/two.conf\n");
	put("data/names", "anna, \"b b\" # not me\n@more\n");
	put("data/more", "dora\n");
	mkdir(at("data/d"), 0700);
	put("data/d/two.conf", "local two all peer\n");
	put("data/d/one.conf", "local one all peer\n");
	put("data/d/three", "nonsense\n");
	text = NULL;
	is_int(postgres_access_read(pg.user_hba_file, 16, &text, errmsg), 0,
	    "read");
	snprintf(golden, sizeof(golden),
	    "# From line 1 of \"%1$s/data/x.conf\":\n"
	    "local x all peer\n"
	    "# From line 1 of \"%1$s/data/d/two.conf\":\n"
	    "local two all peer\n"
	    "# From line 3 of \"%1$s/data/x.conf\":\n"
	    "# From line 2 of \"%1$s/data/pg_hba.conf\":\n"
	    "# From line 3 of \"%1$s/data/pg_hba.conf\":\n"
	    "# From line 1 of \"%1$s/data/d/one.conf\":\n"
	    "local one all peer\n"
	    "# From line 1 of \"%1$s/data/d/two.conf\":\n"
	    "local two all peer\n"
	    "# From line 4 of \"%1$s/data/pg_hba.conf\":\n"
	    "local anna,\"b b\",dora,carl all peer\n"
	    "# From line 5 of \"%1$s/data/pg_hba.conf\":\n"
	    "include \"%1$s/data/gone\"\n"
	    "local all all md5\n",
	    scratch);
	is_text(text, golden, "with what it includes");
	free(text);

	is_int(postgres_write_hba(&pg, addresses, 1, false, errmsg), 0,
	    "written");
	put("data/d/one.conf", "nonsense\n");
	unlink(at("data/names"));
	is_int(postgres_write_hba(&pg, addresses, 1, false, errmsg), 0,
	    "written again");
	ok(strstr(get("state/pg_hba.conf"), "nonsense") == NULL &&
		strstr(get("state/pg_hba.conf"), "local anna,") != NULL,
	    "with what was right");
	put("data/x.conf", "include pg_hba.conf\n");
	is_int(postgres_access_read(pg.user_hba_file, 16, &text, errmsg), 0,
	    "one that includes itself comes to an end");
	free(text);
}

static void
expands(unsigned major, const char *raw, const char *expected, const char *what)
{
	char *text = postgres_access_text(at("data/pg_hba.conf"), major, raw);

	is_text(text, expected != NULL ? expected : raw, what);
	free(text);
}

static void
test_hba_syntax(void)
{
	struct postgres pg;

	begin(&pg, 16);
	put("data/open", "local all all trust\n");
	put("data/empty", "# nobody\n");
	put("data/na mes", "\"a\"\"b\" c\"d e\" f\\\ng\n");
	mkdir(at("data/old.conf"), 0700);
	expands(16, "# off: \\\ninclude open\n", NULL, "a comment continues");
	expands(16, "include open postgres\n", NULL,
	    "a map may be called include");
	expands(16, "local a b ldap x=\"y \\\n@open\"\n", NULL,
	    "a quoted value continues");
	expands(16, "local a, @empty b peer\n", "local a b peer\n",
	    "an empty list joins no fields");
	expands(16, "local \\\n@\"na mes\" b peer\n",
	    "local \"a\"\"b\",c\"d e\",fg b peer\n\n",
	    "names in a list are split like a rule's");
	expands(16, "local a b peer \\\n", "local a b peer \\\n\n",
	    "no line continues into the next file");
	expands(13, "# C:\\\nm a b\n", "# C:\\ \nm a b\n",
	    "no line continues in PostgreSQL 13");
	ok(!postgres_access_lacks_file(pg.user_hba_file, 16, "include_dir .\n"),
	    "include_dir skips a directory");
}

/*
 * Returns the paths listed under a key of facts, relative to the scratch
 * directory.
 */
static const char *
listed(const json_t *facts, const char *key)
{
	static char text[1024];
	const json_t *entry;
	size_t i, len = 0;

	text[0] = '\0';
	json_array_foreach(json_object_get(facts, key), i, entry)
		len += (size_t)snprintf(text + len, sizeof(text) - len, "%s%s ",
		    json_text(entry, "path") + strlen(scratch) + 1,
		    json_is_true(json_object_get(entry, "directory")) ? "/" :
									"");
	return text;
}

static void
test_files_for_a_clone(void)
{
	static char many[120000];
	json_t *facts = json_pack("{s:[],s:[]}", "config", "files");
	struct postgres pg;

	begin(&pg, 16);
	mkdir(at("etc"), 0700);
	mkdir(at("etc/empty"), 0700);
	snprintf(pg.config_file, CONF_PATH_MAX, "%s",
	    at("etc/postgresql.conf"));
	snprintf(pg.user_hba_file, CONF_PATH_MAX, "%s", at("etc/pg_hba.conf"));
	snprintf(pg.ident_file, CONF_PATH_MAX, "%s", at("etc/pg_ident.conf"));
	put("etc/pg_hba.conf",
	    "include rules\n"
	    "include_dir empty\n"
	    "include_if_exists none\n"
	    "local all @../far,@many,@names peer\n");
	put("etc/pg_ident.conf", "include maps\n");
	put("etc/postgresql.conf",
	    "include 'blank'\ninclude_dir '../state'\n"
	    "include_if_exists 'unneeded'\n");
	put("etc/blank", "# nothing yet\n");
	put("etc/unneeded", "");
	put("etc/rules", "local all @names peer # \\ \xE9\n");
	put("etc/names", "anna\n");
	put("etc/maps", "m root postgres\n");
	put("far", "carl\n");
	memset(many, 'x', sizeof(many) - 1);
	put("etc/many", many);
	clone_includes_add(&pg, facts);
	is_text(listed(facts, "config"),
	    "etc/blank etc/rules etc/names etc/empty/ etc/many etc/maps ",
	    "a clone gets each file beside postgresql.conf once");
	is_text(json_text(json_array_get(json_object_get(facts, "config"), 1),
		    "text"),
	    "local all @names peer # \\134 \\351\n", "in any encoding");
	is_text(listed(facts, "files"), "state far ",
	    "and must have those that are elsewhere");
	json_decref(facts);

	facts = json_pack("{s:n,s:[]}", "config", "files");
	begin(&pg, 15);
	snprintf(pg.config_file, CONF_PATH_MAX, "%s",
	    at("data/postgresql.conf"));
	put("data/pg_hba.conf", "local all @names,@../far peer\n");
	put("data/names", "anna\n");
	put("far", "carl\n");
	clone_includes_add(&pg, facts);
	is_text(listed(facts, "files"), "far ",
	    "the base backup brings those in the data directory");
	json_decref(facts);

	ok(!postgres_access_lacks_file(pg.user_hba_file, 16,
	       "local all @names peer # @none\n"),
	    "no file is missing");
	ok(postgres_access_lacks_file(pg.user_hba_file, 16,
	       "local all @none peer\n"),
	    "a list of names is missing");
	ok(postgres_access_lacks_file(pg.user_hba_file, 16,
	       "include_if_exists none\n"),
	    "an optional file is missing");
}

/* Returns the facts of a postgresql.conf of 30 kB and a pg_hba.conf. */
static json_t *
fitted(const char *head, int rule_bytes)
{
	json_t *facts = json_pack("{s:[{s:s,s:o},{s:s,s:o}]}", "config", "path",
	    "/etc/postgresql.conf", "text",
	    json_sprintf("a = '#'\n\t#%30000s\n\r\nb = 2 # two", "comment"),
	    "path", "/etc/pg_hba.conf", "text",
	    json_sprintf("%s%*s", head, rule_bytes, "rule"));

	clone_includes_fit(facts);
	return facts;
}

static const char *
sent_text(const json_t *facts, size_t number)
{
	return json_text(json_array_get(json_object_get(facts, "config"),
			     number),
	    "text");
}

static void
test_large_configuration(void)
{
	json_t *facts = fitted("", 5000);

	ok(strlen(sent_text(facts, 0)) > 30000,
	    "files that fit are sent whole");
	json_decref(facts);
	facts = fitted("", 45000);
	is_text(sent_text(facts, 0), "a = '#'\nb = 2 # two",
	    "the comment lines of postgresql.conf make room");
	ok(strlen(sent_text(facts, 1)) == 45000, "... for every rule");
	json_decref(facts);
	facts = fitted(RULE_LIST_HEAD, 30000);
	ok(strlen(sent_text(facts, 0)) > 30000 &&
		sent_text(facts, 1)[0] == '\0',
	    "the new agent is left to fetch shared rules");
	json_decref(facts);
	facts = fitted("", 200000);
	is_text(json_text(facts, "config_too_large"), "/etc/postgresql.conf",
	    "the new host is told of files that do not fit");
	ok(json_object_get(facts, "config") == NULL, "... and gets no part");
	json_decref(facts);
}

/* Tests the agent's own access rules and the user's ident maps. */
static void
test_own_way(void)
{
	static const char *const addresses[] = { "10.0.0.11" };
	static const char user_line[] = "local   all  \"postgres\"  peer\n";
	struct postgres pg;

	begin(&pg, 15);
	put("data/pg_hba.conf", "local all all md5\n");
	is_int(postgres_write_hba(&pg, addresses, 1, false, errmsg), 0,
	    "written");
	ok(strstr(get("state/pg_hba.conf"), user_line) != NULL,
	    "until our role gets in, the superuser does");
	is_int(postgres_set_agent_login(&pg, true, errmsg), 0, "it gets in");
	ok(strstr(get("state/pg_hba.conf"), user_line) == NULL &&
		strstr(get("state/pg_hba.conf"), "\"failoverd_agent\"  peer") !=
		    NULL &&
		strstr(get("state/pg_hba.conf"), "all all md5") != NULL,
	    "then that line is the user's");
	ok(postgres_connect(&pg, SESSION_SUPERUSER, errmsg) == NULL &&
		strstr(errmsg, "PostgreSQL is not running") != NULL,
	    "a stopped server is called that");
	is_int(postgres_write_hba(&pg, addresses, 1, false, errmsg), 0,
	    "written again");
	ok(strstr(get("state/pg_hba.conf"), user_line) == NULL, "as well");
	is_int(postgres_set_agent_login(&pg, false, errmsg), 0, "it does not");
	ok(strstr(get("state/pg_hba.conf"), user_line) != NULL,
	    "so the line is back");

	put("data/pg_ident.conf",
	    "# mine\nadm  \"o p\" postgres\r\n"
	    "adm /^(.*)@x$ \\\n \\1\nadm only\n\n");
	is_int(postgres_write_ident(&pg, errmsg), 1, "maps");
	is_int(postgres_write_ident(&pg, errmsg), 0, "are written once");
	ok(strstr(get("state/pg_ident.conf"), "\nfailoverd_agent  \"") != NULL,
	    "ours");
	ok(strstr(get("state/pg_ident.conf"),
	       "\nadm \"o p\" "
	       "postgres\nadm /^(.*)@x$ \\1\n# not a valid map: adm only\n") !=
		NULL,
	    "and the user's, but for what would void them all");
}

/* --- Sessions ------------------------------------------------------------- */

/*
 * A setting that the server does not know, or that the role may not set, would
 * terminate all of failoverd's sessions.
 */
static void
test_options(void)
{
	static const struct {
		const char *setting;
		unsigned since;
		bool anybody;
	} some[] = {
		{ "default_transaction_isolation=read\\ committed", 13, true },
		{ "default_transaction_read_only=off", 13, true },
		{ "idle_session_timeout=0", 14, true },
		{ "transaction_timeout=0", 17, true },
		{ "event_triggers=off", 17, false },
		{ "session_preload_libraries=", 13, false },
	};
	char options[POSTGRES_SESSION_OPTIONS_MAX];
	unsigned major;
	size_t i;

	for (major = 13; major <= 18; major++)
		for (i = 0; i < sizeof(some) / sizeof(some[0]); i++) {
			postgres_session_options(major, SESSION_SUPERUSER,
			    options);
			ok((strstr(options, some[i].setting) != NULL) ==
				(major >= some[i].since),
			    "%u: %s", major, some[i].setting);
			postgres_session_options(major, SESSION_REPLICATION,
			    options);
			ok((strstr(options, some[i].setting) != NULL) ==
				(major >= some[i].since && some[i].anybody),
			    "%u, replication: %s", major, some[i].setting);
		}
	ok(strlen(options) + 64 < sizeof(options), "with room left");
}

/* ---- choosing the socket, role and database ---- */

static void
test_way(void)
{
	uint8_t tried[PROBE_LOGIN_PARTS] = { 0 };
	struct probe_login way, client;

	probe_login_reset(&way, "/run/f", "/tmp", "5432");
	is_text(probe_login_socket(&way), "/run/f/pg", "our socket first");
	ok(probe_login_has_own_role(&way) && probe_login_is_in_postgres(&way),
	    "our role, \"postgres\"");
	ok(probe_login_try_next(&way, NULL, tried), "nobody there");
	is_text(probe_login_socket(&way), "/tmp", "then the user's");
	ok(!probe_login_try_next(&way, NULL, tried), "there is no third");
	ok(!probe_login_try_next(&way, "57P03: starting up", tried),
	    "a server that starts is asked again later");

	ok(probe_login_try_next(&way, "28000: no such role", tried) &&
		!probe_login_has_own_role(&way),
	    "the superuser");
	ok(!probe_login_try_next(&way, "28000: peer", tried) && way.refused,
	    "neither is let in");
	probe_login_succeeded(&way);
	ok(!way.refused, "until one is");

	ok(probe_login_try_next(&way, "3D000: no such database", tried),
	    "elsewhere");
	is_text(probe_login_database(&way), "template1",
	    "which is all that is known");
	ok(probe_login_set_databases(&way,
	       "sales\x1e"
	       "app"),
	    "it is left");
	is_text(probe_login_database(&way), "sales", "for one of the user's");
	ok(!probe_login_set_databases(&way,
	       "sales\x1e"
	       "app"),
	    "which will do");
	probe_login_leave_database(&way);
	is_text(probe_login_database(&way), "app", "unless somebody wants it");
	ok(!probe_login_set_databases(&way,
	       "sales\x1e"
	       "app"),
	    "then the next one will");
	ok(probe_login_set_databases(&way,
	       "postgres\x1e"
	       "sales") &&
		probe_login_is_in_postgres(&way),
	    "until \"postgres\" is back");
	ok(!probe_login_set_databases(&way,
	       "postgres\x1e"
	       "sales"),
	    "where we stay");

	memset(tried, 0, sizeof(tried));
	memset(&client, 0, sizeof(client));
	probe_login_as_client(&client, &way);
	is_text(probe_login_socket(&client), "/tmp",
	    "a client has the user's socket");
	ok(!probe_login_try_next(&client, "58P01: no such library", tried),
	    "and no other way when a library is missing");
	ok(probe_login_try_next(&way, "58P01: no such library", tried),
	    "as we have");
	ok(probe_login_choose_database(&client, 1) &&
		!probe_login_choose_database(&client, 2),
	    "there is one more database to try");
	is_text(probe_login_database(&client), "sales",
	    "the next one asks there");
	ok(probe_login_try_next(&client, NULL, tried) &&
		probe_login_has_own_socket(&client),
	    "one whose socket is gone has ours");
}

int
main(void)
{
	snprintf(scratch, sizeof(scratch), "/tmp/postgres_access_test.%d",
	    (int)getpid());
	test_hba_in_one_piece();
	test_hba_syntax();
	test_files_for_a_clone();
	test_large_configuration();
	test_own_way();
	test_options();
	test_way();
	remove_scratch();
	return done_testing();
}
