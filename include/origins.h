/*
 * origins.h - finds out from which addresses the members connect.
 */
#ifndef FAILOVERD_ORIGINS_H
#define FAILOVERD_ORIGINS_H

struct agent;

/* Another member says from where it connects to this one. */
struct request;
void	control_origin(struct request *r);

/* Every turn: looks names up, one at a time, never in the loop. */
void	origins_turn(struct agent *agent);

#endif
