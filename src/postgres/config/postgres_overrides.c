/*
 * postgres_overrides.c - finds the user's settings that failoverd overrides.
 *
 * The text of owned.conf is compared with the user's files, so a setting that
 * failoverd starts to manage needs no entry here.  This code must never change
 * a file or show a password.
 */
#include "postgres/postgres_overrides.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "host/postgres_setting.h"
#include "host/postgres_value.h"
#include "lib/file.h"
#include "lib/harmless.h"
#include "lib/path.h"
#include "postgres/postgres.h"

/* ---- comparing values ---- */

static bool
is_same(const char *name, const char *users, const char *ours)
{
	const bool in_seconds = strcmp(name, "wal_receiver_status_interval") ==
	    0;

	/*
	 * failoverd's versions of these two files contain all the user's rules.
	 */
	if (strcmp(name, "hba_file") == 0 || strcmp(name, "ident_file") == 0)
		return true;
	if (strcmp(name, "unix_socket_directories") == 0 &&
	    text_starts(ours, users) &&
	    (users[0] == '\0' || ours[strlen(users)] == ','))
		return true;
	return postgres_same_value(users, ours, in_seconds ? "s" : "ms");
}

/* ---- building the list of overrides ---- */

static void
show_value(const char *name, const char *value,
    char shown[POSTGRES_OVERRIDE_VALUE_MAX])
{
	const int room = POSTGRES_OVERRIDE_VALUE_MAX - 6;
	char harmless[HARMLESS_SIZE];

	value = harmless_setting(name, value, harmless);
	snprintf(shown, POSTGRES_OVERRIDE_VALUE_MAX, "'%.*s%s'", room, value,
	    strlen(value) > (size_t)room ? "..." : "");
}

/*
 * Adds an override.  ours is NULL if PostgreSQL's default applies.  Returns
 * NULL if the list is full.
 */
static struct postgres_override *
add(struct postgres_overrides *overrides, const char *name, const char *users,
    const char *ours)
{
	struct postgres_override *override;

	if (overrides->count == POSTGRES_OVERRIDES_MAX)
		return NULL;
	override = &overrides->each[overrides->count++];
	memset(override, 0, sizeof(*override));
	snprintf(override->name, sizeof(override->name), "%.63s", name);
	show_value(name, users, override->users);
	if (ours != NULL)
		show_value(name, ours, override->ours);
	else
		snprintf(override->ours, sizeof(override->ours),
		    "PostgreSQL's default");
	return override;
}

/* ---- the comparison ---- */

struct texts {
	char *owned;	/* contents of owned.conf */
	char *system;	/* contents of postgresql.auto.conf */
	char *before;	/* postgresql.auto.conf before failoverd edited it */
	bool predicted; /* the server has not been adopted yet */
};

/*
 * Returns true if failoverd overrides a value from ALTER SYSTEM.  Such a value
 * normally overrides owned.conf, unless failoverd removes it or passes -c.
 */
static bool
beats_alter_system(const struct postgres *pg, const struct texts *texts,
    const char *name, const char *users, bool *removed)
{
	*removed = texts->predicted && postgres_defeats_owned(pg, name, users);
	return *removed || strcmp(name, "listen_addresses") == 0 ||
	    (strncmp(name, "max_", 4) == 0 &&
		strcmp(name, "max_slot_wal_keep_size") != 0);
}

static void
compare_setting(const struct postgres *pg, const struct texts *texts,
    const char *name, const char *ours, struct postgres_overrides *overrides)
{
	struct postgres_override *override;
	struct config_line line;
	char *users = line.value;
	bool removed = false;

	if (config_line_find(texts->system, name, &line)) {
		if (!beats_alter_system(pg, texts, name, users, &removed))
			return;
	} else if (postgres_is_owned_setting(name) &&
	    config_line_find(texts->before, name, &line))
		removed = true;
	else if (!postgres_find_setting(pg->config_file, name, pg->owned_file,
		     users, sizeof(line.value)))
		return;
	if (ours != NULL && is_same(name, users, ours))
		return;
	override = add(overrides, name, users, ours);
	if (override != NULL)
		override->removed = removed;
}

/*
 * Compares owned.conf with the user's files, then frees the strings in texts.
 */
