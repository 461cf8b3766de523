/*
 * repository_conf.h - a repository as JSON, its secret, and the configuration
 * that pgBackRest gets for it.
 */
#ifndef FAILOVERD_REPOSITORY_CONF_H
#define FAILOVERD_REPOSITORY_CONF_H

#include <jansson.h>

#include "core/repository.h"
#include "lib/conf.h"

/* A secret is its values, one a line, in the order of their names. */
#define REPOSITORY_SECRET_MAX	8192
#define REPOSITORY_KEY		"cipher-pass"
/* By number from 0 on; NULL behind the last. */
const char *repository_secret_name(unsigned number);
bool	repository_is_secret(const char *option);
/* values {NAME: VALUE} take the place of those in secret.  -1 with errmsg. */
int	repository_secret_merge(char secret[REPOSITORY_SECRET_MAX],
	    const json_t *values, char *errmsg);

/* May it be given, by that name without "repo1-"? */
bool	repository_is_option(const char *option);
/* Whether such an option has no "repo1-" in pgBackRest. */
bool	repository_is_global_option(const char *option);
/* Whether it can have several values, which are an array in JSON. */
bool	repository_is_list_option(const char *option);
/* Adds a value to a list option; replaces the value of any other option. */
void	repository_add_option(json_t *options, const char *name,
	    const char *value);
/* The defaults that failoverd adds to these options; the caller owns them. */
json_t	*repository_defaults(const json_t *options);

/* The caller owns it. */
json_t	*repository_spec_json(const struct repository_spec *spec);
/* -1 with errmsg: a value is too long, or none. */
int	repository_spec_read(const json_t *object, struct repository_spec *spec,
	    char *errmsg);

/*
 * For the node of conf; to be freed, NULL with errmsg.  by_ssh: a host in the
 * place is no member.
 */
char	*repository_conf_text(const struct repository_spec *spec,
	    const char *secret, const struct conf *conf, bool by_ssh,
	    char *errmsg);

#endif
