# Alert rules for failoverd.  Severity "page" needs immediate attention;
# "ticket" can wait until the morning.
#
# In prometheus.yml, for one cluster (http in failoverd.conf says where each
# agent listens):
#
#	rule_files: [ alerts.yml ]
#	scrape_configs:
#	  - job_name: failoverd
#	    static_configs:
#	      - targets: [ "10.0.0.11:8008", "10.0.0.12:8008", "10.0.0.13:8008" ]
#
# For the details of any alert, run "failoverctl status" on any node.

groups:
  - name: failoverd
    rules:
      - alert: NoPrimary
        expr: sum(failoverd_lease_held) == 0 or absent(failoverd_lease_held)
        for: 30s
        labels: { severity: page }
        annotations:
          summary: no node accepts writes
      - alert: CommitsMayBeLost
        expr: max(failoverd_last_failover_lost_bytes) > 0 or max(failoverd_last_failover_loss_unknown) > 0
        labels: { severity: page }
        annotations:
          summary: the last failover may have lost commits, see "failoverctl history"
      - alert: NotSynchronous
        expr: max(failoverd_sync_standbys_needed) == 0
        for: 5m
        labels: { severity: page }
        annotations:
          summary: commits exist only on the primary, and there is no automatic failover
      - alert: DiskFills
        expr: failoverd_disk_level > 0
        for: 1m
        labels: { severity: page }
        annotations:
          summary: a disk is filling up, see "failoverctl check"
      - alert: ArchiveStandsStill
        expr: failoverd_archive_waiting_seconds > 30 or failoverd_archive_overdue_seconds > 30
        labels: { severity: page }
        annotations:
          summary: WAL is not being archived, see "failoverctl status"
      - alert: ArchiveHasHole
        expr: max(increase(failoverd_archive_lost_files_total[1h])) > 0
        labels: { severity: page }
        annotations:
          summary: WAL is permanently missing from the archive, take a new base backup
      - alert: BackupFails
        expr: max(failoverd_backup_failing) > 0
        for: 30m
        labels: { severity: page }
        annotations:
          summary: a backup has failed or is late, see "failoverctl status"
      - alert: CorruptPages
        expr: max(failoverd_backup_corrupt_pages) > 0
        labels: { severity: page }
        annotations:
          summary: a backup has found corrupt pages, see "failoverctl status"
      - alert: RestoreTestFails
        expr: max(failoverd_backup_test_failing) > 0
        labels: { severity: ticket }
        annotations:
          summary: the last restore test failed, see "failoverctl backup list"
      - alert: AgentDown
        expr: up{job="failoverd"} == 0
        for: 2m
        labels: { severity: ticket }
        annotations:
          summary: the agent does not answer, and one more failure may stop writes
      - alert: Failover
        expr: >
          max(increase(failoverd_failover_phase_seconds_count{kind="failover",phase="promote"}[15m])) > 0
        labels: { severity: ticket }
        annotations:
          summary: a failover has occurred, see "failoverctl history" for the cause
      - alert: StandbyLags
        expr: failoverd_standby_replay_lag_seconds > 60
        for: 5m
        labels: { severity: ticket }
        annotations:
          summary: a standby is more than a minute behind
      - alert: SlotHoldsWal
        expr: failoverd_slot_retained_bytes > 10e9
        for: 10m
        labels: { severity: ticket }
        annotations:
          summary: a replication slot retains more than 10 GB of WAL
      - alert: Paused
        expr: max(failoverd_paused) == 1
        for: 4h
        labels: { severity: ticket }
        annotations:
          summary: automatic failover has been paused for hours, run "failoverctl resume"
      - alert: CertificateEnds
        expr: failoverd_certificate_expiry_time_seconds - time() < 30 * 86400
        labels: { severity: ticket }
        annotations:
          summary: a certificate was not renewed, see "failoverctl check"
