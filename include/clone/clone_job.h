/*
 * clone_job.h - what the operator asks for when a node is added.
 *
 * The job travels in this order:
 *
 *  1. failoverctl, or a host with a token, fills in a clone_job.
 *  2. control_clone.c or control_join.c checks it, chooses the source, and stores it
 *     as the arguments of a job in the replicated state.
 *  3. clones.c has failover-provision bring an agent to the host, and
 *     admission.c makes that agent a member.
 *  4. decide_job.c orders the copy, which the new agent makes in execute_clone.c.
 *  5. After a failure, clones.c has everything undone.
 *
 * A member keeps the arguments in a marker, so these keys are a stored format.
 */
#ifndef FAILOVERD_CLONE_JOB_H
#define FAILOVERD_CLONE_JOB_H

#include "lib/json_fields.h"

/* clang-format off */
#define CLONE_JOB_FIELDS(X) \
	X(FLAG, has_token, "token", IF_SET) \
	/* Without a token, the coordinator connects over SSH. */ \
	X(TEXT, host, "host", IF_SET) \
	X(NUMBER, port, "port", IF_SET) \
	X(TEXT, user, "user", IF_SET) \
	X(TEXT, accept_host_key, "accept_host_key", IF_SET) \
	X(JSON, conf, "conf", IF_SET) /* keys of the new failoverd.conf */ \
	X(JSON, copy, "copy", IF_SET) /* a clone_copy */ \
	X(FLAG, replace, "replace", IF_SET) /* Old data may be set aside. */ \
	X(FLAG, adopt, "adopt", IF_SET) /* The data is a standby's, and stays. */ \
	X(TEXT, site, "site", IF_SET) \
	X(FLAG, observe, "observe", IF_SET) /* That standby is only observed. */

#define CLONE_COPY_FIELDS(X) \
	X(TEXT, wal_dir, "wal_dir", IF_SET) \
	X(JSON, tablespaces, "tablespaces", IF_SET) /* {OLD: NEW} */ \
	/* The coordinator replaces this by a node, or by "" for the primary. */ \
	X(OPTIONAL_TEXT, source, "source", IF_SET) \
	X(TEXT, max_rate, "max_rate", IF_SET) \
	X(TEXT, compress, "compress", IF_SET) \
	X(TEXT, via, "via", IF_SET) \
	X(FLAG, verify, "verify", IF_SET) \
	/* Only the coordinator sets these two. */ \
	X(NUMBER, tunnel_port, "tunnel_port", IF_SET) \
	X(FLAG, from_backup, "from_backup", IF_SET)

/* The answer to "host-key": the key for which a host was last refused. */
#define REFUSED_KEY_FIELDS(X) \
	X(TEXT, key_type, "key_type", IF_SET) \
	X(TEXT, fingerprint, "fingerprint", IF_SET) \
	X(FLAG, has_changed, "has_changed", IF_SET)

#define CLONE_MESSAGES(X) \
	X(clone_job, CLONE_JOB_FIELDS) \
	X(clone_copy, CLONE_COPY_FIELDS) \
	X(refused_key, REFUSED_KEY_FIELDS)
/* clang-format on */

CLONE_MESSAGES(MESSAGE_STRUCT)
CLONE_MESSAGES(MESSAGE_FUNCTIONS)

#endif
