# For promtool test rules. Samples are one minute apart, and each test lists all alerts that fire.
rule_files: [alerts.yaml]
tests:
  - name: one of three clusters with the same job loses its quorum
    interval: 1m
    input_series:
      - {series: 'up{job="x",namespace="1",instance="a"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters{job="x",namespace="1",instance="a"}', values: '3+0x70'}
      - {series: 'etcd_server_has_leader{job="x",namespace="1",instance="a"}', values: '1 1 0+0x9'}
      - {series: 'etcd_server_is_learner{job="x",namespace="1",instance="a"}', values: '0+0x9'}
      - {series: 'up{job="x",namespace="1",instance="b"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters{job="x",namespace="1",instance="b"}', values: '3+0x70'}
      - {series: 'etcd_server_has_leader{job="x",namespace="1",instance="b"}', values: '1 1 0+0x9'}
      - {series: 'etcd_server_is_learner{job="x",namespace="1",instance="b"}', values: '1+0x9'}
      - {series: 'up{job="x",namespace="2",instance="a"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters{job="x",namespace="2",instance="a"}', values: '3+0x70'}
      - {series: 'etcd_server_has_leader{job="x",namespace="2",instance="a"}', values: '1+0x70'}
      - {series: 'up{job="x",namespace="1",cluster="2",instance="a"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters{job="x",namespace="1",cluster="2",instance="a"}', values: '3+0x70'}
      - {series: 'etcd_server_has_leader{job="x",namespace="1",cluster="2",instance="a"}', values: '1+0x70'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 6m
        exp_samples:
          - {labels: '{alertname="ActdNoQuorum",job="x",namespace="1"}', value: 1}
          - {labels: '{alertname="ActdNoLeader",job="x",namespace="1",instance="a"}', value: 1}
          - {labels: '{alertname="ActdReplicaNoLeader",job="x",namespace="1",instance="b"}', value: 1}
  - name: targets with the default jobs have never responded
    interval: 1m
    input_series:
      - {series: 'up{job="actd"}', values: '0+0x9'}
      - {series: 'up{job="actd-backup"}', values: '0+0x9'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="ActdMemberDown",job="actd"}', value: 1}
          - {labels: '{alertname="ActdNoQuorum",job="actd"}', value: 1}
          - {labels: '{alertname="ActdBackupStalled",job="actd-backup"}', value: 1}
  - name: all targets of one cluster vanish
    interval: 1m
    input_series:
      - {series: 'up{job="x",instance="a"}', values: '1 stale'}
      - {series: 'actd_cluster_voters{job="x",instance="a"}', values: '3 stale'}
      - {series: 'etcd_server_has_leader{job="x",instance="a"}', values: '1 stale'}
      - {series: 'up{job="x",instance="b"}', values: '1 stale'}
      - {series: 'actd_backup_snapshot_failures_total{job="x",instance="b"}', values: '0 stale'}
      - {series: 'up{job="y",instance="a"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters{job="y",instance="a"}', values: '3+0x70'}
      - {series: 'etcd_server_has_leader{job="y",instance="a"}', values: '1+0x70'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - {labels: '{alertname="ActdMembersAbsent",job="x"}', value: 1}
          - {labels: '{alertname="ActdBackupAbsent",job="x"}', value: 1}
  - name: a scale-down is silent
    interval: 1m
    input_series:
      - {series: 'up{job="x",instance="a"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters{job="x",instance="a"}', values: '3+0x70'}
      - {series: 'etcd_server_has_leader{job="x",instance="a"}', values: '1+0x70'}
      - {series: 'up{job="x",instance="b"}', values: '1 stale'}
      - {series: 'actd_cluster_voters{job="x",instance="b"}', values: '3 stale'}
      - {series: 'etcd_server_has_leader{job="x",instance="b"}', values: '1 stale'}
      - {series: 'etcd_server_id{job="x",instance="b",server_id="2"}', values: '1 stale'}
      - {series: 'actd_cluster_peer_reachable{job="x",instance="a",To="2"}', values: '1 0+0x20'}
      - {series: 'actd_cluster_voters_connected{job="x",instance="a"}', values: '3 2 3+0x20'}
      - {series: 'actd_cluster_voters_wanted{job="x",instance="a"}', values: '3+0x20'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples: []
  - name: membership
    interval: 1m
    input_series:
      - {series: 'up{job="x",instance="a"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters{job="x",instance="a"}', values: '3+0x70'}
      - {series: 'etcd_server_has_leader{job="x",instance="a"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters_connected{job="x",instance="a"}', values: '3+0x70'}
      - {series: 'actd_cluster_voters_wanted{job="x",instance="a"}', values: '5+0x70'}
      - {series: 'actd_cluster_paused{job="x",instance="a"}', values: '1+0x70'}
      - {series: 'actd_cluster_changes_total{job="x",instance="a",action="demote",cause="silent"}', values: '0+0x60 1+0x9'}
      - {series: 'actd_cluster_peer_reachable{job="x",instance="a",To="2"}', values: '0+0x70'}
      - {series: 'etcd_server_id{job="x",instance="b",server_id="2"}', values: '1+0x70'}
      - {series: 'up{job="manual"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters{job="manual"}', values: '3+0x70'}
      - {series: 'etcd_server_has_leader{job="manual"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters_connected{job="manual"}', values: '2+0x70'}
      - {series: 'actd_cluster_voters_wanted{job="manual"}', values: '0+0x70'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="ActdTooFewVoters",job="x"}', value: 1}
          - {labels: '{alertname="ActdTooFewVoters",job="manual"}', value: 1}
          - {labels: '{alertname="ActdMembershipPaused",job="x"}', value: 1}
          - {labels: '{alertname="ActdVoterReplaced",job="x"}', value: 1}
          - {labels: '{alertname="ActdPeerUnreachable",job="x",instance="a",To="2"}', value: 1}
  - name: a member crosses each threshold after 20 minutes
    interval: 1m
    input_series:
      - {series: 'up{job="x",instance="a"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters{job="x",instance="a"}', values: '3+0x70'}
      - {series: 'etcd_server_has_leader{job="x",instance="a"}', values: '1+0x70'}
      - {series: 'etcd_server_leader_changes_seen_total{job="x",instance="a"}', values: '0+0x20 1+1x20'}
      - {series: 'etcd_server_proposals_failed_total{job="x",instance="a"}', values: '0+0x20 1+1x20'}
      - {series: 'etcd_debugging_server_alarms{job="x",instance="a",server_id="1",alarm_type="NOSPACE"}', values: '0+0x20 1+0x20'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="x",instance="a"}', values: '79+0x20 81+0x20'}
      - {series: 'etcd_server_quota_backend_bytes{job="x",instance="a"}', values: '100+0x40'}
      - {series: 'process_open_fds{job="x",instance="a"}', values: '79+0x20 81+0x20'}
      - {series: 'process_max_fds{job="x",instance="a"}', values: '100+0x40'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="x",instance="a",le="0.064"}', values: '0+9x20 180+0x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="x",instance="a",le="0.256"}', values: '0+9x40'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="x",instance="a",le="+Inf"}', values: '0+9x40'}
      - {series: 'actd_out_of_service{job="x",instance="a"}', values: '0+0x20 1+0x20'}
      - {series: 'actd_memory_held_bytes{job="x",instance="a",holder="state"}', values: '79+0x20 81+0x20'}
      - {series: 'actd_memory_limit_bytes{job="x",instance="a",holder="state"}', values: '100+0x40'}
      - {series: 'actd_requests_rejected_total{job="x",instance="a",class="write"}', values: '0+50x20 1070+70x20'}
      - {series: 'actd_log_dropped_total{job="x",instance="a"}', values: '0+0x20 1+1x20'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="ActdLeaderChanges",job="x",instance="a"}', value: 1}
          - {labels: '{alertname="ActdProposalsFail",job="x",instance="a"}', value: 1}
          - {labels: '{alertname="ActdQuotaNearlyUsed",job="x",instance="a"}', value: 1}
          - {labels: '{alertname="ActdFilesNearlyUsed",job="x",instance="a"}', value: 1}
          - {labels: '{alertname="ActdSlowDisk",job="x",instance="a"}', value: 1}
          - {labels: '{alertname="ActdOutOfService",job="x",instance="a"}', value: 1}
          - {labels: '{alertname="ActdLogLinesDropped",job="x",instance="a"}', value: 1}
          - {labels: '{alertname="ActdNoSpace",job="x",alarm_type="NOSPACE"}', value: 1}
          - {labels: '{alertname="ActdHeapNearlyUsed",job="x",instance="a",holder="state"}', value: 1}
          - {labels: '{alertname="ActdRequestsRejected",job="x",instance="a",class="write"}', value: 1}
  - name: etcd and other programs in the same job are ignored
    interval: 1m
    input_series:
      - {series: 'up{job="x",instance="a"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters{job="x",instance="a"}', values: '3+0x70'}
      - {series: 'etcd_server_has_leader{job="x",instance="a"}', values: '1+0x70'}
      - {series: 'up{job="x",instance="b"}', values: '1+0x40'}
      - {series: 'etcd_server_has_leader{job="x",instance="b"}', values: '0+0x40'}
      - {series: 'etcd_server_is_learner{job="x",instance="b"}', values: '0+0x40'}
      - {series: 'etcd_server_leader_changes_seen_total{job="x",instance="b"}', values: '0+0x20 1+1x20'}
      - {series: 'etcd_server_proposals_failed_total{job="x",instance="b"}', values: '0+0x20 1+1x20'}
      - {series: 'etcd_debugging_server_alarms{job="x",instance="b",server_id="1",alarm_type="NOSPACE"}', values: '0+0x20 1+0x20'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="x",instance="b"}', values: '79+0x20 81+0x20'}
      - {series: 'etcd_server_quota_backend_bytes{job="x",instance="b"}', values: '100+0x40'}
      - {series: 'process_open_fds{job="x",instance="b"}', values: '79+0x20 81+0x20'}
      - {series: 'process_max_fds{job="x",instance="b"}', values: '100+0x40'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="x",instance="b",le="0.064"}', values: '0+9x20 180+0x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="x",instance="b",le="0.256"}', values: '0+9x40'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="x",instance="b",le="+Inf"}', values: '0+9x40'}
      - {series: 'up{job="x",instance="c"}', values: '0+0x40'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples: []
  - name: one backup stalls, and another is down
    interval: 1m
    input_series:
      - {series: 'up{job="x",instance="a"}', values: '1+0x20'}
      - {series: 'actd_backup_last_progress_timestamp_seconds{job="x",instance="a"}', values: '0+60x10 600+0x10'}
      - {series: 'actd_backup_snapshot_failures_total{job="x",instance="a"}', values: '0+0x10 1+1x10'}
      - {series: 'up{job="x",instance="b"}', values: '1+0x10 0+0x10'}
      - {series: 'actd_backup_snapshot_failures_total{job="x",instance="b"}', values: '0+0x10 stale'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ActdBackupStalled",job="x",instance="a"}', value: 1}
          - {labels: '{alertname="ActdBackupStalled",job="x",instance="b"}', value: 1}
          - {labels: '{alertname="ActdBackupSnapshotsFail",job="x",instance="a"}', value: 1}
  - name: one standby falls behind, and the takeover of another is not finished
    interval: 1m
    input_series:
      - {series: 'actd_standby_phase{job="x",instance="a",phase="following"}', values: '1+0x30'}
      - {series: 'actd_standby_lag_seconds{job="x",instance="a"}', values: '1+0x10 60+60x20'}
      - {series: 'actd_standby_verified_timestamp_seconds{job="x",instance="a"}', values: '-86000+0x30'}
      - {series: 'actd_standby_phase{job="x",instance="b",phase="promoted"}', values: '_x8 1+0x22'}
      - {series: 'actd_standby_verified_timestamp_seconds{job="x",instance="b"}', values: '-86000+0x30'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples: []
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ActdStandbyBehind",job="x",instance="a"}', value: 1}
          - {labels: '{alertname="ActdStandbyUnverified",job="x",instance="a"}', value: 1}
          - {labels: '{alertname="ActdTakeoverIncomplete",job="x",instance="b",phase="promoted"}', value: 1}
  - name: certificates and a revocation list near their ends, and one that lasts minutes is renewed in time
    interval: 1m
    input_series:
      - {series: 'actd_certificate_not_before_timestamp_seconds{job="x",instance="a",flag="--cert-file",index="0"}', values: '-300+60x40'}
      - {series: 'actd_certificate_not_after_timestamp_seconds{job="x",instance="a",flag="--cert-file",index="0"}', values: '300+60x40'}
      - {series: 'actd_certificate_not_before_timestamp_seconds{job="x",instance="a",flag="--cert-file",index="1"}', values: '-259200000+0x40'}
      - {series: 'actd_certificate_not_after_timestamp_seconds{job="x",instance="a",flag="--cert-file",index="1"}', values: '2678400+0x40'}
      - {series: 'actd_certificate_not_before_timestamp_seconds{job="x",instance="a",flag="--trusted-ca-file",index="0"}', values: '-259200000+0x40'}
      - {series: 'actd_certificate_not_after_timestamp_seconds{job="x",instance="a",flag="--trusted-ca-file",index="0"}', values: '2505600+0x40'}
      - {series: 'actd_certificate_not_before_timestamp_seconds{job="x",instance="a",flag="--standby-cert",index="0"}', values: '-86400+0x40'}
      - {series: 'actd_certificate_not_after_timestamp_seconds{job="x",instance="a",flag="--standby-cert",index="0"}', values: '1200+0x40'}
      - {series: 'actd_certificate_not_before_timestamp_seconds{job="x",instance="a",flag="--client-crl-file",index="0"}', values: '-604800+0x40'}
      - {series: 'actd_certificate_not_after_timestamp_seconds{job="x",instance="a",flag="--client-crl-file",index="0"}', values: '1200+0x40'}
      - {series: 'actd_certificate_not_before_timestamp_seconds{job="x",instance="a",flag="--peer-crl-file",index="0"}', values: '-86400+0x40'}
      - {series: 'actd_certificate_not_after_timestamp_seconds{job="x",instance="a",flag="--peer-crl-file",index="0"}', values: '518400+0x40'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples: []
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ActdCertificateExpiresSoon",job="x",instance="a",flag="--trusted-ca-file",index="0"}', value: 1}
          - {labels: '{alertname="ActdCertificateExpiresSoon",job="x",instance="a",flag="--standby-cert",index="0"}', value: 1}
          - {labels: '{alertname="ActdRevocationListOutdated",job="x",instance="a",flag="--client-crl-file",index="0"}', value: 1}
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples:
          - {labels: '{alertname="ActdCertificateExpiresSoon",job="x",instance="a",flag="--trusted-ca-file",index="0"}', value: 1}
          - {labels: '{alertname="ActdCertificateExpired",job="x",instance="a",flag="--standby-cert",index="0"}', value: 1}
          - {labels: '{alertname="ActdRevocationListOutdated",job="x",instance="a",flag="--client-crl-file",index="0"}', value: 1}
  - name: one member drops audit lines for a while
    interval: 1m
    input_series:
      - {series: 'actd_audit_dropped_total{job="x",instance="a"}', values: '0+0x5 7+0x30'}
      - {series: 'actd_audit_dropped_total{job="x",instance="b"}', values: '0+0x35'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples: []
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 10m
        exp_samples:
          - {labels: '{alertname="ActdAuditLinesDropped",job="x",instance="a"}', value: 1}
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 30m
        exp_samples: []
  - name: two members have the same finding, others pass or have their own alert, and a diagnosis stalls
    interval: 1m
    input_series:
      - {series: 'actd_doctor_findings{job="x",instance="a",check="damaged-records",level="critical"}', values: '1+0x30'}
      - {series: 'actd_doctor_findings{job="x",instance="b",check="damaged-records",level="critical"}', values: '1+0x30'}
      - {series: 'actd_doctor_findings{job="x",instance="a",check="key-file",level="warning"}', values: '2+0x30'}
      - {series: 'actd_doctor_findings{job="x",instance="a",check="slow-peer",level="warning"}', values: '1 1 1 stale'}
      - {series: 'actd_doctor_findings{job="x",instance="a",check="certificate-expiry",level="critical"}', values: '1+0x30'}
      - {series: 'actd_doctor_last_diagnosis_timestamp_seconds{job="x",instance="a"}', values: '0+60x30'}
      - {series: 'actd_doctor_last_diagnosis_timestamp_seconds{job="x",instance="b"}', values: '0+0x30'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 4m
        exp_samples: []
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - {labels: '{alertname="ActdDoctorCritical",job="x",check="damaged-records"}', value: 1}
          - {labels: '{alertname="ActdDoctorWarning",job="x",check="key-file"}', value: 1}
          - {labels: '{alertname="ActdDoctorStalled",job="x",instance="b"}', value: 1}
