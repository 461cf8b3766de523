/*
 * reach_test.c - whether clients can reach a node: one agent's probes, how the
 * coordinator combines them, and the resulting decisions.
 */
#include "core/reach.h"

#include "cluster.h"

/* ---- on each agent ---- */

static struct reach_log reach;

/*
 * Probes the next node with the given answer; returns the number reported on.
 */
static uint32_t
look(uint8_t answer_2, uint8_t answer_3, bool calm)
{
	struct report_more more = { 0 };
	uint32_t id = reach_next(&reach, &w.state, 1);

	pass_ms(REACH_PROBE_MS);
	(void)reach_note(&reach, id, id == 2 ? answer_2 : answer_3, calm,
	    w.now);
	reach_fill_report(&reach, w.now, &more);
	return more.reach_count;
}

static uint8_t
told(uint32_t id)
{
	struct report_more more = { 0 };
	uint32_t i;

	reach_fill_report(&reach, w.now, &more);
	for (i = 0; i < more.reach_count; i++)
		if (more.reaches[i].member_id == id)
			return more.reaches[i].reach;
	return REACH_UNKNOWN;
}

static void
looks(int count, uint8_t answer_2, uint8_t answer_3, bool calm)
{
	while (count-- > 0)
		(void)look(answer_2, answer_3, calm);
}

static void
test_looks(void)
{
	cluster_start(3);
	memset(&reach, 0, sizeof(reach));
	is_int(reach_next(&reach, &w.state, 1), 2, "the first of the others");
	is_int(look(PORT_ANSWERS, PORT_ANSWERS, true), 1, "one at a time");
	is_int(reach_next(&reach, &w.state, 1), 3, "then the next");
	looks(1, PORT_ANSWERS, PORT_ANSWERS, true);
	is_int(told(2), REACH_ANSWERS, "n2 answers");
	is_int(told(3), REACH_ANSWERS, "n3 answers");

	is_int(reach_pause_ms(&reach), REACH_CALM_MS, "now and then");
	looks(2, PORT_ANSWERS, PORT_SILENT, true);
	is_int(told(3), REACH_ANSWERS, "one look in vain says nothing");
	is_int(reach_pause_ms(&reach), REACH_DOUBT_MS, "the next comes soon");
	is_int(reach_next(&reach, &w.state, 1), 2, "at another one");
	looks(1, PORT_ANSWERS, PORT_SILENT, true);
	is_int(reach_next(&reach, &w.state, 1), 3, "then at it once more");
	looks(1, PORT_ANSWERS, PORT_SILENT, true);
	is_int(told(3), REACH_NOT, "n2 answered meanwhile: it is not us");
	is_int(reach_pause_ms(&reach), REACH_CALM_MS, "and all is known");
	looks(6, PORT_SILENT, PORT_SILENT, true);
	is_int(told(3), REACH_NOT, "which stays so when nobody answers");
	is_int(told(2), REACH_BLIND, "n2 may be all right then");
	looks(2, PORT_SILENT, PORT_ANSWERS, true);
	is_int(told(3), REACH_ANSWERS, "one answer is enough");

	looks(4, PORT_ANSWERS, PORT_ANSWERS, true);
	looks(9, PORT_REFUSED, PORT_ANSWERS, false);
	is_int(told(2), REACH_ANSWERS,
	    "no silence counts while a primary is missing");
	looks(6, PORT_NOT_TRIED, PORT_ANSWERS, true);
	is_int(told(2), REACH_ANSWERS, "nor what this host could not ask");
	looks(6, PORT_REFUSED, PORT_ANSWERS, true);
	is_int(told(2), REACH_NOT, "else it does");
	looks(2, PORT_ANSWERS, PORT_ANSWERS, false);
	is_int(told(2), REACH_ANSWERS, "an answer counts at any time");
	pass_ms(REACH_FADES_MS);
	is_int(told(2), REACH_UNKNOWN, "but not for ever");
	looks(2, PORT_ANSWERS, PORT_ANSWERS, true);
	remove_member(3);
	w.state.member_count = 2; /* as if n3 had already left */
	looks(2, PORT_ANSWERS, PORT_ANSWERS, true);
	is_int(told(3), REACH_UNKNOWN, "who is no member is forgotten");
}

/* ---- on the coordinator ---- */

