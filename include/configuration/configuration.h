/*
 * configuration.h - the cluster's PostgreSQL configuration, as a JSON document.
 *
 * failoverctl builds the next document from the agreed one, and each agent
 * writes the agreed one into its node's files.  failover-protocol(7) lists the
 * keys.  Nothing here touches a disk.
 */
#ifndef FAILOVERD_CONFIGURATION_H
#define FAILOVERD_CONFIGURATION_H

#include <jansson.h>
#include <stdbool.h>

#include "core/state_configuration.h"

#define CONFIGURATION_FORMAT		1
#define CONFIGURATION_SETTINGS_MAX	1000
#define CONFIGURATION_RULES_MAX		10000
#define CONFIGURATION_NAME_MAX		127
#define CONFIGURATION_VALUE_MAX		4000
#define CONFIGURATION_FILE_MAX		3000000		/* bytes of one file */
#define CONFIGURATION_TEXT_MAX		32000000	/* of a document */
/* A document travels in pieces that fit a frame even if all is escaped. */
#define CONFIGURATION_PIECE_MAX		49152
#define CONFIGURATION_HEX_SIZE		(2 * CONFIGURATION_DIGEST_LEN + 1)

/* A scope is the name of a node, or this for the whole cluster. */
#define CONFIGURATION_ALL	"*"

/* The two lists of rules; "ident" chooses between them everywhere. */
#define RULES_FILE(ident)	((ident) ? "pg_ident.conf" : "pg_hba.conf")

/* The object under that key, borrowed; it is added if it is missing. */
json_t	*configuration_child(json_t *object, const char *key);
/* document[part][scope], borrowed; NULL if it is missing. */
json_t	*configuration_scope(const json_t *document, const char *part,
	    const char *scope);
/* The value that is set in that very scope, borrowed; NULL if there is none. */
const char *configuration_value(const json_t *document, const char *scope,
	    const char *name);
/* The node's value, else the cluster's, else NULL. */
const char *configuration_value_for(const json_t *document, const char *node,
	    const char *name);
/* A value of NULL unsets the parameter. */
void	configuration_set(json_t *document, const char *scope, const char *name,
	    const char *value);

/* The text that is stored and sent, all ASCII.  The caller frees it. */
char	*configuration_dump(const json_t *document);
/*
 * The document that the id stands for, which the caller owns.  Returns NULL with
 * errmsg if the text does not have the id's digest, or is not well formed.
 */
json_t	*configuration_load(const char *text, const struct configuration_id *id,
	    char *errmsg);

/* SHA-256 of a text in hexadecimal digits.  Returns hex. */
char	*configuration_digest(const char *text, char hex[CONFIGURATION_HEX_SIZE]);
/* {"version", "digest", "taken_back"}, and back; false if it is no such thing. */
json_t	*configuration_id_json(const struct configuration_id *id);
bool	configuration_id_parse(const json_t *json, struct configuration_id *id);

/*
 * A user's file need not be UTF-8, so each of its bytes becomes one character of
 * a JSON string.  The caller owns either result; NULL gives NULL.
 */
json_t	*configuration_from_bytes(const char *bytes);
char	*configuration_to_bytes(const json_t *string);

/* Can that name and value stand in postgresql.conf?  0, or -1 with errmsg. */
int	configuration_check_syntax(const char *name, const char *value,
	    char *errmsg);
/* {name: value} as lines of postgresql.conf, sorted.  The caller frees them. */
char	*configuration_lines(json_t *values);

#endif
