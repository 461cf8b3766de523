/*
 * rule_sharing.c - makes the rules of pg_hba.conf and pg_ident.conf that are in
 * effect on the primary those of all nodes.
 *
 * The primary commits its rules as a new version of the cluster's configuration,
 * with the requests that failoverctl uses.  It does so when they have changed, or
 * when a standby says that it has others.  A standby never undoes an edit on its
 * own, because the primary may have the same edit and be unable to share it.  Only
 * when it is promoted does configuration_keeper.c return it to the cluster's rules.
 */
#include "execute/rule_sharing.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "configuration/configuration_messages.h"
#include "core/shorten.h"
#include "core/state_upgrade.h"
#include "execute/execute.h"
#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/json_text.h"
#include "postgres/postgres_access.h"

#define RETRY_MS 3000
/* A tool that edits all nodes in turn gets this long to reach the primary. */
#define TELL_MS 10000

/* One look, and the commit that may follow it. */
struct sharing_job {
	struct rule_sharing *sharing; /* This is NULL once the job has ended. */
	const struct node_asker *asker;
	struct rules_look look;
	uint64_t situation;
	/* These describe the agent's own pg_hba.conf and pg_ident.conf. */
	bool own_files_have_changed, own_file_is_edited, has_undone[2];
	char *text;
	json_t *id, *holders;
	unsigned references, votes_missing;
	struct transfer {
		struct sharing_job *job;
		char node[NAME_MAX_LEN + 1];
		bool is_to_voter;
		size_t offset;
	} transfers[MEMBERS_MAX];
};

/* The commit does not wait for slow nodes, so their transfers outlast the job. */
static void
end_job(struct sharing_job *job, bool succeeded)
{
	struct rule_sharing *sharing = job->sharing;
	struct local *local = sharing->keeper->server->local;

	if (succeeded) {
		memcpy(sharing->rules, job->look.rules, sizeof(sharing->rules));
		sharing->situation = job->situation;
		sharing->version = job->look.id.version;
		sharing->tell_at = monotime_add_ms(local->now, TELL_MS);
	} else
		sharing->retry_at = monotime_add_ms(local->now, RETRY_MS);
	if (succeeded && job->text != NULL)
		sharing->keeper->shared_version = job->look.id.version + 1;
	sharing->busy = sharing->keeper->is_sharing = false;
	job->sharing = NULL;
	local_ask_turn(local, TURN_STEP);
}

static void
release(struct sharing_job *job)
{
	if (--job->references > 0)
		return;
	if (job->sharing != NULL)
		end_job(job, false);
	json_decref(job->look.next);
	json_decref(job->id);
	json_decref(job->holders);
	free(job->text);
	free(job);
}

/* ---- committing the primary's rules ---- */

static bool
is_success(const json_t *line)
{
	return line != NULL && json_number_of(line, "exit") == 0;
}

static void
committed(void *job, json_t *line)
{
	end_job(job, is_success(line));
	release(job);
}

static void
add_holder(const struct transfer *transfer)
{
	struct sharing_job *job = transfer->job;

	if (job->votes_missing == 0)
		return;
	json_object_set_new(job->holders, transfer->node, json_true());
	if (!transfer->is_to_voter || --job->votes_missing > 0)
		return;
	job->references++;
	node_ask(job->asker, NULL, "config-commit",
	    MESSAGE_JSON_OF(config_commit, .id = job->id,
		.holders = job->holders,
		.events = json_object_get(job->look.next, "changes")),
	    committed, job);
}

static void piece_stored(void *arg, json_t *line);

static void
send_piece(struct transfer *transfer)
{
	struct sharing_job *job = transfer->job;
	const bool is_local = strcmp(transfer->node, job->look.node) == 0;
	char piece[CONFIGURATION_PIECE_MAX + 1];

	snprintf(piece, sizeof(piece), "%.*s", CONFIGURATION_PIECE_MAX,
	    job->text + transfer->offset);
	job->references++;
	node_ask(job->asker, is_local ? NULL : transfer->node, "config-store",
	    MESSAGE_JSON_OF(config_store, .id = job->id, .piece = piece,
		.offset = (json_int_t)transfer->offset,
		.size = (json_int_t)strlen(job->text)),
	    piece_stored, transfer);
}

