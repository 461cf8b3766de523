/*
 * check_sites.c - the findings of `check` that only a cluster with sites has.
 * The primary reports them.
 */
#include "checks/check.h"

#include <stdlib.h>

#include "checker.h"
#include "core/sites.h"

/* Returns the site that has all repositories on its members' disks, or NULL. */
static const char *
only_backup_site(const struct state *state)
{
	const char *names[MEMBERS_MAX], *site = NULL;

	if (!sites_in_effect(state) || sites_list(state, names) < 2)
		return NULL;
	for (unsigned i = 0; repository_is_set(state, i); i++) {
		const struct member *host = repository_host(state, i);

		if (host == NULL || (site != NULL && !site_has(site, host)))
			return NULL;
		site = host->site;
	}
	return site;
}

void
check_sites_note(struct checker *checker, const struct check_facts *facts)
{
	const struct state *state = &checker->local->state;
	const char *site = facts->is_primary ? only_backup_site(state) : NULL;
	const long seconds = strtol(facts->setting[SETTING_archive_timeout],
	    NULL, 10);
	const bool delays = facts->is_primary && seconds > 0 &&
	    sites_list_is_remote(state);

	check_note(checker, CHECK_BACKUP_SITE,
	    site != NULL ? CHECK_WARN : CHECK_NONE,
	    "Add a second repository in another site; see failover-backup(7).",
	    "all backups are in site %s, and would be lost with that site",
	    site != NULL ? site : "");
	check_note(checker, CHECK_ARCHIVE_TIMEOUT,
	    delays ? CHECK_WARN : CHECK_NONE,
	    "If the link between the sites is slow, raise archive_timeout with "
	    "\"failoverctl config set\". The archive then lags further behind.",
	    "archive_timeout switches to a new WAL file every %ld s, and the "
	    "next commit then waits until the rest of the old file has reached "
	    "the other site",
	    seconds);
}
