/*
 * clone_options.h - how a copy is to be made, as the operator asked for it.
 *
 * Part of a job's arguments, in the replicated state, as
 *   "copy":{"wal_dir":DIR,"tablespaces":{OLD:NEW,...},"source":NODE,
 *           "max_rate":"32M","compress":"zstd|gzip|none",
 *           "via":"direct|ssh","tunnel_port":N,"verify":bool}
 * where every key may be missing.
 */
#ifndef FAILOVERD_CLONE_OPTIONS_H
#define FAILOVERD_CLONE_OPTIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "core/limits.h"
#include "postgres/postgres.h"

struct clone_options {
	struct postgres_copy copy;	/* without host, port and slot */
	char source[NAME_MAX_LEN + 1];	/* "" = the primary */
	uint16_t tunnel_port;		/* of 127.0.0.1; 0 = no tunnel */
	bool replace;			/* old data may be set aside */
	bool adopt;			/* they are a standby's, and stay */
	bool verify;			/* every byte against the manifest */
};

/* From the arguments of a job.  What is missing or wrong is the default. */
void	clone_options_read(const char *args, struct clone_options *options);

struct json_t;
/* 0, or -1 with errmsg: one of them cannot be. */
int	clone_options_check(const struct json_t *copy, char *errmsg);

#endif
