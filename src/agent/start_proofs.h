/*
 * start_proofs.h - gathers the proofs that this node would start again.
 */
#ifndef FAILOVERD_START_PROOFS_H
#define FAILOVERD_START_PROOFS_H

struct services;

void start_proofs_turn(struct services *services);

#endif
