/*
 * wire.h - the frames between agents, pure over a buffer.
 *
 * On the stream a frame is: u32 length of what follows, u8 type, payload.
 * Each payload begins with a u8 format version.  All encoders write into a
 * struct buf, all decoders read from a struct reader and refuse anything
 * that is too long, too short or left over.
 */
#ifndef FAILOVERD_WIRE_H
#define FAILOVERD_WIRE_H

#include "core/buf.h"
#include "core/lease.h"
#include "core/log_mark.h"
#include "core/raft.h"
#include "core/report.h"
#include "core/state.h"
#include "core/wal_memory.h"
#include "net/peer.h"

/*
 * Symbol, number, name.  Numbers stay for ever; each frame has a fixture in
 * regress/fixtures, and its test asks for one of every frame listed here.
 */
#define FRAME_LIST(X)							\
	/* struct peer_hello, peer.c's own */				\
	X(FRAME_HELLO, 1, "hello")					\
	/* struct peer_refusal: why the link is being closed */		\
	X(FRAME_REFUSED, 2, "refused")					\
	X(FRAME_RAFT, 3, "raft")		/* struct raft_message */ \
	X(FRAME_REPORT, 4, "report")		/* struct report */	\
	X(FRAME_LEASE, 5, "lease")		/* struct lease_message */ \
	/* struct wire_welcome, to a new member */			\
	X(FRAME_WELCOME, 6, "welcome")					\
	/* struct wire_secret, to a member */				\
	X(FRAME_SECRET, 7, "secret")					\
	/* struct wire_control: a request to the coordinator, */	\
	X(FRAME_CONTROL, 8, "control")					\
	/* and a line of its answer */					\
	X(FRAME_CONTROL_REPLY, 9, "control-reply")			\
	/* u64: how far the sender's store has come */			\
	X(FRAME_STORE, 10, "store")					\
	/* struct report_more, after each report */			\
	X(FRAME_MORE, 11, "more")					\
	/* its tagged parts, before each report */			\
	X(FRAME_PARTS, 12, "parts")					\
	X(FRAME_PING, 13, "ping")		/* struct wire_ping */	\
	X(FRAME_WAL_CHECK, 14, "wal-check")	/* struct wal_message */ \
	X(FRAME_SERVICE, 15, "service")		/* see wire_outage.h */	\
	X(FRAME_OUTAGES, 16, "outages")		/* see wire_outage.h */	\
	X(FRAME_SITE, 17, "site-wait")		/* struct wire_site */	\
	X(FRAME_LOG_MARK, 18, "log-mark")	/* struct log_news */

enum frame_type {
#define X(symbol, number, name) symbol = (number),
	FRAME_LIST(X)
#undef X
};

/* What a new member needs before it can store anything. */
struct wire_welcome {
	uint8_t cluster_id[16];
	uint64_t generation;
	uint32_t member_id;
	uint32_t forced_by;	/* see struct store_identity */
};

/* Only ever inside a link to the pinned key of that member. */
#define SECRET_FILES	3
struct wire_secret {
	uint8_t kind;		/* enum secret_kind */
	char text[SECRET_FILES][PEM_MAX];	/* of its files, see secrets.c */
};

/*
 * A request that one agent forwards for its client, or a line of the answer.
 * text is JSON without a newline, as in control.h.
 */
struct wire_control {
	uint32_t id;		/* of the request, by whoever forwards it */
	bool last;		/* of a reply: nothing follows it */
	const uint8_t *text;	/* from get: in the reader's memory */
	size_t len;
};

/* Asks whether the other agent is still there, or answers that it is. */
struct wire_ping {
	bool is_answer;
};

/* Asks whether the other agent waits for another site; see site_wait.h. */
struct wire_site {
	bool is_answer;
	int64_t stamp_ns;	/* of the question, repeated in its answer */
	uint32_t age_ms;	/* of an answer: site_wait_age_ms() */
};

