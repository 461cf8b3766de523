/*
 * manager_account.h - what an adoption does with each key of the configuration
 * of the old manager.
 *
 * The caller owns each JSON result.  No result holds a password or a command.
 */
#ifndef FAILOVERD_MANAGER_ACCOUNT_H
#define FAILOVERD_MANAGER_ACCOUNT_H

#include <jansson.h>

#include "takeover/manager.h"

#define MANAGER_TAG_MAX	256

struct settings;

/* ---- manager_describe.c ---- */
/*
 * Describes a Patroni or repmgr; NULL for other managers.  May block.
 *
 *	"problem"	why the configuration is unknown, or ""
 *	"live"		whether the process was running
 *	"source"	where the configuration was read
 *	"config"	its keys; most values are reduced to true or false
 *	"tags", "http", "tls", "version"	of Patroni
 */
json_t	*manager_describe(const char *data_dir, const struct manager *manager);
/* {our tag: {"value", "from": their key}}, for "failoverctl set". */
json_t	*manager_member_tags(const json_t *description);
/* A tag of Patroni as an item of "tags" in failoverd.conf; false: it is none. */
bool	manager_http_tag(const char *name, const json_t *value,
	    char item[MANAGER_TAG_MAX]);
/*
 * Gives a new failoverd.conf the address and the tags of Patroni's health
 * checks, unless it has its own.  May block.
 */
void	manager_keep_health_checks(struct conf *conf, bool keep_address);

/* ---- manager_account.c ---- */
struct manager_account_input {
	enum manager_kind kind;
	const json_t *description;
	const struct conf *conf;
	const struct settings *settings;	/* NULL on a standby */
};

/*
 * [{"fate", "keys": [], "note"}], where the fate is "not kept", "translated",
 * "kept" or "not needed", in that order.  May block.
 */
json_t	*manager_account(const struct manager_account_input *input);
/* One entry of an account as an array of lines; many keys take several. */
json_t	*manager_account_lines(const json_t *entry);
/* Describes the manager, and adds its account to the findings.  May block. */
void	manager_account_report(const struct manager *manager,
	    const struct conf *conf, const struct settings *settings,
	    struct findings *findings);

#endif
