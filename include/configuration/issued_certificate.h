/*
 * issued_certificate.h - the file with the key and the certificate that this node
 * has issued for its PostgreSQL.
 *
 * owned.conf names the file only while it exists, and it exists only if PostgreSQL
 * is to use it and can.  All functions block.
 */
#ifndef FAILOVERD_ISSUED_CERTIFICATE_H
#define FAILOVERD_ISSUED_CERTIFICATE_H

#include "core/state_sections.h"
#include "postgres/postgres.h"

/* This file in the run directory says why the last update has failed. */
#define ISSUED_ERROR_FILE "server.pem.error"

struct certificate_order {
	char ca[SECTION_VALUE_MAX + 1]; /* "" = issue none */
	char node[NAME_MAX_LEN + 1], names[SETTING_LINE_MAX + 1];
	char virtual_ip[46]; /* "" = keep the one that the certificate has */
	bool overrides_off;  /* even if a configuration file turns ssl off */
};

bool issued_certificate_is_due(const struct postgres *pg,
    const struct certificate_order *order);
/* Writes or removes the file if that is due, and then returns true. */
bool issued_certificate_update(const struct postgres *pg,
    const struct certificate_order *order);

#endif
