/*
 * mutants.c - every rule switched off, one by one: something must notice.
 *
 * The test that is named beside the rule must notice.  For a single rule, all
 * scripted schedules are tried next, then random seeds.  A rule that can be
 * switched off without notice is not proven, and that is a failure.
 */
#include "sim.h"

#ifdef MUTANTS

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

#include "core/mutant.h"

#define SECONDS_MAX 40 /* of seeds for one rule, own CPU time */

static const struct {
	const char *name, *rule;
	const char *shown_by; /* a unit test or a scenario: asked first */
} rules[] = {
	{ "one-vote", "one vote per term", "raft_test" },
	{ "one-vote-transfer", "... by transfer as well", "raft_test" },
	{ "own-term-commit", "commit by entries of the own term", "raft_test" },
	{ "no-op", "a no-op first in every term", "raft_test" },
	{ "verified-ack", "only what this message verified is acknowledged",
	    "raft_test" },
	{ "up-to-date", "no vote for a log that lacks entries", "raft_test" },
	{ "pre-vote", "pre-vote", "raft_test" },
	{ "stickiness", "no vote while a leader was heard", "raft_test" },
	{ "promise-kept", "a shorter timeout takes no promise back",
	    "raft_test" },
	{ "silence-after-start", "no vote within a timeout of the start",
	    "raft_test" },
	{ "check-quorum", "a leader without a majority steps down",
	    "raft_test" },
	{ "short-lease", "decide only within what voters promised",
	    "raft_test" },
	{ "voters-promise", "... and not longer than they did", "raft_test" },
	{ "stamp-at-send", "freshness is stamped at send", "raft_test" },
	{ "transfer-lease", "a transfer drops the lease first", "raft_test" },
	{ "transfer-ends-term", "a transfer that was let out ends the term",
	    "raft_test" },
	{ "learner-uncounted", "learners are not counted", "raft_test" },
	{ "one-change", "one membership change at a time", "raft_test" },
	{ "change-after-own-commit", "none before an own commit", "raft_test" },
	{ "promote-caught-up", "a voter has caught up before", "raft_test" },
	{ "config-rollback", "a truncated configuration is rolled back",
	    "raft_test" },
	{ "removed-leader", "a leader without a vote leaves", "raft_test" },
	{ "prompt-commit", "a commit is told at once", "raft_test" },
	{ "gateway-generation", "a gateway follows the later generation",
	    "gateway_leaves_given_up" },
	{ "gateway-stays", "a gateway stays with a side that has a majority",
	    "gateway_between_rivals" },
	{ "gateway-knows-id", "a gateway leaves a machine that was replaced",
	    "gateway_rule_test" },
	{ "form-silence", "a silent peer is not taken for an empty one",
	    "forming_rule_test" },
	{ "form-distinct", "one agent does not count twice",
	    "forming_rule_test" },
	{ "form-three", "it takes three peers to create a cluster",
	    "forming_rule_test" },
	{ "form-same-list", "... with the same list", "forming_rule_test" },
	{ "form-no-data", "... and without data", "forming_rule_test" },
	{ "form-all-promise", "... which have all promised",
	    "forming_rule_test" },
	{ "form-settled", "a cluster is formed when its votes have settled",
	    "forming_rule_test" },
	{ "form-all-stored", "clients wait until every peer has stored that",
	    "forming_rule_test" },
	{ "form-finish-known", "... and a majority knows that they may come",
	    "forming_rule_test" },
	{ "form-spreads", "one peer's word that it is formed is enough",
	    "forming_rule_test" },
	{ "form-quit-first", "a member announces that it gives up an attempt",
	    "forming_rule_test" },
	{ "form-own-state", "only the attempt's own state is given up",
	    "forming_rule_test" },
	{ "form-own-data", "only the attempt's own data are removed",
	    "forming_rule_test" },
	{ "form-tables-kept", "tables in an incomplete cluster are kept",
	    "forming_rule_test" },
	{ "caller-beside-link", "a member that answers keeps its link",
	    "copied_machine" },
	{ "caller-elsewhere",
	    "a caller from another host must prove its address",
	    "copied_while_away" },
	{ "caller-after-lease", "a member moves only after its lease has ended",
	    "copied_beside_lease" },
	{ "guess-is-judged", "an answer at an entry of peers proves nothing",
	    "copy_among_peers" },
	{ "address-taken",
	    "nobody streams from an address that has changed hands",
	    "address_taken" },
	{ "address-mistaken", "a standby at another's address sends no WAL",
	    "address_taken" },
	{ "caller-stays-down", "a copy starts no PostgreSQL",
	    "copied_machine" },
	{ "history-compared", "members compare their logs",
	    "majority_reverted" },
	{ "history-wal-kept", "the WAL of a lost history is kept",
	    "majority_reverted" },
	{ "history-epoch-reused",
	    "... also if the logs are too far apart to compare",
	    "wal_memory_test" },
	{ "history-gone-on", "a majority that has gone on keeps its state",
	    "majority_reverted" },
	{ "history-needs-primary", "only a majority with a primary prevails",
	    "majority_reverted_without_data" },
	{ "history-commits-kept", "commits on an unknown timeline are kept",
	    "all_states_reverted" },
	{ "clone-awaits-search", "... also if the node cannot start",
	    "all_states_reverted_damaged" },
	{ "clone-awaits-plan", "... or has lost its slot",
	    "all_states_reverted_slots_lost" },
	{ "history-awaited", "a node whose log is behind judges no timeline",
	    "timeline_before_log" },
	{ "clone-asks-source", "old data stays until the source has answered",
	    "reclone_without_source" },
	{ "history-forgotten", "a member that forgot an entry gets a new ID",
	    "memory_reverted" },
	{ "history-leads", "the voter that was not reverted is elected",
	    "majority_reverted_in_time" },
	{ "stored-first", "stored before it is sent or applied", "figure_8" },
	{ "commit-behind", "only appends go ahead, and no commit with them",
	    "raft_test" },
	{ "may-decide", "decide only with a fresh quorum",
	    "leader_writes_late" },

	{ "start-checked", "a primary that lacks WAL does not start",
	    "primary_reverted" },
	{ "went-back", "WAL that is shorter than it was is noticed",
	    "witness_remembers" },
	{ "position-announced", "agents learn the acknowledged position",
	    "witness_remembers" },
	{ "position-stored", "... and keep it over a restart",
	    "witness_remembers" },
	{ "primary-had-all", "a primary once had all that it acknowledged",
	    "witness_remembers" },
	{ "doubtful-wal-kept-in", "nobody streams from a reverted node",
	    "primary_replaced" },
	{ "last-primary-compared", "a sealed primary's WAL is compared too",
	    "deposed_replaced" },
	{ "whole-records", "only the end of a record is remembered",
	    "wal_memory_test" },
	{ "standbys-asked", "a primary compares its WAL with the standbys'",
	    "primary_reverted_a_little" },
	{ "records-compared", "... by content, not only by length",
	    "primary_replaced" },
	{ "older-compared", "... also on the timeline of an earlier epoch",
	    "primary_replaced" },
	{ "own-timeline", "a primary starts only on its epoch's timeline",
	    "primary_on_another_timeline" },
	{ "running-went-back", "a running primary that lacks WAL is killed",
	    "running_primary_reverted" },
	{ "position-lowered", "one that goes on takes its announcement back",
	    "wal_memory_test" },
	{ "conflict-uncounted", "conflicting WAL makes no candidate",
	    "wal_memory_test" },
	{ "went-back-uncounted", "a node that went back does not meet a cover",
	    "standby_reverted" },
	{ "caught-up-first", "... until it has all that the primary had",
	    "standby_half_restored" },
	{ "acknowledged-reached",
	    "a promotion reaches the acknowledged position",
	    "standby_machine_reverted" },
	{ "accepted-reached",
	    "a later failover adds nothing to an accepted loss",
	    "accepted_loss_does_not_grow" },
	{ "removed-not-forced", "force-quorum is refused on a removed node",
	    "removed_is_not_forced" },
	{ "old-clone-withdrawn",
	    "an older order to clone discards no late commit",
	    "site_ran_on_with_clone" },
	{ "awaited-site-stays", "a waiting site does not remove the other site",
	    "awaited_site_is_not_removed" },
	{ "late-standby-kept", "a standby with other WAL does not stream",
	    "late_standby" },
	{ "early-record-compared",
	    "... also if the primary is not ready to tell",
	    "replaced_asks_early" },
	{ "primary-link-awaited", "... or cannot be reached",
	    "replaced_asks_early" },
	{ "unknown-end-compared", "... or if its own agent has just restarted",
	    "replaced_asks_early" },
	{ "acknowledged-kept", "acknowledged commits are not rewound",
	    "late_standby" },
	{ "beyond-primary-kept", "... nor is WAL that the primary itself lost",
	    "late_standby" },

	{ "cover-frozen", "a seal freezes older covers",
	    "async_since_after_seal" },
	{ "version-checked", "a decision holds for its version only",
	    "stale_decision" },
	{ "cover-is-union", "cover = union, smaller k", "cloned_again" },
	{ "cover-full", "a name without room makes K smaller", "rules" },
	{ "fold-demands-both", "a folded cover asks for both", "rules" },
	{ "ledger-of-covers", "epochs of held covers are remembered", "rules" },
	{ "cover-majority", "|Q n U| >= |U| - K + 1", "rules" },
	{ "cover-met", "promotion only when every cover is met", "rules" },
	{ "alone-means-alone", "K = 0: only the primary itself",
	    "degraded_primary_vanishes" },
	{ "own-epoch-known", "... which knows that its WAL is of its epoch",
	    "decide_test" },
	{ "silent-link", "a silent link is no reachable voter",
	    "silent_links" },
	{ "older-agent-reached", "... unless its agent knows no pings",
	    "links_of_older_agents" },
	{ "loss-unknown", "a loss that cannot be known is not recorded as 0",
	    "loss_after_last_heard" },
	{ "rate-told", "... and comes with the primary's write rate",
	    "loss_after_last_heard" },
	{ "loss-waits", "a loss that is accepted makes no second primary",
	    "loss_accepted_beside" },
	{ "loss-accepted-once", "... and is that of the epochs before",
	    "loss_accepted_once" },
	{ "idle-is-over", "a primary that cannot start is replaced",
	    "reboot_without_data" },
	{ "dummy-cover", "a dummy list narrows no cover",
	    "dummy_narrows_nothing" },
	{ "cover-drop", "covers go when k of the new set hold the switch",
	    "follower_behind" },
	{ "list-version", "only the newest list is confirmed", "rules" },
	{ "list-of-a-running", "... and of a primary that runs",
	    "reboot_without_data" },
	{ "stalled-leave", "so does one that flushes nothing",
	    "pair_and_witness" },
	{ "stall-is-news", "... unless the primary hangs", "decide_sync_test" },
	{ "stalled-list-joined", "a standby joins a stalled list at once",
	    "restart_meets_hung_standby" },
	{ "vote-follows", "the only vote is the primary's", "vote_follows" },
	{ "unheard-moves", "who does not hear the primary hands over",
	    "pair_unheard" },
	{ "silent-leave", "a silent standby leaves the set", "two_nodes" },
	{ "tags-obeyed", "no commit waits for who is tagged so",
	    "no_sync_primary_dies" },
	{ "delayed-if-named", "one that is delayed leads if it is named",
	    "delayed_not_named" },
	{ "upstream-replaced", "the primary stands in for an upstream",
	    "upstream_dies" },
	{ "leaves-set-first", "out of the set before it goes to an upstream",
	    "cascade_needed" },
	{ "greatest-position", "the greatest position wins",
	    "restarted_standby" },
	{ "holds-all", "who is promoted lacks nothing that others have",
	    "rest_is_fetched" },
	{ "rest-fetched", "... and fetches it first", "rest_is_fetched" },
	{ "fetch-in-turn", "... or another one, if it cannot",
	    "fetch_link_cut" },
	{ "reached-first", "who clients can reach goes before others",
	    "port_shut" },
	{ "unreached-counted", "... if that proves all that was acknowledged",
	    "clients_barred" },
	{ "unreached-leave", "... which it does when the others left the set",
	    "port_shut" },
	{ "reach-blind", "who reaches nobody says nothing of others",
	    "observer_blind" },
	{ "reach-calm", "no silence counts without a primary", "reach_test" },
	{ "successor-reached", "no switchover where clients do not get in",
	    "reach_test" },
	{ "shut-for-two", "one node's view moves no primary", "reach_test" },
	{ "started-is-probed", "a probe from before a start moves no primary",
	    "reach_test" },
	{ "seen-instead", "none is moved to where clients get no better",
	    "all_ports_shut" },
	{ "handover-rests", "... nor back and forth", "reach_test" },
	{ "damaged-hands-over", "a primary that lacks files is replaced",
	    "files_removed" },
	{ "suspicion-awaited", "... not by a standby that may lack them too",
	    "files_removed_everywhere" },
	{ "damaged-not-copied", "... and nobody is cloned from it",
	    "files_removed_everywhere" },
	{ "damaged-not-promoted", "a standby that lacks files is not promoted",
	    "files_removed_on_standbys" },
	{ "corrupt-last", "a standby with corrupt pages is promoted last",
	    "corrupt_standby" },
	{ "corrupt-not-copied", "nobody is cloned from a corrupt primary",
	    "corrupt_primary" },
	{ "fetched-verified", "a corrupt page replaces no sound one",
	    "page_record_test" },
	{ "page-read-again", "one bad read is no corruption",
	    "page_record_test" },
	{ "replayed-page-spared", "... nor is a page that recovery has replaced",
	    "page_record_test" },
	{ "collation-remembered", "a primary that sorted otherwise is remembered",
	    "other_collation" },
	{ "collation-not-promoted", "a standby that would damage indexes stays one",
	    "upgraded_standbys" },
	{ "collation-awaited", "... also if it has only just started",
	    "upgraded_standby" },
	{ "damaged-stays-down", "nothing is replayed while a disk is missing",
	    "disk_unmounted" },
	{ "disk-awaited", "... nor rewound or cloned into a mount point",
	    "boot_without_disk" },
	{ "stopped-is-read-again", "a stopped primary's data may have changed",
	    "changed_while_stopped" },
	{ "listed-files-compared", "a stopped server's files must stay the same",
	    "file_record_test" },
	{ "older-disk-noticed", "... and no disk may be from before a checkpoint",
	    "file_record_test" },
	{ "run-by-hand-noticed", "... nor may another program have run there",
	    "file_record_test" },
	{ "doubted-stays-down", "a node in doubt does not start",
	    "sound_node_away" },
	{ "gate-doubted", "... except behind the gate", "two_changed" },
	{ "doubted-not-promoted", "... and is not promoted", "sound_node_barred" },
	{ "doubted-uncounted", "... and proves nothing while a node is away",
	    "sound_node_away" },
	{ "doubted-compared", "... and its rewind compares all files",
	    "files_changed" },
	{ "doubted-wal-checked", "... once the primary has its WAL",
	    "standby_run_by_hand" },
	{ "doubted-wal-confirmed", "... which an unknown verdict does not show",
	    "doubt_test" },
	{ "manual-wal-no-evidence", "WAL written by hand stops no primary",
	    "standby_run_by_hand" },
	{ "manual-commits-kept", "commits made by hand are not dropped",
	    "commits_by_hand" },
	{ "sound-node-awaited", "changed files are accepted only if all are",
	    "sound_node_away" },
	{ "least-doubt-first", "an accepted loss takes the least changed node",
	    "changed_loss_accepted" },
	{ "least-doubt-wins", "... and only the least changed ones",
	    "all_changed" },
	{ "tablespace-mounted", "an empty tablespace prevents a start",
	    "tablespace_disks_test" },
	{ "tablespace-not-replaced", "... as does one that replay has recreated",
	    "tablespace_disks_test" },
	{ "dropped-not-damaged", "a dropped database is no damage",
	    "damage_test" },
	{ "refusal-is-local", "a replicated refusal changes no primary",
	    "decide_damage_test" },
	{ "refusal-is-recent", "... nor does its end", "setting_reset" },
	{ "owner-has-no-say", "... nor does a setting of one database",
	    "login_check_test" },
	{ "shortage-follows-load", "... nor does one that follows the clients",
	    "login_check_test" },
	{ "port-in-doubt", "commits wait where its port may be shut",
	    "primary_port_cut" },
	{ "witness-has-time", "... until a witness has probed it too",
	    "pair_port_cut" },
	{ "passed-on", "who does not hear a needed node hands over",
	    "needed_unheard" },
	{ "passed-on-for-standby", "... or the standby of a new primary",
	    "first_standby_unheard" },
	{ "three-nodes-require", "three data nodes keep two copies",
	    "three_keep_two_copies" },
	{ "standbys-follow-voters", "commits survive what the voters survive",
	    "five_lose_two" },
	{ "unheard-acknowledges", "a standby without its agent is a copy too",
	    "unheard_is_second_copy" },
	{ "unheard-has-all", "... but only if its stream is known to work",
	    "unheard_is_cut_off" },
	{ "failing-list-keeps-k", "standbys that all fail do not lower k",
	    "stop_meets_cut_port" },
	{ "cover-incarnation", "a cover names an incarnation, not a node",
	    "cloned_again" },
	{ "promotion-proves-cover", "what was promoted upon proves the cover",
	    "candidate_dies_open" },
	{ "report-incarnation", "an earlier life's report is not counted",
	    "rules" },
	{ "heard-by-majority", "async: a majority has heard the position",
	    "async_position_forgotten" },
	{ "behind-by-epochs", "... and WAL is counted across epochs",
	    "async_candidate_dies" },
	{ "stop-is-past", "... not from where one stopped for a switchover",
	    "switchover_there_and_back" },
	{ "sealed-for-this", "Q is sealed for this very seal",
	    "sealed_survivor" },
	{ "sealed-promised", "... with its promise on disk",
	    "standby_promises_late" },
	{ "promise-durable", "a promise counts when it is on disk",
	    "standby_promises_late" },
	{ "voters-stay-sealed",
	    "no change of the voters follows a pending seal",
	    "seal_overtakes_voters" },
	{ "voters-sealed", "a majority of voters is sealed",
	    "voters_promise_late" },
	{ "last-round", "no seal that could not be followed",
	    "voter_set_changes" },
	{ "heard-since", "... by nodes heard since the primary fell silent",
	    "vanished_together" },
	{ "burnt-once", "a promotion that failed is burnt",
	    "loss_accepted_once" },
	{ "replay-awaited", "... but not while it replays", "long_replay" },
	{ "full-hands-over", "a primary with a full disk is replaced",
	    "no_room_for_data" },
	{ "successor-has-room", "... but not by a nearly full standby",
	    "no_room_for_data" },
	{ "space-for-wal", "nobody without room for WAL is promoted",
	    "no_room_for_wal" },
	{ "dead-ends", "what burnt promotions left stops no standby",
	    "burnt_twice" },
	{ "burnt-timelines", "the ledger keeps burnt timelines",
	    "loss_accepted_once" },
	{ "used-timelines", "... and what was opened against it",
	    "history_appears" },
	{ "fork-compared", "WAL beyond the fork is rewound", "false_alarm" },

	{ "late-turn", "a turn that is far too late is noticed",
	    "always_late" },
	{ "pace-learned", "whoever is uneven is waited for longer",
	    "uneven_host" },
	{ "late-decides-nothing", "... and decides nothing", "rules" },
	{ "starved-is-busy", "... nor makes it a PostgreSQL that hangs",
	    "starved_primary" },

	{ "lease-agreed", "no lease longer than is agreed on", "rules" },
	{ "lease-margin", "voters wait a fifth longer", "rules" },
	{ "lease-silence", "silence of a voter that started", "rules" },
	{ "lease-sealed", "no grant below the promise", "rules" },
	{ "lease-named", "a grant only to the one the promotion names",
	    "rules" },
	{ "lease-voters", "grants count between the same voters only",
	    "rules" },
	{ "new-voter-silent", "silence of a voter that is new", "rules" },
	{ "voters-apart", "two changes of voters are a lease apart",
	    "decide_member_test" },
	{ "since-agreed", "... from when the first is agreed on", "raft_test" },
	{ "lease-majority", "a lease needs a majority", "rules" },
	{ "lease-clear", "async and lease: clear at a majority",
	    "async_bound_cut_off" },
	{ "lease-stamp-at-send", "the holder stamps at send",
	    "async_bound_cut_off" },
	{ "release-stamp", "a release cancels older grants only", "rules" },
	{ "grant-of-this-lease", "only grants asked for since it began",
	    "rules" },
	{ "guard-deadline", "the guard kills at the deadline",
	    "agent_of_primary_dies" },
	{ "guard-finishes", "... and ends what it has begun",
	    "guard_finishes" },
	{ "stray-killed", "a PostgreSQL without a guard is killed",
	    "nobody_guards" },
	{ "killed-asks-not", "a lease ends while a kill hangs", "stuck_disk" },
	{ "stuck-is-silent", "... and its agent's word does not hold it",
	    "stuck_disk" },
	{ "target-lost", "a switchover waits for no silent target",
	    "switchover_target_silent" },
	{ "exit-awaited", "the old primary is awaited if commits need it",
	    "switchover_slow_exit" },
	{ "named-awaited", "a named target has time for its seal",
	    "target_seals_slowly" },
	{ "named-answers", "... only while it answers",
	    "target_lost_under_seal" },

	{ "promise-obeyed", "nothing below the own promise", "rules" },
	{ "lease-before-start", "no read-write start without a lease",
	    "two_nodes" },
	{ "seal-kills", "a seal kills the older primary", "rules" },
	{ "restart-keeps-k", "no restart while too few others acknowledge",
	    "restart_keeps_k" },
	{ "window-primary-last", "a window has one switchover",
	    "window_round" },
	{ "window-awaits-boot", "a reboot's turn lasts until the host has booted",
	    "window_round" },
	{ "window-stops", "a host that does not return stops the round",
	    "window_host_lost" },
	{ "window-forecast", "no step of a window makes commits wait",
	    "window_keeps_writes" },
	{ "window-alone", "... or begins beside other work",
	    "window_waits" },
	{ "window-all-well", "... or beside a node that is not ready",
	    "window_waits" },
	{ "window-keeps-collations", "... or brings in a new C library",
	    "window_waits" },
	{ "window-spares-gateway", "... or reboots a gateway unasked",
	    "window_waits" },
	{ "window-closes", "... or begins when the window closes",
	    "window_waits" },
	{ "window-tries-twice", "... or is repeated without end",
	    "window_waits" },
	{ "consumers-wait", "logical consumers wait whenever commits do",
	    "consumers_wait" },
	{ "crash-keeps-slots", "no failover after a crash if it loses a slot",
	    "crash_keeps_slot" },
	{ "named-reads-control", "... also while pg_control is being read",
	    "crash_reads_slowly" },
	{ "slots-first", "the standby with the slots is promoted",
	    "standby_with_slot" },
	{ "fetcher-awaited", "... also if it must fetch WAL first",
	    "standby_with_slot_behind" },
	{ "commits-do-not-wait", "a subscription's rows count as at risk",
	    "subscription_at_risk" },
	{ "slot-feedback", "the copy of a slot needs feedback",
	    "slot_copy_rule_test" },
	{ "slot-feedback-gap", "... without interruption",
	    "slot_copy_rule_test" },
	{ "slot-overtaken", "... which begins again for an older slot",
	    "slot_copy_rule_test" },
	{ "slot-catalog-xmin", "... and the catalog rows from before it",
	    "slot_copy_rule_test" },
	{ "slot-wal", "... and its WAL", "slot_copy_rule_test" },
	{ "slot-confirmed", "a copy stays behind the consumer",
	    "slot_copy_rule_test" },
	{ "slot-went-back", "... also of a slot that was replaced",
	    "slot_copy_rule_test" },
	{ "slot-epoch", "a proof holds for one primary",
	    "slot_copy_rule_test" },
	{ "slot-late-wal", "... and not for WAL that came long after it",
	    "slot_copy_rule_test" },
	{ "copy-lasts", "a slot's copy that is about to be dropped is none",
	    "losses_test" },
	{ "restart-keeps-data", "no switchover for a restart if it loses data",
	    "losses_test" },
	{ "other-files-stay", "only the agent's own files leave state_dir",
	    "own_files_test" },
	{ "named-files-stay", "... and none that a key names",
	    "own_files_test" },
	{ "walk-read-error", "a read error is not the end of a directory",
	    "directory_walk_test" },
	{ "removal-read-error", "... and a removal reports it",
	    "directory_walk_test" },
	{ "removal-bind-mount", "a removal stops at a mount point",
	    "directory_walk_test" },
	{ "removal-other-device", "... and at a subvolume",
	    "directory_walk_test" },
	{ "configuration-stored", "a majority stores a configuration first",
	    "configuration_on_minority" },
	{ "configuration-in-turn", "no change undoes one that it has not seen",
	    "configuration_changed_twice" },
	{ "configured-alike", "a node that is configured alike is preferred",
	    "configuration_differs" },
	{ "rewind-before-follow", "divergent WAL is rewound first", "rules" },
	{ "rewind-renewed", "nothing counted on is rewound", "rules" },
	{ "rewind-fetched-first", "a rewind fetches all before it overwrites",
	    "copy_of_two" },
	{ "waits-whole", "who waits to be rewound could take over",
	    "copy_of_two" },
	{ "waits-copied", "... or to be copied, with its old data",
	    "copies_test" },
	{ "rewound-unlisted", "nobody waits for one that is to be rewound",
	    "copies_test" },
	{ "copies-spared", "what a rewind destroys goes one after the other",
	    "copies_in_place" },
	{ "least-rewound-first", "... and who holds least comes first",
	    "copies_in_place" },
	{ "stopping-keeps-turn", "... also while it stops for that",
	    "copies_in_place" },
	{ "rewound-whole", "... unless it is never without a copy",
	    "copies_test" },
	{ "own-wait-counts",
	    "a rewind waits its turn, however long ago its node "
	    "last streamed",
	    "copies_in_place" },
	{ "half-rewind-judged",
	    "what a rewind has left is looked at before it "
	    "is given up",
	    "copy_of_two" },
	{ "timeline-begin", "a timeline is its number and its beginning",
	    "same_number" },
	{ "ends-counted", "a standby that ends at every start is cloned again",
	    "crash_loop_test" },
	{ "suspect-not-copied", "a primary that may lack files is not copied",
	    "files_removed_standbys_first" },
	{ "remedy-has-top", "a remedy that has not helped is not repeated",
	    "remedies_in_order" },
	{ "remedy-keeps-writes", "no remedy makes commits wait",
	    "remedy_keeps_writes" },
	{ "remedy-deliberate", "no remedy is applied during a pause",
	    "remedy_not_its_fault" },
	{ "remedy-reaches", "... nor while the upstream is unreachable",
	    "remedy_not_its_fault" },
	{ "primaries-share-row", "a trouble does not move the primary for ever",
	    "remedy_for_commits" },
	{ "remedy-keeps-ahead", "a standby with more WAL is not cloned again",
	    "remedy_test" },
	{ "remedy-needs-primary", "... nor one without a healthy primary",
	    "remedy_not_its_fault" },
	{ "remedy-spares-work", "a server that is working is not restarted",
	    "remedy_test" },
	{ "remedy-taken-once", "a new agent does not repeat a remedy",
	    "remedy_test" },
	{ "remedy-skips-none", "no clone comes before a restart was tried",
	    "remedy_test" },
	{ "remedy-in-turn", "standbys do not lose their streams together",
	    "remedy_takes_turns" },
	{ "remedy-not-replicated", "a replicated refusal restarts no primary",
	    "remedy_test" },
	{ "copied-in-vain", "... also when that is what a copy does",
	    "damaged_copy" },
	{ "reclone-renewed", "nothing counted on is cloned again",
	    "promoted_by_hand" },
	{ "reclone-with-primary", "... nor anything without a primary",
	    "rejoin_rules" },
	{ "copied-once", "... nor once more for an order of before",
	    "cloned_once" },
	{ "leader-uncopied", "who leads is not copied over afterwards",
	    "reclone_sealed" },
	{ "copied-uncounted", "... nor who is to acknowledge meanwhile",
	    "reclone_sealed" },
	{ "copy-kept", "a new copy outlives the failover beside it",
	    "clone_outlives_primary" },
	{ "only-copy-stays",
	    "nobody with data leaves before there is a "
	    "primary again",
	    "removal_of_unknown_primary" },
	{ "foreign-untouched", "... nor what is another system's",
	    "rejoin_rules" },
	{ "name-as-agreed", "a standby streams under its present name",
	    "new_name" },
	{ "own-log-applied", "read-write only when the own log is applied",
	    "restart_with_an_old_list" },
	{ "log-heard-of", "... and a leader has agreed with it", "rules" },
	{ "receiver-gone", "the walreceiver is gone before the answer",
	    "receiver_returns" },
	{ "locked-started-alone",
	    "without SQL, only a start without an upstream proves a seal",
	    "locked_hides_upstream" },
	{ "joins-below-fork",
	    "the next primary is joined by those that have "
	    "no more",
	    "late_with_more" },
	{ "parked", "a position only at the end of WAL", "restarted_standby" },
	{ "timeline-of-wal", "the position's timeline is that of the WAL",
	    "switchover_primary_dies" },
	{ "promoted-once", "a promotion is tried once", "rules" },
	{ "histories-planted", "history files are contiguous",
	    "async_candidate_dies" },
	{ "timeline-expected", "it opens on the timeline of the ledger",
	    "history_appears" },
	{ "list-confirmed", "every walsender has the list", "k_rises_unseen" },
	{ "list-caught-up", "k of the list have caught up", "new_list_lags" },
	{ "rise-by-first", "a rise of k goes by way of FIRST",
	    "k_rises_unseen" },
	{ "beginner-awaited",
	    "a walsender that has just begun may act on the "
	    "list before",
	    "sync_steps_test" },
	{ "leave-first", "out of votes and covers before it goes", "growing" },
	{ "others-suffice",
	    "a vote is taken only if a majority of the rest "
	    "answers",
	    "removal_needs_others" },
	{ "answers-now", "... after the last entry", "decide_member_test" },
	{ "ready-renewed", "a member that knows of nothing is renewed",
	    "newcomer_forgets" },
	{ "newcomer-renewed", "... or has forgotten its beginning",
	    "newcomer_forgets" },
	{ "replaced-is-silent", "only a silent member is replaced",
	    "admit_name_in_use" },
	{ "replaced-with-primary", "... and only beside a primary",
	    "admit_last_copy" },
	{ "replacement-renewed", "... under a new identity",
	    "admit_inherits_nothing" },
	{ "awaited-not-replaced", "... and not while its site is awaited",
	    "admit_awaited_site" },
	{ "admission-forecast", "... and not if it may have the last copy",
	    "admit_old_snapshot" },
	{ "loss-awaits-starts", "an accepted loss waits for a node that starts",
	    "admit_forced" },
	{ "machine-names-site", "a replacement has the site of its own file",
	    "admit_other_site" },
	{ "silent-votes-move", "votes move from silent members to living ones",
	    "admit_new_names" },
	{ "voters-reach-primary", "... if the primary can reach those",
	    "admit_unreachable_voters" },
	{ "unverified-kept", "data without state is not rewound unasked",
	    "admit_diverged" },
	{ "renewed-unverified", "... also if it still has its certificate",
	    "admit_diverged" },
	{ "unverified-uncounted", "... nor promoted", "admit_without_primary" },
	{ "copy-when-met", "who is to copy has met the others first",
	    "newcomer_goes_back" },
	{ "waiter-seen", "the empty list is left when a commit waits",
	    "deaf_checkpointer" },
	{ "list-looked-at", "a list that others set is found", "altered_list" },
	{ "list-learned", "... also by an agent that has just begun", "rules" },
	{ "empty-names-nobody", "... and an empty one waits for nobody",
	    "sync_steps_test" },
	{ "standby-waits", "a standby's own list is never empty",
	    "deaf_standby" },
	{ "promotion-waits", "... nor is that of one that is promoted",
	    "burnt_for_nobody" },
	{ "lost-is-alone", "... and then nobody but the primary counts",
	    "altered_list" },

	{ "taken-back", "a clone that is called off is never a member",
	    "clone_called_off" },
	{ "archive-sealed", "no WAL from the archive under a seal",
	    "archive_test" },
	{ "archive-timeline",
	    "... nor for whoever is counted on, before it "
	    "is on the primary's timeline",
	    "archive_test" },
	{ "archive-under-lease", "no archiving without a fresh lease",
	    "archive_cut_off" },
	{ "archive-line-ends", "no file from beyond a fork is asked for",
	    "archive_rewound" },
	{ "unarchived-kept", "a standby keeps what the archive lacks",
	    "archive_primary_lost" },
	{ "overdue-pushed", "... and pushes it when the primary is lost",
	    "archive_primary_lost" },
	{ "unarchived-set-aside", "... and keeps it through a rewind or a copy",
	    "archive_rewound" },
	{ "restore-timeline-kept", "no failover takes the timeline of a copy",
	    "restore_outlives_failover" },
	{ "restore-old-archived",
	    "the database is given up only when all of "
	    "it is archived",
	    "restore_archive_away" },
	{ "restore-node-heard", "... the node of the copy is heard",
	    "decide_restore_test" },
	{ "restore-job-runs", "... and the primary is still stopped",
	    "decide_restore_test" },
	{ "restore-others-copied", "nobody keeps the data of before",
	    "decide_restore_test" },
	{ "restore-covered", "... or is promoted with them",
	    "restore_interrupted" },
	{ "restore-waits",
	    "a primary that was not stopped loses its lease first",
	    "decide_restore_test" },
	{ "upgrade-job-runs", "the version does not change after the job's end",
	    "upgrade_entry_too_late" },
	{ "upgrade-kept-settled", "... nor while the kept standby lacks WAL",
	    "upgrade_kept_lags" },
	{ "upgrade-standbys-ready", "... nor without an upgraded standby",
	    "upgrade_work_fails" },
	{ "upgrade-all-archived", "... nor before the last WAL is archived",
	    "upgrade_archive_away" },
	{ "upgrade-last-wal-overdue",
	    "a node archives what the stopped "
	    "primary has left",
	    "upgrade_archiver_dead" },
	{ "leaving-releases", "an agent that is stopped holds up no job",
	    "stop_meets_job" },
	{ "repair-comes-first", "no job holds up the replacement of a primary",
	    "repair_beside_job" },
	{ "candidate-needs-agent", "a promotion without its agent has failed",
	    "candidate_loses_agent" },
	{ "transition-may-hang", "a server that starts or stops can hang",
	    "hangs_in_transition" },
	{ "busy-is-not-shut", "a busy primary is not taken for a blocked one",
	    "starved_primary" },
	{ "standby-suspects", "a standby without a stream probes the primary",
	    "port_meets_job" },
	{ "job-names-nobody", "a failover does not wait for an upgrade's node",
	    "failover_meets_upgrade" },
	{ "silent-not-awaited", "a start does not wait for a silent agent",
	    "lost_after_switchover" },
	{ "list-before-transfer",
	    "a stalled standby leaves before the coordinator moves",
	    "stop_meets_hung_standby" },
	{ "stall-time-counts", "frequent reports do not prolong sync_leave",
	    "decide_sync_test" },
	{ "heir-awaited", "another standby may replace a target that stops",
	    "decide_job_test" },
	{ "promoted-hands-over", "a node that is promoted as it stops hands over",
	    "promoted_while_stopping" },
	{ "restore-holder-runs", "no restore on a node that shuts down",
	    "restore_meets_stop" },
	{ "upgrade-needs-primary", "no upgrade of a primary in maintenance",
	    "upgrade_meets_others" },
	{ "abandoned-stop-restarts",
	    "a primary restarts if its job ended "
	    "during the shutdown",
	    "upgrade_stop_is_slow" },
	{ "archive-primary-stopped",
	    "a standby does not turn to the archive "
	    "while a job stops the primary",
	    "upgrade_archive_away" },
	{ "upgrade-settles-first",
	    "a standby links its tables only at the "
	    "shutdown checkpoint",
	    "upgrade_standby_lags" },
	{ "upgrade-ready-first", "a standby is waited for before the stop",
	    "upgrade_awaits_replay" },
	{ "upgrade-no-undo-alone",
	    "the primary returns to its old files only "
	    "after the job's end",
	    "upgrade_succeeds" },
	{ "upgrade-kept-apart", "no failover promotes the kept standby",
	    "upgrade_ready_nodes_die" },
	{ "upgrade-force-keeps", "... nor does force-quorum",
	    "upgrade_only_kept_is_left" },
	{ "upgrade-never-heard",
	    "an upgrade does not wait for a node that the "
	    "coordinator has never heard",
	    "decide_upgrade_test" },
	{ "upgrade-old-version-stops", "servers of the other version stop",
	    "upgrade_node_away" },
	{ "rollback-node-usable", "a rollback needs a node that can start",
	    "rollback_node_unusable" },
	{ "rollback-checks-anew", "that node is checked during the rollback",
	    "rollback_node_unusable" },
	{ "rollback-archives", "a rollback stops a healthy primary cleanly",
	    "rollback_is_undone" },
	{ "rollback-undone-in-need",
	    "a rollback is undone only if no node can serve",
	    "rollback_is_undone" },
	{ "finish-needs-primary",
	    "the kept node is given up only beside a primary",
	    "finish_without_primary" },
	{ "replaced-stays-whole",
	    "old data stays usable until its copy has arrived",
	    "restored_node_dies" },
	{ "restore-not-undone", "no automatic failover undoes a restore",
	    "restored_node_dies" },
	{ "restore-holder-stays",
	    "the node with the copy must remain a candidate",
	    "restored_node_barred" },
	{ "rollback-drops-slots", "no logical slot survives a rollback",
	    "rollback_drops_slots" },
	{ "rollback-waits", "a rollback waits for the primary's lease",
	    "rollback_beside_primary" },
	{ "backup-of-line", "no backup of WAL that was given up is restored",
	    "backup_plan_test" },
	{ "standby-sound-backup", "no standby is made from a damaged backup",
	    "backup_plan_test" },
	{ "standby-has-wal", "... or from one whose later WAL is missing",
	    "backup_plan_test" },
	{ "restore-spares-last",
	    "clone_source does not cost old data that may be the last",
	    "clone_options_test" },
	{ "backup-after-point", "... by an accepted restore either",
	    "backup_plan_test" },
	{ "backup-before-target", "... nor one that ended after the time",
	    "backup_plan_test" },
	{ "backup-no-gap", "a time whose WAL is missing is refused",
	    "backup_plan_test" },
	{ "backup-other-attempt",
	    "an upgrade that was rolled back is not taken for the next one",
	    "backup_catalog_test" },
	{ "backup-foreign-stanza",
	    "the stanza of another cluster is not upgraded",
	    "backup_catalog_test" },
	{ "restore-before-drop",
	    "the LSN at which the restored copy's "
	    "timeline starts is not known",
	    "backup_plan_test" },
	{ "backup-of-era",
	    "a time before an accepted restore is of the old "
	    "database",
	    "backup_plan_test" },
	{ "backup-prefers-sound",
	    "a sound backup is restored before a damaged one",
	    "backup_plan_test" },
	{ "backup-keeps-sound", "a damaged backup lets no sound one expire",
	    "backup_corruption_test" },
	{ "backup-avoids-corrupt",
	    "a node with corrupt pages is backed up last",
	    "decide_backup_test" },
	{ "backup-not-in-use", "no copy inside the database or its tablespaces",
	    "backup_place_test" },
	{ "backup-into-empty", "... or among other files",
	    "backup_place_test" },
	{ "backup-copy-harmless",
	    "a copy has no setting that reaches the cluster",
	    "backup_settings_test" },
	{ "title-not-trusted", "a client's backend is not a walreceiver",
	    "children_test" },
	{ "new-walreceiver-counted",
	    "... but a walreceiver is one before it sets up its signals",
	    "children_test" },
	{ "manager-in-doubt",
	    "a manager whose directory is unknown counts as ours",
	    "former_config_test" },
	{ "retention-next-backup", "setup names what its first backup deletes",
	    "backup_retention_test" },
	{ "restore-own-leftovers",
	    "init removes only what its own restore has left",
	    "restore_leftovers_test" },
	{ "tablespace-unshared", "a restore shares no tablespace directory",
	    "restore_leftovers_test" },
	{ "staging-only-copy", "a refresh replaces only a staging copy",
	    "restore_leftovers_test" },
	{ "backup-own-stanza", "two databases never write into one stanza",
	    "backup_place_test" },
	{ "backup-own-timeline", "a cluster that has lost its stanza stops",
	    "backup_owner_test" },
	{ "backup-same-number", "... also to a timeline with its own number",
	    "backup_owner_test" },
	{ "backup-own-wal", "... or to a clone on its own timeline",
	    "backup_owner_test" },
	{ "backup-own-ancestry", "a refused clone's failover takes no stanza",
	    "backup_clone_test" },
	{ "backup-own-restart", "... nor does a restart that hides commits",
	    "backup_clone_test" },
	{ "backup-own-fork", "... also behind WAL of its own",
	    "backup_clone_test" },
	{ "only-copy-dropped", "a segment with WAL of its own is no mere copy",
	    "postgres_wal_tail_test" },
	{ "own-commit-alone", "a commit with other records is not the agent's",
	    "wal_reader_test" },
	{ "replay-end-whole", "WAL that cannot be read gives no position",
	    "postgres_wal_tail_test" },
	{ "replay-end-pages", "... and an unfinished record's pages count",
	    "postgres_wal_tail_test" },
	{ "backup-take-over", "a copy leaves a running cluster its stanza",
	    "backup_owner_test" },
	{ "backup-names-gap", "a restore that ends at a missing file says so",
	    "backup_plan_test" },
	{ "fallback-same-point", "another backup is restored to the same point",
	    "backup_plan_test" },
	{ "fallback-has-wal", "... and only if the archive has all its WAL",
	    "backup_plan_test" },
	{ "trial-of-current-command",
	    "an archive_command is not judged by the "
	    "one before it",
	    "archive_command_changes" },
	{ "archive-in-turn", "no two processes of a host push one file at once",
	    "archive_push_test" },
	{ "archive-skips-zeroed", "only a zeroed segment is skipped",
	    "archive_push_test" },
	{ "tls-tried-first", "stricter TLS is tried before it is required",
	    "replication_tls_test" },
	{ "tls-stays-in-silence", "a failure does not turn encryption off",
	    "tls_outlasts_failures" },
	{ "tls-of-all", "TLS is required only if every member is known to have it",
	    "tls_outlasts_failures" },
	{ "tls-spares-wrong-clocks", "a wrong clock does not stop replication",
	    "tls_outlasts_failures" },
	{ "detach-when-lost", "no node walks out of a cluster that lives",
	    "decide_member_test" },
	{ "archive-lost-to-all", "no hole while an absent node may fill it",
	    "archive_awaits_node" },

	{ "generation-refused", "another generation is not listened to",
	    "dead_return" },
	{ "superseded-stops", "who was given up stops", "dead_return" },
	{ "superseded-stored", "... and has not forgotten it",
	    "dead_remember" },
	{ "looked-around", "read-write when the others had time to say so",
	    "dead_look_around" },
	{ "halted-silent", "who takes no part grants no lease", "one_hears" },
	{ "forced-step", "the survivor uses no number of theirs",
	    "dead_return" },
	{ "tail-kept", "the survivor keeps what it has not heard committed",
	    "promotion_in_the_tail" },
	{ "level-of-all", "the level rises when all understand it", "levels" },
	{ "level-on-first-use", "... and a command needs it", "levels" },
	{ "level-of-cluster", "nothing is written above the level", "levels" },
	{ "unknown-stops", "an unknown entry is no empty one", "levels" },
	{ "required-row",
	    "an agent stops at a required row that it does not know",
	    "sections_test" },
	{ "long-needs-level", "older agents get no text that they cannot read",
	    "sections_test" },
	{ "store-went-back", "whose store went back takes no part",
	    "store_went_back_unseen" },
	{ "store-noted", "how far it was is noted", "store_went_back_unseen" },
	{ "store-sworn",
	    "the voters hear of a write before anybody counts on "
	    "it",
	    "store_forgets_last_write" },
	{ "give-up-stored", "a store that was given up stays so",
	    "given_up_and_restarted" },
	{ "accepted-when-heard", "a caller's link does not undo a removal",
	    "removed_returns" },
	{ "follow-when-met", "nobody is followed before the others were met",
	    "standby_looks_around" },

	{ "lacks-wal",
	    "a copy is replaced when the primary has none of the "
	    "WAL that it needs",
	    "rejoin_test" },
	{ "lacks-wal-long", "... and has had none for a while", "rejoin_test" },
	{ "lacks-archive", "... nor the archive", "rejoin_test" },
	{ "wal-begun", "WAL of a timeline that has begun is not touched",
	    "wal_end_test" },
	{ "wal-longer", "... and of two files the longer one stays",
	    "wal_end_test" },
	{ "whole-wal-read", "a rewind relies only on WAL without a gap",
	    "rewind_rule_test" },
	{ "changes-logged", "... that names every change", "rewind_rule_test" },
	{ "source-flushed",
	    "a rewind waits until the source's files are current",
	    "rewind_rule_test" },
	{ "maps-compared", "a rewind compares the maps of a changed relation",
	    "changed_pages_test" },
	{ "truncation-fetched", "... fetches all blocks after a truncation",
	    "changed_pages_test" },
	{ "database-compared", "... and compares a created or dropped database",
	    "changed_pages_test" },
	{ "first-page-fetched",
	    "a rewind fetches a changed relation's first page",
	    "changed_pages_test" },
	{ "replay-checked",
	    "no WAL that copies files is replayed over newer ones",
	    "replay_check_test" },
	{ "later-prepare-replayed", "no state file makes replay skip a PREPARE",
	    "replay_check_test" },
	{ "rejoined-opens-all",
	    "a rejoined node must open each of its databases",
	    "login_check_test" },
	{ "earliest-fork", "a rewind goes back to the first difference",
	    "rewind_rule_test" },
	{ "restored-fork", "a rewind goes back to the target of a restore",
	    "rewind_rule_test" },
	{ "diverged-wal-removed", "a rewound node keeps no diverged WAL",
	    "rewind_rule_test" },
	{ "recovery-proves-end",
	    "only a node to be rewound skips crash recovery", "rejoin_test" },

	{ "watched-marker", "what is only observed is not touched",
	    "watch_agents_die" },
	{ "watched-applied", "... not by an order that is over either",
	    "handover_steps_test" },
	{ "taken-unmanaged", "no adoption while another manager runs",
	    "take_beside_manager" },
	{ "taken-all-heard", "... or may, on a node that is not heard",
	    "take_beside_manager" },
	{ "taken-alone", "... or another node is read-write",
	    "watch_their_failover" },
	{ "taken-unrivalled", "... or becomes so meanwhile",
	    "take_meets_rival" },
	{ "taken-first", "the primary is adopted first", "handover_test" },
	{ "taken-with-lease", "... and stopped only when it may start again",
	    "take_without_majority" },
	{ "given-last", "the primary is given back last", "handover_test" },
	{ "given-uncovered", "a standby when no commit rests on it",
	    "give_interrupted" },

	{ "gate-needed", "after a crash clients stay out",
	    "shown_by_a_return" },
	{ "gate-waited", "... where commits waited for somebody", "gate_test" },
	{ "gate-stays", "... also when it was then shut down", "gate_test" },
	{ "gate-went-back", "... or was reverted to a snapshot",
	    "reverted_standby_is_closed" },
	{ "gate-shared", "... or the next primary has it all", "gate_test" },
	{ "gate-beyond", "... by what is in the files", "shown_by_a_return" },
	{ "gate-streams", "... of a standby, until it streams",
	    "shown_by_a_return" },
	{ "gate-port", "clients go on to the next host", "shown_by_a_return" },
	{ "port-comes-back", "... until its port is needed",
	    "portless_is_needed" },
	{ "reload-needs-include", "no reload drops failoverd's settings",
	    "saving_test" },
	{ "reload-not-overridden", "... or loads an appended list of standbys",
	    "saving_test" },
	{ "refusal-round", "commits do not wait for a list that is refused",
	    "refused_list" },
	{ "reader-believed", "a session that has read another list is believed",
	    "refused_list_misread" },
	{ "refusal-stuck", "... and nobody is disturbed for others",
	    "refusal_test" },
	{ "gate-k", "... until k standbys", "gate_test" },
	{ "gate-flushed", "... have flushed what was recovered", "gate_test" },
	{ "gate-recovered", "... which must be known", "gate_test" },
	{ "better-awaited", "a promotion waits briefly for a better standby",
	    "forecast_slow_preferred" },
	{ "forecast-majority", "a forecast does not count on a silent voter",
	    "forecast_without_majority" },
	{ "majority-forecast", "a command must leave a majority",
	    "change_stops_writes" },
	{ "maintenance-may-stop", "... without the nodes in maintenance",
	    "change_stops_writes" },
	{ "last-copy-forecast", "... and a copy of every acknowledged commit",
	    "change_takes_last_copy" },
	{ "site-first", "a failover stays in the site", "site_kept" },
	{ "local-awaited", "... and waits for the seal of its standby",
	    "site_kept" },
	{ "successor-in-site", "a switchover prefers the site",
	    "site_switchover" },
	{ "site-seal-waits", "leaving the site waits for the lease",
	    "site_short_cut" },
	{ "local-misses-primary",
	    "... also if its standby still hears the primary",
	    "site_standby_heard_first" },
	{ "site-stops-late", "... and the primary outlasts a short cut",
	    "site_longer_cut" },
	{ "site-promotion-waits", "... also after the seal",
	    "site_left_after_lease" },
	{ "remote-listed", "remote lists only other sites", "site_first_list" },
	{ "promotion-lists-remote", "... in the promotion as well",
	    "site_first_list" },
	{ "required-stays-remote", "required does not fall back",
	    "site_required_waits" },
	{ "link-crossed-once", "WAL crosses the link once", "site_upstream" },
	{ "voters-by-site", "votes are placed by site", "site_votes" },
	{ "no-site-majority", "none of three sites has a majority",
	    "site_votes" },
	{ "site-waits", "a site does not resume alone",
	    "site_power_before_link" },
	{ "waits-after-two-leases",
	    "... nor after two leases without a coordinator",
	    "site_switch_returns" },
	{ "coordinator-ends-no-wait", "... nor because it has elected one",
	    "site_power_before_link" },
	{ "confirmed-by-renewal",
	    "... nor because its primary was slow to stop",
	    "site_switch_returns" },
	{ "confirmation-ages", "agents do not keep each other from waiting",
	    "site_wait_test" },
	{ "waiting-decides-nothing", "a site that waits starts no failover",
	    "site_waits_without_primary" },
	{ "waiting-admits-nobody", "... and admits no node that knows nothing",
	    "site_forgetful_visitor" },
	{ "given-up-not-awaited", "a site that was given up is not waited for",
	    "site_forced_while_waiting" },
	{ "removed-not-awaited", "... nor one that was removed",
	    "site_wait_test" },
	{ "given-up-not-remote", "... nor counted for remote",
	    "site_forced_while_waiting" },
	{ "given-up-not-required", "... nor for required",
	    "site_last_node_required" },
	{ "given-up-rejoins", "a member rejoins the new generation",
	    "site_power_before_link" },
	{ "stopped-before-rejoining", "... once its PostgreSQL has stopped",
	    "forced_node_lost" },
	{ "force-beside-coordinator", "no force-quorum beside a coordinator",
	    "site_force_refused" },
	{ "force-beside-primary", "... nor while the primary answers",
	    "site_force_primary_answers" },
	{ "force-after-silence", "... nor before the lost site would wait",
	    "site_switch_returns" },
	{ "force-on-greatest", "it runs on the node with the most WAL",
	    "site_greatest_survivor" },
	{ "force-knows-timeline", "... unless its agent has missed a failover",
	    "forced_beside_unknown_timeline" },
	{ "survivors-awaited", "its promotion waits for the survivors",
	    "site_greatest_survivor" },
	{ "forced-is-lossy", "it never claims that nothing is lost",
	    "site_forced_claims_nothing" },
	{ "late-commits-kept", "a node with late commits is not rewound",
	    "site_ran_on" },
	{ "late-not-recloned", "... nor cloned before it has looked",
	    "decide_site_test" },
	{ "unread-wal-kept", "... nor if its WAL cannot be read",
	    "site_ran_on" },
	{ "foreign-timeline-kept", "... nor if its site has failed over",
	    "site_foreign_timeline" },
	{ "earliest-last-heard", "late commits stay late",
	    "site_forced_twice" },
	{ "new-keys-believed", "the old side stops for a side with new keys",
	    "forced_new_keys" },
	{ "former-state-kept", "a state is kept until the next one is stored",
	    "forced_node_lost" },
	{ "abandoned-epoch-kept", "an epoch that was given up is not rewound",
	    "forced_back" },
	{ "survivor-timelines", "two forced nodes of a site open two timelines",
	    "forced_in_one_site" },
	{ "unknown-timeline-kept", "a survivor keeps an unknown timeline",
	    "forced_beside_unknown_timeline" },
	{ "dropped-remembered", "sides that dropped each other still meet",
	    "forced_rivals_alone" },
	{ "rival-yields", "... and one of them stops writing",
	    "forced_rivals_alone" },
	{ "forced-side-yields", "of sides that removed each other, one stops",
	    "forced_and_removed" },
	{ "removed-side-yields",
	    "... as does a side that the other has removed",
	    "forced_and_removed" },
	{ "forced-timeline", "a forced primary with backups begins a timeline",
	    "forced_primary_has_backups" },
	{ "removed-is-called", "a removed node still learns of force-quorum",
	    "forced_and_removed" },
	{ "force-beside-successor", "no force-quorum beside a later generation",
	    "forced_survivor_lost" },
	{ "rival-refused", "two sides that were forced refuse each other",
	    "site_both_forced" },
	{ "site-numbers", "... and open different timelines",
	    "site_both_forced" },
};
#define RULES (sizeof(rules) / sizeof(rules[0]))

