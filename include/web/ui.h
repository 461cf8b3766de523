/*
 * ui.h - the page at /ui, and the JSON below it that it is drawn from.
 *
 * Read only.  It does nothing, and asks nobody, while no browser asks.
 */
#ifndef FAILOVERD_UI_H
#define FAILOVERD_UI_H

#include <microhttpd.h>
#include <stdbool.h>

#include "lib/agent_parts.h"

struct ui;

struct ui_request {
	struct MHD_Connection *connection;
	const char *path;
	bool resumed;
	bool crowded;		/* the connection must not be kept open */
};

/* parts must outlive it.  NULL: out of memory. */
struct ui *ui_new(const struct control_parts *parts);
/* Those who wait for a coordinator that does not answer get what is known. */
void	ui_turn(struct ui *ui);

bool	ui_has_path(const char *path);
/* Answers; or suspends the connection, and is called again when it is resumed. */
enum MHD_Result ui_answer(struct ui *ui, const struct ui_request *request);
/* Resumes every connection that waits: the server is about to end. */
void	ui_release(struct ui *ui);

#endif
