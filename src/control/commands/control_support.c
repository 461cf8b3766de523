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
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "status/status.h"

/* Escaped for JSON it may be twice as long, and has to fit into a frame. */
#define PART_MAX	40000

struct part {
	struct conf conf;
	char file[64];
	uint64_t next;			/* of the log */
	char log[PART_MAX + 1];
	char *text;
	size_t len;
	unsigned hidden;
	char errmsg[ERRMSG_MAX];	/* "" = text is there */
};

static void
prepare(void *memory)
{
	struct part *part = memory;
	struct secrets *secrets = secrets_learn(&part->conf, part->errmsg);
	SCOPED_FREE char *text = NULL;

	if (secrets == NULL)
		return;
	text = strcmp(part->file, "recent.log") == 0 ?
	    allocate_text(part->log) :
	    support_read(&part->conf, part->file, PART_MAX, &part->len);
	if (text == NULL)
		fail(part->errmsg, "could not read \"%s\": %s", part->file,
		    strerror(errno));
	else if ((part->text = secrets_hide(secrets, text, part->len,
	    &part->len, &part->hidden)) == NULL)
		fail(part->errmsg, "out of memory");
	secrets_free(secrets);
}

static void
prepared(struct request *r)
{
	struct part *part = r->memory;

	if (part->errmsg[0] != '\0')
		request_refuse(r, NULL, "%s", part->errmsg);
	else
		request_data(r,
		    json_pack("{s:o,s:I,s:i}", "text", control_text(part->text),
			"next", (json_int_t)part->next, "hidden",
			(int)part->hidden));
	free(part->text);
}

void
control_support(struct request *r)
{
	const char *file = request_text_arg(r, "file");
	struct part *part;

	if (strcmp(file, "status.json") == 0) {
		request_data(r,
		    json_pack("{s:o?}", "status", status_json(r->parts)));
		return;
	}
	part = request_memory(r, sizeof(*part));
	if (strcmp(file, "recent.log") == 0) {
		part->next = (uint64_t)json_number_of(r->args, "from");
		part->len = log_kept(&part->next, part->log, PART_MAX);
		/* Half a line may follow, and half a secret is not recognized. */
		part->log[part->len] = '\0';
	}
	snprintf(part->file, sizeof(part->file), "%s", file);
	part->conf = r->local->conf;
	request_in_worker(r, WORKERS_INSPECT, prepare, prepared);
}