struct verdict {
	uint32_t number;
	bool caught;
	char by[1200];
};

static double
seconds(void)
{
	struct timespec ts;

	/* What others do on this machine decides nothing. */
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &ts);
	return (double)ts.tv_sec + (double)ts.tv_nsec / 1e9;
}

static bool
is_program(const char *shown_by)
{
	size_t len = strlen(shown_by);

	return len > 5 && strcmp(shown_by + len - 5, "_test") == 0;
}

/* The script that fails is named by its "not ok" line. */
static bool
scripts_fail(const char *script, const char *name, char *by, size_t size)
{
	char path[64];
	char line[512];
	bool failed = false;
	FILE *out;
	int fds[2];
	pid_t pid;

	if (pipe(fds) != 0 || (pid = fork()) < 0)
		return false;
	if (pid == 0) {
		dup2(fds[1], 1);
		dup2(fds[1], 2);
		close(fds[0]);
		/* A child that outlived the test would keep our pipes open. */
		(void)setpgid(0, 0);
		setenv("MUTANT", name, 1);
		snprintf(path, sizeof(path), "obj/mutants/%s", script);
		execl(path, script, (char *)NULL);
		_exit(127);
	}
	close(fds[1]);
	out = fdopen(fds[0], "r");
	while (!failed && out != NULL &&
	    fgets(line, sizeof(line), out) != NULL) {
		if (strncmp(line, "not ok", 6) != 0 &&
		    (strstr(line, "Assertion") == NULL ||
			strstr(line, "src/core/") == NULL))
			continue;
		failed = true;
		line[strcspn(line, "\n")] = '\0';
		snprintf(by, size, "%s: %.400s", script, line);
		(void)kill(-pid, SIGKILL); /* the rest is not wanted */
	}
	if (out != NULL)
		fclose(out);
	waitpid(pid, NULL, 0);
	return failed;
}

