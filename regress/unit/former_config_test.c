/*
 * former_config_test.c - tests that another manager is detected by its process,
 * and that each key of its configuration is reported.  The test program runs
 * itself under the manager's name to simulate that process.
 */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "../../src/takeover/manager_config.h"
#include "core/settings.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "takeover/manager_account.h"
#include "takeover/patroni.h"
#include "tap.h"

#define OURS "postgresql: {data_dir: data}\n"

const char *mutant;

static char top[] = "/tmp/failoverd-manager-XXXXXX";
static char errmsg[ERRMSG_MAX];
static struct conf conf;
static struct settings settings;
static struct manager manager;
static struct findings found;
static unsigned marked_lost, marked_wrongly;

static void
count_lost(const struct finding *finding)
{
	marked_lost += finding->is_not_kept;
	marked_wrongly += finding->is_not_kept !=
	    (strncmp(finding->text, "not kept: ", 10) == 0);
}

static void
must(bool done)
{
	if (!done) {
		perror("Bail out! former_config_test");
		exit(1);
	}
}

/* Replaces each "$" in text with the directory of the test. */
static char *
expand(const char *text, char out[2048])
{
	const int before = (int)strcspn(text, "$");

	snprintf(out, 2048, "%.*s%s%s", before, text,
	    text[before] != '\0' ? top : "",
	    text + before + (text[before] != '\0'));
	return out;
}

static void
put(const char *name, const char *text)
{
	char path[2048], expanded[2048], *slash = expand(name, path);
	FILE *file;

	while ((slash = strchr(slash + 1, '/')) != NULL) {
		*slash = '\0';
		(void)mkdir(path, 0700);
		*slash = '/';
	}
	file = fopen(path, "we");
	must(file != NULL && fputs(expand(text, expanded), file) >= 0 &&
	    fclose(file) == 0);
}

static void
split(char *text, const char *separator, char *words[8])
{
	size_t i;

	for (i = 0; i < 7; i++)
		words[i] = strsep(&text, separator);
	words[7] = NULL;
}

/*
 * Runs manager detection while the command is running.  Returns whether the
 * command was detected as the manager of the data directory.
 */
static bool
look_beside(const char *command, const char *variables)
{
	char line[2048], list[2048], *argv[8], *envp[8], byte;
	int ends[2];
	pid_t pid;

	split(expand(command, line), " ", argv);
	split(expand(variables, list), ";", envp);
	must(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) == 0);
	pid = fork();
	if (pid == 0) {
		(void)dup2(ends[1], STDIN_FILENO);
		execve("/proc/self/exe", argv, envp);
		_exit(1);
	}
	(void)close(ends[1]);
	must(read(ends[0], &byte, 1) == 1);
	manager = (struct manager){ .pid = pid };
	found = (struct findings){ .tell = count_lost };
	manager_find(conf.data_dir, &manager);
	manager_judge_now(conf.data_dir, &manager, &found);
	manager_keep_health_checks(&conf, true);
	manager_account_report(&manager, &conf, &settings, &found);
	(void)close(ends[0]);
	(void)waitpid(pid, NULL, 0);
	return manager.pid == pid;
}

static bool
look_at_yaml(const char *text)
{
	put("p.yml", text);
	return look_beside("patroni p.yml", "");
}

static void
says(const char *words)
{
	ok(strstr(found.text, words) != NULL, "%s", words);
	if (strstr(found.text, words) == NULL)
		fputs(found.text, stdout);
}

static void
test_whose(void)
{
	ok(look_at_yaml("x: &d $/link/\npostgresql:\n  data_dir: *d\n") &&
		manager.config[0] != '\0',
	    "an alias and a link");
	ok(look_beside("python3 -W ignore -m patroni p.yml", "PGDATA=other"),
	    "Python's options; PGDATA means nothing to Patroni");
	ok(!look_beside("patroni p.yml", "PATRONI_POSTGRESQL_DATA_DIR=other"),
	    "a variable takes precedence over the file");
	ok(look_beside("patroni",
	       "PATRONI_POSTGRESQL_DATA_DIR=other;"
	       "PATRONI_CONFIGURATION=" OURS),
	    "... not over PATRONI_CONFIGURATION");
	ok(!look_at_yaml(OURS "postgresql: {data_dir: other}"),
	    "the Patroni of another database");
	ok(look_at_yaml("postgresql: {data_dir: gone}\ntags: {nosync: on}") &&
		strstr(found.text, "no_sync") == NULL,
	    "a directory that is missing");
	ok(!look_at_yaml("postgresql: {data_dir: $/later}"),
	    "a Patroni that has yet to create another directory");
	put("data/patroni.dynamic.json", "{}");
	ok(look_at_yaml("postgresql: {data_dir: $/later}"),
	    "... unless a Patroni has managed this one");
	must(unlink("data/patroni.dynamic.json") == 0);
	ok(look_at_yaml("postgresql:\n\tdata_dir: other"), "a broken file");
	says("configuration is unknown: could not parse");
	says(
	    "tags, REST port, watchdog, callbacks and other local keys (these "
	    "settings are unknown");
}

