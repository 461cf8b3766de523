/*
 * work_start.h - the tasks that write the files of PostgreSQL, and its start.
 */
#ifndef FAILOVERD_WORK_START_H
#define FAILOVERD_WORK_START_H

#include "core/gate.h"
#include "core/state.h"
#include "core/sync_names.h"
#include "execute/origin_table.h"
#include "execute/work.h"
#include "guard/guard.h"

#define SYNC_TEXT_MAX		1024
#define HBA_ADDRESSES_MAX	(MEMBERS_MAX + ORIGINS_MAX)

/* From where pg_hba.conf lets the replication role in. */
struct hba_addresses {
	uint32_t count;
	char list[HBA_ADDRESSES_MAX][ADDRESS_MAX_LEN + 1];
};

/* What owned.conf, the passfile, pg_hba.conf and the gate's marker are to say. */
struct files {
	uint32_t self_id, self_incarnation, member_count, apply_delay_ms;
	bool some_observed;		/* members are yet to be adopted */
	char self_name[NAME_MAX_LEN + 1];
	bool standby;			/* it is being started as one */
	bool new_timeline;		/* it may soon be on another one */
	bool need_not_last;		/* no wait for the disk */

	uint32_t upstream_id;		/* 0 = none */
	char host[ADDRESS_MAX_LEN + 1], port[16], slot[64];
	char password[WORK_PASSWORD_MAX];
	uint64_t password_mark;

	struct ssn ssn;
	char sync_text[SYNC_TEXT_MAX], sync_slots[SYNC_TEXT_MAX];

	bool archives;			/* archive_command is the cluster's */
	bool archive_mode;		/* is needed */
	char archive_command[SETTING_LINE_MAX + 1];
	char archive_gate[CONF_PATH_MAX];	/* "" = it stands as it is */
	char restore_command[SETTING_LINE_MAX + 1];
	uint64_t lines_hash;

	/* The number of reload requests when this struct was filled. */
	uint64_t reloads_asked;
	bool hba_stands;		/* the rest is on the disk already */
	bool gated;
	uint64_t hba_hash;
	struct hba_addresses addresses;
};

/* TASK_REWRITE: under a running server, which is reloaded. */
struct files_work {
	struct work work;
	struct files files;
};

/* TASK_PREPARE_PROMOTION: the same, and see postgres_plant_histories(). */
struct promotion_work {
	struct work work;
	struct files files;
	uint32_t timeline;
	uint32_t expected;		/* 0 = no history is planted */
	lsn_t replayed;
};

/* TASK_START: all files, then a guard with PostgreSQL in it. */
struct start_work {
	struct work work;
	struct files files;		/* gated is found */
	bool suspected;			/* are the data to blame for its ends? */
	uint32_t cut_timeline;		/* see postgres_cut_wal() */
	lsn_t cut;			/* 0 = nowhere */
	struct gate_end gate_end;	/* of the server before ... */
	uint32_t gate_timeline;		/* ... and what its fork is of */
	struct guard_page_agent page;
	char guard_program[CONF_PATH_MAX], watchdog[CONF_PATH_MAX];
	struct configuration_id configuration;	/* to be installed first */
	/* given, and found anew */
	bool portless;
	int64_t log_from;		/* where its log begins */
	/* found */
	bool blamed;			/* they are: nothing was started */
	char words[TEXT_MAX_LEN + 1];	/* the last of its log */
	bool taken_back;		/* settings that others had set */
	struct report_configuration fallback;	/* why not with its own files */
};

/*
 * Sets files.gated and portless by the rules of gate.h and the two facts of
 * gate_end that only the disk has.
 */
void	work_judge_gate(struct start_work *start, bool waited, bool beyond);

/*
 * TASK_TRY_HBA, whose result is 1 when the user's file says what was kept last;
 * then TASK_KEEP_HBA or TASK_RESTORE_HBA.  See postgres_try_hba().
 */
struct hba_work {
	struct work work;
	struct hba_addresses addresses;
};

#endif
