/*
 * other_slots.c - physical replication slots that do not belong to failoverd.
 *
 * Each node records in a file which of these slots should follow the primary.
 * This code must never touch an active slot, or a slot that a user created
 * directly on a standby.
 */
#include "checks/other_slots.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "checks/check.h"
#include "core/texts.h"
#include "execute/server.h"
#include "lib/allocate.h"
#include "lib/background.h"
#include "lib/file.h"
#include "lib/log.h"
#include "postgres/probe.h"

#define SQL_MS 2000

/* ---- on the coordinator ---- */

static void
replace(json_t **to, json_t *with)
{
	json_decref(*to);
	*to = with;
}

void
other_slots_update(struct other_slots *slots, uint64_t epoch,
    const json_t *primary, json_t *left, bool fresh)
{
	const char *name;
	json_t *value;

	if (slots->epoch != epoch || slots->gone == NULL) {
		slots->epoch = epoch;
		replace(&slots->existing, json_object());
		replace(&slots->gone, json_object());
	}
	if (!json_is_object(primary))
		return;
	json_object_foreach(slots->existing, name, value)
		if (json_object_get(primary, name) == NULL)
			json_object_set_new(slots->gone, name, json_true());
	replace(&slots->existing, json_deep_copy(primary));
	replace(&slots->wanted, json_object());
	json_object_foreach(slots->existing, name, value)
		json_object_del(slots->gone, name);
	/*
	 * Missing slots are recreated only on a recently promoted primary.
	 * Later on, an operator may have dropped a slot on purpose.
	 */
	json_object_foreach(left, name, value)
		if (fresh && json_object_get(slots->existing, name) == NULL &&
		    json_object_get(slots->gone, name) == NULL)
			json_object_set(slots->wanted, name, value);
}

json_t *
other_slots_orders(const struct other_slots *slots, bool primary)
{
	const json_t *names = primary ? slots->wanted : slots->existing;

	return json_pack("{s:o,s:o}", "slots",
	    names != NULL ? json_deep_copy(names) : json_object(), "gone",
	    slots->gone != NULL ? json_deep_copy(slots->gone) : json_object());
}

/* ---- on every node ---- */

bool
other_slots_is_recorded(const char *record, const char *name)
{
	size_t len = strlen(name);
	const char *at;

	for (at = record; (at = strstr(at, name)) != NULL; at += len)
		if ((at == record || at[-1] == '\n') && at[len] == '\n')
			return true;
	return false;
}

json_t *
other_slots_answer(const struct check_facts *facts)
{
	json_t *slots = json_object();
	char lsn[LSN_TEXT_MAX];
	unsigned i;

	for (i = 0; i < facts->other_count; i++)
		if (facts->is_primary ||
		    other_slots_is_recorded(facts->slot_record,
			facts->others[i].name))
			json_object_set_new(slots, facts->others[i].name,
			    json_string(lsn_format(facts->others[i].from,
				lsn)));
	return slots;
}

/*
 * Creates, advances and drops slot copies.  $1 names the slots that should
 * exist, and $2 gives the LSN from which each slot's consumer needs WAL.  $3
 * names the slots to drop, and $4 the slots that this node has recorded as
 * copies.  A new slot is copied from an existing slot if possible, so that it
 * can start before the last checkpoint.  A slot that could not retain all the
 * WAL its consumer needs is not created.
 */
#define SQL_FOLLOW                                                             \
	"WITH given AS MATERIALIZED (SELECT name, lsn"                         \
	"  FROM unnest($1::text[], $2::pg_lsn[]) AS g (name, lsn)),"           \
	" here AS MATERIALIZED (SELECT slot_name::text AS name, active,"       \
	"  restart_lsn, slot_type = 'physical' AND NOT temporary"              \
	"   AND restart_lsn IS NOT NULL"                                       \
	"   AND wal_status IS DISTINCT FROM 'lost' AS plain"                   \
	"  FROM pg_get_replication_slots()),"                                  \
	" lacking AS MATERIALIZED (SELECT g.name, g.lsn, (SELECT h.name"       \
	"   FROM here h WHERE plain AND h.restart_lsn <= g.lsn"                \
	"   ORDER BY h.restart_lsn DESC LIMIT 1) AS base"                      \
	"  FROM given g WHERE g.name NOT IN (SELECT name FROM here)"           \
	"  LIMIT (SELECT greatest(setting::int - 1"                            \
	"   - (SELECT count(*) FROM here), 0) FROM pg_show_all_settings()"     \
	"   WHERE name = 'max_replication_slots')),"                           \
	" made AS MATERIALIZED (SELECT CASE WHEN base IS NULL"                 \
	"  THEN (pg_create_physical_replication_slot(name, true)).slot_name"   \
	"  ELSE (pg_copy_physical_replication_slot(base, name)).slot_name"     \
	"  END AS name FROM lacking, pg_control_checkpoint() AS c"             \
	"  WHERE base IS NOT NULL OR c.redo_lsn <= lsn),"                      \
	" moved AS MATERIALIZED (SELECT pg_replication_slot_advance("          \
	"   h.name, upto) FROM (SELECT h.name, h.restart_lsn,"                 \
	"   least(g.lsn, pg_last_wal_replay_lsn()) AS upto"                    \
	"   FROM given g JOIN here h ON h.name = g.name"                       \
	"   WHERE plain AND NOT active AND h.name = ANY ($4::text[])"          \
	"    AND pg_is_in_recovery()) h WHERE restart_lsn < upto),"            \
	" dropped AS MATERIALIZED (SELECT name,"                               \
	"   pg_drop_replication_slot(name) FROM here"                          \
	"  WHERE plain AND NOT active AND name = ANY ($3::text[])"             \
	"   AND name = ANY ($4::text[]) AND pg_is_in_recovery())"              \
	" SELECT (SELECT string_agg(name, E'\\n') FROM made),"                 \
	"  (SELECT string_agg(name, ', ') FROM dropped)"                       \
	"  || left((SELECT count(*) FROM moved)::text, 0)"

