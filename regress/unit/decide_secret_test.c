/*
 * decide_secret_test.c - new secrets and keys: first everywhere, then in force.
 */
#include "cluster.h"

#define FIRST	UINT64_C(0x1111)
#define SECOND	UINT64_C(0x2222)

static bool
change(uint8_t kind, uint8_t what, uint64_t mark)
{
	struct command c = command_of(CMD_SECRET);

	c.u.secret.kind = kind;
	c.u.secret.change = what;
	c.u.secret.mark = mark;
	return apply(&c);
}

static bool
change_key(uint32_t id, uint8_t what, uint8_t first)
{
	struct command c = command_of(CMD_MEMBER_KEY);

	c.u.key.id = id;
	c.u.key.change = what;
	c.u.key.hash[0] = first;
	return apply(&c);
}

/* Nobody acknowledges commits here: nothing else is to be decided. */
static void
start(void)
{
	cluster_start(3);
	set_setting("durability", DURABILITY_ASYNC);
	sync_begin(0, 0, 0);
	sync_done();
	be_well_all();
}

/* Does it take the secret that is handed out into force? */
static bool
takes(uint8_t kind, uint64_t mark)
{
	return decides() == DECIDE_PROPOSE &&
	    w.decision.command.type == CMD_SECRET &&
	    w.decision.command.u.secret.kind == kind &&
	    w.decision.command.u.secret.change == SECRET_TAKE &&
	    w.decision.command.u.secret.mark == mark;
}

static void
test_password(void)
{
	start();
	ok(!takes(SECRET_PASSWORD, FIRST), "nothing is handed out");
	ok(change(SECRET_PASSWORD, SECRET_OFFER, FIRST), "a new password");
	ok(!takes(SECRET_PASSWORD, FIRST), "nobody has applied that yet");
	report_of(3)->next_missing = true;
	say_all();
	ok(!takes(SECRET_PASSWORD, FIRST), "n3 answers and lacks it");
	report_of(3)->next_missing = false;
	report_of(3)->pg_state = PG_REWINDING;
	say_all();
	ok(!takes(SECRET_PASSWORD, FIRST), "n3 may log in with the old one "
	    "again");
	report_of(3)->pg_state = PG_RUNNING;
	say_all();
	ok(takes(SECRET_PASSWORD, FIRST), "all have it: in force");
	is_trace("all but 0 members have the new replication password -> "
	    "activate it\n", "why");
	ok(apply(&w.decision.command) &&
	    w.state.secrets[SECRET_PASSWORD].mark == FIRST &&
	    w.state.secrets[SECRET_PASSWORD].next == 0, "it is");
	ok(!change(SECRET_PASSWORD, SECRET_TAKE, FIRST), "not twice: %s",
	    w.why);
}

static void
test_away(void)
{
	start();
	change(SECRET_PASSWORD, SECRET_OFFER, FIRST);
	report_of(3)->next_missing = true;
	say_all();
	pass_ms(w.state.settings.detect_ms + 1);
	say(1);
	say(2);
	ok(takes(SECRET_PASSWORD, FIRST), "nobody waits for one that is away");
	ok(strstr(w.decision.command.why, "; 1 of the members") != NULL,
	    "which the event says: %s", w.decision.command.why);
	ok(change(SECRET_PASSWORD, SECRET_OFFER, SECOND), "ordered again");
	ok(!change(SECRET_PASSWORD, SECRET_TAKE, FIRST),
	    "the one before is given up: %s", w.why);
}

static void
test_ca(void)
{
	uint32_t id;

	start();
	change(SECRET_CA, SECRET_OFFER, FIRST);
	say_all();
	ok(takes(SECRET_CA, FIRST) && apply(&w.decision.command),
	    "a new CA, trusted by all: it signs");
	ok(w.state.secrets[SECRET_CA].fading, "the old one is trusted still");
	ok(!change(SECRET_CA, SECRET_OFFER, SECOND),
	    "no third one meanwhile: %s", w.why);
	for (id = 1; id <= 3; id++)
		report_of(id)->old_certificate = id == 3;
	say_all();
	is_int(decides(), DECIDE_NOTHING, "n3 has an old certificate");
	report_of(3)->old_certificate = false;
	pass_ms(60000);
	say(1);
	say(2);
	ok(wanted() != CMD_SECRET, "also when it is away");
	say(3);
	ok(decides() == DECIDE_PROPOSE && w.decision.command.type ==
	    CMD_SECRET && w.decision.command.u.secret.change ==
	    SECRET_SETTLE && apply(&w.decision.command) &&
	    !w.state.secrets[SECRET_CA].fading,
	    "every member has a new one: the old CA is over");
	ok(change(SECRET_CA, SECRET_OFFER, SECOND), "now a third one may come");
}