static void
sees(uint32_t who, uint32_t whom, uint8_t how)
{
	struct report_more *more = &report_of(who)->more;
	uint32_t i;

	for (i = 0; i < more->reach_count; i++)
		if (more->reaches[i].member_id == whom)
			break;
	if (i == more->reach_count)
		more->reach_count++;
	more->reaches[i].member_id = whom;
	more->reaches[i].reach = how;
	say(who);
}

static bool
given(uint32_t id)
{
	return reach_is_given(&w.state, &w.view, id, w.now);
}

static void
refuse_clients(uint32_t id)
{
	report_of(id)->more.clients = CLIENTS_REFUSED;
	snprintf(report_of(id)->more.clients_error, TEXT_MAX_LEN,
	    "58P01: no such library");
	say(id);
}

static void
test_verdict(void)
{
	char text[TEXT_MAX_LEN + 1];

	cluster_start(3);
	ok(given(2) && given(3), "nothing is known: clients get in");
	sees(1, 2, REACH_BLIND);
	sees(3, 2, REACH_BLIND);
	ok(given(2), "those that reach nobody say nothing");
	sees(3, 2, REACH_NOT);
	ok(!given(2), "one that reaches others does");
	is_text(reach_problem(&w.state, &w.view, 2, w.now, text),
	    "its PostgreSQL at 10.0.0.1:5432 is unreachable from n3", "why");
	sees(2, 2, REACH_ANSWERS);
	ok(!given(2), "its own word is none");
	sees(1, 2, REACH_ANSWERS);
	ok(given(2), "one answer outweighs that");
	is_text(reach_problem(&w.state, &w.view, 2, w.now, text), "",
	    "nothing is said then");
	fall_silent(1, 5000);
	ok(!given(2), "but not of one that is silent by now");
	refuse_clients(3);
	ok(!given(3), "one that lets no client in");
	is_text(reach_problem(&w.state, &w.view, 3, w.now, text),
	    "its PostgreSQL refuses clients: 58P01: no such library", "why");
	ok(reach_port_answers(&w.state, &w.view, 3, w.now),
	    "has a port all the same");
}

static void
test_suspect(void)
{
	cluster_start(3);
	memset(&reach, 0, sizeof(reach));
	looks(2, PORT_ANSWERS, PORT_ANSWERS, true);
	pass_ms(REACH_PROBE_MS);
	say_all();
	is_int(reach_suspect(&reach, &w.state, &w.view, w.now), 0,
	    "nobody has a doubt");
	sees(2, 3, REACH_NOT);
	is_int(reach_suspect(&reach, &w.state, &w.view, w.now), 3,
	    "another one does not reach it");
	is_int(reach_pause_ms(&reach), REACH_DOUBT_MS, "  it is looked at");
	is_int(reach_next(&reach, &w.state, 1), 3, "  before all others");
	(void)reach_note(&reach, 3, PORT_ANSWERS, true, w.now);
	is_int(reach_suspect(&reach, &w.state, &w.view, w.now), 0,
	    "  once, and not without end");

	looks(6, PORT_ANSWERS, PORT_REFUSED, true);
	is_int(told(3), REACH_NOT, "n3 was not running");
	report_of(3)->pg_state = PG_STARTING;
	say_all();
	pass_ms(100);
	be_well_all();
	is_int(reach_suspect(&reach, &w.state, &w.view, w.now), 3,
	    "  it is probed as soon as it runs");

	looks(4, PORT_ANSWERS, PORT_ANSWERS, true);
	pass_ms(REACH_PROBE_MS);
	reach_note_primary(&reach, 3, false, w.now);
	is_int(reach_pause_ms(&reach), REACH_CALM_MS,
	    "a standby that streams probes the primary in its turn");
	reach_note_primary(&reach, 3, true, w.now);
	is_int(reach_pause_ms(&reach), REACH_DOUBT_MS,
	    "  and at once when its stream has ended");
	is_int(reach_next(&reach, &w.state, 1), 3, "  before all others");

	looks(4, PORT_ANSWERS, PORT_SILENT, true);
	is_int(reach_pause_ms(&reach), REACH_DOUBT_MS,
	    "an unreachable primary is probed all the time");
	looks(2, PORT_ANSWERS, PORT_ANSWERS, true);
	is_int(reach_pause_ms(&reach), REACH_CALM_MS, "  until it answers");
}

/* ---- the resulting decisions ---- */

static void
hide(uint32_t id)
{
	sees(1, id, REACH_NOT);
	sees(5 - id, id, REACH_NOT);
	sees(id, 5 - id, REACH_ANSWERS);
}

