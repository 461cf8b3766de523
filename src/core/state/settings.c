/*
 * settings.c - the replicated settings: one table, its texts and its rules.
 */
#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "core/settings.h"
#include "core/typed.h"

struct setting_row {
	const char *name;
	size_t offset;
	int64_t def, min, max;
	const char *unit, *help;
};

static const struct setting_row rows[] = {
#define X(field, name, def, min, max, unit, help)			\
	{ name, offsetof(struct settings, field), def, min, max, unit,	\
	    help },
	SETTING_LIST(X)
#undef X
};
#define ROW_COUNT (sizeof(rows) / sizeof(rows[0]))

static int64_t *
field(struct settings *settings, const struct setting_row *row)
{
	return (int64_t *)(void *)((char *)settings + row->offset);
}

static const int64_t *
value_of(const struct settings *settings, const struct setting_row *row)
{
	return (const int64_t *)(const void *)((const char *)settings +
	    row->offset);
}

static const struct setting_row *
find_row(const char *name, char *errmsg)
{
	size_t i;

	for (i = 0; i < ROW_COUNT; i++)
		if (strcmp(rows[i].name, name) == 0)
			return &rows[i];
	snprintf(errmsg, ERRMSG_MAX, "there is no setting \"%s\"", name);
	return NULL;
}

void
settings_init(struct settings *settings)
{
	size_t i;

	memset(settings, 0, sizeof(*settings));
	for (i = 0; i < ROW_COUNT; i++)
		*field(settings, &rows[i]) = rows[i].def;
}

const char *
durability_name(int64_t durability)
{
	switch (durability) {
	case DURABILITY_REQUIRED:
		return "required";
	case DURABILITY_PREFERRED:
		return "preferred";
	case DURABILITY_ASYNC:
		return "async";
	default:
		return "unknown";
	}
}

static const struct {
	const char *name, *word;
	int64_t value;
} words[] = {
	{ "durability", "required", DURABILITY_REQUIRED },
	{ "durability", "preferred", DURABILITY_PREFERRED },
	{ "durability", "async", DURABILITY_ASYNC },
	{ "on_crash", "auto", ON_CRASH_AUTO },
	{ "on_crash", "restart", ON_CRASH_RESTART },
	{ "on_crash", "failover", ON_CRASH_FAILOVER },
	{ "failover_wait", "seal", FAILOVER_WAIT_SEAL },
	{ "failover_wait", "lease", FAILOVER_WAIT_LEASE },
	{ "reclone", "automatic", RECLONE_AUTOMATIC },
	{ "reclone", "ask", RECLONE_ASK },
};
#define WORD_COUNT (sizeof(words) / sizeof(words[0]))

/* Words that stand for numbers; -1 = this setting takes no other words. */
static int
parse_word(const char *name, const char *text, int64_t *value)
{
	bool takes_words = false;
	size_t i;

	for (i = 0; i < WORD_COUNT; i++) {
		if (strcmp(words[i].name, name) != 0)
			continue;
		takes_words = true;
		if (typed_is(text, words[i].word)) {
			*value = words[i].value;
			return 1;
		}
	}
	return takes_words ? -1 : 0;
}

int
settings_parse_unit(const char *unit, const char *text, int64_t *value)
{
	if (strcmp(unit, "ms") == 0)
		return typed_time(text, 0, value);
	if (strcmp(unit, "bytes") == 0)
		return typed_size(text, 1, value);
	return typed_number(text, value);
}

static const struct {
	const char *name;
	int64_t detect_ms, lease_ms, hang_ms;
} profiles[] = {
	{ "lan", 1500, 5000, 5000 },
	{ "cloud", 4000, 15000, 20000 },
};

int
settings_set_profile(struct settings *settings, const char *name,
    char *errmsg)
{
	size_t i;

	for (i = 0; i < sizeof(profiles) / sizeof(profiles[0]); i++) {
		if (!typed_is(name, profiles[i].name))
			continue;
		settings->detect_ms = profiles[i].detect_ms;
		settings->lease_ms = profiles[i].lease_ms;
		settings->hang_ms = profiles[i].hang_ms;
		return 0;
	}
	snprintf(errmsg, ERRMSG_MAX, "there is no profile \"%.64s\"; the "
	    "profiles are lan and cloud", name);
	return -1;
}

/* "required, preferred or async" */
static void
list_words(const char *name, char *text, size_t size)
{
	size_t i, len = 0;

	text[0] = '\0';
	for (i = 0; i < WORD_COUNT; i++) {
		if (strcmp(words[i].name, name) != 0)
			continue;
		len += (size_t)snprintf(text + len, size - len, "%s%s",
		    len == 0 ? "" : i + 1 < WORD_COUNT &&
		    strcmp(words[i + 1].name, name) == 0 ? ", " : " or ",
		    words[i].word);
	}
}

int
settings_parse(const char *name, const char *text, int64_t *value,
    char *errmsg)
{
	const struct setting_row *row = find_row(name, errmsg);
	char taken[64];
	int word;

	*value = 0;
	if (row == NULL)
		return -1;
	word = parse_word(name, text, value);
	if (word > 0)
		return 0;
	if (word < 0 || settings_parse_unit(row->unit, text, value) != 0) {
		list_words(name, taken, sizeof(taken));
		snprintf(errmsg, ERRMSG_MAX,
		    "setting \"%s\" cannot be \"%.64s\"; expected %s",
		    name, text, word < 0 ? taken :
		    strcmp(row->unit, "ms") == 0 ? "a time such as 500ms or 2s" :
		    strcmp(row->unit, "bytes") == 0 ? "a size such as 16MB" :
		    "a whole number");
		return -1;
	}
	return 0;
}

