/*
 * drift_watch.c - a standby compares its configuration with the primary's.
 *
 * A round that cannot be completed leaves the previous result unchanged.  No
 * result is recorded while a change to the cluster-wide configuration is still
 * being applied.
 *
 * The primary's own archive_command is copied, or this node would discard its WAL
 * once it is promoted.  It does not become the cluster's, since that would
 * override the user's later edits, and have standbys push to an archive that may
 * exist on one host only.
 */
#include "execute/drift_watch.h"

#include <stdlib.h>
#include <string.h>

#include "configuration/configuration.h"
#include "configuration/configuration_messages.h"
#include "configuration/drift.h"
#include "core/corruption.h"
#include "execute/execute.h"
#include "execute/text_fetch.h"
#include "host/postgres_setting.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/json_text.h"

#define ROUND_MS 20000
/* Delay until the next round after the result or the primary has changed. */
#define SOON_MS 5000
/*
 * the databases are scanned for missing extensions and changed collations in
 * every second round of comparison
 */
#define SCAN_MS	 39000
#define QUERY_MS 3000
/* Readers and a failover wait this long for the first scan of a postmaster. */
#define FIRST_SCAN_MS 5000

struct drift_round {
	struct drift_watch *watch;
	struct postgres pg;
	pid_t postmaster;
	char database[64];
	bool scan, hba_is_wrong, replaced;
	uint64_t epoch, version;
	json_t *summary, *primary_sorting;
	/*
	 * JSON text of this node's configuration summary, later replaced by the
	 * primary's
	 */
	char *text;
	bool compared, sorts_otherwise, follows_archive, archive_has_changed;
	bool archives, has_archived; /* this epoch's primary, now and before */
	char collations[COLLATIONS_TEXT_MAX];
	int64_t primary_edited_us;
	struct report_differences found;
};

static void
end_round(struct drift_round *round)
{
	struct drift_watch *watch = round->watch;

	watch->ended = watch->summarized = watch->begun;
	if (json_object_get(round->summary, "changed") != NULL &&
	    strcmp(watch->collations, round->collations) != 0) {
		memcpy(watch->collations, round->collations,
		    sizeof(watch->collations));
		local_ask_turn(watch->keeper->server->local, TURN_REPORT);
	}
	json_decref(round->summary);
	free(round->text);
	free(round);
	local_ask_turn(watch->keeper->server->local, TURN_STEP);
}

static void
continue_in_worker(struct drift_round *round, background_run_fn *run,
    background_done_fn *done)
{
	if (!background_try(round->watch->keeper->server->local->loop, NULL,
		WORKERS_INSPECT, run, done, round, 0))
		end_round(round);
}

/* ---- comparing ---- */

/*
 * The hosts' own versions are compared, because the recorded ones change with
 * REFRESH VERSION, which each node's scan sees at another time.  A scan that has
 * not reached every database cannot prove that the hosts sort alike.
 */
static void
compare_sorting(struct drift_watch *watch, const json_t *summary)
{
	bool is_complete = watch->indexes.index_epoch != 0, differs = false;
	json_t *own = json_object_get(summary, "sorting"), *version;
	const char *key;

	json_object_foreach(own, key, version) {
		const json_t *other = json_object_get(watch->primary_sorting,
		    key);

		is_complete &= other != NULL;
		differs |= other != NULL && !json_equal(version, other);
	}
	if (differs || is_complete)
		watch->sorting = (struct report_sorting){
			.epoch = watch->primary_epoch, .differs = differs
		};
	else if (!watch->sorting.differs)
		watch->sorting.epoch = 0;
	local_ask_turn(watch->keeper->server->local, TURN_REPORT);
}

static int
compare_run(void *job, char *errmsg)
{
	struct drift_round *round = job;
	json_t *primary = json_loads(round->text, 0, NULL);

	(void)errmsg;
	round->compared = json_equal(json_object_get(primary, "version"),
	    json_object_get(round->summary, "version"));
	round->primary_edited_us = json_number_of(primary, "edited_us");
	drift_compare(primary, round->summary, &round->found);
	round->sorts_otherwise = drift_name_collations(primary, round->summary,
	    round->collations, sizeof(round->collations));
	round->primary_sorting = json_incref(json_object_get(primary,
	    "sorting"));
	round->archives = json_text(primary, "archive_command")[0] != '\0';
	/* A new primary without a command may only have missed its copy. */
	if (round->follows_archive &&
	    (round->archives || round->has_archived) &&
	    json_is_string(json_object_get(primary, "archive_command")))
		round->archive_has_changed =
		    postgres_follow_archive_command(&round->pg,
			json_text(primary, "archive_command"));
	json_decref(primary);
	return 0;
}

