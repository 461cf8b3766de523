/*
 * alarm_internal.h - the state that alarm*.c share.
 *
 * A "summary" is the part of an assessment that an alarm announces, as a JSON
 * object: "health", "epoch", "primary", "why", "writes", "warnings",
 * "reporter", "reaches_majority" and "time_us".
 *
 * The "record" is what the agents share and store, as a JSON object:
 *   cluster_id	the cluster that the record belongs to
 *   serial	the number of alarms that coordinators have raised
 *   revision	the number of other changes since the last of those alarms
 *   last	the summary of the last alarm
 *   previous	the summary of the alarm before the last
 *   unsent	"time_us" and "subject" of the alarms that no hook has accepted
 */
#ifndef FAILOVERD_ALARM_INTERNAL_H
#define FAILOVERD_ALARM_INTERNAL_H

#include "alarms/alarm.h"
#include "consensus/local.h"
#include "core/alarm_rule.h"
#include "health/assessment.h"
#include "lib/background.h"
#include "outages/outage_keeper.h"

#define ALARM_SUBJECT_MAX 200

/* What this agent knows about another agent. */
struct alarm_peer {
	struct alarms *alarms;
	char name[NAME_MAX_LEN + 1]; /* "" = unused slot */
	monotime_t link_since;
	/* values of alarms->changes that the peer has, and is being sent */
	uint64_t told, telling;
	bool has_answered, has_hook, has_coordinator;
	/* until then, the peer is assumed to be sending an alarm */
	monotime_t sending_until;
};

/* One attempt to send an alarm, which goes from node to node. */
struct alarm_attempt {
	json_t *input; /* NULL = no attempt is in progress */
	int64_t time_us;
	json_t *nodes; /* names of the nodes that are still to be tried */
	char node[NAME_MAX_LEN + 1];
	json_t *succeeded; /* the keys are the names of programs */
	char error[TEXT_MAX_LEN + 1];
};

struct alarms {
	const struct control_parts *parts;
	struct local *local;
	const struct node_asker *asker;
	/* some node has had an alarm hook since this agent started */
	bool started;
	bool has_hook, has_coordinator;
	monotime_t checked_at, coordinator_seen_at, reporter_since;
	struct alarm_tracker tracker;

	json_t *record; /* may be NULL */
	/* counts the changes that the other agents have to be told about */
	uint64_t changes;
	struct alarm_peer peers[MEMBERS_MAX];
	struct background file;
	bool file_outdated, is_reading_back;

	struct alarm_attempt attempt;
	monotime_t retry_at;
	int64_t retry_ms;
	char failure[TEXT_MAX_LEN + 1]; /* of the last attempt, or "" */
};

/* ---- alarm_record.c ---- */
/* Starts reading the record from the state directory. */
void alarm_record_load(struct alarms *alarms);
/* Adopts a record from a file or a peer if it is newer than this agent's. */
bool alarm_record_merge(struct alarms *alarms, const json_t *record);
/* Creates the first record, and takes over summary. */
void alarm_record_begin(struct alarms *alarms, json_t *summary);
/* Records a new alarm as unsent, and takes over summary. */
void alarm_record_raise(struct alarms *alarms, json_t *summary,
    bool coordinates);
/* Records that the alarms up to this time have been sent. */
void alarm_record_sent(struct alarms *alarms, int64_t time_us);
bool alarm_record_has_unsent(const struct alarms *alarms);

/* ---- alarm_peers.c ---- */
/* Sends "alarm-state" to every connected agent that lacks some change. */
void alarm_peers_tell(struct alarms *alarms);
/* Returns true if this node or another member has an alarm hook. */
bool alarm_hook_exists(const struct alarms *alarms);
/* Returns true if the peer is a member, is connected and supports alarms. */
bool alarm_peer_is_available(const struct alarm_peer *peer);

/* ---- alarm_send.c ---- */
/* Starts an attempt if an alarm is unsent and no agent is sending it. */
void alarm_send_if_due(struct alarms *alarms);

/* ---- alarm_summary.c ---- */
/* Returns true if only silenced findings keep the cluster from being healthy. */
bool alarm_summary_is_silenced(const struct assessment *s);
/* Returns what an alarm would announce now.  "last" is the last summary. */
void alarm_current_facts(const struct assessment *s, const json_t *last,
    struct alarm_facts *facts);
/*
 * Returns the last outage that is long enough for an alarm, or JSON null.  The
 * caller owns the result.
 */
json_t *alarm_summary_outage(const struct outage_keeper *keeper);
/* Returns the start of a summary's outage, in whole seconds, or 0. */
int64_t alarm_summary_outage_us(const json_t *summary);
void alarm_summary_facts(const json_t *summary, struct alarm_facts *facts);
/*
 * Returns the summary that announces these facts, with the texts of the
 * assessment or else of the last summary.  The caller owns the result.
 */
json_t *alarm_summary_next(const struct alarm_facts *facts, const json_t *last,
    const struct assessment *s);
/*
 * Returns the warnings of summary that other does not have.  The caller owns
 * the result.
 */
json_t *alarm_summary_difference(const json_t *summary, const json_t *other);

/* ---- alarm_text.c ---- */
void alarm_subject(const char *cluster, const json_t *last,
    const json_t *previous, char subject[ALARM_SUBJECT_MAX]);
/*
 * Returns the hook's input for the last alarm of a record.  The caller owns the
 * result.
 */
json_t *alarm_input(const char *cluster, const json_t *record);

#endif
