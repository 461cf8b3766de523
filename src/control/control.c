/*
 * control.c - the control socket: sessions, permission, forwarding.
 *
 * Which command is run, and where, is in control_dispatch.c.
 */
#include "control/control_server.h"

#include <endian.h>
#include <grp.h>
#include <jansson.h>
#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include "control_internal.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/directory.h"
#include "lib/fail.h"
#include "lib/log.h"
#include "lib/path.h"
#include "membership/forming.h"
#include "net/control.h"
#include "net/wire.h"
#include "warm_cache.h"

#define FORWARD_DEADLINE_MS	5000
#define CONTROL_REQUEST_MS	30000	/* for a client to send its line */
#define SOCKET_CHECK_MS		5000
#define STILL_MS	1500	/* of silence to the node that asked */

struct control {
	struct control_parts parts;
	uv_pipe_t server;
	char path[CONF_PATH_MAX + 32];
	struct background socket_check;
	bool has_socket;
	uint32_t next_id;
	struct request *requests;
	struct request *next_in_turn;	/* a step may end other requests */
};

/* ---- answering ---- */

struct line_write {
	uv_write_t req;
	char text[];
};

static void
line_written(uv_write_t *req, int status)
{
	(void)status;
	free(req);
}

static void
write_pipe(struct request *r, const char *text)
{
	size_t len = strlen(text);
	struct line_write *w = malloc(sizeof(*w) + len + 1);
	uv_buf_t buf;

	if (w == NULL)
		return;
	memcpy(w->text, text, len);
	w->text[len] = '\n';
	buf = uv_buf_init(w->text, (unsigned)(len + 1));
	if (uv_write(&w->req, (uv_stream_t *)&r->pipe, &buf, 1,
	    line_written) != 0)
		free(w);
}

/* As the frame of that kind; -1: it does not fit, or nobody is there. */
static int
send_text(struct local *local, const char *node, uint8_t type, uint32_t id,
    bool last, const char *text)
{
	const struct wire_control control = { .id = id, .last = last,
	    .text = (const uint8_t *)text, .len = strlen(text) };
	SCOPED_FREE uint8_t *memory = malloc(FRAME_MAX);
	struct buf buf;

	if (memory == NULL)
		return -1;
	buf_init(&buf, memory, FRAME_MAX);
	if (type == FRAME_CONTROL)
		wire_put_control(&buf, &control);
	else
		wire_put_control_reply(&buf, &control);
	return buf.failed ? -1 :
	    local->world->send(local->world, node, type, buf.data, buf.len);
}

static void
write_line(struct request *r, json_t *line, bool last)
{
	char *text = json_dumps(line, JSON_COMPACT);

	json_decref(line);
	if (text == NULL)
		return;
	r->said_at = r->local->now;
	if (r->remote_node[0] != '\0')
		(void)send_text(r->local, r->remote_node,
		    FRAME_CONTROL_REPLY, r->remote_id, last, text);
	else if (!r->closed)
		write_pipe(r, text);
	free(text);
}

static void
request_link(struct request *r, struct control *control)
{
	r->control = control;
	r->parts = &control->parts;
	r->local = control->parts.local;
	r->server = control->parts.server;
	r->coordinator = control->parts.coordinator;
	r->membership = control->parts.membership;
	r->next = control->requests;
	control->requests = r;
}

static void
request_unlink(struct request *r)
{
	struct request **p;

	if (r->control->next_in_turn == r)
		r->control->next_in_turn = r->next;
	for (p = &r->control->requests; *p != NULL; p = &(*p)->next)
		if (*p == r) {
			*p = r->next;
			break;
		}
}

static void
wipe_memory(struct request *r)
{
	if (r->memory != NULL)
		explicit_bzero(r->memory, r->memory_size);
	free(r->memory);
}

void *
request_memory(struct request *r, size_t size)
{
	wipe_memory(r);
	r->memory_size = size;
	return r->memory = allocate(size);
}

static void
request_free(struct request *r)
{
	request_unlink(r);
	json_decref(r->args);
	json_decref(r->data);
	json_decref(r->answers);
	json_decref(r->kept_answer);
	json_decref(r->begun);
	wipe_memory(r);
	json_decref(r->losses.report);
	free(r->input);
	free(r);
}

static void
pipe_closed(uv_handle_t *handle)
{
	struct request *r = handle->data;

	r->closed = true;
	/* A proposal under way still points here. */
	if (r->pending == 0)
		request_free(r);
	else
		r->orphaned = true;
}

