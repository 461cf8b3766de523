/*
 * backups_report.c - sends the results of failover-backup to the coordinator,
 * which proposes them as log entries.
 *
 * Receiving a report twice is harmless, because each report names the run or
 * the restored copy that it belongs to.
 */
#include "backups_internal.h"

#include <stdio.h>
#include <string.h>

#include "core/backup_outcome.h"
#include "core/shorten.h"
#include "core/texts.h"
#include "lib/json_text.h"

void
backups_send_report(struct backups *backups, json_t *update)
{
	struct local *local = backups->local;
	const char *node = local_member_name(local, local_coordinator(local));

	if (local_coordinator(local) == local_self(local))
		backups_propose_report(local, update);
	else if (node != NULL)
		node_ask(backups->asker, node, "backup-news",
		    json_incref(update), NULL, NULL);
	json_decref(update);
}

static void
describe_job(const struct state *state, struct command *command)
{
	const struct backup_job_update *update = &command->u.backup_job;
	const struct repository *repository =
	    &state->repositories[update->number];
	const char *result = update->change == BACKUP_JOB_DONE ? "done" :
								 "failed";

	if (outcome_is_corrupt(update->text) &&
	    strcmp(update->text, repository->walk.text) != 0)
		result = "found damage";
	else if (outcome_had_no_room(update->text))
		result = "skipped";
	else if (update->change == BACKUP_JOB_FED ||
	    (update->run.backup_job == BACKUP_JOB_VERIFY &&
		(update->change <= BACKUP_JOB_DONE ||
		    strcmp(update->text, repository->walk.text) == 0)))
		return;
	shorten_format(command->why, sizeof(command->why), "%.40s: %s %s: %s",
	    repository->spec.place, backup_job_text(update->run.backup_job),
	    result, update->text);
}

/* A skipped restore test must not hide the failure of an earlier test. */
static void
keep_test_failure(const struct state *state, struct backup_job_update *update)
{
	static const char note[] = " (a later test found no room)";
	const struct backup_job_outcome *test =
	    &state->repositories[update->number].test;

	if (outcome_had_no_room(update->text) && outcome_test_failed(test))
		shorten_format(update->text, sizeof(update->text), "%s%s",
		    test->text, strstr(test->text, note) == NULL ? note : "");
}

static bool
read_job(const struct state *state, const struct backup_report *report,
    struct command *command)
{
	const json_int_t change = report->job_change;
	const json_int_t backup_job = report->job_kind.value;
	struct backup_job_update *update = &command->u.backup_job;

	/* A node may ask for a verification, but for no other job. */
	if ((change < BACKUP_JOB_DONE &&
		(change != BACKUP_JOB_WANT ||
		    backup_job != BACKUP_JOB_VERIFY)) ||
	    change > BACKUP_JOB_FED || backup_job < 0 ||
	    backup_job >= BACKUP_JOB_COUNT)
		return false;
	command->type = CMD_BACKUP_JOB;
	update->change = (uint8_t)change;
	update->number = report->number.value != 0;
	update->run.id = (uint32_t)report->run.value;
	update->run.backup_job = (uint8_t)backup_job;
	update->fed.epoch = (uint64_t)report->epoch.value;
	(void)lsn_parse(report->lsn, &update->fed.lsn);
	shorten_copy(update->text, sizeof(update->text), report->text);
	describe_job(state, command);
	keep_test_failure(state, update);
	return true;
}

static bool
read_restore(const struct state *state, const struct backup_report *report,
    struct command *command)
{
	const json_int_t change = report->restore_change;
	struct restore *restore = &command->u.restore.restore;

	if (change < RESTORE_PROGRESS || change > RESTORE_CLOSE)
		return false;
	command->type = CMD_RESTORE;
	command->u.restore.change = (uint8_t)change;
	restore->timeline = (uint32_t)report->timeline.value;
	restore->parent = (uint32_t)report->parent.value;
	restore->closed_for = (uint32_t)report->closed_for.value;
	(void)lsn_parse(report->fork, &restore->fork);
	snprintf(restore->text, sizeof(restore->text), "%s", report->text);
	if (change == RESTORE_MADE)
		snprintf(command->why, sizeof(command->why),
		    "a restored copy is ready on %s",
		    state_name(state->restore.member_id, state));
	else if (change == RESTORE_FAIL)
		shorten_format(command->why, sizeof(command->why),
		    "the restore failed: %s", restore->text);
	return change != RESTORE_CLOSE ||
	    restore->closed_for != state->restore.closed_for;
}

