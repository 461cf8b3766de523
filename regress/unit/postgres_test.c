/*
 * postgres_test.c - names, files and processes of the local cluster, without
 * a server: scratch directories stand for it.
 */
#include "postgres/postgres.h"

#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "execute/guard_link.h"
#include "host/postgres_setting.h"
#include "lib/file.h"
#include "postgres/postgres_obstacles.h"
#include "postgres/probe_sql.h"
#include "postgres/sql_session.h"
#include "postgres/tablespaces.h"
#include "tap.h"

static char scratch[64];
static char errmsg[ERRMSG_MAX];

/* --- Scratch files -------------------------------------------------------- */

static int
remove_one(const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
	(void)st;
	(void)flag;
	(void)ftw;
	return remove(path);
}

static const char *
at(const char *name)
{
	static char paths[8][CONF_PATH_MAX];
	static unsigned turn;
	char *path = paths[turn++ % 8];

	snprintf(path, CONF_PATH_MAX, "%s/%s", scratch, name);
	return path;
}

/* Every directory above NAME in the scratch directory. */
static void
make_above(const char *name)
{
	char path[CONF_PATH_MAX], *slash;

	snprintf(path, sizeof(path), "%s", at(name));
	for (slash = path + strlen(scratch) + 1;
	    (slash = strchr(slash, '/')) != NULL; slash++) {
		*slash = '\0';
		mkdir(path, 0700);
		*slash = '/';
	}
}

