/*
 * upgrade_marker.c - reads and writes the marker of a major upgrade.
 *
 * A marker that cannot be understood is an error, and never counts as absent.
 */
#include "upgrade/upgrade_marker.h"

#include <string.h>

#include "lib/allocate.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/json_fields.h"
#include "lib/json_text.h"
#include "lib/marker.h"
#include "postgres/file_record.h"

#define TEXT(member)   JSON_FIELD(BYTES, struct upgrade_side, member)
#define NUMBER(member) JSON_FIELD(DIGITS, struct upgrade_side, member)

static const struct json_field side_fields[] = { NUMBER(major),
	NUMBER(catalog_version), NUMBER(system_identifier), NUMBER(checkpoint),
	TEXT(data_dir), TEXT(bin_dir), TEXT(debian_dir), TEXT(conf_bin_dir),
	TEXT(conf_config_file), TEXT(conf_log_file), { 0 } };

static const struct json_field marker_fields[] = {
	JSON_FIELD(DIGITS, struct upgrade_marker, job_id),
	JSON_FIELD(DIGITS, struct upgrade_marker, needs_copy), { 0 }
};

static const char *const phase_names[] = {
#define X(name, text) text,
	UPGRADE_PHASE_LIST(X)
#undef X
};

static int
parse(const json_t *object, struct upgrade_marker *marker, char *errmsg)
{
	for (unsigned i = 1; i < UPGRADE_PHASE_COUNT; i++)
		if (strcmp(json_text(object, "phase"), phase_names[i]) == 0)
			marker->phase = (uint8_t)i;
	if (marker->phase == UPGRADING_NOT)
		return fail(errmsg, "\"phase\" is missing or invalid");
	if (json_fields_read(marker_fields, object, marker, errmsg) != 0 ||
	    json_fields_read(side_fields, json_object_get(object, "from"),
		&marker->from, errmsg) != 0)
		return -1;
	return json_fields_read(side_fields, json_object_get(object, "to"),
	    &marker->to, errmsg);
}

int
upgrade_marker_read(const char *state_dir, struct upgrade_marker *marker,
    char *errmsg)
{
	const char *path = MARKER_PATH(state_dir, MARKER_UPGRADE);
	SCOPED_FREE char *text = NULL;
	json_auto_t *object = NULL;
	char why[ERRMSG_MAX];
	int result;

	memset(marker, 0, sizeof(*marker));
	result = file_load(path, &text, errmsg);
	if (result != 0)
		return result < 0 ? -1 : 0;
	object = json_loads(text, 0, NULL);
	if (parse(object, marker, why) != 0)
		return fail(errmsg, "file \"%s\" is damaged: %s", path, why);
	return 0;
}

int
upgrade_marker_write(const char *state_dir, const struct upgrade_marker *marker,
    char *errmsg)
{
	json_t *object = json_fields_write(marker_fields, marker, 0,
	    json_object());
	SCOPED_FREE char *text = NULL;

	json_object_set_new(object, "phase",
	    json_string(phase_names[marker->phase]));
	json_object_set_new(object, "from",
	    json_fields_write(side_fields, &marker->from, 0, json_object()));
	json_object_set_new(object, "to",
	    json_fields_write(side_fields, &marker->to, 0, json_object()));
	text = json_line(object);
	if (text == NULL)
		return fail(errmsg, "out of memory");
	return marker_write(state_dir, MARKER_UPGRADE, text, errmsg);
}

int
upgrade_marker_remove(const char *state_dir, char *errmsg)
{
	/* The files were not examined while the marker was there. */
	return file_record_forget(state_dir, errmsg) != 0 ?
	    -1 :
	    marker_remove(state_dir, MARKER_UPGRADE, errmsg);
}

void
upgrade_side_apply(const struct upgrade_side *side, struct conf *conf)
{
	memcpy(conf->data_dir, side->data_dir, sizeof(conf->data_dir));
	memcpy(conf->bin_dir, side->conf_bin_dir, sizeof(conf->bin_dir));
	memcpy(conf->config_file, side->conf_config_file,
	    sizeof(conf->config_file));
	memcpy(conf->log_file, side->conf_log_file, sizeof(conf->log_file));
}