static void
pipe_shut(uv_shutdown_t *req, int status)
{
	struct request *r = req->data;

	(void)status;
	if (!uv_is_closing((uv_handle_t *)&r->pipe))
		uv_close((uv_handle_t *)&r->pipe, pipe_closed);
}

static void
request_end(struct request *r)
{
	r->answered = true;
	if (r->remote_node[0] != '\0' || r->done != NULL) {
		if (r->pending == 0)
			request_free(r);
		else
			r->orphaned = true;
		return;
	}
	if (r->closed || uv_is_closing((uv_handle_t *)&r->pipe))
		return;
	r->shutdown.data = r;
	if (uv_shutdown(&r->shutdown, (uv_stream_t *)&r->pipe,
	    pipe_shut) != 0)
		uv_close((uv_handle_t *)&r->pipe, pipe_closed);
}

void
request_progress(struct request *r, const char *text)
{
	if (strcmp(r->last_progress, text) == 0 || text[0] == '\0')
		return;
	snprintf(r->last_progress, sizeof(r->last_progress), "%s", text);
	write_line(r, json_pack("{s:s,s:o}", "type", "progress", "text",
	    json_message(text)), false);
}

void
request_result(struct request *r, int exit_status, const char *text,
    const char *hint, json_t *data)
{
	json_t *line;

	if (r->answered) {
		json_decref(data);
		return;
	}
	line = json_pack("{s:s,s:i,s:o}", "type", "result", "exit",
	    exit_status, "text", control_text(text));
	if (hint != NULL && hint[0] != '\0')
		json_object_set_new(line, "hint", control_text(hint));
	if (exit_status == EXIT_CANNOT_TELL &&
	    forming_obstacle(r->parts->forming) != NULL)
		json_object_set_new(line, "forming",
		    forming_json(r->parts->forming));
	if (r->losses.report != NULL) {
		data = data != NULL ? data : json_object();
		json_object_set(data, "losses", r->losses.report);
	}
	if (r->forecast.warning[0] != '\0') {
		data = data != NULL ? data : json_object();
		json_object_set_new(data, "warning",
		    json_message(r->forecast.warning));
	}
	if (data != NULL)
		json_object_set_new(line, "data", data);
	if (r->done != NULL)
		r->done(r->done_arg, line);
	if (r->kept_answer != NULL)
		local_ask_turn(r->local, TURN_STEP);
	write_line(r, line, true);
	request_end(r);
}

/* A callback that held the request is over; true: nothing is left of it. */
bool
request_release(struct request *r)
{
	r->pending--;
	if (r->pending > 0 || !r->orphaned)
		return false;
	request_free(r);
	return true;
}

/* ---- forwarding ---- */

static int
send_request(struct request *r, const char *node)
{
	json_auto_t *line = agent_request(r->cmd, json_incref(r->args));
	SCOPED_FREE char *text = json_dumps(line, JSON_COMPACT);

	r->forward_id = ++r->control->next_id;
	if (text == NULL || send_text(r->local, node, FRAME_CONTROL,
	    r->forward_id, false, text) != 0) {
		r->forward_id = 0;
		return -1;
	}
	snprintf(r->forwarded_to, sizeof(r->forwarded_to), "%s", node);
	r->forwarded_at = r->local->now;
	return 0;
}

/* Nothing is heard of it for an election timeout: others may follow it soon. */
static bool
is_silent(const struct local *local)
{
	return monotime_before(raftio_raft(local->raftio)->bound_until,
	    local->now);
}

int
request_forward(struct request *r)
{
	uint32_t coordinator = local_coordinator(r->local);
	const char *node = local_member_name(r->local, coordinator);

	if (coordinator == 0 || coordinator == local_self(r->local) ||
	    node == NULL || r->remote_node[0] != '\0' || is_silent(r->local))
		return -1;
	return send_request(r, node);
}

static void
give_answer(struct request *r, json_t *line)
{
	r->answer(r->answer_arg, line);
	if (r->kept_answer != NULL)
		local_ask_turn(r->local, TURN_STEP);
	request_free(r);
}

/* Then another one may be asked: nothing is done twice by that. */
static bool
only_looks(const struct request *r)
{
	return strcmp(r->cmd, "status") == 0 || strcmp(r->cmd, "explain") == 0;
}

/* The coordinator that was asked has no answer, but the next one may. */
static void
ask_next(struct request *r)
{
	r->forward_id = 0;
	r->seeking_since = r->forwarded_at;
	control_await_coordinator(r);
}

