/*
 * wal_events.c - picks the records that decide where a recovery can stop.
 */
#include <stdlib.h>

#include "wal_scan.h"

/* datconnlimit of an invalid database */
#define INVALID_DATABASE ((uint32_t)-2)
#define RUNNING_NEXT_XID PG_OFFSET(xl_running_xacts, nextXid, 12)
#define RUNNING_XIDS	 PG_OFFSET(xl_running_xacts, xids, 24)

static bool
append(struct wal_events *events, struct wal_event event)
{
	if (events->count == events->room) {
		const size_t room = 2 * events->room + 256;
		struct wal_event *list = realloc(events->list,
		    room * sizeof(*list));

		if (list == NULL)
			return false;
		events->list = list;
		events->room = room;
	}
	events->list[events->count++] = event;
	return true;
}

static bool
add(struct wal_events *events, const struct decoded_record *record,
    enum wal_event_kind kind, uint64_t detail)
{
	return append(events,
	    (struct wal_event){ kind, record->xid, record->lsn, 0, detail });
}

static bool
add_snapshot(struct wal_events *events, const struct decoded_record *record)
{
	struct wal_event event = { .kind = WAL_RUNNING, .lsn = record->lsn };
	const size_t count = slice_number(record->main, 0, 4);

	if (count > record->main.len / 4)
		return true;
	for (size_t i = 0; i < count; i++) {
		event.xid = slice_number(record->main, RUNNING_XIDS + 4 * i, 4);
		if (!append(events, event))
			return false;
	}
	event.kind = WAL_SNAPSHOT;
	event.xid = slice_number(record->main, RUNNING_NEXT_XID, 4) - 1;
	event.detail = count;
	return append(events, event);
}

/*
 * Identifies a row by its position.  The result is greater than any transaction
 * ID.
 */
static uint64_t
row_identity(const struct decoded_record *record, size_t offset_field)
{
	return (uint64_t)record->blocks[0].file << 32U |
	    record->blocks[0].number << 11U |
	    slice_number(record->main, offset_field, 2);
}

/*
 * DROP DATABASE first marks the database as invalid with an in-place update,
 * usually before it has a transaction ID.  pg_database is the only shared
 * catalog that is updated in place.
 */
static bool
invalidates_database(const struct decoded_record *record)
{
	const size_t datconnlimit = PG_OFFSET(FormData_pg_database,
	    datconnlimit, record->major < 15 ? 208 : 80);
	struct slice row = record->blocks[0].data;
	static struct heap_page page;
	uint32_t columns;

	if (wal_image_read(&record->blocks[0], &page))
		row = wal_image_row(&page, slice_number(record->main, 0, 2),
		    &columns);
	return slice_number(row, datconnlimit, 4) == INVALID_DATABASE;
}

static bool
note_record(void *events, const struct decoded_record *record)
{
	const bool shared = record->blocks[0].tablespace == GLOBAL_TABLESPACE;
	struct transaction_end end;

	if (wal_decode_end(record, &end)) {
		struct wal_event event = { WAL_TWO_PHASE, end.xid, record->lsn,
			end.at_us, end.changes_directories };

		if (record->type == RECORD_COMMIT)
			event.kind = WAL_COMMIT;
		if (record->type == RECORD_ABORT)
			event.kind = WAL_ABORT;
		return append(events, event);
	}
	switch (record->type) {
	case RECORD_DROP_DATABASE:
	case RECORD_DROP_TABLESPACE:
		/*
		 * ALTER DATABASE SET TABLESPACE removes the old files after its
		 * commit.
		 */
		return add(events, record,
		    record->xid == 0 ? WAL_CLEANUP : WAL_REMOVAL, 0);
	case RECORD_INPLACE:
		return !shared || !invalidates_database(record) ||
		    add(events, record, WAL_INVALIDATION,
			row_identity(record,
			    PG_OFFSET(xl_heap_inplace, offnum, 0)));
	case RECORD_DELETE:
		return !shared ||
		    add(events, record, WAL_SHARED_DELETE,
			row_identity(record,
			    PG_OFFSET(xl_heap_delete, offnum, 4)));
	case RECORD_RUNNING_XACTS:
		return add_snapshot(events, record);
	case RECORD_CHECKPOINT:
		return add(events, record, WAL_CHECKPOINT,
		    wal_decode_checkpoint(record->lsn, record->main,
			record->major)
			.redo.value);
	case RECORD_SHUTDOWN:
	case RECORD_END_OF_RECOVERY:
		return add(events, record, WAL_RESTART, 0);
	default:
		return true;
	}
}

int
wal_events_read(const struct wal_span *span, struct wal_events *events)
{
	events->count = 0;
	return wal_archive_read(span, note_record, events);
}
