/*
 * config_change.h - one command that reads or changes the cluster's PostgreSQL
 * configuration.
 *
 * A command calls config_open(), edits the next document, and ends with
 * config_finish().  A function that returns -1 has set change->answer, which
 * config_finish() then reports.
 */
#ifndef FAILOVERCTL_CONFIG_CHANGE_H
#define FAILOVERCTL_CONFIG_CHANGE_H

#include "../cli.h"
#include "configuration/configuration.h"

struct config_change {
	struct cli *cli;
	struct answer answer;	/* of the last request, or why it has failed */
	json_t *state;		/* the answer to "config-state" */
	json_t *facts;		/* configuration_node_facts() of each node whose
				 * PostgreSQL runs */
	const char *reference;	/* one of those, if possible the primary; or "" */
	json_t *next;		/* the document, as it is being edited */
	json_t *own;		/* arguments of "config-set"; may be NULL */
	/*
	 * [{"name", "from", "to", "node", "kind"}] without passwords.  The kind
	 * is "parameter" or "rule"; a setting of failoverd has none.
	 */
	json_t *changes;
	json_t *notes;		/* sentences to be printed after the changes */
	json_t *holders;	/* {node: configuration_node_check() there} */
	bool confirm;		/* the user is asked before the commit */
	bool text_lost;		/* no node has the agreed document */
};

/* ---- config_change.c ---- */
int	config_open(struct config_change *change, struct cli *cli,
	    bool with_rules);
void	config_close(struct config_change *change);
/* Sets the answer to a refusal, and returns -1. */
int	config_refuse(struct config_change *change, const char *hint,
	    const char *format, ...) __attribute__((format(printf, 3, 4)));
void	config_note(struct config_change *change, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
/* A request to that node, or with NULL to the cluster; args is taken over. */
int	config_ask(struct config_change *change, const char *node,
	    const char *cmd, json_t *args);
/* The same for a text that comes in pieces; to be freed, or NULL. */
char	*config_read_text(struct config_change *change, const char *node,
	    const char *cmd, json_t *args);
/* The document with that id, or NULL.  The node may be NULL, for this one. */
json_t	*config_read_document(struct config_change *change, const char *node,
	    const json_t *id);
/* "config-parameters" for the keys of names; NULL if the node does not answer. */
json_t	*config_ask_parameters(struct config_change *change, const char *node,
	    json_t *names);
/* Refuses a name that is not that of a data node, or not of a running one. */
int	config_check_node(struct config_change *change, const char *node,
	    bool running);
/* {"version", "next_member"}: when a change was made, and for which nodes. */
json_t	*config_stamp(const struct config_change *change);

/* ---- config_commit.c ---- */
/*
 * With a result of 0, has the change checked, agreed and put in force.  Reports
 * the outcome, closes the change, and returns the exit status.
 */
int	config_finish(struct config_change *change, int result);
/* Only has the next document agreed; the agents install it by themselves. */
int	config_agree(struct config_change *change);

/* ---- config_tls.c ---- */
/* Refuses a parameter that would break required TLS; value NULL unsets it. */
int	config_check_tls(struct config_change *change, const char *scope,
	    const char *name, const char *value);

/* ---- config_report.c ---- */
/* Sets the document's "changes", and returns them packed into a few events. */
json_t	*config_record_changes(struct config_change *change);
/* A line for each change and note; in_force is NULL before the commit. */
void	config_print_changes(const struct config_change *change,
	    const json_t *in_force, FILE *out);
/* The same on stdout, or as JSON. */
void	config_report(const struct config_change *change, json_t *in_force);

/* ---- config_parameters.c ---- */
bool	config_is_own_setting(const char *name);
/* NULL, or what to do instead of setting that parameter to that value. */
const char *config_reserved(const struct config_change *change,
	    const char *name, const char *value);
/* The value without passwords, as JSON that the caller owns; null of NULL. */
json_t	*config_shown_value(const char *name, const char *value);
/* values: {name: value, or null to unset it}. */
int	config_set_parameters(struct config_change *change, const char *scope,
	    json_t *values);

/* ---- config_rules.c ---- */
/* That node's list, to be freed. */
char	*config_rules_of(const struct config_change *change, const char *node,
	    bool ident);
/* Refuses unless all running nodes have the same rules. */
int	config_check_same_rules(struct config_change *change, bool ident);
/* Corrects the letter case of keywords in place, and refuses what is unclear. */
int	config_tidy_rules(struct config_change *change, bool ident, char *text);
/* Makes the text the list of all nodes. */
int	config_set_rules(struct config_change *change, bool ident,
	    const char *text);
/* After init --from-repository: shares rules that are too long for a clone. */
void	config_share_restored(struct cli *cli);

/* ---- config_apply.c ---- */
/* As config_set_parameters(), for failoverd's own settings. */
int	config_set_own(struct config_change *change, json_t *values);

/* ---- the subcommands of config that have files of their own ---- */
int	config_show(struct cli *cli, bool changed_only);
int	config_export(struct cli *cli);
int	config_apply(struct cli *cli);
int	config_share(struct cli *cli);

#endif