static void
piece_stored(void *arg, json_t *line)
{
	struct transfer *transfer = arg;

	transfer->offset += CONFIGURATION_PIECE_MAX;
	if (is_success(line) && transfer->offset < strlen(transfer->job->text))
		send_piece(transfer);
	else if (is_success(line))
		add_holder(transfer);
	release(transfer->job);
}

static void
store_everywhere(struct sharing_job *job, const struct state *state)
{
	char hex[CONFIGURATION_HEX_SIZE];
	unsigned voters = 0;

	job->holders = json_object();
	job->id = json_pack("{s:I,s:s}", "version",
	    json_number_of(job->look.next, "version"), "digest",
	    configuration_digest(job->text, hex));
	for (uint32_t i = 0; i < state->member_count; i++)
		voters += state->members[i].voter;
	job->votes_missing = voters / 2 + 1;
	for (uint32_t i = 0; i < state->member_count; i++) {
		struct transfer *transfer = &job->transfers[i];

		transfer->job = job;
		transfer->is_to_voter = state->members[i].voter;
		memcpy(transfer->node, state->members[i].name,
		    sizeof(transfer->node));
		send_piece(transfer);
	}
}

/* ---- looking at this node's rules ---- */

static int
look_run(void *arg, char *errmsg)
{
	struct sharing_job *job = arg;

	for (int ident = 0; ident < 2; ident++) {
		job->own_file_is_edited |= job->own_files_have_changed &&
		    postgres_access_is_edited(&job->look.pg, ident);
		job->has_undone[ident] =
		    postgres_access_take_edit(&job->look.pg, ident);
	}
	if (rules_in_effect_look(&job->look, errmsg) != 0)
		return -1;
	if (job->look.next != NULL &&
	    (job->text = configuration_dump(job->look.next)) == NULL)
		return fail(errmsg, "out of memory");
	return 0;
}

/*
 * SHOW hba_file names the agent's own file.  An edit there would seem to work,
 * and be gone after the next failover.
 */
static void
report_undone(struct server *server, const bool has_undone[2])
{
	const bool ident = !has_undone[0], both = !ident && has_undone[1];
	char text[TEXT_MAX_LEN + 1];

	shorten_format(text, sizeof(text),
	    "undoes an edit of failoverd's own %s, and keeps it in "
	    "%s.edited%s; "
	    "the file to edit is \"%s\"",
	    RULES_FILE(ident), RULES_FILE(ident),
	    both ? ", and likewise for pg_ident.conf" : "",
	    ident ? server->pg.ident_file : server->pg.user_hba_file);
	server_note_cut_short(server, text);
}

static void
look_done(void *arg, const char *error)
{
	struct sharing_job *job = arg;
	struct server *server = job->sharing->keeper->server;

	if (job->has_undone[0] || job->has_undone[1])
		report_undone(server, job->has_undone);
	if (job->own_file_is_edited)
		execute_reload(server->execute);
	if (job->text != NULL)
		store_everywhere(job, &server->local->state);
	else
		end_job(job, error == NULL);
	release(job);
}

static void
begin_job(struct rule_sharing *sharing, uint64_t situation, bool is_primary)
{
	const struct server *server = sharing->keeper->server;
	const struct local *local = server->local;
	struct sharing_job *job = allocate(sizeof(*job));

	*job = (struct sharing_job){ .sharing = sharing,
		.asker = sharing->keeper->asker,
		.situation = situation,
		.own_files_have_changed = sharing->own_hba_stamp !=
		    server->disks.own_hba_stamp,
		.references = 1,
		.look = { .pg = server->pg,
		    .id = local->state.configuration,
		    .member_id = local_self(local),
		    .next_member = local->state.next_member_id,
		    .shares = is_primary && local->state.member_count > 1 } };
	memcpy(job->look.node, local->conf.node, sizeof(job->look.node));
	memcpy(job->look.rules, sharing->rules, sizeof(sharing->rules));
	sharing->own_hba_stamp = server->disks.own_hba_stamp;
	sharing->busy = true;
	sharing->keeper->is_sharing = job->look.shares;
	background_start(local->loop, NULL, WORKERS_INSPECT, look_run,
	    look_done, job, 0);
}