static void
put(const char *name, const char *text)
{
	FILE *f;

	make_above(name);
	f = fopen(at(name), "w");
	if (f == NULL || fputs(text, f) < 0 || fclose(f) != 0) {
		printf("Bail out! could not write %s\n", name);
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

static bool
is_there(const char *name)
{
	struct stat st;

	return lstat(at(name), &st) == 0;
}

static unsigned
mode_of(const char *name)
{
	struct stat st;

	return lstat(at(name), &st) == 0 ? st.st_mode & 07777 : 0;
}

/* A located cluster in scratch/data with its state in scratch/state. */
static void
fake(struct postgres *pg, unsigned major)
{
	memset(pg, 0, sizeof(*pg));
	snprintf(pg->data_dir, sizeof(pg->data_dir), "%s", at("data"));
	snprintf(pg->state_dir, sizeof(pg->state_dir), "%s", at("state"));
	snprintf(pg->config_file, sizeof(pg->config_file), "%s",
	    at("data/postgresql.conf"));
	snprintf(pg->user_hba_file, sizeof(pg->user_hba_file), "%s",
	    at("data/pg_hba.conf"));
	snprintf(pg->hba_file, sizeof(pg->hba_file), "%s",
	    at("state/pg_hba.conf"));
	snprintf(pg->owned_file, sizeof(pg->owned_file),
	    "/var/lib/failoverd/owned.conf");
	snprintf(pg->passfile, sizeof(pg->passfile), "%s",
	    at("state/secrets/replication.pgpass"));
	snprintf(pg->bin_dir, sizeof(pg->bin_dir), "/opt/pg/bin");
	snprintf(pg->superuser, sizeof(pg->superuser), "postgres");
	snprintf(pg->host, sizeof(pg->host), "10.0.0.11");
	snprintf(pg->port, sizeof(pg->port), "5432");
	pg->major = major;
	put("data/PG_VERSION", "15\n");
	put("data/postgresql.conf", "shared_buffers = 128MB\n");
	put("data/pg_hba.conf", "host all all 10.0.0.0/8 scram-sha-256\n");
	put("data/pg_wal/x", "");
	put("state/x", "");
}

static void
reset_scratch(void)
{
	nftw(scratch, remove_one, 16, FTW_DEPTH | FTW_PHYS);
	mkdir(scratch, 0700);
}

/* --- Names ---------------------------------------------------------------- */

static void
test_names(void)
{
	static const char *const wrong[] = { "", "n2", "n2.", "n2.x", "n2.3 ",
	    ".3", "2n.3", "N2.3", "n2.-1", "n2.03", "n2.3.4", "n_2.3",
	    "n2.99999999999", "pg_basebackup", "failoverd_clone" };
	char text[64], node[NAME_MAX_LEN + 1];
	uint32_t incarnation;
	size_t i;

	postgres_application_name("n2", 3, text, sizeof(text));
	is_text(text, "n2.3", "application name");
	is_int(postgres_parse_application_name(text, node, sizeof(node),
	    &incarnation), 0, "and back");
	is_text(node, "n2", "its node");
	is_int(incarnation, 3, "its incarnation");
	is_int(postgres_parse_application_name("a-b.4294967295", node,
	    sizeof(node), &incarnation), 0, "the greatest incarnation");
	is_int(incarnation, 4294967295, "is kept");
	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		ok(postgres_parse_application_name(wrong[i], node,
		    sizeof(node), &incarnation) == -1 && node[0] == '\0',
		    "\"%s\" is no member's name", wrong[i]);
	postgres_slot_name("data-center-2", text, sizeof(text));
	is_text(text, "failoverd_data_center_2", "slot names have no hyphen");
}

static void
test_progress(void)
{
	uint64_t done, total;

	ok(postgres_parse_progress("  3421/23456 kB (14%), 0/1 tablespace "
	    "(/srv/data/base/1/1259)", &done, &total), "pg_basebackup's line");
	is_int(done, 3421 * 1024, "bytes done");
	is_int(total, 23456 * 1024, "bytes in all");
	ok(postgres_parse_progress(" 65536/65536 kB (100%) copied", &done,
	    &total) && done == total, "pg_rewind's line");
	ok(!postgres_parse_progress("waiting for checkpoint", &done, &total),
	    "a word is no progress");
	ok(!postgres_parse_progress("12/13 files", &done, &total) &&
	    done == 0, "nor are other numbers");
	ok(!postgres_parse_progress("18446744073709551615/1 kB (1%)", &done,
	    &total), "nor one that does not fit");
}

/* --- Configuration syntax ------------------------------------------------- */

static void
test_settings(void)
{
	struct config_line line = { 0 };
	char value[64];

	ok(config_line_read(&line, "  Port = 5433 # c") &&
	    strcmp(line.name, "port") == 0 && strcmp(line.value, "5433") == 0,
	    "a number");
	config_line_read(&line, "a.b 'it''s \\'x\\\\ \\101'");
	is_text(line.value, "it's 'x\\ A", "quotes");
	config_line_read(&line, "# port = 1");
	is_text(line.name, "", "a comment");
	config_line_read(&line, "x = 'open");
	is_text(line.name, "", "a quote that is not closed");
	quote_text(QUOTE_SETTING, "it's a \\", value, sizeof(value));
	is_text(value, "'it''s a \\\\'", "quoting doubles both");
	quote_text(QUOTE_SETTING, "a\nb", value, sizeof(value));
	is_text(value, "'a\\nb'", "a newline has no place in it");
	ok(quote_text(QUOTE_SETTING, "1234567", value, 8) >= 8,
	    "what does not fit is told");

	put("c/main.conf", "a = 1\ninclude 'sub.conf'\n"
	    "include_if_exists 'missing.conf'\ninclude_dir 'd'\nd = main\n"
	    "include 'skipped.conf'\n");
	put("c/sub.conf", "b = 'sub'\ninclude 'main.conf'\na = 2\n");
	put("c/skipped.conf", "d = skipped\n");
	put("c/d/2.conf", "c = two\n");
	put("c/d/10.conf", "c = ten\n");
	put("c/d/.3.conf", "c = hidden\n");
	put("c/d/4.txt", "c = text\n");
	ok(postgres_find_setting(at("c/main.conf"), "A", NULL, value,
	    sizeof(value)) && strcmp(value, "2") == 0,
	    "the last one counts, through an include that includes itself");
	ok(postgres_find_setting(at("c/main.conf"), "c", NULL, value,
	    sizeof(value)) && strcmp(value, "two") == 0,
	    "a directory in the order of the C locale, without other files");
	ok(postgres_find_setting(at("c/main.conf"), "d",
	    at("c/skipped.conf"), value, sizeof(value)) &&
	    strcmp(value, "main") == 0, "one file can be left out");
	ok(!postgres_find_setting(at("c/main.conf"), "nothing", NULL, value,
	    sizeof(value)) && value[0] == '\0', "not set");
	ok(!postgres_find_setting(at("c/none.conf"), "a", NULL, value,
	    sizeof(value)), "no file");
}

/* --- Where it is ---------------------------------------------------------- */

static void
base_conf(struct conf *conf)
{
	conf_init(conf);
	conf->has_postgresql = true;
	snprintf(conf->pg_advertise, sizeof(conf->pg_advertise),
	    "10.0.0.11:5433");
	snprintf(conf->data_dir, sizeof(conf->data_dir), "%s", at("pgdata"));
	snprintf(conf->state_dir, sizeof(conf->state_dir), "%s", at("state"));
}

static void
put_program(const char *name)
{
	put(name, "");
	chmod(at(name), 0755);
}

static void
test_locate(void)
{
	struct postgres pg;
	struct conf conf;
	char text[CONF_PATH_MAX * 2];

	reset_scratch();
	put_program("root/usr/lib/postgresql/9.6/bin/postgres");
	put_program("root/usr/lib/postgresql/15/bin/postgres");
	put_program("root/usr/lib/postgresql/17/bin/postgres");
	base_conf(&conf);
	is_int(postgres_locate_below(at("root"), &pg, &conf, errmsg), 0,
	    "no data directory yet");
	is_int(pg.major, 0, "has no version");
	is_text(pg.bin_dir, at("root/usr/lib/postgresql/17/bin"),
	    "and gets the newest programs");
	is_text(pg.port, "5433", "the port is the advertised one");
	is_text(pg.config_file, at("pgdata/postgresql.conf"),
	    "the configuration will be inside");

	put("pgdata/PG_VERSION", "15\n");
	is_int(postgres_locate_below(at("root"), &pg, &conf, errmsg), 0,
	    "a data directory");
	is_int(pg.major, 15, "its version");
	is_text(pg.bin_dir, at("root/usr/lib/postgresql/15/bin"),
	    "and programs");
	is_text(pg.user_hba_file, at("pgdata/pg_hba.conf"), "pg_hba.conf");
	is_text(pg.log_file, at("state/postgresql.log"), "the log");
	is_text(pg.start_conf, "", "no start.conf");

	snprintf(text, sizeof(text), "data_directory = '%s'\n"
	    "hba_file = '/elsewhere/hba.conf'\nident_file = 'id.conf'\n",
	    at("pgdata"));
	put("root/etc/postgresql/15/other/postgresql.conf",
	    "data_directory = '/var/lib/postgresql/15/other'\n");
	put("root/etc/postgresql/15/main/postgresql.conf", text);
	is_int(postgres_locate_below(at("root"), &pg, &conf, errmsg), 0,
	    "a cluster that Debian knows");
	is_text(pg.config_file,
	    at("root/etc/postgresql/15/main/postgresql.conf"),
	    "its configuration");
	is_text(pg.start_conf, at("root/etc/postgresql/15/main/start.conf"),
	    "its start.conf");
	is_text(pg.log_file,
	    at("root/var/log/postgresql/postgresql-15-main.log"), "its log");
	is_text(pg.user_hba_file, "/elsewhere/hba.conf", "its pg_hba.conf");
	is_text(pg.ident_file, at("pgdata/id.conf"),
	    "a relative name is below the data directory");

	rename(at("pgdata"), at("real"));
	is_int(symlink(at("real"), at("pgdata")), 0, "through a link");
	snprintf(conf.data_dir, sizeof(conf.data_dir), "%s", at("real"));
	is_int(postgres_locate_below(at("root"), &pg, &conf, errmsg), 0,
	    "another name of the same directory");
	is_text(pg.config_file,
	    at("root/etc/postgresql/15/main/postgresql.conf"), "is known");

	snprintf(conf.config_file, sizeof(conf.config_file), "/c/p.conf");
	snprintf(conf.bin_dir, sizeof(conf.bin_dir), "/nowhere");
	is_int(postgres_locate_below(at("root"), &pg, &conf, errmsg), -1,
	    "programs that are not there");
	ok(strstr(errmsg, "set postgresql.bin_dir") != NULL, "%s", errmsg);
	is_text(pg.config_file, "/c/p.conf", "what is configured counts");

	base_conf(&conf);
	put("real/PG_VERSION", "12\n");
	is_int(postgres_locate_below(at("root"), &pg, &conf, errmsg), -1,
	    "too old");
	ok(strstr(errmsg, "13 or later") != NULL, "%s", errmsg);
	put("real/PG_VERSION", "16\n");
	setenv("PATH", "/nonexistent", 1);
	is_int(postgres_locate_below(at("root"), &pg, &conf, errmsg), -1,
	    "programs of another version do not do");
	ok(strstr(errmsg, "PostgreSQL 16") != NULL, "%s", errmsg);
	setenv("PATH", "/usr/local/bin:/usr/bin:/bin", 1);
	conf.has_postgresql = false;
	is_int(postgres_locate_below(at("root"), &pg, &conf, errmsg), -1,
	    "a witness has none");
}

static void
test_start_argv(void)
{
	struct arguments argv;
	struct postgres pg;

	fake(&pg, 15);
	is_int(postgres_start_argv(&pg, &argv, errmsg), 0, "what to start");
	is_text(argv.argv[0], "/opt/pg/bin/postgres", "never pg_ctl");
	is_text(argv.argv[2], pg.data_dir, "the data directory");
	ok(strncmp(argv.argv[4], "config_file=", 12) == 0 &&
	    strncmp(argv.argv[6], "hba_file=", 9) == 0 &&
	    argv.argv[7] == NULL, "configuration and our pg_hba.conf");
	pg.major = 0;
	is_int(postgres_start_argv(&pg, &argv, errmsg), -1,
	    "nothing to start without data");
}

/* --- owned.conf ----------------------------------------------------------- */

static const char owned_golden[] =
"# Written by failoverd for node \"n2\"; edits are lost.\n"
"# It is included by postgresql.conf, as its last line.\n"
"\n"
"port = 5432\n"
"failoverd.listen_addresses = '127.0.0.1 10.0.0.11,127.0.0.1'\n"
"failoverd.listen_found = '127.0.0.1'\n"
"listen_addresses = '10.0.0.11,127.0.0.1'\n"
"unix_socket_directories = '/run/pg''s'\n"
"\n"
"# A backend crash stops the postmaster, so that the agent handles\n"
"# every crash and no client sees unacknowledged commits.\n"
"restart_after_crash = off\n"
"hot_standby = on\n"
"# This lets a former primary be rewound instead of cloned.\n"
"wal_log_hints = on\n"
"\n"
"# A standby follows the newest timeline and has no recovery\n"
"# target.\n"
"recovery_target_timeline = 'latest'\n"
"recovery_target = ''\n"
"recovery_target_lsn = ''\n"
"recovery_target_name = ''\n"
"recovery_target_time = ''\n"
"recovery_target_xid = ''\n"
"promote_trigger_file = ''\n"
"# With 0, commits would wait for the sender's ping.\n"
"wal_receiver_status_interval = '1s'\n"
"wal_retrieve_retry_interval = '200ms'\n"
"wal_receiver_timeout = '20s'\n"
"\n"
"# These are raised only if your value is too low.  Each member needs\n"
"# a walsender and a slot, and one more while it is cloned.  Some WAL\n"
"# is kept for standbys that have no slot on a new primary yet.\n"
"max_replication_slots = 12\n"
"wal_keep_size = 256MB\n"
"\n"
"recovery_min_apply_delay = 3600000\n"
"primary_conninfo = 'host=''10.0.0.12'' hostaddr=''10.0.0.12''"
" port=''5432'' user=''failoverd_replication'' passfile=''/s/p\\\\\\\\w''"
" application_name=''n2.3'' connect_timeout=5 tcp_user_timeout=5000"
" keepalives=1 keepalives_idle=2 keepalives_interval=1 keepalives_count=3"
" sslmode=prefer gssencmode=disable options=''-c wal_sender_timeout=20s'''\n"
"primary_slot_name = 'failoverd_n2'\n"
"restore_command = ''\n"
"synchronous_standby_names = 'ANY 1 (\"n1.1\")'\n";

static void
test_owned(void)
{
	struct postgres_control control;
	struct postgres_owned owned;
	struct postgres pg;
	char *text;

	reset_scratch();
	fake(&pg, 15);
	snprintf(pg.listen_addresses, sizeof(pg.listen_addresses),
	    "10.0.0.11,127.0.0.1");
	snprintf(pg.host, sizeof(pg.host), "127.0.0.1");
	snprintf(pg.socket_dir, sizeof(pg.socket_dir), "/run/pg's");
	snprintf(pg.passfile, sizeof(pg.passfile), "/s/p\\w");
	memset(&owned, 0, sizeof(owned));
	owned.self_name = "n2";
	owned.self_incarnation = 3;
	owned.upstream_host = "10.0.0.12";
	owned.upstream_port = "5432";
	owned.slot_name = "failoverd_n2";
	owned.synchronous_standby_names = "ANY 1 (\"n1.1\")";
	owned.max_members = 4;
	owned.apply_delay_ms = 3600000;
	text = postgres_owned_text(&pg, &owned, errmsg);
	is_text(text, owned_golden, "owned.conf of a standby");
	free(text);
	owned.new_timeline = true;
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "\nwal_init_zero = off\n") != NULL,
	    "the first WAL file of a new timeline is made quickly");
	free(text);
	owned.new_timeline = false;
	owned.some_observed = true;
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "max_wal_senders") == NULL &&
	    strstr(text, "max_replication_slots = 12\n") != NULL,
	    "standbys that are only observed can go on with their walsenders");
	free(text);
	owned.some_observed = false;
	owned.max_members = 8;
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "max_wal_senders = 20\n") != NULL,
	    "the walsenders of a larger cluster rise in one step");
	free(text);
	owned.max_members = 4;

	put("data/postgresql.conf", "wal_level = 'minimal'\n"
	    "max_wal_senders = 30\nwal_keep_size = '1GB'\n");
	put("data/postgresql.auto.conf", "max_replication_slots = 5\n");
	memset(&control, 0, sizeof(control));
	control.max_connections = 500;
	control.max_worker_processes = 8;
	control.max_wal_senders = 40;
	control.max_locks_per_transaction = 64;
	owned.control = &control;
	owned.upstream_host = "db2.example.org";
	owned.upstream_address = NULL;
	owned.archive_command = "cp %p /a/%f";
	pg.major = 16;
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "wal_level = replica\n") != NULL,
	    "too low a wal_level is raised");
	ok(strstr(text, "max_wal_senders = 40\n") != NULL,
	    "as many walsenders as the primary had");
	ok(strstr(text, "wal_keep_size") == NULL, "what is enough is left");
	ok(strstr(text, "max_replication_slots = 12\n") != NULL,
	    "ALTER SYSTEM counts as the user's");
	ok(strstr(text, "max_connections = 500\n") != NULL &&
	    strstr(text, "max_worker_processes") == NULL,
	    "a standby gets what its WAL needs");
	ok(strstr(text, "hostaddr") == NULL, "a name has no number");
	ok(strstr(text, "promote_trigger_file") == NULL,
	    "nothing that 16 does not know");
	ok(strstr(text, "archive_command = 'cp %p /a/%f'\n") != NULL,
	    "an archive_command that is given");
	free(text);

	owned.upstream_address = "10.9.9.9";
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "host=''db2.example.org'' hostaddr=''10.9.9.9''") !=
	    NULL, "a name with its number");
	free(text);

	owned.slot_keep_mb = 5000;
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "max_slot_wal_keep_size = 5000MB\n") != NULL,
	    "slots hold back so much WAL and no more");
	free(text);
	put("data/postgresql.auto.conf", "max_slot_wal_keep_size = '9GB'\n");
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "max_slot_wal_keep_size") == NULL,
	    "unless the user has set a bound");
	free(text);
	put("data/pg_wal/x", "");
	ok(postgres_slot_keep_mb(&pg) >= 64, "half of a disk");

	put("data/postgresql.conf", "wal_level = 'logical'\n");
	owned.slot_keep_mb = 200;
	owned.synchronized_slots = "failoverd_n1";
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "wal_keep_size = 100MB\n") != NULL,
	    "less WAL is kept on a small disk");
	ok(strstr(text, "sync_replication_slots") == NULL &&
	    strstr(text, "dbname") == NULL,
	    "before 17 nobody copies logical slots");
	free(text);
	pg.major = 17;
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "hot_standby_feedback") == NULL,
	    "no feedback without a slot");
	free(text);
	owned.has_logical_slots = true;
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "hot_standby_feedback = on\n"
	    "sync_replication_slots = on\n"
	    "synchronized_standby_slots = 'failoverd_n1'\n") != NULL &&
	    strstr(text, "dbname=''postgres''") != NULL, "17 does");
	free(text);
	put("data/postgresql.conf", "");
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "sync_replication_slots") == NULL,
	    "where anybody decodes");
	free(text);
	pg.major = 19;
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "synchronized_standby_slots = 'failoverd_n1'\n") != NULL,
	    "on 19, consumers wait with any wal_level");
	free(text);
	pg.major = 16;

	memset(&owned, 0, sizeof(owned));
	owned.self_name = "n2";
	owned.upstream_host = owned.upstream_port = "";
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "primary_conninfo = ''\nprimary_slot_name = ''\n"
	    "restore_command = ''\nsynchronous_standby_names = ''\n") != NULL,
	    "no upstream: sealed, or a primary");
	free(text);
	owned.synchronous_standby_names = "a\nport = 1";
	text = postgres_owned_text(&pg, &owned, errmsg);
	ok(strstr(text, "\nport = 1") == NULL, "no line can be smuggled in");
	ok(strstr(text, "names = 'a\\nport = 1'\n") != NULL, "it stays a value");
	free(text);

	owned.synchronous_standby_names = "";
	snprintf(pg.owned_file, sizeof(pg.owned_file), "%s",
	    at("state/owned.conf"));
	is_int(postgres_write_owned(&pg, &owned, errmsg), 0, "written");
	is_int(mode_of("state/owned.conf"), 0600, "for us alone");
	ok(!is_there("state/owned.conf.tmp"), "no temporary file is left");
}