static void
test_key(void)
{
	const uint8_t old[32] = { 0 }, new[32] = { 9 }, other[32] = { 8 };
	struct member *member;

	start();
	member = member_of(3);
	ok(!change_key(3, KEY_OFFER, 9), "a key that nobody ordered: %s",
	    w.why);
	ok(change_key(3, KEY_ORDER, 0) && !change_key(3, KEY_ORDER, 0),
	    "ordered once: %s", w.why);
	ok(change_key(3, KEY_OFFER, 9), "offered");
	ok(state_key_is_known(member, old) && state_key_is_known(member, new)
	    && !state_key_is_known(member, other), "both are accepted");
	say_all();
	ok(decides() != DECIDE_PROPOSE, "its links show the old one still");
	report_of(3)->new_key = true;
	say_all();
	ok(decides() == DECIDE_PROPOSE && w.decision.command.type ==
	    CMD_MEMBER_KEY && apply(&w.decision.command),
	    "all of them show the new one");
	ok(!state_key_is_known(member, old) && state_key_is_known(member, new)
	    && member->key_ordered == 0, "it alone is accepted");
	ok(!state_key_is_revoked(&w.state, new) &&
	    !state_key_is_revoked(&w.state, other), "not revoked");
	ok(!change_key(3, KEY_TAKE, 0), "no key is none: %s", w.why);
}

/* Whoever is behind knows by them whom it must not believe. */
static void
test_revoked(void)
{
	struct command c = command_of(CMD_MEMBER_REMOVE);
	uint8_t key[32] = { 0 };
	unsigned i;

	start();
	for (i = 1; i <= REVOKED_MAX + 2; i++)
		if (!change_key(3, KEY_ORDER, 0) ||
		    !change_key(3, KEY_OFFER, (uint8_t)i) ||
		    !change_key(3, KEY_TAKE, (uint8_t)i))
			break;
	is_int(i, REVOKED_MAX + 3, "n3 gets one new key after another");
	for (i = 2; i <= REVOKED_MAX + 1; i++) {
		key[0] = (uint8_t)i;
		if (!state_key_is_revoked(&w.state, key))
			break;
	}
	is_int(i, REVOKED_MAX + 2, "the last keys of n3 are remembered");
	key[0] = 1;
	ok(!state_key_is_revoked(&w.state, key), "the oldest is not");
	key[0] = REVOKED_MAX + 2;
	ok(!state_key_is_revoked(&w.state, key), "nor is the one in force");
	member_of(3)->voter = false;
	c.u.member_id = 3;
	ok(apply(&c) && state_key_is_revoked(&w.state, key),
	    "once it is removed, it is: %s", w.why);
	c = command_of(CMD_MEMBER_ADD);
	strcpy(c.u.member.name, "n3");
	memcpy(c.u.member.key_hash, key, sizeof(key));
	ok(apply(&c) && !state_key_is_revoked(&w.state, key),
	    "until somebody comes with it by order");
}

static bool
invite(const char *name, uint8_t first, int64_t until_us)
{
	struct command c = command_of(CMD_INVITE);

	snprintf(c.u.invitation.name, sizeof(c.u.invitation.name), "%s",
	    name);
	c.u.invitation.key_hash[0] = first;
	c.u.invitation.until_us = until_us;
	return apply(&c);
}

static void
test_invitations(void)
{
	const uint8_t key[32] = { 7 }, other[32] = { 8 };
	const int64_t now = 1700000000000000, later = now + 3600000000;
	const struct invitation *one;
	unsigned i;
	char name[8];

	start();
	ok(!invite("n2", 7, later), "a member is not invited: %s", w.why);
	ok(invite("n4", 7, later), "a new one is");
	one = state_invitation(&w.state, "n4", key, now);
	ok(one != NULL && one->until_us == later, "by its key");
	ok(state_invitation(&w.state, "n4", other, now) == NULL &&
	    state_invitation(&w.state, "n5", key, now) == NULL,
	    "not by another, nor under another name");
	ok(state_invitation(&w.state, "n4", key, later) == NULL,
	    "and not for ever");
	ok(invite("n4", 8, later) &&
	    state_invitation(&w.state, "n4", key, now) == NULL &&
	    state_invitation(&w.state, "n4", other, now) != NULL,
	    "a second token takes the place of the first");
	add_member("n4", true);
	ok(state_invitation(&w.state, "n4", other, now) == NULL,
	    "whoever has joined is invited no more");
	for (i = 0; i < INVITATIONS_MAX; i++) {
		snprintf(name, sizeof(name), "m%u", i);
		invite(name, 7, i == 0 ? now : later);
	}
	ok(invite("m8", 7, later) &&
	    state_invitation(&w.state, "m8", key, now) != NULL,
	    "one that has run out makes room");
	ok(!invite("m9", 7, later), "else there is none: %s", w.why);
}

static void
test_new_ca_ends_invitations(void)
{
	const uint8_t key[32] = { 7 };
	const int64_t never = INT64_MAX;

	start();
	invite("n4", 7, never);
	change(SECRET_PASSWORD, SECRET_OFFER, FIRST);
	say_all();
	ok(takes(SECRET_PASSWORD, FIRST) && apply(&w.decision.command) &&
	    state_invitation(&w.state, "n4", key, 0) != NULL,
	    "a new password leaves a token alone");
	change(SECRET_CA, SECRET_OFFER, FIRST);
	say_all();
	ok(wanted() == CMD_INVITE && apply(&w.decision.command) &&
	    state_invitation(&w.state, "n4", key, 0) == NULL,
	    "a token ends before a new CA takes effect");
	say_all();
	ok(takes(SECRET_CA, FIRST) && apply(&w.decision.command) &&
	    invite("n4", 7, never), "then the CA does, and a token is made");
	say_all();
	ok(wanted() != CMD_INVITE, "and stays");
}

int
main(void)
{
	test_password();
	test_away();
	test_ca();
	test_key();
	test_revoked();
	test_invitations();
	test_new_ca_ends_invitations();
	return done_testing();
}
