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

/* The oldest release whose programs work together with these. */
#define VERSION_OLDEST "0.4.0"
#define VERSION_WAY_ON                                                         \
	"upgrade all nodes to " VERSION_OLDEST                                 \
	" first, or stop all agents and start the new ones"

bool version_is_too_old(const char *version);

/*
 * Writes "0.2.0 (commit 1a2b3c4d)", or only the version if commit is "".
 * Returns text.
 */
const char *version_format(const char *version, const char *commit,
    char text[VERSION_TEXT_MAX]);

#endif