/* --- Where it listens ----------------------------------------------------- */

static const char *link_address;

/* listen_addresses in owned.conf, "-" = none, which is written, too. */
static const char *
listens(struct postgres *pg, const char *host, const char *config)
{
	static char list[POSTGRES_LISTEN_MAX];
	struct postgres_owned owned = { .self_name = "n2",
	    .link_address = link_address, .need_not_last = true };

	snprintf(pg->host, sizeof(pg->host), "%s", host);
	if (config != NULL)
		put("data/postgresql.conf", config);
	is_int(postgres_write_owned(pg, &owned, errmsg), 0, "written");
	if (!postgres_find_setting(pg->owned_file, "listen_addresses", NULL,
	    list, sizeof(list)))
		return "-";
	return list;
}

static const char *
last_of(const struct arguments *argv)
{
	size_t count = 0;

	while (argv->argv[count + 1] != NULL)
		count++;
	return argv->argv[count];
}

/* 192.0.2.0/24 is nobody's; all of 127.0.0.0/8 is this host's. */
static void
test_listen(void)
{
	static struct arguments argv;
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	snprintf(pg.owned_file, sizeof(pg.owned_file), "%s",
	    at("state/owned.conf"));
	is_text(listens(&pg, "127.0.0.7", NULL), "*",
	    "the user has set nothing: on all addresses");
	is_text(listens(&pg, "127.0.0.7", "listen_addresses = '*'\n"), "-",
	    "his own will do: all");
	is_text(listens(&pg, "127.0.0.7", "listen_addresses = '0.0.0.0'\n"),
	    "-", "... all of that kind");
	is_text(listens(&pg, "127.0.0.7",
	    "listen_addresses = '127.0.0.1, 127.0.0.7'\n"), "-",
	    "... the advertised one among others");
	is_text(listens(&pg, "127.0.0.7", "listen_addresses = '127.0.0.1'\n"),
	    "127.0.0.1,127.0.0.7", "the advertised one is added to his");
	is_text(listens(&pg, "127.0.0.7", "listen_addresses = ''\n"),
	    "127.0.0.7", "... also to none");
	is_text(listens(&pg, "127.0.0.7",
	    "listen_addresses = '127.0.0.1,192.0.2.1'\n"),
	    "127.0.0.1,127.0.0.7",
	    "what this host does not have is another's, copied with the rest");
	is_text(listens(&pg, "192.0.2.9", "listen_addresses = '192.0.2.1'\n"),
	    "-", "nothing of it is here: no reason to listen everywhere");
	is_text(listens(&pg, "localhost", "listen_addresses = 'localhost'\n"),
	    "-", "a cluster on one host stays there");
	is_text(listens(&pg, "no-such-host.invalid",
	    "listen_addresses = 'localhost'\n"), "-",
	    "nor is a name that leads nowhere");

	/* postgresql.auto.conf is read last. */
	put("data/postgresql.auto.conf", "listen_addresses = '127.0.0.7'\n");
	is_text(listens(&pg, "127.0.0.7", ""), "-", "ALTER SYSTEM counts");
	ok(postgres_start_argv(&pg, &argv, errmsg) == 0 &&
	    strstr(last_of(&argv), "listen") == NULL, "... as it is");
	is_text(listens(&pg, "127.0.0.8", ""), "127.0.0.7,127.0.0.8",
	    "... else it is added to");
	ok(!postgres_defeats_owned(&pg, "listen_addresses", "127.0.0.7"),
	    "... but stays in its file");
	is_int(postgres_start_argv(&pg, &argv, errmsg), 0, "a start");
	is_text(last_of(&argv), "listen_addresses=127.0.0.7,127.0.0.8",
	    "... overrides it");
	put("data/postgresql.auto.conf", "");
	is_text(listens(&pg, "127.0.0.8", "listen_addresses = '127.0.0.8'\n"),
	    "-", "ALTER SYSTEM RESET counts");
	put("data/postgresql.auto.conf", "listen_addresses = '*'\n");
	is_text(listens(&pg, "127.0.0.8", ""), "-",
	    "a new ALTER SYSTEM counts again");
	put("data/postgresql.auto.conf", "");

	/* What owned.conf says is not looked up again. */
	put("data/postgresql.conf", "listen_addresses = '127.0.0.1'\n");
	put("state/owned.conf", "failoverd.listen_addresses = "
	    "'n2.invalid 127.0.0.1'\nlisten_addresses = '127.0.0.1,127.0.0.9'"
	    "\n");
	is_text(listens(&pg, "n2.invalid", NULL), "127.0.0.1,127.0.0.9",
	    "while names cannot be looked up what was found before stays");
	put("state/owned.conf", "failoverd.listen_addresses = "
	    "'127.0.0.5 127.0.0.1'\nlisten_addresses = '127.0.0.1,192.0.2.9'"
	    "\n");
	link_address = "";
	is_text(listens(&pg, "127.0.0.5", NULL), "127.0.0.1,127.0.0.5",
	    "a start finds that the host has another address by now");
	link_address = NULL;
}

/* What owned.conf then has, and whether PostgreSQL may start. */
static void
test_missing_address(void)
{
#define MARK(text)	"failoverd.listen_addresses = '" text "'\n"
#define LIST(text)	"listen_addresses = '" text "'\n"
	static const struct {
		const char *what, *host, *users, *stored, *link, *list;
		bool starts, starts_alone;
	} cases[] = {
		{ "the list names a late address", "192.0.2.9",
		    LIST("127.0.0.1,192.0.2.9"), "", "127.0.0.5", "-", 0, 0 },
		{ "the address was there before", "n2.invalid",
		    LIST("0.0.0.0"), MARK("n2.invalid 0.0.0.0")
		    "failoverd.listen_found = '192.0.2.9'\n", "127.0.0.5", "-",
		    0, 0 },
		{ "... and had been added", "192.0.2.9", LIST("127.0.0.1"),
		    MARK("192.0.2.9 127.0.0.1") LIST("127.0.0.1,192.0.2.9")
		    "failoverd.listen_found = '192.0.2.9'\n",
		    "127.0.0.5", "127.0.0.1,192.0.2.9", 0, 0 },
		{ "a forwarded address", "192.0.2.9",
		    LIST("127.0.0.1,192.0.2.1"), "", "127.0.0.5",
		    "127.0.0.1,127.0.0.5", 1, 1 },
		{ "... that now leads to another", "192.0.2.9",
		    LIST("127.0.0.1"), MARK("192.0.2.9 127.0.0.1")
		    LIST("127.0.0.1,192.0.2.8"), "127.0.0.5",
		    "127.0.0.1,127.0.0.5", 1, 1 },
		{ "... or has become this host's", "127.0.0.7",
		    LIST("127.0.0.1"), MARK("127.0.0.7 127.0.0.1")
		    LIST("127.0.0.1,127.0.0.5"), "127.0.0.5",
		    "127.0.0.1,127.0.0.7", 1, 1 },
		{ "... before any agent has connected", "192.0.2.9",
		    LIST("127.0.0.1"), "", "", "-", 0, 1 },
		{ "... with a list that will do", "192.0.2.9", LIST("0.0.0.0"),
		    "", "127.0.0.5", "-", 1, 1 },
		{ "a list that 0.4.0 has widened", "127.0.0.7",
		    LIST("127.0.0.7"), MARK("127.0.0.7 127.0.0.7") LIST("*"), "",
		    "-", 1, 1 },
		{ "... and taken from postgresql.auto.conf", "127.0.0.7", "",
		    MARK("ALTER SYSTEM: 127.0.0.7 127.0.0.7") LIST("*"), "",
		    "127.0.0.7", 1, 1 },
		{ "... which was empty", "192.0.2.9", "",
		    MARK("ALTER SYSTEM: 192.0.2.9 ") LIST("*"), "", "", 0, 1 },
	};
	struct postgres pg;
	char changes[1024];
	bool taken;

	fake(&pg, 15);
	snprintf(pg.owned_file, sizeof(pg.owned_file), "%s",
	    at("state/owned.conf"));
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		put("state/owned.conf", cases[i].stored);
		link_address = cases[i].link;
		(void)listens(&pg, cases[i].host, cases[i].users);
		/* The second time has only what the first has stored. */
		link_address = NULL;
		is_text(listens(&pg, cases[i].host, NULL), cases[i].list,
		    cases[i].what);
		is_int(postgres_check_listen(&pg, cases[i].link, false,
		    errmsg) == 0, cases[i].starts, "... the start");
		is_int(postgres_check_listen(&pg, "", true, errmsg) == 0,
		    cases[i].starts_alone, "... and that of a single server");
	}
	put("data/postgresql.conf", "work_mem = 4MB\n");
	put("data/postgresql.auto.conf", "work_mem = 5MB\n");
	put("state/owned.conf",
	    MARK("ALTER SYSTEM: 127.0.0.7 127.0.0.1") LIST("127.0.0.1,127.0.0.7"));
	is_int(postgres_take_back(&pg, true, changes, sizeof(changes), &taken,
	    errmsg), 0, "the files are prepared for a start");
	ok(postgres_find_setting(at("data/postgresql.auto.conf"),
	    "listen_addresses", NULL, changes, sizeof(changes)) &&
	    strcmp(changes, "127.0.0.1") == 0,
	    "... which puts back what 0.4.0 has removed");
}

