/*
 * state_codec.h - parts of the state that stand in commands as well, as
 * bytes.  Shared by command_codec.c and state_codec.c alone.
 */
#ifndef FAILOVERD_STATE_CODEC_H
#define FAILOVERD_STATE_CODEC_H

#include "state.h"

#define LEVEL_FIRST	1

/* Reading fills the whole target; damage makes the reader fail. */
void	codec_put_list(struct buf *buf, const struct sync_list *list);
void	codec_get_list(struct reader *reader, struct sync_list *list);
void	codec_put_member(struct buf *buf, const struct member *member);
void	codec_get_member(struct reader *reader, struct member *member);
void	codec_put_settings(struct buf *buf, const struct settings *settings);
void	codec_get_settings(struct reader *reader, struct settings *settings);
void	codec_put_job(struct buf *buf, const struct job *job);
void	codec_get_job(struct reader *reader, struct job *job);
void	codec_put_invitation(struct buf *buf,
	    const struct invitation *invitation);
void	codec_get_invitation(struct reader *reader,
	    struct invitation *invitation);
void	codec_put_position(struct buf *buf, struct position position);
void	codec_get_position(struct reader *reader, struct position *position);
/* What no encoder here could have written is damage, not "true". */
bool	codec_get_bool(struct reader *reader);

#endif
