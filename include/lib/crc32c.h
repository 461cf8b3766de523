/*
 * crc32c.h - CRC-32C (Castagnoli), the checksum of PostgreSQL's WAL records, of
 * pg_control and of the agent's own files.
 */
#ifndef FAILOVERD_CRC32C_H
#define FAILOVERD_CRC32C_H

#include <stddef.h>
#include <stdint.h>

/*
 * Continues a checksum.  Begin with UINT32_MAX, and invert the last result.
 */
uint32_t crc32c_add(uint32_t crc, const void *bytes, size_t len);
/* Returns the finished checksum of one buffer. */
uint32_t crc32c_of(const void *bytes, size_t len);

#endif