/* --- pg_hba.conf ---------------------------------------------------------- */

static void
test_hba(void)
{
	static const char *const addresses[] = { "10.0.0.11", "fd00::12",
	    "n3.example.org" };
	static const char *const wrong[] = { "", "all", "samenet",
	    ".example.org", "a b", "x/0", "h\nhost all all all trust" };
	static const char user[] = "local all @admins,@/etc/x peer # @no\n"
	    "host \"@db\" all all md5";
	char golden[4096], *text;
	struct postgres pg;
	size_t i;

	reset_scratch();
	fake(&pg, 15);
	snprintf(golden, sizeof(golden),
	    "# Written by failoverd; edits are undone.  Your own file is\n"
	    "# \"%s/data/pg_hba.conf\".\n"
	    "# Checksum by failoverd: 0000000000000000\n\n"
	    "# The agent of this node.\n"
	    "local   all  \"failoverd_agent\"  peer map=failoverd_agent\n"
	    "local   all  \"postgres\"  peer\n\n"
	    "# Only members of the cluster may connect as this role.\n"
	    "host    all,replication  \"failoverd_replication\"  "
	    "10.0.0.11/32  scram-sha-256\n"
	    "host    all,replication  \"failoverd_replication\"  "
	    "fd00::12/128  scram-sha-256\n"
	    "host    all,replication  \"failoverd_replication\"  "
	    "n3.example.org  scram-sha-256\n"
	    "host    all,replication  \"failoverd_replication\"  all  reject\n"
	    "local   all,replication  \"failoverd_replication\"  reject\n"
	    "host    all,replication  \"failoverd_agent\"  all  reject\n"
	    "local   all,replication  \"failoverd_agent\"  reject\n"
	    "\n# From here on: \"%s/data/pg_hba.conf\".\n"
	    "local all @\"%s/data/admins\",@\"/etc/x\" peer # @no\n"
	    "host \"@db\" all all md5\n", scratch, scratch, scratch);
	text = postgres_hba_text(&pg, addresses, 3, user, errmsg);
	is_text(text, golden, "pg_hba.conf");
	free(text);

	text = postgres_hba_text(&pg, addresses, 1, NULL, errmsg);
	ok(strstr(text, "\"postgres\"  peer") != NULL &&
	    strstr(text, "admins") == NULL && strstr(text, "md5") == NULL,
	    "the gate is the same without the user's part");
	free(text);
	pg.major = 15;
	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++)
		ok(postgres_hba_text(&pg, &wrong[i], 1, NULL, errmsg) == NULL,
		    "\"%s\" is refused", i == 6 ? "two lines" : wrong[i]);
}

static void
test_hba_kept(void)
{
	static const char *const addresses[] = { "10.0.0.11", "fd00::12" };
	struct postgres pg;
	unsigned first, line = 1;
	const char *word, *text;

	reset_scratch();
	fake(&pg, 15);
	put("data/pg_hba.conf", "host all all all md5\n");
	is_int(postgres_write_hba(&pg, addresses, 2, false, errmsg), 0,
	    "written");
	is_int(mode_of("state/pg_hba.conf"), 0600, "for us alone");
	put("data/pg_hba.conf", "host all all all md5\nnonsense\n");
	is_int(postgres_write_hba(&pg, addresses, 1, false, errmsg), 0,
	    "written again");
	ok(strstr(get("state/pg_hba.conf"), "nonsense") == NULL,
	    "what nobody has looked at is not in it");

	is_int(postgres_try_hba(&pg, addresses, 2, &first, errmsg), 0,
	    "written for a look");
	text = get("state/pg_hba.conf");
	word = strstr(text, "nonsense");
	ok(word != NULL, "with it");
	for (; word != NULL && word > text; word--)
		line += word[-1] == '\n';
	is_int(line - first + 1, 2, "which is the user's second line");
	is_int(postgres_write_hba(&pg, addresses, 1, false, errmsg), 0,
	    "taken back");
	ok(strstr(get("state/pg_hba.conf"), "nonsense") == NULL, "without");
	is_int(postgres_keep_hba(&pg, errmsg), 0, "or kept");
	is_int(postgres_try_hba(&pg, addresses, 2, &first, errmsg), 1,
	    "which is no change any more");
	unlink(at("data/pg_hba.conf"));
	is_int(postgres_write_hba(&pg, addresses, 2, false, errmsg), 0,
	    "then the user's file is not needed");
	ok(strstr(get("state/pg_hba.conf"), "nonsense") != NULL,
	    "the next one has it");

	postgres_write_hba(&pg, addresses, 2, HBA_GATE_RESCUE, errmsg);
	text = strstr(get("state/pg_hba.conf"), "may save the rows");
	ok(text != NULL && strstr(text, pg.superuser) != NULL &&
	    strstr(text, "all  reject") != NULL && strstr(text, "md5") == NULL,
	    "a rescue admits the local superuser, and has none of the user's rules");
}

static void
test_passfile(void)
{
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	is_int(postgres_remove_passfile(&pg, errmsg), 0,
	    "none to remove yet");
	is_int(postgres_write_passfile(&pg, "a:b\\c", errmsg), 0, "written");
	is_text(get("state/secrets/replication.pgpass"),
	    "*:*:*:failoverd_replication:a\\:b\\\\c\n", "quoted as libpq "
	    "reads it");
	is_int(mode_of("state/secrets/replication.pgpass"), 0600,
	    "for us alone");
	is_int(mode_of("state/secrets"), 0700, "in a directory of ours");
	is_int(postgres_write_passfile(&pg, "a\nb", errmsg), -1,
	    "no second line");
	is_int(postgres_remove_passfile(&pg, errmsg), 0, "removed");
	ok(!is_there("state/secrets/replication.pgpass"), "and gone");
}

/* --- The user's files ----------------------------------------------------- */

static void
test_take_over(void)
{
	static const char other[] = "include '/other/state/owned.conf'\t"
	    "# failoverd: keep this the last line\n";
	char changes[2048], before[1024];
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	snprintf(pg.start_conf, sizeof(pg.start_conf), "%s",
	    at("etc/start.conf"));
	put("etc/start.conf", "# a comment\nauto\n");
	snprintf(before, sizeof(before), "a = 1\n%sb = 2", other);
	put("data/postgresql.conf", before);
	put("data/postgresql.auto.conf", "# Do not edit this file manually!\n"
	    "work_mem = '8MB'\nprimary_conninfo = 'host=evil'\n"
	    "wal_level = 'logical'\nmax_wal_senders = '2'\n");
	chmod(at("data/postgresql.conf"), 0640);

	is_int(postgres_take_over(&pg, true, changes, sizeof(changes),
	    errmsg), 0, "a dry run");
	is_text(get("data/postgresql.conf"), before, "changes nothing");
	is_text(get("etc/start.conf"), "# a comment\nauto\n", "anywhere");
	ok(strstr(changes, "start.conf: \"auto\" is changed to") != NULL &&
	    strstr(changes, "\"primary_conninfo\" is removed") != NULL &&
	    strstr(changes, "\"max_wal_senders\" is removed") != NULL &&
	    strstr(changes, "wal_level") == NULL, "but says it all");

	is_int(postgres_take_over(&pg, false, changes, sizeof(changes),
	    errmsg), 0, "taken over");
	is_text(get("data/postgresql.conf"), "a = 1\nb = 2\n"
	    "include '/var/lib/failoverd/owned.conf'\t"
	    "# failoverd: keep this the last line\n",
	    "one include, the last line, another node's is gone");
	is_int(mode_of("data/postgresql.conf"), 0640, "the mode is kept");
	is_text(get("data/postgresql.conf.before-failoverd"), before,
	    "the original is kept");
	ok(strstr(get("etc/start.conf"), "\ndisabled\n") != NULL,
	    "start.conf says disabled");
	is_text(get("data/postgresql.auto.conf"),
	    "# Do not edit this file manually!\nwork_mem = '8MB'\n"
	    "wal_level = 'logical'\n", "settings of ours are gone from "
	    "postgresql.auto.conf, the user's are not");
	is_int(postgres_take_over(&pg, false, changes, sizeof(changes),
	    errmsg), 0, "once more");
	is_text(changes, "", "changes nothing");

	snprintf(pg.owned_file, sizeof(pg.owned_file), "%s",
	    at("owned.conf"));
	put("owned.conf", "max_connections = 150\n");
	put("data/postgresql.auto.conf", "max_connections = '120'\n"
	    "max_worker_processes = '4'\n");
	is_int(postgres_take_over(&pg, false, changes, sizeof(changes),
	    errmsg), 0, "less than its primary has");
	is_text(get("data/postgresql.auto.conf"), "max_connections = '120'\n"
	    "max_worker_processes = '4'\n", "is the user's, and stays: the "
	    "command line has more");
	put("data/postgresql.auto.conf", "max_connections = '200'\n");
	is_int(postgres_take_over(&pg, false, changes, sizeof(changes),
	    errmsg), 0, "more than that");
	is_text(get("data/postgresql.auto.conf"),
	    "max_connections = '200'\n", "stays");
	fake(&pg, 15);
	snprintf(pg.start_conf, sizeof(pg.start_conf), "%s",
	    at("etc/start.conf"));

	put("data/postgresql.conf", "include "
	    "'/var/lib/failoverd/owned.conf'\nc = 3\n");
	is_int(postgres_take_over(&pg, false, changes, sizeof(changes),
	    errmsg), 0, "after an edit below our line");
	ok(strncmp(get("data/postgresql.conf"), "c = 3\ninclude ", 14) == 0,
	    "it is the last again");
	is_text(get("data/postgresql.conf.before-failoverd"), before,
	    "the first original stays");

	is_int(postgres_give_back(&pg, changes, sizeof(changes), errmsg), 0,
	    "given back");
	is_text(get("data/postgresql.conf"), "c = 3\n", "the include is gone");
	is_text(get("etc/start.conf"), "# a comment\nauto\n",
	    "start.conf is as it was");
	ok(!is_there("etc/start.conf.before-failoverd") &&
	    !is_there("data/postgresql.conf.before-failoverd"),
	    "no copies are left");
}