static bool
seeds_fail(char *by, size_t size)
{
	static const uint32_t sizes[] = { 3, 5, 3, 0 };
	double until = seconds() + SECONDS_MAX;
	uint64_t seed;

	for (seed = 1; seconds() < until; seed++) {
		struct sim_options options = { .seed = seed,
			.nodes = sizes[seed % 4],
			.durability = -1,
			.failover_wait = -1 };
		struct sim_counts counts;
		char failure[1024];

		if (run_random(&options, &counts, failure, sizeof(failure)))
			continue;
		snprintf(by, size, "seed %llu, %u nodes: %.300s",
		    (unsigned long long)seed, options.nodes, failure);
		return true;
	}
	return false;
}

/* The search for another test takes minutes, so it is made for one rule only. */
static bool searches;

static bool
try_rule(uint32_t number, char *by, size_t size)
{
	const char *first = rules[number].shown_by;

	if (is_program(first) ?
		scripts_fail(first, rules[number].name, by, size) :
		scenarios_fail(first, by, size))
		return true;
	return searches &&
	    (scenarios_fail(NULL, by, size) || seeds_fail(by, size));
}

/*
 * What the child said last: an assertion that ends it is a catch as well,
 * anything else that does is a fault of ours.
 */
static void
judge_end(int status, FILE *said, struct verdict *verdict)
{
	char line[512], *at = NULL;

	rewind(said);
	while (fgets(line, sizeof(line), said) != NULL) {
		line[strcspn(line, "\n")] = '\0';
		if (strstr(line, "Assertion") != NULL &&
		    (at = strstr(line, "src/core/")) != NULL)
			break;
	}
	verdict->caught = WIFSIGNALED(status) && WTERMSIG(status) == SIGABRT &&
	    at != NULL;
	if (verdict->caught)
		snprintf(verdict->by, sizeof(verdict->by),
		    "an assertion of "
		    "the core: %.400s",
		    at);
	else if (WIFSIGNALED(status))
		snprintf(verdict->by, sizeof(verdict->by),
		    "the test itself "
		    "was ended by signal %d",
		    WTERMSIG(status));
	else
		snprintf(verdict->by, sizeof(verdict->by),
		    "the test itself "
		    "ended with status %d",
		    WEXITSTATUS(status));
}

