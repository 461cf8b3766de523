/*
 * control_support.c - what this node gives to a support bundle.
 *
 * One file a request, so that each answer fits into a frame.  Disks are read
 * in a worker, which takes out the secrets of this node before anything of it
 * leaves: who asks does not know them.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../control_internal.h"
#include "host/support.h"
#include "lib/log.h"
#include "lib/workers.h"
#include "net/control.h"
#include "status/status.h"

/* Escaped for JSON it may be twice as long, and has to fit into a frame. */
#define PART_MAX	40000

struct part {
	uv_work_t work;
	struct request *request;
	struct conf conf;
	char file[64];
	uint64_t next;			/* of the log */
	char *text;
	size_t len;
	unsigned hidden;
	char errmsg[ERRMSG_MAX];	/* "" = text is there */
};

static void
prepare(uv_work_t *work)
{
	struct part *part = work->data;
	struct secrets *secrets = secrets_learn(&part->conf, part->errmsg);
	char *text;

	if (secrets == NULL)
		return;
	if (part->text == NULL)
		part->text = support_read(&part->conf, part->file, PART_MAX,
		    &part->len);
	if (part->text == NULL) {
		snprintf(part->errmsg, sizeof(part->errmsg), "could not read "
		    "\"%s\": %s",
		    part->file, strerror(errno));
	} else {
		text = secrets_hide(secrets, part->text, part->len,
		    &part->len, &part->hidden);
		free(part->text);
		part->text = text;
		if (text == NULL)
			snprintf(part->errmsg, sizeof(part->errmsg),
			    "out of memory");
	}
	secrets_free(secrets);
}

static void
prepared(uv_work_t *work, int status)
{
	struct part *part = work->data;
	struct request *r = part->request;

	if (status != 0)
		snprintf(part->errmsg, sizeof(part->errmsg), "%s",
		    uv_strerror(status));
	if (!request_release(r)) {
		if (part->errmsg[0] != '\0')
			request_result(r, EXIT_REFUSED, part->errmsg, NULL,
			    NULL);
		else
			request_result(r, EXIT_DONE, "", NULL, json_pack(
			    "{s:o,s:I,s:i}", "text", control_text(part->text),
			    "next", (json_int_t)part->next, "hidden",
			    (int)part->hidden));
	}
	free(part->text);
	free(part);
}

/* The next lines of the log; what the worker finds there it does not read. */
static int
take_log(struct part *part, json_int_t from)
{
	part->text = malloc(PART_MAX + 1);
	if (part->text == NULL)
		return -1;
	part->next = (uint64_t)from;
	part->len = log_kept(&part->next, part->text, PART_MAX);
	part->text[part->len] = '\0';
	return 0;
}

void
control_support(struct request *r)
{
	const char *file = request_text_arg(r, "file");
	struct part *part;
	int ignored;

	if (request_is_for_another(r))
		return;
	if (strcmp(file, "status.json") == 0) {
		json_t *status = status_json(r->parts, &ignored);

		request_result(r, EXIT_DONE, "", NULL, json_pack("{s:o}",
		    "status", status != NULL ? status : json_null()));
		return;
	}
	part = calloc(1, sizeof(*part));
	if (part == NULL || (strcmp(file, "recent.log") == 0 && take_log(part,
	    json_integer_value(json_object_get(r->args, "from"))) != 0)) {
		free(part);
		request_result(r, EXIT_CANNOT_TELL, "out of memory", NULL,
		    NULL);
		return;
	}
	snprintf(part->file, sizeof(part->file), "%s", file);
	part->conf = r->local->conf;
	part->request = r;
	part->work.data = part;
	r->pending++;
	if (workers_queue(r->local->loop, WORKERS_INSPECT, &part->work, prepare,
		prepared) != 0)
		prepared(&part->work, UV_ENOMEM);
}
