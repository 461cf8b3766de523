/*
 * settings_test.c - the replicated settings: texts, bounds, rules.
 */
#include "core/settings.h"

#include "tap.h"

#ifdef MUTANTS
const char *mutant;
#endif

static char errmsg[ERRMSG_MAX];

static void
parses(const char *name, const char *text, int64_t want)
{
	int64_t value = -1;

	ok(settings_parse(name, text, &value, errmsg) == 0 && value == want,
	    "%s = \"%s\" is %lld", name, text, (long long)want);
}

static void
refuses(const char *name, const char *text, const char *want)
{
	int64_t value = -1;

	ok(settings_parse(name, text, &value, errmsg) == -1 && value == 0,
	    "%s = \"%s\" is refused", name, text);
	is_text(errmsg, want, "  with the reason");
}

static void
test_parse(void)
{
	parses("lease", "500ms", 500);
	parses("lease", "2s", 2000);
	parses("lease", "1min", 60000);
	parses("durability", "required", DURABILITY_REQUIRED);
	parses("durability", "preferred", DURABILITY_PREFERRED);
	parses("durability", "async", DURABILITY_ASYNC);
	parses("failover_wait", "seal", FAILOVER_WAIT_SEAL);
	parses("failover_wait", "lease", FAILOVER_WAIT_LEASE);
	parses("max_lag_bytes", "0", 0);
	parses("max_lag_bytes", "12B", 12);
	parses("max_lag_bytes", "16kB", 16384);
	parses("max_lag_bytes", "16MB", 16777216);
	parses("max_lag_bytes", "2GB", INT64_C(2147483648));
	parses("sync_standbys", "3", 3);
	parses("lease", "2 S", 2000);
	parses("slot_ttl", "1.5d", 129600000);
	parses("max_lag_bytes", "16m", 16777216);
	parses("lag_warn_time", "0", 0);
	parses("durability", "Async", DURABILITY_ASYNC);
	refuses("leas", "2s", "there is no setting \"leas\"");
	refuses("lease", "", "setting \"lease\" cannot be \"\"; expected a "
	    "time such as 500ms or 2s");
	refuses("lease", "2", "setting \"lease\" cannot be \"2\"; expected a "
	    "time such as 500ms or 2s");
	refuses("lease", "-2s", "setting \"lease\" cannot be \"-2s\"; expected "
	    "a time such as 500ms or 2s");
	refuses("lease", "2sx", "setting \"lease\" cannot be \"2sx\"; expected "
	    "a time such as 500ms or 2s");
	refuses("max_lag_bytes", "99999999999999999999", "setting "
	    "\"max_lag_bytes\" cannot be \"99999999999999999999\"; expected a "
	    "size such as 16MB");
	refuses("max_lag_bytes", "99999999999GB", "setting \"max_lag_bytes\" "
	    "cannot be \"99999999999GB\"; expected a size such as 16MB");
	refuses("durability", "1", "setting \"durability\" cannot be \"1\"; "
	    "expected auto, required, preferred or async");
	refuses("failover_wait", "soon", "setting \"failover_wait\" cannot be "
	    "\"soon\"; expected seal or lease");
	refuses("on_crash", "seal", "setting \"on_crash\" cannot be \"seal\"; "
	    "expected auto, restart or failover");
	refuses("sync_standbys", "2s", "setting \"sync_standbys\" cannot be "
	    "\"2s\"; expected auto or a whole number");
}

static void
test_bounds(void)
{
	struct settings s;
	int wrong = 0;

	settings_init(&s);
	SETTING_EACH(row) {
		if (row->unit == NULL)
			continue;
		wrong += settings_set(&s, row->name, row->min,
		    errmsg) != 0;
		wrong += settings_set(&s, row->name, row->max,
		    errmsg) != 0;
		wrong += settings_set(&s, row->name, row->min - 1,
		    errmsg) == 0;
		if (row->max < INT64_MAX)
			wrong += settings_set(&s, row->name,
			    row->max + 1, errmsg) == 0;
	}
	is_int(wrong, 0, "every setting takes its bounds and nothing beyond");
	settings_init(&s);
	ok(settings_set(&s, "lease", 1999, errmsg) == -1,
	    "a lease below two seconds is refused");
	is_text(errmsg, "setting \"lease\" must be between 2000 and 120000 "
	    "ms, not 1999", "  with the bounds");
	is_int(s.lease_ms, 5000, "  and changes nothing");
	ok(settings_set(&s, "nothing", 1, errmsg) == -1,
	    "an unknown one is refused");
}

