/*
 * limits.h - every bound of the program, in one place.
 *
 * Arrays of the core are sized by these; a value that arrives from outside
 * and exceeds one is refused with a message, never truncated silently.
 */
/*
 * The system's <limits.h> finds this file through its own #include_next when
 * it is reached first from another header: pass on to the real one.
 */
#include_next <limits.h>

#ifndef FAILOVERD_LIMITS_H
#define FAILOVERD_LIMITS_H

#define MEMBERS_MAX		64	/* members of a cluster */
#define VOTERS_MAX		9	/* of them, voters */
#define NAME_MAX_LEN		31	/* node and cluster names, bytes */
#define ADDRESS_MAX_LEN		255	/* "host:port", bytes */
#define TEXT_MAX_LEN		255	/* a message, a reason, an event */
#define ERRMSG_MAX		1024	/* every errmsg buffer, with the NUL */

#define ENTRY_DATA_MAX		8192	/* one replicated command, bytes */
#define RAFT_LOG_MAX		256	/* entries kept behind the snapshot */
#define RAFT_BATCH_MAX		16	/* entries in one append message */
#define SNAPSHOT_MAX		262144	/* the whole replicated state, bytes */
#define FRAME_MAX		1048576	/* one frame between agents, bytes */

#define LEDGER_MAX		256	/* epochs remembered */
#define OUTAGES_MAX		16	/* of an observed cluster, remembered */
#define EVENTS_MAX		128	/* entries of the event ring */
#define EVENT_TEXT_MAX		191	/* one of those events, bytes */
#define COVERS_MAX		8	/* epochs whose cover is still held */
#define INVITATIONS_MAX		4	/* tokens that are good at a time */
#define REMOVED_MAX		64	/* names that the join secret does not admit */
#define REVOKED_MAX		16	/* keys remembered that are over */
#define JOBS_MAX		8	/* jobs kept, running and ended */
#define CLONES_MAX		4	/* of them, clones at a time */
#define JOB_ARGS_MAX		4095	/* the request of one, as JSON */
#define SYNC_MAX		16	/* names in one synchronous list */
#define WALSENDERS_MAX		64	/* walsenders in one report */
#define RECLONE_HOUR_US		INT64_C(3600000000)	/* copies of one member
					 * are counted for so long */
#define LOST_SLOTS_MAX		8	/* lost slots in one report */
#define ARCHIVED_MAX		32	/* runs of archived files remembered */
#define ARCHIVE_NOTES_MAX	8	/* of them, in one report */
#define ARCHIVE_GAPS_MAX	16	/* runs of missing ones looked for */
#define ARCHIVE_ERROR_MAX	159	/* last words of archive_command; cut */
#define REPOSITORIES_MAX	2	/* places that keep backups */
#define PLACE_MAX_LEN		255	/* "s3://bucket/path" */
#define STANZA_MAX_LEN		63
#define OPTIONS_MAX_LEN		2047	/* of one, all together */
#define QUERY_MAX_LEN		4095	/* that tests a restore */
#define OUTCOME_MAX_LEN		239	/* what came of a backup; cut */
#define PLAN_MAX_LEN		4095	/* of a restore */
#define SLOTS_TEXT_MAX		127	/* names of logical slots; cut */
#define VERSION_MAX_LEN		31	/* of a program: "0.1" */
#define PENDING_MAX_LEN		255	/* settings that wait for a restart */
#define TRACE_MAX		4096	/* bytes of one decision trace */
#define SETTING_LINE_MAX	1023	/* a setting that is a text */
#define ROOTCERT_MAX_LEN	262
/*
 * These limit a shell command with its file names filled in.  Up to version 15,
 * PostgreSQL cuts it at 1023 bytes, of which failoverd-archive needs some.
 */
#define FILLED_15_MAX		767
#define FILLED_MAX		1535

/* A setting that was stored below format level 8 is no longer than this. */
#define SHORT_LINE_MAX		263

#endif
