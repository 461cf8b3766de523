/*
 * decide_backup.c - decides when a backup, restore test or verification is due,
 * which node runs it, and when it is interrupted.
 *
 * The wall clock is used only for scheduling.  The primary and its likely
 * successor are spared whenever another node can do the work.
 */
#include "core/backup_outcome.h"
#include "core/corruption.h"
#include "core/damage.h"
#include "core/mutant.h"
#include "decide_internal.h"

/* first retry delay; quadrupled after each failure */
#define RETRY_US    INT64_C(2000000)
#define RETRY_STEPS 5U
#define VERIFY_US   INT64_C(3600000000)

static bool
is_over(int64_t now_us, int64_t since_us, int64_t for_us)
{
	return now_us < since_us ||
	    (uint64_t)now_us - (uint64_t)since_us >= (uint64_t)for_us;
}

/* ---- choosing the node ---- */

static bool
is_fit(const struct facts *f, const struct member *member)
{
	const struct hearing *hearing = view_of(f->in->view, member->id);

	return member->has_data && member->phase == MEMBER_READY &&
	    !member->leaving && member->maintenance_us == 0 &&
	    member->apply_delay_ms == 0 && member->reclone == 0 &&
	    !member->lagging && member->id != f->reign->primary_id &&
	    (f->restart == NULL || f->restart->member_id != member->id) &&
	    decide_is_fresh(f, member->id) &&
	    hearing->report.receiver_streaming &&
	    !damage_is_reported(&hearing->report) &&
	    hearing->report.timeline == f->reign->timeline &&
	    hearing->report.replay_paused == REPLAY_GOES_ON;
}

/*
 * Fills ids with the nodes that can be backed up, best first; returns the
 * count.
 */
static uint32_t
list_sources(const struct facts *f, uint32_t ids[MEMBERS_MAX + 1])
{
	const uint32_t successor = decide_successor(f->in);
	const struct member *member = state_member(f->state, successor);
	const bool successor_fits = member != NULL && is_fit(f, member);
	uint32_t count = 0, i;

	for (i = 0; i < f->state->member_count; i++) {
		member = &f->state->members[i];
		if (member->id != successor && is_fit(f, member))
			ids[count++] = member->id;
	}
	if (successor_fits)
		ids[count++] = successor;
	/*
	 * Do not back up a damaged primary: the new backup would cause an
	 * older, intact backup to expire.
	 */
	if (!damage_is_reported(&f->primary->report))
		ids[count++] = f->reign->primary_id;
	return count;
}

enum source_rank {
	SOURCE_SOUND,
	SOURCE_WAS_CORRUPT,
	SOURCE_IS_CORRUPT
};

static enum source_rank
rank_of(const struct facts *f, uint32_t member_id)
{
	const struct state *state = f->state;
	const char *name = state_name(member_id, state);
	enum source_rank rank = SOURCE_SOUND;
	unsigned i;

	if (RULE_OFF("backup-avoids-corrupt"))
		return rank;
	if (corruption_is_reported(&view_of(f->in->view, member_id)->report))
		return SOURCE_IS_CORRUPT;
	for (i = 0; repository_is_set(state, i); i++) {
		if (outcome_finds_corrupt(state,
			state->repositories[i].walk.text, name))
			return SOURCE_IS_CORRUPT;
		if (outcome_finds_corrupt(state,
			state->repositories[i].backup.text, name))
			rank = SOURCE_WAS_CORRUPT;
	}
	return rank;
}

/*
 * Chooses the node to back up, moving on to the next node after each failure.
 * A node with corrupt pages is chosen only if all have some, or for a restore
 * test, which does not read its data.
 */
static uint32_t
choose_source(const struct facts *f, const struct repository *repository,
    enum backup_job backup_job)
{
	uint32_t ids[MEMBERS_MAX + 1], sound = 0, turn, rank, i;
	const uint32_t count = list_sources(f, ids);

	if (count == 0)
		return 0;
	if (backup_job == BACKUP_JOB_TEST)
		return ids[repository->test.failures % count];
	for (i = 0; i < count; i++)
		sound += rank_of(f, ids[i]) != SOURCE_IS_CORRUPT;
	turn = repository->backup.failures % (sound > 0 ? sound : count);
	for (rank = SOURCE_SOUND; rank <= SOURCE_IS_CORRUPT; rank++)
		for (i = 0; i < count; i++)
			if (rank_of(f, ids[i]) == rank && turn-- == 0)
				return ids[i];
	return 0;
}

