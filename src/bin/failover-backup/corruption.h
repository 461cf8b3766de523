/*
 * corruption.h - handles backups in which pgBackRest found corrupt pages.
 */
#ifndef FAILOVER_BACKUP_CORRUPTION_H
#define FAILOVER_BACKUP_CORRUPTION_H

#include "catalog.h"

/*
 * Writes a text such as "corrupt pages on n2: base/5/16384 and 2 more files, in
 * backup LABEL".
 */
void corruption_describe(struct catalog *catalog, const struct backup *backup,
    char text[ERRMSG_MAX]);
/*
 * Returns false while the newest backup is damaged and an older one is intact.
 */
bool corruption_allows_expiry(const struct catalog *catalog);
/*
 * Has every data node verify the files that are corrupt in a backup.  known is
 * the text of the previous verification.  Returns a backup_result whose text
 * names the affected nodes, and which may ask for another backup.
 */
json_t *corruption_survey(struct catalog *catalog, const char *known);

#endif