static void
compare_done(void *job, const char *error)
{
	struct drift_round *round = job;
	struct report_differences *found = &round->found;
	struct drift_watch *watch = round->watch;
	struct local *local = watch->keeper->server->local;
	const struct reign *reign = state_reign(&local->state);

	(void)error;
	if (round->archives)
		watch->archiving_epoch = round->epoch;
	if (round->archive_has_changed) {
		execute_reload(watch->keeper->server->execute);
		server_note_cut_short(watch->keeper->server,
		    "copies the primary's archive_command to its "
		    "postgresql.conf, for use after a failover");
	}
	json_decref(watch->primary_sorting);
	watch->primary_sorting = round->primary_sorting;
	watch->primary_epoch = round->epoch;
	compare_sorting(watch, round->summary);
	if (found->rules != RULES_SAME || found->setting_count > 0 ||
	    found->missing[0] != '\0' || round->sorts_otherwise) {
		found->epoch = round->epoch;
		found->predates_primary = round->primary_edited_us <
		    reign->record.begun_us;
	}
	if (round->compared && round->epoch == reign->epoch &&
	    round->version == local->state.configuration.version &&
	    !report_differences_equal(found, &watch->found)) {
		watch->found = *found;
		watch->due = monotime_add_ms(local->now, SOON_MS);
		local_ask_turn(local, TURN_REPORT);
	}
	end_round(round);
}

static void
primary_answered(void *arg, char *text)
{
	struct drift_round *round = arg;

	round->text = text;
	if (text != NULL)
		continue_in_worker(round, compare_run, compare_done);
	else
		end_round(round);
}

/* ---- this node's summary ---- */

static int
summarize_run(void *job, char *errmsg)
{
	struct drift_round *round = job;
	json_t *scanned = round->watch->scanned;
	char command[POSTGRES_VALUE_MAX];

	(void)errmsg;
	postgres_user_command(&round->pg, "archive_command", command,
	    sizeof(command));
	/* A command that is not UTF-8 is left out. */
	json_object_set_new(round->summary, "archive_command",
	    json_string(command));
	drift_add_files(&round->pg, round->hba_is_wrong, round->summary);
	if (round->scan)
		drift_scan_databases(&round->pg, round->database, scanned);
	drift_add_scanned(scanned, round->summary);
	(void)drift_name_collations(NULL, round->summary, round->collations,
	    sizeof(round->collations));
	round->replaced = drift_program_is_replaced(round->postmaster);
	round->text = configuration_dump(round->summary);
	return 0;
}

/*
 * Fetches the primary's summary.  The primary is asked to scan its databases
 * only if this standby is missing an extension or library.
 */
static void
summarize_done(void *job, const char *error)
{
	struct drift_round *round = job;
	struct drift_watch *watch = round->watch;
	struct local *local = watch->keeper->server->local;
	const struct reign *reign = state_reign(&local->state);
	const bool misses = json_object_size(json_object_get(round->summary,
				"missing")) > 0;

	(void)error;
	watch->indexes = (struct report_integrity){ 0 };
	if (drift_find_indexes(watch->scanned, &watch->indexes))
		watch->indexes.index_epoch = watch->scanned_epoch;
	watch->summary = round->text;
	round->text = NULL;
	watch->summarized = watch->begun;
	watch->replaced = round->replaced ? round->postmaster : 0;
	compare_sorting(watch, round->summary);
	if (reign->primary_id == local_self(local) ||
	    state_phase(&local->state) != REIGN_OPEN)
		end_round(round);
	else
		text_fetch(watch->keeper->asker, reign->name, "config-summary",
		    MESSAGE_JSON_OF(config_fetch, .scan = { true, misses }),
		    primary_answered, round);
}

static void
settings_answered(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct drift_round *round = arg;

	if (error != NULL || column_count != DRIFT_SETTINGS_COLUMNS) {
		round->watch->scan_wanted |= round->scan;
		end_round(round);
		return;
	}
	json_object_set_new(round->summary, "settings",
	    drift_settings(row_count, rows));
	continue_in_worker(round, summarize_run, summarize_done);
}

