/*
 * agent_test.c - who is no member any more, told and heard.
 *
 * Two agents that never meet: what the callbacks of one say is handed to the
 * callbacks of the other, as a link would.  The store is a real one, the
 * guard is the other end of a socket.
 */
#include "agent/agent.h"

#include <errno.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "agent/host_world.h"
#include "../../src/execute/start_internal.h"
#include "execute/execute.h"
#include "lib/file.h"
#include "lib/log.h"
#include "membership/membership.h"
#include "net/password.h"
#include "tap.h"
#include "net/wire.h"

#define SELF	3u		/* n3 was away */

static const struct peer_callbacks *const peer = &links_peer_callbacks;
static uv_loop_t loop;
static struct agent agent;	/* of the node that was removed */
static struct membership membership;	/* ... and its secrets */
static struct agent other;	/* of a node that stayed */
static char root[] = "/tmp/agent_test.XXXXXX";
static const uint8_t key[KEY_HASH_LEN] = { 7 };

static void
bail_out(const char *what, const char *why)
{
	printf("Bail out! %s: %s\n", what, why);
	exit(1);
}

static void
member_is(struct state *state, uint32_t id, bool voter)
{
	struct member *member = &state->members[state->member_count++];

	memset(member, 0, sizeof(*member));
	member->id = id;
	member->voter = voter;
	member->phase = MEMBER_READY;
	member->has_data = true;
	snprintf(member->name, sizeof(member->name), "n%u", id);
	memcpy(member->key_hash, key, sizeof(key));
	if (state->next_member_id <= id)
		state->next_member_id = id + 1;
}

/* n1.. of that many voters, then one learner. */
static void
cluster_of(struct state *state, uint32_t voters)
{
	uint32_t id;

	state_init(state);
	snprintf(state->cluster, sizeof(state->cluster), "sales");
	for (id = 1; id <= voters; id++)
		member_is(state, id, true);
	member_is(state, id, false);
}

static void
report_secrets(struct agent_services *services, struct report *report)
{
	(void)services;
	secrets_fill_report(&membership.secrets, report);
}

static void
no_service(struct agent_services *services)
{
	(void)services;
}

static void
no_entry(struct agent_services *services, const struct raft_entry *entry,
    uint64_t index)
{
	(void)services;
	(void)entry;
	(void)index;
}

static void
no_look(struct agent_services *services, bool beat)
{
	(void)services;
	(void)beat;
}

/* The world of this host, and of its services the secrets. */
static void
wire_parts(struct agent *a, uv_loop_t *in)
{
	static struct agent_services none = {
		.look = no_look, .act = no_service,
		.fill_report = report_secrets, .coordinate = no_service,
		.retire = no_service, .applied = no_entry
	};
	static struct host_world worlds[4];
	static const struct conf conf;
	static size_t used;

	if (used == sizeof(worlds) / sizeof(worlds[0]))
		bail_out("agents", "too many");
	host_world_init(&worlds[used], in);
	agent_init(a, &conf, &worlds[used++].world, &none);
	a->local.loop = in;
	if (a == &agent)
		membership_init(&membership, &a->server, &a->coordinator);
}

static void
open_raft(struct agent *a, const char *name, uint32_t member_id)
{
	struct store_identity identity = { .cluster_id = { 1 },
	    .generation = 1, .cluster = "sales" };
	struct store_identity nobody = { .member_id = 0 };
	char errmsg[ERRMSG_MAX];

	wire_parts(a, &loop);
	a->local.now = monotime_now();
	a->links.current_since = monotime_never();
	snprintf(a->local.conf.cluster, sizeof(a->local.conf.cluster), "sales");
	snprintf(a->local.conf.node, sizeof(a->local.conf.node), "%s", name);
	snprintf(a->local.conf.state_dir, sizeof(a->local.conf.state_dir),
	    "%s/%s", root, name);
	snprintf(identity.node, sizeof(identity.node), "%s", name);
	identity.member_id = member_id;
	if (mkdir(a->local.conf.state_dir, 0700) != 0)
		bail_out(a->local.conf.state_dir, strerror(errno));
	a->local.raftio =
	    raftio_new(a->local.world, a->local.conf.state_dir, &a->local.state,
		&nobody, 0, NULL, 0, &agent_raft_callbacks, a, errmsg);
	if (a->local.raftio == NULL || raftio_join(a->local.raftio, &identity,
	    errmsg) != 0)
		bail_out("raftio", errmsg);
}

