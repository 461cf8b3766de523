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

#include "configuration/configuration_node.h"
#include "configuration/configuration_store.h"
#include "core/shorten.h"
#include "execute/execute.h"
#include "execute/text_fetch.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "lib/workers.h"
#include "postgres/postgres_good.h"

#define RETRY_MS 1000
/*
 * A failure to install the configuration is not reported if it clears up within
 * this time.
 */
#define REPORT_AFTER_MS 3000

struct keeper_job {
	uv_work_t work;
	struct configuration_keeper *keeper;
	struct configuration_install install;
	struct postgres pg;
	pid_t postmaster;
	/* PostgreSQL was started with the previous values */
	bool fell_back;
	char state_dir[CONF_PATH_MAX], node[NAME_MAX_LEN + 1];
	char *text; /* document fetched from another node */
	uint32_t sources_left;
	int result;
	char errmsg[ERRMSG_MAX];
};

static void ask_for_text(struct keeper_job *job);

static void
finish(struct keeper_job *job)
{
	struct configuration_keeper *keeper = job->keeper;
	struct local *local = keeper->server->local;

	keeper->busy = false;
	keeper->failed_at = job->result < 0 ? local->now : monotime_never();
	if (job->result < 0 && keeper->error[0] == '\0') {
		keeper->failing_since = local->now;
		log_warning("conf", "%s", job->errmsg);
	}
	shorten_copy(keeper->error, sizeof(keeper->error),
	    job->result < 0 ? job->errmsg : "");
	free(job->text);
	free(job);
	local_ask_turn(local, TURN_STEP);
}

static void
queue(struct keeper_job *job, enum workers_kind kind, uv_work_cb run,
    uv_after_work_cb done)
{
	job->work.data = job;
	if (workers_queue(job->keeper->server->local->loop, kind, &job->work,
		run, done) == 0)
		return;
	job->result = fail(job->errmsg, "could not start a worker thread");
	finish(job);
}

/* ---- fetching the document ---- */

static void
store_run(uv_work_t *work)
{
	struct keeper_job *job = work->data;
	const struct configuration_id *id = &job->install.id;
	json_t *document = NULL;

	if (job->text == NULL ||
	    configuration_store_piece(job->state_dir, id, 0, strlen(job->text),
		job->text, job->errmsg) > 0)
		document = configuration_store_load(job->state_dir, id,
		    job->errmsg);
	job->result = document != NULL ? 0 : -1;
	if (document != NULL)
		configuration_store_prune(job->state_dir, id);
	json_decref(document);
}

static void
ask_next_source(struct keeper_job *job)
{
	job->keeper->next_source++;
	if (job->sources_left-- > 0) {
		ask_for_text(job);
		return;
	}
	job->result = fail(job->errmsg,
	    "no reachable node has a copy of the cluster's configuration");
	finish(job);
}

static void
store_done(uv_work_t *work, int status)
{
	struct keeper_job *job = work->data;

	(void)status;
	if (job->result == 0)
		job->keeper->stored = job->install.id;
	if (job->result != 0 && job->text == NULL)
		ask_next_source(job);
	else
		finish(job);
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

	text_fetch(keeper->asker, state_name(id, state), "config-read",
	    json_pack("{s:o}", "id", configuration_id_json(&job->install.id)),
	    text_arrived, job);
}

/* ---- installing the document ---- */

static void
install_run(uv_work_t *work)
{
	struct keeper_job *job = work->data;
	char refusal[TEXT_MAX_LEN + 1], ignored[ERRMSG_MAX];

	job->result = configuration_install(&job->pg, &job->install,
	    job->errmsg);
	/*
	 * A server that was started with the previous values ignores new ones
	 * until it is switched back to its own files.
	 */
	if (job->fell_back && job->install.changed)
		(void)postgres_return_conf(&job->pg, refusal, sizeof(refusal),
		    ignored);
}

static void
install_done(uv_work_t *work, int status)
{
	struct keeper_job *job = work->data;
	struct configuration_keeper *keeper = job->keeper;

	(void)status;
	/*
	 * Also reload when this agent sees a version for the first time: the
	 * previous agent process may have died between writing the files and
	 * reloading.
	 */
	if (job->install.changed ||
	    (job->result == 0 &&
		!configuration_id_equals(&keeper->installed, &job->install.id)))
		execute_reload(keeper->server->execute);
	keeper->installed = job->install.id;
	keeper->postmaster = job->postmaster;
	if (job->result != 0)
		keeper->installed.version = 0;
	finish(job);
}

/* ---- main loop ---- */

static bool
lacks_text(const struct configuration_keeper *keeper)
{
	return !configuration_id_equals(&keeper->stored,
	    &keeper->server->local->state.configuration);
}

static bool
lacks_files(const struct configuration_keeper *keeper)
{
	const struct server *server = keeper->server;

	return keeper->stored.version != 0 && guarded_is_running(server) &&
	    (keeper->recheck ||
		keeper->postmaster != server_postmaster(server) ||
		!configuration_id_equals(&keeper->installed, &keeper->stored));
}

static void
begin_job(struct configuration_keeper *keeper)
{
	const struct local *local = keeper->server->local;
	struct keeper_job *job = calloc(1, sizeof(*job));

	if (job == NULL)
		return;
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
		.member_id = local_self(local) };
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

void
configuration_keeper_turn(struct configuration_keeper *keeper)
{
	struct server *server = keeper->server;
	const struct local *local = server->local;

	server->configuration.awaited = false;
	if (local->state.level < LEVEL_CONFIGURATION || local->removed ||
	    state_member(&local->state, local_self(local)) == NULL)
		return;
	server->configuration.awaited = !knows_agreed_state(local) ||
	    lacks_text(keeper);
	if (!keeper->busy && knows_agreed_state(local) &&
	    (lacks_text(keeper) || lacks_files(keeper)) &&
	    (monotime_is_never(keeper->failed_at) ||
		monotime_diff_ms(local->now, keeper->failed_at) >= RETRY_MS))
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
	return !keeper->busy &&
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
