/*
 * status_internal.h - the context in which a status is built, shared by
 * status*.c.
 */
#ifndef FAILOVERD_STATUS_INTERNAL_H
#define FAILOVERD_STATUS_INTERNAL_H

#include "core/decide.h"
#include "core/view.h"
#include "status/status.h"

struct status {
	const struct control_parts *parts;
	const struct local *local;
	const struct state *state;
	const struct reign *reign;
	const struct view *view;
	/* no coordinator is available, so the view covers only this node */
	bool stale;
	/* a warning has marked the cluster as degraded */
	bool degraded;
	json_t *warnings;
	/* the member that new warnings are about, or NULL for the cluster */
	const struct member *subject;
};

/* ---- status.c ---- */
/*
 * Adds a warning.  "command" is the command suggested to the operator, or NULL.
 * A command other than failoverctl is to be run on the host of s->subject.
 */
__attribute__((format(printf, 4, 5))) void status_warn(struct status *s,
    bool degrades, const char *command, const char *format, ...);
/*
 * Returns true if this node has a working connection to the member's agent.
 * Used when there is no coordinator.
 */
bool status_has_link(const struct local *local, const struct member *member);
/* The same, unless that agent has lost its state and with it its member ID. */
bool status_reaches_member(const struct local *local,
    const struct member *member);

/* ---- status_archive.c ---- */
/*
 * Returns the "archive" object and adds the warnings about the WAL archive.
 * Returns JSON null if no archive is configured.
 */
json_t *status_archive_json(struct status *s);

/* ---- status_backup.c ---- */
void status_warn_of_backups(struct status *s);

/* ---- status_drift.c ---- */
void status_warn_of_differences(struct status *s);

/* ---- status_haproxy.c ---- */
void status_warn_of_haproxy(struct status *s);

/* ---- status_node.c ---- */
/*
 * Returns a member's entry in the status and adds the member's warnings.  The
 * caller owns the result.
 */
json_t *status_node_json(struct status *s, const struct member *member);

/* ---- status_sites.c ---- */
/*
 * Returns the array "sites", which is empty unless every member has a site.  Warns
 * about each site whose loss would stop writes.
 */
json_t *status_sites_json(struct status *s);

/* ---- status_warn_sites.c ---- */
void status_warn_of_sites(struct status *s);
/* Returns true if other warnings about the member should be omitted. */
bool status_warn_of_given_up(struct status *s, const struct member *member,
    const struct hearing *hearing);
/* Warns of the other side of a force-quorum. */
void status_warn_of_generations(struct status *s);

/* ---- status_warn_node.c ---- */
/*
 * Adds the warnings about a member.  hearing is NULL if the member has never
 * reported; node is the member's JSON entry in the status.
 */
void status_warn_of_node(struct status *s, const struct member *member,
    const struct hearing *hearing, json_t *node);

/* ---- status_upgrade.c ---- */
/* Returns the "postgresql" object, and warns of a node that has stayed behind. */
json_t *status_version_json(struct status *s);

/* ---- status_virtual_ip.c ---- */
/* Adds "virtual_ip" and its warnings, if any node runs failover-ip. */
void status_add_virtual_ip(struct status *s, json_t *data);

/* ---- status_watch.c ---- */
/*
 * Returns the "observed" object, or JSON null unless the primary is in observed
 * mode.
 */
json_t *status_watch_json(const struct status *s);
/*
 * These three functions add warnings about, in order: observed mode in the
 * cluster as a whole, an observed node, and another failover manager found on
 * an adopted node.
 */
void status_warn_of_watching(struct status *s);
void status_warn_of_watched(struct status *s, const struct member *member,
    const struct report *report);
void status_warn_of_manager(struct status *s, const struct member *member,
    const struct report_manager *manager);

/* ---- status_way_on.c ---- */
/* Only the coordinator of a cluster that is not observed may call this. */
void status_advise_way_on(struct status *s);

/* ---- status_writes.c ---- */
/*
 * Returns the "writes" object.  virtual_ip is the status's object of that name,
 * or NULL.
 */
json_t *status_writes_json(const struct status *s, const json_t *virtual_ip);

/* ---- status_warn_cluster.c ---- */
void status_warn_of_cluster(struct status *s);

/* ---- status_warn_failover.c ---- */
/* Only the coordinator of a cluster that is not observed may call this. */
void status_warn_of_failover(struct status *s);
/* Returns true if roles are changing, so that a forecast will soon be outdated. */
bool status_is_changing(const struct status *s,
    const struct decide_input *input);

/* ---- status_warn_identity.c ---- */
void status_warn_of_identities(struct status *s);
/* Returns true if this host may be a copy, which must get no other advice. */
bool status_warn_if_shut_out(struct status *s);

/* ---- status_warn_wal.c ---- */
/*
 * Warns if a member's WAL is not what the cluster expected.  Returns true if
 * other warnings about the member's replication should be omitted.
 */
bool status_warn_of_wal(struct status *s, const struct member *member,
    const struct report *report);

#endif
