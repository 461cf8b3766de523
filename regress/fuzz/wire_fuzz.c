/*
 * wire_fuzz.c - frames from another agent.
 *
 * The first byte is the frame's type, the rest its payload.  What is taken
 * must have been written by an encoder: encoded again it is the same bytes,
 * but for the parts of a report that this program does not know.
 */
#include "../fixtures/table.h"

#include "../../src/net/wire_parts.c"
#include "fuzz.h"

static uint8_t memory[FRAME_MAX], known[1 + FRAME_MAX];

/* Copies a valid FRAME_PARTS to known[], less its unknown parts. */
static size_t
keep_known_parts(const uint8_t *data, size_t size)
{
	size_t at, len, kept = 2;	/* the type and the version */

	memcpy(known, data, kept);
	for (at = kept; at < size; at += len) {
		len = 3 + ((size_t)data[at + 1] << 8U) + data[at + 2];
		if (part_of(data[at]) == NULL)
			continue;
		memcpy(known + kept, data + at, len);
		kept += len;
	}
	return kept;
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct reader reader;
	struct buf buf;
	size_t i;

	if (size == 0 || size - 1 > FRAME_MAX)
		return -1;
	for (i = 0; i < GOLDEN_COUNT; i++)
		if (goldens[i].frame != 0 && goldens[i].frame == data[0])
			break;
	if (i == GOLDEN_COUNT)
		return -1;
	reader_init(&reader, data + 1, size - 1);
	buf_init(&buf, memory, sizeof(memory));
	if (goldens[i].again(&reader, &buf) != 0)
		return 0;
	if (data[0] == FRAME_PARTS) {
		size = keep_known_parts(data, size);
		data = known;
	}
	assert(!buf.failed);
	assert(buf.len == size - 1);
	assert(memcmp(memory, data + 1, buf.len) == 0);
	return 0;
}