static void
compare(const struct postgres *pg, struct texts *texts,
    const char *restore_command, struct postgres_overrides *overrides)
{
	struct config_line mark;

	overrides->count = 0;
	CONFIG_EACH_LINE(line, texts->owned) {
		const char *ours = line.value;

		if (line.name[0] == '\0' ||
		    config_line_find(line.next, line.name, NULL))
			continue;
		/* archive_command runs a wrapper around the cluster's own. */
		if (strcmp(line.name, "archive_command") == 0 &&
		    config_line_find(texts->owned, POSTGRES_ARCHIVE_MARK,
			&mark))
			ours = mark.value;
		if (strcmp(line.name, "restore_command") == 0)
			ours = restore_command;
		compare_setting(pg, texts, line.name, ours, overrides);
	}
	/*
	 * If failoverd has removed an ALTER SYSTEM setting and sets no value
	 * itself, the value from postgresql.conf applies.
	 */
	CONFIG_EACH_LINE(line, texts->before) {
		bool is_set;

		if (!postgres_is_owned_setting(line.name) ||
		    config_line_find(texts->owned, line.name, NULL))
			continue;
		is_set = postgres_find_setting(pg->config_file, line.name,
		    pg->owned_file, line.value, sizeof(line.value));
		compare_setting(pg, texts, line.name,
		    is_set ? line.value : NULL, overrides);
	}
	free(texts->owned);
	free(texts->system);
	free(texts->before);
}

void
postgres_find_overrides(const struct postgres *pg, const char *restore_command,
    struct postgres_overrides *overrides)
{
	struct texts texts = { 0 };
	char errmsg[ERRMSG_MAX];

	(void)file_load(pg->owned_file, &texts.owned, errmsg);
	(void)file_load(PATH_JOIN(pg->data_dir, "postgresql.auto.conf"),
	    &texts.system, errmsg);
	(void)file_load(PATH_JOIN(pg->state_dir,
			    "postgresql.auto.conf.before-failoverd"),
	    &texts.before, errmsg);
	compare(pg, &texts, restore_command, overrides);
}

/* Replaces values that are not known before the node joins by a description. */
static void
describe_unknown(struct postgres_override *override, bool standby)
{
	static const struct {
		const char *name, *words;
		bool standby_only;
	} unknown[] = {
		{ "primary_conninfo",
		    "a connection string for the upstream node", true },
		{ "primary_slot_name", "the node's own replication slot",
		    true },
		{ "restore_command", "the cluster's restore_command", true },
		{ "recovery_min_apply_delay",
		    "the value of the node's apply_delay tag", true },
		{ "synchronous_standby_names",
		    "the synchronous standbys that it chooses", false },
		{ "synchronized_standby_slots",
		    "a list of the standbys' "
		    "replication slots",
		    false },
	};
	size_t i;

	for (i = 0; i < COUNT_OF(unknown); i++)
		if (strcmp(override->name, unknown[i].name) == 0 &&
		    (standby || !unknown[i].standby_only))
			snprintf(override->ours, sizeof(override->ours), "%s",
			    unknown[i].words);
}

void
postgres_predict_overrides(const struct postgres *pg, bool standby,
    unsigned members, struct postgres_overrides *overrides)
{
	/*
	 * Setting new_timeline makes the prediction include the settings of a
	 * standby.
	 */
	struct postgres_owned owned = { .self_name = "",
		.max_members = members,
		.new_timeline = true,
		.slot_keep_mb = postgres_slot_keep_mb(pg) };
	char errmsg[ERRMSG_MAX], restore_command[POSTGRES_VALUE_MAX] = "";
	struct texts texts = { .predicted = true };
	struct postgres_control control;
	unsigned i;

	if (standby && postgres_read_control(pg, &control, errmsg) == 0 &&
	    control.exists)
		owned.control = &control;
	/*
	 * The primary's restore_command becomes the cluster's restore_command.
	 */
	if (!standby)
		postgres_user_value(pg, "restore_command", "", restore_command,
		    sizeof(restore_command));
	texts.owned = postgres_owned_text(pg, &owned, errmsg);
	(void)file_load(PATH_JOIN(pg->data_dir, "postgresql.auto.conf"),
	    &texts.system, errmsg);
	compare(pg, &texts, restore_command, overrides);
	for (i = 0; i < overrides->count; i++)
		describe_unknown(&overrides->each[i], standby);
}

void
postgres_describe_override(const struct postgres_override *override,
    char text[POSTGRES_OVERRIDE_TEXT_MAX])
{
	snprintf(text, POSTGRES_OVERRIDE_TEXT_MAX,
	    "%s is set to %s %s, and failoverd overrides it with %s",
	    override->name, override->users,
	    override->removed ? "by ALTER SYSTEM" : "in your configuration",
	    override->ours);
}