static void
try_in_child(uint32_t number, struct verdict *verdict)
{
	FILE *said = tmpfile();
	int fds[2], status = 0;
	bool answered;
	pid_t pid;

	memset(verdict, 0, sizeof(*verdict));
	verdict->number = number;
	snprintf(verdict->by, sizeof(verdict->by), "it could not be tried");
	if (said == NULL || pipe(fds) != 0)
		return;
	pid = fork();
	if (pid == 0) {
		close(fds[0]);
		dup2(fileno(said), STDERR_FILENO);
		mutant = rules[number].name;
		verdict->by[0] = '\0';
		verdict->caught = try_rule(number, verdict->by,
		    sizeof(verdict->by));
		_exit(write(fds[1], verdict, sizeof(*verdict)) !=
		    sizeof(*verdict));
	}
	close(fds[1]);
	answered = read(fds[0], verdict, sizeof(*verdict)) == sizeof(*verdict);
	close(fds[0]);
	if (pid > 0 && waitpid(pid, &status, 0) == pid && !answered)
		judge_end(status, said, verdict);
	fclose(said);
}

static void
worker(uint32_t first, uint32_t step, const char *only, int fd)
{
	struct verdict verdict;
	uint32_t i;

	for (i = first; i < RULES; i += step) {
		if (only != NULL && strcmp(only, rules[i].name) != 0)
			continue;
		try_in_child(i, &verdict);
		if (write(fd, &verdict, sizeof(verdict)) != sizeof(verdict))
			_exit(1);
	}
	_exit(0);
}

