/*
 * ip_address_test.c - tests address notations and subnet boundaries.
 */
#include "lib/ip_address.h"

#include <string.h>

#include "tap.h"

static const struct {
	const char *subnet, *other;
	unsigned bits;
	bool inside;
} cases[] = {
	{ "10.0.0.10", "10.0.0.127", 25, true },
	{ "10.0.0.10", "10.0.0.128", 25, false },
	{ "10.0.0.10", "10.0.3.1", 22, true },
	{ "10.0.0.10", "10.0.4.1", 22, false },
	{ "10.0.0.10", "10.0.0.10", 32, true },
	{ "10.0.0.10", "10.0.0.10", 255, false },
	{ "10.0.0.10", "a00:a::", 24, false },
	{ "10.0.0.10", "db.example.org", 0, false },
	{ "fd00::10", "FD00:0::0010", 128, true },
	{ "fd00::10", "fd00:0:0:1::10", 64, false },
};

int
main(void)
{
	struct ip_address address;
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		ok(ip_address_parse(cases[i].subnet, &address) &&
			ip_address_contains(&address, cases[i].bits,
			    cases[i].other) == cases[i].inside,
		    "%s is %s %s/%u", cases[i].other,
		    cases[i].inside ? "in" : "outside", cases[i].subnet,
		    cases[i].bits);
	ok(ip_address_parse("FD00:0::0010", &address) &&
		strcmp(address.text, "fd00::10") == 0,
	    "there is one spelling");
	return done_testing();
}
