/*
 * alarm_record.c - the record of the last alarm, and its copy in the state
 * directory.
 *
 * The record is not in the replicated state, because an alarm must also be
 * recorded when there is no majority.  A record is replaced, not changed,
 * because messages may still refer to it; only missing codes are added in place.
 */
#include "alarm_internal.h"

#include <stdlib.h>
#include <string.h>

#include "core/texts.h"
#include "lib/background.h"
#include "lib/file.h"
#include "lib/json_text.h"
#include "lib/log.h"

#define UNSENT_MAX  20
#define ID_TEXT_MAX 33
/* Larger counters and times are refused, so that adding one cannot overflow. */
#define NUMBER_MAX (INT64_C(1) << 60)

/* A read or a write of the file, in a worker thread. */
struct record_io {
	struct alarms *alarms;
	char path[PATH_BUFFER_SIZE];
	char *text;	/* to be written; NULL for a read */
	json_t *record; /* the result of a read */
};

static void save(struct alarms *alarms);

static int
do_io(void *job, char *errmsg)
{
	struct record_io *io = job;

	if (io->text != NULL)
		return file_write_text(io->path, io->text, errmsg);
	io->record = json_load_file(io->path, 0, NULL);
	return 0;
}

static void
io_done(void *job, const char *error)
{
	struct record_io *io = job;
	struct alarms *alarms = io->alarms;

	if (error != NULL)
		log_warning("hook", "could not record the last alarm: %s",
		    error);
	/* A record that was just read need not be written back. */
	alarms->is_reading_back = true;
	if (alarm_record_merge(alarms, io->record)) {
		alarms->changes++;
		alarms->file_outdated = false;
	}
	alarms->is_reading_back = false;
	json_decref(io->record);
	free(io->text);
	if (alarms->file_outdated)
		save(alarms);
}

/* Takes over text. */
static void
start_io(struct alarms *alarms, char *text)
{
	struct record_io io = { .alarms = alarms, .text = text };

	path_format(io.path, "%s/alarm.json", alarms->local->conf.state_dir);
	if (!background_try(alarms->local->loop, &alarms->file, WORKERS_STATE,
		do_io, io_done, &io, sizeof(io)))
		free(text);
}

void
alarm_record_load(struct alarms *alarms)
{
	start_io(alarms, NULL);
}

/*
 * Writes alarm.json, but only after the agent has read that file, which may
 * hold a newer record than the one in memory.
 */
static void
save(struct alarms *alarms)
{
	char *text;

	alarms->file_outdated = true;
	if (!alarms->started || alarms->file.busy || alarms->is_reading_back)
		return;
	text = json_line(json_incref(alarms->record));
	if (text == NULL)
		return;
	alarms->file_outdated = false;
	start_io(alarms, text);
}

static int64_t
time_of(const json_t *record)
{
	return json_number_of(json_object_get(record, "last"), "time_us");
}

/* Takes over record. */
static void
replace_record(struct alarms *alarms, json_t *record)
{
	struct alarm_facts before, after;

	if (record == NULL)
		return;
	if (time_of(record) != time_of(alarms->record)) {
		alarm_summary_facts(json_object_get(alarms->record, "last"),
		    &before);
		alarm_summary_facts(json_object_get(record, "last"), &after);
		alarm_note_announced(&alarms->tracker, &before, &after,
		    alarms->local->now);
	}
	json_decref(alarms->record);
	alarms->record = record;
	if (!alarm_record_has_unsent(alarms))
		alarms->failure[0] = '\0';
	save(alarms);
}

static const char *
cluster_id(const struct alarms *alarms, char text[ID_TEXT_MAX])
{
	const struct state *state = &alarms->local->state;

	return text_hex(text, state->cluster_id, sizeof(state->cluster_id));
}

/*
 * After a network partition, the record of the majority wins if a coordinator
 * has raised an alarm meanwhile.  Otherwise the record of the minority wins, so
 * that its alarm is followed by an all-clear.
 */
static bool
is_newer(const json_t *record, const json_t *other)
{
	static const char *const counters[] = { "serial", "revision" };

	for (unsigned i = 0; i < 2; i++)
		if (json_number_of(record, counters[i]) !=
		    json_number_of(other, counters[i]))
			return json_number_of(record, counters[i]) >
			    json_number_of(other, counters[i]);
	return time_of(record) < time_of(other);
}

bool
alarm_record_merge(struct alarms *alarms, const json_t *record)
{
	char id[ID_TEXT_MAX];

	if (strcmp(json_text(record, "cluster_id"), cluster_id(alarms, id)) !=
		0 ||
	    !json_is_array(json_object_get(record, "unsent")) ||
	    json_number_of(record, "serial") > NUMBER_MAX ||
	    json_number_of(record, "revision") > NUMBER_MAX ||
	    time_of(record) <= 0 || time_of(record) > NUMBER_MAX ||
	    !is_newer(record, alarms->record))
		return false;
	replace_record(alarms, json_deep_copy(record));
	return true;
}

/* Installs the next record, and takes over the three JSON values. */
static void
advance(struct alarms *alarms, bool new_serial, json_t *last, json_t *previous,
    json_t *unsent)
{
	const json_int_t serial = json_number_of(alarms->record, "serial");
	const json_int_t revision = json_number_of(alarms->record, "revision");
	char id[ID_TEXT_MAX];

	replace_record(alarms,
	    json_pack("{s:s,s:I,s:I,s:o,s:o?,s:o}", "cluster_id",
		cluster_id(alarms, id), "serial", serial + new_serial,
		"revision", new_serial ? 0 : revision + 1, "last", last,
		"previous", previous, "unsent", unsent));
	alarms->changes++;
}

void
alarm_record_begin(struct alarms *alarms, json_t *summary)
{
	advance(alarms, false, summary, NULL, json_array());
}

void
alarm_record_raise(struct alarms *alarms, json_t *summary, bool coordinates)
{
	json_t *previous = json_object_get(alarms->record, "last");
	json_t *unsent = json_copy(json_object_get(alarms->record, "unsent"));
	int64_t time_us = local_wall_us(alarms->local);
	char subject[ALARM_SUBJECT_MAX];

	/* The time identifies an alarm, even if the clocks of nodes differ. */
	if (time_us <= time_of(alarms->record))
		time_us = time_of(alarms->record) + 1;
	json_object_set_new(summary, "time_us", json_integer(time_us));
	alarm_subject(alarms->local->conf.cluster, summary, previous, subject);
	log_info("hook", "alarm: %s", subject);
	/* The first entry stays, because it tells when the trouble began. */
	if (json_array_size(unsent) >= UNSENT_MAX)
		json_array_remove(unsent, 1);
	json_array_append_new(unsent,
	    json_pack("{s:I,s:o}", "time_us", (json_int_t)time_us, "subject",
		control_text(subject)));
	advance(alarms, coordinates, summary, json_incref(previous), unsent);
}

void
alarm_record_sent(struct alarms *alarms, int64_t time_us)
{
	json_t *unsent = json_array(), *entry;
	size_t i;

	json_array_foreach(json_object_get(alarms->record, "unsent"), i, entry)
		if (json_number_of(entry, "time_us") > time_us)
			json_array_append(unsent, entry);
	advance(alarms, false,
	    json_incref(json_object_get(alarms->record, "last")),
	    json_incref(json_object_get(alarms->record, "previous")), unsent);
}

bool
alarm_record_has_unsent(const struct alarms *alarms)
{
	return json_array_size(json_object_get(alarms->record, "unsent")) > 0;
}
