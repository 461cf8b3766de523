/*
 * pgbackrest_conf.h - an existing configuration of pgBackRest, read by the rules
 * of its src/config/parse.c and src/common/ini.c.
 */
#ifndef FAILOVERD_PGBACKREST_CONF_H
#define FAILOVERD_PGBACKREST_CONF_H

#include <jansson.h>

/* One NAME=VALUE line. */
struct pgbackrest_option {
	const char *file;
	size_t line;
	const char *stanza;	/* of its section; "global" for [global] */
	const char *command;	/* of its section; "" = all commands */
	const char *written;	/* the name as it stands in the file */
	const char *name;	/* today's name, without "repoN-" */
	unsigned repo;		/* that N; 0 = not an option of a repository */
	const char *value;
};

struct pgbackrest_conf {
	struct pgbackrest_option *options;	/* in the order of the files */
	size_t count;
	json_t *stanzas;	/* an object whose keys are their names */
	json_t *warnings;	/* strings, about sources that were not read */
	json_t *strings;	/* owns the text of the options */
};

void	pgbackrest_conf_init(struct pgbackrest_conf *conf);
void	pgbackrest_conf_free(struct pgbackrest_conf *conf);

/* Adds the lines of one file (see text_lines.h).  -1 with errmsg. */
int	pgbackrest_conf_parse(struct pgbackrest_conf *conf, const char *file,
	    const json_t *lines, char *errmsg);
/*
 * Adds a file, or the pgbackrest.conf of a directory, and the files of the
 * conf.d that belongs to it.  -1 with errmsg.
 */
int	pgbackrest_conf_read(struct pgbackrest_conf *conf, const char *path,
	    char *errmsg);

/*
 * The line from which a command takes an option, or NULL.  The sections count
 * in this order: [STANZA:COMMAND], [STANZA], [global:COMMAND], [global].  Of an
 * option that is repeated in its section, the first line is returned.
 */
const struct pgbackrest_option *pgbackrest_conf_find(
	    const struct pgbackrest_conf *conf, const char *stanza,
	    const char *command, unsigned repo, const char *name);

/* Today's name for an option of a repository, both without "repoN-". */
const char *pgbackrest_conf_current_name(const char *name);

#endif
