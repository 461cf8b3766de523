/*
 * http_metrics.c - /metrics, in the text format of Prometheus.
 *
 * Each node speaks for itself; only the coordinator adds what it heard of
 * the others.  A value that is not known has no line: an absent series can be
 * alerted upon, a zero lies.
 */
#include "web/http.h"

#include <string.h>

#include "checks/check.h"
#include "clients/gateways.h"
#include "consensus/coordinator.h"
#include "core/backup_outcome.h"
#include "core/copies.h"
#include "core/lag.h"
#include "core/sites.h"
#include "execute/archiver.h"
#include "execute/execute.h"
#include "execute/lease_client.h"
#include "lib/agent_parts.h"
#include "lib/json_text.h"
#include "membership/membership.h"
#include "postgres/disks.h"
#include "status/curves_keep.h"
#include "status/status.h"

/* One family: its two lines of head, then values follow. */
static void
family(FILE *out, const char *name, const char *type, const char *help)
{
	fprintf(out, "# HELP failoverd_%s %s\n# TYPE failoverd_%s %s\n", name,
	    help, name, type);
}

static void
gauge(FILE *out, const char *name, const char *help, double value)
{
	family(out, name, "gauge", help);
	fprintf(out, "failoverd_%s %.17g\n", name, value);
}

static void
counter(FILE *out, const char *name, const char *help, uint64_t value)
{
	family(out, name, "counter", help);
	fprintf(out, "failoverd_%s %llu\n", name, (unsigned long long)value);
}

static void
position(FILE *out, const char *name, const char *help, lsn_t lsn)
{
	if (lsn_is_known(lsn))
		gauge(out, name, help, (double)lsn.value);
}

static void
put_identity(FILE *out, const struct control_parts *parts)
{
	const struct reign *reign = state_reign(&parts->local->state);

	family(out, "info", "gauge", "Always 1; the labels identify this node");
	/* Names are [a-z0-9-]: nothing in them needs escaping. */
	fprintf(out, "failoverd_info{cluster=\"%s\",node=\"%s\",version=\"%s\""
	    "} 1\n", parts->local->conf.cluster, parts->local->conf.node,
	    FAILOVERD_VERSION);
	gauge(out, "start_time_seconds", "Start time of the agent, in Unix "
	    "time", (double)parts->local->start_us / 1e6);
	if (parts->membership->certificate.ends_s != 0)
		gauge(out, "certificate_expiry_time_seconds", "Expiry time of "
		    "this node's certificate, in Unix time; the certificate is "
		    "renewed after two thirds of its lifetime",
		    (double)parts->membership->certificate.ends_s);
	if (reign == NULL)
		return;
	gauge(out, "epoch", "Current epoch; it increases with every new "
	    "primary",
	    (double)reign->epoch);
	gauge(out, "epoch_open", "1 if there is a primary, 0 while the epoch "
	    "is sealed or a promotion is in progress",
	    state_phase(&parts->local->state) == REIGN_OPEN);
	gauge(out, "paused", "1 if automatic failover is paused",
	    parts->local->state.paused_until_us > clock_wall_us());
}

static void
put_connections(FILE *out, const struct report_activity *activity)
{
	if (activity->max_connections == 0)
		return;
	gauge(out, "postgres_connections", "Number of client connections, "
	    "including the agents' own", activity->connections);
	gauge(out, "postgres_connections_limit", "Number of connections at "
	    "which ordinary roles are refused: max_connections less the "
	    "reserved ones",
	    activity->max_connections - activity->reserved_connections);
}

