/*
 * state_sections.h - replicated data that needs no format level of its own.
 *
 * A section has a tag, and holds rows of a key and a value.  CMD_SECTION stores
 * or removes a row without regard to its meaning.  So an agent that does not
 * know a section has the same bytes as all others, and passes them on in its
 * snapshots.  Sections exist from LEVEL_RECOVERY on.
 */
#ifndef FAILOVERD_STATE_SECTIONS_H
#define FAILOVERD_STATE_SECTIONS_H

#include <stddef.h>
#include <stdint.h>

/* These sizes decide whether a command has an effect, so they need a level. */
#define SECTIONS_MAX	  32768 /* bytes of all encoded rows */
#define SECTION_KEY_MAX	  255
#define SECTION_VALUE_MAX 4095

/* A new tag goes at the end. */
enum section_tag {
	SECTION_SETTINGS,
	SECTION_SILENCES,
	SECTION_JOIN_SECRETS, /* see admit_rule.h */
	/* Its values must never reach a log, an event or a support bundle. */
	SECTION_SECRETS,
	SECTION_LOST_ADDRESSES, /* see generation.h */
	SECTION_FORCED_NAMES,	/* see admit_rule.h */
	SECTION_CORRUPT_NODES,	/* see backup_outcome.h */
	SECTION_COLLATIONS,	/* see corruption.h */
	SECTION_REMEDIES,	/* see remedy.h */
	SECTION_WINDOW,		/* see window_rule.h */
	SECTION_CLONE_SOURCES,	/* see clone_options.h */
	SECTION_OFFERED_TLS,	/* see offered_tls.h */
	SECTION_DOUBTS,		/* see doubt.h */
	SECTION_ABSENCES,	/* see absence.h */
	SECTION_COUNT
};

/* A row that has neither a value nor a time removes its key. */
struct section_row {
	uint8_t tag; /* enum section_tag */
	/* An agent that does not understand the row must stop taking part. */
	bool required;
	/*
	 * Unix time from which the row is void; 0 = never.  Readers must check
	 * it, because the row stays until the next CMD_SECTION.
	 */
	int64_t until_us;
	char key[SECTION_KEY_MAX + 1];
	char value[SECTION_VALUE_MAX + 1];
};

struct state_sections {
	uint32_t len;
	uint8_t bytes[SECTIONS_MAX];
};

/*
 * Reads the next row of a section, oldest first.  *at starts as 0.  Returns
 * false after the last row.
 */
bool section_next(const struct state_sections *sections, enum section_tag tag,
    size_t *at, struct section_row *row);
/* Reads the row with that key.  Without one, it returns false and an empty row. */
bool section_find(const struct state_sections *sections, enum section_tag tag,
    const char *key, struct section_row *row);

#endif
