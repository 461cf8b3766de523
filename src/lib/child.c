/*
 * child.c - other programs, run without a shell, with a deadline, reaped.
 *
 * Owns a child from its start to its reaping, and its whole process group.
 * Must never pass on more than it was told to: argv, environment, stdin and
 * two output pipes.  Must never wait without a deadline that the caller set.
 *
 * Standard input is a sealed piece of memory (memfd), not a pipe: nothing to
 * pump, nobody to get SIGPIPE from, and a secret in it is never on a disk.
 */
#include "lib/child.h"

#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "core/shorten.h"
#include "lib/allocate.h"
#include "lib/child_process.h"
#include "lib/clock.h"
#include "lib/fail.h"
#include "lib/file.h"
#include "lib/harmless.h"
#include "lib/reason.h"

#define OUTPUT_MAX_DEFAULT	(1024 * 1024)
#define DRAIN_MS		200	/* output after the program's end */
#define PAUSE_MAX_MS		50	/* between checks for its end */

static const char *const plain_env[] = { CHILD_PLAIN_ENV, NULL };

struct stream {
	uv_pipe_t pipe;
	bool ended;
	char memory[4096];
	char line[CHILD_LINE_MAX];	/* the one that is being read */
	size_t len;
	char last[CHILD_LAST_MAX];	/* the last one that says anything */
	struct reason reason;
	char *copy;		/* what is free of child_run()'s buffer */
	size_t copy_size;
};

struct child {
	pid_t pid;
	uv_timer_t timer;
	unsigned pause_ms;
	int64_t due_ms;		/* the deadline, or end of the grace or drain */
	struct stream out, err;
	uv_pipe_t input;
	bool exited, freed;
	bool killing;		/* SIGTERM sent, the timer brings SIGKILL */
	unsigned handles;	/* not closed yet */
	char name[65];
	struct child_spec spec;	/* its argv, env and text are no longer valid */
	char users_command[SETTING_LINE_MAX + 1];
	size_t output_left;
	struct child_result result;
};

struct write_request {
	uv_write_t request;
	char text[];
};

/* Fills in the texts of the result. */
static void
describe(struct child *child)
{
	struct child_result *result = &child->result;
	const struct stream *from = child->err.last[0] != '\0' ? &child->err :
	    &child->out;
	/* Recent versions of pgBackRest log even errors to stdout. */
	const char *reason = child->out.reason.rank >= REASON_ERROR &&
	    child->err.reason.rank < REASON_ERROR ? child->out.reason.text :
	    from->reason.text;
	const char *colon;

	/* An interactive child writes only messages for its parent to stdout. */
	if (child->spec.interactive)
		reason = child->err.reason.text;
	colon = reason[0] == '\0' ? "" : ": ";
	memcpy(result->last_line, from->last, sizeof(result->last_line));
	result->ok = !result->timed_out && result->exit_status == 0;
	if (result->timed_out)
		fail(result->error, "\"%s\" did not end within %u ms%s%s",
		    child->name, child->spec.timeout_ms, colon, reason);
	else if (result->signal != 0)
		fail(result->error, "\"%s\" was terminated by signal %d (%s)%s%s",
		    child->name, result->signal, strsignal(result->signal),
		    colon, reason);
	else if (!result->ok)
		fail(result->error, "\"%s\" failed with exit status %d%s%s",
		    child->name, result->exit_status, colon, reason);
}

/* --- In the loop ---------------------------------------------------------- */

static void
on_closed(uv_handle_t *handle)
{
	struct child *child = handle->data;

	if (--child->handles == 0)
		free(child);
}

static void
close_handle(uv_handle_t *handle)
{
	if (!uv_is_closing(handle))
		uv_close(handle, on_closed);
}

static void
kill_group(const struct child *child, int sig)
{
	/* The pid is ours until the loop has reaped it; after that the group
	 * lives only while somebody of it does, and keeps the number. */
	if (child->pid > 1)
		(void)kill(-child->pid, sig);
}

