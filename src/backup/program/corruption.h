/*
 * corruption.h - what follows when pgBackRest has copied corrupt pages.
 */
#ifndef FAILOVER_BACKUP_CORRUPTION_H
#define FAILOVER_BACKUP_CORRUPTION_H

#include "catalog.h"

/* "corrupt pages on n2: base/5/16384 and 2 more files, in backup LABEL" */
void	corruption_describe(struct catalog *catalog, const struct backup *backup,
	    char text[ERRMSG_MAX]);
/* False while the newest backup is damaged and an older one is sound. */
bool	corruption_allows_expiry(const struct catalog *catalog);
/*
 * Has every data node verify the files that are corrupt in a backup.  known is
 * the text of the last such survey.  Returns the result of a walk: its "text"
 * names the nodes, and "broken" asks for another backup.
 */
json_t	*corruption_survey(struct catalog *catalog, const char *known);

#endif
