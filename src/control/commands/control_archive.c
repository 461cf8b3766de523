/*
 * control_archive.c - the requests of failoverd-archive: "lease", "archive" and
 * "archived".  They concern only the local node.
 */
#include "../control_internal.h"
#include "backup/backups.h"
#include "core/backup_outcome.h"
#include "execute/archiver.h"
#include "execute/execute.h"
#include "lib/json_text.h"
#include "lib/log.h"

static void
refuse(struct request *r)
{
	const char *why = "this node is not the primary";

	if (execute_list_is_lost(r->server->execute))
		why =
		    "synchronous_standby_names on this node is not the value "
		    "that failoverd set";
	else if (fence_is_fresh(r->server->lease))
		why = "the primary role is moving to another node";
	else if (r->server->armed)
		why =
		    "this node's lease has not been renewed by a majority "
		    "recently";
	request_refuse(r, NULL, "%s", why);
}

/* Tells the client whether this node is a primary that may archive WAL. */
void
control_lease(struct request *r)
{
	const struct lease_holder *holder = &r->server->lease->holder;

	if (!fence_is_fresh(r->server->lease)) {
		refuse(r);
		return;
	}
	request_data(r,
	    json_pack("{s:I,s:I}", "epoch", (json_int_t)holder->epoch,
		"left_ms",
		(json_int_t)monotime_diff_ms(holder->deadline,
		    monotime_now())));
}

static uint64_t
bytes_of(const struct request *r)
{
	return (uint64_t)json_number_of(r->args, "bytes");
}

void
control_archive(struct request *r)
{
	bool twice;
	const enum archive_verdict verdict = archiver_ask(r->server->execute,
	    request_text_arg(r, "file"), bytes_of(r), &twice);

	if (verdict == ARCHIVE_WAIT)
		refuse(r);
	else
		request_data(r,
		    json_pack("{s:b,s:b}", "push", verdict == ARCHIVE_PUSH,
			"twice", twice));
}

void
control_archived(struct request *r)
{
	const json_t *again = json_object_get(r->args, "again");
	const char *warning = request_text_arg(r, "warning");
	enum archive_trial trial = TRIAL_NOT_YET;

	if (warning[0] != '\0' && backups_announce(r->parts->backups, warning))
		log_warning("archive", OUTCOME_WARNING "%s", warning);
	if (json_is_boolean(again))
		trial = json_is_true(again) ? TRIAL_PASSED : TRIAL_REFUSED;
	archiver_tell(r->server->execute, request_text_arg(r, "file"),
	    bytes_of(r), request_text_arg(r, "error"), trial,
	    (uint64_t)json_number_of(r->args, "command"));
	request_data(r, NULL);
}
