# Prometheus for compose.standby.yaml. It asks each process, not the proxy, to see the standby too.
global:
  scrape_interval: 5s
  evaluation_interval: 15s
rule_files: [alerts.yaml]
scrape_configs:
  - job_name: recarga
    authorization:
      credentials_file: /run/recarga/token
    static_configs:
      - targets: [process1:9000, process2:9000]
        labels: {recarga_node: server1}
