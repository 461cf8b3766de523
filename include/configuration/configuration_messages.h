/*
 * configuration_messages.h - the arguments and answers of the config-* requests.
 *
 * failoverctl and agents of different releases exchange them, so keys and types
 * must not change.  lib/json_fields.h describes the tables.
 */
#ifndef FAILOVERD_CONFIGURATION_MESSAGES_H
#define FAILOVERD_CONFIGURATION_MESSAGES_H

#include "lib/json_fields.h"

/* clang-format off */
/* The answer to config-show.  Each of the settings is a config_row. */
#define CONFIG_LISTING_FIELDS(X) \
	X(JSON, settings, "settings", ALWAYS) \
	X(JSON, configuration, "configuration", ALWAYS)
#define CONFIG_ROW_FIELDS(X) \
	X(TEXT, name, "name", ALWAYS) \
	X(TEXT, value, "value", ALWAYS) \
	X(TEXT, default_value, "default", ALWAYS) \
	X(TEXT, help, "help", ALWAYS) \
	X(TEXT, min, "min", IF_SET) \
	X(TEXT, max, "max", IF_SET) \
	X(TEXT, unit, "unit", IF_SET)

/*
 * config-set has {name: value} and [name].  A dry run answers with changes.  With
 * name_refused, the refusal of a value has a config_refusal.
 */
#define CONFIG_SET_FIELDS(X) \
	X(JSON, set, "set", IF_SET) \
	X(JSON, unset, "unset", IF_SET) \
	X(FLAG, name_refused, "name_refused", IF_SET) \
	X(FLAG, dry_run, "dry_run", ALWAYS)
#define CONFIG_PREVIEW_FIELDS(X) X(JSON, changes, "changes", ALWAYS)
/*
 * One of those changes has only name, from and to.  failoverctl adds rows of the kinds
 * "parameter", whose from or to is null if it is unset, and "rule".
 */
#define CONFIG_DIFFERENCE_FIELDS(X) \
	X(TEXT, kind, "kind", IF_SET) \
	X(TEXT, name, "name", ALWAYS) \
	X(TEXT, node, "node", IF_SET) \
	X(OPTIONAL_TEXT, from, "from", IF_SET) \
	X(OPTIONAL_TEXT, to, "to", IF_SET) \
	X(TEXT, text, "text", IF_SET) \
	X(FLAG, is_postmaster, "postmaster", IF_SET) \
	X(JSON, in_force, "in_force", IF_SET) \
	X(FLAG, needs_restart, "needs_restart", IF_SET)
#define CONFIG_REFUSAL_FIELDS(X) X(TEXT, setting, "setting", ALWAYS)

/* The answer to config-state.  Each of the nodes is a config_member. */
#define CONFIG_STATE_FIELDS(X) \
	X(JSON, id, "id", ALWAYS) \
	X(TEXT, cluster, "cluster", ALWAYS) \
	X(TEXT, primary, "primary", ALWAYS) \
	X(NUMBER, next_member, "next_member", ALWAYS) \
	X(FLAG, has_repository, "repository", ALWAYS) \
	X(FLAG, archives, "archives", ALWAYS) \
	X(JSON, nodes, "nodes", ALWAYS)
#define CONFIG_MEMBER_FIELDS(X) \
	X(TEXT, name, "name", ALWAYS) \
	X(FLAG, has_data, "data", ALWAYS) \
	X(FLAG, is_reachable, "heard", ALWAYS) \
	X(FLAG, is_observed, "observed", ALWAYS) \
	X(FLAG, is_running, "running", ALWAYS)

/* config-read and config-summary, which answer with a config_piece of a text. */
#define CONFIG_FETCH_FIELDS(X) \
	X(JSON, id, "id", IF_SET) \
	X(OPTIONAL_FLAG, rules, "rules", IF_SET) \
	X(FLAG, digests, "digests", IF_SET) \
	X(FLAG, tuning, "tuning", IF_SET) \
	X(OPTIONAL_FLAG, scan, "scan", IF_SET) \
	X(NUMBER, offset, "offset", IF_SET)