static void
line_end(struct child *child, struct stream *stream)
{
	stream->line[stream->len] = '\0';
	if (child->users_command[0] != '\0')
		harmless_output(stream->line, child->users_command);
	if (stream->len > 0)
		shorten_copy(stream->last, sizeof(stream->last), stream->line);
	stream->len = 0;
	reason_add(&stream->reason, stream->line);
	if (child->spec.line != NULL && !child->result.output_cut)
		child->spec.line(child->spec.arg, stream->line,
		    stream == &child->err);
}

static void
stream_end(struct child *child, struct stream *stream)
{
	stream->ended = true;
	if (stream->len > 0 && !child->freed)
		line_end(child, stream);
	close_handle((uv_handle_t *)&stream->pipe);
}

static void
reap(struct child *child)
{
	int status = SIGKILL;	/* A status that was lost is no success. */

	if (child->exited || waitpid(child->pid, &status, WNOHANG) == 0)
		return;
	child->exited = true;
	child->result.exit_status = WIFEXITED(status) ? WEXITSTATUS(status) : -1;
	child->result.signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0;
	child->due_ms = clock_now_ms() + DRAIN_MS;
}

static void
act_when_due(struct child *child)
{
	if (child->exited) {
		/* Somebody of its group still holds the output. */
		kill_group(child, SIGKILL);
		stream_end(child, &child->out);
		stream_end(child, &child->err);
	} else if (child->killing) {
		kill_group(child, SIGKILL);
	} else {
		child->result.timed_out = true;
		child_stop(child);
	}
}

/*
 * Old kernels have no descriptor for an exit, so this is repeated, with short
 * pauses just after the output has ended.
 */
static void
on_timer(uv_timer_t *timer)
{
	struct child *child = timer->data;

	reap(child);
	if (clock_now_ms() >= child->due_ms)
		act_when_due(child);
	if (!child->exited || !child->out.ended || !child->err.ended) {
		child->pause_ms += child->pause_ms < PAUSE_MAX_MS;
		uv_timer_start(timer, on_timer, child->pause_ms, 0);
	} else if (child->freed) {
		close_handle((uv_handle_t *)timer);
	} else {
		describe(child);
		if (child->spec.done != NULL)
			child->spec.done(child->spec.arg, &child->result);
	}
}

static void
on_alloc(uv_handle_t *handle, size_t suggested, uv_buf_t *buf)
{
	struct child *child = handle->data;
	struct stream *stream = handle == (uv_handle_t *)&child->out.pipe ?
	    &child->out : &child->err;

	(void)suggested;
	*buf = uv_buf_init(stream->memory, sizeof(stream->memory));
}

static void
on_read(uv_stream_t *handle, ssize_t count, const uv_buf_t *buf)
{
	struct child *child = handle->data;
	struct stream *stream = handle == (uv_stream_t *)&child->out.pipe ?
	    &child->out : &child->err;
	ssize_t i;

	for (i = 0; i < count && !child->freed; i++) {
		const char byte = buf->base[i] == '\0' ? ' ' : buf->base[i];

		if (stream->copy_size > 1) {
			*stream->copy++ = byte;
			*stream->copy = '\0';
			stream->copy_size--;
		}
		if (child->output_left == 0)
			child->result.output_cut = true;
		else
			child->output_left--;
		if (byte == '\n' || byte == '\r')
			line_end(child, stream);
		else if (stream->len < CHILD_LINE_MAX - 1)
			stream->line[stream->len++] = byte;
	}
	if (count < 0 && !child->freed) {
		child->pause_ms = 0;
		if (child->exited)
			child->due_ms = clock_now_ms() + DRAIN_MS;
		uv_timer_start(&child->timer, on_timer, 0, 0);
		stream_end(child, stream);
	}
}