static void
breaks(const char *name, int64_t value, const char *want)
{
	struct settings s;

	settings_init(&s);
	ok(settings_set(&s, name, value, errmsg) == 0 &&
	    settings_check(&s, errmsg) == -1, "%s = %lld breaks a rule", name,
	    (long long)value);
	is_text(errmsg, want, "  which it names");
}

static void
test_check(void)
{
	struct settings s;

	settings_init(&s);
	is_int(settings_check(&s, errmsg), 0, "the defaults keep the rules");
	s.detect_ms = 4000;
	s.lease_ms = 15000;
	s.hang_ms = 20000;
	is_int(settings_check(&s, errmsg), 0, "so does profile cloud");
	breaks("detect", 399, "detect (399 ms) must be at least two "
	    "heartbeats (200 ms)");
	breaks("detect", 5001, "lease (5000 ms) must not be shorter than "
	    "detect (5001 ms)");
	breaks("election", 599, "election (599 ms) must be at least three "
	    "heartbeats (200 ms)");
}

static void
test_format(void)
{
	char text[SETTING_TEXT_MAX];
	unsigned i = 0, wrong = 0;
	int64_t value;

	is_text(settings_format("detect", 1500, text), "1500ms", "a time");
	is_text(settings_format("lease", 5000, text), "5s", "seconds");
	is_text(settings_format("max_lag_bytes", 1048576, text), "1MB",
	    "a size");
	is_text(settings_format("max_lag_bytes", 1000, text), "1000B",
	    "an odd size");
	is_text(settings_format("durability", DURABILITY_ASYNC, text),
	    "async", "a word");
	SETTING_EACH(row) {
		int64_t values[3] = { row->def, row->min, row->max };
		int j;

		if (row->unit == NULL)
			continue;
		i++;
		for (j = 0; j < (row->max == INT64_MAX ? 2 : 3); j++)
			wrong += settings_parse(row->name, settings_format(
			    row->name, values[j], text), &value, errmsg) != 0
			    || value != values[j];
	}
	ok(wrong == 0 && i > 10, "what is printed is read again, %u settings",
	    i);
}

/* Every step of the way must be right, not only the end. */
static void
walks(struct settings now, const struct settings *wanted, const char *what)
{
	const struct setting_row *row;
	int steps = 0, wrong = 0;

	while ((row = settings_next_change(&now, wanted)) != NULL && steps++ < 20)
		wrong += settings_set(&now, row->name, setting_number(row,
		    wanted), errmsg) != 0 || settings_check(&now, errmsg) != 0;
	SETTING_EACH(other)
		wrong += setting_differs(other, &now, wanted);
	ok(row == NULL && wrong == 0, "%s, in %d steps", what, steps);
}

static void
test_next_change(void)
{
	struct settings lan, cloud;

	settings_init(&lan);
	cloud = lan;
	cloud.detect_ms = 8000;
	cloud.lease_ms = 15000;
	cloud.hang_ms = 20000;
	cloud.heartbeat_ms = 3000;
	cloud.election_ms = 10000;
	walks(lan, &cloud, "from short times to long ones");
	walks(cloud, &lan, "and back");
	ok(settings_next_change(&lan, &lan) == NULL,
	    "nothing to do");
	cloud = lan;
	cloud.detect_ms = 10;
	ok(settings_next_change(&lan, &cloud) == NULL,
	    "there is no way to what is wrong");
	cloud = lan;
	cloud.tls = (struct replication_tls){ .mode = SSLMODE_VERIFY_CA, .rootcert = "root.crt" };
	is_text(settings_next_change(&lan, &cloud)->name, SETTING_SSLROOTCERT,
	    "a stricter mode waits for its root certificate");
	is_text(settings_next_change(&cloud, &lan)->name, SETTING_SSLMODE,
	    "which outlasts it");
	lan.sync_standbys = 2;
	settings_init(&cloud);
	cloud.sync_site = SYNC_SITE_REMOTE;
	is_text(settings_next_change(&lan, &cloud)->name, "sync_standbys",
	    "remote commits begin last");
	is_text(settings_next_change(&cloud, &lan)->name, SETTING_SYNC_SITE,
	    "and end first");
}

