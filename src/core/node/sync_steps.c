/*
 * sync_steps.c - the table of a synchronous list.
 *
 * Never confirms what was only written, and never trusts that commits wait
 * because a setting says so.
 */
#include "core/sync_steps.h"

#include <string.h>

#include "core/mutant.h"

static const char *
step_text(unsigned step)
{
	static const char *const names[] = {
#define X(name, text) text,
		LIST_STEP_LIST(X)
#undef X
	};

	return step < LIST_STEP_COUNT ? names[step] : "unknown";
}

static const char *
event_text(unsigned event)
{
	static const char *const names[] = {
#define X(name, text) text,
		LIST_EVENT_LIST(X)
#undef X
	};

	return event < LIST_EVENT_COUNT ? names[event] : "unknown";
}

static const struct run_row rows[] = {
	{ LIST_NONE, LIST_FOREIGN, LIST_REPAIR, 0,
	    "synchronous_standby_names was changed outside failoverd; "
	    "reverting it" },
	{ LIST_NONE, LIST_UNSEEN, LIST_DUMMY, 0,
	    "no commit has been seen waiting for a standby yet; testing with a "
	    "dummy synchronous standby" },
	{ LIST_NONE, LIST_RISES, LIST_RISE, 0,
	    "an increase in the number of required standbys can be verified "
	    "only with FIRST syntax" },
	{ LIST_NONE, LIST_DIFFERS, LIST_WRITE, 0, "" },
	{ LIST_NONE, LIST_STANDS, LIST_CONFIRM, 0, "" },

	{ LIST_REPAIR, LIST_WRITTEN, LIST_NONE, 0, "" },
	{ LIST_REPAIR, LIST_ERROR, LIST_REPAIR, 1000,
	    "could not revert synchronous_standby_names; retrying" },

	{ LIST_DUMMY, LIST_WRITTEN, LIST_WAITER, 0, "" },
	{ LIST_DUMMY, LIST_ERROR, LIST_NONE, 50,
	    "could not write synchronous_standby_names; retrying" },

	{ LIST_WAITER, LIST_UNSEEN, LIST_WAITER, 5, "" },
	{ LIST_WAITER, LIST_RISES, LIST_RISE, 0,
	    "an increase in the number of required standbys can be verified "
	    "only with FIRST syntax" },
	{ LIST_WAITER, LIST_DIFFERS, LIST_WRITE, 0, "" },
	{ LIST_WAITER, LIST_STANDS, LIST_CONFIRM, 0, "" },

	{ LIST_RISE, LIST_WRITTEN, LIST_RISEN, 0, "" },
	{ LIST_RISE, LIST_ERROR, LIST_NONE, 50,
	    "could not write synchronous_standby_names; retrying" },
	{ LIST_RISEN, LIST_ERROR, LIST_RISEN, 20, "" },
	{ LIST_RISEN, LIST_NOT_TAKEN, LIST_RISEN, 10, "" },
	{ LIST_RISEN, LIST_TAKEN, LIST_WRITE, 0, "" },

	{ LIST_WRITE, LIST_WRITTEN, LIST_CONFIRM, 0, "" },
	{ LIST_WRITE, LIST_ERROR, LIST_NONE, 50,
	    "could not write synchronous_standby_names; retrying" },

	{ LIST_CONFIRM, LIST_ERROR, LIST_CONFIRM, 20, "" },
	{ LIST_CONFIRM, LIST_NOT_TAKEN, LIST_CONFIRM, 10, "" },
	{ LIST_CONFIRM, LIST_BEHIND, LIST_CONFIRM, 20, "" },
	{ LIST_CONFIRM, LIST_DONE, LIST_IN_FORCE, 0, "" },
};

const struct run_table run_sync_table = {
	"synchronous list", rows, sizeof(rows) / sizeof(rows[0]),
	LIST_STEP_COUNT, LIST_EVENT_COUNT, step_text, event_text
};

/* The one place where the step changes. */
static const struct run_row *
advance(struct run_sync *run, enum list_event event)
{
	const struct run_row *row = run_find(&run_sync_table, run->step,
	    event);

	run->step = row->next;
	return row;
}

/* ---- what is in force ---- */

