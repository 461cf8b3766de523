/*
 * configuration.h - the cluster-wide PostgreSQL configuration, as a JSON
 * document.
 *
 * failoverctl builds each new version of the document from the current version,
 * and each agent writes the current version into its node's files.
 * failover-protocol(7) lists the keys.  These functions do no disk I/O.
 */
#ifndef FAILOVERD_CONFIGURATION_H
#define FAILOVERD_CONFIGURATION_H

#include <jansson.h>

#include "core/state_configuration.h"

#define CONFIGURATION_FORMAT	   1
#define CONFIGURATION_SETTINGS_MAX 1000
#define CONFIGURATION_RULES_MAX	   10000
#define CONFIGURATION_NAME_MAX	   127
#define CONFIGURATION_VALUE_MAX	   4000
/* most objections that are listed, so that they fit in one frame */
#define CONFIGURATION_OBJECTIONS_MAX 100
/* size limit for one file, in bytes */
#define CONFIGURATION_FILE_MAX 3000000
/* size limit for the whole configuration document, in bytes */
#define CONFIGURATION_TEXT_MAX 32000000
/*
 * A document is sent in pieces, each small enough to fit in one frame even if
 * every byte has to be escaped.
 */
#define CONFIGURATION_PIECE_MAX 49152
#define CONFIGURATION_HEX_SIZE	(2 * CONFIGURATION_DIGEST_LEN + 1)

/*
 * The scope of a setting is either a node name or this value, which stands for
 * the whole cluster.
 */
#define CONFIGURATION_ALL "*"

/*
 * Name of a rule file.  Throughout this module, an "ident" argument selects
 * pg_ident.conf instead of pg_hba.conf.
 */
#define RULES_FILE(ident) ((ident) ? "pg_ident.conf" : "pg_hba.conf")

/* Returns a borrowed reference to document[part][scope], or NULL if missing. */
json_t *configuration_scope(const json_t *document, const char *part,
    const char *scope);
/*
 * Returns a parameter's value in exactly the given scope, or NULL if it is not
 * set there.  The string belongs to the document.
 */
const char *configuration_value(const json_t *document, const char *scope,
    const char *name);
/*
 * Returns a parameter's value for a node: the node-specific value if there is
 * one, otherwise the cluster-wide value, otherwise NULL.
 */
const char *configuration_value_for(const json_t *document, const char *node,
    const char *name);
/* Sets a parameter in the given scope, or unsets it if value is NULL. */
void configuration_set(json_t *document, const char *scope, const char *name,
    const char *value);

/*
 * Serializes a document to the ASCII text that is stored and sent to other
 * nodes.  The caller frees the text.
 */
char *configuration_dump(const json_t *document);
/*
 * Parses text and returns the document identified by id, which the caller owns.
 * Returns NULL with errmsg set if the text is malformed or does not match the
 * digest in id.
 */
json_t *configuration_load(const char *text, const struct configuration_id *id,
    char *errmsg);

/* Writes the SHA-256 of text to hex as hexadecimal digits, and returns hex. */
char *configuration_digest(const char *text, char hex[CONFIGURATION_HEX_SIZE]);
/*
 * Convert a configuration ID to and from the JSON object {"version", "digest",
 * "taken_back"}.  The parser returns false if the JSON is not a valid ID.
 */
json_t *configuration_id_json(const struct configuration_id *id);
bool configuration_id_parse(const json_t *json, struct configuration_id *id);

/*
 * Checks that a name and value can safely be written to postgresql.conf.
 * Returns 0, or -1 with errmsg set.
 */
int configuration_check_syntax(const char *name, const char *value,
    char *errmsg);

#endif
