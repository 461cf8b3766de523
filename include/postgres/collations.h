/*
 * collations.h - the query for the versions of a database's collations.
 */
#ifndef FAILOVERD_COLLATIONS_H
#define FAILOVERD_COLLATIONS_H

/*
 * Returns a query that may read the table "collations", for a server of the
 * given major version.  That table has the default collation and those that the
 * user's indexes use, with these columns:
 *
 *   id                the collation, as a regcollation
 *   object            what ALTER ... REFRESH must name; null for the database
 *   recorded, actual  the versions in the catalog and on this host, or null
 *   indexes, example  the number of those indexes and one of them, or null
 */
/* NOLINTBEGIN(bugprone-macro-parentheses): string literals are joined. */
#define COLLATIONS_QUERY(major, query)                                         \
	((major) >= 15 ? COLLATIONS_WITH(COLLATIONS_DEFAULT) query :           \
			 COLLATIONS_WITH(COLLATIONS_OLD_DEFAULT) query)
/* NOLINTEND(bugprone-macro-parentheses) */

#define COLLATIONS_WITH(default_row)                                           \
	"WITH used AS (SELECT id, count(DISTINCT indexrelid) AS indexes,"      \
	"  min(indexrelid)::regclass AS example FROM pg_index,"                \
	"  unnest(indcollation) AS id WHERE indexrelid >= 16384 GROUP BY id)," \
	" collations AS (SELECT id::regcollation, object::regcollation,"       \
	"  recorded, actual, indexes, example FROM (SELECT oid, oid,"          \
	"   collversion, pg_collation_actual_version(oid) FROM pg_collation"   \
	"   WHERE collprovider <> 'd' AND oid IN (SELECT id FROM used)"        \
	"  UNION ALL " default_row                                             \
	" AND datname = current_database())"                                   \
	"  v (id, object, recorded, actual) LEFT JOIN used USING (id)) "

/* 100 is DEFAULT_COLLATION_OID. */
#define COLLATIONS_DEFAULT                                                     \
	"SELECT 100, NULL, datcollversion,"                                    \
	" pg_database_collation_actual_version(oid) FROM pg_database"          \
	" WHERE datcollversion IS NOT NULL"

/*
 * Before version 15, a database records no version.  But initdb has recorded one
 * for each locale that the host had, under a name such as en_US.utf8.
 */
#define COLLATIONS_OLD_DEFAULT                                                 \
	"SELECT 100, c.oid, collversion, pg_collation_actual_version(c.oid)"   \
	" FROM pg_database LEFT JOIN pg_collation c ON c.oid = (SELECT "       \
	"min(oid)"                                                             \
	"  FROM pg_collation WHERE collprovider = 'c'"                         \
	"   AND lower(replace(collcollate, '-', ''))"                          \
	"    = lower(replace(datcollate, '-', '')))"                           \
	" WHERE datcollate !~ '^(C|POSIX|C[.].*)$'"

#endif
