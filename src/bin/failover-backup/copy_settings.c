/*
 * copy_settings.c - the settings that a restored copy runs with.
 *
 * The copy gets the settings of its backup, so that whatever works on the
 * database also works on the copy.  But it is a private server: it must never
 * be reached by the cluster's clients, write to the archive, consume rows from
 * subscriptions, or touch the files of the node's own server.
 */
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "copy.h"
#include "core/mutant.h"
#include "core/texts.h"
#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/file.h"

#define SAVED_SETTINGS	   SAVED_DIRECTORY "/settings.conf"
#define LIBRARIES	   "shared_preload_libraries"
#define MB		   (INT64_C(1024) * 1024)
#define SHARED_BUFFERS_MAX (256 * MB)
#define WAL_SIZE_MAX	   (1024 * MB)
#define DEFAULT_SLOTS	   10
#define SLOTS_MAX	   262143 /* PostgreSQL's MAX_BACKENDS */

/* Unlike other private servers, a copy does not inherit these either. */
#define EXCEPTIONS "@(ssl*|archive_*|wal_keep_size|log_line_prefix)"

/*
 * These parameters limit the number of subscriptions; the second is new in
 * PostgreSQL 18.
 */
static const char *const origin_limits[] = { "max_replication_slots",
	"max_active_replication_origins" };

/* ---- a set of settings: a JSON object, whose values need not be UTF-8 ---- */

static void
set_number(json_t *settings, const char *name, long long value,
    const char *unit)
{
	json_object_set_new(settings, name,
	    json_sprintf("%lld%s", value, unit));
}

static long long
get_number(const json_t *settings, const char *name, long long unset)
{
	const char *value = json_text(settings, name);

	return value[0] != '\0' ? postgres_integer(value, "") : unset;
}

/*
 * Adds the settings of a file in the data directory, and then removes all
 * exceptions.  Returns true if the file exists.
 */
static bool
collect_file(json_t *settings, const struct postgres *pg, const char *file)
{
	const char *path = PATH_JOIN(pg->data_dir, file);

	postgres_read_settings(settings, path, pg->owned_file);
	if (!RULE_OFF("backup-copy-harmless"))
		private_server_drop_settings(settings, EXCEPTIONS);
	return access(path, R_OK) == 0;
}

static json_t *
read_node_settings(const struct postgres *pg)
{
	json_t *settings = json_object();

	postgres_read_settings(settings, pg->config_file, pg->owned_file);
	(void)collect_file(settings, pg, COPY_AUTO_CONF);
	return settings;
}

static int
write_settings(json_t *settings, const char *path, char *errmsg)
{
	struct text_buffer out = { 0 };

	postgres_put_settings(&out, settings);
	return text_finish_file(&out, path, FILE_SYNC_ALL, errmsg);
}

int
copy_settings_save(struct backup_run *run)
{
	json_auto_t *settings = read_node_settings(&run->pg);

	return write_settings(settings,
	    PATH_JOIN(run->pg.data_dir, SAVED_SETTINGS), run->errmsg);
}

/* ---- preloaded libraries ---- */

/* Adds the names in a list such as 'a, "b c"' to the keys of names. */
static void
split_libraries(const char *list, json_t *names)
{
	char name[PATH_BUFFER_SIZE];

	while (postgres_next_item(&list, name, sizeof(name)))
		if (name[0] != '\0')
			json_object_set_new_nocheck(names, name, json_true());
}

static void
set_libraries(json_t *settings, json_t *names)
{
	char list[8 * PATH_BUFFER_SIZE] = "";
	const char *name;
	json_t *unused;

	json_object_foreach(names, name, unused) {
		const char *quote = strpbrk(name, ", ") != NULL ? "\"" : "";

		text_join(list, sizeof(list), ",", "%s%s%s", quote, name,
		    quote);
	}
	private_server_set(settings, LIBRARIES, list);
}

/* An extension that was created after the backup needs its library too. */
static void
add_node_libraries(json_t *settings, const json_t *node)
{
	json_auto_t *saved = json_object();
	json_auto_t *all = json_object();

	split_libraries(json_text(settings, LIBRARIES), saved);
	split_libraries(json_text(node, LIBRARIES), all);
	json_object_update(all, saved);
	if (json_object_size(all) > json_object_size(saved))
		set_libraries(settings, all);
}

/*
 * PostgreSQL's error names a library either as it is listed or by its full
 * path.
 */
static bool
is_same_library(const char *a, const char *b)
{
	const size_t len = strcspn(basename(a), ".");

	return len == strcspn(basename(b), ".") &&
	    strncmp(basename(a), basename(b), len) == 0;
}

bool
copy_settings_drop_library(struct restored_copy *copy, const char *library)
{
	json_auto_t *names = json_object();
	const char *name;
	json_t *unused;

	split_libraries(json_text(copy->settings, LIBRARIES), names);
	json_object_foreach(names, name, unused)
		if (is_same_library(name, library)) {
			json_object_del(names, name);
			set_libraries(copy->settings, names);
			return true;
		}
	return false;
}

/* ---- sizes ---- */

static bool
raise_to(json_t *settings, const char *name, long long unset, long long needed)
{
	if (get_number(settings, name, unset) >= needed)
		return false;
	set_number(settings, name, needed, "");
	return true;
}

