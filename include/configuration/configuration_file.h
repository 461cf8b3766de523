/*
 * configuration_file.h - the file that `config export` writes and `config apply`
 * reads.  failover-configuration(7) describes it.
 */
#ifndef FAILOVERD_CONFIGURATION_FILE_H
#define FAILOVERD_CONFIGURATION_FILE_H

#include "configuration/configuration.h"

/*
 * Reads a file, or standard input for "-", as conf_text_normalize() leaves it.
 * The caller frees the text.  NULL with errmsg.
 */
char	*configuration_file_read(const char *path, char *errmsg);

/*
 * Returns an object with a key for each section that the text has:
 *   "loose", "failoverd"	{name: value}; loose lines precede all sections
 *   "settings"			{scope: {name: value}}
 *   "pg_hba.conf", "pg_ident.conf"	configuration_from_bytes() of the lines
 * NULL with errmsg, which begins with the line number.
 */
json_t	*configuration_file_parse(const char *text, char *errmsg);

#endif