struct follow {
	const struct local *local;
	/* new contents of the file that lists the slots */
	char record[CHECK_SLOT_RECORD];
	bool changed;
};

static void
record_add(char *record, const char *name)
{
	size_t len = strlen(record);

	if (!other_slots_is_recorded(record, name) &&
	    len + strlen(name) + 2 < CHECK_SLOT_RECORD)
		sprintf(record + len, "%s\n", name);
}

static void
write_record(struct follow *f)
{
	if (f->changed)
		background_write(f->local->loop, NULL, "act",
		    PATH_JOIN(f->local->conf.state_dir, SLOT_COPIES_FILE),
		    strdup(f->record));
	free(f);
}

static void
followed(void *arg, const char *error, int row_count, int column_count,
    const char *const *rows)
{
	struct follow *f = arg;
	char made[CHECK_SLOT_RECORD], *name, *rest = NULL;

	if (error != NULL)
		log_warning("act",
		    "could not update the copies of the primary's replication "
		    "slots: %s",
		    error);
	else if (row_count == 1 && column_count == 2) {
		if (rows[1] != NULL && rows[1][0] != '\0')
			log_info("act",
			    "dropped replication slots that no longer exist on "
			    "the primary: %s",
			    rows[1]);
		snprintf(made, sizeof(made), "%s",
		    rows[0] != NULL ? rows[0] : "");
		for (name = strtok_r(made, "\n", &rest); name != NULL;
		     name = strtok_r(NULL, "\n", &rest)) {
			log_info("act",
			    "created replication slot %s on this node, so that "
			    "its consumer can continue after a failover",
			    name);
			record_add(f->record, name);
			f->changed = true;
		}
	}
	write_record(f);
}

/*
 * Formats the keys of object as a PostgreSQL array literal such as {a,b}, and
 * the values likewise into lsns unless it is NULL.  Skips invalid slot names
 * and failoverd's own slots.
 */
static void
put_names(json_t *object, char *names, char *lsns, size_t size)
{
	size_t n = (size_t)snprintf(names, size, "{"), l = 1;
	const char *name;
	json_t *value;
	lsn_t lsn;

	if (lsns != NULL)
		snprintf(lsns, size, "{");
	json_object_foreach(object, name, value) {
		const char *text = json_string_value(value);

		if (name[strspn(name,
			"abcdefghijklmnopqrstuvwxyz0123456789_")] != '\0' ||
		    n + strlen(name) + 3 > size ||
		    strncmp(name, "failoverd_", 10) == 0 ||
		    (lsns != NULL &&
			(text == NULL || lsn_parse(text, &lsn) != 0 ||
			    l + strlen(text) + 3 > size)))
			continue;
		n += (size_t)sprintf(names + n, "%s%s", n > 1 ? "," : "", name);
		if (lsns != NULL)
			l += (size_t)sprintf(lsns + l, "%s%s", l > 1 ? "," : "",
			    text);
	}
	snprintf(names + n, size - n, "}");
	if (lsns != NULL)
		snprintf(lsns + l, size - l, "}");
}

/*
 * Returns whether this node may change slots.  The coordinator's orders can be
 * older than the start of a hand-back, so the node has to check this itself.
 */
static bool
is_managed(const struct server *server)
{
	const struct local *local = server->local;
	const struct member *moving = state_handed_over(&local->state);

	return !server->watched.on &&
	    (moving == NULL || moving->id != local_self(local));
}

void
other_slots_follow(struct server *server, const struct check_facts *facts,
    const json_t *orders)
{
	char names[CHECK_SLOT_RECORD], lsns[CHECK_SLOT_RECORD];
	char gone[CHECK_SLOT_RECORD], recorded[CHECK_SLOT_RECORD] = "{";
	const char *params[4] = { names, lsns, gone, recorded };
	struct follow *f;
	unsigned i;

	if (!facts->has_data || !facts->server_answered ||
	    !facts->files_known || server->probe == NULL || !is_managed(server))
		return;
	f = allocate(sizeof(*f));
	f->local = server->local;
	/*
	 * On the primary every slot is recorded.  A standby keeps only the
	 * slots that it has already recorded.
	 */
	for (i = 0; i < facts->other_count; i++)
		if (facts->is_primary ||
		    other_slots_is_recorded(facts->slot_record,
			facts->others[i].name)) {
			record_add(f->record, facts->others[i].name);
			sprintf(recorded + strlen(recorded), "%s%s",
			    recorded[1] != '\0' ? "," : "",
			    facts->others[i].name);
		}
	text_append(recorded, sizeof(recorded), "}");
	f->changed = strcmp(f->record, facts->slot_record) != 0;
	put_names(json_object_get(orders, "slots"), names, lsns, sizeof(names));
	put_names(json_object_get(orders, "gone"), gone, NULL, sizeof(gone));
	if (names[1] == '}' && gone[1] == '}')
		write_record(f);
	else
		probe_command(server->probe, SQL_FOLLOW, 4, params, SQL_MS,
		    followed, f);
}
