/*
 * setting.c - normalizes the value of a cluster setting before it is sent to
 * the coordinator.
 */
#include "setting.h"

#include "core/settings.h"

static_assert(SETTING_PLAIN_MAX >= SETTING_TEXT_MAX,
    "the output buffer must "
    "be large enough for any setting value");

const char *
setting_plain(const char *name, const char *value, char out[SETTING_PLAIN_MAX])
{
	char errmsg[ERRMSG_MAX];
	int64_t number;

	return settings_parse(name, value, &number, errmsg) == 0 ?
	    settings_format(name, number, out) :
	    value;
}
