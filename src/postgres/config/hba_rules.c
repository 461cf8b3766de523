/*
 * hba_rules.c - parses the text of a pg_hba.conf or pg_ident.conf into rules.
 *
 * Two rules with different meanings must never be normalized to the same text.
 */
#include "postgres/hba_rules.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/fail.h"

#define BLANKS " \t\r"
/* most fields in a rule; further fields are merged into the last one */
#define FIELDS_MAX 64
#define CIDR_SIZE  (INET6_ADDRSTRLEN + 16)

/* ---- networks ---- */

struct hba_network {
	int family;
	unsigned char bytes[16];
	unsigned long bits;
};

static bool
bit_of(const struct hba_network *network, unsigned long bit)
{
	return (network->bytes[bit / 8] & 0x80 >> bit % 8) != 0;
}

static bool
parse_network(const char *text, struct hba_network *network)
{
	const size_t len = strcspn(text, "/");
	char address[INET6_ADDRSTRLEN], *end;
	unsigned long most;

	memset(network, 0, sizeof(*network));
	network->family = strchr(text, ':') != NULL ? AF_INET6 : AF_INET;
	network->bits = most = network->family == AF_INET ? 32 : 128;
	snprintf(address, sizeof(address), "%.*s", (int)len, text);
	if (len >= sizeof(address) ||
	    inet_pton(network->family, address, network->bytes) != 1)
		return false;
	if (text[len] == '\0')
		return true;
	network->bits = strtoul(text + len + 1, &end, 10);
	return end != text + len + 1 && *end == '\0' && network->bits <= most;
}

bool
hba_network_contains(const char *outer, const char *inner)
{
	struct hba_network a, b;
	unsigned long bit;

	if (!parse_network(outer, &a) || !parse_network(inner, &b) ||
	    a.family != b.family || a.bits > b.bits)
		return false;
	for (bit = 0; bit < a.bits; bit++)
		if (bit_of(&a, bit) != bit_of(&b, bit))
			return false;
	return true;
}

/*
 * Converts an address and an optional netmask to CIDR form.  Returns the number
 * of fields that the result replaces: 0, 1 or 2.
 */
static unsigned
to_cidr(const char *address, const char *mask_text, char cidr[CIDR_SIZE])
{
	const bool has_mask = strchr(address, '/') == NULL;
	struct hba_network network, mask;
	char text[INET6_ADDRSTRLEN];
	unsigned long bit;

	if (!parse_network(address, &network) ||
	    (has_mask &&
		(!parse_network(mask_text, &mask) ||
		    mask.family != network.family)))
		return 0;
	if (has_mask) {
		network.bits = 0;
		for (bit = 0; bit < mask.bits; bit++)
			if (bit_of(&mask, bit) && network.bits++ != bit)
				return 0;
	}
	snprintf(cidr, CIDR_SIZE, "%s/%u",
	    inet_ntop(network.family, network.bytes, text, sizeof(text)),
	    (unsigned)network.bits);
	return has_mask ? 2 : 1;
}

/* ---- splitting a line ---- */

size_t
hba_next_token(const char **at)
{
	bool quoted = false;
	size_t len = 0;

	*at += strspn(*at, BLANKS ",");
	for (; strchr(quoted ? "\n" : BLANKS ",#\n", (*at)[len]) == NULL; len++)
		quoted ^= (*at)[len] == '"';
	return len;
}

bool
hba_field_has(const char *field, const char *token, size_t len)
{
	for (size_t one; (one = hba_next_token(&field)) > 0; field += one)
		if (one == len && strncmp(field, token, len) == 0)
			return true;
	return false;
}

static bool
has_needless_quotes(const char *token, size_t len)
{
	return len > 2 && token[0] == '"' && token[len - 1] == '"' &&
	    strcspn(token + 1, BLANKS ",#\"\\") == len - 2 &&
	    strchr("+@/", token[1]) == NULL &&
	    !hba_field_has(
		"all,replication,"
		"sameuser,samerole,samegroup,samehost,samenet",
		token + 1, len - 2);
}

/*
 * Splits a line into fields and returns their number.  storage must be as large
 * as the line.
 */
static unsigned
split_fields(const char *at, char *storage, const char *fields[FIELDS_MAX])
{
	bool in_list = false;
	unsigned count = 0;
	size_t len, cut;

	for (;; at += len) {
		len = hba_next_token(&at);
		if (len == 0)
			return count;
		if (in_list || count == FIELDS_MAX)
			storage[-1] = in_list ? ',' : ' ';
		else
			fields[count++] = storage;
		cut = has_needless_quotes(at, len);
		storage = mempcpy(storage, at + cut, len - 2 * cut);
		*storage++ = '\0';
		in_list = at[len] == ',';
	}
}