static void
primary_answered(void *arg, json_t *line)
{
	struct configuration_keeper *keeper = arg;

	if (line != NULL)
		keeper->list_may_be_stale = !is_success(line);
}

/* A request without digests only shows whether the primary shares its rules. */
static void
probe_primary(struct rule_sharing *sharing, const char *primary)
{
	node_ask(sharing->keeper->asker, primary, "config-rules",
	    MESSAGE_JSON_OF(config_rules, .hba = "", .ident = ""),
	    primary_answered, sharing->keeper);
}

/* A standby that has the installed rules is silent, so a change never repeats. */
static void
tell_primary(struct rule_sharing *sharing, const char *primary)
{
	const struct rules_in_effect *rules = sharing->rules;
	const struct config_rules message = {
		.version = (json_int_t)sharing->version,
		.hba = rules[0].are_installed ? "" : rules[0].digest,
		.ident = rules[1].are_installed ? "" : rules[1].digest
	};

	sharing->tell_at = monotime_add_ms(sharing->keeper->server->local->now,
	    TELL_MS);
	if (message.hba[0] != '\0' || message.ident[0] != '\0')
		node_ask(sharing->keeper->asker, primary, "config-rules",
		    config_rules_json(&message), primary_answered,
		    sharing->keeper);
}

void
rule_sharing_hear(struct rule_sharing *sharing, const json_t *message)
{
	const struct config_rules heard = config_rules_read(message);

	if (sharing->busy || (uint64_t)heard.version != sharing->version)
		return;
	for (int ident = 0; ident < 2; ident++) {
		struct rules_in_effect *rules = &sharing->rules[ident];
		const char *digest = ident ? heard.ident : heard.hba;

		if (digest[0] == '\0' || rules->digest[0] == '\0' ||
		    strcmp(digest, rules->digest) == 0)
			continue;
		rules->differ_on_standby = true;
		sharing->situation = 0;
	}
}

static bool
may_share(const struct configuration_keeper *keeper)
{
	const struct server *server = keeper->server;
	const struct state *state = &server->local->state;

	return state_watched_members(state) == 0 &&
	    state_phase(state) == REIGN_OPEN && !server->local->removed &&
	    state_open_upgrade(state) == NULL && guarded_is_running(server) &&
	    keeper->error[0] == '\0';
}

/* Returns true if PostgreSQL has loaded the cluster's newest configuration. */
static bool
is_settled(const struct configuration_keeper *keeper)
{
	return !keeper->server->configuration.awaited &&
	    configuration_keeper_is_done(keeper) &&
	    execute_is_reloaded(keeper->server->execute);
}

/* None of these numbers ever goes down. */
static uint64_t
situation_of(const struct server *server)
{
	const struct state *state = &server->local->state;

	return state_reign(state)->epoch + state->configuration.version +
	    state->next_member_id + server->rule_loads;
}

bool
rule_sharing_is_behind(const struct rule_sharing *sharing)
{
	return may_share(sharing->keeper) &&
	    (sharing->busy || !is_settled(sharing->keeper) ||
		sharing->situation != situation_of(sharing->keeper->server));
}

void
rule_sharing_turn(struct rule_sharing *sharing)
{
	const struct server *server = sharing->keeper->server;
	const struct local *local = server->local;
	const struct reign *reign = state_reign(&local->state);
	uint64_t situation;
	bool is_primary;

	if (sharing->busy || !may_share(sharing->keeper) ||
	    !is_settled(sharing->keeper) ||
	    monotime_before(local->now, sharing->retry_at))
		return;
	is_primary = reign->primary_id == local_self(local);
	situation = situation_of(server);
	if (!is_primary && situation != sharing->situation &&
	    local->state.configuration.version != 0)
		probe_primary(sharing, reign->name);
	if (situation != sharing->situation ||
	    sharing->own_hba_stamp != server->disks.own_hba_stamp)
		begin_job(sharing, situation, is_primary);
	else if (!is_primary && !monotime_before(local->now, sharing->tell_at))
		tell_primary(sharing, reign->name);
}
