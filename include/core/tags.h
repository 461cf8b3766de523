/*
 * tags.h - what an operator says of a member: its tags.
 *
 * One table for the command line, the status, the manual and state_apply(), so
 * that what the one accepts the others know.  And what follows from them: from
 * whom a member streams, and whether it may acknowledge.
 */
#ifndef FAILOVERD_TAGS_H
#define FAILOVERD_TAGS_H

#include <stdbool.h>
#include <stdint.h>

struct member;
struct state;

#define TAG_PRIORITY_MAX	1000
#define TAG_DELAY_MAX_MS	INT64_C(2073600000)	/* 24 days: PostgreSQL
					 * counts them in an int */

/* name, what it takes, help */
#define TAG_LIST(X)							\
	X(TAG_PRIORITY, "priority", "NUMBER",				\
	    "the higher value wins between equally good candidates")	\
	X(TAG_NO_FAILOVER, "no_failover", "on|off",			\
	    "the node is never promoted")				\
	X(TAG_NO_SYNC, "no_sync", "on|off",				\
	    "commits never wait for the node")				\
	X(TAG_UPSTREAM, "upstream", "NODE|primary",			\
	    "the node to stream from")					\
	X(TAG_APPLY_DELAY, "apply_delay", "TIME",			\
	    "how long the node delays WAL replay")

enum tag {
#define X(name, text, takes, help) name,
	TAG_LIST(X)
#undef X
	TAG_COUNT
};

/* TAG_COUNT: there is no tag of that name. */
unsigned tag_find(const char *name);
const char *tag_name(unsigned tag);
const char *tag_help(unsigned tag);

/* What stands for it in an entry; 0 is the tag's absence. */
int64_t	tag_value(const struct member *member, unsigned tag);
int	tag_parse(const struct state *state, unsigned tag, const char *text,
	    int64_t *value, char *errmsg);
#define TAG_TEXT_MAX	64
const char *tag_format(const struct state *state, unsigned tag,
	    int64_t value, char text[TAG_TEXT_MAX]);

/* May that member have it?  0, or -1 with the one fact that forbids it. */
int	tag_check(const struct state *state, uint32_t member_id,
	    unsigned tag, int64_t value, char *errmsg);
/* Of a value that was checked. */
void	tag_set(struct member *member, unsigned tag, int64_t value);

/* By its tags; another matter is whether it streams. */
bool	tag_may_acknowledge(const struct member *member);
/* The upstream of the tag, or else the one chosen for its site; 0 = none. */
uint32_t tag_wanted_upstream(const struct member *member);
/*
 * The member that this one is to stream from: its upstream, or the primary
 * where it has none, or while it is marked `direct`.  Upstreams never make a
 * circle, and whoever is primary has none, so the way always ends there.
 */
uint32_t tag_upstream_of(const struct state *state,
	    const struct member *member);

#endif
