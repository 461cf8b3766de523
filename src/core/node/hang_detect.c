/*
 * hang_detect.c - does a living PostgreSQL hang, or is it merely busy?
 *
 * Owns three counts of time.  Must never take a refusal for silence, a full
 * queue of a working postmaster for a closed door, uncommitted WAL that
 * nobody waits for for a stuck disk, or its own sleep for anybody's.
 */
#include "core/hang_detect.h"

#include "core/mutant.h"
#include "core/report.h"

static const char *const texts[] = {
#define X(name, text) text,
	HANG_LIST(X)
#undef X
};

const char *
hang_text(unsigned why)
{
	return why < HANG_COUNT ? texts[why] : "unknown";
}

/*
 * A turn that is late says that this host gave no CPU, to PostgreSQL neither:
 * it counts for next to nothing, but not for nothing.
 */
static int64_t
awake_ns(const struct hang *hang, const struct settings *settings,
    monotime_t now)
{
	int64_t ns, beat = settings->heartbeat_ms * 1000000;

	if (monotime_is_never(hang->turn))
		return 0;
	ns = now.ns - hang->turn.ns;
	return ns > 2 * beat && !RULE_OFF("starved-is-busy") ? beat / 4 : ns;
}

/* One look's wait is part of the silence, but no more than its deadline. */
static int64_t
waited_ns(const struct hang_facts *facts, const struct settings *settings)
{
	int64_t ms = facts->silent_ms, most = settings->detect_ms;

	if (most > settings->hang_ms / 2)
		most = settings->hang_ms / 2;
	return (ms < 1 ? 1 : ms > most ? most : ms) * 1000000;
}

void
hang_turn(struct hang *hang, const struct hang_facts *facts,
    const struct settings *settings, monotime_t now)
{
	int64_t ns = awake_ns(hang, settings, now);
	bool moved = facts->activity == 0 ||
	    facts->activity != hang->activity;

	hang->turn = now;
	hang->door_answers = facts->door == PORT_ANSWERS;
	if (!facts->silent)
		hang->silent_ns = 0;
	else if (hang->silent_ns == 0)
		hang->silent_ns = waited_ns(facts, settings);
	else
		hang->silent_ns += ns;
	if (facts->door == PORT_NOT_TRIED || facts->door == PORT_ANSWERS ||
	    moved)
		hang->door_ns = 0;
	else
		hang->door_ns += ns;
	hang->activity = facts->activity;
	if (!facts->wal_waits || facts->flush.value != hang->flush.value)
		hang->wal_ns = 0;
	else
		hang->wal_ns += ns;
	hang->flush = facts->flush;
}

static bool
is_over(int64_t ns, int64_t limit_ms)
{
	return ns / 1000000 >= limit_ms;
}

/* A disk may take its time, and so may sessions beside an open door. */
static int64_t
soon_ms(const struct hang *hang, const struct settings *settings)
{
	return hang->soon_ms != 0 && hang->soon_ms < settings->hang_ms ?
	    hang->soon_ms : settings->hang_ms;
}

enum hang_why
hang_verdict(const struct hang *hang, const struct settings *settings)
{
	if (is_over(hang->silent_ns, hang->door_answers ?
	    settings->hang_ms * HANG_PATIENCE : soon_ms(hang, settings)))
		return HANG_SILENT;
	if (is_over(hang->door_ns, soon_ms(hang, settings)))
		return HANG_DOOR;
	return is_over(hang->wal_ns, settings->hang_ms) ? HANG_WAL : HANG_NOT;
}

int64_t
hang_elapsed_ms(const struct hang *hang, const struct settings *settings)
{
	switch (hang_verdict(hang, settings)) {
	case HANG_SILENT:
		return hang->silent_ns / 1000000;
	case HANG_DOOR:
		return hang->door_ns / 1000000;
	case HANG_WAL:
		return hang->wal_ns / 1000000;
	default:
		return 0;
	}
}