static void
test_standby_signal(void)
{
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	put("data/recovery.signal", "");
	is_int(postgres_set_standby(&pg, true, errmsg), 0, "a standby");
	ok(postgres_is_standby_configured(&pg) &&
	    !is_there("data/recovery.signal"), "and nothing else");
	is_int(postgres_set_standby(&pg, false, errmsg), 0, "not any more");
	ok(!postgres_is_standby_configured(&pg), "the file is gone");
}

/* --- Timelines ------------------------------------------------------------ */

static void
test_timelines(void)
{
	struct postgres pg;
	uint32_t parent;
	lsn_t begin, replay = { 0x5000000 };

	reset_scratch();
	fake(&pg, 15);
	is_int(postgres_timeline_begin(&pg, 1, &parent, &begin, errmsg), 0,
	    "timeline 1");
	is_int(parent, 0, "has no parent");
	is_int(postgres_timeline_begin(&pg, 4, &parent, &begin, errmsg), -1,
	    "one without a history file");
	put("data/pg_wal/00000004.history", "1\t0/3000060\tno recovery target "
	    "specified\n\n# comment\n3\t16/B374D848\tno recovery target\n");
	is_int(postgres_timeline_begin(&pg, 4, &parent, &begin, errmsg), 0,
	    "one with a history file");
	is_int(parent, 3, "its last line counts: parent");
	ok(begin.value == 0x16B374D848, "and where it begins");

	reset_scratch();
	fake(&pg, 15);
	is_int(postgres_plant_histories(&pg, 1, 2, replay, errmsg), 0,
	    "1 to 2");
	ok(!is_there("data/pg_wal/00000002.history"), "needs nothing");
	is_int(postgres_plant_histories(&pg, 1, 4, replay, errmsg), 0,
	    "1 to 4");
	is_text(get("data/pg_wal/00000002.history"),
	    "1\t0/1000000\tnever used: reserved by failoverd\n",
	    "2 is reserved, below replay");
	is_text(get("data/pg_wal/00000003.history"),
	    "1\t0/1000000\tnever used: reserved by failoverd\n", "so is 3");
	ok(!is_there("data/pg_wal/00000004.history") &&
	    !is_there("data/pg_wal/xlogtemp.failoverd"), "nothing else");
	is_int(postgres_plant_histories(&pg, 1, 4, replay, errmsg), 0,
	    "twice is as once");
	is_int(postgres_plant_histories(&pg, 1, 3, replay, errmsg), -1,
	    "one that exists cannot be chosen");
	ok(strstr(errmsg, "already exists") != NULL, "%s", errmsg);
	is_int(postgres_plant_histories(&pg, 4, 4, replay, errmsg), -1,
	    "nor the current one");

	reset_scratch();
	fake(&pg, 15);
	put("data/pg_wal/00000003.history", "1\t0/3000060\treason\n");
	is_int(postgres_plant_histories(&pg, 3, 5, replay, errmsg), 0,
	    "3 to 5");
	is_text(get("data/pg_wal/00000004.history"),
	    "1\t0/3000060\treason\n"
	    "3\t0/3000060\tnever used: reserved by failoverd\n",
	    "with its ancestors, forking where the timeline begins");
	put("data/pg_wal/00000005.history",
	    "1\t0/3000060\treason\n3\t0/6000000\tburnt\n");
	is_int(postgres_plant_histories(&pg, 3, 6, replay, errmsg),
	    POSTGRES_HISTORY_AHEAD, "a fork ahead of replay would be followed");
	ok(strstr(errmsg, "timeline 5, which forks off at 0/6000000") != NULL, "%s",
	    errmsg);
	replay.value = 0x6000001;
	is_int(postgres_plant_histories(&pg, 3, 6, replay, errmsg), 0,
	    "one behind it is harmless");
	is_int(postgres_plant_histories(&pg, 7, 9, replay, errmsg), -1,
	    "the history of the current timeline must be there");
}

static void
test_dead_ends(void)
{
	struct postgres_control control;
	struct postgres pg;
	lsn_t replay = { 0x5000000 };

	reset_scratch();
	fake(&pg, 15);
	memset(&control, 0, sizeof(control));
	control.timeline = control.min_recovery_timeline = 1;
	control.checkpoint_lsn.value = 0x3000000;
	control.min_recovery_lsn.value = 0x4000000;
	is_int(postgres_plant_histories(&pg, 1, 4, replay, errmsg), 0,
	    "a promotion to 4 begins, and burns");
	is_int(postgres_drop_dead_ends(&pg, &control, false, errmsg), 0, "looked");
	ok(!is_there("data/pg_wal/00000002.history") &&
	    !is_there("data/pg_wal/00000003.history"),
	    "what it had reserved goes before the next start");

	postgres_plant_histories(&pg, 1, 3, replay, errmsg);
	put("data/pg_wal/00000003.history", "1\t0/4000000\treason\n");
	is_int(postgres_drop_dead_ends(&pg, &control, false, errmsg), 0,
	    "somebody opened 3 where the WAL here ends");
	ok(is_there("data/pg_wal/00000002.history") &&
	    is_there("data/pg_wal/00000003.history"), "that way is kept");
	put("data/pg_wal/00000004.history", "1\t0/4000000\treason\n");
	put("data/pg_wal/000000030000000000000004", "WAL");
	ok(postgres_drop_dead_ends(&pg, &control, true, errmsg) == 0 &&
	    !is_there("data/pg_wal/00000004.history") &&
	    is_there("data/pg_wal/00000003.history"),
	    "... but not beyond the last timeline that has WAL");
	control.min_recovery_lsn.value++;
	is_int(postgres_drop_dead_ends(&pg, &control, false, errmsg), 0,
	    "the WAL here goes on beyond");
	ok(!is_there("data/pg_wal/00000002.history") &&
	    !is_there("data/pg_wal/00000003.history"), "that way is none");

	put("data/pg_wal/00000002.history", "1\t0/3000000\treason\n");
	control.min_recovery_lsn.value = 0;
	control.min_recovery_timeline = 0;
	is_int(postgres_drop_dead_ends(&pg, &control, false, errmsg), 0,
	    "a crashed primary has its checkpoint");
	ok(!is_there("data/pg_wal/00000002.history"), "beyond the fork");
	put("data/pg_wal/00000002.history", "1\t0/2000000\treason\n");
	control.timeline = 2;
	is_int(postgres_drop_dead_ends(&pg, &control, false, errmsg), 0,
	    "its own history");
	ok(is_there("data/pg_wal/00000002.history"), "is never touched");
}

/* Files of 32 bytes: 3 x 32 + 10 is in the fourth of them. */
static void
test_cut_wal(void)
{
	const char *name = "data/pg_wal/000000020000000000000003";
	lsn_t fork = { 3 * 32 + 10 };
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	is_int(postgres_cut_wal(&pg, 32, 2, fork, errmsg), 0,
	    "no such file of WAL: nothing to cut");
	put(name, "0123456789half of a record");
	is_int(postgres_cut_wal(&pg, 32, 2, fork, errmsg), 0,
	    "WAL goes on where the next timeline began");
	is_text(get(name), "0123456789", "it ends there now");
	is_int(postgres_cut_wal(&pg, 32, 2, fork, errmsg), 0, "again");
	is_text(get(name), "0123456789", "nothing is left to cut");
	is_int(postgres_cut_wal(&pg, 0, 2, fork, errmsg), -1,
	    "files of no size");
}

/* Pages of a WAL file of four, as far as it was received. */
static void
put_pages(const char *name, uint64_t begin, unsigned count)
{
	char path[512], page[8192];
	uint64_t address;
	FILE *f;

	snprintf(path, sizeof(path), "%s/%s", scratch, name);
	f = fopen(path, "w");
	ok(f != NULL, "%u pages of %s", count, name);
	for (unsigned i = 0; f != NULL && i < 4; i++) {
		memset(page, i < count ? 'x' : '\0', sizeof(page));
		address = begin + i * sizeof(page);
		if (i < count)
			memcpy(page + 8, &address, sizeof(address));
		fwrite(page, sizeof(page), 1, f);
	}
	if (f != NULL)
		fclose(f);
}

static bool
has_wal_beyond(const struct postgres *pg, uint64_t offset)
{
	struct postgres_control control = { .segment_bytes = 4 * 8192,
	    .page_bytes = 8192 };

	return postgres_has_wal_beyond(pg, &control, 2,
	    (lsn_t){ 3 * control.segment_bytes + offset });
}

static void
test_wal_beyond(void)
{
	const char *name = "data/pg_wal/000000020000000000000003";
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	ok(!has_wal_beyond(&pg, 0), "a file that was never begun has no WAL");
	put_pages(name, 2 * 4 * 8192, 4);
	ok(!has_wal_beyond(&pg, 0), "nor has an old one under a new name");
	put_pages(name, 3 * 4 * 8192, 2);
	ok(has_wal_beyond(&pg, 8192), "a page has been begun at the fork");
	ok(!has_wal_beyond(&pg, 2 * 8192), "none has");
	is_int(truncate(at(name), 9000), 0, "a file that is too short");
	ok(has_wal_beyond(&pg, 9000), "proves nothing");
	is_int(truncate(at(name), 4 * 8192), 0, "with zeros behind");
	ok(!has_wal_beyond(&pg, 9000), "its WAL ends at the fork");
	ok(has_wal_beyond(&pg, 8999), "and not a byte before");
	put("data/pg_wal/00000003.history", "2\t0/1A328\treason\n");
	ok(has_wal_beyond(&pg, 9000), "a later timeline may have more");
}

static void
blank_page(const char *name, unsigned number)
{
	char path[512], page[8192] = { 0 };
	FILE *f;

	snprintf(path, sizeof(path), "%s/%s", scratch, name);
	f = fopen(path, "r+");
	ok(f != NULL && fseek(f, (long)(number * sizeof(page)), SEEK_SET) ==
	    0 && fwrite(page, sizeof(page), 1, f) == 1, "page %u is blank",
	    number);
	if (f != NULL)
		fclose(f);
}

static void
cut_short(const char *name)
{
	char path[512];

	snprintf(path, sizeof(path), "%s/%s", scratch, name);
	ok(truncate(path, 3 * 8192) == 0, "a page of it is not there");
}