/* As if just started, among so many voters. */
static void
away(uint32_t voters)
{
	cluster_of(&agent.local.state, voters);
	memset(agent.links.refused_by, 0, sizeof(agent.links.refused_by));
	agent.local.removed = false;
}

static struct peer_hello
hello_of(uint32_t id)
{
	struct peer_hello hello = { .cluster = "sales", .member_id = id,
	    .level = LEVEL_NEWEST };

	snprintf(hello.node, sizeof(hello.node), "n%u", id);
	return hello;
}

static struct peer_refusal refusal;	/* the last one of `other` */

/* Asks `other` as peer.c does. */
static bool
accepts(const struct peer_hello *hello, const uint8_t *key_hash)
{
	refusal = (struct peer_refusal){ .code = REFUSED_OTHER };
	return peer->accept(&other.links, hello, key_hash, &refusal);
}

static bool
refused_as(uint8_t code)
{
	return refusal.code == code;
}

/* What `other` answers a caller; "" when it accepts. */
static const char *
answer_to(uint32_t id, const uint8_t *key_hash)
{
	struct peer_hello hello = hello_of(id);

	return accepts(&hello, key_hash) ? "" : refusal.text;
}

/* ---- the tests ---- */

/* One that may be behind must not tell a member that it is none. */
static void
test_who_tells(void)
{
	static const uint8_t stranger[KEY_HASH_LEN] = { 8 };

	cluster_of(&other.local.state, 5);
	other.local.state.member_count = 2;
	other.local.now = monotime_now();
	other.links.current_since = monotime_never();
	is_text(answer_to(SELF, key), "", "one that is behind refuses nobody");
	other.links.current_since = other.local.now;
	is_text(answer_to(SELF, key), "", "nor one that has just caught up");
	other.links.current_since =
	    monotime_add_ms(other.local.now, -CURRENT_MS - 1);
	is_text(answer_to(SELF, key), "\"n3\" is not a member of cluster "
	    "\"sales\"", "one that has all tells the removed member");
	ok(refused_as(REFUSED_NOT_A_MEMBER), "by a code as well");
	is_text(answer_to(2, key), "", "and accepts its members");
	ok(strstr(answer_to(2, stranger), "not the one pinned") != NULL,
	    "but not under another key");
	ok(refused_as(REFUSED_OTHER), "which is no removal");
	other.local.state.member_count = 0;
	is_text(answer_to(SELF, key), "",
	    "a node that is in no cluster yet refuses nobody");
}

/* Gives the agent `other` this coordinator, and runs its next heartbeat. */
static void
beat_under(uint32_t coordinator, int64_t later_ms)
{
	struct raft *raft =
	    (struct raft *)(uintptr_t)raftio_raft(other.local.raftio);

	raft->leader = coordinator;
	other.local.now = monotime_add_ms(other.local.now, later_ms);
	other.links.targets_set = other.local.now;
	links_beat(&other.links);
}

/* An agent refuses an unknown key even while it has an entry to apply. */
static void
test_entry_under_way(void)
{
	static const uint8_t stranger[KEY_HASH_LEN] = { 8 };
	struct state *state = &other.local.state;

	cluster_of(state, 3);
	state->applied = raft_last_index(raftio_raft(other.local.raftio));
	beat_under(RAFT_NOBODY, 0);
	beat_under(2, 100);
	is_text(answer_to(SELF, stranger), "",
	    "a node that has just returned may have missed a new key");
	beat_under(2, CURRENT_MS + 1);
	state->applied--;
	beat_under(2, 100);
	ok(strstr(answer_to(SELF, stranger), "not the one pinned") != NULL,
	    "a node that lacks only the latest entry refuses another key");
	is_text(answer_to(9, key), "",
	    "... but accepts a new name, which that entry may add");
	beat_under(RAFT_NOBODY, 100);
	is_text(answer_to(SELF, stranger), "",
	    "a node that has lost its coordinator may miss a new key");
}

