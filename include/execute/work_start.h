/*
 * work_start.h - the tasks that write PostgreSQL's files and start it.
 */
#ifndef FAILOVERD_WORK_START_H
#define FAILOVERD_WORK_START_H

#include "configuration/issued_certificate.h"
#include "core/gate.h"
#include "core/state.h"
#include "core/sync_names.h"
#include "execute/origin_table.h"
#include "execute/work.h"
#include "guard/guard.h"
#include "postgres/file_record.h"
#include "postgres/logical_slots.h"

/* The agent may put a test before the cluster's restore_command. */
#define RESTORE_LINE_SIZE (SETTING_LINE_MAX + 64)

#define SYNC_TEXT_MAX	  1024
#define HBA_ADDRESSES_MAX (MEMBERS_MAX + ORIGINS_MAX)

/* The addresses from which pg_hba.conf accepts the replication role. */
struct hba_addresses {
	uint32_t count;
	char list[HBA_ADDRESSES_MAX][ADDRESS_MAX_LEN + 1];
};

/*
 * The intended contents of owned.conf, the passfile, pg_hba.conf and the
 * restart gate's marker.
 */
struct files {
	uint32_t self_id, self_incarnation, member_count, apply_delay_ms;
	bool some_observed;		  /* some members are not adopted yet */
	enum setting_switch copies_slots; /* copy_logical_slots */
	bool pauses_feedback;		  /* see struct logical_round */
	char self_name[NAME_MAX_LEN + 1];
	bool is_starting;
	char link_address[POSTGRES_ADDRESS_MAX]; /* for postgres_listen() */
	/* the server is being started as a standby */
	bool standby;
	/* the server may soon switch timelines */
	bool new_timeline;
	/* owned.conf need not be synced to disk */
	bool need_not_last;
	struct certificate_order certificate;

	uint32_t upstream_id; /* 0 if there is no upstream */
	char host[ADDRESS_MAX_LEN + 1], port[16], slot[64];
	char number[ORIGIN_LEN + 1]; /* the IP address of host, or "" */
	char password[WORK_PASSWORD_MAX];
	uint64_t password_mark;

	struct ssn ssn;
	char sync_text[SYNC_TEXT_MAX], sync_slots[SYNC_TEXT_MAX];

	bool archives;	   /* failoverd manages archive_command */
	bool archive_mode; /* archive_mode must be enabled */
	char archive_command[SETTING_LINE_MAX + 1];
	/*
	 * The program that wraps archive_command, or "" to run the command
	 * directly.
	 */
	char archive_gate[CONF_PATH_MAX];
	char restore_command[RESTORE_LINE_SIZE];
	uint64_t lines_hash;

	/* The number of reload requests when this struct was filled. */
	uint64_t reloads_asked;
	/* pg_hba.conf and the marker are up to date */
	bool hba_stands;
	bool gated;
	/* Its WAL conflicts, so the gate lets the superuser save the rows. */
	bool rescues;
	uint64_t hba_hash;
	struct hba_addresses addresses;
};

/* TASK_REWRITE rewrites the files of a running server and reloads it. */
struct files_work {
	struct work work;
	struct files files;
};

/*
 * TASK_PREPARE_PROMOTION rewrites the files, calls postgres_plant_histories(),
 * and reloads the server.
 */
struct promotion_work {
	struct work work;
	struct files files;
	uint32_t timeline;
	/* the new timeline; 0 to create no history files */
	uint32_t expected;
	lsn_t replayed;
	uint64_t epoch;
	struct slot_wal_end wal_end;
	bool is_ahead; /* the result was POSTGRES_HISTORY_AHEAD */
};

/* TASK_START writes all files, then starts PostgreSQL under a guard. */
struct start_work {
	struct work work;
	struct files files; /* the task sets files.gated */
	/* check whether the data caused the crashes */
	bool suspected;
	bool was_ahead;		  /* see postgres_drop_dead_ends() */
	uint32_t cut_timeline;	  /* see postgres_cut_wal() */
	lsn_t cut;		  /* 0 if the WAL is not truncated */
	struct gate_end gate_end; /* how the previous server stopped */
	uint32_t gate_timeline;	  /* timeline of gate_end.fork */
	struct guard_page_agent page;
	char guard_program[CONF_PATH_MAX], watchdog[CONF_PATH_MAX];
	struct configuration_id configuration; /* installed before the start */
	/* the previous server ended because it was asked to */
	bool was_stopped;
	bool knows_files; /* They were the agent's a moment ago. */
	bool drops_slots; /* for logical_remove_all() */
	/* for logical_fetch(); the epoch is 0 unless it follows a primary */
	uint64_t slots_epoch;
	char slots_source[POSTGRES_CONNINFO_MAX];
	/* Arguments that the task also updates. */
	bool portless;
	struct file_verdict verdict;
	/* log file offset at the server's start */
	int64_t log_from;
	/* Results of the task. */
	bool is_refused; /* The verdict is news, and nothing was changed. */
	/* the data caused the crashes; nothing was started */
	bool blamed;
	char words[TEXT_MAX_LEN + 1]; /* PostgreSQL's last log message */
	/* settings that override failoverd's were removed */
	bool taken_back;
	/*
	 * Why the server was started with its previous configuration, if it
	 * was.
	 */
	struct report_configuration fallback;
};

/*
 * Sets files.gated and portless according to gate.h.  waited and beyond are the
 * two members of gate_end that have to be read from disk.
 */
void work_judge_gate(struct start_work *start, bool waited, bool beyond);

/*
 * TASK_TRY_HBA installs the user's pg_hba.conf for validation, and returns 1 if
 * the file is the same as the last accepted one.  TASK_KEEP_HBA then accepts
 * the new file, or TASK_RESTORE_HBA undoes it.  See postgres_try_hba().
 */
struct hba_work {
	struct work work;
	struct hba_addresses addresses;
};

#endif
