/*
 * verbs.c - the table of what a run can be ordered to do, and where that is done.
 */
#include <string.h>

#include "channel.h"
#include "restore/found.h"

enum {
	MEMBERS = 1,	/* another member may ask for it */
	DATA = 2,	/* needs PostgreSQL */
	ANYWHERE = 4	/* a witness hands it to a data node */
};

static const struct verb {
	const char *name;
	json_t *(*run)(struct run *run);
	unsigned flags;
} verbs[] = {
	{ "backup", verb_backup, 0 },
	{ "close", verb_close, DATA },
	{ "create", verb_create, MEMBERS | DATA | ANYWHERE },
	{ "discard", verb_discard, DATA },
	{ "facts", verb_facts, MEMBERS },
	{ "feed", verb_feed, DATA },
	{ "former", verb_former, MEMBERS | DATA | ANYWHERE },
	{ "find", verb_find, MEMBERS | DATA | ANYWHERE },
	{ "found", verb_found, DATA },
	{ "kept", verb_kept, MEMBERS },
	{ "list", verb_list, MEMBERS | ANYWHERE },
	{ "look", verb_look, MEMBERS | DATA | ANYWHERE },
	{ "make", verb_make, DATA },
	{ "mark", verb_mark, MEMBERS | DATA },
	{ "open", verb_open, DATA },
	{ "pages", verb_pages, MEMBERS | DATA },
	{ "plan", verb_plan, MEMBERS | DATA | ANYWHERE },
	{ "prepare", verb_prepare, MEMBERS | DATA },
	{ "probe", verb_probe, MEMBERS },
	{ "room", verb_room, MEMBERS | DATA },
	{ "test", verb_test, DATA },
	{ "try-start", verb_try_start, DATA },
	{ "walk", verb_walk, 0 },
	{ "weigh", verb_weigh, MEMBERS | DATA | ANYWHERE },
};

static json_t *
ask_over(struct run *run, struct channel *channel, const char *node,
    json_t *order)
{
	json_t *answer = NULL, *data;

	if (channel_send(channel, order) == 0)
		while (json_object_get(answer = channel_receive(channel),
		    "progress") != NULL) {
			run_say(run, "%s", json_text(answer, "progress"));
			json_decref(answer);
		}
	channel_close(channel);
	data = json_incref(json_object_get(answer, "data"));
	if (answer == NULL)
		fail(run->errmsg, "%s has not answered", node);
	else if (data == NULL)
		run_refuse(run, json_text(answer, "hint"), "%s",
		    json_text(answer, "error"));
	run->nearest_us = json_number_of(answer, "nearest_us");
	json_decref(answer);
	return data;
}

/* For a witness: the first data node that answers, or else as best it can. */
static json_t *
hand_on(struct run *run, const struct verb *verb)
{
	struct channel *channel;
	const char *node;
	json_t *member;

	json_object_foreach(json_object_get(run->cluster, "members"), node, member)
		if (run_has_data(run, node) && !json_is_true(json_object_get(
		    run->order, "no_data_node")) &&
		    (channel = channel_dial(run, node)) != NULL)
			return ask_over(run, channel, node,
			    json_incref(run->order));
	if ((verb->flags & DATA) == 0)
		return verb->run(run);
	run_refuse(run, "If all data nodes are lost, see failover-backup(7).",
	    "%s is a witness, and no data node answers", run->conf.node);
	return NULL;
}

static json_t *
carry_out(struct run *run, bool for_member)
{
	const char *name = json_text(run->order, "verb");
	const struct verb *verb = NULL;
	size_t i;

	for (i = 0; i < sizeof(verbs) / sizeof(verbs[0]); i++)
		if (strcmp(verbs[i].name, name) == 0)
			verb = &verbs[i];
	if (verb == NULL || (for_member && (verb->flags & MEMBERS) == 0))
		fail(run->errmsg, "%s knows no order \"%.40s\"", run->conf.node,
		    name);
	else if (verb->run == verb_plan && run->conf.has_postgresql &&
	    !era_can_measure(run))
		run_refuse(run, "Run this on a node that has data. If none has, "
		    "follow ALL DATA NODES ARE LOST in failover-backup(7).",
		    "%s has lost its data directory", run->conf.node);
	else if (run->conf.has_postgresql)
		return postgres_locate(&run->pg, &run->conf, run->errmsg) == 0 ?
		    verb->run(run) : NULL;
	else if ((verb->flags & ANYWHERE) != 0 && !for_member)
		return hand_on(run, verb);
	else if ((verb->flags & DATA) == 0)
		return verb->run(run);
	else
		fail(run->errmsg, "%s has no PostgreSQL", run->conf.node);
	return NULL;
}

json_t *
verbs_answer(struct run *run)
{
	json_t *data = carry_out(run, run->caller != NULL), *answer;

	if (data != NULL)
		return json_pack("{s:o}", "data", data);
	answer = json_pack("{s:o,s:o}", "error", control_text(run->errmsg),
	    "hint", control_text(run->hint));
	if (run->nearest_us != 0)
		json_object_set_new(answer, "nearest_us",
		    json_integer(run->nearest_us));
	return answer;
}

json_t *
verbs_ask(struct run *run, const char *node, json_t *order)
{
	json_t *own = run->order, *data = NULL;
	struct channel *channel;

	if (strcmp(node, run->conf.node) == 0) {
		run->order = order;
		data = carry_out(run, true);
		run->order = own;
	} else if ((channel = channel_dial(run, node)) != NULL)
		data = ask_over(run, channel, node, json_incref(order));
	json_decref(order);
	return data;
}
