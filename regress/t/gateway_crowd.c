/*
 * gateway_crowd.c - poses as many gateways, which all send the same report.
 *
 *	gateway_crowd IP PORT PURPOSE SECRET COUNT REPORT
 *
 * It calls the agent COUNT times, prints how many calls were admitted, and keeps
 * those open.  Each call has another port in its report.
 */
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/json_text.h"
#include "net/secret_call.h"

#define CALLS_MAX 2000

static struct secret_dial dials[CALLS_MAX];
static bool is_admitted[CALLS_MAX];
static struct sockaddr_in address;
static struct secret_dial model;
static long wanted, begun, admitted;
static json_t *report;

static void
send_report(struct secret_dial *dial)
{
	char *line;

	json_object_set_new(report, "port", json_sprintf("%td", dial - dials));
	line = json_line(json_incref(report));
	secret_link_send(dial->link, line);
	free(line);
}

static void
call_next(void)
{
	if (begun == wanted) {
		printf("%ld admitted\n", admitted);
		(void)fflush(stdout);
		return;
	}
	dials[begun] = model;
	secret_dial(&dials[begun++], uv_default_loop(),
	    (struct sockaddr *)&address);
}

static void
take_message(struct secret_dial *dial, json_t *message)
{
	if (json_object_get(message, "signatures") == NULL)
		return;
	is_admitted[dial - dials] = true;
	admitted++;
	call_next();
}

static void
call_ended(struct secret_dial *dial, const char *reason)
{
	if (is_admitted[dial - dials])
		(void)fprintf(stderr, "a call has ended: %s\n", reason);
	else
		call_next();
}

static void
send_reports(uv_timer_t *timer)
{
	(void)timer;
	for (long i = 0; i < begun; i++)
		if (is_admitted[i] && dials[i].link != NULL)
			send_report(&dials[i]);
}

int
main(int argc, char **argv)
{
	uv_timer_t timer;

	if (argc != 7 ||
	    uv_ip4_addr(argv[1], (int)strtol(argv[2], NULL, 10), &address) !=
		0 ||
	    (wanted = strtol(argv[5], NULL, 10)) > CALLS_MAX ||
	    (report = json_loads(argv[6], 0, NULL)) == NULL)
		return 64;
	(void)signal(SIGPIPE, SIG_IGN);
	model = (struct secret_dial){
		.purpose = (enum secret_purpose)strtol(argv[3], NULL, 10),
		.secret = argv[4],
		.proved = send_report,
		.message = take_message,
		.ended = call_ended
	};
	uv_timer_init(uv_default_loop(), &timer);
	uv_timer_start(&timer, send_reports, 2000, 2000);
	call_next();
	return uv_run(uv_default_loop(), UV_RUN_DEFAULT);
}
