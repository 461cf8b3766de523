/*
 * tunables.h - what glibc is told in programs that copy a database.
 *
 * ssh and libpq copy each packet to a place that begins a few bytes behind its
 * source, as seen within a page.  glibc before 2.39 does that with "rep movsb",
 * which AMD's processors then do several times slower than any other way: a
 * third of the time of pg_basebackup.  Others do not mind the tunable.
 */
#ifndef FAILOVERD_TUNABLES_H
#define FAILOVERD_TUNABLES_H

#define TUNABLES		"GLIBC_TUNABLES"
#define TUNABLES_NO_REP_MOVSB	"glibc.cpu.x86_rep_movsb_threshold=0x1000000"

#endif
