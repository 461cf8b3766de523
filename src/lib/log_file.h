/*
 * log_file.h - lines for a log that is a file, whose disk may hang.
 *
 * A write to a file waits as long as its disk does, whatever the flags of the
 * descriptor say.  A thread of its own waits here, and whoever logs for
 * LOG_FILE_PATIENCE_MS at most, once for each time that the disk hangs.
 */
#ifndef FAILOVERD_LOG_FILE_H
#define FAILOVERD_LOG_FILE_H

#define LOG_FILE_PATIENCE_MS	20

/*
 * From now on what log_kept() gets is written to stderr.  -1 if there can be no
 * thread: the caller writes itself.  May be called again.
 */
int	log_file_start(void);

/*
 * There is another line; usually it is written when this returns.  What did not
 * get into the file is counted by log_lost_lines().
 */
void	log_file_line(void);

#endif
