# Alerting rules for one cluster in a scrape job named "watchword". See docs/operations/monitoring.md.
groups:
  - name: watchword
    rules:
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
        expr: count by (job) (up{job="watchword"}) unless on (job) watchword_is_leader == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No reachable node is the leader"
          description: "Sign-ins may be failing. Restore a quorum of nodes."

      - alert: WatchwordNoFaultTolerance
        expr: >-
          max by (job) (watchword_failure_tolerance) == 0
          and count by (job) (up{job="watchword"}) >= 3
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "One more node failure will lose quorum"
          description: "Restore or replace the failed nodes."

      - alert: WatchwordDiskNearlyFull
        expr: >-
          watchword_disk_free_bytes / watchword_disk_size_bytes < 0.1
          or watchword_disk_free_bytes < 512 * 1024 * 1024
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} has less than 10% or 512 MiB of disk space left"
          description: "Free up or extend the data directory's file system."

      - alert: WatchwordBackupFailed
        expr: watchword_backup_failed == 1 or watchword_backup_overdue == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The scheduled backup on {{ $labels.instance }} failed or is late"
          description: "Check the backup folder and the node's log."

      - alert: WatchwordCertificateExpiring
        expr: watchword_certificate_expires_soon == 1
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate on {{ $labels.instance }} expires soon"
          description: "Renew the certificate. Run watchword check for details."

      - alert: WatchwordRadiusDrops
        expr: rate(watchword_radius_dropped_total{cause!~"late_eap_round|undecided"}[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.instance }} drops RADIUS packets ({{ $labels.cause }})"
          description: "Look up the cause under Dropped packets in the monitoring guide."

      - alert: WatchwordDirectoryErrors
        expr: >-
          rate(watchword_radius_dropped_total{cause="undecided"}[5m]) > 0
          or rate(watchword_ldap_refused_total{cause="directory_unreachable"}[5m]) > 0
        for: 6m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.instance }} cannot complete sign-ins"
          description: "A directory may be down. The node's log has the cause."

      - alert: WatchwordSyncFailing
        expr: max by (job, source) (watchword_source_failed_runs) > 2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Directory sync of {{ $labels.source }} keeps failing"
          description: "Run watchword sync show for the reason."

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
