/*
 * process_one.h - runs the agent as process 1 of a container.
 */
#ifndef FAILOVERD_PROCESS_ONE_H
#define FAILOVERD_PROCESS_ONE_H

/*
 * Forks if the caller is process 1, which inherits all orphans.  The parent
 * reaps children, forwards signals and exits when the agent does; the child
 * returns and becomes the agent.  Does nothing in any other process.  Must be
 * called before any thread, lock or file descriptor is created.
 */
void process_one(void);

#endif