static void
put_transactions(FILE *out, const struct probe *probe)
{
	const struct probe_totals *totals = probe_totals(probe);

	if (totals->commits.is_known) {
		counter(out, "postgres_commits_total", "Transactions that have "
		    "committed, including reads and the agents' own",
		    totals->commits.total);
		counter(out, "postgres_rollbacks_total", "Transactions that "
		    "have rolled back", totals->rollbacks.total);
	}
	if (probe_xid_count(probe) != 0)
		counter(out, "postgres_xids_total", "Primary only: transaction "
		    "IDs used; each transaction that writes takes one",
		    probe_xid_count(probe));
	if (!totals->has_ages)
		return;
	gauge(out, "postgres_xid_age", "Age of the oldest unfrozen transaction "
	    "ID in any database; writes stop shortly before 2^31",
	    totals->xid_age);
	gauge(out, "postgres_multixact_age", "Age of the oldest multixact ID "
	    "in any database", totals->multixact_age);
}

static void
put_postgres(FILE *out, const struct server *server)
{
	struct report own;
	bool running;

	if (server->probe == NULL)
		return;
	running = guarded_state(server) == PG_RUNNING;
	gauge(out, "postgres_running", "1 if PostgreSQL on this node is "
	    "responding",
	    running);
	if (!running)
		return;
	memset(&own, 0, sizeof(own));
	probe_fill_report(server->probe, server->local->now, &own);
	gauge(out, "postgres_primary", "1 if PostgreSQL is read-write, 0 if it "
	    "is in recovery",
	    own.pg_role == PG_ROLE_PRIMARY);
	if (own.timeline != 0)
		gauge(out, "postgres_timeline", "Current PostgreSQL timeline",
		    (double)own.timeline);
	gauge(out, "postgres_server_version", "Value of server_version_num",
	    (double)own.server_version);
	gauge(out, "postgres_pending_restart", "1 if a changed setting "
	    "requires a restart", own.pending_restart);
	put_connections(out, &own.more.activity);
	put_transactions(out, server->probe);
	if (own.pg_role == PG_ROLE_PRIMARY) {
		position(out, "wal_insert_bytes", "Current WAL insert location",
		    own.insert_lsn);
		position(out, "wal_flush_bytes", "Current WAL flush location",
		    own.flush_lsn);
		return;
	}
	position(out, "wal_receive_bytes", "Last WAL location received and "
	    "flushed",
	    own.receive_lsn);
	position(out, "wal_replay_bytes", "Last WAL location replayed",
	    own.replay_lsn);
	gauge(out, "replay_paused", "1 if replay is paused", own.replay_paused);
	gauge(out, "streaming", "1 if the WAL receiver is streaming",
	    own.receiver_streaming);
	if (own.replay_time_us != 0)
		gauge(out, "replay_time_seconds", "Commit time of the last "
		    "replayed transaction, in Unix time",
		    (double)own.replay_time_us / 1e6);
}

/* What the primary sees of its standbys. */
static void
put_standbys(FILE *out, const struct server *server)
{
	struct report own;
	uint32_t i;

	if (server->probe == NULL || guarded_state(server) != PG_RUNNING)
		return;
	memset(&own, 0, sizeof(own));
	probe_fill_report(server->probe, server->local->now, &own);
	if (own.pg_role != PG_ROLE_PRIMARY)
		return;
#define STANDBYS(name, help, format, condition, value)			\
	do {								\
		family(out, name, "gauge", help);			\
		for (i = 0; i < own.walsender_count; i++) {		\
			const struct walsender *ws = &own.walsenders[i]; \
			if (ws->member_id == 0 || !(condition))		\
				continue;				\
			fprintf(out, "failoverd_" name "{standby=\"%s\"} " \
			    format "\n", state_name(ws->member_id,	\
			    &server->local->state), value);			\
		}							\
	} while (0)
	STANDBYS("standby_streaming", "1 if the standby is streaming from this "
	    "node",
	    "%d", true, ws->streaming ? 1 : 0);
	STANDBYS("standby_synchronous", "1 if the standby may acknowledge "
	    "commits",
	    "%d", true, ws->sync == SYNC_SYNC || ws->sync == SYNC_QUORUM);
	STANDBYS("standby_write_lag_bytes", "WAL that the standby has not "
	    "written yet",
	    "%llu", lsn_is_known(ws->write) && lsn_is_known(own.flush_lsn),
	    (unsigned long long)lag_bytes_behind(&own,
	    lsn_max(ws->write, ws->replay)));
	STANDBYS("standby_flush_lag_bytes", "WAL that the standby has not "
	    "flushed yet",
	    "%llu", lsn_is_known(ws->flush) && lsn_is_known(own.flush_lsn),
	    (unsigned long long)lag_bytes_behind(&own,
	    lsn_max(ws->flush, ws->replay)));
	STANDBYS("standby_replay_lag_bytes", "WAL that the standby has not "
	    "replayed yet",
	    "%llu", lsn_is_known(ws->replay) && lsn_is_known(own.flush_lsn),
	    (unsigned long long)lag_bytes_behind(&own, ws->replay));
	STANDBYS("standby_write_lag_seconds", "Write lag of the standby, as "
	    "measured by the primary",
	    "%.3f", ws->streaming, (double)ws->write_lag_ms / 1e3);
	STANDBYS("standby_flush_lag_seconds", "Flush lag of the standby, as "
	    "measured by the primary",
	    "%.3f", ws->streaming, (double)ws->flush_lag_ms / 1e3);
	STANDBYS("standby_replay_lag_seconds", "Replay lag of the standby, as "
	    "measured by the primary",
	    "%.3f", ws->streaming, (double)ws->replay_lag_ms / 1e3);
#undef STANDBYS
}

