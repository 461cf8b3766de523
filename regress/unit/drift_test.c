/*
 * drift_test.c - tests what counts as a configuration difference between two
 * nodes.
 */
#include "configuration/drift.h"

#include "tap.h"

#define A "local a all peer\n"
#define B "local b all peer\n"

/*
 * Returns true if two values of a parameter count as different.  NULL means
 * that the node's file does not set the parameter.
 */
static bool
differ(const char *name, const char *type, const char *unit,
    const char *built_in, const char *first, const char *second)
{
	const char *row[] = { name, first, type, unit, built_in, "f", "f" };
	json_t *a = drift_settings(first != NULL, row), *b,
	       *found = json_object();
	bool result;

	row[1] = second;
	b = drift_settings(second != NULL, row);
	drift_compare_settings(a, b, found);
	result = json_object_size(found) > 0;
	json_decref(a);
	json_decref(b);
	json_decref(found);
	return result;
}

static unsigned
rules_differ(const char *on_primary, const char *on_standby)
{
	json_t *both = json_pack("[{s:o},{s:o}]", "pg_hba.conf",
	    drift_rules(on_primary, false), "pg_hba.conf",
	    drift_rules(on_standby, false));
	struct report_differences found;

	drift_compare(json_array_get(both, 0), json_array_get(both, 1), &found);
	json_decref(both);
	return found.rules;
}

static void
test_collations(void)
{
	json_t *old = json_pack("{s:s,s:{s:b}}", "libc", "2.36", "unrecorded",
	    "database shop", true);
	json_t *new = json_copy(old);
	char text[COLLATIONS_TEXT_MAX];

	ok(!drift_name_collations(old, new, text, sizeof(text)) &&
		text[0] == '\0',
	    "hosts with the same C library sort alike");
	json_object_set_new(new, "libc", json_string("2.41"));
	ok(drift_name_collations(old, new, text, sizeof(text)),
	    "without a recorded version, the libraries are compared");
	is_text(text,
	    "glibc 2.41 here and 2.36 on the primary, for database shop",
	    "... and named");
	json_object_set(new, "changed", json_object_get(old, "unrecorded"));
	ok(drift_name_collations(old, new, text, sizeof(text)) &&
		!drift_name_collations(new, new, text, sizeof(text)),
	    "a changed version counts against a standby, unless the primary "
	    "has it too");
	json_decref(old);
	json_decref(new);
}

int
main(void)
{
	test_collations();
	ok(!differ("shared_buffers", "integer", "8kB", "1", "1GB", "131072"),
	    "units of memory");
	ok(!differ("lock_timeout", "integer", "ms", "0", "1.5 min", "90s"),
	    "units of time");
	ok(differ("work_mem", "integer", "kB", "4096", "64MB", "64kB"),
	    "a size");
	ok(!differ("work_mem", "integer", "kB", "4096", "4MB", NULL),
	    "a default");
	ok(differ("work_mem", "integer", "kB", "4096", NULL, "5MB"),
	    "one node");
	ok(!differ("jit", "bool", NULL, "on", "F", "no"), "Boolean values");
	ok(!differ("datestyle", "string", NULL, "ISO, MDY", "iso,mdy", NULL),
	    "a list");
	ok(differ("shop.mode", NULL, NULL, NULL, "a", "A"), "a placeholder");
	ok(differ("wal_level", "enum", NULL, "replica", "logical", NULL),
	    "a setting that failoverd only raises");
	ok(!differ("ssl_key_file", "string", NULL, "", "a", "b"), "a path");
	ok(differ("ssl_crl_file", "string", NULL, "", "a", NULL) &&
		differ("ssl_ca_file", "string", NULL, "", "a", ""),
	    "client certificates are checked on one node only");
	ok(!differ("ssl_crl_file", "string", NULL, "", "a", "b") &&
		!differ("ssl_ca_file", "string", NULL, "", "", NULL),
	    "... or on both, or on neither");
	ok(!differ("port", "integer", NULL, "5432", "1", "2"), "the port");

	is_int(rules_differ(A, "# x\nlocal\ta  all peer"), RULES_SAME,
	    "spacing");
	is_int(rules_differ(A B, A), RULES_PRIMARY_ADMITS_MORE, "a rule added");
	is_int(rules_differ(B, A B), RULES_STANDBY_ADMITS_MORE,
	    "a rule removed");
	is_int(rules_differ("local a x reject\n" A, A),
	    RULES_STANDBY_ADMITS_MORE, "a rejection added");
	is_int(rules_differ(A B, B A), RULES_OTHER, "another order");
	return done_testing();
}
