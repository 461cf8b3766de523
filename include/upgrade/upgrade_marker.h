/*
 * upgrade_marker.h - the file in which a node records its part in a major
 * upgrade.
 *
 * STATE_DIR/markers/upgrade exists from before the node changes anything until
 * it has either undone the upgrade or removed the previous version's files.  The
 * marker holds every path that the remaining steps need, because the node's
 * configuration is inconsistent while it is being switched.  All functions
 * block, and return -1 with errmsg on failure.
 */
#ifndef FAILOVERD_UPGRADE_MARKER_H
#define FAILOVERD_UPGRADE_MARKER_H

#include "core/lsn.h"
#include "core/upgrade_phase.h"
#include "lib/conf.h"

/* The number in that marker says whether a dry run or a rehearsal made it. */
#define REHEARSAL_DRY_RUN 0
#define REHEARSAL_KEPT	  1

/* One version of PostgreSQL on this node. */
struct upgrade_side {
	uint32_t major;
	uint32_t catalog_version; /* 0 = not known yet */
	uint64_t system_identifier;
	lsn_t checkpoint; /* the new cluster's last one, known on the primary */
	char data_dir[CONF_PATH_MAX];
	char bin_dir[CONF_PATH_MAX];
	char debian_dir[CONF_PATH_MAX]; /* /etc/postgresql/NN/NAME, or "" */
	/* The next three are the values in failoverd.conf; "" = not set. */
	char conf_bin_dir[CONF_PATH_MAX];
	char conf_config_file[CONF_PATH_MAX];
	char conf_log_file[CONF_PATH_MAX];
};

struct upgrade_marker {
	uint8_t phase; /* enum upgrade_phase */
	uint32_t job_id;
	/* The node has no new catalogs, so a delta copy must follow. */
	bool needs_copy;
	struct upgrade_side from, to;
};

/* If there is no marker, the result is 0 and the phase is UPGRADING_NOT. */
int upgrade_marker_read(const char *state_dir, struct upgrade_marker *marker,
    char *errmsg);
int upgrade_marker_write(const char *state_dir,
    const struct upgrade_marker *marker, char *errmsg);
int upgrade_marker_remove(const char *state_dir, char *errmsg);

/* Sets the paths in a node's configuration to those of one version. */
void upgrade_side_apply(const struct upgrade_side *side, struct conf *conf);

#endif
