/*
 * ui_page.h - the copy of ui.html that is built into the program, and its
 * security policy.
 */
#ifndef FAILOVERD_UI_PAGE_H
#define FAILOVERD_UI_PAGE_H

#define UI_POLICY_MAX 512

/*
 * ui.html with the style sheet and the scripts of page/, NUL-terminated.  The
 * Makefile generates this array.
 */
extern const unsigned char ui_page_bytes[];

/*
 * Builds a Content-Security-Policy that allows only the script and the style
 * sheet in ui.html.
 */
void ui_page_policy(char policy[UI_POLICY_MAX]);

#endif
