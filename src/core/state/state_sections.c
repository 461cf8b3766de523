/*
 * state_sections.c - stores and removes the rows of the tagged sections.
 *
 * Whether a row is stored must never depend on what this version knows about
 * it, or the states of different versions would drift apart.
 */
#include "core/state_sections.h"

#include <string.h>

#include "core/mutant.h"
#include "core/offered_tls.h"
#include "state_codec.h"
#include "state_internal.h"

void
format_section_row(struct codec *codec, void *value)
{
	struct section_row *row = value;

	codec_u8(codec, &row->tag);
	codec_bool(codec, &row->required);
	codec_i64(codec, &row->until_us);
	codec_string(codec, row->key, sizeof(row->key));
	codec_string(codec, row->value, sizeof(row->value));
}

/* Returns false, and leaves *at alone, if no valid row begins there. */
static bool
read_row(const uint8_t *bytes, size_t len, size_t *at, struct section_row *row)
{
	struct reader reader = { .data = bytes, .size = len, .pos = *at };

	*row = (struct section_row){ 0 };
	format_section_row(&(struct codec){ .reader = &reader }, row);
	if (!reader.failed)
		*at = reader.pos;
	return !reader.failed;
}

void
format_section_rows(struct codec *codec, uint8_t *bytes, uint32_t *len,
    uint32_t size)
{
	const uint32_t count = codec_count(codec, len, 4, size);
	struct section_row row;
	size_t at = 0;

	codec_bytes(codec, bytes, count);
	while (read_row(bytes, count, &at, &row))
		continue;
	codec_expect(codec, at == count);
}

bool
section_next(const struct state_sections *sections, enum section_tag tag,
    size_t *at, struct section_row *row)
{
	while (read_row(sections->bytes, sections->len, at, row))
		if (row->tag == tag)
			return true;
	return false;
}

bool
section_find(const struct state_sections *sections, enum section_tag tag,
    const char *key, struct section_row *row)
{
	for (size_t at = 0; section_next(sections, tag, &at, row);)
		if (strcmp(row->key, key) == 0)
			return true;
	*row = (struct section_row){ 0 };
	return false;
}

/* Returns false if this version does not know the setting or its value. */
static bool
take_setting(struct settings *settings, const struct section_row *row)
{
	const struct setting_row *setting = setting_named(row->key);
	char errmsg[ERRMSG_MAX];

	if (setting != NULL)
		setting_mark_given(setting, settings, true);
	return setting != NULL && setting_is_keyed(setting) &&
	    settings_set_line(settings, row->key, row->value, errmsg) == 0;
}

void
state_read_keyed_settings(struct state *state)
{
	char errmsg[ERRMSG_MAX];
	struct section_row row;
	size_t at = 0;

	SETTING_EACH(setting) {
		setting_mark_given(setting, &state->settings, false);
		if (setting_is_keyed(setting))
			(void)settings_set_line(&state->settings, setting->name,
			    "", errmsg);
	}
	while (section_next(&state->sections, SECTION_SETTINGS, &at, &row))
		(void)take_setting(&state->settings, &row);
	replication_tls_read(state);
}

bool
section_row_is_usable(const struct section_row *row, char *why)
{
	struct settings tried;
	const bool known = row->tag == SECTION_SETTINGS ?
	    take_setting(&tried, row) :
	    row->tag < SECTION_COUNT;

	if (known || !row->required || RULE_OFF("required-row"))
		return true;
	return state_ignored(why,
	    "the cluster uses \"%s\", which needs a newer failoverd", row->key);
}

bool
section_rows_are_usable(const uint8_t *bytes, size_t len, char *why)
{
	struct section_row row;

	for (size_t at = 0; read_row(bytes, len, &at, &row);)
		if (!section_row_is_usable(&row, why))
			return false;
	return true;
}

bool
state_apply_section(struct state *state, const struct command *command,
    uint64_t index, char *why)
{
	const struct section_row *new = &command->u.row;
	const struct state_sections *old = &state->sections;
	struct state_sections next = { 0 };
	struct section_row row;
	struct buf buf;

	(void)index;
	buf_init(&buf, next.bytes, sizeof(next.bytes));
	for (size_t at = 0; read_row(old->bytes, old->len, &at, &row);)
		if ((row.tag != new->tag || strcmp(row.key, new->key) != 0) &&
		    (row.until_us == 0 || row.until_us > command->time_us))
			codec_write(&buf, format_section_row, &row);
	if (new->value[0] != '\0' || new->until_us != 0)
		codec_write(&buf, format_section_row, new);
	if (buf.failed)
		return state_ignored(why,
		    "silences and settings cannot take more than %d bytes "
		    "together; remove some first",
		    SECTIONS_MAX);
	next.len = (uint32_t)buf.len;
	state->sections = next;
	state_read_keyed_settings(state);
	if (new->tag == SECTION_SETTINGS)
		state->version++;
	return true;
}
