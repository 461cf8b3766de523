/*
 * fingerprint.c - notices that files have changed, without reading them.
 */
#include "lib/fingerprint.h"

#include "core/texts.h"
#include "lib/clock.h"

#define PASSED_MS 3600000
#define FAILED_MS 30000

uint64_t
fingerprint_of(const char *path, const struct stat *st)
{
	const int64_t facts[] = { (int64_t)st->st_ino, st->st_size,
		st->st_ctim.tv_sec, st->st_ctim.tv_nsec };

	return fnv_add(fnv_add_text(FNV_BEGIN, path), facts, sizeof(facts));
}

uint64_t
fingerprint_file(const char *path)
{
	struct stat st;

	return fingerprint_of(path,
	    stat(path, &st) == 0 ? &st : &(struct stat){ 0 });
}

bool
fingerprint_is_due(struct fingerprint_result *last, uint64_t fingerprint)
{
	if (last->fingerprint == fingerprint &&
	    monotime_diff_ms(monotime_now(), last->tested) <
		(last->error[0] == '\0' ? PASSED_MS : FAILED_MS))
		return false;
	*last = (struct fingerprint_result){ fingerprint, monotime_now(), "" };
	return true;
}
