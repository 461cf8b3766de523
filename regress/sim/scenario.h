/*
 * scenario.h - the language of the scripted schedules, and their list.
 *
 * A script drives a quiet world by hand: what it expects is said with
 * expect(); all other invariants are the checkers', as everywhere.  The first
 * failure of a world counts, so a script need not look whether it still holds.
 */
#ifndef FAILOVERD_SCENARIO_H
#define FAILOVERD_SCENARIO_H

#include "sim.h"
#include "core/tags.h"

#define SCENARIO_LIST(X)						\
	/* scenario_rules.c */						\
	X(rules)							\
	/* scenario_raft.c */						\
	X(figure_8) X(false_acknowledgement) X(double_vote)		\
	X(snapshot_behind) X(configuration_rolled_back)			\
	X(leader_frozen) X(voter_set_changes) X(voters_stand_apart)	\
	X(seal_overtakes_voters)					\
	/* scenario_seal.c */						\
	X(async_since_after_seal) X(async_since_races_seal)		\
	X(stale_decision) X(false_alarm) X(false_alarm_lagging)		\
	X(false_alarm_paused) X(seal_without_coordinator)		\
	X(seal_that_could_not_succeed) X(slow_promise)			\
	X(auto_conf_defeats_seal) X(seal_hangs) X(receiver_returns)	\
	X(voters_promise_late) X(standby_promises_late)			\
	X(cloned_again) X(cloned_again_under_seal)			\
	/* scenario_fail.c */						\
	X(primary_dies) X(host_vanishes) X(standby_then_primary)	\
	X(primary_hangs) X(hangs_while_writing) X(port_answers_for_ever) \
	X(stuck_disk) X(backend_lingers) X(starved_primary)		\
	X(degraded_primary_vanishes) X(two_nodes) X(vote_follows)	\
	X(pair_and_witness) X(pair_unheard)				\
	X(async_position_kept) X(async_position_forgotten)		\
	X(async_bound) X(async_bound_cut_off) X(async_candidate_dies)	\
	X(loss_accepted_beside) X(loss_accepted_once)			\
	X(needed_unheard) X(sealed_unheard)				\
	X(restarted_standby)						\
	X(shown_by_a_crash) X(shown_when_it_is_held)			\
	/* scenario_locked.c */						\
	X(locked_standbys) X(locked_stay_synchronous)			\
	X(locked_only_node) X(locked_hides_upstream)			\
	/* scenario_gate.c */						\
	X(shown_by_a_return) X(portless_is_needed)			\
	/* scenario_refusal.c */					\
	X(refused_list) X(refused_list_awaited) X(refused_list_stale)	\
	X(include_lost_between_reloads)					\
	X(refused_list_misread)						\
	/* scenario_promote.c */					\
	X(candidate_dies) X(burnt_timeline) X(unknown_history)		\
	X(history_appears) X(history_archived) X(joined_ahead) X(late_with_more)		\
	X(candidate_dies_open) X(promoted_again) X(follower_behind)	\
	X(long_replay)							\
	/* scenario_durability.c */					\
	X(tls_outlasts_failures) \
	X(three_keep_two_copies) X(two_go_alone) X(maintenance_is_needed) \
	X(five_lose_two) X(five_ask_less) X(remote_then_local)		\
	X(alone_is_not_stopped) X(unheard_is_second_copy)		\
	X(first_standby_unheard) X(way_on_with_one_copy)		\
	X(unheard_is_cut_off)						\
	/* scenario_sync.c */						\
	X(set_changes) X(deaf_checkpointer) X(k_rises) X(k_rises_unseen) \
	X(walsender_keeps_old_list) X(new_list_lags)			\
	X(acknowledged_by_the_ends) X(dummy_narrows_nothing)		\
	X(silent_standby) X(standby_without_wal)			\
	X(restart_with_an_old_list)					\
	X(altered_list) X(altered_list_primary_dies)			\
	X(altered_list_found) X(altered_while_changing)			\
	X(deaf_standby)							\
	/* scenario_lease.c */						\
	X(cut_off_async) X(cut_off_lease) X(voters_restart)		\
	X(agent_of_primary_dies) X(late_releases) X(paused_cluster)	\
	X(guard_dies) X(nobody_guards) X(guard_finishes)		\
	/* scenario_hold.c */						\
	X(hold_cut_off) X(hold_in_a_minority) X(hold_awaited)		\
	X(hold_distant_voters) X(hold_without_end)			\
	X(hold_without_agent) X(hold_false_alarm) X(hold_far_sites)	\
	/* scenario_switch.c */						\
	X(switchover) X(switchover_target_dies)				\
	X(switchover_target_silent) X(switchover_later)			\
	X(switchover_there_and_back) X(leader_writes_late)		\
	/* scenario_work.c */						\
	X(maintenance) X(maintenance_of_primary)			\
	X(restart_coordinator_dies) X(restart_keeps_k)			\
	X(restart_in_place) X(stuck_restarted)				\
	/* scenario_window.c */						\
	X(checksums_round) X(checksums_give_way)			\
	X(window_round) X(window_host_lost) X(window_keeps_writes)	\
	X(window_waits)							\
	/* scenario_cold.c */						\
	X(reboot_whole) X(reboot_sealed) X(reboot_promoting)		\
	X(reboot_one_missing) X(reboot_without_data)			\
	/* scenario_reverted.c */					\
	X(primary_reverted) X(primary_reverted_a_little)		\
	X(witness_remembers) X(async_primary_reverted)			\
	X(primary_replaced) X(deposed_replaced)				\
	X(running_primary_reverted) X(replaced_asks_early)		\
	X(standby_reverted) X(standby_half_restored)			\
	X(reverted_standby_is_closed) X(primary_on_another_timeline)	\
	X(standby_machine_reverted) X(all_reverted) X(late_standby)	\
	/* scenario_fetch.c */						\
	X(rest_is_fetched) X(rest_of_a_later_epoch)			\
	X(fetch_source_dies) X(fetch_target_dies)			\
	X(fetch_agents_die) X(fetch_coordinator_dies)			\
	X(fetch_link_cut)						\
	/* scenario_tags.c */						\
	X(upstream_dies) X(cascade_sealed) X(cascade_leaves_set)	\
	X(cascade_needed) X(no_sync_primary_dies) X(delayed_not_named)	\
	X(delayed_named) X(paused_leaves_set)				\
	/* scenario_reach.c */						\
	X(port_shut) X(clients_barred) X(port_shut_needed)		\
	X(observer_blind) X(primary_port_shut) X(primary_port_cut)	\
	X(all_ports_shut) X(primary_seen_by_one) X(pair_port_cut)	\
	/* scenario_paths.c */						\
	X(large_packets_lost) X(wal_port_cut) X(failed_path_not_chosen)	\
	X(coordinating_primary_stuck) X(standby_path_fails)		\
	X(large_packets_lost_everywhere) X(standbys_write_slowly)	\
	/* scenario_damage.c */						\
	X(files_removed) X(files_removed_everywhere)			\
	X(files_removed_on_standbys) X(disk_unmounted) X(logins_refused) \
	X(boot_without_disk) X(changed_while_stopped) X(files_changed) \
	X(two_changed) X(sound_node_away) X(all_changed) X(commits_by_hand) \
	X(standby_run_by_hand) X(sound_node_barred) \
	X(changed_loss_accepted) \
	X(setting_reset)						\
	/* scenario_corruption.c */					\
	X(corrupt_standby) X(corrupt_primary) X(other_collation)	\
	X(lost_pages)							\
	X(upgraded_standby) X(upgraded_standbys)			\
	X(files_removed_standbys_first)					\
	/* scenario_sweep.c */						\
	X(seal_host_dies) X(seal_agent_dies) X(seal_coordinator_dies)	\
	X(promotion_host_dies) X(promotion_agent_dies)			\
	X(promotion_postgres_dies) X(promotion_coordinator_dies)	\
	X(list_primary_dies) X(list_shrinks_primary_dies)		\
	X(switchover_target_dies_early) X(switchover_primary_dies)	\
	X(switchover_coordinator_dies)					\
	/* scenario_member.c */						\
	X(growing) X(third_voter) X(shrinking_at_once)			\
	X(removal_under_seal)						\
	X(clone_changes_source)						\
	X(removed_returns) X(clone_breaks_off) X(clone_called_off)	\
	X(clone_outlives_primary)					\
	X(store_lost) X(store_lost_unnoticed) X(primary_loses_store)			\
	X(removal_needs_others) X(removal_after_a_death)		\
	X(newcomer_forgets) X(newcomer_goes_back)			\
	X(only_copy_forgets)						\
	/* scenario_rejoin.c */						\
	X(cloned_once) X(promoted_by_hand) X(same_number) X(same_number_sealed)	\
	X(rewind_loses_source) X(rewind_agent_dies)			\
	X(rewind_without_recovery)					\
	X(reclone_breaks_off) X(reclone_ask) X(reclone_sealed)		\
	X(rejoin_rules) X(damaged_standby) X(damaged_copy)		\
	X(archive_goes_beyond) X(archive_helps)				\
	/* scenario_archive.c */					\
	X(archive_primary_lost) X(archive_switchover)			\
	X(archive_command_changes)					\
	X(archive_copied_over) X(archive_rewound)			\
	X(archive_awaits_node) X(archive_hole) X(archive_cut_off)	\
	/* scenario_restore.c */					\
	X(restore_accepted) X(restore_interrupted)			\
	X(restore_archive_away) X(restore_outlives_failover)		\
	/* scenario_replace.c */					\
	X(replace_loses_nodes) X(rollback_node_unusable)			\
	X(rollback_is_undone) X(finish_without_primary)			\
	X(restored_node_dies) X(restored_node_barred)			\
	/* scenario_upgrade.c */					\
	X(upgrade_succeeds) X(upgrade_interrupted) X(upgrade_work_fails) \
	X(upgrade_standby_lags) X(upgrade_kept_lags)			\
	X(upgrade_awaits_replay)					\
	X(upgrade_entry_too_late) X(upgrade_ready_nodes_die)		\
	X(upgrade_only_kept_is_left)					\
	X(upgrade_node_away) X(upgrade_archive_away)			\
	X(upgrade_archiver_dead) X(upgrade_stop_is_slow)		\
	X(upgrade_under_faults)						\
	X(rollback_drops_slots)						\
	X(rollback_beside_primary) X(rollback_interrupted)		\
	/* scenario_watch.c */						\
	X(watch_agents_die) X(watch_their_failover)			\
	X(take_beside_manager) X(take_without_majority)			\
	X(take_meets_rival) X(take_interrupted) X(give_interrupted)	\
	/* scenario_configuration.c */					\
	X(configuration_on_minority) X(configuration_changed_twice)	\
	X(configuration_differs)					\
	/* scenario_logical.c */					\
	X(crash_keeps_slot) X(consumers_wait)				\
	X(crash_reads_slowly) X(crash_cannot_read) X(crash_reads_again)	\
	X(standby_with_slot) X(standby_with_slot_behind)		\
	X(subscription_at_risk)						\
	/* scenario_silence.c */					\
	X(vanished_together) X(target_seals_slowly)			\
	X(target_lost_under_seal) X(silent_links)			\
	X(loss_after_last_heard)					\
	/* scenario_forecast.c */					\
	X(forecast_without_majority) X(forecast_timeouts)		\
	X(forecast_slow_preferred) X(forecast_cut_link)			\
	/* scenario_change.c */						\
	X(change_stops_writes) X(change_takes_last_copy)		\
	/* scenario_identity.c */					\
	X(copied_machine) X(copied_while_away) X(copied_beside_lease)	\
	X(all_machines_moved) X(copy_among_peers) X(address_taken)	\
	X(moved_machine) X(majority_reverted) X(memory_reverted)	\
	X(majority_reverted_in_time) X(majority_reverted_without_data)	\
	X(reclone_before_renewal)					\
	X(reclone_without_source) X(removal_takes_last_copy)		\
	X(removal_of_unknown_primary) X(timeline_before_log)		\
	X(all_states_reverted_damaged) X(all_states_reverted_slots_lost)	\
	X(all_states_reverted) X(standby_looks_around)			\
	/* scenario_copy.c */						\
	X(copy_of_two) X(copies_of_three) X(copies_in_place)		\
	X(copies_required)						\
	/* scenario_way_on.c */						\
	X(way_on_without_majority) X(way_on_without_last_copy)		\
	X(way_on_past_a_tag) X(way_on_with_fewer_standbys)		\
	X(awaited_site_is_not_removed) X(way_on_without_survivor)	\
	X(accepted_loss_does_not_grow) X(removed_is_not_forced)		\
	/* scenario_late.c */						\
	X(late_coordinator) X(always_late) X(new_name)			\
	X(uneven_host) X(even_host)					\
	/* scenario_gateway.c */					\
	X(gateway_leaves_given_up) X(gateway_between_rivals)		\
	/* scenario_generation.c */					\
	X(dead_return) X(dead_return_to_primary)			\
	X(dead_return_to_fenced) X(dead_remember)			\
	X(dead_return_apart) X(one_hears) X(survivor_was_cut_off)	\
	X(promotion_in_the_tail) X(sealed_survivor)			\
	X(promoted_survivor) X(dead_look_around) X(levels)		\
	X(store_went_back) X(store_went_back_unseen)			\
	X(primary_store_went_back) X(list_of_an_old_store)		\
	X(store_forgets_last_write) X(seal_forgotten)			\
	X(given_up_and_restarted)					\
	/* scenario_site.c */						\
	X(site_kept) X(site_first_list) X(site_switchover)		\
	X(site_short_cut) X(site_left_after_lease) X(site_lost)		\
	X(site_near) X(switchover_slow_exit)				\
	X(site_fallback) X(site_upstream) X(site_restart) X(site_votes)	\
	X(site_cut_during_move) X(site_required_waits)			\
	X(site_longer_cut) X(site_standby_heard_first)			\
	/* scenario_site_force.c */					\
	X(site_force_refused) X(site_force_primary_answers)		\
	X(site_power_before_link) X(site_switch_returns)		\
	X(site_waits_are_not_renewed) X(site_forgetful_visitor)		\
	X(site_forced_while_waiting) X(site_runs_on_alone)		\
	X(site_greatest_survivor) X(site_forced_claims_nothing)		\
	X(site_forced_beside_required) X(site_ran_on)			\
	X(site_ran_on_with_clone)					\
	X(site_foreign_timeline) X(site_both_forced)			\
	X(site_forced_twice) X(site_waits_without_primary)		\
	X(site_forced_before_state) X(site_unknown_timeline)		\
	X(forced_new_keys) X(forced_node_lost) X(forced_back)		\
	X(forced_in_one_site) X(forced_beside_unknown_timeline)		\
	X(forced_rivals_alone) X(forced_survivor_lost)			\
	X(forced_and_removed) X(forced_primary_has_backups)		\
	X(site_return_interrupted) X(site_last_node_required)		\
	/* scenario_promote.c */					\
	X(no_room_for_data)						\
	X(burnt_twice) X(history_without_wal)				\
	X(no_room_for_wal) X(burnt_for_nobody)		\
	/* scenario_remedy.c */						\
	X(remedies_in_order) X(remedy_keeps_writes)			\
	X(remedy_not_its_fault) X(remedy_for_shutdown)			\
	X(remedy_for_commits) X(remedy_takes_turns)			\
	/* scenario_pair.c */						\
	X(stop_meets_cut_port)						\
	X(stop_meets_job) X(repair_beside_job) X(candidate_loses_agent)	\
	X(hangs_in_transition) X(restore_meets_stop)			\
	X(upgrade_meets_others) X(unreachable_is_failed_over)		\
	X(port_meets_job) X(failover_meets_upgrade)			\
	X(lost_after_switchover) X(stop_meets_hung_standby)		\
	X(restart_meets_hung_standby)					\
	X(promoted_while_stopping)					\
	/* scenario_admit.c */						\
	X(admit_each_in_turn) X(admit_name_in_use) X(admit_last_copy)	\
	X(admit_inherits_nothing) X(admit_clone_fails)			\
	X(admit_with_data) X(admit_diverged) X(admit_without_primary) \
	X(admit_awaited_site) X(admit_old_snapshot) X(admit_other_site)	\
	X(admit_snapshot_of_standby) X(admit_new_names)			\
	X(admit_unreachable_voters) X(admit_forced)

