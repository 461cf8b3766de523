/*
 * state_internal.h - what the files of the agreed state share.
 */
#ifndef FAILOVERD_STATE_INTERNAL_H
#define FAILOVERD_STATE_INTERNAL_H

#include "core/command.h"
#include "core/state.h"

/*
 * One command applied.  True: it had an effect; else why[TEXT_MAX_LEN + 1]
 * says upon which facts it was ignored, and the state is what it was.
 */
typedef bool apply_fn(struct state *state, const struct command *command,
    uint64_t index, char *why);
#define X(name, apply, ...) apply_fn state_apply_##apply;
COMMAND_LIST(X)
#undef X

/* state_secret.c */
/* Whoever has joined is invited no more. */
void	state_end_invitation(struct state *state, const char *name);
void	state_revoke_keys(struct state *state, const struct member *member);
void	state_pardon_key(struct state *state, const uint8_t key_hash[32]);
/* state_admit.c */
void	state_remember_removed(struct state *state,
	    const char name[NAME_MAX_LEN + 1]);
void	state_pardon_name(struct state *state, const char *name);
/* state_member.c */
/* Gives the member a new id and incarnation, and takes its vote. */
void	state_renew_member(struct state *state, struct member *member,
	    uint64_t index);
void	state_order_reclone(struct state *state, struct member *member,
	    int64_t now_us);
/* Each clone that is counted postpones the next automatic one further. */
void	state_count_clone(struct member *member, int64_t now_us);
/* state_job.c */
/* Fails the member's clone job, if one is running. */
void	state_end_clone(struct state *state, uint32_t member_id, uint64_t index,
	    const char *text);
void	state_end_checksum_job(struct state *state, uint64_t index);
/* state_archived.c */
void	state_archive_command_changed(struct state *state);
bool	state_archived_is_sound(const struct archived *archived);
/* state_sections.c */
/* Sets the keyed settings from their rows, or to their defaults. */
void	state_read_keyed_settings(struct state *state);
/* These return false, with why, for a required row that is not understood. */
bool	section_row_is_usable(const struct section_row *row, char *why);
bool	section_rows_are_usable(const uint8_t *bytes, size_t len, char *why);

/* ---- state.c ---- */
/* Says why, and is false. */
bool	state_ignored(char *why, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
/* One more in the ring; "" is none. */
void	state_add_event(struct state *state, int64_t time_us,
	    const char *text);
/* NULL = nobody has that id. */
struct member *state_member_by_id(struct state *state, uint32_t id);

/* ---- state_reign.c ---- */
/*
 * The record of the epoch that is now to come.  When the last one never
 * opened it is the same outage, which began with the seal before.
 */
void	state_record_begin(struct state *state,
	    const struct command *command, uint8_t cause, uint32_t detect_ms);

/* ---- state_tag.c ---- */
/* That member is gone, or has become new_id: whoever streams from it. */
void	state_replace_upstream(struct state *state, uint32_t old_id,
	    uint32_t new_id);
/*
 * In a new epoch everybody follows the new primary first: it is there, and an
 * upstream has yet to find it.
 */
void	state_follow_directly(struct state *state,
	    const struct command *command);

/* ---- state_site.c ---- */
/*
 * Forgets the upstream that the coordinator chose for the member, and the choice
 * of the member as an upstream.  0 means every member.
 */
void	state_clear_site_upstreams(struct state *state, uint32_t member_id);
/* These keep the list of dropped members; see state_dropped.c. */
void	state_remember_dropped(struct state *state, uint32_t survivor_id);
bool	state_forget_dropped(struct state *state, uint32_t id);
void	state_replace_dropped(struct state *state, const struct member *added);
/* Carries out what CMD_SITE_GENERATION does with the other members. */
void	state_keep_members(struct state *state, const struct command *command);

#endif
