/*
 * marker.c - notes what is made on this host and takes it away again.
 *
 * Must never remove what neither the marker names nor an agent makes in its
 * own two directories; must never touch a data directory.
 */
#include "marker.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/allocate.h"
#include "lib/clock.h"
#include "lib/directory.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/marker.h"
#include "membership/own_files.h"

#define LOCK_MS		45000	/* longer than the start of an agent */
#define LOCK_LOOK_MS	50

static int
write_file(const char *path, const char *text, struct problem *problem)
{
	char errmsg[ERRMSG_MAX];
	const struct file_writing how = { .bytes = text, .len = strlen(text),
	    .mode = 0600, .temporary = PATH_FORMAT("%s.new", path) };

	if (file_write(path, &how, errmsg) != 0)
		return problem_set(problem, "%s", errmsg);
	return 0;
}

static int
save(struct marker *marker, struct problem *problem)
{
	SCOPED_FREE char *text = json_dumps(marker->content, JSON_INDENT(1));

	if (text == NULL)
		return problem_set(problem, "out of memory");
	return write_file(marker->path, text, problem);
}

static void
copy_text(char *to, size_t size, const json_t *content, const char *key)
{
	snprintf(to, size, "%s", json_text(content, key));
}

int
marker_load(struct marker *marker, const char *state_dir,
    struct problem *problem)
{
	json_error_t error;

	memset(marker, 0, sizeof(*marker));
	marker->lock_fd = -1;
	snprintf(marker->state_dir, sizeof(marker->state_dir), "%s",
	    state_dir);
	snprintf(marker->path, sizeof(marker->path), "%s",
	    MARKER_PATH(state_dir, MARKER_PROVISION));
	if (access(marker->path, F_OK) != 0 &&
	    (errno == ENOENT || errno == ENOTDIR))
		return 0;
	marker->content = json_load_file(marker->path, 0, &error);
	if (marker->content == NULL ||
	    !json_is_array(json_object_get(marker->content, "made"))) {
		problem_set(problem, "could not read marker file \"%s\": %s",
		    marker->path, marker->content == NULL ? error.text :
		    "the list of created files is missing");
		return problem_hint(problem, "The file lists what an earlier "
		    "job put on this host; review it before you move it away.");
	}
	copy_text(marker->owner.job, sizeof(marker->owner.job),
	    marker->content, "job");
	copy_text(marker->owner.cluster, sizeof(marker->owner.cluster),
	    marker->content, "cluster");
	copy_text(marker->owner.node, sizeof(marker->owner.node),
	    marker->content, "node");
	copy_text(marker->owner.ca, sizeof(marker->owner.ca),
	    marker->content, "ca");
	copy_text(marker->conf_file, sizeof(marker->conf_file),
	    marker->content, "conf_file");
	copy_text(marker->run_dir, sizeof(marker->run_dir),
	    marker->content, "run_dir");
	return 0;
}

void
marker_free(struct marker *marker)
{
	json_decref(marker->content);
	marker->content = NULL;
	file_close(marker->lock_fd);
	marker->lock_fd = -1;
}

bool
marker_is_of(const struct marker *marker, const struct marker_owner *owner)
{
	return marker->content != NULL &&
	    strcmp(marker->owner.job, owner->job) == 0 &&
	    strcmp(marker->owner.cluster, owner->cluster) == 0 &&
	    strcmp(marker->owner.node, owner->node) == 0 &&
	    (owner->ca[0] == '\0' ||
	    strcmp(marker->owner.ca, owner->ca) == 0);
}

static int
take_lock(int fd, struct problem *problem)
{
	const int64_t deadline = clock_now_ms() + LOCK_MS;

	while (flock(fd, LOCK_EX | LOCK_NB) != 0) {
		if (clock_now_ms() >= deadline) {
			problem_set(problem, "another failover-provision is "
			    "running on this host");
			return problem_hint(problem, "Wait until the other job "
			    "has finished (see \"failoverctl jobs\"), then try "
			    "again.");
		}
		clock_pause_ms(LOCK_LOOK_MS);
	}
	return 0;
}

/* An undo removes the directory while others wait for its lock. */
static bool
is_there_still(int fd, const char *dir)
{
	struct stat held, there;

	return fstat(fd, &held) == 0 && stat(dir, &there) == 0 &&
	    held.st_dev == there.st_dev && held.st_ino == there.st_ino;
}

