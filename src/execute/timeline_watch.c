/*
 * timeline_watch.c - asks restore_command for the next history files, as PostgreSQL
 * would at a promotion.
 *
 * It asks at each seal, and in between for an archive that answers too slowly for that.
 */
#include "execute/timeline_watch.h"

#include <unistd.h>

#include "core/archive_command.h"
#include "core/shorten.h"
#include "lib/child.h"
#include "lib/directory.h"
#include "lib/log.h"

#define SEARCH_MS     300000
#define COMMAND_MS    30000
#define TIMELINES_MAX 1000
/* PostgreSQL removes such a file if it is left behind. */
#define FETCHED "pg_wal/xlogtemp.history"

struct search {
	struct timeline_watch *watch;
	char data_dir[CONF_PATH_MAX], command[SETTING_LINE_MAX + 1];
	uint64_t seal;
	uint32_t own, newest;
};

static bool
is_archived(const struct search *search, uint32_t timeline)
{
	char command[4 * SETTING_LINE_MAX], ignored[ERRMSG_MAX];
	const char *const argv[] = { "/bin/sh", "-c",
		"cd \"$1\" && exec /bin/sh -c \"$2\"", "sh", search->data_dir,
		command, NULL };
	const bool has_run = archive_fill_in(search->command, FETCHED,
				 PATH_FORMAT("%08X.history", timeline), command,
				 sizeof(command)) &&
	    child_run(argv, NULL, NULL, COMMAND_MS, NULL, 0, ignored) == 0;

	return unlink(PATH_JOIN(search->data_dir, FETCHED)) == 0 && has_run;
}

static int
search_run(void *job, char *errmsg)
{
	struct search *search = job;

	errmsg[0] = '\0';
	search->newest = search->own;
	while (search->newest - search->own < TIMELINES_MAX &&
	    is_archived(search, search->newest + 1))
		search->newest++;
	return 0;
}

static void
search_done(void *job, const char *error)
{
	const struct search *search = job;
	struct timeline_watch *watch = search->watch;

	watch->seal = search->seal;
	if (error == NULL && search->newest > search->own &&
	    search->newest > watch->newest) {
		watch->newest = search->newest;
		log_warning("archive",
		    "the archive has timeline %u, which is not this cluster's; "
		    "the next primary takes a later one",
		    watch->newest);
	}
	local_ask_turn(watch->server->local, TURN_REPORT);
}

static bool
is_wanted(const struct timeline_watch *watch)
{
	const struct local *local = watch->server->local;

	return local->state.settings.restore_command[0] != '\0' &&
	    !repository_is_set(&local->state, 0) && watch->server->guarded &&
	    state_phase(&local->state) != REIGN_WATCHED &&
	    state_reign(&local->state) != NULL;
}

static bool
is_awaited(const struct timeline_watch *watch)
{
	const struct state *state = &watch->server->local->state;

	return state_phase(state) == REIGN_SEALING &&
	    watch->seal != state->seal;
}

void
timeline_watch_turn(struct timeline_watch *watch)
{
	const struct local *local = watch->server->local;
	const struct state *state = &local->state;
	struct search search;

	if (!is_wanted(watch) ||
	    !background_is_due(&watch->searches, local->now,
		is_awaited(watch) ? 0 : SEARCH_MS))
		return;
	search = (struct search){ watch, .seal = state->seal,
		.own = state->least_timeline > 0 ? state->least_timeline - 1 :
						   0 };
	for (uint32_t i = 0; i < state->reign_count; i++)
		if (state->reigns[i].timeline > search.own)
			search.own = state->reigns[i].timeline;
	shorten_copy(search.data_dir, sizeof(search.data_dir),
	    watch->server->pg.data_dir);
	shorten_copy(search.command, sizeof(search.command),
	    state->settings.restore_command);
	background_start(local->loop, &watch->searches, WORKERS_INSPECT,
	    search_run, search_done, &search, sizeof(search));
}

void
timeline_watch_fill_report(const struct timeline_watch *watch,
    struct report *report)
{
	report->more.timelines = (struct report_timelines){
		.archived = watch->newest,
		.is_searching = is_wanted(watch) && is_awaited(watch)
	};
}
