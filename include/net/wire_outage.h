/*
 * wire_outage.h - the frames and files with which agents record outages.
 *
 * The conventions are those of wire.h.  A file holds the same bytes as a frame,
 * behind a checksum.
 */
#ifndef FAILOVERD_WIRE_OUTAGE_H
#define FAILOVERD_WIRE_OUTAGE_H

#include "core/buf.h"
#include "core/last_service.h"

#define BOOT_ID_MAX 64

enum service_message_type {
	/* from the primary, at every heartbeat: its present or last period */
	SERVICE_STATE,
	/* to a primary whose period is new: what the sender knew before */
	SERVICE_MEMORY,
	/* to the coordinator: the sender had no majority until just now */
	SERVICE_GAP,
	/* from the coordinator: no node can reach the primary's port */
	SERVICE_UNREACHABLE
};

/* FRAME_SERVICE.  Its times are relative to the moment of sending. */
struct service_message {
	uint8_t type; /* enum service_message_type */
	struct service_memory memory;
	int64_t sent_ms;     /* on the sender's monotonic clock */
	uint64_t log_digest; /* of the sender's list of outages */
};

/* FRAME_OUTAGES, and the file STATE_DIR/outages. */
struct outages_message {
	uint8_t cluster_id[16];
	bool is_answer;
	struct outage_log log;
};

/* The file STATE_DIR/last_service.  Its times are Unix time in milliseconds. */
struct service_stamp {
	uint8_t cluster_id[16];
	char boot_id[BOOT_ID_MAX];
	int64_t due_ms; /* a running agent has written the file again by then */
	/* gap.from_ms is the last contact with a coordinator */
	struct service_memory memory;
};

void wire_put_service(struct buf *buf, const struct service_message *message);
int wire_get_service(struct reader *reader, struct service_message *message);
void wire_put_outages(struct buf *buf, const struct outages_message *message);
int wire_get_outages(struct reader *reader, struct outages_message *message);
void wire_put_stamp(struct buf *buf, const struct service_stamp *stamp);
int wire_get_stamp(struct reader *reader, struct service_stamp *stamp);

#endif
