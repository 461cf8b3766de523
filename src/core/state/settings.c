/*
 * settings.c - the replicated settings: one table, its texts and its rules.
 *
 * What PostgreSQL would refuse or misread is refused here, on whatever version
 * it runs: an unknown "%x" is an error from 16 on and stays as it is before.
 */
#include "core/settings.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "core/argv_split.h"
#include "core/mutant.h"
#include "core/schedule.h"
#include "core/state.h"
#include "core/texts.h"
#include "core/typed.h"
#include "core/window.h"

/* ---- the table ---- */

static int
check_escapes(const struct setting_row *row, const char *value, char *errmsg)
{
	const char *p;

	for (p = strchr(value, '%'); p != NULL; p = strchr(p + 2, '%'))
		if (p[1] == '\0' || (p[1] != '%' &&
		    strchr(row->escapes, p[1]) == NULL)) {
			snprintf(errmsg, ERRMSG_MAX, "setting \"%s\" contains "
			    "\"%%%.1s\", which is not a valid placeholder; "
			    "write \"%%\" as \"%%%%\"", row->name,
			    p + 1);
			return -1;
		}
	return 0;
}

static int
check_words(const struct setting_row *row, const char *value, char *errmsg)
{
	char why[ERRMSG_MAX];
	struct words words;

	if (value[0] == '\0' || words_split(value, &words, why) == 0)
		return 0;
	snprintf(errmsg, ERRMSG_MAX, "setting \"%s\" is not a valid command: "
	    "%.200s",
	    row->name, why);
	return -1;
}

static int
check_path(const struct setting_row *row, const char *value, char *errmsg)
{
	if (value[0] != '~')
		return 0;
	snprintf(errmsg, ERRMSG_MAX, "setting \"%s\" must be a path without a "
	    "leading \"~\"", row->name);
	return -1;
}

bool
settings_next_name(const char **list, char name[ADDRESS_MAX_LEN + 1])
{
	const char *begin = *list + strspn(*list, ", ");

	*list = begin + strcspn(begin, ", ");
	snprintf(name, ADDRESS_MAX_LEN + 1, "%.*s", (int)(*list - begin), begin);
	return name[0] != '\0';
}

static bool
is_host(const char *name)
{
	struct in6_addr address;
	size_t len;

	if (name[strspn(name, "*.0123456789")] == '\0')
		return inet_pton(AF_INET, name, &address) == 1;
	if (strchr(name, ':') != NULL || strlen(name) > 253)
		return inet_pton(AF_INET6, name, &address) == 1;
	for (name += text_starts(name, "*.") ? 2 : 0;; name += len + 1) {
		len = strspn(name, "abcdefghijklmnopqrstuvwxyz"
		    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_");
		if (len == 0 || len > 63)
			return false;
		if (name[len] != '.')
			return name[len] == '\0';
	}
}

static int
check_hosts(const struct setting_row *row, const char *value, char *errmsg)
{
	char name[ADDRESS_MAX_LEN + 1];

	for (unsigned count = 1; settings_next_name(&value, name); count++)
		if (!is_host(name) || count > SERVER_NAMES_MAX) {
			snprintf(errmsg, ERRMSG_MAX, "setting \"%s\" cannot "
			    "have \"%s\"; expected up to %d host names or IP "
			    "addresses, without ports and separated by commas",
			    row->name, name, SERVER_NAMES_MAX);
			return -1;
		}
	return 0;
}

static int
check_schedule(const struct setting_row *row, const char *value, char *errmsg)
{
	struct schedule schedule;

	if (value[0] == '\0' || schedule_parse(value, &schedule) == 0)
		return 0;
	snprintf(errmsg, ERRMSG_MAX, "setting \"%s\" cannot be \"%.64s\"; "
	    "expected a time such as 02:00 or \"Sat 02:00\", or off", row->name,
	    value);
	return -1;
}

static int
check_window(const struct setting_row *row, const char *value, char *errmsg)
{
	struct window window;

	(void)row;
	return window_parse(value, &window, errmsg);
}

/* The values of a row.  Numbers have a default, a minimum and a maximum. */
#define MS(d, a, b)	.unit = "ms", .def = (d), .min = (a), .max = (b)
#define BYTES(d, a, b)	.unit = "bytes", .def = (d), .min = (a), .max = (b)
#define COUNT(d, a, b)	.unit = "", .def = (d), .min = (a), .max = (b)
#define WORDS(d, ...)	.words = { __VA_ARGS__ }, COUNT(d, 0,		\
	    sizeof((const char *[]){ __VA_ARGS__ }) / sizeof(char *) - 1)