#define X(name) void scenario_##name(void);
SCENARIO_LIST(X)
#undef X

/* ---- the world ---- */

/* Settings are the quick ones; the world is whole and serves. */
void	world(uint32_t nodes, int durability, int failover_wait);
void	world_with(uint32_t nodes, uint32_t witnesses, int durability,
	    int failover_wait);
/* Heals, boots and thaws all; then everything must be whole again. */
void	end_well(void);
/* One world after the other; `one` makes it.  The point is named. */
void	sweep(uint32_t points, void (*one)(uint32_t point));

void	expect(bool good, const char *what);
void	run_ms(int64_t ms);
/* Until it is so, at most that long; then it is expected to be so. */
void	until(bool (*is_so)(void), int64_t ms, const char *what);

/* ---- who ---- */

void fork_by_hand(struct node *node, uint64_t bytes);
struct node *primary(void);
struct node *coordinator(void);		/* NULL: nobody may decide */
struct node *standby(uint32_t number);	/* 0 is the first */
struct node *spare_standby(void);	/* one that is not coordinator */
struct node *witness(uint32_t number);

/* ---- what is so ---- */

bool	has_coordinator(void);
bool	is_settled(void);
bool	is_sealing(void);
bool	is_promoting(void);
bool	is_open(void);
bool	is_serving(void);		/* open, and a client was answered */
bool	is_degraded(void);		/* async since */
uint64_t epoch_now(void);

