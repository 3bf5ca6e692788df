# Run with: promtool test rules alerts_test.yml
rule_files: [alerts.yml]
tests:
  - name: WatchwordNodeDown fires
    interval: 1m
    input_series:
      - {series: 'up{job="watchword",instance="a"}', values: 0+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordNodeDown",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordNodeDown is quiet
    interval: 1m
    input_series:
      - {series: 'up{job="watchword",instance="a"}', values: 1+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordNodeDown",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: WatchwordNodeNotReady fires
    interval: 1m
    input_series:
      - {series: 'watchword_ready{job="watchword",instance="a"}', values: 0+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordNodeNotReady",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordNodeNotReady is quiet
    interval: 1m
    input_series:
      - {series: 'watchword_ready{job="watchword",instance="a"}', values: 1 0 1+0x128}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordNodeNotReady",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: WatchwordNoLeader fires
    interval: 1m
    input_series:
      - {series: 'up{job="watchword",instance="a"}', values: 1+0x130}
      - {series: 'watchword_is_leader{job="watchword",instance="a"}', values: 0+0x130}
      - {series: 'watchword_is_leader{job="watchword",instance="b"}', values: 0+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordNoLeader",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordNoLeader is quiet
    interval: 1m
    input_series:
      - {series: 'up{job="watchword",instance="a"}', values: 1+0x130}
      - {series: 'watchword_is_leader{job="watchword",instance="a"}', values: 0+0x130}
      - {series: 'watchword_is_leader{job="watchword",instance="b"}', values: 1+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordNoLeader",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: WatchwordNoFaultTolerance fires
    interval: 1m
    input_series:
      - {series: 'up{job="watchword",instance="a"}', values: 1+0x130}
      - {series: 'up{job="watchword",instance="b"}', values: 1+0x130}
      - {series: 'up{job="watchword",instance="c"}', values: 1+0x130}
      - {series: 'watchword_failure_tolerance{job="watchword",instance="a"}', values: 0+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordNoFaultTolerance",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordNoFaultTolerance is quiet
    interval: 1m
    input_series:
      - {series: 'up{job="watchword",instance="a"}', values: 1+0x130}
      - {series: 'up{job="watchword",instance="b"}', values: 1+0x130}
      - {series: 'up{job="watchword",instance="c"}', values: 1+0x130}
      - {series: 'watchword_failure_tolerance{job="watchword",instance="a"}', values: 1+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordNoFaultTolerance",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: WatchwordDiskNearlyFull fires
    interval: 1m
    input_series:
      - {series: 'watchword_disk_free_bytes{job="watchword",instance="a"}', values: 1000000000+0x130}
      - {series: 'watchword_disk_size_bytes{job="watchword",instance="a"}', values: 20000000000+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordDiskNearlyFull",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordDiskNearlyFull is quiet
    interval: 1m
    input_series:
      - {series: 'watchword_disk_free_bytes{job="watchword",instance="a"}', values: 9000000000+0x130}
      - {series: 'watchword_disk_size_bytes{job="watchword",instance="a"}', values: 20000000000+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordDiskNearlyFull",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: WatchwordBackupFailed fires
    interval: 1m
    input_series:
      - {series: 'watchword_backup_failed{job="watchword",instance="a"}', values: 0+0x130}
      - {series: 'watchword_backup_overdue{job="watchword",instance="a"}', values: 1+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordBackupFailed",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordBackupFailed is quiet
    interval: 1m
    input_series:
      - {series: 'watchword_backup_failed{job="watchword",instance="a"}', values: 0+0x130}
      - {series: 'watchword_backup_overdue{job="watchword",instance="a"}', values: 0+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordBackupFailed",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: WatchwordCertificateExpiring fires
    interval: 1m
    input_series:
      - {series: 'watchword_certificate_expires_soon{job="watchword",instance="a",certificate="https"}', values: 1+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordCertificateExpiring",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordCertificateExpiring is quiet
    interval: 1m
    input_series:
      - {series: 'watchword_certificate_expires_soon{job="watchword",instance="a",certificate="https"}', values: 0+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordCertificateExpiring",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: WatchwordRadiusDrops fires
    interval: 1m
    input_series:
      - {series: 'watchword_radius_dropped_total{job="watchword",instance="a",cause="secret_mismatch"}', values: 0+5x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordRadiusDrops",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordRadiusDrops is quiet
    interval: 1m
    input_series:
      - {series: 'watchword_radius_dropped_total{job="watchword",instance="a",cause="secret_mismatch"}', values: 5+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordRadiusDrops",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: WatchwordDirectoryErrors fires
    interval: 1m
    input_series:
      - {series: 'watchword_radius_dropped_total{job="watchword",instance="a",cause="undecided"}', values: 0+5x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordDirectoryErrors",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordDirectoryErrors is quiet
    interval: 1m
    input_series:
      - {series: 'watchword_radius_dropped_total{job="watchword",instance="a",cause="undecided"}', values: 5+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordDirectoryErrors",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: WatchwordSyncFailing fires
    interval: 1m
    input_series:
      - {series: 'watchword_source_failed_runs{job="watchword",instance="a",source="ad"}', values: 3+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordSyncFailing",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordSyncFailing is quiet
    interval: 1m
    input_series:
      - {series: 'watchword_source_failed_runs{job="watchword",instance="a",source="ad"}', values: 2+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordSyncFailing",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: WatchwordFileDescriptorsLow fires
    interval: 1m
    input_series:
      - {series: 'process_open_fds{job="watchword",instance="a"}', values: 900+0x130}
      - {series: 'process_max_fds{job="watchword",instance="a"}', values: 1024+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordFileDescriptorsLow",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordFileDescriptorsLow is quiet
    interval: 1m
    input_series:
      - {series: 'process_open_fds{job="watchword",instance="a"}', values: 100+0x130}
      - {series: 'process_max_fds{job="watchword",instance="a"}', values: 1024+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordFileDescriptorsLow",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: WatchwordMixedVersions fires
    interval: 1m
    input_series:
      - {series: 'watchword_build_info{job="watchword",instance="a",version="1.0.0"}', values: 1+0x130}
      - {series: 'watchword_build_info{job="watchword",instance="b",version="1.1.0"}', values: 1+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordMixedVersions",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordMixedVersions is quiet
    interval: 1m
    input_series:
      - {series: 'watchword_build_info{job="watchword",instance="a",version="1.0.0"}', values: 1+0x130}
      - {series: 'watchword_build_info{job="watchword",instance="b",version="1.1.0"}', values: 1+0x20}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordMixedVersions",alertstate="firing"})
        eval_time: 70m
        exp_samples: []