int
mutants_run(const char *only)
{
	long cores = sysconf(_SC_NPROCESSORS_ONLN);
	uint32_t i, workers = cores > 1 ? (uint32_t)cores : 1;
	struct verdict verdict;
	const int planned = only != NULL ? 1 : (int)RULES;
	int fds[2], count = 0, failed = 0;

	if (pipe(fds) != 0)
		return 1;
	searches = only != NULL;
	fflush(stdout);
	for (i = 0; i < workers; i++)
		if (fork() == 0) {
			close(fds[0]);
			worker(i, workers, only, fds[1]);
		}
	close(fds[1]);
	while (read(fds[0], &verdict, sizeof(verdict)) == sizeof(verdict)) {
		failed += !verdict.caught;
		printf("%sok %d - %s (%s): %s\n", verdict.caught ? "" : "not ",
		    ++count, rules[verdict.number].name,
		    rules[verdict.number].rule,
		    verdict.by[0] != '\0' ? verdict.by : "nothing noticed");
		if (verdict.caught &&
		    strstr(verdict.by, rules[verdict.number].shown_by) == NULL)
			printf("# ... and not by %s any more\n",
			    rules[verdict.number].shown_by);
		fflush(stdout);
	}
	while (wait(NULL) > 0)
		;
	/* A worker that died has left rules untried. */
	printf("1..%d\n# %d rules, %d not caught\n", planned, count, failed);
	return failed > 0 || count != planned;
}

#else

int
mutants_run(const char *only)
{
	(void)only;
	return 2;
}

#endif
