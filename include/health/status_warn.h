/*
 * status_warn.h - the judges, which fill in an assessment.
 */
#ifndef FAILOVERD_STATUS_WARN_H
#define FAILOVERD_STATUS_WARN_H

#include "core/decide.h"
#include "execute/server.h"
#include "health/assessment.h"
#include "lib/path.h"

/* The command is valid until the end of the enclosing block. */
#define FAILOVERCTL(...) PATH_FORMAT("failoverctl " __VA_ARGS__)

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
__attribute__((format(printf, 3, 4))) void status_add(struct assessment *s,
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
void status_add_check(struct assessment *s, enum check_id id, const char *topic,
    const struct check_finding *finding);
/*
 * Reads the next silence in force, like section_next().  The row's key is the code.
 * Returns the subject, or NULL after the last silence.
 */
const char *silence_next(const struct state *state, size_t *at,
    struct section_row *row);
/* Returns true if a silence of this subject covers those of the whole cluster. */
bool silence_covers_all(const struct state *state, const char *subject);
/* Silences the warnings that are covered, and returns true if there are any. */
bool status_silence(struct assessment *s, const char *code, const char *subject,
    int64_t until_s);
void status_mark_silenced(struct assessment *s);

/* ---- status_progress.c ---- */
/* Returns the progress of work that began at "since" and may take limit_ms. */
struct status_progress status_progress_since(const struct assessment *s,
    monotime_t since, int64_t limit_ms);
/*
 * Returns the progress of an interruption of writes that a switchover or a
 * restart causes, or of the moment in which any interruption ends.
 */
struct status_progress status_progress_of_interruption(const struct assessment
	*s);
/*
 * Tells whether the primary started so recently that standbys may still be
 * connecting.
 */
struct status_progress status_progress_of_primary(const struct assessment *s);
/* Returns the progress of a standby on its way to following the primary. */
struct status_progress status_progress_of_standby(const struct assessment *s,
    const struct member *member);
/*
 * Returns the progress of the standby that most recently set out to follow the
 * primary.  If "synchronous" is true, considers only the standbys that may
 * acknowledge commits.
 */
struct status_progress status_progress_of_standbys(const struct assessment *s,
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
void status_warn_of_cluster(struct assessment *s);

/* ---- status_warn_corruption.c ---- */
void status_warn_of_corruption(struct assessment *s);

/* ---- status_drift.c ---- */
void status_warn_of_differences(struct assessment *s);

/* ---- status_warn_sites.c ---- */
/* Also forecasts the loss of each site, if every member has one. */
void status_judge_sites(struct assessment *s);
/* Returns the command that the operator would have to run, or NULL. */
const char *status_site_command(const struct site_forecast *forecast);
/* Returns true if other warnings about the member should be omitted. */
bool status_warn_of_given_up(struct assessment *s, const struct member *member,
    const struct hearing *hearing);
/* Says how many late commits the member holds, and returns text. */
const char *status_describe_late_commits(const struct member *member,
    const struct report *report, char text[TEXT_MAX_LEN + 1]);
/* Warns of the other side of a force-quorum. */
void status_warn_of_generations(struct assessment *s);

/* ---- status_warn_node.c ---- */
void status_judge_nodes(struct assessment *s);
/* Warns of the disks of s->subject. */
void status_warn_of_disks(struct assessment *s, const struct space *spaces);

/* ---- status_warn_proofs.c ---- */
/* Warns of the proofs that s->subject owes and does not have. */
void status_warn_of_proofs(struct assessment *s, const struct report *report);

/* ---- status_watch.c ---- */
/* Prefers a manager that is running to one that is stopped. */
void status_find_manager(struct assessment *s);
/*
 * These three functions add warnings about, in order: observed mode in the
 * cluster as a whole, an observed node, and another failover manager found on
 * an adopted node.
 */
void status_warn_of_watching(struct assessment *s);
void status_warn_of_watched(struct assessment *s, const struct member *member,
    const struct report *report);
void status_warn_of_manager(struct assessment *s, const struct member *member,
    const struct report_manager *manager);

/* ---- status_advice.c ---- */
void status_advise_way_on(struct assessment *s);
/* Returns the next command towards a restored database, or NULL without backups. */
const char *status_way_to_restore(const struct assessment *s);
/* Writes the command with which "fit" synchronous standbys are enough. */
void status_ask_less(uint32_t fit, bool any_site_helps,
    char command[TEXT_MAX_LEN]);

/* ---- status_writes.c ---- */
/* Any critical finding makes writes impossible, so this judge is the last. */
void status_judge_writes(struct assessment *s);

/* ---- status_warn_failover.c ---- */
/* Only the coordinator of a cluster that is not observed may call this. */
void status_warn_of_failover(struct assessment *s);
/* Returns true if roles are changing, so that a forecast will soon be outdated. */
bool status_is_changing(const struct assessment *s,
    const struct decide_input *input);

/* ---- status_warn_identity.c ---- */
/* Warns of copies, of reverted nodes, and of nodes that HAProxy does not know. */
void status_warn_of_identities(struct assessment *s);
/* Returns true if this host may be a copy, which must get no other advice. */
bool status_warn_if_shut_out(struct assessment *s);

/* ---- status_warn_wal.c ---- */
/*
 * Warns if a member's WAL is not what the cluster expected.  Returns true if
 * other warnings about the member's replication should be omitted.
 */
bool status_warn_of_wal(struct assessment *s, const struct member *member,
    const struct report *report);

/* ---- status_warn_backup.c ---- */
void status_judge_archive(struct assessment *s);
void status_warn_of_backups(struct assessment *s);
/*
 * Returns true if a scheduled backup is an hour overdue and no backup job is
 * running for the repository.  While a backup to the other repository is
 * running, the threshold is twelve hours instead of one.
 */
bool status_backup_is_late(const struct state *state, unsigned number);

/* ---- status_warn_virtual_ip.c ---- */
void status_judge_virtual_ip(struct assessment *s);
/*
 * Returns true if the member is known to have an address in the subnet
 * address/bits.
 */
bool virtual_ip_covers(const struct server *server, const struct member *member,
    const struct ip_address *address, unsigned bits);
/* Returns the member's PostgreSQL port, or 0 for a witness. */
int virtual_ip_port(const struct member *member);

#endif