/* Each of them may hold WAL back until the disk is full. */
static void
put_slots(FILE *out, const struct checker *checker)
{
	const struct check_slot *slots;
	unsigned count, i;

	slots = check_slots(checker, &count);
	if (slots == NULL)
		return;
	family(out, "slot_retained_bytes", "gauge", "WAL retained by a "
	    "replication slot on this node, checked once a minute");
	for (i = 0; i < count; i++)
		fprintf(out, "failoverd_slot_retained_bytes{slot=\"%s\"} "
		    "%llu\n", slots[i].name,
		    (unsigned long long)slots[i].kept_bytes);
	family(out, "slot_active", "gauge", "1 if the replication slot is in "
	    "use");
	for (i = 0; i < count; i++)
		fprintf(out, "failoverd_slot_active{slot=\"%s\"} %d\n",
		    slots[i].name, slots[i].active);
}

static void
put_archive(FILE *out, const struct control_parts *parts)
{
	const struct state *state = &parts->local->state;
	const struct archive_gaps *overdue;
	int64_t still_ms, age_us = clock_wall_us() - state->archived.noted_us;
	uint32_t waiting;

	if (parts->server->armed) {
		waiting = check_unarchived(parts->checker, &still_ms);
		gauge(out, "archive_waiting_files", "Primary only: WAL files "
		    "waiting to be archived", waiting);
		gauge(out, "archive_waiting_seconds", "How long the same WAL "
		    "file has been next in line for archiving",
		    (double)still_ms / 1e3);
	}
	if (state_reign(state) == NULL)
		return;
	if (archived_is_kept(state) && state->archived.noted_us != 0)
		gauge(out, "archive_age_seconds", "Time since a WAL file was "
		    "last archived; the value also grows while the database is "
		    "idle",
		    age_us > 0 ? (double)age_us / 1e6 : 0);
	overdue = archiver_overdue(parts->server->execute, &still_ms);
	gauge(out, "archive_overdue_files", "Number of WAL files that are "
	    "missing from the archive and will not be archived by the "
	    "primary's archiver",
	    (double)archived_file_count(overdue));
	gauge(out, "archive_overdue_seconds", "How long WAL files have been "
	    "overdue for archiving without any progress",
	    (double)still_ms / 1e3);
	counter(out, "archive_lost_files_total", "WAL files permanently "
	    "missing from the archive", state->archived.lost_files);
}

