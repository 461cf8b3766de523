/*
 * configuration_keeper.c - keeps this node in step with the cluster-wide
 * PostgreSQL configuration.
 *
 * No order from the coordinator is needed: each agent compares the committed
 * digest with its own, so a change completes even if failoverctl or the
 * coordinator dies.  A stopped server gets the configuration when it next
 * starts.
 */
#include "execute/configuration_keeper.h"

#include <stdlib.h>
#include <string.h>

#include "configuration/configuration_messages.h"
#include "configuration/configuration_node.h"
#include "configuration/configuration_store.h"
#include "core/shorten.h"
#include "execute/execute.h"
#include "execute/text_fetch.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/log.h"
#include "postgres/postgres_fallback.h"

#define RETRY_MS     1000
#define RETRY_MAX_MS 60000
/*
 * A failure to install the configuration is not reported if it clears up within
 * this time.
 */
#define REPORT_AFTER_MS 3000

struct keeper_job {
	struct configuration_keeper *keeper;
	struct configuration_install install;
	struct postgres pg;
	pid_t postmaster;
	/* PostgreSQL was started with the previous values */
	bool fell_back;
	char state_dir[CONF_PATH_MAX], node[NAME_MAX_LEN + 1];
	char *text; /* document fetched from another node */
	uint32_t sources_left;
	int result; /* of configuration_install() */
};

static void ask_for_text(struct keeper_job *job);

static void
finish(struct keeper_job *job, const char *error)
{
	struct configuration_keeper *keeper = job->keeper;
	struct local *local = keeper->server->local;

	keeper->busy = false;
	keeper->failed_at = error != NULL ? local->now : monotime_never();
	if (error != NULL && keeper->error[0] == '\0') {
		keeper->failing_since = local->now;
		log_warning("conf", "%s", error);
	}
	shorten_copy(keeper->error, sizeof(keeper->error),
	    error != NULL ? error : "");
	free(job->text);
	free(job);
	local_ask_turn(local, TURN_STEP);
}

static void
queue(struct keeper_job *job, enum workers_kind kind, background_run_fn *run,
    background_done_fn *done)
{
	if (!background_try(job->keeper->server->local->loop, NULL, kind, run,
		done, job, 0))
		finish(job, "could not start a worker thread");
}

/* ---- fetching the document ---- */

static int
store_run(void *arg, char *errmsg)
{
	struct keeper_job *job = arg;
	const struct configuration_id *id = &job->install.id;
	json_t *document = NULL;

	if (job->text == NULL ||
	    configuration_store_piece(job->state_dir, id, 0, strlen(job->text),
		job->text, errmsg) > 0)
		document = configuration_store_load(job->state_dir, id, errmsg);
	if (document == NULL)
		return -1;
	configuration_store_prune(job->state_dir, id);
	json_decref(document);
	return 0;
}

static void
ask_next_source(struct keeper_job *job)
{
	job->keeper->next_source++;
	if (job->sources_left-- > 0)
		ask_for_text(job);
	else
		finish(job,
		    "no reachable node has a copy of the cluster's "
		    "configuration");
}

static void
store_done(void *arg, const char *error)
{
	struct keeper_job *job = arg;

	if (error == NULL)
		job->keeper->stored = job->install.id;
	if (error != NULL && job->text == NULL)
		ask_next_source(job);
	else
		finish(job, error);
}

static void
text_arrived(void *arg, char *text)
{
	struct keeper_job *job = arg;

	job->text = text;
	if (text != NULL)
		queue(job, WORKERS_STATE, store_run, store_done);
	else
		ask_next_source(job);
}

/*
 * Requests the document from another node.  The coordinator is asked first,
 * since it is known to be reachable.
 */
static void
ask_for_text(struct keeper_job *job)
{
	const struct configuration_keeper *keeper = job->keeper;
	const struct local *local = keeper->server->local;
	const struct state *state = &local->state;
	const uint32_t id = keeper->error[0] == '\0' &&
		job->sources_left == state->member_count ?
	    local_coordinator(local) :
	    state->members[keeper->next_source % state->member_count].id;
	json_t *wanted = configuration_id_json(&job->install.id);

	text_fetch(keeper->asker, state_name(id, state), "config-read",
	    MESSAGE_JSON_OF(config_fetch, .id = wanted), text_arrived, job);
	json_decref(wanted);
}

/* ---- installing the document ---- */

static int
install_run(void *arg, char *errmsg)
{
	struct keeper_job *job = arg;
	char refusal[TEXT_MAX_LEN + 1], ignored[ERRMSG_MAX];

	job->result = configuration_install(&job->pg, &job->install, errmsg);
	/*
	 * A server that was started with the previous values ignores new ones
	 * until it is switched back to its own files.
	 */
	if (job->fell_back && job->install.changed)
		(void)postgres_return_conf(&job->pg, refusal, sizeof(refusal),
		    ignored);
	return job->result;
}

static void
install_done(void *arg, const char *error)
{
	struct keeper_job *job = arg;
	struct configuration_keeper *keeper = job->keeper;

	/*
	 * Also reload when this agent sees a version for the first time: the
	 * previous agent process may have died between writing the files and
	 * reloading.
	 */
	if (job->install.changed ||
	    (job->result == 0 &&
		!configuration_id_equals(&keeper->installed, &job->install.id)))
		execute_reload(keeper->server->execute);
	if (job->install.event[0] != '\0')
		server_note_cut_short(keeper->server, job->install.event);
	keeper->installed = job->install.id;
	keeper->postmaster = job->postmaster;
	if (job->result != 0)
		keeper->installed.version = 0;
	keeper->was_skipped = job->install.was_skipped;
	if (job->install.promoted && job->result == 0 && !keeper->was_skipped)
		keeper->was_standby = false;
	finish(job, error);
	if (keeper->was_skipped)
		keeper->failed_at = keeper->failing_since =
		    keeper->server->local->now;
}

