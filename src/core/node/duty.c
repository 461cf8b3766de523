/*
 * duty.c - the duty tables of a running standby and of a running primary.
 *
 * A checkpoint ahead of a switchover excludes all other duties.  A standby
 * opens its restart gate only while it streams.  A primary does nothing before
 * it knows its synchronous_standby_names, and is never done before the ordered
 * list is in effect.
 */
#include "core/duty.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "core/mutant.h"

typedef const struct duty_facts F;

#define UPSTREAM "UPSTREAM"

/* ---- conditions for both roles ---- */

static bool
always(F *f)
{
	(void)f;
	return true;
}
static bool
commands_changed(F *f)
{
	return f->commands_changed;
}
static bool
switching(F *f)
{
	return f->checkpoint_ordered;
}
static bool
switch_failed(F *f)
{
	return switching(f) && f->failed;
}
static bool
switch_flushed(F *f)
{
	return switching(f) && f->checkpoint_made;
}
static bool
switch_broke(F *f)
{
	return switching(f) && f->checkpoint_broke;
}

/* ---- conditions for a standby ---- */

static bool
switch_behind(F *f)
{
	return switch_flushed(f) && f->behind && !f->done;
}

static bool
switch_ready(F *f)
{
	return switch_flushed(f) && f->done;
}

/*
 * On promotion, PostgreSQL 17 drops every logical slot that has not finished
 * synchronizing.  A former primary starts synchronizing its slots from scratch.
 */
static bool
switch_copying(F *f)
{
	return switch_flushed(f) && f->copies_slots &&
	    f->order_age_ms <= DUTY_COPIES_MS;
}

static bool
password_changed(F *f)
{
	return f->password_changed;
}

static bool
overruled(F *f)
{
	return f->list_differs && f->written_age_ms > DUTY_TAKEN_MS;
}

static bool
settled(F *f)
{
	return f->streaming && f->new_timeline &&
	    f->order_age_ms > DUTY_SETTLED_MS &&
	    f->written_age_ms > DUTY_SETTLED_MS;
}

static bool
streams_gated(F *f)
{
	return (f->streaming || RULE_OFF("gate-streams")) &&
	    (f->gate_closed || f->gate_written);
}

static bool
streams_slots_changed(F *f)
{
	return f->streaming && f->slots_changed;
}

static bool
streams(F *f)
{
	return f->streaming;
}
static bool
streams_slots_behind(F *f)
{
	return streams(f) && f->slots_behind;
}
static bool
streams_halted(F *f)
{
	return streams(f) && f->halted;
}
static bool
halted(F *f)
{
	return f->halted;
}
static bool
paused(F *f)
{
	return f->paused;
}
static bool
fed(F *f)
{
	return f->fed;
}

/* ---- conditions for a primary ---- */

static bool
list_unknown(F *f)
{
	return !f->list_known;
}
static bool
list_changed(F *f)
{
	return !f->list_confirmed;
}
static bool
gated(F *f)
{
	return f->gate_closed;
}
static bool
slots_changed(F *f)
{
	return f->slots_changed;
}
static bool
slots_behind(F *f)
{
	return f->slots_behind;
}

/* Commits must not wait for a lost standby while a job prepares. */
static bool
switch_list_changed(F *f)
{
	return switching(f) && list_changed(f) &&
	    (f->list_is_newer || f->order_age_ms < DUTY_OLDER_LIST_MS);
}

static bool
switch_list_unknown(F *f)
{
	return switch_list_changed(f) && list_unknown(f);
}

static bool
switch_drags(F *f)
{
	return switch_flushed(f) && f->checkpoint_aged;
}

static bool
switch_archives(F *f)
{
	return switching(f) && f->commands_changed;
}

static bool
admission_changed(F *f)
{
	return f->addresses_changed || f->gate_written != f->gate_closed;
}

static bool
just_promoted(F *f)
{
	return f->promoted && !f->committed &&
	    f->order_age_ms < DUTY_FIRST_COMMIT_MS;
}

/*
 * A promoted standby already has the roles through replication, but a password
 * that was changed at the last moment may not have reached it.
 */
static bool
roles_due(F *f)
{
	return f->roles_stale && !f->roles_resting &&
	    (!f->promoted || (!just_promoted(f) && f->password_agreed));
}

static bool
checkpoint_due(F *f)
{
	return f->promoted && !just_promoted(f) && !f->checkpointed &&
	    !f->checkpoint_resting;
}

/* ---- the tables ---- */

#define ROW(condition, duty, why)                                              \
	{                                                                      \
#condition, condition, duty, why                               \
	}

