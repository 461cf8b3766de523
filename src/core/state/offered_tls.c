/*
 * offered_tls.c - works out the TLS settings with which members connect.
 *
 * A mode or a root certificate that the user has set is never replaced.
 */
#include "core/offered_tls.h"

#include <string.h>

#include "core/shorten.h"
#include "core/state.h"

const char *
server_ca_public_part(const char *ca)
{
	const char *begin = strstr(ca, "-----BEGIN CERTIFICATE-----");

	return begin != NULL ? begin : "";
}

void
replication_tls_read(struct state *state)
{
	struct replication_tls *tls = &state->settings.tls;
	char errmsg[ERRMSG_MAX];
	struct section_row row;
	int64_t mode = SSLMODE_PREFER;

	if (section_find(&state->sections, SECTION_OFFERED_TLS, OFFERED_TLS_KEY,
		&row))
		(void)settings_parse(SETTING_SSLMODE, row.value, &mode, errmsg);
	tls->offered = (uint8_t)mode;
	(void)section_find(&state->sections, SECTION_SECRETS, SERVER_CA_ROW,
	    &row);
	memset(tls->ca, 0, sizeof(tls->ca));
	shorten_copy(tls->ca, sizeof(tls->ca),
	    server_ca_public_part(row.value));
}

bool
replication_tls_is_auto(const struct replication_tls *tls)
{
	return tls->mode == SSLMODE_PREFER && !tls->is_given;
}

unsigned
replication_tls_mode(const struct replication_tls *tls)
{
	return replication_tls_is_auto(tls) ? tls->offered : tls->mode;
}

bool
replication_tls_uses_server_ca(const struct replication_tls *tls)
{
	return tls->offered == SSLMODE_VERIFY_FULL &&
	    (replication_tls_is_auto(tls) ||
		(tls->mode >= SSLMODE_VERIFY_CA && tls->rootcert[0] == '\0'));
}
