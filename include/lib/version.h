/*
 * version.h - the version of this build, and the commit that it was built from.
 *
 * The release number alone is FAILOVERD_VERSION, which configure defines.
 */
#ifndef FAILOVERD_VERSION_H
#define FAILOVERD_VERSION_H

/*
 * The abbreviated commit, or "" if the sources are not from git.  The Makefile
 * generates the definition.
 */
extern const char version_commit[];

#define VERSION_TEXT_MAX 96

/*
 * Writes "0.2.0 (commit 1a2b3c4d)", or only the version if commit is "".
 * Returns text.
 */
const char *version_format(const char *version, const char *commit,
    char text[VERSION_TEXT_MAX]);

#endif
