/*
 * manager_account.h - builds the "account" of an adoption: a list of what
 * happens to each configuration key of the previous manager.
 *
 * The caller owns each JSON result.  No result contains a password or a
 * command.
 */
#ifndef FAILOVERD_MANAGER_ACCOUNT_H
#define FAILOVERD_MANAGER_ACCOUNT_H

#include <jansson.h>

#include "takeover/manager.h"

#define MANAGER_TAG_MAX 256

struct settings;

/* ---- manager_describe.c ---- */
/*
 * Returns a description of a Patroni or repmgr with the members below, or NULL
 * for other managers.  May block.
 *
 *	"problem"	why the configuration is unknown, or ""
 *	"live"		whether the process was running
 *	"source"	where the configuration was read
 *	"config"	the keys; most values are reduced to true or false
 *	"tags", "http", "tls", "version"	only for Patroni
 */
json_t *manager_describe(const char *data_dir, const struct manager *manager);
/*
 * Translates the manager's tags into member tags for "failoverctl set".
 * Returns {tag: {"value": value, "from": the manager's key}}.
 */
json_t *manager_member_tags(const json_t *description);
/*
 * Formats a Patroni tag as an item of "tags" in failoverd.conf.  Returns false
 * if the tag does not belong there or cannot be represented.
 */
bool manager_http_tag(const char *name, const json_t *value,
    char item[MANAGER_TAG_MAX]);
/*
 * Copies the address and the tags of Patroni's health checks into a new
 * failoverd.conf, unless conf already sets them.  May block.
 */
void manager_keep_health_checks(struct conf *conf, bool keep_address);

/* ---- manager_account.c ---- */
struct manager_account_input {
	enum manager_kind kind;
	const json_t *description;
	const struct conf *conf;
	/* cluster settings; NULL when a standby is adopted */
	const struct settings *settings;
};

/*
 * Returns the outcome for each configuration key, as [{"fate", "keys": [],
 * "note"}].  The entries are sorted by fate: "not kept", "translated", "kept",
 * "not needed".  May block.
 */
json_t *manager_account(const struct manager_account_input *input);
/*
 * Formats one entry of manager_account() as an array of lines.  An entry with
 * many keys takes several lines.
 */
json_t *manager_account_lines(const json_t *entry);
/*
 * Reads the manager's configuration and adds the outcome for each key to the
 * findings.  May block.
 */
void manager_account_report(const struct manager *manager,
    const struct conf *conf, const struct settings *settings,
    struct findings *findings);

#endif