/* What was read before the lock may have changed since: it is read again. */
int
marker_lock(struct marker *marker, struct problem *problem)
{
	char state_dir[CONF_PATH_MAX], dir[CONF_PATH_MAX];
	int fd, rc;

	if (marker->lock_fd >= 0)
		return 0;
	memcpy(state_dir, marker->state_dir, sizeof(state_dir));
	snprintf(dir, sizeof(dir), "%.400s/" MARKERS, state_dir);
	do {
		fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
		if (fd < 0 && errno != ENOENT)
			return problem_set(problem, "could not open directory "
			    "\"%s\": %s", dir, strerror(errno));
		if (fd >= 0 && take_lock(fd, problem) != 0) {
			close(fd);
			return -1;
		}
	} while (fd >= 0 && !is_there_still(fd, dir) && close(fd) == 0);
	marker_free(marker);
	rc = marker_load(marker, state_dir, problem);
	marker->lock_fd = fd;
	return rc;
}

static json_t *
made_list(const struct marker *marker)
{
	return json_object_get(marker->content, "made");
}

bool
marker_has(const struct marker *marker, const char *path)
{
	return json_find(made_list(marker), "path", path) != NULL;
}

static int
add(struct marker *marker, const char *kind, const char *path)
{
	return json_array_append_new(made_list(marker),
	    json_pack("{s:s, s:s}", "kind", kind, "path", path));
}

static int
note(struct marker *marker, const char *kind, const char *path,
    struct problem *problem)
{
	if (marker_has(marker, path))
		return 0;
	if (add(marker, kind, path) != 0)
		return problem_set(problem, "out of memory");
	return save(marker, problem);
}

int
marker_note_file(struct marker *marker, const char *path,
    struct problem *problem)
{
	return note(marker, "file", path, problem);
}

int
marker_note_start(struct marker *marker, struct problem *problem)
{
	if (marker_was_started(marker))
		return 0;
	if (json_object_set_new(marker->content, "started",
	    json_true()) != 0)
		return problem_set(problem, "out of memory");
	return save(marker, problem);
}

int
marker_note_unused(struct marker *marker, const char *data_dir, bool runs,
    struct problem *problem)
{
	/* Of a job that was cut the first look counts. */
	if (json_object_get(marker->content, "unused") != NULL)
		return 0;
	if (json_object_set_new(marker->content, "unused",
	    json_string(data_dir)) != 0 || json_object_set_new(marker->content,
	    "unused_ran", json_boolean(runs)) != 0)
		return problem_set(problem, "out of memory");
	return save(marker, problem);
}

bool
marker_was_started(const struct marker *marker)
{
	return json_flag(marker->content, "started");
}

/*
 * Makes path and its missing parents, outermost first.  With a marker each is
 * noted before; without one (its own directories) they are listed in made.
 */
static int
make_directories(struct marker *marker, const char *path, mode_t mode,
    json_t *made, struct problem *problem)
{
	char errmsg[ERRMSG_MAX];

	if (access(path, F_OK) == 0)
		return 0;
	if ((errno == ENOENT &&
		make_directories(marker, PATH_PARENT(path), mode, made,
		    problem) != 0) ||
	    (marker != NULL && note(marker, "directory", path, problem) != 0))
		return -1;
	if (directory_make_all(path, mode, errmsg) != 0)
		return problem_set(problem, "%s", errmsg);
	if (made != NULL)
		json_array_append_new(made, json_string(path));
	return 0;
}

int
marker_make_directory(struct marker *marker, const char *path, mode_t mode,
    struct problem *problem)
{
	return make_directories(marker, path, mode, NULL, problem);
}

/* Lists what a directory held before the job, or returns NULL if it cannot. */
static json_t *
list_names(const char *path)
{
	struct walk walk = directory_walk(path, "*", NULL);
	json_t *names = walk.result == 0 ? json_array() : NULL;

	while (walk_next(&walk))
		json_array_append_new(names, json_string(walk.name));
	return names;
}

static int
write_new(struct marker *marker, const struct conf *conf,
    const struct marker_owner *owner, json_t *state_before, json_t *made,
    struct problem *problem)
{
	const json_t *dir;
	size_t i;

	marker->owner = *owner;
	snprintf(marker->conf_file, sizeof(marker->conf_file), "%s",
	    conf->file);
	snprintf(marker->run_dir, sizeof(marker->run_dir), "%s",
	    conf->run_dir);
	marker->content = json_pack(
	    "{s:i, s:s, s:s, s:s, s:s, s:s, s:s, s:s, "
	    "s:b, s:O, s:o, s:b, s:[]}",
	    "version", 1, "job", owner->job, "cluster", owner->cluster, "node",
	    owner->node, "ca", owner->ca, "conf_file", conf->file, "run_dir",
	    conf->run_dir, "data_dir", conf->data_dir, "data_before",
	    directory_count(conf->data_dir, MATCH_CONTENTS) > 0, "state_before",
	    state_before, "run_before", list_names(conf->run_dir), "started", 0,
	    "made");
	if (marker->content == NULL)
		return problem_set(problem,
		    "could not list the files in \"%s\" and \"%s\"",
		    conf->state_dir, conf->run_dir);
	json_array_foreach(made, i, dir)
		add(marker, "directory", json_string_value(dir));
	return save(marker, problem);
}

