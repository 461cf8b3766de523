/*
 * verbs.c - dispatches each kind of request, on this node or on another member.
 */
#include <string.h>

#include "channel.h"
#include "new_cluster.h"

enum {
	MEMBERS = 1, /* another member may send the request */
	DATA = 2,    /* the request needs PostgreSQL */
	ANYWHERE = 4 /* a witness forwards it to a data node */
};

static const struct verb {
	json_t *(*run)(struct backup_run *run);
	unsigned flags;
} verbs[VERB_COUNT] = {
	[VERB_BACKUP] = { verb_backup, 0 },
	[VERB_CLOSE] = { verb_close, DATA },
	[VERB_CREATE] = { verb_create, MEMBERS | DATA | ANYWHERE },
	[VERB_DISCARD] = { verb_discard, DATA },
	[VERB_FACTS] = { verb_facts, MEMBERS },
	[VERB_FEED] = { verb_feed, DATA },
	[VERB_FORMER] = { verb_former, MEMBERS | DATA | ANYWHERE },
	[VERB_FIND] = { verb_find, MEMBERS | DATA | ANYWHERE },
	[VERB_FOUND] = { verb_found, DATA },
	[VERB_HAZARD] = { verb_hazard, MEMBERS | DATA },
	[VERB_KEPT] = { verb_kept, MEMBERS },
	[VERB_LIST] = { verb_list, MEMBERS | ANYWHERE },
	[VERB_LOOK] = { verb_look, MEMBERS | DATA | ANYWHERE },
	[VERB_MAKE] = { verb_make, DATA },
	[VERB_MARK] = { verb_mark, MEMBERS | DATA },
	[VERB_OPEN] = { verb_open, DATA },
	[VERB_PAGES] = { verb_pages, MEMBERS | DATA },
	[VERB_PLAN] = { verb_plan, MEMBERS | DATA | ANYWHERE },
	[VERB_PREPARE] = { verb_prepare, MEMBERS | DATA },
	[VERB_PROBE] = { verb_probe, MEMBERS },
	[VERB_ROOM] = { verb_room, MEMBERS | DATA },
	[VERB_TEST] = { verb_test, DATA },
	[VERB_TRY_START] = { verb_try_start, DATA },
	[VERB_UNUSED] = { verb_unused, 0 },
	[VERB_WALK] = { verb_walk, 0 },
};

static json_t *
ask_over(struct backup_run *run, struct channel *channel, const char *node,
    const struct backup_request *request)
{
	struct backup_reply reply = { 0 };
	json_t *answer = NULL, *data;

	if (channel_send(channel, backup_request_json(request)) == 0)
		for (;;) {
			answer = channel_receive(channel);
			reply = backup_reply_read(answer);
			if (reply.progress == NULL)
				break;
			run_progress(run, "%s", reply.progress);
			json_decref(answer);
		}
	channel_close(channel);
	data = json_incref(reply.data);
	if (answer == NULL)
		fail(run->errmsg, "%s did not answer", node);
	else if (data == NULL)
		run_fail_hint(run, reply.hint, "%s",
		    reply.error != NULL ? reply.error : "");
	run->nearest_us = reply.nearest_us;
	json_decref(answer);
	return data;
}

/*
 * On a witness: forwards the request to the first reachable data node.  If
 * there is none, the witness carries out the request itself if it can.
 */
static json_t *
forward_request(struct backup_run *run, const struct verb *verb)
{
	struct channel *channel;
	const char *node;
	json_t *member;

	json_object_foreach(json_object_get(run->cluster, "members"), node,
	    member)
		if (run_has_data(run, node) &&
		    !run->request.no_data_node.value &&
		    (channel = channel_dial(run, node)) != NULL)
			return ask_over(run, channel, node, &run->request);
	if ((verb->flags & DATA) == 0)
		return verb->run(run);
	run_fail_hint(run,
	    "If all data nodes are lost, see failover-backup(7).",
	    "%s does not run PostgreSQL, and no data node is reachable",
	    run->conf.node);
	return NULL;
}

static json_t *
carry_out(struct backup_run *run, bool for_member)
{
	const char *name = run->request.verb_name;
	const struct verb *verb = &verbs[run->request.verb];

	if (verb->run == NULL || (for_member && (verb->flags & MEMBERS) == 0))
		fail(run->errmsg, "%s does not recognize the request \"%.40s\"",
		    run->conf.node, name);
	else if (run->conf.has_postgresql)
		return postgres_locate(&run->pg, &run->conf, run->errmsg) == 0 ?
		    verb->run(run) :
		    NULL;
	else if ((verb->flags & ANYWHERE) != 0 && !for_member)
		return forward_request(run, verb);
	else if ((verb->flags & DATA) == 0)
		return verb->run(run);
	else
		fail(run->errmsg, "%s does not run PostgreSQL", run->conf.node);
	return NULL;
}

json_t *
verbs_answer(struct backup_run *run)
{
	json_auto_t *data = carry_out(run, run->caller != NULL);
	struct backup_reply reply = { .data = data };

	if (reply.data == NULL) {
		reply.error = run->errmsg;
		reply.hint = run->hint;
		reply.nearest_us = run->nearest_us;
	}
	return backup_reply_json(&reply);
}

json_t *
verbs_ask(struct backup_run *run, const char *node,
    const struct backup_request *request)
{
	const struct backup_request own = run->request;
	struct channel *channel;
	json_t *sent, *data;

	if (strcmp(node, run->conf.node) != 0) {
		channel = channel_dial(run, node);
		return channel != NULL ? ask_over(run, channel, node, request) :
					 NULL;
	}
	/*
	 * Convert the request to JSON and back, so that this node sees it
	 * exactly as another node would.
	 */
	sent = backup_request_json(request);
	run->request = backup_request_read(sent);
	data = carry_out(run, true);
	run->request = own;
	json_decref(sent);
	return data;
}