static void
test_tags(void)
{
	put("d/10.yml", OURS "tags: {nosync: true, failover_priority: 5}");
	put("d/9.yaml", "tags: {nosync: ~, failover_priority: -1}");
	put("d/99.yml.old", "tags: {nosync: true}");
	ok(look_beside("patroni d", "") && strstr(found.text, "nosync") == NULL,
	    "a directory, in which a null removes a key");
	says("translated: tags.failover_priority (tag no_failover=on)");
	look_at_yaml(OURS "tags: {nofailover: 'false', sync_priority: 0}");
	says("translated: tags.nofailover (tag no_failover=on)");
	says("translated: tags.sync_priority (tag no_sync=on)");
	look_at_yaml(OURS "tags: {nofailover: Off, failover_priority: '0'}");
	says("translated: tags.failover_priority (tag priority=-1)");
}

static void
test_account(void)
{
	json_t *description;
	char *stored;

	put("data/" PATRONI_DYNAMIC,
	    "{\"synchronous_mode\": \"quorum\", "
	    "\"synchronous_mode_strict\": true, \"permanent_slots\": {\"cdc\": "
	    "{}, \"bare\": null}, \"maximum_lag_on_failover\": 1048576}");
	put("p.yml",
	    "postgresql:\n"
	    "  data_dir: data\n"
	    "  bin_dir: /opt/pg\n"
	    "  callbacks: {on_start: run s3cret}\n"
	    "  parameters: {a: 1, b: 2, c: 3, d: s3cret}\n"
	    "restapi: {listen: '::1:8443', certfile: c, allowlist: [a]}\n"
	    "watchdog: {mode: required, device: /dev/w}\n"
	    "ttl: 5\n"
	    "new: {thing: s3cret}\n"
	    "tags: {noloadbalance: on, dc: eu, x: 'a,b'}");
	look_beside("patroni p.yml", "PATRONI_RESTAPI_PASSWORD=s3cret");
	says("not kept: postgresql.callbacks.on_start (");
	says(": kept: postgresql.parameters.{a, b, c, d} (");
	says("not kept: restapi.listen (HTTPS health checks at [::1]:8443");
	says("not kept: restapi.allowlist, restapi.authentication (");
	says(
	    "not kept: watchdog.mode, watchdog.device (this host will have no "
	    "watchdog");
	says(
	    "not kept: ttl (set in the local file, where Patroni itself "
	    "ignores");
	says("not kept: postgresql.bin_dir (");
	says("not kept: new.thing (unknown");
	says("not kept: permanent_slots.cdc, permanent_slots.bare (");
	says(
	    "(durability will be auto unless you specify --set "
	    "durability=required)");
	says("translated: maximum_lag_on_failover (max_lag_bytes=1048576)");
	says("translated: tags.noloadbalance, tags.dc (");
	says("not kept: tags.x (");
	ok(marked_lost > 0 && marked_wrongly == 0,
	    "a field marks what is not kept");
	is_text(conf.tags, "noloadbalance=true, dc=eu",
	    "tags for health checks");
	manager.pid = 0;
	description = manager_describe(conf.data_dir, &manager);
	stored = json_line(description);
	ok(strstr(stored, "on_start") != NULL &&
		strstr(stored, "s3cret") == NULL &&
		strstr(found.text, "s3cret") == NULL,
	    "no secret is shown");
	free(stored);
	must(unlink("data/" PATRONI_DYNAMIC) == 0);
}

