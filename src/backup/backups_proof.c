/*
 * backups_proof.c - gathers the proof that the last backup is in its repository.
 *
 * The evidence is the outcome of a verification, which the replicated state
 * holds.  This file only decides when to ask for one.
 */
#include "backups_internal.h"

#include <string.h>

#include "core/backup_outcome.h"
#include "execute/archiver.h"
#include "lib/directory.h"
#include "lib/fingerprint.h"

#define AGAIN_MS 60000 /* after a failure, or a request that got lost */
/* The pause between two looks at a directory grows with its size. */
#define LOOK_MS	     20000
#define PER_ENTRY_MS 20
#define ENTRIES_MAX  20000

static void
ask(struct backups *backups, unsigned number)
{
	backups_send_report(backups,
	    MESSAGE_JSON_OF(backup_report, .job_change = BACKUP_JOB_WANT,
		.number = { true, number },
		.job_kind = { true, BACKUP_JOB_VERIFY }));
}

/* ---- a repository in a directory of this host ---- */

static void
add_entries(struct repository_look *look, const char *directory,
    const char *pattern)
{
	struct walk walk = directory_walk(directory, pattern, NULL);
	struct stat st;

	walk.order = WALK_AS_FOUND;
	while (walk_next(&walk)) {
		walk.result = ++look->entries > ENTRIES_MAX;
		if (lstat(walk.path, &st) != 0)
			continue;
		if (S_ISDIR(st.st_mode))
			add_entries(look, walk.path, "!(*.tmp)");
		else if (st.st_ctime < look->at_s) {
			look->sum += fingerprint_of(walk.path, &st);
			if (st.st_ctime < look->before_s)
				look->old_sum += fingerprint_of(walk.path, &st);
		}
	}
}

static int
look_run(void *job, char *errmsg)
{
	struct repository_look *look = job;

	(void)errmsg;
	add_entries(look, look->path,
	    PATH_FORMAT("@(archive|backup)/%s", look->stanza));
	return 0;
}

/* New files are no reason to ask, but a change of the earlier ones is. */
static void
look_done(void *job, const char *error)
{
	struct repository_look *look = job;
	struct backups *backups = look->backups;

	if (error == NULL && look->entries <= ENTRIES_MAX &&
	    (look->before_s == 0 ||
		look->old_sum != backups->looks[look->number].sum))
		ask(backups, look->number);
	backups->looks[look->number] = *look;
}

static void
look_at_directory(struct backups *backups, unsigned number)
{
	const struct local *local = backups->local;
	const struct repository_spec *spec =
	    &local->state.repositories[number].spec;
	const struct repository_look *last = &backups->looks[number];
	struct repository_look look = { .backups = backups, .number = number };
	const struct member *host;
	struct repository_location place;
	char errmsg[ERRMSG_MAX];

	if (!background_is_due(&backups->looking[number], local->now,
		LOOK_MS + (int64_t)last->entries * PER_ENTRY_MS) ||
	    repository_parse_location(spec->place, &place, errmsg) != 0)
		return;
	host = repository_host(&local->state, number);
	if (place.kind == LOCATION_MOUNTED ?
		state_reign(&local->state)->primary_id != local_self(local) :
		host == NULL || host->id != local_self(local))
		return;
	look.before_s = last->at_s;
	look.at_s = local_wall_us(local) / 1000000;
	memcpy(look.path, place.path, sizeof(look.path));
	memcpy(look.stanza, spec->stanza, sizeof(look.stanza));
	background_start(local->loop, &backups->looking[number],
	    WORKERS_INSPECT, look_run, look_done, &look, sizeof(look));
}

/* ---- the proof ---- */

/* Returns false while some repository has not answered. */
static bool
take_outcomes(struct backups *backups)
{
	const struct state *state = &backups->local->state;
	const char *error = NULL;

	for (unsigned i = 0; repository_is_set(state, i); i++) {
		const struct repository *repository = &state->repositories[i];

		if (repository->backup.good_us != 0 &&
		    repository->walk.ended_us == backups->verified_us[i])
			return false;
		if (outcome_doubts_backup(repository))
			error = repository->walk.text;
	}
	proof_note(&backups->server->proofs, PROOF_BACKUP,
	    error != NULL ? PROOF_FAILED : PROOF_HOLDS,
	    error != NULL ? error : "", backups->asked);
	return true;
}

void
backups_proof_turn(struct backups *backups)
{
	struct proof_log *proofs = &backups->server->proofs;
	const struct local *local = backups->local;
	const struct state *state = &local->state;
	const bool is_recent = !monotime_is_never(backups->asked) &&
	    monotime_diff_ms(local->now, backups->asked) < AGAIN_MS;
	bool has_doubt = backups->asked_id != local_coordinator(local);
	unsigned i;

	for (i = 0; repository_is_set(state, i); i++) {
		if (state->repositories[i].backup.good_us != 0)
			look_at_directory(backups, i);
		has_doubt |= !is_recent &&
		    (outcome_doubts_backup(&state->repositories[i]) ||
			state->repositories[i].feed_error[0] != '\0' ||
			archiver_error(backups->server->execute)[0] != '\0');
	}
	if (backups->is_asking && take_outcomes(backups))
		backups->is_asking = false;
	if (has_doubt)
		proof_hurry(proofs, PROOF_BACKUP, local->now);
	if ((backups->is_asking && is_recent && !has_doubt) ||
	    !proof_begin(proofs, PROOF_BACKUP, local->now))
		return;
	backups->is_asking = true;
	backups->asked = local->now;
	backups->asked_id = local_coordinator(local);
	for (i = 0; repository_is_set(state, i); i++) {
		backups->verified_us[i] = state->repositories[i].walk.ended_us;
		ask(backups, i);
	}
}
