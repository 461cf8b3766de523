/*
 * assessment.h - everything that has been judged about a cluster at one moment.
 *
 * assess_cluster() fills it in.  Status, alarms, metrics and silences only read
 * it, and judge nothing themselves.
 */
#ifndef FAILOVERD_ASSESSMENT_H
#define FAILOVERD_ASSESSMENT_H

#include <jansson.h>

#include "checks/check.h"
#include "core/alarm_rule.h"
#include "core/site_forecast.h"
#include "lib/agent_parts.h"
#include "lib/ip_address.h"

#define FINDING_TEXT_SIZE (TEXT_MAX_LEN + CHECK_FIX_MAX + NAME_MAX_LEN + 8)

/* No command waits for the work, for example because it may take hours. */
#define NOT_AWAITED (-1)

/* While work is under way and on time, its finding suggests no command. */
struct status_progress {
	bool on_time;
	int64_t elapsed_ms; /* since the work began, or NOT_AWAITED */
	const char *node;   /* the node that does the work, or NULL */
};

/* Its texts have been through text_clean(). */
struct found_warning {
	unsigned id; /* index into finding_rows */
	enum severity severity;
	const char *node; /* the member that it is about, or NULL */
	const char
	    *run_on; /* the member whose host the command acts on, or NULL */
	struct status_progress progress;
	int64_t silenced_until_s; /* 0 = not silenced */
	char subject[FINDING_SUBJECT_MAX + 1];
	char text[FINDING_TEXT_SIZE];
	char command[CHECK_FIX_MAX + 1]; /* "" = none */
};

struct node_assessment {
	const struct member *member;
	const struct hearing *hearing; /* NULL = it has never reported */
	bool reachable;
	const char *state; /* as status shows it */
};

struct site_assessment {
	const char *name;
	struct site_forecast if_lost;
};

struct cluster_ip {
	const struct member *source; /* reported it; NULL = there is none */
	const struct member *holder; /* may be NULL */
	struct ip_address address;
	unsigned prefix;
};

enum writes {
	WRITES_UNKNOWN,
	WRITES_POSSIBLE,
	WRITES_IMPOSSIBLE
};

/* It points into the agent's state, so it lasts until the main loop goes on. */
struct assessment {
	/* These are the facts. */
	const struct control_parts *parts;
	const struct local *local;
	const struct state *state;
	const struct reign *reign;
	const struct view *view;
	/* no coordinator is available, so the view covers only this node */
	bool stale;

	/* the member that new warnings are about, or NULL for the cluster */
	const struct member *subject;

	/* These are the results. */
	enum health health;
	const char *primary; /* NULL unless an epoch is open and served */
	uint32_t voters, reachable_voters;
	int copies;	    /* of all acknowledged commits; -1 = not known */
	enum writes writes; /* whether an application can write now */
	char writes_text[FINDING_TEXT_SIZE];
	struct report_manager manager; /* another one in the cluster */
	struct cluster_ip ip;
	uint64_t overdue_files;			   /* of the WAL archive */
	struct node_assessment nodes[MEMBERS_MAX]; /* as in state->members */
	uint32_t site_count;
	struct site_assessment sites[MEMBERS_MAX];
	/* The reason why nothing can be written comes first. */
	struct found_warning *warnings;
	size_t warning_count;
};

#define WARNING_EACH(s, one)                                                   \
	for (struct found_warning * (one) = (s)->warnings;                     \
	     (one) != NULL && (one) < (s)->warnings + (s)->warning_count;      \
	     (one)++)

void assessment_free(struct assessment *s);
const char *health_name(enum health health);
int health_exit_status(enum health health);

/* These return parts of both status and alarms.  The caller owns the result. */
json_t *assessment_warning_json(const struct found_warning *warning);
json_t *assessment_writes_json(const struct assessment *s);

#endif
