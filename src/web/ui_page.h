/*
 * ui_page.h - ui.html as a part of the program, and what it is allowed to do.
 */
#ifndef FAILOVERD_UI_PAGE_H
#define FAILOVERD_UI_PAGE_H

#define UI_POLICY_MAX	512

/* Ends with a NUL; make writes it. */
extern const unsigned char ui_page_bytes[];

/* The Content-Security-Policy under which its script and style, alone, work. */
void	ui_page_policy(char policy[UI_POLICY_MAX]);

#endif
