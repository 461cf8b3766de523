/*
 * upgrade_plan.c - decides whether the cluster can begin an upgrade, and which
 * standby stays behind as the way back.
 */
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "control_upgrade.h"
#include "core/liveness.h"
#include "core/primary_health.h"
#include "core/shorten.h"
#include "lib/clock.h"
#include "net/control.h"
#include "upgrade/upgrade_request.h"

#define SEE_STATUS "Run failoverctl status, and try again when it is healthy."

__attribute__((format(printf, 3, 4))) static bool
refuse(struct request *r, const char *hint, const char *format, ...)
{
	char text[ERRMSG_MAX];
	va_list ap;

	va_start(ap, format);
	shorten_vformat(text, sizeof(text), format, ap);
	va_end(ap);
	request_result(r, EXIT_REFUSED, text, hint, NULL);
	return false;
}

/* ---- the cluster ---- */

static bool
check_target(struct request *r, json_int_t major)
{
	const struct state *state = &r->local->state;

	if (major <= state->pg_major)
		return refuse(r,
		    "For a minor version, install it and run failoverctl "
		    "restart; see failover-upgrade(7).",
		    "the cluster runs PostgreSQL %u, and %lld is not newer",
		    state->pg_major, (long long)major);
	if (major < UPGRADE_TARGET_MIN || major > 999)
		return refuse(r, "Choose PostgreSQL 15 or later.",
		    "the cluster cannot be upgraded to PostgreSQL %lld%s",
		    (long long)major,
		    major > 999 ? "" :
				  ", whose pg_upgrade renames the files of "
				  "tables");
	if (strlen(request_text_arg(r, "bin_dir")) > UPGRADE_BIN_DIR_MAX)
		return refuse(r, NULL, "--bin-dir is longer than %d bytes",
		    UPGRADE_BIN_DIR_MAX);
	return true;
}

static bool
check_idle(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct member *kept = state_kept_member(state);

	if (kept != NULL)
		return refuse(r, "Run failoverctl upgrade --finish first.",
		    "the last upgrade is not finished: %s is still on "
		    "PostgreSQL %u",
		    kept->name, state->upgrade.previous.major);
	for (uint32_t i = 0; i < state->job_count; i++)
		if (state->jobs[i].status == JOB_RUNNING)
			return refuse(r, "Run failoverctl jobs.",
			    "job %u has not ended: %s", state->jobs[i].id,
			    state->jobs[i].text);
	if (state->restore.step != RESTORE_NONE)
		return refuse(r, "Run failoverctl restore --cancel first.",
		    "there is a restored copy on %s",
		    state_name(state->restore.member_id, state));
	if (state->paused_until_us > clock_wall_us())
		return refuse(r, "Run failoverctl resume first.",
		    "the cluster is paused");
	return true;
}

static bool
check_health(struct request *r)
{
	const struct state *state = &r->local->state;
	const struct view *view = &r->coordinator->view;

	if (!primary_is_healthy(state, view, r->local->now))
		return refuse(r, SEE_STATUS, "the primary is not healthy");
	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const struct hearing *hearing = view_of(view, member->id);

		if (member->phase == MEMBER_WATCHED)
			return refuse(r, "Adopt it first.",
			    "%s is only observed", member->name);
		if (member->maintenance_us != 0)
			continue;
		if (!liveness_is_reporting(state, view, member->id,
			r->local->now))
			return refuse(r, SEE_STATUS,
			    "the agent of %s is not reporting", member->name);
		if (member->has_data &&
		    member->id != state_reign(state)->primary_id &&
		    (!hearing->report.receiver_streaming ||
			member->reclone != 0 || member->phase != MEMBER_READY))
			return refuse(r, SEE_STATUS, "%s is not streaming",
			    member->name);
	}
	return true;
}

/* ---- the standby that stays behind ---- */

static bool
is_listed(const struct state *state, const struct member *member)
{
	for (uint8_t i = 0; i < state->sync.count; i++)
		if (state->sync.names[i].member_id == member->id)
			return true;
	return false;
}

static bool
is_standby(const struct state *state, const struct member *member)
{
	return upgrade_takes_part(member) &&
	    member->id != state_reign(state)->primary_id;
}

