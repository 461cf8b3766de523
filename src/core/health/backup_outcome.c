/*
 * backup_outcome.c - judges the outcome of a backup,
 * restore test or verification.
 */
#include "core/backup_outcome.h"

#include <stdio.h>
#include <string.h>

#include "core/texts.h"

#define MARK_LEN 16

bool
outcome_test_failed(const struct backup_job_outcome *test)
{
	return test->failures > 0 && !outcome_had_no_room(test->text);
}

bool
outcome_doubts_backup(const struct repository *repository)
{
	return repository->walk.failures > 0 &&
	    !outcome_is_corrupt(repository->walk.text);
}

const char *
outcome_corruption(const struct repository *repository)
{
	const struct backup_job_outcome *backup = &repository->backup;
	const struct backup_job_outcome *walk = &repository->walk;

	if (outcome_is_corrupt(backup->text) &&
	    (!outcome_is_corrupt(walk->text) ||
		walk->ended_us < backup->ended_us))
		return backup->text;
	return outcome_is_corrupt(walk->text) ? walk->text : NULL;
}

/* A hash ties a row to its outcome, because the two are separate entries. */
static char *
write_mark(const char *text, char *mark)
{
	snprintf(mark, MARK_LEN + 1, "%016llx",
	    (unsigned long long)fnv_add_text(FNV_BEGIN, text));
	return mark;
}

void
outcome_begin_row(const struct backup_job_update *update,
    struct section_row *row)
{
	*row = (struct section_row){ .tag = SECTION_CORRUPT_NODES,
		.key = { (char)('1' + update->number) } };
	write_mark(update->text, row->value);
}

bool
outcome_finds_corrupt(const struct state *state, const char *text,
    const char *node)
{
	const size_t len = strlen(node);
	char mark[MARK_LEN + 1];
	struct section_row row;
	size_t at = 0;

	/* A row that an earlier outcome has left has another mark. */
	while (section_next(&state->sections, SECTION_CORRUPT_NODES, &at,
	    &row)) {
		if (!text_starts(row.value, write_mark(text, mark)))
			continue;
		for (const char *c = row.value; (c = strchr(c, ' ')) != NULL;
		     c++)
			if (strcspn(c + 1, " ") == len &&
			    text_starts(c + 1, node))
				return true;
	}
	return outcome_is_corrupt_on(text, node);
}