/* A reload that is requested during another reload must not be lost. */
static void
test_reload_during_reload(void)
{
	static const struct ssn no_list;
	static struct files_work rewrite;
	struct execute *ex = execute_new(&other.server);

	if (ex == NULL)
		bail_out("execute_new", strerror(errno));
	rewrite.work.ex = ex;
	execute_reload(ex);
	start_fill(&rewrite.work, &rewrite.files, 0, &no_list);
	execute_reload(ex);
	start_wrote(ex, &rewrite.files);
	ok(ex->start->reload_wanted && ex->in_force.hba_hash == 0,
	    "a reload that is asked for during another one stays wanted");
	start_fill(&rewrite.work, &rewrite.files, 0, &no_list);
	start_wrote(ex, &rewrite.files);
	ok(!ex->start->reload_wanted && ex->in_force.hba_hash != 0,
	    "... until the files have been written again");
	execute_free(ex);
}

static const struct peer_refusal *
not_a_member(void)
{
	cluster_of(&other.local.state, 2);
	other.local.state.member_count = 2;
	other.local.now = monotime_now();
	other.links.current_since =
	    monotime_add_ms(other.local.now, -CURRENT_MS - 1);
	(void)answer_to(SELF, key);
	return &refusal;
}

static void
test_majority(void)
{
	away(3);
	peer->refused(&agent.links, "n1", not_a_member());
	ok(!agent.local.removed, "one of two voters may be wrong");
	peer->refused(&agent.links, "n1", not_a_member());
	peer->refused(&agent.links, "n1", not_a_member());
	ok(!agent.local.removed, "however often it says so");
	peer->refused(&agent.links, "n4", not_a_member());
	peer->refused(&agent.links, "n9", not_a_member());
	peer->refused(&agent.links, "n3", not_a_member());
	ok(!agent.local.removed, "learners, strangers and itself do not count");
	peer->refused(&agent.links, "n2", not_a_member());
	ok(agent.local.removed, "both of the others: it was removed");

	away(5);
	peer->refused(&agent.links, "n1", not_a_member());
	peer->refused(&agent.links, "n2", not_a_member());
	ok(!agent.local.removed, "two of four");
	peer->refused(&agent.links, "n5", not_a_member());
	ok(agent.local.removed, "three of four");

	away(2);
	agent.local.state.members[1].id = SELF;
	peer->refused(&agent.links, "n1", not_a_member());
	ok(agent.local.removed, "of two nodes the other is the majority");

	away(1);
	agent.local.state.members[0].id = SELF;
	peer->refused(&agent.links, "n2", not_a_member());
	ok(!agent.local.removed,
	    "the only voter cannot be removed by a learner");
}

/* Whatever else a link is refused for is no removal. */
static void
test_other_reasons(void)
{
	static const struct peer_refusal reasons[] = {
		{ REFUSED_OTHER, "the key of \"n3\" is not the one pinned" },
		{ REFUSED_OTHER, "\"n3\" is not a member of cluster \"sales\"" },
		{ UINT8_MAX, "a code of a newer agent" },
	};
	size_t i;

	away(3);
	for (i = 0; i < sizeof(reasons) / sizeof(reasons[0]); i++) {
		peer->refused(&agent.links, "n1", &reasons[i]);
		peer->refused(&agent.links, "n2", &reasons[i]);
	}
	ok(!agent.local.removed && !agent.links.went_back,
	    "refused for another reason by all, whatever the words");
}

/* Its name was given again while it was away. */
static void
test_another_member(void)
{
	struct peer_hello hello = hello_of(SELF);

	cluster_of(&other.local.state, 3);
	other.local.state.members[SELF - 1].id =
	    other.local.state.next_member_id++;
	ok(!accepts(&hello, key) && refusal.code == REFUSED_WENT_BACK_ALONE,
	    "with the member's key it is an old state: %s", refusal.text);
	hello.level = LEVEL_UPGRADE;
	ok(!accepts(&hello, key) && refused_as(REFUSED_OTHER) &&
	    strstr(refusal.text, "0.4.0 first, or stop all agents") != NULL,
	    "an agent of an earlier format level is told the way on");
	hello.level = LEVEL_NEWEST;
	other.local.state.members[SELF - 1].key_hash[0] ^= 1;
	ok(!accepts(&hello, key) && refused_as(REFUSED_ANOTHER_MEMBER),
	    "an id that is over: %s", refusal.text);
	away(3);
	peer->refused(&agent.links, "n1", &refusal);
	peer->refused(&agent.links, "n2", &refusal);
	ok(agent.local.removed, "from a majority that is a removal too");
}