/* The coordinator did not answer: what this node knows, or "cannot tell". */
static void
forward_failed(struct request *r)
{
	if (r->answer == NULL && only_looks(r)) {
		ask_next(r);
		return;
	}
	r->forward_id = 0;
	if (r->answer != NULL)
		give_answer(r, NULL);
	else
		control_without_coordinator(r);
}

static void
take_reply(struct control *control, const char *node,
    const struct wire_control *reply)
{
	json_auto_t *line = NULL;
	struct request *r;

	for (r = control->requests; r != NULL; r = r->next)
		if (r->forward_id == reply->id &&
		    strcmp(r->forwarded_to, node) == 0)
			break;
	if (r == NULL)
		return;
	line = json_loadb((const char *)reply->text, reply->len, 0, NULL);
	if (line == NULL)
		return;
	if (!reply->last) {	/* it is still at it */
		r->forwarded_at = r->local->now;
		if (r->answer == NULL)
			request_progress(r, json_text(line, "text"));
		return;
	}
	r->forward_id = 0;
	if (r->answer != NULL)
		give_answer(r, line);
	else
		control_forward_answered(r, line);
}

static void
take_request(struct control *control, const char *node,
    const struct wire_control *request)
{
	json_auto_t *line = json_loadb((const char *)request->text,
	    request->len, 0, NULL);
	struct request *r;

	if (line == NULL)
		return;
	r = allocate(sizeof(*r));
	request_link(r, control);
	r->remote_id = request->id;
	r->said_at = r->local->now;
	r->closed = true;
	snprintf(r->remote_node, sizeof(r->remote_node), "%s", node);
	control_dispatch(r, line);
}

struct request *
request_find_sibling(const struct request *r, int64_t remote_id)
{
	for (struct request *one = r->control->requests; one != NULL;
	    one = one->next)
		if (one->remote_node[0] != '\0' && one->remote_id == remote_id &&
		    strcmp(one->remote_node, r->remote_node) == 0)
			return one;
	return NULL;
}

/* Makes a request of that node, or of this agent if node is NULL. */
static void
ask(struct control *control, const char *node, const char *cmd, json_t *args,
    control_answer_fn *answer, void *arg, json_t *kept_answer)
{
	json_auto_t *line = agent_request(cmd, args);
	struct request *r;

	if (line == NULL) {
		answer(arg, NULL);
		return;
	}
	r = allocate(sizeof(*r));
	request_link(r, control);
	r->closed = true;
	r->kept_answer = json_incref(kept_answer);
	if (node == NULL) {
		r->done = answer;
		r->done_arg = arg;
		control_dispatch(r, line);
	} else {
		r->args = json_incref(args);
		r->answer = answer;
		r->answer_arg = arg;
		snprintf(r->cmd, sizeof(r->cmd), "%s", cmd);
		if (send_request(r, node) != 0)
			give_answer(r, NULL);
	}
}

void
control_ask(struct control *control, const char *cmd, json_t *args,
    control_answer_fn *answer, void *arg)
{
	ask(control, NULL, cmd, args, answer, arg, NULL);
}

void
control_ask_node(struct control *control, const char *node, const char *cmd,
    json_t *args, control_answer_fn *answer, void *arg)
{
	ask(control, node, cmd, args, answer, arg, NULL);
}

static void
keep_answer(void *into, json_t *line)
{
	json_object_set_new(into, "type", json_string("silence"));
	json_object_update(into, line);
}

void
control_ask_into(struct control *control, const char *node, const char *cmd,
    json_t *args, json_t *into)
{
	ask(control,
	    strcmp(node, control->parts.local->conf.node) == 0 ? NULL : node,
	    cmd, args, keep_answer, into, into);
}

void
control_frame(struct control *control, const char *node, uint8_t type,
    const uint8_t *data, size_t len)
{
	struct wire_control message;
	struct reader reader;

	reader_init(&reader, data, len);
	if (type == FRAME_CONTROL) {
		if (wire_get_control(&reader, &message) == 0)
			take_request(control, node, &message);
	} else if (wire_get_control_reply(&reader, &message) == 0) {
		take_reply(control, node, &message);
	}
}

/* The first that was forwarded: there, or (node NULL) too long ago. */
static struct request *
find_forwarded(struct control *control, const char *node)
{
	struct request *r;

	for (r = control->requests; r != NULL; r = r->next)
		if (r->forward_id != 0 && (node != NULL ?
		    strcmp(r->forwarded_to, node) == 0 : monotime_diff_ms(
		    control->parts.local->now, r->forwarded_at) >
		    FORWARD_DEADLINE_MS))
			break;
	return r;
}

