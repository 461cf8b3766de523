/*
 * settings_tls.c - the two settings for TLS on PostgreSQL connections between
 * members.  They mean what libpq's sslmode and sslrootcert mean.
 */
#include "core/settings.h"

#include <stdio.h>
#include <string.h>

#include "core/mutant.h"
#include "core/typed.h"
#include "state_codec.h"

static const char *const mode_names[] = { "prefer", "require", "verify-ca",
	"verify-full" };

const char *
sslmode_name(unsigned mode)
{
	return mode <= SSLMODE_VERIFY_FULL ? mode_names[mode] : "unknown";
}

int
replication_tls_set_mode(struct replication_tls *tls, const char *text,
    char *errmsg)
{
	unsigned mode;

	for (mode = SSLMODE_PREFER; mode <= SSLMODE_VERIFY_FULL; mode++)
		if (text[0] == '\0' || typed_is(text, mode_names[mode])) {
			tls->mode = (uint8_t)mode;
			return 0;
		}
	snprintf(errmsg, ERRMSG_MAX,
	    "setting \"" SETTING_SSLMODE
	    "\" cannot be \"%.64s\"; expected prefer, require, verify-ca or "
	    "verify-full",
	    text);
	return -1;
}

int
replication_tls_set_rootcert(struct replication_tls *tls, const char *path,
    char *errmsg)
{
	const size_t len = strlen(path);
	bool valid = len < sizeof(tls->rootcert) && path[0] != '~';
	size_t i;

	for (i = 0; i < len; i++)
		valid = valid && (unsigned char)path[i] >= ' ' &&
		    path[i] != 0x7f;
	if (!valid) {
		snprintf(errmsg, ERRMSG_MAX,
		    "setting \"" SETTING_SSLROOTCERT
		    "\" must be a path of at most %zu bytes, without control "
		    "characters or a leading \"~\"",
		    sizeof(tls->rootcert) - 1);
		return -1;
	}
	memset(tls->rootcert, 0, sizeof(tls->rootcert));
	memcpy(tls->rootcert, path, len + 1);
	return 0;
}

bool
replication_tls_is_set(const struct replication_tls *tls)
{
	return tls->mode != SSLMODE_PREFER || tls->rootcert[0] != '\0';
}

bool
replication_tls_asks_more(const struct replication_tls *now,
    const struct replication_tls *wanted)
{
	if (RULE_OFF("tls-tried-first"))
		return false;
	if (wanted->mode > now->mode)
		return true;
	if (wanted->mode == SSLMODE_PREFER ||
	    (wanted->mode == SSLMODE_REQUIRE && wanted->rootcert[0] == '\0'))
		return false;
	return strcmp(now->rootcert, wanted->rootcert) != 0;
}

void
format_replication_tls(struct codec *codec, struct replication_tls *tls)
{
	codec_enum(codec, &tls->mode, SSLMODE_VERIFY_FULL);
	codec_string(codec, tls->rootcert, sizeof(tls->rootcert));
}