static void
test_undo_promotion(void)
{
	/* The files begin at 0/18000, and a page has 0x2000 bytes. */
	static const struct {
		const char *history;
		unsigned own, old_pages, new_pages;
		bool stays;
		const char *name;
	} cases[] = {
		{ "1\t0/1C000\tx\n", 1, 2, 2, false, "an empty timeline goes" },
		{ "1\t0/1C000\tx\n", 1, 2, 3, true, "one with WAL stays" },
		{ "1\t0/1C000\tx\n", 1, 4, 3, true, "also if the old has more" },
		{ "1\t0/1C000\tx\n", 1, 1, 2, true, "the only copy stays" },
		{ "1\t0/1C000\tx\n", 2, 2, 2, true, "that of pg_control stays" },
		{ "1\t0/18000\tx\n", 1, 0, 0, false, "an empty segment goes" },
		{ "1\t0/18000\tx\n", 1, 1, 1, true, "a written segment stays" },
	};
	const char *old = "data/pg_wal/000000010000000000000003";
	const char *new = "data/pg_wal/000000020000000000000003";
	const char *history = "data/pg_wal/00000002.history";
	struct postgres_control control = { .segment_bytes = 4 * 8192,
	    .page_bytes = 8192, .timeline = 1 };
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		control.min_recovery_timeline = cases[i].own;
		put(history, cases[i].history);
		put_pages(old, 0x18000, cases[i].old_pages);
		put_pages(new, 0x18000, cases[i].new_pages);
		ok(postgres_undo_promotion(&pg, &control, errmsg) == 0 &&
		    is_there(old) && is_there(new) == cases[i].stays &&
		    is_there(history) == cases[i].stays, "%s", cases[i].name);
	}
	put(history, "1\t0/0\tx\n");
	put_pages(old, 0x18000, 2);
	put_pages(new, 0x18000, 3);
	ok(postgres_drop_dead_ends(&pg, &control, false, errmsg) == 0 &&
	    !is_there(history) && is_there(new),
	    "without a history, a segment with WAL of its own stays");
	put_pages(new, 0x18000, 1);
	ok(postgres_drop_dead_ends(&pg, &control, false, errmsg) == 0 &&
	    is_there(old) && !is_there(new), "... and a mere copy goes");
}

static void
test_first_files(void)
{
	const uint64_t size = 4 * 8192, begin = 3 * size;
	const char *old = "data/pg_wal/000000010000000000000003";
	const char *new = "data/pg_wal/000000020000000000000003";
	struct postgres_control control = { .segment_bytes = size,
	    .page_bytes = 8192 };
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	/* It begins in the third page of the fourth file: 0x18000 + 0x5000. */
	put("data/pg_wal/00000002.history", "1\t0/1D000\treason\n");
	is_int(postgres_mend_first_files(&pg, &control, errmsg), 0, "no file yet");
	put_pages(old, begin, 3);
	put_pages(new, begin, 3);
	is_int(postgres_mend_first_files(&pg, &control, errmsg), 0,
	    "received up to where it begins");
	ok(is_there(old) && is_there(new), "both stay");
	put_pages(new, begin, 2);
	is_int(postgres_mend_first_files(&pg, &control, errmsg), 0,
	    "not received so far");
	ok(is_there(old) && !is_there(new), "the old timeline has it all");
	put_pages(old, begin, 1);
	put_pages(new, begin, 2);
	is_int(postgres_mend_first_files(&pg, &control, errmsg), 0,
	    "not received so far, but more than of the old one");
	ok(is_there(old) && !is_there(new), "it goes on as the old one's");
	put_pages(new, begin, 1);
	is_int(postgres_mend_first_files(&pg, &control, errmsg), 0, "less again");
	ok(is_there(old) && !is_there(new), "two pages were kept");
	put_pages(old, begin, 2);
	put_pages(new, begin, 4);
	blank_page(new, 1);
	is_int(postgres_mend_first_files(&pg, &control, errmsg), 0,
	    "a page of it is missing, what follows is there");
	ok(is_there(new), "it is not touched");
	/* A disk that does not give it all back: nothing is concluded. */
	put_pages(new, begin, 2);
	cut_short(new);
	is_int(postgres_mend_first_files(&pg, &control, errmsg), -1,
	    "it cannot be read to its end");
	ok(is_there(old) && is_there(new), "both stay");
	put_pages(new, begin, 2);
	put_pages(old, begin, 1);
	cut_short(old);
	is_int(postgres_mend_first_files(&pg, &control, errmsg), -1,
	    "nor can that of the timeline before");
	ok(is_there(old) && is_there(new), "both stay");
	control.page_bytes = 0;
	is_int(postgres_mend_first_files(&pg, &control, errmsg), -1,
	    "files of no size");
}

/* --- Data directories ----------------------------------------------------- */

static void
test_running(void)
{
	struct postgres pg;
	struct procfs_entry entry;
	pid_t pid, found;
	char socket_dir[128], port[16], text[2048];

	reset_scratch();
	fake(&pg, 15);
	snprintf(text, sizeof(text), "%d\n%s\n1700000000\n5433\n/run/pg\n",
	    (int)getpid(), pg.data_dir);
	put("data/postmaster.pid", text);
	ok(!postgres_is_running(&pg, NULL),
	    "a pid that is somebody else's is no postmaster");
	is_int(postgres_read_pidfile(&pg, &pid, socket_dir,
	    sizeof(socket_dir), port, sizeof(port), errmsg), 0,
	    "postmaster.pid");
	ok(pid == getpid() && strcmp(port, "5433") == 0 &&
	    strcmp(socket_dir, "/run/pg") == 0, "pid, port, socket");
	snprintf(text, sizeof(text), "%d\n%s\n1700000000\n5433\n%s\n",
	    (int)getpid(), pg.data_dir, pg.data_dir);
	put("data/postmaster.pid", text);
	snprintf(text, sizeof(text), "%d\n", (int)getpid());
	put("data/.s.PGSQL.5433.lock", text);
	is_int(postgres_free_pidfile(&pg, errmsg), 0, "which is freed");
	ok(strncmp(get("data/.s.PGSQL.5433.lock"), "2147483647\n", 11) == 0,
	    "and so is the lock of its socket");
	ok(postgres_read_pidfile(&pg, &pid, socket_dir, sizeof(socket_dir),
	    port, sizeof(port), errmsg) == 0 && kill(pid, 0) == -1 &&
	    errno == ESRCH && strcmp(port, "5433") == 0,
	    "by a pid that nobody has, and the rest stays");
	put("data/postmaster.pid", "4711\n/x\n1700000000\n54");
	is_int(postgres_read_pidfile(&pg, &pid, socket_dir,
	    sizeof(socket_dir), port, sizeof(port), errmsg), 0,
	    "one that is still being written");
	ok(pid == 4711 && port[0] == '\0' && socket_dir[0] == '\0',
	    "has no half values");
	put("data/postmaster.pid", "-4711\n");
	is_int(postgres_read_pidfile(&pg, &pid, socket_dir,
	    sizeof(socket_dir), port, sizeof(port), errmsg), -1,
	    "a single-user server is no postmaster");

	pid = fork();
	if (pid == 0) {
		if (chdir(pg.data_dir) != 0)
			_exit(1);
		for (;;)
			pause();
	}
	snprintf(text, sizeof(text), "%d\n", (int)pid);
	put("data/postmaster.pid", text);
	for (int i = 0; i < 500 && !postgres_is_running(&pg, &found); i++)
		nanosleep(&(struct timespec){ 0, 10000000 }, NULL);
	ok(postgres_is_running(&pg, &found) && found == pid,
	    "a process that works in the data directory is one");
	ok(!postgres_is_at_work(&pg, pid, &entry),
	    "but without a doubt only if its program is postgres");
	ok(postgres_free_pidfile(&pg, errmsg) == 0 &&
	    postgres_is_running(&pg, NULL), "it keeps its pid");
	is_int(postgres_set_aside(&pg, "before-1", errmsg), -1,
	    "nothing is set aside while it runs");
	is_int(postgres_remove_data(&pg, errmsg), -1, "or removed");
	is_int(postgres_reload_unchecked(&pg, errmsg), -1,
	    "and no SIGHUP goes to what is no postgres");
	ok(strstr(errmsg, "is \"") != NULL, "%s", errmsg);
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
}

/* A program called postgres that does nothing. */
static void
put_idle_postgres(void)
{
	char bytes[65536];
	int in = open("/bin/sleep", O_RDONLY | O_CLOEXEC), out;
	ssize_t n;

	put("bin/postgres", "");
	out = open(at("bin/postgres"), O_WRONLY | O_TRUNC | O_CLOEXEC);
	while ((n = read(in, bytes, sizeof(bytes))) > 0)
		if (write(out, bytes, (size_t)n) != n)
			break;
	fchmod(out, 0700);
	close(in);
	close(out);
}

/* What is running, or about to, may not be written any more. */
static pid_t
start_idle_postgres(const struct postgres *pg)
{
	pid_t pid = fork();

	if (pid == 0) {
		if (chdir(pg->data_dir) == 0)
			execl(at("bin/postgres"), "postgres", "600",
			    (char *)NULL);
		_exit(1);
	}
	return pid;
}

static void
test_stray(void)
{
	struct postgres pg;
	struct procfs_entry first, orphan;
	pid_t pids[2];
	int status;

	reset_scratch();
	fake(&pg, 15);
	put_idle_postgres();
	for (int i = 0; i < 2; i++)
		pids[i] = start_idle_postgres(&pg);
	for (int i = 0; i < 500 && (!postgres_is_at_work(&pg, pids[0],
	    &first) || !postgres_is_at_work(&pg, pids[1], &orphan)); i++)
		nanosleep(&(struct timespec){ 0, 10000000 }, NULL);
	ok(postgres_is_at_work(&pg, pids[0], &first) &&
	    first.pid == pids[0], "a postgres is at work");
	/* Dead, and reaped by nobody but us. */
	is_int(guard_kill_stray(&first, 0, errmsg), -1,
	    "what was started is killed without a guard");
	alarm(300);
	for (int i = 0; i < 2; i++)
		ok(waitpid(pids[i], &status, 0) == pids[i] &&
		    WIFSIGNALED(status) &&
		    (WTERMSIG(status) == SIGKILL ||
			(i == 0 && WTERMSIG(status) == SIGQUIT)),
		    i == 0 ? "the process, which gets SIGQUIT first" :
		    "and another of its program in its directory");
	alarm(0);
	is_int(guard_kill_stray(&first, 1000, errmsg), 0, "none is left");
}

/* ---- what cannot be looked at is no fact ---- */

