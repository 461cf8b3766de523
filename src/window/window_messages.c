/*
 * window_messages.c - converts the window's requests to and from JSON.
 */
#include "window/window_messages.h"

WINDOW_MESSAGES(MESSAGE_DEFINE_TABLE)
WINDOW_MESSAGES(MESSAGE_DEFINE_CONVERSIONS)