enum wal_message_type {
	WAL_ANNOUNCEMENT,	/* nothing but the two positions */
	WAL_QUESTION,		/* from a primary: what is your last record? */
	WAL_TAIL,		/* to the primary: this is my last record */
	WAL_VERDICT		/* from the primary: what I have in its place */
};

struct wal_message {
	uint8_t type;		/* enum wal_message_type */
	struct acknowledged acknowledged;	/* the latest that it knows */
	struct position flush;	/* of a running primary; else 0 */
	uint64_t number;	/* of a question, repeated in its answer */
	struct wal_tail tail;	/* WAL_TAIL, repeated in WAL_VERDICT */
	uint8_t match;		/* WAL_VERDICT: enum wal_match.  WAL_TAIL: not
				 * 0 if the record is no evidence against the
				 * primary */
};

void	wire_put_hello(struct buf *buf, const struct peer_hello *hello);
int	wire_get_hello(struct reader *reader, struct peer_hello *hello);
/* A text that does not fit beside its code is cut. */
void	wire_put_refused(struct buf *buf, const struct peer_refusal *refusal);
int	wire_get_refused(struct reader *reader, struct peer_refusal *refusal);
void	wire_put_raft(struct buf *buf, const struct raft_message *message);
/*
 * entries (RAFT_BATCH_MAX of them) and config receive what the message
 * points to; the snapshot points into the reader's memory.
 */
int	wire_get_raft(struct reader *reader, struct raft_message *message,
	    struct raft_entry *entries, struct raft_config *config);
void	wire_put_report(struct buf *buf, const struct report *report);
int	wire_get_report(struct reader *reader, struct report *report);
/* Of report->more; the report itself is left alone. */
void	wire_put_more(struct buf *buf, const struct report_more *more);
int	wire_get_more(struct reader *reader, struct report_more *more);
/*
 * The members of report->more that REPORT_PART_LIST names.  Both
 * wire_get_parts() and wire_get_more() clear the members of the other frame.
 */
void	wire_put_parts(struct buf *buf, const struct report_more *more);
int	wire_get_parts(struct reader *reader, struct report_more *more);
/* Copies those members, and leaves the others as they are. */
void	wire_copy_parts(struct report_more *to, const struct report_more *from);
void	wire_put_wal_check(struct buf *buf, const struct wal_message *message);
int	wire_get_wal_check(struct reader *reader, struct wal_message *message);
void	wire_put_lease(struct buf *buf, const struct lease_message *message);
int	wire_get_lease(struct reader *reader, struct lease_message *message);
void	wire_put_welcome(struct buf *buf, const struct wire_welcome *welcome);
int	wire_get_welcome(struct reader *reader, struct wire_welcome *welcome);
/* wal: where the sender's ends, 0 = not known. */
void	wire_put_store(struct buf *buf, uint64_t store_generation, lsn_t wal);
int	wire_get_store(struct reader *reader, uint64_t *store_generation,
	    lsn_t *wal);
void	wire_put_ping(struct buf *buf, const struct wire_ping *ping);
int	wire_get_ping(struct reader *reader, struct wire_ping *ping);
void	wire_put_site_wait(struct buf *buf, const struct wire_site *site);
int	wire_get_site_wait(struct reader *reader, struct wire_site *site);
void	wire_put_log_mark(struct buf *buf, const struct log_news *news);
int	wire_get_log_mark(struct reader *reader, struct log_news *news);
void	wire_put_secret(struct buf *buf, const struct wire_secret *secret);
int	wire_get_secret(struct reader *reader, struct wire_secret *secret);
void	wire_put_control(struct buf *buf, const struct wire_control *control);
int	wire_get_control(struct reader *reader, struct wire_control *control);
void	wire_put_control_reply(struct buf *buf,
	    const struct wire_control *control);
int	wire_get_control_reply(struct reader *reader,
	    struct wire_control *control);

#endif
