# Generated from deploy/prometheus/alerts.yaml by "npm run generate:deploy".

groups:
  - name: quorate
    rules:
      - alert: QuorateMemberDown
        expr: up{job=~".*quorate.*"} == 0
        for: 3m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is not responding'

      - alert: QuorateMajorityAtRisk
        expr: sum by (job) (up{job=~".*quorate.*"}) < floor(count by (job) (up{job=~".*quorate.*"}) / 2) + 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} has lost its majority: nothing can be written'

      - alert: QuorateNoLeader
        expr: etcd_server_has_leader == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no leader'

      - alert: QuorateLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total[15m]) > 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has seen {{ $value | humanize }} leaders in 15 minutes'

      - alert: QuorateSlowDisk
        expr: histogram_quantile(0.99, rate(etcd_disk_wal_fsync_duration_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'the disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} for a sync'

      - alert: QuorateSlowNetwork
        expr: histogram_quantile(0.99, rate(etcd_network_peer_round_trip_time_seconds_bucket[5m])) > 0.15
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} and {{ $labels.To }} have a round trip of {{ $value | humanizeDuration }}'

      - alert: QuorateSpaceLow
        expr: etcd_mvcc_db_total_size_in_use_in_bytes / (etcd_server_quota_backend_bytes > 0) > 0.9
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its quota'

      - alert: QuorateOverloaded
        expr: nodejs_eventloop_lag_p99_seconds > 0.1 and on (job, instance) etcd_server_id
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} needs more CPU time than one core has'

      - alert: QuorateOpenFiles
        expr: os_fd_used / os_fd_limit > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors'

      - alert: QuorateBackupHole
        expr: quorate_backup_holes > 0
        labels: { severity: warning }
        annotations:
          summary: 'the continuous backup at {{ $labels.instance }} has a period that cannot be restored'

      - alert: QuorateBackupBehind
        expr: quorate_backup_lag_seconds > 60 or (up == 0 and on (job, instance) max_over_time(quorate_backup_lag_seconds[1d]))
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'the continuous backup at {{ $labels.instance }} is behind or not running'

      - alert: QuorateStandbyBehind
        expr: quorate_standby_lag_seconds > 60 or quorate_standby_lag_revisions > quorate_standby_compaction_margin_revisions + 1000
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "the standby of {{ $labels.instance }} is behind, and the source's compaction may overtake it"

      - alert: QuorateStandbyStopped
        expr: up == 0 and on (job, instance) max_over_time(quorate_standby_lag_seconds[1d])
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '"quorate standby" at {{ $labels.instance }} is not running'