/* ---- what is done ---- */

void	propose(struct command *c);
void	order_failover(uint32_t target);
void	order_lossy_failover(void);	/* --accept-data-loss */
void	order_switchover(uint32_t target);
void	order_list(uint8_t k, struct node *const *nodes, uint8_t count);
void	set(const char *name, int64_t value);
void	propose_settings(struct node *node, uint32_t count);	/* so many entries */
void	set_line(const char *name, const char *line);
void	tag(const struct node *node, uint8_t tag, int64_t value);
void	isolate(struct node *node, bool cut);
void	cut_link(const struct node *a, const struct node *b);
void	kill_postgres(struct node *node);
void	hang_postgres(struct node *node, int64_t ms);
/* Nothing of the consensus reaches it, until sim.script is NULL again. */
void	deafen(const struct node *node);
/* How many acknowledged commits that one lacks. */
uint32_t acknowledged_without(const struct node *node);
void	coordinate_from(const struct node *node);
/* The coordinator lives on a witness. */
void	coordinate_from_witness(void);
/* For sim.script; NULL: it is another kind of message. */
struct raft_message *raft_in(const struct net_message *m);
/* What the script has made of it goes on in its place. */
void	raft_rewrite(struct net_message *m, const struct raft_message *raft);
/* A frame on the link between them, as if the agent had sent it. */
void	send_as(struct node *from, const struct node *to, uint8_t type,
	    const struct buf *buf);
const struct lease_message *lease_in(const struct net_message *m);

#endif
