/*
 * conf_keys.h - the table of the keys of failoverd.conf, which conf.c holds.
 */
#ifndef FAILOVERD_CONF_KEYS_H
#define FAILOVERD_CONF_KEYS_H

#include "lib/conf.h"

#define PORT_AGENT    "7432"
#define PORT_POSTGRES "5432"
#define PORT_HTTP     "8008"

enum value_type {
	TYPE_NAME,     /* [a-z][a-z0-9-]{0,30} */
	TYPE_AGENT,    /* host:port, port 7432 when left out */
	TYPE_POSTGRES, /* the same with 5432 */
	TYPE_HTTP,     /* the same with 8008 */
	TYPE_PATH,     /* absolute, no ".." */
	TYPE_WORD,     /* no blanks, no quotes */
	TYPE_TEXT,
	TYPE_LEVEL, /* of log.h */
	TYPE_SITE,
	TYPE_CHOICE, /* auto, yes or no */
	TYPE_TAGS,   /* "NAME=VALUE, NAME" */
	TYPE_NAMES,  /* these two: conf_list.h */
	TYPE_CLUSTERS,
	TYPE_PEERS /* list of TYPE_AGENT */
};

struct conf_key {
	const char *path;
	enum value_type type;
	const char *fallback; /* NULL = no default, must be given */
	size_t min, max;      /* length in bytes; TYPE_PEERS: entries */
	const char *help;
	size_t offset; /* in struct conf */
};

/* Returns NULL behind the last key. */
const struct conf_key *conf_key_at(unsigned number);
/* Returns "data_dir" for "postgresql.data_dir", and NULL for a key at the top. */
const char *conf_key_in_group(const struct conf_key *key);
const char *conf_key_value(const struct conf *conf, const struct conf_key *key);
bool conf_key_is_default(const struct conf *conf, const struct conf_key *key);

#endif
