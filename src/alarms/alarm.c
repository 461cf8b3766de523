/*
 * alarm.c - compares an assessment with the last alarm once a second, on the
 * agent that raises the alarms.
 */
#include "alarm_internal.h"

#include "checks/check_round.h"
#include "consensus/coordinator.h"
#include "execute/hooks.h"
#include "health/assess.h"
#include "health/status_warn.h"
#include "lib/allocate.h"

#define CHECK_MS 1000
/*
 * An agent that has just become the reporter waits this long before it repeats
 * an attempt, so that it hears whether its predecessor has succeeded.
 */
#define TAKEOVER_MS 3000
/* the longest wait for a new coordinator's first check of the members */
#define FIRST_ROUND_MS 20000

struct alarms *
alarms_new(struct local *local, const struct control_parts *parts,
    const struct node_asker *asker)
{
	struct alarms *alarms = allocate(sizeof(*alarms));

	alarms->local = local;
	alarms->parts = parts;
	alarms->asker = asker;
	alarms->changes = 1;
	return alarms;
}

static bool
has_coordinator(const struct local *local)
{
	const uint32_t coordinator = local_coordinator(local);

	if (coordinator == local_self(local))
		return raftio_may_decide(local->raftio);
	return coordinator != 0 &&
	    !monotime_before(raftio_raft(local->raftio)->bound_until,
		local->now);
}

/* Sets one of the flags that the other agents are told about. */
static void
set_flag(struct alarms *alarms, bool *flag, bool value)
{
	if (*flag != value)
		alarms->changes++;
	*flag = value;
}

static bool
is_reporter(struct alarms *alarms, const struct member *self)
{
	const struct local *local = alarms->local;
	struct alarm_group group = { .self_id = self->id,
		.coordinates = raftio_may_decide(local->raftio),
		.in_maintenance = self->maintenance_us != 0,
		.reaches_majority = status_has_majority(local) };

	if (alarms->has_coordinator)
		alarms->coordinator_seen_at = local->now;
	for (unsigned i = 0; i < MEMBERS_MAX; i++) {
		const struct alarm_peer *peer = &alarms->peers[i];

		if (!alarm_peer_is_available(peer))
			continue;
		group.other_ids[group.other_count++] =
		    state_member_named(&local->state, peer->name)->id;
		if (peer->has_coordinator)
			alarms->coordinator_seen_at = local->now;
	}
	group.without_coordinator_ms = monotime_diff_ms(local->now,
	    alarms->coordinator_seen_at);
	return alarm_is_reporter(&group);
}

/*
 * Returns true while the status of a new coordinator lacks the warnings from
 * the periodic check.  They would otherwise seem to end and to begin again.
 */
static bool
awaits_first_round(const struct alarms *alarms)
{
	const struct control_parts *parts = alarms->parts;
	const struct local *local = alarms->local;

	return raftio_may_decide(local->raftio) &&
	    !check_watch_has_round(parts->checker) &&
	    monotime_diff_ms(local->now, parts->coordinator->leader_since) <
	    FIRST_ROUND_MS;
}

/* The first alarm is compared with a healthy cluster that has this primary. */
static void
begin_record(struct alarms *alarms)
{
	const struct reign *reign = state_reign(&alarms->local->state);

	alarm_record_begin(alarms,
	    json_pack("{s:s,s:I,s:s,s:[],s:o,s:I}", "health", "healthy",
		"epoch", (json_int_t)reign->epoch, "primary", reign->name,
		"warnings", "outage",
		alarm_summary_outage(alarms->parts->outages), "time_us",
		(json_int_t)local_wall_us(alarms->local)));
}

static void
compare_status(struct alarms *alarms)
{
	const struct local *local = alarms->local;
	json_t *last = json_object_get(alarms->record, "last");
	struct alarm_facts announced, current, next;
	struct assessment s;

	if (!assess_cluster(alarms->parts, &s))
		return;
	alarm_summary_facts(last, &announced);
	alarm_current_facts(&s, last, &current);
	/* A silenced verdict causes no alarm, but any other alarm states it. */
	if (s.health == HEALTH_DEGRADED && announced.health == HEALTH_HEALTHY &&
	    alarm_summary_is_silenced(&s))
		current.health = HEALTH_HEALTHY;
	if (alarm_is_due(&alarms->tracker, &announced, &current, local->now,
		&next)) {
		if (s.health != current.health)
			next.health = s.health;
		alarm_record_raise(alarms, alarm_summary_next(&next, last, &s),
		    raftio_may_decide(local->raftio));
		alarms->retry_at = local->now;
		alarms->retry_ms = 0;
	}
	assessment_free(&s);
}

static void
report(struct alarms *alarms)
{
	const monotime_t now = alarms->local->now;

	if (monotime_is_never(alarms->reporter_since)) {
		alarms->reporter_since = now;
		alarms->retry_at = monotime_add_ms(now, TAKEOVER_MS);
	}
	if (alarms->record == NULL)
		begin_record(alarms);
	check_watch_resume(alarms->parts->checker,
	    &alarms->parts->coordinator->view,
	    json_object_get(json_object_get(alarms->record, "last"),
		"warnings"));
	if (!awaits_first_round(alarms))
		compare_status(alarms);
	alarm_send_if_due(alarms);
}

void
alarms_turn(struct alarms *alarms)
{
	struct local *local = alarms->local;
	const struct member *self;

	if (monotime_diff_ms(local->now, alarms->checked_at) < CHECK_MS)
		return;
	alarms->checked_at = local->now;
	self = state_member(&local->state, local_self(local));
	if (self == NULL || local->removed || local->shut_out.is_copy ||
	    state_reign(&local->state) == NULL)
		return;
	set_flag(alarms, &alarms->has_hook,
	    hooks_have_alarm(alarms->parts->server->hooks));
	if (!alarms->started) {
		if (!alarm_hook_exists(alarms))
			return;
		alarms->started = true;
		alarms->coordinator_seen_at = local->now;
		alarm_record_load(alarms);
	}
	set_flag(alarms, &alarms->has_coordinator, has_coordinator(local));
	if (is_reporter(alarms, self) && alarm_hook_exists(alarms) &&
	    !local->leaving)
		report(alarms);
	else
		alarms->reporter_since = monotime_never();
	alarm_peers_tell(alarms);
}

const char *
alarms_failure(const struct alarms *alarms)
{
	return alarms->failure[0] != '\0' &&
		!monotime_is_never(alarms->reporter_since) &&
		alarm_record_has_unsent(alarms) ?
	    alarms->failure :
	    NULL;
}
