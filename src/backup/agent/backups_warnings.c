/*
 * backups_warnings.c - turns warnings of pgBackRest into events.
 *
 * A warning that comes with every WAL file must not push the other events out,
 * so each kind becomes an event at most once an hour.
 */
#include "backups_internal.h"

#include "core/shorten.h"
#include "lib/json_text.h"

#define QUIET_MS	3600000

/* Numbers and the names of WAL files do not make another kind. */
static uint32_t
kind_of(const char *text)
{
	uint32_t hash = 0;

	for (; *text != '\0'; text++)
		if (*text >= 'a' && *text <= 'z')
			hash = hash * 31U + (unsigned char)*text;
	return hash;
}

bool
backups_announce(struct backups *backups, const char *warning)
{
	const struct local *local = backups->local;
	struct announcement *unused = NULL;
	char text[TEXT_MAX_LEN + 1];
	json_t *news;
	unsigned i;

	for (i = 0; i < ANNOUNCEMENTS_MAX; i++)
		if (!monotime_before(local->now, backups->announced[i].until))
			unused = &backups->announced[i];
		else if (backups->announced[i].kind == kind_of(warning))
			return false;
	if (unused == NULL)
		return false;
	*unused = (struct announcement){ kind_of(warning),
		monotime_add_ms(local->now, QUIET_MS) };
	shorten_format(text, sizeof(text), "pgBackRest warns on %s: %s",
	    local->conf.node, warning);
	news = json_pack("{s:o}", "event", control_text(text));
	backups_tell(backups, news);
	json_decref(news);
	return true;
}
