# Prometheus rules for members and continuous backups, under any job name. See docs/operations/monitoring.md.
# Members with equal labels cluster, namespace and job are one cluster. The Helm chart narrows each job matcher to its release.
# Each runbook_url is a path in the release archive. Replace it with the URL of that page; the Helm chart has a value for this.
groups:
  - name: actd
    rules:
      # A target is recognized by a metric that only actd has, and is remembered while it is down.
      # One that has never responded can only be recognized by its job.
      - record: actd:member:up
        expr: up{job="actd"} or (up{job!=""} and (actd_cluster_voters or last_over_time(actd:member:up[1d])))
      - record: actd:backup:up
        expr: up{job="actd-backup"} or (up{job!=""} and (actd_backup_snapshot_failures_total or last_over_time(actd:backup:up[1d])))
      - alert: ActdMemberDown
        expr: actd:member:up{job!=""} == 0
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is down"
          description: "The cluster stays available as long as a majority of its voters is up."
          runbook_url: "docs/operations/alerts.md#actdmemberdown"
      - alert: ActdMembersAbsent
        expr: >-
          group by (cluster, namespace, job) (last_over_time(actd:member:up{job!=""}[1d]))
          unless group by (cluster, namespace, job) (actd:member:up)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus finds no member of {{ $labels.job }}"
          description: "Check that the pods or hosts exist, and that Prometheus discovers them."
          runbook_url: "docs/operations/alerts.md#actdmembersabsent"
      - alert: ActdNoQuorum
        # Counting the members that are up would count replicas too.
        expr: >-
          group by (cluster, namespace, job) (actd:member:up{job!=""})
          unless group by (cluster, namespace, job) (etcd_server_has_leader == 1 and actd:member:up)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The cluster {{ $labels.job }} has lost its quorum and cannot accept writes"
          runbook_url: "docs/operations/alerts.md#actdnoquorum"
      - alert: ActdNoLeader
        expr: etcd_server_has_leader == 0 and etcd_server_is_learner == 0 and actd:member:up{job!=""}
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has no leader"
          runbook_url: "docs/operations/alerts.md#actdnoleader"
      - alert: ActdReplicaNoLeader
        expr: etcd_server_has_leader == 0 and etcd_server_is_learner == 1 and actd:member:up{job!=""}
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "The replica or learner {{ $labels.instance }} has no leader"
          runbook_url: "docs/operations/alerts.md#actdreplicanoleader"
      - alert: ActdOutOfService
        expr: actd_out_of_service{job!=""} == 1
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not ready: it is corrupt, degraded, or out of space"
          runbook_url: "docs/operations/alerts.md#actdoutofservice"
      - alert: ActdTooFewVoters
        expr: >-
          max by (cluster, namespace, job) (actd_cluster_voters_connected{job!=""})
          < max by (cluster, namespace, job) (actd_cluster_voters_wanted > 0 or actd_cluster_voters)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Only {{ $value }} voters are connected, and no replica has taken the missing vote"
          description: "Start another member, and check actdctl cluster status."
          runbook_url: "docs/operations/alerts.md#actdtoofewvoters"
      - alert: ActdVoterReplaced
        expr: max by (cluster, namespace, job) (increase(actd_cluster_changes_total{job!="",action="demote",cause="silent"}[15m])) > 0
        labels: {severity: info}
        annotations:
          summary: "A silent voter has lost its vote to a replica"
          runbook_url: "docs/operations/alerts.md#actdvoterreplaced"
      - alert: ActdMembershipPaused
        expr: max by (cluster, namespace, job) (actd_cluster_paused{job!=""}) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Managed membership is paused, so failed voters are not replaced"
          runbook_url: "docs/operations/alerts.md#actdmembershippaused"
      - alert: ActdLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total[15m]) > 4 and actd:member:up{job!=""}
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} saw {{ $value }} leader changes in 15 minutes"
          description: "Check disk latency, network latency and CPU."
          runbook_url: "docs/operations/alerts.md#actdleaderchanges"
      - alert: ActdNoSpace
        expr: >-
          max by (cluster, namespace, job, alarm_type)
          (etcd_debugging_server_alarms and ignoring (server_id, alarm_type) actd:member:up{job!=""}) > 0
        labels: {severity: critical}
        annotations:
          summary: "The {{ $labels.alarm_type }} alarm is active"
          description: "Writes are rejected. NOSPACE clears itself once you free up space."
          runbook_url: "docs/operations/alerts.md#actdnospace"
      - alert: ActdQuotaNearlyUsed
        expr: etcd_mvcc_db_total_size_in_bytes / etcd_server_quota_backend_bytes > 0.8 and actd:member:up{job!=""}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its quota"
          description: "Compact, or raise --quota-backend-bytes."
          runbook_url: "docs/operations/alerts.md#actdquotanearlyused"
      - alert: ActdHeapNearlyUsed
        expr: actd_memory_held_bytes{job!="",holder=~"state|auth"} / actd_memory_limit_bytes > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its {{ $labels.holder }} memory budget"
          description: "Delete and compact, or give every member a larger heap."
          runbook_url: "docs/operations/alerts.md#actdheapnearlyused"
      - alert: ActdSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.1 and actd:member:up{job!=""}
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The p99 WAL fsync latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          runbook_url: "docs/operations/alerts.md#actdslowdisk"
      - alert: ActdProposalsFail
        expr: increase(etcd_server_proposals_failed_total[15m]) > 5 and actd:member:up{job!=""}
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} proposals failed on {{ $labels.instance }} in 15 minutes"
          runbook_url: "docs/operations/alerts.md#actdproposalsfail"
      - alert: ActdPeerUnreachable
        # Only peers that run: after a scale-down, the stopped ones remain members for their grace period.
        expr: >-
          actd_cluster_peer_reachable{job!=""} == 0
          and on (cluster, namespace, job, To) label_replace(etcd_server_id, "To", "$1", "server_id", "(.+)")
        for: 3m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reach peer {{ $labels.To }}"
          runbook_url: "docs/operations/alerts.md#actdpeerunreachable"
      - alert: ActdFilesNearlyUsed
        expr: (process_open_fds and actd:member:up{job!=""}) / process_max_fds > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanizePercentage }} of its file descriptors open"
          runbook_url: "docs/operations/alerts.md#actdfilesnearlyused"
      - alert: ActdRequestsRejected
        expr: rate(actd_requests_rejected_total{job!=""}[5m]) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} rejects {{ $value | humanize }} {{ $labels.class }} requests per second"
          runbook_url: "docs/operations/alerts.md#actdrequestsrejected"
      - alert: ActdLogLinesDropped
        expr: increase(actd_log_dropped_total{job!=""}[15m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} drops log lines"
          runbook_url: "docs/operations/alerts.md#actdloglinesdropped"
      - alert: ActdAuditLinesDropped
        expr: increase(actd_audit_dropped_total{job!=""}[15m]) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} serves requests that its audit log does not record"
          runbook_url: "docs/operations/alerts.md#actdauditlinesdropped"
      # A short-lived certificate is usually renewed with a third of its lifetime left.
      - alert: ActdCertificateExpiresSoon
        expr: >-
          actd_certificate_not_after_timestamp_seconds{job!="",flag!~".*-crl-file"} - time()
          < clamp_max((actd_certificate_not_after_timestamp_seconds{job!=""} - actd_certificate_not_before_timestamp_seconds{job!=""}) / 5, 30 * 86400) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A certificate from {{ $labels.flag }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook_url: "docs/operations/alerts.md#actdcertificateexpiressoon"
      - alert: ActdCertificateExpired
        expr: actd_certificate_not_after_timestamp_seconds{job!="",flag!~".*-crl-file"} <= time()
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A certificate from {{ $labels.flag }} of {{ $labels.instance }} has expired"
          runbook_url: "docs/operations/alerts.md#actdcertificateexpired"
      - alert: ActdRevocationListOutdated
        expr: >-
          actd_certificate_not_after_timestamp_seconds{job!="",flag=~".*-crl-file"} - time()
          < clamp_max((actd_certificate_not_after_timestamp_seconds{job!=""} - actd_certificate_not_before_timestamp_seconds{job!=""}) / 5, 30 * 86400)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A list from {{ $labels.flag }} of {{ $labels.instance }} is outdated, or soon will be"
          runbook_url: "docs/operations/alerts.md#actdrevocationlistoutdated"
      - alert: ActdDoctorCritical
        expr: max by (cluster, namespace, job, check) (actd_doctor_findings{job!="",level="critical",check!~"certificate-expiry|crl-expiry"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The check {{ $labels.check }} of {{ $labels.job }} has a critical finding"
          description: "actdctl doctor shows the evidence and the remedy."
          runbook_url: "docs/operations/alerts.md#actddoctorcritical"
      - alert: ActdDoctorWarning
        expr: max by (cluster, namespace, job, check) (actd_doctor_findings{job!="",level="warning",check!~"certificate-expiry|crl-expiry"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The check {{ $labels.check }} of {{ $labels.job }} has a warning"
          description: "actdctl doctor shows the evidence and the remedy."
          runbook_url: "docs/operations/alerts.md#actddoctorwarning"
      - alert: ActdDoctorStalled
        expr: time() - actd_doctor_last_diagnosis_timestamp_seconds{job!=""} > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} no longer diagnoses its cluster"
          runbook_url: "docs/operations/alerts.md#actddoctorstalled"
      - alert: ActdBackupStalled
        expr: time() - actd_backup_last_progress_timestamp_seconds{job!=""} > 120 or actd:backup:up{job!=""} == 0
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "The backup on {{ $labels.instance }} is down or saves no changes"
          description: "Changes that the members no longer have when it resumes are missing from the backup."
          runbook_url: "docs/operations/alerts.md#actdbackupstalled"
      - alert: ActdBackupAbsent
        expr: >-
          group by (cluster, namespace, job) (last_over_time(actd:backup:up{job!=""}[1d]))
          unless group by (cluster, namespace, job) (actd:backup:up)
        for: 3m
        labels: {severity: critical}
        annotations:
          summary: "Prometheus does not find the backup {{ $labels.job }}"
          description: "Check that the pods or hosts exist, and that Prometheus discovers them."
          runbook_url: "docs/operations/alerts.md#actdbackupabsent"
      - alert: ActdBackupSnapshotsFail
        expr: increase(actd_backup_snapshot_failures_total{job!=""}[15m]) > 5
        labels: {severity: warning}
        annotations:
          summary: "The backup on {{ $labels.instance }} cannot save a snapshot"
          description: "Changes can only be restored on top of a snapshot."
          runbook_url: "docs/operations/alerts.md#actdbackupsnapshotsfail"
      - alert: ActdStandbyBehind
        expr: actd_standby_lag_seconds{job!=""} > 60
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The standby {{ $labels.instance }} is behind its source"
          runbook_url: "docs/operations/alerts.md#actdstandbybehind"
      - alert: ActdStandbyUnverified
        expr: >-
          time() - actd_standby_verified_timestamp_seconds{job!=""} > 86400
          and ignoring (phase) actd_standby_phase{job!="",phase="following"}
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The hash of the standby {{ $labels.instance }} has not been verified for a day"
          runbook_url: "docs/operations/alerts.md#actdstandbyunverified"
      - alert: ActdTakeoverIncomplete
        expr: actd_standby_phase{job!="",phase=~"fencing|aborting|promoted"} == 1
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "The takeover of {{ $labels.instance }} is still in the phase {{ $labels.phase }}"
          runbook_url: "docs/operations/alerts.md#actdtakeoverincomplete"
