/*
 * status_warn.h - judges a cluster, and collects the findings of its status.
 */
#ifndef FAILOVERD_STATUS_WARN_H
#define FAILOVERD_STATUS_WARN_H

#include <jansson.h>

#include "core/decide.h"
#include "execute/server.h"
#include "health/check.h"
#include "lib/agent_parts.h"

#define FINDING_SUBJECT_MAX 200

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
	const json_t *obstacle; /* the first critical warning, or NULL */
	/* the member that new warnings are about, or NULL for the cluster */
	const struct member *subject;
};

/* No command waits for the work, for example because it may take hours. */
#define NOT_AWAITED (-1)

/*
 * While work is under way and on time, its finding has the member "in_progress"
 * and suggests no command.
 */
struct status_progress {
	bool on_time;
	int64_t elapsed_ms; /* since the work began, or NOT_AWAITED */
	const char *node;   /* the node that does the work, or NULL */
};

struct warning {
	unsigned id; /* index into finding_rows */
	/* what it is about within s->subject or the cluster, such as a disk */
	const char *topic;
	const char *command; /* replaces the row's remedy, unless it is NULL */
	bool is_mild;	     /* at most SEVERITY_WARNING */
	struct status_progress progress;
};

/* ---- status_warn.c ---- */
/* Adds a finding, unless there is one with the same code and subject. */
__attribute__((format(printf, 3, 4))) void status_add(struct status *s,
    struct warning warning, const char *format, ...);
#define status_warn(s, row, ...)                                               \
	status_add(s, (struct warning){ .id = (row) }, __VA_ARGS__)
#define status_warn_about(s, row, what, ...)                                   \
	status_add(s, (struct warning){ .id = (row), .topic = (what) },        \
	    __VA_ARGS__)
#define status_warn_run(s, row, line, ...)                                     \
	status_add(s, (struct warning){ .id = (row), .command = (line) },      \
	    __VA_ARGS__)
#define status_warn_if_late(s, row, work, ...)                                 \
	status_add(s, (struct warning){ .id = (row), .progress = (work) },     \
	    __VA_ARGS__)
/* Adds the result of a check of s->subject, unless the check has passed. */
void status_add_check(struct status *s, enum check_id id, const char *topic,
    const struct check_finding *finding);
/* Returns the silences in force, and marks the findings that they cover. */
json_t *status_silences_json(struct status *s);
/* Returns the finding with this code and subject, or NULL. */
json_t *status_find(const json_t *warnings, const char *code,
    const char *subject);

/* ---- status_progress.c ---- */
/* Returns the progress of work that began at "since" and may take limit_ms. */
struct status_progress status_progress_since(const struct status *s,
    monotime_t since, int64_t limit_ms);
/*
 * Returns the progress of an interruption of writes that a switchover or a
 * restart causes, or of the moment in which any interruption ends.
 */
struct status_progress status_progress_of_interruption(const struct status *s);
/*
 * Tells whether the primary started so recently that standbys may still be
 * connecting.
 */
struct status_progress status_progress_of_primary(const struct status *s);
/* Returns the progress of a standby on its way to following the primary. */
struct status_progress status_progress_of_standby(const struct status *s,
    const struct member *member);
/*
 * Returns the progress of the standby that most recently set out to follow the
 * primary.  If "synchronous" is true, considers only the standbys that may
 * acknowledge commits.
 */
struct status_progress status_progress_of_standbys(const struct status *s,
    bool synchronous);

/* ---- status_warn_cluster.c ---- */
/*
 * Returns true if this node has a working connection to the member's agent.
 * Used when there is no coordinator.
 */
bool status_has_link(const struct local *local, const struct member *member);
/* Returns the number of voters that this node can reach, including itself. */
int status_linked_voters(const struct local *local);
/* Returns the name of another data node that this node can reach, or NULL. */
const char *status_linked_data_node(const struct local *local);
bool status_has_majority(const struct local *local);
void status_warn_of_cluster(struct status *s);

/* ---- status_drift.c ---- */
void status_warn_of_differences(struct status *s);
/*
 * Returns the status warnings about nodes whose configuration differs from the
 * primary's.  The caller owns the result.
 */
json_t *status_differences(const struct coordinator *coordinator);

/* ---- status_warn_sites.c ---- */
void status_warn_of_sites(struct status *s);
/* Returns true if other warnings about the member should be omitted. */
bool status_warn_of_given_up(struct status *s, const struct member *member,
    const struct hearing *hearing);
/* Says how many late commits the member holds, and returns text. */
const char *status_describe_late_commits(const struct member *member,
    const struct report *report, char text[TEXT_MAX_LEN + 1]);
/* Warns of the other side of a force-quorum. */
void status_warn_of_generations(struct status *s);

/* ---- status_warn_node.c ---- */
/*
 * Adds the warnings about a member.  hearing is NULL if the member has never
 * reported; node is the member's JSON entry in the status.
 */
void status_warn_of_node(struct status *s, const struct member *member,
    const struct hearing *hearing, json_t *node);
/* Warns of the disks of s->subject. */
void status_warn_of_disks(struct status *s, const struct space *spaces);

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
void status_advise_way_on(struct status *s);
/* Writes the command with which "fit" synchronous standbys are enough. */
void status_ask_less(uint32_t fit, bool any_site_helps,
    char command[TEXT_MAX_LEN]);

/* ---- status_writes.c ---- */
/*
 * Adds the findings that keep applications from writing, and returns the "writes"
 * object.  Any critical finding makes the answer no, so this is called last.
 */
json_t *status_writes_json(struct status *s);

/* ---- status_warn_failover.c ---- */
/* Only the coordinator of a cluster that is not observed may call this. */
void status_warn_of_failover(struct status *s);
/* Returns true if roles are changing, so that a forecast will soon be outdated. */
bool status_is_changing(const struct status *s,
    const struct decide_input *input);

/* ---- status_warn_identity.c ---- */
/* Warns of copies, of reverted nodes, and of nodes that HAProxy does not know. */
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