void
run_sync_forget(struct run_sync *run)
{
	memset(run, 0, sizeof(*run));
}

void
run_sync_begin(struct run_sync *run)
{
	run->step = LIST_NONE;
	run->version = 0;
	run->wanted = (lsn_t){ 0 };
}

void
run_sync_started(struct run_sync *run, const struct ssn *ssn)
{
	run_sync_forget(run);
	run->known = true;
	run->files = *ssn;
	/* The checkpointer sets the flag before anybody else is let in. */
	run->waits = ssn->kind != SSN_EMPTY;
	run->k = ssn->list.k;
	run->before.kind = SSN_OTHER;
}

void
run_sync_wrote(struct run_sync *run, const struct ssn *ssn)
{
	run->before = run->files;
	if (!run->known)
		run->before.kind = SSN_OTHER;
	run->known = true;
	run->files = *ssn;
	if (ssn->kind == SSN_EMPTY)
		run->waits = false;
	if (run->k > ssn->list.k)
		run->k = ssn->list.k;
}

void
run_sync_lost(struct run_sync *run)
{
	run->known = false;
	run->doubt = true;
	run->waits = false;
	run->k = 0;
	run_sync_begin(run);
}

/* From now on nothing that was seen of the list holds any more. */
static void
doubt(struct run_sync *run)
{
	run->doubt = true;
	run->waits = false;
	run->k = 0;
	run->confirmed = 0;
	run->strange = 0;
	run_sync_begin(run);
}

static bool
is_allowed(const struct ssn *ssn, const struct cover *cover)
{
	static const struct sync_list nobody;

	if (ssn->kind == SSN_OTHER)
		return false;
	return cover == NULL || ssn->kind == SSN_DUMMY ||
	    cover_allows(cover, ssn->kind == SSN_EMPTY &&
	    !RULE_OFF("empty-names-nobody") ? &nobody : &ssn->list);
}

void
run_sync_learn(struct run_sync *run, const struct ssn *ssn,
    const struct cover *cover)
{
	run->known = true;
	run->files = *ssn;
	run->before.kind = SSN_OTHER;
	if (!is_allowed(ssn, cover) && !RULE_OFF("list-learned")) {
		run->repair = run->lost = true;
		doubt(run);
		return;
	}
	/*
	 * Names are written only after a commit was seen to wait; the dummy
	 * may stand there from an agent that saw none.
	 */
	run->waits = (ssn->kind == SSN_ANY || ssn->kind == SSN_FIRST) &&
	    !run->doubt;
	run->k = 0;
	run_sync_begin(run);
}

/* How many looks: the answer to an old question; a reload under way. */
#define STRANGE_LOOKS	2
#define PATIENT_LOOKS	25

bool
run_sync_take_look(struct run_sync *run, const struct ssn *shown)
{
	bool changing = ssn_equal(shown, &run->before);

	if (!run->known || run->repair || ssn_equal(shown, &run->files) ||
	    RULE_OFF("list-looked-at")) {
		run->strange = 0;
		return false;
	}
	if (++run->strange < (changing || run->lost ? PATIENT_LOOKS :
	    STRANGE_LOOKS))
		return false;
	/* One that the change began with is in the cover as well. */
	if (!changing)
		run->lost = true;
	run->repair = true;
	doubt(run);
	return true;
}

void
run_sync_opened(struct run_sync *run, uint64_t version,
    const struct sync_list *list)
{
	struct ssn want;

	ssn_from_list(&want, list);
	/* Else it is taken into force now, if need be by way of a waiter. */
	if (run->waits && ssn_equal(&want, &run->files))
		run->confirmed = version;
	run->before.kind = SSN_OTHER;
}

/* ---- taking a list into force ---- */

/* No list asks for less than 1, so a k of 1 does not rise. */
static bool
rises(const struct run_sync *run)
{
	return run->want.kind == SSN_ANY && run->want.list.k > 1 &&
	    run->want.list.k > run->k && !RULE_OFF("rise-by-first");
}