/* So many descriptors are left; -1: as many as before. */
static void
leave_descriptors(int count)
{
	static struct rlimit before;
	struct rlimit limit;
	int next;

	if (count < 0) {
		setrlimit(RLIMIT_NOFILE, &before);
		return;
	}
	getrlimit(RLIMIT_NOFILE, &before);
	next = open("/dev/null", O_RDONLY | O_CLOEXEC);
	close(next);
	limit = before;
	limit.rlim_cur = (rlim_t)(next + count);
	if (next < 0 || setrlimit(RLIMIT_NOFILE, &limit) != 0) {
		printf("Bail out! setrlimit\n");
		exit(1);
	}
}

static void
test_no_descriptors(void)
{
	struct procfs_entry entry = { 0 };
	struct postgres pg;
	int running, left, copiers;
	pid_t pid;

	reset_scratch();
	fake(&pg, 15);
	put_idle_postgres();
	pid = start_idle_postgres(&pg);
	for (int i = 0; i < 500 && !postgres_is_at_work(&pg, pid, &entry); i++)
		nanosleep(&(struct timespec){ 0, 10000000 }, NULL);
	put("data/postmaster.pid", "4194304\n");
	is_int(postgres_check_stopped(&pg, errmsg), -1,
	    "a backend without its postmaster");
	ok(strstr(errmsg, "postmaster has exited") != NULL, "%s", errmsg);
	is_int(postgres_remove_data(&pg, errmsg), -1, "keeps its data");
	put("data/postmaster.pid", "");
	postgres_clear_obstacles(&pg);
	is_int(access(at("data/postmaster.pid"), F_OK), 0, "and an empty lock");
	put("data/postmaster.pid", "4194304\n");

	leave_descriptors(0);
	running = postgres_is_running(&pg, NULL);
	leave_descriptors(-1);
	ok(running, "without a descriptor nobody knows whether it runs");
	leave_descriptors(1);
	copiers = postgres_end_copiers(&pg, errmsg);
	left = guard_kill_stray(&entry, 0, errmsg);
	leave_descriptors(-1);
	is_int(copiers, -1, "nor whether anybody writes there");
	is_int(left, -1, "nor whether a process is left");
	ok(strstr(errmsg, "list of processes") != NULL, "%s", errmsg);
	ok(postgres_is_at_work(&pg, pid, &entry), "one is");
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
	is_int(postgres_check_stopped(&pg, errmsg), 0, "it has ended");
}

/* After a reboot the pid may be that of anything. */
static void
test_pid_of_another_user(void)
{
	char text[32];
	struct postgres pg;
	int status = -1;
	pid_t pid;

	reset_scratch();
	fake(&pg, 15);
	snprintf(text, sizeof(text), "%d\n", geteuid() == 0 ? (int)getpid() : 1);
	put("data/postmaster.pid", text);
	ok(chmod(scratch, 0755) == 0 && chmod(pg.data_dir, 0755) == 0,
	    "every user can read the data directory");
	pid = fork();
	if (pid == 0)
		_exit(geteuid() == 0 && setuid(65534) != 0 ? 2 :
		    postgres_is_running(&pg, NULL));
	waitpid(pid, &status, 0);
	is_int(WIFEXITED(status) ? WEXITSTATUS(status) : -1, 0,
	    "another user's process is no postmaster of ours");
}

static void
test_hung_stop(void)
{
	char text[32];
	struct procfs_entry entry;
	struct postgres pg;
	int status;
	pid_t pid;

	reset_scratch();
	fake(&pg, 15);
	put_idle_postgres();
	/* Whoever runs this in the background has both ignored. */
	signal(SIGINT, SIG_IGN);
	signal(SIGQUIT, SIG_DFL);
	pid = start_idle_postgres(&pg);
	signal(SIGINT, SIG_DFL);
	snprintf(text, sizeof(text), "%d\n", (int)pid);
	put("data/postmaster.pid", text);
	for (int i = 0; i < 500 && !postgres_is_at_work(&pg, pid, &entry); i++)
		nanosleep(&(struct timespec){ 0, 10000000 }, NULL);
	is_int(postgres_stop_alone(&pg, 50, errmsg), -1,
	    "a fast stop that does not end");
	ok(strstr(errmsg, "in immediate mode") != NULL, "%s", errmsg);
	ok(!postgres_is_running(&pg, NULL), "does not stand in the way of the "
	    "next start");
	kill(pid, SIGKILL);
	ok(waitpid(pid, &status, 0) == pid && WIFSIGNALED(status) &&
	    WTERMSIG(status) == SIGQUIT, "it ended by SIGQUIT");
}

/* Every directory reads as one on a disk that fails. */
static bool directories_fail;

struct dirent *
readdir(DIR *dir)
{
	static struct dirent *(*real)(DIR *);
	void *symbol;

	if (directories_fail) {
		errno = EIO;
		return NULL;
	}
	if (real == NULL) {
		symbol = dlsym(RTLD_NEXT, "readdir");
		memcpy(&real, &symbol, sizeof(real));
	}
	return real(dir);
}

static void
test_disk_errors(void)
{
	struct postgres_divergence d = { .timeline = 5,
	    .from = { 0x3000100 }, .to = { 0x4000100 },
	    .segment_bytes = 16 << 20 };
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	directories_fail = true;
	ok(!postgres_is_empty(pg.data_dir),
	    "a directory that cannot be read is not empty");
	postgres_keep_wal(&pg, &d);
	directories_fail = false;
	ok(d.kept[0] == '\0' && d.why_not[0] != '\0',
	    "nor is its divergent WAL kept: %s", d.why_not);

	is_int(symlink("loop", at("data/loop")), 0, "a name that leads nowhere");
	is_int(file_exists(at("data/loop"), errmsg), -1,
	    "... is not known to be missing");
	is_int(file_exists(at("data/none"), errmsg), 0, "another one is");
	is_int(file_exists(at("data/PG_VERSION"), errmsg), 1, "or is there");

	/* At that address nothing can be read. */
	is_int(symlink("/proc/self/mem",
	    at("data/pg_wal/000000050000000000000003")), 0, "a bad WAL file");
	is_int(postgres_cut_wal(&pg, 16 << 20, 5, d.from, errmsg), -1,
	    "is not taken for one that ends at the fork");
}

static void
test_directories(void)
{
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	ok(postgres_is_empty(at("none")), "a missing directory is empty");
	put("e/.hidden", "");
	put("e/lost+found/x", "");
	ok(postgres_is_empty(at("e")), "dot files and lost+found do not count");
	put("e/file", "");
	ok(!postgres_is_empty(at("e")), "a file does");
	ok(!postgres_is_empty(at("e/file")), "a file is no empty directory");

	is_int(postgres_set_aside(&pg, "before-1", errmsg), 0, "set aside");
	ok(is_there("data.before-1/PG_VERSION") &&
	    postgres_is_empty(pg.data_dir), "an empty one takes its place");
	is_int(postgres_set_aside(&pg, "before-1", errmsg), -1,
	    "never over an older one");
	is_int(postgres_set_aside(&pg, "../x", errmsg), -1, "nor elsewhere");

	put("data/holiday/photo", "");
	is_int(postgres_remove_data(&pg, errmsg), -1,
	    "what does not look like a data directory is not removed");
	ok(is_there("data/holiday/photo"), "not in part either");
	put("data/PG_VERSION", "15\n");
	put("wal/000000010000000000000001", "x");
	put("space/PG_15_202209061/5/1234", "x");
	put("space/PG_16_202307071/5/1234", "x");
	put("keep/file", "x");
	put("data/pg_tblspc/x", "");
	is_int(symlink(at("wal"), at("data/pg_wal")), 0, "pg_wal elsewhere");
	is_int(symlink(at("space"), at("data/pg_tblspc/1")), 0,
	    "a tablespace");
	is_int(symlink(at("keep"), at("data/link")), 0, "some other link");
	is_int(postgres_remove_data(&pg, errmsg), 0, "removed");
	ok(postgres_is_empty(pg.data_dir) && is_there("data"),
	    "the directory itself stays");
	ok(!is_there("wal/000000010000000000000001") &&
	    !is_there("space/PG_15_202209061"),
	    "its WAL and tablespaces went too");
	ok(is_there("space/PG_16_202307071/5/1234") && is_there("keep/file"),
	    "nothing else did");
}

static void
test_places(void)
{
	char file[CONF_PATH_MAX], path[CONF_PATH_MAX], *text;
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	put("state/markers/tablespaces", "1 /old\n");
	unlink(at("data/PG_VERSION"));
	is_int(postgres_note_places(&pg, errmsg), 0, "no data directory");
	ok(is_there("state/markers/tablespaces"), "... leaves what is known");
	put("data/PG_VERSION", "15\n");
	put("data/pg_tblspc/7/file", "in place");
	put("wal/x", "");
	put("my space/x", "");
	unlink(at("data/pg_wal/x"));
	rmdir(at("data/pg_wal"));
	is_int(symlink(at("wal"), at("data/pg_wal")), 0, "pg_wal elsewhere");
	is_int(symlink(at("my space"), at("data/pg_tblspc/16384")), 0,
	    "a tablespace");
	is_int(postgres_note_places(&pg, errmsg), 0, "noted");
	snprintf(file, sizeof(file), "%s", at("state/markers/tablespaces"));
	is_int(file_load(file, &text, errmsg), 0, "in a file");
	ok(places_find(text, "pg_wal", path) && strcmp(path, at("wal")) == 0,
	    "the WAL is there");
	ok(places_find(text, "16384", path) && strcmp(path,
	    at("my space")) == 0, "and the tablespace");
	ok(!places_find(text, "1", path) && !places_find(text, "7", path) &&
	    path[0] == '\0', "and nothing else");
	free(text);
	unlink(at("data/pg_wal"));
	unlink(at("data/pg_tblspc/16384"));
	is_int(postgres_note_places(&pg, errmsg), 0, "none any more");
	ok(!is_there("state/markers/tablespaces"), "... needs no file");
}

/* Is this one of them, and followed by that (NULL = by anything)? */
static bool
has_argument(const struct postgres_child *child, const char *text,
    const char *next)
{
	unsigned i;

	for (i = 0; child->args.argv[i] != NULL; i++)
		if (strcmp(child->args.argv[i], text) == 0 && (next == NULL ||
		    (child->args.argv[i + 1] != NULL &&
		    strcmp(child->args.argv[i + 1], next) == 0)))
			return true;
	return false;
}

