/*
 * backups_news.c - what the program of a node has found gets to the coordinator,
 * and becomes a command there.
 *
 * To hear the same twice is harmless: each names the run or the copy it is of.
 */
#include "backups_internal.h"

#include <stdio.h>
#include <string.h>

#include "core/backup_outcome.h"
#include "core/shorten.h"
#include "lib/json_text.h"

void
backups_tell(struct backups *backups, json_t *news)
{
	struct local *local = backups->local;
	const char *node = local_member_name(local, local_coordinator(local));

	if (local_coordinator(local) == local_self(local))
		backups_hear(local, news);
	else if (node != NULL)
		node_ask(backups->asker, node, "backup-news", json_incref(news),
		    NULL, NULL);
}

static void
say_of_chore(const struct state *state, struct command *command)
{
	const struct chore_news *news = &command->u.chore;
	const struct repository *repository = &state->repositories[news->number];
	const char *result = news->change == CHORE_DONE ? "done" : "failed";

	if (outcome_is_corrupt(news->text) &&
	    strcmp(news->text, repository->walk.text) != 0)
		result = "found damage";
	else if (outcome_had_no_room(news->text))
		result = "skipped";
	else if (news->change == CHORE_FED ||
	    (news->change == CHORE_DONE && news->run.chore == CHORE_WALK))
		return;
	shorten_format(command->why, sizeof(command->why), "%.40s: %s %s: %s",
	    repository->spec.place, chore_name(news->run.chore), result,
	    news->text);
}

/* A test that could not run does not make up for one that has failed. */
static void
keep_test_failure(const struct state *state, struct chore_news *news)
{
	static const char note[] = " (a later test found no room)";
	const struct chore_outcome *test = &state->repositories[news->number].test;

	if (outcome_had_no_room(news->text) && outcome_test_failed(test))
		shorten_format(news->text, sizeof(news->text), "%s%s", test->text,
		    strstr(test->text, note) == NULL ? note : "");
}

static bool
read_chore(const struct state *state, const json_t *object,
    struct command *command)
{
	const json_int_t change = json_number_of(object, "chore_change");
	const json_int_t chore = json_number_of(object, "chore");
	struct chore_news *news = &command->u.chore;

	if (change < CHORE_DONE || change > CHORE_FED || chore < 0 ||
	    chore >= CHORE_COUNT)
		return false;
	command->type = CMD_CHORE;
	news->change = (uint8_t)change;
	news->number = json_number_of(object, "number") != 0;
	news->run.id = (uint32_t)json_number_of(object, "run");
	news->run.chore = (uint8_t)chore;
	news->fed.epoch = (uint64_t)json_number_of(object, "epoch");
	(void)lsn_parse(json_text(object, "lsn"), &news->fed.lsn);
	shorten_copy(news->text, sizeof(news->text), json_text(object, "text"));
	say_of_chore(state, command);
	keep_test_failure(state, news);
	return true;
}

static bool
read_restore(const struct state *state, const json_t *object,
    struct command *command)
{
	const json_int_t change = json_number_of(object, "restore_change");
	struct restore *restore = &command->u.restore.restore;

	if (change < RESTORE_SAY || change > RESTORE_CLOSE)
		return false;
	command->type = CMD_RESTORE;
	command->u.restore.change = (uint8_t)change;
	restore->timeline = (uint32_t)json_number_of(object, "timeline");
	restore->parent = (uint32_t)json_number_of(object, "parent");
	restore->closed_for = (uint32_t)json_number_of(object, "job");
	(void)lsn_parse(json_text(object, "fork"), &restore->fork);
	snprintf(restore->text, sizeof(restore->text), "%s",
	    json_text(object, "text"));
	if (change == RESTORE_MADE)
		snprintf(command->why, sizeof(command->why), "a restored copy is "
		    "ready on %s", state_name(state->restore.member_id, state));
	else if (change == RESTORE_FAIL)
		shorten_format(command->why, sizeof(command->why),
		    "the restore has "
		    "failed: %s", restore->text);
	return change != RESTORE_CLOSE ||
	    restore->closed_for != state->restore.closed_for;
}

static bool
read_event(const json_t *object, struct command *command)
{
	if (json_text(object, "event")[0] == '\0')
		return false;
	command->type = CMD_EVENT;
	shorten_line(command->why, sizeof(command->why), json_text(object, "event"));
	return true;
}

void
backups_hear(struct local *local, const json_t *news)
{
	struct command command;

	memset(&command, 0, sizeof(command));
	command.time_us = local_wall_us(local);
	if (!raftio_may_decide(local->raftio))
		return;
	/* A user's own archive_command has warnings at any level. */
	if (read_event(news, &command) || (local->state.level >= LEVEL_BACKUP &&
	    (read_chore(&local->state, news, &command) ||
	    read_restore(&local->state, news, &command))))
		raftio_propose(local->raftio, &command, NULL, NULL);
}
