/*
 * callers.h - keeps copies of a member's machine out of the cluster, by the rule in
 * caller_rule.h.  Maintains local->shut_out, for the case that this is such a copy.
 */
#ifndef FAILOVERD_CALLERS_H
#define FAILOVERD_CALLERS_H

#include "membership/member_hosts.h"

struct links;

/* An agent process that has called for a member and was refused. */
struct refused_caller {
	struct peer_hello hello;
	monotime_t first_call, last_call; /* never = the entry is free */
	bool is_copy;
};

struct callers {
	struct member_hosts hosts;
	struct refused_caller refused[CALLERS_MAX];
};

/*
 * Returns false, and fills in refusal, unless the sender may take its member's
 * place.  In doubt it tests the existing link, or calls the member's address.
 */
bool callers_judge(struct links *links, const struct peer_hello *hello,
    struct peer_refusal *refusal);
/* Called for the first frame on a link, by which both sides have accepted it. */
void callers_link_heard(struct links *links, const struct agent_link *link);
/* Called when a peer has refused this node. */
void callers_refused(struct local *local, const char *node,
    const struct peer_refusal *refusal);
void callers_fill_report(const struct links *links,
    struct report_callers *report);

#endif
