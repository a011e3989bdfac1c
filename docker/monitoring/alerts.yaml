# Prometheus rules for nodes with standbys, whose processes have the label recarga_node. They report what a node's own
# alerts (docs/guides/receive_alerts.md) can't, or can't once it has stopped.
groups:
  - name: recarga
    rules:
      - alert: RecargaNodeNotServing
        # `up` of the last hour, because a pod that is gone is no target any more
        expr: count by (namespace, recarga_node) (last_over_time(up{job="recarga"}[1h])) unless on (namespace, recarga_node) recarga_standby == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: No process of {{ $labels.recarga_node }} serves. Check PostgreSQL and the processes' logs.
      - alert: RecargaNoStandby
        # as the serving process and the standbys count them
        expr: max by (namespace, recarga_node) (recarga_standbys_waiting) == 0 or max by (namespace, recarga_node) (recarga_standby) == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.recarga_node }} has no standby that could take over. Start its other process, or read that one's log."
      - alert: RecargaStandbyUnable
        expr: recarga_standby_able == 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A standby of {{ $labels.recarga_node }} ({{ $labels.instance }}) could not take over. Its log says why.
      - alert: RecargaFrequentTakeovers
        expr: changes((max by (namespace, recarga_node) (recarga_epoch))[1h:1m]) > 4
        labels: {severity: warning}
        annotations:
          summary: The serving process of {{ $labels.recarga_node }} changed more than 4 times in an hour. Check its memory and its connection to PostgreSQL.
      - alert: RecargaDiskAlmostFull
        expr: recarga_disk_free_bytes / recarga_disk_size_bytes < 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Less than 10% of the {{ $labels.folder }} disk of {{ $labels.recarga_node }} is free. Enlarge it, or move archives away.
      - alert: RecargaBrokerRefuses
        expr: recarga_broker_refused == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: The broker refuses the {{ $labels.what }} of {{ $labels.recarga_node }}. Check its password and the access list.
      - alert: RecargaOverloaded
        expr: sum by (namespace, recarga_node) (rate(recarga_requests_shed_total[2m])) > 0 or max by (namespace, recarga_node) (recarga_requests_waiting) > 500
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.recarga_node }} has delayed or refused requests for 5 minutes. Check its CPU and its disk, or move points to another node."