static bool
read_event(const struct backup_report *report, struct command *command)
{
	if (report->event[0] == '\0')
		return false;
	command->type = CMD_EVENT;
	shorten_line(command->why, sizeof(command->why), report->event);
	return true;
}

/*
 * Stores the nodes with corrupt pages ahead of the outcome, if its text has lost some
 * of them.
 */
static void
propose_corrupt_nodes(struct local *local,
    const struct backup_job_update *update, const json_t *nodes)
{
	const struct state *state = &local->state;
	struct command command = { .type = CMD_SECTION,
		.time_us = local_wall_us(local) };
	struct section_row *row = &command.u.row;
	bool is_needed = false;

	outcome_begin_row(update, row);
	for (uint32_t i = 0; i < state->member_count; i++) {
		const char *name = state->members[i].name;

		if (json_flag(nodes, name))
			text_append(row->value, sizeof(row->value), " %s",
			    name);
		is_needed |= json_flag(nodes, name) !=
		    outcome_finds_corrupt(state, update->text, name);
	}
	if (nodes != NULL && is_needed &&
	    update->run.id == state->repositories[update->number].run.id)
		raftio_propose(local->raftio, &command, NULL, NULL);
}

/* The last restore test says nothing about a backup that replaces a lost one. */
static void
test_replacement(struct local *local, struct command *command)
{
	struct backup_job_update *update = &command->u.backup_job;
	const struct repository *repository =
	    &local->state.repositories[update->number];

	if (update->change != BACKUP_JOB_DONE ||
	    update->run.backup_job != BACKUP_JOB_VERIFY ||
	    !outcome_doubts_backup(repository) ||
	    repository->backup.ended_us < repository->walk.ended_us ||
	    repository->spec.test.days == 0)
		return;
	update->change = BACKUP_JOB_WANT;
	update->run.backup_job = BACKUP_JOB_TEST;
	command->why[0] = '\0';
	raftio_propose(local->raftio, command, NULL, NULL);
}

void
backups_propose_report(struct local *local, const json_t *update)
{
	const struct backup_report report = backup_report_read(update);
	struct command command;

	memset(&command, 0, sizeof(command));
	command.time_us = local_wall_us(local);
	if (!raftio_may_decide(local->raftio))
		return;
	if (!read_event(&report, &command) &&
	    !read_job(&local->state, &report, &command) &&
	    !read_restore(&local->state, &report, &command))
		return;
	if (command.type == CMD_BACKUP_JOB)
		propose_corrupt_nodes(local, &command.u.backup_job,
		    report.corrupt_nodes);
	raftio_propose(local->raftio, &command, NULL, NULL);
	if (command.type == CMD_BACKUP_JOB)
		test_replacement(local, &command);
}

/* ---- warnings of pgBackRest ---- */

/*
 * A warning that comes with every WAL file must not push the other events out,
 * so each kind of warning becomes an event at most once an hour.
 */
#define QUIET_MS 3600000

/*
 * Hashes only the lowercase letters, so that warnings that differ in numbers or
 * WAL file names count as one kind.
 */
static uint32_t
kind_of(const char *text)
{
	uint32_t hash = 0;

	for (; *text != '\0'; text++)
		if (*text >= 'a' && *text <= 'z')
			hash = hash * 31U + (unsigned char)*text;
	return hash;
}

bool
backups_record_event(struct backups *backups, const char *text)
{
	const struct local *local = backups->local;
	struct announcement *unused = NULL;
	unsigned i;

	for (i = 0; i < ANNOUNCEMENTS_MAX; i++)
		if (!monotime_before(local->now, backups->announced[i].until))
			unused = &backups->announced[i];
		else if (backups->announced[i].kind == kind_of(text))
			return false;
	if (unused == NULL)
		return false;
	*unused = (struct announcement){ kind_of(text),
		monotime_add_ms(local->now, QUIET_MS) };
	backups_send_report(backups,
	    MESSAGE_JSON_OF(backup_report, .event = text));
	return true;
}

bool
backups_announce(struct backups *backups, const char *warning)
{
	char text[ERRMSG_MAX];

	shorten_format(text, sizeof(text), "pgBackRest warning on %s: %s",
	    backups->local->conf.node, warning);
	return backups_record_event(backups, text);
}