/* The worse of two repositories. */
static void
put_backups(FILE *out, const struct state *state)
{
	const struct repository *repository;
	int64_t backup_us = 0, test_us = 0;
	bool failing = false, test_failing = false, corrupt = false;
	bool doubted = false;
	unsigned i;

	for (i = 0; repository_is_set(state, i); i++) {
		repository = &state->repositories[i];
		doubted = doubted || outcome_doubts_backup(repository);
		if (i == 0 || repository->backup.good_us < backup_us)
			backup_us = repository->backup.good_us;
		if (i == 0 || repository->test.good_us < test_us)
			test_us = repository->test.good_us;
		failing = failing || repository->backup.failures > 0 ||
		    repository->walk.failures > 0 ||
		    repository->feed_error[0] != '\0' ||
		    status_backup_is_late(state, i);
		test_failing = test_failing ||
		    outcome_test_failed(&repository->test);
		corrupt = corrupt || outcome_corruption(repository) != NULL;
	}
	if (doubted)
		backup_us = test_us = 0;
	gauge(out, "backup_repositories", "Number of backup repositories", i);
	gauge(out, "backup_last_timestamp_seconds", "Start time of the last "
	    "backup; 0 if there is none", (double)backup_us / 1e6);
	gauge(out, "backup_failing", "1 if a backup has failed or is late, or "
	    "a repository is missing WAL", failing);
	gauge(out, "backup_tested_timestamp_seconds", "Start time of the last "
	    "successful restore test; 0 if there is none",
	    (double)test_us / 1e6);
	gauge(out, "backup_test_failing", "1 if the last restore test failed",
	    test_failing);
	gauge(out, "backup_corrupt_pages", "1 if the last backup has corrupt "
	    "pages, or if corrupt pages found by a backup are still present on "
	    "a node",
	    corrupt);
}

/* The disks of this node, by what is on them. */
static void
put_disks(FILE *out, const struct server *server)
{
	struct report own;
	unsigned i;

	memset(&own, 0, sizeof(own));
	disks_fill_report(&server->disks, &own);
#define DISKS(name, help, condition, value)				\
	do {								\
		family(out, name, "gauge", help);			\
		for (i = 0; i < SPACE_COUNT; i++) {			\
			const struct space *space = &own.space[i];	\
			if (space->total_bytes != 0 && (condition))	\
				fprintf(out, "failoverd_" name		\
				    "{disk=\"%s\"} %.17g\n",		\
				    space_name(i), (double)(value));	\
		}							\
	} while (0)
	DISKS("disk_free_bytes", "Free space on a file system that this node "
	    "uses", true,
	    space->free_bytes);
	DISKS("disk_total_bytes", "Total size of a file system that this node "
	    "uses", true,
	    space->total_bytes);
	DISKS("disk_fill_bytes_per_second", "Rate at which the file system is "
	    "filling, sustained over ten minutes", true, space->fill_rate);
	DISKS("disk_full_in_seconds", "Time until the file system is full at "
	    "the current rate; absent if it is not filling",
	    space_full_in_s(space) != SPACE_NEVER,
	    space_full_in_s(space));
	DISKS("disk_level", "Free space level: 0 sufficient, 1 low, 2 nearly "
	    "full, 3 disk not responding", true, space->level);
#undef DISKS
}

static void
put_lease(FILE *out, const struct server *server)
{
	monotime_t now = monotime_now();
	bool held = lease_holder_is_valid(&server->lease->holder, now);

	gauge(out, "lease_held", "1 if this node holds the lease and may "
	    "accept writes", held);
	gauge(out, "lease_left_seconds", "Time until this node's lease to "
	    "accept writes expires; 0 if it has no lease",
	    held ? (double)monotime_diff_ms(server->lease->holder.deadline,
	    now) / 1e3 : 0);
	gauge(out, "guard_present", "1 if PostgreSQL is running under the "
	    "supervision of its guard process",
	    server->guarded);
	gauge(out, "guard_kill_seconds", "Time that the guard process needed "
	    "for its most recent kill of PostgreSQL",
	    (double)server->status.kill_ms / 1e3);
}

