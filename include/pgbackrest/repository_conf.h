/*
 * repository_conf.h - converts the description of a backup repository to and
 * from JSON, stores its secrets, and generates its pgBackRest configuration.
 */
#ifndef FAILOVERD_REPOSITORY_CONF_H
#define FAILOVERD_REPOSITORY_CONF_H

#include <jansson.h>

#include "core/repository.h"
#include "lib/conf.h"

/*
 * The secrets of a repository are stored as one string with one value per line,
 * in the order of repository_secret_name().
 */
#define REPOSITORY_SECRET_MAX 8192
#define REPOSITORY_KEY	      "cipher-pass"
/*
 * Returns the name of the secret option with this index, counted from 0, or
 * NULL if the index is past the last name.
 */
const char *repository_secret_name(unsigned number);
bool repository_is_secret(const char *option);
/*
 * Replaces the values stored in secret with those in the object values, which
 * is {NAME: VALUE}.  Returns 0, or -1 with errmsg set.
 */
int repository_secret_merge(char secret[REPOSITORY_SECRET_MAX],
    const json_t *values, char *errmsg);

/*
 * Returns whether users may set this pgBackRest option, which is named without
 * the "repo1-" prefix.
 */
bool repository_is_option(const char *option);
/* Returns whether pgBackRest names this option without a "repo1-" prefix. */
bool repository_is_global_option(const char *option);
/* Returns whether the option can have several values (an array in JSON). */
bool repository_is_list_option(const char *option);
/* Adds a value to a list option; replaces the value of any other option. */
void repository_add_option(json_t *options, const char *name,
    const char *value);
/*
 * Returns the default options that failoverd adds to the given options.  The
 * caller owns the result.
 */
json_t *repository_defaults(const json_t *options);

/* Converts a repository spec to JSON.  The caller owns the result. */
json_t *repository_spec_json(const struct repository_spec *spec);
/*
 * Reads a repository spec from JSON.  Returns 0, or -1 with errmsg set if a
 * value is too long or invalid.
 */
int repository_spec_read(const json_t *object, struct repository_spec *spec,
    char *errmsg);

/*
 * Generates the pgBackRest configuration with which the node described by conf
 * accesses the repository.  by_ssh means that the repository host is not a
 * cluster member and is reached over real SSH.  Returns text that the caller
 * frees, or NULL with errmsg set.
 */
char *repository_conf_text(const struct repository_spec *spec,
    const char *secret, const struct conf *conf, bool by_ssh, char *errmsg);

#endif
