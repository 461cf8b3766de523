/*
 * control.h - the conversation between failoverctl and an agent.
 *
 * RUN_DIR/control.sock, a Unix stream socket; root, the agent's uid and the
 * group control_group may talk (peer credentials; others get one result line
 * with exit 77).  One JSON object per line, UTF-8, at most CONTROL_LINE_MAX
 * bytes.  One request per connection:
 *
 *	{"v":1,"cmd":"status","args":{}}
 *
 * then any number of
 *
 *	{"type":"progress","text":"n2: copied 412 MB of 1.9 GB, 22 %"}
 *
 * and exactly one
 *
 *	{"type":"result","exit":0,"text":"...","hint":"...","data":{...}}
 *
 * exit is the exit status of failoverctl (below); text says in one sentence
 * what happened or was refused and on which facts it rests; hint, if there is
 * one, names the command to run next.  Any agent takes any request: what only
 * the coordinator can answer is forwarded to it, and when none can be reached
 * the answer is exit 5 (status: what this node knows, "stale": true; explain
 * on a node that is no member any more: {"removed":true}).
 *
 * cmd              args                               data
 * ping             {"node":"n2"?}                     {"node","cluster","pid","initialized":bool,
 *                                                      "version","start","failure":"..."|null:
 *                                                      why the last agent-restart came to
 *                                                      nothing}
 * agent-restart    {"node":"n2"?}                     -; begun, "start" of ping tells
 * set              {"node":"n2"?,"key","value"}       -; until that agent reads its file again
 * tag              {"node":"n2"?,"tag","value"}       -; see tags.h
 * support          {"node":"n2"?,"file":F,"from":N?}  {"text","next","hidden"}: of that node,
 *                                                      without its secrets.  F: "recent.log"
 *                                                      (from N on; "next" = N: no more of it)
 *                                                      or one of support.c's list.
 *                                                      "status.json": {"status"}, as that
 *                                                      node itself sees the cluster
 * status           {"verbose":bool}                   see failoverctl(1), JSON OUTPUT;
 *                                                      verbose: "next" = {"node","in_ms",
 *                                                      "lost_bytes","text","crash",
 *                                                      "host_lost"}, if the primary died now
 * explain          {"node":"n2"?}                     {"trace":["line",...],
 *                                                      "last":{"what","trace":[...]}|null}
 * events           {"after":N}                        {"events":[{"id","time","text"}...]}
 * history          {"epoch":N?}                       {"history":[{"epoch","time","from","to",
 *                                                      "cause","why","opened","lossy",
 *                                                      "lost_bytes","timeline","lsn",
 *                                                      "outage_ms","phases":{"detect_ms",
 *                                                      "seal_ms","promote_ms",
 *                                                      "first_commit_ms","followers_ms"}}...]},
 *                                                     newest first; of one epoch also "events",
 *                                                      "evidence" and "decision" (lines, or null)
 * curves           {"minutes":N?}                     see curves_json(); of this agent
 * init             {"settings":{K:V},"adopt":bool,    {"authorized_keys":"line to print"}
 *                   "external_ca":bool,
 *                   "dry_run":bool}
 * clone-standby    {"host","port","user","name",      {"job":ID}
 *                   "accept_host_key":"SHA256:.."?,
 *                   "conf":{K:V},"replace":bool,
 *                   "dry_run":bool,"wait":bool}
 * add-witness      as clone-standby, without "replace" and postgresql.* in conf
 * promote          {"node"?,"dry_run","accept_data_loss","wait"}
 * switchover       {"node"?,"dry_run","wait"}
 * failover         {"node"?,"dry_run","accept_data_loss","wait"}
 * jobs             {}                                 {"jobs":[{"id","kind","node","step",
 *                                                      "state","text"}...]}
 * cancel           {"job":N,"wait"}                    -; exit 0 when all is as it was
 * check            {"node":"n2"?,"local":bool}         {"nodes":[{"name","role","level","checks":
 *                                                      [{"check","level":"pass|warn|fail",
 *                                                      "text","fix"}...]}...],
 *                                                      "passed","warnings","failures"};
 *                                                      exit 0, 1 with warnings, 2 with
 *                                                      failures.  local: of this node
 *                                                      alone, what only it can see
 * detach           {"dry_run":bool}                    -; of this node
 * adopt            {"node","undo":bool,"force":bool,   of a refusal {"passes":bool}: by itself
 *                   "dry_run":bool}
 * adopt-look       {"node"?,"whole":bool}              see adopt_preview.h
 * adopt-state      {"node"}                            {"observed","primary","being","index",
 *                                                      "outcome","nodes":[],"next"}
 * remove           {"node"}
 * invite           {"name"?,"witness":bool}            {"token","node","witness"}
 * join             {} or {"csr","advertise",          {"ca","conf","facts"} or {"cert"};
 *                   "pg_advertise"}                   of a host with a token
 * rotate           {"what":"certificate|ca|            {"authorized_keys":"line to print"}
 *                   replication-password|ssh-key",    after ssh-key
 *                   "node":"n2"?,"wait"}
 *                  with a CA elsewhere:                {"request":PEM}; with one, none
 *                   {...,"certificate":PEM?}
 * sign             {"csr"}                            {"cert"}; of the member that asks
 * secrets          {}                                 -; to a coordinator that lacks some
 * pause            {"for":SECONDS?}
 * resume           {}
 * maintenance      {"node","on":bool,"for":SECONDS?,   {"asks":bool}, of a dry run: something
 *                   "dry_run":bool,"wait":bool}         is interrupted
 * restart          {"node"?,"pending":bool,            {"job":ID}, or of a dry run {"asks":bool}
 *                   "dry_run":bool,"wait":bool}
 * reload           {"node":"n2"?}                      {"errors":[{"file","line","error"}...]}
 * config-show      {}                                 {"settings":[{"name","value","default",
 *                                                      "min","max","unit","help"}...]}
 * config-set       {"set":{K:"V"},"unset":[K],        {"changes":[{"name","from","to"}...]}
 *                   "dry_run":bool}
 * config-state     {}                                 {"id","primary","nodes":[...],...}
 * config-read      {"node"?,"offset", and "id" for a  {"piece","size","digest"}
 *                   document or "rules":bool for
 *                   configuration_node_facts();
 *                   "digests":true omits rules' texts}
 * config-store     {"node"?,"id","offset","size",     with the last piece, the result of
 *                   "piece","check","dry_run"}         configuration_node_check()
 * config-commit    {"id","holders":{NODE:true},
 *                   "events":[TEXT],"dry_run"}
 * config-install   {"node"?,"version"}                -; that version is in the node's files
 * config-parameters {"node"?,"names":[NAME]}          {NAME:{"value","next","file","context",
 *                   or {"try":{NAME:VALUE}}            "unit","pending"}}
 * virtual-ip       see virtual_ip.h
 * lease            {}                                 {"epoch":N,"left_ms":N}; exit 3 and why,
 *                                                      unless this node's primary may archive
 */
#ifndef FAILOVERD_CONTROL_H
#define FAILOVERD_CONTROL_H

#include "lib/agent_call.h"

#define CONTROL_EXIT_LIST(X)						\
	X(EXIT_DONE, 0, "done, or healthy")				\
	X(EXIT_DEGRADED, 1, "degraded")					\
	X(EXIT_NO_PRIMARY, 2, "no primary")				\
	X(EXIT_REFUSED, 3, "refused; nothing was changed")		\
	X(EXIT_BEGUN_FAILED, 4, "started but failed, or outcome unknown") \
	X(EXIT_CANNOT_TELL, 5, "state unknown: no agent or no majority") \
	X(EXIT_USAGE_ERROR, 64, "usage")				\
	X(EXIT_NOT_PERMITTED, 77, "not permitted")			\
	X(EXIT_BAD_CONFIG, 78, "configuration missing or invalid")

enum control_exit {
#define X(name, status, text) name = status,
	CONTROL_EXIT_LIST(X)
#undef X
};

#endif