/* Returns the child's end of a new pipe, or -1.  Only a socket can be shut down. */
static int
pipe_open(uv_pipe_t *handle, bool is_input)
{
	int ends[2];

	if ((is_input ? socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) :
	    pipe2(ends, O_CLOEXEC)) != 0)
		return -1;
	uv_pipe_open(handle, ends[0]);
	if (!is_input)
		uv_read_start((uv_stream_t *)handle, on_alloc, on_read);
	return ends[1];
}

static int
input_open(struct child *child)
{
	const char *text = child->spec.stdin_text;
	int fd;

	if (child->spec.interactive)
		return pipe_open(&child->input, true);
	if (child->spec.stdin_fd > STDERR_FILENO)
		return fcntl(child->spec.stdin_fd, F_DUPFD_CLOEXEC, 0);
	if (text == NULL)
		return open("/dev/null", O_RDONLY | O_CLOEXEC);
	fd = memfd_create("stdin", MFD_CLOEXEC);
	if (fd == -1 || (file_write_all(fd, text, strlen(text)) == 0 &&
	    lseek(fd, 0, SEEK_SET) == 0))
		return fd;
	close(fd);
	return -1;
}

static void
spawn(struct child *child, bool dies_with_caller, char *errmsg)
{
	const struct child_process process = { .argv = child->spec.argv,
		.env = child->spec.env != NULL ? child->spec.env : plain_env,
		.directory = "/",
		.fds = { input_open(child), pipe_open(&child->out.pipe, false),
		    pipe_open(&child->err.pipe, false) },
		.has_own_session = true,
		.dies_with_caller = dies_with_caller };
	const int *fds = process.fds;

	if (fds[0] == -1 || fds[1] == -1 || fds[2] == -1) {
		file_fail(errmsg, "run", process.argv[0]);
	} else {
		/* Programs expect their stdin to block. */
		fcntl(fds[0], F_SETFL, fcntl(fds[0], F_GETFL) & ~O_NONBLOCK);
		child->pid = child_spawn(&process, errmsg);
	}
	for (int i = 0; i < 3; i++)
		file_close(fds[i]);
}

static struct child *
start(uv_loop_t *loop, const struct child_spec *spec, bool dies_with_caller,
    char *errmsg)
{
	const char *program = spec->argv[0] != NULL ? spec->argv[0] : "";
	struct child *child;

	errmsg[0] = '\0';
	if (program[0] != '/') {
		fail(errmsg, "could not run \"%s\": its path is not absolute",
		    program);
		return NULL;
	}
	child = allocate(sizeof(*child));
	shorten_copy(child->name, sizeof(child->name), basename(program));
	child->spec = *spec;
	if (spec->users_command != NULL)
		shorten_copy(child->users_command, sizeof(child->users_command),
		    spec->users_command);
	child->output_left = spec->output_max != 0 ? spec->output_max :
	    OUTPUT_MAX_DEFAULT;
	uv_timer_init(loop, &child->timer);
	uv_pipe_init(loop, &child->input, 0);
	uv_pipe_init(loop, &child->out.pipe, 0);
	uv_pipe_init(loop, &child->err.pipe, 0);
	child->timer.data = child->input.data = child;
	child->out.pipe.data = child->err.pipe.data = child;
	child->handles = 4;
	spawn(child, dies_with_caller, errmsg);
	if (child->pid <= 0) {
		child->exited = true;
		child_free(child);
		return NULL;
	}
	child->due_ms = spec->timeout_ms != 0 ?
	    clock_now_ms() + spec->timeout_ms : INT64_MAX;
	child->pause_ms = PAUSE_MAX_MS;
	uv_timer_start(&child->timer, on_timer, PAUSE_MAX_MS, 0);
	return child;
}

struct child *
child_start(uv_loop_t *loop, const struct child_spec *spec, char *errmsg)
{
	return start(loop, spec, false, errmsg);
}

static void
on_written(uv_write_t *request, int status)
{
	(void)status;	/* a program that no longer reads says so itself */
	free(request->data);
}

