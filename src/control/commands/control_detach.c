/*
 * control_detach.c - the way back: a plain PostgreSQL, and no agent.
 *
 * Only for a node that nobody counts on: one that was removed, the last one, or
 * the survivor of a lost cluster.  Must never leave a configuration behind that
 * would start the agent again, except to refresh a staging copy, nor touch the
 * data or the backups.
 */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "../control_internal.h"
#include "backup/kept_repositories.h"
#include "configuration/configuration_store.h"
#include "execute/execute.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/log.h"
#include "lib/owner.h"
#include "membership/bootstrap.h"
#include "membership/secrets.h"
#include "net/server_ca.h"
#include "pgbackrest/messages.h"
#include "postgres/postgres_alone.h"
#include "postgres/postgres_plain.h"
#include "status/status.h"

#define STOP_LIMIT_MS	60000
#define SLOTS_LIMIT_MS	5000
#define SILENCE_MS	3000	/* an agent that has just started has links by then */
#define GOODBYE_MS	300	/* for the answer to be read */

struct giving {
	struct postgres pg;
	struct conf conf;
	bool managed;		/* there is a PostgreSQL, and it is ours */
	bool lost;		/* the other members have not removed it */
	bool refreshes;		/* init is about to replace a staging copy */
	json_t *repositories;	/* NULL: the other members have them */
	uint64_t system_identifier;
	char login[2 * ADDRESS_MAX_LEN];	/* user@host, for SSH */
	struct postgres_plain plain;
	char errmsg[ERRMSG_MAX];
	char start[ERRMSG_MAX], unit[ALONE_UNIT_MAX];
	char ssh_key[2 * ERRMSG_MAX];	/* what became of its line */
	int result;
};

static int
give_postgres_back(struct giving *g)
{
	/* How it ran is forgotten with the rest. */
	postgres_unit_before(&g->pg, g->unit);
	/* The cluster may live on elsewhere, so this must not become a primary. */
	if (g->lost && !postgres_is_empty(g->pg.data_dir) &&
	    postgres_set_standby(&g->pg, true, g->errmsg) != 0)
		return -1;
	if (postgres_make_plain(&g->pg, &g->plain, g->errmsg) != 0)
		return -1;
	postgres_start_command(&g->pg, g->start, sizeof(g->start));
	return 0;
}

static void
find_login(struct giving *g)
{
	char host[ADDRESS_MAX_LEN + 1], port[16];

	/* The name of a repository cannot hold an IPv6 address. */
	if (conf_split_address(g->conf.advertise, "7432", host, sizeof(host), port,
	    sizeof(port), g->errmsg) != 0 || strchr(host, ':') != NULL)
		snprintf(host, sizeof(host), "%s", g->conf.node);
	snprintf(g->login, sizeof(g->login), "%.64s@%s",
	    owner_name("postgres"), host);
}

static json_t *
repositories_json(const struct giving *g)
{
	return json_array_size(g->repositories) == 0 ? NULL : json_pack(
	    "{s:O,s:s,s:s,s:o}", "repositories", g->repositories, "cluster",
	    g->conf.cluster, "node", g->conf.node, "login", control_text(g->login));
}

static void
give_back_run(void *memory)
{
	struct giving *g = memory;
	const char *away = PATH_FORMAT("%s.detached", g->conf.file);

	find_login(g);
	g->result = kept_repositories_write(&g->conf, g->repositories,
	    g->system_identifier, g->errmsg);
	if (g->result == 0 && g->managed)
		g->result = give_postgres_back(g);
	if (g->result != 0)
		return;
	g->result = g->refreshes || rename(g->conf.file, away) == 0 ||
	    (errno == ENOENT && g->conf.uses_environment) ? 0 : fail(g->errmsg,
	    "could not rename \"%s\" to \"%s\": %s", g->conf.file,
	    away, strerror(errno));
	if (g->result == 0 && g->managed && !g->refreshes)
		g->result = file_remove(PATH_JOIN(g->pg.data_dir, STAGING_FILE),
		    g->errmsg);
	if (g->result == 0 && g->conf.has_postgresql)
		g->result = postgres_forget_alone(&g->pg, g->errmsg);
	if (g->result == 0)
		g->result = configuration_store_clear(g->conf.state_dir,
		    g->errmsg);
	if (g->result == 0 && !g->refreshes)
		secrets_shut_out_ssh_key(&g->conf, g->ssh_key, sizeof(g->ssh_key));
	if (g->result == 0)
		g->result = bootstrap_abandon(&g->conf, g->errmsg);
}

