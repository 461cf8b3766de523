/*
 * clone_job.c - converts the messages of a clone to and from JSON.
 */
#include "clone/clone_job.h"

CLONE_MESSAGES(MESSAGE_DEFINE_TABLE)
CLONE_MESSAGES(MESSAGE_DEFINE_CONVERSIONS)
