/*
 * hooks.h - programs of the user, run when something has happened.
 *
 * conf.hooks/EVENT/ is a directory of executables.  They run one after the
 * other in the order of their names (by bytes), as children of the agent,
 * with EVENT as their argument and one JSON object on standard input; all of
 * one event together within its deadline.  Nothing of the agent waits for
 * them but a promotion for before-promote, and that no longer than its
 * deadline: whoever is late has not objected.  Ahead of a switchover they are
 * asked while the old primary still serves its clients.
 */
#ifndef FAILOVERD_HOOKS_H
#define FAILOVERD_HOOKS_H

#include <stdbool.h>
#include <stdint.h>

#define HOOK_FILES_MAX	32	/* of one event; more are not run, and said */
#define HOOK_VETO_MS	60000	/* a refusal stands so long, then it is asked
				 * again */

/* name of the directory, deadline of all its programs, when */
#define HOOK_LIST(X)							\
	X(HOOK_BEFORE_PROMOTE, "before-promote", 2000,			\
	    "this node is about to be promoted; the hook can refuse")	\
	X(HOOK_AFTER_PROMOTE, "after-promote", 60000,			\
	    "this node has become the primary")				\
	X(HOOK_AFTER_DEMOTE, "after-demote", 60000,			\
	    "another node has taken over from this one")		\
	X(HOOK_NEW_PRIMARY, "new-primary", 60000,			\
	    "any node has become the primary")				\
	X(HOOK_EVENT, "event", 60000,					\
	    "any event that failoverctl events shows")			\
	X(HOOK_ALARM, "alarm", 60000,					\
	    "the health, the warnings or the primary have changed")

enum hook {
#define X(name, text, deadline_ms, help) name,
	HOOK_LIST(X)
#undef X
	HOOK_COUNT
};

enum hook_answer { HOOK_ASKING, HOOK_GO, HOOK_VETO };

struct event;
struct hooks;
struct json_t;
struct local;

/* Every function takes NULL in place of the result as "there are none". */
struct hooks *hooks_new(struct local *local);
/* Kills what runs. */
void	hooks_free(struct hooks *hooks);

/* Every turn: what has changed in the agreed state is an event. */
void	hooks_turn(struct hooks *hooks);

/* An event of the cluster was agreed on, just now. */
void	hooks_say(struct hooks *hooks, const struct event *event);

/*
 * May this node be promoted to primary of epoch?  Asked once an epoch;
 * HOOK_ASKING until the programs have ended or their time is over, then the
 * agent is woken.
 */
enum hook_answer hooks_ask(struct hooks *hooks, uint64_t epoch);

/*
 * The same while a switchover to this node is being prepared (its entry);
 * what is agreed to now is not asked again when it is promoted.  *why: who
 * refused, or ""; such a refusal ends that switchover and nothing else.
 */
enum hook_answer hooks_ask_ahead(struct hooks *hooks, uint64_t entry,
	    const char **why);

/* Who refused and why, as long as that stands; else NULL. */
const char *hooks_veto(const struct hooks *hooks);

/*
 * Receives the outcome of an alarm, as a borrowed array that has an object with
 * "name", "ok", "error" and "output" for each program.  problem says why
 * programs were left out or why there is none, or is "".
 */
typedef void hook_alarm_fn(void *arg, struct json_t *programs,
	    const char *problem);

/*
 * Runs the alarm hook at once, without waiting for other hooks.  Takes over
 * input, whose "subject", "body" and "health" are also put in the environment,
 * and adds "text" to it.
 * skip is an object whose keys name programs that are not to run, or NULL.
 * done is called once, possibly before this function returns.
 */
void	hooks_run_alarm(struct hooks *hooks, struct json_t *input,
	    struct json_t *skip, hook_alarm_fn *done, void *arg);

/*
 * Returns true if the alarm hook had a program when its directory was last
 * read.  A call has the directory read again if that was a few seconds ago.
 */
bool	hooks_have_alarm(struct hooks *hooks);

const char *hook_name(unsigned hook);
const char *hook_help(unsigned hook);
uint32_t hook_deadline_ms(unsigned hook);

#endif
