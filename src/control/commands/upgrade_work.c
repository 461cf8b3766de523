/*
 * upgrade_work.c - runs a dry run or a rehearsal on this node, or removes its copy.
 */
#include <stdlib.h>
#include <string.h>

#include "control_upgrade.h"
#include "core/shorten.h"
#include "lib/allocate.h"
#include "upgrade/upgrade_request.h"

struct node_trial {
	struct request *request;
	struct child *child;
	json_t *data;
};

static void
on_line(void *arg, const char *line, bool is_error)
{
	struct node_trial *trial = arg;
	json_auto_t *object = is_error ? NULL : json_loads(line, 0, NULL);

	if (json_object_get(object, "obstacle") != NULL ||
	    json_object_get(object, "note") != NULL)
		json_array_append(json_object_get(trial->data, "findings"),
		    object);
	else if (object != NULL)
		json_object_update(trial->data, object);
}

static void
on_done(void *arg, const struct child_result *result)
{
	struct node_trial *trial = arg;
	struct request *r = trial->request;

	r->server->trying_upgrade = false;
	if (request_release(r))
		json_decref(trial->data);
	else
		request_result(r, result->ok ? EXIT_DONE : EXIT_REFUSED,
		    result->exit_status == EXIT_FAILURE ? result->last_line :
							  result->error,
		    NULL, trial->data);
	child_free(trial->child);
	free(trial);
}

static bool
read_request(const struct request *r, struct upgrade_request *request)
{
	const char *work = request_text_arg(r, "work");

	for (unsigned i = UPGRADE_WORK_TRY; i <= UPGRADE_WORK_DISCARD; i++)
		if (strcmp(work, upgrade_work_name(i)) == 0)
			request->work = i;
	request->major = (uint32_t)json_number_of(r->args, "to");
	request->reindex_later = request_flag_arg(r, "reindex_later");
	shorten_copy(request->bin_dir, sizeof(request->bin_dir),
	    request_text_arg(r, "bin_dir"));
	shorten_copy(request->directory, sizeof(request->directory),
	    request_text_arg(r, "dir"));
	upgrade_request_from_state(&r->local->state, local_self(r->local),
	    request);
	if (!request_flag_arg(r, "restores"))
		request->restored_timeline = 0;
	return request->work != UPGRADE_WORK_NONE;
}

static const char *
start(struct request *r, const struct upgrade_request *request, char *errmsg)
{
	struct node_trial *trial = allocate(sizeof(*trial));
	const struct child_spec spec = {
		.line = on_line, .done = on_done, .arg = trial
	};

	trial->request = r;
	trial->child = upgrade_request_start(r->local->loop,
	    r->server->upgrade_program, request, &r->local->conf, spec, errmsg);
	if (trial->child == NULL) {
		free(trial);
		return errmsg;
	}
	trial->data = json_pack("{s:[]}", "findings");
	r->server->trying_upgrade = true;
	r->pending++;
	return NULL;
}

void
control_upgrade_work(struct request *r)
{
	struct upgrade_request request = { 0 };
	char errmsg[ERRMSG_MAX];
	const char *why;

	if (!r->local->conf.has_postgresql)
		why = "this node is a witness";
	else if (r->server->trying_upgrade)
		why = "another dry run or rehearsal is still running";
	else if (!read_request(r, &request))
		why =
		    "the work must be \"try\", \"rehearse\", \"verify\" or "
		    "\"discard\"";
	else
		why = start(r, &request, errmsg);
	if (why != NULL)
		request_refuse(r, NULL, "%s", why);
}