/* A link that comes up is a proof of membership: counting begins anew. */
static void
test_accepted_again(void)
{
	struct peer_hello hello = hello_of(2);

	away(3);
	peer->refused(&agent.links, "n1", not_a_member());
	peer->up(&agent.links, &hello);
	peer->frame(&agent.links, "n2", FRAME_STORE, key, 0);
	peer->refused(&agent.links, "n2", not_a_member());
	ok(!agent.local.removed, "refusals of before a link do not count");
	peer->refused(&agent.links, "n1", not_a_member());
	ok(agent.local.removed, "those behind it do");
	peer->up(&agent.links, &hello);
	ok(agent.local.removed, "a caller may refuse when its link is up here");
	peer->frame(&agent.links, "n2", FRAME_STORE, key, 0);
	ok(!agent.local.removed, "its first frame takes even that back");
	agent.local.link_count = 0;
}

/* A place in the list that has gone to another counts no more. */
static void
test_places(void)
{
	away(3);
	peer->refused(&agent.links, "n1", not_a_member());
	agent.local.state.members[0].id = 8;
	snprintf(agent.local.state.members[0].name, NAME_MAX_LEN, "n8");
	peer->refused(&agent.links, "n2", not_a_member());
	ok(!agent.local.removed,
	    "the word of a member that left is not another's");
	peer->refused(&agent.links, "n8", not_a_member());
	ok(agent.local.removed, "until that one says it too");
}

/* How many messages the guard got, and of which type the last was. */
static unsigned
guard_got(int fd, uint32_t *type)
{
	struct guard_message message;
	unsigned count = 0;

	while (recv(fd, &message, sizeof(message), MSG_DONTWAIT) ==
	    (ssize_t)sizeof(message)) {
		*type = message.type;
		count++;
	}
	return count;
}

/* A standby that runs is stopped fast; what lies in its directory stays. */
static void
test_leaves(void)
{
	char path[CONF_PATH_MAX + 16];
	char errmsg[ERRMSG_MAX];
	struct stat st;
	uint32_t type = 0;
	int fds[2];

	away(3);
	if (socketpair(AF_UNIX, SOCK_SEQPACKET, 0, fds) != 0)
		bail_out("socketpair", strerror(errno));
	snprintf(agent.server.pg.data_dir,
	    sizeof(agent.server.pg.data_dir), "%s/data", root);
	snprintf(path, sizeof(path), "%s/data/PG_VERSION", root);
	if (mkdir(agent.server.pg.data_dir, 0700) != 0 ||
	    mknod(path, S_IFREG | 0600, 0) != 0)
		bail_out(path, strerror(errno));
	agent.local.conf.has_postgresql = true;
	(void)server_open_probe(&agent.server, errmsg);
	agent.server.execute = execute_new(&agent.server);
	agent.server.guarded = true;
	agent.server.guard.fd = fds[0];
	agent.server.status.state = GUARD_RUNNING;
	agent.server.status.postmaster_pid = 1;
	peer->refused(&agent.links, "n1", not_a_member());
	execute_turn(agent.server.execute);
	ok(execute_order(agent.server.execute)->kind != ORDER_LEAVE &&
	    guard_got(fds[1], &type) == 0, "refused by one, it stays");
	peer->refused(&agent.links, "n2", not_a_member());
	execute_turn(agent.server.execute);
	is_int(execute_order(agent.server.execute)->kind, ORDER_LEAVE,
	    "refused by both, its order is to leave");
	ok(guard_got(fds[1], &type) > 0, "the guard hears of it");
	is_int(type, GUARD_STOP, "PostgreSQL is stopped, fast");

	agent.server.guarded = false;
	agent.server.control_known = true;
	agent.server.control.exists = true;
	agent.server.control.shut_down = true;
	execute_turn(agent.server.execute);
	ok(execute_order(agent.server.execute)->kind == ORDER_LEAVE &&
	    guard_got(fds[1], &type) == 0, "stopped, nothing is started");
	ok(stat(path, &st) == 0, "and its data is kept");
	close(fds[1]);
	close(fds[0]);
	unlink(path);
	rmdir(agent.server.pg.data_dir);
}

