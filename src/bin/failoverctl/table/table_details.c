/*
 * table_details.c - what `status --verbose` says of each node beyond the table.
 */
#include <inttypes.h>
#include <string.h>

#include "core/quantity.h"
#include "core/texts.h"
#include "lib/json_text.h"
#include "lib/version.h"
#include "table_internal.h"

/* "no_sync, upstream=n2" */
static void
join_tags(json_t *tags, char *out, size_t size)
{
	char value[64];
	const char *key;
	json_t *item;

	out[0] = '\0';
	json_object_foreach(tags, key, item) {
		table_value(tags, key, "", value, sizeof(value));
		text_join(out, size, ", ", "%s%s%s", key,
		    json_is_true(item) ? "" : "=",
		    json_is_true(item) ? "" : value);
	}
}

/* ", behind: write 0 B, flush 0 B, replay 12 MB 3.0 s" */
static void
put_lag(const json_t *lag, char *line, size_t size)
{
	static const char *const parts[] = { "write", "flush", "replay" };
	char bytes[TEXT_NUMBER_MAX], time[TEXT_NUMBER_MAX];
	size_t i;
	const json_t *part;
	int64_t value;

	for (i = 0; i < sizeof(parts) / sizeof(*parts); i++) {
		part = json_object_get(lag, parts[i]);
		if (!table_number(part, "bytes", &value))
			return;
		text_bytes(bytes, value);
		time[0] = '\0';
		if (value > 0 && table_number(part, "ms", &value))
			text_duration(time, value);
		text_append(line, size, "%s %s %s%s%s",
		    i == 0 ? ", behind:" : ",", parts[i], bytes,
		    time[0] != '\0' ? " " : "", time);
	}
}

/* Appends the agent's version, and says if another node has a newer one. */
static void
put_agent(const json_t *node, const json_t *nodes, char *line, size_t size)
{
	const char *own = json_text(node, "agent_version"), *newest = own;
	char text[VERSION_TEXT_MAX];
	const json_t *other;
	size_t i;

	if (own[0] == '\0')
		return;
	json_array_foreach(nodes, i, other)
		if (strverscmp(json_text(other, "agent_version"), newest) > 0)
			newest = json_text(other, "agent_version");
	text_join(line, size, ", ", "agent %s%s%.31s%s",
	    version_format(own, json_text(node, "agent_commit"), text),
	    newest != own ? " (older than " : "", newest != own ? newest : "",
	    newest != own ? ")" : "");
}

static void
print_proofs(FILE *out, const json_t *node, const struct table_style *style)
{
	char line[TABLE_LINE_MAX] = "";
	const char *name;
	json_t *proof;

	json_object_foreach(json_object_get(node, "proofs"), name, proof)
		text_join(line, sizeof(line), ", ", "%s %s (%lld s)", name,
		    json_text(proof, "state"),
		    (long long)json_number_of(proof, "age_ms") / 1000);
	if (line[0] != '\0')
		table_say(out, style, TONE_NONE, 4, "Proofs of %s: %s",
		    json_text(node, "name"), line);
}

void
table_details(FILE *out, const json_t *nodes, const struct table_style *style)
{
	static const char *const keys[][2] = {
		{ "receive_lsn", "received" },
		{ "replay_lsn", "replayed" },
		{ "upstream", "from" },
		{ "slot", "slot" },
		{ "incarnation", "incarnation" },
	};
	char line[TABLE_LINE_MAX], value[ADDRESS_MAX_LEN + 1];
	const json_t *node, *guard;
	int64_t version;
	size_t i, k;

	if (json_array_size(nodes) > 0)
		fputc('\n', out);
	json_array_foreach(nodes, i, node) {
		line[0] = '\0';
		for (k = 0; k < sizeof(keys) / sizeof(*keys); k++) {
			table_value(node, keys[k][0], "", value, sizeof(value));
			if (value[0] != '\0')
				text_join(line, sizeof(line), ", ", "%s %s",
				    keys[k][1], value);
		}
		put_agent(node, nodes, line, sizeof(line));
		if (table_number(node, "server_version", &version))
			text_join(line, sizeof(line), ", ",
			    "PostgreSQL %" PRId64 ".%" PRId64, version / 10000,
			    version % 10000);
		join_tags(json_object_get(node, "tags"), value, sizeof(value));
		if (value[0] != '\0')
			text_join(line, sizeof(line), ", ", "tags %s", value);
		put_lag(json_object_get(node, "lag"), line, sizeof(line));
		guard = json_object_get(node, "guard");
		json_join(json_object_get(guard, "has"), ", ", value,
		    sizeof(value));
		if (json_is_object(guard))
			text_join(line, sizeof(line), ", ", "guard with %s",
			    value[0] != '\0' ?
				value :
				"none of the requested protections");
		table_say(out, style, TONE_NONE, 4, "%s: %s",
		    json_text_or(node, "name", "?"), line);
		print_proofs(out, node, style);
	}
}
