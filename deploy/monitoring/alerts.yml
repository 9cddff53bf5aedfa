# Alert rules for the catalog store. After a change, run `promtool test rules alerts.test.yml`.

groups:
  - name: catalog-store
    rules:
      - alert: CatalogNoLeader
        # A leader that has lost its majority may still call itself the leader.
        expr: |
          count by (cluster) (up{job="catalog-store", role="catalog"})
          unless on (cluster) (catalog_is_leader == 1 and catalog_quorum_age_seconds < 5)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} has no leader with a majority, and cannot sell."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#no-leader

      - alert: CatalogReplicaDown
        expr: up{job="catalog-store", role="catalog"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.instance }} does not respond."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-server-is-down

      - alert: CatalogReplicaHalted
        expr: catalog_halted_info unless catalog_halted_info{next_step="none"}
        for: 15s
        labels: {severity: critical}
        annotations:
          summary: "Replica {{ $labels.instance }} has halted at log entry {{ $labels.entry }}. Next step: {{ $labels.next_step }}."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-replica-has-halted

      - alert: CatalogServerDown
        expr: up{job="catalog-store", role!="catalog"} == 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.role }} server {{ $labels.instance }} does not respond."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-server-is-down

      - alert: CatalogNoServerLeft
        expr: max by (cluster, role) (up{job="catalog-store", role!="catalog"}) == 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "No {{ $labels.role }} server of {{ $labels.cluster }} responds."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-server-is-down

      - alert: CatalogReplicaBehind
        # In time, not in entries, so that it fits quiet and busy shops.
        expr: catalog_applied_index < on (cluster) group_left () max by (cluster) (catalog_applied_index offset 1m)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Replica {{ $labels.instance }} is more than a minute behind."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-replica-is-behind

      - alert: CatalogReplicaDiffers
        expr: max by (cluster) (catalog_differing_replicas) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The state of a replica of {{ $labels.cluster }} differs from that of the majority."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-replica-differs

      - alert: CatalogSlowSyncs
        expr: histogram_quantile(0.99, rate(catalog_fdatasync_seconds_bucket[5m])) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 1% of the disk syncs of {{ $labels.instance }} take over 100 ms."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#syncs-are-slow

      - alert: CatalogDiskStalled
        expr: catalog_oldest_sync_seconds > 2
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.instance }} has not finished a sync for {{ $value | humanizeDuration }}."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-disk-is-stalled

      - alert: CatalogMachineSick
        expr: max by (cluster, replica, symptom) (catalog_symptom_info unless catalog_symptom_info{symptom="none"})
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The machine of {{ $labels.replica }} in {{ $labels.cluster }} is sick: {{ $labels.symptom }}."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-machine-is-sick

      - alert: CatalogSnapshotDamaged
        # Damage is often found at a start, before the first scrape, so increase() would miss it.
        expr: catalog_damaged_snapshots_total > 0 unless catalog_damaged_snapshots_total == catalog_damaged_snapshots_total offset 6h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has found its snapshot damaged, so its disk may be failing."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-snapshot-was-damaged

      - alert: CatalogSnapshotsFailing
        expr: increase(catalog_snapshot_failures_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot write snapshots."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#snapshots-fail

      - alert: CatalogClockSkew
        expr: abs(catalog_clock_offset_seconds) > 2
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the other replicas by {{ $value | humanizeDuration }}."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-clock-is-wrong

      - alert: CatalogMemoryNearLimit
        expr: process_memory_used_bytes{job="catalog-store"} / process_memory_limit_bytes{job="catalog-store"} > 0.8
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} uses {{ $value | humanizePercentage }} of its memory limit."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#memory-is-short

      - alert: CatalogServerExhausted
        expr: process_exhausted{job="catalog-store"} == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has run out of {{ $labels.resource }}."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-server-has-run-out-of-a-resource

      - alert: CatalogServerRestarting
        expr: changes(process_start_time_seconds{job="catalog-store"}[30m]) >= 3
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has restarted {{ $value }} times in half an hour."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-server-is-down

      - alert: CatalogHistoryChanged
        expr: count by (cluster) (count by (cluster, group) (last_over_time(catalog_group_info[6h]))) > 1
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} is a new or a restored store, and may lack its earlier orders."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#the-history-has-changed

      - alert: CatalogStoreClosed
        # Only the leader is sure to know that the store was reopened. The wait outlasts a rescue, which reopens it.
        expr: max by (cluster) (catalog_store_closed and catalog_is_leader == 1) == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.cluster }} is closed after a restore, and takes no new orders."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#the-store-is-closed

      - alert: CatalogDiskFilling
        expr: predict_linear(catalog_disk_free_bytes[6h], 24 * 3600) < 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "At this rate the disk of {{ $labels.instance }} is full within a day."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-disk-is-full

      - alert: CatalogDiskAlmostFull
        expr: catalog_disk_free_bytes < 2 ^ 30
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} has only {{ $value | humanize1024 }}B of disk space left."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-disk-is-full

      - alert: CatalogInodesLow
        expr: catalog_disk_free_inodes < 4096 or predict_linear(catalog_disk_free_inodes[6h], 24 * 3600) < 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} has few inodes left, or at this rate none within a day."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-disk-is-full

      - alert: CatalogBackupTooOld
        # The age is infinite if there never was a backup.
        expr: |
          min by (cluster) (catalog_last_backup_age_seconds) > 3 * 3600
          unless on (cluster) (catalog_archive_lag_seconds <= 60 and catalog_is_leader == 1)
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} has neither a current archive nor a backup from the last three hours."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#the-backup-is-too-old

      - alert: CatalogArchiveBehind
        # Only the leader is sure to have the latest writes.
        expr: max by (cluster) (catalog_archive_lag_seconds and catalog_is_leader == 1) > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The archive of {{ $labels.cluster }} lacks the writes of the last {{ $value | humanizeDuration }}."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#the-archive-is-behind

      - alert: CatalogArchiveDrillOverdue
        # With the wait, that is 35 days after a drill, or one day for an archive that has had none. A drill that a wrong clock has
        # dated far ahead must not silence it.
        expr: |
          count by (cluster) (catalog_archive_lag_seconds)
          unless on (cluster) abs(time() - catalog_archive_last_drill_timestamp_seconds) < 34 * 86400
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "No drill in the last 35 days has shown that the archive of {{ $labels.cluster }} can be recovered."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-drill-is-overdue

      - alert: CatalogArchiveDrillFailed
        expr: max by (cluster) (catalog_archive_drill_failed) == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The latest drill of the archive of {{ $labels.cluster }} has failed."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-drill-has-failed

      - alert: CatalogBooksDiffer
        expr: max by (cluster) (catalog_archive_drill_differences) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The latest drill has found figures of stock or money in {{ $labels.cluster }} that contradict each other."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#the-books-differ

      - alert: CatalogArchiveStandbyFailing
        expr: max by (cluster) (catalog_archive_standby_failing) == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "An archiver of {{ $labels.cluster }} cannot take over."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#an-archiver-cannot-take-over

      - alert: CatalogArchiveForked
        expr: max by (cluster) (catalog_archive_forked) == 1
        labels: {severity: critical}
        annotations:
          summary: "The disks of {{ $labels.cluster }} were rolled back: the store lacks writes that its archive has."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#the-disks-were-rolled-back

      - alert: CatalogCertificateExpiring
        expr: (catalog_certificate_expiring or order_certificate_expiring or frontend_certificate_expiring) == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The {{ $labels.certificate }} certificate of {{ $labels.instance }} expires soon."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-certificate-expires

      - alert: CatalogTokenExpiring
        expr: max by (cluster, token) (catalog_token_expiring or order_token_expiring or frontend_token_expiring) == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The token {{ $labels.token }} of {{ $labels.cluster }} expires soon, has expired, or is still in use after its rotation."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-token-expires

      - alert: CatalogReloadFailed
        expr: (catalog_reload_failing or order_reload_failing or frontend_reload_failing) == 1
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} cannot reload its {{ $labels.file }} file, and keeps using the earlier contents."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-reload-failed

      - alert: CatalogTokensDiffer
        expr: |
          count by (cluster) (count by (cluster, digest) (catalog_tokens_info or order_tokens_info or frontend_tokens_info)) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The servers of {{ $labels.cluster }} have different tokens: a removed one may still work."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-reload-failed

      - alert: CatalogHighErrorRate
        expr: |
          sum by (cluster, instance) (rate(frontend_http_requests_total{route!~"/readyz|/livez|/metrics", status=~"5.."}[5m]))
          / sum by (cluster, instance) (rate(frontend_http_requests_total{route!~"/readyz|/livez|/metrics"}[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests to {{ $labels.instance }} fail."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#requests-fail

      - alert: CatalogSlowOrders
        # Batches are left out, because their time depends on their size. Clients send /buy with either method.
        # A bucket ends at 0.524 s. With a lower limit, interpolation would count orders of 0.3 s.
        expr: |
          histogram_quantile(0.95, sum by (cluster, instance, le) (
            rate(frontend_http_request_duration_seconds_bucket{route=~"/v1/orders|/v1/holds|/v1/holds/.id./order", method="POST"}[5m])
            or rate(frontend_http_request_duration_seconds_bucket{route="/buy"}[5m])
          )) > 0.525
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "More than 5% of the orders at {{ $labels.instance }} take over half a second."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#orders-are-slow

      - alert: CatalogWebhookNotDelivering
        expr: max by (cluster) (catalog_webhooks{state=~"failing|stopped"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A webhook of {{ $labels.cluster }} does not deliver its events."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#a-webhook-does-not-deliver

      - alert: CatalogErasurePending
        expr: catalog_erasure_pending == 1 and changes(catalog_scrubbed_index[5m]) == 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "The files of {{ $labels.instance }} still hold an erased customer."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#an-erasure-stays-pending

      - alert: CatalogStockMostlyHeld
        expr: max by (cluster) (catalog_items_mostly_held_ratio) > 0.5 or max by (cluster) (catalog_items_mostly_held) >= 100
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: "Holds keep most of the stock of many items in {{ $labels.cluster }}."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#most-of-the-stock-is-held

      - alert: CatalogRetentionLate
        expr: min by (cluster) (catalog_retention_lag_seconds) > 86400
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.cluster }} erases old orders more than a day late, or its clocks are ahead."
          runbook_url: file:///usr/local/share/doc/catalog-store/operator/runbooks.md#erasure-by-age-is-late