int
marker_begin(struct marker *marker, const struct conf *conf,
    const struct marker_owner *owner, struct problem *problem)
{
	json_auto_t *made = json_array();
	json_auto_t *before = list_names(conf->state_dir);
	int rc;

	rc = make_directories(NULL, PATH_JOIN(conf->state_dir, MARKERS), 0700,
	    made, problem);
	if (rc == 0)
		rc = marker_lock(marker, problem);
	if (rc == 0 && marker->content == NULL)
		rc = write_new(marker, conf, owner, before, made, problem);
	for (size_t i = json_array_size(made); rc != 0 && i-- > 0;)
		rmdir(json_string_value(json_array_get(made, i)));
	return rc;
}

int
marker_write_file(struct marker *marker, const char *path, const char *text,
    struct problem *problem)
{
	if (marker_note_file(marker, path, problem) != 0)
		return -1;
	return write_file(path, text, problem);
}

static bool
was_before(const struct marker *marker, const char *key, const char *name)
{
	json_auto_t *text = json_string(name);

	return json_contains(json_object_get(marker->content, key), text);
}

/* Every file in one directory of the agent's, then the directory. */
static void
remove_flat(const char *path, const char *keep)
{
	struct walk walk = directory_walk(path, "*", NULL);

	while (walk_next(&walk))
		if (strcmp(walk.path, keep) != 0)
			unlink(walk.path);
	rmdir(path);
}

static void
remove_agent_files(const struct marker *marker, const char *dir,
    const char *before)
{
	struct walk walk = directory_walk(dir, "*", NULL);

	while (walk_next(&walk)) {
		const char *name = walk.name, *path = walk.path;

		if (was_before(marker, before, name))
			continue;
		if (own_files_include(name) && unlink(path) != 0)
			remove_flat(path, marker->path);
		if (strcmp(name, "backup") == 0 &&
		    strcmp(dir, marker->run_dir) == 0 &&
		    strcmp(dir, marker->state_dir) != 0) {
			(void)entry_remove(PATH_JOIN(path, "scratch"), NULL);
			remove_flat(path, marker->path);
		}
	}
}

static int
remove_one(const char *path, bool directory, json_t *left,
    struct problem *problem)
{
	if (!directory)
		unlink(PATH_FORMAT("%s.new", path));
	if ((directory ? rmdir(path) : unlink(path)) == 0) {
		file_sync_parent(path, NULL);
		return 0;
	}
	if (errno == ENOENT || errno == ENOTDIR)
		return 0;
	if (directory && (errno == ENOTEMPTY || errno == EEXIST ||
	    errno == EBUSY)) {
		json_array_append_new(left, json_string(path));
		return 0;
	}
	return problem_set(problem, "could not remove \"%s\": %s", path,
	    strerror(errno));
}

int
marker_remove_conf(struct marker *marker, struct problem *problem)
{
	if (!marker_has(marker, marker->conf_file))
		return 0;
	return remove_one(marker->conf_file, false, NULL, problem);
}

/* What a copy has begun is not ours to remove, but has to be said. */
static void
name_data_dir(const struct marker *marker, json_t *left)
{
	const char *path = json_text(marker->content, "data_dir");

	if (path[0] == '/' && directory_count(path, MATCH_CONTENTS) > 0 &&
	    json_is_false(json_object_get(marker->content, "data_before")))
		json_array_append_new(left, json_string(path));
}

int
marker_remove_all(struct marker *marker, json_t *left,
    struct problem *problem)
{
	json_t *list = made_list(marker);

	name_data_dir(marker, left);
	remove_agent_files(marker, marker->state_dir, "state_before");
	remove_agent_files(marker, marker->run_dir, "run_before");
	/* Files, other directories, the marker, the directories it is in. */
	for (int round = 0; round < 3; round++) {
		for (size_t i = json_array_size(list); i-- > 0;) {
			const json_t *entry = json_array_get(list, i);
			const char *path = json_text(entry, "path");
			bool directory = strcmp(json_text(entry, "kind"),
					     "directory") == 0;
			int turn = !directory		      ? 0 :
			    path_is_below(marker->path, path) ? 2 :
								1;

			if (path[0] == '/' && turn == round &&
			    remove_one(path, directory, left, problem) != 0)
				return -1;
		}
		if (round == 1 && unlink(marker->path) != 0 &&
		    errno != ENOENT)
			return problem_set(problem, "could not remove \"%s\": "
			    "%s", marker->path, strerror(errno));
		if (round == 1)
			file_sync_parent(marker->path, NULL);
	}
	return 0;
}
