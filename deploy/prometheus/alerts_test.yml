# Run with: promtool test rules alerts_test.yml
rule_files: [alerts.yml]
tests:
  - name: WatchwordAlert fires
    interval: 1m
    input_series:
      - {series: 'watchword_alerts{job="watchword",instance="a",code="node_disconnected",severity="critical"}', values: 1+0x130}
      - {series: 'watchword_alerts{job="watchword",instance="b",code="node_disconnected",severity="critical"}', values: 1+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordAlert",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordAlert is quiet
    interval: 1m
    input_series:
      - {series: 'watchword_alerts{job="watchword",instance="a",code="node_down",severity="critical"}', values: 0+0x130}
      - {series: 'watchword_alerts{job="watchword",instance="a",code="unknown_radius_client",severity="info"}', values: 1+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordAlert",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

  - name: WatchwordSeveralClusters fires
    interval: 1m
    input_series:
      - {series: 'watchword_cluster_info{job="watchword",instance="a",cluster_id="1"}', values: 1+0x130}
      - {series: 'watchword_cluster_info{job="watchword",instance="b",cluster_id="2"}', values: 1+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordSeveralClusters",alertstate="firing"})
        eval_time: 70m
        exp_samples: [{labels: '{}', value: 1}]

  - name: WatchwordSeveralClusters is quiet
    interval: 1m
    input_series:
      - {series: 'watchword_cluster_info{job="watchword",instance="a",cluster_id="1"}', values: 1+0x130}
      - {series: 'watchword_cluster_info{job="watchword",instance="b",cluster_id="1"}', values: 1+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordSeveralClusters",alertstate="firing"})
        eval_time: 70m
        exp_samples: []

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
      - {series: 'watchword_is_leader{job="watchword",instance="b"}', values: 1+0x130}
      - {series: 'watchword_ready{job="watchword",instance="b"}', values: 0+0x130}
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
      - {series: 'watchword_ready{job="watchword",instance="b"}', values: 1+0x130}
    promql_expr_test:
      - expr: count(ALERTS{alertname="WatchwordNoLeader",alertstate="firing"})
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
