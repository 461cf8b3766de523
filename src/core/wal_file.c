/*
 * wal_file.c - WAL file names, as in xlog_internal.h, and ranges of WAL files.
 */
#include "core/wal_file.h"

#include <stdio.h>
#include <string.h>

#define SEGMENT_MAX (UINT64_C(1) << 30)
#define HEX	    "0123456789ABCDEF"

bool
wal_is_segment_size(uint64_t bytes)
{
	return bytes > 1 && bytes <= SEGMENT_MAX && (bytes & (bytes - 1)) == 0;
}

/* Converts eight hexadecimal digits, which the caller has already validated. */
static uint32_t
hex_word(const char *text)
{
	static const char digits[] = HEX;
	uint32_t value = 0;
	int i;

	for (i = 0; i < 8; i++)
		value = value * 16 +
		    (uint32_t)(strchr(digits, text[i]) - digits);
	return value;
}

enum wal_kind
wal_parse_name(const char *name, uint64_t segment_bytes, struct wal_range *file)
{
	const size_t digits = strspn(name, HEX);
	uint64_t low, from;

	memset(file, 0, sizeof(*file));
	if (digits == 8 && strcmp(name + 8, ".history") == 0 &&
	    hex_word(name) != 0) {
		*file = wal_history(hex_word(name));
		return WAL_HISTORY;
	}
	if (digits == 24 && strcmp(name + 24, ".partial") == 0)
		return WAL_PARTIAL;
	if (digits != 24 || name[24] != '\0' ||
	    !wal_is_segment_size(segment_bytes))
		return WAL_OTHER;
	low = hex_word(name + 16) * segment_bytes;
	from = ((uint64_t)hex_word(name + 8) << 32U) + low;
	if (hex_word(name) == 0 || low > UINT32_MAX || from == 0 ||
	    from + segment_bytes < from)
		return WAL_OTHER;
	*file = (struct wal_range){ hex_word(name), { from },
		{ from + segment_bytes } };
	return WAL_SEGMENT;
}

uint32_t
wal_name_timeline(const char *name)
{
	return strspn(name, HEX) == 24 && name[24] == '\0' ? hex_word(name) : 0;
}

char *
wal_name(struct wal_range range, uint32_t segment_bytes,
    char name[WAL_NAME_MAX])
{
	if (wal_is_history(range) || segment_bytes == 0)
		snprintf(name, WAL_NAME_MAX, "%08X.history", range.timeline);
	else
		snprintf(name, WAL_NAME_MAX, "%08X%08X%08X", range.timeline,
		    (uint32_t)(range.from.value >> 32U),
		    (uint32_t)range.from.value / segment_bytes);
	return name;
}

struct wal_range
wal_history(uint32_t timeline)
{
	return (struct wal_range){ timeline, { 0 }, { 1 } };
}

bool
wal_is_history(struct wal_range range)
{
	return range.from.value == 0;
}

struct wal_range
wal_last_file(struct wal_range range, uint32_t segment_bytes)
{
	if (!wal_is_history(range))
		range.from.value = range.to.value - segment_bytes;
	return range;
}

uint64_t
wal_file_count(struct wal_range range, uint32_t segment_bytes)
{
	if (wal_is_history(range) || segment_bytes == 0)
		return 1;
	return (range.to.value - range.from.value) / segment_bytes;
}

lsn_t
wal_segment_begin(lsn_t lsn, uint32_t segment_bytes)
{
	return (lsn_t){
		segment_bytes == 0 ? 0 : lsn.value - lsn.value % segment_bytes
	};
}

struct wal_range
wal_segment_at(uint32_t timeline, lsn_t lsn, uint32_t segment_bytes)
{
	const lsn_t from = wal_segment_begin(lsn, segment_bytes);

	return (struct wal_range){ timeline, from,
		{ from.value + segment_bytes } };
}

bool
wal_is_before(struct wal_range a, struct wal_range b)
{
	return a.timeline != b.timeline ? a.timeline < b.timeline :
					  a.from.value < b.from.value;
}

int
wal_range_compare(const void *a, const void *b)
{
	const struct wal_range *one = a, *other = b;

	return wal_is_before(*other, *one) - wal_is_before(*one, *other);
}

bool
wal_range_has(struct wal_range range, struct wal_range part)
{
	return range.timeline == part.timeline &&
	    range.from.value <= part.from.value &&
	    part.to.value <= range.to.value;
}

bool
wal_range_join(struct wal_range *range, struct wal_range more)
{
	if (range->timeline != more.timeline ||
	    more.from.value > range->to.value ||
	    more.to.value < range->from.value)
		return false;
	if (more.from.value < range->from.value)
		range->from = more.from;
	range->to = lsn_max(range->to, more.to);
	return true;
}
