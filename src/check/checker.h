/*
 * checker.h - what the checks of one node keep between two looks.
 */
#ifndef FAILOVERD_CHECKER_H
#define FAILOVERD_CHECKER_H

#include "check/check.h"
#include "check_rows.h"
#include "consensus/node_asker.h"
#include "execute/server.h"
#include "lib/agent_parts.h"

struct checker {
	struct local *local;
	struct server *server;
	const struct node_asker *asker;
	const struct control_calls *calls;
	struct check_watch *rounds;	/* check_watch.c, once it coordinates */
	struct conf_run *conf_run;	/* check_conf.c, under way */

	/* check.c */
	struct look *look;		/* that can still be joined */
	struct look *watch;
	bool files_busy, login_busy, tls_busy;
	monotime_t logged_in;		/* with these answers: */
	uint8_t login_without, login_with;
	monotime_t watched;
	int64_t watched_start_us;	/* postmaster it was done for */
	bool watched_well;		/* and it answered */
	struct check_kept kept;		/* of a server without fault */
	monotime_t kept_since;
	int64_t kept_loaded_us;		/* when the server had read it */
	uint32_t dangers;
	unsigned slot_count;
	struct check_slot slots[CHECK_SLOTS_MAX];
	struct check_finding notes[CHECK_COUNT];
	char archive_command[SETTING_LINE_MAX + 1];	/* with this one ... */
	char unarchived[64];		/* ... the next to be archived ... */
	monotime_t unarchived_since;	/* ... was first seen then */
	uint32_t unarchived_count;

	/* check_xmin.c */
	struct xmin_holders xmin_holders;	/* of the last look ... */
	monotime_t xmin_seen;			/* ... which was then */
	bool clearing_xmin;			/* a worker is under way */

	/* check_senders.c */
	char replies[MEMBERS_MAX * 32];		/* last replies of standbys ... */
	monotime_t replies_seen;		/* ... as they were then */
};

#endif
