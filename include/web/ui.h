/*
 * ui.h - the web UI at /ui, and the JSON documents below /ui that it displays.
 *
 * The web UI is read-only.  It does no work and sends no requests to other
 * agents unless a browser requests it.
 */
#ifndef FAILOVERD_UI_H
#define FAILOVERD_UI_H

#include <microhttpd.h>

#include "lib/agent_parts.h"

struct ui;

struct ui_request {
	struct MHD_Connection *connection;
	const char *path;
	bool resumed;
	bool must_close; /* the connection must not be kept open */
};

/* Creates the web UI; parts must outlive it. */
struct ui *ui_new(const struct control_parts *parts);
/*
 * Answers requests that have waited too long for the coordinator, using what
 * this agent knows.
 */
void ui_turn(struct ui *ui);

bool ui_has_path(const char *path);
/*
 * Answers a request, or suspends its connection.  In the latter case the
 * function is called again when the connection is resumed.
 */
enum MHD_Result ui_answer(struct ui *ui, const struct ui_request *request);
/* Resumes all suspended connections before the HTTP server stops. */
void ui_release(struct ui *ui);

#endif
