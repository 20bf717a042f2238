# Prometheus alerting rules for members scraped with job="actd", and a continuous backup with job="actd-backup".
# See docs/operations/monitoring.md.
groups:
  - name: actd
    rules:
      - alert: ActdMemberDown
        expr: up{job="actd"} == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: "The cluster stays available as long as a majority of its voters is up."
      - alert: ActdNoQuorum
        # Counting the members that are up would count replicas too.
        expr: count by (job) (up{job="actd"}) unless max by (job) (etcd_server_has_leader{job="actd"}) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster has lost its quorum and cannot accept writes"
      - alert: ActdNoLeader
        expr: etcd_server_has_leader{job="actd"} == 0 and etcd_server_is_learner{job="actd"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader"
      - alert: ActdReplicaNoLeader
        expr: etcd_server_has_leader{job="actd"} == 0 and etcd_server_is_learner{job="actd"} == 1
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "The replica or learner {{ $labels.instance }} has no leader"
      - alert: ActdOutOfService
        expr: actd_out_of_service{job="actd"} == 1
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects clients: it is corrupt, or a replica without space"
      - alert: ActdTooFewVoters
        expr: max by (job) (actd_cluster_voters_connected{job="actd"}) < max by (job) (actd_cluster_voters_wanted{job="actd"})
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Only {{ $value }} voters are connected, and no replica has taken the missing vote"
          description: "Start another member, and check actdctl cluster status."
      - alert: ActdVoterReplaced
        expr: max by (job) (increase(actd_cluster_changes_total{job="actd",action="demote",cause="silent"}[15m])) > 0
        labels: {severity: info}
        annotations:
          summary: "A silent voter has lost its vote to a replica"
      - alert: ActdMembershipPaused
        expr: max by (job) (actd_cluster_paused{job="actd"}) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Managed membership is paused, so failed voters are not replaced"
      - alert: ActdLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total{job="actd"}[15m]) > 4
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value }} leader changes in 15 minutes"
          description: "Check disk latency, network latency and CPU."
      - alert: ActdNoSpace
        expr: max by (alarm_type) (etcd_debugging_server_alarms{job="actd"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.alarm_type }} alarm is active"
          description: "Writes are rejected. NOSPACE clears itself once you free up space."
      - alert: ActdQuotaNearlyUsed
        expr: etcd_mvcc_db_total_size_in_bytes{job="actd"} / etcd_server_quota_backend_bytes{job="actd"} > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota"
          description: "Compact, or raise --quota-backend-bytes."
      - alert: ActdHeapNearlyUsed
        expr: actd_memory_held_bytes{job="actd",holder=~"state|auth"} / actd_memory_limit_bytes{job="actd",holder=~"state|auth"} > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its {{ $labels.holder }} memory budget"
          description: "Delete and compact, or give every member a larger heap."
      - alert: ActdSlowDisk
        expr: histogram_quantile(0.99, sum by (instance, le) (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job="actd"}[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 WAL fsync latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}"
      - alert: ActdProposalsFail
        expr: increase(etcd_server_proposals_failed_total{job="actd"}[15m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} proposals failed on {{ $labels.instance }} in 15 minutes"
      - alert: ActdPeerUnreachable
        expr: actd_cluster_peer_reachable{job="actd"} == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach peer {{ $labels.To }}"
      - alert: ActdFilesNearlyUsed
        expr: process_open_fds{job="actd"} / process_max_fds{job="actd"} > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its file descriptors open"
      - alert: ActdRequestsRejected
        expr: rate(actd_requests_rejected_total{job="actd"}[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects {{ $value | humanize }} {{ $labels.class }} requests per second"
      - alert: ActdLogLinesDropped
        expr: increase(actd_log_dropped_total{job="actd"}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops log lines"
      - alert: ActdBackupStalled
        expr: time() - actd_backup_last_progress_timestamp_seconds{job="actd-backup"} > 120 or up{job="actd-backup"} == 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "The backup on {{ $labels.instance }} is down or saves no changes"
          description: "Changes that are compacted before it resumes are missing from the backup."
      - alert: ActdBackupSnapshotsFail
        expr: increase(actd_backup_snapshot_failures_total{job="actd-backup"}[15m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "The backup on {{ $labels.instance }} cannot save a snapshot"
          description: "Changes can only be restored on top of a snapshot."