/* Returns true if enough other standbys remain to acknowledge commits. */
static bool
can_be_spared(const struct state *state, const struct member *member)
{
	uint32_t others = 0, listed = 0;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *other = &state->members[i];

		if (other != member && is_standby(state, other)) {
			others++;
			listed += is_listed(state, other);
		}
	}
	return others > 0 && listed >= state->sync.k;
}

/* A rollback promotes that standby, so it must be allowed to be primary. */
static uint32_t
choose_kept(const struct state *state)
{
	const struct member *best = NULL;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];

		if (is_standby(state, member) && !member->no_failover &&
		    can_be_spared(state, member) &&
		    (best == NULL || member->priority <= best->priority))
			best = member;
	}
	return best != NULL ? best->id : 0;
}

static bool
has_backup(const struct state *state)
{
	return repository_is_set(state, 0) &&
	    state->repositories[0].backup.good_us != 0;
}

static bool
plan_way_back(struct request *r, struct upgrade_plan *plan)
{
	const struct state *state = &r->local->state;
	const char *name = request_text_arg(r, "keep");
	const struct member *member = state_member_named(state, name);

	if (name[0] == '\0') {
		plan->keep_id = choose_kept(state);
		return plan->keep_id != 0 || has_backup(state) ||
		    refuse(r,
			"Add a standby, run failoverctl backup setup, name a "
			"standby with --keep, or add --keep none.",
			"there would be no way back: no standby can stay on "
			"the old version, and there is no backup");
	}
	if (member == NULL && strcmp(name, "none") == 0)
		return true;
	if (member == NULL || !is_standby(state, member) || member->no_failover)
		return refuse(r,
		    "Name a standby that may become primary, or use --keep "
		    "none.",
		    "\"%.64s\" cannot stay behind as the way back", name);
	if (state->settings.durability == DURABILITY_REQUIRED &&
	    !can_be_spared(state, member))
		return refuse(r, "Add a standby, or use --keep none.",
		    "commits would wait for %s if it stayed behind, because "
		    "durability is required",
		    name);
	plan->keep_id = member->id;
	return true;
}

bool
upgrade_make_plan(struct request *r, struct upgrade_plan *plan)
{
	const json_int_t most_ms = json_number_of(r->args, "max_pause_ms");

	*plan = (struct upgrade_plan){
		.major = (uint32_t)json_number_of(r->args, "to"),
		.max_pause_ms = most_ms > 0 && most_ms < INT32_MAX ?
		    (uint32_t)most_ms :
		    INT32_MAX
	};
	shorten_copy(plan->bin_dir, sizeof(plan->bin_dir),
	    request_text_arg(r, "bin_dir"));
	if (!check_target(r, json_number_of(r->args, "to")))
		return false;
	/* A rehearsal changes nothing, and needs only its own node. */
	return strcmp(request_text_arg(r, "what"), "rehearse") == 0 ||
	    (check_idle(r) && check_health(r) && plan_way_back(r, plan));
}

json_t *
upgrade_describe_plan(const struct request *r, const struct upgrade_plan *plan)
{
	const struct state *state = &r->local->state;
	const struct member *kept = state_member(state, plan->keep_id);
	json_t *upgraded = json_array(), *copied = json_array();
	bool has_poolers = false;

	for (uint32_t i = 0; i < state->member_count; i++) {
		const struct member *member = &state->members[i];
		const struct hearing *hearing = view_of(&r->coordinator->view,
		    member->id);

		has_poolers |= hearing != NULL && hearing->report.has_poolers;
		if (member->has_data && member != kept)
			json_array_append_new(upgrade_takes_part(member) ?
				upgraded :
				copied,
			    json_string(member->name));
	}
	return json_pack("{s:s,s:s,s:i,s:o,s:o,s:s?,s:b,s:b,s:b,s:b}",
	    "cluster", state->cluster, "primary",
	    state_name(state_reign(state)->primary_id, state), "major",
	    (int)state->pg_major, "upgraded", upgraded, "copied", copied,
	    "kept", kept != NULL ? kept->name : NULL, "kept_is_needed",
	    kept != NULL && !can_be_spared(state, kept), "has_poolers",
	    has_poolers, "has_backup", has_backup(state), "own_archive",
	    state->settings.archive_command[0] != '\0' &&
		!repository_is_set(state, 0));
}