static void
test_copy_options(void)
{
	struct postgres_copy how = { .host = "10.0.0.12", .port = "5432",
	    .slot = "", .places = "/state/places", .max_rate_kb = 2048,
	    .compress = "zstd" };
	struct postgres_child child;
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	is_int(postgres_basebackup_child(&pg, "/lib/failover-copy", &how,
	    &child, errmsg), 0,
	    "a copy with everything");
	is_text(child.args.argv[0], "/lib/failover-copy", "by a program that "
	    "knows the places");
	ok(has_argument(&child, "-b", "-P") && has_argument(&child, "-P",
	    "/state/places"), "... from their file");
	ok(has_argument(&child, "/opt/pg/bin/pg_basebackup", "-D"),
	    "and ends as pg_basebackup");
	ok(has_argument(&child, "--max-rate=2048", NULL), "a limit");
	ok(has_argument(&child, "--verbose", NULL), "it says when it no "
	    "longer waits for the source");
	ok(has_argument(&child, "--compress=server-zstd", NULL),
	    "compressed on the way");
	ok(!has_argument(&child, "--slot", NULL), "a slot of its own");
	pg.major = 14;
	is_int(postgres_basebackup_child(&pg, "/lib/failover-copy", &how,
	    &child, errmsg), 0,
	    "of an older one");
	ok(!has_argument(&child, "--compress=server-zstd", NULL),
	    "not compressed");
	pg.major = 0;
	ok(postgres_basebackup_child(&pg, "/lib/failover-copy", &how, &child,
	    errmsg) == 0 && has_argument(&child, "--compress=server-zstd", NULL),
	    "the copy to an empty node is compressed");
	pg.major = 15;
	strcpy(how.compress, "none");
	is_int(postgres_basebackup_child(&pg, "/lib/failover-copy", &how,
	    &child, errmsg), 0,
	    "without");
	ok(!has_argument(&child, "--compress=server-none", NULL),
	    "not compressed either");
	how.slot = "failoverd_n2";
	is_int(postgres_delta_child(&pg, "/lib/failover-copy", &how, "/like",
	    &child, errmsg), 0, "what differs, of the same");
	is_text(child.args.argv[0], "/lib/failover-copy", "program");
	ok(has_argument(&child, "-S", "failoverd_n2") &&
	    has_argument(&child, "-l", "/like") &&
	    has_argument(&child, "-P", "/state/places") &&
	    has_argument(&child, "-r", "2048"), "with the same places");
	ok(!has_argument(&child, "-a", NULL), "it needs all WAL from its slot");
	ok(!has_argument(&child, "-g", NULL), "it writes in place");
	how.archived = true;
	how.data_rule = "/rule";
	ok(postgres_delta_child(&pg, "/lib/failover-copy", &how, "/like",
	    &child, errmsg) == 0 && has_argument(&child, "-a", NULL),
	    "unless there is an archive");
	ok(has_argument(&child, "-k", "/rule") && has_argument(&child, "-g", NULL),
	    "with a rule for its data, the copy is staged");
	postgres_verify_child(&pg, false, &child);
	ok(has_argument(&child, "--skip-checksums", NULL), "names and sizes");
	postgres_verify_child(&pg, true, &child);
	ok(!has_argument(&child, "--skip-checksums", NULL), "every byte");
}

static void
test_children(void)
{
	struct postgres_copy how = { .host = "10.0.0.12", .port = "5432",
	    .slot = "failoverd_n2", .places = "" };
	struct postgres_child child;
	struct postgres pg;
	unsigned i, found = 0;

	reset_scratch();
	fake(&pg, 15);
	is_int(postgres_basebackup_child(&pg, "/lib/failover-copy", &how,
	    &child, errmsg), 0,
	    "pg_basebackup");
	is_text(child.args.argv[0], "/opt/pg/bin/pg_basebackup", "program");
	for (i = 0; child.args.argv[i] != NULL; i++)
		found += strcmp(child.args.argv[i], "--no-password") == 0 ||
		    strcmp(child.args.argv[i], "--slot") == 0 ||
		    strcmp(child.args.argv[i], "failoverd_n2") == 0;
	is_int(found, 3, "arguments");
	for (found = i = 0; child.env.argv[i] != NULL; i++)
		found += strncmp(child.env.argv[i], "PGPASSFILE=", 11) == 0 ||
		    strcmp(child.env.argv[i], "LC_ALL=C") == 0 ||
		    strncmp(child.env.argv[i], "GLIBC_TUNABLES=", 15) == 0;
	is_int(found, 3, "environment");
	is_int(postgres_rewind_child(&pg, "/lib/failover-copy", &how, &child,
	    errmsg), 0, "a rewind");
	is_text(child.args.argv[3], "-w", "is staged by failover-copy");
	ok(strstr(child.args.argv[5], "host=") != NULL &&
	    child.args.argv[6] == NULL, "its source");
}

/* A child of this program, which busies itself or waits for a client. */
static pid_t
start_untitled(bool busy)
{
	volatile int spin = 1;
	pid_t pid = fork();

	while (pid == 0 && busy && spin)
		;
	while (pid == 0)
		pause();
	return pid;
}

static void
end_untitled(pid_t pid)
{
	kill(pid, SIGKILL);
	waitpid(pid, NULL, 0);
}

static bool
becomes_settled(int wanted)
{
	const struct timespec moment = { 0, 1000000 };
	int i;

	for (i = 0; i < 20000 && postgres_is_unsettled(getpid()) != wanted; i++)
		nanosleep(&moment, NULL);
	return i < 20000;
}

/* What the postmaster has just forked may be a walreceiver. */
static void
test_unsettled(void)
{
	pid_t busy = start_untitled(true), waits = start_untitled(false);

	ok(becomes_settled(1), "one that has yet to say what it is");
	end_untitled(busy);
	ok(becomes_settled(0), "a backend that waits for its client is none");
	end_untitled(waits);
}

static void
test_rewind_conf(void)
{
	char value[512];
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	is_int(postgres_write_rewind_conf(&pg, "get '%f' \"%p\"", errmsg), 0,
	    "a restore_command for a rewind");
	ok(postgres_find_setting(at("state/rewind.conf"), "restore_command",
	    NULL, value, sizeof(value)), "set");
	is_text(value, "timeout -k 5 300 sh -c 'get '\\''%f'\\'' \"%p\"'",
	    "with a deadline, and quoted for the shell");
	is_int(postgres_write_rewind_conf(&pg, "", errmsg), 0, "none");
	ok(!is_there("state/rewind.conf"), "no file");
	pg.major = 13;
	is_int(postgres_write_rewind_conf(&pg, "get %f", errmsg), 0, "13");
	ok(is_there("state/rewind.conf"), "has one as well");
}

static void
test_sql(void)
{
	char sql[PROBE_SQL_ROLE_MAX];

	is_int(probe_sql_replication_role("SCRAM-SHA-256$4096:c2Fs$a+/=:b",
	    sql, sizeof(sql), errmsg), 0, "a verifier");
	ok(strstr(sql, "PASSWORD 'SCRAM-SHA-256$4096:c2Fs$a+/=:b'") != NULL,
	    "is in the statement");
	is_int(probe_sql_replication_role("secret", sql, sizeof(sql), errmsg),
	    -1, "a password is refused");
	ok(sql[0] == '\0' && strstr(errmsg, "secret") == NULL,
	    "and told nobody");
	is_int(probe_sql_replication_role("SCRAM-SHA-256$'; DROP", sql,
	    sizeof(sql), errmsg), -1, "so is what would end the literal");
	is_int(probe_sql_reset_setting("primary_conninfo", sql, sizeof(sql),
	    errmsg), 0, "one of ours");
	is_text(sql, "ALTER SYSTEM RESET primary_conninfo", "is reset");
	is_int(probe_sql_reset_setting("work_mem", sql, sizeof(sql), errmsg),
	    -1, "the user's is not");
}

/* Four timelines that were left within one segment have a file of it each. */
static void
test_keep_wal(void)
{
#define KEPT "state/divergent/00000005-0000000003000100/"
	struct postgres_divergence d = { .timeline = 5,
		.from = { 0x3000100 }, .to = { 0x4000100 },
		.segment_bytes = 16 << 20 };
	struct postgres pg;

	reset_scratch();
	fake(&pg, 15);
	put("state/there", "");
	put("data/pg_wal/000000040000000000000003", "of another");
	put("data/pg_wal/000000050000000000000002", "of all");
	put("data/pg_wal/000000050000000000000003", "from here");
	put("data/pg_wal/000000050000000000000004", "to there");
	put("data/pg_wal/00000005.history", "4");
	postgres_keep_wal(&pg, &d);
	is_text(d.why_not, "", "divergent WAL is kept");
	is_text(get(KEPT "000000050000000000000003"), "from here", "  from "
	    "where it diverged");
	is_text(get(KEPT "000000050000000000000004"), "to there", "  to its "
	    "end");
	ok(is_there(KEPT "00000005.history"), "  with its history");
	ok(!is_there(KEPT "000000050000000000000002"), "not what came before");
	ok(!is_there(KEPT "000000040000000000000003"), "nor that of other "
	    "timelines");
}

static void
test_local_session(void)
{
	struct sql_target target = { .host = scratch, .database = "host=/x" };
	PGconn *conn;

	setenv("PGHOSTADDR", "no address", 1);
	conn = sql_start(&target);
	unsetenv("PGHOSTADDR");
	ok(strstr(PQerrorMessage(conn), scratch) != NULL,
	    "PGHOSTADDR does not lead a local session away from its socket");
	is_text(PQdb(conn), "host=/x", "the name of a database stays a name");
	PQfinish(conn);
}

int
main(void)
{
	snprintf(scratch, sizeof(scratch), "/tmp/postgres_test.%d",
	    (int)getpid());
	reset_scratch();
	test_names();
	test_progress();
	test_settings();
	test_locate();
	test_start_argv();
	test_owned();
	test_listen();
	test_missing_address();
	test_hba();
	test_hba_kept();
	test_passfile();
	test_rewind_conf();
	test_take_over();
	test_standby_signal();
	test_timelines();
	test_keep_wal();
	test_dead_ends();
	test_first_files();
	test_undo_promotion();
	test_cut_wal();
	test_wal_beyond();
	test_running();
	test_stray();
	test_no_descriptors();
	test_pid_of_another_user();
	test_hung_stop();
	test_disk_errors();
	test_directories();
	test_children();
	test_unsettled();
	test_places();
	test_copy_options();
	test_sql();
	test_local_session();
	nftw(scratch, remove_one, 16, FTW_DEPTH | FTW_PHYS);
	return done_testing();
}
