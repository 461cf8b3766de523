/*
 * released_text_test.c - the sentences of released programs are understood.
 */
#include "core/released_text.h"

#include "core/state_job.h"
#include "tap.h"

int
main(void)
{
	static const struct job invited = { .args = "{\"token\":true}" };
	static const struct job observed = {
		.args = "{\"host\":\"token\",\"observe\":true}"
	};
	char type[64] = "", key[128] = "";
	const char *hint = "Run failoverctl add-witness a --accept-host-key x";
	size_t len;

	ok(released_host_key("unknown host \"a\": it shows the ED25519 key "
			     "SHA256:x; if this key is correct, run "
			     "\"failoverctl clone-standby a --accept-host-key "
			     "SHA256:x\"",
	       type, key),
	    "an unknown host");
	is_text(type, "ED25519", "the type of its key");
	is_text(key, "SHA256:x", "and the fingerprint");
	ok(!released_host_key("unknown host \"a\"", type, key), "no key");
	ok(released_host_command(hint, &len) == hint + 4 && len == 25,
	    "the command that accepts it");
	ok(released_host_command("Run failoverctl status", &len) == NULL,
	    "and no other");
	is_text(released_copy_notes("the copy is ready; a; b"), "; a; b",
	    "the notes on a copy");
	ok(released_copy_notes("failed; a") == NULL, "but not on a failure");
	ok(released_plan_length("plan; nothing was changed") == 4 &&
		released_plan_length("plan\nnothing was changed") == 4 &&
		released_plan_length("plan") == 4,
	    "the plan of a dry run");
	is_int(released_cause_length("gone; it has to be cloned again"), 4,
	    "the cause of a clone");
	ok(job_has_token(&invited) && !job_observes(&invited) &&
		job_observes(&observed) && !job_has_token(&observed),
	    "the arguments of clones");
	return done_testing();
}
