# Alerting rules for one cluster in a scrape job named "watchword". See docs/operations/monitoring.md.
groups:
  - name: watchword
    rules:
      # Each of Watchword's own alerts, with its code, title and severity as labels.
      - alert: WatchwordAlert
        expr: max by (job, code, title, severity) (watchword_alerts{severity!="info"}) > 0
        annotations:
          summary: "{{ $labels.title }}"
          description: "Run watchword alert list for details on {{ $labels.code }}."

      - alert: WatchwordSeveralClusters
        expr: count by (job) (count by (job, cluster_id) (watchword_cluster_info)) > 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The nodes belong to different clusters"
          description: "A node has lost its data and created a new cluster. Compare the IDs in watchword status."

      # The other rules cover what a node cannot report about itself, or what is no alert in Watchword.
      - alert: WatchwordNodeDown
        expr: up{job="watchword"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} does not respond"
          description: "Check the host and the watchword service."

      - alert: WatchwordNodeNotReady
        expr: watchword_ready == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} is not ready"
          description: "Run watchword status on the node for the reason."

      - alert: WatchwordNoLeader
        # A leader without a quorum keeps its title, but is not ready.
        expr: count by (job) (up{job="watchword"}) unless on (job) (watchword_is_leader == 1 and watchword_ready == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No reachable node is the leader"
          description: "Sign-ins may be failing. Restore a quorum of nodes."

      - alert: WatchwordDiskNearlyFull
        expr: >-
          watchword_disk_free_bytes / watchword_disk_size_bytes < 0.1
          or watchword_disk_free_bytes < 512 * 1024 * 1024
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} has less than 10% or 512 MiB of disk space left"
          description: "Free up or extend the data directory's file system."

      - alert: WatchwordRadiusDrops
        expr: rate(watchword_radius_dropped_total{cause!~"drill|late_eap_round|undecided"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} drops RADIUS packets ({{ $labels.cause }})"
          description: "Look up the cause under Dropped packets in the monitoring guide."

      - alert: WatchwordFileDescriptorsLow
        expr: process_open_fds{job="watchword"} / process_max_fds{job="watchword"} > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} uses over 80% of its file descriptors"
          description: "Find the source of the connections, or raise the limit."

      - alert: WatchwordMixedVersions
        expr: count by (job) (count by (job, version) (watchword_build_info)) > 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "Nodes have run different versions for an hour"
          description: "Finish the rolling upgrade."
