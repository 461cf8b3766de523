/*
 * crc32c.c - computes CRC-32C eight bytes at a time.
 *
 * A rewind checks gigabytes of WAL, so one table lookup per byte in sequence
 * would be too slow.
 */
#include "lib/crc32c.h"

#define POLYNOMIAL 0x82F63B78U /* reflected */
#define STRIDE	   8

/* tables[n][b] is the checksum of the byte b followed by n zero bytes. */
static uint32_t tables[STRIDE][256];

/* The tables are filled before main(), so threads only ever read them. */
__attribute__((constructor)) static void
fill_tables(void)
{
	for (uint32_t byte = 0; byte < 256; byte++) {
		uint32_t crc = byte;

		for (unsigned bit = 1; bit <= 8 * STRIDE; bit++) {
			crc = (crc >> 1U) ^ ((crc & 1U) * POLYNOMIAL);
			if (bit % 8 == 0)
				tables[bit / 8 - 1][byte] = crc;
		}
	}
}

uint32_t
crc32c_add(uint32_t crc, const void *bytes, size_t len)
{
	const uint8_t *p = bytes;

	for (; len >= STRIDE; len -= STRIDE, p += STRIDE)
		crc = tables[7][(crc ^ p[0]) & 0xffU] ^
		    tables[6][((crc >> 8U) ^ p[1]) & 0xffU] ^
		    tables[5][((crc >> 16U) ^ p[2]) & 0xffU] ^
		    tables[4][(crc >> 24U) ^ p[3]] ^ tables[3][p[4]] ^
		    tables[2][p[5]] ^ tables[1][p[6]] ^ tables[0][p[7]];
	while (len-- > 0)
		crc = tables[0][(crc ^ *p++) & 0xffU] ^ (crc >> 8U);
	return crc;
}

uint32_t
crc32c_of(const void *bytes, size_t len)
{
	return ~crc32c_add(UINT32_MAX, bytes, len);
}