static void
give_back_done(struct request *r)
{
	struct giving *g = r->memory;
	const char *start = g->unit[0] != '\0' ?
	    PATH_FORMAT("To start PostgreSQL, run as root: systemctl start %s",
	    g->unit) : PATH_FORMAT("To start PostgreSQL, run: %s", g->start);
	char *rest = g->plain.changes;

	if (g->result == 0)
		r->parts->calls->stop_at(r->parts->calls->arg,
		    monotime_add_ms(r->local->now, GOODBYE_MS));
	while (rest != NULL)
		request_progress(r, strsep(&rest, "\n"));
	for (rest = g->ssh_key; rest != NULL && rest[0] != '\0';)
		request_progress(r, strsep(&rest, "\n"));
	if (g->plain.slots[0] != '\0')
		request_progress(r, PATH_FORMAT("these replication slots "
		    "remain, and retain WAL as long as they are unused: %s",
		    g->plain.slots));
	if (g->result != 0)
		request_fail(r, "Restart failoverd to resume normal operation.",
		    "%s", g->errmsg);
	else if (g->lost)
		request_result(r, EXIT_DONE,
		    "detached: this host no longer belongs to a cluster; "
		    "backups and data are kept",
		    g->conf.has_postgresql ?
			"To add this host to a restored cluster, run "
			"failoverctl clone-standby --replace on a member of "
			"that cluster." :
			"To add this host to a restored cluster, run "
			"failoverctl add-witness on a member of that cluster.",
		    repositories_json(g));
	else if (!g->managed)
		request_result(r, EXIT_DONE,
		    "detached: failoverd will no longer start on this host",
		    NULL, repositories_json(g));
	else
		request_result(r, EXIT_DONE,
		    "detached: PostgreSQL is stopped and no longer managed; "
		    "failoverd will no longer start on this host",
		    start, repositories_json(g));
	json_decref(g->repositories);
}

static bool
is_managed(const struct request *r)
{
	return r->local->conf.has_postgresql && !r->server->watched.on;
}

static bool
is_member(const struct request *r)
{
	return !r->local->removed && state_member(&r->local->state,
	    local_self(r->local)) != NULL;
}

static bool
has_other_members(const struct request *r)
{
	return is_member(r) && r->local->state.member_count > 1;
}

static void
give_back(struct request *r)
{
	struct giving *g = request_memory(r, sizeof(*g));
	json_t *repositories = NULL;

	request_wait(r, NULL);
	g->pg = r->server->pg;
	g->conf = r->local->conf;
	g->managed = is_managed(r);
	g->lost = has_other_members(r);
	g->plain.keeps_certificate =
	    server_ca_was_asked_for(&r->local->state.settings);
	g->refreshes = request_flag_arg(r, "refresh");
	g->system_identifier = r->local->state.system_identifier;
	if (is_member(r))
		repositories = kept_repositories_list(&r->local->state, true);
	g->repositories = repositories;
	if (!request_in_worker(r, WORKERS_DATA, give_back_run, give_back_done))
		json_decref(repositories);
}

static void
watch_stop(struct request *r)
{
	/* From then on nobody would drop what holds back WAL for ever. */
	if (execute_slots_pending(r->server->execute) &&
	    !request_has_waited(r, SLOTS_LIMIT_MS))
		return;
	if (execute_shut_down(r->server->execute)) {
		log_info("stop", "PostgreSQL was stopped in order to detach "
		    "this node");
		give_back(r);
		return;
	}
	request_progress(r, "stopping PostgreSQL");
	if (request_has_waited(r, STOP_LIMIT_MS))
		request_fail(r, "Check the PostgreSQL log. Restart failoverd "
		    "to resume normal operation.",
		    "PostgreSQL did not stop in time");
}

