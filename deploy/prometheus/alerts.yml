# Alert rules for zmqim. docs/reference/alerts.md says how to use them.
# They expect the job name `zmqim` and the port `metrics` of the topology.
# Each runbook_url is a path in the repository. The manual says how to put your address before it.
groups:
  - name: zmqim
    rules:
      - alert: ZmqimHostDown
        expr: up{job="zmqim"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} gives no metrics"
          description: "The host is down, `zmqim up` does not run there, or the network is down."
          runbook_url: docs/reference/alerts.md#host_down

      - alert: ZmqimProcessDown
        expr: zmqim_process_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} does not serve"
          description: "Run `zmqim status` on its host, and read the log of {{ $labels.node }}."
          runbook_url: docs/reference/alerts.md#process_down

      - alert: ZmqimProcessKeepsDying
        expr: zmqim_process_recent_deaths >= 3
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} has died {{ $value }} times in 10 minutes"
          description: "`zmqim status` on its host says how it ended. After SIGKILL, check the memory."
          runbook_url: docs/reference/alerts.md#process_dying

      - alert: ZmqimPartitionWithoutLeader
        expr: max(zmqim_gateway_partitions_leaderless) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader"
          description: "Nothing can be read or written there. Start the storage nodes that are down, and check the network between the hosts."
          runbook_url: docs/reference/alerts.md#no_leader

      - alert: ZmqimPartitionStopped
        expr: zmqim_storage_replicas_stopped > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} cannot apply a log entry in {{ $value }} partitions"
          description: "`zmqim status` names the entry."
          runbook_url: docs/reference/alerts.md#partition_stopped

      - alert: ZmqimReplicaMissing
        expr: sum(zmqim_partitions_underreplicated) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions lack a complete copy"
          description: "No message is lost, but another failure may stop these partitions. `zmqim status` names the storage node that is missing or behind."
          runbook_url: docs/reference/alerts.md#replica_missing

      - alert: ZmqimDataDamaged
        expr: zmqim_storage_damages > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} has corrupt data that it cannot repair"
          description: "`zmqim status` names the file. Check the disk."
          runbook_url: docs/reference/alerts.md#data_damaged

      - alert: ZmqimDiskNearlyFull
        expr: zmqim_storage_disk_free_bytes < zmqim_storage_disk_free_warn_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.node }} has only {{ $value | humanize1024 }}B left"
          description: "Free up space. Below `disk_free_min_bytes` the storage node accepts no more messages."
          runbook_url: docs/reference/alerts.md#disk_filling

      - alert: ZmqimDiskSlow
        # A storage node on a very slow disk gives no metrics. The second line needs only heartbeats.
        expr: |
          histogram_quantile(0.99, sum by (node, le) (rate(zmqim_storage_sync_seconds_bucket[5m]))) > 0.2
          or max by (node) (max_over_time(zmqim_disk_sync_median_seconds[2m])) > 0.2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.node }} needs {{ $value | humanizeDuration }} for a write"
          description: "Each message waits for the disk. `zmqim doctor` measures the disk alone."
          runbook_url: docs/reference/alerts.md#disk_slow

      - alert: ZmqimMessagesSlow
        expr: |
          histogram_quantile(0.99, sum by (node, le) (rate(zmqim_gateway_send_seconds_bucket[5m]))) > 1
          or histogram_quantile(0.99, sum by (node, le) (rate(zmqim_gateway_write_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Messages at {{ $labels.node }} need {{ $value | humanizeDuration }}"
          description: >-
            The panel "Where a message waits" of the dashboard shows the slow stage, and so does
            `zmqim top`. If `sync ms` is high, the disk of that storage node is slow. If `lag ms` or
            `queue` is high, that process gets too little CPU time. If only `p99 ms` of the storage
            nodes is high, check the network between them.
          runbook_url: docs/reference/alerts.md#zmqimmessagesslow

      - alert: ZmqimClientsTurnedAway
        expr: increase(zmqim_gateway_connections_turned_away_total[5m]) > 0 or increase(zmqim_gateway_http_turned_away_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} rejects clients because it is full"
          description: "All its client or HTTP connections are taken. Add a gateway, or raise `ulimit -n` and `sessions_max`."
          runbook_url: docs/reference/alerts.md#clients_turned_away

      - alert: ZmqimWebhookFailing
        expr: rate(zmqim_gateway_webhook_posts_failed_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A webhook of {{ $labels.node }} fails"
          description: "`zmqim status` has the response of the application. Its events wait."
          runbook_url: docs/reference/alerts.md#webhook_failing

      - alert: ZmqimBackupOld
        expr: zmqim_backup_age_seconds > 30 * 3600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $labels.step }} no complete backup for {{ $value | humanizeDuration }}"
          description: "Run `zmqim status` there. Without `[backup]`, read the output of its nightly backup, for example with `journalctl -u zmqim-backup`."
          runbook_url: docs/reference/alerts.md#backup_old

      - alert: ZmqimBackupBehind
        expr: zmqim_alert{name="backup_behind"} > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The off-site copy of {{ $labels.instance }} is behind"
          description: "The loss of the site would lose more than `send_minutes`. `zmqim status` there says why."
          runbook_url: docs/reference/alerts.md#backup_behind

      - alert: ZmqimBackupMissing
        expr: zmqim_backup_missing > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has never made a backup"
          description: "Set up the nightly backup there."
          runbook_url: docs/reference/alerts.md#backup_missing

      - alert: ZmqimBackupOnDataDisk
        expr: zmqim_backup_on_data_disk > 0
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: "The backups of {{ $labels.instance }} are on its data disk"
          description: "One broken disk loses both. Back up to another disk, or send the backups to restic."
          runbook_url: docs/reference/alerts.md#backup_on_data_disk

      - alert: ZmqimDanger
        # The problems that have no rule above, and that `zmqim_problems` may not count.
        expr: zmqim_alert{name=~"backup_.*|public_.*", name!~"backup_(behind|old|missing|on_data_disk)"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has the problem {{ $labels.name }}"
          description: "Run `zmqim status` there."
          runbook_url: docs/reference/alerts.md#problems

      - alert: ZmqimProblem
        expr: zmqim_problems > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "`zmqim status` shows {{ $value }} problems on {{ $labels.instance }}"
          description: "Run `zmqim status` there."
          runbook_url: docs/reference/alerts.md#problems
