/*
 * yaml_json_test.c - tests the parsing of handwritten YAML.  The expected
 * values are the results of PyYAML's safe_load().
 */
#include <stdlib.h>

#include "../../src/takeover/yaml_json.h"
#include "core/limits.h"
#include "tap.h"

static const struct {
	const char *name, *text;
	/* expected JSON with ' instead of ", or the error message */
	const char *expected;
} cases[] = {
	{ "an empty file", "# nothing\n", "null" },
	{ "from Windows", "\xef\xbb\xbfx:\r\n\r\n    b: a:1\r\n",
	    "{'x':{'b':'a:1'}}" },
	{ "markers, no last newline", "---\n  a: b#1 # c\n...", "{'a':'b#1'}" },
	{ "an anchor", "a: &d /p\nb: *d\n", "{'a':'/p','b':'/p'}" },
	{ "block scalars", "a: >-\n  /p\n  q\nb: |\n  r\nc:\n  /s\n",
	    "{'a':'/p q','b':'r\\n','c':'/s'}" },
	{ "flow style", "{\"a\": {b: c:1,\n d: [1, x]}}",
	    "{'a':{'b':'c:1','d':[1,'x']}}" },
	{ "the last duplicate counts", "a: {b: 1}\na: {c: 2}",
	    "{'a':{'c':2}}" },
	{ "own keys before merged ones", "a: 1\n<<: {a: 2, b: 3}",
	    "{'a':1,'b':3}" },
	{ "a list to merge", "<<: [{a: 1}, {a: 2, b: 3}]", "{'a':1,'b':3}" },
	{ "a quoted merge key", "'<<': {a: 1}", "{'<<':{'a':1}}" },
	{ "booleans", "[yes, Off, TRUE, y, tRue, 'no', !!str on, !!bool 'no']",
	    "[true,false,true,'y','tRue','no','on',false]" },
	{ "numbers", "[-1, +2, 010, 0x10, 0b11, 1_000, 1.5, 08, 1.2.3, ., ~]",
	    "[-1,2,8,16,3,1000,1.5,'08','1.2.3','.',null]" },
	{ "a tab", "a:\n\tb: 1",
	    "line 2: found character that cannot start any token, such as a "
	    "tab" },
	{ "Latin-1", "a: 1\n# f\xfcr\n",
	    "line 2: invalid leading UTF-8 octet" },
	{ "two documents", "a: 1\n---\nb: 2",
	    "line 2: a second YAML document in the same file is not allowed" },
	{ "an alias of itself", "a: &a [*a]",
	    "line 1: a YAML alias refers to an undefined anchor" },
	{ "a template", "a: {{ dir }}",
	    "line 1: a YAML key is not a plain string; the file may be a "
	    "template" },
	{ "aliases that multiply",
	    "[&a [1,1,1,1,1,1,1,1], "
	    "&b [*a,*a,*a,*a,*a,*a,*a,*a], &c [*b,*b,*b,*b,*b,*b,*b,*b], "
	    "&d [*c,*c,*c,*c,*c,*c,*c,*c], &e [*d,*d,*d,*d,*d,*d,*d,*d], *e, "
	    "*e]",
	    "line 1: the YAML aliases expand to too many values" },
};

static void
check(const char *name, const char *bytes, size_t len, const char *expected)
{
	char errmsg[ERRMSG_MAX], *quote;
	json_t *value = yaml_to_json(bytes, len, errmsg);
	char *text = json_dumps(value,
	    JSON_COMPACT | JSON_ENCODE_ANY | JSON_SORT_KEYS);

	while (text != NULL && (quote = strchr(text, '"')) != NULL)
		*quote = '\'';
	is_text(text != NULL ? text : errmsg, expected, name);
	free(text);
	json_decref(value);
}

int
main(void)
{
	char deep[2 * YAML_DEPTH_MAX];
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		check(cases[i].name, cases[i].text, strlen(cases[i].text),
		    cases[i].expected);
	check("UTF-16", "\xff\xfex\0:\0 \0z\0", 10, "{'x':'z'}");
	memset(deep, '[', sizeof(deep));
	check("deep nesting", deep, sizeof(deep),
	    "line 1: the YAML document is too large or too deeply nested");
	return done_testing();
}
