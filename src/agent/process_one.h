/*
 * process_one.h - the agent as the first process of a container.
 */
#ifndef FAILOVERD_PROCESS_ONE_H
#define FAILOVERD_PROCESS_ONE_H

/*
 * As process 1, which inherits every orphan, divides in two: one reaps and
 * passes signals on, and ends as the agent ends; the other returns and is the
 * agent.  Elsewhere returns at once.  Before any thread, lock or descriptor.
 */
void	process_one(void);

#endif
