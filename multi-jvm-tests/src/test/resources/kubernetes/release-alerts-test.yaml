# For promtool test rules, with the PrometheusRule of the release actd in the namespace a.
rule_files: [alerts.yaml]
tests:
  - name: no target was ever found, and another release is in trouble
    interval: 1m
    input_series:
      - {series: 'up{job="b/actd",namespace="b"}', values: '1+0x70'}
      - {series: 'actd_cluster_voters{job="b/actd",namespace="b"}', values: '3+0x70'}
      - {series: 'etcd_server_has_leader{job="b/actd",namespace="b"}', values: '0+0x40'}
      - {series: 'actd:member:up{job="b/actd",namespace="b"}', values: '0+0x40'}
      - {series: 'actd_out_of_service{job="b/actd",namespace="b"}', values: '1+0x40'}
      - {series: 'etcd_server_leader_changes_seen_total{job="b/actd",namespace="b"}', values: '0+0x20 1+1x20'}
      - {series: 'etcd_server_proposals_failed_total{job="b/actd",namespace="b"}', values: '0+0x20 1+1x20'}
      - {series: 'etcd_debugging_server_alarms{job="b/actd",namespace="b",server_id="1",alarm_type="NOSPACE"}', values: '0+0x20 1+0x20'}
      - {series: 'etcd_mvcc_db_total_size_in_bytes{job="b/actd",namespace="b"}', values: '79+0x20 81+0x20'}
      - {series: 'etcd_server_quota_backend_bytes{job="b/actd",namespace="b"}', values: '100+0x40'}
      - {series: 'process_open_fds{job="b/actd",namespace="b"}', values: '79+0x20 81+0x20'}
      - {series: 'process_max_fds{job="b/actd",namespace="b"}', values: '100+0x40'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="b/actd",namespace="b",le="0.064"}', values: '0+9x20 180+0x20'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="b/actd",namespace="b",le="0.256"}', values: '0+9x40'}
      - {series: 'etcd_disk_wal_fsync_duration_seconds_bucket{job="b/actd",namespace="b",le="+Inf"}', values: '0+9x40'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 40m
        exp_samples:
          - {labels: '{alertname="ActdMembersAbsent",job="a/actd",namespace="a"}', value: 1}
          - {labels: '{alertname="ActdBackupAbsent",job="a/actd-backup",namespace="a"}', value: 1}
  - name: no target has ever responded
    interval: 1m
    input_series:
      - {series: 'up{job="a/actd",namespace="a"}', values: '0+0x9'}
      - {series: 'up{job="a/actd-backup",namespace="a"}', values: '0+0x9'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="ActdMemberDown",job="a/actd",namespace="a"}', value: 1}
          - {labels: '{alertname="ActdNoQuorum",job="a/actd",namespace="a"}', value: 1}
          - {labels: '{alertname="ActdBackupStalled",job="a/actd-backup",namespace="a"}', value: 1}