/* Loses n1 and seals both standbys; n2 has `more` bytes more WAL than n3. */
static void
fail(uint64_t more)
{
	primary_dies();
	ok(carry_out(CMD_SEAL), "a seal");
	new_phase();
	keep_seal(2, 1, HERE + more);
	keep_seal(3, 1, HERE);
}

static void
test_ranks(void)
{
	cluster_start(3);
	hide(2);
	fail(0);
	is_int(wanted(), CMD_PROMOTE, "two that have all");
	is_int(w.decision.command.u.promote.primary_id, 3,
	    "the one that clients can reach");
	ok(strstr(w.trace.text,
	       "above the next by rule 2: clients can reach it, as far as is "
	       "known\n") != NULL,
	    "  by rule 2");
	ok(strstr(w.trace.text,
	       "  its PostgreSQL at 10.0.0.1:5432 is unreachable from n1, "
	       "n3\n") != NULL,
	    "  with the reason");

	cluster_start(3);
	sees(1, 2, REACH_BLIND);
	sees(3, 2, REACH_BLIND);
	fail(0);
	is_int(wanted(), CMD_PROMOTE, "a cut that makes the others blind");
	is_int(w.decision.command.u.promote.primary_id, 2,
	    "does not throw a good one out");

	cluster_start(3);
	sees(1, 2, REACH_NOT);
	sees(1, 3, REACH_NOT);
	sees(2, 3, REACH_NOT);
	sees(3, 2, REACH_NOT);
	fail(0);
	is_int(wanted(), CMD_PROMOTE, "when nobody can be reached");
	is_int(w.decision.command.u.promote.primary_id, 2,
	    "it decides nothing");

	cluster_start(3);
	hide(2);
	start_job(JOB_FAILOVER, JOB_STEP_SEAL, 2, false);
	fail(0);
	is_int(wanted(), CMD_PROMOTE, "one that the operator names");
	is_int(w.decision.command.u.promote.primary_id, 2, "is taken");
}

/* Only n2 may have the last acknowledged commits. */
static void
test_fetched(void)
{
	cluster_start(3);
	refuse_clients(2);
	fail(0x100);
	is_int(wanted(), CMD_FETCH, "it has more, and sends it");
	is_int(w.decision.command.u.fetch.target_id, 3, "to n3");
	is_int(w.decision.command.u.fetch.source_id, 2, "from n2");
	ok(strstr(w.trace.text,
	       "n2 has more WAL but clients cannot reach it -> n3 fetches the "
	       "rest from it first\n") != NULL,
	    "why");
	apply(&w.decision.command);
	/* n3 has withdrawn its position while it fetches WAL. */
	report_of(3)->has_position = false;
	report_of(3)->order_index = w.state.fetch.index;
	report_of(3)->order_result = ORDER_RUNNING;
	say(3);
	pass_ms(400);
	say(2);
	say(3);
	is_int(wanted(), CMD_NONE, "which is waited for");
	keep_seal(3, 1, HERE + 0x100);
	is_int(wanted(), CMD_PROMOTE, "then there are two that have all");
	is_int(w.decision.command.u.promote.primary_id, 3, "n3 is taken");

	keep_seal(3, 1, HERE);
	pass_ms(1000);
	say(2);
	say(3);
	is_int(wanted(), CMD_FETCH, "in vain: it is tried again");
	pass_ms(5000);
	say(2);
	say(3);
	is_int(wanted(), CMD_PROMOTE, "but not for ever");
	is_int(w.decision.command.u.promote.primary_id, 2,
	    "better one that clients cannot reach than none");
}

static void
test_not_fetched(void)
{
	cluster_start(3);
	hide(2);
	fail(0x100);
	is_int(wanted(), CMD_PROMOTE, "nobody gets anything from its port");
	is_int(w.decision.command.u.promote.primary_id, 2,
	    "what was acknowledged goes before who can be reached");

	cluster_start(3);
	hide(2);
	sync_begin(1, 3, 0);
	sync_done();
	fail(0x100);
	/* The old primary proves nothing here. */
	ok(w.state.covers[0].count == 1, "where n3 alone acknowledged");
	is_int(wanted(), CMD_PROMOTE, "  what n2 has more was not");
	is_int(w.decision.command.u.promote.primary_id, 3, "  so it is n3");
	ok(strstr(w.trace.text,
	       "n2 has more WAL but is unreachable for clients; the promotion "
	       "rule is met without that node\n") != NULL,
	    "  why");
}