static enum list_event
route(const struct run_sync *run)
{
	if (run->repair)
		return LIST_FOREIGN;
	if (run->want.kind != SSN_EMPTY && !run->waits)
		return LIST_UNSEEN;
	if (rises(run))
		return LIST_RISES;
	return ssn_equal(&run->want, &run->files) ? LIST_STANDS :
	    LIST_DIFFERS;
}

enum list_step
run_sync_next(struct run_sync *run, uint64_t version,
    const struct sync_list *list)
{
	if (run->version != version) {
		run_sync_begin(run);
		run->version = version;
		ssn_from_list(&run->want, list);
	}
	run->why = run->step != LIST_NONE ? "" :
	    advance(run, route(run))->why;
	return run->step;
}

const struct run_row *
run_sync_take_repaired(struct run_sync *run, bool ok)
{
	if (run->step != LIST_REPAIR)
		return &run_over;
	run->repair = !ok;
	return advance(run, ok ? LIST_WRITTEN : LIST_ERROR);
}

void
run_sync_setting(const struct run_sync *run, struct ssn *ssn)
{
	if (run->step == LIST_DUMMY) {
		memset(ssn, 0, sizeof(*ssn));
		ssn->kind = SSN_DUMMY;
		return;
	}
	*ssn = run->want;
	if (run->step == LIST_RISE)
		ssn->kind = SSN_FIRST;
}

const struct run_row *
run_sync_take_written(struct run_sync *run, bool ok)
{
	struct ssn ssn;

	if (run->step != LIST_DUMMY && run->step != LIST_RISE &&
	    run->step != LIST_WRITE)
		return &run_over;
	if (!ok) {
		run->known = false;
		run->doubt = true;
		return advance(run, LIST_ERROR);
	}
	run_sync_setting(run, &ssn);
	run_sync_wrote(run, &ssn);
	return advance(run, LIST_WRITTEN);
}

const struct run_row *
run_sync_take_waiter(struct run_sync *run, bool seen)
{
	if (run->step != LIST_WAITER)
		return &run_over;
	if (seen || RULE_OFF("waiter-seen")) {
		run->waits = true;
		run->doubt = false;
	}
	return advance(run, route(run));
}

/*
 * Does every walsender show the copy that was written?  One that has just begun
 * shows none, and may release commits by the one before as soon as it streams.
 */
static bool
all_taken(const struct run_sync *run, const struct run_sync_senders *s)
{
	uint32_t i;

	for (i = 0; i < s->count; i++)
		if (lsn_is_known(s->senders[i].flush) ?
		    s->senders[i].priority != ssn_priority(&run->files,
		    s->senders[i].place) : s->senders[i].member &&
		    !RULE_OFF("beginner-awaited"))
			return false;
	return true;
}

/* PostgreSQL counts connections; here a name counts once. */
static uint32_t
caught_up(const struct run_sync *run, const struct run_sync_senders *s)
{
	bool reached[SYNC_MAX + 1] = { false };
	uint32_t i, count = 0;

	for (i = 0; i < s->count; i++) {
		uint8_t place = s->senders[i].place;

		if (place == 0 || place > SYNC_MAX || reached[place] ||
		    !s->senders[i].streaming ||
		    s->senders[i].flush.value < run->wanted.value)
			continue;
		reached[place] = true;
		count++;
	}
	return count;
}

const struct run_row *
run_sync_take_senders(struct run_sync *run, const struct run_sync_senders *s)
{
	if (run->step != LIST_RISEN && run->step != LIST_CONFIRM)
		return &run_over;
	if (!s->answered)
		return advance(run, LIST_ERROR);
	if (!s->shown || !lsn_is_known(s->flush) ||
	    (!all_taken(run, s) && !RULE_OFF("list-confirmed")))
		return advance(run, LIST_NOT_TAKEN);
	if (run->step == LIST_RISEN) {
		run->k = run->want.list.k;
		return advance(run, LIST_TAKEN);
	}
	if (!lsn_is_known(run->wanted))
		run->wanted = s->flush;
	if (run->want.kind == SSN_ANY && caught_up(run, s) <
	    run->want.list.k && !RULE_OFF("list-caught-up"))
		return advance(run, LIST_BEHIND);
	run->confirmed = run->version;
	run->before.kind = SSN_OTHER;
	run->lost = false;
	return advance(run, LIST_DONE);
}
