/*
 * offered_tls_test.c - replication_sslmode=auto follows the members' certificates,
 * and a mode that the operator has given stays.
 */
#include "cluster.h"
#include "core/offered_tls.h"

#define HOUR 500000

static void
configure(const char *text)
{
	struct settings wanted = w.state.settings;
	const struct setting_row *row;
	char errmsg[ERRMSG_MAX];

	(void)settings_set_text(&wanted, SETTING_SSLMODE, text, errmsg);
	for (int i = 0; i < 2 &&
	     (row = settings_next_change(&w.state.settings, &wanted)) != NULL;
	     i++) {
		struct command command = command_of(CMD_SETTING);

		command_set_setting(&command, row, &w.state.settings, &wanted);
		if (command.type == CMD_SETTING &&
		    strcmp(command.u.setting.line, "auto") == 0)
			return; /* A released agent would ignore that entry. */
		apply(&command);
	}
}

/* Lets the third node report that offer, and returns the members' mode. */
static const char *
mode_with(uint8_t mode, bool is_unknown)
{
	report_of(1)->more.tls.mode = SSLMODE_VERIFY_FULL;
	report_of(2)->more.tls.mode = SSLMODE_VERIFY_FULL;
	report_of(3)->more.tls = (struct report_tls){ mode, is_unknown, HOUR };
	say_all();
	(void)carry_out(CMD_SECTION);
	return sslmode_name(replication_tls_mode(&w.state.settings.tls));
}

static bool
uses_ca(void)
{
	return replication_tls_uses_server_ca(&w.state.settings.tls);
}

static void
test_auto(void)
{
	cluster_start(3);
	w.state.level = LEVEL_RECOVERY;
	is_text(mode_with(SSLMODE_PREFER, false), "prefer", "an older agent");
	is_text(mode_with(SSLMODE_PREFER, true), "prefer",
	    "a server that is down");
	is_text(mode_with(SSLMODE_REQUIRE, false), "require",
	    "a certificate of the user's");
	ok(!uses_ca(), "which the server CA cannot verify");
	is_text(mode_with(SSLMODE_VERIFY_FULL, false), "verify-full",
	    "the cluster's certificates");
	ok(uses_ca(), "with the server CA");
	is_text(mode_with(SSLMODE_PREFER, true), "verify-full",
	    "a failure lowers nothing");
	report_of(1)->more.tls.hour = HOUR - 13;
	is_text(mode_with(SSLMODE_VERIFY_FULL, false), "require",
	    "a clock that is far behind verifies by channel binding");
	report_of(1)->more.tls.hour = HOUR + 12;
	is_text(mode_with(SSLMODE_VERIFY_FULL, false), "verify-full",
	    "a time zone's worth does no harm");
	is_text(mode_with(SSLMODE_PREFER, false), "prefer",
	    "ssl = off ends encryption");
}

static void
test_given(void)
{
	static const char *const values[] = { "auto", "prefer", "verify-full" };
	static uint8_t bytes[SNAPSHOT_MAX];
	static struct state read;
	char errmsg[ERRMSG_MAX], text[SETTING_TEXT_MAX];

	(void)mode_with(SSLMODE_VERIFY_FULL, false);
	configure("prefer");
	is_text(mode_with(SSLMODE_VERIFY_FULL, false), "prefer",
	    "a given prefer stays");
	configure("verify-full");
	(void)mode_with(SSLMODE_REQUIRE, false);
	ok(uses_ca(), "a given verify-full keeps the server CA");
	set_line(SETTING_SSLROOTCERT, "/etc/root.crt");
	ok(!uses_ca(), "unless a root certificate is given");
	for (size_t i = 0; i < 9; i++) {
		struct buf buf;

		configure(values[i / 3]);
		configure(values[i % 3]);
		buf_init(&buf, bytes, sizeof(bytes));
		state_encode(&w.state, &buf);
		ok(state_decode_at(&read, LEVEL_NEWEST,
		       &(struct reader){ .data = bytes, .size = buf.len },
		       errmsg) == 0 &&
			read.settings.tls.is_given ==
			    w.state.settings.tls.is_given &&
			strcmp(setting_text(setting_named(SETTING_SSLMODE),
				   &read.settings, text),
			    values[i % 3]) == 0,
		    "from %s to %s, and through a snapshot", values[i / 3],
		    values[i % 3]);
	}
}

int
main(void)
{
	test_auto();
	test_given();
	return done_testing();
}
