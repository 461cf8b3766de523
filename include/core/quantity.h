/*
 * quantity.h - writes sizes and durations the way people read them.
 *
 * Each function returns out.
 */
#ifndef FAILOVERD_QUANTITY_H
#define FAILOVERD_QUANTITY_H

#include <stdint.h>

#define TEXT_NUMBER_MAX 24

/* Uses PostgreSQL's units: "0 B", "812 B", "1.9 GB". */
char *text_bytes(char out[TEXT_NUMBER_MAX], int64_t bytes);
/* Writes "0 ms", "340 ms", "1.2 s", "47 s", "12 min", "5 h" or "3 d". */
char *text_duration(char out[TEXT_NUMBER_MAX], int64_t ms);
/* Uses a second unit where it is not 0: "5 min", "2 h 30 min". */
char *text_span(char out[TEXT_NUMBER_MAX], int64_t seconds);
/* Writes the age of a sample like a duration, but in tenths of a second. */
char *text_age(char out[TEXT_NUMBER_MAX], int64_t ms);

#endif