static void
begin_detach(struct request *r)
{
	if (is_managed(r))
		request_wait(r, watch_stop);
	else
		give_back(r);
}

static bool
has_usable_data(struct request *r)
{
	struct report report;

	r->parts->calls->report(r->parts->calls->arg, &report);
	return r->local->conf.has_postgresql && report.more.copy != COPY_BROKEN &&
	    report.more.health.damage < DAMAGE_REMOVED;
}

/* The data node that shows the cluster to be alive, or NULL. */
static const char *
find_live_node(struct request *r)
{
	const char *other = status_linked_data_node(r->local);
	const struct cluster_signs signs = {
		.other_data_node_answers = other != NULL,
		.has_data = has_usable_data(r),
		.voters = raft_voters(&raftio_raft(r->local->raftio)->config),
		.voters_answering = (uint32_t)status_linked_voters(r->local)
	};
	const enum cluster_life life = quorum_cluster_life(&signs);

	if (life == CLUSTER_LOST)
		return NULL;
	return life == CLUSTER_LIVES_HERE ? r->local->conf.node : other;
}

/*
 * A cluster that lives on behind a broken network only loses a member, as if
 * the host were off: the node forgets its key and never votes there again.
 */
static void
watch_silence(struct request *r)
{
	const char *alive = find_live_node(r);

	if (alive == NULL && !request_has_waited(r, SILENCE_MS))
		return;
	if (alive != NULL)
		request_refuse(r,
		    alive == r->local->conf.node ?
			"This node has data and can reach a majority of the "
			"voters. Run failoverctl status." :
			"Run failoverctl status. If the responding node has "
			"lost its data, stop failoverd there first.",
		    "the cluster is not lost: the agent of data node %s is "
		    "responding",
		    alive);
	else if (request_flag_arg(r, "dry_run"))
		request_planned(r, has_usable_data(r) ?
		    "this node still has data, which may be newer than the "
		    "backups: run failoverctl force-quorum to continue with "
		    "that data\n"
		    "this command would stop PostgreSQL, drop any copies of "
		    "logical slots, leave it as a "
		    "standby, and stop the agent" :
		    "no data node is responding, so this node would leave the "
		    "cluster and stop its agent", NULL);
	else
		begin_detach(r);
}

void
control_detach(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct reign *reign = state_reign(state);
	char hint[NAME_MAX_LEN + 256];

	if (has_other_members(r) && request_flag_arg(r, "cluster_lost")) {
		request_wait(r, watch_silence);
		return;
	}
	if (has_other_members(r)) {
		snprintf(hint, sizeof(hint), "%s failoverctl remove %s first; "
		    "only the last member can be detached directly.%s",
		    reign != NULL && reign->primary_id == local_self(r->local) ?
		    "Remove the other members, or run failoverctl switchover "
		    "and then" :
		    "Run", r->local->conf.node, find_live_node(r) != NULL ? "" :
		    " If all data nodes are lost, run failoverctl detach "
		    "--cluster-lost instead.");
		request_refuse(r, hint,
		    "%s cannot be detached while the cluster has %u members",
		    r->local->conf.node, state->member_count);
		return;
	}
	if (state_handed_over(state) != NULL && is_member(r)) {
		request_refuse(r,
		    "Run this command again when the handover has finished.",
		    "this node is being adopted, or handed back to its "
		    "previous cluster manager");
		return;
	}
	if (request_flag_arg(r, "dry_run")) {
		request_planned(r, is_managed(r) ?
		    "detaching would stop PostgreSQL, remove failoverd's line "
		    "from the configuration, drop its slots and its copies of "
		    "logical slots, write any settings required for "
		    "startup to postgresql.auto.conf, and stop the agent" :
		    r->server->watched.on ? "detaching would stop the agent "
		    "and leave PostgreSQL untouched" :
		    "detaching would stop the agent of this witness", NULL);
		return;
	}
	begin_detach(r);
}
