/*
 * primary_health_test.c - when the primary is healthy, and if not, why.
 */
#include "core/primary_health.h"

#include "cluster.h"

static enum primary_health
health(void)
{
	return primary_health(&w.state, &w.view, w.now);
}

static void
test_report(void)
{
	cluster_start(3);
	is_int(health(), PRIMARY_HEALTHY, "heard, read-write and leased: well");
	report_of(1)->gated = true;
	say(1);
	is_int(health(), PRIMARY_GATED, "not behind the restart gate");
	report_of(1)->lease_epoch++;
	say(1);
	is_int(health(), PRIMARY_NO_LEASE, "nor with another epoch's lease");
	be_well(1);
	report_of(1)->pg_role = PG_ROLE_STANDBY;
	say(1);
	is_int(health(), PRIMARY_NOT_WRITING, "nor read-only");
	primary_dies();
	is_int(health(), PRIMARY_NOT_WRITING, "a death counts at once");
}

static void
test_silence(void)
{
	cluster_start(3);
	fall_silent(1, w.state.settings.detect_ms - 1);
	is_int(health(), PRIMARY_HEALTHY, "late is not lost");
	pass_ms(1);
	is_int(health(), PRIMARY_NOT_REPORTING, "silent for `detect` is");

	cluster_start(3);
	fall_silent(1, 800);
	w.view.detect_ms = 800;
	is_int(health(), PRIMARY_HEALTHY,
	    "sooner not by the coordinator alone");
	report_of(2)->primary_silence_ms = 800;
	report_of(3)->primary_silence_ms = 800;
	fall_silent(1, 0);
	ok(liveness_of(&w.state, &w.view, 1, w.now) == LIVENESS_LATE &&
		health() == PRIMARY_NOT_REPORTING,
	    "but when a majority misses it");

	cluster_start(3);
	view_reset(&w.view, w.now);
	is_int(health(), PRIMARY_NOT_REPORTING, "never heard is not well");
}

static void
test_phases(void)
{
	cluster_start(3);
	seal(2);
	is_int(health(), PRIMARY_NONE, "a sealed epoch has no primary");
	promote(2, 2, 1, 3, 0);
	be_well_all();
	is_int(health(), PRIMARY_PROMOTING, "the next is none when chosen");
	opened(2, HERE);
	is_int(health(), PRIMARY_HEALTHY, "but when its epoch is open");
	state_init(&w.state);
	is_int(health(), PRIMARY_NONE, "before init there is none");
}

int
main(void)
{
	test_report();
	test_silence();
	test_phases();
	return done_testing();
}
