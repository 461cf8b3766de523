/*
 * retention.c - predicts what a repository's retention policy will delete.
 *
 * The rules follow pgBackRest's src/command/expire/expire.c.  "expire
 * --dry-run" cannot be used, because the backup that causes the expiry does not
 * exist yet.  Unlike the catalog, the rules count every backup of the stanza,
 * including offline backups and those from before a stanza-upgrade.
 */
#include "retention.h"

#include <stdlib.h>
#include <string.h>

#include "core/mutant.h"
#include "lib/json_text.h"
#include "pgbackrest/messages.h"
#include "pgbackrest/repository_conf.h"

#define DAY_S 86400LL

/*
 * When backups of one type are counted, the types listed before it count too.
 */
enum backup_type {
	TYPE_FULL,
	TYPE_DIFF,
	TYPE_INCR
};

/* The values of the retention-* options; 0 means that an option is not set. */
struct retention_policy {
	bool automatic;
	long long full_count, full_days, diff_count, archive_count;
	enum backup_type archive_type;
};

static enum backup_type
type_named(const char *name)
{
	if (strcmp(name, "incr") == 0)
		return TYPE_INCR;
	return strcmp(name, "diff") == 0 ? TYPE_DIFF : TYPE_FULL;
}

static enum backup_type
type_of(const json_t *backup)
{
	return type_named(json_text(backup, "type"));
}

static json_int_t
stop_time_s(const json_t *backup)
{
	return json_number_of(json_object_get(backup, "timestamp"), "stop");
}

static json_int_t
database_of(const json_t *object)
{
	return json_number_of(json_object_get(object, "database"), "id");
}

static struct retention_policy
read_policy(const struct repository_spec *spec)
{
	json_auto_t *whole = repository_spec_json(spec);
	const json_t *o = json_object_get(whole, "options");
	const long long full = strtoll(json_text(o, "retention-full"), NULL,
	    10);
	struct retention_policy policy = {
		.automatic = strcmp(json_text(o, "expire-auto"), "n") != 0,
		.diff_count = strtoll(json_text(o, "retention-diff"), NULL, 10),
		.archive_count = strtoll(json_text(o, "retention-archive"),
		    NULL, 10),
		.archive_type = type_named(json_text(o,
		    "retention-archive-type")),
	};

	if (spec->keep_days != 0)
		policy.full_days = spec->keep_days;
	else if (strcmp(json_text(o, "retention-full-type"), "time") == 0)
		policy.full_days = full;
	else
		policy.full_count = full;
	if (policy.archive_count == 0 && policy.archive_type == TYPE_DIFF)
		policy.archive_count = policy.diff_count;
	return policy;
}

/* ---- backups ---- */

/*
 * Returns the index of the nth newest backup of a type, or -1 if there are
 * fewer.
 */
static long
nth_newest(const json_t *backups, enum backup_type type, long long n)
{
	for (size_t i = json_array_size(backups); n > 0 && i-- > 0;)
		if (type_of(json_array_get(backups, i)) <= type && --n == 0)
			return (long)i;
	return -1;
}

/*
 * Returns the index of the oldest full backup that the policy requires, or -1.
 */
static long
oldest_required(const json_t *backups, const struct retention_policy *policy,
    int64_t now_s)
{
	long found = nth_newest(backups, TYPE_FULL, policy->full_count);
	const json_t *backup;
	size_t i;

	json_array_foreach(backups, i, backup)
		if (policy->full_days > 0 && type_of(backup) == TYPE_FULL &&
		    stop_time_s(backup) < now_s - policy->full_days * DAY_S)
			found = (long)i;
	return found;
}

/*
 * Adds the labels of expired backups to labels, and returns the remaining
 * backups.
 */
