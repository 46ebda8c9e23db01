# Tests the alert rules on failing and healthy servers. Run with: promtool test rules alerts.yml
rule_files: [../../deploy/grafana/alerts.yml]
evaluation_interval: 15s
tests:
  - name: a server with many faults
    interval: 15s
    input_series:
      - { series: 'up{job="zab",instance="a"}', values: '0x60' }
      - { series: 'zab_ready{job="zab",instance="a",check="quorum"}', values: '0x60' }
      - { series: 'zab_ready{job="zab",instance="a",check="data"}', values: '0x60' }
      - { series: 'snapshot_error_count{job="zab",instance="a"}', values: '0+1x60' }
      - { series: 'zab_lag_transactions{job="zab",instance="a",server="2"}', values: '20000x60' }
      - { series: 'zab_fsync_seconds_bucket{job="zab",instance="a",le="0.25"}', values: '0x60' }
      - { series: 'zab_fsync_seconds_bucket{job="zab",instance="a",le="0.5"}', values: '0+9x60' }
      - { series: 'zab_fsync_seconds_bucket{job="zab",instance="a",le="+Inf"}', values: '0+9x60' }
      - { series: 'looking_count{job="zab",instance="a"}', values: '0+1x60' }
      - { series: 'zab_tree_bytes{job="zab",instance="a"}', values: '81x60' }
      - { series: 'zab_tree_limit_bytes{job="zab",instance="a"}', values: '100x60' }
      - { series: 'zab_heap_used_bytes{job="zab",instance="a"}', values: '90x60' }
      - { series: 'zab_heap_limit_bytes{job="zab",instance="a"}', values: '100x60' }
      - { series: 'open_file_descriptor_count{job="zab",instance="a"}', values: '90x60' }
      - { series: 'max_file_descriptor_count{job="zab",instance="a"}', values: '100x60' }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="ZabNoQuorum"}', value: 1 }
          - { labels: '{alertname="ZabServerGone"}', value: 1 }
          - { labels: '{alertname="ZabServerNotReady"}', value: 1 }
          - { labels: '{alertname="ZabDataDiffers"}', value: 1 }
          - { labels: '{alertname="ZabNoSnapshots"}', value: 1 }
          - { labels: '{alertname="ZabFollowerBehind"}', value: 1 }
          - { labels: '{alertname="ZabDiskSlow"}', value: 1 }
          - { labels: '{alertname="ZabManyElections"}', value: 1 }
          - { labels: '{alertname="ZabTreeFull"}', value: 1 }
          - { labels: '{alertname="ZabHeapFull"}', value: 1 }
          - { labels: '{alertname="ZabFewDescriptors"}', value: 1 }

  # Server b has no quorum for its first minute, which is normal at startup.
  - name: healthy servers
    interval: 15s
    input_series:
      - { series: 'up{job="zab",instance="a"}', values: '1x60' }
      - { series: 'zab_ready{job="zab",instance="a",check="quorum"}', values: '1x60' }
      - { series: 'zab_ready{job="zab",instance="b",check="quorum"}', values: '0x4 1x56' }
      - { series: 'zab_ready{job="zab",instance="a",check="data"}', values: '1x60' }
      - { series: 'snapshot_error_count{job="zab",instance="a"}', values: '3x60' }
      - { series: 'zab_lag_transactions{job="zab",instance="a",server="2"}', values: '0x30 20000 0x30' }
      - { series: 'zab_fsync_seconds_bucket{job="zab",instance="a",le="0.25"}', values: '0+9x60' }
      - { series: 'zab_fsync_seconds_bucket{job="zab",instance="a",le="0.5"}', values: '0+9x60' }
      - { series: 'zab_fsync_seconds_bucket{job="zab",instance="a",le="+Inf"}', values: '0+9x60' }
      - { series: 'looking_count{job="zab",instance="a"}', values: '1x30 2x30' }
      - { series: 'process_start_time_seconds{job="zab",instance="a"}', values: '0x15 1x15 2x15 3x15' }
      - { series: 'zab_certificate_expiry_timestamp_seconds{job="zab",instance="a"}', values: '2700000x60' }
      - { series: 'zab_disk_operation_age_seconds{job="zab",instance="a"}', values: '2x60' }
      - { series: 'zab_tree_bytes{job="zab",instance="a"}', values: '79x60' }
      - { series: 'zab_tree_limit_bytes{job="zab",instance="a"}', values: '100x60' }
      - { series: 'zab_heap_used_bytes{job="zab",instance="a"}', values: '50x60' }
      - { series: 'zab_heap_limit_bytes{job="zab",instance="a"}', values: '100x60' }
      - { series: 'open_file_descriptor_count{job="zab",instance="a"}', values: '30x60' }
      - { series: 'max_file_descriptor_count{job="zab",instance="a"}', values: '-1x60' }
    promql_expr_test:
      - expr: max_over_time(count(ALERTS{alertstate="firing"})[15m:15s])
        eval_time: 15m
        exp_samples: []

  # Server a misses a day, b has never had a backup, c fails only its first attempt, and d saves one per day.
  - name: daily backups
    interval: 5m
    input_series:
      - { series: 'zab_backup_age_seconds{job="zab",instance="a"}', values: '90000+300x40' }
      - { series: 'zab_backup_age_seconds{job="zab",instance="b"}', values: 'Inf+0x40' }
      - { series: 'zab_backup_age_seconds{job="zab",instance="c"}', values: 'Inf+0x13 0+300x26' }
      - { series: 'zab_backup_age_seconds{job="zab",instance="d"}', values: '78000+300x30 0+300x9' }
    promql_expr_test:
      - expr: group by (alertname, instance) (max_over_time(ALERTS{alertstate="firing"}[200m]))
        eval_time: 200m
        exp_samples:
          - { labels: '{alertname="ZabBackupOld",instance="a"}', value: 1 }
          - { labels: '{alertname="ZabBackupOld",instance="b"}', value: 1 }

  # A rolling change of syncLimit takes an hour. Server b keeps another tickTime, and so does another ensemble.
  - name: settings
    interval: 5m
    input_series:
      - { series: 'zab_setting_info{job="zab",instance="a",key="syncLimit",value="5"}', values: '1x40' }
      - { series: 'zab_setting_info{job="zab",instance="b",key="syncLimit",value="3"}', values: '1x12 stale' }
      - { series: 'zab_setting_info{job="zab",instance="b",key="syncLimit",value="5"}', values: '_x13 1x27' }
      - { series: 'zab_setting_info{job="zab",instance="a",key="tickTime",value="500"}', values: '1x40' }
      - { series: 'zab_setting_info{job="zab",instance="b",key="tickTime",value="2000"}', values: '1x40' }
      - { series: 'zab_setting_info{job="zab2",instance="c",key="tickTime",value="1000"}', values: '1x40' }
    promql_expr_test:
      - expr: group by (alertname, job, key) (max_over_time(ALERTS{alertstate="firing"}[200m]))
        eval_time: 200m
        exp_samples:
          - { labels: '{alertname="ZabSettingsDiffer",job="zab",key="tickTime"}', value: 1 }

  - name: a disk that hangs until the server exits
    interval: 15s
    input_series:
      - { series: 'zab_disk_operation_age_seconds{job="zab",instance="a"}', values: '0 0 14 29 stale' }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 30s
        exp_samples:
          - { labels: '{alertname="ZabDiskStalled"}', value: 1 }
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="ZabDiskStalled"}', value: 1 }

  - name: all servers are down
    interval: 15s
    input_series:
      - { series: 'up{job="zab",instance="a"}', values: '0x60' }
      - { series: 'up{job="zab",instance="b"}', values: '0x60' }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 15m
        exp_samples:
          - { labels: '{alertname="ZabNoQuorum"}', value: 1 }
          - { labels: '{alertname="ZabServerGone"}', value: 1 }

  - name: a restart loop in which some scrapes succeed
    interval: 15s
    input_series:
      - { series: 'up{job="zab",instance="a"}', values: '1 0 0 1 0 0 1 0 0 1 0 0 1' }
      - { series: 'process_start_time_seconds{job="zab",instance="a"}', values: '0 stale _ 44 stale _ 89 stale _ 134 stale _ 179' }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="ZabRestartLoop"}', value: 1 }

  - name: a certificate with 20 days left
    interval: 15s
    input_series:
      - { series: 'zab_certificate_expiry_timestamp_seconds{job="zab",instance="a"}', values: '1728000x12' }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="ZabCertificateExpiring"}', value: 1 }

  - name: an expired certificate
    interval: 15s
    input_series:
      - { series: 'zab_certificate_expiry_timestamp_seconds{job="zab",instance="a"}', values: '1x12' }
    promql_expr_test:
      - expr: group by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 3m
        exp_samples:
          - { labels: '{alertname="ZabCertificateExpiring"}', value: 1 }
          - { labels: '{alertname="ZabCertificateCritical"}', value: 1 }
