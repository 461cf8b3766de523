/*
 * yaml_json.c - builds JSON from the events of libyaml.
 *
 * libyaml parses only the syntax.  This file resolves scalar types and merge
 * keys, as defined at https://yaml.org/type/.
 */
#include "yaml_json.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <yaml.h>

#include "core/texts.h"
#include "lib/fail.h"

#define STANDARD_TAG "tag:yaml.org,2002:"

struct yaml_reader {
	yaml_parser_t parser;
	yaml_event_t event; /* current parser event */
	const char *bytes;
	size_t len, values;
	json_t *anchors;
	char *errmsg;
};

static json_t *read_value(struct yaml_reader *reader, unsigned depth);

static json_t *
refuse(struct yaml_reader *reader, const char *cause)
{
	fail(reader->errmsg, "line %zu: %s", reader->event.start_mark.line + 1,
	    cause);
	return NULL;
}

static bool
advance(struct yaml_reader *reader)
{
	yaml_parser_t *parser = &reader->parser;
	size_t line, i;

	yaml_event_delete(&reader->event);
	if (yaml_parser_parse(parser, &reader->event))
		return true;
	line = parser->problem_mark.line + 1;
	/*
	 * For an encoding error, libyaml gives a byte offset instead of a line.
	 */
	for (i = 0; i < parser->problem_offset && i < reader->len; i++)
		line += reader->bytes[i] == '\n';
	fail(reader->errmsg, "line %zu: %s%s", line,
	    parser->problem != NULL ? parser->problem : "out of memory",
	    parser->problem != NULL &&
		    strstr(parser->problem, "cannot start any token") != NULL ?
		", such as a tab" :
		"");
	return false;
}

/* ---- scalars ---- */

/* Returns NULL if the text is not a number. */
static json_t *
parse_number(const char *text)
{
	const int sign = text[0] == '-' ? -1 : 1;
	char digits[64] = "", *end;
	long long integer;
	size_t len = 0;
	double real;

	text += text[0] == '-' || text[0] == '+';
	if (strspn(text, "0123456789.") == 0 || strlen(text) >= sizeof(digits))
		return NULL;
	for (; *text != '\0'; text++)
		if (*text != '_')
			digits[len++] = *text;
	if (strchr(digits, '.') != NULL) {
		real = strtod(digits, &end);
		return *end == '\0' && isfinite(real) ? json_real(sign * real) :
							NULL;
	}
	if (strncmp(digits, "0b", 2) == 0 && strspn(digits + 2, "01") > 0)
		integer = strtoll(digits + 2, &end, 2);
	else
		integer = strtoll(digits, &end, 0);
	return *end == '\0' ? json_integer(sign * integer) : NULL;
}

static json_t *
read_scalar(struct yaml_reader *reader)
{
	/* PyYAML departs from YAML 1.1 in that "y" and "n" are strings. */
	static const char *const yes[] = { "yes", "Yes", "YES", "true", "True",
		"TRUE", "on", "On", "ON" };
	static const char *const no[] = { "no", "No", "NO", "false", "False",
		"FALSE", "off", "Off", "OFF" };
	static const char *const null[] = { "", "~", "null", "Null", "NULL" };
	const yaml_event_t *event = &reader->event;
	const char *text = (const char *)event->data.scalar.value;
	const char *tag = (const char *)event->data.scalar.tag;
	json_t *number;

	if (tag != NULL && strcmp(tag, "!") != 0 &&
	    !text_starts(tag, STANDARD_TAG))
		return refuse(reader,
		    "a YAML value that begins with \"!\" needs quotes");
	if (tag != NULL ? strcmp(tag, YAML_STR_TAG) == 0 :
			  !event->data.scalar.plain_implicit)
		return json_string(text);
	if (text_is_among(text, null, COUNT_OF(null)))
		return json_null();
	if (text_is_among(text, yes, COUNT_OF(yes)))
		return json_true();
	if (text_is_among(text, no, COUNT_OF(no)))
		return json_false();
	number = parse_number(text);
	return number != NULL ? number : json_string(text);
}

/* ---- aliases ---- */

/*
 * Checks the limits on size and depth, because a few lines of aliases can
 * expand to billions of values.
 */
static bool
fits_limits(struct yaml_reader *reader, json_t *value, unsigned depth)
{
	const char *key;
	json_t *member;
	size_t i;

	reader->values += 1 + json_string_length(value) / 64;
	if (reader->values > YAML_VALUES_MAX || depth > YAML_DEPTH_MAX)
		return false;
	json_array_foreach(value, i, member)
		if (!fits_limits(reader, member, depth + 1))
			return false;
	json_object_foreach(value, key, member) {
		reader->values += strlen(key) / 64;
		if (!fits_limits(reader, member, depth + 1))
			return false;
	}
	return true;
}