#define CONFIG_PIECE_FIELDS(X) \
	X(TEXT, piece, "piece", ALWAYS) \
	X(NUMBER, size, "size", ALWAYS) \
	X(TEXT, digest, "digest", ALWAYS)

/* config-store answers with {file: digest}, or refuses with config_objections. */
#define CONFIG_STORE_FIELDS(X) \
	X(JSON, id, "id", ALWAYS) \
	X(NUMBER, offset, "offset", ALWAYS) \
	X(NUMBER, size, "size", ALWAYS) \
	X(TEXT, piece, "piece", ALWAYS) \
	X(FLAG, check, "check", ALWAYS) \
	X(FLAG, dry_run, "dry_run", ALWAYS)
#define CONFIG_OBJECTIONS_FIELDS(X) X(JSON, texts, "objections", ALWAYS)
#define CONFIG_COMMIT_FIELDS(X) \
	X(JSON, events, "events", ALWAYS) \
	X(JSON, holders, "holders", ALWAYS) \
	X(FLAG, dry_run, "dry_run", ALWAYS) \
	X(JSON, id, "id", ALWAYS)
#define CONFIG_INSTALL_FIELDS(X) X(NUMBER, version, "version", ALWAYS)

/*
 * In config-rules, a standby sends the digests of its rules, or "".  The coordinator
 * awaits the sharing of the primary's last edit.
 */
#define CONFIG_RULES_FIELDS(X) \
	X(FLAG, awaits, "awaits", ALWAYS) \
	X(NUMBER, version, "version", ALWAYS) \
	X(TEXT, hba, "hba", ALWAYS) \
	X(TEXT, ident, "ident", ALWAYS)

/* config-parameters, which answers with {name: config_parameter} from SQL. */
#define CONFIG_QUERY_FIELDS(X) \
	X(JSON, names, "names", IF_SET) \
	X(JSON, tried, "try", IF_SET)
#define CONFIG_PARAMETER_FIELDS(X) \
	X(OPTIONAL_TEXT, value, "value", IF_SET) \
	X(TEXT, file, "file", IF_SET) \
	X(TEXT, context, "context", IF_SET) \
	X(TEXT, unit, "unit", IF_SET) \
	X(OPTIONAL_FLAG, pending, "pending", IF_SET)

#define CONFIG_MESSAGES(X) \
	X(config_listing, CONFIG_LISTING_FIELDS) \
	X(config_row, CONFIG_ROW_FIELDS) \
	X(config_set, CONFIG_SET_FIELDS) \
	X(config_preview, CONFIG_PREVIEW_FIELDS) \
	X(config_difference, CONFIG_DIFFERENCE_FIELDS) \
	X(config_refusal, CONFIG_REFUSAL_FIELDS) \
	X(config_state, CONFIG_STATE_FIELDS) \
	X(config_member, CONFIG_MEMBER_FIELDS) \
	X(config_fetch, CONFIG_FETCH_FIELDS) \
	X(config_piece, CONFIG_PIECE_FIELDS) \
	X(config_store, CONFIG_STORE_FIELDS) \
	X(config_objections, CONFIG_OBJECTIONS_FIELDS) \
	X(config_commit, CONFIG_COMMIT_FIELDS) \
	X(config_install, CONFIG_INSTALL_FIELDS) \
	X(config_rules, CONFIG_RULES_FIELDS) \
	X(config_query, CONFIG_QUERY_FIELDS) \
	X(config_parameter, CONFIG_PARAMETER_FIELDS)
/* clang-format on */

CONFIG_MESSAGES(MESSAGE_STRUCT)
CONFIG_MESSAGES(MESSAGE_FUNCTIONS)

#endif