static char *
join_fields(const char *const *fields, unsigned count, bool masked)
{
	struct text_buffer out = { 0 };

	for (unsigned i = 0; i < count; i++) {
		const bool secret = masked && strchr(fields[i], '=') != NULL &&
		    (strcasestr(fields[i], "passw") != NULL ||
			strcasestr(fields[i], "secret") != NULL);

		text_add(&out, "%s%.*s%s", i > 0 ? " " : "",
		    (int)strcspn(fields[i], secret ? "=" : ""), fields[i],
		    secret ? "=[secret]" : "");
	}
	return text_finish(&out, NULL);
}

/* Returns false if memory runs out. */
static bool
fill_rule(struct hba_rule *rule, const char *line, bool ident)
{
	const char *fields[FIELDS_MAX] = { "", "", "", "", "", "" };
	unsigned count, used = 0;
	bool remote;

	rule->storage = malloc(CIDR_SIZE + strlen(line) + 1);
	if (rule->storage == NULL)
		return false;
	count = split_fields(line, rule->storage + CIDR_SIZE, fields);
	remote = !ident && strncmp(fields[0], "host", 4) == 0;
	if (remote)
		used = to_cidr(fields[3], fields[4], rule->storage);
	if (used > 0)
		fields[3] = rule->storage;
	if (used == 2) {
		memmove(fields + 4, fields + 5,
		    (FIELDS_MAX - 5) * sizeof(*fields));
		count--;
	}
	rule->type = fields[0];
	rule->databases = fields[1];
	rule->users = fields[2];
	rule->address = remote ? fields[3] : "";
	rule->method = fields[remote ? 4 : 3];
	rule->text = join_fields(fields, count, false);
	rule->shown = join_fields(fields, count, true);
	return rule->text != NULL && rule->shown != NULL;
}

/* ---- parsing a file ---- */

bool
hba_is_mark(const char *line, const char *mark)
{
	return strncmp(line + strspn(line, " \t"), mark, strlen(mark)) == 0;
}

const char *
hba_take_line(const char *text, struct text_buffer *out, unsigned *number)
{
	size_t len, kept;
	bool continued;

	do {
		kept = len = strcspn(text, "\n");
		while (kept > 0 && text[kept - 1] == '\r')
			kept--;
		continued = kept > 0 && text[kept - 1] == '\\';
		text_add(out, "%.*s", (int)(kept - continued), text);
		text += len + (text[len] == '\n');
		++*number;
	} while (continued && *text != '\0');
	return text;
}

int
hba_rules_parse(struct hba_rules *rules, const char *text, bool ident,
    char *errmsg)
{
	struct text_buffer joined = { 0 };
	const char *line;
	unsigned number = 0, first;
	struct hba_rule *rule;
	bool own = false, good;
	size_t lines = 1, i;

	for (i = 0; text[i] != '\0'; i++)
		lines += text[i] == '\n';
	*rules = (struct hba_rules){ 0, calloc(lines, sizeof(*rule)) };
	good = rules->rules != NULL;
	while (good && *text != '\0') {
		first = number + 1;
		joined.len = 0;
		text = hba_take_line(text, &joined, &number);
		good = !joined.failed;
		line = good ? joined.text : "";
		/*
		 * A begin marker without an end marker is ignored, so that it
		 * cannot hide the rest of the file.
		 */
		own = own ? !hba_is_mark(line, HBA_OWN_END) :
			    hba_is_mark(line, HBA_OWN_BEGIN) &&
			strstr(text, HBA_OWN_END) != NULL;
		if (hba_next_token(&line) == 0)
			continue;
		rule = &rules->rules[rules->count++];
		*rule = (struct hba_rule){
			.first_line = first, .last_line = number, .own = own
		};
		good = fill_rule(rule, line, ident);
	}
	free(joined.text);
	if (good)
		return 0;
	hba_rules_free(rules);
	fail(errmsg, "out of memory");
	return -1;
}

void
hba_rules_free(struct hba_rules *rules)
{
	size_t i;

	for (i = 0; rules->rules != NULL && i < rules->count; i++) {
		free(rules->rules[i].text);
		free(rules->rules[i].shown);
		free(rules->rules[i].storage);
	}
	free(rules->rules);
	memset(rules, 0, sizeof(*rules));
}

/* ---- comparing rules ---- */

/*
 * Returns true if the outer list matches every name in the inner list.  The
 * keyword "all" matches every name but the one in except.
 */
static bool
covers(const char *outer, const char *inner, const char *except)
{
	const bool all = hba_field_has(outer, "all", 3);

	for (size_t len; (len = hba_next_token(&inner)) > 0; inner += len)
		if (!hba_field_has(outer, inner, len) &&
		    (!all || hba_field_has(except, inner, len)))
			return false;
	return true;
}

bool
hba_rule_hides(const struct hba_rule *earlier, const struct hba_rule *later)
{
	return (strcmp(earlier->type, later->type) == 0 ||
		   (strcmp(earlier->type, "host") == 0 &&
		       later->address[0] != '\0')) &&
	    covers(earlier->databases, later->databases, "replication") &&
	    covers(earlier->users, later->users, "") &&
	    (strcmp(earlier->address, "all") == 0 ||
		strcmp(earlier->address, later->address) == 0 ||
		hba_network_contains(earlier->address, later->address));
}
