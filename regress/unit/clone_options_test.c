/*
 * clone_options_test.c - how a copy is to be made, out of a job's arguments.
 */
#include "clone/clone_options.h"

#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "tap.h"

const char *mutant;

static void
test_read(void)
{
	struct clone_options options;

	clone_options_read("{\"host\":\"h\",\"replace\":true,\"copy\":{"
	    "\"wal_dir\":\"/w\",\"tablespaces\":{\"/a\":\"/b\",\"/c\":\"/d\"},"
	    "\"source\":\"n3\",\"max_rate\":\"2M\",\"compress\":\"gzip\","
	    "\"tunnel_port\":20000,\"verify\":true}}", &options);
	is_text(options.copy.wal_dir, "/w", "the directory of the WAL");
	is_text(options.copy.tablespaces, "{\"/a\":\"/b\",\"/c\":\"/d\"}",
	    "two tablespaces");
	is_text(options.source, "n3", "the source");
	is_int(options.copy.max_rate_kb, 2048, "the rate");
	is_text(options.copy.compress, "gzip", "the compression");
	is_int(options.tunnel_port, 20000, "the port of the tunnel");
	ok(options.verify && options.replace, "the switches");
	clone_options_read("{\"copy\":{\"tunnel_port\":70000,\"max_rate\":5,"
	    "\"tablespaces\":1}}", &options);
	ok(options.tunnel_port == 0 && options.copy.max_rate_kb == 0 &&
	    options.copy.tablespaces[0] == '\0', "what is wrong is the default");
	clone_options_read("", &options);
	ok(!options.replace && options.source[0] == '\0', "nothing at all");
}

static void
test_check(void)
{
	static const struct { const char *json, *error; } cases[] = {
		{ "{}", "" },
		{ "{\"tablespaces\":{\"/a\":1}}", "tablespace \"\" is not an "
		    "absolute path" },
		{ "{\"max_rate\":\"32k\",\"compress\":\"none\","
		    "\"via\":\"ssh\",\"wal_dir\":\"/w\"}", "" },
		{ "{\"max_rate\":\"1024M\"}", "" },
		{ "{\"max_rate\":\"31\"}", "--max-rate must be between 32k and "
		    "1024M per second, not \"31\"" },
		{ "{\"max_rate\":\"1025M\"}", "--max-rate must be between 32k "
		    "and 1024M per second, not \"1025M\"" },
		{ "{\"max_rate\":\"99999999999999999999M\"}", "--max-rate must "
		    "be between 32k and 1024M per second, not "
		    "\"99999999999999999999M\"" },
		{ "{\"max_rate\":\"-5M\"}", "--max-rate must be between 32k "
		    "and 1024M per second, not \"-5M\"" },
		{ "{\"compress\":\"lz4\"}", "--compress must be zstd, gzip or "
		    "none, not \"lz4\"" },
		{ "{\"via\":\"mail\"}", "--via must be direct or ssh, not "
		    "\"mail\"" },
		{ "{\"wal_dir\":\"w\"}", "--wal-dir \"w\" is not an "
		    "absolute path" },
		{ "{\"tablespaces\":{\"/a\":\"b\"}}", "tablespace \"b\" is "
		    "not an absolute path" },
	};
	char errmsg[ERRMSG_MAX];
	json_t *copy;
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		copy = json_loads(cases[i].json, 0, NULL);
		errmsg[0] = '\0';
		const struct clone_copy fields = clone_copy_read(copy);

		is_int(clone_options_check(&fields, errmsg),
		    cases[i].error[0] == '\0' ? 0 : -1, cases[i].json);
		is_text(errmsg, cases[i].error, "and says so");
		json_decref(copy);
	}
}

static enum backup_choice
choice_of(const char *args)
{
	struct clone_options options;

	clone_options_read(args, &options);
	return options.backup;
}

static void
test_repository(void)
{
	static struct state state;
	struct member self = { .reclone = 5, .reclone_tries = 1 };

	is_int(choice_of("{\"token\":true}"), BACKUP_BY_SETTING,
	    "a replacement goes by the setting");
	is_int(choice_of("{\"copy\":{\"source\":\"backup\"}}"), BACKUP_DECLINED,
	    "a source is a node, whatever its name");
	is_int(choice_of("{\"copy\":{\"source\":\"\",\"from_backup\":true}}"),
	    BACKUP_ASKED, "the repository has a key of its own");
	ok(!clone_tries_repository(&state, &self, BACKUP_ASKED, false),
	    "a repository is needed");
	strcpy(state.repositories[0].spec.place, "/backups");
	ok(!clone_tries_repository(&state, &self, BACKUP_BY_SETTING, false),
	    "the default is a live node");
	ok(clone_tries_repository(&state, &self, BACKUP_ASKED, true),
	    "the operator's word counts");
	state.settings.clone_from_backup = 1;
	ok(clone_tries_repository(&state, &self, BACKUP_BY_SETTING, false),
	    "so does the setting");
	ok(!clone_tries_repository(&state, &self, BACKUP_DECLINED, false),
	    "... unless the operator declines");
	ok(!clone_tries_repository(&state, &self, BACKUP_BY_SETTING, true),
	    "... or the old data may be the last");
	self.reclone_tries = 2;
	ok(!clone_tries_repository(&state, &self, BACKUP_BY_SETTING, false),
	    "... or the last clone was in vain");
	self.reclone_tries = 1;
	state.upgrade.taken_us = 1;
	ok(!clone_tries_repository(&state, &self, BACKUP_BY_SETTING, false),
	    "... or an upgrade has left the node behind");
}

int
main(void)
{
	mutant = getenv("MUTANT");
	test_repository();
	test_read();
	test_check();
	return done_testing();
}
