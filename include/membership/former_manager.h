/*
 * former_manager.h - the other manager of this node's data directory, before its
 * adoption and after.
 *
 * What it has said is remembered in STATE_DIR, since it has ended by the time of
 * the adoption; its tags become the member's.
 */
#ifndef FAILOVERD_FORMER_MANAGER_H
#define FAILOVERD_FORMER_MANAGER_H

#include <jansson.h>

#include "consensus/node_asker.h"
#include "execute/server.h"
#include "takeover/manager.h"

struct former_manager {
	struct local *local;
	struct server *server;
	const struct node_asker *asker;
	struct manager found;
	bool foreign;		/* the server is still that manager's */
	json_t *said;		/* see manager_describe(); or NULL */
	json_t *wanted, *told;	/* {tag: value}: by its tags, and agreed so */
	uint64_t begun, taken;	/* looks: the last one, and the one that counts */
	bool busy, unsaved;
	monotime_t looked, described, asked;
};

/* Reads what is remembered.  [blocking; at start only] */
void	former_open(struct former_manager *former, bool data_disk_answers);
void	former_beat(struct former_manager *former);
void	former_fill_report(const struct former_manager *former,
	    struct report *report);

/*
 * Looks now.  done comes once, and owns what adopt_preview() makes of it; NULL:
 * out of memory.
 */
typedef void former_done_fn(void *arg, json_t *preview);
void	former_look(struct former_manager *former, bool whole,
	    former_done_fn *done, void *arg);

#endif
