/*
 * work.c - dispatches the worker tasks on a real host, and implements the small
 * ones.
 *
 * This code runs outside the main loop and may touch only the task's own
 * struct.
 */
#include "execute/work.h"

#include <errno.h>
#include <string.h>

#include "execute/guard_link.h"
#include "lib/fail.h"
#include "postgres/postgres_fallback.h"
#include "postgres/postgres_late_commits.h"
#include "postgres/postgres_tls.h"
#include "postgres/postgres_unarchived.h"
#include "postgres/sql_session.h"
#include "work_internal.h"

#define KILL_MS 5000

static int
read_history(const struct postgres *pg, struct history_work *history,
    char *errmsg)
{
	uint32_t parent;

	if (history->follows_promotion)
		postgres_rename_partial_wal(pg);
	return postgres_timeline_begin(pg, history->timeline, &parent,
	    &history->begin, errmsg);
}

/* A restartpoint updates pg_control, and then recycles WAL ahead of the reader. */
static int
find_replay_end(const struct postgres *pg, struct replay_end_work *read,
    char *errmsg)
{
	struct postgres_control before, after;
	pid_t pid;

	read->is_streaming = postgres_is_running(pg, &pid) &&
	    postgres_is_streaming(pid);
	if (postgres_read_control(pg, &before, errmsg) != 0 ||
	    postgres_find_replay_end(pg, &before, &read->found, errmsg) != 0 ||
	    postgres_read_control(pg, &after, errmsg) != 0)
		return -1;
	if (after.checkpoint_lsn.value != before.checkpoint_lsn.value)
		return fail(errmsg,
		    "a restartpoint completed while the WAL was being read");
	return 0;
}

static int
go_back(const struct postgres *pg, struct go_back_work *back, char *errmsg)
{
	int result = postgres_fall_back_conf(pg, back->config_file, errmsg);

	if (result < 0)
		return -1;
	back->needs_restart = result > 0;
	return back->needs_restart ? 0 : postgres_reload(pg, errmsg);
}

/*
 * The verifier is computed here so that neither the server nor its log sees the
 * password.  libpq needs a connection object for this, but it does not have to
 * be connected.
 */
static int
make_verifier(struct verifier_work *role, char *errmsg)
{
	PGconn *conn = sql_start(&(struct sql_target){
	    .host = "/nonexistent" });
	char *verifier;
	int result;

	verifier = PQencryptPasswordConn(conn, role->password, REPLICATION_ROLE,
	    "scram-sha-256");
	explicit_bzero(role->password, sizeof(role->password));
	if (verifier == NULL)
		result = fail(errmsg,
		    "could not compute the SCRAM verifier of the replication "
		    "password: %s",
		    PQerrorMessage(conn));
	else
		result = probe_sql_replication_role(verifier, role->sql,
		    sizeof(role->sql), errmsg);
	PQfreemem(verifier);
	PQfinish(conn);
	return result;
}

static int
find_stray(const struct postgres *pg, struct stray_work *stray)
{
	struct stray_facts *facts = &stray->facts;
	char errmsg[ERRMSG_MAX];
	struct guard_link link;
	pid_t pid;

	facts->at_work = postgres_is_running(pg, &pid) ?
	    postgres_is_at_work(pg, pid, &stray->process) :
	    postgres_find_orphan(pg, &stray->process);
	if (!facts->at_work)
		return 0;
	facts->guard_answers = guard_attach(PATH_JOIN(pg->run_dir,
						"guard.sock"),
				   &link, errmsg) == 0;
	if (facts->guard_answers)
		guard_detach(&link);
	else
		facts->guard_absent = errno == ENOENT || errno == ECONNREFUSED;
	return 0;
}

static int
kill_stray(const struct postgres *pg, const struct stray_work *stray,
    char *errmsg)
{
	if (guard_kill_stray(&stray->process, KILL_MS, errmsg) != 0)
		return -1;
	if (stray->is_restart)
		(void)file_record_accept(pg->state_dir, errmsg);
	return 0;
}

/*
 * Checksums must not make files look sound that somebody else has changed.  A page
 * that was wrong before gets one too, so the nodes compare their pages afterwards.
 */