static json_t *
expire_backups(const json_t *backups, long first_full, long first_diff,
    json_t *labels)
{
	json_t *kept = json_array(), *deleted = json_object(), *backup;
	size_t i;

	json_array_foreach(backups, i, backup) {
		if ((long)i < first_full ||
		    ((long)i < first_diff && type_of(backup) == TYPE_DIFF) ||
		    json_object_get(deleted, json_text(backup, "prior")) !=
			NULL) {
			json_object_set(deleted, json_text(backup, "label"),
			    backup);
			json_array_append(labels,
			    json_object_get(backup, "label"));
		} else
			json_array_append(kept, backup);
	}
	json_decref(deleted);
	return kept;
}

/* ---- WAL ---- */

/*
 * Returns a wal_expiry for an archive, or NULL if it loses no WAL.  WAL is kept
 * from the archive's oldest backup whose index is at least "first", or else
 * from its last backup.
 */
static json_t *
expire_archive(const json_t *archive, const json_t *kept, enum backup_type type,
    long first)
{
	const char *oldest = json_text(archive, "min"), *start;
	const json_t *from = NULL, *backup;
	size_t i;

	json_array_foreach(kept, i, backup) {
		if (type_of(backup) > type ||
		    database_of(backup) != database_of(archive))
			continue;
		from = backup;
		if ((long)i >= first)
			break;
	}
	if (oldest[0] == '\0')
		return NULL;
	/* The future backup has no label yet. */
	if (json_object_get(from, "label") == NULL)
		return wal_expiry_json(&(struct wal_expiry){
		    .archive = json_text(archive, "id") });
	start = json_text(json_object_get(from, "archive"), "start");
	if (strcmp(oldest, start) >= 0)
		return NULL;
	return wal_expiry_json(&(struct wal_expiry){
	    .archive = json_text(archive, "id"),
	    .before_backup = json_text(from, "label"),
	    .before_file = start });
}

static void
expire(const struct retention_policy *policy, const json_t *stanza,
    int64_t now_s, const struct backup_expiry *expiry)
{
	const json_t *databases = json_object_get(stanza, "db"), *archive;
	json_auto_t *backups = json_array();
	json_auto_t *kept = NULL;
	long first_full, first_wal;
	size_t i;

	json_array_extend(backups, json_object_get(stanza, "backup"));
	if (!RULE_OFF("retention-next-backup"))
		json_array_append_new(backups,
		    json_pack("{s:s,s:{s:I},s:{s:I}}", "type", "full",
			"timestamp", "stop", (json_int_t)now_s, "database",
			"id",
			json_number_of(json_array_get(databases,
					   json_array_size(databases) - 1),
			    "id")));
	first_full = oldest_required(backups, policy, now_s);
	kept = expire_backups(backups, first_full,
	    nth_newest(backups, TYPE_DIFF, policy->diff_count),
	    expiry->backups);
	first_wal = nth_newest(kept, policy->archive_type,
	    policy->archive_count);
	/*
	 * pgBackRest 2.55 expires WAL even when time-based retention deletes no
	 * backup.
	 */
	if (policy->archive_count == 0 && policy->archive_type == TYPE_FULL &&
	    first_full >= 0)
		first_wal = 0;
	json_array_foreach(json_object_get(stanza, "archive"), i, archive)
		if (first_wal >= 0)
			json_array_append_new(expiry->wal,
			    expire_archive(archive, kept, policy->archive_type,
				first_wal));
}

/* ---- describing the policy ---- */

static const char *
plural(long long count)
{
	return count == 1 ? "" : "s";
}

static json_t *
describe(const struct retention_policy *policy, int fulls_a_week)
{
	const long long count = policy->full_count;

	if (!policy->automatic || count + policy->full_days == 0)
		return json_string("full backups are kept forever");
	if (policy->full_days > 0)
		return json_sprintf("backups are kept for %lld day%s",
		    policy->full_days, plural(policy->full_days));
	if (fulls_a_week == 0)
		return json_sprintf("the repository keeps %lld full backup%s",
		    count, plural(count));
	return json_sprintf(
	    "the repository keeps %lld full backup%s; at %d per week, a "
	    "restore can go back about %lld to %lld days",
	    count, plural(count), fulls_a_week, (count - 1) * 7 / fulls_a_week,
	    count * 7 / fulls_a_week);
}

