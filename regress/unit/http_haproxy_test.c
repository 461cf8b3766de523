/*
 * http_haproxy_test.c - tests when 503 becomes 404, and which nodes are
 * reported as unknown to HAProxy.
 */
#include "../../src/web/http_haproxy.h"

#include <string.h>

#include "tap.h"

static monotime_t
at(int64_t time_ms)
{
	return monotime_add_ms((monotime_t){ 1 }, time_ms);
}

static void
test_codes(void)
{
	static const struct {
		int64_t time_ms, detect_ms;
		enum http_path path;
		int code, sent;
		const char *what;
	} steps[] = {
		{ 1999, 500, HTTP_PRIMARY, 503, 404, "just after the start" },
		{ 2000, 1500, HTTP_PRIMARY, 503, 503, "two seconds later" },
		{ 9000, 1500, HTTP_PRIMARY, 200, 200, "200 stays" },
		{ 9001, 1500, HTTP_PRIMARY, 400, 400, "400 stays" },
		{ 9002, 1500, HTTP_REPLICA, 503, 503, "another path" },
		{ 10999, 1500, HTTP_PRIMARY, 503, 404, "just after a 200" },
		{ 11000, 1500, HTTP_PRIMARY, 503, 503, "404 extends nothing" },
		{ 14000, 4000, HTTP_PRIMARY, 503, 404, "longer in a cloud" },
	};
	struct http_haproxy haproxy = { .started = at(0) };
	size_t i;

	for (i = 0; i < sizeof(steps) / sizeof(steps[0]); i++)
		is_int(http_haproxy_code(&haproxy, steps[i].path, steps[i].code,
			   steps[i].detect_ms, at(steps[i].time_ms)),
		    steps[i].sent, steps[i].what);
}

static void
test_gaps(void)
{
	static const struct state state = { .member_count = 4,
		.members = {
		    { .id = 1,
			.name = "n1",
			.has_data = true,
			.phase = MEMBER_READY },
		    { .id = 2,
			.name = "n2",
			.has_data = true,
			.phase = MEMBER_READY },
		    { .id = 3, .name = "witness", .phase = MEMBER_READY },
		    { .id = 4,
			.name = "n4",
			.has_data = true,
			.phase = MEMBER_CLONING },
		} };
	struct http_haproxy haproxy = { 0 };
	struct report_haproxy report;
	char address[32];
	int i;

	http_haproxy_note_gaps(&haproxy, &state, "10.0.0.50", "n2,n1,gone",
	    at(0));
	http_haproxy_report(&haproxy, at(0), &report);
	is_int(report.gap_count, 0, "a witness and a clone are not missed");
	for (i = 0; i < 2; i++)
		http_haproxy_note_gaps(&haproxy, &state, "10.0.0.50",
		    "n1,n22,,n", at(0));
	http_haproxy_report(&haproxy, at(0), &report);
	is_int(report.gap_count, 1, "a missing node is noted once");
	is_int(report.gaps[0].member_id, 2, "... by its whole name");
	for (i = 0; i < 100; i++) {
		(void)snprintf(address, sizeof(address), "10.0.1.%d", i);
		http_haproxy_note_gaps(&haproxy, &state, address, "n1", at(1));
	}
	http_haproxy_report(&haproxy, at(1), &report);
	is_int(report.gap_count, HAPROXY_GAPS_MAX, "many hosts fill the table");
	is_text(report.gaps[0].address, "10.0.0.50", "... and displace nobody");
	http_haproxy_report(&haproxy, at(3001), &report);
	is_int(report.gap_count, 0, "a silent HAProxy is forgotten");
}

int
main(void)
{
	test_codes();
	test_gaps();
	return done_testing();
}