void
control_link_down(struct control *control, const char *node)
{
	struct request *r;

	/* Each may end others, too: those that asked for it. */
	while ((r = find_forwarded(control, node)) != NULL)
		forward_failed(r);
}

static bool
has_lost_coordinator(const struct request *r)
{
	return r->forward_id != 0 && r->answer == NULL && only_looks(r) &&
	    is_silent(r->local);
}

static void watch_socket(struct control *control);

void
control_turn(struct control *control)
{
	struct request *r;

	watch_socket(control);
	while ((r = find_forwarded(control, NULL)) != NULL)
		forward_failed(r);
	for (r = control->requests; r != NULL; r = control->next_in_turn) {
		control->next_in_turn = r->next;
		if (!r->answered && r->remote_node[0] != '\0' &&
		    monotime_diff_ms(r->local->now, r->said_at) > STILL_MS)
			write_line(r, json_pack("{s:s,s:o}", "type",
			    "progress", "text", control_text(
			    r->last_progress)), false);
		if (!r->closed && !r->dispatched && !r->answered &&
		    monotime_diff_ms(r->local->now, r->said_at) >
		    CONTROL_REQUEST_MS) {
			r->dispatched = true;
			request_result(r, EXIT_USAGE_ERROR, "the request did "
			    "not arrive in time", NULL, NULL);
		}
		if (has_lost_coordinator(r)) {
			ask_next(r);
			continue;
		}
		if (!r->answered && r->forward_id == 0 && r->waiting != NULL)
			r->waiting(r);
	}
}

/* ---- the socket ---- */

/* As their user list has it: few have it for their first group. */
static bool
is_in_group(int fd, const struct ucred *peer, const char *name)
{
	const struct group *group = getgrnam(name);
	gid_t groups[1024];
	socklen_t len = sizeof(groups);
	size_t i;

	if (group == NULL)
		return false;
	if (peer->gid == group->gr_gid)
		return true;
	if (getsockopt(fd, SOL_SOCKET, SO_PEERGROUPS, groups, &len) != 0)
		return false;
	for (i = 0; i < len / sizeof(groups[0]); i++)
		if (groups[i] == group->gr_gid)
			return true;
	return false;
}

static bool
is_permitted(struct local *local, uv_pipe_t *pipe)
{
	struct ucred peer;
	socklen_t len = sizeof(peer);
	uv_os_fd_t fd;

	if (uv_fileno((uv_handle_t *)pipe, &fd) != 0 ||
	    getsockopt(fd, SOL_SOCKET, SO_PEERCRED, &peer, &len) != 0)
		return false;
	if (peer.uid == 0 || peer.uid == geteuid())
		return true;
	return local->conf.control_group[0] != '\0' &&
	    is_in_group(fd, &peer, local->conf.control_group);
}

static void
take_line(struct request *r, const char *text, size_t len)
{
	json_auto_t *line = json_loadb(text, len, 0, NULL);

	if (!json_is_object(line))
		request_result(r, EXIT_USAGE_ERROR,
		    "the request is not a single JSON object", NULL, NULL);
	else
		control_dispatch(r, line);
}

static void
on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
	struct request *r = handle->data;
	size_t room = r->input_size - r->input_len;
	char *bigger;

	(void)suggested;
	if (room < 4096 && r->input_size < CONTROL_LINE_MAX) {
		bigger = realloc(r->input, r->input_size + 16384);
		if (bigger != NULL) {
			r->input = bigger;
			r->input_size += 16384;
			room += 16384;
		}
	}
	*buf = uv_buf_init(r->input + r->input_len, (unsigned)room);
}

static void
on_read(uv_stream_t *stream, ssize_t got, const uv_buf_t *buf)
{
	struct request *r = stream->data;
	char *end;

	(void)buf;
	if (got < 0 && !r->dispatched && r->input_len > 0) {
		r->dispatched = true;
		request_result(r, EXIT_USAGE_ERROR, got == UV_ENOBUFS ?
		    "the request is too long" : "the request does not end with "
		    "a newline", NULL, NULL);
		return;
	}
	if (got < 0) {
		/* Nobody listens any more; what was begun goes on. */
		r->waiting = NULL;
		request_stop_warming(r);
		if (!uv_is_closing((uv_handle_t *)stream))
			uv_close((uv_handle_t *)stream, pipe_closed);
		return;
	}
	r->input_len += (size_t)got;
	end = memchr(r->input, '\n', r->input_len);
	if (end == NULL || r->dispatched)
		return;
	r->dispatched = true;
	r->local->now = monotime_now();
	take_line(r, r->input, (size_t)(end - r->input));
}

