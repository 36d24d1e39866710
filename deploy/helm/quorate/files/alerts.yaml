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
          runbook: docs/outages.md#a-member-does-not-start

      # A pod that is pending or gone is no target, so it has no "up" at all.
      - alert: QuorateMemberMissing
        expr: >-
          count by (job) (up{job=~".*quorate.*"})
          < max by (job) (count by (job, instance) (etcd_network_known_peers))
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }} has more members than the {{ $value }} that Prometheus finds'
          runbook: docs/outages.md#a-member-does-not-start

      - alert: QuorateClusterGone
        expr: >-
          count by (job) (last_over_time(up{job=~".*quorate.*"}[1d])) unless count by (job) (up{job=~".*quorate.*"})
          or on () absent(up{job=~".*quorate.*"})
        for: 3m
        labels: { severity: critical }
        annotations:
          summary: 'Prometheus finds nothing to scrape for {{ or $labels.job "Quorate" }}'
          runbook: docs/outages.md#a-member-does-not-start

      - alert: QuorateMajorityAtRisk
        expr: >-
          2 * sum by (job) (up{job=~".*quorate.*"}) <= count by (job) (up{job=~".*quorate.*"})
          or 2 * sum by (job) (up{job=~".*quorate.*"})
          <= max by (job) (count by (job, instance) (etcd_network_known_peers))
          unless on (job) etcd_server_has_leader == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} has lost its majority: nothing can be written'
          runbook: docs/outages.md#the-majority-is-lost

      - alert: QuorateNoLeader
        expr: etcd_server_has_leader == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no leader'
          runbook: docs/outages.md#the-majority-is-lost

      - alert: QuorateLeaderChanges
        expr: increase(etcd_server_leader_changes_seen_total[15m]) > 4
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has seen {{ $value | humanize }} leaders in 15 minutes'
          runbook: docs/outages.md#the-cluster-is-slow

      # The value is the share of the last five minutes in which the member was gaining.
      - alert: QuorateMemberBehind
        expr: >-
          avg by (job, server_id, name) (avg_over_time(quorate_follower_gaining[5m]))
          and on (job, server_id) quorate_follower_behind_seconds >= 10
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ or $labels.name $labels.server_id }} stays behind its leader, and is {{ if lt $value 0.5 }}not {{ end }}catching up'
          runbook: docs/outages.md#the-cluster-is-slow

      - alert: QuorateShortOfCpu
        expr: avg_over_time(quorate_cpu_throttled_ratio{job=~".*quorate.*"}[2m]) >= 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'a CPU limit throttles {{ $labels.instance }} in {{ $value | humanizePercentage }} of its periods'
          runbook: docs/outages.md#the-cluster-is-slow

      - alert: QuorateLostFile
        expr: quorate_lost_files{job=~".*quorate.*"} > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has lost a file of its data directory, and may not start again'
          runbook: docs/outages.md#a-file-was-deleted

      - alert: QuorateDiskLow
        expr: quorate_disk_free_bytes{job=~".*quorate.*"} < quorate_disk_reserve_bytes
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'the disk of {{ $labels.instance }} has only {{ $value | humanize }}B free'
          runbook: docs/outages.md#a-disk-is-full

      # Tools renew short-lived certificates with a third of their life left. A CA file may list retired CAs.
      - alert: QuorateCertificateExpiring
        expr: >-
          quorate_tls_certificate_expiry_timestamp_seconds{job=~".*quorate.*"} - time() < clamp_max(0.2 *
          (quorate_tls_certificate_expiry_timestamp_seconds - quorate_tls_certificate_start_timestamp_seconds), 2592000)
          unless quorate_tls_certificate_expiry_timestamp_seconds < time()
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'the certificate "{{ $labels.subject }}" on the {{ $labels.port }} port of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}'
          runbook: docs/outages.md#expired-certificates

      - alert: QuorateCertificateExpiring
        expr: quorate_tls_certificate_expiry_timestamp_seconds{job=~".*quorate.*", role!="trusted"} < time()
        labels: { severity: critical }
        annotations:
          summary: 'the certificate "{{ $labels.subject }}" on the {{ $labels.port }} port of {{ $labels.instance }} has expired'
          runbook: docs/outages.md#expired-certificates

      - alert: QuorateCertificateReloadFailed
        expr: quorate_tls_reload_failed{job=~".*quorate.*"} == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot load the TLS files of its {{ $labels.port }} port, and uses earlier ones'
          runbook: docs/outages.md#expired-certificates

      - alert: QuorateSlowDisk
        expr: >-
          quorate_disk_recent_slow_syncs{job=~".*quorate.*"} >= 5
          and quorate_disk_recent_slow_syncs > 0.01 * quorate_disk_recent_syncs
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'the disk of {{ $labels.instance }} took over 128 ms for {{ $value }} syncs in 5 minutes'
          runbook: docs/outages.md#the-cluster-is-slow

      # A member that lacks CPU time also answers late, and may even miss its scrapes.
      - alert: QuorateSlowNetwork
        expr: >-
          quorate_peer_round_trip_seconds{job=~".*quorate.*"}
          > on (job, instance) group_left quorate_peer_round_trip_limit_seconds
          unless on (job) (quorate_cpu_throttled_ratio >= 0.25 or quorate_stalled_ratio >= 0.5 or up == 0)
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} and {{ $labels.To }} have a round trip of {{ $value | humanizeDuration }}'
          runbook: docs/outages.md#the-cluster-is-slow

      - alert: QuorateFolderQuotaLow
        expr: max by (job, resource) (quorate_folder_quota_used_ratio) >= 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: 'A folder in {{ $labels.job }} has used {{ $value | humanizePercentage }} of its quota of {{ $labels.resource }}'
          runbook: docs/outages.md#the-quota-is-full

      - alert: QuorateSpaceLow
        expr: etcd_mvcc_db_total_size_in_use_in_bytes / (etcd_server_quota_backend_bytes > 0) >= 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its quota'
          runbook: docs/outages.md#the-quota-is-full

      - alert: QuorateSpaceLow
        expr: etcd_mvcc_db_total_size_in_use_in_bytes / (etcd_server_quota_backend_bytes > 0) >= 0.95
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its quota'
          runbook: docs/outages.md#the-quota-is-full

      - alert: QuorateKeyMemoryLow
        expr: quorate_key_memory_bytes / quorate_key_memory_limit_bytes >= 0.8
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its memory for keys and leases'
          runbook: docs/outages.md#keys-fill-the-memory

      - alert: QuorateKeyMemoryLow
        expr: quorate_key_memory_bytes / quorate_key_memory_limit_bytes >= 0.95
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its memory for keys and leases'
          runbook: docs/outages.md#keys-fill-the-memory

      - alert: QuorateAlarm
        expr: max by (job, alarm_type) (etcd_debugging_server_alarms) > 0
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }} has a {{ $labels.alarm_type }} alarm and refuses writes'
          runbook: docs/outages.md#outages

      # At its limit a member hovers around 0, so one sample says little.
      - alert: QuorateMemoryLow
        expr: >-
          quantile_over_time(0.5, quorate_client_memory_free_bytes[5m])
          < quorate_memory_budget_bytes / 32
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is short of memory, and refuses clients that grow'
          runbook: docs/outages.md#a-member-runs-out-of-memory

      - alert: QuorateClientLeak
        expr: quantile_over_time(0.5, quorate_client_shortage[5m]) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is short of {{ $labels.resource }}, and one client holds most; "quorate doctor" names it'
          runbook: docs/outages.md#the-cluster-is-slow

      - alert: QuorateOverloaded
        expr: >-
          quorate_stalled_ratio{job=~".*quorate.*"} >= 0.5
          unless on (job, instance) quorate_cpu_throttled_ratio >= 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} stalls in {{ $value | humanizePercentage }} of its seconds, for lack of CPU time'
          runbook: docs/outages.md#the-cluster-is-slow

      - alert: QuorateOpenFiles
        expr: os_fd_used / os_fd_limit > 0.8
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors'
          runbook: docs/outages.md#the-cluster-is-slow

      - alert: QuorateConnectionsRefused
        expr: >-
          label_replace(quorate_recent_refused_connections{job=~".*quorate.*"} > 0, "limit", "max-connections", "", "")
          or increase(quorate_connections_closed_total{job=~".*quorate.*", limit="peer-connections"}[5m]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} refuses connections at its limit {{ $labels.limit }}'
          runbook: docs/outages.md#the-cluster-is-slow

      - alert: QuorateBackupHole
        expr: quorate_backup_holes > 0
        labels: { severity: warning }
        annotations:
          summary: 'the continuous backup at {{ $labels.instance }} has a period that cannot be restored'
          runbook: docs/outages.md#the-backup-fails

      - alert: QuorateBackupBehind
        # A member that is down hands its backup to the next leader.
        expr: >-
          quorate_backup_lag_seconds > 60
          or (up == 0 and on (job, instance) last_over_time(quorate_backup_lag_seconds[1d])
          unless on (job, instance) last_over_time(etcd_server_id[1d]))
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: 'the continuous backup at {{ $labels.instance }} is behind or not running'
          runbook: docs/outages.md#the-backup-fails

      # A member reports whether its job is failing now. For "quorate backup", the counter must do.
      - alert: QuorateBackupFailing
        expr: >-
          max by (job, instance) (quorate_job_failing_seconds{name=~"backup|backup-check"}) > 0
          or on (job, instance) (increase(quorate_backup_failures_total[10m]) > 0
          unless changes(quorate_backup_last_success_timestamp_seconds[10m]) > 0
          unless on (job, instance) quorate_job_failing_seconds)
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: 'the backups of {{ $labels.instance }} keep failing'
          runbook: docs/outages.md#the-backup-fails

      - alert: QuorateBackupNotRestorable
        # The answer moves with the leadership.
        expr: min by (job) (quorate_backup_restorable) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "a restore of {{ $labels.job }} would not work; the leader's log says why"
          runbook: docs/outages.md#the-backup-fails

      - alert: QuorateBackupContested
        expr: max by (job) (quorate_backup_contested) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: 'another version of {{ $labels.job }} has its backup repository, and may be running'
          runbook: docs/outages.md#the-backup-is-contested

      - alert: QuorateBackupStale
        expr: >-
          time() - quorate_backup_last_success_timestamp_seconds
          > 2 * quorate_backup_interval_seconds
        for: 30m
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.instance }} has no recent snapshot'
          runbook: docs/outages.md#the-backup-fails

      - alert: QuorateBackupStopped
        expr: >-
          max by (job) (quorate_job_running{name="backup"}) == 0
          or max by (job) (last_over_time(quorate_backup_last_success_timestamp_seconds[1d]))
          unless max by (job) (quorate_backup_last_success_timestamp_seconds)
        for: 10m
        labels: { severity: critical }
        annotations:
          summary: 'no process of {{ $labels.job }} is making backups'
          runbook: docs/outages.md#the-backup-fails

      - alert: QuorateStandbyBehind
        expr: quorate_standby_lag_seconds > 60 or quorate_standby_lag_revisions > quorate_standby_compaction_margin_revisions + 1000
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "the standby of {{ $labels.instance }} is behind, and the source's compaction may overtake it"
          runbook: docs/outages.md#a-standby-is-unhealthy

      - alert: QuorateStandbyBroken
        expr: quorate_standby_broken == 1
        labels: { severity: critical }
        annotations:
          summary: 'the standby {{ $labels.instance }} can no longer follow its source'
          runbook: docs/outages.md#a-standby-is-unhealthy

      - alert: QuorateStandbyUnverified
        expr: quorate_standby_comparison_age_seconds > 3600
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'the standby of {{ $labels.instance }} has not been shown equal to its source for {{ $value | humanizeDuration }}'
          runbook: docs/outages.md#a-standby-is-unhealthy

      - alert: QuorateStandbyStopped
        # Only the command counts outages. The second line is for a target that is gone.
        expr: >-
          up == 0 and on (job, instance) last_over_time(quorate_standby_outages_total[1d])
          or last_over_time(quorate_standby_outages_total[1d]) unless on (job) up
        for: 2m
        labels: { severity: critical }
        annotations:
          summary: '"quorate standby" at {{ $labels.instance }} is not running'
          runbook: docs/outages.md#a-standby-is-unhealthy