static void
remove_state(const struct agent *a)
{
	char path[CONF_PATH_MAX + 64];
	unsigned n;

	for (n = 1; n < 4; n++) {
		snprintf(path, sizeof(path), "%s/state.%u",
		    a->local.conf.state_dir, n);
		unlink(path);
	}
	snprintf(path, sizeof(path), "%s/incarnation", a->local.conf.state_dir);
	unlink(path);
	snprintf(path, sizeof(path), "%s/member_hosts", a->local.conf.state_dir);
	unlink(path);
	if (rmdir(a->local.conf.state_dir) != 0)
		bail_out(a->local.conf.state_dir, strerror(errno));
}

/* A peer that was further once: it has forgotten votes and promises. */
static void
test_went_back(void)
{
	static const struct peer_refusal went_back = { REFUSED_WENT_BACK, "" };
	struct peer_hello hello = hello_of(2);

	cluster_of(&other.local.state, 3);
	standing_heard(&other.local, 2, 1, 10);
	hello.agent_start = 1;
	hello.store_generation = 5;
	ok(accepts(&hello, key),
	    "greetings of one run may overtake each other");
	hello.agent_start = 2;
	hello.store_generation = 10;
	ok(accepts(&hello, key), "where it was");
	hello.store_generation = 9;
	ok(!accepts(&hello, key) &&
	    refusal.code == REFUSED_WENT_BACK_ALONE,
	    "one write less: %s", refusal.text);
	hello.lost = true;
	ok(accepts(&hello, key),
	    "unless it knows that it has lost its state");
	hello = hello_of(3);
	hello.store_generation = 19;
	other.local.state.members[2].store_generation = 20;
	ok(!accepts(&hello, key),
	    "what was noted counts for whoever has heard nothing");
	hello.store_generation = 20;
	ok(accepts(&hello, key),
	    "it is back where it was");

	away(3);
	peer->refused(&agent.links, "n9", &went_back);
	ok(!agent.links.went_back, "the word of a stranger does not count");
	peer->refused(&agent.links, "n1", &went_back);
	ok(agent.links.went_back, "that of a member does");
	agent.links.went_back = false;
}

/* Told of a later generation, by a member under its own key. */
static void
test_generation(void)
{
	static const uint8_t stranger[KEY_HASH_LEN] = { 8 };
	struct peer_hello hello = hello_of(1);

	away(3);
	hello.generation = 2;
	peer->generation(&agent.links, &hello, stranger);
	ok(raftio_superseded_by(agent.local.raftio) == 0, "another key: no");
	hello.generation = 1;
	peer->generation(&agent.links, &hello, key);
	ok(raftio_superseded_by(agent.local.raftio) == 0,
	    "its own generation: no");
	hello.generation = 2;
	peer->generation(&agent.links, &hello, key);
	is_int(raftio_superseded_by(agent.local.raftio), 2,
	    "a later one, from a member");
	ok(raftio_halted(agent.local.raftio) != NULL,
	    "it takes part no longer");
}

static void
send_grant(const char *node, uint32_t voter_id)
{
	struct lease_message grant = { .type = LEASE_GRANT, .holder_id = 1,
	    .voter_id = voter_id, .epoch = 7, .config_index = 5,
	    .holder_start_ns = 1, .stamp_ns = monotime_now().ns,
	    .lease_ms = 5000 };
	uint8_t frame[256];
	struct buf buf;

	buf_init(&buf, frame, sizeof(frame));
	wire_put_lease(&buf, &grant);
	agent_frame(&other, node, FRAME_LEASE, frame, buf.len);
}