static int
add_checksums(const struct postgres *pg, const struct checksum_work *work,
    char *errmsg)
{
	struct file_verdict found;

	if (postgres_check_stopped(pg, errmsg) != 0)
		return -1;
	if (!file_record_examine(pg, FILES_EXAMINE, &found))
		return fail(errmsg, "another server has started meanwhile");
	if (found.is_unreadable || found.doubt.kind != DOUBT_NONE)
		return fail(errmsg, "%s", found.reason);
	return file_record_accept(pg->state_dir, errmsg) != 0 ?
	    -1 :
	    checksums_add(pg->data_dir, work->progress, errmsg);
}

int
work_run(struct task *task)
{
	const struct postgres *pg = &((struct work *)task)->pg;
	char *errmsg = task->errmsg;
	void *work = task;

	/* A task, or the clone or rewind after it, may connect to a member. */
	postgres_tls_save_ca(pg);
	switch (task->kind) {
	case TASK_START:
		return work_start(pg, work, errmsg);
	case TASK_REWRITE:
		return work_rewrite(pg, &((struct files_work *)work)->files,
		    errmsg);
	case TASK_PREPARE_PROMOTION:
		return work_prepare_promotion(pg, work, errmsg);
	case TASK_TRY_HBA:
	case TASK_KEEP_HBA:
	case TASK_RESTORE_HBA:
		return work_hba(pg, work, errmsg);
	case TASK_PREPARE_CLONE:
		return work_prepare_clone(pg, work, errmsg);
	case TASK_FINISH_COPY:
		return work_finish_copy(pg, work, errmsg);
	case TASK_END_CLONE:
		return work_end_clone(pg, work, errmsg);
	case TASK_ADOPT:
		return work_adopt(pg, work, errmsg);
	case TASK_END_ADOPTION:
		return work_end_adoption(pg, work, errmsg);
	case TASK_FIND_POSTMASTER:
		return work_find_postmaster(pg, work, errmsg);
	case TASK_TAKE:
		return work_take(pg, work, errmsg);
	case TASK_KEEP_TAKEN:
		return work_keep_taken(pg, work, errmsg);
	case TASK_GIVE_BACK:
		return work_give_back(pg, work, errmsg);
	case TASK_FIND_LATE_COMMITS:
		return postgres_find_late_commits(pg,
		    &((struct late_work *)work)->search,
		    &((struct late_work *)work)->found, errmsg);
	case TASK_PREPARE_REWIND:
		return work_prepare_rewind(pg, work, errmsg);
	case TASK_PLACE_STAGE:
		return work_place_stage(pg, work, errmsg);
	case TASK_TAKE_RESTORED:
		return work_take_restored(pg, work, errmsg);
	case TASK_FIND_UNARCHIVED:
		return work_find_unarchived(pg, work, errmsg);
	case TASK_GIVE_UP_WAL:
		return work_give_up_wal(pg, work, errmsg);
	case TASK_READ_HISTORY:
		return read_history(pg, work, errmsg);
	case TASK_READ_NEEDS:
		return postgres_read_control(pg,
		    &((struct needs_work *)work)->control, errmsg);
	case TASK_EXAMINE_STALL:
		postgres_examine_stall(pg,
		    ((struct stall_work *)work)->postmaster,
		    &((struct stall_work *)work)->stall);
		return 0;
	case TASK_FIND_REPLAY_END:
		return find_replay_end(pg, work, errmsg);
	case TASK_SIGNAL_PROMOTION:
		return postgres_promote(pg, errmsg);
	case TASK_GO_BACK:
		return go_back(pg, work, errmsg);
	case TASK_RELOAD_AGAIN:
		return work_reload_again(pg, errmsg);
	case TASK_MAKE_VERIFIER:
		return make_verifier(work, errmsg);
	case TASK_FIND_STRAY:
		return find_stray(pg, work);
	case TASK_KILL_STRAY:
		return kill_stray(pg, work, errmsg);
	case TASK_ACCEPT_FILES:
		return file_record_accept(pg->state_dir, errmsg);
	case TASK_ADD_CHECKSUMS:
		return add_checksums(pg, work, errmsg);
	default:
		return fail(errmsg, "unexpected kind of worker task: %d",
		    (int)task->kind);
	}
}
