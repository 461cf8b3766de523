/*
 * messages.h - the messages between failoverctl, the agent and failover-backup.
 *
 * Programs of different releases exchange them during an upgrade, so keys and
 * types must not change.  lib/json_fields.h describes the tables.  In a request,
 * their last column may also name the verbs with which a key is always written.
 */
#ifndef FAILOVERD_BACKUP_MESSAGES_H
#define FAILOVERD_BACKUP_MESSAGES_H

#include "lib/json_fields.h"

/* ---- requests ---- */

/*
 * The kinds of request.
 *
 *	backup, test	take a backup; test a restore
 *	walk		verify the archive, and recheck corrupt pages
 *	feed		copy WAL to the second repository
 *	look, create	check a repository for `backup setup`; create its stanza
 *	probe		do one node's part of "look"
 *	list, find	`backup list`; `restore --find`
 *	plan, room	plan a restore; check one node's directory for it
 *	make		restore a copy
 *	open, close	start the copy's server; stop it
 *	discard		remove a copy
 *	found		restore the first node of a new cluster
 *	try-start	check that PostgreSQL starts after "found"
 *	former, kept	return the lost cluster's repositories, as known to a
 *			data node and to a surviving witness
 *	facts		describe this node
 *	prepare		prepare the primary for a backup
 *	mark		archive the primary's current WAL file
 *	pages		verify the page checksums of some files
 *	hazard		check the WAL that was written during the last backup
 *	engine		run pgBackRest as the remote end of a connection
 */
/* clang-format off */
#define BACKUP_VERBS(X)                                                        \
	X(BACKUP, "backup")                                                    \
	X(CLOSE, "close")                                                      \
	X(CREATE, "create")                                                    \
	X(DISCARD, "discard")                                                  \
	X(ENGINE, "engine")                                                    \
	X(FACTS, "facts")                                                      \
	X(FEED, "feed")                                                        \
	X(FIND, "find")                                                        \
	X(FORMER, "former")                                                    \
	X(FOUND, "found")                                                      \
	X(HAZARD, "hazard")                                                    \
	X(KEPT, "kept")                                                        \
	X(LIST, "list")                                                        \
	X(LOOK, "look")                                                        \
	X(MAKE, "make")                                                        \
	X(MARK, "mark")                                                        \
	X(OPEN, "open")                                                        \
	X(PAGES, "pages")                                                      \
	X(PLAN, "plan")                                                        \
	X(PREPARE, "prepare")                                                  \
	X(PROBE, "probe")                                                      \
	X(ROOM, "room")                                                        \
	X(TEST, "test")                                                        \
	X(TRY_START, "try-start")                                              \
	X(UNUSED, "unused")                                                    \
	X(WALK, "walk")
/* clang-format on */

#define MESSAGE_VERB(name, text) VERB_##name,
enum backup_verb {
	VERB_UNKNOWN,
	BACKUP_VERBS(MESSAGE_VERB) VERB_COUNT
};

/*
 * A request to failover-backup.  The key "to" holds a recovery target (see
 * cli/point.h), except in "feed", where it holds an LSN.  "repositories" and
 * "spec" have the form of repository_spec_json(), with the secrets added.
 */
/* clang-format off */
#define BACKUP_REQUEST_FIELDS(X)                                               \
	X(TEXT, verb_name, "verb", IF_SET)                                     \
	X(NUMBER, number, "number", JOB_VERBS)                                 \
	X(FLAG, full, "full", JOB_VERBS)                                       \
	X(TEXT, source, "source", IF_SET)                                      \
	X(TEXT, label, "label", IF_SET)                                        \
	X(FLAG, replaces_lost, "replaces_lost", IF_SET)                        \
	X(TEXT, known_damage, "known", IF_SET)                                 \
	X(JSON, known_nodes, "known_nodes", IF_SET)                            \
	X(NUMBER, timeline, "timeline", COPY_VERBS)                            \
	X(JSON, plan, "plan", COPY_VERBS)                                      \
	X(TEXT, marker, "marker", IF_SET)                                      \
	X(TEXT, from_lsn, "from", IF_SET)                                      \
	X(TEXT, to_lsn, "to", IF_SET)                                          \
	X(JSON, target, "to", INIT_VERBS)                                      \
	X(TEXT, on_node, "on", ONLY(PLAN))                                     \
	X(TEXT, dir, "dir", ONLY(PLAN))                                        \
	X(NUMBER, bytes, "bytes", ONLY(ROOM))                                  \
	X(TEXT, pattern, "pattern", IF_SET)                                    \
	X(NUMBER, since_us, "since_us", ONLY(FIND))                            \
	X(NUMBER, until_us, "until_us", ONLY(FIND))                            \
	X(JSON, spec, "spec", IF_SET)                                          \
	X(JSON, repositories, "repositories", IF_SET)                          \
	X(OPTIONAL_FLAG, no_data_node, "no_data_node", IF_SET)                 \
	X(FLAG, new_version, "new_version", IF_SET)                            \
	X(FLAG, needs_server, "server", IF_SET)                                \
	X(FLAG, checks_owner, "owner", IF_SET)                                 \
	X(FLAG, take_over, "take_over", IF_SET)                                \
	X(FLAG, staging, "staging", IF_SET)                                    \
	X(TEXT, shared_file, "witness", IF_SET)                                \
	X(FLAG, reads_repository, "read", ONLY(PROBE))                         \
	X(JSON, files, "files", IF_SET)                                        \
	X(TEXT, command, "command", IF_SET)                                    \
	X(FLAG, stdin_closes, "alone", IF_SET)                                 \
	X(JSON, settings, "settings", INIT_VERBS)                              \
	X(FLAG, is_retry, "again", INIT_VERBS)                                 \
	X(FLAG, dry_run, "dry_run", INIT_VERBS)