static void
test_calm_times(void)
{
	uint32_t i;

	cluster_start(3);
	pass_ms(20000);
	say_all();
	report_of(2)->receive_lsn = LSN(HERE + 8);
	say(2);
	is_int(decide_successor(&w.input), 2, "a switchover goes to the best");
	is_int(wanted(), CMD_NONE, "the list is as it should be");
	hide(2);
	is_int(decide_successor(&w.input), 3, "that clients can reach");
	is_int(wanted(), CMD_SYNC_BEGIN, "and the others hold all without it");
	ok(w.decision.command.u.sync_begin.list.count == 1 &&
		w.decision.command.u.sync_begin.list.names[0].member_id == 3,
	    "  n3 alone acknowledges");
	hide(3);
	sees(2, 3, REACH_NOT);
	sees(3, 2, REACH_NOT);
	is_int(decide_successor(&w.input), 2, "or to the best of them all");
	is_int(wanted(), CMD_NONE, "and both acknowledge");

	cluster_start(3);
	report_of(2)->pg_state = PG_STOPPED;
	say(2);
	hide(2);
	report_of(2)->pg_state = PG_RUNNING;
	for (i = 0; i < 3; i++) {
		say_all();
		ok(reach_is_settled(&w.state, &w.view, 2, w.now) == (i < 2),
		    "%u ms after its start, nobody may have looked since",
		    i * 5000);
		pass_ms(5000);
	}
}

/* ---- the primary ---- */

/* Sets up an established primary, and what n2 and n3 report about its port. */
static void
primary_is_seen(uint8_t by_2, uint8_t by_3)
{
	cluster_start(3);
	pass_ms(20000);
	say_all();
	sees(2, 3, REACH_ANSWERS);
	sees(3, 2, REACH_ANSWERS);
	sees(2, 1, by_2);
	sees(3, 1, by_3);
}

/* Makes the primary write WAL that does not reach the standbys for ms. */
static void
streams_stop(int64_t ms)
{
	report_of(1)->flush_lsn = LSN(HERE + 0x1000);
	say_all();
	pass_ms(ms);
	say_all();
}

static void
have_backlogs(void)
{
	for (uint32_t id = 2; id <= 3; id++) {
		report_of(id)->receiver_streaming = false;
		report_of(id)->replay_lsn.value -= 2U << 20U;
	}
}

static void
test_primary(void)
{
	primary_is_seen(REACH_ANSWERS, REACH_ANSWERS);
	is_int(wanted(), CMD_NONE, "the primary is reached");
	primary_is_seen(REACH_NOT, REACH_ANSWERS);
	is_int(wanted(), CMD_NONE, "one does not reach it");
	primary_is_seen(REACH_NOT, REACH_UNKNOWN);
	is_int(wanted(), CMD_NONE,
	    "one does not, and the other has not looked");
	primary_is_seen(REACH_UNKNOWN, REACH_NOT);
	is_int(wanted(), CMD_NONE,
	    "nor if it is the other way round, where the successor would be "
	    "reached");
	primary_is_seen(REACH_BLIND, REACH_BLIND);
	is_int(wanted(), CMD_NONE, "both reach nobody");
	primary_is_seen(REACH_NOT, REACH_NOT);
	is_int(wanted(), CMD_JOB_START, "nobody reaches it but one another");
	is_int(w.decision.command.u.job.kind, JOB_SWITCHOVER, "a switchover");
	ok(strstr(w.trace.text,
	       "clients cannot reach primary n1: its PostgreSQL at ") != NULL &&
		strstr(w.trace.text, " is unreachable from n2, n3\n") != NULL,
	    "  and why");

	sees(2, 3, REACH_NOT);
	sees(3, 2, REACH_NOT);
	is_int(wanted(), CMD_NONE, "nobody reaches anybody");
	ok(strstr(w.trace.text,
	       "-> no action: no reachable standby can take over\n") != NULL,
	    "  and that is said");

	primary_is_seen(REACH_NOT, REACH_NOT);
	pause_until(w.input.time_us + 1000000);
	is_int(wanted(), CMD_NONE, "failover is paused");
	view_see_steps(&w.view, &w.state, w.now);
	pause_until(0);
	view_see_steps(&w.view, &w.state, w.now);
	is_int(wanted(), CMD_NONE, "after the pause a fresh probe comes first");
	w.view.pause_changed = monotime_add_ms(w.now, -5000);
	is_int(wanted(), CMD_JOB_START, "  and decides");

	/* The primary has just taken over from another node. */
	primary_is_seen(REACH_NOT, REACH_NOT);
	w.state.reigns[0].record.cause = CAUSE_SILENCE;
	w.input.phase_since = monotime_add_ms(w.now, -14000);
	is_int(wanted(), CMD_NONE, "it leads for a moment only");
	w.input.phase_since = monotime_add_ms(w.now, -16000);
	is_int(wanted(), CMD_JOB_START, "not for ever");
}