/* Each of the following functions returns a warning, or NULL. */
static json_t *
warn_of_growth(const struct retention_policy *policy, int fulls_a_week)
{
	if (!policy->automatic && policy->full_count + policy->full_days > 0)
		return json_string(
		    "with expire-auto=n nothing is ever deleted, and the "
		    "repository will fill up; use --option expire-auto=y to "
		    "delete expired backups after each backup");
	if (policy->full_count + policy->full_days == 0)
		return json_string(
		    "no retention is set for full backups, so the repository "
		    "will fill up; set the retention with --keep");
	if (policy->archive_count == 0 && policy->archive_type != TYPE_FULL)
		return json_string(
		    "retention-archive-type is set without retention-archive, "
		    "so WAL is never deleted");
	if (policy->archive_type != TYPE_INCR && policy->full_count > 0 &&
	    policy->archive_count > policy->full_count)
		return json_string(
		    "retention-archive is greater than retention-full, so WAL "
		    "is never deleted");
	if (fulls_a_week == 0)
		return json_string(
		    "no full backups are scheduled, so the repository grows "
		    "until you take one");
	return NULL;
}

static json_t *
warn_of_short_archive(const struct retention_policy *policy)
{
	if (!policy->automatic || policy->archive_count == 0 ||
	    (policy->archive_type != TYPE_INCR && policy->full_count > 0 &&
		policy->archive_count >= policy->full_count))
		return NULL;
	return json_sprintf(
	    "retention-archive keeps WAL only for the last %lld %s backup%s; "
	    "times between older backups cannot be restored",
	    policy->archive_count,
	    policy->archive_type == TYPE_INCR ? "full or incremental" : "full",
	    plural(policy->archive_count));
}

/*
 * Warns if the new schedule is more frequent: the same number of full backups
 * covers less time when they are taken weekly instead of monthly.
 */
static json_t *
warn_of_schedule(const struct retention_policy *policy, int fulls_a_week,
    const json_t *backups)
{
	long long count = 0, first_s = 0, last_s = 0, days;
	const json_t *backup;
	size_t i;

	json_array_foreach(backups, i, backup)
		if (type_of(backup) == TYPE_FULL) {
			last_s = stop_time_s(backup);
			if (count++ == 0)
				first_s = last_s;
		}
	if (!policy->automatic || policy->full_count == 0 || count < 2)
		return NULL;
	days = ((last_s - first_s) / (count - 1) + DAY_S / 2) / DAY_S;
	if ((days - 1) * fulls_a_week < 7)
		return NULL;
	return json_sprintf(
	    "full backups were taken about every %lld days, so "
	    "retention-full=%lld covered up to %lld days; with the new "
	    "schedule that setting covers only %lld days, unless you use "
	    "--keep",
	    days, policy->full_count, days * policy->full_count,
	    policy->full_count * 7 / fulls_a_week);
}

json_t *
retention_predict(const struct repository_spec *spec, const json_t *stanza,
    int64_t now_s)
{
	const struct retention_policy policy = read_policy(spec);
	const int fulls_a_week = __builtin_popcount(spec->full.days);
	json_auto_t *backups = json_array();
	json_auto_t *wal = json_array();
	json_auto_t *warnings = json_array();
	json_auto_t *rule = describe(&policy, fulls_a_week);
	const struct backup_expiry expiry = { .backups = backups,
		.wal = wal,
		.retention = json_string_value(rule),
		.warnings = warnings };

	if (policy.automatic)
		expire(&policy, stanza, now_s, &expiry);
	json_array_append_new(warnings, warn_of_growth(&policy, fulls_a_week));
	json_array_append_new(warnings, warn_of_short_archive(&policy));
	json_array_append_new(warnings,
	    warn_of_schedule(&policy, fulls_a_week,
		json_object_get(stanza, "backup")));
	return backup_expiry_json(&expiry);
}