int
child_write(struct child *child, const char *text)
{
	struct write_request *request;
	uv_buf_t buf;
	size_t len = strlen(text);

	if (!child->spec.interactive || child->exited || child->freed)
		return -1;
	request = malloc(sizeof(*request) + len);
	if (request == NULL)
		return -1;
	memcpy(request->text, text, len);
	request->request.data = request;
	buf = uv_buf_init(request->text, (unsigned)len);
	if (uv_write(&request->request, (uv_stream_t *)&child->input, &buf, 1,
	    on_written) != 0) {
		free(request);
		return -1;
	}
	return 0;
}

void
child_stop(struct child *child)
{
	if (child->exited || child->killing)
		return;
	child->killing = true;
	kill_group(child, SIGTERM);
	/* A stopped process takes SIGTERM only once it runs again. */
	child->due_ms = clock_now_ms() + CHILD_GRACE_MS;
}

void
child_free(struct child *child)
{
	if (child == NULL || child->freed)
		return;
	child->freed = true;
	stream_end(child, &child->out);
	stream_end(child, &child->err);
	close_handle((uv_handle_t *)&child->input);
	/* The timer of a running one goes on, so that no zombie is left. */
	if (child->exited)
		close_handle((uv_handle_t *)&child->timer);
	else
		kill_group(child, SIGKILL);
}

/* --- In a worker ---------------------------------------------------------- */

static void
copy_into(struct stream *stream, char *text, size_t size)
{
	stream->copy = text;
	stream->copy_size = text != NULL ? size : 0;
}

static int
run_to_end(const struct child_spec *spec, char *output, size_t output_size,
    char *errors, size_t errors_size, char *errmsg)
{
	struct child *child;
	uv_loop_t loop;
	int fd, status;

	/* libuv aborts if it gets the number of a closed standard stream. */
	while ((fd = open("/dev/null", O_RDWR | O_CLOEXEC)) >= 0 && fd < 3)
		continue;
	close(fd);
	if ((status = uv_loop_init(&loop)) != 0)
		return fail(errmsg, "could not run \"%s\": %s", spec->argv[0],
		    uv_strerror(status));
	status = -1;
	child = start(&loop, spec, true, errmsg);
	if (child != NULL) {
		copy_into(&child->out, output, output_size);
		copy_into(&child->err, errors, errors_size);
		uv_run(&loop, UV_RUN_DEFAULT);
		/* Whatever it left behind goes with it. */
		kill_group(child, SIGKILL);
		fail(errmsg, "%s", child->result.error);
		if (!child->result.timed_out)
			status = child->result.exit_status;
		child_free(child);
	}
	uv_run(&loop, UV_RUN_DEFAULT);
	uv_loop_close(&loop);
	return status;
}

int
child_run_with_stderr(const char *const *argv, const char *const *env,
    const char *stdin_text, uint32_t timeout_ms, char *output,
    size_t output_size, char *errors, size_t errors_size, char *errmsg)
{
	const struct child_spec spec = { .argv = argv, .env = env,
		.stdin_text = stdin_text, .timeout_ms = timeout_ms };

	if (output != NULL && output_size > 0)
		output[0] = '\0';
	if (errors != NULL && errors_size > 0)
		errors[0] = '\0';
	return run_to_end(&spec, output, output_size, errors, errors_size,
	    errmsg);
}

int
child_run_lines(const char *const *argv, const char *const *env,
    const char *stdin_text, uint32_t timeout_ms, child_line_fn *line, void *arg,
    char *errmsg)
{
	const struct child_spec spec = { .argv = argv, .env = env,
		.stdin_text = stdin_text, .output_max = SIZE_MAX, .line = line,
		.arg = arg, .timeout_ms = timeout_ms };

	return run_to_end(&spec, NULL, 0, NULL, 0, errmsg);
}

int
child_run(const char *const *argv, const char *const *env,
    const char *stdin_text, uint32_t timeout_ms, char *output,
    size_t output_size, char *errmsg)
{
	return child_run_with_stderr(argv, env, stdin_text, timeout_ms, output,
	    output_size, NULL, 0, errmsg);
}
