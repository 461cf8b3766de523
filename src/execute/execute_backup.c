/*
 * execute_backup.c - a copy that comes from a backup, by clone_command.
 *
 * Only starts the program; what became of the copy is execute_copy.c's to
 * judge, as with any other.
 */
#include <string.h>

#include "core/shorten.h"
#include "execute/backup.h"
#include "lib/log.h"
#include "rejoin_internal.h"

#define COMMAND_SOURCE	"command"	/* of --source */

/*
 * A member's own copy comes from there once: a backup that did not lead to a
 * streaming standby is not tried again within the hour.
 */
bool
backup_is_wanted(const struct execute *ex)
{
	const struct state *state = &ex->local->state;
	const struct member *self = state_member(state, local_self(ex->local));

	if (ex->rejoin->clone.from_repository)
		return true;
	if (ex->order.kind == ORDER_CLONE)
		return strcmp(ex->rejoin->clone.options.source,
		    COMMAND_SOURCE) == 0;
	/* The last backup is of the database that has been replaced. */
	return state->settings.clone_command[0] != '\0' &&
	    !cause_replaces_database(state_reign(state)->record.cause) &&
	    ex->rejoin->clone.attempt == 0 && self != NULL &&
	    self->reclone_tries <= 1;
}

static void
backup_line(void *arg, const char *line, bool is_error)
{
	struct execute *ex = arg;

	(void)is_error;
	log_info("clone", "clone_command: %s", line);
	shorten_format(ex->message, sizeof(ex->message),
	    "copying from the backup: %s", line);
}

static void
fill_order(const struct execute *ex, const char *host, const char *port,
    struct backup_order *order)
{
	order->purpose = "clone";
	order->cluster = ex->local->conf.cluster;
	order->node = ex->local->conf.node;
	order->data_dir = ex->local->conf.data_dir;
	order->system_identifier = ex->local->state.system_identifier;
	order->major = ex->local->state.pg_major;
	order->host = host;
	order->port = port;
	order->copy = &ex->rejoin->clone.options.copy;
}

int
backup_begin(struct execute *ex, child_done_fn *done, char *errmsg)
{
	const struct settings *settings = &ex->local->state.settings;
	const struct member *primary = state_member(&ex->local->state,
	    ex->order.source_id);
	char host[ADDRESS_MAX_LEN + 1], port[16];
	struct backup_order order = { 0 };
	struct spawn spawn = { .kind = SPAWN_BACKUP, .order = &order,
	    .source_id = ex->order.source_id, .line = backup_line,
	    .done = done };
	struct words words;

	if (conf_split_address(primary != NULL ? primary->pg_address : "",
	    "5432", host, sizeof(host), port, sizeof(port), errmsg) != 0)
		return -1;
	fill_order(ex, host, port, &order);
	spawn.command = settings->clone_command;
	spawn.timeout_ms = (uint32_t)settings->clone_command_timeout_ms;
	if (clone_spawn(ex, &spawn, errmsg) != 0)
		return -1;
	if (words_split(spawn.command, &words, errmsg) == 0)
		execute_result(ex, ORDER_RUNNING, "copying from the backup "
		    "with %s", words.argv[0]);
	return 0;
}
