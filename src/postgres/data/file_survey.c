/*
 * file_survey.c - goes through PostgreSQL's own files, and changes none.
 *
 * The digest has neither inodes nor ctimes, so that chown -R and a move by cp -a
 * leave it as it is.  An older copy of a file has an older modification time.
 */
#include "file_survey.h"

#include <errno.h>
#include <string.h>

#include "core/shorten.h"
#include "core/texts.h"
#include "lib/directory.h"

/* A link that leads in a circle ends here. */
#define DEPTH_MAX 2
/* A rename after a write, or an allocation, can set the two times so far apart. */
#define ONE_WRITE_NS 100000000

bool
file_is_touched(const struct stat *st)
{
	return timespec_ns(st->st_ctim) - ONE_WRITE_NS >
	    timespec_ns(st->st_mtim);
}

/* Relations are named like 16384_vm.1, and transactions by hexadecimal digits. */
static bool
is_own_name(const char *name)
{
	static const char *const others[] = { "PG_VERSION", "pg_control",
		"pg_filenode.map", "members", "offsets" };
	const char *rest = name + strspn(name, "0123456789ABCDEF");

	if (rest == name)
		return text_is_among(name, others, COUNT_OF(others));
	if (*rest == '_')
		rest += 1 + strspn(rest + 1, "fsmvinit");
	return rest[strspn(rest, ".0123456789")] == '\0';
}

static void
note_times(struct file_survey *survey, const char *name, const struct stat *st,
    int64_t own_ns)
{
	const int64_t written_ns = timespec_ns(st->st_mtim);
	const int64_t changed_ns = timespec_ns(st->st_ctim);
	const bool is_written = written_ns > survey->written_after_ns &&
	    written_ns > own_ns && written_ns <= survey->now_ns;
	const bool is_touched = changed_ns != written_ns &&
	    changed_ns <= survey->now_ns &&
	    changed_ns > (file_is_touched(st) ? survey->touched_after_ns :
						survey->written_after_ns);

	survey->has_written |= is_written;
	survey->has_touched |= is_touched;
	survey->files += !S_ISDIR(st->st_mode);
	survey->touched_files += !S_ISDIR(st->st_mode) && is_touched;
	survey->has_untouched |= changed_ns <= survey->touched_after_ns;
	if ((is_written || is_touched) && changed_ns >= survey->newest_ns) {
		survey->newest_ns = changed_ns;
		shorten_copy(survey->newest, sizeof(survey->newest), name);
	}
}

static int
add_entry(struct file_survey *survey, const char *path, int64_t own_ns,
    int depth, char *errmsg)
{
	const char *name = path + strlen(survey->data_dir) + 1;
	struct walk walk;
	struct stat st;

	if (stat(path, &st) != 0)
		return errno == ENOENT ? 0 : file_fail(errmsg, "stat", path);
	if (!S_ISDIR(st.st_mode)) {
		const int64_t facts[] = { st.st_size, timespec_ns(st.st_mtim) };

		/* A sum does not depend on the order of the entries. */
		survey->digest += fnv_add_text(fnv_add(FNV_BEGIN, facts,
						   sizeof(facts)),
		    name);
		note_times(survey, name, &st, 0);
		return 0;
	}
	if (!survey->ignores_directories)
		note_times(survey, name, &st, own_ns);
	if (depth == DEPTH_MAX)
		return 0;
	walk = directory_walk(path, "*", errmsg);
	walk.order = WALK_AS_FOUND;
	while (walk_next(&walk))
		if (is_own_name(walk.name))
			walk.result = add_entry(survey, walk.path, 0, depth + 1,
			    errmsg);
	return walk.result;
}

int
file_survey_add(struct file_survey *survey, const char *directory,
    int64_t own_ns, char *errmsg)
{
	return add_entry(survey, PATH_JOIN(survey->data_dir, directory), own_ns,
	    0, errmsg);
}

void
file_survey_note(struct file_survey *survey, const char *directory)
{
	struct stat st;

	if (stat(PATH_JOIN(survey->data_dir, directory), &st) == 0)
		note_times(survey, directory, &st, 0);
}