static const struct duty_row standby_rows[] = {
	ROW(always, DUTY_WATCH_ARCHIVE, ""),
	ROW(always, DUTY_WATCH_PAUSE, ""),
	ROW(switching, DUTY_ASK_HOOKS, ""),
	ROW(switch_failed, DUTY_NONE, ""),
	ROW(switch_behind, DUTY_WAIT,
	    "replaying its backlog of WAL before the primary is stopped"),
	ROW(switch_ready, DUTY_NONE, ""),
	ROW(switch_copying, DUTY_AWAIT_COPIES,
	    "a promotion would drop logical slots that are not yet "
	    "synchronized"),
	ROW(switch_flushed, DUTY_DONE, ""),
	ROW(switch_broke, DUTY_FAIL, "the checkpoint did not finish"),
	ROW(switching, DUTY_CHECKPOINT, "this node will be the next primary"),
	ROW(password_changed, DUTY_REWRITE,
	    "the replication password has changed"),
	ROW(always, DUTY_REPAIR, ""),
	ROW(overruled, DUTY_REWRITE,
	    "the settings in the configuration files are not in effect"),
	ROW(settled, DUTY_REWRITE, "the change of primary is complete"),
	ROW(commands_changed, DUTY_CONFIGURE,
	    "the archive commands have changed"),
	ROW(streams_gated, DUTY_OPEN_GATE,
	    "the upstream has all of this "
	    "node's WAL"),
	ROW(streams_slots_changed, DUTY_MAKE_SLOTS, ""),
	ROW(streams_slots_behind, DUTY_ADVANCE_SLOTS, ""),
	ROW(always, DUTY_TAKE_HBA, ""),
	ROW(streams, DUTY_KEEP_WAL, ""),
	ROW(streams_halted, DUTY_DONE_HALTED, ""),
	ROW(streams, DUTY_DONE, ""),
	ROW(halted, DUTY_WAIT_HALTED, ""),
	ROW(paused, DUTY_WAIT,
	    "replay is paused, and must be resumed to "
	    "follow " UPSTREAM ": run SELECT pg_wal_replay_resume()"),
	ROW(fed, DUTY_WAIT,
	    "restoring WAL from the archive until it can stream "
	    "from " UPSTREAM),
	ROW(always, DUTY_WAIT, "waiting to stream from " UPSTREAM),
};

static const struct duty_row primary_rows[] = {
	ROW(switch_failed, DUTY_NONE, ""),
	ROW(switch_list_unknown, DUTY_LEARN_LIST, ""),
	ROW(switch_list_changed, DUTY_CHANGE_LIST, ""),
	ROW(switch_archives, DUTY_EMPTY_ARCHIVE,
	    "the shutdown would wait for the archiver"),
	ROW(switching, DUTY_AWAIT_ARCHIVER, ""),
	ROW(switch_drags, DUTY_CHECKPOINT_ASIDE,
	    "the next primary is not ready yet"),
	ROW(switch_flushed, DUTY_ASK_SUCCESSOR, ""),
	ROW(switch_flushed, DUTY_DONE, ""),
	ROW(switch_broke, DUTY_FAIL, "the checkpoint did not finish"),
	ROW(switching, DUTY_CHECKPOINT, "the primary is about to be stopped"),
	ROW(list_unknown, DUTY_LEARN_LIST, ""),
	ROW(gated, DUTY_WATCH_GATE, ""),
	ROW(admission_changed, DUTY_REWRITE,
	    "pg_hba.conf must admit a different set of clients"),
	ROW(roles_due, DUTY_MAKE_ROLES,
	    "standbys need failoverd's roles in "
	    "order to connect"),
	ROW(slots_changed, DUTY_MAKE_SLOTS, ""),
	ROW(always, DUTY_RENEW_SLOTS, ""),
	ROW(always, DUTY_REPAIR, ""),
	ROW(list_changed, DUTY_CHANGE_LIST, ""),
	ROW(always, DUTY_TAKE_HBA, ""),
	ROW(slots_behind, DUTY_ADVANCE_SLOTS, ""),
	ROW(commands_changed, DUTY_REWRITE,
	    "the archive commands have changed"),
	ROW(checkpoint_due, DUTY_CHECKPOINT_ASIDE,
	    "a checkpoint is needed to rewind the former primary"),
	ROW(just_promoted, DUTY_DONE_WATCHING,
	    "waiting for the first standby to connect to the new primary"),
	ROW(always, DUTY_KEEP_WAL, ""),
	ROW(always, DUTY_TRY_ARCHIVE, ""),
	ROW(always, DUTY_DONE, ""),
};

#define TABLE(name, rows)                                                      \
	{                                                                      \
		name, rows, sizeof(rows) / sizeof((rows)[0])                   \
	}

static const struct {
	const char *name;
	const struct duty_row *rows;
	uint32_t count;
} tables[DUTY_ROLE_COUNT] = {
	[DUTY_OF_STANDBY] = TABLE("standby", standby_rows),
	[DUTY_OF_PRIMARY] = TABLE("primary", primary_rows),
};

static const struct {
	bool tried;
	const char *name;
} duties[DUTY_COUNT] = {
#define X(name, tried, text) { tried, text },
	DUTY_TABLE(X)
#undef X
};

const struct duty_row *
duty_next(enum duty_role role, const struct duty_facts *facts,
    const struct duty_row *after)
{
	const struct duty_row *row = after != NULL ? after + 1 :
						     tables[role].rows;

	assert(after == NULL || duty_is_tried(after->duty));
	while (!row->holds(facts))
		row++;
	return row;
}

void
duty_why(const struct duty_row *row, const char *upstream, char *text,
    size_t size)
{
	const char *word = strstr(row->why, UPSTREAM);

	if (word == NULL)
		snprintf(text, size, "%s", row->why);
	else
		snprintf(text, size, "%.*s%s%s", (int)(word - row->why),
		    row->why, upstream, word + strlen(UPSTREAM));
}

bool
duty_is_tried(enum duty duty)
{
	return duties[duty].tried;
}

const char *
duty_name(enum duty duty)
{
	return duties[duty].name;
}

const struct duty_row *
duty_row(enum duty_role role, uint32_t number)
{
	return number < tables[role].count ? &tables[role].rows[number] : NULL;
}

const char *
duty_role_name(enum duty_role role)
{
	return tables[role].name;
}
