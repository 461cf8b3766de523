/*
 * member_identity_test.c - who is welcomed, and who gets a new number first.
 */
#include "core/member_identity.h"

#include <string.h>

#include "tap.h"

/* The newcomer may crash at any moment between its welcome and these. */
static void
test_secrets(void)
{
	struct member member = { .id = 4, .name = "n4" };
	struct member coordinator = { .id = 2, .name = "n2" };
	struct welcome_facts f = { .member = &member, .link_id = 0,
	    .secrets_missing = false };

	ok(!welcome_gives_secrets(&f), "whoever is told who it is gets no "
	    "secrets with it");
	f.link_id = 4;
	ok(!welcome_gives_secrets(&f), "nor does one not heard yet");
	f.heard = true;
	ok(!welcome_gives_secrets(&f), "nor one that has them");
	f.secrets_missing = true;
	ok(welcome_gives_secrets(&f), "one that says they are missing does");
	member.phase = MEMBER_READY;
	ok(welcome_gives_secrets(&f), "however long it has been a member");
	f.link_id = 3;
	ok(!welcome_gives_secrets(&f), "not under another number");
	f.link_id = 4;
	f.lost = true;
	ok(!welcome_gives_secrets(&f), "nor when it has lost its state");

	ok(welcome_takes_secrets(true, &coordinator, "n4", "n2"),
	    "secrets that are missing are taken from the coordinator");
	ok(!welcome_takes_secrets(true, &coordinator, "n4", "n3"),
	    "from no other member");
	ok(!welcome_takes_secrets(true, NULL, "n4", "n2"),
	    "from nobody while there is no coordinator");
	ok(welcome_takes_secrets(true, &coordinator, "n2", "n3"),
	    "a coordinator that lacks some has asked the others");
	ok(!welcome_takes_secrets(false, &coordinator, "n4", "n2"),
	    "and those that are here are not replaced");
}

static void
test_went_back(void)
{
	struct welcome_store s = { .member_id = 4, .agent_start = 11,
	    .generation = 7 };

	ok(welcome_went_back(&s) == 0, "a store nobody has heard of");
	s.noted = 7;
	ok(welcome_went_back(&s) == 0, "as far as was noted");
	s.noted = 8;
	ok(welcome_went_back(&s) == 8, "less than was noted");
	s.heard = 9;
	s.heard_start = 10;
	ok(welcome_went_back(&s) == 9, "less than its last agent said");
	s.heard_start = 11;
	ok(welcome_went_back(&s) == 0,
	    "greetings of one agent may overtake each other");
	s.heard_start = 10;
	s.lost = true;
	ok(welcome_went_back(&s) == 0, "one that knows that it lost all");
	s.lost = false;
	s.member_id = 0;
	ok(welcome_went_back(&s) == 0, "nobody has nothing to lose");
}

int
main(void)
{
	struct member member;
	struct welcome_facts f;

	memset(&member, 0, sizeof(member));
	memset(&f, 0, sizeof(f));
	member.id = 4;
	member.phase = MEMBER_JOINING;
	f.member = &member;
	f.agent_start = 11;
	f.age_ms = 2000;
	ok(welcome_next(&f) == WELCOME_SEND, "a newcomer is welcomed");
	f.heard = true;
	ok(welcome_next(&f) == WELCOME_NOTHING, "once it reports no more");
	f.heard_start = 11;
	ok(welcome_next(&f) == WELCOME_NOTHING, "nor when it was heard");
	f.heard_start = 10;
	ok(welcome_next(&f) == WELCOME_RENEW,
	    "an earlier run had that number: it has lost what it stored");
	f.heard = false;
	ok(welcome_next(&f) == WELCOME_RENEW, "whoever else heard of it");
	f.heard_start = 0;
	member.store_generation = 3;
	ok(welcome_next(&f) == WELCOME_RENEW, "also when it was only noted");
	member.store_generation = 0;
	f.link_id = 4;
	ok(welcome_next(&f) == WELCOME_NOTHING, "nor when it knows");
	member.phase = MEMBER_READY;
	ok(welcome_next(&f) == WELCOME_NOTHING, "a member like any other");
	f.link_id = 0;
	ok(welcome_next(&f) == WELCOME_RENEW,
	    "a member that knows of nothing has lost its state");
	f.heard = true;
	ok(welcome_next(&f) == WELCOME_RENEW, "whoever was heard before");
	f.age_ms = 999;
	ok(welcome_next(&f) == WELCOME_NOTHING,
	    "but not on a link that may be about to close");
	f.age_ms = 2000;
	f.lost = true;
	ok(welcome_next(&f) == WELCOME_RENEW, "one that says so");
	member.id = 5;
	member.renewed_for = 11;
	ok(welcome_next(&f) == WELCOME_SEND,
	    "after that it is welcomed, by any coordinator");
	f.agent_start = 12;
	ok(welcome_next(&f) == WELCOME_RENEW, "lost again in a later run");
	test_secrets();
	test_went_back();
	return done_testing();
}
