# For promtool test rules. The rules are evaluated rarely, because a day of evaluations each minute takes long.
rule_files: [alerts.yaml]
evaluation_interval: 30m
tests:
  - name: all members stay down for more than a day
    interval: 1m
    input_series:
      - {series: 'up{job="x",instance="a"}', values: '1 0+0x1500'}
      - {series: 'actd_cluster_voters{job="x",instance="a"}', values: '3 stale'}
      - {series: 'etcd_server_has_leader{job="x",instance="a"}', values: '1 stale'}
    promql_expr_test:
      - expr: count without (alertstate, severity) (ALERTS{alertstate="firing"})
        eval_time: 25h
        exp_samples:
          - {labels: '{alertname="ActdMemberDown",job="x",instance="a"}', value: 1}
          - {labels: '{alertname="ActdNoQuorum",job="x"}', value: 1}