static void
test_primary_beside_jobs(void)
{
	primary_is_seen(REACH_NOT, REACH_NOT);
	start_job(JOB_CLONE, JOB_STEP_SSH, 0, false);
	is_int(wanted(), CMD_SEAL, "beside a clone there is a failover");

	primary_is_seen(REACH_NOT, REACH_NOT);
	start_job(JOB_RESTORE, JOB_STEP_PREPARE, 2, false);
	ok(carry_out(CMD_JOB_END), "other planned work is abandoned");
	is_int(wanted(), CMD_JOB_START, "  for a switchover");

	primary_is_seen(REACH_NOT, REACH_NOT);
	start_job(JOB_SWITCHOVER, JOB_STEP_PREPARE, 2, false);
	is_int(wanted(), CMD_NONE, "a switchover is the repair, and goes on");
}

static void
test_primary_cut(void)
{
	primary_is_seen(REACH_ANSWERS, REACH_ANSWERS);
	prefer_standbys();
	streams_stop(4000);
	is_int(wanted(), CMD_NONE, "no stream goes on: it may be its port");
	sees(2, 1, REACH_NOT);
	sees(3, 1, REACH_NOT);
	is_int(wanted(), CMD_SEAL, "it is: nobody can be handed its last WAL");
	primary_is_seen(REACH_NOT, REACH_ANSWERS);
	streams_stop(4000);
	is_int(wanted(), CMD_SEAL,
	    "one finds it shut, and the other has lost its stream");
	ok(strstr(w.trace.text, "its PostgreSQL at ") != NULL &&
		strstr(w.trace.text, " is unreachable from n2\n") != NULL,
	    "  and why");
	primary_is_seen(REACH_ANSWERS, REACH_ANSWERS);
	streams_stop(11000);
	is_int(wanted(), CMD_SYNC_BEGIN, "it is not: commits go on alone");
	primary_is_seen(REACH_ANSWERS, REACH_ANSWERS);
	report_of(2)->primary_silence_ms = 1000;
	report_of(3)->primary_silence_ms = 1000;
	streams_stop(4000);
	is_int(wanted(), CMD_SYNC_BEGIN, "nor where the links are cut");
	primary_is_seen(REACH_ANSWERS, REACH_ANSWERS);
	report_of(2)->primary_port = PORT_ANSWERS;
	streams_stop(4000);
	is_int(wanted(), CMD_SYNC_BEGIN,
	    "and at once where one gets an answer");
	primary_is_seen(REACH_ANSWERS, REACH_ANSWERS);
	have_backlogs();
	streams_stop(4000);
	is_int(wanted(), CMD_SYNC_BEGIN,
	    "... or where they have WAL to replay before they can ask");
	primary_is_seen(REACH_BLIND, REACH_BLIND);
	have_backlogs();
	streams_stop(4000);
	ok(reach_is_in_doubt(&w.state, &w.view, w.now),
	    "... unless their agents get no answer");

	primary_is_seen(REACH_BLIND, REACH_ANSWERS);
	w.state.members[2].has_data = false;
	report_of(3)->pg_role = PG_ROLE_UNKNOWN;
	streams_stop(19000);
	ok(reach_is_in_doubt(&w.state, &w.view, w.now),
	    "a witness gets the time to confirm what the standby has found");
	streams_stop(2000);
	ok(!reach_is_in_doubt(&w.state, &w.view, w.now), "  but no more");
}

int
main(void)
{
#ifdef MUTANTS
	mutant = getenv("MUTANT");
#endif
	test_looks();
	test_verdict();
	test_suspect();
	test_ranks();
	test_fetched();
	test_not_fetched();
	test_calm_times();
	test_primary();
	test_primary_beside_jobs();
	test_primary_cut();
	return done_testing();
}
