/*
 * config_change.h - the state of one command that reads or changes the
 * cluster's PostgreSQL configuration.
 *
 * A command calls config_open(), edits the configuration document in
 * change->next, and then calls config_finish().  A function that returns -1 has
 * stored the error in change->answer, which config_finish() reports.
 */
#ifndef FAILOVERCTL_CONFIG_CHANGE_H
#define FAILOVERCTL_CONFIG_CHANGE_H

#include "../cli.h"
#include "configuration/configuration.h"
#include "configuration/configuration_messages.h"

struct config_change {
	struct cli *cli;
	struct answer answer; /* result of the last request, or the error */
	json_t *state_json;   /* owns the texts of the next two members */
	struct config_state state;
	struct config_member
	    members[MEMBERS_MAX + 1]; /* the last has no name */
	/*
	 * result of configuration_node_facts() for each node on which
	 * PostgreSQL is running
	 */
	json_t *facts;
	/*
	 * running node that the others are compared with, preferably the
	 * primary; "" if there is none
	 */
	const char *reference;
	json_t *next; /* new configuration document being edited */
	/* changes to failoverd's own settings; own.set is NULL if there are none */
	struct config_set own;
	/*
	 * The list of changes, as [{"name", "from", "to", "node", "kind"}] with
	 * passwords masked.  "kind" is "parameter" or "rule", and is absent for
	 * failoverd's own settings.
	 */
	json_t *changes;
	/* sentences to print after the list of changes */
	json_t *notes;
	/*
	 * nodes that have stored the new document, each with its result of
	 * configuration_node_check()
	 */
	json_t *holders;
	/* the reasons to refuse the change, as {key: answer} */
	json_t *objections;
	/* result of tuning_propose(), or NULL for any command but config tune */
	json_t *proposals;
	bool from_file; /* the command is config apply */
	bool confirm;	/* ask the user before committing the change */
	/* no node has a copy of the committed configuration document */
	bool text_lost;
};

/* ---- config_change.c ---- */
int config_open(struct config_change *change, struct cli *cli, bool with_rules);
void config_close(struct config_change *change);
/*
 * Stores a refusal with this hint and message in change->answer, and returns
 * -1.
 */
int config_refuse(struct config_change *change, const char *hint,
    const char *format, ...) __attribute__((format(printf, 3, 4)));
/*
 * If result is not 0, keeps the error in change->answer for config_finish(), so
 * that the rest of the change can still be checked.  Returns result.  Of several
 * objections with the same key, or else the same text, only one is kept.
 */
int config_object(struct config_change *change, int result, const char *key);
/* The same for an error whose hint is not worth repeating in a list. */
void config_object_without_advice(struct config_change *change,
    const char *key);
void config_note(struct config_change *change, const char *format, ...)
    __attribute__((format(printf, 2, 3)));
/*
 * Sends a request to the given node, or to the cluster if node is NULL.  Takes
 * ownership of args.
 */
int config_ask(struct config_change *change, const char *node, const char *cmd,
    json_t *args);
/*
 * Like config_ask(), but fetches a text that is sent in several pieces.
 * Returns the text, which the caller must free, or NULL on failure.
 */
char *config_read_text(struct config_change *change, const char *node,
    const char *cmd, struct config_fetch args);
/* Waits until a node has installed a version of the configuration. */
int config_await_install(struct config_change *change, const char *node,
    json_int_t version);
/*
 * Fetches the configuration document with this id from the given node, or from
 * the local node if node is NULL.  Returns NULL if it is not available.
 */
json_t *config_read_document(struct config_change *change, const char *node,
    const json_t *id);
/*
 * Asks a node for the current state of the PostgreSQL parameters that are the
 * keys of names.  Returns NULL if the node does not answer.
 */
json_t *config_ask_parameters(struct config_change *change, const char *node,
    json_t *names);
/*
 * Checks that node names a data node and, if running is true, that PostgreSQL
 * is running on it.
 */
int config_check_node(struct config_change *change, const char *node,
    bool running);
/*
 * Returns {"version", "next_member"}, which records the configuration version
 * in which a change is made and which members existed at that time.
 */
json_t *config_stamp(const struct config_change *change);

/* ---- config_commit.c ---- */
/*
 * Finishes a command.  If result is 0, validates the change, commits it and
 * waits until it takes effect.  Then reports the outcome, closes the change and
 * returns the exit status.
 */
int config_finish(struct config_change *change, int result);
/*
 * Commits change->next without waiting for the agents, which install the new
 * document on their own.  Returns 1, and commits nothing, if there are objections.
 */
int config_commit_document(struct config_change *change);

/* ---- config_tls.c ---- */
/*
 * Rejects a parameter change that would break replication while the cluster
 * requires TLS.  A NULL value means that the parameter is being unset.
 */
int config_check_tls(struct config_change *change, const char *scope,
    const char *name, const char *value);

/* ---- config_report.c ---- */
/*
 * Records the list of changes in the new document, and returns a limited number
 * of event texts that summarize them.
 */
json_t *config_record_changes(struct config_change *change);
/*
 * Prints one line for each change and each note.  in_force lists the nodes on
 * which the change has taken effect, and is NULL before the commit.
 */
void config_print_changes(const struct config_change *change,
    const json_t *in_force, FILE *out);
/* Prints the changes and notes on stdout, as text or as JSON. */
void config_report(const struct config_change *change, json_t *in_force);

/* ---- config_parameters.c ---- */
bool config_is_own_setting(const char *name);
/*
 * If failoverd forbids setting this parameter to this value, returns a hint on
 * what to do instead.  Otherwise returns NULL.
 */
const char *config_reserved(const struct config_change *change,
    const char *name, const char *value);
/*
 * Returns a parameter value as a new JSON string with passwords masked, or JSON
 * null if value is NULL.
 */
json_t *config_shown_value(const char *name, const char *value);
/*
 * Changes PostgreSQL parameters in the new document.  values maps each
 * parameter name to its new value, or to null to unset it.
 */
int config_set_parameters(struct config_change *change, const char *scope,
    json_t *values);

/* ---- config_rules.c ---- */
/*
 * Returns the text of a node's pg_hba.conf or pg_ident.conf rules, which the
 * caller must free.  It is never NULL.
 */
char *config_rules_of(const struct config_change *change, const char *node,
    bool ident);
/*
 * Checks that all running nodes have the same pg_hba.conf or pg_ident.conf
 * rules.
 */
int config_check_same_rules(struct config_change *change, bool ident);
/*
 * Converts keywords in the rules to lower case in place.  Rejects ambiguous
 * capitalization and typographic characters.
 */
int config_tidy_rules(struct config_change *change, bool ident, char *text);
/* Puts text into the new document as the rule list for all nodes. */
int config_set_rules(struct config_change *change, bool ident,
    const char *text);
/*
 * After init --from-repository, commits any rule list that is too long to be
 * sent along with a clone, so that new standbys can get it from the cluster.
 */
void config_share_restored(struct cli *cli);

/* ---- config_apply.c ---- */
/* Makes the changes that a result of configuration_file_parse() asks for. */
int config_apply_file(struct config_change *change, json_t *file);
/* Like config_set_parameters(), but for failoverd's own settings. */
void config_set_own(struct config_change *change, json_t *values);

/* ---- subcommands of "failoverctl config" ---- */
int config_show(struct cli *cli, bool changed_only);
int config_export(struct cli *cli);
int config_apply(struct cli *cli);
int config_share(struct cli *cli);
int config_tune(struct cli *cli);

#endif