#define AUTO(member, ...)	\
	    .given_offset = offsetof(struct settings, member), __VA_ARGS__
#define SHELL(letters)	.is_command = true, .check = check_escapes,	\
	    .escapes = (letters)
#define PROGRAM		.is_command = true, .check = check_words
#define PATH		.check = check_path
#define HOSTS		.check = check_hosts
#define SCHEDULE(d)	.unset = (d), .check = check_schedule
#define WINDOW		.unset = "off", .check = check_window

const struct setting_row setting_rows[] = {
#define X(type, field, name, storage, values, help)			\
	{ name, help, offsetof(struct settings, field),			\
	    sizeof(((struct settings *)NULL)->field), storage, values },
	SETTING_LIST(X)
#undef X
	{ .name = NULL }
};

const struct setting_row *
setting_named(const char *name)
{
	SETTING_EACH(row)
		if (strcmp(row->name, name) == 0)
			return row;
	return NULL;
}

bool
setting_is_keyed(const struct setting_row *row)
{
	return row->storage <= SETTING_OPTIONAL;
}

bool
setting_is_line(const struct setting_row *row)
{
	return row->unit == NULL || row->storage > 1;
}

/* ---- reading values ---- */

static const void *
value_of(const struct setting_row *row, const struct settings *settings)
{
	return (const char *)settings + row->offset;
}

int64_t
setting_number(const struct setting_row *row, const struct settings *settings)
{
	if (row->unit == NULL)
		return 0;
	return row->size == 1 ? *(const uint8_t *)value_of(row, settings) :
	    *(const int64_t *)value_of(row, settings);
}

bool
setting_is_given(const struct setting_row *row, const struct settings *settings)
{
	return row->given_offset != 0 &&
	    *(const bool *)((const char *)settings + row->given_offset);
}

void
setting_mark_given(const struct setting_row *row, struct settings *settings,
    bool is_given)
{
	if (row->given_offset != 0)
		*(bool *)((char *)settings + row->given_offset) = is_given;
}

bool
setting_is_default(const struct setting_row *row,
    const struct settings *settings)
{
	return row->unit == NULL ? strcmp(value_of(row, settings), "") == 0 :
	    setting_number(row, settings) == row->def &&
	    !setting_is_given(row, settings);
}

bool
setting_needs_row(const struct setting_row *row,
    const struct settings *settings)
{
	return !setting_is_default(row, settings) && (setting_is_keyed(row) ||
	    (row->unit != NULL && setting_number(row, settings) == row->def));
}

