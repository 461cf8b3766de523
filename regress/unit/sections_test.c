/*
 * sections_test.c - tagged sections, keyed settings and long texts.
 */
#include "cluster.h"

#define UNKNOWN_TAG 200

static char errmsg[ERRMSG_MAX];

static void
start(uint32_t level)
{
	cluster_start(3);
	w.state.level = level;
}

static bool
put(struct section_row row)
{
	struct command c = command_of(CMD_SECTION);

	c.u.row = row;
	return apply(&c);
}

static const char *
rows_of(unsigned tag)
{
	static char text[256];
	struct section_row row;
	size_t len = 0;

	text[0] = '\0';
	/* A later release may store a tag that this one lacks. */
	/* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange) */
	for (size_t at = 0; section_next(&w.state.sections, tag, &at, &row);)
		len += (size_t)snprintf(text + len, sizeof(text) - len,
		    "%.20s=%.20s;", row.key, row.value);
	return text;
}

static bool
survives_snapshot(void)
{
	static uint8_t bytes[SNAPSHOT_MAX];
	struct reader reader;
	struct buf buf;

	buf_init(&buf, bytes, sizeof(bytes));
	state_encode(&w.state, &buf);
	reader_init(&reader, bytes, buf.len);
	return state_decode_at(&w.state, LEVEL_NEWEST, &reader, errmsg) == 0;
}

static void
test_rows(void)
{
	struct section_row row = { UNKNOWN_TAG, false, 0, "a", "1" };
	unsigned count = 0;

	start(LEVEL_UPGRADE);
	ok(!put(row), "a row needs level 8");
	start(LEVEL_RECOVERY);
	put(row);
	put((struct section_row){ UNKNOWN_TAG, false, 1, "expired", "" });
	put((struct section_row){ UNKNOWN_TAG, false, INT64_MAX, "b", "2" });
	put((struct section_row){ UNKNOWN_TAG, false, 0, "a", "3" });
	put((struct section_row){ SECTION_SILENCES, false, 0, "a", "4" });
	ok(survives_snapshot(), "an unknown section is passed on");
	is_text(rows_of(UNKNOWN_TAG), "b=2;a=3;", "without the old rows");
	put((struct section_row){ UNKNOWN_TAG, false, 0, "a", "" });
	is_text(rows_of(UNKNOWN_TAG), "b=2;", "an empty row removes its key");
	is_text(rows_of(SECTION_SILENCES), "a=4;", "in its own section");
	memset(row.value, 'x', SECTION_VALUE_MAX);
	for (row.key[0] = 'c'; put(row); row.key[0]++)
		count++;
	is_int(count, 7, "a row that does not fit is refused");
	row.key[0] = 'c';
	ok(put(row) && survives_snapshot(), "but one can still be replaced");
}

static void
test_required(void)
{
	static const struct section_row rows[] = {
		{ UNKNOWN_TAG, true, 0, "section", "1" },
		{ SECTION_SETTINGS, true, 0, "colour", "red" },
		{ SECTION_SETTINGS, true, 0, "events_kept", "all" },
		{ SECTION_SETTINGS, true, 0, "lease", "9s" },
	};

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct section_row row = rows[i];

		start(LEVEL_RECOVERY);
		ok(!put(row) && w.unknown, "a required %s stops the agent",
		    row.key);
		row.required = false;
		ok(put(row) && survives_snapshot() &&
			w.state.sections.len > 0 &&
			w.state.settings.events_kept == 5000 &&
			w.state.settings.lease_ms == 5000,
		    "an optional one is only kept");
		w.state.sections.bytes[1] = 1;
		ok(!survives_snapshot() && strstr(errmsg, row.key) != NULL,
		    "a snapshot that requires it is refused");
	}
}

static void
test_keyed_setting(void)
{
	struct command c = { .type = CMD_BOOTSTRAP };
	struct settings wanted;

	state_init(&w.state);
	settings_init(&wanted);
	command_set_settings(&c, &wanted, NULL);
	is_int(command_level(&c), 1, "the defaults need no level");
	wanted.events_kept = 777;
	command_set_settings(&c, &wanted, NULL);
	ok(apply(&c) && survives_snapshot(), "init takes a keyed setting");
	is_int(w.state.settings.events_kept, 777, "which is in force");
	ok(!set_setting("events_kept", 888), "only its row can change it");
	settings_init(&wanted);
	command_set_setting(&c, setting_named("events_kept"), &wanted, &wanted);
	ok(apply(&c) && w.state.sections.len == 0, "a default takes no room");
	is_int(w.state.settings.events_kept, 5000, "and is in force");
}

/* Stored entries that create a cluster must give it the level that they gave it. */
static void
test_long_texts(void)
{
	static struct command c;
	struct settings *const settings = &c.u.bootstrap.settings;
	char *const texts[] = { settings->archive_command,
		settings->restore_command, settings->clone_command };

	for (size_t i = 0; i < sizeof(texts) / sizeof(texts[0]); i++)
		for (size_t len = 263; len <= 264; len++) {
			c = (struct command){ .type = CMD_BOOTSTRAP };
			memset(texts[i], 'x', len);
			ok(command_level(&c) ==
				(len == 263 ? 1 : LEVEL_RECOVERY),
			    "the first level with a command of %zu bytes", len);
		}
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_rows();
	test_required();
	test_keyed_setting();
	test_long_texts();
	return done_testing();
}
