/*
 * rejoin_phase.c - the names of the phases of a rejoin.
 */
#include "core/rejoin_phase.h"

#include <string.h>

#include "core/texts.h"

static const struct {
	const char *name, *text;
} phases[] = {
#define X(constant, name, text) { name, text },
	REJOIN_PHASE_LIST(X)
#undef X
};

const char *
rejoin_phase_name(unsigned phase)
{
	return phase < REJOIN_PHASE_COUNT ? phases[phase].name : "unknown";
}

const char *
rejoin_phase_text(unsigned phase)
{
	return phase < REJOIN_PHASE_COUNT ? phases[phase].text : "rejoining";
}

enum rejoin_phase
rejoin_phase_of_line(const char *line)
{
	static const char prefix[] = "failover-copy: ";

	if (!text_starts(line, prefix))
		return REJOINING_NONE;
	for (unsigned phase = 1; phase < REJOIN_PHASE_COUNT; phase++)
		if (strcmp(line + strlen(prefix), phases[phase].text) == 0)
			return (enum rejoin_phase)phase;
	return REJOINING_NONE;
}
