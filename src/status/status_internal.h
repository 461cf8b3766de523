/*
 * status_internal.h - one status while it is made, shared by status*.c.
 */
#ifndef FAILOVERD_STATUS_INTERNAL_H
#define FAILOVERD_STATUS_INTERNAL_H

#include "core/view.h"
#include "status/status.h"

struct status {
	const struct control_parts *parts;
	const struct local *local;
	const struct state *state;
	const struct reign *reign;
	const struct view *view;
	bool stale;			/* no coordinator: view is of this node */
	bool degraded;			/* by one of the warnings */
	json_t *warnings;
};

/* ---- status.c ---- */
/* Adds a warning; command, what to run about it, may be NULL. */
__attribute__((format(printf, 4, 5)))
void	status_warn(struct status *s, bool degrades, const char *command,
	    const char *format, ...);
/* Without a coordinator: is there a link to that agent? */
bool	status_has_link(const struct local *local, const struct member *member);

/* ---- status_archive.c ---- */
/* Adds its warnings, too; null without an archive. */
json_t	*status_archive_json(struct status *s);

/* ---- status_backup.c ---- */
void	status_warn_of_backups(struct status *s);

/* ---- status_drift.c ---- */
void	status_warn_of_differences(struct status *s);

/* ---- status_haproxy.c ---- */
void	status_warn_of_haproxy(struct status *s);

/* ---- status_node.c ---- */
/* Adds the member's warnings, too; the caller owns it. */
json_t	*status_node_json(struct status *s, const struct member *member);

/* ---- status_warn_node.c ---- */
/* hearing is NULL when it was never heard; node is its JSON. */
void	status_warn_of_node(struct status *s, const struct member *member,
	    const struct hearing *hearing, json_t *node);

/* ---- status_virtual_ip.c ---- */
/* Adds "virtual_ip" and its warnings, if any node runs failover-ip. */
void	status_add_virtual_ip(struct status *s, json_t *data);

/* ---- status_watch.c ---- */
/* null unless the primary is only observed. */
json_t	*status_watch_json(const struct status *s);
/* Of the cluster; of a node that is observed; of one that is ours. */
void	status_warn_of_watching(struct status *s);
void	status_warn_of_watched(struct status *s, const struct member *member,
	    const struct report *report);
void	status_warn_of_manager(struct status *s, const struct member *member,
	    const struct report_manager *manager);

/* ---- status_warn_cluster.c ---- */
void	status_warn_of_cluster(struct status *s);

/* ---- status_warn_wal.c ---- */
/* True if this warning says all that there is to say about its replication. */
bool	status_warn_of_wal(struct status *s, const struct member *member,
	    const struct report *report);

#endif
