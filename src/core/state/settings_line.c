/*
 * settings_line.c - the replicated settings that are a line of text: the
 * commands of backup tools, sync_site, and those of settings_tls.c.
 *
 * What PostgreSQL would refuse or misread is refused here, on whatever version
 * it runs: an unknown "%x" is an error from 16 on and stays as it is before.
 */
#include <stdio.h>
#include <string.h>

#include "core/argv_split.h"
#include "core/settings.h"
#include "core/typed.h"

struct line_row {
	const char *name;
	size_t offset;
	const char *escapes, *help;
};

static const struct line_row rows[] = {
#define X(field, name, escapes, help)					\
	{ name, offsetof(struct settings, field), escapes, help },
	SETTING_LINE_LIST(X)
#undef X
};
#define ROW_COUNT (sizeof(rows) / sizeof(rows[0]))

static const char *
value_of(const struct settings *settings, const struct line_row *row)
{
	return (const char *)settings + row->offset;
}

bool
settings_line(const struct settings *settings, unsigned number,
    struct setting_line *line)
{
	if (number < ROW_COUNT)
		*line = (struct setting_line){ rows[number].name,
			rows[number].help, value_of(settings, &rows[number]), "" };
	else if (number == ROW_COUNT)
		*line = (struct setting_line){ SETTING_SSLMODE,
			"prefer, require, verify-ca or verify-full: TLS between "
			"members", sslmode_name(settings->tls.mode),
			sslmode_name(SSLMODE_PREFER) };
	else if (number == ROW_COUNT + 1)
		*line = (struct setting_line){ SETTING_SSLROOTCERT,
			"root certificate file for replication_sslmode",
			settings->tls.rootcert, "" };
	else if (number == ROW_COUNT + 2)
		*line = (struct setting_line){ SETTING_SYNC_SITE,
			"any or remote: the site of the standbys that commits "
			"wait for", settings->sync_site == SYNC_SITE_REMOTE ?
			"remote" : "any", "any" };
	else
		return false;
	return true;
}

const char *
settings_line_named(const struct settings *settings, const char *name)
{
	struct setting_line line;
	unsigned i;

	for (i = 0; settings_line(settings, i, &line); i++)
		if (strcmp(line.name, name) == 0)
			return line.value;
	return NULL;
}

static int
check_escapes(const struct line_row *row, const char *value, char *errmsg)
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
check_words(const struct line_row *row, const char *value, char *errmsg)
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
check_line(const struct line_row *row, const char *value, char *errmsg)
{
	const char *p;

	if (strlen(value) > SETTING_LINE_MAX) {
		snprintf(errmsg, ERRMSG_MAX, "setting \"%s\" must not be "
		    "longer than %d bytes; put the command into a script",
		    row->name, SETTING_LINE_MAX);
		return -1;
	}
	for (p = value; *p != '\0'; p++)
		if ((unsigned char)*p < ' ' || *p == 0x7f) {
			snprintf(errmsg, ERRMSG_MAX, "setting \"%s\" must be "
			    "one line, without control characters", row->name);
			return -1;
		}
	return row->escapes != NULL ? check_escapes(row, value, errmsg) :
	    check_words(row, value, errmsg);
}

static int
set_sync_site(struct settings *settings, const char *value, char *errmsg)
{
	if (value[0] == '\0' || typed_is(value, "any"))
		settings->sync_site = SYNC_SITE_ANY;
	else if (typed_is(value, "remote"))
		settings->sync_site = SYNC_SITE_REMOTE;
	else {
		snprintf(errmsg, ERRMSG_MAX, "setting \"" SETTING_SYNC_SITE
		    "\" cannot be \"%.64s\"; expected any or remote", value);
		return -1;
	}
	return 0;
}

int
settings_set_line(struct settings *settings, const char *name,
    const char *value, char *errmsg)
{
	char *field;
	size_t i;

	if (strcmp(name, SETTING_SYNC_SITE) == 0)
		return set_sync_site(settings, value, errmsg);
	if (strcmp(name, SETTING_SSLMODE) == 0)
		return replication_tls_set_mode(&settings->tls, value, errmsg);
	if (strcmp(name, SETTING_SSLROOTCERT) == 0)
		return replication_tls_set_rootcert(&settings->tls, value,
		    errmsg);
	for (i = 0; i < ROW_COUNT; i++) {
		if (strcmp(rows[i].name, name) != 0)
			continue;
		if (check_line(&rows[i], value, errmsg) != 0)
			return -1;
		field = (char *)settings + rows[i].offset;
		memset(field, 0, SETTING_LINE_MAX + 1);
		memcpy(field, value, strlen(value));
		return 0;
	}
	snprintf(errmsg, ERRMSG_MAX, "there is no setting \"%.64s\"", name);
	return -1;
}

int
settings_check_lines(const struct settings *settings, char *errmsg)
{
	size_t i;

	for (i = 0; i < ROW_COUNT; i++)
		if (check_line(&rows[i], value_of(settings, &rows[i]),
		    errmsg) != 0)
			return -1;
	if (settings->sync_site == SYNC_SITE_REMOTE &&
	    settings->durability == DURABILITY_ASYNC) {
		snprintf(errmsg, ERRMSG_MAX, "sync_site cannot be remote while "
		    "durability is async, because commits then wait for no "
		    "standby");
		return -1;
	}
	return 0;
}

/*
 * What is stored when the operator gives a setting that value.  The agent learns
 * `detect` and `hang` only while they have their defaults (pace.h), and the state
 * has no place for whether a value was given.  So a default that is given
 * becomes a millisecond more, which agents of every version wait for in full.
 */
static int64_t
as_set(const char *name, int64_t value)
{
	struct setting_info info;
	unsigned i;

	if (strcmp(name, "detect") != 0 && strcmp(name, "hang") != 0)
		return value;
	for (i = 0; settings_info(i, &info); i++)
		if (strcmp(info.name, name) == 0 && info.def == value)
			return value + 1;
	return value;
}

int
settings_set_text(struct settings *settings, const char *typed,
    const char *text, char *errmsg)
{
	char name[64], bare[SETTING_LINE_MAX + 64];
	int64_t number;

	typed_key(typed, name, sizeof(name));
	/* Longer ones are refused below, as they are. */
	if (strlen(text) < sizeof(bare)) {
		strcpy(bare, text);
		text = typed_bare(bare);
	}
	if (settings_line_named(settings, name) != NULL)
		return settings_set_line(settings, name, text, errmsg);
	if (settings_parse(name, text, &number, errmsg) != 0)
		return -1;
	return settings_set(settings, name, as_set(name, number), errmsg);
}
