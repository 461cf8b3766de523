/*
 * backups_restorable.c - caches the periods that can be restored, for display.
 *
 * Computing the periods reads the repositories, and any client of the HTTP port
 * may ask for them.  So they are recomputed rarely, however often clients ask.
 */
#include "backups_internal.h"

#include "core/backup_outcome.h"
#include "lib/json_text.h"

#define CACHE_MS	600000
#define MIN_INTERVAL_MS 10000 /* minimum time between two listings */
#define RETRY_MS	60000
#define TIMEOUT_MS	1800000

static void
keep(struct backups *backups, json_t *repositories, const char *error)
{
	struct restorable_cache *listing = &backups->listing;

	json_decref(listing->result);
	listing->result = json_pack("{s:I,s:o,s:o}", "time",
	    (json_int_t)(local_wall_us(backups->local) / 1000000),
	    "repositories", repositories, "error",
	    error[0] != '\0' ? control_text(error) : json_null());
	listing->process = NULL;
	listing->again = monotime_add_ms(backups->local->now,
	    error[0] != '\0' ? RETRY_MS : CACHE_MS);
}

static void
listed(void *arg, const struct backup_reply *reply)
{
	const json_t *all = repository_list_read(reply->data).repositories;
	json_t *kept = json_array(), *one;
	size_t i;

	json_array_foreach(all, i, one) {
		const struct repository_contents contents =
		    repository_contents_read(one);

		json_array_append_new(kept,
		    json_pack("{s:O?,s:i,s:s?}", "windows", contents.windows,
			"backups", (int)json_array_size(contents.backups),
			"error", contents.error));
	}
	keep(arg, kept, reply->error != NULL ? reply->error : "");
}

static void
begin(struct backups *backups)
{
	static const struct backup_process_callbacks callbacks = { NULL,
		listed };
	char errmsg[ERRMSG_MAX];
	json_t *list = backups_repositories(backups->local, errmsg);

	backups->listing.begun = backups->local->now;
	if (list != NULL)
		backups->listing.process = backup_process_start(backups,
		    &(struct backup_request){
			.verb = VERB_LIST, .repositories = list },
		    &callbacks, backups, errmsg);
	json_decref(list);
	if (backups->listing.process == NULL)
		keep(backups, json_array(), errmsg);
}

json_t *
backups_restorable(struct backups *backups)
{
	const struct state *state = &backups->local->state;
	struct restorable_cache *listing = &backups->listing;
	int64_t age_ms = monotime_diff_ms(backups->local->now, listing->begun);
	int64_t set_us = 0;
	uint64_t runs = 0;
	unsigned i;

	for (i = 0; repository_is_set(state, i); i++) {
		set_us += state->repositories[i].set_us;
		runs += state->repositories[i].backup.good_id * UINT64_C(2) +
		    outcome_doubts_backup(&state->repositories[i]);
	}
	if (set_us != listing->set_us) {
		backup_process_kill(listing->process);
		json_decref(listing->result);
		*listing = (struct restorable_cache){ .set_us = set_us };
	}
	if (i == 0)
		return json_null();
	if (listing->process != NULL && age_ms > TIMEOUT_MS) {
		backup_process_kill(listing->process);
		keep(backups, json_array(), "the repository is not responding");
	} else if (listing->process == NULL &&
	    (!monotime_before(backups->local->now, listing->again) ||
		(runs != listing->runs && age_ms >= MIN_INTERVAL_MS))) {
		listing->runs = runs;
		begin(backups);
	}
	return listing->result != NULL ? json_incref(listing->result) :
					 json_null();
}
