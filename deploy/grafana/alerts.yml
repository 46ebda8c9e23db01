# Prometheus alert rules for an ensemble. See docs/monitoring.md for the scrape configuration.
groups:
  - name: zab
    rules:
      - alert: ZabNoQuorum
        # The second condition applies when all servers are down and zab_ready is therefore absent.
        expr: max by (job) (zab_ready{check="quorum"}) == 0 or max by (job) (up{job=~"zab.*"}) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.job }}: no server has a quorum, so all writes fail'
          remedy: Check that a majority of the servers are running and can reach each other. See "No leader" in docs/runbook.md.

      - alert: ZabServerGone
        expr: up{job=~"zab.*"} == 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} does not respond'
          remedy: Check that the server is running. If it has exited, read the end of its log.

      - alert: ZabRestartLoop
        # A server that is up between crashes resets the timers of the other alerts. Enabling TLS takes three restarts.
        expr: changes(process_start_time_seconds{job=~"zab.*"}[30m]) > 3
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has restarted at least {{ $value }} times in 30 minutes'
          remedy: Read the log before each server.starts line. Check for a full disk and for out-of-memory kills.

      - alert: ZabCertificateExpiring
        expr: zab_certificate_expiry_timestamp_seconds - time() < 30 * 86400
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.subject }} in {{ $labels.store }} of {{ $labels.instance }} expires in less than 30 days'
          remedy: Renew the certificate (zab init --renew), or remove it if it is unused. See "Expired certificate" in docs/troubleshooting.md.

      - alert: ZabCertificateCritical
        expr: zab_certificate_expiry_timestamp_seconds - time() < 7 * 86400
        labels: { severity: critical }
        annotations:
          summary: '{{ $labels.subject }} in {{ $labels.store }} of {{ $labels.instance }} expires in less than 7 days'
          remedy: Renew the certificate (zab init --renew), or remove it if it is unused. See "Expired certificate" in docs/troubleshooting.md.

      - alert: ZabServerNotReady
        expr: min by (job, instance) (zab_ready) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} is running but not ready'
          remedy: Find the failing check on the status page or at /readyz.

      - alert: ZabDataDiffers
        expr: zab_ready{check="data"} == 0
        labels: { severity: critical }
        annotations:
          summary: 'the data of {{ $labels.instance }} differs from the data of the leader, and either may be wrong'
          remedy: Keep all data. See "Diverged histories" in docs/troubleshooting.md.

      - alert: ZabNoSnapshots
        expr: increase(snapshot_error_count[1h]) > 0
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} cannot write snapshots, so its transaction log and its startup time keep growing'
          remedy: Check for a full disk. The snapshot.failed log line contains the error.

      - alert: ZabSettingsDiffer
        # Every rolling change has a difference for a while.
        expr: count by (job, key) (count by (job, key, value) (zab_setting_info)) > 1
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.job }}: the servers have differed in {{ $labels.key }} for two hours'
          remedy: Run zab status, which shows the values. See "Change a setting" in docs/operate.md.

      - alert: ZabBackupOld
        # The timer saves one backup per day, and tries again each hour. The age is +Inf while its last run has failed.
        expr: zab_backup_age_seconds > 26 * 3600
        for: 2h
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has no backup of the last 26 hours, or its backups keep failing'
          remedy: Read journalctl -u zab-backup on that host. See "Daily backups" in docs/monitoring.md.

      - alert: ZabFollowerBehind
        expr: zab_lag_transactions > 10000
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: 'server {{ $labels.server }} is {{ $value }} proposals behind'
          remedy: Check the disk and network latency of the follower.

      - alert: ZabDiskSlow
        expr: histogram_quantile(0.99, sum by (job, instance, le) (rate(zab_fsync_seconds_bucket[5m]))) > 0.25
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: 'the p99 fsync latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}'
          remedy: Put dataLogDir on a dedicated disk.

      - alert: ZabDiskStalled
        # The server exits after 30 s, so one sample must suffice, and the alert must outlast the process.
        expr: max_over_time(zab_disk_operation_age_seconds[5m]) > 5
        labels: { severity: critical }
        annotations:
          summary: 'the disk of {{ $labels.instance }} has not responded for {{ $value | humanizeDuration }}'
          remedy: Check the device and the kernel log. See "Hung disk" in docs/troubleshooting.md.

      - alert: ZabManyElections
        expr: increase(looking_count[15m]) > 4
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} has started {{ $value | humanize }} leader elections in 15 minutes'
          remedy: Check for network outages and for long pauses on the leader.

      - alert: ZabTreeFull
        expr: zab_tree_bytes / zab_tree_limit_bytes > 0.8
        labels: { severity: warning }
        annotations:
          summary: 'the data tree of {{ $labels.instance }} uses {{ $value | humanizePercentage }} of its limit, at which writes fail'
          remedy: Delete unneeded nodes, or give every server more memory. See "Full tree" in docs/troubleshooting.md.

      - alert: ZabHeapFull
        expr: zab_heap_used_bytes / zab_heap_limit_bytes > 0.85
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its heap'
          remedy: Raise the memory limit of the container or machine, and set the heap to half of it. See "Sizing" in docs/operate.md.

      - alert: ZabFewDescriptors
        expr: open_file_descriptor_count / (max_file_descriptor_count > 0) > 0.85
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: '{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its file descriptors'
          remedy: Raise the limit (ulimit -n, LimitNOFILE=), or find the client that opens too many connections.
