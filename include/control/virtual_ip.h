/*
 * virtual_ip.h - the agent's side of failover-ip(8).
 *
 * failover-ip sends the command "virtual-ip" repeatedly:
 *
 *	{"address":"10.0.0.10","prefix":24,"held":bool,"error":"...",
 *	 "starting":bool,"order":"the last order received"}
 *
 * The agent answers {"order","until_ms"} as soon as the order changes,
 * and otherwise when a renewal is due.  until_ms is the end of the lease on
 * CLOCK_BOOTTIME, so a delayed answer cannot prolong the address; 0 means that
 * there is no lease.  The orders are:
 *
 *	take	add or renew the address, and announce it
 *	keep	renew the address if the host has it and there is a lease
 *	yield	remove the address when another host has it, or after 0.3 s
 *	remove	remove the address at once
 *
 * With "starting" the agent only checks the address, and answers at once.
 */
#ifndef FAILOVERD_VIRTUAL_IP_H
#define FAILOVERD_VIRTUAL_IP_H

#include "execute/server.h"
#include "lib/ip_address.h"

/* The agent's state for the virtual IP; initially all zero. */
struct virtual_ip {
	struct report_virtual_ip report;
	monotime_t heard; /* time of the last request from failover-ip */
	/*
	 * the current epoch while another node is the running primary; 0 at all
	 * other times
	 */
	uint64_t open_epoch;
	monotime_t probed; /* when the last probe of the address began */
	bool probing;
	unsigned failures; /* consecutive probes without an answer */
};

/*
 * Adds the state of the virtual IP to a report, but only if failover-ip has
 * sent a request recently.
 */
void virtual_ip_fill_report(const struct virtual_ip *ip, monotime_t now,
    struct report *report);

#endif