/* clang-format on */

/* ---- replies ---- */

/*
 * What failover-backup answers: either data or an error.  nearest_us is the
 * restorable time that is closest to a refused one.  Between nodes, objects
 * with only "progress" may come first.
 */
/* clang-format off */
#define BACKUP_REPLY_FIELDS(X)                                                 \
	X(JSON, data, "data", IF_SET)                                          \
	X(OPTIONAL_TEXT, error, "error", IF_SET)                               \
	X(TEXT, hint, "hint", IF_SET)                                          \
	X(NUMBER, nearest_us, "nearest_us", IF_SET)                            \
	X(JSON, warnings, "warnings", IF_SET)                                  \
	X(OPTIONAL_TEXT, progress, "progress", IF_SET)
/* clang-format on */

/* The reply to a "backup", "test", "walk", "make", "feed" or "mark" request. */
/* clang-format off */
#define BACKUP_RESULT_FIELDS(X)                                                \
	X(OPTIONAL_FLAG, full, "full", IF_SET)                                 \
	X(OPTIONAL_FLAG, needs_backup, "broken", IF_SET)                       \
	X(OPTIONAL_NUMBER, parent, "parent", IF_SET)                           \
	X(TEXT, fork, "fork", IF_SET)                                          \
	X(TEXT, wal_file, "wal_file", IF_SET)                                  \
	X(TEXT, lsn, "lsn", IF_SET)                                            \
	X(JSON, corrupt_nodes, "corrupt_nodes", IF_SET)                        \
	X(TEXT, text, "text", IF_SET)
/* clang-format on */

/*
 * The reply to a "facts", "prepare" or "probe" request.  server is a
 * backup_server.  The members after server are filled in only for "probe".
 */
/* clang-format off */
#define BACKUP_FACTS_FIELDS(X)                                                 \
	X(TEXT, node, "node", IF_SET)                                          \
	X(TEXT, version, "version", IF_SET)                                    \
	X(JSON, server, "server", IF_SET)                                      \
	X(OPTIONAL_FLAG, has_checksums, "checksums", IF_SET)                   \
	X(TEXT, ended, "ended", IF_SET) /* a session that was in the way */    \
	X(JSON, schedules, "schedules", IF_SET)                                \
	X(OPTIONAL_NUMBER, free_bytes, "free_bytes", IF_SET)                   \
	X(OPTIONAL_NUMBER, database_bytes, "bytes", IF_SET)                    \
	X(OPTIONAL_FLAG, archive_mode, "archives", IF_SET)
/* clang-format on */

/* How pgBackRest connects to a node's PostgreSQL. */
/* clang-format off */
#define BACKUP_SERVER_FIELDS(X)                                                \
	X(TEXT, path, "path", IF_SET)                                          \
	X(TEXT, socket_path, "socket-path", IF_SET)                            \
	X(TEXT, port, "port", IF_SET)                                          \
	X(TEXT, user, "user", IF_SET)                                          \
	X(TEXT, database, "database", IF_SET)
/* clang-format on */

/*
 * The reply to a "look" request, which checks a repository for `backup setup`.
 * It also has the keys of a backup_expiry.  nodes maps node names to
 * backup_facts.  failoverctl adds the keys "adopted" and "also".
 */
/* clang-format off */
#define BACKUP_PREVIEW_FIELDS(X)                                               \
	X(JSON, nodes, "nodes", IF_SET)                                        \
	X(FLAG, encrypted, "encrypted", ALWAYS)                                \
	X(NUMBER, backups, "backups", ALWAYS)                                  \
	X(TEXT, archive_command, "archive_command", IF_SET)                    \
	X(TEXT, archive_library, "archive_library", IF_SET)                    \
	X(JSON, adopted, "adopted", IF_SET)                                    \
	X(JSON, also, "also", IF_SET)