/* ---- which job is due ---- */

static bool
is_due_since(const struct facts *f, struct schedule schedule, int64_t last_us)
{
	return schedule_last_us(schedule, f->in->time_us, f->in->zone_s) >
	    last_us;
}

/*
 * Returns true if WAL was lost from the archive after the last backup.  That
 * backup cannot be recovered past the gap.
 */
static bool
has_new_hole(const struct archived *archived, int64_t backup_us)
{
	uint32_t i;

	for (i = 0; i < archived->count; i++)
		if (archived->ranges[i].lost_us > backup_us)
			return true;
	return false;
}

static bool
wants(const struct repository *repository, enum backup_job backup_job)
{
	return (repository->wanted & 1U << backup_job) != 0;
}

static enum backup_job
due_backup(const struct facts *f, const struct repository *repository)
{
	const struct backup_job_outcome *last = &repository->backup;
	const uint32_t steps = last->failures < RETRY_STEPS + 1 ?
	    last->failures - 1 :
	    RETRY_STEPS;

	/*
	 * A backup is useless without its WAL, so no backup starts until
	 * archive_command has been tested.
	 */
	if (f->state->archived.trial == TRIAL_NOT_YET && last->good_us == 0)
		return BACKUP_JOB_NONE;
	if (last->failures > 0 &&
	    !is_over(f->in->time_us, last->ended_us,
		RETRY_US * (int64_t)(1U << 2 * steps)))
		return BACKUP_JOB_NONE;
	if (wants(repository, BACKUP_JOB_FULL) || repository->full_us == 0 ||
	    is_due_since(f, repository->spec.full, repository->full_us))
		return BACKUP_JOB_FULL;
	return wants(repository, BACKUP_JOB_INCREMENTAL) ||
		is_due_since(f, repository->spec.incremental, last->good_us) ||
		has_new_hole(&f->state->archived, last->good_us) ?
	    BACKUP_JOB_INCREMENTAL :
	    BACKUP_JOB_NONE;
}

static int64_t
later(int64_t a_us, int64_t b_us)
{
	return a_us > b_us ? a_us : b_us;
}

static bool
is_running(const struct state *state, enum backup_job backup_job)
{
	unsigned i;

	for (i = 0; repository_is_set(state, i); i++)
		if (state->repositories[i].run.backup_job == backup_job)
			return true;
	return false;
}

/*
 * Returns true if a backup has succeeded since the given outcome.  Returns
 * false while the clock is set back, because the job would be repeated forever.
 */
static bool
has_backup_since(const struct facts *f, const struct repository *repository,
    const struct backup_job_outcome *outcome)
{
	return repository->backup.failures == 0 &&
	    outcome->ended_us < repository->backup.ended_us &&
	    f->in->time_us >= repository->backup.ended_us;
}

/* All restore tests on a node use one directory, so only one runs at a time. */
static bool
test_is_due(const struct facts *f, const struct repository *repository)
{
	const struct backup_job_outcome *test = &repository->test;
	const bool no_room = outcome_had_no_room(test->text);
	uint32_t ids[MEMBERS_MAX + 1], count;

	if (is_running(f->state, BACKUP_JOB_TEST) ||
	    f->state->restore.step == RESTORE_MAKING)
		return false;
	if (wants(repository, BACKUP_JOB_TEST) ||
	    is_due_since(f, repository->spec.test,
		later(test->ended_us, repository->set_us)))
		return true;
	/* After a test has run out of disk space, try each other node once. */
	if (no_room && (count = list_sources(f, ids)) > 0 &&
	    test->failures % count != 0)
		return true;
	return repository->spec.test.days != 0 &&
	    (test->ended_us == 0 ||
		(no_room && has_backup_since(f, repository, test)));
}

static enum backup_job
due_job(const struct facts *f, const struct repository *repository)
{
	const enum backup_job backup = due_backup(f, repository);

	/* pgBackRest before 2.53 takes one lock for all repositories. */
	if (backup != BACKUP_JOB_NONE &&
	    (is_running(f->state, BACKUP_JOB_FULL) ||
		is_running(f->state, BACKUP_JOB_INCREMENTAL)))
		return BACKUP_JOB_NONE;
	if (backup != BACKUP_JOB_NONE || repository->backup.good_us == 0)
		return backup;
	/* A verification finds out which nodes have the corrupt pages. */
	if (wants(repository, BACKUP_JOB_VERIFY) ||
	    (outcome_corruption(repository) != NULL &&
		has_backup_since(f, repository, &repository->walk)))
		return BACKUP_JOB_VERIFY;
	if (test_is_due(f, repository))
		return BACKUP_JOB_TEST;
	return is_over(f->in->time_us,
		   later(repository->walk.ended_us, repository->set_us),
		   VERIFY_US) ?
	    BACKUP_JOB_VERIFY :
	    BACKUP_JOB_NONE;
}

