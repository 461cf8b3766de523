/*
 * configuration_file.h - the file that `config export` writes and `config
 * apply` reads.  failover-configuration(7) describes it.
 */
#ifndef FAILOVERD_CONFIGURATION_FILE_H
#define FAILOVERD_CONFIGURATION_FILE_H

#include "configuration/configuration.h"

/*
 * Reads a file, or standard input if path is "-", and normalizes the text with
 * conf_text_normalize().  The caller frees the text.  Returns NULL with errmsg
 * set on failure.
 */
char *configuration_file_read(const char *path, char *errmsg);

/*
 * Parses the file and returns an object with a key for each of its sections:
 *   "loose", "failoverd"	{name: value}; loose lines precede all sections
 *   "settings"			{scope: {name: value}}
 *   "pg_hba.conf", "pg_ident.conf"	json_from_bytes() of the lines
 *   "errors"			an array with a message for each bad line
 *   "notes"			an array of sentences for the user
 * Include directives are relative to path, and are errors if path is "-".
 */
json_t *configuration_file_parse(const char *path, const char *text);

#endif
