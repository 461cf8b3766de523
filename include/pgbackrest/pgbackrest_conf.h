/*
 * pgbackrest_conf.h - reads an existing pgBackRest configuration, following the
 * rules of pgBackRest's src/config/parse.c and src/common/ini.c.
 */
#ifndef FAILOVERD_PGBACKREST_CONF_H
#define FAILOVERD_PGBACKREST_CONF_H

#include <jansson.h>

/* One NAME=VALUE line of a pgBackRest configuration file. */
struct pgbackrest_option {
	const char *file;
	size_t line;
	const char *stanza;  /* stanza of the section, or "global" */
	const char *command; /* command of the section; "" = all commands */
	const char *written; /* option name as written in the file */
	/* non-deprecated option name, without "repoN-" */
	const char *name;
	/* N of "repoN-"; 0 if not a repository option */
	unsigned repo;
	const char *value;
};

struct pgbackrest_conf {
	/* all options, in the order in which they were read */
	struct pgbackrest_option *options;
	size_t count;
	json_t *stanzas; /* object whose keys are the stanza names */
	/* messages about configuration sources that were not read */
	json_t *warnings;
	json_t *strings; /* owns the strings that the options point to */
};

void pgbackrest_conf_init(struct pgbackrest_conf *conf);
void pgbackrest_conf_free(struct pgbackrest_conf *conf);

/*
 * Parses the lines of one file (see text_lines.h) and adds its options to conf.
 * Returns 0, or -1 with errmsg set.
 */
int pgbackrest_conf_parse(struct pgbackrest_conf *conf, const char *file,
    const json_t *lines, char *errmsg);
/*
 * Reads the file at path, or pgbackrest.conf if path is a directory, and then
 * the files in the corresponding conf.d.  Returns 0, or -1 with errmsg set.
 */
int pgbackrest_conf_read(struct pgbackrest_conf *conf, const char *path,
    char *errmsg);

/*
 * Returns the line that sets an option for the given pgBackRest command, or
 * NULL.  The sections are searched in this order: [STANZA:COMMAND], [STANZA],
 * [global:COMMAND], [global].  If the option is repeated in its section, the
 * first line is returned.
 */
const struct pgbackrest_option *pgbackrest_conf_find(
    const struct pgbackrest_conf *conf, const char *stanza, const char *command,
    unsigned repo, const char *name);

/*
 * Maps a deprecated name of a repository option to the current name.  Neither
 * name has the "repoN-" prefix.
 */
const char *pgbackrest_conf_current_name(const char *name);

#endif