static bool
start_job(const struct facts *f, struct decision *d, unsigned number,
    struct trace *trace)
{
	const struct repository *repository = &f->state->repositories[number];
	const enum backup_job backup_job = decide_primary_serves(f) ?
	    due_job(f, repository) :
	    BACKUP_JOB_NONE;
	const struct member *keeper;
	struct backup_job_run run = { .backup_job = (uint8_t)backup_job };

	if (backup_job == BACKUP_JOB_NONE)
		return false;
	keeper = repository_host(f->state, number);
	if (keeper != NULL && !decide_is_fresh(f, keeper->id))
		return false;
	run.source_id = choose_source(f, repository, backup_job);
	if (run.source_id == 0)
		return false;
	run.runner_id = keeper != NULL && backup_job != BACKUP_JOB_TEST ?
	    keeper->id :
	    run.source_id;
	trace_add(trace, "%s is due -> run it on %s",
	    backup_job_text(backup_job), state_name(run.source_id, f->state));
	decide_command(f, d, CMD_BACKUP_JOB, "%s", "");
	d->command.based_on = 0;
	d->command.u.backup_job = (struct backup_job_update){
		.number = (uint8_t)number,
		.change = BACKUP_JOB_BEGIN,
		.run = run
	};
	return true;
}

/* ---- interrupting a job ---- */

static bool
is_gone(const struct facts *f, uint32_t member_id)
{
	const struct hearing *hearing = view_of(f->in->view, member_id);

	return monotime_diff_ms(f->in->now,
		   hearing != NULL ? hearing->at : f->in->leader_since) >
	    f->state->settings.hang_ms;
}

/*
 * Returns the reason to interrupt a running restore test, or NULL.  A test may
 * take hours, and an operator's request must not wait for it.
 */
static const char *
displaces_test(const struct facts *f, const struct repository *repository)
{
	const struct restore *restore = &f->state->restore;

	if (repository->run.backup_job != BACKUP_JOB_TEST)
		return NULL;
	if (state_replacing_job(f->state) != NULL ||
	    (restore->step == RESTORE_MAKING &&
		restore->member_id == repository->run.runner_id))
		return "a restore takes priority";
	if (repository->backup.failures == 0 &&
	    (wants(repository, BACKUP_JOB_FULL) ||
		wants(repository, BACKUP_JOB_INCREMENTAL)))
		return "a backup takes priority";
	return wants(repository, BACKUP_JOB_TEST) ? "a new test was requested" :
						    NULL;
}

static bool
check_running_job(const struct facts *f, struct decision *d, unsigned number)
{
	const struct backup_job_run *run = &f->state->repositories[number].run;
	const uint32_t gone = is_gone(f, run->runner_id) ? run->runner_id :
							   run->source_id;
	const char *why = displaces_test(f, &f->state->repositories[number]);

	if (run->epoch != f->reign->epoch && run->backup_job != BACKUP_JOB_TEST)
		why = "the primary has changed";
	if (why == NULL && !is_gone(f, gone))
		return false;
	decide_command(f, d, CMD_BACKUP_JOB, "the %s will be restarted: %s%s",
	    backup_job_text(run->backup_job),
	    why != NULL ? why : state_name(gone, f->state),
	    why != NULL ? "" : " is not reporting");
	d->command.based_on = 0;
	d->command.u.backup_job = (struct backup_job_update){
		.number = (uint8_t)number,
		.change = BACKUP_JOB_INTERRUPTED,
		.run = *run
	};
	return true;
}

bool
decide_backup(const struct facts *f, struct decision *d, struct trace *trace)
{
	unsigned i;

	for (i = 0; repository_is_set(f->state, i); i++) {
		if (f->state->repositories[i].run.backup_job !=
		    BACKUP_JOB_NONE) {
			if (check_running_job(f, d, i))
				return true;
		} else if (f->job == NULL &&
		    (f->restart == NULL ||
			f->restart->primary == RESTART_CHECKSUMS) &&
		    start_job(f, d, i, trace))
			return true;
	}
	return false;
}
