/*
 * rule_list_test.c - tests pg_hba.conf rules: how they are normalized, which
 * rule shadows which, and where node-specific rules go when the cluster-wide
 * list changes.
 */
#include "configuration/rule_list.h"

#include "tap.h"

#define OWN HBA_OWN_BEGIN "\nlocal own all peer\n" HBA_OWN_END "\n"
#define A   "local a all peer\n"
#define B   "local b all peer\n"
#define C   "local c all peer\n"

#define OWN_REJECT HBA_OWN_BEGIN "\nlocal all x reject\n" HBA_OWN_END "\n"
#define R	   "local all r reject\n"
#define NEW_A	   "local a all md5\n"
#define NEW_B	   "local b all md5\n"
#define NEW_R	   "local all r,s reject\n"

static char errmsg[ERRMSG_MAX];

static void
is_shown(const char *line, const char *expected)
{
	struct hba_rules rules;

	hba_rules_parse(&rules, line, false, errmsg);
	is_text(rules.count == 1 ? rules.rules[0].shown : "", expected,
	    expected);
	hba_rules_free(&rules);
}

static bool
hides(const char *two_lines)
{
	struct hba_rules rules;
	bool result;

	hba_rules_parse(&rules, two_lines, false, errmsg);
	result = hba_rule_hides(&rules.rules[0], &rules.rules[1]);
	hba_rules_free(&rules);
	return result;
}

static void
is_merged(const char *list, const char *file, const char *expected,
    const char *name)
{
	char *text = rule_list_merge(list, file, false, errmsg);

	is_text(text != NULL ? text + sizeof(RULE_LIST_HEAD) : "refused",
	    expected, name);
	free(text);
}

int
main(void)
{
	is_shown("host\ta, \"b\"  c 10.0.0.0 255.255.0.0 md5 # x\r\n",
	    "host a,b c 10.0.0.0/16 md5");
	is_shown("host \"all\" \"+x\" 0:0::1/128 \\\n trust",
	    "host \"all\" \"+x\" ::1/128 trust");
	is_shown("host a b 10.0.0.0 255.0.255.0 md5",
	    "host a b 10.0.0.0 255.0.255.0 md5");
	is_shown("host a b all radius radiussecrets=\"x y\",z radiusports=1",
	    "host a b all radius radiussecrets=[secret] radiusports=1");

	ok(hides("host all all 10.0.0.0/8 md5\nhostssl a b 10.1.0.0/16 cert"),
	    "a wider rule hides a narrower one");
	ok(!hides("hostssl all all all md5\nhost a b all md5"),
	    "hostssl leaves clients without TLS");
	ok(!hides("host all all all md5\nhost replication b all md5"),
	    "all databases do not include replication");
	ok(!hides("host all all 0.0.0.0/0 md5\nhost a b ::1/128 md5"),
	    "IPv4 does not include IPv6");
	ok(!hides("local a,b all peer\nlocal b,c all peer"), "lists overlap");
	ok(!hides("host all all all md5\nlocal a b peer"), "sockets are apart");

	is_merged(C A, OWN A, OWN C A, "a block stays at the top");
	is_merged(A C, A OWN, A C OWN, "a block stays at the end");
	is_merged(A C B, A OWN B, A C OWN B, "a block stays before its rule");
	is_merged(A C, A OWN B C, A OWN C,
	    "or after the previous one, if its rule is gone");
	is_merged(A NEW_B C, A OWN_REJECT B C, A OWN_REJECT NEW_B C,
	    "a block stays before its rule when that is edited");
	is_merged(NEW_A NEW_B, A OWN_REJECT B, OWN_REJECT NEW_A NEW_B,
	    "it goes to the top if no earlier rule is left");
	is_merged(A NEW_R NEW_B, A R OWN B, A NEW_R OWN NEW_B,
	    "a block that admits clients stays behind an edited reject");
	is_merged(A R NEW_B, R A OWN B, A R OWN NEW_B,
	    "and behind one that has moved");
	is_merged(A NEW_R, A OWN R, A OWN NEW_R,
	    "but before a reject that followed it");
	is_merged(A, HBA_OWN_BEGIN "\n" B, "refused", "a block needs its end");
	return done_testing();
}