static json_t *
read_alias(struct yaml_reader *reader, unsigned depth)
{
	json_t *value = json_object_get(reader->anchors,
	    (const char *)reader->event.data.alias.anchor);

	if (value == NULL)
		return refuse(reader,
		    "a YAML alias refers to an undefined "
		    "anchor");
	if (!fits_limits(reader, value, depth))
		return refuse(reader,
		    "the YAML aliases expand to too many "
		    "values");
	return json_deep_copy(value);
}

/* ---- collections ---- */

static json_t *
read_sequence(struct yaml_reader *reader, unsigned depth)
{
	json_t *list = json_array();

	while (advance(reader)) {
		if (reader->event.type == YAML_SEQUENCE_END_EVENT)
			return list;
		if (json_array_append_new(list,
			read_value(reader, depth + 1)) != 0)
			break;
	}
	json_decref(list);
	return NULL;
}

/* In a list of mappings to merge, the earlier ones take precedence. */
static bool
merge(json_t *merged, json_t *value)
{
	size_t i = json_array_size(value);

	if (!json_is_array(value))
		return json_object_update(merged, value) == 0;
	while (i > 0)
		if (json_object_update(merged, json_array_get(value, --i)) != 0)
			return false;
	return true;
}

static bool
read_pair(struct yaml_reader *reader, unsigned depth, json_t *own,
    json_t *merged)
{
	const yaml_event_t *event = &reader->event;
	json_auto_t *key = read_value(reader, depth + 1);
	json_auto_t *value = NULL;
	bool merges = false, good = false;

	if (key != NULL && event->type == YAML_SCALAR_EVENT) {
		const char *text = (const char *)event->data.scalar.value;

		merges = event->data.scalar.plain_implicit &&
		    strcmp(text, "<<") == 0;
		json_decref(key);
		key = json_string(text);
	}
	if (key != NULL && !json_is_string(key))
		(void)refuse(reader,
		    "a YAML key is not a plain string; the file may be a "
		    "template");
	else if (key != NULL && advance(reader))
		value = read_value(reader, depth + 1);
	if (value != NULL)
		good = merges ?
		    merge(merged, value) :
		    json_object_set(own, json_string_value(key), value) == 0;
	if (value != NULL && merges && !good)
		(void)refuse(reader,
		    "the YAML merge key \"<<\" requires a mapping or a list of "
		    "mappings");
	return good;
}

static json_t *
read_mapping(struct yaml_reader *reader, unsigned depth)
{
	json_t *own = json_object(), *merged = json_object();

	while (advance(reader)) {
		if (reader->event.type == YAML_MAPPING_END_EVENT) {
			json_object_update_new(merged, own);
			return merged;
		}
		if (!read_pair(reader, depth, own, merged))
			break;
	}
	json_decref(own);
	json_decref(merged);
	return NULL;
}

/* Reads the value that begins at the current event, up to its last event. */
static json_t *
read_value(struct yaml_reader *reader, unsigned depth)
{
	const yaml_event_t *event = &reader->event;
	json_t *anchor, *value;

	if (!fits_limits(reader, NULL, depth))
		return refuse(reader,
		    "the YAML document is too large or too deeply nested");
	if (event->type == YAML_ALIAS_EVENT)
		return read_alias(reader, depth);
	if (event->type == YAML_SCALAR_EVENT) {
		anchor = json_string((char *)event->data.scalar.anchor);
		value = read_scalar(reader);
	} else if (event->type == YAML_SEQUENCE_START_EVENT) {
		anchor = json_string((char *)event->data.sequence_start.anchor);
		value = read_sequence(reader, depth);
	} else if (event->type == YAML_MAPPING_START_EVENT) {
		anchor = json_string((char *)event->data.mapping_start.anchor);
		value = read_mapping(reader, depth);
	} else
		return refuse(reader, "a YAML value is missing");
	if (anchor != NULL && value != NULL)
		json_object_set(reader->anchors, json_string_value(anchor),
		    value);
	json_decref(anchor);
	return value;
}

static json_t *
read_stream(struct yaml_reader *reader)
{
	json_t *document = NULL;

	while (advance(reader)) {
		if (reader->event.type == YAML_STREAM_END_EVENT)
			return document != NULL ? document : json_null();
		if (reader->event.type != YAML_DOCUMENT_START_EVENT)
			continue;
		if (document != NULL) {
			(void)refuse(reader,
			    "a second YAML document in the same file is not "
			    "allowed");
			break;
		}
		document = advance(reader) ? read_value(reader, 0) : NULL;
		if (document == NULL)
			break;
	}
	json_decref(document);
	return NULL;
}

json_t *
yaml_to_json(const char *bytes, size_t len, char *errmsg)
{
	struct yaml_reader reader = {
		.bytes = bytes, .len = len, .errmsg = errmsg
	};
	json_t *document;

	fail(errmsg, "out of memory");
	if (!yaml_parser_initialize(&reader.parser))
		return NULL;
	yaml_parser_set_input_string(&reader.parser,
	    (const unsigned char *)bytes, len);
	reader.anchors = json_object();
	document = read_stream(&reader);
	json_decref(reader.anchors);
	yaml_event_delete(&reader.event);
	yaml_parser_delete(&reader.parser);
	return document;
}
