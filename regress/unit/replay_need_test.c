/*
 * replay_need_test.c - when writes depend on the replay of a standby.
 */
#include "core/replay_need.h"

#include "cluster.h"

static struct order given;

static void
needs(enum replay_need need, const char *name)
{
	is_int(replay_judge_need(&w.state, &given, report_of(2)), need, name);
}

int
main(void)
{
	cluster_start(3);
	state_order(&w.state, 2, &given);
	needs(REPLAY_UNNEEDED, "a streaming standby is left alone");
	report_of(2)->receiver_streaming = false;
	needs(REPLAY_UNNEEDED, "so is one that another can stand in for");
	w.state.cover_count = 2;
	needs(REPLAY_AWAITED, "the first commit of an epoch waits for it");
	w.state.sync.count = 0;
	needs(REPLAY_REQUIRED, "no standby is left to acknowledge");
	report_of(2)->receiver_streaming = true;
	needs(REPLAY_UNNEEDED, "streaming is enough for that");
	report_of(2)->upstream_id = 3;
	needs(REPLAY_REQUIRED, "a cascading standby has to reconnect");
	w.state.members[1].no_sync = true;
	needs(REPLAY_UNNEEDED, "no commit waits for no_sync");
	w.state.members[1].no_sync = false;
	w.state.sync.k = 0;
	needs(REPLAY_UNNEEDED, "nor with asynchronous replication");
	given.checkpoint = true;
	needs(REPLAY_TO_LEAD, "the target of a switchover");
	return done_testing();
}