static void
test_profiles(void)
{
	struct settings lan, cloud;

	settings_init(&lan);
	cloud = lan;
	is_int(settings_set_profile(&cloud, "cloud", errmsg), 0, "cloud");
	ok(cloud.detect_ms == 4000 && cloud.lease_ms == 15000 &&
	    cloud.hang_ms == 20000, "its times");
	is_int(settings_check(&cloud, errmsg), 0, "which are right");
	walks(lan, &cloud, "from the defaults to a profile");
	is_int(settings_set_profile(&cloud, "lan", errmsg), 0, "lan");
	ok(memcmp(&cloud, &lan, sizeof(lan)) == 0, "is the defaults");
	is_int(settings_set_profile(&cloud, "wan", errmsg), -1,
	    "there is no other");
}

static void
refuses_line(const char *name, const char *value, const char *want)
{
	struct settings s;

	settings_init(&s);
	ok(settings_set_line(&s, name, value, errmsg) == -1 &&
	    s.archive_command[0] == '\0', "%s = %.40s is refused", name,
	    value);
	is_text(errmsg, want, "  in words");
}

static void
test_lines(void)
{
	char long_one[SETTING_LINE_MAX + 2];
	struct settings s;

	settings_init(&s);
	is_text(s.archive_command, "", "a line is unset");
	is_int(settings_set_text(&s, "archive_command", "a %p %f 100%%",
	    errmsg), 0, "one that PostgreSQL takes");
	is_text(s.archive_command, "a %p %f 100%%",
	    "  is set");
	is_int(settings_set_text(&s, "Archive-Command", " 'cp %p /a/%f' ",
	    errmsg), 0, "a line in quotes");
	is_text(s.archive_command, "cp %p /a/%f", "  is what they hold");
	is_int(settings_set_text(&s, "detect", "2s", errmsg), 0, "and a number "
	    "by its text");
	is_int(s.detect_ms, 2000, "  too");
	is_text(setting_text(setting_named("archive_command"), &s, long_one),
	    s.archive_command, "they are listed");
	is_int(settings_set_text(&s, "detect", "", errmsg), -1,
	    "a number cannot be empty");
	is_int(settings_check(&s, errmsg), 0, "all of it is right");
	s.restore_command[0] = '\t';
	is_int(settings_check(&s, errmsg), -1, "and checked as a whole");
	refuses_line("archive_command", "cp %p /a/%r", "setting "
	    "\"archive_command\" contains \"%r\", which is not a valid "
	    "placeholder; write \"%\" as \"%%\"");
	refuses_line("archive_command", "cp %p 100%", "setting "
	    "\"archive_command\" contains \"%\", which is not a valid "
	    "placeholder; write \"%\" as \"%%\"");
	refuses_line("archive_command", "a\nb", "setting \"archive_command\" "
	    "must be one line, without control characters");
	memset(long_one, 'a', sizeof(long_one) - 1);
	long_one[sizeof(long_one) - 1] = '\0';
	refuses_line("archive_command", long_one, "setting "
	    "\"archive_command\" must not be longer than 1023 bytes; put the "
	    "command into a script");
	refuses_line("clone_command", "pgbackrest restore", "setting "
	    "\"clone_command\" is not a valid command: it must start with the "
	    "absolute path of a program, because no shell is used");
	is_int(settings_set_line(&s, "clone_command", "/bin/pgbackrest %",
	    errmsg), 0, "what no shell runs may have any \"%%\"");
	settings_init(&s);
	snprintf(s.archive_command, sizeof(s.archive_command), "%0720d%%p", 0);
	is_int(settings_check_commands(&s, 15, errmsg), 0, "a long command");
	strcat(s.archive_command, "%f");
	is_int(settings_check_commands(&s, 15, errmsg), -1,
	    "is refused if PostgreSQL 15 would cut it");
	is_int(settings_check_commands(&s, 16, errmsg), 0, "which 16 does not");
	refuses_line("colour", "red", "there is no setting \"colour\"");
}

int
main(void)
{
	test_lines();
	test_format();
	test_next_change();
	test_profiles();
	test_parse();
	test_bounds();
	test_check();
	is_text(durability_name(DURABILITY_ASYNC), "async", "a name");
	is_text(durability_name(99), "unknown", "no name");
	return done_testing();
}