static void
on_connection(uv_stream_t *server, int status)
{
	struct control *control = server->data;
	struct request *r;

	if (status != 0)
		return;
	r = allocate(sizeof(*r));
	request_link(r, control);
	uv_pipe_init(r->local->loop, &r->pipe, 0);
	r->pipe.data = r;
	r->said_at = monotime_now();
	if (uv_accept(server, (uv_stream_t *)&r->pipe) != 0) {
		uv_close((uv_handle_t *)&r->pipe, pipe_closed);
		return;
	}
	if (!is_permitted(r->local, &r->pipe)) {
		request_result(r, EXIT_NOT_PERMITTED, "only root, the agent's "
		    "own user and members of control_group may use failoverctl "
		    "on this node",
		    NULL, NULL);
		return;
	}
	uv_read_start((uv_stream_t *)&r->pipe, on_alloc, on_read);
}

/*
 * Other users could fill the socket's queue, although they are refused.  The agent
 * need not be in the group, so an ACL admits it.  Without ACLs, all may connect.
 */
static int
admit_group(const char *path, const char *name)
{
	const struct group *group = getgrnam(name);
	const uint16_t rw = htole16(ACL_READ | ACL_WRITE);
	const struct {
		uint32_t version;
		struct posix_acl_xattr_entry entries[5];
	} acl = { htole32(POSIX_ACL_XATTR_VERSION), {
		{ htole16(ACL_USER_OBJ), rw, 0 },
		{ htole16(ACL_GROUP_OBJ), 0, 0 },
		{ htole16(ACL_GROUP), rw, group ? htole32(group->gr_gid) : 0 },
		{ htole16(ACL_MASK), rw, 0 },
		{ htole16(ACL_OTHER), 0, 0 } } };

	return group != NULL && setxattr(path, "system.posix_acl_access", &acl,
	    sizeof(acl), 0) == 0 ? 0 : chmod(path, 0666);
}

static int
open_socket(struct control *control, char *errmsg)
{
	const struct local *local = control->parts.local;
	const char *group = local->conf.control_group;
	int rc;

	/* The lock of the state directory says that no other agent lives. */
	unlink(control->path);
	uv_pipe_init(local->loop, &control->server, 0);
	control->server.data = control;
	rc = uv_pipe_bind(&control->server, control->path);
	if (rc == 0)
		rc = uv_listen((uv_stream_t *)&control->server, 16,
		    on_connection);
	if (rc == 0 && (group[0] != '\0' ? admit_group(control->path, group) :
	    chmod(control->path, 0600)) != 0)
		rc = -1;
	if (rc != 0)
		return fail(errmsg, "could not listen on \"%s\": %s",
		    control->path, uv_strerror(rc));
	return 0;
}

/* A cleaner of temporary files may have removed the socket, or its directory. */
static int
check_socket(void *arg, char *errmsg)
{
	const struct control *control = arg;

	if (access(control->path, W_OK) == 0)
		return 0;
	file_fail(errmsg, "use socket", control->path);
	(void)directory_make(PATH_PARENT(control->path), 0700, errmsg);
	return -1;
}

static void
socket_closed(uv_handle_t *handle)
{
	struct control *control = handle->data;
	char errmsg[ERRMSG_MAX];

	if (open_socket(control, errmsg) != 0 &&
	    control->socket_check.error_is_new)
		log_error("control", "%s", errmsg);
}

static void
socket_checked(void *arg, const char *error)
{
	struct control *control = arg;

	if (error == NULL || !control->has_socket ||
	    uv_is_closing((uv_handle_t *)&control->server))
		return;
	if (control->socket_check.error_is_new)
		log_warning("control", "%s; creating it again", error);
	uv_close((uv_handle_t *)&control->server, socket_closed);
}

static void
watch_socket(struct control *control)
{
	struct local *local = control->parts.local;

	if (control->has_socket && background_is_due(&control->socket_check,
	    local->now, SOCKET_CHECK_MS))
		(void)background_try(local->loop, &control->socket_check,
		    WORKERS_RUN, check_socket, socket_checked, control, 0);
}

struct control *
control_start(const struct control_parts *parts, char *errmsg)
{
	struct control *control = allocate(sizeof(*control));

	control->parts = *parts;
	snprintf(control->path, sizeof(control->path), "%s/control.sock",
	    parts->local->conf.run_dir);
	control->has_socket = open_socket(control, errmsg) == 0;
	return control->has_socket ? control : NULL;
}

void
control_stop(struct control *control)
{
	control->has_socket = false;
	unlink(control->path);
}
