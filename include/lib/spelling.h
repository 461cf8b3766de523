/*
 * spelling.h - measures how similar two words are, to point out a typing error.
 */
#ifndef FAILOVERD_SPELLING_H
#define FAILOVERD_SPELLING_H

/*
 * Returns the number of letters that must be added, removed, replaced or swapped
 * to turn one short word into the other.  Returns 99 for long words.
 */
unsigned text_distance(const char *a, const char *b);

#endif