static void
put_consensus(FILE *out, const struct local *local)
{
	const struct raft *raft = raftio_raft(local->raftio);
	bool leads = raftio_is_leader(local->raftio);

	gauge(out, "raft_term", "Current Raft term", (double)raft->term);
	gauge(out, "raft_coordinator", "1 if this agent is the coordinator",
	    leads);
	gauge(out, "raft_coordinator_known", "1 if this agent knows which node "
	    "is the coordinator",
	    raft->leader != RAFT_NOBODY);
	gauge(out, "raft_commit_index", "Index of the last committed Raft log "
	    "entry",
	    (double)raft->commit);
	gauge(out, "raft_applied_index", "Index of the last Raft log entry "
	    "applied on this node",
	    (double)local->state.applied);
	gauge(out, "raft_voters", "Number of voting members of the cluster",
	    raft_voters(&raft->config));
	if (leads)
		gauge(out, "raft_voters_fresh", "Number of voting members that "
		    "responded recently, including the coordinator",
		    raft_fresh_voters(raft, local->now));
	gauge(out, "links", "Number of other agents that this agent is "
	    "connected to",
	    local->link_count);
	gauge(out, "sealed_epoch", "Highest epoch this node has sealed",
	    (double)raftio_kept_promise(local->raftio));
}

static void
put_cluster(FILE *out, const struct coordinator *coordinator)
{
	const struct local *local = coordinator->local;
	const struct state *state = &local->state;
	uint32_t i, running = 0, failed = 0;
	int copies;

	if (state_reign(state) == NULL)
		return;
	gauge(out, "members", "Number of cluster members", state->member_count);
	gauge(out, "sync_standbys_needed", "Number of standbys that must "
	    "acknowledge a commit; 0 if commits are not replicated "
	    "synchronously",
	    state->sync.k);
	gauge(out, "sync_standbys_listed", "Number of standbys listed in "
	    "synchronous_standby_names",
	    state->sync.count);
	for (i = 0; i < state->job_count; i++) {
		running += state->jobs[i].status == JOB_RUNNING;
		failed += state->jobs[i].status == JOB_FAILED;
	}
	gauge(out, "jobs_running", "Number of running jobs", running);
	gauge(out, "jobs_failed", "Number of failed jobs that are still listed",
	    failed);
	if (!raftio_may_decide(local->raftio))
		return;
	copies = copies_count(state, &coordinator->view, monotime_now());
	if (copies >= 0)
		gauge(out, "copies", "Coordinator only: number of data "
		    "directories that contain all acknowledged commits and "
		    "could be started on their own", copies);
	family(out, "member_silence_seconds", "gauge",
	    "Coordinator only: time since the member's last report");
	for (i = 0; i < state->member_count; i++) {
		const struct hearing *hearing = view_of(&coordinator->view,
		    state->members[i].id);

		if (hearing != NULL)
			fprintf(out, "failoverd_member_silence_seconds"
			    "{member=\"%s\"} %.3f\n", state->members[i].name,
			    (double)monotime_diff_ms(monotime_now(),
			    hearing->at) / 1e3);
	}
}

static void
put_own_site(FILE *out, const struct local *local)
{
	const struct member *self = state_member(&local->state,
	    local_self(local));

	if (self == NULL || self->site[0] == '\0')
		return;
	family(out, "site_info", "gauge", "Always 1; the label is the site of "
	    "this node");
	/* No character of a site's name needs escaping. */
	fprintf(out, "failoverd_site_info{site=\"%s\"} 1\n", self->site);
	gauge(out, "commits_wait_for_other_site", "1 if all synchronous "
	    "standbys are in other sites than the primary",
	    sites_list_is_remote(&local->state));
}

/* Writes two flags for each site whose forecast is known. */
static void
put_site_losses(FILE *out, const struct assessment *s)
{
#define SITES(what, help, value)					\
	do {								\
		family(out, what, "gauge", "Coordinator only: 1 if " help); \
		for (const struct site_assessment *site = s->sites;	\
		    site < s->sites + s->site_count; site++)		\
			if (site->if_lost.outcome != SITE_UNKNOWN)	\
				fprintf(out, "failoverd_" what		\
				    "{site=\"%s\"} %d\n", site->name, value); \
	} while (0)
	SITES("site_loss_stops_writes", "writes would not resume by themselves "
	    "after the loss of the site", site->if_lost.in_ms == MS_UNKNOWN);
	SITES("site_loss_loses_commits", "the loss of the site could lose "
	    "acknowledged commits", !site->if_lost.loses_nothing);
#undef SITES
}