/* n1 asks for a lease; three vote, and one of them says more than it may. */
static void
test_grants(void)
{
	static const uint32_t voters[] = { 2, 3, 4 };
	struct lease_holder *holder = &other.lease.holder;

	cluster_of(&other.local.state, 4);
	lease_holder_set_voters(holder, 5, voters, 3);
	lease_holder_begin(holder, 7, 1, (monotime_t){ 1 });
	other.local.link_count = 0;
	send_grant("n2", 2);
	ok(holder->voters[0].stamp_ns == 0, "a guest grants nothing");
	other.local.links[other.local.link_count++] =
	    (struct agent_link){ .node = "n2", .member_id = 2 };
	send_grant("n2", 2);
	ok(holder->voters[0].stamp_ns != 0, "a voter grants");
	send_grant("n2", 3);
	send_grant("n9", 4);
	ok(holder->voters[1].stamp_ns == 0 && holder->voters[2].stamp_ns == 0 &&
	    monotime_is_never(holder->deadline), "nobody does for another");
	lease_holder_begin(holder, 0, 1, (monotime_t){ 1 });
}

/* A date ends nothing that was begun, and begins nothing new. */
static void
test_expired(void)
{
	static const uint8_t second[KEY_HASH_LEN] = { 9 };
	struct peer_hello hello = hello_of(3);

	cluster_of(&other.local.state, 3);
	hello.expired = true;
	ok(accepts(&hello, key),
	    "a member with an expired certificate is let in");
	other.local.state.members[2].phase = MEMBER_JOINING;
	ok(!accepts(&hello, key) &&
	    refused_as(REFUSED_OTHER) &&
	    strstr(refusal.text, "check the clocks") != NULL,
	    "one that is to be a member is not: %s", refusal.text);
	hello.expired = false;
	ok(accepts(&hello, key), "with a good one it is");
	memcpy(other.local.state.members[2].next_key, second, sizeof(second));
	ok(accepts(&hello, key) &&
	    accepts(&hello, second),
	    "while its key changes, the old one and the new one");
}

static const char *
secret_path(const char *name)
{
	static char path[CONF_PATH_MAX + 64];

	snprintf(path, sizeof(path), "%s/%s", agent.local.conf.state_dir, name);
	return path;
}

static bool
has_secret(const char *name, const char *text)
{
	char found[256], errmsg[ERRMSG_MAX];

	return file_read_text(secret_path(name), found, sizeof(found),
	    errmsg) == 0 && strcmp(found, text) == 0;
}

static void
await_secrets(void)
{
	while (membership.secrets.updates > 0)
		uv_run(&loop, UV_RUN_ONCE);
}

static void
secret_from(const char *node, uint8_t kind, const char *first,
    const char *second)
{
	static struct wire_secret secret;
	static uint8_t memory[FRAME_MAX];
	struct buf buf;

	memset(&secret, 0, sizeof(secret));
	secret.kind = kind;
	snprintf(secret.text[0], PEM_MAX, "%s", first);
	snprintf(secret.text[1], PEM_MAX, "%s", second);
	buf_init(&buf, memory, sizeof(memory));
	wire_put_secret(&buf, &secret);
	secrets_frame(&membership.secrets, node, buf.data, buf.len);
	await_secrets();
}

static void
secrets_from(const char *node, const char *password)
{
	secret_from(node, SECRET_PASSWORD, password, "");
	secret_from(node, SECRET_SSH_KEY, "public", "ssh");
	secret_from(node, SECRET_CA, "certificate", "ca");
}

static bool
says_missing(void)
{
	struct report report;

	say_report(&agent, &report);
	return report.secrets_missing;
}

static const char *const secret_files[] = { "secrets/replication_password",
	"secrets/ca.key", "secrets/ssh_key", "secrets/ssh_key.pub",
	"secrets/ca.crt" };