static int
check_range(const struct setting_row *row, int64_t value, char *errmsg)
{
	if (value >= row->min && value <= row->max)
		return 0;
	snprintf(errmsg, ERRMSG_MAX,
	    "setting \"%s\" must be between %lld and %lld%s%s, not %lld",
	    row->name, (long long)row->min, (long long)row->max,
	    row->unit[0] != '\0' ? " " : "", row->unit, (long long)value);
	return -1;
}

int
settings_set(struct settings *settings, const char *name, int64_t value,
    char *errmsg)
{
	const struct setting_row *row = find_row(name, errmsg);

	if (row == NULL)
		return -1;
	if (check_range(row, value, errmsg) != 0)
		return -1;
	*field(settings, row) = value;
	return 0;
}

int
settings_check(const struct settings *settings, char *errmsg)
{
	size_t i;

	for (i = 0; i < ROW_COUNT; i++)
		if (check_range(&rows[i], *value_of(settings, &rows[i]),
		    errmsg) != 0)
			return -1;
	if (settings_check_lines(settings, errmsg) != 0)
		return -1;
	if (settings->detect_ms < 2 * settings->heartbeat_ms) {
		snprintf(errmsg, ERRMSG_MAX,
		    "detect (%lld ms) must be at least two heartbeats (%lld ms)",
		    (long long)settings->detect_ms,
		    (long long)settings->heartbeat_ms);
		return -1;
	}
	if (settings->lease_ms < settings->detect_ms) {
		snprintf(errmsg, ERRMSG_MAX,
		    "lease (%lld ms) must not be shorter than detect (%lld ms)",
		    (long long)settings->lease_ms,
		    (long long)settings->detect_ms);
		return -1;
	}
	if (settings->election_ms < 3 * settings->heartbeat_ms) {
		snprintf(errmsg, ERRMSG_MAX, "election (%lld ms) must be at "
		    "least three heartbeats (%lld ms)",
		    (long long)settings->election_ms,
		    (long long)settings->heartbeat_ms);
		return -1;
	}
	return 0;
}

bool
settings_info(unsigned number, struct setting_info *info)
{
	if (number >= ROW_COUNT)
		return false;
	info->name = rows[number].name;
	info->unit = rows[number].unit;
	info->help = rows[number].help;
	info->def = rows[number].def;
	info->min = rows[number].min;
	info->max = rows[number].max;
	return true;
}

int64_t
settings_value(const struct settings *settings, unsigned number)
{
	assert(number < ROW_COUNT);
	return *value_of(settings, &rows[number]);
}

const char *
settings_format(const char *name, int64_t value,
    char text[SETTING_TEXT_MAX])
{
	char errmsg[ERRMSG_MAX];
	const struct setting_row *row = find_row(name, errmsg);
	size_t i;

	for (i = 0; i < WORD_COUNT; i++)
		if (strcmp(words[i].name, name) == 0 &&
		    words[i].value == value) {
			snprintf(text, SETTING_TEXT_MAX, "%s", words[i].word);
			return text;
		}
	return settings_format_unit(row != NULL ? row->unit : "", value,
	    text);
}

const char *
settings_format_unit(const char *unit, int64_t value,
    char text[SETTING_TEXT_MAX])
{
	static const struct { const char *name; int64_t factor; } units[] = {
		{ "GB", 1024 * 1024 * 1024 }, { "MB", 1024 * 1024 },
		{ "kB", 1024 }, { "B", 1 }
	};
	int64_t factor = 1;
	size_t i;

	if (strcmp(unit, "ms") == 0 && value > 0 && value % 3600000 == 0) {
		factor = 3600000;
		unit = "h";
	} else if (strcmp(unit, "ms") == 0 && value > 0 && value % 1000 == 0) {
		factor = 1000;
		unit = "s";
	}
	for (i = 0; strcmp(unit, "bytes") == 0 &&
	    i < sizeof(units) / sizeof(units[0]); i++)
		if (value % units[i].factor == 0 && value != 0) {
			factor = units[i].factor;
			unit = units[i].name;
			break;
		}
	if (strcmp(unit, "bytes") == 0)
		unit = "";
	snprintf(text, SETTING_TEXT_MAX, "%lld%s", (long long)(value /
	    factor), unit);
	return text;
}

int
settings_next_change(const struct settings *now,
    const struct settings *wanted, const char **name, int64_t *value)
{
	struct settings tried;
	char errmsg[ERRMSG_MAX];
	bool equal = true;
	size_t i;

	for (i = 0; i < ROW_COUNT; i++) {
		*value = *value_of(wanted, &rows[i]);
		if (*value == *value_of(now, &rows[i]))
			continue;
		equal = false;
		tried = *now;
		*field(&tried, &rows[i]) = *value;
		if (settings_check(&tried, errmsg) == 0) {
			*name = rows[i].name;
			return 1;
		}
	}
	return equal ? 0 : -1;
}
