# promtool test rules alerts.test.yml
# In each case nothing fires at first. Later exactly the listed alerts do, and none for the cluster "good".

rule_files: [alerts.yml]
evaluation_interval: 1m

tests:
  - name: no replica leads for longer than an election
    interval: 1m
    input_series:
      - {series: 'up{cluster="bad", instance="a", job="catalog-store", role="catalog"}', values: 1x9}
      - {series: 'catalog_is_leader{cluster="bad", instance="a"}', values: 0x9}
      - {series: 'up{cluster="good", instance="z", job="catalog-store", role="catalog"}', values: 1x9}
      - {series: 'catalog_is_leader{cluster="good", instance="z"}', values: 1 1 0 1}
      - {series: 'catalog_quorum_age_seconds{cluster="good", instance="z"}', values: 0.05x9}
    promql_expr_test:
      - {eval_time: 0m, exp_samples: [], expr: &firing 'count by (alertname, cluster) (ALERTS{alertstate="firing"})'}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogNoLeader", cluster="bad"}', value: 1}

  - name: the leader has lost its majority
    interval: 1m
    input_series:
      - {series: 'up{cluster="bad", instance="a", job="catalog-store", role="catalog"}', values: 1x9}
      - {series: 'catalog_is_leader{cluster="bad", instance="a"}', values: 1x9}
      - {series: 'catalog_quorum_age_seconds{cluster="bad", instance="a"}', values: 0+60x9}
    promql_expr_test:
      - {eval_time: 1m, exp_samples: [], expr: *firing}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogNoLeader", cluster="bad"}', value: 1}

  - name: all replicas are down
    interval: 1m
    input_series:
      - {series: 'up{cluster="bad", instance="a", job="catalog-store", role="catalog"}', values: 0x9}
    promql_expr_test:
      - {eval_time: 0m, exp_samples: [], expr: *firing}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogNoLeader", cluster="bad"}', value: 1}
          - {labels: '{alertname="CatalogReplicaDown", cluster="bad"}', value: 1}

  - name: one order server is down for longer than a restart
    interval: 1m
    input_series:
      - {series: 'up{cluster="bad", instance="a", job="catalog-store", role="order"}', values: 0x9}
      - {series: 'up{cluster="bad", instance="b", job="catalog-store", role="order"}', values: 1x9}
    promql_expr_test:
      - {eval_time: 1m, exp_samples: [], expr: *firing}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogServerDown", cluster="bad"}', value: 1}

  - name: the only front end is down
    interval: 1m
    input_series:
      - {series: 'up{cluster="bad", instance="a", job="catalog-store", role="frontend"}', values: 0x9}
      - {series: 'up{cluster="bad", instance="b", job="catalog-store", role="order"}', values: 1x9}
    promql_expr_test:
      - {eval_time: 0m, exp_samples: [], expr: *firing}
      - eval_time: 1m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogNoServerLeft", cluster="bad"}', value: 1}

  - name: a replica stands still in a quiet shop
    interval: 1m
    input_series:
      - {series: 'catalog_applied_index{cluster="bad", instance="a"}', values: 10+1x9}
      - {series: 'catalog_applied_index{cluster="bad", instance="b"}', values: 10x9}
      - {series: 'catalog_applied_index{cluster="good", instance="z"}', values: 9000+60000x9}
      - {series: 'catalog_applied_index{cluster="good", instance="y"}', values: 0+60000x9}
    promql_expr_test:
      - {eval_time: 6m, exp_samples: [], expr: *firing}
      - eval_time: 8m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogReplicaBehind", cluster="bad"}', value: 1}

  - name: a replica differs
    interval: 1m
    input_series:
      - {series: 'catalog_differing_replicas{cluster="bad", instance="a"}', values: 0 1x9}
      - {series: 'catalog_differing_replicas{cluster="good", instance="z"}', values: 0x9}
    promql_expr_test:
      - {eval_time: 1m, exp_samples: [], expr: *firing}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogReplicaDiffers", cluster="bad"}', value: 1}

  - name: a replica halts
    interval: 1m
    input_series:
      - {series: 'catalog_halted_info{cluster="bad", instance="a", entry="57", next_step="fix"}', values: _ 1x9}
      - {series: 'catalog_halted_info{cluster="good", instance="z", entry="0", next_step="none"}', values: 1x9}
    promql_expr_test:
      - {eval_time: 1m, exp_samples: [], expr: *firing}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogReplicaHalted", cluster="bad"}', value: 1}

  - name: one sync in ten is slow
    interval: 1m
    input_series:
      - {series: 'catalog_fdatasync_seconds_bucket{cluster="bad", instance="a", le="0.065536"}', values: 0+900x20}
      - {series: 'catalog_fdatasync_seconds_bucket{cluster="bad", instance="a", le="0.131072"}', values: 0+900x20}
      - {series: 'catalog_fdatasync_seconds_bucket{cluster="bad", instance="a", le="+Inf"}', values: 0+1000x20}
      - {series: 'catalog_fdatasync_seconds_bucket{cluster="good", instance="z", le="0.065536"}', values: 0+999x20}
      - {series: 'catalog_fdatasync_seconds_bucket{cluster="good", instance="z", le="0.131072"}', values: 0+999x20}
      - {series: 'catalog_fdatasync_seconds_bucket{cluster="good", instance="z", le="+Inf"}', values: 0+1000x20}
    promql_expr_test:
      - {eval_time: 9m, exp_samples: [], expr: *firing}
      - eval_time: 15m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogSlowSyncs", cluster="bad"}', value: 1}

  - name: a disk loses 6 GB an hour
    interval: 1m
    input_series:
      - {series: 'catalog_disk_free_bytes{cluster="bad", instance="a"}', values: 50000000000-100000000x90}
      - {series: 'catalog_disk_free_bytes{cluster="good", instance="z"}', values: 50000000000-1000000x90}
    promql_expr_test:
      - {eval_time: 50m, exp_samples: [], expr: *firing}
      - eval_time: 70m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogDiskFilling", cluster="bad"}', value: 1}

  - name: a disk has 500 MB left
    interval: 1m
    input_series:
      - {series: 'catalog_disk_free_bytes{cluster="bad", instance="a"}', values: 500000000x9}
      - {series: 'catalog_disk_free_bytes{cluster="good", instance="z"}', values: 2000000000x9}
    promql_expr_test:
      - {eval_time: 1m, exp_samples: [], expr: *firing}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogDiskAlmostFull", cluster="bad"}', value: 1}

  - name: a disk has few inodes left, and another loses 60,000 an hour
    interval: 1m
    input_series:
      - {series: 'catalog_disk_free_inodes{cluster="bad", instance="a"}', values: 4000x30}
      - {series: 'catalog_disk_free_inodes{cluster="bad", instance="b"}', values: 900000-1000x30}
      - {series: 'catalog_disk_free_inodes{cluster="good", instance="y"}', values: 900000-10x30}
      - {series: 'catalog_disk_free_inodes{cluster="good", instance="z"}', values: +Inf +Inf +Inf}
    promql_expr_test:
      - {eval_time: 14m, exp_samples: [], expr: *firing}
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogInodesLow", cluster="bad"}', value: 2}

  - name: a front end has no ephemeral ports
    interval: 1m
    input_series:
      - {series: 'process_exhausted{cluster="bad", instance="a", job="catalog-store", resource="ports"}', values: 1x9}
      - {series: 'process_exhausted{cluster="good", instance="z", job="catalog-store", resource="ports"}', values: 0 1 0 0}
    promql_expr_test:
      - {eval_time: 0m, exp_samples: [], expr: *firing}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogServerExhausted", cluster="bad"}', value: 1}

  - name: backups have stopped
    interval: 1m
    input_series:
      - {series: 'catalog_last_backup_age_seconds{cluster="bad", instance="a"}', values: 10500+60x20}
      - {series: 'catalog_last_backup_age_seconds{cluster="good", instance="z"}', values: 3600+60x20}
      - {series: 'catalog_last_backup_age_seconds{cluster="good", instance="y"}', values: 90000x20}
    promql_expr_test:
      - {eval_time: 12m, exp_samples: [], expr: *firing}
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogBackupTooOld", cluster="bad"}', value: 1}

  - name: there never was a backup
    interval: 1m
    input_series:
      - {series: 'catalog_last_backup_age_seconds{cluster="bad", instance="a"}', values: Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf Inf}
    promql_expr_test:
      - {eval_time: 9m, exp_samples: [], expr: *firing}
      - eval_time: 10m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogBackupTooOld", cluster="bad"}', value: 1}

  - name: the archiver has stopped
    interval: 1m
    input_series:
      - {series: 'catalog_archive_lag_seconds{cluster="bad", instance="a"}', values: 1+60x5}
      - {series: 'catalog_is_leader{cluster="bad", instance="a"}', values: 1x5}
      - {series: 'catalog_archive_lag_seconds{cluster="good", instance="z"}', values: 1x5}
      - {series: 'catalog_is_leader{cluster="good", instance="z"}', values: 1x5}
      - {series: 'catalog_archive_lag_seconds{cluster="good", instance="y"}', values: 900x5}
      - {series: 'catalog_is_leader{cluster="good", instance="y"}', values: 0x5}
    promql_expr_test:
      - {eval_time: 1m, exp_samples: [], expr: *firing}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogArchiveBehind", cluster="bad"}', value: 1}

  - name: only a current archive counts as a backup
    interval: 1m
    input_series:
      - {series: 'catalog_last_backup_age_seconds{cluster="bad", instance="a"}', values: 50000+60x20}
      - {series: 'catalog_archive_lag_seconds{cluster="bad", instance="a"}', values: 1x4 61+60x15}
      - {series: 'catalog_is_leader{cluster="bad", instance="a"}', values: 1x20}
      - {series: 'catalog_archive_lag_seconds{cluster="bad", instance="b"}', values: 0x20}
      - {series: 'catalog_is_leader{cluster="bad", instance="b"}', values: 0x20}
      - {series: 'catalog_last_backup_age_seconds{cluster="good", instance="z"}', values: 50000+60x20}
      - {series: 'catalog_archive_lag_seconds{cluster="good", instance="z"}', values: 1x20}
      - {series: 'catalog_is_leader{cluster="good", instance="z"}', values: 1x20}
    promql_expr_test:
      - {eval_time: 4m, exp_samples: [], expr: *firing}
      - eval_time: 20m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogArchiveBehind", cluster="bad"}', value: 1}
          - {labels: '{alertname="CatalogBackupTooOld", cluster="bad"}', value: 1}

  - name: the last drill is 35 days old, is dated a year ahead, or never was
    interval: 5m
    input_series:
      # The test's clock starts at 0, when these drills are 34 and 33 days old.
      - {series: 'catalog_archive_last_drill_timestamp_seconds{cluster="bad", instance="a"}', values: -2937600x300}
      - {series: 'catalog_archive_last_drill_timestamp_seconds{cluster="good", instance="z"}', values: -2851200x300}
      - {series: 'catalog_archive_last_drill_timestamp_seconds{cluster="ahead", instance="b"}', values: 31536000x300}
      - {series: 'catalog_archive_lag_seconds{cluster="bad", instance="a"}', values: 0x300}
      - {series: 'catalog_archive_lag_seconds{cluster="ahead", instance="b"}', values: 0x300}
      - {series: 'catalog_archive_lag_seconds{cluster="never", instance="c"}', values: 0x300}
      - {series: 'catalog_archive_lag_seconds{cluster="good", instance="z"}', values: 0x300}
      - {series: 'catalog_archive_lag_seconds{cluster="good", instance="y"}', values: 0x300}
    promql_expr_test:
      - {eval_time: 23h, exp_samples: [], expr: *firing}
      - eval_time: 25h
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogArchiveDrillOverdue", cluster="bad"}', value: 1}
          - {labels: '{alertname="CatalogArchiveDrillOverdue", cluster="ahead"}', value: 1}
          - {labels: '{alertname="CatalogArchiveDrillOverdue", cluster="never"}', value: 1}

  - name: a drill fails
    interval: 1m
    input_series:
      - {series: 'catalog_archive_drill_failed{cluster="bad", instance="a"}', values: 0 0 1 1}
      - {series: 'catalog_archive_drill_failed{cluster="good", instance="z"}', values: 0x3}
    promql_expr_test:
      - {eval_time: 2m, exp_samples: [], expr: *firing}
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogArchiveDrillFailed", cluster="bad"}', value: 1}

  - name: a drill finds differences in the books
    interval: 1m
    input_series:
      - {series: 'catalog_archive_drill_differences{cluster="bad", instance="a"}', values: 0 0 3 3}
      - {series: 'catalog_archive_drill_differences{cluster="good", instance="z"}', values: 0x3}
    promql_expr_test:
      - {eval_time: 2m, exp_samples: [], expr: *firing}
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogBooksDiffer", cluster="bad"}', value: 1}

  - name: an archiver cannot take over
    interval: 1m
    input_series:
      - {series: 'catalog_archive_standby_failing{cluster="bad", instance="a"}', values: 0 1x10}
      - {series: 'catalog_archive_standby_failing{cluster="good", instance="z"}', values: 1x6 0x4}
    promql_expr_test:
      - {eval_time: 10m, exp_samples: [], expr: *firing}
      - eval_time: 11m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogArchiveStandbyFailing", cluster="bad"}', value: 1}

  - name: the disks are rolled back
    interval: 1m
    input_series:
      - {series: 'catalog_archive_forked{cluster="bad", instance="a"}', values: 0 0 1}
      - {series: 'catalog_archive_forked{cluster="good", instance="z"}', values: 0x2}
    promql_expr_test:
      - {eval_time: 1m, exp_samples: [], expr: *firing}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogArchiveForked", cluster="bad"}', value: 1}

  - name: a certificate expires
    interval: 1m
    input_series:
      - {series: 'frontend_certificate_expiring{cluster="bad", instance="a", certificate="public"}', values: 1x9}
      - {series: 'catalog_certificate_expiring{cluster="good", instance="z", certificate="cluster"}', values: 0x9}
    promql_expr_test:
      - {eval_time: 4m, exp_samples: [], expr: *firing}
      - eval_time: 5m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogCertificateExpiring", cluster="bad"}', value: 1}

  - name: a token expires
    interval: 1m
    input_series:
      - {series: 'frontend_token_expiring{cluster="bad", instance="a", token="shop"}', values: 1x70}
      - {series: 'order_token_expiring{cluster="bad", instance="b", token="shop"}', values: 1x70}
      - {series: 'catalog_token_expiring{cluster="good", instance="z", token="shop"}', values: 0x70}
    promql_expr_test:
      - {eval_time: 59m, exp_samples: [], expr: *firing}
      - eval_time: 60m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogTokenExpiring", cluster="bad"}', value: 1}

  - name: a reload keeps failing
    interval: 1m
    input_series:
      - {series: 'order_reload_failing{cluster="bad", instance="a", file="tokens"}', values: 1x9}
      - {series: 'catalog_reload_failing{cluster="good", instance="z", file="tokens"}', values: 1 0x9}
    promql_expr_test:
      - {eval_time: 0m, exp_samples: [], expr: *firing}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogReloadFailed", cluster="bad"}', value: 1}

  - name: the tokens were not copied to one machine
    interval: 1m
    input_series:
      - {series: 'catalog_tokens_info{cluster="bad", instance="a", digest="1"}', values: 1x20}
      - {series: 'frontend_tokens_info{cluster="bad", instance="b", digest="2"}', values: 1x20}
      - {series: 'catalog_tokens_info{cluster="good", instance="z", digest="3"}', values: 1x20}
      - {series: 'order_tokens_info{cluster="good", instance="y", digest="3"}', values: 1x20}
    promql_expr_test:
      - {eval_time: 9m, exp_samples: [], expr: *firing}
      - eval_time: 10m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogTokensDiffer", cluster="bad"}', value: 1}

  - name: requests fail; probes and sold-out items do not count
    interval: 1m
    input_series:
      - {series: 'frontend_http_requests_total{cluster="bad", instance="a", route="/buy", status="200"}', values: 0+95x9}
      - {series: 'frontend_http_requests_total{cluster="bad", instance="a", route="/buy", status="503"}', values: 0+5x9}
      - {series: 'frontend_http_requests_total{cluster="good", instance="z", route="/v1/orders", status="409"}', values: 0+50x9}
      - {series: 'frontend_http_requests_total{cluster="good", instance="z", route="/readyz", status="503"}', values: 0+50x9}
    promql_expr_test:
      - {eval_time: 4m, exp_samples: [], expr: *firing}
      - eval_time: 8m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogHighErrorRate", cluster="bad"}', value: 1}

  - name: an erasure stays pending; a steady stream of erasures does not count
    interval: 1m
    input_series:
      - {series: 'catalog_erasure_pending{cluster="bad", instance="a"}', values: 1x70}
      - {series: 'catalog_scrubbed_index{cluster="bad", instance="a"}', values: 7x70}
      - {series: 'catalog_erasure_pending{cluster="good", instance="z"}', values: 1x70}
      - {series: 'catalog_scrubbed_index{cluster="good", instance="z"}', values: 7+1x70}
    promql_expr_test:
      - {eval_time: 59m, exp_samples: [], expr: *firing}
      - eval_time: 61m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogErasurePending", cluster="bad"}', value: 1}

  - name: a sync hangs; a single slow one does not count
    interval: 1m
    input_series:
      - {series: 'catalog_oldest_sync_seconds{cluster="bad", instance="a"}', values: 0+60x9}
      - {series: 'catalog_oldest_sync_seconds{cluster="good", instance="z"}', values: 0 0 5 0}
    promql_expr_test:
      - {eval_time: 1m, exp_samples: [], expr: *firing}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogDiskStalled", cluster="bad"}', value: 1}

  - name: two replicas name one sick machine; a short symptom does not count
    interval: 1m
    input_series:
      - {series: 'catalog_symptom_info{cluster="bad", instance="a", replica="catalog-3", symptom="slow_responses"}', values: 1x9}
      - {series: 'catalog_symptom_info{cluster="bad", instance="b", replica="catalog-3", symptom="slow_responses"}', values: 1x9}
      - {series: 'catalog_symptom_info{cluster="good", instance="z", replica="catalog-1", symptom="slow_disk"}', values: 1 stale}
      - {series: 'catalog_symptom_info{cluster="good", instance="z", replica="catalog-1", symptom="none"}', values: _ 1x8}
    promql_expr_test:
      - {eval_time: 0m, exp_samples: [], expr: *firing}
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogMachineSick", cluster="bad"}', value: 1}

  - name: a snapshot is found damaged at a start
    interval: 1m
    input_series:
      - {series: 'catalog_damaged_snapshots_total{cluster="bad", instance="a"}', values: 1x370}
      - {series: 'catalog_damaged_snapshots_total{cluster="good", instance="z"}', values: 0x370}
    promql_expr_test:
      - eval_time: 2m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogSnapshotDamaged", cluster="bad"}', value: 1}
      - {eval_time: 365m, exp_samples: [], expr: *firing}

  - name: snapshots keep failing; a single failure does not count
    interval: 1m
    input_series:
      - {series: 'catalog_snapshot_failures_total{cluster="bad", instance="a"}', values: 0+6x19}
      - {series: 'catalog_snapshot_failures_total{cluster="good", instance="z"}', values: 0 1x18}
    promql_expr_test:
      - {eval_time: 10m, exp_samples: [], expr: *firing}
      - eval_time: 12m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogSnapshotsFailing", cluster="bad"}', value: 1}

  - name: a clock is behind
    interval: 1m
    input_series:
      - {series: 'catalog_clock_offset_seconds{cluster="bad", instance="a"}', values: 0 -9 -9 -9}
      - {series: 'catalog_clock_offset_seconds{cluster="good", instance="z"}', values: 0.4x3}
    promql_expr_test:
      - {eval_time: 1m, exp_samples: [], expr: *firing}
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogClockSkew", cluster="bad"}', value: 1}

  - name: memory nears its limit; a server without a limit does not count
    interval: 1m
    input_series:
      - {series: 'process_memory_used_bytes{cluster="bad", instance="a", job="catalog-store"}', values: 70+5x9}
      - {series: 'process_memory_limit_bytes{cluster="bad", instance="a", job="catalog-store"}', values: 100x9}
      - {series: 'process_memory_used_bytes{cluster="good", instance="z", job="catalog-store"}', values: 99x9}
      - {series: 'process_memory_limit_bytes{cluster="good", instance="z", job="catalog-store"}', values: Inf Inf Inf Inf Inf}
    promql_expr_test:
      - {eval_time: 2m, exp_samples: [], expr: *firing}
      - eval_time: 4m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogMemoryNearLimit", cluster="bad"}', value: 1}

  - name: orders are slow; slow searches and one slow minute do not count
    interval: 1m
    input_series:
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="bad", instance="a", route="/v1/orders", method="POST", le="0.524288"}', values: 0+90x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="bad", instance="a", route="/v1/orders", method="POST", le="1.048576"}', values: 0+100x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="bad", instance="a", route="/v1/orders", method="POST", le="+Inf"}', values: 0+100x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="bad", instance="b", route="/buy", method="GET", le="0.524288"}', values: 0+90x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="bad", instance="b", route="/buy", method="GET", le="1.048576"}', values: 0+100x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="bad", instance="b", route="/buy", method="GET", le="+Inf"}', values: 0+100x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="bad", instance="c", route="/v1/holds/{id}/order", method="POST", le="0.524288"}', values: 0+90x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="bad", instance="c", route="/v1/holds/{id}/order", method="POST", le="1.048576"}', values: 0+100x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="bad", instance="c", route="/v1/holds/{id}/order", method="POST", le="+Inf"}', values: 0+100x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="good", instance="z", route="/v1/orders", method="GET", le="0.524288"}', values: 0x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="good", instance="z", route="/v1/orders", method="GET", le="1.048576"}', values: 0+100x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="good", instance="z", route="/v1/orders", method="GET", le="+Inf"}', values: 0+100x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="good", instance="z", route="/v1/orders", method="POST", le="0.524288"}', values: 0+100x8 800+100x6}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="good", instance="z", route="/v1/orders", method="POST", le="1.048576"}', values: 0+100x15}
      - {series: 'frontend_http_request_duration_seconds_bucket{cluster="good", instance="z", route="/v1/orders", method="POST", le="+Inf"}', values: 0+100x15}
    promql_expr_test:
      - {eval_time: 9m, exp_samples: [], expr: *firing}
      - eval_time: 12m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogSlowOrders", cluster="bad"}', value: 3}

  - name: a webhook fails; one that an operator has paused does not count
    interval: 1m
    input_series:
      - {series: 'catalog_webhooks{cluster="bad", instance="a", state="failing"}', values: 0 1x8}
      - {series: 'catalog_webhooks{cluster="good", instance="z", state="failing"}', values: 0x9}
      - {series: 'catalog_webhooks{cluster="good", instance="z", state="paused"}', values: 1x9}
    promql_expr_test:
      - {eval_time: 1m, exp_samples: [], expr: *firing}
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogWebhookNotDelivering", cluster="bad"}', value: 1}

  - name: a server keeps restarting; an upgrade does not count
    interval: 1m
    input_series:
      - {series: 'process_start_time_seconds{cluster="bad", instance="a", job="catalog-store"}', values: 0+60x9}
      - {series: 'process_start_time_seconds{cluster="good", instance="z", job="catalog-store"}', values: 0 60x8}
    promql_expr_test:
      - {eval_time: 2m, exp_samples: [], expr: *firing}
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogServerRestarting", cluster="bad"}', value: 1}

  - name: a new store was founded
    interval: 1m
    input_series:
      - {series: 'catalog_group_info{cluster="bad", instance="a", group="1"}', values: 1 1 stale}
      - {series: 'catalog_group_info{cluster="bad", instance="a", group="2"}', values: _ _ _ 1 1}
      - {series: 'catalog_group_info{cluster="good", instance="z", group="3"}', values: 1x9}
      - {series: 'catalog_group_info{cluster="good", instance="y", group="3"}', values: 1x9}
    promql_expr_test:
      - {eval_time: 2m, exp_samples: [], expr: *firing}
      - eval_time: 4m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogHistoryChanged", cluster="bad"}', value: 1}

  - name: a restored store stays closed; a rescue that reopens it, and a replica that is behind, do not count
    interval: 1m
    input_series:
      - {series: 'catalog_store_closed{cluster="bad", instance="a"}', values: 1x9}
      - {series: 'catalog_is_leader{cluster="bad", instance="a"}', values: 1x9}
      - {series: 'catalog_store_closed{cluster="good", instance="z"}', values: 1 1 0x7}
      - {series: 'catalog_is_leader{cluster="good", instance="z"}', values: 1x9}
      - {series: 'catalog_store_closed{cluster="good", instance="y"}', values: 1x9}
      - {series: 'catalog_is_leader{cluster="good", instance="y"}', values: 0x9}
    promql_expr_test:
      - {eval_time: 1m, exp_samples: [], expr: *firing}
      - eval_time: 3m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogStoreClosed", cluster="bad"}', value: 1}

  - name: stock stays held, and erasure by age is late; a short rush and one wrong clock do not count
    interval: 1m
    input_series:
      - {series: 'catalog_items_mostly_held_ratio{cluster="bad", instance="a"}', values: 0.9x40}
      - {series: 'catalog_items_mostly_held{cluster="large", instance="b"}', values: 100x40}
      - {series: 'catalog_items_mostly_held_ratio{cluster="good", instance="z"}', values: 1x20 0.1x20}
      - {series: 'catalog_retention_lag_seconds{cluster="bad", instance="a"}', values: 200000x40}
      - {series: 'catalog_retention_lag_seconds{cluster="good", instance="y"}', values: 200000x40}
      - {series: 'catalog_retention_lag_seconds{cluster="good", instance="z"}', values: 0x40}
    promql_expr_test:
      - {eval_time: 14m, exp_samples: [], expr: *firing}
      - eval_time: 31m
        expr: *firing
        exp_samples:
          - {labels: '{alertname="CatalogStockMostlyHeld", cluster="bad"}', value: 1}
          - {labels: '{alertname="CatalogStockMostlyHeld", cluster="large"}', value: 1}
          - {labels: '{alertname="CatalogRetentionLate", cluster="bad"}', value: 1}