/* From the coordinator, and again after a crash that left only some. */
static void
test_secrets(void)
{
	const char *const *files = secret_files;
	struct raft *raft =
	    (struct raft *)(uintptr_t)raftio_raft(agent.local.raftio);

	away(3);
	secrets_look(&membership.secrets);
	ok(says_missing(), "a newcomer says that it has no secrets");
	secrets_from("n2", "false");
	ok(access(secret_path(files[0]), F_OK) != 0,
	    "without a coordinator none are taken");
	raft->leader = 1;
	/* The loop runs meanwhile, and an election would forget that leader. */
	raft->election_due = monotime_add_ms(monotime_now(), 3600000);
	secrets_from("n2", "false");
	secrets_from("n9", "false");
	ok(access(secret_path(files[0]), F_OK) != 0,
	    "nor from another member, nor from a stranger");
	agent.local.state.members[0].id = 8;
	snprintf(agent.local.links[0].node, NAME_MAX_LEN, "n1");
	agent.local.links[0].member_id = 1;
	agent.local.link_count = 1;
	secrets_from("n1", "false");
	ok(access(secret_path(files[0]), F_OK) != 0,
	    "nor from one that is no member as agreed");
	agent.local.link_count = 0;
	away(3);
	secrets_from("n1", "true");
	ok(has_secret(files[0], "true") && has_secret(files[1], "ca") &&
	    has_secret(files[2], "ssh") && has_secret(files[3], "public"),
	    "all of them from the coordinator");
	ok(!says_missing(), "then it says that none is missing");
	secrets_from("n1", "another");
	ok(has_secret(files[0], "true"), "what is there is not replaced");

	unlink(secret_path(files[2]));
	secrets_look(&membership.secrets);
	ok(says_missing(), "killed in between, it asks again");
	secrets_from("n1", "true");
	ok(has_secret(files[2], "ssh"), "and gets them again");
	ok(truncate(secret_path(files[1]), 0) == 0, "a disk was full");
	secrets_look(&membership.secrets);
	ok(says_missing(), "an empty file is none");
	secrets_from("n1", "true");
}

/* The coordinator has made a secret, and does not know if its entry stands. */
static void
test_undecided_secret(struct raft *raft)
{
	const char *const next = "secrets/replication_password.next";
	static struct wire_secret made = { .kind = SECRET_PASSWORD,
		.text = { "fifth" } };
	char errmsg[ERRMSG_MAX];

	is_int(secrets_write(&agent.local.conf, &made, true, errmsg), 0,
	    "a new secret is made");
	raft->log_count++;
	secrets_follow(&membership.secrets);
	await_secrets();
	ok(has_secret(next, "fifth"),
	    "it is kept while an entry is neither applied nor replaced");
	raft->log_count--;
	secrets_follow(&membership.secrets);
	await_secrets();
	ok(access(secret_path(next), F_OK) != 0,
	    "and removed when no entry can offer it any more");
}

/* One that takes the place of another, by its mark. */
static void
test_new_secret(void)
{
	struct secret *agreed = &agent.local.state.secrets[SECRET_PASSWORD];
	struct raft *raft =
	    (struct raft *)(uintptr_t)raftio_raft(agent.local.raftio);
	char next[] = "secrets/replication_password.next";
	struct report report;
	size_t i;

	ok(secrets_mark("true") == secrets_mark("true\n") &&
	    secrets_mark("true") != secrets_mark("trust") &&
	    secrets_mark("") == 0, "a mark is of the text without its end");
	agreed->next = secrets_mark("second");
	agreed->index = 7;
	say_report(&agent, &report);
	ok(report.next_missing && !report.secrets_missing,
	    "a new one is agreed upon: it is missing before it is looked for");
	secrets_look(&membership.secrets);
	secrets_from("n1", "third");
	ok(access(secret_path(next), F_OK) != 0, "another one is not taken");
	secrets_from("n1", "second");
	ok(has_secret(next, "second") && has_secret(secret_files[0], "true"),
	    "it stands beside the one in force");
	say_report(&agent, &report);
	ok(!report.next_missing, "and is not missing any more");

	agreed->mark = agreed->next;
	agreed->next = 0;
	agreed->index = 8;
	secrets_follow(&membership.secrets);
	await_secrets();
	ok(has_secret(secret_files[0], "second") &&
	    access(secret_path(next), F_OK) != 0, "in force: it takes its "
	    "place");
	is_int(agent.local.password_mark == agreed->mark, 1, "and is used");

	agreed->mark = secrets_mark("fourth");
	agreed->index = 10;
	secrets_follow(&membership.secrets);
	await_secrets();
	ok(says_missing(), "changed while this node was away: it is missing");
	secrets_from("n1", "second");
	ok(says_missing(), "the old one does not help");
	secrets_from("n1", "fourth");
	ok(!says_missing() && has_secret(secret_files[0], "fourth"),
	    "the new one does");

	test_undecided_secret(raft);

	memset(agreed, 0, sizeof(*agreed));
	secrets_follow(&membership.secrets);
	await_secrets();
	ok(says_missing(), "the cluster has given up the rotations");
	secrets_from("n1", "first");
	ok(!says_missing() && has_secret(secret_files[0], "first"),
	    "... and the node takes the first secret again");
	for (i = 0; i < sizeof(secret_files) / sizeof(secret_files[0]); i++)
		unlink(secret_path(secret_files[i]));
	rmdir(secret_path("secrets"));
	raft->leader = 0;
}

