/*
 * allocate.c - memory whose lack needs no handling.
 */
#include "lib/allocate.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/clock.h"

#define ATTEMPTS 100
#define PAUSE_MS 10

void *
allocate(size_t size)
{
	for (int i = 0; i < ATTEMPTS; i++) {
		void *memory = calloc(1, size);

		if (memory != NULL)
			return memory;
		clock_pause_ms(PAUSE_MS);
	}
	fprintf(stderr, "out of memory: could not allocate %zu bytes\n", size);
	abort();
}

char *
allocate_text(const char *text)
{
	return memcpy(allocate(strlen(text) + 1), text, strlen(text) + 1);
}

void
allocate_release(void *pointer)
{
	free(*(void **)pointer);
}
