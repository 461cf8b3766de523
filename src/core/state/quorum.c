/*
 * quorum.c - may a commit be lost?
 *
 * The arithmetic of covers and sealed sets, nothing else.  Flexible quorums
 * as in Howard, Malkhi, Spiegelman (2016): an acknowledging set of K of U and
 * a sealed set of |U| - K + 1 of U always share a member.
 */
#include "core/quorum.h"

#include <assert.h>
#include <string.h>

#include "core/mutant.h"
#include "core/texts.h"

bool
cover_has(const struct cover *cover, uint32_t member_id, uint32_t incarnation)
{
	uint8_t i;

	for (i = 0; i < cover->count; i++)
		if (cover->names[i].member_id == member_id &&
		    (cover->names[i].incarnation == incarnation ||
		    RULE_OFF("cover-incarnation")))
			return true;
	return false;
}

void
cover_widen(struct cover *cover, const struct sync_list *list)
{
	uint8_t i;

	if (list->k < cover->k)
		cover->k = list->k;
	for (i = 0; i < list->count; i++) {
		if (cover_has(cover, list->names[i].member_id,
		    list->names[i].incarnation))
			continue;
		if (cover->count == SYNC_MAX) {
			if (cover->k > 0 && !RULE_OFF("cover-full"))
				cover->k--;
			continue;
		}
		cover->names[cover->count].member_id =
		    list->names[i].member_id;
		cover->names[cover->count].incarnation =
		    list->names[i].incarnation;
		cover->count++;
	}
}

void
cover_from_list(struct cover *cover, uint64_t epoch, uint32_t primary_id,
    const struct sync_list *list)
{
	memset(cover, 0, sizeof(*cover));
	cover->epoch = epoch;
	cover->primary_id = primary_id;
	cover->k = list->k;
	cover_widen(cover, list);
}

bool
cover_allows(const struct cover *cover, const struct sync_list *list)
{
	unsigned strange = 0;
	uint8_t i;

	for (i = 0; i < list->count; i++)
		strange += !cover_has(cover, list->names[i].member_id,
		    list->names[i].incarnation);
	return list->k >= cover->k + strange;
}

/* A list that could acknowledge nothing at all. */
static bool
is_dummy(const struct cover *cover)
{
	return cover->k > cover->count;
}

static void
fold_proof(struct cover *newer, const struct cover *older)
{
	if (newer->next_begin.value == 0 || older->next_begin.value == 0)
		newer->next_begin = (lsn_t){ 0 };
	else if (newer->next_epoch > older->epoch)
		return;		/* is later than all of the older one */
	else if (newer->next_epoch != older->next_epoch)
		newer->next_begin = (lsn_t){ 0 };
	else
		newer->next_begin = lsn_max(newer->next_begin,
		    older->next_begin);
}

void
cover_fold(struct cover *newer, const struct cover *older)
{
	struct sync_list list = { .k = older->k, .count = older->count };

	if (is_dummy(older) || RULE_OFF("fold-demands-both"))
		return;
	if (is_dummy(newer)) {
		*newer = *older;
		return;
	}
	memcpy(list.names, older->names, sizeof(list.names));
	cover_widen(newer, &list);
	if (newer->primary_id != older->primary_id)
		newer->primary_id = 0;
	fold_proof(newer, older);
	if (newer->next_begin.value == 0)
		newer->next_epoch = 0;
}

void
cover_proven_by(struct cover *cover, struct position position)
{
	struct position known = { cover->next_epoch, cover->next_begin };

	/* Either is a proof; the lesser one asks for less. */
	if (position.lsn.value == 0 || (cover->next_begin.value != 0 &&
	    (cover->epoch < position.epoch ||
	    position_compare(position, known) >= 0)))
		return;
	cover->next_epoch = position.epoch;
	cover->next_begin = position.lsn;
}

uint32_t
quorum_majority(uint32_t voters)
{
	return voters / 2 + 1;
}

enum cluster_life
quorum_cluster_life(const struct cluster_signs *signs)
{
	if (RULE_OFF("detach-when-lost"))
		return CLUSTER_LOST;
	if (signs->other_data_node_answers)
		return CLUSTER_LIVES_ELSEWHERE;
	return signs->has_data && signs->voters_answering >=
	    quorum_majority(signs->voters) ? CLUSTER_LIVES_HERE : CLUSTER_LOST;
}

static bool
is_proven_by(const struct cover *cover, struct position position)
{
	return cover->next_begin.value != 0 &&
	    (position.epoch > cover->epoch ||
	    (position.epoch == cover->next_epoch &&
	    position.lsn.value >= cover->next_begin.value));
}

static void
explain(const struct cover *cover, const char *members, const char *present,
    uint32_t in_cover, uint32_t needed, const char *proof,
    struct trace *trace, quorum_name_fn *name, const void *arg)
{
	unsigned long long epoch = cover->epoch;

	if (is_dummy(cover))
		trace_add(trace, "cover of epoch %llu: too few standbys were "
		    "listed to acknowledge any commit, so commits waited -> "
		    "met", epoch);
	else if (cover->k > 0)
		trace_add(trace, "cover of epoch %llu: any %u of {%s}; sealed "
		    "{%s}, %u of %u needed -> %s%s%s", epoch, cover->k,
		    members, present, in_cover, needed, proof != NULL ? "met" :
		    "not met", proof != NULL ? ": " : "",
		    proof != NULL ? proof : "");
	else if (proof != NULL)
		trace_add(trace, "cover of epoch %llu: no standby had to "
		    "acknowledge -> met: %s", epoch, proof);
	else
		trace_add(trace, "cover of epoch %llu: no standby had to "
		    "acknowledge, so commits may exist only on %s -> not met: "
		    "that node is not sealed with its WAL", epoch,
		    cover->primary_id != 0 ? name(cover->primary_id, arg) :
		    "its primary");
}

bool
quorum_cover_is_met(const struct cover *cover,
    const struct sealed_node *sealed, uint32_t count, struct trace *trace,
    quorum_name_fn *name, const void *arg)
{
	char members[160] = "", present[160] = "";
	const char *proof = NULL;
	uint32_t i, in_cover = 0, needed;
	uint8_t j;

	for (j = 0; j < cover->count; j++)
		text_join(members, sizeof(members), ",", "%s",
		    name(cover->names[j].member_id, arg));
	for (i = 0; i < count; i++) {
		if (cover_has(cover, sealed[i].member_id,
		    sealed[i].incarnation) && !sealed[i].went_back) {
			in_cover++;
			text_join(present, sizeof(present), ",", "%s",
			    name(sealed[i].member_id, arg));
		}
		if (sealed[i].was_primary &&
		    sealed[i].member_id == cover->primary_id)
			proof = "its stopped primary is sealed";
		else if (is_proven_by(cover, sealed[i].position))
			proof = "a sealed node has WAL of the following epoch";
	}
	/*
	 * K = 0 asks for more than there are: only the primary will do.  K
	 * above |U| (a list of dummies) could acknowledge nothing at all.
	 */
	needed = is_dummy(cover) ? 0 :
	    (uint32_t)cover->count + 1 - cover->k;
	if (RULE_OFF("cover-majority") && needed > 1)
		needed = 1;
	if (RULE_OFF("alone-means-alone") && cover->k == 0)
		needed = 0;
	if (proof == NULL && (cover->k > 0 || RULE_OFF("alone-means-alone")) &&
	    in_cover >= needed)
		proof = "enough";
	explain(cover, members, present, in_cover, needed, proof, trace, name,
	    arg);
	return proof != NULL;
}
