/*
 * stop_point.h - named places at which a test can hold a program.
 *
 * A test that must kill a process between two steps waits for it at a stop
 * point, instead of polling and hoping to be fast enough.  Stop points exist
 * only after "configure --enable-stop-points", which packages do not use.
 * regress/t/lib/StopPoint.pm is the test's side.
 */
#ifndef FAILOVERD_STOP_POINT_H
#define FAILOVERD_STOP_POINT_H

/*
 * If a file "stop-NAME" lies beside the directory, appends the process ID to it
 * and blocks until the file is removed.  The directory is the node's data, state
 * or run directory, and need not exist.  errno is preserved.
 */
void stop_point_wait(const char *directory, const char *name);

#if FAILOVERD_STOP_POINTS
#define STOP_POINT(directory, name) stop_point_wait(directory, name)
#else
#define STOP_POINT(directory, name) ((void)(directory))
#endif

#endif
