/*
 * support.h - what of one node goes into a support bundle, without secrets.
 *
 * Whatever leaves a node for a bundle goes through secrets_hide(): wherever a
 * line of a secret of this node stands, or a value behind "password=", there
 * is "[secret]" instead.  All of this may block on a disk.
 */
#ifndef FAILOVERD_SUPPORT_H
#define FAILOVERD_SUPPORT_H

#include <stddef.h>

#include "lib/conf.h"

/* Shorter words are no secrets. */
#define SECRET_MIN	8

struct secrets;

/*
 * Every secret of this node: its keys and passwords.  NULL with errmsg: one
 * could not be read, so nobody knows what is to be left out.
 */
struct secrets *secrets_learn(const struct conf *conf, char *errmsg);
/* Adds the unknown words of a command, which a stored log or event may have. */
void	secrets_learn_command(struct secrets *secrets, const char *command);
void	secrets_free(struct secrets *secrets);

/*
 * The text without them, to be freed, with a NUL behind it; *found: how many
 * were taken out.  NULL: out of memory.
 */
char	*secrets_hide(const struct secrets *secrets, const char *text,
	    size_t len, size_t *out_len, unsigned *found);

/* The name of each file that is wanted; NULL behind the last. */
const char *support_file(unsigned number);

/*
 * What may be shown of the last max bytes of that file, to be freed.  NULL with
 * errno, also for a name that is not on the list.
 */
char	*support_read(const struct conf *conf, const char *name, size_t max,
	    size_t *len);

#endif
