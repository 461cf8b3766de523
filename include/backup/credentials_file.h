/*
 * credentials_file.h - the credentials of an object store, from a file.
 */
#ifndef FAILOVERD_CREDENTIALS_FILE_H
#define FAILOVERD_CREDENTIALS_FILE_H

#include <jansson.h>

/*
 * Reads lines (see text_lines.h) that are an AWS credentials or config file,
 * shell assignments, pgBackRest options, or the CSV file of the AWS console.
 * profile is the value of AWS_PROFILE, or NULL.
 *
 * Returns an object that the caller owns, or NULL with errmsg.  Its "secrets"
 * are named as in pgBackRest.  It has "profile", "region", "endpoint" and
 * "role" if the file gives them.
 */
json_t	*credentials_file_parse(const json_t *lines, const char *profile,
	    char *errmsg);

#endif
