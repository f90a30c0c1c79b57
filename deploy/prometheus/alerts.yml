# Alert rules for zmqim. docs/operate/monitor.md says how to use them.
# They expect the job name `zmqim` and the port `metrics` of the topology.
groups:
  - name: zmqim
    rules:
      - alert: ZmqimHostDown
        expr: up{job="zmqim"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} gives no metrics"
          description: "The host is down, `zmqim up` does not run there, or the network is cut."

      - alert: ZmqimProcessDown
        expr: zmqim_process_up == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} does not serve"
          description: "Run `zmqim status` on its host, and read the log of {{ $labels.node }}."

      - alert: ZmqimPartitionWithoutLeader
        expr: max(zmqim_gateway_partitions_leaderless) > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} partitions have no leader"
          description: "Nothing can be read or written there. Start the storages that are down, and check the network between the hosts."

      - alert: ZmqimPartitionStopped
        expr: zmqim_storage_replicas_stopped > 0
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} cannot apply a log entry in {{ $value }} partitions"
          description: "`zmqim status` names the entry. docs/operate/damage.md says what to do."

      - alert: ZmqimReplicaMissing
        expr: sum(zmqim_partitions_underreplicated) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} partitions lack a complete copy"
          description: "No message is lost, but another failure may stop these partitions. `zmqim status` names the storage that is missing or behind."

      - alert: ZmqimDataDamaged
        expr: zmqim_storage_damages > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.node }} has damaged data that it cannot repair"
          description: "`zmqim status` names the file. docs/operate/damage.md says what to do. Check the disk."

      - alert: ZmqimDiskNearlyFull
        expr: zmqim_storage_disk_free_bytes < zmqim_storage_disk_free_warn_bytes
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The disk of {{ $labels.node }} has only {{ $value | humanize1024 }}B left"
          description: "Make room. Below disk_free_min_bytes the storage accepts no more messages."

      - alert: ZmqimDiskSlow
        # A storage on a very slow disk gives no metrics. The second line needs only its heartbeats.
        expr: |
          histogram_quantile(0.99, sum by (node, le) (rate(zmqim_storage_sync_seconds_bucket[5m]))) > 0.2
          or max by (node) (max_over_time(zmqim_disk_sync_median_seconds[2m])) > 0.2
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.node }} needs {{ $value | humanizeDuration }} for a write"
          description: "Each message waits for the disk. `zmqim doctor` measures the disk alone."

      - alert: ZmqimMessagesSlow
        expr: |
          histogram_quantile(0.99, sum by (node, le) (rate(zmqim_gateway_send_seconds_bucket[5m]))) > 1
          or histogram_quantile(0.99, sum by (node, le) (rate(zmqim_gateway_write_seconds_bucket[5m]))) > 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Messages at {{ $labels.node }} need {{ $value | humanizeDuration }}"
          description: "The panel \"Where a message waits\" of the dashboard shows the slow stage."

      - alert: ZmqimClientsTurnedAway
        expr: increase(zmqim_gateway_connections_turned_away_total[5m]) > 0 or increase(zmqim_gateway_http_turned_away_total[5m]) > 0
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.node }} turns clients away"
          description: "All its client or HTTP connections are taken. Add a gateway, or raise `ulimit -n` and sessions_max."

      - alert: ZmqimWebhookFailing
        expr: rate(zmqim_gateway_webhook_posts_failed_total[5m]) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "A webhook of {{ $labels.node }} fails"
          description: "`zmqim status` has the answer of the application. Its events wait."

      - alert: ZmqimBackupOld
        expr: zmqim_backup_age_seconds > 30 * 3600
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $labels.step }} no whole backup for {{ $value | humanizeDuration }}"
          description: "Read the output of its nightly backup, for example with `journalctl -u zmqim-backup`."

      - alert: ZmqimProblem
        expr: zmqim_problems > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "`zmqim status` shows {{ $value }} problems on {{ $labels.instance }}"
          description: "Run `zmqim status` there. docs/operate/troubleshooting.md explains each one."