bool
copy_settings_raise(struct restored_copy *copy,
    const struct postgres_control *control)
{
	(void)raise_to(copy->settings, "max_connections", 0,
	    control->max_connections);
	(void)raise_to(copy->settings, "max_locks_per_transaction", 0,
	    control->max_locks_per_transaction);
	return raise_to(copy->settings, "max_prepared_transactions", 0,
	    control->max_prepared_transactions);
}

bool
copy_settings_allow_more_origins(struct restored_copy *copy)
{
	const char *name = origin_limits[copy->place.pg.major >= 18];
	const long long now = get_number(copy->settings, name, DEFAULT_SLOTS);

	return now < SLOTS_MAX / 4 - DEFAULT_SLOTS &&
	    raise_to(copy->settings, name, now, 4 * now + DEFAULT_SLOTS);
}

/*
 * Limits memory and WAL size, because the copy shares the host with the node's
 * own server.  The WAL sizes must be at least two segments, which the defaults
 * may not be.
 */
static void
bound_sizes(const struct restored_copy *copy, int64_t segment_bytes)
{
	static const char *const names[] = { "min_wal_size", "max_wal_size" };
	const int64_t least = 2 * segment_bytes;
	const int64_t most = WAL_SIZE_MAX > least ? WAL_SIZE_MAX : least;
	const int64_t fallbacks[] = { least, most };

	for (size_t i = 0; i < 2; i++) {
		const int64_t mb = postgres_integer(json_text(copy->settings,
							names[i]),
		    "MB");

		if (mb < least / MB || mb > most / MB)
			set_number(copy->settings, names[i], fallbacks[i] / MB,
			    "MB");
	}
	if (postgres_integer(json_text(copy->settings, "shared_buffers"),
		"8kB") > SHARED_BUFFERS_MAX / 8192)
		set_number(copy->settings, "shared_buffers",
		    SHARED_BUFFERS_MAX / MB, "MB");
}

/* ---- the whole configuration ---- */

void
copy_settings_read(struct restored_copy *copy,
    const struct postgres_control *control)
{
	const struct postgres *restored = &copy->place.pg;
	json_auto_t *node = read_node_settings(&copy->run->pg);
	json_t *settings = copy->settings = json_object();

	/*
	 * An older or adopted backup may be missing some or all of the saved
	 * files.
	 */
	if (!collect_file(settings, restored, SAVED_SETTINGS)) {
		json_object_update(settings, node);
		(void)collect_file(settings, restored, "postgresql.conf");
		(void)collect_file(settings, restored,
		    SAVED_DIRECTORY "/postgresql.conf");
	}
	(void)collect_file(settings, restored, COPY_AUTO_CONF);
	/*
	 * The agent must have overridden wal_level=minimal, or no backup could
	 * have been taken.
	 */
	if (strcasecmp(json_text(settings, "wal_level"), "minimal") == 0)
		json_object_del(settings, "wal_level");
	if (copy->beside)
		add_node_libraries(settings, node);
	for (size_t i = 0; i < 2; i++)
		(void)raise_to(settings, origin_limits[i], DEFAULT_SLOTS,
		    get_number(node, origin_limits[i], 0));
	(void)copy_settings_raise(copy, control);
	bound_sizes(copy, (int64_t)control->segment_bytes);
}

static void
put_target(json_t *own, const json_t *plan)
{
	const struct restore_plan planned = restore_plan_read(plan);
	const char *kind = planned.kind;

	if (planned.target_timeline == 0)
		private_server_set(own, "recovery_target_timeline", "current");
	else
		set_number(own, "recovery_target_timeline",
		    planned.target_timeline, "");
	private_server_set(own, "recovery_target_action", "promote");
	private_server_set(own, "recovery_target_inclusive",
	    strcmp(kind, "before") == 0 ? "off" : "on");
	if (strcmp(kind, "immediate") == 0)
		private_server_set(own, "recovery_target", kind);
	else if (strcmp(kind, "end") != 0)
		private_server_set(own,
		    strcmp(kind, "time") == 0 ? "recovery_target_time" :
						"recovery_target_lsn",
		    planned.value);
}

static void
put_own(json_t *own, const struct restored_copy *copy)
{
	json_object_update_new(own,
	    private_server_settings(copy->place.pg.major));
	private_server_set(own, "hot_standby", "off");
	/* An accepted copy becomes a member, which may later need a rewind. */
	private_server_set(own, "wal_log_hints", "on");
	/* Accepting the copy waits for its shutdown, which starts a new WAL file. */
	private_server_set(own, "wal_init_zero", "off");
	private_server_set(own, "ident_file", "/dev/null");
	private_server_set(own, "hba_file",
	    PATH_JOIN(copy->place.dir, "pg_hba.conf"));
	private_server_set(own, "unix_socket_directories",
	    PATH_FORMAT("\"%s\"", copy->run->dir));
	private_server_set(own, "port", copy->port);
	private_server_set(own, "archive_mode", copy->keeps_wal ? "on" : "off");
}

int
copy_settings_write(struct restored_copy *copy, const char *restore_command,
    const json_t *plan)
{
	char *errmsg = copy->run->errmsg;
	json_auto_t *all = json_copy(copy->settings);

	if (file_write_text(PATH_JOIN(copy->place.dir, "pg_hba.conf"),
		"local all all trust\n", errmsg) != 0)
		return -1;
	if (all == NULL)
		return fail(errmsg, "out of memory");
	put_own(all, copy);
	private_server_set(all, "restore_command", restore_command);
	put_target(all, plan);
	return write_settings(all,
	    PATH_JOIN(copy->place.dir, "postgresql.conf"), errmsg);
}