/* clang-format on */

/*
 * What the next full backup deletes: the labels of backups, and a wal_expiry
 * for each archive that loses WAL.  retention states the rule as a sentence.
 * warnings has sentences about a rule that keeps too little or too much.
 */
/* clang-format off */
#define BACKUP_EXPIRY_FIELDS(X)                                                \
	X(JSON, backups, "expiring", IF_SET)                                   \
	X(JSON, wal, "expiring_wal", IF_SET)                                   \
	X(OPTIONAL_TEXT, retention, "retention", IF_SET)                       \
	X(JSON, warnings, "warnings", IF_SET)
/* clang-format on */

/*
 * Describes the WAL that expires from one archive directory, such as "15-1".
 * WAL is kept from the backup before_backup onwards; if that is not set, no WAL
 * is kept.
 */
/* clang-format off */
#define WAL_EXPIRY_FIELDS(X)                                                   \
	X(TEXT, archive, "archive", IF_SET)                                    \
	X(OPTIONAL_TEXT, before_backup, "before_backup", IF_SET)               \
	X(TEXT, before_file, "before_file", IF_SET)
/* clang-format on */

/*
 * The reply to a "list" request, whose elements are repository_contents, or to
 * a "former" request, whose elements have the form of repository_spec_json().
 */
/* clang-format off */
#define REPOSITORY_LIST_FIELDS(X)                                              \
	X(JSON, repositories, "repositories", IF_SET)
/* clang-format on */

/* The backups and restorable periods of a repository, for display. */
/* clang-format off */
#define REPOSITORY_CONTENTS_FIELDS(X)                                          \
	X(JSON, backups, "backups", IF_SET)                                    \
	X(JSON, windows, "windows", IF_SET)                                    \
	X(JSON, warnings, "warnings", IF_SET)                                  \
	X(FLAG, estimated, "estimated", IF_SET)                                \
	X(OPTIONAL_TEXT, error, "error", IF_SET)
/* clang-format on */

/*
 * The reply to a "pages" request: the first corrupt file, or "" if there is
 * none.
 */
/* clang-format off */
#define PAGE_CHECK_FIELDS(X)                                                   \
	X(TEXT, corrupt_file, "corrupt", IF_SET)
/* clang-format on */

/*
 * The reply to a "find" request.  wal_drops.h describes the format of the
 * commits.
 */
/* clang-format off */
#define DROP_SEARCH_FIELDS(X)                                                  \
	X(JSON, commits, "commits", IF_SET)                                    \
	X(NUMBER, more_commits, "more_commits", ALWAYS)                        \
	X(NUMBER, from_us, "from_us", ALWAYS)                                  \
	X(NUMBER, to_us, "to_us", ALWAYS)                                      \
	X(FLAG, has_older, "has_older", ALWAYS)                                \
	X(NUMBER, gaps, "gaps", ALWAYS)
/* clang-format on */

/*
 * The data of "plan", which also has the keys of a restore_location, and of a
 * dry run of "found", which adds the last members.  kind and value give
 * the recovery target; a target_timeline of 0 means "current".  commit_us is
 * the time of the last restored commit, or 0 if that is older than the backup.
 * missing_wal names the file at which a restore to the end has to stop early.
 */
/* clang-format off */
#define RESTORE_PLAN_FIELDS(X)                                                 \
	X(TEXT, label, "label", IF_SET)                                        \
	X(NUMBER, timeline, "timeline", ALWAYS)                                \
	X(NUMBER, taken_us, "taken_us", ALWAYS)                                \
	X(NUMBER, target_timeline, "line", ALWAYS)                             \
	X(TEXT, kind, "kind", IF_SET)                                          \
	X(TEXT, value, "value", IF_SET)                                        \
	X(NUMBER, at_us, "at_us", ALWAYS)                                      \
	X(NUMBER, newest_timeline, "newest", ALWAYS)                           \
	X(NUMBER, bytes, "bytes", ALWAYS)                                      \
	X(FLAG, damaged, "damaged", IF_SET)                                    \
	X(OPTIONAL_NUMBER, commit_us, "commit_us", IF_SET)                     \
	X(NUMBER, skipped, "skipped", IF_SET)                                  \
	X(NUMBER, xid, "xid", IF_SET)                                          \
	X(TEXT, missing_wal, "missing_wal", IF_SET)                            \
	X(NUMBER, number, "number", IF_SET)                                    \
	X(NUMBER, major, "major", IF_SET)                                      \
	X(NUMBER, system_identifier, "system_identifier", IF_SET)              \
	X(NUMBER, database, "database", IF_SET)                                \
	X(NUMBER, archive_end, "archive_end", IF_SET) \
	X(FLAG, staging, "staging", IF_SET)