static void
put_file(const char *name, mode_t mode, const char *text)
{
	char path[64];
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s", root, name);
	file = fopen(path, "w");
	if (file == NULL || fputs(text, file) < 0 || fclose(file) != 0 ||
	    chmod(path, mode) != 0)
		bail_out(path, strerror(errno));
}

/* How often pg_controldata was run until pg_control is known. */
static long
control_reads(struct agent *reader, bool changed)
{
	char path[64];
	struct stat st;

	put_file("reads", 0600, "");
	reader->local.world->drop_alarm(reader->local.world,
	    &reader->wake);	/* it takes no turns */
	guarded_forget_control(&reader->server);
	guarded_read_control(&reader->server);
	if (changed)
		guarded_forget_control(&reader->server);
	while (!reader->server.control_known && reader->server.reading_control)
		uv_run(reader->local.loop, UV_RUN_ONCE);
	snprintf(path, sizeof(path), "%s/reads", root);
	return stat(path, &st) == 0 && reader->server.control_known ?
	    (long)st.st_size : -1;
}

/* A new copy has taken the place of what was being read. */
static void
test_control(void)
{
	static const char *const names[] = { "global/pg_control", "global",
	    "pg_controldata", "reads" };
	static struct agent reader;
	static uv_loop_t apart;
	char path[64];
	size_t i;

	uv_loop_init(&apart);
	wire_parts(&reader, &apart);
	reader.local.now = monotime_now();
	snprintf(reader.server.pg.data_dir, sizeof(reader.server.pg.data_dir),
	    "%s", root);
	snprintf(reader.server.pg.bin_dir, sizeof(reader.server.pg.bin_dir),
	    "%s", root);
	snprintf(path, sizeof(path), "%s/global", root);
	if (mkdir(path, 0700) != 0)
		bail_out(path, strerror(errno));
	put_file("global/pg_control", 0600, "");
	put_file("pg_controldata", 0700, "#!/bin/sh\nprintf x >> \"$2/reads\"\n"
	    "echo 'Database system identifier: 7'\n"
	    "echo 'Database cluster state: shut down'\n");
	is_int(control_reads(&reader, false), 1, "pg_control is read once");
	ok(reader.server.control.system_identifier == 7, "and believed");
	is_int(control_reads(&reader, true), 2,
	    "once more when the data changed while it was read");
	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		snprintf(path, sizeof(path), "%s/%s", root, names[i]);
		if (remove(path) != 0)
			bail_out(path, strerror(errno));
	}
}

/* What anybody else reads of the clock is no turn. */
static void
test_turning(void)
{
	monotime_t start = monotime_now();

	agent.turned = start;
	agent.local.now = monotime_add_ms(start, 60000);
	ok(agent_is_turning(&agent, monotime_add_ms(start, STUCK_MS - 1)),
	    "a turn has ended lately");
	ok(!agent_is_turning(&agent, monotime_add_ms(start, STUCK_MS)),
	    "none has ended for too long");
	ok(!agent_is_turning(&agent, agent.local.now),
	    "... whoever else looked at the clock");
	agent.local.now = start;
}

int
main(void)
{
	log_init("agent_test", LOG_LEVEL_ERROR);
	if (mkdtemp(root) == NULL)
		bail_out(root, strerror(errno));
	uv_loop_init(&loop);
	open_raft(&agent, "n3", SELF);
	open_raft(&other, "n1", 1);

	test_who_tells();
	test_entry_under_way();
	test_reload_during_reload();
	test_majority();
	test_other_reasons();
	test_another_member();
	test_accepted_again();
	test_places();
	test_leaves();
	test_secrets();
	test_new_secret();
	test_went_back();
	test_generation();
	test_expired();
	test_grants();
	test_turning();
	test_control();

	raftio_free(agent.local.raftio);
	raftio_free(other.local.raftio);
	remove_state(&agent);
	remove_state(&other);
	if (rmdir(root) != 0)
		bail_out(root, strerror(errno));
	return done_testing();
}
