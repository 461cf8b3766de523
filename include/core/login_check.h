/*
 * login_check.h - what the agent concludes from logging in as a client does.
 *
 * In each round the agent opens one session to each of a few databases.  Only
 * errors that a fault of the host can cause count as refusals.  Some of them
 * can also come from a replicated setting, so the coordinator hands over only
 * when a standby that has replayed as far lets clients in.
 */
#ifndef FAILOVERD_LOGIN_CHECK_H
#define FAILOVERD_LOGIN_CHECK_H

#include "core/monotime.h"
#include "core/report.h"

#define LOGIN_ROUND_MS		20000	/* between rounds while all is well */
#define LOGIN_LASTING_MS	10000	/* shorter refusals change no primary */
/* A shortage so soon after a promotion has come along with the clients. */
#define LOGIN_SETTLED_MS	120000

enum login_result {
	LOGIN_ADMITTED,
	LOGIN_BROKEN,		/* a file, library or locale is missing */
	LOGIN_SHORTAGE,		/* of processes, memory or file descriptors */
	LOGIN_OTHER,		/* a limit, a rule, a shutdown: says nothing */
	LOGIN_RESULTS
};

/*
 * error: "SQLSTATE: message" of a session that could not be opened; the message
 * may be translated and is not read.  connected: the server had accepted the
 * connection.
 */
enum login_result login_classify(const char *error, bool connected);

struct login_round {
	uint8_t role;		/* enum pg_role when the round began */
	lsn_t lsn;		/* flushed (primary) or replayed (standby) then */
	unsigned count[LOGIN_RESULTS];
};

struct login_check {		/* all zero: nothing is known */
	uint8_t answer;		/* enum client_answer, never CLIENTS_NO_SOCKET */
	uint8_t role;		/* in the last round */
	monotime_t refused_since;	/* never = the last round had none */
	monotime_t settled_at;	/* a shortage before then is excused */
	bool excused;		/* the present refusals are */
	bool lasting, barred;
	lsn_t refused_lsn, admitted_lsn;	/* see struct report_health */
};

void	login_note(struct login_check *check, const struct login_round *round,
	    monotime_t now);
/* The time from the beginning of one round to the next. */
int64_t	login_pause_ms(const struct login_check *check);
/* The server has ended.  Its last answer is kept, but proves nothing more. */
void	login_forget(struct login_check *check);
void	login_fill_report(const struct login_check *check,
	    struct report_health *health);

#endif