static void
begin_round(struct drift_watch *watch)
{
	struct server *server = watch->keeper->server;
	const struct local *local = server->local;
	const struct reign *reign = state_reign(&local->state);
	const char *params[1] = { server->pg.owned_file };
	struct drift_round *round = allocate(sizeof(*round));
	struct report own = { 0 };

	execute_fill_report(server->execute, &own);
	*round = (struct drift_round){ .watch = watch,
		.pg = server->pg,
		.postmaster = server_postmaster(server),
		.epoch = reign->epoch,
		.version = watch->version,
		.summary = json_object(),
		.has_archived = watch->archiving_epoch == reign->epoch,
		.follows_archive = !server->watched.on &&
		    local->state.settings.archive_command[0] == '\0',
		.hba_is_wrong = own.hba_error[0] != '\0' };
	snprintf(round->database, sizeof(round->database), "%s",
	    probe_database(server->probe));
	round->scan = watch->scan_wanted ||
	    round->postmaster != watch->scanned_postmaster ||
	    round->epoch != watch->scanned_epoch ||
	    monotime_diff_ms(local->now, watch->scanned_at) >= SCAN_MS;
	/* Another postmaster may have other libraries. */
	if (round->postmaster != watch->scanned_postmaster) {
		json_object_clear(watch->scanned);
		watch->indexes = (struct report_integrity){ 0 };
		watch->first_scan = watch->begun;
	}
	watch->scanned_postmaster = round->postmaster;
	watch->scanned_epoch = round->epoch;
	if (round->scan)
		watch->scanned_at = local->now;
	watch->scan_wanted = false;
	if (watch->scanned == NULL)
		watch->scanned = json_object();
	if (configuration_keeper_is_done(watch->keeper))
		json_object_set_new(round->summary, "version",
		    json_integer((json_int_t)round->version));
	probe_command(server->probe, drift_settings_sql, 1, params, QUERY_MS,
	    settings_answered, round);
}

/* ---- main loop ---- */

static void
forget_if_outdated(struct drift_watch *watch, const struct local *local)
{
	const uint64_t epoch = state_reign(&local->state)->epoch;
	struct collation_damage damage;
	const uint64_t damage_epoch = collation_damage_find(&local->state,
					  &damage) ?
	    epoch :
	    0;

	if (watch->version != local->state.configuration.version ||
	    watch->epoch != epoch) {
		watch->version = local->state.configuration.version;
		watch->epoch = epoch;
		memset(&watch->found, 0, sizeof(watch->found));
		watch->due = monotime_add_ms(local->now, SOON_MS);
	}
	/*
	 * An index counts as rebuilt only if that happens after the scan, and the
	 * standbys must know a new primary's collations before it can be lost.
	 */
	if (watch->damage_epoch != damage_epoch) {
		watch->damage_epoch = damage_epoch;
		watch->due = local->now;
		watch->scan_wanted = true;
	}
}

static bool
is_answering(const struct server *server)
{
	return server->probe != NULL && guarded_is_running(server) &&
	    server->was_answering;
}

/* A standby is scanned as soon as it answers, even while there is no primary. */
static bool
needs_first_scan(const struct drift_watch *watch)
{
	const struct server *server = watch->keeper->server;
	const struct reign *reign = state_reign(&server->local->state);

	return is_answering(server) && reign != NULL &&
	    reign->primary_id != local_self(server->local) &&
	    watch->scanned_postmaster != server_postmaster(server);
}

void
drift_watch_turn(struct drift_watch *watch)
{
	const struct server *server = watch->keeper->server;
	const struct local *local = server->local;
	const bool open = state_phase(&local->state) == REIGN_OPEN;
	const bool is_first = needs_first_scan(watch);
	const bool able = is_first || (open && is_answering(server));

	if (open)
		forget_if_outdated(watch, local);
	if (watch->begun != watch->ended ||
	    (watch->wanted <= watch->ended && !is_first &&
		(!able || monotime_before(local->now, watch->due))))
		return;
	watch->begun++;
	free(watch->summary);
	watch->summary = NULL;
	if (!able) {
		watch->ended = watch->summarized = watch->begun;
		return;
	}
	watch->due = monotime_add_ms(local->now, is_first ? SOON_MS : ROUND_MS);
	begin_round(watch);
}

uint64_t
drift_watch_ask(struct drift_watch *watch, bool scan)
{
	watch->wanted = watch->begun + 1;
	watch->scan_wanted |= scan;
	local_ask_turn(watch->keeper->server->local, TURN_STEP);
	return watch->wanted;
}

void
drift_watch_fill_report(const struct drift_watch *watch, struct report *report)
{
	if (watch->scanned_postmaster ==
	    server_postmaster(watch->keeper->server))
		report->more.integrity = watch->indexes;
	report->more.differences = watch->found;
	report->more.sorting = watch->sorting;
	report->more.sorting.is_unchecked = needs_first_scan(watch) ||
	    (watch->summarized < watch->first_scan &&
		monotime_diff_ms(watch->keeper->server->local->now,
		    watch->scanned_at) < FIRST_SCAN_MS);
	memcpy(report->more.libraries.collations, watch->collations,
	    sizeof(watch->collations));
	report->more.program.replaced = watch->replaced != 0 &&
	    watch->replaced == server_postmaster(watch->keeper->server);
}