/* ---- main loop ---- */

static bool
lacks_text(const struct configuration_keeper *keeper)
{
	return !configuration_id_equals(&keeper->stored,
	    &keeper->server->local->state.configuration);
}

/* What was edited on a standby must not replace the former primary's rules. */
static bool
is_promoted(const struct configuration_keeper *keeper)
{
	const struct local *local = keeper->server->local;
	const struct reign *reign = state_reign(&local->state);

	return keeper->was_standby && reign != NULL &&
	    reign->primary_id == local_self(local);
}

static bool
lacks_files(const struct configuration_keeper *keeper)
{
	const struct server *server = keeper->server;

	return keeper->stored.version != 0 && guarded_is_running(server) &&
	    (keeper->recheck || is_promoted(keeper) ||
		(keeper->was_skipped && server->was_answering) ||
		keeper->postmaster != server_postmaster(server) ||
		!configuration_id_equals(&keeper->installed, &keeper->stored));
}

static void
begin_job(struct configuration_keeper *keeper)
{
	const struct local *local = keeper->server->local;
	struct keeper_job *job = allocate(sizeof(*job));

	keeper->busy = true;
	job->keeper = keeper;
	job->pg = keeper->server->pg;
	job->postmaster = server_postmaster(keeper->server);
	job->fell_back = keeper->server->configuration.start.start_error[0] !=
	    '\0';
	job->sources_left = local->state.member_count + 1;
	memcpy(job->state_dir, local->conf.state_dir, sizeof(job->state_dir));
	memcpy(job->node, local->conf.node, sizeof(job->node));
	job->install = (struct configuration_install){ .node = job->node,
		.id = local->state.configuration,
		.member_id = local_self(local),
		.promoted = is_promoted(keeper) };
	if (lacks_text(keeper)) {
		queue(job, WORKERS_STATE, store_run, store_done);
		return;
	}
	keeper->recheck = false;
	queue(job, WORKERS_DATA, install_run, install_done);
}

static bool
knows_agreed_state(const struct local *local)
{
	const uint64_t index = raft_current_index(raftio_raft(local->raftio));

	return index != 0 && local->state.applied >= index;
}

/* An installation starts a trial server, so it is tried less and less often. */
static int64_t
retry_ms(const struct configuration_keeper *keeper)
{
	const int64_t ms = monotime_diff_ms(keeper->failed_at,
			       keeper->failing_since) /
	    4;

	if (lacks_text(keeper) || ms < RETRY_MS)
		return RETRY_MS;
	return ms < RETRY_MAX_MS ? ms : RETRY_MAX_MS;
}

static void
note_role(struct configuration_keeper *keeper)
{
	const struct local *local = keeper->server->local;
	const struct reign *reign = state_reign(&local->state);

	if (reign == NULL || !knows_agreed_state(local))
		return;
	if (reign->primary_id != local_self(local))
		keeper->was_standby = !keeper->list_may_be_stale;
	else {
		keeper->list_may_be_stale = false;
		/* Without a configuration, there are no rules to return to. */
		if (local->state.configuration.version == 0)
			keeper->was_standby = false;
	}
}

void
configuration_keeper_turn(struct configuration_keeper *keeper)
{
	struct server *server = keeper->server;
	const struct local *local = server->local;

	server->configuration.awaited = false;
	if (local->state.configuration.version >= keeper->shared_version)
		keeper->shared_version = 0;
	if (local->removed ||
	    state_member(&local->state, local_self(local)) == NULL)
		return;
	note_role(keeper);
	server->configuration.awaited = !knows_agreed_state(local) ||
	    lacks_text(keeper);
	if (!keeper->busy && knows_agreed_state(local) &&
	    (lacks_text(keeper) || lacks_files(keeper)) &&
	    (monotime_is_never(keeper->failed_at) ||
		monotime_diff_ms(local->now, keeper->failed_at) >=
		    retry_ms(keeper)))
		begin_job(keeper);
}

void
configuration_keeper_recheck(struct configuration_keeper *keeper)
{
	keeper->recheck = true;
	keeper->failed_at = monotime_never();
}

static bool
keeps_failing(const struct configuration_keeper *keeper)
{
	return keeper->error[0] != '\0' &&
	    !monotime_is_never(keeper->failed_at) &&
	    monotime_diff_ms(keeper->failed_at, keeper->failing_since) >=
	    REPORT_AFTER_MS;
}

bool
configuration_keeper_is_done(const struct configuration_keeper *keeper)
{
	return !keeper->busy && !keeper->is_sharing &&
	    keeper->shared_version == 0 &&
	    (keeps_failing(keeper) ||
		(!lacks_text(keeper) && !lacks_files(keeper)));
}

void
configuration_keeper_fill_report(const struct configuration_keeper *keeper,
    struct report *report)
{
	if (keeper->server->guarded)
		report->more.configuration =
		    keeper->server->configuration.start;
	if (keeps_failing(keeper))
		memcpy(report->more.configuration.error, keeper->error,
		    sizeof(keeper->error));
}