static void
put_findings(FILE *out, const struct assessment *s)
{
	family(out, "finding", "gauge", "Always 1; one series for each finding "
	    "of failoverctl status, see failover-findings(7)");
	WARNING_EACH(s, one) {
		fprintf(out, "failoverd_finding{cluster=\"%s\",code=\"%s\","
		    "subject=\"", s->state->cluster, finding_rows[one->id].code);
		for (const char *c = one->subject; *c != '\0'; c++)
			fprintf(out, "%s%c", strchr("\\\"", *c) != NULL ?
			    "\\" : "", *c);
		fprintf(out, "\",severity=\"%s\",state=\"%s\"} 1\n",
		    severity_name(one->severity),
		    one->silenced_until_s != 0 ? "silenced" :
		    one->progress.on_time ? "in_progress" : "active");
	}
}

static void
put_proofs(FILE *out, const struct control_parts *parts)
{
	struct report own;

	parts->calls->report(parts->calls->arg, &own);
	family(out, "proof_age_seconds", "gauge", "Time since a proof that this "
	    "node owes last held, began to fail, or became due");
	for (enum proof_id id = 0; id < PROOF_COUNT; id++) {
		const struct proof *proof = &own.more.proofs.each[id];

		if (proof->state != PROOF_NOT_OWED)
			fprintf(out, "failoverd_proof_age_seconds{proof=\"%s\","
			    "state=\"%s\"} %.3f\n", proof_rows[id].name,
			    proof_state_name(proof->state), proof->age_ms / 1e3);
	}
}

/* The verdict of status, and what the curves of the page have. */
static void
put_verdict(FILE *out, const struct control_parts *parts)
{
	int64_t now_ms, peak_ms;
	struct assessment s = { 0 };
	const bool coordinates = raftio_may_decide(parts->local->raftio);
	const bool assessed = (coordinates ||
	    !status_has_majority(parts->local)) && assess_cluster(parts, &s);

	put_findings(out, &s);
	if (assessed && coordinates) {
		gauge(out, "health", "Coordinator only: cluster health (0 "
		    "healthy, 1 degraded, 2 no primary)",
		    health_exit_status(s.health));
		gauge(out, "warnings", "Coordinator only: number of warnings "
		    "in failoverctl status", (double)s.warning_count);
		if (s.site_count > 0)
			put_site_losses(out, &s);
	}
	assessment_free(&s);
	curve_keeper_no_commit(parts->curves, &now_ms, &peak_ms);
	if (now_ms >= 0)
		gauge(out, "no_commit_seconds", "Coordinator only: how long "
		    "commits have been blocked because the primary or its "
		    "synchronous standbys are unavailable",
		    (double)now_ms / 1e3);
	if (peak_ms >= 0)
		gauge(out, "no_commit_peak_seconds", "Highest value of "
		    "failoverd_no_commit_seconds in the current and the "
		    "previous minute", (double)peak_ms / 1e3);
}

/* One phase of one kind: buckets that hold all below them, sum and count. */
static void
put_tally(FILE *out, const char *kind, unsigned phase,
    const struct phase_tally *tally)
{
	char labels[64], bound[16];
	unsigned long long count = 0;
	unsigned i;

	snprintf(labels, sizeof(labels), "kind=\"%s\",phase=\"%s\"", kind,
	    phase_name(phase));
	for (i = 0; i < TALLY_BUCKETS; i++) {
		count += tally->counts[i];
		if (tally_bound_ms(i) != MS_UNKNOWN)
			snprintf(bound, sizeof(bound), "%g",
			    (double)tally_bound_ms(i) / 1e3);
		else
			strcpy(bound, "+Inf");
		fprintf(out, "failoverd_failover_phase_seconds_bucket{%s,le="
		    "\"%s\"} %llu\n", labels, bound, count);
	}
	fprintf(out, "failoverd_failover_phase_seconds_sum{%s} %.3f\n"
	    "failoverd_failover_phase_seconds_count{%s} %llu\n", labels,
	    (double)tally->sum_ms / 1e3, labels, count);
}

