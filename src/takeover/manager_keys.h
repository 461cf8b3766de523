/*
 * manager_keys.h - rules that determine what happens to each configuration key
 * of another manager in an adoption.
 */
#ifndef FAILOVERD_MANAGER_KEYS_H
#define FAILOVERD_MANAGER_KEYS_H

#include "takeover/manager_account.h"

/* clang-format off */
#define FATE_LIST(X)				\
	X(FATE_NOT_KEPT, "not kept")		\
	X(FATE_TRANSLATED, "translated")	\
	X(FATE_KEPT, "kept")			\
	X(FATE_NOT_NEEDED, "not needed")
/* clang-format on */

enum fate {
#define X(name, text) name,
	FATE_LIST(X)
#undef X
	FATE_COUNT
};

/*
 * Where the other manager reads a key from: its local file, Patroni's dynamic
 * configuration, or both.
 */
enum key_place {
	IN_FILE = 1,
	IN_DYNAMIC = 2,
	IN_BOTH = 3
};

struct manager_key {
	const struct manager_account_input *input;
	/* the configuration section that contains the key */
	const json_t *section;
	const char *name; /* key name without its section prefix */
	const json_t *value;
	enum fate fate;
	char note[2 * ERRMSG_MAX];
};

/*
 * A rule for configuration keys.  The first rule that matches a key also
 * applies to all keys nested in that key.
 */
struct key_rule {
	const char *pattern; /* FNM_EXTMATCH pattern for "section.name" */
	enum key_place place;
	enum fate fate;
	const char *note;
	/*
	 * Optional function that overrides the rule's outcome (fate) and note
	 * if they depend on the configured values.
	 */
	void (*judge)(struct manager_key *key);
};

/* Each list of rules ends with a NULL pattern. */
extern const struct key_rule patroni_key_rules[], repmgr_key_rules[];

void manager_key_decide(struct manager_key *key, enum fate fate,
    const char *format, ...) __attribute__((format(printf, 3, 4)));
/* Rule callback for a key that may have been translated to a member tag. */
void manager_key_judge_tag(struct manager_key *key);
/* Rule callback for a key that names PostgreSQL's bin directory. */
void manager_key_judge_programs(struct manager_key *key);

#define NOTE_HOOKS                                                             \
	"failoverd does not run the old manager's scripts; "                   \
	"see HOOKS in failoverd(8)"
#define NOTE_TIMING                                                            \
	"failoverd has its own timeouts; see detect, lease "                   \
	"and on_crash in failover-configuration(7)"
#define NOTE_CLONING                                                           \
	"failoverd clones new standbys itself, or uses the "                   \
	"setting clone_command"
#define NOTE_RESTORE                                                           \
	"standbys use only the cluster-wide setting; run failoverctl config "  \
	"set restore_command=COMMAND"
#define NOTE_DELAY                                                             \
	"the replay delay of a running standby is kept in the standby's "      \
	"apply_delay tag"
#define NOTE_IDENTITY "names, addresses and paths are set in failoverd.conf"
#define NOTE_ROLES                                                             \
	"the database roles remain, but failoverd connects with its own role"
#define NOTE_LOG   "the agent has its own log; see failoverd(8)"
#define NOTE_SLOTS "failoverd creates a replication slot for every standby"

#endif
