/*
 * log.h - one line per fact, on stderr, with a stable tag.
 *
 * "2026-01-02 03:04:05.678 n1 [pid] INFO  seal: ..." ; where stderr is the
 * journal (JOURNAL_STREAM) "seal: ..." goes there by its own protocol, with
 * the fields PRIORITY, FAILOVERD_TAG and FAILOVERD_NODE, or on stderr with
 * its priority as a prefix, "<6>seal: ...".
 * Never blocks on a full pipe, or on a file whose disk hangs: lost lines are
 * counted and said once it flows again.  Never given a secret.
 */
#ifndef FAILOVERD_LOG_H
#define FAILOVERD_LOG_H

#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define LOG_KEPT	131072	/* bytes of the last lines */

/*
 * What a line is about.  Stable: people filter by these; listed in
 * failover-internals(8).
 */
#define LOG_TAG_LIST(X)							\
	X("act", "orders for this node and their steps")		\
	X("adopt", "other managers, adoption and handing back")		\
	X("agree", "the coordinator, its term, and ignored log entries")	\
	X("archive", "WAL that is missing from the archive")		\
	X("backup", "backups, restore tests and restores")		\
	X("check", "checks run for failoverctl check")			\
	X("clone", "copying a data directory, bringing up a new node")	\
	X("conf", "the configuration was read or changed")		\
	X("control", "requests from failoverctl")			\
	X("decide", "the coordinator's reasoning, line by line")	\
	X("event", "committed events, as shown by failoverctl events")	\
	X("fence", "the lease deadline of PostgreSQL on this node")	\
	X("gateway", "gateways that follow the cluster")		\
	X("guard", "failover-guard and its kill switch")		\
	X("hook", "hook programs")					\
	X("http", "health checks and metrics")				\
	X("init", "creation of a cluster")				\
	X("ip", "the virtual IP")					\
	X("join", "this node's membership and secrets")			\
	X("lease", "the permission to accept writes")			\
	X("link", "links to other agents")				\
	X("log", "log lines that were lost")				\
	X("look", "probes of the local PostgreSQL")			\
	X("pages", "reads of all pages, and the corrupt ones")		\
	X("peer", "connections: certificates, refusals")		\
	X("promote", "promotion of this node to primary")		\
	X("raft", "elections and the replicated log")			\
	X("rejoin", "reattaching, rewinding or recloning a node")	\
	X("repair", "reverting outside changes to settings")		\
	X("say", "reports to the coordinator")				\
	X("seal", "promises about older epochs")			\
	X("slots", "logical slots and their copies")			\
	X("start", "agent start and upgrade")				\
	X("stop", "agent shutdown")					\
	X("store", "the state file")					\
	X("sync", "the list of synchronous standbys")			\
	X("upgrade", "this node's part in a major upgrade")

enum log_level { LOG_LEVEL_ERROR, LOG_LEVEL_WARNING, LOG_LEVEL_INFO,
	LOG_LEVEL_DEBUG };

/* who: node name or program, copied.  May be called again. */
void	log_init(const char *who, enum log_level level);
/* "error", "warning", "info", "debug"; -1 if it is none of these. */
int	log_level_parse(const char *text, enum log_level *level);
void	log_set_level(enum log_level level);
bool	log_is_enabled(enum log_level level);
/* From now on lines go there, not yet formatted, and nowhere else. */
typedef void log_sink_fn(const char *tag, const char *format, va_list ap);
void	log_set_sink(log_sink_fn *sink);

/*
 * The last lines, with their dates: copies whole ones from *from on (a count
 * of all bytes ever logged; 0 = the oldest that is kept) and moves it behind
 * them.  Returns how many bytes; 0 = there are no more.
 */
size_t	log_kept(uint64_t *from, char *text, size_t size);

/* So many lines went nowhere: the next one says so. */
void	log_lost_lines(unsigned long count);

void	log_error(const char *tag, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
void	log_warning(const char *tag, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
void	log_info(const char *tag, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
void	log_debug(const char *tag, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));

/*
 * Waits a moment for a slow log file to take the last lines, which usually say
 * why the program ends.  exit() calls this, and _exit() does not.
 */
void	log_flush(void);

#endif
