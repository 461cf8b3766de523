/*
 * upgrade_request.h - what an agent asks of failover-upgrade, and how it starts
 * that program.
 *
 * The request is one line of JSON on the program's stdin.  Each line that the
 * program prints on stdout is a JSON object: a finding, or the result of a dry
 * run.  An error is the last line on stderr, and the exit status is then 1.
 */
#ifndef FAILOVERD_UPGRADE_REQUEST_H
#define FAILOVERD_UPGRADE_REQUEST_H

#include <jansson.h>

#include "core/lsn.h"
#include "core/settings.h"
#include "core/state_configuration.h"
#include "core/upgrade_phase.h"
#include "lib/child.h"
#include "lib/conf.h"

/* The port of a rehearsal's server, which listens only on a Unix socket. */
#define REHEARSAL_PORT "15433"

struct upgrade_request {
	enum upgrade_work work;
	uint32_t job_id;
	uint32_t major; /* the version to go to */
	/* that version's programs; "" = find them */
	char bin_dir[CONF_PATH_MAX];
	bool is_primary;
	bool is_way_back; /* verify: a rollback would promote this node */
	bool reindex_later;
	bool has_backups; /* pgBackRest must know the version */
	/* rehearse: the directory for the copy; "" = next to the data */
	char directory[CONF_PATH_MAX];
	lsn_t checkpoint; /* settle: the primary's shutdown checkpoint */
	/* fetch and adapt: the database system to go to */
	uint64_t system_identifier;
	uint32_t catalog_version;
	/* adapt: the only database system that may be overwritten */
	uint64_t previous_identifier;
	uint32_t previous_major, previous_catalog_version;
	/* the restored copy that this node is to serve; 0 = none */
	uint32_t restored_timeline;
	struct configuration_id configuration; /* verify: that of the cluster */
	char source[ADDRESS_MAX_LEN + 1];      /* the primary's PostgreSQL */
	struct replication_tls tls;
	/* Commands that all nodes share; a path named in them must not move. */
	char commands[3 * SETTING_LINE_MAX + 3];
};

struct state;

/* Sets the members that follow from the state, the work and the version. */
void upgrade_request_from_state(const struct state *state, uint32_t self_id,
    struct upgrade_request *request);

/*
 * Parses a request, and the parts of the node's configuration that come with
 * it.  Returns 0, or -1 with errmsg.
 */
int upgrade_request_read(const json_t *object, struct upgrade_request *request,
    struct conf *conf, char *errmsg);

/*
 * Starts the program.  spec needs only its callbacks.  Returns the same as
 * child_start().
 */
struct child *upgrade_request_start(uv_loop_t *loop, const char *program,
    const struct upgrade_request *request, const struct conf *conf,
    struct child_spec spec, char *errmsg);

const char *upgrade_work_name(enum upgrade_work work);

#endif