static void
test_dynamic(void)
{
	json_t *dynamic = json_pack("{s:{},s:{s:n},s:{s:n},s:{s:s,s:s}}",
	    "permanent_replication_slots", "permanent_slots", "a", "slots", "b",
	    "standby_cluster", "host", "", "primary_slot_name", "left");

	ok(json_object_get(patroni_permanent_slots(dynamic), "a") != NULL,
	    "the first list of permanent slots that is not empty counts");
	ok(!patroni_is_standby_cluster(dynamic), "a promoted standby cluster");
	json_object_set_new(json_object_get(dynamic, "standby_cluster"), "port",
	    json_integer(5432));
	ok(patroni_is_standby_cluster(dynamic), "a standby cluster");
	json_decref(dynamic);
}

static void
test_repmgr(void)
{
	put("r/main", "data_directory='other'\r\ninclude_dir 'more'\r\n");
	put("r/more/1.conf",
	    "data_directory = '$/link' # here\npriority=0\n"
	    "event_notification_command='x'\nnovelty=1");
	ok(look_beside("repmgrd -dfr/main", ""), "an include and a link");
	says("translated: priority (tag no_failover=on)");
	says("not kept: failover (failover is manual");
	says("not kept: event_notification_command (");
	says("not kept: novelty (unknown");
	put("r/more/1.conf", "#data_directory='$/data'\n");
	ok(!look_beside("repmgrd --config-file=r/main", ""), "a comment");
	put("r/more/1.conf", "priority=\"0\"\n");
	look_beside("repmgrd -f r/main", "");
	says("has a value in double quotes");
}

static void
finds_config(const char *expected, const char *name)
{
	char path[CONF_PATH_MAX], whole[2048];

	(void)manager_search_config(top, MANAGER_PATRONI, conf.data_dir, path);
	is_text(path, expand(expected, whole), name);
}

static void
test_ended(void)
{
	put("etc/patroni/dcs.yml", "etcd3: {host: a}");
	put("etc/patroni/15-hr.yml", "postgresql: {data_dir: $/other}");
	finds_config("", "no file names our directory");
	put("etc/patroni/15-main.yml", "postgresql: {data_dir: $/data}");
	finds_config("$/etc/patroni/15-main.yml", "Debian's layout");
	put("etc/patroni/tags.yml", "tags: {nofailover: true}");
	finds_config("$/etc/patroni/", "a directory of parts");
	put("opt/ha.cfg", "postgresql: {data_dir: $/data}");
	put("etc/systemd/system/patroni.service",
	    "[Service]\nExecStart=/opt/bin/patroni \"/opt/ha.cfg\"\n");
	finds_config("$/opt/ha.cfg", "the file that the unit names");
}

static void
test_auto_failover(void)
{
	char text[2048];

	put("data/postgresql-auto-failover.conf", "");
	put("xdg/pg_autoctl$/data/pg_autoctl.cfg", "");
	ok(look_beside("pg_autoctl run --pgdata data", "XDG_CONFIG_HOME=$/xdg"),
	    "pg_autoctl");
	says("pg_autoctl.cfg (the file was not found");
	snprintf(text, sizeof(text), "{\"config\": \"%s\"}", manager.config);
	put(MANAGER_STATE_FILE, text);
	ok(manager_lock_out(conf.data_dir, top, true, errmsg) == 0 &&
		access(manager.config, F_OK) != 0,
	    "an observed file is set aside");
	ok(manager_lock_out(conf.data_dir, top, false, errmsg) == 0 &&
		access(manager.config, F_OK) == 0,
	    "... and put back");
}

int
main(int argc, char *argv[])
{
	char byte = 0;

	if (argc > 0 && strstr(argv[0], "former_config_test") == NULL)
		_exit(write(STDIN_FILENO, &byte, 1) != 1 ||
		    read(STDIN_FILENO, &byte, 1) != 0);
	mutant = getenv("MUTANT");
	must(mkdtemp(top) != NULL && chdir(top) == 0);
	conf_init(&conf);
	settings_init(&settings);
	snprintf(conf.data_dir, sizeof(conf.data_dir), "%s/data", top);
	snprintf(conf.state_dir, sizeof(conf.state_dir), "%s", top);
	put("data/PG_VERSION", "15\n");
	put("other/PG_VERSION", "15\n");
	must(symlink("data", "link") == 0);
	test_whose();
	test_tags();
	test_account();
	test_dynamic();
	test_repmgr();
	test_ended();
	test_auto_failover();
	must(directory_clear(top, "*", errmsg) == 0 && rmdir(top) == 0);
	return done_testing();
}
