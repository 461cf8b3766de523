/*
 * credentials_file.h - reads the credentials for an object store from a file.
 */
#ifndef FAILOVERD_CREDENTIALS_FILE_H
#define FAILOVERD_CREDENTIALS_FILE_H

#include <jansson.h>

/*
 * Extracts credentials from the lines of a file (see text_lines.h).  The file
 * may be an AWS credentials or config file, shell assignments, pgBackRest
 * options, or the CSV file of the AWS console.  profile is the value of
 * AWS_PROFILE, or NULL.
 *
 * Returns an object that the caller owns, or NULL with errmsg set.  The keys of
 * its member "secrets" are pgBackRest option names.  The object also has
 * "profile", "region", "endpoint" and "role" if the file sets them.
 */
json_t *credentials_file_parse(const json_t *lines, const char *profile,
    char *errmsg);

#endif
