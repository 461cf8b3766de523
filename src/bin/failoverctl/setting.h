/*
 * setting.h - normalizes the value of a cluster setting before it is sent to
 * the coordinator.
 */
#ifndef FAILOVERCTL_SETTING_H
#define FAILOVERCTL_SETTING_H

#define SETTING_PLAIN_MAX 32

/*
 * Converts a value to the canonical form that coordinators of all versions
 * accept, for example the size "32 m" to "32MB".  Free-text values are returned
 * unchanged, and so are invalid values, for which the coordinator reports the
 * error.
 */
const char *setting_plain(const char *name, const char *value,
    char out[SETTING_PLAIN_MAX]);

#endif
