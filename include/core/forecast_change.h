/*
 * forecast_change.h - what an operator's command would do to writes and to
 * acknowledged commits.
 *
 * The command is applied to a copy of the state.  The coordinator's own rules
 * then choose the primary, the voters and the synchronous standbys.  A node that
 * is down stays down, and a node in maintenance may stop at any time.  Pure.
 */
#ifndef FAILOVERD_FORECAST_CHANGE_H
#define FAILOVERD_FORECAST_CHANGE_H

#include "core/forecast_run.h"

/* Any of the fields may be zero. */
struct change {
	/*
	 * The entry that would be proposed.  A node that it removes or puts into
	 * maintenance is assumed to be switched off afterwards.
	 */
	const struct command *command;
	const struct settings *settings; /* replace those of the state */
	struct forecast_fault stopped;	 /* other hosts to be switched off */
};

/* The reasons for which a command needs --force. */
enum harm {
	HARM_NONE,
	/* With these three, writes stop until somebody acts. */
	HARM_NO_MAJORITY,
	HARM_NO_PRIMARY,
	HARM_COMMITS_WAIT,
	HARM_LAST_COPY /* an acknowledged commit may be on no other node */
};

#define CONSEQUENCE_TEXT_MAX 400

struct consequence {
	uint8_t harm; /* enum harm */
	/*
	 * The text announces a loss.  That is no harm if the command asks for
	 * just that, as reclone does for a node that keeps diverged commits.
	 */
	/* The hosts may be switched off, but only after the votes have moved. */
	bool awaits_votes;
	/* The harm, or else a lesser cost that is worth a warning, or "". */
	char text[CONSEQUENCE_TEXT_MAX];
};

/*
 * Needs input->scratch.  Trouble that the change does not add to is no harm, so
 * a repair is never refused; only permission to stop a host is judged by its
 * result alone.  An entry that state_apply() would ignore has no consequence.
 */
void forecast_change(const struct decide_input *input,
    const struct change *change, struct consequence *consequence);
/* Returns false, with the reason, if state_apply() would ignore the entry. */
bool forecast_has_effect(const struct decide_input *input,
    const struct command *command, char why[TEXT_MAX_LEN + 1]);

#endif