static void
put_tallies(FILE *out, const struct state *state)
{
	static const char *const kinds[2] = { "failover", "switchover" };
	unsigned kind, phase;

	family(out, "failover_phase_seconds", "histogram", "Duration of each "
	    "phase in all failovers and switchovers since the cluster was "
	    "created; the same on every node. The phase 'outage' covers the "
	    "phases from 'detect' to 'first_commit'");
	for (kind = 0; kind < 2; kind++)
		for (phase = 0; phase < PHASE_COUNT; phase++)
			put_tally(out, kinds[kind], phase,
			    &state->tallies[kind][phase]);
}

/* The last one by itself; what was not measured has no line. */
static void
put_failover(FILE *out, const struct local *local)
{
	const struct reign *reign = state_reign(&local->state);
	const struct record *record = reign != NULL ? &reign->record : NULL;
	unsigned phase;

	if (record == NULL)
		return;
	put_tallies(out, &local->state);
	if (record->cause == CAUSE_FOUNDED)
		return;
	gauge(out, "last_failover_start_time_seconds", "Start time of the last "
	    "failover or switchover, in Unix time",
	    (double)record->begun_us / 1e6);
	family(out, "last_failover_phase_seconds", "gauge",
	    "Duration of each phase of the last failover or switchover");
	for (phase = 0; phase < PHASE_COUNT; phase++)
		if (phase_ms(record, phase) != MS_UNKNOWN)
			fprintf(out, "failoverd_last_failover_phase_seconds{"
			    "phase=\"%s\"} %.3f\n", phase_name(phase),
			    (double)phase_ms(record, phase) / 1e3);
	if (record->lost_bytes != BYTES_UNKNOWN)
		gauge(out, "last_failover_lost_bytes", "Amount of WAL that may "
		    "have been lost in the last failover; 0 if none",
		    (double)record->lost_bytes);
	gauge(out, "last_failover_loss_unknown", "1 if the last failover may "
	    "have lost commits and the amount is unknown",
	    reign->opened && record->lost_bytes == BYTES_UNKNOWN);
}

/* No character of a gateway's name or address needs escaping. */
static void
put_gateways(FILE *out, const struct gateways *gateways)
{
	json_t *list = gateways_json(gateways), *one;
	size_t i;

	gauge(out, "gateways", "Number of gateways that are connected to this "
	    "agent", (double)json_array_size(list));
	if (json_array_size(list) > 0)
		family(out, "gateway_healthy", "gauge", "1 if the gateway reports "
		    "no problem");
	json_array_foreach(list, i, one)
		fprintf(out, "failoverd_gateway_healthy{gateway=\"%s\",address="
		    "\"%s\",port=\"%d\"} %d\n", json_text(one, "name"),
		    json_text(one, "address"), (int)json_number_of(one, "port"),
		    json_text(one, "problem")[0] == '\0');
	json_decref(list);
}

void
http_put_metrics(FILE *out, const struct control_parts *parts)
{
	put_identity(out, parts);
	put_postgres(out, parts->server);
	put_standbys(out, parts->server);
	put_slots(out, parts->checker);
	put_archive(out, parts);
	put_backups(out, &parts->local->state);
	put_disks(out, parts->server);
	put_lease(out, parts->server);
	put_consensus(out, parts->local);
	put_cluster(out, parts->coordinator);
	put_own_site(out, parts->local);
	put_gateways(out, parts->gateways);
	put_proofs(out, parts);
	put_verdict(out, parts);
	put_failover(out, parts->local);
}