bool
setting_differs(const struct setting_row *row, const struct settings *a,
    const struct settings *b)
{
	return row->unit == NULL ?
	    strcmp(value_of(row, a), value_of(row, b)) != 0 :
	    setting_number(row, a) != setting_number(row, b) ||
	    setting_is_default(row, a) != setting_is_default(row, b);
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

static const char *
word_of(const struct setting_row *row, int64_t value)
{
	return row != NULL && value >= 0 && value <= row->max ?
	    row->words[value] : "unknown";
}

const char *
settings_format(const char *name, int64_t value,
    char text[SETTING_TEXT_MAX])
{
	const struct setting_row *row = setting_named(name);

	if (row == NULL || row->unit == NULL)
		return row != NULL && row->unset != NULL ? row->unset : "";
	return row->words[0] != NULL ? word_of(row, value) :
	    settings_format_unit(row->unit, value, text);
}

const char *
setting_text(const struct setting_row *row, const struct settings *settings,
    char text[SETTING_TEXT_MAX])
{
	if (row->unset != NULL && setting_is_default(row, settings))
		return row->unset;
	if (row->given_offset != 0 && setting_is_default(row, settings))
		return "auto";
	return row->unit == NULL ? value_of(row, settings) :
	    settings_format(row->name, setting_number(row, settings), text);
}

const char *
durability_name(int64_t durability)
{
	return word_of(setting_named("durability"), durability);
}

const char *
sslmode_name(unsigned mode)
{
	return word_of(setting_named(SETTING_SSLMODE), mode);
}

uint32_t
settings_level(const struct settings *settings)
{
	int level = 1;

	SETTING_EACH(row) {
		if (setting_is_default(row, settings))
			continue;
		if (setting_needs_row(row, settings))
			return LEVEL_RECOVERY;
		if (row->storage > level)
			level = row->storage;
	}
	return (uint32_t)level;
}

/* ---- changing values ---- */

static const struct setting_row *
find_number(const char *name, char *errmsg)
{
	const struct setting_row *row = setting_named(name);

	if (row != NULL && row->unit != NULL)
		return row;
	snprintf(errmsg, ERRMSG_MAX, "there is no setting \"%.64s\"", name);
	return NULL;
}

int
settings_parse(const char *name, const char *text, int64_t *value,
    char *errmsg)
{
	const struct setting_row *row = find_number(name, errmsg);
	char words[256] = "";
	const char *expected = words;
	int rc = -1;

	*value = 0;
	if (row == NULL)
		return -1;
	for (int64_t i = 0; row->words[0] != NULL && i <= row->max; i++) {
		if (typed_is(text, row->words[i])) {
			*value = i;
			return 0;
		}
		text_join(words, sizeof(words), i < row->max ? ", " : " or ",
		    "%s", row->words[i]);
	}
	if (strcmp(row->unit, "ms") == 0) {
		rc = typed_time(text, 0, value);
		expected = "a time such as 500ms or 2s";
	} else if (strcmp(row->unit, "bytes") == 0) {
		rc = typed_size(text, 1, value);
		expected = "a size such as 16MB";
	} else if (row->words[0] == NULL) {
		rc = typed_number(text, value);
		expected = "a whole number";
	}
	if (rc != 0)
		snprintf(errmsg, ERRMSG_MAX, "setting \"%s\" cannot be "
		    "\"%.64s\"; expected %s%s", name, text,
		    row->given_offset == 0 ? "" :
		    row->words[0] != NULL ? "auto, " : "auto or ", expected);
	return rc;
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

static int
check_line(const struct setting_row *row, const char *value, char *errmsg)
{
	if (strlen(value) >= row->size) {
		snprintf(errmsg, ERRMSG_MAX, "setting \"%s\" must not be "
		    "longer than %zu bytes%s", row->name, row->size - 1,
		    row->is_command ? "; put the command into a script" : "");
		return -1;
	}
	for (const char *p = value; *p != '\0'; p++)
		if ((unsigned char)*p < ' ' || *p == 0x7f) {
			snprintf(errmsg, ERRMSG_MAX, "setting \"%s\" must be "
			    "one line, without control characters", row->name);
			return -1;
		}
	return row->check != NULL ? row->check(row, value, errmsg) : 0;
}

static void
store_number(const struct setting_row *row, struct settings *settings,
    int64_t value)
{
	if (row->size == 1)
		((uint8_t *)settings)[row->offset] = (uint8_t)value;
	else
		memcpy((char *)settings + row->offset, &value, sizeof(value));
}

void
settings_init(struct settings *settings)
{
	memset(settings, 0, sizeof(*settings));
	SETTING_EACH(row)
		if (row->unit != NULL)
			store_number(row, settings, row->def);
}

int
settings_set(struct settings *settings, const char *name, int64_t value,
    char *errmsg)
{
	const struct setting_row *row = find_number(name, errmsg);

	if (row == NULL || check_range(row, value, errmsg) != 0)
		return -1;
	store_number(row, settings, value);
	return 0;
}

int
settings_set_line(struct settings *settings, const char *name,
    const char *line, char *errmsg)
{
	const struct setting_row *row = setting_named(name);
	int64_t value = row != NULL ? row->def : 0;
	const bool is_given = line[0] != '\0' && (row == NULL ||
	    row->given_offset == 0 || !typed_is(line, "auto"));

	if (row != NULL && row->unit == NULL) {
		if (check_line(row, line, errmsg) != 0)
			return -1;
		strncpy((char *)settings + row->offset, line, row->size);
		return 0;
	}
	if ((is_given && settings_parse(name, line, &value, errmsg) != 0) ||
	    settings_set(settings, name, value, errmsg) != 0 || row == NULL)
		return -1;
	setting_mark_given(row, settings, is_given);
	return 0;
}

/*
 * What is stored when the operator gives a setting that value.  The agent learns
 * `detect` and `hang` only while they have their defaults (pace.h), and the state
 * has no place for whether a value was given.  So a default that is given
 * becomes a millisecond more, which agents of every version wait for in full.
 */
static int64_t
as_set(const struct setting_row *row, int64_t value)
{
	return value + (value == row->def && (strcmp(row->name, "detect") == 0 ||
	    strcmp(row->name, "hang") == 0));
}

int
settings_set_text(struct settings *settings, const char *typed,
    const char *text, char *errmsg)
{
	char name[64], bare[SETTING_LINE_MAX + 64];
	const struct setting_row *row = setting_named(typed_key(typed, name,
	    sizeof(name)));
	int64_t number;

	/* Longer ones are refused below, as they are. */
	if (strlen(text) < sizeof(bare)) {
		strcpy(bare, text);
		text = typed_bare(bare);
	}
	if (row == NULL || setting_is_line(row) ||
	    (row->given_offset != 0 && text[0] != '\0'))
		return settings_set_line(settings, name, text, errmsg);
	if (settings_parse(name, text, &number, errmsg) != 0)
		return -1;
	return settings_set(settings, name, as_set(row, number), errmsg);
}

int
replication_tls_set(struct replication_tls *tls, const char *name,
    const char *line, char *errmsg)
{
	struct settings settings = { .tls = *tls };
	const int rc = settings_set_line(&settings, name, line, errmsg);

	*tls = settings.tls;
	return rc;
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

/* ---- rules ---- */

/* No rule here may involve a keyed setting, which some agents do not know. */
int
settings_check(const struct settings *settings, char *errmsg)
{
	SETTING_EACH(row)
		if (!setting_is_keyed(row) && (row->unit == NULL ?
		    check_line(row, value_of(row, settings), errmsg) :
		    check_range(row, setting_number(row, settings), errmsg)) != 0)
			return -1;
	if (settings->sync_site == SYNC_SITE_REMOTE &&
	    settings->durability == DURABILITY_ASYNC) {
		snprintf(errmsg, ERRMSG_MAX, "sync_site cannot be remote while "
		    "durability is async, because commits then wait for no "
		    "standby");
		return -1;
	}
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

/*
 * Returns the length of a command within quotes, and with the longest path in
 * the place of each placeholder.  That is the path of a backup history file.
 */
static size_t
filled_length(const char *command)
{
	size_t len = 0;

	for (const char *p = command; *p != '\0'; p++)
		if (*p == '%')
			len += *++p == '%' ? 1U : 47U;
		else
			len += *p == '\'' ? 4U : 1U;
	return len;
}

int
settings_check_commands(const struct settings *settings, unsigned pg_major,
    char *errmsg)
{
	const size_t most = pg_major < 16 ? FILLED_15_MAX : FILLED_MAX;

	SETTING_EACH(row) {
		const char *command = value_of(row, settings);

		if (row->escapes == NULL || strlen(command) <= SHORT_LINE_MAX ||
		    filled_length(command) <= most)
			continue;
		snprintf(errmsg, ERRMSG_MAX, "setting \"%s\" takes %zu bytes "
		    "with its file names filled in, but with PostgreSQL %u the "
		    "limit is %zu; put the command into a script", row->name,
		    filled_length(command), pg_major, most);
		return -1;
	}
	return 0;
}

bool
replication_tls_asks_more(const struct replication_tls *now,
    const struct replication_tls *wanted)
{
	if (RULE_OFF("tls-tried-first"))
		return false;
	if (wanted->mode > now->mode)
		return true;
	if (wanted->mode == SSLMODE_PREFER ||
	    (wanted->mode == SSLMODE_REQUIRE && wanted->rootcert[0] == '\0'))
		return false;
	return strcmp(now->rootcert, wanted->rootcert) != 0;
}

/*
 * A stricter replication_sslmode or sync_site depends on the other settings, so
 * it comes last, and a weaker one first.  Texts precede numbers, because the
 * state may still refuse them.
 */
static int
turn_of(const struct setting_row *row, const struct settings *now,
    const struct settings *wanted)
{
	if (row->unit == NULL)
		return 1;
	if (!setting_is_line(row))
		return 2;
	return setting_number(row, wanted) < setting_number(row, now) ? 0 : 3;
}

const struct setting_row *
settings_next_change(const struct settings *now, const struct settings *wanted)
{
	const struct setting_row *next = NULL;
	char errmsg[ERRMSG_MAX];

	SETTING_EACH(row) {
		struct settings tried = *now;

		memcpy((char *)&tried + row->offset, value_of(row, wanted),
		    row->size);
		if (setting_differs(row, now, wanted) &&
		    settings_check(&tried, errmsg) == 0 && (next == NULL ||
		    turn_of(row, now, wanted) < turn_of(next, now, wanted)))
			next = row;
	}
	return next;
}
