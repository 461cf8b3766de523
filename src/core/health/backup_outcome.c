/*
 * backup_outcome.c - judges the outcome of a backup,
 * restore test or verification.
 */
#include "core/backup_outcome.h"

#include <stdio.h>
#include <string.h>

#include "core/shorten.h"
#include "core/texts.h"

#define MARK_LEN 16

/* ---- the stored form ---- */

bool
outcome_is_corrupt(const char *text)
{
	return text_starts(text, OUTCOME_CORRUPT);
}

static bool
outcome_is_corrupt_on(const char *text, const char *node)
{
	size_t len;

	if (!outcome_is_corrupt(text))
		return false;
	for (text += strlen(OUTCOME_CORRUPT);; text += len + strlen(", ")) {
		len = strcspn(text, ",:");
		if (len == strlen(node) && strncmp(text, node, len) == 0)
			return true;
		if (strncmp(text + len, ", ", strlen(", ")) != 0)
			return false;
	}
}

bool
outcome_had_no_room(const char *text)
{
	return text_starts(text, OUTCOME_NO_ROOM);
}

bool
outcome_lacks_stanza(const char *text)
{
	return strstr(text, OUTCOME_NO_STANZA) != NULL;
}

bool
outcome_is_unreadable(const char *text)
{
	return strstr(text, OUTCOME_UNREADABLE) != NULL;
}

const char *
outcome_backup_label(const char *text, char label[64])
{
	size_t len = strspn(text, "0123456789DFI_-");

	if (len >= 64 || !text_starts(text + len, " from "))
		len = 0;
	memcpy(label, text, len);
	label[len] = '\0';
	return label;
}

const char *
outcome_warning(const char *text)
{
	return strstr(text, OUTCOME_WARNING);
}

bool
outcome_corrupt_file(const char *text, char file[256])
{
	const char *colon = strchr(text, ':');
	const size_t len = colon != NULL && colon[1] == ' ' ?
	    strcspn(colon + 2, ";, ") :
	    0;

	if (!outcome_is_corrupt(text) || len == 0)
		return false;
	shorten_format(file, 256, "%.*s", (int)len, colon + 2);
	return true;
}

/* ---- what it means ---- */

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
