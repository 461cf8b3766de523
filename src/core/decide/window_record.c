/*
 * window_record.c - reads and writes the row of the maintenance window.
 */
#include <stdlib.h>
#include <string.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "core/window_rule.h"

#define KEY "round"

static void
read_numbers(char **text, void *numbers, size_t size)
{
	for (size_t at = 0; at < size; at += sizeof(int64_t)) {
		const int64_t number = strtoll(*text, text, 10);

		memcpy((char *)numbers + at, &number, sizeof(number));
	}
}

static void
write_numbers(struct section_row *row, const void *numbers, size_t size)
{
	for (size_t at = 0; at < size; at += sizeof(int64_t)) {
		int64_t number;

		memcpy(&number, (const char *)numbers + at, sizeof(number));
		text_append(row->value, sizeof(row->value), "%lld ",
		    (long long)number);
	}
}

void
window_read_record(const struct state *state, struct window_record *record)
{
	struct section_row row;
	struct window_node node;
	char *text = row.value;

	memset(record, 0, sizeof(*record));
	(void)section_find(&state->sections, SECTION_WINDOW, KEY, &row);
	read_numbers(&text, &record->n, sizeof(record->n));
	do {
		read_numbers(&text, &node, sizeof(node));
		for (uint32_t i = 0; i < state->member_count; i++)
			if (state->members[i].id == node.id)
				record->nodes[i] = node;
	} while (node.id != 0);
	if ((text = strchr(text, ';')) != NULL)
		shorten_copy(record->stopped, sizeof(record->stopped),
		    text + 1);
}

void
window_write_record(const struct state *state,
    const struct window_record *record, struct command *command)
{
	struct section_row *row = &command->u.row;

	command->type = CMD_SECTION;
	*row = (struct section_row){ .tag = SECTION_WINDOW, .key = KEY };
	write_numbers(row, &record->n, sizeof(record->n));
	for (uint32_t i = 0; i < state->member_count; i++) {
		struct window_node node = record->nodes[i];

		node.id = state->members[i].id;
		write_numbers(row, &node, sizeof(node));
	}
	text_append(row->value, sizeof(row->value), ";%s", record->stopped);
}