/* clang-format on */

/* The reply to a "room" request: where a restored copy will be created. */
/* clang-format off */
#define RESTORE_LOCATION_FIELDS(X)                                             \
	X(TEXT, node, "node", IF_SET)                                          \
	X(TEXT, dir, "dir", IF_SET)                                            \
	X(TEXT, socket, "socket", IF_SET)
/* clang-format on */

/*
 * The reply to a "found" request, which restores the first node of a new
 * cluster.
 */
/* clang-format off */
#define RESTORE_SUMMARY_FIELDS(X)                                              \
	X(JSON, notes, "notes", IF_SET)                                        \
	X(TEXT, label, "label", IF_SET)                                        \
	X(NUMBER, taken_us, "taken_us", IF_SET)                                \
	X(NUMBER, last_commit_us, "last_commit_us", IF_SET)                    \
	X(JSON, witnesses, "witnesses", IF_SET)                                \
	X(JSON, settings, "settings", IF_SET)                                  \
	X(JSON, repositories, "repositories", IF_SET)
/* clang-format on */

/*
 * What an agent tells the coordinator with "backup-news": the result of a
 * backup job, a change of the restored copy, or an event.
 */
/* clang-format off */
#define BACKUP_REPORT_FIELDS(X)                                                \
	X(NUMBER, job_change, "chore_change", IF_SET)                          \
	X(OPTIONAL_NUMBER, number, "number", IF_SET)                           \
	X(OPTIONAL_NUMBER, run, "run", IF_SET)                                 \
	X(OPTIONAL_NUMBER, job_kind, "chore", IF_SET)                          \
	X(OPTIONAL_NUMBER, epoch, "epoch", IF_SET)                             \
	X(TEXT, lsn, "lsn", IF_SET)                                            \
	X(NUMBER, restore_change, "restore_change", IF_SET)                    \
	X(OPTIONAL_NUMBER, timeline, "timeline", IF_SET)                       \
	X(OPTIONAL_NUMBER, closed_for, "job", IF_SET)                          \
	X(OPTIONAL_NUMBER, parent, "parent", IF_SET)                           \
	X(TEXT, fork, "fork", IF_SET)                                          \
	X(TEXT, text, "text", IF_SET)                                          \
	X(JSON, corrupt_nodes, "corrupt_nodes", IF_SET)                        \
	X(TEXT, event, "event", IF_SET)
/* clang-format on */

/* ---- the structs and their functions ---- */

/* clang-format off */
#define BACKUP_REPLIES(X)                                                      \
	X(backup_reply, BACKUP_REPLY_FIELDS)                                   \
	X(backup_result, BACKUP_RESULT_FIELDS)                                 \
	X(backup_facts, BACKUP_FACTS_FIELDS)                                   \
	X(backup_server, BACKUP_SERVER_FIELDS)                                 \
	X(backup_preview, BACKUP_PREVIEW_FIELDS)                               \
	X(backup_expiry, BACKUP_EXPIRY_FIELDS)                                 \
	X(wal_expiry, WAL_EXPIRY_FIELDS)                                       \
	X(repository_list, REPOSITORY_LIST_FIELDS)                             \
	X(repository_contents, REPOSITORY_CONTENTS_FIELDS)                     \
	X(page_check, PAGE_CHECK_FIELDS)                                       \
	X(drop_search, DROP_SEARCH_FIELDS)                                     \
	X(restore_plan, RESTORE_PLAN_FIELDS)                                   \
	X(restore_location, RESTORE_LOCATION_FIELDS)                           \
	X(restore_summary, RESTORE_SUMMARY_FIELDS)                             \
	X(backup_report, BACKUP_REPORT_FIELDS)
/* clang-format on */

struct backup_request {
	enum backup_verb verb;
	/*
	 * The JSON object from which this request was read.  Keys that this
	 * release does not know are forwarded unchanged.
	 */
	const json_t *received;
	BACKUP_REQUEST_FIELDS(MESSAGE_MEMBER)
};

BACKUP_REPLIES(MESSAGE_STRUCT)
MESSAGE_FUNCTIONS(backup_request, BACKUP_REQUEST_FIELDS)
BACKUP_REPLIES(MESSAGE_FUNCTIONS)

/*
 * failover-backup marks each line of progress on its stdout with this prefix.
 */
#define BACKUP_PROGRESS_MARK '+'

/* This part of the data directory has what a restore on a new host needs. */
#define SAVED_DIRECTORY "failoverd.saved"
/* Only the data directory of a staging copy has this file. */
#define STAGING_FILE "failoverd.staging"

#endif
